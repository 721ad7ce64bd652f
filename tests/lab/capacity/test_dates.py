"""Until when resources last: trends, jumps, ranges, and the same dates in Health."""

from collections.abc import Callable
from datetime import timedelta

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import Readings, daily_series
from hvgui.cluster.results.capacity import CapacityResource, growth_factor
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.measurements.trend import trend_of
from hvgui.cluster.values.calendar import MONTH_DAYS
from hvgui.cluster.values.units import GIB
from hvgui.lab.capacity.report import MORE_HISTORY, capacity_report
from hvgui.lab.health.check import first_look
from tests.harness.answers.capacity_promises import TODAY, forecast_and_truth
from tests.harness.clusters.small_cluster import small_record, small_vm


def _days(used: list[float], limit: float) -> float:
    trend = trend_of(list(enumerate(used)))
    return CapacityResource("memory", "", "", used[-1], limit, "", TODAY, trend=trend).runway.days


def test_straight_lines_of_the_published_examples() -> None:
    assert _days([15.0 * day for day in range(14)], 13 * 15 + 630) == pytest.approx(42)
    used = [1000.0 - free for free in (819, 816, 789, 786, 759, 756, 729, 726, 699, 696, 669, 666, 639, 636)]
    assert trend_of(list(enumerate(used))).per_day == pytest.approx(14.815, abs=0.001)
    assert round(_days(used, 1000)) == 43


def test_entered_growth_is_compounded() -> None:
    assert growth_factor(10, 5) == pytest.approx(1.61051)
    runway = CapacityResource("memory", "", "", 1200, 1500, "", TODAY, growth_percent=20).runway
    assert round(runway.days / MONTH_DAYS, 1) == 14.7


@pytest.mark.parametrize(
    ("use", "per_day"),
    [
        (lambda day: 1000 + 400 * (day > 300), 0),
        (lambda day: 1000 + day + 400 * (day > 360), 1),
        (lambda day: 1000 + day + 20 * min(21, max(0, day - 200)), 1),
        (lambda day: 1000 + day - 300 * (day > 100), 1),
        (lambda day: 1000 + 60 * (day // 30), 2),
        (lambda day: 1000 + 3 * max(0, day - 250), 3),
    ],
    ids=["only a jump", "a jump last week", "a project of weeks", "a cleanup", "a step each month", "a new pace"],
)
def test_one_jump_is_no_trend_but_many_are(use: Callable[[int], float], per_day: float) -> None:
    assert trend_of([(day, use(day)) for day in range(365)]).per_day == pytest.approx(per_day, rel=0.1)


def test_jump_between_monthly_readings_is_left_out() -> None:
    trend = trend_of([(0, 1000), (30, 1030), (61, 1500), (91, 1531), (122, 1560)])
    assert (trend.per_day, trend.jumps) == (pytest.approx(1, rel=0.1), 1)


@pytest.mark.slow
def test_true_date_is_in_the_range_in_8_of_10_histories() -> None:
    cases = [forecast_and_truth(seed) for seed in range(5_000, 5_200)]
    assert sum(runway.earliest_days <= days <= runway.latest_days for runway, days in cases) >= 160
    assert sum(runway.latest_days < 4 * runway.earliest_days for runway, _ in cases) >= 100, "a range says something"


def _growing(days: int, gib_per_day: float) -> Cluster:
    """Return three nodes with 24 GB of VMs, and room for 32 GB more."""
    cluster = Cluster(small_record(tuple(small_vm(number, number % 3) for number in range(6)), nodes=3))
    used = {TODAY - timedelta(ago): (8 - ago * gib_per_day / 3) * GIB for ago in range(days)}
    nodes = (daily_series("clusternode.memory.usage.guest", f"node{number}", used) for number in (1, 2, 3))
    cluster.put(Readings(history=tuple(nodes)))
    return cluster


def test_few_days_give_no_date_and_say_how_to_get_one() -> None:
    report = capacity_report(_growing(4, 1))
    assert [resource.runway.until for resource in report.resources] == [None] * len(report.resources)
    assert (report.answer.rating, MORE_HISTORY in report.answer.text) == (Rating.UNKNOWN, True)


def test_short_flat_history_confirms_nothing() -> None:
    card = capacity_report(_growing(10, 0)).cards[0]
    assert (card.rating, card.answer) == (Rating.UNKNOWN, "No limit in sight")


def test_health_has_the_date_of_capacity_in_its_card_and_finding() -> None:
    cluster = _growing(20, 1)
    memory, health = capacity_report(cluster).resources[0], first_look(cluster)
    assert memory.runway.days == pytest.approx(32, rel=0.01)
    assert health.finding("runs-out:memory").days_left == memory.runway.days
    assert (health.cards[3].rating, health.cards[3].answer.split()[0]) == (Rating.WARNING, "Memory:")
