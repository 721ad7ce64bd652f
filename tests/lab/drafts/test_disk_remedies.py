"""What Add disk offers instead does what its label says, is accepted, and keeps all else that was asked for."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.lab.drafts.equal_disks import EqualDisks, draft_for_several
from hvgui.lab.drafts.new_disks import draft_of
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from hvgui.requests.storage.disks import AddDisks
from tests.harness.clusters.changed_clusters import change
from tests.harness.clusters.disk_clusters import BLANK, VOLUME3, disk_cluster
from tests.harness.engine.storage_labs import LUN2, OWN, VOLUME1, VOLUME2, busy_guest

FIXED = NewDisk(DiskKind.FIXED, "data", 10 * GIB, VOLUME1)
DYNAMIC = NewDisk(DiskKind.DYNAMIC, "logs", 10 * GIB, VOLUME1)
EXISTING = ExistingDisk(BLANK.key)
GUESTS = (busy_guest(0), busy_guest(1, owner=1), busy_guest(2, owner=2))
VMS = (0, 1, 2)


def _cures(cluster, draft):
    return [cure for ladder in draft.cures(cluster, StandingQuestion.SPACE) if ladder for cure in ladder]


def _disks_by_label(cluster, alternatives):
    for fix, requests in alternatives:
        assert requests == (fix.instead,)
        assert not fix.instead.refusals(cluster)
    return {fix.label: fix.instead.disks for fix, _ in alternatives}


@pytest.mark.parametrize(
    "home", [{}, {"volume": None, "lun": OWN}, {"volume": None, "local_node": 0, "folder": "C:\\VMs"}], ids=str
)
def test_remedies_of_one_vm_change_only_the_disks_that_they_are_about(home):
    cluster = disk_cluster()
    fixed, dynamic = replace(FIXED, **home), replace(DYNAMIC, **home)
    draft = draft_of(cluster, AddDisks(0, (fixed, dynamic, EXISTING)))

    cures = _disks_by_label(cluster, _cures(cluster, draft))
    alternatives = _disks_by_label(cluster, list(draft.alternatives(cluster)))

    assert cures["Use Volume2"] == (replace(FIXED, volume=VOLUME2), replace(DYNAMIC, volume=VOLUME2), EXISTING)
    assert ("Use Volume1" in cures) == bool(home)
    assert alternatives["Use a dynamically expanding disk"] == (
        replace(fixed, kind=DiskKind.DYNAMIC),
        dynamic,
        EXISTING,
    )
    assert alternatives["Use Volume3"] == (replace(FIXED, volume=VOLUME3), dynamic, EXISTING)
    assert "Use Volume2" not in alternatives  # It's on the same SAN.


def test_nothing_is_offered_that_changes_nothing_or_has_no_room():
    cluster = disk_cluster(used_gb=(100, 900, 900))
    assert list(draft_of(cluster, AddDisks(0, (DYNAMIC,))).alternatives(cluster)) == []
    assert _cures(cluster, draft_of(cluster, AddDisks(0, (EXISTING,)))) == []
    large = draft_of(cluster, AddDisks(0, (replace(FIXED, size_bytes=200 * GIB),)))
    assert _cures(cluster, large) == []
    assert [fix.label for fix, _ in large.alternatives(cluster)] == ["Use a dynamically expanding disk"]


def test_refused_disk_is_sent_to_the_roomiest_volume():
    cluster = disk_cluster(used_gb=(1020, 300, 200))
    draft = draft_of(cluster, AddDisks(0, (FIXED,)))
    (lack,) = blockers(draft.problems)
    assert (draft.requests, draft.can_be_sent, len(draft.added.disks)) == ((), False, 1)
    assert list(draft.ways_to_fit(cluster, lack)) == [
        Fix("Use Volume3", instead=AddDisks(0, (replace(FIXED, volume=VOLUME3),)))
    ]


def _is_as_labeled(cluster, disk, label):
    if label == "Use the best volume for each":
        return disk.kind is DiskKind.FIXED and disk.volume != VOLUME1
    if "dynamically" in label:
        return (disk.kind, disk.volume) == (DiskKind.DYNAMIC, VOLUME1)
    return disk.kind is DiskKind.FIXED and label == f"Use {cluster.volumes[disk.volume].name}"


@pytest.mark.parametrize("cut_off", [None, *VMS])
def test_no_remedy_for_several_vms_leaves_out_one_that_would_get_its_disk(cut_off):
    """Volume2 is a share with room for all, which the node of one VM may not reach."""
    cluster = disk_cluster(*GUESTS, used_gb=(900, 100, 200))
    change(cluster, cluster.volumes[VOLUME2], share="\\\\FILES\\VMs")
    change(cluster, cluster.luns[LUN2], paths=tuple(node for node in cluster.nodes if node != cut_off))
    draft = draft_for_several(cluster, EqualDisks(VMS, 20 * GIB, DiskKind.FIXED, StoragePlace(VOLUME1)))

    remedies = [*_cures(cluster, draft), *filter(None, draft.alternatives(cluster))]

    assert len(remedies) >= 2
    for fix, requests in remedies:
        assert sorted(request.vm for request in requests) == list(VMS), fix.label
        assert not any(request.refusals(cluster) for request in requests), fix.label
        assert all(_is_as_labeled(cluster, request.disks[0], fix.label) for request in requests), fix.label
        assert draft_for_several(cluster, fix.choices).requests == requests


@pytest.mark.parametrize(
    ("choices", "volumes"),
    [
        pytest.param({}, {0: VOLUME1, 1: VOLUME1, 2: VOLUME2}, id="beside its first disk"),
        pytest.param({"place": StoragePlace(VOLUME3)}, dict.fromkeys(VMS, VOLUME3), id="one place"),
        pytest.param({"pinned": {1: StoragePlace(VOLUME3)}}, {0: VOLUME1, 1: VOLUME3, 2: VOLUME2}, id="pinned"),
        pytest.param({"unticked": frozenset({0})}, {1: VOLUME1, 2: VOLUME2}, id="unticked"),
    ],
)
def test_each_ticked_vm_gets_an_equal_disk_where_the_form_says(choices, volumes):
    cluster = disk_cluster(*GUESTS[:2], busy_guest(2, volume=VOLUME2))
    draft = draft_for_several(cluster, EqualDisks(VMS, 20 * GIB, DiskKind.FIXED, **choices))
    assert draft.can_be_sent
    assert {request.vm: request.disks for request in draft.requests} == {
        vm: (NewDisk(DiskKind.FIXED, f"VM0{vm}-disk1", 20 * GIB, volume),) for vm, volume in volumes.items()
    }
    assert sum(disk.size_bytes for disk in draft.added.created) == len(volumes) * 20 * GIB


def test_vm_without_room_hears_who_takes_it_and_each_way_to_fit_serves_all():
    cluster = disk_cluster(*GUESTS, used_gb=(774, 100, 200))  # 250 GB are free, and three disks need 300.
    draft = draft_for_several(cluster, EqualDisks(VMS, 100 * GIB, DiskKind.FIXED, StoragePlace(VOLUME1)))

    ((vm, lack),) = draft.left_out.items()

    assert (vm, [request.vm for request in draft.requests]) == (2, [0, 1])
    assert all(fact in lack.message for fact in ("VM02 needs 100 GB", "Volume1 has", "VM00 and VM01 take 200 GB"))
    assert [vm for vm, problems in draft.check_again(cluster, None).items() if blockers(problems)] == [2]
    fixes = list(draft.ways_to_fit(cluster, lack))
    assert fixes
    smaller = replace(draft.requests[0], disks=(replace(draft.requests[0].disks[0], size_bytes=GIB),))
    elsewhere = replace(smaller, disks=(replace(draft.requests[0].disks[0], volume=VOLUME3),))
    for fix in (*fixes, Fix("Use 1 GB", instead=smaller), Fix("Use Volume3", instead=elsewhere)):
        after = draft.check_again(cluster, fix)
        assert sorted(vm for vm, problems in after.items() if not blockers(problems)) == list(VMS), fix.label
