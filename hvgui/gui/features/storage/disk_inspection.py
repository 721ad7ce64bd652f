"""The picture of Inspect or edit disk: the chain of a virtual hard disk file, its properties and its errors."""

from pathlib import Path

from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.vhd.checking import check_disk
from hvgui.exchange.vhd.errors import VhdError
from hvgui.exchange.vhd.image import DiskDescription, describe_disk
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import read_only_text, vbox
from hvgui.gui.widgets.forms.fields import Field
from hvgui.gui.widgets.forms.lists import listing
from hvgui.gui.widgets.worker_thread import error_sentence


class DiskInspection(QWidget):
    """Shows the chain and the errors of the file whose path is entered."""

    def __init__(self, file: Field[Path | None]) -> None:
        super().__init__()
        self.file = file
        titles = (tr("File"), tr("Type"), tr("Size"), tr("File size"), tr("Folder"))
        self.chain = listing("disk chain", tr("Disk chain"), titles)
        self.findings = read_only_text("disk findings", tr("Findings"), is_code=False)
        self.findings.setPlaceholderText(tr("Select a virtual hard disk file to see its properties and errors."))
        self.setLayout(vbox((self.chain, 1), (self.findings, 2), margins=0))
        file.changed.connect(self.inspect)

    def inspect(self) -> None:
        """Read the file again."""
        self.chain.clear()
        path = self.file.value
        if path is None or not path.is_file():
            self.findings.setPlainText(tr("The file wasn't found.") if path is not None else "")
            return
        try:
            disk = describe_disk(path)
            self._show_chain(disk)
            self.findings.setPlainText("\n".join(_lines(disk, path)))
        except (VhdError, OSError) as error:
            self.findings.setPlainText("\n".join((error_sentence(error), *_damages(path))))

    def _show_chain(self, child: DiskDescription) -> None:
        parents = [describe_disk(Path(parent)) for parent in child.parents]
        for disk in (child, *parents):
            sizes = (format_bytes(disk.size_bytes), format_bytes(disk.file_bytes))
            path = Path(disk.path)
            self.chain.addTopLevelItem(QTreeWidgetItem([path.name, tr(disk.kind), *sizes, str(path.parent)]))


def _lines(disk: DiskDescription, path: Path) -> list[str]:
    if disk.format == "VHD":
        lines = [
            tr("VHD, unique ID {id}, created {moment} UTC.", id=disk.unique_id, moment=disk.created),
            tr(
                "Geometry: {cylinders} cylinders, {heads} heads, {sectors} sectors per track.",
                cylinders=f"{disk.cylinders:,}",
                heads=disk.heads,
                sectors=disk.sectors,
            ),
        ]
    else:
        sector = f"{disk.sector_bytes:,}"
        lines = [tr("VHDX, unique ID {id}, {bytes} bytes per sector.", id=disk.unique_id, bytes=sector)]
    if disk.is_open:
        lines.append(tr("The disk is in use, or its host lost power. Its log was read but not changed."))
    if disk.blocks is not None:
        lines.append(
            tr(
                "{used} of {all} blocks are allocated, with {size} each.",
                used=f"{disk.allocated:,}",
                all=f"{disk.blocks:,}",
                size=format_bytes(disk.block_bytes or 0),
            )
        )
    if disk.parents:
        # Merging into the parent frees the whole file, and blocks that overlap take no extra space there.
        lines.append(tr("Merging the disk into its parent frees up to {size}.", size=format_bytes(disk.file_bytes)))
    return [*lines, *(_damages(path) or [tr("No errors were found.")])]


def _damages(path: Path) -> list[str]:
    try:
        return [tr("Error in the {what}.", what=str(damage)) for damage in check_disk(path)]
    except VhdError as error:
        return [error_sentence(error)]
