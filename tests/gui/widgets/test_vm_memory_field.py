"""A field of a VM's memory asks before it takes a large number without a unit for GB."""

import pytest
from PySide6.QtCore import Qt
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.gui.widgets.forms.fields import Field, memory_size, quantity
from hvgui.gui.widgets.forms.quantity_field import MEMORY
from hvgui.gui.widgets.forms.vm_memory_field import likely_megabytes


def _typed(qtbot: QtBot, field: Field, text: str) -> Field:
    qtbot.addWidget(field)
    field.show()
    field.control.selectAll()
    qtbot.keyClicks(field.control, text)
    field.control.editingFinished.emit()
    return field


@pytest.mark.parametrize(("typed", "number"), [("256", 256), (" 4096 ", 4096), ("12,288", 12288), ("512.0", 512)])
def test_large_whole_number_probably_means_megabytes(typed: str, number: int) -> None:
    assert likely_megabytes(typed) == number


@pytest.mark.parametrize("typed", ["", "255", "300.5", "512 GB", "4096m", "1,0240", "-512", "9" * 400])
def test_other_texts_raise_no_question(typed: str) -> None:
    assert likely_megabytes(typed) is None


@pytest.mark.parametrize(("button", "size_bytes"), [("megabytes", 12288 * MIB), ("gigabytes", 12288 * GIB)])
def test_field_has_no_value_until_one_click_answers(qtbot: QtBot, button: str, size_bytes: int) -> None:
    field = _typed(qtbot, memory_size("maximum", "Maximum", GIB), "12288")
    question = field.control.question
    assert field.control.text() == "12288", "leaving the field doesn't add GB"
    assert field.why_unread() == field.control.accessibleDescription() == "Did you mean 12,288 MB?"
    assert not question.isHidden()
    with qtbot.waitSignal(field.changed):
        qtbot.keyClick(getattr(question, button), Qt.Key.Key_Return)
    assert field.value == size_bytes
    assert question.isHidden()


@pytest.mark.parametrize(("typed", "size_bytes"), [("255", 255 * GIB), ("1 TB", TIB), ("4096 MB", 4 * GIB)])
def test_small_number_stays_gigabytes_and_a_unit_counts(qtbot: QtBot, typed: str, size_bytes: int) -> None:
    field = _typed(qtbot, memory_size("maximum", "Maximum", GIB), typed)
    assert field.value == size_bytes
    assert field.control.question.isHidden()


def test_memory_of_a_node_is_not_asked_about(qtbot: QtBot) -> None:
    assert _typed(qtbot, quantity("node memory", "Memory", GIB, MEMORY), "512").value == 512 * GIB
