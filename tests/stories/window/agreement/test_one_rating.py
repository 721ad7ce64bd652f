"""A job has one rating, and a VM one downtime, wherever they are asked for."""

import json
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfKind
from hvgui.cluster.rules.knowledge.capacity_needs import find_night_doubt
from hvgui.exchange.reports.maintenance_report import _interrupted_rows
from hvgui.exchange.reports.what_if_report import trial_rows
from hvgui.gui.features.health.what_if.answer import case_brief
from hvgui.gui.features.health.what_if.picture import _fate_table
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.widgets.controls import WrappedLabel
from hvgui.lab.health.check import check_health
from hvgui.real_cluster.steps.confirmation.cautions import with_redundancy_as_warning
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.inventories.harbor_mornings import MORNINGS, inventory_file
from tests.harness.inventories.less_knowledge import with_less_knowledge
from tests.harness.long_form import short_or_long
from tests.harness.window.user_actions import (
    open_settings,
    press,
    run_command,
    select_object,
    visible_question,
    visible_widget,
)

pytestmark = pytest.mark.slow


def _read_morning(morning: str, folder: Path) -> dict[str, Any]:
    return json.loads(inventory_file(morning, folder).read_text(encoding="utf-8"))


@pytest.mark.parametrize("morning", short_or_long(["never migrated"], ["harbor", "never migrated", "unread node"]))
@pytest.mark.parametrize("move_type", short_or_long([None, 2], [None, 1, 2, 3]))
def test_vm_that_stops_for_a_drain_has_one_downtime(morning, move_type, tmp_path):
    inventory = _read_morning(morning, tmp_path)
    if move_type is None:
        next(group for group in inventory["groups"] if group["Name"] == "PRINT")["Priority"] = 0
    else:
        next(row for row in inventory["resources"] if row["OwnerGroup"] == "PRINT")["DefaultMoveType"] = move_type
    lab = lab_of(inventory, tmp_path)
    cluster = lab.world.cluster
    outcome = lab.what_if().of_nodes(WhatIfKind.DRAIN, (lab.nodes["HV1"].id,))
    downtime = trial_rows(cluster, [outcome])[0].cells[2]
    assert downtime.strip()

    fate = next(fate for fate in outcome.fates if fate.vm == lab.vms["PRINT"].id)
    column = _fate_table().column("down")
    plan = lab.plan_maintenance(nodes=["HV1"], move_back=False, seeds=1).forecast
    places = {
        "Python": lab.forecast("drain-node", node="HV1").message,
        "What if's answer": case_brief(outcome, cluster).text,
        "What if's list": column.text(column.value((cluster, outcome), fate)),
        "the plan": " ".join(finding.text for finding in plan.findings),
        "the plan's report": next(row[3] for row in _interrupted_rows(plan, cluster) if row[0] == "PRINT"),
    }
    assert {place: text for place, text in places.items() if downtime not in text} == {}, downtime


@pytest.mark.parametrize("name", short_or_long(["not clustered"], [*MORNINGS, "small-business"]))
def test_python_rates_the_jobs_of_every_node_as_their_dialog_does(qtbot, furnished, name, tmp_path):
    lab = Lab.load(name if name == "small-business" else inventory_file(name, tmp_path))
    app = furnished(lab.world.cluster.record())
    in_dialog, in_python = {}, {}
    for node in lab.world.cluster.up_nodes:
        for command, request in (("node.drain", "drain-node"), ("node.shut-down", "shut-down-node")):
            select_object(app, node_ref(node.id))
            run_command(app, command)
            dialog = visible_widget(app, DrainDialog)
            qtbot.waitUntil(lambda dialog=dialog: dialog.job.forecast.is_current)
            in_dialog[node.name, request] = dialog.brief().rating
            dialog.close()
            in_python[node.name, request] = lab.forecast(request, node=node.name).brief.rating
    assert in_python == in_dialog


def test_settings_warn_of_a_shutdown_as_the_menu_does(qtbot, furnished, tmp_path):
    lab = Lab.load(inventory_file("wharf", tmp_path))
    app = furnished(lab.world.cluster.record())
    vm = lab.vms["MAIL"].id
    select_object(app, vm_ref(vm))
    run_command(app, "vm.shut-down")
    question = visible_question(app, "confirm")
    from_menu = question.answer.brief
    question.reject()
    assert from_menu.rating is Rating.UNKNOWN

    page = open_settings(app, "processor", vm_ref(vm))
    assert page.findChild(WrappedLabel, "price of shutting down").property("tone") == Rating.WARNING.value
    press(qtbot, page, "shut down and change")
    question = visible_question(app, "confirm")
    assert question.answer.brief == from_menu
    assert question.parent() is page.window()
    assert app.bridge.cluster.task_of(app.bridge.cluster.vms[vm]) is None
    question.accept()
    qtbot.waitUntil(lambda: app.bridge.cluster.task_of(app.bridge.cluster.vms[vm]) is not None)


def test_health_gives_the_time_of_a_night_wherever_capacity_does(tmp_path):
    seen = set()
    for cut, inventory in with_less_knowledge(drawn_inventory(0, node_count=3, flaws=())):
        if "Quorum" not in cut and "Network" not in cut:
            continue
        lab = lab_of(inventory, tmp_path)
        if find_night_doubt(FailureVerdicts(lab.world.cluster).doubts_on_drains()) is None:
            continue
        card = check_health(lab.world).cards[2]
        has_time = lab.capacity().options[0].patch_night_seconds is not None
        assert ("Takes" in f"{card.answer} {card.detail}") is has_time, cut
        assert card.rating is not Rating.GOOD, cut
        seen.add(has_time)
    assert seen == {True, False}


def test_lost_redundancy_is_a_note_in_a_lab_and_a_warning_before_a_real_drain(tmp_path):
    forecast = Lab.load(inventory_file("harbor", tmp_path)).forecast("drain-node", node="HV1")
    assert forecast.brief.rating is Rating.GOOD
    assert with_redundancy_as_warning(forecast.brief, forecast.consequences).rating is Rating.WARNING
