"""Health on a standalone host: its three cards, its own findings, and no check that needs a cluster."""

import re
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.health.catalogue import checks_of
from hvgui.cluster.rules.health.check import FaultRule
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.lab.health.check import check_health, first_look
from hvgui.requests.health.report import HealthReport
from tests.harness.inventories.one_host import desktop, half_read, host_file, host_record, server
from tests.harness.inventories.withheld_facts import ABSENT, Fact, all_facts, cluster_of, sound_host

CLUSTER_WORDS = re.compile(r"quorum|witness|\bN-1\b|drain|fails? over|(?<!test )failover|other node", re.IGNORECASE)
"""A test failover belongs to Hyper-V Replica, which a host has too."""


def words_of(report: HealthReport) -> str:
    texts = [report.verdict, *report.checked, *report.not_checked, *report.assumed]
    texts += (f"{card.answer} {card.detail}" for card in report.cards)
    for finding in report.findings:
        texts += (finding.sentence, finding.bearing, finding.fix.advice, *finding.details)
    return "\n".join(texts)


def test_sound_host_passes_without_a_check_of_clusters(monkeypatch: pytest.MonkeyPatch) -> None:
    for finder in ("quorum_findings", "capacity_findings"):
        monkeypatch.setattr(f"hvgui.lab.findings.finders.{finder}", lambda *_: pytest.fail("It was asked."))
    for finder in ("validated_findings", "run_trial", "patch_night"):
        monkeypatch.setattr(f"hvgui.lab.health.check.{finder}", lambda *_: pytest.fail("It was asked."))
    report = check_health(new_world(host_record(), 1))
    assert (report.findings, report.rating, report.node_failure) == ((), Rating.GOOD, None)
    assert [card.key for card in report.cards if card.rating is Rating.GOOD] == ["memory", "drives", "restart"]


def test_half_read_host_has_checked_none_of_its_questions() -> None:
    sound = check_health(new_world(host_record(), 1))
    report = check_health(new_world(host_record(half_read(server())), 1))
    assert set(sound.checked[:3]) <= set(report.not_checked) - set(report.checked)
    assert {question for finding in report.findings for question in finding.questions} == {
        Question.START,
        Question.SPACE,
    }
    assert report.may_be_critical
    assert not CLUSTER_WORDS.search(words_of(report))


def test_fix_lets_a_vm_come_back_after_a_restart(tmp_path: Path) -> None:
    inventory = server()
    inventory["vms"][1]["AutomaticStartAction"] = "Nothing"
    lab = Lab.inventory(host_file(tmp_path, inventory))
    trial = lab.try_fix("stays-off")
    assert (trial.is_fixed, trial.after.rating) == (True, Rating.GOOD)


@pytest.mark.parametrize("action", ["Nothing", "StartIfRunning", "Start"])
def test_card_names_the_vms_that_come_back_in_the_simulation(action: str, tmp_path: Path) -> None:
    inventory = sound_host()
    for vm in inventory["vms"]:
        vm["AutomaticStartAction"] = action
    lab = Lab.inventory(host_file(tmp_path, inventory))
    (verdict,) = (one for one in lab.assess().statements if one.aspect.name == "HOST_RESTART")
    lab.ask("shut-down-node", node="PINE")
    lab.run_until_idle()
    lab.power_on("PINE")
    lab.run(minutes=15)
    promised = set(verdict.vms) if verdict.rating is Rating.GOOD else set()
    assert {vm.id for vm in lab.vms if vm.is_running} == promised


def test_host_that_is_down_promises_no_room_and_still_names_what_comes_back(tmp_path: Path) -> None:
    lab = Lab.inventory(host_file(tmp_path))
    _, _, restart = lab.health().cards
    lab.crash("MILL-HV1")
    memory, _, restart_now = lab.health().cards
    assert (memory.rating, restart_now) == ("unknown", restart)
    assert lab.capacity(memory="1 GB").room.vms == 0


def test_no_fault_of_a_host_is_worded_for_a_cluster() -> None:
    rules = (rule for check in checks_of(is_standalone=True) for rule in check.finds if isinstance(rule, FaultRule))
    for rule in rules:
        for own, usual in zip(rule.on_host, (rule.title, rule.consequence, rule.advice), strict=True):
            assert not CLUSTER_WORDS.search(own or usual), rule.state


@pytest.mark.slow(but=["vms.DvdDrives 0 of a host", "hosts.Drives.FreeSpace 0 of a host"])
@pytest.mark.parametrize("fact", all_facts(is_host=True), ids=str)
def test_card_that_a_bad_value_changes_is_not_good_without_the_fact(fact: Fact) -> None:
    endangered = set()
    for value in fact.bad_values():
        cluster = cluster_of(fact.changed_to(value))
        if not cluster.is_standalone:
            return  # A clustered VM shows that it's a node.
        report = first_look(cluster)
        assert not CLUSTER_WORDS.search(words_of(report))
        endangered |= {card.key for card in report.cards if card.rating.is_trouble}
    report = first_look(cluster_of(fact.changed_to(ABSENT)))
    assert not CLUSTER_WORDS.search(words_of(report))
    good = {card.key for card in report.cards if card.rating is Rating.GOOD}
    is_named = report.not_checked != first_look(cluster_of(fact.sound())).not_checked
    assert fact.is_settled or is_named or good.isdisjoint(endangered)


@pytest.mark.parametrize(("free_of_c", "names"), [(80, ["DEV1"]), (300, [])])
@pytest.mark.parametrize("free_of_d", [20, 250, 1500])
def test_drive_that_can_fill_is_found_however_full_another_is(free_of_c: int, free_of_d: int, names: list[str]) -> None:
    inventory = desktop()  # The disk of DEV1 on C: can grow by 89 GB.
    for drive, free in zip(inventory["hosts"][0]["Drives"], (free_of_c, free_of_d), strict=True):
        drive["FreeSpace"] = free * GIB
    report = check_health(new_world(host_record(inventory), 1))
    found = [finding for finding in report.findings if finding.kind == "drive-can-fill"]
    assert [one.name for finding in found for one in finding.objects] == names
