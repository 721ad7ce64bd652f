"""Misconfiguring nodes in the window: it shows in the tree and on the page, fails validation, and can be undone or
fixed.
"""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.validation import Verdict
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.model.labels.nodes import misconfiguration_text, virtualization_text
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import node_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.lab.health.check import validate
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.lab.validation.running import BY_ID, ValidationPlan
from tests.harness.clusters.small_cluster import small_record, small_vm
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
    record = small_record(tuple(small_vm(number, owner=number) for number in range(3)), nodes=3)
    nodes = tuple(replace(node, domain="lab.example") for node in record.nodes)
    return replace(record, domain="lab.example", nodes=nodes)


def _choose(app: Application, node: int) -> None:
    assert app.window.panes is not None
    reveal(app.window.panes, node_ref(node))
    app.window.context.refs = (node_ref(node),)
    app.window.registry.refresh()


def _dialog(app: Application, box: str, is_wrong: bool = True) -> FormPage:
    run_command(app, "node.settings#misconfiguration")
    page = visible_page(app, "misconfiguration")
    assert page[box].value is not is_wrong
    assert not main_button(page).isEnabled()
    page[box].value = is_wrong
    return page


def _verdict(app: Application, test: str) -> Verdict:
    (result,) = validate(cluster_of(app), ValidationPlan((BY_ID[test],))).results
    return result.verdict


def test_a_firewall_cuts_a_node_off_and_is_opened_again(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster = cluster_of(app)
    _choose(app, 1)
    page = _dialog(app, "firewall")
    assert answer_text(page).startswith("NODE2 will lose communication")
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(1)].blocks_cluster_traffic)
    assert look_of(cluster, node_ref(1)).state == "Up, firewall blocks cluster traffic"
    assert _verdict(app, "network.firewall") is Verdict.FAILED
    app.session.set_speed(AS_FAST_AS_POSSIBLE)
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(1)].state is NodeState.ISOLATED)
    assert look_of(cluster, node_ref(1)).state == "Isolated by its firewall"
    _choose(app, 1)
    press(qtbot, _dialog(app, "firewall", is_wrong=False))
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(1)].state is NodeState.UP)
    assert _verdict(app, "network.firewall") is Verdict.SUCCESS


def test_validation_only_misconfiguration_is_shown_in_the_tree_and_undone(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster = cluster_of(app)
    _choose(app, 2)
    press(qtbot, _dialog(app, "driver"))
    qtbot.waitUntil(lambda: bool(cluster.nodes[NodeId(2)].set_up_wrongly))
    node = cluster.nodes[NodeId(2)]
    look = look_of(cluster, node_ref(node.id))
    assert (look.state, look.icon) == ("Up, misconfigured", "adjustments")
    assert misconfiguration_text(cluster, node) == "driver"
    assert _verdict(app, "system.drivers") is Verdict.WARNING
    panes = app.window.panes
    assert panes is not None
    told = "NODE3 uses an unsigned driver: oldnic.sys"
    qtbot.waitUntil(lambda: told in [one.message for one in panes.events.model.events])
    undo = app.window.registry.actions["edit.undo"]
    qtbot.waitUntil(undo.isEnabled)
    trigger(undo)
    qtbot.waitUntil(lambda: not cluster_of(app).nodes[NodeId(2)].set_up_wrongly)
    assert _verdict(app, "system.drivers") is Verdict.SUCCESS


def test_firmware_change_says_when_it_takes_effect(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_record())
    cluster = cluster_of(app)
    _choose(app, 0)
    press(qtbot, _dialog(app, "virtualisation"))
    qtbot.waitUntil(lambda: cluster.nodes[NodeId(0)].virtualisation_at_start is False)
    assert virtualization_text(cluster.nodes[NodeId(0)]) == "on (off after the next start)"
