"""Finds the graphs of all pages, and holds each to what every graph can do. `test_every_dialog` does so in dialogs."""

import pytest

from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.graphs.painted.painted_graph import PaintedGraph
from tests.harness.window.every_dialog import every_object
from tests.harness.window.graph_actions import check_graphs
from tests.harness.window.user_actions import cluster_of, select_object

pytestmark = pytest.mark.slow

SAMPLE = "todays-business"


def test_graphs_of_every_page_can_be_read_zoomed_and_copied(qtbot, app) -> None:
    app.window.resize(1900, 1000)  # A Summary only has its graphs in a large window.
    later_ns = app.bridge.time_ns + nanoseconds(20)
    app.bridge.skip_to(later_ns)
    qtbot.waitUntil(lambda: app.bridge.time_ns >= later_ns)
    details = app.window.panes.details
    kinds = set()
    for ref in {ref.kind: ref for ref in every_object(cluster_of(app)) if ref.kind in PAGES}.values():
        select_object(app, ref)
        for index in range(details.tabs.count()):
            details.tabs.setCurrentIndex(index)
            qtbot.wait_for_answers()
            kinds.update(map(type, check_graphs(details)))
    assert Chart in kinds
    assert sum(issubclass(kind, PaintedGraph) for kind in kinds) >= 3
