"""Health's patch night, the plan and a single migration take their colors from one rule."""

import pytest

from hvgui import Lab
from hvgui.cluster.results.maintenance_plan import FindingKind, MaintenanceChoices
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import LONG_BLACKOUT_SECONDS
from hvgui.lab.health.check import check_health
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.maintenance.night import run_night
from hvgui.lab.maintenance.patch_night import patch_night
from hvgui.lab.maintenance.risks import RestartWatch, risks_of


@pytest.mark.slow
def test_long_blackout_is_amber_in_a_night_although_connections_survive():
    tried = patch_night(Lab.sample("small-business").world, lambda nodes_done: None)
    blackouts = {vm.vm: vm.longest_blackout_seconds for vm in tried.night.vms}
    findings = {finding.kind: finding for finding in tried.findings}
    assert findings[FindingKind.LONG_BLACKOUT].rating is Rating.WARNING
    assert min(blackouts[vm] for vm in findings[FindingKind.LONG_BLACKOUT].vms) >= LONG_BLACKOUT_SECONDS
    assert max(blackouts[vm] for vm in findings[FindingKind.UNNOTICED].vms) < LONG_BLACKOUT_SECONDS


@pytest.mark.slow
def test_risks_from_the_night_itself_are_those_of_the_plans_replay():
    world = Lab.new(nodes=3, vms=6).world
    choices = filled_in(world.cluster, 0, MaintenanceChoices(start_ns=0))
    restarts = RestartWatch(world)
    run_night(world, choices, look=restarts.look)
    risks = tuple(restarts.try_failures(lambda: None))
    assert [risk.node for risk in risks] == list(choices.nodes)
    assert risks == risks_of(world, lambda: None, choices=choices)


def _shown_card(lab):
    return next(card for card in check_health(lab.world).cards if card.key == "patch-night")


@pytest.mark.slow
def test_night_that_only_costs_redundancy_is_green():
    lab = Lab.new(nodes=2, vms=2)
    for vm in list(lab.vms):
        lab.ask("set-failover-policy", vm=vm, priority="medium")
    card = _shown_card(lab)
    assert (card.rating, card.answer) == (Rating.GOOD, "No VM is interrupted")
    assert ". " in card.detail, "its second line tells what is lost"


@pytest.mark.slow
def test_card_is_not_green_on_assumed_values(monkeypatch):
    monkeypatch.setattr("hvgui.lab.health.cards.rests_on_stand_in", lambda *_: True)
    lab = Lab.new(nodes=4, vms=2)
    for vm in list(lab.vms):
        lab.ask("set-failover-policy", vm=vm, priority="medium")
    assert _shown_card(lab).rating is Rating.UNKNOWN


def test_night_of_a_list_of_vms_is_unknown_because_its_one_node_is_a_guess(tmp_path):
    path = tmp_path / "list.json"
    path.write_text('[{"Name": "A", "MemoryStartup": 4294967296, "State": "Running"}]', encoding="utf-8")
    report = check_health(Lab.load(path).world)
    (card,) = (card for card in report.cards if card.key == "patch-night")
    assert (card.rating, card.answer) == (Rating.UNKNOWN, "Unknown")
    assert report.finding("patch-night:stops") is None
