"""Disk Management as the guest has it: its volumes above, its disks as bars below, and what can be done to them."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial

from PySide6.QtCore import QPoint, Qt
from PySide6.QtWidgets import (
    QMenu,
    QSplitter,
    QTreeWidgetItem,
)

from hvgui.cluster.guest_disks import Partition
from hvgui.cluster.guest_view import GuestDisk, guest_disks
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.storage import Slot
from hvgui.cluster.units import format_bytes
from hvgui.gui.commands.command import Command, CommandPlan
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.disks.disk_bars import Chosen, DiskBars
from hvgui.gui.disks.guest_pages import GuestPages
from hvgui.gui.kit.boxes import hbox, vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.confirm_dialog import ConfirmDialog
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.own_window import OwnWindow
from hvgui.gui.kit.vm_watch import VmWatch
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.look.screen_room import fit_on_screen
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.figures import percent
from hvgui.requests.guest_disks import (
    ChangeDriveLetter,
    CreatePartition,
    DeletePartition,
    FormatPartition,
    InitialiseDisk,
    SetDiskOnline,
    guest_problems,
)
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request

_NUMBERS = (4, 5, 6)
_RIGHT = Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter


class DiskManagement(OwnWindow):
    """A modeless window that follows the guest. There is one per VM."""

    def __init__(self, vm: VmId, context: CommandContext) -> None:
        super().__init__(context.parent, "disk management", can_maximize=True)
        self.vm, self._context = vm, context
        self._shown: VirtualMachine | None = None
        self.setWindowTitle(tr("Disk Management in {vm}", vm=context.cluster.vms[vm].name))
        self._notice = WrappedLabel(parent=self, name="guest notice")
        self._notice.setProperty("tone", "warning")
        # Beside what is selected, which changes whenever the list gets the focus.
        self._recognized = WrappedLabel(parent=self, name="recognized disk")
        self._recognized.hide()
        names = (tr("Volume"), tr("Layout"), tr("File system"), tr("Status"), tr("Capacity"), tr("Free"), tr("% free"))
        self.volumes = listing("volumes", tr("Volumes"), names, self)
        self.volumes.header().setStretchLastSection(False)
        for column in _NUMBERS:
            self.volumes.headerItem().setTextAlignment(column, _RIGHT)
        self.bars = DiskBars(self)
        self._actions = push_button(tr("&Actions"), "disk actions", self._show_own_menu, self)
        self._said = Label(parent=self, role="muted")
        self._build()
        self.bars.menu_wanted.connect(self._show_menu)
        self.bars.chosen.connect(self._say_chosen)
        self.volumes.itemSelectionChanged.connect(self._follow_volume)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow)
        VmWatch(self, context, (vm,))
        self.resize(860, 560)
        fit_on_screen(self)
        self.show_guest()

    def _build(self) -> None:
        parts = QSplitter(Qt.Orientation.Vertical, self)
        parts.addWidget(self.volumes)
        parts.addWidget(self.bars)
        parts.setStretchFactor(0, 2)
        parts.setStretchFactor(1, 3)
        parts.setChildrenCollapsible(False)
        foot = hbox(self._actions, (self._said, 1), push_button(tr("Close"), "close", self.reject, self))
        self.setLayout(vbox(self._notice, self._recognized, (parts, 1), foot, margins=(12, 10, 12, 10), spacing=8))

    # Display

    def show_guest(self) -> None:
        """Show the guest's current state and keep the selection."""
        vm = self._context.cluster.vms.get(self.vm)
        if vm is None:
            return
        problems = guest_problems(vm)
        self._notice.setText(str(problems[0]) if problems else "")
        self._notice.setVisible(bool(problems))
        if vm is self._shown:
            return
        before, self._shown = self._shown, vm
        disks = guest_disks(vm)
        if before is not None:
            self._say_recognized({disk.slot for disk in before.disks}, disks)
        self.bars.show_disks(disks)
        self._fill_volumes(disks)

    def _say_recognized(self, before: set[Slot], disks: tuple[GuestDisk, ...]) -> None:
        """Say which disk was added with data on it."""
        back = [one.number for one in disks if one.disk.slot not in before and one.contents.partitions]
        if back:
            text = tr("Disk {number} was recognized, not foreign. Its volumes are available.", number=back[0])
            self._recognized.setText(text)
            self._recognized.show()

    def _fill_volumes(self, disks: tuple[GuestDisk, ...]) -> None:
        self.volumes.blockSignals(True)
        self.volumes.clear()
        for disk in disks:
            if disk.contents.online:
                for number, part in enumerate(disk.contents.partitions, start=1):
                    self.volumes.addTopLevelItem(_volume_row(disk, number, part))
        self.volumes.blockSignals(False)

    def _follow(self, refresh: Refresh) -> None:
        if self.vm in refresh.vms or refresh.removed_vms or refresh.replaced:
            self.show_guest()

    def _follow_volume(self) -> None:
        rows = self.volumes.selectedItems()
        if rows:
            number, part = rows[0].data(0, Qt.ItemDataRole.UserRole)
            self.bars.choose(Chosen(number, part))

    def _say_chosen(self, chosen: Chosen) -> None:
        self._said.setText(self.bars.words_of(chosen))

    # Actions

    def menu_for(self, chosen: Chosen | None) -> QMenu:
        """Return the menu for the selection, with reasons for unavailable actions."""
        menu = QMenu(self)
        menu.setObjectName("guest disk menu")
        menu.setToolTipsVisible(True)
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        disk = self.bars.disk(chosen.disk) if chosen is not None else None
        if chosen is None or disk is None:
            menu.addAction(tr("Select a disk first")).setEnabled(False)
            return menu
        slot, vm = disk.disk.slot, self.vm
        pages = GuestPages(vm, disk, self._context)
        if disk.contents.style is None:
            self._add(menu, tr("Initialize disk..."), InitialiseDisk(vm, slot), lambda: pages.initialise().open(self))
        if chosen.part == 0 and disk.contents.style is not None:
            request = CreatePartition(vm, slot)
            self._add(menu, tr("New simple volume..."), request, lambda: pages.new_volume().open(self))
        if chosen.part is not None and chosen.part > 0:
            self._add_partition_actions(menu, pages, chosen.part)
        menu.addSeparator()
        online = not disk.contents.online
        switch = SetDiskOnline(vm, slot, online=online)
        self._add(menu, tr("Online") if online else tr("Offline"), switch, lambda: self._context.submit((switch,)))
        return menu

    def _add_partition_actions(self, menu: QMenu, pages: GuestPages, number: int) -> None:
        disk, vm = pages.disk, self.vm
        slot = disk.disk.slot
        self._add(menu, tr("Format..."), FormatPartition(vm, slot, number), lambda: pages.format(number).open(self))
        # Any other letter will do to check whether the volume can get one at all.
        probe = ChangeDriveLetter(vm, slot, number, "", "?" if not disk.contents.partitions[number - 1].letter else "")
        hindered = [one for one in blockers(probe.check(self._context.cluster)) if one.code not in _OF_THE_PROBE]
        action = menu.addAction(tr("Change drive letter and paths..."))
        action.setEnabled(not hindered)
        action.setToolTip(str(hindered[0]) if hindered else "")
        action.triggered.connect(lambda: pages.change_letter(number).open(self))
        delete = DeletePartition(vm, slot, number)
        self._add(menu, tr("Delete volume..."), delete, partial(self._confirm, tr("Delete volume"), delete))

    def _add(self, menu: QMenu, title: str, request: Request, run: Callable[[], object]) -> None:
        hindered = blockers(request.check(self._context.cluster))
        past = self._context.past_reason
        action = menu.addAction(title)
        action.setEnabled(not hindered and not past)
        action.setToolTip(past or (str(hindered[0]) if hindered else ""))
        action.triggered.connect(run)

    def _confirm(self, title: str, request: Request) -> None:
        command = Command("guest.confirm", title, "", asks=True)
        plan = CommandPlan(going=((request, request.check(self._context.cluster)),))
        ConfirmDialog(command, plan, self._context, self).open()

    def _show_menu(self, place: QPoint, chosen: Chosen | None) -> None:
        self.menu_for(chosen).popup(place)

    def _show_own_menu(self) -> None:
        self._show_menu(self._actions.mapToGlobal(QPoint(0, 0)), self.bars.current)


_OF_THE_PROBE = ("mount-path", "same")


def _volume_row(disk: GuestDisk, number: int, part: Partition) -> QTreeWidgetItem:
    letter = f"({part.letter}:)" if part.letter else part.mount_path
    name = " ".join(one for one in (part.label, letter) if one) or tr("Volume {number}", number=number)
    free = part.size_bytes - part.used_bytes if part.file_system else part.size_bytes
    share = free / part.size_bytes if part.size_bytes else 0.0
    texts = (
        name,
        tr("Simple"),
        part.file_system or "RAW",
        tr("Healthy (boot)") if part.boot else tr("Healthy"),
        format_bytes(part.size_bytes),
        format_bytes(free),
        percent(share),
    )
    row = QTreeWidgetItem(list(texts))
    row.setData(0, Qt.ItemDataRole.UserRole, (disk.number, number))
    for column in _NUMBERS:
        row.setTextAlignment(column, _RIGHT)
    return row


def open_disk_management(vm: VmId, context: CommandContext) -> DiskManagement:
    """Open Disk Management for a VM, or bring it to the front."""
    for dialog in context.parent.findChildren(DiskManagement):
        if dialog.vm == vm and dialog.isVisible():
            dialog.raise_()
            dialog.activateWindow()
            return dialog
    dialog = DiskManagement(vm, context)
    dialog.show()
    return dialog
