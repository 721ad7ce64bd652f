"""Best for each spreads the disks of several VMs."""

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.lab.drafts.equal_disks import EqualDisks, draft_for_several
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2


@pytest.mark.parametrize(
    ("kind", "size_gb", "volumes", "offered"),
    [
        (DiskKind.FIXED, 100, [VOLUME1, VOLUME1, VOLUME2], []),
        (DiskKind.FIXED, 140, [VOLUME1, VOLUME1], [VOLUME2]),  # It fits into the last 3 % only.
        (DiskKind.DYNAMIC, 100, [VOLUME1, VOLUME1, VOLUME2], []),
        (DiskKind.DYNAMIC, 900, [VOLUME1] * 3, []),  # That they can outgrow it is only a warning.
    ],
)
def test_best_for_each(kind, size_gb, volumes, offered):
    """Volume1 has 314 GB free, and Volume2 154 GB."""
    cluster = cluster_with(guest_of(0, 690), guest_of(1, 10), guest_of(2, 10), guest_of(3, 870, VOLUME2))
    draft = draft_for_several(cluster, EqualDisks((0, 1, 2), size_gb * GIB, kind, is_best_for_each=True))
    assert sorted(disk.volume for disk in draft.added.created) == volumes
    assert [place.volume for place in draft.offered.values()] == offered
