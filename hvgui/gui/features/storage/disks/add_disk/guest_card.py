"""What the guest sees while it gets a disk: the picture of Disk Management, in small."""

from PySide6.QtWidgets import QWidget

from hvgui.cluster.labels import label
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.vms.guests import GuestDisk, guest_disks, is_blank
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.panels import Panel
from hvgui.gui.features.storage.disks.add_disk.job import AddDiskJob
from hvgui.gui.features.storage.disks.disk_traffic import disk_name, drive_letters
from hvgui.gui.features.storage.disks.partition_bars import (
    BarPart,
    DiskBars,
    DiskRow,
    PartLook,
    unread_disks,
    usage_part,
)
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.looks.any_object import vm_looks_on
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

_MAX_ROWS = 4


class GuestCard(QWidget):
    """The guest's disks with a dashed place for each new one, above how long the guest has been running."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._basis: object = None
        """What the bars were worked out from. Most frames don't change it."""
        self.title = WrappedLabel(parent=self, role="section")
        panel = Panel(self)
        self.bars = DiskBars(panel, is_small=True)
        self._more = WrappedLabel(parent=panel, tone=Ink.MUTED)
        self._icon = ToneIcon(panel)
        self.state = WrappedLabel(parent=panel, tone=Ink.MUTED, name="guest state")
        panel.setLayout(
            vbox(self.bars, self._more, hbox(self._icon, (self.state, 1), spacing=6), margins=12, spacing=6)
        )
        self.setLayout(vbox(self.title, panel, margins=(0, 0, 0, 8), spacing=8))

    def show_job(self, job: AddDiskJob, view: ClusterView) -> None:
        """Show the guest as it is now."""
        basis = (job.vm, job.added, job.phase, job.done_share if job.is_attached else 0.0)
        if basis != self._basis:
            self._basis = basis
            self._show_disks(job)
            look_of_vm = vm_looks_on(job.cluster, job.vm.owner)  # The VM may have been deleted since.
            drawing, tone = look_of_vm(job.vm).drawing
            self._icon.show_tone(tone, drawing)
        self.state.setText(_state_text(job, view))

    def _show_disks(self, job: AddDiskJob) -> None:
        vm = job.vm
        is_seen = vm.is_running and not is_imported(job.cluster)
        self.title.setText(tr("What {vm} sees" if is_seen else "Disks of {vm}", vm=vm.name))
        disks = guest_disks(job.vm_afterward)
        new_slots = job.new_slots
        new_first = sorted(disks, key=lambda seen: seen.disk.slot not in new_slots)
        shown = sorted(new_first[:_MAX_ROWS], key=lambda seen: seen.number)
        self.bars.show_rows([DiskRow(seen.number, [disk_name(vm, seen)], _parts(job, seen)) for seen in shown])
        self._more.setText(counted(len(disks) - len(shown), "And {count} more disk", "And {count} more disks"))
        self._more.setVisible(len(disks) > len(shown))


def _parts(job: AddDiskJob, seen: GuestDisk) -> list[BarPart]:
    is_new = seen.disk.slot in job.new_slots
    size = format_bytes(seen.disk.size_bytes)
    if is_new and not job.is_attached:
        return _whole(_coming_text(job, seen), PartLook.COMING)
    if is_new and job.phase.is_active and job.added.formats and is_blank(seen.disk):
        # The task only tells how far all its disks are together.
        done_share = job.done_share if len(job.new_slots) == 1 else 0.0
        return _whole(tr("Formatting {size}", size=size), PartLook.COMING, done_share)
    if text := _text_without_volumes(job, seen):
        return _whole(text, PartLook.UNALLOCATED)
    return [usage_part(seen, _letters(job, seen), PartLook.ARRIVED if is_new else PartLook.VOLUME)]


def _text_without_volumes(job: AddDiskJob, seen: GuestDisk) -> str:
    """Return an empty string if the guest is known to have a volume on the disk."""
    size = format_bytes(seen.disk.size_bytes)
    unread = unread_disks(job.cluster, (seen,))
    if unread.sizes:
        return tr("Size unknown")
    if unread.partitions or not job.backend.is_simulated:
        return size
    if not seen.contents.online:
        return tr("{size}, offline", size=size)
    if not seen.contents.partitions:
        return tr("{size}, unallocated", size=size)
    return ""


def _whole(text: str, look: PartLook, done_share: float = 0.0) -> list[BarPart]:
    """A small bar has no room for single partitions."""
    return [BarPart(0, 1, [text], look, done_share)]


def _letters(job: AddDiskJob, seen: GuestDisk) -> str:
    """Return a disk's drive letters in the guest. Those of a real guest aren't known."""
    if is_imported(job.cluster):
        return ""
    return drive_letters(job.vm, [seen])


def _coming_text(job: AddDiskJob, seen: GuestDisk) -> str:
    if letters := _letters(job, seen):
        return tr("{letters} appears here", letters=letters)
    return tr("Appears here")


def has_kept_running(job: AddDiskJob, view: ClusterView) -> bool:
    """Return whether the VM's uptime is longer than the job. Only that shows that there was no restart."""
    uptime = VM_FACTS["uptime"].of(view, job.vm)
    if not job.vm.is_running or uptime.amount is None:
        return False
    return uptime.amount >= job.times.now_seconds - job.times.start_seconds


def _state_text(job: AddDiskJob, view: ClusterView) -> str:
    vm = job.vm
    uptime = VM_FACTS["uptime"].of(view, vm)
    if not vm.is_running or uptime.amount is None:
        return tr("{vm} is {state}.", vm=vm.name, state=label(vm.state))
    if not has_kept_running(job, view):
        return tr("Up for {time}.", time=uptime.text)
    if uptime.is_at_least or is_imported(job.cluster):
        return tr("Running. No restart.")
    return tr("Up for {time}. No restart.", time=uptime.text)
