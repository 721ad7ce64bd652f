"""A new text behind a barrier doesn't repaint the page around it."""

from PySide6.QtGui import QPaintEvent
from PySide6.QtWidgets import QApplication, QLabel, QTabWidget, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.widgets.controls import hbox, vbox
from hvgui.gui.widgets.layout_barrier import LayoutBarrier


class _Neighbor(QWidget):
    paint_count = 0

    def paintEvent(self, event: QPaintEvent) -> None:
        self.paint_count += 1


def test_neighbor_is_not_repainted_when_a_text_changes(qtbot: QtBot) -> None:
    tabs, page, label, neighbor = QTabWidget(), QWidget(), QLabel(), _Neighbor()
    qtbot.addWidget(tabs)
    page.setLayout(vbox((LayoutBarrier(hbox(label, margins=0), page), 1), (neighbor, 1)))
    tabs.addTab(page, "Page")
    tabs.resize(300, 200)
    tabs.show()
    counts = []
    for text in ("10 s left", "9 s left"):
        label.setText(text)
        for _ in range(8):  # A request for a layout rises by one widget in each turn.
            QApplication.processEvents()
        counts.append(neighbor.paint_count)
    assert counts[0] == counts[1] > 0
    assert label.width() == neighbor.width()
