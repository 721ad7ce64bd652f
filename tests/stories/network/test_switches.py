"""Virtual switches in the window: creating one, its VMs and nodes, renaming it, and removing it."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import NetworkRole, SwitchKind, VirtualSwitch
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.model.objects import Kind, Ref, node_ref, switch_ref, vm_ref
from hvgui.gui.model.tree_text import cell_text
from hvgui.gui.shell.application import Application
from tests.harness.engine.engine_world import CLIENTS, MIGRATION, NODE1, NODE2, VM, guest, lab_record
from tests.harness.window.user_actions import cluster_of, main_button, press, trigger, visible_page

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _record() -> ClusterRecord:
    """The second network is for cluster traffic only, and has no switch."""
    record = lab_record(guest(), guest(1, owner=1))
    first, second = record.networks
    return replace(record, networks=(first, replace(second, role=NetworkRole.CLUSTER_ONLY)))


def _command(app: Application, ref: Ref, command: str) -> None:
    app.window.context.refs = (ref,)
    app.window.registry.refresh()
    trigger(app.window.registry.actions[command])


def _rows(app: Application, ref: Ref, table: int = 0) -> list[Ref]:
    """The rows of a table on an object's page."""
    view = app.window.context.cluster_view
    assert view is not None
    return list(PAGES[ref.kind].tables[table][1](ref, view))


def test_switch_is_created_for_the_selected_node_and_gets_a_vm(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster = cluster_of(app)
    _command(app, node_ref(NODE1), "switch.new")
    page = visible_page(app, "new switch")
    page["switch name"].value = "Lab"
    assert page["switch type"].value is SwitchKind.PRIVATE
    press(qtbot, page)
    qtbot.waitUntil(lambda: "Lab" in cluster.switches)
    assert cluster.switches["Lab"] == VirtualSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE1,))
    lab, view = switch_ref("Lab"), app.window.context.cluster_view
    assert view is not None
    assert _rows(app, Ref(Kind.SWITCHES)) == [switch_ref("Clients"), lab]
    assert (cell_text(view, lab, 0), cell_text(view, lab, 1)) == ("Lab", "On 1 of 2 nodes")
    assert cell_text(view, switch_ref("Clients"), 1) == "External"

    _command(app, lab, "switch.connect")
    page = visible_page(app, "connect vms")
    assert not main_button(page).isEnabled()
    page["adapters to connect"].value = ((VM, 0), (guest(1).id, 0))
    assert page["adapters to connect"].value == ((VM, 0),), "the node of the other has no such switch"
    page["adapter vlan"].value = 20
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.vms[VM].adapters[0].vlan == 20)
    assert _rows(app, lab) == [vm_ref(VM)]
    assert _rows(app, lab, 1) == [node_ref(NODE1)]


def test_switch_is_renamed_and_removed_from_a_node(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(lab_record(guest()))
    cluster = cluster_of(app)
    _command(app, switch_ref("Clients"), "switch.settings")
    page = visible_page(app, "switch settings")
    assert not main_button(page).isEnabled()
    page["switch nodes"].value = (NODE2,)
    assert not main_button(page).isEnabled(), "VM00 runs on the other"
    page["switch nodes"].value = (NODE1,)
    page["switch name"].value = "VMs"
    press(qtbot, page)
    wanted = VirtualSwitch("VMs", network=CLIENTS, nodes=(NODE1,))
    qtbot.waitUntil(lambda: cluster.switches.get("VMs") == wanted)
    assert cluster.vms[VM].adapters[0].switch == "VMs"


def test_switch_without_vms_is_deleted(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(lab_record(guest()))
    cluster = cluster_of(app)
    registry = app.window.registry
    for name, is_free in (("Clients", False), ("Migration", True)):
        app.window.context.refs = (switch_ref(name),)
        registry.refresh()
        qtbot.waitUntil(lambda free=is_free: registry.actions["switch.delete"].isEnabled() is free)
    trigger(registry.actions["switch.delete"])
    confirm = app.window.findChild(QDialog, "confirm")
    assert isinstance(confirm, QDialog)
    press(qtbot, confirm, "confirm go")
    gone = VirtualSwitch("Migration", network=MIGRATION, nodes=())
    qtbot.waitUntil(lambda: cluster.switches.get("Migration") == gone)
    assert _rows(app, Ref(Kind.SWITCHES)) == [switch_ref("Clients")]
