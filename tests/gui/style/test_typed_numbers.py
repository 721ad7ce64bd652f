"""In every field, a typed number takes effect only once it is complete."""

import pytest
from PySide6.QtCore import Qt, QTime
from PySide6.QtWidgets import QApplication, QFormLayout, QPushButton, QSpinBox, QTimeEdit, QToolTip, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.shell.application import prepare


class Form(QWidget):
    """A number field, and a button that doesn't take the focus when clicked, like buttons on macOS."""

    def __init__(self) -> None:
        super().__init__()
        self.number, self.time, self.apply = QSpinBox(self), QTimeEdit(QTime(8, 0), self), QPushButton("&Apply", self)
        self.number.setRange(32, 65_536)
        self.number.setSuffix(" MB")
        self.number.setGroupSeparatorShown(True)
        self.number.setValue(512)
        self.time.setDisplayFormat("HH:mm")
        self.apply.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        form = QFormLayout(self)
        for widget in (self.number, self.time, self.apply):
            form.addRow(widget)
        self.said: list[int] = []
        self.applied: list[int] = []
        self.number.valueChanged.connect(self.said.append)
        self.apply.clicked.connect(lambda: self.applied.append(self.number.value()))


@pytest.fixture
def form(qtbot: QtBot, qapp: QApplication) -> Form:
    prepare(qapp)
    made = Form()
    qtbot.addWidget(made)
    made.show()
    made.activateWindow()
    made.number.setFocus()
    made.number.selectAll()
    return made


def test_partly_typed_number_is_never_emitted(qtbot: QtBot, form: Form) -> None:
    qtbot.keyClicks(form.number, "8192")
    assert form.said == []
    qtbot.waitUntil(lambda: form.said == [8192])
    assert form.number.text() == "8192 MB", "the text is left alone"
    qtbot.keyClicks(form.number, "0")
    qtbot.keyClick(form.number, Qt.Key.Key_Return)
    assert form.number.text() == "8,192 MB", "81920 is more than it takes: the last key had no effect"


def test_click_or_shortcut_commits_the_typed_number(qtbot: QtBot, form: Form) -> None:
    qtbot.keyClicks(form.number, "4096")
    qtbot.mouseClick(form.apply, Qt.MouseButton.LeftButton)
    form.number.selectAll()
    qtbot.keyClicks(form.number, "2048")
    qtbot.keyClick(form.number, Qt.Key.Key_A, Qt.KeyboardModifier.AltModifier)
    qtbot.waitUntil(lambda: form.applied == [4096, 2048])


def test_invalid_input_gives_a_clear_error(qtbot: QtBot, form: Form) -> None:
    qtbot.keyClicks(form.number, "8")
    qtbot.waitUntil(lambda: QToolTip.text() == "Enter a number from 32 MB to 65,536 MB.")
    assert form.said == []
    qtbot.keyClicks(form.number, "1")
    qtbot.waitUntil(lambda: not QToolTip.isVisible())
    qtbot.keyClicks(form.number, "920")
    assert QToolTip.text() == "Enter a number from 32 MB to 65,536 MB."


def test_typed_times_are_committed_too(qtbot: QtBot, form: Form) -> None:
    form.time.setFocus()
    form.time.setSelectedSection(QTimeEdit.Section.HourSection)
    qtbot.keyClicks(form.time, "22")
    qtbot.waitUntil(lambda: form.time.time() == QTime(22, 0))
