"""The files of several VMs are spread over volumes together."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.requests.placing.volumes import NewFiles, plan_places
from tests.harness.clusters.space_labs import cluster_with
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2

ONE, TWO = StoragePlace(VOLUME1), StoragePlace(VOLUME2)


def _cluster(*free_gb):
    """Volumes of 1,000 GB, on which a proposal leaves 170 GB."""
    cluster = cluster_with()
    for volume, free in zip((VOLUME1, VOLUME2), free_gb, strict=True):
        cluster.put(replace(cluster.volumes[volume], size_bytes=1000 * GIB, used_bytes=(1000 - free) * GIB))
    return cluster


def _files(sizes_gb, pinned):
    return {
        vm: NewFiles(f"VM{vm}", dict.fromkeys([pinned[vm]] if vm in pinned else (ONE, TWO), size * GIB), vm in pinned)
        for vm, size in enumerate(sizes_gb)
    }


@pytest.mark.parametrize(
    ("sizes_gb", "free_gb", "pinned", "places"),
    [
        ((40, 40, 40), (500, 490), {}, [ONE, TWO, ONE]),
        ((40, 40, 80), (90, 80), {}, [TWO, TWO, ONE]),
        ((40, 40, 80), (260, 255), {}, [TWO, TWO, ONE]),  # In turn they would fit, but not within the margins.
        ((40, 40, 80), (90, 80), {0: ONE}, [ONE, ONE, TWO]),
        ((80, 40, 40), (90, 10), {}, [None, ONE, ONE]),
        ((40, 40, 80), (90, 10), {2: ONE}, [None, None, ONE]),
    ],
)
def test_places_are_planned_together_and_stay(sizes_gb, free_gb, pinned, places):
    cluster = _cluster(*free_gb)
    planned = plan_places(cluster, _files(sizes_gb, pinned))
    assert [None if one.lack else one.place for one in planned.values()] == places
    earlier = {vm: one.place for vm, one in planned.items() if not one.lack}
    assert plan_places(cluster, _files(sizes_gb, pinned), earlier) == planned


def test_place_stays_although_another_one_has_become_roomier():
    assert plan_places(_cluster(400, 900), _files((40,), {}), {0: ONE})[0].place == ONE


@pytest.mark.parametrize(
    ("sizes_gb", "pinned", "reason"),
    [
        ((10, 100), {}, "No volume has 100 GB free. The most is 90 GB, on Volume1."),
        ((10, 100), {1: TWO}, "It needs 100 GB, and Volume2 has 20 GB free."),
        ((60, 60), {}, "It needs 60 GB. Volume1 has 90 GB free, but VM0 takes 60 GB."),
    ],
)
def test_reason_has_the_free_space_before_the_job(sizes_gb, pinned, reason):
    assert plan_places(_cluster(90, 20), _files(sizes_gb, pinned))[1].reason == reason


def test_best_for_each_leaves_out_what_would_make_a_volume_critically_full():
    """The last 30 GB are critical, so Volume1 has room for one of them, and Volume2 for none."""
    files = {vm: one._replace(is_best_for_each=True) for vm, one in _files((40, 40, 200), {}).items()}
    first, second, third = plan_places(_cluster(90, 60), files).values()
    assert (first.place, first.lack) == (ONE, None)
    assert (second.place, second.fits_anyway) == (TWO, True)
    assert second.reason == "It needs 40 GB, which would make Volume2 critically full."
    assert third.lack is not None and not third.fits_anyway
