"""Setting the failover properties of one or several clustered VMs, and their effect when a node fails."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QAbstractItemModel, Qt
from PySide6.QtWidgets import QLabel, QListWidget, QPushButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumModel, QuorumSettings
from hvgui.cluster.records.tasks import Phase
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.gui.model.labels.states import PHASES
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.findings_dialog import FindingsDialog
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.lists import OwnerList
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    main_button,
    press,
    reveal,
    run_command,
    trigger,
    visible_page,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _record() -> ClusterRecord:
    return small_record(vms=tuple(small_vm(number, owner=number % 3) for number in range(3)), nodes=3)


def _open(app: Application, *vms: int) -> FormPage:
    assert app.window.panes is not None
    reveal(app.window.panes, vm_ref(vms[0]))
    app.window.context.refs = tuple(map(vm_ref, vms))
    app.window.registry.refresh()
    run_command(app, "vm.settings#failover")
    return visible_page(app, "vm properties")


def test_the_page_sets_owners_and_policy_of_one_vm(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster, page = cluster_of(app), _open(app, 0)
    headings = [one.text() for one in page.findChildren(QLabel) if one.property("role") == "group"]
    assert headings == ["General", "Failover", "Failback", "Advanced Policies"]
    assert not main_button(page).isEnabled(), "nothing has been changed yet"
    page["preferred owners"].value = (NodeId(1), NodeId(2))
    owners = page["preferred owners"].control
    assert isinstance(owners, OwnerList)
    owners.list.setCurrentRow(2)
    assert owners.down.isEnabled() is False
    qtbot.mouseClick(owners.up, Qt.MouseButton.LeftButton)
    assert owners.nodes() == (NodeId(2), NodeId(1))
    page["priority"].value = Priority.HIGH
    page["usual failures"].value, page["failures"].value = False, 5
    page["failback"].value = Failback.BETWEEN_HOURS
    page["from hour"].value, page["to hour"].value = 22, 4
    page["anti-affinity"].value, page["start delay"].value = "mail, web ,mail", 30.0
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.vms[VmId(0)].priority is Priority.HIGH)
    vm = cluster.vms[VmId(0)]
    assert vm.preferred_owners == (NodeId(2), NodeId(1))
    assert vm.failover == FailoverPolicy(5, 6.0, Failback.BETWEEN_HOURS, 22, 4)
    assert (vm.anti_affinity, vm.start_delay_seconds) == (("mail", "web"), 30.0)
    assert vm.possible_owners is None, "all ticked is every node, those to come as well"


def test_only_changed_fields_apply_to_several_vms(qtbot: QtBot, furnished: Furnish) -> None:
    record = _record()
    vms = (
        replace(record.vms[0], preferred_owners=(NodeId(1),)),
        replace(record.vms[1], preferred_owners=(NodeId(2),), start_delay_seconds=10.0),
        record.vms[2],
    )
    app = furnished(replace(record, vms=vms))
    cluster, page = cluster_of(app), _open(app, 0, 1)
    page["auto start"].value = False
    assert not page["priority"].isEnabled()
    assert "has no effect" in page["priority"].toolTip()
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.vms[VmId(1)].priority is Priority.NO_AUTO_START)
    assert [cluster.vms[VmId(number)].preferred_owners for number in range(2)] == [(NodeId(1),), (NodeId(2),)]
    assert cluster.vms[VmId(1)].start_delay_seconds == 10.0
    assert cluster.vms[VmId(2)].priority is Priority.MEDIUM


def test_owners_that_exclude_the_current_node_are_refused(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    page = _open(app, 0)
    page["possible owners"].value = (NodeId(1), NodeId(2))
    assert not main_button(page).isEnabled()
    assert "is running on NODE1" in answer_text(page)
    page["possible owners"].value = (NodeId(0), NodeId(1), NodeId(2))
    page["failback"].value = Failback.IMMEDIATELY
    assert "no preferred owner" in answer_text(page)
    assert main_button(page).isEnabled(), "a warning does not hinder"


def test_unplaceable_vm_is_shown_as_waiting_in_every_view(qtbot: QtBot, furnished: Furnish) -> None:
    record = _record()
    bound = replace(record.vms[0], possible_owners=(NodeId(0),))
    app = furnished(replace(record, vms=(bound, *record.vms[1:])))
    cluster, panes = cluster_of(app), app.window.panes
    assert panes is not None
    assert app.bridge is not None
    app.bridge.submit(CrashNode(NodeId(0)))
    app.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    trigger(app.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: bool(cluster.vms[VmId(0)].pending))
    reveal(panes, vm_ref(0))
    index = panes.model.index_of_ref(vm_ref(0)).siblingAtColumn(1)
    qtbot.waitUntil(lambda: index.data() == "Pending")
    band = panes.page.status_line
    qtbot.waitUntil(lambda: "is waiting to start" in band.text and "not a possible owner" in band.text)
    # Its node comes back, and it starts by itself.
    app.window.context.refs = (node_ref(0),)
    app.window.registry.refresh()
    trigger(app.window.registry.actions["node.power-on"])
    qtbot.waitUntil(lambda: cluster.vms[VmId(0)].state is VmState.RUNNING)
    qtbot.waitUntil(lambda: index.data() == "Running")


def test_vm_waiting_for_memory_says_so_in_the_task_list(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0, 3000), dynamic_guest(1, 100, startup_mib=2048, owner=1)], 4, 3))
    cluster, panes, bridge = cluster_of(app), app.window.panes, app.bridge
    assert panes is not None
    assert bridge is not None
    bridge.submit(CrashNode(NodeId(2)))
    bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    bridge.session.play()
    qtbot.waitUntil(lambda: cluster.vms[VmId(0)].assigned_bytes == 3600 * MIB)
    bridge.session.set_speed(1.0)
    bridge.submit(CrashNode(NodeId(1)))
    qtbot.waitUntil(lambda: cluster.vms[VmId(1)].state is VmState.CRITICAL)
    bridge.session.set_speed(3.0)
    shown = PHASES[Phase.WAITING_FOR_MEMORY]
    qtbot.waitUntil(lambda: shown in _cells(panes.task_model))
    bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    qtbot.waitUntil(lambda: cluster.vms[VmId(1)].state is VmState.RUNNING)
    assert cluster.vms[VmId(1)].owner == NodeId(0)
    assert any("of memory from other virtual machines on NODE1" in event.message for event in panes.events.model.events)


def _cells(model: QAbstractItemModel) -> list[str]:
    rows, columns = range(model.rowCount()), range(model.columnCount())
    return [str(model.index(row, column).data()) for row in rows for column in columns]


def test_an_inventory_brings_quorum_and_failover_into_the_window(
    qtbot: QtBot, furnished: Furnish, tmp_path: Path
) -> None:
    """A trainer hands out a cluster as an inventory.

    It opens with the same quorum model, policies and heartbeats, and invalid values are listed as findings.
    """
    record = replace(
        _record(),
        quorum=QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share="\\\\fs\\witness"),
        heartbeat=HeartbeatSettings(500, 7),
    )
    first = replace(record.vms[0], anti_affinity=("mail",), failover=FailoverPolicy(2, 8.0, Failback.IMMEDIATELY))
    value = inventory_of(replace(record, vms=(first, *record.vms[1:])))
    value["groups"][1]["FailoverPeriod"] = -4  # type: ignore[index, call-overload]  # a list of tables
    (tmp_path / "handed-out.json").write_text(json.dumps(value), encoding="utf-8")
    app = furnished(_record())
    before = app.bridge
    app.window.services.open_path(str(tmp_path / "handed-out.json"))
    qtbot.waitUntil(lambda: app.bridge is not None and app.bridge is not before)
    cluster = cluster_of(app)
    assert cluster.quorum.model is QuorumModel.NODE_AND_SHARE
    assert cluster.heartbeat == HeartbeatSettings(500, 7)
    qtbot.waitUntil(lambda: app.window.findChild(QPushButton, "import notes") is not None)
    app.window.findChild(QPushButton, "import notes").click()
    findings = app.window.findChild(FindingsDialog)
    assert isinstance(findings, FindingsDialog)
    listed = findings.findChild(QListWidget)
    assert listed is not None
    said = [listed.item(row).text() for row in range(listed.count())]
    assert any("FailoverPeriod is -4 hours" in one for one in said)
    findings.reject()
    page = _open(app, 0)
    assert page["anti-affinity"].value == "mail"
    assert (page["failures"].value, page["usual failures"].value) == (2, False)
    assert page["failback"].value is Failback.IMMEDIATELY
