"""On room, the rows of a job are never greener together than one row of their summed size."""

from random import Random

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.lab.drafts.equal_disks import EqualDisks, draft_for_several
from hvgui.lab.forecasts.judge import judge, reasons_of
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.core.problems import LITTLE_ROOM
from hvgui.requests.migration.storage_migration import MoveStorage
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2

pytestmark = pytest.mark.slow
TARGET = StoragePlace(VOLUME2)


def _judged(cluster, requests):
    foreseen = preview(new_world(cluster.record()), PreviewQuestion(tuple(requests), ()))
    return foreseen.harm, judge(foreseen.harm, foreseen.consequences)


def _rank_on_room(cluster, requests) -> int:
    _, answer = _judged(cluster, requests)
    ranks = [reason.rating.rank for reason in reasons_of(answer) if reason.subject == "Volume2"]
    return max(ranks, default=Rating.GOOD.rank)


def _with_free(free_gb, *vms):
    """The guest that fills Volume2 has a fixed disk, so only the job can outgrow the volume."""
    filler = guest_of(9, 1024 - free_gb, VOLUME2)
    (disk,) = filler.disks
    return cluster_with(*vms, replace(filler, disks=(replace(disk, kind=DiskKind.FIXED, size_bytes=disk.file_bytes),)))


def _disks(cluster, count, size_gb, kind):
    return draft_for_several(cluster, EqualDisks(tuple(range(count)), size_gb * GIB, kind, TARGET))


@pytest.mark.parametrize("seed", range(8))
def test_new_disks_are_no_greener_than_one_of_their_summed_size(seed):
    dice = Random(seed)
    count = dice.randint(2, 4)
    kind = (DiskKind.DYNAMIC, DiskKind.FIXED)[seed % 2]
    free_gb = dice.randint(170, 300)
    share_of_free = dice.uniform(0.9, 1.8) if kind is DiskKind.DYNAMIC else dice.uniform(0.2, 0.98)
    size_gb = int(share_of_free * free_gb / count)
    cluster = _with_free(free_gb, *(guest_of(number, 10) for number in range(count)))

    rows = _disks(cluster, count, size_gb, kind).requests
    whole = _disks(cluster, 1, count * size_gb, kind).requests

    assert (len(rows), len(whole)) == (count, 1)
    assert _rank_on_room(cluster, rows) >= _rank_on_room(cluster, whole)


def test_moved_disks_that_only_outgrow_their_volume_together_are_a_warning():
    """Each can grow by 100 GB, and 220 GB stay free."""
    cluster = _with_free(250, *(guest_of(number, 10) for number in range(3)))
    moves = [MoveStorage(number, VOLUME2) for number in range(3)]
    assert _rank_on_room(cluster, moves[:2]) == Rating.GOOD.rank
    assert _rank_on_room(cluster, moves) == Rating.WARNING.rank


def test_card_afterward_and_details_have_the_volume_that_is_critical_at_once():
    """The first disk makes it 89 % full, and the second 98 %. No guest writes there, but Volume1 lasts days."""
    cluster = _with_free(200, guest_of(0, 10), guest_of(1, 10), guest_of(2, 800, growth=2e5))
    choices = EqualDisks((0, 1, 2), 90 * GIB, DiskKind.FIXED, TARGET, pinned={2: StoragePlace(VOLUME1)})
    draft = draft_for_several(cluster, choices)
    harm, answer = _judged(cluster, draft.requests)

    assert answer.subject == "Volume2"
    assert "Volume2" in answer.afterward_text
    assert any(other.subject == "Volume1" and other.warns for other in harm.afterward)
    details = " ".join(draft.what_was_checked(cluster, harm).lines).replace("\N{NO-BREAK SPACE}", " ")
    assert "Volume2 would be 98 % full" in details
    assert "Volume2 would be 89 % full" not in details


@pytest.mark.parametrize("has_leaver", [False, True])
def test_share_of_a_volume_that_a_row_leaves_is_only_said_to_hold_until_then(has_leaver):
    """Volume2 gets 60 GB and then has 124 GB left, but the VM that leaves it frees 100 GB."""
    cluster = _with_free(284, guest_of(0, 30), guest_of(1, 30), guest_of(2, 100, VOLUME2))
    moves = [MoveStorage(0, VOLUME2), MoveStorage(1, VOLUME2), *[MoveStorage(2, VOLUME1)] * has_leaver]
    harm, _ = _judged(cluster, moves)

    (warning,) = (remark for remark in harm.caveats if remark.code == LITTLE_ROOM)
    words = "88 % full until other VMs have left it, and 78 % afterward" if has_leaver else "would be 88 % full"
    assert words in warning.text.replace("\N{NO-BREAK SPACE}", " ")
