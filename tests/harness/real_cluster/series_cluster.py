"""A followed cluster with steps like their scripts: a move returns with its job, and refuses during a backup."""

from pathlib import Path

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.storage.file_users import disk_files
from hvgui.exchange.recording.step_records import ScriptEnd
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.outcome.step_list import unended_steps
from hvgui.real_cluster.steps.senders import translate_request
from hvgui.real_cluster.steps.step_process import ScriptResult
from hvgui.requests.migration.storage_migration import MoveStorage
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.powered_cluster import PoweredCluster
from tests.harness.real_cluster.stepped_source import SteppedSource


class SeriesCluster:
    """It's also the sender. Its record's VMs must have the same IDs in a reading."""

    def __init__(self, recording: Path, record: ClusterRecord) -> None:
        self.recording = recording
        self.simulated = PoweredCluster(record)
        self.carried_out: list[StepProposal] = []
        self.before_script = lambda _proposal: None
        """Runs while a script loads. It may return that script's result."""
        self.running_moves = {}
        """The callback of each move's script, by its VM."""
        self.connect()

    def connect(self) -> None:
        self.carried = CarriedCluster(self.recording, SteppedSource(self.simulated), self)
        self.gate = self.carried.gate
        self.gate.allow(self.carried.session.name)

    @property
    def real(self):
        return self.simulated.world.cluster

    def send(self, proposal, record, on_result) -> None:
        request = translate_request(proposal.request, record, self.real)
        is_move = isinstance(request, MoveStorage)
        if (result := self.before_script(proposal)) is not None:
            on_result(result)
        elif (is_move and request.vm in self.simulated.backed_up_vms) or not self.simulated.apply(request).accepted:
            on_result(ScriptResult(ScriptEnd.REFUSED, "It's busy."))
        else:
            self.carried_out.append(proposal)
            if is_move:
                self.running_moves[request.vm] = on_result
            else:
                on_result(ScriptResult(ScriptEnd.FINISHED))

    def find(self, _step_id, on_result) -> None:
        on_result(ScriptResult(ScriptEnd.LOST))

    def close(self) -> None:
        self.running_moves.clear()

    def move_of(self, vm: int) -> MoveStorage:
        """Return the move of a VM to the other of two volumes."""
        return MoveStorage(vm, 1 - self.real.vms[vm].disks[0].volume)

    def confirm(self, *requests) -> StepProposal:
        proposal = self.carried.prepare(requests)
        self.carried.send(proposal)
        return proposal

    def colleague(self, *requests) -> None:
        for request in requests:
            outcome = self.simulated.apply(request)
            assert outcome.accepted, outcome.problems

    def poll(self, times: int = 1, seconds: float = 30) -> None:
        for _ in range(times):
            self.simulated.advance(seconds)
            for vm in [vm for vm in self.running_moves if self.real.vms[vm].task is None]:
                self.running_moves.pop(vm)(ScriptResult(ScriptEnd.FINISHED))
            self.carried.read(seconds=0)

    def finish(self):
        """Poll until nothing is open or about to be sent, and return the last step."""
        for _ in range(200):
            if not unended_steps(self.gate.steps):
                return self.gate.steps[-1]
            self.poll()
        raise AssertionError(f"hvgui still waits: {self.gate.steps[-1].result} {self.gate.sequences}")

    @property
    def touched_vms(self) -> list[int]:
        """The VMs that steps have changed, in their order."""
        return list(dict.fromkeys(proposal.request.named_vm for proposal in self.carried_out))

    def volumes_of(self, vm: int) -> set[int]:
        return {file.volume for file in disk_files(self.real.vms[vm])}
