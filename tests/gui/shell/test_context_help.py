"""F1 leads to pages and headings that exist, from every feature."""

from pathlib import Path

from PySide6.QtCore import QPoint, QTimer
from pytestqt.qtbot import QtBot

import hvgui.gui
from hvgui.gui.model.objects import Kind
from hvgui.gui.shell.help.context_help import (
    TOPIC_OF_CODE,
    TOPIC_OF_COMMAND,
    TOPIC_OF_FORM,
    TOPIC_OF_KIND,
    topic_of_page,
)
from hvgui.gui.shell.help.guide import GuidePage, guide_pages

_GUI = Path(hvgui.gui.__file__).parent


def test_every_topic_is_in_the_guide() -> None:
    pages = {page.name: page.path.read_text(encoding="utf-8") for page in guide_pages()}
    tables = (TOPIC_OF_CODE, TOPIC_OF_COMMAND, TOPIC_OF_FORM, TOPIC_OF_KIND)
    for topic in (topic for table in tables for topic in table.values()):
        page, _, heading = topic.partition("#")
        assert not heading or f"# {heading}\n" in pages[page], topic
        assert page in pages


def test_every_feature_has_a_topic_and_every_topic_its_code() -> None:
    features = {".".join(path.parent.relative_to(_GUI).parts) for path in _GUI.glob("features/**/commands.py")}
    assert features
    assert [one for one in features if not any(f"{one}.".startswith(f"{key}.") for key in TOPIC_OF_CODE)] == []
    for name in TOPIC_OF_CODE:
        path = _GUI.joinpath(*name.split("."))
        assert path.is_dir() or path.with_suffix(".py").is_file(), name


def test_a_heading_is_scrolled_to_the_top(qtbot: QtBot) -> None:
    page = GuidePage(None)  # type: ignore[arg-type]
    qtbot.addWidget(page)
    page.resize(600, 200)
    page.show()
    page.read(next(one.path for one in guide_pages() if one.name == "storage"))
    page.go_to("Memory files")
    assert page.cursorForPosition(QPoint(10, 8)).block().text() == "Memory files"
    qtbot.waitUntil(lambda: not any(timer.isActive() for timer in page.findChildren(QTimer, "guide page")))
    assert page.cursorForPosition(QPoint(10, 8)).block().text() == "Memory files"


def test_page_of_a_vm_leads_to_the_window() -> None:
    assert topic_of_page(None, Kind.VM) == "window"


def test_two_blocks_of_code_stay_apart(qtbot: QtBot, tmp_path: Path) -> None:
    path = tmp_path / "page.md"
    path.write_text("# Title\n\n```csv\nName\n```\n\n```\nhvgui\n```\n", encoding="utf-8")
    page = GuidePage(None)  # type: ignore[arg-type]
    qtbot.addWidget(page)

    page.read(path)

    assert "Name\n\nhvgui" in page.toPlainText()
