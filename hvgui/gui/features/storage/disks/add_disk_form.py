"""The form of the Add disk dialog: which disks a VM is to get, and where they are attached."""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from PySide6.QtCore import QSignalBlocker, Signal
from PySide6.QtWidgets import QComboBox, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.storage import Controller, DiskKey, DiskKind, Slot, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.rules.guests import is_linux
from hvgui.cluster.values.ids import LunId, VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.disk_draft import (
    DiskSource,
    DraftDisk,
    Home,
    free_name,
    free_slots,
    places_for,
    request_for,
)
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.labels.storage import place_text
from hvgui.gui.model.labels.vms import vm_status
from hvgui.gui.model.tree import name_key
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, Label, hbox, push_button, spring, tool_button, vbox
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, check_box, choice, number, options, text
from hvgui.gui.widgets.forms.lists import text_listing
from hvgui.gui.widgets.forms.quantity_field import SIZE, QuantityField
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.gui.widgets.forms.section import Section
from hvgui.requests.checks.disk_plan import DiskPlan, available_problems
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.guest_disks import guest_problems
from hvgui.requests.vms.lifecycle import ShutDownVm

_LIST_HEIGHT = 68

KINDS = {
    DiskKind.DYNAMIC: "Dynamically expanding",
    DiskKind.FIXED: "Fixed size",
    DiskKind.DIFFERENCING: "Differencing",
}
MAX_AT_ONCE = 64
_MIN_LETTERS = 8


class AddDisksPage(RequestPage):
    """For one VM. Sends one request for all disks and controllers: either all are attached, or none."""

    edited = Signal()
    """Emitted when the user changes something, before it is checked."""

    def __init__(self, vm: VmId, context: CommandContext, disk: DiskFields) -> None:
        """Call `recheck` next. That reads the names of all files in the cluster, so it is a step of its own."""
        self._vm_id, self.context, self._is_built = vm, context, False
        self._is_lab = context.bridge is None or context.bridge.session.following is None
        self.checked: AddDisks | None = None
        """The form's request, even if it would be refused. None if a field can't be parsed."""
        self.plan: DiskPlan | None = None
        self.problem: Problem | None = None
        """What prevents the request."""
        self.is_sent = False
        """The form isn't checked while it shows requested disks, because their names are now taken.
        """
        self.disk = disk
        self.drafts = [self._new_draft(set())]
        self.disk.name.value = self.drafts[0].name
        self.format = check_box(
            "format disk",
            tr("&Initialize and format it in the guest"),
            True,
            disabled_reason=lambda: "".join(map(str, guest_problems(self.vm))),
            shown=lambda: self._is_lab and any(draft.is_blank(context.cluster) for draft in self.drafts),
            tip=tr("Creates one partition with a file system on each blank disk.")
            if is_linux(self.vm.guest)
            else tr("Creates one NTFS volume with the next drive letter on each blank disk."),
        )
        self._wanted_format: bool | None = None
        """What was selected before the guest became unable to format."""
        self.more = Section(tr("Name and sharing"), "more options", (self.disk.name, self.disk.shared))
        self.several = Section(tr("Add several different disks"), "different disks", (self._build_list(),))
        self.shut_down = push_button(
            tr("Shut down {vm}", vm=escape_mnemonic(self.vm.name)), "shut down", self._shut_down
        )
        self.shut_down.setToolTip(tr("Shuts down the guest now. Its clients lose their connections."))
        head = (Explanation(self._state_text, name="vm state", role=""), Label(tr("Disk"), role="section"))
        super().__init__(
            context,
            tr("Add disk to {vm}", vm=self.vm.name),
            (*head, *self.disk.rows, self.format, self.shut_down, self.more, self.several),
            lambda: (self.request(),),
            name="add disks",
            verb="",
            vms=(vm,),
        )
        self.form.setVerticalSpacing(10)
        self.list.currentRowChanged.connect(self._show_draft)
        self._is_built = True

    def _build_list(self) -> QWidget:
        self.list = text_listing("disks to add", tr("Disks to add"))
        self.list.setFixedHeight(_LIST_HEIGHT)
        self.list.addItem("")
        self.list.setCurrentRow(0)
        self._less = tool_button("x", tr("Remove this disk from the list"), "take out", self._take_out)
        more = tool_button("file-plus", tr("Add a different disk to the list"), "another disk", self.add_another)
        holder = QWidget()
        holder.setLayout(hbox((self.list, 1), vbox(more, self._less, spring(), spacing=2), margins=0))
        return holder

    @property
    def vm(self) -> VirtualMachine:
        """The VM as it is now."""
        return self.context.cluster.vms[self._vm_id]

    def _state_text(self) -> str:
        if self.vm.state is VmState.RUNNING:
            return tr("{vm} keeps running while disks are added.", vm=self.vm.name)
        return tr("{vm} is {state}.", vm=self.vm.name, state=vm_status(self.context.cluster, self.vm).lower())

    def _shut_down(self) -> None:
        self.context.submit((ShutDownVm(self._vm_id),))
        if self.context.bridge is not None:
            self.context.bridge.session.play()

    # The list

    def _new_draft(self, taken: set[str]) -> DraftDisk:
        return DraftDisk(name=free_name(self.context.cluster, self.vm, taken), home=self.disk.place.value)

    @property
    def draft(self) -> DraftDisk:
        """The draft that the fields show."""
        return self.drafts[max(0, self.list.currentRow())]

    def add_another(self) -> None:
        """Add a disk with its own values to the list."""
        self.edited.emit()
        self.drafts.append(self._new_draft({name for draft in self.drafts for name in draft.names()}))
        self.list.addItem("")
        self.list.setCurrentRow(self.list.count() - 1)

    def _take_out(self) -> None:
        self.edited.emit()
        if len(self.drafts) > 1:
            row = self.list.currentRow()
            del self.drafts[row]
            self.list.takeItem(row)
            self._show_draft()

    def _show_draft(self, _row: int = 0) -> None:
        if self.list.count() == len(self.drafts):
            self.show_record(self.draft)
            self.recheck()

    def attach_at(self, slot: Slot) -> None:
        """Select the location of the disk that the fields show."""
        if self.isEnabled():
            self.disk.slot.value = slot

    def begin_again(self, *, were_added: bool) -> None:
        """Offer further disks like the last ones, with a free name. If they weren't added, the form stays as it was."""
        self.is_sent = False
        if were_added:
            self.drafts = [self.draft]
            with self.filling(), QSignalBlocker(self.list):
                while self.list.count() > 1:
                    self.list.takeItem(0)
                self.list.setCurrentRow(0)
                if self.disk.name.value == self.draft.name:
                    self.disk.name.value = free_name(self.context.cluster, self.vm, set())
        self.recheck()

    # Checking

    def request(self) -> AddDisks:
        """Return the form's current request. Raises ValueError if the form can't be parsed."""
        formats = self.format.value and not self.format.isHidden()
        return request_for(self.context.cluster, self.vm, self.drafts, formats=formats)

    def pressed(self) -> bool:
        super().pressed()
        self.is_sent = True
        self.advise(())
        return True

    def _take_change(self) -> None:
        if not self._is_filling:
            self.edited.emit()
        super()._take_change()

    def recheck(self) -> None:
        if not self._is_built or self._vm_id not in self.context.cluster.vms:
            return
        if self.is_sent:
            self.refresh()
            return
        self.disk.offer(self.context.cluster, self.vm)
        self.disk.write_into(self.draft)
        self._follow_guest()
        for row, draft in enumerate(self.drafts):
            self.list.item(row).setText(draft.title(self.context.cluster))
        self._less.setEnabled(len(self.drafts) > 1)
        count = sum(draft.disk_count for draft in self.drafts)
        self.next_text = tr("&Add disk") if count == 1 else tr("&Add {count} disks", count=count)
        super().recheck()
        self.form.setRowVisible(self.disk.about, bool(self.disk.about.text()))
        self.form.setRowVisible(self.more, not (self.disk.name.isHidden() and self.disk.shared.isHidden()))

    def _follow(self, refresh: Refresh) -> None:
        """Recheck only for relevant changes.

        Other VMs change constantly in a large lab, and a check reads all file names.
        """
        if (
            self._vm_id in refresh.vms
            or refresh.nodes
            or refresh.things
            or refresh.replaced
            or self.problem is not None
        ):
            super()._follow(refresh)

    def _follow_guest(self) -> None:
        """Clear the check box while the guest can't format, and restore it afterwards."""
        can_format = not guest_problems(self.vm)
        with self.filling():
            if not can_format and self._wanted_format is None:
                self._wanted_format, self.format.value = self.format.value, False
            elif can_format and self._wanted_format is not None:
                self.format.value = self._wanted_format
                self._wanted_format = None

    def _end(self, reason: str, problems: Sequence[Problem] = (), requests: tuple[Request, ...] = ()) -> None:
        """Finish the check and keep the plan for the graphs."""
        if self.is_sent:
            return
        request = requests[0] if requests else None
        self.checked = request if isinstance(request, AddDisks) else None
        self.plan = self.checked.plan(self.context.cluster) if self.checked is not None else None
        self.problem = next(iter(blockers(tuple(problems))), None)
        code = self.problem.code if self.problem is not None else ""
        if code == "no-place":
            self.problem = self._no_room()
        if code in ("name", "file-exists", "twice") or code.startswith("shared-"):
            self.more.set_open(True)
        needs_off = code == "no-place" and self._would_have_room()
        self.form.setRowVisible(self.shut_down, needs_off and self._is_lab and not self.context.past_reason)
        super()._end(str(self.problem or reason), problems, requests)

    def _would_have_room(self) -> bool:
        """Return whether the VM could get another controller if it were shut down."""
        return (
            self.vm.is_running and self.vm.scsi_controller_count < self.context.cluster.profile.limits.scsi_controllers
        )

    def _no_room(self) -> Problem:
        """Return one sentence about all disks for which there is no free location."""
        fitting = len(self.plan.disks) if self.plan is not None else 0
        wanted = sum(draft.disk_count for draft in self.drafts)
        text = tr(
            "{vm} has free locations for {count} of these {wanted} disks.",
            vm=self.vm.name,
            count=fitting,
            wanted=wanted,
        )
        if not fitting:
            text = tr("{vm} has no free location for another disk.", vm=self.vm.name)
        if self._would_have_room():
            return Problem("no-place", text, tr("Shut it down, so that SCSI controllers can be added."))
        return Problem("no-place", text, tr("Add fewer disks, or remove some of its disks."))

    def first_field(self) -> QWidget | None:
        """Return the size field, which is changed most often."""
        self.disk.size.take_keyboard()
        return self.disk.size.control


class DiskFields:
    """Each field declares which attribute of a DraftDisk it sets."""

    def __init__(self, cluster: Cluster, vm: VirtualMachine) -> None:
        self._of_others: dict[DiskKey, tuple[VirtualDisk, str]] = {}
        """Shared disks that the VM doesn't have, each with a VM that has it."""
        self._about_files: dict[DiskKey | str | None, str] = {}
        self.about = Explanation(self._about_file, name="about the file")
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
            (1, MAX_AT_ONCE),
            spoken=tr("Number of disks"),
            sets="count",
            shown=self._is_new,
        )
        self.name = text("disk name", tr("Nam&e"), "", sets="name", shown=self._is_new)
        self.shared = check_box(
            "shared disk",
            tr("Share it &with other VMs"),
            False,
            sets="shared",
            shown=lambda: cluster.profile.features.shared_disks and self._can_be_shared(),
        )
        for field in self.rows:
            if isinstance(field, Field) and isinstance(field.control, QComboBox):
                field.control.setMinimumContentsLength(_MIN_LETTERS)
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
        self.slot.offer(slots | {slot: _slot_text(vm, slot) for slot in free_slots(cluster, vm)})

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
            about = tr("{size} on {place}", size=format_bytes(disk.size_bytes), place=place_text(cluster, disk))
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


def _slot_text(vm: VirtualMachine, slot: Slot) -> str:
    kind, controller, location = slot
    is_new = kind is Controller.SCSI and controller >= vm.scsi_controller_count
    words = "New {bus} {controller}, location {location}" if is_new else "{bus} {controller}, location {location}"
    return tr(words, bus=label(kind), controller=controller, location=location)
