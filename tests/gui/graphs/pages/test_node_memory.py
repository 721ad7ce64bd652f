"""The chart of a host's memory by VM: each VM keeps its color, and leaves the legend with the node."""

import numpy as np
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.units import GIB
from hvgui.gui.graphs.pages.node_memory import MAX_LAYERS, Layer, Stack, StackChart


def _stack(*names: str, last_bytes: float = GIB) -> Stack:
    others = Layer("others", np.full(2, float(GIB)), is_rest=True)
    layers = (others, *(Layer(name, np.array([GIB, last_bytes])) for name in names))
    return Stack(np.array([0.0, 60.0]), layers, 0.0, 60.0, 32.0 * GIB)


def _hues(chart: StackChart, *names: str) -> dict[str, int | None]:
    chart.show_stack(_stack(*names))
    return {curve.name: curve.hue for curve in chart.curves}


def test_vm_keeps_its_color_when_others_change(qtbot: QtBot) -> None:
    chart = StackChart()
    qtbot.addWidget(chart)
    before = _hues(chart, "A", "B", "C")
    after = _hues(chart, "C", "D", "A")
    assert (after["A"], after["C"]) == (before["A"], before["C"])
    assert len(set(after.values())) == 4
    many = [f"VM{number}" for number in range(MAX_LAYERS)]
    assert len(set(_hues(chart, *many).values())) == MAX_LAYERS + 1


def test_vm_that_has_left_is_only_named_at_earlier_moments(qtbot: QtBot) -> None:
    chart = StackChart()
    qtbot.addWidget(chart)
    chart.show_stack(_stack("A", last_bytes=0.0))
    assert chart.legend.figures() == {"others": "1 GB"}
    chart.read_at(0.0)
    assert "A 1 GB" in chart.accessibleDescription()


def test_legend_grows_with_its_font(qtbot: QtBot) -> None:
    chart = StackChart()
    qtbot.addWidget(chart)
    chart.show_stack(_stack("A"))
    usual_height = chart.legend.height()
    font = chart.legend.font()
    font.setPointSizeF(3 * font.pointSizeF())
    chart.legend.setFont(font)
    assert chart.legend.height() > 2 * usual_height
