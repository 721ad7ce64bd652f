"""The About window: version, components and licenses."""

from __future__ import annotations

import platform
import sqlite3
import tomllib
import zlib
from collections.abc import Callable, Mapping
from importlib import metadata
from xml.parsers import expat

from PySide6.QtCore import qVersion
from PySide6.QtGui import QFontDatabase, QGuiApplication
from PySide6.QtWidgets import QHeaderView, QPlainTextEdit, QSplitter, QTreeWidgetItem, QWidget

from hvgui import __version__
from hvgui.gui.shell.help.problem_report import versions
from hvgui.gui.shell.help.text_dialogs import ReadingDialog
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.lists import listing
from hvgui.shipped import shipped_file

_VERSIONS: Mapping[str, Callable[[], str]] = {
    "hvgui": lambda: __version__,
    "Python": platform.python_version,
    "Qt": qVersion,
    "SQLite": lambda: sqlite3.sqlite_version,
    "zlib": lambda: zlib.ZLIB_RUNTIME_VERSION,
    "Expat": lambda: expat.EXPAT_VERSION.removeprefix("expat_"),
}
"""Components that no package index lists."""


class AboutDialog(ReadingDialog):
    """Lists the components and shows the license of the selected one."""

    def __init__(self, parent: QWidget) -> None:
        heading = tr(
            "hvgui {version}\n\nA desktop cluster manager for Hyper-V style failover clusters, with a simulated "
            "cluster inside. Rehearse a maintenance window, a node failure or hundreds of migrations without any "
            "servers.\n\nMIT license. hvgui uses the following components:",
            version=__version__,
        )
        super().__init__(tr("About hvgui"), heading, "about", parent)
        self._parts = bundled_parts()
        titles = (tr("Component"), tr("Version"), tr("License"), tr("Purpose"))
        self._table = listing("about parts", tr("Components"), titles, self, widths=None)
        self._table.setAlternatingRowColors(True)
        for part in self._parts:
            words = [part["name"], version_of(part), part["licence"], tr(part["what"])]
            self._table.addTopLevelItem(QTreeWidgetItem(words))
        for column in range(3):
            self._table.header().setSectionResizeMode(column, QHeaderView.ResizeMode.ResizeToContents)
        self._text = QPlainTextEdit(self)
        self._text.setObjectName("about licence")
        self._text.setAccessibleName(tr("License"))
        self._text.setReadOnly(True)
        self._text.setFont(QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont))
        both = QSplitter(self)
        both.setOrientation(both.orientation().Vertical)
        both.addWidget(self._table)
        both.addWidget(self._text)
        self.put(both)
        self._table.itemSelectionChanged.connect(self._show_licence)
        self._table.setCurrentIndex(self._table.model().index(0, 0))
        self.buttons.add(tr("Copy versions"), "copy versions", _copy_versions, left=True)
        self.resize(760, 620)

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
    return [{key: value for key, value in one.items() if isinstance(value, str)} for one in listed]


def version_of(part: Mapping[str, str]) -> str:
    """Return the installed version of a component, or an empty string if unknown."""
    told = _VERSIONS.get(part["name"])
    if told is not None:
        return told()
    try:
        return metadata.version(part["package"]) if "package" in part else ""
    except metadata.PackageNotFoundError:
        return ""


def _copy_versions() -> None:
    QGuiApplication.clipboard().setText("\n".join(versions()))
