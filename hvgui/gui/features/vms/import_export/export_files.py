"""Shows what an exported VM consists of: a file with its settings and its ID, and one for each disk."""

from collections.abc import Sequence
from pathlib import PurePath
from typing import NamedTuple

from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.exchange.export.plan import ExportPlan
from hvgui.gui.cards.panels import Panel
from hvgui.gui.model.objects import Kind
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, WrappedLabel, hbox, show_first, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

_MAX_ROWS = 3
_ICON_PIXELS = 28


class ExportedFiles(NamedTuple):
    """A row of the list: one file, or several of a kind."""

    icon: str
    content: str
    names: str


def list_files(plan: ExportPlan) -> list[ExportedFiles]:
    """Return the files of an export by what they hold."""
    rows = [ExportedFiles("adjustments", tr("Its settings, under its unique ID"), f"{plan.configuration_name}.xml")]
    if plan.disks:
        content = tr("Its hard disk" if len(plan.disks) == 1 else "Its hard disks")
        names = ", ".join(PurePath(planned.place).name for planned in plan.disks)
        rows.append(ExportedFiles(Kind.DISK.icon, content, names))
    if plan.vm.saved_bytes and not plan.configuration_only:
        rows.append(ExportedFiles("device-floppy", tr("Its saved memory"), f"{plan.configuration_name}.vsv"))
    return rows


class _FileRow(QWidget):
    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._icon = ToneIcon(self, pixels=_ICON_PIXELS)
        self._content = Label("", self, role="strong")
        self._names = ElidedLabel(self, role="")
        words = vbox(self._content, self._names, margins=0, spacing=0)
        self.setLayout(hbox(self._icon, (words, 1), margins=0, spacing=12))

    def show_files(self, files: ExportedFiles) -> None:
        self._icon.show_tone(Ink.ACCENT, files.icon)
        self._content.setText(files.content)
        self._names.show_message(files.names)


class ExportedFilesPanel(Panel):
    """Lists the main files of a single exported VM."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._title = WrappedLabel(parent=self, role="section")
        self._rows = [_FileRow(self) for _ in range(_MAX_ROWS)]
        self.setLayout(vbox(self._title, *self._rows, margins=12, spacing=10))
        self.hide()

    def show_exports(self, plans: Sequence[ExportPlan]) -> None:
        """List the files of the only export. With none or several, the panel is hidden."""
        self.setVisible(len(plans) == 1)
        if len(plans) != 1:
            return
        self._title.setText(tr("{vm} as a set of files", vm=plans[0].vm.name))
        listed = list_files(plans[0])
        show_first(self._rows, len(listed))
        for row, files in zip(self._rows, listed, strict=False):
            row.show_files(files)
