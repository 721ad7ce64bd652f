"""What a user does to a graph with the mouse, and what every graph has to answer."""

import csv
import io

from PySide6.QtCore import QEvent, QPoint, QPointF, Qt
from PySide6.QtGui import QAction, QContextMenuEvent, QGuiApplication, QMouseEvent, QWheelEvent
from PySide6.QtTest import QTest
from PySide6.QtWidgets import QApplication, QMenu, QWidget

from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.graph import Graph, graphs_in
from hvgui.gui.style.plain_text import without_mnemonic

NO_KEY = Qt.KeyboardModifier.NoModifier
CONTROL = Qt.KeyboardModifier.ControlModifier
SHIFT = Qt.KeyboardModifier.ShiftModifier
_LEFT = Qt.MouseButton.LeftButton
_NONE = Qt.MouseButton.NoButton


def _place(chart: Chart, share: float) -> tuple[QPointF, QPointF]:
    point = QPointF(chart.canvas.width() * share, chart.canvas.height() / 2)
    return point, chart.canvas.mapToGlobal(point)


def point_into(chart: Chart, share: float) -> None:
    """Move the pointer over a plot, to this share of its width."""
    QApplication.sendEvent(
        chart.canvas, QMouseEvent(QEvent.Type.MouseMove, *_place(chart, share), _NONE, _NONE, NO_KEY)
    )


def leave(chart: Chart) -> None:
    """Move the pointer out of a plot."""
    QApplication.sendEvent(chart.canvas, QEvent(QEvent.Type.Leave))


def drag(chart: Chart, first_share: float, last_share: float, keys: Qt.KeyboardModifier = NO_KEY) -> None:
    """Drag across a plot, between two shares of its width."""
    for kind, share, button, held in (
        (QEvent.Type.MouseButtonPress, first_share, _LEFT, _LEFT),
        (QEvent.Type.MouseMove, last_share, _NONE, _LEFT),
        (QEvent.Type.MouseButtonRelease, last_share, _LEFT, _NONE),
    ):
        QApplication.sendEvent(chart.canvas, QMouseEvent(kind, *_place(chart, share), button, held, keys))


def turn_wheel(chart: Chart, share: float, angle: QPoint, keys: Qt.KeyboardModifier = NO_KEY) -> bool:
    """Turn the wheel over a plot. Return False if the chart has left that to its page."""
    phase = Qt.ScrollPhase.NoScrollPhase
    event = QWheelEvent(*_place(chart, share), QPoint(), angle, _NONE, keys, phase, False)
    QApplication.sendEvent(chart.canvas, event)
    return event.isAccepted()


def open_menu(widget: QWidget) -> dict[str, QAction]:
    """Right-click a graph or a button at its lower right corner, and return the entries by their labels."""
    target = widget.canvas if isinstance(widget, Chart) else widget
    point = target.rect().bottomRight() - QPoint(1, 1)
    QApplication.sendEvent(target, QContextMenuEvent(QContextMenuEvent.Reason.Mouse, point, target.mapToGlobal(point)))
    menu = QApplication.activePopupWidget()
    assert isinstance(menu, QMenu), f"{widget.accessibleName()} has no menu"
    menu.close()
    return {without_mnemonic(entry.text()).partition("\t")[0]: entry for entry in menu.actions() if entry.text()}


def copied_rows(graph: Graph) -> list[dict[str, str]]:
    """Copy the values of a graph, and return them as a spreadsheet would read them."""
    open_menu(graph)["Copy values"].trigger()
    rows = list(csv.DictReader(io.StringIO(QGuiApplication.clipboard().text()), delimiter="\t"))
    QGuiApplication.clipboard().clear()
    return rows


def check_graphs(holder: QWidget) -> list[Graph]:
    """Find the graphs that a page or a dialog shows, hold each to what every graph can do, and return them."""
    QApplication.processEvents()
    graphs = [graph for graph in graphs_in(holder) if graph.isVisible() and graph.isEnabled()]
    graphs = [graph for graph in graphs if not isinstance(graph, Chart) or graph.is_open]
    for graph in graphs:
        _check_graph(graph)
    return graphs


def _check_graph(graph: Graph) -> None:
    name = graph.accessibleName()
    assert graph.focusPolicy() & Qt.FocusPolicy.TabFocus, name
    entries = open_menu(graph)
    assert list(entries)[:3] == ["Copy picture", "Copy values", "Save as..."], name
    entries["Copy picture"].trigger()
    assert QGuiApplication.clipboard().pixmap().width() >= graph.width(), name
    QGuiApplication.clipboard().clear()
    table = graph.table()
    assert {len(row) for row in table.rows} <= {len(table.headings)}, name
    assert entries["Copy values"].isEnabled() is bool(table.rows), name
    if table.rows:
        assert len(copied_rows(graph)) == len(table.rows), name
    if isinstance(graph, Chart) and graph.drawing is not None:
        _check_chart(graph)


def _check_chart(chart: Chart) -> None:
    name = chart.accessibleName()
    whole = chart.shown_span
    others = [other for other in chart.window().findChildren(Chart) if other.isVisible() and other.shown_span == whole]
    size = chart.window().minimumSizeHint()
    point_into(chart, 0.5)
    assert all(other.readout is not None and other.readout.isVisible() for other in others), name
    leave(chart)
    drag(chart, 0.25, 0.75)
    leave(chart)
    zoom = chart.shown_span
    assert whole[0] < zoom[0] < zoom[1] < whole[1], name
    assert {other.shown_span for other in others} == {zoom}, f"{name} needs share_time_axis"
    assert chart.window().minimumSizeHint().height() <= size.height(), name
    (note,) = (other.zoom_note for other in others if other.zoom_note is not None and other.zoom_note.isVisible())
    QTest.mouseClick(note.link, _LEFT)
    assert {other.shown_span for other in others} == {whole}, name
