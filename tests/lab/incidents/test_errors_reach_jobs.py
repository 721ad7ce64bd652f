"""An error in Windows' logs reaches the jobs on what it names, and worse logs never give a better answer."""

import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from itertools import pairwise
from pathlib import Path
from random import Random
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.windows_events import EventProvider
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.forecasts.forecast import forecast
from hvgui.requests.conditions.checked import CheckedCondition, ConditionState, check_conditions
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.storage.disks import AddDisks, NewDisk
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.answers.jumbled_logs import RECORD
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.answers.written_logs import MIDNIGHT_MS, WrittenLogs

Json = dict[str, Any]
Write = Callable[[WrittenLogs, float], None]
DAY = 86_400
END = 7 * DAY
RECENT = END - 10_000
FIRST, SECOND, _ = RECORD.vms
OF_FIRST = (FIRST.name, FIRST.guid)
TARGET = NodeId(2)
JOBS: dict[str, Request] = {
    "move": LiveMigrate(FIRST.id, TARGET),
    "move elsewhere": LiveMigrate(FIRST.id, NodeId(1)),
    "move another": LiveMigrate(SECOND.id, TARGET),
    "checkpoint": TakeSnapshot(FIRST.id),
    "add disk": AddDisks(FIRST.id, (NewDisk(DiskKind.DYNAMIC, "More", GIB, volume=FIRST.disks[0].volume),)),
}
OF_THE_VM = JOBS.keys() - {"move another"}
ONTO_TARGET = {"move", "move another"}


def crash(logs: WrittenLogs, seconds: float) -> None:
    logs.add(seconds, "NODE1 NODE2", 1135, "NODE3")
    logs.unclean_start(seconds + 300, "NODE3", code="209")


def of_vm(number: int, *fields: str, provider: str = "", message: str = "") -> Write:
    def write(logs: WrittenLogs, seconds: float) -> None:
        logs.add(seconds, "NODE1", number, *OF_FIRST, *fields, level=2, provider=provider, message=message)

    return write


def on_node(node: str, number: int, *fields: str) -> Write:
    return lambda logs, seconds: logs.add(seconds, node, number, *fields, level=2)


ERRORS: dict[str, tuple[Write, set[str], set[str]]] = {
    "checkpoint": (of_vm(18012), {"checkpoint"}, set()),
    "backup": (of_vm(10150), {"checkpoint"}, set()),
    "migration": (of_vm(21024), {"move", "move elsewhere"}, set()),
    "logon right": (of_vm(21024, "0x80070569"), {"move", "move elsewhere", "checkpoint"}, set()),
    "crash": (crash, ONTO_TARGET, set()),
    "lone crash": (lambda logs, seconds: logs.unclean_start(seconds, "NODE3", code="209"), ONTO_TARGET, set()),
    "volume": (on_node("NODE3", 5142, "Volume1", "Disk", "(1460)"), ONTO_TARGET | {"checkpoint", "add disk"}, set()),
    "any text": (of_vm(21502, "It failed."), set(), OF_THE_VM),
    "file": (of_vm(21502, "Belegt (0x80070020)."), OF_THE_VM, set()),
    "unknown of VM": (of_vm(9999, provider=EventProvider.VMMS), set(), OF_THE_VM),
    "unknown of volume": (on_node("NODE2", 9998, "Volume1"), set(), set(JOBS)),
    "unknown of node": (on_node("NODE3", 9997, "something"), set(), ONTO_TARGET),
    "migration elsewhere": (on_node("NODE2", 21024, *OF_FIRST), set(), set()),
    "restart": (lambda logs, seconds: logs.clean_restart(seconds, "NODE3"), set(), set()),
}
"""What is logged, the jobs that warn of it, and those that quote it."""


def moment(seconds: float) -> datetime:
    return datetime.fromtimestamp(MIDNIGHT_MS / 1000 + seconds, UTC)


def inventory_with(*errors: tuple[Write, float]) -> Json:
    logs = WrittenLogs("NODE1 NODE2 NODE3", END)
    for write, seconds in sorted(errors, key=lambda error: error[1]):
        write(logs, seconds)
    inventory: Json = json.loads(json.dumps(inventory_of(RECORD, moment(END), logs.excerpts())))
    for vm in inventory["vms"]:
        vm["HardDrives"][0]["Path"] = f"C:\\ClusterStorage\\Volume1\\{vm['Name']}.vhdx"
    for host in inventory["hosts"]:
        host["ClockOffsetSeconds"] = 0
    inventory["networkNames"] = [{"Name": "Cluster Name", "StatusKerberos": 0, "StatusDNS": 0}]
    inventory["errorLogs"] = [{"ComputerName": node.name, "Events": []} for node in RECORD.nodes]
    return inventory


def move_to_target(began_seconds: float, seconds: float = 20.0, blackout_seconds: float = 0.5) -> list[Json]:
    began = moment(began_seconds)
    ended = began + timedelta(seconds=seconds)
    start = {"Id": 20413, "TimeCreated": began.isoformat(), "MachineName": "NODE1", "Properties": [*OF_FIRST, "NODE3"]}
    end = {"Id": 20415, "TimeCreated": ended.isoformat(), "MachineName": "NODE3"}
    return [start, end | {"Properties": [*OF_FIRST, str(blackout_seconds)]}]


def lab_of(inventory: Json, folder: Path) -> Lab:
    path = folder / "cluster.json"
    path.write_text(json.dumps(inventory), encoding="utf-8")
    return Lab.inventory(path)


def warnings_of(cluster: Cluster) -> set[tuple[str, str]]:
    """Return each job with the cause of each of its warnings."""
    return {(name, problem.condition_code) for name, job in JOBS.items() for problem in job.check(cluster)}


def rows_of(cluster: Cluster, name: str) -> list[CheckedCondition]:
    return check_conditions(cluster, JOBS[name], JOBS[name].check(cluster))


def quoting_jobs(cluster: Cluster) -> set[str]:
    return {name for name in JOBS if any(row.why.startswith("Event ") for row in rows_of(cluster, name))}


def state_of(cluster: Cluster, name: str, key: str) -> ConditionState:
    return next(row.state for row in rows_of(cluster, name) if row.condition.key == key)


@pytest.mark.slow(but=["checkpoint", "crash", "any text"])
@pytest.mark.parametrize("name", ERRORS)
def test_error_reaches_the_jobs_on_what_it_names(name: str, tmp_path: Path) -> None:
    write, warning, quoting = ERRORS[name]
    cluster = lab_of(inventory_with((write, RECENT)), tmp_path).world.cluster
    assert ({job for job, _ in warnings_of(cluster)}, quoting_jobs(cluster)) == (warning, quoting)
    is_passed = state_of(cluster, "move", "M18") is ConditionState.PASSED
    assert is_passed is ("move" not in warning | quoting)
    if name in ("checkpoint", "any text"):
        assert state_of(cluster, "checkpoint", "C6") is not ConditionState.PASSED
    stars = {target.node: target.stars for target in rate_targets(cluster, FIRST.id)}
    assert (stars[TARGET] < 1) is (name in ("crash", "lone crash", "volume"))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["checkpoint", "migration", "crash", "volume"])
@pytest.mark.parametrize("later_seconds", [-2_000, 2_000])
def test_error_warns_until_such_a_job_has_succeeded(name: str, later_seconds: int, tmp_path: Path) -> None:
    inventory = inventory_with((ERRORS[name][0], 2 * DAY))
    job = "checkpoint" if name == "checkpoint" else "move"
    if job == "checkpoint":
        inventory["vms"][0]["LastSuccessfulBackupTime"] = moment(2 * DAY + later_seconds).isoformat()
    else:
        # The earlier one still ends after the error.
        inventory["migrationEvents"] = move_to_target(2 * DAY + later_seconds, 3_000)
    cluster = lab_of(inventory, tmp_path).world.cluster
    assert bool(JOBS[job].check(cluster)) is (later_seconds < 0)
    assert not quoting_jobs(cluster)


@pytest.mark.slow
def test_errors_of_more_than_a_week_ago_reach_no_job(tmp_path: Path) -> None:
    inventory = inventory_with(*((write, -DAY - 5_000 * row) for row, (write, *_) in enumerate(ERRORS.values())))
    cluster = lab_of(inventory, tmp_path).world.cluster
    assert (warnings_of(cluster), quoting_jobs(cluster)) == (set(), set())


@pytest.mark.parametrize(
    ("write", "words"),
    [
        (of_vm(21024), "The code of its cause wasn't read."),
        (of_vm(21024, "0x80070020"), "Error 0x80070020: a file is in use"),
        (of_vm(21024, message="Ein Fehler (0x8009030E)."), "Error 0x8009030E: no credentials"),
        (of_vm(21024, message="Fermée (0x80072746). Refusée (0x8007274D)."), "port 6600"),
        (of_vm(21024, message="Verweigert (0x80070005)."), "Kerberos"),
        (of_vm(21024, message="Verweigert: C:\\a.vhdx (0x80070005)."), "icacls"),
        (of_vm(21024, "0x80070005"), "unknown"),
        (of_vm(21024, message="(0x80070002) (0xC03A0099)"), "0xC03A0099. The cause is unknown"),
    ],
)
def test_failed_migration_gives_its_code(write: Write, words: str, tmp_path: Path) -> None:
    (problem,) = JOBS["move"].check(lab_of(inventory_with((write, RECENT)), tmp_path).world.cluster)
    assert words in str(problem)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(10))
def test_worse_logs_never_give_a_better_answer(seed: int, tmp_path: Path) -> None:
    chance = Random(seed)
    errors: list[tuple[Write, float]] = []
    # Each is its start, its duration and its blackout. From ten on, they calibrate the forecast.
    starts = sorted(chance.sample(range(0, END - DAY, 20_000), chance.choice((2, 2, 12))))
    moves = [[start, chance.uniform(10, 14), 0.5] for start in starts]
    answers = []
    for _ in range(7):
        events = [event for move in moves for event in move_to_target(*move)]
        lab = lab_of(inventory_with(*errors) | {"migrationEvents": events}, tmp_path)
        result = forecast(lab.world, JOBS["move"])
        stars = next(target.stars for target in rate_targets(lab.world.cluster, FIRST.id) if target.node == TARGET)
        figures = (result.brief.rating.rank, -stars, result.duration_seconds.high, result.blackout_seconds.high)
        answers.append((warnings_of(lab.world.cluster), figures))
        if chance.random() < 0.6:
            write, *_ = chance.choice(list(ERRORS.values()))
            errors.append((write, chance.uniform(DAY, END - 1_000)))
        else:
            chance.choice(moves[-3:])[chance.choice((1, 2))] *= chance.uniform(1.1, 8)
    for (warnings, figures), (later_warnings, later_figures) in pairwise(answers):
        assert warnings <= later_warnings
        assert all(figure <= later for figure, later in zip(figures, later_figures, strict=True))
