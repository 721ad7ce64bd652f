"""The request that lets a running guest write new data to one of its drives. Only a lab can do that."""

from collections.abc import Iterable, Iterator
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.storage import Slot
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.storage.volume_space import StoragePlace, writing_in
from hvgui.cluster.rules.vms.guest_drives import drive_name, has_growing_file, roomiest_volume
from hvgui.cluster.rules.vms.guests import GuestDisk, disk_at
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.units import MIB, format_bytes
from hvgui.requests.bases import FreeVmRequest
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.checks.storage.storage_checks import lost_disk
from hvgui.requests.core.needs import VM_STATE, Facts
from hvgui.requests.core.problems import Problem
from hvgui.requests.core.request import vm_name
from hvgui.requests.core.state_remedies import how_to_get_running
from hvgui.requests.core.traits import Purpose
lazy from hvgui.requests.checks.disks.disk_slots import slot_text
lazy from hvgui.requests.checks.storage.space_checks import unread_growth_warnings

MIN_WRITE_BYTES = MIB


class WriteInGuest(FreeVmRequest, frozen=True, tag="write-in-guest"):
    """Let a running guest write new data to one of its disks, as fast as the storage allows. The data stays."""

    purpose = Purpose.SIMULATION
    cmdlet = "# No cmdlet makes the guest of {vm} write."
    facts: ClassVar[Facts] = {**VM_STATE, Topic.VM_DISKS: ("no-such-disk",)}

    slot: Slot
    size_bytes: int

    def title(self, cluster: Cluster) -> str:
        vm = cluster.vms.get(self.vm)
        drive = slot_text(self.slot)
        if vm is not None and (seen := disk_at(vm, self.slot)):
            drive = drive_name(cluster, vm, seen)
        return f"Write {format_bytes(self.size_bytes)} to {drive} in {vm_name(cluster, self.vm)}"

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterator[Problem]:
        seen = disk_at(vm, self.slot)
        if not vm.is_running:
            text = f"The guest of {vm.name} can't write because it is {vm_state_words(cluster, vm)}."
            yield Problem("not-running", text, how_to_get_running(cluster, vm))
        elif seen is None:
            yield Problem("no-such-disk", f"{vm.name} has no disk at {slot_text(self.slot)}.")
        elif refusal := _unwritable_problem(cluster, vm, seen) or self._size_problem(cluster, vm, seen):
            yield refusal
        elif has_growing_file(seen):
            # A full volume refuses nothing: the guest can't see it, and the trial shows who is paused.
            yield from unread_growth_warnings(cluster, (seen.disk,), self.size_bytes)

    def _size_problem(self, cluster: Cluster, vm: VirtualMachine, seen: GuestDisk) -> Problem | None:
        if self.size_bytes < MIN_WRITE_BYTES:
            return Problem("size", "That is too little to write.", f"Enter {format_bytes(MIN_WRITE_BYTES)} or more.")
        volume = seen.contents.partitions[roomiest_volume(seen.contents)]
        if self.size_bytes <= volume.free_bytes:
            return None
        free = format_bytes(volume.free_bytes)
        if free == format_bytes(self.size_bytes):
            free = f"a little less than {free}"
        text = f"{drive_name(cluster, vm, seen)} in {vm.name} only has {free} free."
        remedy = "Enter a smaller size." if volume.free_bytes >= MIN_WRITE_BYTES else "Expand the disk first."
        return Problem("size", text, remedy)

    def effects(self, cluster: Cluster) -> Iterable[Effect]:
        vm = cluster.vms[self.vm]
        places = [StoragePlace.of(cluster, disk) for disk in vm.disks if disk.slot == self.slot]
        yield writing_in(vm.owner, places)


def _unwritable_problem(cluster: Cluster, vm: VirtualMachine, seen: GuestDisk) -> Problem | None:
    """Return why a guest can't store files on a disk."""
    start = f"{vm.name} can't write to {seen.disk.name} because"
    if seen.disk.shared:
        text = f"{start} it's shared, and the lab doesn't know which guest owns it."
        return Problem("shared-disk", text, "Use a disk that isn't shared.")
    if cause := lost_disk(cluster, vm.owner, seen.disk):
        return Problem("no-access", f"{start} {cause}.", "Restore the access first.")
    if not seen.contents.online:
        return Problem("offline", f"{start} it's offline in the guest.", "Bring it online in Disk Management.")
    if not seen.contents.is_usable:
        return Problem("not-formatted", f"{start} it has no formatted volume.", "Create one in Disk Management.")
    return None


class CancelWriteInGuest(CancelRequest, frozen=True, tag="cancel-write-in-guest"):
    """Stop the writing of a guest. What it has written stays."""

    cmdlet = "# No cmdlet stops what a guest writes."

    cancels = frozenset({TaskKind.GUEST_WRITE})
    over = "The guest is no longer writing."

    def title(self, cluster: Cluster) -> str:
        task = cluster.tasks.get(self.task)
        if task:
            return f"Stop writing in {vm_name(cluster, task.vm)}"
        return "Stop writing in a guest"
