"""File names typed in save dialogs."""

import sys
from pathlib import Path

import pytest
from PySide6.QtWidgets import QFileDialog, QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.widgets.file_dialogs import on_name_accepted
from hvgui.gui.widgets.question import QuestionDialog


class SaveDialog:
    """A dialog for saving pictures, and its result."""

    def __init__(self, qtbot: QtBot) -> None:
        self.window = QWidget()
        qtbot.addWidget(self.window)
        self.paths: list[str] = []
        self.dialog = QFileDialog(self.window, "Save graphs")
        self.dialog.setNameFilters(["Picture (*.png)", "Drawing (*.svg)"])
        on_name_accepted(self.dialog, self.paths.append)

    @property
    def question(self) -> QuestionDialog | None:
        """The question that the user is asked."""
        return self.window.findChild(QuestionDialog, "replace file")


@pytest.mark.parametrize(
    ("typed", "named"),
    [("load 1.5", "load 1.5.png"), ("load.png", "load.png"), ("load.SVG", "load.SVG"), ("load", "load.png")],
)
def test_name_gets_the_extension_of_its_file_type(qtbot: QtBot, tmp_path: Path, typed: str, named: str) -> None:
    one = SaveDialog(qtbot)
    one.dialog.fileSelected.emit(str(tmp_path / typed))
    assert one.paths == [str(tmp_path / named)]


def test_chosen_file_type_sets_the_extension(qtbot: QtBot, tmp_path: Path) -> None:
    one = SaveDialog(qtbot)
    one.dialog.selectNameFilter("Drawing (*.svg)")
    one.dialog.fileSelected.emit(str(tmp_path / "load 1.5"))
    assert one.paths == [str(tmp_path / "load 1.5.svg")]


@pytest.mark.parametrize("is_replaced", [True, False])
def test_file_that_gets_the_name_is_not_replaced_unasked(qtbot: QtBot, tmp_path: Path, *, is_replaced: bool) -> None:
    # Both look like HTML to Qt. Windows allows no "<" in the name of a file.
    name = "&lt;load 1.5" if sys.platform == "win32" else "<b>load 1.5"
    (tmp_path / f"{name}.png").write_text("precious")
    one = SaveDialog(qtbot)
    one.dialog.fileSelected.emit(str(tmp_path / name))
    question = one.question
    assert question is not None
    assert question.sentence.text() == f"{name}.png already exists. Do you want to replace it?"
    assert one.paths == []
    buttons = {button.text(): button for button in question.findChildren(QPushButton)}
    buttons["Replace" if is_replaced else "Cancel"].click()
    assert one.paths == ([str(tmp_path / f"{name}.png")] if is_replaced else [])
