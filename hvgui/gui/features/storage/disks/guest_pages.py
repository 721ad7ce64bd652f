"""The dialogs of Disk Management: initialize a disk, create or format a volume, and change its drive letter."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import partial

from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.storage import MAX_MBR_BYTES, Partition, PartitionStyle
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.guests import GuestDisk, free_letters
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.graphs.painted.bar_chart import ChartBar
from hvgui.gui.graphs.painted.form_bars import bars_beside, form_bar
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.form_dialog import SMALL_SIZE
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import Field, choice, options, quantity, text
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.gui.widgets.request_form import RequestForm
from hvgui.gui.widgets.vm_watch import VmWatch
from hvgui.requests.core.request import Request
from hvgui.requests.storage.guest_disks import (
    FILE_SYSTEMS,
    ChangeDriveLetter,
    CreatePartition,
    FormatPartition,
    InitialiseDisk,
)

_FOLDER = "folder"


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
