"""A plan has one color, which is never green if that of its drain or its shutdown isn't."""

import json
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.inventory.writing import inventory_of
from tests.harness.answers.left_behind import dynamic_vm, lab_of, nodes_of, static_vm

pytestmark = pytest.mark.slow

_CONTROLLER = "domain_controller = true\nclustered = false"
_CASES = {
    "harmless": (static_vm("WEB", "A", 4), None),
    # They peak at 14:00, when the night is long over. B has 64 GB for all four.
    "peak": ("".join(dynamic_vm(f"RDS{number}", node, 4, 24) for number, node in enumerate("AABB")), "side-effect"),
    "only controller": (static_vm("DC01", "A", 2, _CONTROLLER), "last-partner"),
}


def plan_of(lab: Lab, **options):
    return lab.plan_maintenance(seeds=1, processes=0, **options)


def kinds_of(plan) -> set[str]:
    return {finding.kind for finding in plan.findings}


@pytest.mark.parametrize("move_back", [True, False])
@pytest.mark.parametrize("case", _CASES)
def test_plan_warns_of_what_its_drain_or_shutdown_does(case: str, move_back: bool) -> None:
    vms, kind = _CASES[case]
    lab = lab_of(nodes_of("AB", 64, "2022") + vms)
    lab.run_until("21:58")
    ratings = {lab.forecast(do, node="A").brief.rating for do in ("drain-node", "shut-down-node")}

    plan = plan_of(lab, nodes=["A"], move_back=move_back)

    assert (ratings == {Rating.GOOD}) is (kind is None)
    assert plan.rating == ("good" if kind is None else "warning")
    assert kinds_of(plan) & {"side-effect", "last-partner"} == {kind} - {None}


@pytest.mark.parametrize("at_once", [1, 2])
def test_controllers_only_count_as_down_if_they_are_so_together(at_once: int) -> None:
    vms = static_vm("DC01", "A", 2, _CONTROLLER) + static_vm("DC02", "B", 2, _CONTROLLER)

    plan = plan_of(lab_of(nodes_of("ABCDE", 64, "2022") + vms), nodes=["A", "B"], at_once=at_once)

    assert ("domain controllers that are up" in plan.verdict) is (at_once == 2)


@pytest.mark.parametrize(("node", "is_needed"), [("A", True), ("B", False)])
def test_plan_names_a_change_that_only_the_lab_has_if_it_needs_it(node: str, is_needed: bool, tmp_path: Path) -> None:
    real = lab_of(nodes_of("ABC", 64, "2022") + static_vm("PRINT", "A", 2, 'disk = "10 GB"\nclustered = false'))
    file = tmp_path / "real.json"
    file.write_text(json.dumps(inventory_of(real.world.cluster.record())), encoding="utf-8")
    lab = Lab.inventory(file)
    assert "only-in-lab" not in kinds_of(plan_of(lab, nodes=[node]))
    lab.ask("make-highly-available", vm="PRINT")

    plan = plan_of(lab, nodes=[node])

    named = [finding.text for finding in plan.findings if finding.kind == "only-in-lab"]
    assert ["PRINT isn't clustered" in text for text in named] == [True] * is_needed
    assert ("only the lab has" in plan.verdict) is is_needed
