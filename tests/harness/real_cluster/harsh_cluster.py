"""The imperfect practice cluster with its passing troubles, followed by a gate and mirrored by the PowerShell mocks."""

from functools import cache
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import TaskKind
from hvgui.real_cluster.practice.imperfect import LARGE_VM, STOPPED_VM, imperfect_record
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.senders import translate_request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.pause_and_drain import drained_vms
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.powershell.mock_state import state_of
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_steps import add_export
from tests.harness.real_cluster.stepped_source import SteppedSource

SILENT_NODE = "HV03"


@cache
def _record(*, is_large: bool) -> ClusterRecord:
    """The small cluster has every trouble of the large one, and lacks the hundreds of equal VMs that have none."""
    record = imperfect_record()
    if is_large:
        return record
    vms = tuple(vm for vm in record.vms if vm.name == STOPPED_VM or not vm.name.startswith("LAB"))
    return replace(record, vms=vms)


class HarshCluster(CarriedCluster):
    """A colleague moves the large VM on HV04, a VM there is being backed up, and a role is stopped."""

    def __init__(self, recording: Path, *, is_large: bool = False) -> None:
        simulated = self.simulated = SimulatedCluster(_record(is_large=is_large))
        assert simulated.apply(MoveStorage(self.true_vm(LARGE_VM).id, 3)).accepted
        self.back_up(self.true_vm("APP04"))
        super().__init__(recording, SteppedSource(simulated))
        assert simulated.apply(TurnOffVm(self.true_vm(STOPPED_VM).id)).accepted
        simulated.stop_role(self.true_vm(STOPPED_VM).id)
        self.read(seconds=1)
        self.gate.allow(self.session.name, may_lose=True)

    def close(self) -> None:
        self.session.close()

    def true_vm(self, name: str):
        return next(vm for vm in self.simulated.world.cluster.vms.values() if vm.name == name)

    def read_vm(self, name: str):
        return next(vm for vm in self.cluster.vms.values() if vm.name == name)

    def back_up(self, vm) -> None:
        assert self.simulated.apply(TakeSnapshot(vm.id, "Backup")).accepted
        self.simulated.backed_up_vms.add(vm.id)

    def colleague(self, request) -> None:
        """Make a request behind hvgui's back, wait for its work, and read the cluster."""
        outcome = self.simulated.apply(request)
        assert outcome.accepted, outcome.problems
        self.read(seconds=1)
        while any(task.kind is not TaskKind.STORAGE_MIGRATION for task in self.simulated.world.cluster.tasks.values()):
            self.read(seconds=50)
        self.source.read_fully()
        self.read(seconds=50)

    def silence(self, node: str) -> None:
        self.simulated.silence(node)
        self.read(3, seconds=15)

    def run(self, mocks, proposal, **quirks) -> str:
        """Return the output of a step's script on mocks in the present state. The simulation isn't changed."""
        cluster = self.simulated.as_script_finds_it()
        state = state_of(cluster)
        for vm, listed in zip(cluster.vms.values(), state["vms"], strict=True):
            listed["backingUp"] = vm.protection.is_backing_up
        files = [file for vm in cluster.vms.values() for file in vm.protection.unopened_files]
        state["missingFiles"] = [file.path for file in files]
        for file in files:
            if not file.exists:
                del state["files"]["shared"][file.path]
        for drive, listed in zip(cluster.pool.drives, state["pool"]["drives"], strict=True):
            listed.update(UniqueId=drive.serial, status=drive.warning or "OK")
        moves = [task for task in cluster.tasks.values() if task.kind is TaskKind.STORAGE_MIGRATION]
        vms = [cluster.vms[task.vm] for task in moves]
        state["quirks"] |= {
            "storageMoves": [{"node": cluster.nodes[vm.owner].name, "vm": vm.guid} for vm in vms],
            "silentNode": [node.name for node in cluster.nodes.values() if node.unanswered_since_ns is not None],
            "freeMegabytes": min(cluster.free_bytes().values()) >> 20,
        }
        if isinstance(proposal.request, ImportVm):
            meant = translate_request(proposal.request, self.cluster.record(), cluster)
            add_export(state, proposal.script, cluster, meant)
        mocks.begin(state, proposal.script, cluster.profile.name, **quirks)
        away = [cluster.vms[vm].guid for node in cluster.nodes for vm in drained_vms(cluster, node)]
        mocks.do("$global:Drained = $Real.vms.Where({ $question.given -contains $_.Id })", away)
        said = mocks.run(as_file=True, SendBy=2**60).said
        assert not mocks.do("$Real.harm")
        return said + "\n"
