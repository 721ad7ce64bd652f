"""What the past moves of some VMs teach about their route, their nodes, and the processors that they can run on."""

import json
from datetime import timedelta
from itertools import pairwise
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.windows_events import EventProvider, WindowsLog
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine import run
from hvgui.engine.state.world import Recorder
from hvgui.lab.findings.bad_migrations import with_bad_migrations
from hvgui.lab.forecasts.answers.finding_remarks import faults_among, risks_of_rehearsed_moves
from hvgui.lab.health.check import first_look
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.checks.migration.route_warnings import BAD_ROUTE
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories.kept_imports import load_lab
from tests.harness.inventories.measured_inventories import READ_AT, guid, inventory, vm

Json = dict[str, Any]
USUAL = {"seconds": 12.0}
TROUBLES: dict[str, dict[str, Any]] = {
    "slow": {"seconds": 200.0},
    "blackout": {"seconds": 14.0, "blackout_seconds": 9.0},
    "failed": {"seconds": None},
}


class Past:
    """Four nodes, of which the first runs VM0 to VM4 and the second VM5, and the events of their last days."""

    def __init__(self) -> None:
        self.content = inventory(*map(vm, range(5)), vm(5, "N2"), nodes=4, migrationEvents=[])
        self.content["incidentLogs"] = [
            {"ComputerName": f"N{number}", "LogName": log.value, "Events": []}
            | {"CompleteFrom": (READ_AT - timedelta(days=7)).isoformat(), "CompleteUntil": READ_AT.isoformat()}
            for number in range(1, 5)
            for log in WindowsLog
        ]
        self.now = READ_AT - timedelta(days=5)

    def move(self, number: int, source: int, target: int, seconds: float | None, blackout_seconds: float = 0.5) -> None:
        """Log a migration two hours after the last event. Without a duration, it fails."""
        self.now += timedelta(hours=2)
        about = [f"VM{number}", guid(number)]
        start = {"Id": 20413, "TimeCreated": self.now.isoformat(), "MachineName": f"N{source}"}
        self.content["migrationEvents"].append(start | {"Properties": [*about, f"N{target}"]})
        self.now += timedelta(seconds=seconds or 5)
        if seconds is None:
            self.log(source, WindowsLog.VMMS, EventProvider.VMMS, 21024, about, level=2)
            return
        end = {"Id": 20415, "TimeCreated": self.now.isoformat(), "MachineName": f"N{target}"}
        self.content["migrationEvents"].append(end | {"Properties": [*about, str(blackout_seconds)]})

    def log(self, node: int, log: WindowsLog, provider: str, number: int, fields: list[str], level: int) -> None:
        excerpts = self.content["incidentLogs"]
        events = next(one for one in excerpts if (one["ComputerName"], one["LogName"]) == (f"N{node}", log.value))
        event = {"RecordId": len(events["Events"]) + 1, "TimeCreated": self.now.isoformat(), "Level": level}
        events["Events"].append(event | {"ProviderName": str(provider), "Id": number, "Properties": fields})

    def lab(self, folder: Path) -> Lab:
        path = folder / "cluster.json"
        path.write_text(json.dumps(self.content), encoding="utf-8")
        return load_lab(path)


def problems_of(lab: Lab, number: int, target: int) -> tuple[Problem, ...]:
    return LiveMigrate(VmId(number), NodeId(target - 1)).check(lab.world.cluster)


def is_warned(lab: Lab, number: int, target: int) -> bool:
    problems = problems_of(lab, number, target)
    assert not blockers(problems)
    return BAD_ROUTE in [problem.code for problem in problems]


def ranking(lab: Lab, number: int) -> list[int]:
    cluster = lab.world.cluster
    rated = [target.node for target in rate_targets(cluster, VmId(number))]
    assert HostRatings(cluster).ranked(cluster.vms[VmId(number)]) == rated
    return [node + 1 for node in rated]


def with_bad_route(trouble: str, usual_moves: int = 0, bad_moves: int = 3) -> Past:
    """Return a past that ends with bad moves from N1 to N3, by other VMs than VM0."""
    past = Past()
    for count in range(usual_moves):
        past.move(1 + count % 4, 2, 4, **USUAL)
    for count in range(bad_moves):
        past.move(1 + count % 4, 1, 3, **TROUBLES[trouble])
    return past


@pytest.mark.parametrize("trouble", TROUBLES)
@pytest.mark.parametrize(
    ("usual_moves", "bad_moves"),
    [(0, 2), *(pytest.param(*counts, marks=pytest.mark.slow) for counts in ((14, 3), (3, 12)))],
)
def test_bad_route_warns_and_is_the_last_choice(trouble: str, usual_moves: int, bad_moves: int, tmp_path: Path) -> None:
    lab = with_bad_route(trouble, usual_moves, bad_moves).lab(tmp_path)
    cluster = lab.world.cluster
    assert [is_warned(lab, 0, target) for target in (2, 3, 4)] == [False, True, False]
    assert ranking(lab, 0)[-1] == 3
    assert rate_targets(cluster, VmId(0))[-1].stars <= 1
    assert BAD_ROUTE not in [problem.code for problem in QuickMigrate(VmId(0), NodeId(2)).check(cluster)]
    # Either end can be at fault, so another node prefers neither, but isn't warned.
    assert ranking(lab, 5)[0] == 4
    assert not is_warned(lab, 5, 3)
    codes = [problem.code for problem in DrainNode(NodeId(0)).check(cluster)]
    assert (BAD_ROUTE in codes) is (trouble != "failed")
    assert ("migration-failed" in codes) is (trouble == "failed")


def test_answer_says_what_happened_and_its_range_includes_it(tmp_path: Path) -> None:
    past = Past()
    for number in (1, 2):
        past.move(number, 1, 3, 200.0, 25.0)
    answer = past.lab(tmp_path).forecast("live-migrate", vm="VM0", to="N3")
    (problem,) = (problem for problem in answer.problems if problem.code == BAD_ROUTE)
    assert problem.message.startswith("The last 2 live migrations from N1 to N3 took up to 3 min 20 s, with blackouts")
    assert answer.blackout_seconds.high == 25
    assert answer.duration_seconds.high > 150


@pytest.mark.parametrize("trouble", TROUBLES)
def test_node_that_went_badly_with_two_others_is_blamed_alone(trouble: str, tmp_path: Path) -> None:
    past = Past()
    past.move(1, 1, 3, **TROUBLES[trouble])
    past.move(2, 4, 3, **TROUBLES[trouble])
    lab = past.lab(tmp_path)
    assert [is_warned(lab, 5, target) for target in (1, 3, 4)] == [False, True, False]


@pytest.mark.parametrize("trouble", TROUBLES)
@pytest.mark.parametrize("why", ["one VM", "recovered", "rare"])
def test_no_warning_without_a_bad_record(trouble: str, why: str, tmp_path: Path) -> None:
    past = Past()
    bad = TROUBLES[trouble]
    moves = {
        "one VM": [(1, bad)] * 3,
        "recovered": [(1, bad), (2, bad), (3, bad), (1, USUAL), (2, USUAL), (3, USUAL)],
        "rare": [(1, USUAL), (2, USUAL), (3, bad), (4, USUAL), (1, USUAL), (2, bad)],
    }
    for number, how in moves[why]:
        past.move(number, 1, 3, **how)
    assert not is_warned(past.lab(tmp_path), 0, 3)


def test_way_back_warns_until_it_has_gone_well(tmp_path: Path) -> None:
    past = Past()
    for number in (1, 2):
        past.move(number, 3, 1, **TROUBLES["slow"])
    assert is_warned(past.lab(tmp_path), 0, 3)
    for number in (1, 2, 3):
        past.move(number, 1, 3, **USUAL)
    assert not is_warned(past.lab(tmp_path), 0, 3)


def test_failures_that_the_vms_explain_say_nothing_about_the_route(tmp_path: Path) -> None:
    past = with_bad_route("failed")
    for entry in past.content["vms"][1:5]:
        entry["HardDrives"][0]["Path"] = f"D:\\{entry['Name']}.vhdx"
    assert not is_warned(past.lab(tmp_path), 0, 3)


def test_unfinished_move_without_an_error_is_no_failure(tmp_path: Path) -> None:
    past = with_bad_route("failed")
    del past.content["incidentLogs"]
    assert not is_warned(past.lab(tmp_path), 0, 3)


def test_failed_moves_outlast_saving(tmp_path: Path) -> None:
    with_bad_route("failed").lab(tmp_path).save(tmp_path / "saved.hvlab")
    assert is_warned(Lab.load(tmp_path / "saved.hvlab"), 0, 3)


@pytest.mark.parametrize(
    ("way", "uptime_hours", "logs", "can_return"),
    [
        ((3, 1), 500, "unread", True),
        ((3, 1), None, "quiet", True),
        ((3, 2, 1), 500, "unread", True),
        ((3, 2, 1), 116, "quiet", True),  # The last migration has reset its uptime.
        ((3, 2, 1), 116, "unread", False),
        ((3, 1), 2, "quiet", False),
        ((3, 1), None, "start", False),
        ((3, 1), None, "unread", False),
        ((3, 2), 500, "quiet", False),  # No migration has taken it to where it is.
    ],
)
def test_vm_can_return_to_an_older_processor_until_it_restarts(way, uptime_hours, logs, can_return, tmp_path) -> None:
    past = Past()
    old = {"Name": "Intel(R) Xeon(R) CPU E5-2680 v4 @ 2.40GHz"}
    past.content["hosts"][2]["Processors"] = [socket | old for socket in past.content["hosts"][2]["Processors"]]
    for source, target in pairwise(way):
        past.move(0, source, target, **USUAL)
    if uptime_hours is not None:
        past.content["vms"][0]["Uptime"] = uptime_hours * 3600
    if logs == "start":
        past.now += timedelta(hours=1)
        past.log(1, WindowsLog.WORKER, EventProvider.WORKER, 18500, ["VM0", guid(0)], level=4)
    if logs == "unread":
        del past.content["incidentLogs"]
    lab = past.lab(tmp_path)
    assert (not blockers(problems_of(lab, 0, 3))) is can_return
    assert blockers(problems_of(lab, 1, 3))
    if can_return:
        for request in ("turn-off", "start"):
            lab.ask(request, vm="VM0")
            lab.run_until_idle()
        assert [problem.code for problem in blockers(problems_of(lab, 0, 3))] == ["processor-features"]


@pytest.mark.parametrize("trouble", TROUBLES)
def test_rehearsed_move_does_not_settle_a_bad_route(tmp_path: Path, trouble: str) -> None:
    past = Past()
    for number in range(1, 5):
        past.move(number, 1, 2, **TROUBLES[trouble])
    lab = past.lab(tmp_path)
    assert BAD_ROUTE in {fault.code for fault in faults_among(problems_of(lab, 0, 2))}
    world, recorder = lab.world.fork(), Recorder()
    assert run.apply(world, LiveMigrate(VmId(0), NodeId(1)), recorder).accepted
    run.advance_to(world, world.now_ns + 300 * 10**9, recorder)
    assert BAD_ROUTE in {risk.code for risk in risks_of_rehearsed_moves(world.cluster, recorder.tasks)}


@pytest.mark.slow(but=["failed"])
@pytest.mark.parametrize("trouble", TROUBLES)
def test_bad_route_has_one_finding_that_names_its_nodes(trouble: str, tmp_path: Path) -> None:
    findings = first_look(with_bad_route(trouble).lab(tmp_path).world.cluster).findings
    (finding,) = (finding for finding in findings if finding.kind in ("bad-migrations", "migration-failed"))
    assert [thing.name for thing in finding.objects if thing.kind == "node"] == ["N1", "N3"]


@pytest.mark.parametrize("has_slow_moves", [False, True])
def test_wrong_clock_explains_the_failed_moves_of_a_node_but_not_its_slow_ones(has_slow_moves: bool, tmp_path) -> None:
    past = Past()
    for number, other_node in ((1, 1), (2, 4)):
        past.move(number, other_node, 3, **TROUBLES["failed"])
        if has_slow_moves:
            past.move(number + 2, 3, other_node, **TROUBLES["slow"])
    cluster = past.lab(tmp_path).world.cluster
    cluster.put(replace(cluster.gaps, faults=(ReportedFault(BadState.CLOCK, "N3"),)))
    assert [finding.key for finding in with_bad_migrations(cluster, [])] == ["bad-migrations:n3"] * has_slow_moves
