"""The guide's window goes back to where the reader was, and says what a search has found."""

from collections.abc import Iterator

import pytest
from PySide6.QtCore import Qt, QUrl
from PySide6.QtWidgets import QLabel, QLineEdit, QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.shell.help.guide import GuidePage, GuideWindow, guide_pages

pytestmark = pytest.mark.slow

PATHS = {page.name: page.path for page in guide_pages()}


@pytest.fixture
def guide(qtbot: QtBot) -> Iterator[GuideWindow]:
    parent = QWidget()
    qtbot.addWidget(parent)
    made = GuideWindow(parent)
    made.resize(700, 300)
    made.show()
    made.read("quorum", is_first=True)
    yield made
    made.close()


def test_back_returns_from_links_and_searches_by_button_key_and_mouse(qtbot: QtBot, guide: GuideWindow) -> None:
    text, back = guide.findChild(GuidePage), guide.findChild(QPushButton, "guide back")
    qtbot.waitUntil(guide.isActiveWindow)
    assert not back.isEnabled()
    text.verticalScrollBar().setValue(120)
    text.anchorClicked.emit(QUrl("../2-virtual-machines/2-migration.md"))
    text.anchorClicked.emit(QUrl("../../collector/FORMAT.md"))
    qtbot.keyClicks(guide.findChild(QLineEdit), "coordinator")
    qtbot.keyClick(guide.findChild(QLineEdit), Qt.Key.Key_Left, Qt.KeyboardModifier.AltModifier)
    assert (text.path.name, guide.findChild(QLineEdit).text()) == ("FORMAT.md", "")
    qtbot.mouseClick(text.viewport(), Qt.MouseButton.BackButton)
    assert text.path == PATHS["migration"]
    back.click()
    assert (text.path, text.verticalScrollBar().value()) == (PATHS["quorum"], 120)
    assert not back.isEnabled()


def test_search_says_when_it_finds_nothing_and_corrects_typos(guide: GuideWindow) -> None:
    search, found = guide.findChild(QLineEdit), guide.findChild(QLabel, "guide found")
    search.setText("xylophone")
    assert found.isVisible()
    assert found.text().startswith("No page contains 'xylophone'.")
    search.setText("cordinator")
    assert found.text() == "Pages with 'coordinator':"
    assert guide.findChild(GuidePage).textCursor().selectedText().casefold() == "coordinator"
    search.clear()
    assert not found.isVisible()
