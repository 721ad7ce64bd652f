"""How the places for new files are rated, and which ones are offered instead of another."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.storage.volume_choice import (
    better_option,
    keep_real_step_options,
    options_on_other_storage,
    other_volumes,
    volume_option,
    volume_options,
)
from hvgui.requests.placing.volumes import place_to_spare
from tests.harness.answers.told_problems import assert_told, warned
from tests.harness.clusters.changed_clusters import change
from tests.harness.clusters.disk_clusters import VOLUME3, disk_cluster
from tests.harness.engine.storage_labs import OWN, VOLUME1, VOLUME2

FIRST, SECOND, THIRD = map(StoragePlace, (VOLUME1, VOLUME2, VOLUME3))
LUN = StoragePlace(lun=OWN)


@pytest.mark.parametrize(
    ("needed_gb", "rating", "obstacle", "concern"),
    [
        (100, Rating.GOOD, "", ""),
        (700, Rating.WARNING, "", "Volume2 would be 88 % full, with 124 GB left."),
        (824, Rating.BAD, "", "Volume2 would be 100 % full, with 0 B left."),
        (825, Rating.BAD, "Volume2 has room for 824 GB, and the files need 825 GB.", ""),
    ],
)
def test_place_is_rated_by_what_is_left(needed_gb, rating, obstacle, concern):
    option = volume_option(disk_cluster(), SECOND, needed_gb * GIB)
    assert (option.rating, option.obstacle, option.concern) == (rating, obstacle, concern)


def test_concern_gets_worse_if_the_rest_lasts_only_days():
    concern = volume_option(disk_cluster(), SECOND, 700 * GIB).concern_as_warning("Extend it.")
    soon = concern.with_days(2)
    assert_told([concern], warned("little-room", "Volume2", "124 GB left"))
    assert_told([soon], warned("little-room", "Volume2", "2 days"))
    assert (concern.option.rating, soon.option.rating) == (Rating.WARNING, Rating.BAD)
    assert (soon.subject, soon.margin.place) == ("Volume2", SECOND)


@pytest.mark.parametrize(
    ("place", "changes", "why"),
    [
        (SECOND, {"state": VolumeState.MAINTENANCE}, "Volume2 is in maintenance mode."),
        (SECOND, {"state": VolumeState.OFFLINE}, "Volume2 is offline."),
        (LUN, {"up": False}, "OWN is offline."),
        (LUN, {"owner": 1}, "NODE1 can't access OWN."),
    ],
)
def test_place_without_access_says_why_and_comes_last(place, changes, why):
    cluster = disk_cluster()
    change(cluster, cluster.luns[OWN] if place == LUN else cluster.volumes[VOLUME2], **changes)
    last = volume_options(cluster, GIB, 0, places=(SECOND, LUN, THIRD))[-1]
    assert (last.place, last.obstacle, last.rating) == (place, why, Rating.BAD)


@pytest.mark.parametrize(
    ("used_gb", "better", "others", "on_other_storage"),
    [
        pytest.param((100, 300, 200), None, [THIRD, SECOND], [THIRD], id="all have room"),
        pytest.param((900, 200, 300), SECOND, [SECOND, THIRD], [THIRD], id="the first is short"),
        pytest.param((900, 200, 900), SECOND, [SECOND], [], id="the other SAN is short too"),
        pytest.param((900, 890, 890), None, [], [], id="all are short"),
        pytest.param((1020, 900, 1020), SECOND, [], [], id="short is better than full"),
    ],
)
def test_volumes_that_are_offered_instead_of_the_first(used_gb, better, others, on_other_storage):
    cluster = disk_cluster(used_gb=used_gb)
    options = volume_options(cluster, 10 * GIB, places=(LUN, FIRST, SECOND, THIRD))
    assert getattr(better_option(options, FIRST), "place", None) == better
    assert [option.place for option in other_volumes(options, FIRST)] == others
    assert [option.place for option in options_on_other_storage(cluster, options, FIRST)] == on_other_storage
    assert {option.place for option in keep_real_step_options(cluster, options)} == {FIRST, SECOND, THIRD}


def test_redirected_volume_comes_after_a_fuller_one():
    cluster = disk_cluster()
    cluster.put(replace(cluster.volumes[VOLUME1], state=VolumeState.REDIRECTED))
    assert [option.place for option in volume_options(cluster, GIB)] == [SECOND, THIRD, FIRST]


@pytest.mark.parametrize(
    ("spare", "place"),
    [({FIRST: 10, SECOND: 20}, SECOND), ({FIRST: 10}, FIRST), ({FIRST: 9, THIRD: 99}, None)],
)
def test_row_is_sent_to_the_roomiest_of_its_volumes_that_can_spare_the_space(spare, place):
    assert place_to_spare({FIRST: 10, SECOND: 10}, spare) == place
