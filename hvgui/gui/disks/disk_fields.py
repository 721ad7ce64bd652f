"""The fields of one disk: where it comes from, its size, type, place, controller location, name and parent."""

from __future__ import annotations

from collections import Counter

from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.storage import Controller, DiskKey, DiskKind, Slot, VirtualDisk
from hvgui.cluster.units import format_bytes
from hvgui.gui.disks.draft_disk import DiskSource, DraftDisk, Home, free_slots, places_for
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import Field, choice, number, options, text, tick
from hvgui.gui.kit.quantity_field import SIZE, QuantityField
from hvgui.gui.kit.wrapped_label import Words
from hvgui.gui.look.translate import tr
from hvgui.gui.model.inventory_order import name_key
from hvgui.gui.model.storage_labels import place_words
from hvgui.requests.shared_volumes import available_problems

KINDS = {
    DiskKind.DYNAMIC: "Dynamically expanding",
    DiskKind.FIXED: "Fixed size",
    DiskKind.DIFFERENCING: "Differencing",
}
MOST_AT_ONCE = 64
_LEAST_LETTERS = 8


class DiskFields:
    """Each field declares which attribute of a DraftDisk it sets."""

    def __init__(self, cluster: Cluster, vm: VirtualMachine) -> None:
        self._of_others: dict[DiskKey, tuple[VirtualDisk, str]] = {}
        """Shared disks that the VM doesn't have, each with a VM that has it."""
        self._about_files: dict[DiskKey | str | None, str] = {}
        self.about = Words(self._about_file, name="about the file")
        sources = [Choice(one, tr(one.value)) for one in DiskSource]
        self.source = options("disk source", tr("Disk to attach"), DiskSource.NEW, sources, sets="source")
        line = QuantityField(SIZE, None)
        line.setText(DraftDisk.size)

        def read_size() -> str:
            _ = line.amount  # Raises ValueError with a sentence, which the form shows below the field.
            return line.whole_text

        self._size_line = line
        self.size: Field[str] = Field(
            "disk size",
            tr("&Size"),
            line,
            (read_size, line.setText),
            (line.textChanged,),
            sets="size",
            shown=lambda: self._is_new() and not self._has_parent(),
        )
        kinds = {one: tr(words) for one, words in KINDS.items()}
        self.kind = choice("disk kind", tr("&Type"), DiskKind.DYNAMIC, kinds, sets="kind", shown=self._is_new)
        self.parent = choice("disk parent", tr("Pa&rent"), "", {}, sets="parent", shown=self._has_parent)
        self.place: Field[Home | None] = choice(
            "disk place", tr("Store &on"), None, {}, sets="home", shown=self._is_new
        )
        self.file: Field[DiskKey | None] = choice(
            "disk file", tr("&File"), None, {}, sets="key", shown=lambda: self.source.value is DiskSource.EXISTING
        )
        self.lun: Field[LunId | None] = choice(
            "disk lun", tr("&LUN"), None, {}, sets="lun", shown=lambda: self.source.value is DiskSource.WHOLE_LUN
        )
        self.slot: Field[Slot | None] = choice("disk slot", tr("Attac&h to"), None, {}, sets="slot")
        self.count = number(
            "number of disks",
            tr("Nu&mber"),
            1,
            (1, MOST_AT_ONCE),
            spoken=tr("Number of disks"),
            sets="count",
            shown=self._is_new,
        )
        self.name = text("disk name", tr("Nam&e"), "", sets="name", shown=self._is_new)
        self.shared = tick(
            "shared disk",
            tr("Share it &with other VMs"),
            False,
            sets="shared",
            shown=lambda: cluster.profile.features.shared_disks and self._can_be_shared(),
        )
        for field in self.rows:
            if isinstance(field, Field) and isinstance(field.control, QComboBox):
                field.control.setMinimumContentsLength(_LEAST_LETTERS)
        self.offer(cluster, vm)

    @property
    def rows(self) -> tuple[QWidget, ...]:
        """Return the rows that are always in view."""
        origin = (self.parent, self.file, self.about, self.lun)
        return self.source, self.size, self.kind, *origin, self.place, self.slot, self.count

    def _is_new(self) -> bool:
        return self.source.value is DiskSource.NEW

    def _has_parent(self) -> bool:
        return self._is_new() and self.kind.value is DiskKind.DIFFERENCING

    def _can_be_shared(self) -> bool:
        if self.source.value is DiskSource.EXISTING:
            return self.file.value not in self._of_others
        return self._is_new() and not self._has_parent()

    def offer(self, cluster: Cluster, vm: VirtualMachine) -> None:
        """Fill the lists with what is available now. The cluster can change while the dialog is open."""
        self.place.offer([Choice(one.home, one.words, reason=one.reason) for one in places_for(cluster, vm)])
        self._offer_files(cluster, vm)
        free = sorted(
            (lun for lun in cluster.luns.values() if not available_problems(cluster, lun)),
            key=lambda lun: name_key(lun.name),
        )
        luns: dict[LunId | None, str] = {lun.id: f"{lun.name}, {format_bytes(lun.size_bytes)}" for lun in free}
        luns = luns or {None: tr("None available")}
        self.lun.offer(luns)
        slots: dict[Slot | None, str] = {None: tr("Next free location")}
        self.slot.offer(slots | {slot: _slot_words(vm, slot) for slot in free_slots(cluster, vm)})

    def _offer_files(self, cluster: Cluster, vm: VirtualMachine) -> None:
        """List the possible parents for a new disk, and the existing disks."""
        detached = sorted(cluster.detached_disks.items(), key=lambda one: name_key(one[1].disk.name))
        self._of_others = {
            disk.key: (disk, other.name)
            for other in cluster.vms.values()
            for disk in other.disks
            if disk.shared and other.id != vm.id and all(disk.key != mine.key for mine in vm.disks)
        }
        disks = [*(one.disk for _, one in detached), *(disk for disk, _ in self._of_others.values())]
        names = Counter(disk.name for disk in disks)
        files: dict[DiskKey | None, str] = {one.key: one.name if names[one.name] == 1 else one.path for one in disks}
        self._about_files = {}
        for disk in disks:
            about = tr("{size} on {place}", size=format_bytes(disk.size_bytes), place=place_words(cluster, disk))
            if disk.key in self._of_others:
                about = tr("{disk}, shared with {vm}", disk=about, vm=self._of_others[disk.key][1])
            self._about_files[disk.key] = self._about_files[disk.path] = about
        self.parent.offer({one.disk.path: files[key] for key, one in detached} or {"": tr("None available")})
        files = files or {None: tr("None available")}
        self.file.offer(files)

    def _about_file(self) -> str:
        """Describe the selected file, whose name alone fills the narrow list."""
        if self.source.value is DiskSource.EXISTING:
            return self._about_files.get(self.file.value, "")
        return self._about_files.get(self.parent.value, "") if self._has_parent() else ""

    def write_into(self, draft: DraftDisk) -> None:
        """Copy the values of the fields to the draft."""
        for field in (*self.rows, self.name, self.shared):
            if isinstance(field, Field) and field is not self.size:
                setattr(draft, field.details["sets"], field.value)
        # Invalid text is kept as typed while the user looks at another disk in the list.
        draft.size = self._size_line.whole_text


def _slot_words(vm: VirtualMachine, slot: Slot) -> str:
    kind, controller, location = slot
    is_new = kind is Controller.SCSI and controller >= vm.scsi_controller_count
    words = "New {bus} {controller}, location {location}" if is_new else "{bus} {controller}, location {location}"
    return tr(words, bus=label(kind), controller=controller, location=location)
