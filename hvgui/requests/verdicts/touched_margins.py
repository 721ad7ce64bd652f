"""Which answers the row Afterward shows although they don't warn: those on what a job adds load or files to.

A gap here costs a check mark, and never a warning.
"""

from collections.abc import Callable, Collection, Hashable, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, file_bytes_at_boot
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.peak_loads import SanFinder
from hvgui.cluster.rules.storage.vm_folders import folders_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, disks_and_folders, memory_file_place, places_of
from hvgui.cluster.values.ids import SanId

_Change = tuple[VirtualMachine | None, VirtualMachine]
"""A VM before a job and after it. None: the job has created it."""


class TouchedMargins:
    """What a job touches. Each question goes through all changed VMs, so it's only answered if it's asked."""

    def __init__(self, before: Cluster, after: Cluster) -> None:
        self._before = before
        self._after = after
        earlier = before.vms.get
        self._changes = [(earlier(vm.id), vm) for vm in after.vms.values() if vm is not earlier(vm.id)]
        self._running = [
            (old if old and old.assigned_bytes else None, new) for old, new in self._changes if new.assigned_bytes
        ]

    def of(self, question: StandingQuestion) -> Collection[Hashable]:
        """Return the nodes, SANs or places of a question. For failover, any node stands for the whole cluster."""
        if question is StandingQuestion.STORAGE:
            return set(_list_sans(self._before, self._after, self._running))
        if question is StandingQuestion.SPACE:
            return list(dict.fromkeys(filter(None, _list_places(self._after, self._changes))))
        claim = _CLAIMS.get(question)
        if claim is None:
            return ()
        return {new.owner for old, new in self._running if old is None or claim(old) != claim(new)}


def _memory_claim(vm: VirtualMachine) -> object:
    return vm.owner, vm.memory.settings, vm.load.memory


def _processor_claim(vm: VirtualMachine) -> object:
    return vm.owner, vm.vcpus, vm.load.cpu, vm.scheduling.limit_percent


def _failover_claim(vm: VirtualMachine) -> object:
    binding_places = {StoragePlace.chosen_for(disk) for disk in disks_and_folders(vm) if disk.volume is None}
    return vm.owner, vm.memory.settings, vm.vcpus, vm.highly_available, binding_places


_CLAIMS: dict[StandingQuestion, Callable[[VirtualMachine], object]] = {
    StandingQuestion.FAILOVER: _failover_claim,
    StandingQuestion.MEMORY: _memory_claim,
    StandingQuestion.PROCESSORS: _processor_claim,
}


def _space_claim(disk: VirtualDisk) -> object:
    """A disk that stays where it is has another parent if its base image was copied there."""
    return disk.key, disk.kind, disk.size_bytes, disk.parent


def _list_sans(before: Cluster, after: Cluster, running: Sequence[_Change]) -> Iterator[SanId]:
    """Yield the SANs that get more of a guest's operations."""
    earlier_sans = SanFinder(before)
    sans = SanFinder(after)
    has_same_sans = sans.finds_the_same_as(earlier_sans)
    for old, new in running:
        if has_same_sans and old is not None and old.disks is new.disks and old.load is new.load:
            continue
        has_same_load = old is not None and old.load.disk_iops == new.load.disk_iops
        earlier_shares = dict(earlier_sans.shares_of(old)) if old is not None and has_same_load else {}
        yield from (san for san, share in sans.shares_of(new) if share > earlier_shares.get(san, 0.0))


def _list_places(cluster: Cluster, changes: Sequence[_Change]) -> Iterator[StoragePlace | None]:
    """Yield where files are added or enlarged, and where a guest begins to write."""
    for old, new in changes:
        if old is None or (new.assigned_bytes and not old.assigned_bytes):
            yield from places_of(cluster, disks_and_folders(new))
            continue
        if new.disks is not old.disks:
            known = set(map(_space_claim, old.disks))
            yield from places_of(cluster, (disk for disk in new.disks if _space_claim(disk) not in known))
            yield from places_of(cluster, _list_filled_disks(old, new))
        if new.folders != old.folders:
            yield from _places_of_moved_folders(cluster, old, new)
        if new.assigned_bytes and file_bytes_at_boot(cluster.profile, new) > file_bytes_at_boot(cluster.profile, old):
            yield memory_file_place(cluster, new)


def _list_filled_disks(old: VirtualMachine, new: VirtualMachine) -> Iterator[VirtualDisk]:
    """Yield the disks whose files have grown because the guest has stored more. Its usual growth has no such record."""
    for before, disk in zip(old.disks, new.disks, strict=False):
        if before.contents is None or disk.contents is None or disk.file_bytes <= before.file_bytes:
            continue
        if disk.contents.used_bytes > before.contents.used_bytes:
            yield disk


def _places_of_moved_folders(cluster: Cluster, old: VirtualMachine, new: VirtualMachine) -> list[StoragePlace]:
    moved = (folder for folder in folders_of(new) if folder not in folders_of(old) and not folder.is_removed)
    return places_of(cluster, (folder.as_file for folder in moved))
