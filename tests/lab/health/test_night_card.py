"""Health's patch night, the plan and a single migration take their colors from one rule."""

import pytest

from hvgui import Lab
from hvgui.cluster.results.maintenance_plan import FindingKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.blackout import LONG_BLACKOUT_SECONDS
from hvgui.lab.health.check import check_health
from hvgui.lab.maintenance.patch_night import patch_night


@pytest.mark.thorough
@pytest.mark.parametrize(("nodes", "rating"), [(2, "warning"), (4, "good")])
def test_card_has_the_color_of_the_plan(nodes, rating):
    lab = Lab.new(nodes=nodes, vms=2)
    for vm in list(lab.vms):
        lab.ask("set-failover-policy", vm=vm, priority="medium")
    card = next(card for card in lab.health().cards if card.key == "patch-night")
    assert card.rating == rating
    has_warning = any(finding.rating == "warning" for finding in lab.plan_maintenance().findings)
    assert has_warning == (rating == "warning")


def test_long_blackout_is_amber_in_a_night_although_connections_survive():
    tried = patch_night(Lab.sample("small-business").world, lambda nodes_done: None)
    blackouts = {vm.vm: vm.longest_blackout_seconds for vm in tried.night.vms}
    findings = {finding.kind: finding for finding in tried.findings}
    assert findings[FindingKind.LONG_BLACKOUT].rating is Rating.WARNING
    assert min(blackouts[vm] for vm in findings[FindingKind.LONG_BLACKOUT].vms) >= LONG_BLACKOUT_SECONDS
    assert max(blackouts[vm] for vm in findings[FindingKind.UNNOTICED].vms) < LONG_BLACKOUT_SECONDS


def _shown_card(lab):
    return next(card for card in check_health(lab.world).shown_cards if card.key == "patch-night")


@pytest.mark.thorough
def test_window_shows_a_night_that_only_costs_redundancy_in_green():
    lab = Lab.new(nodes=2, vms=2)
    for vm in list(lab.vms):
        lab.ask("set-failover-policy", vm=vm, priority="medium")
    card = _shown_card(lab)
    assert (card.rating, card.answer) == (Rating.GOOD, "No VM is interrupted")
    assert ". " in card.detail, "its second line tells what is lost"


@pytest.mark.thorough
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
    for cards in (report.cards, report.shown_cards):
        (card,) = (card for card in cards if card.key == "patch-night")
        assert (card.rating, card.answer) == (Rating.UNKNOWN, "Unknown")
    assert report.finding("patch-night:stops") is None
