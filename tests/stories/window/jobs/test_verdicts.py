"""Verdicts in the window name the problems that a request causes, and say what they didn't check."""

from collections.abc import Callable

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.shell.application import Application
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.window.live_dialogs import right_click
from tests.harness.window.user_actions import cluster_of, label_text, visible_widget

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


def test_drain_that_fills_a_node_and_breaks_a_rule_is_not_green(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(sample("todays-business"))
    right_click(qtbot, app, node_ref(NodeId(0)), "Drain...")
    page = visible_widget(app, DrainDialog)
    said = page.answer
    qtbot.waitUntil(lambda: bool(said.brief.figures))
    shown = "\n".join((said.brief.sentence, *(row.line.text for row in said.remarks.rows)))
    assert "HOST2 will be low on memory: its VMs will use 752 GB of the 752 GB" in shown
    assert "HOST2 would be overloaded around 05:00" in shown
    assert "DC01 and DC02 will run together on HOST2" in said.brief.text
    assert said.banner.property("tone") == "warning"
    said.details.links[0].click()
    assert "Not checked: applications in the guests" in label_text(page, "answer details")
    page.window().close()


def test_migration_that_costs_n_minus_1_is_amber_and_names_the_node(qtbot: QtBot, furnished: Furnish) -> None:
    # The other nodes only have room for VM00 as long as NODE3 is empty.
    app = furnished(
        small_record((small_vm(0, 0, gigabytes=24), small_vm(1, 1, gigabytes=8), small_vm(2, 1, gigabytes=8)), nodes=3)
    )
    right_click(qtbot, app, vm_ref(cluster_of(app).vms_on(NodeId(1))[0]), "Live migrate...")
    dialog = visible_widget(app, MigrateDialog)
    qtbot.waitUntil(lambda: "could no longer sustain a node failure. If NODE1 fails" in dialog.answer.brief.sentence)
    assert dialog.banner.property("tone") == "warning"
    assert dialog.answer.text.count("node failure") == 1
    assert dialog.answer.brief.details[-1].lines[0].startswith("Assumed: ")
    dialog.reject()
