"""A followed cluster on which steps can be carried out, stepped by hand: a simulation, a session and its gate."""

from collections import deque
from concurrent.futures import Future
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.engine.saving import saved_world
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.definition import practice_record
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.outcome.step_list import unended_steps
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.import_and_clone import ImportVm
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource

VALUES = {"ExportFolder": "C:\\ClusterStorage\\Volume1\\Bob's $(exports); [1]\\Model"}
TWIN_NAME = "O'Neil\u2019s $(Stop-VM *); [1] #"
CHECKPOINT_NAME = '\'; Remove-VM * -Force # "$(1)" \u6771\u4eac'
DISK_NAME, COPY_NAME = "da'ta $x; [1]", "Co\u2019py $(x) [1]; 'y'"
KINDS = (
    *("live migrate", "cancel migration", "start", "shut down", "drain", "resume"),
    *("memory", "checkpoint", "add disk", "import"),
)
"""Those of `request_of`. `row_cases.py` has all rows of the general step."""
_RECENT_MOMENTS: deque[tuple[int, ClusterRecord, bytes]] = deque(maxlen=16)


def twin_record() -> ClusterRecord:
    """Return three nodes on which all VMs have the same name. Only the role of the first one has that name too."""
    record = small_record()
    vms = (replace(vm, name=TWIN_NAME, role=f"{TWIN_NAME} ({vm.id})" if vm.id else "") for vm in record.vms)
    return replace(record, vms=tuple(replace(vm, owner=0) if vm.id == 1 else vm for vm in vms))


def record_with_base_image_vm() -> tuple[ClusterRecord, VirtualMachine, VirtualMachine]:
    """Return the practice cluster with two VMs that are off. The second builds on the disk of the first."""
    record = practice_record()
    by_name = {vm.name: replace(vm, state=VmState.OFF, assigned_bytes=0) for vm in record.vms}
    gold, kid = by_name["WEB01"], by_name["WEB02"]
    child = replace(kid.disks[0], kind=DiskKind.DIFFERENCING, parent=gold.disks[0].path)
    kid = replace(kid, disks=(child, *kid.disks[1:]))
    changed = {gold.id: gold, kid.id: kid}
    return replace(record, vms=tuple(changed.get(vm.id, vm) for vm in record.vms)), gold, kid


def calculate_here(session: FollowedSession, work) -> Future:
    """Replace `calculate_on_present`, because a worker process would take longer to start than the test."""
    last = session.follower.last
    second = session.follower.clock.in_ns(last.reading.time_ms) // 10**9
    answer = Future()
    try:
        answer.set_result(result_of(work, _saved_moment(last.record, second)))
    except Exception as error:  # noqa: BLE001
        answer.set_exception(error)
    return answer


def result_of(work, state: bytes):
    """Return what a worker would calculate from a saved state."""
    return work(state, lambda _: None)


def _saved_moment(record: ClusterRecord, second: int) -> bytes:
    """Return the state of a reading. Making it is a third of a trial, and many trials begin with an equal one."""
    for known_second, known_record, state in _RECENT_MOMENTS:
        if known_second == second and known_record == record:
            return state
    state = saved_world.snapshot(world_of_moment(record, second))
    _RECENT_MOMENTS.append((second, record, state))
    return state


def apply_at_once(simulated: SimulatedCluster, applied: list, request_for) -> Future:
    """Replace `PracticeSource.apply`. `applied` gets each request that its guards have let through."""
    outcome = Future()
    try:
        applied.append(request_for(simulated.as_script_finds_it()))
    except LabError as refusal:
        outcome.set_exception(refusal)
    else:
        outcome.set_result(simulated.apply(applied[-1]))
    return outcome


class CarriedCluster:
    """`applied` has the requests that have reached the simulation through the practice cluster's sender."""

    def __init__(self, recording: Path, source: SteppedSource | None = None, sender=None) -> None:
        self.source = source or SteppedSource(SimulatedCluster(twin_record()))
        self.simulated, self.applied = self.source.simulated, []
        self.session = FollowedSession(self.source, recording)
        self.session.calculate_on_present = partial(calculate_here, self.session)
        self.gate = ChangeGate(self.session, sender or PracticeSender(self._apply))
        self.session.work()
        self.session.connected.result(0)

    def _apply(self, request_for):
        return apply_at_once(self.simulated, self.applied, request_for)

    @property
    def cluster(self) -> Cluster:
        return Cluster(self.session.follower.last.record)

    def read(self, times: int = 1, seconds: float = 5) -> None:
        for _ in range(times):
            self.source.read(seconds)
            self.session.work()

    def prepare(self, request, values=VALUES, selected_vms=(), accepted_keys=()):
        """Return the proposal, or raise the reason."""
        answer = self.gate.prepare(request, values, selected_vms, accepted_keys=accepted_keys)
        self.session.work()
        if not answer.done():
            self.read(seconds=1)
        return answer.result(0)

    def send(self, proposal) -> str:
        answer = self.gate.send(proposal)
        self.session.work()
        return answer.result(0)

    def settle(self, most_readings: int = 600):
        """Read until no step is open, and return the last one."""
        for _ in range(most_readings):
            if not any(step.is_open for step in self.gate.steps):
                break
            self.read()
        return self.gate.steps[-1]

    def finish(self, seconds: float = 30, most_readings: int = 200):
        """Read until no step is open or about to be sent, and return the last one."""
        for _ in range(most_readings):
            if not unended_steps(self.gate.steps):
                return self.gate.steps[-1]
            self.read(seconds=seconds)
        raise AssertionError(f"hvgui still waits: {self.gate.steps[-1].sent.title}. {self.gate.steps[-1].result}")

    def ready_for(self, kind: str):
        """Let somebody else begin what a kind of step needs, and return its request."""
        if kind == "cancel migration":
            self.simulated.apply(request_of("live migrate", self.simulated.world.cluster))
            self.read(seconds=1)
        if kind == "resume":
            self.simulated.apply(request_of("drain", self.simulated.world.cluster))
            self.read(seconds=300)
        return request_of(kind, self.cluster)


def chosen_vm(kind: str, cluster: Cluster) -> VirtualMachine:
    """Return the VM of a kind of step. Others with its name come before it, also on its own node."""
    if kind == "start":
        return next(vm for vm in cluster.vms.values() if vm.state is VmState.OFF)
    return next(vm for vm in cluster.vms.values() if vm.role == f"{TWIN_NAME} (1)")


def request_of(kind: str, cluster: Cluster):
    """Return a request that the cluster of `twin_record` accepts."""
    vm = chosen_vm(kind, cluster)
    disk = replace(vm.disks[0], name="system.vhdx", path=f"{cluster.volumes[0].path}\\{COPY_NAME}\\system.vhdx")
    copy = replace(vm, name=COPY_NAME, role="", guid="11111111-2222-3333-4444-555555555555", priority=Priority.LOW)
    copy = replace(copy, state=VmState.OFF, assigned_bytes=0, disks=(disk,), guest=replace(vm.guest, identity=vm.guid))
    copy = replace(copy, adapters=tuple(replace(adapter, mac="") for adapter in vm.adapters), snapshots=(), task=None)
    return {
        "live migrate": LiveMigrate(vm.id, 1),
        "cancel migration": CancelMigration(vm.task),
        "start": StartVm(vm.id),
        "shut down": ShutDownVm(vm.id),
        "drain": DrainNode(2),
        "resume": ResumeNode(2, failback=True),
        "memory": SetMemory(vm.id, replace(vm.memory.settings, maximum_bytes=2**35)),
        "checkpoint": TakeSnapshot(vm.id, CHECKPOINT_NAME),
        "add disk": AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, DISK_NAME, 2**34, volume=0),)),
        "import": ImportVm(copy, then_start=True, connect_anyway=True),
    }[kind]
