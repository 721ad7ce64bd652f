"""Helpers for the stories of jobs: the right-click, and assertions about their graphs."""

import numpy as np
from PySide6.QtCore import QPoint, QRect, Qt
from PySide6.QtGui import QContextMenuEvent
from PySide6.QtWidgets import QApplication, QMenu, QPushButton

from hvgui.gui.graphs.live_chart import MAIN_PLOT_HEIGHT
from hvgui.gui.jobs.graphs.graph import JobGraph
from hvgui.gui.shell.panes.tree_view import Tree
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.widgets.graph_dialog import SIZE
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.user_actions import select_object


def right_click(qtbot, app, ref, *entries):
    """Right-click an object in the tree of a 1280x800 window, and click an entry of its menu, or one in a submenu."""
    app.window.resize(1280, 772)
    select_object(app, ref)
    tree = app.window.findChild(Tree)
    tree.scrollTo(tree.currentIndex())
    place = tree.visualRect(tree.currentIndex()).center()
    event = QContextMenuEvent(QContextMenuEvent.Reason.Mouse, place, tree.viewport().mapToGlobal(place))
    QApplication.sendEvent(tree.viewport(), event)
    (menu,) = (one for one in app.window.findChildren(QMenu) if one.isVisible())
    *submenus, entry = entries
    for title in submenus:
        _click_entry(qtbot, menu, title)
        qtbot.keyClick(menu, Qt.Key.Key_Right)  # A click would open it after a delay.
        menu = QApplication.activePopupWidget()
    _click_entry(qtbot, menu, entry)


def _click_entry(qtbot, menu, entry):
    actions = [one for one in menu.actions() if without_mnemonic(one.text()).partition("\t")[0] == entry]
    assert len(actions) == 1, [one.text() for one in menu.actions()]
    assert actions[0].isEnabled(), actions[0].toolTip()
    qtbot.mouseClick(menu, Qt.MouseButton.LeftButton, pos=menu.actionGeometry(actions[0]).center())


def chart_of(dialog, view=""):
    """Return the large graph of a job, after a click on one of its views."""
    dialog.pictures.show_live_graph()
    graph = dialog.findChild(JobGraph)
    dialog.redraw()
    if view in graph.buttons:
        graph.buttons[view].click()
    elif view:
        graph.select_view(view)  # It's the only one so far.
        assert graph.view.name == view
    return graph.chart


def _lanes_of(chart):
    """Return the areas with lines or bars, from the top. A stage can have rows in place of its chart, and two lanes."""
    stage = chart.parentWidget().parentWidget()
    if not isinstance(stage, JobGraph):
        return [chart.canvas]
    upper = stage.rows if stage.rows.isVisible() else chart.canvas
    return [upper, stage.lower_chart.canvas] if stage.lower_chart.isVisible() else [upper]


def _plot_height(chart):
    """Two lanes with one time axis count as one, from the top of the upper one."""
    lanes = _lanes_of(chart)
    return lanes[-1].mapToGlobal(QPoint()).y() + lanes[-1].height() - lanes[0].mapToGlobal(QPoint()).y()


def assert_in_view(qtbot, dialog, chart, min_height=MAIN_PLOT_HEIGHT):
    """In a dialog of 960x648, the plot is wholly visible and high enough, and no text is cut off."""
    dialog.resize(SIZE)  # The screen of the tests is narrower than that.
    qtbot.waitUntil(lambda: all(lane is not None and lane.isVisible() for lane in _lanes_of(chart)))
    QApplication.processEvents()
    qtbot.waitUntil(lambda: _plot_height(chart) >= min_height)  # Wrapped text settles in several turns.
    assert dialog.size() == SIZE
    for lane in _lanes_of(chart):
        assert dialog.rect().contains(QRect(lane.mapTo(dialog, QPoint()), lane.size()))
        assert lane.visibleRegion().boundingRect() == lane.rect()
    assert cut_texts(dialog) == [], cut_texts(dialog)


def assert_moves(qtbot, chart):
    """While the clock runs, the solid lines get new points, and the plot looks different."""

    def newest_seconds():
        return max((one.measured[0][-1] for one in chart.curves if len(one.measured[0])), default=-np.inf)

    seconds, picture = newest_seconds(), chart.canvas.grab().toImage()
    qtbot.waitUntil(lambda: bool(newest_seconds() > seconds))
    qtbot.waitUntil(lambda: chart.canvas.grab().toImage() != picture)


def blue_buttons(dialog):
    """Return the texts of the buttons in the bottom row that are drawn as the main one."""
    buttons = dialog.buttons.findChildren(QPushButton)
    return [without_mnemonic(button.text()) for button in buttons if button.isVisible() and button.isDefault()]


def assert_working(qtbot, dialog):
    """While its task runs, each dialog has the same buttons, and says so if the clock is paused."""
    pause(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.buttons.reason.text() == "The clock is paused.")
    assert dialog.buttons.cancel.text() == "Run in &background"
    assert blue_buttons(dialog) == ["Run in background"]


def pause(qtbot, dialog):
    """Stop the clock and draw what has arrived, so that the graph can be compared with `bridge.latest`."""
    dialog.bridge.session.pause()
    qtbot.waitUntil(lambda: not dialog.bridge.pace.playing)
    dialog.redraw()


def last_value(chart, name):
    """Return the last value of a solid line."""
    return float(chart.curve(name).measured[1][-1])
