"""The guest's Disk Management, with its dialogs to initialize disks and to create and format volumes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from PySide6.QtCore import QPoint, Qt
from PySide6.QtWidgets import QMenu, QTreeWidgetItem, QWidget

from hvgui.cluster.records.storage import MAX_MBR_BYTES, Partition, PartitionStyle, Slot
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.guests import GuestDisk, free_letters, guest_disks, is_linux
from hvgui.cluster.rules.vm_hardware import is_imported
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.command import Command, CommandPlan
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import first_refusal
from hvgui.gui.features.storage.disks.partition_bars import DiskBars, DiskSelection, partition_name, partition_status
from hvgui.gui.graphs.bar_chart import ChartBar
from hvgui.gui.graphs.form_bars import bars_beside, form_bar
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.model.labels.states import percent
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import (
    Label,
    WrappedLabel,
    push_button,
    vbox,
)
from hvgui.gui.widgets.form_dialog import SMALL_SIZE, WIDE_SIZE, AnswerPage, FormDialog
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, choice, options, quantity, text
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.gui.widgets.graph_dialog import PictureArea
from hvgui.gui.widgets.question import RequestQuestion, confirmation
from hvgui.gui.widgets.request_form import RequestForm
from hvgui.gui.widgets.vm_watch import VmWatch
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.storage.guest_disks import (
    FILE_SYSTEMS,
    ChangeDriveLetter,
    CreatePartition,
    DeletePartition,
    FormatPartition,
    InitialiseDisk,
    SetDiskOnline,
    guest_problems,
)

_NUMBER_COLUMNS = (4, 5, 6)
_RIGHT = Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter

_CODES_OF_THE_PROBE = ("mount-path", "same")

_FOLDER = "folder"


class DiskManagement(FormDialog):
    """A modeless window that follows the guest. There is one per VM."""

    def __init__(self, vm: VmId, context: CommandContext) -> None:
        picture = QWidget()
        title = tr("Disk Management in {vm}", vm=context.cluster.vms[vm].name)
        page = AnswerPage(title, "disk management", (), picture)
        page.form_width = 260
        page.opening_size = WIDE_SIZE
        super().__init__(page, context.parent)
        self.setObjectName("disk management")
        self.vm = vm
        self._context = context
        self._shown: VirtualMachine | None = None
        self._recognized = ""
        names = (tr("Volume"), tr("Layout"), tr("File system"), tr("Status"), tr("Capacity"), tr("Free"), tr("% free"))
        self.volumes = listing("volumes", tr("Volumes"), names, self)
        self.volumes.header().setStretchLastSection(True)
        for column in _NUMBER_COLUMNS:
            self.volumes.headerItem().setTextAlignment(column, _RIGHT)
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
        remark = WrappedLabel(role="muted")
        if is_foreign:
            remark.setText(tr("Linux guest, shown in Windows terms"))
        if is_imported(self._context.cluster):
            remark.setText(tr("Volumes and drive letters are assumed. The real guest wasn't read."))
        self.page.add_rows((self._selection, self._actions, remark))
        volumes = Label(tr("Volumes"), role="section")
        picture.setLayout(vbox((PictureArea(self.bars), 3), volumes, (self.volumes, 2), margins=0, spacing=10))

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
        self.bars.show_disks(disks)
        self._fill_volumes(disks)

    def _show_recognized(self, before: set[Slot], disks: tuple[GuestDisk, ...]) -> None:
        """Say which disk was added with data on it."""
        recognized = [seen.number for seen in disks if seen.disk.slot not in before and seen.contents.partitions]
        if recognized:
            text = "Disk {number} was recognized, not foreign. Its volumes are available."
            self._recognized = tr(text, number=recognized[0])

    def _fill_volumes(self, disks: tuple[GuestDisk, ...]) -> None:
        self.volumes.blockSignals(True)
        self.volumes.clear()
        for disk in disks:
            if disk.contents.online:
                for number, part in enumerate(disk.contents.partitions, start=1):
                    self.volumes.addTopLevelItem(_volume_row(disk, number, part))
        self.volumes.blockSignals(False)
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
        menu = QMenu(self)
        menu.setObjectName("guest disk menu")
        menu.setToolTipsVisible(True)
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        disk = self.bars.disk(chosen.disk) if chosen is not None else None
        if chosen is None or disk is None:
            menu.addAction(tr("Select a disk first")).setEnabled(False)
            return menu
        slot = disk.disk.slot
        vm = self.vm
        pages = GuestPages(vm, disk, self._context.over(self))
        if chosen.part is not None and chosen.part > 0:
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
            if problem.code not in _CODES_OF_THE_PROBE
        ]
        action = menu.addAction(tr("Change drive letter and paths..."))
        action.setEnabled(not refusals)
        action.setToolTip(str(refusals[0]) if refusals else "")
        action.triggered.connect(lambda: pages.change_letter(number).open())
        delete = DeletePartition(vm, slot, number)
        self._add_action(menu, tr("Delete volume..."), delete, partial(self._confirm, tr("Delete volume"), delete))

    def _add_action(self, menu: QMenu, title: str, request: Request, run: Callable[[], object]) -> None:
        reason = self._context.past_reason or first_refusal(request, self._context.cluster)
        action = menu.addAction(title)
        action.setEnabled(not reason)
        action.setToolTip(reason)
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
        row.setTextAlignment(column, _RIGHT)
    return row


def disk_management(vm: VmId, context: CommandContext) -> DiskManagement:
    """Return the open Disk Management of a VM, or a new one."""
    for dialog in context.parent.findChildren(DiskManagement):
        if dialog.vm == vm and dialog.isVisible():
            return dialog
    return DiskManagement(vm, context)


@dataclass(frozen=True)
class GuestPages:
    """The pages for one disk in a VM's guest."""

    vm: VmId
    disk: GuestDisk
    context: CommandContext

    def initialise(self) -> RequestQuestion:
        """Return the page that asks for the partition style."""
        titles = (
            Choice(PartitionStyle.MBR, tr("&MBR (master boot record), up to 2 TB and 4 partitions")),
            Choice(PartitionStyle.GPT, tr("&GPT (GUID partition table), larger disks and up to 128 partitions")),
        )
        is_large = self.disk.disk.size_bytes > MAX_MBR_BYTES
        style = options("partition style", "", PartitionStyle.GPT if is_large else PartitionStyle.MBR, titles)
        about = tr("Disk {number} must be initialized before it can be used.", number=self.disk.number)
        return RequestQuestion(
            self.context,
            tr("Initialize disk {number}?", number=self.disk.number),
            lambda: (InitialiseDisk(self.vm, self.disk.disk.slot, style.value),),
            name="initialise disk",
            verb=tr("Initialize"),
            note=about,
            field=style,
            vms=(self.vm,),
        )

    def new_volume(self) -> RequestForm:
        """Return the page that creates a simple volume, with the questions of Windows' wizard."""
        record = self._record
        left = format_bytes(self.disk.contents.unallocated_bytes(self.disk.disk.size_bytes))
        size = quantity("volume size", tr("Size"), 0.0, SIZE, empty=tr("maximum"))
        access = AccessFields(record, next(iter(free_letters(record)), ""), "")
        systems = {name: name for name in FILE_SYSTEMS} | {"": tr("Don't format")}
        system = choice("volume file system", tr("File system"), FILE_SYSTEMS[0], systems)
        label = text("volume label", tr("Label"), tr("New Volume"))
        return self._page(
            "new volume",
            (
                tr("New simple volume"),
                tr("Create"),
                tr("Disk {number} has {size} of unallocated space.", number=self.disk.number, size=left),
            ),
            (size, *access.rows, system, label),
            lambda: CreatePartition(
                self.vm, self.disk.disk.slot, int(size.value), label.value, *access.value, system.value
            ),
        )

    def format(self, number: int) -> RequestForm:
        """Return the page that reformats a volume."""
        part = self._part(number)
        name = self._name(number)
        label = text("format label", tr("Label"), part.label or tr("New Volume"))
        systems = {file_system: file_system for file_system in FILE_SYSTEMS}
        system = choice("format file system", tr("File system"), FILE_SYSTEMS[0], systems)
        return self._page(
            "format volume",
            (tr("Format"), tr("Format"), tr("Formatting deletes all data on {name}.", name=name)),
            (label, system),
            lambda: FormatPartition(self.vm, self.disk.disk.slot, number, label.value, system.value),
            number,
        )

    def change_letter(self, number: int) -> RequestForm:
        """Return the page that changes or removes a drive letter or mount folder."""
        part = self._part(number)
        access = AccessFields(self._record, part.letter, part.mount_path)
        about = tr("Programs access the volume by its drive letter or folder.")
        return self._page(
            "change letter",
            (tr("Change drive letter and paths"), tr("Change"), about),
            access.rows,
            lambda: ChangeDriveLetter(self.vm, self.disk.disk.slot, number, *access.value),
            number,
        )

    @property
    def _record(self) -> VirtualMachine:
        return self.context.cluster.vms[self.vm]

    def _part(self, number: int) -> Partition:
        return self.disk.contents.partitions[number - 1]

    def _page(
        self,
        name: str,
        texts: tuple[str, str, str],
        rows: Sequence[QWidget],
        request: Callable[[], Request],
        number: int = 0,
    ) -> RequestForm:
        """Build a page. `texts`: the title, the main button's text, and the answer. `number`: the volume."""
        title, verb, about = texts
        page = FormPage(title, name, rows)
        picture = bars_beside(page, tr("Disk {number}", number=self.disk.number), partial(self._bars, number))
        form = RequestForm(
            self.context, page, lambda: (request(),), verb=verb, picture=picture, summary=lambda: about, size=SMALL_SIZE
        )
        VmWatch(form, self.context, (self.vm,))
        return form

    def _bars(self, chosen_number: int) -> list[ChartBar]:
        """Return the volumes of the disk, and its unallocated space, whose number is 0."""
        contents = self.disk.contents
        sizes = {number: part.size_bytes for number, part in enumerate(contents.partitions, 1)}
        sizes[0] = contents.unallocated_bytes(self.disk.disk.size_bytes)
        return [
            form_bar(self._name(number), size_bytes, format_bytes(size_bytes), is_chosen=number == chosen_number)
            for number, size_bytes in sizes.items()
        ]

    def _name(self, number: int) -> str:
        if not number:
            return tr("Unallocated")
        part = self._part(number)
        if part.label:
            return part.label
        if part.letter:
            return f"{part.letter}:"
        return tr("volume {number}", number=number)


class AccessFields:
    """Fields for a drive letter, a mount folder, or neither."""

    def __init__(self, vm: VirtualMachine, letter: str, folder: str) -> None:
        # A and B come last, because Windows keeps them for floppy drives.
        letters = sorted({*free_letters(vm), letter} - {""}, key=lambda free: (free < "C", free))
        ways = {free: tr("Drive letter {letter}:", letter=free) for free in letters}
        ways |= {_FOLDER: tr("Mounted in an empty NTFS folder"), "": tr("No drive letter or path")}
        now = letter or (_FOLDER if folder or not letters else "")
        self.how: Field[str] = choice("access", tr("Drive letter or path"), now, ways)
        self.folder = text(
            "mount folder", tr("Folder"), folder, example="C:\\Data\\Logs", shown=lambda: self.how.value == _FOLDER
        )
        self.rows = (self.how, self.folder)

    @property
    def value(self) -> tuple[str, str]:
        """The letter and the folder, one of which is empty. Raises ValueError if a folder is required but missing."""
        if self.how.value != _FOLDER:
            return self.how.value, ""
        folder = self.folder.value.rstrip("\\")
        if not folder:
            raise ValueError(tr("enter an empty NTFS folder for the volume"))
        return "", folder
