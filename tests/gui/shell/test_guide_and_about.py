"""The guide in the window matches the program, and the About dialog lists the bundled components."""

import ast
import re
from collections.abc import Iterator
from importlib import metadata
from pathlib import Path

import pytest
from installers import windows_installer
from PySide6.QtCore import QPoint, Qt, QUrl
from PySide6.QtGui import QImage, QTextDocument
from PySide6.QtWidgets import (
    QApplication,
    QLineEdit,
    QPlainTextEdit,
    QPushButton,
    QTextBrowser,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)
from pytestqt.qtbot import QtBot

import hvgui
import hvgui.gui
from hvgui.cluster.results.brief import RESTS_ON
from hvgui.exchange.building.samples import sample_infos
from hvgui.gui.shell.help.about_dialog import AboutDialog, bundled_parts, version_of
from hvgui.gui.shell.help.guide import GuideWindow, anchor_of, guide_pages
from hvgui.gui.shell.menus.all_commands import BY_ID, COMMANDS
from hvgui.gui.shell.menus.menu_layout import MENU_BAR, Layout, PageEntry, Submenu
from hvgui.requests.conditions.checked import WHAT_WAS_CHECKED
from hvgui.shipped import shipped_file, shipped_folder

PAGES = guide_pages()
README = Path(__file__).resolve().parents[3] / "README.md"
INDEX = shipped_file("guide/README.md").resolve()
SEARCHED = {
    "validate": "Check the health of a cluster",
    "N-1": "What if a node fails?",
    "quorum": "Quorum",
    "drain": "Nodes and maintenance",
    "snapshot": "Checkpoints (snapshots)",
    "vlan": "Networks and virtual switches",
    "add disk": "Disks of a VM",
    "witness lost votes": "Quorum",
}
"""Search terms, and the page that each one opens."""
WRITTEN_OTHERWISE = re.compile(r"<!-- (.+?) -->.*<!-- end of \1 -->|```.*?```|\*\*`[^`]*`\*\*|`[^`]*`", re.DOTALL)
"""Generated tables, and code, which is bold for a required key."""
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


def test_every_page_has_its_own_title_and_name() -> None:
    titles = [page.title for page in PAGES]
    assert len(set(titles)) == len({page.name for page in PAGES}) == len(PAGES)
    assert all(title and not title.startswith("#") for title in titles)
    assert {page.path for page in PAGES} == set(shipped_file("guide").resolve().rglob("*.md")) - {INDEX}


def test_the_index_and_the_window_list_the_same_parts_and_pages(guide: GuideWindow) -> None:
    tree = guide.findChild(QTreeWidget)
    parts = [tree.topLevelItem(row) for row in range(tree.topLevelItemCount())]
    shown = [(part.text(0), part.child(row).text(0)) for part in parts for row in range(part.childCount())]
    sections = INDEX.read_text(encoding="utf-8").split("\n## ")[1:]
    rows = [section.split("\n", 1) for section in sections]
    listed = [(part, *link) for part, links in rows for link in re.findall(r"\[(.+?)\]\((.+?)\)", links)]
    assert [(part, title) for part, title, _ in listed] == shown
    assert [INDEX.parent / target for _, _, target in listed] == [page.path for page in PAGES]


def test_links_anchors_and_pictures_resolve_and_every_picture_is_used() -> None:
    linked: set[Path] = set()
    for path in (README, *(page.path for page in PAGES)):
        for target in re.findall(r"\]\((?!https?:)([^)]+)\)", path.read_text(encoding="utf-8")):
            name, _, anchor = target.partition("#")
            file = (path.parent / name).resolve() if name else path
            assert file.is_file(), f"{path.name}: {target}"
            if anchor:
                headings = re.findall(r"^#+ (.+)$", file.read_text(encoding="utf-8"), re.MULTILINE)
                assert anchor in map(anchor_of, headings), f"{path.name}: {target}"
            linked.add(file)
    pictures = set((shipped_folder() / "guide" / "images").resolve().iterdir())
    assert pictures <= linked
    sizes = {path.name: path.stat().st_size for path in pictures}
    for animation in ("overview.png", "four-dialogs.png"):
        assert sizes.pop(animation) < 2_000_000
    of_chapters = [sizes.pop(name) for name in list(sizes) if name.startswith("tour-")]
    assert sum(of_chapters) < 400_000
    assert sum(sizes.values()) < 1_100_000


def _list_titles(layout: Layout, depth: int = 0) -> Iterator[str]:
    """Yield the submenu entries that open a list or a page. They end with an ellipsis."""
    for entry in layout:
        if isinstance(entry, Submenu):
            yield from _list_titles(entry.entries, 1)
        elif isinstance(entry, PageEntry):
            yield from (f"{page.title}..." for page in BY_ID[entry.command].pages if page.id == entry.page)
        elif depth and isinstance(entry, str) and entry in BY_ID and BY_ID[entry].choices is not None:
            yield f"{BY_ID[entry].title}..."


_LISTS = {title for layout in MENU_BAR.values() for title in _list_titles(layout)}
_BUTTONS = {
    *("Save example files...", "Save report...", "Compare with transcript...", "Findings...", "Add files..."),
    *("Begin the night...", "Add mail..."),
    *(
        "Accept this risk...",
        "Runbook...",
        "Report...",
        "Save anonymized...",
        "Save report as...",
        "Automatic balancing...",
        "Simulate in the lab...",
        "More...",
        "Change the question...",
        "Choose columns...",
        "Save as...",
        "Overload...",
        "Browse...",
    ),
}
"""Buttons of dialogs that have no command."""


def test_the_guide_names_commands_as_the_window_does() -> None:
    """Bold or italic text that ends with an ellipsis must be a command, and the keys after it must be its shortcut."""
    followed = [command.followed for command in COMMANDS if not isinstance(command.followed, bool | None)]
    titles = {command.title: command.shortcut for command in (*followed, *COMMANDS)}
    for path in (page.path for page in PAGES):
        text = path.read_text(encoding="utf-8").replace("\n", " ")
        for name in re.findall(r"\*+([A-Z][^*]+\.\.\.)\*+", text):
            assert name in titles or name in _LISTS | _BUTTONS, f"{path.name}: {name}"
        for name, keys in re.findall(r"\*+([A-Z][^*]+\.\.\.)\*+ \((Ctrl[^)]*)\)", text):
            assert keys in titles[name].split(", "), f"{path.name}: {name} has {titles[name]}"


@pytest.mark.slow
def test_the_guide_writes_labels_as_they_are_on_screen() -> None:
    """Bold text must be the label of a command, a tab, a page, a field or a sample."""
    texts = {info.title for info in sample_infos()} | {command.title for command in COMMANDS} | _LISTS
    texts |= {RESTS_ON, WHAT_WAS_CHECKED, "Checkpoints"}  # The source has the older term, Snapshots.
    window = Path(hvgui.gui.__file__).parent
    for path in (*window.rglob("*.py"), *(window.parent / "lab" / "drafts").rglob("*.py")):
        constants = (node for node in ast.walk(ast.parse(path.read_bytes())) if isinstance(node, ast.Constant))
        texts |= {node.value.replace("&", "") for node in constants if isinstance(node.value, str)}
    installer = windows_installer.SCRIPT.read_text(encoding="utf-8")
    texts |= {label.replace("&", "") for label in re.findall(r'NSD_Create\w+\} [^"]+"([^"]+)"', installer)}
    for path in (page.path for page in PAGES):
        text = WRITTEN_OTHERWISE.sub("", path.read_text(encoding="utf-8"))
        labels = {" ".join(label.split()) for label in re.findall(r"\*\*([^*]+)\*\*", text)} - ELSEWHERE
        assert labels <= texts, f"{path.name}: {sorted(labels - texts)}"


@pytest.mark.slow
def test_pages_are_turned_and_links_followed(qtbot: QtBot, guide: GuideWindow) -> None:
    text, pages = guide.findChild(QTextBrowser), guide.findChild(QTreeWidget)
    assert text is not None and pages is not None
    guide.read("window")
    assert "Parts of the window" in text.toPlainText()
    kind = QTextDocument.ResourceType.ImageResource
    for width in (1080, 640):
        guide.resize(width, 700)

        def fits() -> bool:
            picture = text.document().resource(kind.value, QUrl("../images/window.png"))
            return isinstance(picture, QImage) and 100 < picture.width() <= text.viewport().width()

        qtbot.waitUntil(fits)
        second = text.document().findBlockByNumber(1)
        assert second.charFormat().fontWeight() < 600 and second.blockFormat().headingLevel() == 0
    text.anchorClicked.emit(QUrl("../2-virtual-machines/2-migration.md#which-type"))
    assert pages.currentItem().text(0) == "Migrate virtual machines"
    assert text.cursorForPosition(QPoint(10, 8)).block().text() == "Which type?"
    text.anchorClicked.emit(QUrl("#when-a-live-migration-takes-long"))
    assert text.cursorForPosition(QPoint(10, 8)).block().text() == "When a live migration takes long"
    guide.read("")
    assert pages.currentItem().text(0) == "Migrate virtual machines"


@pytest.mark.slow
def test_only_the_current_part_is_expanded_until_another_is_clicked(qtbot: QtBot, guide: GuideWindow) -> None:
    text, tree = guide.findChild(QTextBrowser), guide.findChild(QTreeWidget)
    parts = [tree.topLevelItem(row) for row in range(tree.topLevelItemCount())]

    def click(item: QTreeWidgetItem) -> list[str]:
        qtbot.mouseClick(tree.viewport(), Qt.MouseButton.LeftButton, pos=tree.visualItemRect(item).center())
        return [part.text(0) for part in parts if part.isExpanded()]

    guide.read("quorum")
    quorum = tree.currentItem()
    text.anchorClicked.emit(QUrl("../../collector/FORMAT.md"))
    assert not text.toPlainText().startswith("Quorum")
    assert click(quorum) == ["Failures"]
    assert text.toPlainText().startswith("Quorum")
    assert click(parts[0]) == ["Get started", "Failures"]
    assert text.toPlainText().startswith("Quorum")


@pytest.mark.slow
def test_search_keeps_only_matching_pages(qtbot: QtBot, guide: GuideWindow) -> None:
    search, text, pages = guide.findChild(QLineEdit), guide.findChild(QTextBrowser), guide.findChild(QTreeWidget)
    assert search is not None and text is not None and pages is not None

    def shown() -> list[str]:
        parts = (pages.topLevelItem(row) for row in range(pages.topLevelItemCount()))
        items = [part.child(row) for part in parts for row in range(part.childCount())]
        return [item.text(0) for item in items if not pages.visualItemRect(item).isEmpty()]

    qtbot.keyClicks(search, "coordinator")
    assert "Cluster storage" in shown()
    assert len(shown()) < len(PAGES) / 2
    assert text.textCursor().selectedText() == "coordinator"
    search.setText("disk")
    first = text.textCursor().position()
    qtbot.keyClick(search, Qt.Key.Key_Return)
    assert text.textCursor().position() > first
    search.clear()
    part = pages.currentItem().parent().text(0)
    assert shown() == [page.title for page in PAGES if page.part == part]
    for word, title in SEARCHED.items():
        search.setText(word)
        assert pages.currentItem().text(0) == title, word
        assert text.textCursor().selectedText().casefold() in (word.casefold(), word.split()[0].casefold())


@pytest.mark.slow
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
