"""A night in which the clocks may change isn't promised by its length on an ordinary day."""

import json

import pytest

from hvgui import Lab
from hvgui.lab.maintenance.clock_changes import possible_shifts_seconds
from tests.harness.inventories.measured_inventories import inventory, vm

_SPRING = "2027-03-23T09:10:00Z"
_AUTUMN = "2027-10-26T09:10:00Z"


def _lab(folder, collected: str, offset_minutes: int) -> Lab:
    path = folder / "cluster.json"
    content = inventory(vm(0), vm(1, "N2"), nodes=3, collected=collected, utcOffsetMinutes=offset_minutes)
    path.write_text(json.dumps(content), encoding="utf-8")
    return Lab.inventory(path)


@pytest.mark.parametrize(
    ("collected", "offset_minutes", "start", "end", "shifts"),
    [
        (_SPRING, 60, "Sun 01:00", "Sun 03:30", {3600}),
        (_SPRING, 60, "Sat 01:00", "Sat 03:30", set()),
        (_SPRING, 60, "Sun 04:00", "Sun 06:00", set()),
        (_SPRING, 540, "Sun 01:00", "Sun 03:30", set()),  # Japan and its neighbors have no summer time.
        (_AUTUMN, 60, "Sun 00:00", "Sun 04:00", {-3600}),  # London
    ],
)
def test_shifts_are_those_of_the_zones_with_the_offset_that_was_read(
    collected, offset_minutes, start, end, shifts, tmp_path
) -> None:
    lab = _lab(tmp_path, collected, offset_minutes)
    cluster = lab.world.cluster
    start_ns, end_ns = (cluster.calendar.parse(moment, lab.world.now_ns) for moment in (start, end))

    assert possible_shifts_seconds(cluster, start_ns, end_ns) == shifts


@pytest.mark.slow
@pytest.mark.parametrize(
    ("collected", "day", "start", "end", "answer"),
    [
        (_SPRING, "Sat", "01:00", "03:30", "yes"),
        (_SPRING, "Sun", "01:00", "03:30", "unknown"),
        (_SPRING, "Sun", "01:00", "05:00", "yes"),
        (_AUTUMN, "Sat", "00:50", "02:05", "no"),
        (_AUTUMN, "Sun", "00:50", "02:05", "unknown"),
    ],
)
def test_plan_is_unknown_only_if_the_change_decides_it(collected, day, start, end, answer, tmp_path) -> None:
    lab = _lab(tmp_path, collected, 60)

    plan = lab.plan_maintenance(
        start=f"{day} {start}", end=f"{day} {end}", install_minutes=25, restart_minutes=8, seeds=1
    )

    assert 90 < plan.duration_seconds / 60 < 135
    assert plan.answer == answer
