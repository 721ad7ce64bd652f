"""A site and its storage fail in the window, and are restored in one step."""

from collections.abc import Callable

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.fault_domains import FaultDomain
from hvgui.cluster.values.ids import SanId
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.details.properties import properties
from hvgui.gui.details.state_line import state_line
from hvgui.gui.features.health.what_if.panel import WhatIfPanel
from hvgui.gui.model.objects import Kind, Ref, place_ref, vm_ref
from hvgui.gui.shell.application import Application
from tests.harness.engine.site_labs import SOUTH, stored, two_sites
from tests.harness.window.failure_dialog import simulate_failure
from tests.harness.window.user_actions import (
    cluster_of,
    press,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow


def test_a_site_fails_and_is_restored_from_the_tree(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(two_sites(stored(0, 0, SOUTH), stored(1, 2)))
    cluster, view = cluster_of(app), app.window.context.cluster_view
    assert view is not None
    select_object(app, Ref(Kind.SAN, 0))
    run_command(app, "san.settings")
    page = visible_page(app, "san settings")
    page["site"].value = "South"
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.sans[SanId(0)].site == "South")
    south = place_ref(FaultDomain("South"))
    select_object(app, south)
    assert state_line(view, south).rest == "Site with 2 nodes, 1 virtual machine, 2 storage systems."
    nodes, vms, luns = (list(rows(south, view)) for _, rows in PAGES[Kind.PLACE].tables)
    assert (len(nodes), vms, len(luns)) == (2, [vm_ref(1)], 2)
    rows = dict(row for _, section in properties(view, vm_ref(0)) for row in section)
    assert rows["Site and rack"] == "North, R1, C1, stored in South"
    simulate_failure(app)
    qtbot.waitUntil(lambda: not cluster.sans[SanId(0)].up)
    assert state_line(view, south).state == "Failed."
    qtbot.waitUntil(app.window.registry.actions["failure.restore"].isEnabled)
    run_command(app, "failure.restore")
    qtbot.waitUntil(lambda: cluster.sans[SanId(0)].up)
    run_command(app, "cluster.what-if")
    what_if = visible_widget(app, WhatIfPanel)
    qtbot.waitUntil(lambda: what_if.case_box.currentText() == "The site South fails")
