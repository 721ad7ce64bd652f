"""The form of the Add disk dialog: which disks a VM is to get, and where they are attached."""

from __future__ import annotations

from collections.abc import Sequence

from PySide6.QtCore import QSignalBlocker, Signal
from PySide6.QtWidgets import QListWidget, QWidget

from hvgui.cluster.ids import VmId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.storage import Slot
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.disks.disk_fields import DiskFields
from hvgui.gui.disks.draft_disk import DraftDisk, free_name, request_for
from hvgui.gui.kit.boxes import called, hbox, spring, vbox
from hvgui.gui.kit.buttons import push_button, tool_button
from hvgui.gui.kit.fields import tick
from hvgui.gui.kit.live_dialog import Section
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.kit.wrapped_label import Label, Words
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import Refresh
from hvgui.requests.disk_plan import DiskPlan
from hvgui.requests.disks import AddDisks
from hvgui.requests.guest_disks import guest_problems
from hvgui.requests.lifecycle import ShutDownVm
from hvgui.requests.problems import Problem, blockers
from hvgui.requests.request import Request

_LIST_HEIGHT = 68


class AddDisksPage(RequestPage):
    """For one VM. Sends one request for all disks and controllers: either all are attached, or none."""

    edited = Signal()
    """Emitted when the user changes something, before it is checked."""

    def __init__(self, vm: VmId, context: CommandContext) -> None:
        self._vm_id, self.context = vm, context
        self.checked: AddDisks | None = None
        """The form's request, even if it would be refused. None if a field can't be parsed."""
        self.plan: DiskPlan | None = None
        self.problem: Problem | None = None
        """What prevents the request."""
        self.is_sent = False
        """The form isn't checked while it shows requested disks, because their names are now taken.
        """
        self.disk = DiskFields(context.cluster, self.vm)
        self.drafts = [self._new_draft(set())]
        self.disk.name.value = self.drafts[0].name
        self.format = tick(
            "format disk",
            tr("&Initialize and format it in the guest"),
            True,
            gray=lambda: "".join(map(str, guest_problems(self.vm))),
            shown=lambda: any(draft.is_blank(context.cluster) for draft in self.drafts),
            tip=tr("Creates one NTFS volume with the next drive letter on each blank disk."),
        )
        self._wished_format: bool | None = None
        """What was selected before the guest became unable to format."""
        self.more = Section(tr("Name and sharing"), "more options", (self.disk.name, self.disk.shared))
        self.several = Section(tr("Different disks at once"), "different disks", (self._build_list(),))
        self.shut_down = push_button(
            tr("Shut down {vm}", vm=escape_mnemonic(self.vm.name)), "shut down", self._shut_down
        )
        self.shut_down.setToolTip(tr("Shuts down the guest now. Its clients lose their connections."))
        head = (Words(self._state_words, name="vm state", role=""), Label(tr("Disk"), role="section"))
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

    def _build_list(self) -> QWidget:
        self.list = called(QListWidget(), "disks to add", tr("Disks to add"))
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

    def _state_words(self) -> str:
        if self.vm.state is VmState.RUNNING:
            return tr("{vm} keeps running while disks are added.", vm=self.vm.name)
        return tr("{vm} is {state}.", vm=self.vm.name, state=label(self.vm.state))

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
        if self._vm_id not in self.context.cluster.vms:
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
            if not can_format and self._wished_format is None:
                self._wished_format, self.format.value = self.format.value, False
            elif can_format and self._wished_format is not None:
                self.format.value = self._wished_format
                self._wished_format = None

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
        self.form.setRowVisible(self.shut_down, needs_off and not self.context.past_reason)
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
