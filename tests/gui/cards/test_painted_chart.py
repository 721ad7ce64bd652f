"""What all painted charts have in common: keyboard, pointer, descriptions, menu and scrolling."""

from collections.abc import Iterator, Sequence

import pytest
from PySide6.QtCore import QPoint, QPointF, QRectF, Qt
from PySide6.QtGui import QContextMenuEvent, QPainter, QRegion
from PySide6.QtWidgets import QApplication, QScrollArea
from pytestqt.qtbot import QtBot

from hvgui.gui.cards.painted_chart import PaintedChart, write
from hvgui.gui.style import theme
from hvgui.gui.style.theme import colors


class Squares(PaintedChart):
    """Forty squares, four per row. The last one represents no object."""

    columns = 4

    def items(self) -> Sequence[int]:
        return range(40)

    def place_of(self, item: int) -> QRectF:
        return QRectF(item % 4 * 50, item // 4 * 50, 40, 40)

    def text_of(self, item: int) -> str:
        return f"Square {item}\nand more"

    def summary(self) -> str:
        return "Forty squares"

    def subject_of(self, item: int) -> str | None:
        return None if item == 39 else f"no. {item}"

    def paint(self, painter: QPainter, sight: QRegion) -> None:
        for item in self.items():
            if sight.intersects(self.place_of(item).toRect()):
                write(painter, self.place_of(item), str(item), colors().text, bold=item == self.current)


@pytest.fixture
def chart(qtbot: QtBot) -> Iterator[Squares]:
    area = QScrollArea()
    qtbot.addWidget(area)
    made = Squares("squares", "Squares", area)
    made.resize(200, 500)
    area.setWidget(made)
    area.resize(220, 120)
    area.show()
    yield made


def test_chart_supports_keyboard_and_screen_readers(qtbot: QtBot, chart: Squares) -> None:
    told: list[tuple[str, ...]] = []
    chart.chosen.connect(told.append)
    chart.describe()
    assert chart.accessibleDescription() == "Forty squares"
    keys = Qt.Key
    for key in (keys.Key_Right, keys.Key_Right, keys.Key_Down, keys.Key_Left, keys.Key_Up, keys.Key_End):
        qtbot.keyClick(chart, key)
    assert told == [("no. 0",), ("no. 1",), ("no. 5",), ("no. 4",), ("no. 0",)], "the last stands for nothing"
    assert chart.current == 39
    assert chart.accessibleDescription() == "Square 39. and more"
    assert not chart.visibleRegion().intersected(chart.place_of(39).toRect()).isEmpty(), "it is scrolled to"
    qtbot.keyClick(chart, keys.Key_Home)
    with qtbot.waitSignal(chart.opened) as opened:
        qtbot.keyClick(chart, keys.Key_Return)
    assert opened.args == ["no. 0"]


def test_click_selects_an_item_and_empty_space_keeps_the_selection(qtbot: QtBot, chart: Squares) -> None:
    left = Qt.MouseButton.LeftButton
    qtbot.mouseClick(chart, left, pos=QPoint(60, 10))
    assert chart.current == 1
    qtbot.mouseClick(chart, left, pos=QPoint(45, 10))
    assert chart.current == 1
    assert chart.item_at(QPointF(45, 10)) is None
    with qtbot.waitSignal(chart.opened) as opened:
        qtbot.mouseDClick(chart, left, pos=QPoint(110, 10))
    assert opened.args == ["no. 2"]


def test_context_menu_opens_only_on_an_item(qtbot: QtBot, chart: Squares) -> None:
    places: list[QPoint] = []
    chart.menu_wanted.connect(lambda place, _item: places.append(place))

    def ask(reason: QContextMenuEvent.Reason, place: QPoint) -> None:
        QApplication.sendEvent(chart, QContextMenuEvent(reason, place, chart.mapToGlobal(place)))

    by_key, by_mouse = QContextMenuEvent.Reason.Keyboard, QContextMenuEvent.Reason.Mouse
    ask(by_key, QPoint(0, 0))
    ask(by_mouse, QPoint(45, 10))
    assert places == []
    chart.choose(1)
    ask(by_key, QPoint(0, 0))
    ask(by_mouse, QPoint(10, 10))
    assert places == [chart.mapToGlobal(QPoint(70, 20)), chart.mapToGlobal(QPoint(10, 10))]


def test_shared_colors_and_fonts_follow_the_scheme_and_the_font(
    chart: Squares, monkeypatch: pytest.MonkeyPatch
) -> None:
    usual = chart.inks
    assert chart.inks is usual
    monkeypatch.setattr(theme, "_current", [theme.DARK])
    assert chart.inks.scheme is theme.DARK
    font = chart.font()
    font.setPointSizeF(3 * font.pointSizeF())
    chart.setFont(font)
    assert chart.inks.line > 2 * usual.line
