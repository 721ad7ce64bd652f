"""Inspecting a disk file: what it is, its chain of parents with their sizes, and what is wrong with it."""

from __future__ import annotations

from pathlib import Path

from PySide6.QtWidgets import QPlainTextEdit, QTreeWidgetItem

from hvgui.cluster.units import format_bytes
from hvgui.exchange.vhd.checking import check
from hvgui.exchange.vhd.description import DiskDescription, describe
from hvgui.exchange.vhd.errors import VhdError
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.disk_files.edit_pages import disk_file_kinds
from hvgui.gui.kit.boxes import called
from hvgui.gui.kit.file_field import path_field
from hvgui.gui.kit.file_work import sentence_of
from hvgui.gui.kit.form_page import ReadingPage
from hvgui.gui.kit.listing import listing
from hvgui.gui.kit.page_dialog import PageDialog
from hvgui.gui.look.translate import tr


class InspectDiskPage(ReadingPage):
    """Shows the file whose path is entered."""

    def __init__(self) -> None:
        self.file = path_field("disk file", tr("&Disk"), kinds=disk_file_kinds())
        titles = (tr("File"), tr("Type"), tr("Size"), tr("File size"), tr("Folder"))
        self.chain = listing("disk chain", tr("Disk chain"), titles)
        self.told = called(QPlainTextEdit(), "disk findings", tr("Findings"))
        self.told.setReadOnly(True)
        self.told.setPlaceholderText(tr("Select a virtual hard disk file to see its properties and errors."))
        super().__init__(tr("Inspect disk"), "", "inspect disk", (self.file, self.chain, self.told))
        self.file.changed.connect(self.inspect)

    def inspect(self) -> None:
        """Read the file again."""
        self.chain.clear()
        path = self.file.value
        if path is None or not path.is_file():
            self.told.setPlainText(tr("The file wasn't found.") if path is not None else "")
            return
        try:
            found = describe(path)
            self._show_chain(found)
            self.told.setPlainText("\n".join(_lines(found, path)))
        except (VhdError, OSError) as error:
            self.told.setPlainText("\n".join((sentence_of(error), *_damages(path))))

    def _show_chain(self, found: DiskDescription) -> None:
        for one in (found, *(describe(Path(parent)) for parent in found.parents)):
            sizes = (format_bytes(one.size_bytes), format_bytes(one.file_bytes))
            path = Path(one.path)
            self.chain.addTopLevelItem(QTreeWidgetItem([path.name, tr(one.kind), *sizes, str(path.parent)]))


def _lines(found: DiskDescription, path: Path) -> list[str]:
    if found.format == "VHD":
        lines = [
            tr("VHD, unique ID {id}, created {moment} UTC.", id=found.unique_id, moment=found.created),
            tr(
                "Geometry: {cylinders} cylinders, {heads} heads, {sectors} sectors per track.",
                cylinders=f"{found.cylinders:,}",
                heads=found.heads,
                sectors=found.sectors,
            ),
        ]
    else:
        sector = f"{found.sector_bytes:,}"
        lines = [tr("VHDX, unique ID {id}, {bytes} bytes per sector.", id=found.unique_id, bytes=sector)]
    if found.is_open:
        lines.append(tr("The disk is in use, or its host lost power. Its log was read but not changed."))
    if found.blocks is not None:
        lines.append(
            tr(
                "{used} of {all} blocks are allocated, with {size} each.",
                used=f"{found.allocated:,}",
                all=f"{found.blocks:,}",
                size=format_bytes(found.block_bytes or 0),
            )
        )
    if found.parents:
        # Merging into the parent frees the whole file, and blocks that overlap take no extra space there.
        lines.append(tr("Merging the disk into its parent frees up to {size}.", size=format_bytes(found.file_bytes)))
    return [*lines, *(_damages(path) or [tr("No errors were found.")])]


def _damages(path: Path) -> list[str]:
    try:
        return [tr("Error in the {what}.", what=str(one)) for one in check(path)]
    except VhdError as error:
        return [sentence_of(error)]


def open_inspect_disk(context: CommandContext) -> None:
    """Open the dialog for inspecting a disk file."""
    PageDialog(InspectDiskPage(), context.parent).show()
