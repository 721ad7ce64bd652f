"""What can be read in the window: the guide and its truth, what is new, and what hvgui is made of."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from importlib import metadata
from pathlib import Path

import pytest
from PySide6.QtCore import Qt, QUrl
from PySide6.QtGui import QImage, QTextDocument
from PySide6.QtWidgets import (
    QApplication,
    QLineEdit,
    QListWidget,
    QPlainTextEdit,
    QPushButton,
    QTextBrowser,
    QTreeWidget,
    QWidget,
)
from pytestqt.qtbot import QtBot

import hvgui
import hvgui.gui
from hvgui.exchange.building.samples import sample_infos
from hvgui.gui.shell.help.about_dialog import AboutDialog, bundled_parts, version_of
from hvgui.gui.shell.help.guide import GuideWindow, guide_pages
from hvgui.gui.shell.menus.all_commands import BY_ID, COMMANDS
from hvgui.gui.shell.menus.menu_layout import MENU_BAR, Layout, Submenu
from hvgui.shipped import shipped_file, shipped_folder

PAGES = guide_pages()
SEARCHED = {
    "report": "Validate a cluster",
    "N-1": "What a verdict checks",
    "quorum": "Quorum and failover",
    "drain": "Nodes and maintenance",
    "snapshot": "Checkpoints",
    "vlan": "Networks and virtual switches",
    "add disk": "Storage and disks",
    "witness lost votes": "Quorum and failover",
}
"""What readers look for, and the page that opens."""
WRITTEN_OTHERWISE = re.compile(r"<!-- (.+?) -->.*<!-- end of \1 -->|```.*?```|`[^`]*`", re.DOTALL)
"""Generated tables and code."""
ELSEWHERE = {"More info", "Run anyway", "Open Anyway", "Privacy & Security", "Security", "System Settings"}
"""Labels of Windows and macOS."""


@pytest.fixture
def guide(qtbot: QtBot) -> Iterator[GuideWindow]:
    parent = QWidget()
    qtbot.addWidget(parent)
    made = GuideWindow(parent)
    made.show()
    yield made
    made.close()


def test_every_page_has_a_title_and_what_is_new_comes_last() -> None:
    titles = [title for _, title in PAGES]
    assert titles[:2] == ["The first five minutes", "Install hvgui"]
    assert titles[-1] == "What's new"
    assert len(set(titles)) == len(titles) >= 8
    assert all(title and not title.startswith("#") for title in titles)


def test_pictures_and_links_resolve_and_every_picture_is_used() -> None:
    shown: set[str] = set()
    for path, _ in PAGES:
        text = path.read_text(encoding="utf-8")
        for target in re.findall(r"\]\(([^)]+)\)", text):
            assert (path.parent / target).is_file(), f"{path.name}: {target}"
            shown.add(target)
    pictures = {f"images/{path.name}" for path in (shipped_folder() / "guide" / "images").iterdir()}
    assert pictures == {name for name in shown if name.startswith("images/")}
    sizes = {path.name: path.stat().st_size for path in (guide_pages()[0][0].parent / "images").iterdir()}
    assert sizes.pop("overview.png") < 2_000_000, "the animation"
    assert sum(sizes.values()) < 1_000_000


def _list_titles(layout: Layout, depth: int = 0) -> Iterator[str]:
    """Yield the entries of submenus that open a list, which have dots."""
    for entry in layout:
        if isinstance(entry, Submenu):
            yield from [f"{entry.title}..."] if depth else _list_titles(entry.entries, 1)
        elif depth and isinstance(entry, str) and entry in BY_ID and BY_ID[entry].choices is not None:
            yield f"{BY_ID[entry].title}..."


_LISTS = {title for layout in MENU_BAR.values() for title in _list_titles(layout)}


def test_the_guide_names_commands_as_the_window_does() -> None:
    """What it prints in bold or slanted with dots at its end is a command; so are the keys that follow one."""
    titles = {command.title: command.shortcut for command in COMMANDS}
    for path, _ in PAGES:
        text = path.read_text(encoding="utf-8").replace("\n", " ")
        for name in re.findall(r"\*+([A-Z][^*]+\.\.\.)\*+", text):
            assert name in titles or name in _LISTS, f"{path.name}: {name}"
        for name, keys in re.findall(r"\*+([A-Z][^*]+\.\.\.)\*+ \((Ctrl[^)]*)\)", text):
            assert keys in titles[name].split(", "), f"{path.name}: {name} has {titles[name]}"


def test_the_guide_writes_labels_as_they_are_on_screen() -> None:
    """What it prints in bold is a label: of a command, a tab, a page, a field or a sample."""
    texts = {info.title for info in sample_infos()} | {command.title for command in COMMANDS} | _LISTS
    for path in Path(hvgui.gui.__file__).parent.rglob("*.py"):
        constants = (node for node in ast.walk(ast.parse(path.read_bytes())) if isinstance(node, ast.Constant))
        texts |= {node.value.replace("&", "") for node in constants if isinstance(node.value, str)}
    for path, _ in PAGES:
        text = WRITTEN_OTHERWISE.sub("", path.read_text(encoding="utf-8"))
        labels = {" ".join(label.split()) for label in re.findall(r"\*\*([^*]+)\*\*", text)} - ELSEWHERE
        assert labels <= texts, f"{path.name}: {sorted(labels - texts)}"


def test_whats_new_describes_this_version() -> None:
    assert f"## {hvgui.__version__}\n" in shipped_file("guide/whats-new.md").read_text(encoding="utf-8")


def test_pages_are_turned_and_links_followed(qtbot: QtBot, guide: GuideWindow) -> None:
    text, pages = guide.findChild(QTextBrowser), guide.findChild(QListWidget)
    assert text is not None and pages is not None
    guide.read("02-window-and-keys")
    assert "a cluster manager with the cluster inside" in text.toPlainText()
    kind = QTextDocument.ResourceType.ImageResource
    for width in (1080, 640):
        guide.resize(width, 700)

        def fits() -> bool:
            picture = text.document().resource(kind.value, QUrl("images/window.png"))
            return isinstance(picture, QImage) and 100 < picture.width() <= text.viewport().width()

        qtbot.waitUntil(fits)
        second = text.document().findBlockByNumber(1)
        assert second.charFormat().fontWeight() < 600 and second.blockFormat().headingLevel() == 0
    text.anchorClicked.emit(QUrl("05-migration.md"))
    assert pages.currentItem().text() == "Migrate virtual machines"
    assert "blackout" in text.toPlainText()
    guide.read("whats-new")
    assert pages.currentItem().text() == "What's new"
    guide.read("")
    assert pages.currentItem().text() == "What's new"


def test_search_keeps_only_matching_pages(qtbot: QtBot, guide: GuideWindow) -> None:
    search, text, pages = guide.findChild(QLineEdit), guide.findChild(QTextBrowser), guide.findChild(QListWidget)
    assert search is not None and text is not None and pages is not None

    def shown() -> list[str]:
        return [pages.item(row).text() for row in range(pages.count()) if not pages.item(row).isHidden()]

    qtbot.keyClicks(search, "coordinator")
    assert "Storage and disks" in shown()
    assert len(shown()) < pages.count() / 2
    assert text.textCursor().selectedText() == "coordinator"
    search.setText("disk")
    first = text.textCursor().position()
    qtbot.keyClick(search, Qt.Key.Key_Return)
    assert text.textCursor().position() > first
    search.clear()
    assert len(shown()) == pages.count()
    for word, title in SEARCHED.items():
        search.setText(word)
        assert pages.currentItem().text() == title, word
        assert text.textCursor().selectedText().casefold() in (word.casefold(), word.split()[0].casefold())


def test_about_names_every_part_with_version_and_licence(qtbot: QtBot) -> None:
    parent = QWidget()
    qtbot.addWidget(parent)
    dialog = AboutDialog(parent)
    dialog.open()
    table, licence = dialog.findChild(QTreeWidget), dialog.findChild(QPlainTextEdit)
    assert table is not None and licence is not None
    rows = {table.topLevelItem(row).text(0): row for row in range(table.topLevelItemCount())}
    assert "MIT License" in licence.toPlainText()
    numpy = table.topLevelItem(rows["NumPy"])
    assert numpy.text(1) == metadata.version("numpy")
    table.setCurrentItem(numpy)
    assert "Redistribution and use in source and binary forms" in licence.toPlainText()
    copy = dialog.findChild(QPushButton, "copy versions")
    copy.click()
    assert QApplication.clipboard().text().startswith(f"hvgui {hvgui.__version__}\n")
    dialog.close()


def test_missing_component_has_no_version() -> None:
    assert version_of({"name": "nothing", "package": "hvgui-of-no-index"}) == ""
    assert version_of({"name": "libffi"}) == ""
    with_version = [part["name"] for part in bundled_parts() if version_of(part)]
    assert {"hvgui", "Python", "Qt", "Qt for Python", "SQLite", "zlib", "Expat"} <= set(with_version)
