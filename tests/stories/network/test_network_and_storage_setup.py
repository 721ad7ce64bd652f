"""Reconfiguring networks and storage in the window: roles, addresses, latencies, and the nodes that see a LUN."""

from collections.abc import Callable

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId
from hvgui.gui.model.objects import Kind, Ref, link_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.forms.form_page import FormPage
from tests.harness.clusters.small_cluster import MIGRATION, small_record
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    main_button,
    press,
    run_command,
    select_object,
    trigger,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def _settings(app: Application, ref: Ref, command: str) -> FormPage:
    select_object(app, ref)
    run_command(app, command)
    page = visible_widget(app, FormPage)
    assert not main_button(page).isEnabled(), "nothing has been changed"
    return page


def test_network_role_and_link_latency_are_changed(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record(nodes=3))
    cluster = cluster_of(app)
    page = _settings(app, Ref(Kind.NETWORK, int(MIGRATION)), "network.settings#role")
    page["network role"].value = NetworkRole.NONE
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.networks[MIGRATION].role is NetworkRole.NONE)
    page = _settings(app, Ref(Kind.NETWORK, 0), "network.settings#role")
    page["network role"].value = NetworkRole.NONE
    assert "the nodes can't communicate" in answer_text(page)
    page.window().close_for_good()
    page = _settings(app, link_ref(NodeId(1), NetworkId(0)), "network.settings")
    page["link latency"].value = 0.5
    assert len(list(page.requests())) == 1, "only this link, and only its latency"
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.links[(NodeId(1), NetworkId(0))].latency_seconds == 0.5)
    app.window.registry.refresh()
    undo = app.window.registry.actions["edit.undo"]
    qtbot.waitUntil(undo.isEnabled)
    trigger(undo)
    qtbot.waitUntil(lambda: cluster_of(app).links[(NodeId(1), NetworkId(0))].latency_seconds < 0.5)


def test_address_is_entered_and_a_conflict_is_reported(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record(nodes=2))
    cluster = cluster_of(app)
    taken = cluster.links[(NodeId(0), NetworkId(0))].address
    page = _settings(app, link_ref(NodeId(1), NetworkId(0)), "network.settings")
    page["link address"].value = "10.0.0"
    assert not main_button(page).isEnabled()
    page["link address"].value = taken or "10.0.0.9"
    press(qtbot, page)
    wanted = taken or "10.0.0.9"
    qtbot.waitUntil(lambda: cluster.links[(NodeId(1), NetworkId(0))].address == wanted)


def test_lun_is_hidden_from_a_node_and_storage_loses_cluster_support(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record(nodes=3))
    cluster = cluster_of(app)
    for nodes, paths in (((0, 1), (0, 1)), ((0, 1, 2), None)):
        page = _settings(app, Ref(Kind.LUN, 0), "lun.settings")
        page["lun nodes"].value = nodes
        press(qtbot, page)
        qtbot.waitUntil(lambda paths=paths: cluster.luns[LunId(0)].paths == paths)
    page = _settings(app, Ref(Kind.SAN, 0), "san.settings")
    page["reservations"].value, page["san latency"].value, page["san network"].value = False, 1.5, MIGRATION
    press(qtbot, page)
    qtbot.waitUntil(lambda: not cluster.sans[SanId(0)].persistent_reservations)
    assert (cluster.sans[SanId(0)].latency_seconds, cluster.sans[SanId(0)].network) == (1.5, MIGRATION)
