"""Labs for snapshot tests: a VM with disks on a volume or a LUN, and checks of the space that its files use."""

from msgspec.structs import replace

from hvgui.cluster.records.snapshots import by_id
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import (
    VirtualMachine,
    VmState,
    memory_file_bytes,
    memory_file_lun,
    memory_file_volume,
    memory_files,
)
from hvgui.cluster.releases.profiles import PROFILES, Profile
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import VmId
from hvgui.engine.procedures.storage.disks import AddDisksProcedure
from hvgui.engine.state.world import World
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.memory_labs import MemoryLab
from tests.harness.engine.storage_labs import OWN, VOLUME1, busy_guest, storage_record

VM = VmId(0)
R2 = PROFILES["2008 R2 SP1"]
_2019 = PROFILES["2019"]
TODAY = replace(_2019, features=replace(_2019.features, production_checkpoints=False))
"""With standard checkpoints, which hold memory."""


def snapshot_lab(vm: VirtualMachine | None = None, profile: Profile = R2, state: VmState = VmState.OFF) -> MemoryLab:
    """One VM of 2 GB with a dynamic disk of 40 GB, 10 of them used, on Volume1."""
    guest = busy_guest() if vm is None else vm
    guest = replace(guest, state=state, assigned_bytes=guest.assigned_bytes if state.holds_memory else 0)
    record = storage_record(guest)
    used = sum(disk.file_bytes for disk in guest.disks if disk.volume == VOLUME1)
    used += memory_files(profile, (guest,))[VOLUME1]
    volumes = tuple(replace(one, used_bytes=used) if one.id == VOLUME1 else one for one in record.volumes)
    return MemoryLab(replace(record, volumes=volumes, profile=profile))


def machine(lab: MemoryLab) -> VirtualMachine:
    """Return the current record of the VM."""
    return lab.world.cluster.vms[VM]


def take_snapshot(lab: MemoryLab, name: str = "") -> int:
    """Take a snapshot, wait for it, and return its number."""
    lab.ask(TakeSnapshot(VM, name))
    lab.until_quiet()
    return machine(lab).current_snapshot


def limit_free_space(lab: MemoryLab, free_bytes: int) -> None:
    """Shrink Volume1 so that only the given space is free."""
    volume = lab.world.cluster.volumes[VOLUME1]
    lab.world.cluster.put(replace(volume, size_bytes=volume.used_bytes + free_bytes))


def held_bytes(world: World) -> int:
    """Return the space on Volume1 of the fixed disks that are being written, and that no VM has yet."""
    adding = [procedure for procedure in world.procedures.values() if isinstance(procedure, AddDisksProcedure)]
    files = [file for procedure in adding if procedure.holds_space for file in procedure.files]
    return sum(file.file_bytes for file in files if file.volume == VOLUME1)


def every_byte_is_counted(lab: MemoryLab) -> None:
    """Check that the used space matches the files, that every file has one owner and an existing parent, and that
    the snapshots form a tree."""
    vm, cluster = machine(lab), lab.world.cluster
    loose = [one.disk for one in cluster.detached_disks.values()]
    files = [*vm.disks, *(disk for one in vm.snapshots for disk in one.disks)]
    memory = [(one.disks[0], one.memory_bytes) for one in vm.snapshots if one.disks]
    sizes = [*((disk, disk.file_bytes) for disk in (*files, *loose) if disk.kind is not DiskKind.PHYSICAL), *memory]
    own = memory_files(cluster.profile, (vm,))[VOLUME1]
    own -= lab.world.uncounted_bytes.get(vm.id, 0) if memory_file_volume(vm) == VOLUME1 else 0
    assert cluster.volumes[VOLUME1].used_bytes - held_bytes(lab.world) == own + sum(
        size for disk, size in sizes if disk.volume == VOLUME1
    )
    on_lun = memory_file_bytes(cluster.profile, vm) if memory_file_lun(vm) == OWN else 0
    assert cluster.lun_used_bytes(OWN) == on_lun + sum(size for disk, size in sizes if disk.lun == OWN)
    paths = [disk.path for disk in (*files, *loose) if disk.kind is not DiskKind.PHYSICAL]
    assert len(set(paths)) == len(paths)
    every_parent_is_there(vm)
    for disk in (*files, *loose):
        footer = 512 if disk.kind is DiskKind.FIXED else 0
        assert disk.rewritten_bytes <= disk.file_bytes <= disk.size_bytes + footer
    assert not inconsistencies(cluster.record())


def every_parent_is_there(vm: VirtualMachine) -> None:
    """Check that each file is based on one of the previous snapshot, so that every chain ends at the base disk."""
    tree = by_id(vm.snapshots)
    for parent, disks in [(vm.current_snapshot, vm.disks), *((one.parent, one.disks) for one in vm.snapshots)]:
        below = {disk.path for disk in tree[parent].disks} if parent else set()
        for disk in disks:
            if disk.path.endswith(("avhd", "avhdx")):
                assert disk.kind is DiskKind.DIFFERENCING
                assert disk.parent in below
    for one in vm.snapshots:
        seen, place = {one.id}, one
        while place.parent:
            place = tree[place.parent]
            assert place.id not in seen
            seen.add(place.id)
