"""The button of a finding shows its whole label."""

from typing import NamedTuple

from PySide6.QtWidgets import QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.rating import Rating
from hvgui.gui.widgets.remark_list import RemarkLine, RemarkRow


class _Way(NamedTuple):
    label: str
    effect: str = ""


def test_way_out_with_a_date_is_not_cut_off(qtbot: QtBot) -> None:
    parent, way = QWidget(), _Way("Start at Wed 25 Nov, 02:00")
    qtbot.addWidget(parent)
    row = RemarkRow(parent, is_ruled=True)
    row.show_line(RemarkLine(1, Rating.WARNING, "HV2 is low on memory.", (way,)))
    row.resize(800, 60)
    parent.show()
    (button,) = row.buttons
    assert button.text() == way.label
    assert button.width() >= button.sizeHint().width()
