"""The chart of a host's memory by VM: each VM keeps its color, and the time axis is at the bottom."""

from __future__ import annotations

import numpy as np
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.units import GIB
from hvgui.gui.graphs.node_memory import MAX_LAYERS, Layer, Stack, StackView


def _stack(*names: str) -> Stack:
    values = np.full(2, float(GIB))
    layers = (Layer("others", values, is_rest=True), *(Layer(name, values) for name in names))
    return Stack(np.array([0.0, 60.0]), layers, 0.0, 60.0, 32.0 * GIB)


def test_vm_keeps_its_color_when_others_change(qtbot: QtBot) -> None:
    view = StackView()
    qtbot.addWidget(view)
    view.show_stack(_stack("A", "B", "C"))
    before = {name: view._color_of(Layer(name, np.empty(0))).name() for name in "ABC"}
    view.show_stack(_stack("C", "D", "A"))
    after = {name: view._color_of(Layer(name, np.empty(0))).name() for name in "ACD"}
    assert (after["A"], after["C"]) == (before["A"], before["C"])
    assert len(set(after.values())) == 3
    many = [f"VM{number}" for number in range(MAX_LAYERS)]
    view.show_stack(_stack(*many))
    assert len({view._color_of(Layer(name, np.empty(0))).name() for name in many}) == MAX_LAYERS
