"""No sequence of snapshot operations, failures and waits loses a file or a byte, and a restored world
behaves the same.
"""

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule
from msgspec.structs import replace

from hvgui.cluster.records.snapshots import by_id, children, shown
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState, memory_file_bytes, memory_file_lun, memory_file_volume
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine.procedures.vms.snapshots import MergeProcedure
from hvgui.engine.run import advance_to, apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.disks import AddDisks, DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan, RestoreLun, RestorePath, RestoreSan
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.snapshots import (
    ApplySnapshot,
    CancelSnapshot,
    DeleteSnapshot,
    MergeSnapshots,
    RenameSnapshot,
    RevertVm,
    TakeSnapshot,
)
from tests.harness.engine.engine_world import Lab
from tests.harness.engine.snapshot_labs import R2, TODAY, every_parent_is_there, held_bytes
from tests.harness.engine.storage_labs import LUN1, OWN, SAN, VOLUME1, busy_guest, storage_record
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.slow

VMS = st.sampled_from([VmId(0), VmId(0), VmId(1), VmId(2)])
NODES = st.integers(0, 2).map(NodeId)
NUMBERS = st.integers(0, 11)
LUNS = (LUN1, OWN)
FAULTS = st.one_of(
    NODES.map(CrashNode),
    NODES.map(lambda node: FailPath(node, SAN)),
    st.sampled_from(LUNS).map(FailLun),
    st.just(FailSan(SAN)),
)


class SnapshotsInAnyOrder(RuleBasedStateMachine):
    """Any request can be made at any time, and a refused request changes nothing."""

    def __init__(self) -> None:
        super().__init__()
        self.lab = Lab(storage_record())
        self.made = 0
        self.known: set[str] = set()
        self.held: dict[tuple[VmId, int], tuple[str, int, str]] = {}
        """The contents of each visible snapshot, which must never change."""

    @initialize(live=st.booleans(), room=st.integers(14, 80))
    def begin(self, live: bool, room: int) -> None:
        """Two guests on a nearly full volume and one on a LUN. All of them write, and one is off."""
        vms = (
            busy_guest(0, iops=200.0, growth=5e6),
            busy_guest(1, owner=1, growth=20e6),
            replace(busy_guest(2, lun=OWN, iops=50.0, growth=1e6), state=VmState.OFF, assigned_bytes=0),
        )
        record = storage_record(*vms)
        used = 24 * GIB  # two disks, and the memory files of their VMs
        size = used + room * GIB
        volumes = tuple(
            replace(one, size_bytes=size, used_bytes=used) if one.id == VOLUME1 else one for one in record.volumes
        )
        self.lab = Lab(replace(record, volumes=volumes, profile=TODAY if live else R2))
        self._take_initial_snapshots()

    def _take_initial_snapshots(self) -> None:
        """Take a few snapshots of each guest.

        The last guest is on a branch, and one has a disk that is only in its second snapshot.
        """
        for number in range(2):
            for vm in self.lab.world.cluster.vms:
                self._ask(TakeSnapshot(vm, f"first {number}"))
            self._pass(120.0)
            self._ask(AddDisks(VmId(0), (NewDisk(DiskKind.DYNAMIC, f"later{number}", GIB, volume=VOLUME1),)))
        self._ask(ApplySnapshot(VmId(2), 1))
        self._ask(TakeSnapshot(VmId(2), "branch"))

    def _vm(self, vm: VmId) -> VirtualMachine:
        return self.lab.world.cluster.vms[vm]

    def _ask(self, request: Request) -> bool:
        before = self.lab.world.cluster.record()
        accepted = apply(self.lab.world, request, self.lab.sink).accepted
        if not accepted:
            assert self.lab.world.cluster.record() == before
        return accepted

    def _chosen(self, vm: VmId, number: int) -> int:
        ids = [one.id for one in shown(self._vm(vm).snapshots)] or [1]
        return ids[number % len(ids)]

    @rule(vm=VMS)
    def take(self, vm: VmId) -> None:
        """Take another snapshot."""
        self._ask(TakeSnapshot(vm, f"{self.made}"))
        self.made += 1

    @rule(vm=VMS, number=NUMBERS, takes_first=st.booleans())
    def apply_snapshot(self, vm: VmId, number: int, takes_first: bool) -> None:
        """Apply any snapshot."""
        self._ask(ApplySnapshot(vm, self._chosen(vm, number), takes_first))

    @rule(vm=VMS)
    def revert(self, vm: VmId) -> None:
        """Revert to the last snapshot."""
        self._ask(RevertVm(vm))

    @rule(vm=VMS, number=NUMBERS, subtree=st.booleans())
    def delete(self, vm: VmId, number: int, subtree: bool) -> None:
        """Delete a snapshot or a subtree."""
        self._ask(DeleteSnapshot(vm, self._chosen(vm, number), subtree))

    @rule(vm=VMS, number=NUMBERS)
    def rename(self, vm: VmId, number: int) -> None:
        """Rename a snapshot."""
        chosen = self._chosen(vm, number)
        if self._ask(RenameSnapshot(vm, chosen, f"again {self.made}")):
            self.held.pop((vm, chosen), None)

    @rule(vm=VMS)
    def merge(self, vm: VmId) -> None:
        """Merge now."""
        self._ask(MergeSnapshots(vm))

    @rule(vm=VMS)
    def cancel(self, vm: VmId) -> None:
        """Cancel any snapshot or merge in progress."""
        task = self._vm(vm).task
        if task is not None:
            self._ask(CancelSnapshot(task))

    @rule(vm=VMS, kind=st.sampled_from([StartVm, TurnOffVm]))
    def on_and_off(self, vm: VmId, kind: type[StartVm]) -> None:
        """Turn a VM off and on, so that merges start and yield."""
        self._ask(kind(vm))

    @rule(vm=VMS, kind=st.sampled_from([SaveVm, ShutDownVm, PauseVm, ResumeVm]))
    def change_state(self, vm: VmId, kind: type[SaveVm]) -> None:
        """Change a VM's state."""
        self._ask(kind(vm))

    @rule(vm=VMS, to=NODES, kind=st.sampled_from([LiveMigrate, QuickMigrate]))
    def migrate(self, vm: VmId, to: NodeId, kind: type[LiveMigrate]) -> None:
        """Migrate a VM."""
        self._ask(kind(vm, to))

    @rule(vm=VMS, size=st.integers(1, 6), fixed=st.booleans(), number=NUMBERS)
    def other_disks(self, vm: VmId, size: int, fixed: bool, number: int) -> None:
        """Add a disk that isn't in any snapshot yet, or try to remove one."""
        disks = self._vm(vm).disks
        if len(disks) > 2:
            self._ask(RemoveDisk(vm, disks[number % len(disks)].slot))
            return
        self.made += 1
        kind = DiskKind.FIXED if fixed else DiskKind.DYNAMIC
        lun = OWN if vm == 2 else None
        volume = VOLUME1 if lun is None else None
        self._ask(AddDisks(vm, (NewDisk(kind, f"d{self.made}", size * GIB, volume=volume, lun=lun),)))

    @rule(number=NUMBERS)
    def delete_file(self, number: int) -> None:
        """Delete a file to free space."""
        keys = sorted(self.lab.world.cluster.detached_disks, key=str)
        if keys:
            key = keys[number % len(keys)]
            path = self.lab.world.cluster.detached_disks[key].disk.path
            if self._ask(DeleteDetachedDisk(key)):
                self.known.discard(path)

    @rule(fault=FAULTS, seconds=st.floats(0.0, 90.0))
    def fault(self, fault: Request, seconds: float) -> None:
        """Cause a temporary failure."""
        self._ask(fault)
        self._pass(seconds)

    @rule()
    def repair_all(self) -> None:
        """Repair all failures, and restart the failed VMs."""
        for request in (RestoreSan(SAN), *(RestoreLun(lun) for lun in LUNS)):
            self._ask(request)
        for node in self.lab.world.cluster.nodes:
            self._ask(RestorePath(node, SAN))
            self._ask(PowerOnNode(node))
        self._pass(200.0)
        for vm in self.lab.world.cluster.vms:
            self._ask(StartVm(vm))

    def _pass(self, seconds: float) -> None:
        until = self.lab.world.now_ns + round(seconds * NANOSECONDS)
        assert advance_to(self.lab.world, until, self.lab.sink)

    @rule(seconds=st.floats(0.1, 30.0))
    def wait_briefly(self, seconds: float) -> None:
        """Let time pass in the world and in a saved and restored copy, and check that they agree."""
        twin, told = restore(snapshot(self.lab.world)), Recorder()
        self._pass(seconds)
        assert advance_to(twin, self.lab.world.now_ns, told)
        assert snapshot(twin) == snapshot(self.lab.world)

    @rule(minutes=st.integers(1, 20))
    def wait_long(self, minutes: int) -> None:
        """Wait long enough for files to grow, volumes to fill and merges to finish."""
        fork = self.lab.world.fork()
        self._pass(60.0 * minutes)
        assert advance_to(fork, self.lab.world.now_ns, Recorder())
        assert fork.cluster.record() == self.lab.world.cluster.record()

    def _files(self) -> list[VirtualDisk]:
        cluster = self.lab.world.cluster
        attached = [disk for vm in cluster.vms.values() for disk in vm.disks]
        frozen = [disk for vm in cluster.vms.values() for one in vm.snapshots for disk in one.disks]
        return [*attached, *frozen, *(one.disk for one in cluster.detached_disks.values())]

    @invariant()
    def records_agree(self) -> None:
        """Every parent exists, the snapshots form trees, and no file has two owners."""
        assert inconsistencies(self.lab.world.cluster.record()) == ()
        for vm in self.lab.world.cluster.vms.values():
            every_parent_is_there(vm)
            for one in vm.snapshots:
                needed = one.id == vm.current_snapshot or children(vm.snapshots, one.id)
                assert needed or not one.is_deleted, "a deleted one that nobody builds on is gone"

    @invariant()
    def every_byte_is_counted(self) -> None:
        """The used space of each volume and LUN matches its files, and no file is larger than its disk."""
        cluster, files = self.lab.world.cluster, self._files()
        memory = [(one.disks[0], one.memory_bytes) for vm in cluster.vms.values() for one in vm.snapshots if one.disks]
        sizes = [*((disk, disk.file_bytes) for disk in files), *memory]
        uncounted = self.lab.world.uncounted_bytes
        own = [vm for vm in cluster.vms.values() if memory_file_volume(vm) == VOLUME1]
        sizes += [(vm.disks[0], memory_file_bytes(cluster.profile, vm) - uncounted.get(vm.id, 0)) for vm in own]
        assert cluster.volumes[VolumeId(VOLUME1)].used_bytes - held_bytes(self.lab.world) == sum(
            size for disk, size in sizes if disk.volume == VOLUME1
        )
        on_lun = sum(
            memory_file_bytes(cluster.profile, vm) for vm in cluster.vms.values() if memory_file_lun(vm) == OWN
        )
        assert cluster.lun_used_bytes(OWN) == on_lun + sum(size for disk, size in sizes if disk.lun == OWN)
        for disk in files:
            footer = 512 if disk.kind is DiskKind.FIXED else 0
            assert 0 <= disk.rewritten_bytes <= disk.file_bytes <= disk.size_bytes + footer

    @invariant()
    def no_disk_is_lost(self) -> None:
        """A base disk is still attached or detached, and a differencing disk is never left without its parent."""
        own = {disk.path for disk in self._files() if not disk.path.endswith(("avhd", "avhdx"))}
        assert self.known <= own
        self.known = own
        assert not [key for key in self.lab.world.cluster.detached_disks if key[1].endswith(("avhd", "avhdx"))]

    @invariant()
    def visible_snapshots_are_unchanged(self) -> None:
        """A visible snapshot keeps its name, memory and settings, whatever is merged below it."""
        for vm in self.lab.world.cluster.vms.values():
            for one in shown(vm.snapshots):
                now = (one.name, one.memory_bytes, ",".join(disk.name for disk in one.disks))
                assert self.held.setdefault((vm.id, one.id), now) == now

    @invariant()
    def merges_have_their_files(self) -> None:
        """Every merge has its files, a task holds its VM, and no flow outlives its task."""
        world = self.lab.world
        for procedure in world.procedures.values():
            if isinstance(procedure, MergeProcedure):
                vm = world.cluster.vms[procedure.vm]
                assert by_id(vm.snapshots)[procedure.snapshot].is_deleted
                assert vm.task == procedure.task
                assert vm.state in (VmState.OFF, VmState.RUNNING, VmState.PAUSED_CRITICAL)
        held = {getattr(one, "flow", None) for one in world.procedures.values()} | set(world.redirected.values())
        assert set(world.flows.owners) <= held


TestSnapshotsInAnyOrder = SnapshotsInAnyOrder.TestCase
TestSnapshotsInAnyOrder.settings = settings(max_examples=short_or_long(13, 26), stateful_step_count=40, deadline=None)
