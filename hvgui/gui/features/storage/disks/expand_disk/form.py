"""The form: which disk of a VM is expanded, and how far."""

from hvgui.cluster.labels import label
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, Slot
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_file_size_assumed,
    rests_on_stand_in,
)
from hvgui.cluster.rules.vms.guests import GuestDisk, disk_at, guest_disks
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.disk_traffic import disk_name, drive_letters
from hvgui.gui.jobs.dialogs.form import JobForm
from hvgui.gui.model.labels.storage import disk_size_text
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import check_box, choice, quantity
from hvgui.gui.widgets.forms.quantity_field import SIZE, larger_size
from hvgui.requests.checks.disks.disk_slots import slot_text
from hvgui.requests.storage.expand_disk import ExpandDisk, last_volume, why_not_while_running

_DEFAULT_DISK_BYTES = 127 * GIB
"""What Hyper-V gives a new disk. A proposal for a disk whose size wasn't read begins above it."""


class ExpandDiskForm(JobForm):
    """The form that expands a disk. Without a `slot`, it begins with one that can be expanded while the VM runs."""

    def __init__(self, context: CommandContext, vm: VmId, slot: Slot | None) -> None:
        super().__init__(context, tr("Expand disk of {vm}", vm=context.cluster.vms[vm].name), "expand disk")
        self.vm = context.cluster.vms[vm]
        self._proposed_for = slot or self._easiest_slot()
        self._disk = choice("disk to expand", tr("&Disk"), self._proposed_for, self._disk_titles())
        self._size = quantity("disk size", tr("New &size"), self._next_round_bytes(), SIZE)
        self._extend = check_box(
            "extend volume",
            tr("&Extend its last volume in the guest"),
            not context.is_following,  # hvgui doesn't reach into a real guest.
            shown=self._has_volume,
            tip=tr("Otherwise, the new space stays unallocated."),
        )
        state = Explanation(self._state_text, name="vm state", role="strong")
        about = Explanation(self._about_disk, name="about the disk")
        self.replace_fields((state, self._disk, about, self._size, self._extend))
        self.begins_at = self._size

    @property
    def _selected(self) -> GuestDisk | None:
        if self._disk.value is None:
            return None
        return disk_at(self.vm, self._disk.value)

    def _easiest_slot(self) -> Slot | None:
        for seen in guest_disks(self.vm):
            if seen.disk.kind is not DiskKind.PHYSICAL and not why_not_while_running(self.cluster, seen.disk):
                return seen.disk.slot
        return None

    def _disk_titles(self) -> dict[Slot | None, str]:
        titles: dict[Slot | None, str] = {}
        for seen in guest_disks(self.vm):
            names = (disk_name(self.vm, seen), drive_letters(self.vm, [seen]))
            if is_imported(self.cluster):
                names = (names[0], seen.disk.name)
            titles[seen.disk.slot] = ", ".join(filter(None, names))
        return titles or {None: tr("None available")}

    def _next_round_bytes(self) -> int:
        if self._selected is None:
            return larger_size(0)
        disk = self._selected.disk
        if not rests_on_stand_in(self.cluster, disk, Input.DISK_SIZES):
            return larger_size(disk.size_bytes)
        read_bytes = 0 if is_file_size_assumed(self.cluster, disk) else disk.file_bytes
        return larger_size(max(read_bytes, _DEFAULT_DISK_BYTES))

    def _has_volume(self) -> bool:
        return self._selected is not None and last_volume(self._selected.contents) is not None

    def _state_text(self) -> str:
        if self.vm.is_running and self._selected and not why_not_while_running(self.cluster, self._selected.disk):
            return tr("{vm} keeps running meanwhile.", vm=self.vm.name)
        return tr("{vm} is {state}.", vm=self.vm.name, state=label(self.vm.state))

    def _about_disk(self) -> str:
        if self._selected is None:
            return ""
        disk = self._selected.disk
        return f"{disk.name}\n{disk_size_text(self.cluster, disk)}, {label(disk.kind)}, {slot_text(disk.slot)}"

    def propose_another(self) -> None:
        """Enter the next round size of the selected disk."""
        self.vm = self.cluster.vms.get(self.vm.id, self.vm)
        self._proposed_for = self._disk.value
        with self.filling():
            self._size.value = self._next_round_bytes()

    def show_request(self, request: ExpandDisk) -> None:
        """Show what a job was sent with."""
        self._proposed_for = request.slot
        with self.filling():
            self._disk.value = request.slot
            self._size.value = request.size_bytes
            self._extend.value = request.extend_volume

    def requests(self) -> list[ExpandDisk]:
        self.vm = self.cluster.vms.get(self.vm.id, self.vm)
        self._disk.offer(self._disk_titles())
        if self._disk.value != self._proposed_for:
            self.propose_another()
        self.refresh()
        if self._selected is None:
            raise ValueError(tr("{vm} has no disks.", vm=self.vm.name))
        extends = self._extend.value and self._has_volume()
        return [ExpandDisk(self.vm.id, self._selected.disk.slot, int(self._size.value), extends)]
