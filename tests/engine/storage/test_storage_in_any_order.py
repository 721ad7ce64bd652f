"""No order of adds, removes, migrations, crashes and faults loses a disk, attaches it twice, or runs a VM twice."""

from collections import Counter

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.rules.storage.storage_access import disk_access
from hvgui.cluster.values.ids import LunId, NodeId, TaskId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine.run import apply
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk, PassThroughDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.storage.disks import AddController, AddDisks, CancelAddDisks, DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.sans import FailLun, FailPath, FailSan, RestoreLun, RestorePath, RestoreSan
from hvgui.requests.storage.shared_volumes import (
    AddSharedVolume,
    BringVolumeOnline,
    MoveCoordinator,
    MoveLun,
    RemoveSharedVolume,
    TakeVolumeOffline,
    TurnOffMaintenance,
    TurnOffRedirectedAccess,
    TurnOnMaintenance,
    TurnOnRedirectedAccess,
)
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm, TurnOffVm
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION
from tests.harness.engine.engine_world import Lab
from tests.harness.engine.storage_labs import OWN, SAN, VOLUME2, busy_guest, storage_record
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.slow

VMS = st.integers(0, 3).map(VmId)
NODES = st.integers(0, 2).map(NodeId)
LUNS = st.integers(0, 4).map(LunId)
VOLUMES = st.integers(0, 3).map(VolumeId)
SLOTS = st.tuples(st.sampled_from(list(Controller)), st.integers(0, 1), st.integers(0, 4))
KINDS = st.sampled_from([DiskKind.FIXED, DiskKind.DYNAMIC])


class StorageInAnyOrder(RuleBasedStateMachine):
    """Any request can be made at any time, and a refused request changes nothing."""

    def __init__(self) -> None:
        super().__init__()
        self.lab = Lab(storage_record())
        self.made = 0
        self.known: set[str] = set()

    @initialize()
    def begin(self) -> None:
        """Two guests on volumes and two that share a LUN. All of them read, write and grow."""
        vms = (
            busy_guest(0, iops=500, growth=1e6),
            busy_guest(1, owner=1, iops=5_000, growth=50e6, volume=VOLUME2),
            busy_guest(2, lun=OWN, iops=100),
            busy_guest(3, lun=OWN, growth=1e6),
        )
        record = storage_record(*vms)
        small = tuple(replace(volume, size_bytes=60 * GIB, used_bytes=20 * GIB) for volume in record.volumes)
        self.lab = Lab(replace(record, volumes=small))
        self.known = self._files()

    def _ask(self, request: Request) -> bool:
        before = self.lab.world.cluster.record()
        accepted = apply(self.lab.world, request, self.lab.sink).accepted
        if not accepted:
            assert self.lab.world.cluster.record() == before
        return accepted

    @rule(vm=VMS, kind=KINDS, size=st.integers(1, 30), home=st.one_of(VOLUMES, LUNS), slot=st.none() | SLOTS)
    def add_new(
        self, vm: VmId, kind: DiskKind, size: int, home: VolumeId | LunId, slot: tuple[Controller, int, int] | None
    ) -> None:
        """Add a new disk in any location."""
        self.made += 1
        name = f"d{self.made}"
        on_volume = self.made % 3 > 0
        volume, lun = (VolumeId(home), None) if on_volume else (None, LunId(home))
        self._ask(AddDisks(vm, (NewDisk(kind, name, size * GIB, volume=volume, lun=lun, slot=slot),)))

    @rule(vm=VMS, number=st.integers(0, 5))
    def add_detached(self, vm: VmId, number: int) -> None:
        """Attach one of the detached disks."""
        keys = sorted(self.lab.world.cluster.detached_disks, key=str)
        if keys:
            self._ask(AddDisks(vm, (ExistingDisk(keys[number % len(keys)]),)))

    @rule(vm=VMS, lun=LUNS)
    def add_lun(self, vm: VmId, lun: LunId) -> None:
        """Attach a pass-through disk."""
        self._ask(AddDisks(vm, (PassThroughDisk(lun),)))

    @rule(vm=VMS, number=st.integers(0, 5), delete=st.booleans())
    def remove(self, vm: VmId, number: int, delete: bool) -> None:
        """Remove one of the VM's disks."""
        disks = self.lab.world.cluster.vms[vm].disks
        if disks:
            disk = disks[number % len(disks)]
            if self._ask(RemoveDisk(vm, disk.slot, delete)) and delete:
                self.known.discard(disk.path)

    @rule(number=st.integers(0, 5))
    def delete(self, number: int) -> None:
        """Delete a detached disk file."""
        detached = self.lab.world.cluster.detached_disks
        if detached:
            key = sorted(detached, key=str)[number % len(detached)]
            path = detached[key].disk.path
            if self._ask(DeleteDetachedDisk(key)):
                self.known.discard(path)

    @rule(vm=VMS, to=NODES, kind=st.sampled_from([LiveMigrate, QuickMigrate, MoveVm]))
    def migrate(self, vm: VmId, to: NodeId, kind: type[LiveMigrate | QuickMigrate | MoveVm]) -> None:
        """Migrate a VM."""
        self._ask(kind(vm, to))

    @rule(vm=VMS, kind=st.sampled_from([StartVm, SaveVm, ShutDownVm, TurnOffVm, AddController]))
    def change_state(self, vm: VmId, kind: type[StartVm]) -> None:
        """Change a VM's state."""
        self._ask(kind(vm))

    @rule()
    def cancel(self) -> None:
        """Cancel the creation of disks."""
        for task in list(self.lab.world.cluster.tasks):
            self._ask(CancelAddDisks(TaskId(task)))

    @rule(node=NODES, kind=st.sampled_from([CrashNode, PowerOnNode]))
    def node(self, node: NodeId, kind: type[CrashNode]) -> None:
        """Crash or start a node."""
        self._ask(kind(node))

    @rule(node=NODES, kind=st.sampled_from([FailPath, RestorePath]))
    def path(self, node: NodeId, kind: type[FailPath]) -> None:
        """Fail or restore a storage path."""
        self._ask(kind(node, SAN))

    @rule(node=NODES, network=st.sampled_from([CLIENTS, MIGRATION]), kind=st.sampled_from([CutLink, RestoreLink]))
    def link(self, node: NodeId, network: int, kind: type[CutLink]) -> None:
        """Fail or restore a link."""
        self._ask(kind(node, CLIENTS if network == CLIENTS else MIGRATION))

    @rule(lun=LUNS, kind=st.sampled_from([FailLun, RestoreLun, AddSharedVolume]))
    def lun(self, lun: LunId, kind: type[FailLun]) -> None:
        """Fail or restore a LUN, or turn it into a volume."""
        before = self.lab.world.cluster.detached_disks.copy()
        if self._ask(kind(lun)):
            self._follow_paths(before)

    @rule(kind=st.sampled_from([FailSan, RestoreSan]))
    def san(self, kind: type[FailSan]) -> None:
        """Fail or restore the SAN."""
        self._ask(kind(SAN))

    @rule(lun=LUNS, to=NODES)
    def move_lun(self, lun: LunId, to: NodeId) -> None:
        """Move a LUN to another owner."""
        self._ask(MoveLun(lun, to))

    @rule(volume=VOLUMES, to=NODES)
    def move_coordinator(self, volume: VolumeId, to: NodeId) -> None:
        """Move a volume to another coordinator."""
        self._ask(MoveCoordinator(volume, to))

    @rule(
        volume=VOLUMES,
        kind=st.sampled_from(
            [
                TurnOnRedirectedAccess,
                TurnOffRedirectedAccess,
                TurnOnMaintenance,
                TurnOffMaintenance,
                TakeVolumeOffline,
                BringVolumeOnline,
                RemoveSharedVolume,
            ]
        ),
    )
    def volume(self, volume: VolumeId, kind: type[TurnOnMaintenance]) -> None:
        """Make an administrative request on a volume."""
        before = self.lab.world.cluster.detached_disks.copy()
        if self._ask(kind(volume)):
            self._follow_paths(before)

    @rule(seconds=st.floats(0.1, 120.0))
    def time(self, seconds: float) -> None:
        """Let time pass."""
        self.lab.until(self.lab.world.now_ns / 1e9 + seconds)

    @rule()
    def saved_and_restored(self) -> None:
        """Save and restore the world."""
        self.lab.world = restore(snapshot(self.lab.world))

    def _follow_paths(self, before: dict[object, object]) -> None:
        """Files on a LUN get new paths when it becomes a volume or stops being one."""
        if before.keys() != self.lab.world.cluster.detached_disks.keys():
            assert len(before) == len(self.lab.world.cluster.detached_disks)
            self.known = self._files()

    def _files(self) -> set[str]:
        cluster = self.lab.world.cluster
        attached = [disk.path for vm in cluster.vms.values() for disk in vm.disks if disk.path]
        return {*attached, *(one.disk.path for one in cluster.detached_disks.values())}

    @invariant()
    def records_agree(self) -> None:
        """No disk is in two places, and nothing is in an invalid location."""
        assert inconsistencies(self.lab.world.cluster.record()) == ()

    @invariant()
    def no_file_is_lost(self) -> None:
        """Every file is either attached or detached, and any new file was created by a request."""
        files = self._files()
        assert self.known <= files
        self.known = files

    @invariant()
    def running_vms_can_access_their_disks(self) -> None:
        """A VM that can't access its disks isn't running, and a paused VM has a reason."""
        cluster = self.lab.world.cluster
        for vm in cluster.vms.values():
            if vm.state is VmState.RUNNING and vm.task is None and cluster.nodes[vm.owner].is_up:
                assert all(disk_access(cluster, vm.owner, disk).is_there for disk in vm.disks), vm.name

    @invariant()
    def luns_are_used_once(self) -> None:
        """A pass-through LUN belongs to one VM."""
        disks: list[VirtualDisk] = [disk for vm in self.lab.world.cluster.vms.values() for disk in vm.disks]
        whole = Counter(disk.lun for disk in disks if disk.kind is DiskKind.PHYSICAL)
        assert all(count == 1 for count in whole.values())

    @invariant()
    def every_flow_has_an_owner(self) -> None:
        """No flow outlives its task."""
        world = self.lab.world
        held = {getattr(one, "flow", None) for one in world.procedures.values()} | set(world.redirected.values())
        assert set(world.flows.owners) <= held


TestStorageInAnyOrder = StorageInAnyOrder.TestCase
TestStorageInAnyOrder.settings = settings(max_examples=short_or_long(25, 60), stateful_step_count=40, deadline=None)
