"""Wrapped labels and lists of pages are as large as their text needs."""

from PySide6.QtWidgets import QApplication, QVBoxLayout, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.widgets.controls import SentenceLabel, WrappedLabel
from hvgui.gui.widgets.page_list import RowList

TEXT = "All scenarios are simulated on a copy of the lab. The lab itself isn't affected."


def test_wrapped_label_shrinks_again_when_widened(qtbot: QtBot) -> None:
    window = QWidget()
    qtbot.addWidget(window)
    label = WrappedLabel(TEXT)
    layout = QVBoxLayout(window)
    layout.addWidget(label)
    layout.addStretch(1)
    window.resize(1200, 300)
    window.show()
    QApplication.processEvents()
    one_line = label.height()
    window.resize(200, 300)
    QApplication.processEvents()
    assert label.height() > 2 * one_line  # Three lines, which overlap by a pixel in some fonts.
    window.resize(1200, 300)
    QApplication.processEvents()
    assert label.height() == one_line


def test_list_of_pages_widens_for_a_long_title(qtbot: QtBot) -> None:
    window = QWidget()
    qtbot.addWidget(window)
    rows = RowList(window)
    rows.add_page("long", TEXT, "plug-connected")
    assert rows.width() > rows.fontMetrics().horizontalAdvance(TEXT)


def test_narrow_line_leaves_out_whole_sentences(qtbot) -> None:
    label = SentenceLabel()
    qtbot.addWidget(label)
    whole = "It moved. No client lost its connection. It took 20 s."
    widths = range(label.fontMetrics().horizontalAdvance("It moved."), label.fontMetrics().horizontalAdvance(whole) + 1)
    shown = {label.shorten(whole, width + 1) for width in widths}
    assert shown == {"It moved.", "It moved. No client lost its connection.", whole}
