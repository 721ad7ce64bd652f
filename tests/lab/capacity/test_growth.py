"""Growth that isn't a straight line: its range, its findings, and that the nearest date leads."""

from collections.abc import Callable, Sequence
from datetime import timedelta
from pathlib import Path
from statistics import median
from typing import Any

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.capacity import CapacityQuestion, CapacityReport, CapacityResource, SpareFor
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.rules.measurements.trend import trend_of
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.exchange.reports.capacity_report import capacity_html
from hvgui.lab.capacity.options import capacity_options
from hvgui.lab.capacity.report import capacity_report
from hvgui.lab.health.check import first_look, validate
from hvgui.lab.health.trial import try_fix
from hvgui.lab.validation.running import BY_ID, ValidationPlan
from tests.harness.answers.growth_histories import KINDS, TUNING, runway_and_truth
from tests.harness.inventories.measured_inventories import READ_AT, imported, inventory, vm

_SIZE_GIB = 10_000
_Use = Callable[[int], float]
"""GB on a day. Day 0 is that of the reading."""


def _daily(series: str, name: str, gib: Sequence[float], ended_days_ago: int = 0) -> dict[str, Any]:
    start = READ_AT.replace(hour=0) - timedelta(len(gib) - 1 + ended_days_ago)
    values = ",".join(f"{value * GIB:.0f}" for value in gib)
    return {"Series": series, "Name": name, "Start": start.isoformat(), "StepSeconds": 86_400, "Values": values}


def _cluster(folder: Path, use: _Use, ended_days_ago: int = 0, memory: _Use = lambda _: 16, **more: Any) -> Cluster:
    """Return a cluster with 16 GB of VMs, whose Volume1 has this use, and whose Volume2 is large and empty."""
    days, volumes, history = range(-199 - ended_days_ago, 1 - ended_days_ago), [], []
    for name, size_gib, used in (("Volume1", _SIZE_GIB, use), ("Volume2", 60_000, lambda _: 100)):
        partition = {"Size": size_gib * GIB, "UsedSpace": round(used(0) * GIB)}
        info = {"FriendlyVolumeName": f"C:\\ClusterStorage\\{name}", "Partition": partition}
        volumes.append({"Name": f"Disk of {name}", "OwnerNode": "N1", "SharedVolumeInfo": [info]})
        history.append(_daily("Volume.Size.Total", name, [size_gib] * len(days), ended_days_ago))
        history.append(_daily("Volume.Size.Available", name, [size_gib - used(day) for day in days], ended_days_ago))
    history.append(_daily("ClusterNode.Memory.Usage.Guest", "N1", [*map(memory, days)], ended_days_ago))
    read = inventory(vm(0), vm(1, "N2"), sharedVolumes=volumes, history=history, **more)
    return Cluster(imported(read, folder).record)


def _resource(report: CapacityReport, name: str = "Volume1") -> CapacityResource:
    return next(resource for resource in report.resources if resource.name == name)


def _rise(days: int, gib_per_day: float, today_gib: float = 8000) -> _Use:
    return lambda day: today_gib + gib_per_day * max(day, -days) + 5 * (day % 3)


@pytest.mark.slow
@pytest.mark.parametrize("is_monthly", [False, True], ids=["daily", "monthly"])
@pytest.mark.parametrize("kind", KINDS)
def test_true_date_is_rarely_before_the_range(kind: str, is_monthly: bool) -> None:
    cases = [runway_and_truth(kind, seed, TUNING, is_monthly=is_monthly) for seed in range(2_000, 2_030)]
    assert sum(days < runway.earliest_days for runway, days in cases) <= 3
    least = {("linear", False): 0.85, ("linear", True): 0.65}.get((kind, is_monthly), 0.1)
    assert median(runway.earliest_days / days for runway, days in cases) > least, "a range says something"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("use", "days_left"),
    [
        (_rise(3, 400), 4.25),
        (_rise(10, 280), 6),
        (_rise(55, 50), 34),
        (lambda day: 8000 - 280 * sum(ago % 7 > 1 for ago in range(min(-day, 14))), 8.5),
        (lambda day: 8000 + 200 * max(day, -12) + 3000 * (day < -60), 8.5),
    ],
    ids=["three days", "ten days", "eight weeks", "not on weekends", "after an old cleanup"],
)
def test_rise_that_has_not_ended_is_a_finding(use: _Use, days_left: int, tmp_path: Path) -> None:
    cluster = _cluster(tmp_path, use)
    finding, report = first_look(cluster).finding("volume-full:volume1"), capacity_report(cluster)
    assert finding.days_left == pytest.approx(days_left, rel=0.2) == _resource(report).runway.days
    assert ("has grown by" in finding.title, report.answer.rating) == (True, Rating.BAD)


@pytest.mark.slow
def test_health_and_capacity_give_the_same_advice_on_a_volume_that_fills_fast(tmp_path: Path) -> None:
    record = _cluster(tmp_path, _rise(10, 280)).record()
    world = new_world(replace(record, volumes=record.volumes[:1]), 1)
    finding, report = first_look(world.cluster).finding("volume-full:volume1"), capacity_report(world.cluster)
    option = next(option for option in capacity_options(world) if option.kind == "storage")
    assert (finding.fix.advice.startswith("Find out"), finding.fix.requests) == (True, option.requests)
    assert option.requests[0].size_bytes == pytest.approx(1.25 * _SIZE_GIB * GIB, abs=512 * GIB)
    assert (report.room.vms, "soon be full" in report.room.why) == (0, True)
    assert "because the recent rise may end or go on" in report.answer.sentence
    trial = try_fix(world, finding)
    assert (trial.caused, trial.after.rating) == ((), Rating.WARNING), "it only buys time"


@pytest.mark.slow
def test_volume_that_fills_has_one_date_in_headline_options_and_validate(tmp_path: Path) -> None:
    cluster = _cluster(tmp_path, _rise(10, 280))
    report, as_it_is = capacity_report(cluster), capacity_options(new_world(cluster.record(), 1))[0]
    assert report.answer.sentence.startswith(f"The volume Volume1 will be critically full by {as_it_is.cells[1]}.")
    assert (as_it_is.cells[2], as_it_is.rating) == (f"Volume1, then all storage ({report.runway.text})", Rating.BAD)
    (finding,) = validate(cluster, ValidationPlan((BY_ID["storage.csv-space"],))).results[0].findings
    assert "critically full in about 6 days." in finding.sentence


@pytest.mark.slow
def test_rise_is_a_finding_long_before_the_volume_is_full(tmp_path: Path) -> None:
    finding = first_look(_cluster(tmp_path, _rise(10, 60, today_gib=3000))).finding("volume-rising:volume1")
    assert (finding.severity, finding.days_left) == (HealthSeverity.WARNING, pytest.approx(112, rel=0.05))


@pytest.mark.slow
@pytest.mark.parametrize(
    "use",
    [
        lambda day: 7000 + 280 * min(-4, max(day, -14)),
        lambda day: 5000 + 2000 * (day > -2),
        lambda day: 5000 + 1000 * (day > -9) + 1000 * (day > -2),
        lambda day: 4000 + 100 * ((day + 25) % 30),
    ],
    ids=["a rise that has ended", "one jump", "two jumps", "a tooth like all others"],
)
def test_what_is_over_or_usual_is_no_rise(use: _Use, tmp_path: Path) -> None:
    assert [found.key for found in first_look(_cluster(tmp_path, use)).findings if "volume" in found.kind] == []


def test_jump_between_the_last_two_readings_may_go_on() -> None:
    trend = trend_of([(0, 1000), (30, 1030), (60, 1060), (90, 1090), (120, 2000)])
    assert (trend.per_day, trend.rise.is_pace) == (pytest.approx(1), False)
    assert trend.days_range(900)[0] < 30


def test_sawtooth_ends_with_its_first_peak_at_the_limit() -> None:
    trend = trend_of([(day, 1000 + day + 10 * (day % 30)) for day in range(-199, 1)])
    assert trend.days_until_used(200) == pytest.approx(200 / 11), "within this tooth"
    assert trend.days_until_used(590) == pytest.approx(300, rel=0.15)


@pytest.mark.slow
def test_range_of_compound_growth_holds_the_date_in_the_chart_too(tmp_path: Path) -> None:
    volume = _resource(capacity_report(_cluster(tmp_path, lambda day: 6000 * 1.4 ** (day / 365))))
    assert 0.85 * 521 < volume.runway.earliest_days < 521 < volume.runway.latest_days
    assert (volume.runway.days, "speeds up" in volume.trend.basis) == (pytest.approx(521, rel=0.02), True)
    assert volume.expected(volume.runway.earliest).high == pytest.approx(0.97 * volume.limit, rel=0.002)


@pytest.mark.slow
def test_reading_continues_a_history_that_ended_long_ago(tmp_path: Path) -> None:
    cluster = _cluster(tmp_path, lambda day: 3000 if day else 8400, 214, memory=lambda _: 8)
    report = capacity_report(cluster)
    assert _resource(report).runway.days == pytest.approx(1300 / (5400 / 214), rel=0.01)
    assert _resource(report, "memory").trend.per_day == pytest.approx(8 * GIB / 214, rel=0.01)


def test_history_of_memory_ends_at_the_memory_of_the_reading(tmp_path: Path) -> None:
    report = capacity_report(_cluster(tmp_path, lambda _: 100, memory=lambda day: 15 + day / 100))
    memory = _resource(report, "memory")
    assert memory.history[-1][1] == pytest.approx(memory.used)
    assert "adjusted to match the memory that was in use" in memory.trend.basis


@pytest.mark.parametrize(
    ("priority", "sentence"),
    [(Priority.MEDIUM, "Storage runs out first: it lasts"), (Priority.NO_AUTO_START, "Storage will be full by")],
)
def test_date_of_all_storage_leads_once(priority: Priority, sentence: str, tmp_path: Path) -> None:
    cluster = Cluster(imported(inventory(vm(0), vm(1, "N2")), tmp_path).record)
    cluster.put(replace(cluster.vms[0], priority=priority))
    told = capacity_report(cluster, 0, CapacityQuestion(growth_percent=300)).answer.sentence
    assert (told.startswith(f"At 300 % growth a year, {sentence.lower()}"), told.count("2028")) == (True, 1)


@pytest.mark.slow
@pytest.mark.parametrize("state", ["sound", "obstacle", "no memory", "not read", "too few nodes"])
def test_nearest_date_is_in_headline_card_and_report(state: str, tmp_path: Path) -> None:
    unread = {"quorum": {}} if state == "not read" else {}
    cluster = _cluster(tmp_path, lambda day: 8000 + 20 * day, **unread)
    if state == "obstacle":
        cluster.put(replace(cluster.vms[0], priority=Priority.NO_AUTO_START))
    if state == "no memory":
        cluster.put(replace(cluster.nodes[0], memory_bytes=12 * GIB, root_reserve_bytes=GIB))
    spare_for = SpareFor.TWO_NODES if state == "too few nodes" else SpareFor.NODE
    report = capacity_report(cluster, 0, CapacityQuestion(spare_for=spare_for))
    full, card = "The volume Volume1 will be critically full by Feb 2027.", report.cards[2]
    # Only what has run out already is nearer.
    assert report.answer.sentence.endswith(full) if state == "no memory" else report.answer.sentence.startswith(full)
    assert (card.answer, card.rating, card.resource.name) == ("Feb 2027", Rating.WARNING, "Volume1")
    assert full in "".join(capacity_html(report, ()))
