"""A night answers for what its drains would: its last partners, and what is worse while nodes are down or after it."""

from types import SimpleNamespace

import pytest

from hvgui import Lab
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.results.afterward import FindingAnswer, StandingQuestion
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.harm_answer import HARM
from hvgui.cluster.results.maintenance_plan import Downtime, FindingKind, MaintenanceChoices, NightFinding, Stage
from hvgui.cluster.results.rating import Rating
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.maintenance.night import run_night
from hvgui.lab.maintenance.planning import plan_maintenance
from hvgui.lab.maintenance.side_effects import SideEffectWatch, _down_together
from hvgui.requests.verdicts.afterward import judge_afterward
from tests.harness.answers.left_behind import dynamic_vm, lab_of, nodes_of, static_vm
from tests.harness.clusters.changed_clusters import NODE1, NODE2, NODE3, change_nodes
from tests.harness.inventories.read_in_full import full_inventory, imported, vm_in

CONTROLLER = "domain_controller = true\nclustered = false"
PEAKING = "".join(dynamic_vm(f"RDS{number}", node, 4, 24) for number, node in enumerate("AABB"))
"""They need 96 GB at 14:00, and a node has 64."""


def findings_of(lab: Lab, kind: FindingKind, nodes=(NODE1,), **choices) -> list[NightFinding]:
    world = lab.world
    wanted = MaintenanceChoices(nodes=nodes, install_seconds=60.0, restart_seconds=60.0, **choices)
    findings = run_night(world, filled_in(world.cluster, world.now_ns, wanted)).findings
    return [finding for finding in findings if finding.kind is kind]


def senders(places: str) -> Lab:
    """Return a lab in which a link carries one guest, but not two."""
    vms = (static_vm(f"V{row}", node, 1, 'load = { network = "100 MB/s" }') for row, node in enumerate(places))
    return lab_of(nodes_of("AB", 64, "2022").replace("10 Gbit", "1 Gbit") + "".join(vms))


def test_shortage_while_a_node_is_down_names_that_node() -> None:
    (finding,) = findings_of(lab_of(nodes_of("AB", 64, "2022") + PEAKING), FindingKind.SIDE_EFFECT)

    assert (finding.rating, finding.subject, finding.nodes) == (Rating.WARNING, "short-at-peak", (NODE1,))
    assert finding.text.startswith("Without A: ")
    assert finding.vms


def test_shortage_that_outlasts_the_night_says_so() -> None:
    lab = lab_of(nodes_of("AB", 64, "2022") + PEAKING)

    (finding,) = findings_of(lab, FindingKind.SIDE_EFFECT, moves_back=False)

    assert (finding.subject, finding.nodes) == ("short-at-peak", ())
    assert finding.text.startswith("Afterward: ")


def test_finding_of_health_is_told_once_for_the_first_node_that_causes_it() -> None:
    (finding,) = findings_of(senders("AB"), FindingKind.SIDE_EFFECT, (NODE1, NODE2))

    assert (finding.subject, finding.nodes) == ("full-link", (NODE1,))


def test_later_node_is_looked_at_too() -> None:
    vms = (
        static_vm(f"V{node}", node, 1, 'load = { network = "100 MB/s" }\npossible_owners = ["A", "B"]') for node in "AB"
    )
    lab = lab_of(nodes_of("ABC", 64, "2022").replace("10 Gbit", "1 Gbit") + "".join(vms))

    (finding,) = findings_of(lab, FindingKind.SIDE_EFFECT, (NODE3, NODE2))

    assert (finding.subject, finding.nodes) == ("full-link", (NODE2,))


def test_lost_redundancy_is_no_side_effect() -> None:
    vms = "".join(static_vm(f"WEB{node}", node, 2, 'anti_affinity = ["web"]') for node in "AB")

    assert findings_of(lab_of(nodes_of("AB", 64, "2022") + vms), FindingKind.SIDE_EFFECT) == []


def test_vm_that_the_night_stops_is_no_side_effect_besides() -> None:
    lab = lab_of(nodes_of("AB", 64, "2022") + static_vm("DC01", "A", 2, CONTROLLER) + static_vm("WEB", "B", 2))

    (finding,) = findings_of(lab, FindingKind.LAST_PARTNER)

    assert (finding.rating, finding.subject) == (Rating.WARNING, "DC01")
    assert findings_of(lab, FindingKind.SIDE_EFFECT) == []
    assert [note for note in findings_of(lab, FindingKind.NOTE) if note.rating.is_trouble] == []


def test_night_does_not_answer_for_a_simulated_failure() -> None:
    lab = lab_of(nodes_of("AB", 64, "2022") + PEAKING + static_vm("DC01", "A", 2, CONTROLLER))

    assert findings_of(lab, FindingKind.SIDE_EFFECT, stays_down=(NODE1,)) == []
    assert findings_of(lab, FindingKind.LAST_PARTNER, stays_down=(NODE1,)) == []


def test_night_warns_once_of_a_vm_that_may_be_stuck(tmp_path) -> None:
    inventory = full_inventory()
    vm_in(inventory, "WEB")["State"] = "Stopping"
    lab = imported(inventory, tmp_path)

    notes = findings_of(lab, FindingKind.NOTE, (lab.nodes["ELM"].id,))

    assert [note.rating for note in notes if "may be stuck" in note.text] == [Rating.WARNING]


@pytest.mark.parametrize(
    ("spans", "sets"),
    [
        ([[(0, 5)], [(6, 9)]], [{0}, {1}]),
        ([[(0, 7)], [(6, 9)]], [{0, 1}]),
        ([[(0, 6)], [(6, 9)]], [{0, 1}]),
        ([[(0, None)], [(2, 3)], [(4, 5)]], [{0, 1}, {0, 2}]),
        ([[(0, 1), (4, 7)], [(5, 6)]], [{0}, {0, 1}]),
        ([[(0, 1), (4, 7)]], [{0}]),
    ],
)
def test_vms_are_down_together_while_their_downtimes_touch(spans, sets) -> None:
    downtimes = {vm: [Downtime(start, end, NODE1) for start, end in own] for vm, own in enumerate(spans)}

    assert _down_together(SimpleNamespace(downtimes=downtimes)) == sets


def watch_that_finds(foretold_as: str, monkeypatch) -> tuple[Lab, SideEffectWatch]:
    """Return a watch that finds one warning at each look."""
    lab = lab_of(nodes_of("ABC"))
    warning = FindingAnswer(
        StandingQuestion.OTHER,
        Rating.WARNING,
        "",
        "",
        "",
        subject="WEB",
        observed_code="worse",
        finding_key="worse:web",
        earlier_gravity=None,
        foretold_as=(foretold_as,),
    )
    monkeypatch.setattr(SideEffectWatch, "_find_warnings", lambda *_, **__: [warning])
    choices = filled_in(lab.world.cluster, 0, MaintenanceChoices(nodes=(NODE1,)))
    return lab, SideEffectWatch(lab.world, choices, lambda: None)


def told_by(watch: SideEffectWatch, troubles=(), interrupted=()) -> list[str]:
    night = SimpleNamespace(downtimes={}, troubles=troubles, interrupted=lambda: interrupted)
    return [finding.subject for finding in watch.findings(night, ())]


@pytest.mark.parametrize(
    ("code", "in_night"), [(HARM, {"interrupted": {0}}), (Aspect.MEMORY.code, {"troubles": [(Aspect.MEMORY, "A")]})]
)
def test_what_the_night_itself_has_shown_is_not_told_again(code: str, in_night: dict, monkeypatch) -> None:
    lab, watch = watch_that_finds(code, monkeypatch)
    watch.look_at_end(lab.world)

    assert (told_by(watch), told_by(watch, **in_night)) == (["worse"], [])


def test_batch_is_only_judged_once_all_of_its_nodes_are_down(monkeypatch) -> None:
    lab, watch = watch_that_finds(HARM, monkeypatch)
    cluster = lab.world.cluster.fork()
    in_batch = SimpleNamespace(maintenance=SimpleNamespace(batch=(NODE1, NODE2)), nodes=cluster.nodes, vms={})
    world = SimpleNamespace(cluster=in_batch, pending=lab.world.pending, fork=lab.world.fork)

    change_nodes(cluster, NODE1, state=NodeState.DOWN)
    watch.look(world)
    assert told_by(watch) == []
    change_nodes(cluster, NODE2, state=NodeState.DOWN)
    watch.look(world)
    assert told_by(watch) == ["worse"]


@pytest.mark.parametrize("max_observed", [1, 8_000])
def test_kept_moments_are_judged_as_they_would_be_at_once(max_observed: int, monkeypatch) -> None:
    monkeypatch.setattr("hvgui.lab.maintenance.side_effects._MAX_VMS_OBSERVED", max_observed)
    lab = lab_of(nodes_of("AB", 64, "2022") + PEAKING)
    later = findings_of(lab, FindingKind.SIDE_EFFECT, (NODE1, NODE2))
    look = SideEffectWatch.look

    def look_and_judge(watch: SideEffectWatch, world) -> None:
        look(watch, world)
        watch._judge_kept_moments()

    monkeypatch.setattr(SideEffectWatch, "look", look_and_judge)

    assert findings_of(lab, FindingKind.SIDE_EFFECT, (NODE1, NODE2)) == later != []


def test_margin_that_has_warned_is_not_judged_again_and_the_findings_stay_the_same(monkeypatch) -> None:
    monkeypatch.setattr("hvgui.lab.maintenance.side_effects._MAX_VMS_OBSERVED", 1)
    lab = lab_of(nodes_of("AB", 64, "2022") + PEAKING)
    warnings = []

    def findings_if(**forced) -> list[NightFinding]:
        def judge(*clusters, **options):
            answers = judge_afterward(*clusters, **options | forced)
            warnings.extend(answer.code for answer in answers if answer.warns)
            return answers

        warnings.clear()
        monkeypatch.setattr("hvgui.lab.maintenance.side_effects.judge_afterward", judge)
        return findings_of(lab, FindingKind.SIDE_EFFECT, (NODE1, NODE2))

    findings = findings_if()
    assert warnings == ["short-at-peak"]
    assert findings_if(told=()) == findings
    assert warnings == ["short-at-peak", "short-at-peak"]


@pytest.mark.slow
def test_plan_is_the_same_if_rejected_nights_are_judged_too(monkeypatch) -> None:
    # Two of four nodes can't host these at 14:00. On the slow network, further ideas are tried, mostly in vain.
    vms = "".join(dynamic_vm(f"RDS{number}", node, 4, 24) for number, node in enumerate("AABBCC"))
    world = lab_of(nodes_of("ABCD", 64, "2022").replace("10 Gbit", "1 Gbit") + vms).world
    choices = MaintenanceChoices(start_ns=0, install_seconds=300.0, restart_seconds=60.0)
    judged = []
    findings = SideEffectWatch.findings
    monkeypatch.setattr(SideEffectWatch, "findings", lambda *arguments: judged.append(None) or findings(*arguments))
    stages = (Stage.WAYS_OUT, Stage.SHORTCUTS)
    forecast = plan_maintenance(world, choices, stages=stages)
    count = len(judged)
    assert any("Without " in shortcut.text for shortcut in forecast.shortcuts), "a side effect is named as a price"

    monkeypatch.setattr("hvgui.lab.maintenance.night.run_night", lambda *arguments, **_: run_night(*arguments))

    assert plan_maintenance(world, choices, stages=stages) == forecast
    assert len(judged) - count > count


def test_night_that_stops_has_no_afterward(monkeypatch) -> None:
    watch_that_finds(HARM, monkeypatch)
    lab = lab_of(nodes_of("AB", 64, "2022") + static_vm("PIN", "A", 1, 'possible_owners = ["A"]'))

    assert findings_of(lab, FindingKind.SIDE_EFFECT, protected_vms=(0,)) == []
