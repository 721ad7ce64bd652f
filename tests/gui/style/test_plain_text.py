"""The application's style shows labels as plain text, and no module bypasses that rule."""

import ast
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from PySide6.QtCore import QPoint
from PySide6.QtWidgets import (
    QApplication,
    QCheckBox,
    QLabel,
    QMenu,
    QMessageBox,
    QPushButton,
    QTabBar,
    QToolTip,
    QWidget,
)
from pytestqt.qtbot import QtBot

import hvgui
from hvgui.gui.shell.application import prepare
from hvgui.gui.style.plain_text import escape_mnemonic, without_mnemonic
from tests.harness.window.drawn_text import drawn_text, garbled_names

NAME = "P&Q<b>x</b><img src='none.png'>"
GUI = Path(hvgui.__file__).parent / "gui"
CAPTIONS = {"QPushButton", "QToolButton", "QCheckBox", "QRadioButton", "QAction", "QMenu", "QGroupBox", "QDockWidget"}
CAPTIONS |= {"addAction", "addMenu", "addTab", "setTabText", "setIconText", "push_button", "tick"}
"""Qt calls that treat `&` as a mnemonic."""
NUMBERS_AND_WORDS = {"count", "whole", "number", "verb"}
"""Values in captions that are never a name."""
HTML = ("RichText", "MarkdownText", "AutoText", "setHtml", "insertHtml", "setMarkdown", "QStaticText", "QErrorMessage")
SPEAK_HTML = {
    "style/plain_text.py",
    "style/rich_tooltip.py",
    "tables/cells.py",  # Its QStaticText is set to plain text.
    "shell/help/guide.py",
    "widgets/answer_view.py",
    "widgets/linked_line.py",
}
"""Modules that show HTML or Markdown and escape their values. Check a module's values before you add it here."""


@pytest.fixture
def prepared(qapp: QApplication) -> None:
    prepare(qapp)


def _menu(name: str) -> QMenu:
    menu = QMenu()
    menu.addAction(name)
    return menu


def _tabs(name: str) -> QTabBar:
    tabs = QTabBar()
    tabs.addTab(name)
    return tabs


@pytest.mark.parametrize("make", [QPushButton, QCheckBox, _menu, _tabs])
def test_an_escaped_name_is_drawn_as_it_is_written(
    qtbot: QtBot, prepared: None, make: Callable[[str], QWidget]
) -> None:
    widget = make(escape_mnemonic(NAME))
    qtbot.addWidget(widget)
    widget.resize(400, 60)
    assert drawn_text(widget) == NAME
    careless = make(NAME)
    qtbot.addWidget(careless)
    careless.resize(400, 60)
    assert garbled_names(drawn_text(careless)), "the harness would notice"


def test_labels_message_boxes_and_tooltips_draw_plain_text(qtbot: QtBot, prepared: None) -> None:
    label, box = QLabel(NAME), QMessageBox()
    box.setText(NAME)
    box.setInformativeText(NAME)
    for widget in (label, box):
        qtbot.addWidget(widget)
        widget.show()
    assert drawn_text(label) == NAME
    assert drawn_text(box).count(NAME) == 2
    QToolTip.showText(QPoint(5, 5), NAME, label)
    (tip,) = (one for one in QApplication.topLevelWidgets() if one.metaObject().className() == "QTipLabel")
    # Such a tooltip is wrapped.
    assert drawn_text(tip).replace("|", "") == NAME.replace(" ", "")
    QToolTip.hideText()


def test_a_caption_is_read_without_its_mnemonic() -> None:
    assert without_mnemonic("E&xit") == "Exit"
    assert without_mnemonic(escape_mnemonic("R&D & Co")) == "R&D & Co"


def _called(node: ast.Call) -> str:
    return node.func.attr if isinstance(node.func, ast.Attribute) else getattr(node.func, "id", "")


def _unescaped_captions(tree: ast.Module) -> Iterator[str]:
    """Values that are filled into a caption unescaped."""
    for caption in ast.walk(tree):
        if not isinstance(caption, ast.Call) or _called(caption) not in CAPTIONS:
            continue
        for inner in ast.walk(caption):
            if isinstance(inner, ast.Call) and _called(inner) == "tr":
                for value in inner.keywords:
                    escaped = isinstance(value.value, ast.Call) and _called(value.value) == "escape_mnemonic"
                    if value.arg not in NUMBERS_AND_WORDS and not escaped:
                        yield f"line {inner.lineno}: {value.arg}"


@pytest.mark.slow
def test_names_in_captions_are_escaped() -> None:
    found = {
        f"{path.relative_to(GUI).as_posix()}, {careless}"
        for path in GUI.rglob("*.py")
        for careless in _unescaped_captions(ast.parse(path.read_text(encoding="utf-8")))
    }
    assert found == set()


@pytest.mark.slow
def test_only_a_few_modules_use_html() -> None:
    sources = {path.relative_to(GUI).as_posix(): path.read_text(encoding="utf-8") for path in GUI.rglob("*.py")}
    assert {name for name, text in sources.items() if any(word in text for word in HTML)} == SPEAK_HTML
