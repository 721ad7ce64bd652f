"""The About window: version, components and licenses."""

import platform
import sqlite3
import tomllib
import zlib
from collections.abc import Callable, Mapping
from importlib import metadata
from xml.parsers import expat

from PySide6.QtCore import Qt, qVersion
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QHeaderView, QSplitter, QTreeWidgetItem, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.shell.help.problem_report import versions
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    Explanation,
    Label,
    read_only_text,
)
from hvgui.gui.widgets.form_dialog import AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import listing
from hvgui.shipped import shipped_file
from hvgui.version import __version__

_VERSIONS: Mapping[str, Callable[[], str]] = {
    "hvgui": lambda: __version__,
    "Python": platform.python_version,
    "Qt": qVersion,
    "SQLite": lambda: sqlite3.sqlite_version,
    "zlib": lambda: zlib.ZLIB_RUNTIME_VERSION,
    "Expat": lambda: expat.EXPAT_VERSION.removeprefix("expat_"),
}
"""Components that no package index lists."""


class AboutDialog(FormDialog):
    """Lists the components and shows the license of the selected one."""

    def __init__(self, parent: QWidget) -> None:
        about = tr(
            "A desktop cluster manager for Hyper-V style failover clusters, with a simulated cluster inside. Rehearse "
            "a maintenance window, a node failure or hundreds of migrations without any servers."
        )
        self._parts = bundled_parts()
        titles = (tr("Component"), tr("Version"), tr("License"), tr("Purpose"))
        self._table = listing("about parts", tr("Components"), titles, widths=None)
        self._table.setAlternatingRowColors(True)
        for part in self._parts:
            cells = [part["name"], version_of(part), part["licence"], tr(part["what"])]
            self._table.addTopLevelItem(QTreeWidgetItem(cells))
        for column in range(3):
            self._table.header().setSectionResizeMode(column, QHeaderView.ResizeMode.ResizeToContents)
        self._text = read_only_text("about licence", tr("License"))
        splitter = QSplitter(Qt.Orientation.Vertical)
        splitter.addWidget(self._table)
        splitter.addWidget(self._text)
        rows = (Label(f"hvgui {__version__}", role="title"), Explanation(about, role=""))
        page = AnswerPage(tr("About hvgui"), "about", rows, splitter)
        page.form_width = 260
        page.answer.show_sentence(tr("hvgui has the MIT license, and uses these components."), Rating.IN_PROGRESS)
        super().__init__(page, parent)
        self.setObjectName("about")
        self._table.itemSelectionChanged.connect(self._show_licence)
        self._table.setCurrentIndex(self._table.model().index(0, 0))
        self.buttons.add(tr("Copy versions"), "copy versions", _copy_versions, left=True)

    def _show_licence(self) -> None:
        part = self._parts[self._table.currentIndex().row()]
        text = shipped_file(f"licences/{part['text']}").read_text(encoding="utf-8")
        source = ""
        if "source" in part:
            source = tr("Source code of the bundled version:\n{archives}\n\n", archives=part["source"].strip())
        self._text.setPlainText(f"Copyright {part['copyright']}\n\n{source}{text}")


def bundled_parts() -> list[dict[str, str]]:
    """List the components of hvgui: name, purpose, copyright, license, license file, and package name if any."""
    listed = tomllib.loads(shipped_file("licences/parts.toml").read_text(encoding="utf-8"))["part"]
    return [{key: value for key, value in part.items() if isinstance(value, str)} for part in listed]


def version_of(part: Mapping[str, str]) -> str:
    """Return the installed version of a component, or an empty string if unknown."""
    read_version = _VERSIONS.get(part["name"])
    if read_version is not None:
        return read_version()
    try:
        return metadata.version(part["package"]) if "package" in part else ""
    except metadata.PackageNotFoundError:
        return ""


def _copy_versions() -> None:
    QGuiApplication.clipboard().setText("\n".join(versions()))
