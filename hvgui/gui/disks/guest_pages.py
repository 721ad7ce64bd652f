"""The small dialogs of Disk Management: initialise, new volume, format, letter and paths."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from PySide6.QtWidgets import QWidget

from hvgui.cluster.guest_disks import MBR_MOST_BYTES, Partition, PartitionStyle
from hvgui.cluster.guest_view import GuestDisk, free_letters
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.choices import Choice
from hvgui.gui.kit.fields import Field, choice, options, quantity, text
from hvgui.gui.kit.quantity_field import SIZE
from hvgui.gui.kit.request_page import RequestPage
from hvgui.gui.look.translate import tr
from hvgui.requests.guest_disks import (
    FILE_SYSTEMS,
    ChangeDriveLetter,
    CreatePartition,
    FormatPartition,
    InitialiseDisk,
)
from hvgui.requests.request import Request

_FOLDER = "folder"


@dataclass(frozen=True)
class GuestPages:
    """The pages for one disk in a VM's guest."""

    vm: VmId
    disk: GuestDisk
    context: CommandContext

    def initialise(self) -> RequestPage:
        """Return the page that asks for the partition style."""
        titles = (
            Choice(PartitionStyle.MBR, tr("&MBR (master boot record), up to 2 TB and 4 partitions")),
            Choice(PartitionStyle.GPT, tr("&GPT (GUID partition table), larger disks and up to 128 partitions")),
        )
        is_large = self.disk.disk.size_bytes > MBR_MOST_BYTES
        style = options("partition style", "", PartitionStyle.GPT if is_large else PartitionStyle.MBR, titles)
        about = tr("Disk {number} must be initialized before it can be used.", number=self.disk.number)
        return self._page(
            "initialise disk",
            (tr("Initialize disk"), tr("Initialize"), about),
            (style,),
            lambda: InitialiseDisk(self.vm, self.disk.disk.slot, style.value),
        )

    def new_volume(self) -> RequestPage:
        """Return the page that creates a simple volume, with the questions of Windows' wizard."""
        record = self._record
        left = format_bytes(self.disk.contents.unallocated_bytes(self.disk.disk.size_bytes))
        size = quantity("volume size", tr("Size"), 0.0, SIZE, empty=tr("maximum"))
        access = AccessFields(record, next(iter(free_letters(record)), ""), "")
        systems = {one: one for one in FILE_SYSTEMS} | {"": tr("Don't format")}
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

    def format(self, number: int) -> RequestPage:
        """Return the page that reformats a volume."""
        part = self._part(number)
        name = part.label or (f"{part.letter}:" if part.letter else tr("volume {number}", number=number))
        label = text("format label", tr("Label"), part.label or tr("New Volume"))
        systems = {one: one for one in FILE_SYSTEMS}
        system = choice("format file system", tr("File system"), FILE_SYSTEMS[0], systems)
        return self._page(
            "format volume",
            (tr("Format"), tr("Format"), tr("Formatting deletes all data on {name}.", name=name)),
            (label, system),
            lambda: FormatPartition(self.vm, self.disk.disk.slot, number, label.value, system.value),
        )

    def change_letter(self, number: int) -> RequestPage:
        """Return the page that changes or removes a drive letter or mount folder."""
        part = self._part(number)
        access = AccessFields(self._record, part.letter, part.mount_path)
        about = tr("Programs access the volume by its drive letter or folder.")
        return self._page(
            "change letter",
            (tr("Change drive letter and paths"), tr("Change"), about),
            access.rows,
            lambda: ChangeDriveLetter(self.vm, self.disk.disk.slot, number, *access.value),
        )

    @property
    def _record(self) -> VirtualMachine:
        return self.context.cluster.vms[self.vm]

    def _part(self, number: int) -> Partition:
        return self.disk.contents.partitions[number - 1]

    def _page(
        self, name: str, said: tuple[str, str, str], rows: Sequence[QWidget], request: Callable[[], Request]
    ) -> RequestPage:
        """Build a page. `said`: the title, the main button's text, and the subject."""
        title, verb, about = said
        return RequestPage(
            self.context, title, rows, lambda: (request(),), name=name, verb=verb, about=about, vms=(self.vm,)
        )


class AccessFields:
    """Fields for a drive letter, a mount folder, or neither."""

    def __init__(self, vm: VirtualMachine, letter: str, folder: str) -> None:
        letters = sorted({*free_letters(vm), letter} - {""}, key=lambda one: (one < "C", one))
        ways = {one: tr("Drive letter {letter}:", letter=one) for one in letters}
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
