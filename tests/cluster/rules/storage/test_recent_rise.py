"""When the pace of the last days gives a volume its days, and what that means for jobs."""

import math
from datetime import date, timedelta

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_readings import Readings, daily_series
from hvgui.cluster.records.watched_past import SpaceRise, WatchedPast
from hvgui.cluster.rules.storage.space_runway import growth_course, space_runway
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from tests.harness.real_cluster.mornings import few_vms

VOLUME = 1
ROOM_GIB = 3_000


def with_rise(rise: SpaceRise | None) -> ClusterRecord:
    """Return a cluster whose Volume2, of 6 TB, has `ROOM_GIB` left until it's critically full."""
    record = few_vms(4)
    volumes = list(record.volumes)
    volume = volumes[VOLUME]
    volumes[VOLUME] = replace(volume, used_bytes=round(0.97 * volume.size_bytes) - ROOM_GIB * GIB)
    past = WatchedPast(0, rises={volume.name.lower(): rise} if rise else {})
    return replace(record, volumes=tuple(volumes), readings=Readings(watched=past))


@pytest.mark.parametrize(
    ("rise", "days"),
    [
        (SpaceRise(600 * GIB, 2), 5),
        (SpaceRise(40 * GIB, 2), 75),
        (SpaceRise(20 * GIB, 2), math.inf),  # Noise
        (SpaceRise(600 * GIB, 1, max_bytes=4_000 * GIB), 5),
        (SpaceRise(600 * GIB, 1, max_bytes=2_000 * GIB), math.inf),
        (SpaceRise(600 * GIB, 2, vm="one that has moved away"), math.inf),
    ],
)
def test_days_at_a_rise_and_the_course_that_afterward_draws(rise: SpaceRise, days: float) -> None:
    cluster = Cluster(with_rise(rise))
    place = StoragePlace(cluster.record().volumes[VOLUME].id)
    assert space_runway(cluster, place).rise_days == pytest.approx(days)
    if days < math.inf:
        assert growth_course(cluster, place, [days]) == pytest.approx([ROOM_GIB * GIB])


@pytest.mark.slow
def test_rise_turns_no_small_job_amber() -> None:
    def ratings(record: ClusterRecord) -> list[str]:
        lab = Lab._built(record)
        stored_there = next(vm.name for vm in record.vms if vm.disks[0].volume == record.volumes[VOLUME].id)
        forecasts = (
            lab.forecast("move-storage", vm="DC01", volume="Volume2"),
            lab.forecast("take-snapshot", vm=stored_there),
        )
        return [forecast.brief.rating for forecast in forecasts]

    assert ratings(with_rise(SpaceRise(600 * GIB, 2))) == ratings(with_rise(None))


@pytest.mark.parametrize(("percents_since", "is_short"), [((30, 30), False), ((30,) * 9, False), ((30, 45, 60), True)])
def test_cleanup_ends_a_pace_unless_the_volume_fills_again(percents_since: tuple[int, ...], is_short: bool) -> None:
    record = with_rise(None)
    volume = record.volumes[VOLUME]
    percents = (30, 30, 30, 45, 60, 75, 90, 96, *percents_since)
    days = [date(2026, 11, 1) + timedelta(day) for day in range(len(percents))]
    free = {day: volume.size_bytes * (1 - percent / 100) for day, percent in zip(days, percents, strict=True)}
    history = (
        daily_series("volume.size.available", "volume2", free),
        daily_series("volume.size.total", "volume2", dict.fromkeys(days, volume.size_bytes)),
    )
    cluster = Cluster(replace(record, readings=replace(record.readings, history=history)))
    assert space_runway(cluster, StoragePlace(volume.id)).is_short == is_short
