"""Graph panels from the user's point of view: live updates, reading values by mouse and keyboard, saving, and dark
mode.
"""

import csv
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import pytest
from PySide6.QtCore import QEvent, Qt
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QApplication, QToolTip, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import Changes
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.exchange.files.permissions import Privacy
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.exporting.export import save
from hvgui.gui.graphs.exporting.graph_menu import save_and_report
from hvgui.gui.graphs.pages.graph_panel import GraphPanel
from hvgui.gui.graphs.pages.metric_panels import NodePanel, VmPanel, usual_lines
from hvgui.gui.graphs.plotting.plot import ChartStyle, Drawing
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.style.theme import DARK, LIGHT, Theme, palette
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.messages.frames import Frame, Pace
from tests.harness.lazy_imports import needs_lazy_imports
from tests.harness.window.graph_actions import point_into
from tests.harness.window.scripted_session import ScriptedSession, play, sample


@pytest.fixture
def session() -> ScriptedSession:
    return ScriptedSession()


@pytest.fixture
def bridge(qapp: QApplication, session: ScriptedSession) -> Iterator[Bridge]:
    made = Bridge(session)
    history_of(made)
    yield made
    made.stop()
    made.deleteLater()


def shown(qtbot: QtBot, panel: GraphPanel) -> GraphPanel:
    """Show the panel and create its plots."""
    panel.resize(700, 520)
    qtbot.addWidget(panel)
    panel.show()
    charts = [chart for chart in panel.findChildren(Chart) if chart.isVisible()]
    qtbot.waitUntil(lambda: all(chart._plot is not None for chart in charts))
    return panel


def seconds(count: int, begin: int = 0) -> Iterator[Frame]:
    for second in range(begin, begin + count):
        moment = second * NANOSECONDS
        yield Frame(moment, Pace(playing=True), samples=(sample(moment),))


@pytest.mark.slow
@needs_lazy_imports
def test_the_first_window_does_not_wait_for_the_plotter() -> None:
    code = "import hvgui.gui.graphs.pages.metric_panels, hvgui.gui.features.migration.migrate.dialog, sys\n"
    code += "print('pyqtgraph' in sys.modules)"
    told = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert told.stdout.strip() == "False"


def test_nothing_is_drawn_while_hidden(qtbot: QtBot, bridge: Bridge, session: ScriptedSession) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    panel.hide()
    before = panel.findChildren(Chart)[0].drawing
    play(bridge, session, seconds(5))
    assert not panel._timer.isActive()
    assert panel.findChildren(Chart)[0].drawing is before
    panel.show()
    assert panel.findChildren(Chart)[0].drawing is not before


def test_node_memory_shows_free_memory_and_root_reserve(qtbot: QtBot, bridge: Bridge, session: ScriptedSession) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(1)))
    play(bridge, session, seconds(3))
    panel.refresh()
    memory = next(chart for chart in panel.findChildren(Chart) if chart.accessibleName() == "Memory")
    assert memory.legend.figures() == {"Used": "10 GB of 32 GB", "Available": "22 GB", "Reserved for host": "2 GB"}
    assert memory.accessibleDescription() == "Used 10 GB of 32 GB, Available 22 GB, Reserved for host 2 GB"


def test_vm_graph_shows_usage_against_demand(qtbot: QtBot, bridge: Bridge, session: ScriptedSession) -> None:
    panel = shown(qtbot, VmPanel(bridge, VmId(0)))
    play(bridge, session, seconds(3))
    panel.refresh()
    cpu, memory, _, _ = panel.findChildren(Chart)
    assert cpu.accessibleDescription() == "Used 33 %, Demand 38 %"
    assert memory.legend.figures()["Assigned"] == "4 GB"


def test_panel_explains_why_it_is_empty_before_the_clock_starts(qtbot: QtBot, bridge: Bridge) -> None:
    panel = shown(qtbot, VmPanel(bridge, VmId(0)))
    assert panel.status.whole_text() == "No data yet. Press Play to start the simulation."


@pytest.mark.slow
def test_the_span_is_chosen_once_for_all_panels(qtbot: QtBot, bridge: Bridge, session: ScriptedSession) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    play(bridge, session, seconds(100))
    panel.choice.setCurrentIndex(1)
    drawing = panel.findChildren(Chart)[0].drawing
    assert drawing is not None
    assert drawing.end_seconds - drawing.start_seconds == 600.0
    other = shown(qtbot, VmPanel(bridge, VmId(0)))
    assert other.span_seconds == 600.0


def test_a_small_graph_opens_large_and_stays_so_for_the_next_object(qtbot, bridge, session) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(1)))
    play(bridge, session, seconds(3))
    panel.refresh_if_seen()
    cards = panel.charts.cards
    assert [card.title for card in cards.values()] == ["Processor: Used", "Memory: Used", "Network: Sent"]
    assert cards[panel.memory].figure == "10 GB of 32 GB"
    qtbot.keyClick(cards[panel.memory], Qt.Key.Key_Return)
    assert [chart for chart in cards if chart.isVisible()] == [panel.memory]
    assert [card for card in cards.values() if card.isChecked()] == [cards[panel.memory]]
    other = shown(qtbot, VmPanel(bridge, VmId(0)))
    assert other.memory.isVisible()
    assert other.memory.canvas.height() >= 200


def test_a_chart_that_is_left_out_gives_way_to_the_first(qtbot, bridge) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(1)))
    panel.charts.choose(panel.network)
    panel.charts.offer(panel.network, is_offered=False)
    assert panel.cpu.isVisible()
    assert not panel.charts.cards[panel.network].isVisible()


def test_the_time_axis_counts_from_now_as_in_the_dialogs(qtbot, bridge, session) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    play(bridge, session, seconds(100))
    panel.refresh_if_seen()
    labels = [label for _, label in panel.cpu._plot._below._ticks]
    assert (labels[0], labels[-1]) == ("-60 s", "now")


def test_the_pointer_reads_the_values_of_a_moment(qtbot: QtBot, bridge: Bridge, session: ScriptedSession) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    play(bridge, session, seconds(60))
    panel.refresh()
    network = panel.network
    panel.charts.choose(network)
    qtbot.waitUntil(lambda: network.is_open)
    point_into(network, 0.4)
    assert network.axis.pointed_seconds == pytest.approx(24.0)
    assert [reading.style.name for reading in network.readout.readings] == ["Sent", "Received"]
    assert network.accessibleDescription().startswith("At 00:00:")
    QApplication.sendEvent(network.canvas, QEvent(QEvent.Type.Leave))
    assert network.readout.isHidden()


def test_keyboard_reads_values_too(qtbot: QtBot, bridge: Bridge, session: ScriptedSession) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    play(bridge, session, seconds(61))
    panel.refresh_if_seen()
    cpu = panel.findChildren(Chart)[0]
    for _ in range(40):
        qtbot.keyClick(cpu, Qt.Key.Key_Left)
    assert cpu.axis.pointed_seconds == pytest.approx(36.0)
    assert f"24 s ago: Used {cpu.readout.readings[0].text}, " in cpu.accessibleDescription()
    qtbot.keyClick(cpu, Qt.Key.Key_Escape)
    assert cpu.readout.isHidden()


def test_the_colours_follow_the_scheme(
    qtbot: QtBot, bridge: Bridge, session: ScriptedSession, qapp: QApplication
) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    play(bridge, session, seconds(30))
    panel.refresh()
    theme = Theme(qapp)
    try:
        theme.apply("dark")
        qtbot.waitUntil(lambda: corner_of(panel) == DARK.window)
        theme.apply("light")
        qtbot.waitUntil(lambda: corner_of(panel) == LIGHT.base)
    finally:
        qapp.setStyleSheet("")
        qapp.setPalette(palette(LIGHT))
        theme.deleteLater()


def corner_of(panel: GraphPanel) -> str:
    """The background color of the first plot, in its upper right corner, which is still empty."""
    canvas: QWidget = panel.findChildren(Chart)[0]._plot.canvas
    return canvas.grab().toImage().pixelColor(canvas.width() - 3, canvas.height() - 12).name()


@pytest.mark.parametrize("quantity", Quantity)
def test_every_quantity_can_be_saved_as_a_table(qtbot: QtBot, tmp_path: Path, quantity: Quantity) -> None:
    charts = QWidget()
    qtbot.addWidget(charts)
    chart = Chart(ChartStyle("Title", quantity, usual_lines("Cluster")), charts)
    chart.draw(Drawing(((np.array([1.0]), np.array([2.0])),), 0.0, 1.0))
    save(charts, tmp_path / "graph.csv", Privacy.USUAL)
    assert "Title,Cluster,1,2," in (tmp_path / "graph.csv").read_text(encoding="utf-8")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("ending", "begins"), [("png", b"\x89PNG"), ("svg", b"<?xml"), ("csv", b"\xef\xbb\xbfchart,line")]
)
def test_graphs_are_saved_in_the_format_of_the_extension(
    qtbot: QtBot, bridge: Bridge, session: ScriptedSession, tmp_path: Path, ending: str, begins: bytes
) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    play(bridge, session, seconds(30))
    panel.refresh()
    path = tmp_path / f"graphs.{ending}"
    save_and_report(panel.charts, str(path))
    assert path.read_bytes().startswith(begins)
    assert QToolTip.text() == f"The file was saved as {path}."


def test_table_contains_plain_numbers(qtbot: QtBot, bridge: Bridge, session: ScriptedSession, tmp_path: Path) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    play(bridge, session, seconds(3))
    panel.refresh()
    save_and_report(panel.charts, str(tmp_path / "graphs.csv"))
    with (tmp_path / "graphs.csv").open(encoding="utf-8") as file:
        rows = [row for row in csv.DictReader(file) if row["line"] == "Used"]
    assert [(row["time_seconds"], row["value"], row["unit"]) for row in rows][-1] == ("2", "6442450944", "bytes")


def test_saved_vm_graphs_include_disk_operations(
    qtbot: QtBot, bridge: Bridge, session: ScriptedSession, tmp_path: Path
) -> None:
    panel = shown(qtbot, VmPanel(bridge, VmId(0)))
    play(bridge, session, seconds(3))
    panel.refresh()
    save_and_report(panel.charts, str(tmp_path / "graphs.csv"))
    with (tmp_path / "graphs.csv").open(encoding="utf-8-sig") as file:
        units = {(row["chart"], row["unit"]) for row in csv.DictReader(file)}
    assert ("Disks", "operations per second") in units


def test_unwritable_folder_is_reported(qtbot: QtBot, bridge: Bridge, tmp_path: Path) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    missing = tmp_path / "nowhere" / "graphs.csv"
    save_and_report(panel.charts, str(missing))
    question = panel.findChild(QuestionDialog)
    assert question.sentence.text() == f"Can't write {missing}: no such file or directory."
    question.reject()


def test_a_picture_goes_to_the_clipboard(qtbot: QtBot, bridge: Bridge) -> None:
    panel = shown(qtbot, NodePanel(bridge, NodeId(0)))
    menu = panel.export_button.menu()
    menu.aboutToShow.emit()
    menu.actions()[0].trigger()
    assert QGuiApplication.clipboard().pixmap().width() == 2 * panel.charts.width()
    QGuiApplication.clipboard().clear()


def test_deleted_vm_leaves_a_message(qtbot: QtBot, bridge: Bridge, session: ScriptedSession) -> None:
    panel = shown(qtbot, VmPanel(bridge, VmId(0)))
    play(bridge, session, [Frame(NANOSECONDS, Pace(), Changes(removed_vms=(VmId(0),)))])
    panel.refresh()
    assert panel.status.whole_text() == "This VM is no longer in the cluster."


def test_next_page_opens_on_the_chart_that_was_large(qtbot: QtBot, bridge: Bridge) -> None:
    first = NodePanel(bridge, NodeId(0))
    qtbot.addWidget(first)
    first.charts.choose(first.memory)
    second = NodePanel(bridge, NodeId(1))
    qtbot.addWidget(second)
    assert second.memory.isVisibleTo(second)
    assert not second.cpu.isVisibleTo(second)
