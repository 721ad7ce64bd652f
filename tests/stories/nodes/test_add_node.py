"""A server is added in the window, becomes a node and receives a VM. Then all of it is undone."""

from collections.abc import Callable

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.membership import AddNode, EvictNode
from hvgui.requests.nodes.servers import NewServer, RemoveServer
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION, small_record, small_vm
from tests.harness.engine.pool_labs import pool_record
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.user_actions import (
    is_accepted,
    label_text,
    press,
    reveal,
    run_command,
    select_object,
    trigger,
    visible_widget,
)

pytestmark = pytest.mark.slow

NEW = NodeId(2)
Furnish = Callable[[ClusterRecord], Application]


def _open_lab(furnished: Furnish, record: ClusterRecord | None = None) -> tuple[Application, Callable[[], Cluster]]:
    record = record or small_record(vms=tuple(small_vm(number, owner=number % 2) for number in range(3)))
    domain = "lab.example"
    nodes = tuple(replace(node, domain=domain) for node in record.nodes)
    app = furnished(replace(record, domain=domain, nodes=nodes, profile=PROFILES["2012 R2"]))
    assert app.bridge is not None
    assert app.window.panes is not None
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    bridge = app.bridge
    return app, lambda: bridge.cluster


def _open(app: Application) -> RequestDialog:
    trigger(app.window.registry.actions["cluster.add-node"])
    return visible_widget(app, RequestDialog)


def _details(dialog: RequestDialog, link: str) -> tuple[str, ...]:
    return next(detail.lines for detail in dialog.brief().details if detail.link == link)


def _type(qtbot: QtBot, field: QWidget, text: str) -> None:
    qtbot.keyClick(field, Qt.Key.Key_A, Qt.KeyboardModifier.ControlModifier)
    qtbot.keyClicks(field, text)


def _blocked(dialog: RequestDialog, says: str) -> bool:
    assert not dialog.buttons.main.isEnabled()
    return says in dialog.brief().text


def _play(app: Application) -> None:
    assert app.bridge is not None
    app.bridge.session.set_speed(AS_FAST_AS_POSSIBLE)
    app.bridge.session.play()


def _pause(qtbot: QtBot, app: Application) -> None:
    trigger(app.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: app.bridge is not None and not app.bridge.pace.playing)


def test_new_server_becomes_a_node_hosts_a_vm_and_is_undone(qtbot: QtBot, furnished: Furnish) -> None:
    app, cluster = _open_lab(furnished)
    bridge, panes = app.bridge, app.window.panes
    assert bridge is not None
    assert panes is not None
    _play(app)
    qtbot.waitUntil(lambda: history_of(bridge).now_seconds > 60.0)
    _pause(qtbot, app)
    came_at = history_of(bridge).now_seconds
    dialog = _open(app)
    form, server = dialog.form, dialog.form.new_server
    assert not form.servers.isVisible()
    assert server["server name"].value == "NODE3"
    assert not dialog.buttons.main.isEnabled()
    assert dialog.buttons.reason.text() == "Wait for the validation."
    for name, says in (
        ("node2", "A server named NODE2 already exists"),
        ("A" * 16, "isn't a valid computer name"),
        ("12", "only of digits"),
    ):
        _type(qtbot, server["server name"].control, name)
        assert _blocked(dialog, says)
    _type(qtbot, server["server name"].control, "BIGBOX")
    _type(qtbot, server["server memory"].control, "lots")
    assert _blocked(dialog, "'lots' isn't a size")
    server["processor"].value = "xeon-e5-2650"
    server["sockets"].value = 1
    _type(qtbot, server["server memory"].control, "96 GB")
    assert "16 logical processors" in label_text(server, "server in words")
    server.networks[MIGRATION][1].value = 1.25e9
    qtbot.waitUntil(lambda: form.report is not None)
    assert form.report.nodes == ("NODE1", "NODE2", "BIGBOX")
    qtbot.waitUntil(lambda: "will join" in dialog.answer.text)
    dialog.redraw()
    said = _details(dialog, "The server")
    assert said[0] == "New server BIGBOX: 1 × Intel Xeon E5-2650 (16 logical processors), 96 GB."
    assert "Migration (10 Gbit/s)" in said[1]
    assert "BIGBOX will join TEST, which then has 3 nodes." in _details(dialog, "Why?")
    assert "Windows Server 2012 R2 supports up to 64 nodes." in _details(dialog, "Why?")
    assert "features that NODE1, NODE2 lack" in dialog.answer.brief.sentence
    assert dialog.buttons.powershell.commands.endswith("Add-ClusterNode -Name 'BIGBOX' -NoStorage")
    assert NEW not in cluster().nodes, "nothing has been asked for yet"
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: bridge.pace.playing)
    _play(app)
    qtbot.waitUntil(lambda: cluster().nodes[NEW].state is NodeState.UP)
    _pause(qtbot, app)
    node = cluster().nodes[NEW]
    assert (node.state, node.is_member, node.memory_bytes, node.domain) == (NodeState.UP, True, 96 * GIB, "lab.example")
    qtbot.waitUntil(lambda: panes.details.ref == node_ref(NEW))
    dialog.close()
    assert [panes.model.index_of_ref(node_ref(one)).data() for one in (0, 1, 2)] == ["NODE1", "NODE2", "BIGBOX"]
    assert cluster().links[(NEW, MIGRATION)].bytes_per_second == 1.25e9
    assert quorum_status(cluster()).active == (0, 1, 2)
    _migrate_and_look(qtbot, app, cluster, came_at)
    _undo_all(qtbot, app, cluster)


def _migrate_and_look(qtbot: QtBot, app: Application, cluster: Callable[[], Cluster], came_at: float) -> None:
    bridge = app.bridge
    assert bridge is not None
    bridge.submit(LiveMigrate(VmId(0), NEW))
    _play(app)
    qtbot.waitUntil(lambda: cluster().vms[VmId(0)].owner == NEW)
    qtbot.waitUntil(lambda: history_of(bridge).node_series(NEW, 0.0)[1][-1] > 0.0)
    _pause(qtbot, app)
    times, cpu, *_ = history_of(bridge).node_series(NEW, 0.0)
    assert times[0] >= came_at, "nothing is drawn of the time before it came"
    assert not np.isnan(cpu).any()
    assert cpu[-1] > 0.0
    older = history_of(bridge).node_series(NodeId(1), 0.0)[0]
    assert older[0] < came_at
    assert np.diff(older).max() <= 60.0, "the others' figures have no gap"


def _undo_all(qtbot: QtBot, app: Application, cluster: Callable[[], Cluster]) -> None:
    panes = app.window.panes
    assert panes is not None
    for expected in ("Undo Live migrate", "Undo Create the server BIGBOX and 1 more"):
        undo = app.window.registry.actions["edit.undo"]
        qtbot.waitUntil(lambda undo=undo, expected=expected: undo.text().startswith(expected))
        trigger(undo)
    qtbot.waitUntil(lambda: NEW not in cluster().nodes)
    assert not panes.model.index_of_ref(node_ref(NEW)).isValid()
    assert panes.details.ref == Ref(Kind.CLUSTER)
    trigger(app.window.registry.actions["edit.redo"])
    qtbot.waitUntil(lambda: NEW in cluster().nodes)
    assert cluster().nodes[NEW].is_member


def test_an_evicted_server_is_added_again_or_removed_for_good(qtbot: QtBot, furnished: Furnish) -> None:
    app, cluster = _open_lab(furnished, small_record(nodes=3, vms=(small_vm(),)))
    bridge, panes = app.bridge, app.window.panes
    assert bridge is not None
    assert panes is not None
    assert not availability_of(BY_ID["node.remove"], app.window.context).enabled
    bridge.submit(EvictNode(NEW))
    qtbot.waitUntil(lambda: not cluster().nodes[NEW].is_member)
    select_object(app, node_ref(NEW))
    run_command(app, "node.add")
    adding = visible_widget(app, RequestDialog)
    assert adding.form.servers.control.currentText() == "NODE3 (not in the cluster)"
    assert not adding.form.new_server.isVisible()
    assert adding.buttons.powershell.commands == "FailoverClusters\\Add-ClusterNode -Name 'NODE3' -NoStorage"
    adding.form.servers.value = None
    assert adding.form.new_server.isVisible()
    qtbot.waitUntil(lambda: "NODE4 will join" in adding.answer.text)
    adding.reject()
    reveal(panes, node_ref(NEW))
    app.window.context.refs = (node_ref(NEW),)
    app.window.registry.refresh()
    trigger(app.window.registry.actions["node.remove"])
    dialog = app.window.findChild(QuestionDialog)
    assert dialog is not None
    go = dialog.findChild(QPushButton, "confirm go")
    assert go is not None
    assert go.text() == "Remove server from lab"
    qtbot.mouseClick(go, Qt.MouseButton.LeftButton)
    qtbot.waitUntil(lambda: NEW not in cluster().nodes)
    qtbot.waitUntil(lambda: panes.details.ref == Ref(Kind.CLUSTER))
    assert not panes.model.index_of_ref(node_ref(NEW)).isValid()
    trigger(app.window.registry.actions["edit.undo"])
    qtbot.waitUntil(lambda: NEW in cluster().nodes)


def test_server_that_is_off_or_unsuitable_is_added_but_not_joined(qtbot: QtBot, furnished: Furnish) -> None:
    app, cluster = _open_lab(furnished)
    dialog = _open(app)
    server = dialog.form.new_server
    server["in domain"].value = False
    assert _blocked(dialog, "isn't joined to a domain")
    server["in domain"].value = True
    server["hardware virtualisation"].value = False
    assert _blocked(dialog, "ardware virtualization")
    assert server["processor"].control.findText("AMD Opteron 270", Qt.MatchFlag.MatchStartsWith) < 0
    server["hardware virtualisation"].value = True
    server["switched on"].value = False
    server.networks[CLIENTS][0].value = False
    assert not server.networks[CLIENTS][1].isEnabled()
    qtbot.waitUntil(lambda: dialog.answer.brief.outcome.endswith("after you power it on."))
    qtbot.keyClick(server["server name"].control, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: NEW in cluster().nodes)
    assert not cluster().nodes[NEW].has_power
    assert [key for key in cluster().links if key[0] == NEW] == [(NEW, MIGRATION)]
    assert availability_of(BY_ID["node.power-on"], app.window.context).enabled


def test_failed_test_is_a_finding_and_the_dialog_keeps_its_size(qtbot: QtBot, furnished: Furnish) -> None:
    app, _ = _open_lab(furnished)
    dialog = _open(app)
    dialog.resize(SIZE)
    size = dialog.size()
    dialog.form.new_server["processor"].value = "epyc-7401"
    qtbot.waitUntil(lambda: dialog.form.report is not None)
    qtbot.waitUntil(lambda: "Validation would fail. " in dialog.answer.brief.text)
    assert dialog.answer.brief.rating is Rating.BAD
    assert "different manufacturers" in dialog.answer.brief.sentence
    assert cut_texts(dialog) == []
    assert dialog.size() == size
    assert dialog.buttons.main.isEnabled()
    dialog.reject()


def test_node_of_a_pool_has_no_san_and_the_limit_of_a_pool(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(pool_record(4, vms=4))
    dialog = _open(app)
    assert dialog.form.new_server.sans == {}
    qtbot.waitUntil(lambda: "gets its share of the data by a rebalance." in str(dialog.answer.brief.details))
    assert "Storage Spaces Direct supports up to 16 nodes." in _details(dialog, "Why?")
    assert "64" not in str(_details(dialog, "Why?"))
    qtbot.waitUntil(lambda: dialog.form.report is not None)
    assert "Pool Drives" not in dialog.brief().text, "it's validated with the drives that it brings"
    bridge, band = app.bridge, app.window.panes.page.status_line
    bridge.session.set_speed(0.01)  # The dialog starts the clock.
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: bridge.pace.playing)
    _pause(qtbot, app)
    reveal(app.window.panes, Ref(Kind.CLUSTER))
    bridge.session.skip_to(120 * NANOSECONDS)
    qtbot.waitUntil(lambda: bridge.time_ns == 120 * NANOSECONDS)
    qtbot.waitUntil(lambda: band.text.startswith("Data starts to move onto the new drives"))
    band.skip()
    qtbot.waitUntil(lambda: band.text.startswith("Moving data onto the new drives."))


def test_answer_says_whether_a_node_can_then_fail(qtbot: QtBot, furnished: Furnish) -> None:
    record = small_record()
    memory_bytes = record.nodes[0].memory_for_vms_bytes * 2 // 3 // GIB * GIB
    vms = tuple(small_vm(number, owner=number, gigabytes=memory_bytes // GIB) for number in range(2))
    app, _ = _open_lab(furnished, small_record(vms=vms))
    dialog = _open(app)
    memory = dialog.form.new_server["server memory"]
    usual_bytes = memory.value
    memory.value = memory_bytes // 2
    qtbot.waitUntil(lambda: "Even with NODE3, the cluster can't sustain a node failure: if" in dialog.brief().outcome)
    memory.value = usual_bytes
    qtbot.waitUntil(lambda: "With NODE3, any one node can fail" in dialog.brief().text)
    qtbot.waitUntil(lambda: is_accepted(dialog))
    dialog.redraw()
    assert [card.state for card in dialog.picture.cards.placed.picture.cards] == ["", "", "Joins"]

    press(qtbot, dialog)
    _play(app)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    _pause(qtbot, app)
    qtbot.waitUntil(lambda: "With NODE3, any one node can fail" in dialog.brief().text)
    assert "NODE3 has joined the cluster" in dialog.brief().text


def test_a_full_cluster_says_so(furnished: Furnish) -> None:
    app, _ = _open_lab(furnished, small_record(nodes=64, vms=()))
    dialog = _open(app)
    assert _blocked(dialog, "already has 64 nodes")
    dialog.reject()


def test_no_node_is_added_in_the_past_and_the_dialog_closes_with_its_lab(qtbot: QtBot, furnished: Furnish) -> None:
    app, _ = _open_lab(furnished)
    bridge = app.bridge
    assert bridge is not None
    bridge.session.skip_to(20 * NANOSECONDS)
    qtbot.waitUntil(lambda: bridge.time_ns == 20 * NANOSECONDS)
    dialog = _open(app)
    bridge.session.look_at(5 * NANOSECONDS)
    qtbot.waitUntil(lambda: dialog.buttons.reason.text() == app.window.context.past_reason != "")
    assert not dialog.buttons.main.isEnabled()
    bridge.session.return_to_present()
    qtbot.waitUntil(lambda: is_accepted(dialog))
    with qtbot.waitSignal(dialog.finished):
        app._close_session()


def test_every_page_works_after_the_first_node_is_removed(qtbot: QtBot, furnished: Furnish) -> None:
    """Node IDs then have a gap, and the per-node columns still have a slot for the missing node."""
    app, cluster = _open_lab(furnished, small_record(nodes=3, vms=(small_vm(owner=1),)))
    bridge, panes, first = app.bridge, app.window.panes, NodeId(0)
    assert bridge is not None
    assert panes is not None
    bridge.submit(EvictNode(first))
    _play(app)
    qtbot.waitUntil(lambda: cluster().volumes[VolumeId(0)].coordinator != first)
    _pause(qtbot, app)
    bridge.submit(RemoveServer(first))
    bridge.submit(NewServer("NODE4"))
    bridge.submit(AddNode(NodeId(3)))
    _play(app)
    qtbot.waitUntil(lambda: NodeId(3) in cluster().nodes and cluster().nodes[NodeId(3)].state is NodeState.UP)
    assert sorted(cluster().nodes) == [1, 2, 3]
    pages = (*(node_ref(one) for one in cluster().nodes), *(Ref(kind) for kind in (Kind.CLUSTER, Kind.NODES)))
    others = (Ref(Kind.NETWORKS), Ref(Kind.NETWORK, 0), Ref(Kind.VOLUME, 0), Ref(Kind.LUN, 0), Ref(Kind.SAN, 0))
    tabs = panes.details.tabs
    for ref in (*pages, *others, vm_ref(0)):
        reveal(panes, ref)
        for tab in range(tabs.count()):
            tabs.setCurrentIndex(tab)
            moment = bridge.time_ns
            qtbot.waitUntil(lambda moment=moment: bridge.time_ns > moment)
    bridge.submit(LiveMigrate(VmId(0), NodeId(3)))
    qtbot.waitUntil(lambda: cluster().vms[VmId(0)].owner == 3)
    # The graphs' next sample comes a moment after the VM does.
    qtbot.waitUntil(lambda: history_of(bridge).node_series(NodeId(3), 0.0)[1][-1] > 0.0)
    _pause(qtbot, app)


def test_what_fails_without_the_server_too_is_only_a_note(qtbot: QtBot, furnished: Furnish) -> None:
    app, cluster = _open_lab(furnished)
    app.bridge.submit(SetDvdDrive(VmId(0), "C:\\ISO\\setup.iso"))
    qtbot.waitUntil(lambda: cluster().vms[VmId(0)].dvd is not None)
    dialog = _open(app)
    qtbot.waitUntil(lambda: "Validation fails with or without this server." in dialog.answer.text)
    assert dialog.buttons.main.text() == "&Add node"
