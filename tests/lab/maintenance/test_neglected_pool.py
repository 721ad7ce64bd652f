"""Health, the plan and its runbook agree on a cluster with a failing drive, two copies, no witness and tied VMs."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.results.maintenance_plan import WEAK_DRIVES
from hvgui.cluster.values.ids import NodeId
from hvgui.engine import run
from hvgui.engine.state.world import Silent
from hvgui.lab.forecasts.forecast import forecast
from hvgui.lab.health.check import first_look
from hvgui.lab.health.trial import carry_out
from hvgui.requests.nodes.failures import CrashNode
from hvgui.simulation.maintenance import LabMaintenancePlan
from tests.harness.inventories.kept_imports import load_lab

INVENTORY = Path(__file__).parents[2] / "data" / "inventories" / "neglected-pool.json"


@pytest.fixture(scope="module")
def plan() -> LabMaintenancePlan:
    return load_lab(INVENTORY).plan_maintenance(start="Tue 00:30", end="Tue 03:55", seeds=1)


def _about(plan: LabMaintenancePlan, words: str) -> tuple[str, list[str]]:
    (finding,) = (finding for finding in plan.findings if words in finding.text)
    return finding.text, [cause.title for cause in finding.fixes]


@pytest.mark.slow
def test_plan_and_runbook_tell_of_the_drive_that_stops_the_preflight(plan: LabMaintenancePlan, tmp_path: Path) -> None:
    assert "A drive with a warning stops the runbook." in plan.forecast.verdict
    assert _about(plan, "preflight")[1] == ["Drive 5 of BRK-N3 reports Predictive Failure"]
    plan.save_runbook(tmp_path / "night.ps1")
    header = (tmp_path / "night.ps1").read_text(encoding="utf-8").partition("#>")[0]
    assert "stops because drive 5 of BRK-N3 reports Predictive Failure (serial number S24X)" in header
    assert "To finish all steps, start by 01:" in header


@pytest.mark.slow
def test_vms_that_stay_for_different_reasons_get_a_fix_each(plan: LabMaintenancePlan) -> None:
    fixes = _about(plan, "APP06 and APP10 can't move")[1]
    assert fixes == ["APP06 has an ISO from a local disk", "APP10 has only one possible owner"]


@pytest.mark.slow
def test_witness_is_not_promised_to_save_a_two_way_mirror(plan: LabMaintenancePlan) -> None:
    assert "witness. That isn't enough for Scratch, because too few copies" in _about(plan, "cloud witness")[0]


@pytest.mark.slow
def test_wait_for_repairs_that_the_history_has_forgotten_still_counts(plan: LabMaintenancePlan) -> None:
    assert (plan.fits_window, plan.answer) == (True, "unknown")
    assert _about(plan, "With storage repair and pauses as on 21 November")[0].endswith("and doesn't fit.")
    assert "From the first step to the last, it took 3 h 5" in plan.last_night.brief.text


def test_health_names_every_vm_at_risk_the_two_copies_and_what_the_witness_is_for() -> None:
    report = first_look(load_lab(INVENTORY).world.cluster)
    findings = {finding.kind: finding for finding in report.findings}
    assert report.cards[0].answer == "3 VMs can stay offline"
    assert findings["two-copies"].title == "Scratch has only two copies"
    assert findings["no-witness"].consequence.endswith("as in a patch night, the pool goes offline.")


def test_vms_of_a_node_that_has_just_failed_need_no_manual_start() -> None:
    world = load_lab(INVENTORY).world
    run.apply(world, CrashNode(NodeId(0)), Silent())
    findings = {finding.kind: finding for finding in first_look(world.cluster).findings}
    assert findings["vms-unavailable"].fix.advice == "Wait for the failover, or bring back BRK-N1."


def test_second_failure_is_blamed_on_the_offline_pool() -> None:
    world = load_lab(INVENTORY).world
    alone = next(vm for vm in world.cluster.vms.values() if vm.name == "APP07")
    world.cluster.put(replace(alone, highly_available=False))
    carry_out(world, [CrashNode(NodeId(0))])
    brief = forecast(world, CrashNode(NodeId(1))).brief
    assert brief is not None and "pool has lost quorum" in brief.text
    assert "isn't clustered" not in brief.text
    carry_out(world, [CrashNode(NodeId(1))])
    report = first_look(world.cluster)
    assert report.cards[1].answer == "3 volumes are offline already"
    advice = [finding.fix.advice for finding in report.findings if finding.kind == "vms-unavailable"]
    assert advice == ["Bring their storage back first."]


@pytest.mark.slow
def test_drive_that_stops_the_preflight_is_no_yes() -> None:
    options = {"nodes": ["LARK-HV2"], "start": "22:00", "seeds": 1}
    lab = Lab.sample("inherited-cluster")
    plan = lab.plan_maintenance(**options)
    assert (plan.can_work, plan.fits_window, plan.answer) == (True, True, "unknown")
    others = tuple(finding for finding in plan.forecast.findings if finding.subject != WEAK_DRIVES)
    assert replace(plan.forecast, findings=others).answer == "yes"
