"""Every place gives one answer to who is interrupted by a move, a drain, a night or a failure, and for how long.

What a place says is taken from its words and colors, and not from the result that it should have worded.
"""

import json
import re
from pathlib import Path
from typing import NamedTuple

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfKind
from hvgui.exchange.reports.maintenance_report import _interrupted_rows
from hvgui.exchange.reports.what_if_report import trial_rows
from hvgui.gui.features.health.what_if.answer import case_brief
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.features.nodes.maintenance.answer import forecast_answer
from hvgui.gui.features.overview.drops import DropOffers
from hvgui.gui.model.objects import node_ref
from hvgui.gui.shell.compare_window import show_migrations
from hvgui.lab.health.check import check_health
from hvgui.lab.what_if.failure_preview import preview_failure
from hvgui.requests.checks.migration import move_warnings
from hvgui.requests.core.problems import warning
from hvgui.requests.nodes.failures import CrashNode
from hvgui.simulation.answers import what_if_row
from tests.harness.answers.every_place import disagreements
from tests.harness.inventories.harbor_mornings import MORNINGS, inventory_file
from tests.harness.window.migrate_dialog import bare_context, is_judged, open_migrate_dialog
from tests.harness.window.user_actions import run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

_PROMISE = re.compile(r"(?:won't|shouldn't|don't) notice|unnoticed|\b0 interrupted|No VM (?:is|would be) interrupted")
_WILL = re.compile(r"will notice|will lose their connections|will be interrupted")
_COUNT = re.compile(r"(\d+)(?: \(assumed\))? (?:VMs? )?interrupted")
_OFFLINE = re.compile(r"(\d+)(?: \(assumed\))? VMs? stays? offline")


class Said(NamedTuple):
    color: Rating
    clients: str
    """`will` or `may` notice, `promised` that they won't, or nothing of these."""


def said(color: Rating, text: str) -> Said:
    if _WILL.search(text):
        return Said(color, "will")
    if "may notice" in text:
        return Said(color, "may")
    # A drain that can't empty its node may well interrupt no VM.
    return Said(color, "promised" if _PROMISE.search(text) and color is not Rating.BAD else "")


def said_by(brief: Brief) -> Said:
    return said(brief.rating, f"{brief.text} {brief.figures_text}")


def without_promise(answer: Said) -> Said:
    """A place with little room promises by its color alone."""
    return answer._replace(clients="") if answer == Said(Rating.GOOD, "promised") else answer


def count_in(pattern: re.Pattern[str], brief: Brief) -> int:
    found = pattern.search(brief.figures_text)
    return int(found[1]) if found else 0


def assert_alike(places: dict[str, Said]) -> None:
    assert len(set(map(without_promise, places.values()))) == 1, places
    for answer in places.values():
        assert answer.clients != "promised" or answer.color is Rating.GOOD, places


def _move_in_every_place(qtbot, app, lab: Lab, vm_name: str) -> dict[str, Said]:
    vm, target = lab.vms[vm_name].id, lab.nodes["HV3"].id
    dialog = open_migrate_dialog(app.window, app.bridge, (vm,), TaskKind.LIVE_MIGRATION, target)
    qtbot.waitUntil(lambda: is_judged(dialog))
    places = {"Migrate": said_by(dialog.brief())}
    dialog.close()

    drag = DropOffers(app.window.panes.cluster_view, app.window)
    with qtbot.waitSignal(drag.changed, check_params_cb=lambda: node_ref(target) in drag._with_forecast):
        drag.begin((vm,), [node_ref(target)])
    offer = drag.offers[node_ref(target)]
    places["the drag"] = said(offer.tone, offer.detail)

    compare = show_migrations(bare_context(app.window, app.bridge), vm, target)
    qtbot.waitUntil(lambda: all(side.forecast is not None for side in compare.page.sides))
    live = compare.page.sides[0]
    places["Compare"] = said(Rating(live._banner.property("tone")), live._banner.words.accessibleName())
    compare.close()

    forecast = lab.forecast("live-migrate", vm=vm_name, to="HV3")
    places["Python"] = said(forecast.brief.rating, repr(forecast))
    return places


def _drain_in_every_place(qtbot, app, lab: Lab, path: Path, capsys) -> dict[str, Said]:
    """Compare the counts and the times, and return what is said of clients."""
    cluster, node = lab.world.cluster, lab.nodes["HV1"].id
    select_object(app, node_ref(node))
    run_command(app, "node.drain")
    dialog = visible_widget(app, DrainDialog)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    drain = dialog.brief()
    dialog.close()

    outcome = lab.what_if().of_nodes(WhatIfKind.DRAIN, (node,))
    what_if = case_brief(outcome, cluster)
    forecast = lab.forecast("drain-node", node="HV1")
    main(["whatif", str(path), "--json", "--workers", "0"])
    outcomes = json.loads(capsys.readouterr().out)["outcomes"]
    in_json = next(case for case in outcomes if (case["kind"], case["nodes"]) == ("drain", ["HV1"]))
    row = what_if_row(cluster, outcome)
    (in_report,) = trial_rows(cluster, [outcome])
    counts = {
        "Drain": count_in(_COUNT, drain),
        "What if": count_in(_COUNT, what_if),
        "hvgui whatif": int(row[4].split()[0]),
        "its report": int(in_report.cells[3].split()[0]),
        "its JSON": len(in_json["interrupted"]),
        "Python": len(forecast.harm.vms),
    }
    assert len(set(counts.values())) == 1, counts
    assert outcome.seconds == pytest.approx(forecast.duration_seconds.middle, abs=1.5)
    if outcome.time_range is not None:
        assert drain.figures[0].value == row[5] == in_report.cells[5]
    for problem in forecast.problems:
        if problem.code not in ("cannot-leave", "not-clustered") and problem.message in drain.text:
            assert problem.message in " ".join(in_json["warnings"])
            assert problem.message in " ".join(in_report.details)
    python = said(forecast.brief.rating, repr(forecast))
    return {"Drain": said_by(drain), "What if": said_by(what_if), "Python": python}


@pytest.mark.parametrize("morning", MORNINGS)
def test_places_agree_on_moves_and_drains(qtbot, furnished, morning, tmp_path, capsys):
    path = inventory_file(morning, tmp_path)
    lab = Lab.load(path)
    app = furnished(lab.world.cluster.record())
    for vm in ("DC1", "SQL1"):
        assert_alike(_move_in_every_place(qtbot, app, lab, vm))
    drain = _drain_in_every_place(qtbot, app, lab, path, capsys)
    assert_alike(drain)
    assert (drain["Drain"].color is Rating.GOOD) is (morning in ("harbor", "not clustered"))


@pytest.mark.parametrize("morning", ["harbor", "unread node", "wharf"])
def test_places_mark_the_time_of_the_same_drains(morning, tmp_path):
    lab = Lab.load(inventory_file(morning, tmp_path))
    cluster = lab.world.cluster
    outcome = lab.what_if().of_nodes(WhatIfKind.DRAIN, (lab.nodes["HV4"].id,))
    (in_report,) = trial_rows(cluster, [outcome])
    times = (case_brief(outcome, cluster).figures[0].value, what_if_row(cluster, outcome)[5], in_report.cells[5])
    assert {time.endswith("(assumed)") for time in times} == {morning != "harbor"}


def test_new_warning_of_a_check_reaches_every_place(
    qtbot, furnished, forecasts_in_this_process, monkeypatch, tmp_path, capsys
):
    news = warning("never-seen-before", "This cluster has a fault of a new kind.", subject="VM00")
    monkeypatch.setattr(move_warnings, "workgroup_problems", lambda *_: [news])
    path = inventory_file("harbor", tmp_path)
    lab = Lab.load(path)
    app = furnished(lab.world.cluster.record())
    places = _move_in_every_place(qtbot, app, lab, "DC1")
    assert set(places.values()) == {Said(Rating.WARNING, "")}, places
    places = _drain_in_every_place(qtbot, app, lab, path, capsys)
    places["Health"] = said(check_health(lab.world).cards[2].rating, check_health(lab.world).cards[2].answer)
    assert set(places.values()) == {Said(Rating.WARNING, "")}, places


@pytest.mark.parametrize("morning", MORNINGS)
def test_places_agree_on_a_night(morning, tmp_path):
    lab = Lab.load(inventory_file(morning, tmp_path))
    cluster, plan = lab.world.cluster, lab.plan_maintenance(seeds=1)
    answer = forecast_answer(plan.forecast, cluster)
    health = check_health(lab.world)
    card = health.cards[2]
    assert card.rating is answer.rating, (card, answer)
    assert bool(_PROMISE.search(card.answer)) is (card.rating is Rating.GOOD)
    count = count_in(_COUNT, answer)
    assert len(list(_interrupted_rows(plan.forecast, cluster))) == count
    assert sum(vm.clients_notice for vm in plan.forecast.night.vms) == count
    assert count <= sum(node.vms_interrupted for node in plan.forecast.night.nodes) <= 2 * len(cluster.nodes) * count
    if count and plan.forecast.night.is_completed:
        counted = re.search(r"(\d+) (?:more )?VMs", card.answer)
        assert count == (int(counted[1]) if counted else 1) + card.answer.count(" and ")


@pytest.mark.parametrize("morning", MORNINGS)
def test_places_agree_on_a_failure(morning, tmp_path):
    lab = Lab.load(inventory_file(morning, tmp_path))
    cluster, report = lab.world.cluster, lab.what_if(crashes_only=True)
    health = check_health(lab.world)
    in_health = " ".join(f"{finding.title} {finding.consequence}" for finding in health.findings)
    for outcome in report.outcomes:
        what_if = case_brief(outcome, cluster, report)
        count = count_in(_OFFLINE, what_if)
        assert int(what_if_row(cluster, outcome)[2]) == int(trial_rows(cluster, [outcome])[0].cells[1]) == count
        failure = preview_failure(lab.world, (CrashNode(outcome.case.nodes[0]),), lambda: None)
        assert set(failure.offline) == {fate.vm for fate in outcome.stays_down}
        if "nothing prevents" in failure.brief.text:
            assert Rating.GOOD not in (what_if.rating, health.cards[0].rating)
            assert all(risk.text in what_if.text for risk in outcome.harm.risks)
        forecast = lab.forecast("crash-node", node=cluster.nodes[outcome.case.nodes[0]].name)
        assert forecast.brief.rating is what_if.rating
        assert forecast.harm.risks == outcome.harm.risks
        assert all(risk.text in what_if.text and risk.text in forecast.brief.text for risk in outcome.harm.risks)
        for vm in failure.offline:
            assert cluster.vms[vm].name in in_health
    assert all(outcome.value is outcome.verdict.value for outcome in report.outcomes)
    differences = list(disagreements(lab))
    if morning == "missing ISO":
        # The verdict is unknown, but `--strict` only fails on what may be critical, and this finding is a warning.
        assert differences.pop(0).startswith("health --strict")
    assert differences == []
