"""Memory and processors in the window: changing demand, dragging limits, a host's chart, removing SLAT, and installing
drivers.
"""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QDialog, QTreeWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import Guest
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.graphs.pages.node_memory import HostMemoryPanel
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.window.user_actions import (
    is_accepted,
    label_text,
    main_button,
    open_settings,
    press,
    press_main,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _bridge(app: Application) -> Bridge:
    assert app.bridge is not None
    return app.bridge


def test_settings_lead_to_the_only_form_for_memory(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0, 9000)]))
    page = open_settings(app, "memory", vm_ref(0))
    assert "Raise the maximum to 11 GB" in label_text(page, "memory shortage")
    assert page.fields == ()
    assert "Buffer: 20 %" in label_text(page, "memory values")
    press(qtbot, page, "vm.memory")
    dialog = visible_widget(app, DynamicMemoryDialog)
    dialog.form.buffer.value, dialog.form.weight.value = 50, 1234
    qtbot.waitUntil(lambda: is_accepted(dialog))
    press_main(dialog)
    qtbot.waitUntil(lambda: "Buffer: 50 %" in label_text(page, "memory values"))
    assert "Weight: 1,234" in label_text(page, "memory values")


def test_release_without_dynamic_memory_sets_the_size_in_settings(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(replace(memory_record([small_vm(0, state=VmState.OFF)]), profile=PROFILES["2008 R2"]))
    page = open_settings(app, "memory", vm_ref(0))
    page["startup"].value = 3 * GIB
    press(qtbot, page)
    qtbot.waitUntil(lambda: _bridge(app).cluster.vms[VmId(0)].memory.settings.startup_bytes == 3 * GIB)


def test_without_components_nothing_moves_and_the_reason_is_shown(qtbot: QtBot, furnished: Furnish) -> None:
    linux = replace(dynamic_guest(0, 3000), guest=Guest("Linux (Debian 6)", integration_components=False))
    app = furnished(memory_record([linux]))
    select_object(app, vm_ref(0))
    run_command(app, "vm.memory")
    dialog = visible_widget(app, DynamicMemoryDialog)
    qtbot.waitUntil(lambda: "integration services" in dialog.answer.text)
    dialog.close()
    bridge = _bridge(app)
    assert not app.window.registry.actions["vm.shut-down"].isEnabled()
    run_command(app, "vm.settings#integration")
    page = visible_page(app, "vm integration services")
    page["install services"].value = True
    press(qtbot, page)
    qtbot.waitUntil(lambda: bridge.cluster.vms[VmId(0)].guest.components_at_restart)
    select_object(app, vm_ref(0))
    run_command(app, "vm.reset")
    confirm = app.window.findChild(QDialog, "confirm")
    assert isinstance(confirm, QDialog)
    press(qtbot, confirm, "confirm go")
    qtbot.waitUntil(lambda: bridge.cluster.vms[VmId(0)].guest.integration_components)
    bridge.session.set_speed(10.0)
    bridge.session.play()
    qtbot.waitUntil(lambda: bridge.cluster.vms[VmId(0)].assigned_bytes == 3600 * MIB)


def test_host_shows_a_stack_of_its_vms_and_how_many_more_fit(qtbot: QtBot, furnished: Furnish) -> None:
    vms = [dynamic_guest(number, 500 + 100 * number) for number in range(12)]
    app = furnished(memory_record(vms, gigabytes=16))
    bridge = _bridge(app)
    bridge.session.set_speed(60.0)
    bridge.session.play()
    select_object(app, node_ref(0))
    panes = app.window.panes
    assert panes is not None
    tabs = panes.details.tabs
    names = [tabs.tabText(number) for number in range(tabs.count())]
    tabs.setCurrentIndex(names.index("Memory"))
    qtbot.waitUntil(lambda: bool(panes.details.findChildren(HostMemoryPanel)))
    panel = panes.details.findChildren(HostMemoryPanel)[0]
    qtbot.waitUntil(lambda: any(len(curve.measured[0]) > 5 for curve in panel.stack.curves))
    curves = panel.stack.curves
    assert ["other VMs" in curve.name for curve in curves] == [False] * 8 + [True]
    total = sum(float(curve.measured[1][-1]) for curve in curves)
    assert total == pytest.approx(sum(vm.assigned_bytes for vm in bridge.cluster.vms.values()), rel=0.02)
    assert panel.answer.outcome.text().startswith("Memory is overcommitted")
    assert "600 % needed at the VMs' maximum" in panel.answer.words.accessibleName()
    drawn = panel.claims.node
    assert [(claim.name, claim.hue) for claim in drawn.claims] == [(curve.name, curve.hue) for curve in curves]
    assert (drawn.maximum_bytes, drawn.excess_bytes) == (96 * 1024 * MIB, 80 * 1024 * MIB)
    widest = max(spot.rect.right() for spot in panel.claims.spots())
    assert panel.claims.x_of(drawn.capacity_bytes) < widest == pytest.approx(panel.claims.x_of(drawn.maximum_bytes))
    assert widest < panel.claims.width()
    assert "Dynamic Memory" in panel.counter.text()
    assert "reserved for the host" in panel.answer.words.accessibleName()
    assert not panes.page.status_line.isVisible()


def test_processor_reserves_and_compatibility_are_set(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([small_vm(0), small_vm(1, state=VmState.OFF)]))
    select_object(app, vm_ref(0))
    run_command(app, "vm.settings#processor")
    dialog = visible_page(app, "vm processors")
    assert "Shut it down first" in dialog["compatibility"].toolTip()
    assert "logical processors: " in label_text(dialog, "ratio")
    dialog["weight"].value = 300
    dialog["reserve"].value = 50
    dialog["limit"].value = 40
    assert not main_button(dialog).isEnabled()
    dialog["limit"].value = 90
    press(qtbot, dialog)
    vms = _bridge(app).cluster.vms
    qtbot.waitUntil(lambda: vms[VmId(0)].scheduling.weight == 300)
    select_object(app, vm_ref(1))
    run_command(app, "vm.settings#processor")
    dialog = visible_page(app, "vm processors")
    dialog["compatibility"].value = True
    assert "ssse3, sse4.1, sse4.2, popcnt" in label_text(dialog, "hidden")
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: vms[VmId(1)].processor_compatibility)


def test_a_node_gets_processors_without_slat(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(replace(memory_record([small_vm(0)]), profile=PROFILES["2008 R2 SP1"]))
    bridge = _bridge(app)
    select_object(app, node_ref(0))
    run_command(app, "node.settings#processors")
    dialog = visible_page(app, "node processors")
    assert not main_button(dialog).isEnabled(), "a VM runs there"
    dialog.window().close()
    select_object(app, node_ref(1))
    run_command(app, "node.settings#processors")
    dialog = visible_page(app, "node processors")
    models = dialog.findChild(QTreeWidget, "processor models")
    assert models is not None
    found = models.findItems("Intel Xeon E5440", Qt.MatchFlag.MatchExactly)
    models.setCurrentItem(found[0])
    assert "about 10 % of processor time and 1 MB per VM" in label_text(dialog, "cost")
    dialog["sockets"].value = 3
    models.setCurrentItem(models.topLevelItem(models.indexOfTopLevelItem(found[0]) + 1))
    assert dialog["sockets"].value == 3, "what was entered stays"
    models.setCurrentItem(found[0])
    assert not dialog["uses slat"].isEnabled()
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: not bridge.cluster.nodes[NodeId(1)].processor.slat)
    assert "sse4.2, popcnt" in _refusal(app)


def test_node_with_a_processor_outside_the_catalog_gets_more_of_it(qtbot: QtBot, furnished: Furnish) -> None:
    record = memory_record([small_vm(0)])
    own = replace(record.nodes[1].processor, model="Hygon C86 7285", vendor="HygonGenuine", sockets=1, slat=False)
    app = furnished(replace(record, nodes=(record.nodes[0], replace(record.nodes[1], processor=own))))
    select_object(app, node_ref(1))
    run_command(app, "node.settings")
    visible_widget(app, QDialog).close()
    run_command(app, "node.settings#processors")
    dialog = visible_page(app, "node processors")
    row = dialog.findChild(QTreeWidget, "processor models").currentItem()
    assert (row.text(0), row.text(1)) == ("Hygon C86 7285", "Installed")
    dialog["sockets"].value, dialog["uses slat"].value = 2, True
    press(qtbot, dialog)
    nodes = _bridge(app).cluster.nodes
    qtbot.waitUntil(lambda: nodes[NodeId(1)].processor == replace(own, sockets=2, slat=True))


def _refusal(app: Application) -> str:
    cluster = _bridge(app).cluster
    vm = replace(cluster.vms[VmId(0)], seen_features=cluster.nodes[NodeId(0)].processor.features)
    cluster = cluster.fork()
    cluster.put(vm)
    return " ".join(str(problem) for problem in LiveMigrate(VmId(0), NodeId(1)).check(cluster))
