"""What screen readers announce for custom-painted widgets and for values."""

import pytest
from PySide6.QtGui import QAccessible
from PySide6.QtWidgets import QLabel, QLineEdit, QWidget
from pytestqt.qtbot import QtBot

from hvgui.gui.graphs.chart import Chart
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.widgets.forms.quantity_field import MEMORY, QuantityField

pytestmark = pytest.mark.slow


def _announced(widget: QWidget) -> tuple[QAccessible.Role, str, str]:
    interface = QAccessible.queryAccessibleInterface(widget)
    texts = (interface.text(QAccessible.Text.Name), interface.text(QAccessible.Text.Description))
    return (interface.role(), *texts)


def test_timeline_exposes_its_name_and_position(window: MainWindow) -> None:
    strip = window.time_row.strip
    assert strip is not None
    role, name, words = _announced(strip)
    assert (role, name) == (QAccessible.Role.Slider, "Timeline")
    assert "You are in the present" in words


def test_graphs_say_what_they_show(qtbot: QtBot, window: MainWindow) -> None:
    panes = window.panes
    assert panes is not None
    window.resize(1600, 1000)
    panes.reveal(vm_ref(0))
    panes.details.open_tab("graphs")
    qtbot.waitUntil(lambda: bool(panes.details.findChildren(Chart)))
    for chart in panes.details.findChildren(Chart):
        role, name, words = _announced(chart)
        assert role is QAccessible.Role.Chart
        assert name
        assert words


def test_the_summary_exposes_its_values(window: MainWindow) -> None:
    panes = window.panes
    assert panes is not None
    panes.reveal(vm_ref(0))
    vm = panes.cluster_view.cluster.vms[panes.details.ref.vm]
    heard = {_announced(label)[1] for label in panes.details.findChildren(QLabel)}
    assert "1 virtual processor" in heard
    panes.details.open_tab("properties")
    heard = {_announced(label)[1] for label in panes.details.findChildren(QLabel)}
    assert f"Virtual processors: {vm.vcpus}" in heard
    assert f"Owner node: {panes.cluster_view.cluster.nodes[vm.owner].name}" in heard


def test_field_is_described_by_its_placeholder_only_while_that_is_shown(window: MainWindow) -> None:
    plain = QLineEdit(window)
    size = QuantityField(MEMORY, window)
    for field in (plain, size):
        field.setPlaceholderText("unchanged")
        field.ensurePolished()
        field.setText("8 GB")
        assert "unchanged" not in _announced(field)[2]
        field.clear()
        assert _announced(field)[2] == "unchanged"
    assert _announced(QuantityField(MEMORY, window, 2**33))[2] == "A number without a unit means GB."
