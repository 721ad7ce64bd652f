"""The guest's Disk Management: its disks and volumes, with a menu of changes. `guest_pages` has their dialogs."""

from collections.abc import Callable
from functools import partial

from PySide6.QtCore import QPoint, QSignalBlocker, QSize, Qt
from PySide6.QtWidgets import QMenu, QTreeWidgetItem, QWidget

from hvgui.cluster.records.storage import Partition, Slot
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.vms.guests import GuestDisk, guest_disks, is_linux
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.card_style import RIGHT
from hvgui.gui.commands.command import Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.planning import CommandPlan
from hvgui.gui.commands.request_commands import first_refusal
from hvgui.gui.features.storage.disks.guest_pages import GuestPages
from hvgui.gui.features.storage.disks.partition_bars import (
    DiskBars,
    DiskSelection,
    UnreadDisks,
    partition_name,
    partition_status,
    unread_disks,
)
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.labels.states import percent
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Label,
    WrappedLabel,
    enable_unless,
    popup_menu,
    push_button,
    vbox,
)
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.gui.widgets.question import confirmation
from hvgui.gui.widgets.vm_watch import VmWatch
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.storage.guest_disks import (
    ChangeDriveLetter,
    CreatePartition,
    DeletePartition,
    FormatPartition,
    InitialiseDisk,
    SetDiskOnline,
    guest_problems,
)

_SIZE = QSize(760, 648)
_NUMBER_COLUMNS = (4, 5, 6)

_CODES_OF_MADE_UP_PATH = ("mount-path", "same")
"""The problems that only arise from the path with which the menu checks whether a volume can get another one."""


class DiskManagement(FormDialog):
    """A modeless window that follows the guest. There is one per VM."""

    def __init__(self, vm: VmId, context: CommandContext) -> None:
        picture = QWidget()
        title = tr("Disk Management in {vm}", vm=context.cluster.vms[vm].name)
        page = AnswerPage(title, "disk management", (), picture)
        page.opening_size = _SIZE
        page.fits_contents = True
        super().__init__(page, context.parent)
        self.setObjectName("disk management")
        self.vm = vm
        self._context = context
        self._shown: VirtualMachine | None = None
        self._unread = UnreadDisks()
        self._recognized = ""
        names = (tr("Volume"), tr("Layout"), tr("File system"), tr("Status"), tr("Capacity"), tr("Free"), tr("% free"))
        self.volumes = listing("volumes", tr("Volumes"), names, self)
        self.volumes.header().setStretchLastSection(True)
        for column in _NUMBER_COLUMNS:
            self.volumes.headerItem().setTextAlignment(column, RIGHT)
        self._heading = Label(tr("Volumes"), self, role="section")
        self.bars = DiskBars(self)
        self._selection = WrappedLabel(tr("Right-click a disk or one of its parts to change it."), name="selected part")
        self._actions = push_button(tr("&Actions"), "disk actions", self._show_own_menu)
        self._build(picture)
        self.bars.menu_wanted.connect(self._show_menu)
        self.bars.opened.connect(self._show_own_menu)
        self.bars.chosen.connect(self._show_selection)
        self.volumes.itemSelectionChanged.connect(self._on_volume_selected)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._on_refresh)
        VmWatch(self, context, (vm,))
        self.show_guest()
        self.bars.setFocus()

    def _build(self, picture: QWidget) -> None:
        is_foreign = is_linux(self._context.cluster.vms[self.vm].guest)
        remark = WrappedLabel(tone=Ink.MUTED)
        if is_foreign:
            remark.setText(tr("Linux guest, shown in Windows terms"))
        if is_imported(self._context.cluster):
            remark.setText(
                tr("The real guest wasn't read. Only new disks have volumes here, and their drive letters are assumed.")
            )
        self.form_area.hide()  # There is nothing to fill in.
        self.buttons.put_left(self._actions)
        column = vbox((PictureArea(self.bars), 3), self._selection, margins=0, spacing=10)
        column.addWidget(self._heading)
        column.addWidget(self.volumes, 2)
        if remark.text():
            column.addWidget(remark)
        picture.setLayout(column)

    # Display

    def show_guest(self) -> None:
        """Show the guest's current state and keep the selection."""
        vm = self._context.cluster.vms.get(self.vm)
        if vm is None:
            return
        problems = guest_problems(vm)
        if vm is not self._shown:
            self._show_disks(vm)
        if problems:
            self.answer.show_sentence(str(problems[0]), Rating.WARNING)
        elif self._recognized:
            self.answer.show_sentence(self._recognized, Rating.GOOD)
        else:
            sentence = counted(len(vm.disks), "The guest has {count} disk.", "The guest has {count} disks.")
            self.answer.show_sentence(sentence, Rating.IN_PROGRESS)

    def _show_disks(self, vm: VirtualMachine) -> None:
        before = self._shown
        self._shown = vm
        disks = guest_disks(vm)
        if before is not None:
            self._show_recognized({disk.slot for disk in before.disks}, disks)
        self._unread = unread_disks(self._context.cluster, disks)
        self.bars.show_disks(disks, self._unread)
        self._fill_volumes(tuple(disk for disk in disks if disk.number not in self._unread.partitions))
        # An empty list would say that a real guest has no volumes.
        for widget in (self._heading, self.volumes):
            widget.setHidden(bool(self._unread.partitions) and not self.volumes.topLevelItemCount())

    def _show_recognized(self, before: set[Slot], disks: tuple[GuestDisk, ...]) -> None:
        """Say which disk was added with data on it."""
        recognized = [seen.number for seen in disks if seen.disk.slot not in before and seen.contents.partitions]
        if recognized:
            text = "Disk {number} was recognized, not foreign. Its volumes are available."
            self._recognized = tr(text, number=recognized[0])

    def _fill_volumes(self, disks: tuple[GuestDisk, ...]) -> None:
        with QSignalBlocker(self.volumes):
            self.volumes.clear()
            for disk in disks:
                if disk.contents.online:
                    for number, part in enumerate(disk.contents.partitions, start=1):
                        self.volumes.addTopLevelItem(_volume_row(disk, number, part))
        for column in range(self.volumes.columnCount()):
            self.volumes.resizeColumnToContents(column)

    def _on_refresh(self, refresh: Refresh) -> None:
        if self.vm in refresh.vms or refresh.removed_vms or refresh.replaced:
            self.show_guest()

    def _on_volume_selected(self) -> None:
        rows = self.volumes.selectedItems()
        if rows:
            number, part = rows[0].data(0, Qt.ItemDataRole.UserRole)
            self.bars.choose(DiskSelection(number, part))

    def _show_selection(self, chosen: tuple[DiskSelection]) -> None:
        self._selection.setText(self.bars.text_of(chosen[0]))

    # Actions

    def menu_for(self, chosen: DiskSelection | None) -> QMenu:
        """Return the menu for the selection, with reasons for unavailable actions."""
        menu = popup_menu(self, "guest disk menu")
        disk = self.bars.disk(chosen.disk) if chosen is not None else None
        if chosen is None or disk is None:
            menu.addAction(tr("Select a disk first")).setEnabled(False)
            return menu
        slot = disk.disk.slot
        vm = self.vm
        pages = GuestPages(vm, disk, self._context.over(self))
        if disk.number in self._unread.partitions:
            menu.addAction(tr("Its partitions aren't known")).setEnabled(False)
        elif chosen.part is not None and chosen.part > 0:
            self._add_partition_actions(menu, pages, chosen.part)
        else:
            self._add_action(
                menu, tr("Initialize disk..."), InitialiseDisk(vm, slot), lambda: pages.initialise().open()
            )
            request = CreatePartition(vm, slot)
            self._add_action(menu, tr("New simple volume..."), request, lambda: pages.new_volume().open())
        menu.addSeparator()
        online = not disk.contents.online
        switch = SetDiskOnline(vm, slot, online=online)
        title = tr("Online") if online else tr("Offline")
        self._add_action(menu, title, switch, lambda: self._context.submit((switch,)))
        return menu

    def _add_partition_actions(self, menu: QMenu, pages: GuestPages, number: int) -> None:
        disk = pages.disk
        vm = self.vm
        slot = disk.disk.slot
        self._add_action(menu, tr("Format..."), FormatPartition(vm, slot, number), lambda: pages.format(number).open())
        # Any other letter will do to check whether the volume can get one at all.
        has_letter = bool(disk.contents.partitions[number - 1].letter)
        probe = ChangeDriveLetter(vm, slot, number, "", "" if has_letter else "?")
        refusals = [
            problem
            for problem in blockers(probe.check(self._context.cluster))
            if problem.code not in _CODES_OF_MADE_UP_PATH
        ]
        action = menu.addAction(tr("Change drive letter and paths..."))
        enable_unless(action, str(refusals[0]) if refusals else "")
        action.triggered.connect(lambda: pages.change_letter(number).open())
        delete = DeletePartition(vm, slot, number)
        self._add_action(menu, tr("Delete volume..."), delete, partial(self._confirm, tr("Delete volume"), delete))

    def _add_action(self, menu: QMenu, title: str, request: Request, run: Callable[[], object]) -> None:
        reason = self._context.past_reason or first_refusal(request, self._context.cluster)
        action = menu.addAction(title)
        enable_unless(action, reason)
        action.triggered.connect(run)

    def _confirm(self, title: str, request: Request) -> None:
        command = Command("guest.confirm", title, "", asks=True)
        plan = CommandPlan(going=((request, request.check(self._context.cluster)),))
        confirmation(command, plan, self._context, self).open()

    def _show_menu(self, place: QPoint, chosen: DiskSelection | None) -> None:
        self.menu_for(chosen).popup(place)

    def _show_own_menu(self) -> None:
        self._show_menu(self._actions.mapToGlobal(QPoint(0, 0)), self.bars.current)


def _volume_row(disk: GuestDisk, number: int, part: Partition) -> QTreeWidgetItem:
    free = part.size_bytes - part.used_bytes if part.file_system else part.size_bytes
    share = free / part.size_bytes if part.size_bytes else 0.0
    texts = (
        partition_name(part, number),
        tr("Simple"),
        part.file_system or "RAW",
        partition_status(part),
        format_bytes(part.size_bytes),
        format_bytes(free),
        percent(share),
    )
    row = QTreeWidgetItem(list(texts))
    row.setData(0, Qt.ItemDataRole.UserRole, (disk.number, number))
    for column in _NUMBER_COLUMNS:
        row.setTextAlignment(column, RIGHT)
    return row


def disk_management(vm: VmId, context: CommandContext) -> DiskManagement:
    """Return the open Disk Management of a VM, or a new one."""
    for dialog in context.parent.findChildren(DiskManagement):
        if dialog.vm == vm and dialog.isVisible():
            return dialog
    return DiskManagement(vm, context)
