"""A VM that was read between two states may be stuck. Jobs warn of that until a poll clears it, and refuse nothing."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.exchange.recording.live_readings import LightReading, MeasuredLoads, VmReading
from hvgui.lab.importing.present_state import with_reading
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.requests.migration.quick_migration import MoveVm
from tests.harness.inventories.read_in_full import full_inventory, imported, vm_in

KIND = "vm-in-transition"


def lab_with_web_in(state: str | int, folder: Path) -> Lab:
    inventory = full_inventory()
    vm_in(inventory, "WEB")["State"] = state
    return imported(inventory, folder)


def titles_in(lab: Lab) -> list[str]:
    return [finding.title for finding in lab.health().findings if finding.key.startswith(KIND)]


def polled(record: ClusterRecord, state: VmState | None, *, is_last_known: bool = False) -> ClusterRecord:
    web = next(vm for vm in record.vms if vm.name == "WEB")
    read = VmReading(web.guid.lower(), "WEB", "ELM", state, is_last_known=is_last_known)
    return with_reading(record, LightReading(0, (), (read,), MeasuredLoads.unknown(0, 1)), in_ns=lambda _: 0)


def move_warns(record: ClusterRecord) -> bool:
    cluster: Cluster = world_of_moment(record, 0).cluster
    web = next(vm for vm in cluster.vms.values() if vm.name == "WEB")
    yew = next(node for node in cluster.nodes.values() if node.name == "YEW")
    return KIND in [problem.code for problem in MoveVm(web.id, yew.id).check(cluster)]


@pytest.mark.parametrize(
    ("state", "shown"),
    [("Starting", "Starting"), ("Stopping", "Stopping"), ("FastSaving", "Saving"), (32773, "Saving")],
)
def test_health_mentions_the_vm_and_its_drain_warns(state: str | int, shown: str, tmp_path: Path) -> None:
    lab = lab_with_web_in(state, tmp_path)

    forecast = lab.forecast("drain-node", node="ELM")

    assert titles_in(lab) == [f"WEB may be stuck in the state {shown}"]
    assert forecast.result == "succeeded"
    assert KIND in [risk.code for risk in forecast.harm.risks]


def test_only_the_migration_of_that_vm_warns(tmp_path: Path) -> None:
    lab = lab_with_web_in("Stopping", tmp_path)

    own = lab.forecast("live-migrate", vm="WEB", to="YEW")
    other = lab.forecast("live-migrate", vm="DYN", to="YEW")

    assert (own.result, own.brief.rating, own.brief.code) == ("succeeded", Rating.WARNING, KIND)
    assert KIND not in [problem.code for problem in other.problems]


@pytest.mark.slow
@pytest.mark.parametrize("state", ["Starting", "Stopping", "Saving"])
def test_plan_warns_of_the_vm(state: str, tmp_path: Path) -> None:
    findings = lab_with_web_in(state, tmp_path).plan_maintenance().findings

    on_web = [finding for finding in findings if f"WEB may be stuck in the state {state}" in str(finding)]
    assert [finding.rating for finding in on_web] == ["warning"]


def test_only_a_poll_that_has_an_answer_clears_it(tmp_path: Path) -> None:
    record = lab_with_web_in("Stopping", tmp_path).world.cluster.record()

    assert move_warns(polled(record, None))
    assert move_warns(polled(record, VmState.RUNNING, is_last_known=True))
    assert not move_warns(polled(record, VmState.RUNNING))
    assert not move_warns(polled(record, VmState.OFF))


@pytest.mark.slow
@pytest.mark.parametrize("state", [VmState.STARTING, VmState.STOPPING, VmState.SAVING])
def test_poll_finds_it_too(state: VmState, tmp_path: Path) -> None:
    lab = lab_with_web_in("Running", tmp_path)

    assert titles_in(lab) == []
    assert move_warns(polled(lab.world.cluster.record(), state))
