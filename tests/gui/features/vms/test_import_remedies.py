"""What Import offers instead does what its label says, and the planned copies differ where they have to."""

import dataclasses

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.afterward import StandingQuestion
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB
from hvgui.exchange.imports.copy_plan import CopyChoices, CopyTarget
from hvgui.exchange.imports.copy_planning import CopyPlanning, Guids
from hvgui.exchange.imports.found_vms import FoundVm, SourceFormat
from hvgui.gui.features.vms.import_vm.job import CountFix, NodeFix, PlaceFix, draft_of
from hvgui.gui.features.vms.import_vm.names import first_free
from hvgui.gui.features.vms.import_vm.places import place_options
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.problems import blockers
from tests.harness.clusters.changed_clusters import change
from tests.harness.clusters.disk_clusters import VOLUME3, disk_cluster, off
from tests.harness.engine.engine_world import Lab
from tests.harness.engine.storage_labs import OWN, SPARE, VOLUME1, VOLUME2, busy_guest

ORIGINAL = off(busy_guest())
"""Its disk's file has 10 GB."""


def _draft(cluster, count=1, **choices):
    names = tuple(f"COPY{number}" for number in range(count))
    choices = dataclasses.replace(CopyChoices((cluster.vms[0],), names, place=StoragePlace(VOLUME1)), **choices)
    planning = CopyPlanning(choices, cluster, Guids())
    list(planning.steps())
    places = place_options(cluster, count * 10 * GIB, count * 40 * GIB, local=None)
    return dataclasses.replace(draft_of(planning.plan), places=tuple(places))


def _offered(ladders):
    return [alternative for ladder in ladders if ladder for alternative in ladder]


def _values(requests, name):
    return [getattr(request, name) for request in requests]


def test_no_two_adapters_or_copies_share_an_identity():
    (adapter,) = ORIGINAL.adapters
    original = replace(ORIGINAL, adapters=(adapter, replace(adapter, name="Second", mac="00-15-5D-00-00-77")))

    vms = [original, *(copy.vm for copy in _draft(disk_cluster(original), 2, node=0).plan.copies)]

    assert len({adapter.mac for vm in vms for adapter in vm.adapters} - {""}) == 6
    assert len({vm.guid for vm in vms}) == len({vm.disks[0].path for vm in vms}) == 3


SERIES = {
    "on a volume": ({"place": StoragePlace(VOLUME2)}, [None, None]),
    "on a LUN": ({"place": StoragePlace(lun=OWN), "node": 0}, [None, None]),
    "on one LUN from two nodes": (
        {"place": StoragePlace(lun=SPARE), "pinned": {0: CopyTarget(node=0), 1: CopyTarget(node=1)}},
        [None, "no-way"],
    ),
    "on an offline volume": ({"place": StoragePlace(VOLUME3)}, ["no-way", "no-way"]),
    "one name twice": ({"names": ("COPY", "copy")}, [None, "name-taken"]),
    "name of a VM": ({"names": ("COPY", "VM00")}, [None, "name-taken"]),
    "name of a role": ({"names": ("COPY", "Cluster Group")}, [None, "name-taken"]),
    "bad name last": ({"names": ("COPY", "A|B")}, [None, "name"]),
    "bad name first": ({"names": ("A|B", "COPY")}, ["name", None]),
}


@pytest.mark.parametrize(("choices", "refusals"), SERIES.values(), ids=SERIES)
def test_plan_refuses_exactly_the_copies_that_the_engine_would_and_the_others_arrive_as_planned(choices, refusals):
    cluster = disk_cluster(ORIGINAL)
    change(cluster, cluster.volumes[VOLUME3], state=VolumeState.OFFLINE)
    plan = _draft(cluster, 2, **choices).plan
    lab = Lab(cluster.record())

    for row, code in zip(plan.rows, refusals, strict=True):
        copy = row.copy
        assert next((refusal.code for refusal in blockers(copy.problems)), None) == code
        assert bool(copy.request.refusals(lab.world.cluster)) == bool(copy.reason) == (code is not None)
        if code is None:
            lab.ask(copy.request)
            arrived = next(vm for vm in lab.world.cluster.vms.values() if vm.name == row.name)
            assert (arrived.owner, arrived.disks[0].path) == (copy.vm.owner, copy.vm.disks[0].path)
            assert StoragePlace.of(cluster, arrived.disks[0]) == plan.choices.place


@pytest.mark.parametrize("restores", [False, True])
def test_export_keeps_its_id_only_if_it_is_restored(restores):
    exported = off(busy_guest(7))
    sources = (FoundVm(exported, SourceFormat.OWN, "export"),)
    (request,) = _draft(disk_cluster(ORIGINAL), 0, sources=sources, restores=restores).requests
    assert (request.machine.guid == exported.guid) is restores


def test_cures_for_space_are_other_volumes_for_all_and_then_fewer_copies():
    cluster = disk_cluster(ORIGINAL)
    draft = _draft(cluster, 3)

    cures = _offered(draft.cures(cluster, StandingQuestion.SPACE))

    assert [(fix, _values(requests, "volume")) for fix, requests in cures] == [
        (PlaceFix("Use Volume2", place=StoragePlace(VOLUME2)), [VOLUME2] * 3),
        (PlaceFix("Use Volume3", place=StoragePlace(VOLUME3)), [VOLUME3] * 3),
        (CountFix("Make 2 copies", count=2), [VOLUME1] * 2),
        (CountFix("Make 1 copy", count=1), [VOLUME1]),
    ]


def test_only_a_volume_on_other_storage_spares_the_disks_of_other_vms():
    cluster = disk_cluster(ORIGINAL)
    ((fix, requests),) = filter(None, _draft(cluster).alternatives(cluster))
    assert (fix.label, _values(requests, "volume")) == ("Use Volume3", [VOLUME3])


def test_one_copy_is_offered_the_other_nodes():
    cluster = disk_cluster(ORIGINAL)
    cures = _offered(_draft(cluster, node=1).cures(cluster, StandingQuestion.MEMORY))
    assert {fix: _values(requests, "to") for fix, requests in cures} == {
        NodeFix("Use NODE1", node=0): [0],
        NodeFix("Use NODE3", node=2): [2],
    }


def test_copies_that_may_not_start_are_spread_before_they_are_fewer_or_left_off():
    cluster = disk_cluster(ORIGINAL)

    spread, fewer, left_off = _offered(_draft(cluster, 2, node=1, then_start=True).ways_to_start(cluster))

    assert (spread.fix, len(set(_values(spread.requests, "to")))) == (
        NodeFix("Use the best node for each", node=None),
        2,
    )
    assert _values(fewer.requests, "then_start") == [True]
    assert _values(left_off.requests, "then_start") == [False, False]
    assert left_off.fix == Fix("Leave them off", instead=left_off.requests[0])


def test_lack_of_space_has_the_figures_of_all_copies_and_its_remedies_are_tried_on_all():
    cluster = disk_cluster(ORIGINAL, used_gb=(999, 100, 200))  # 25 GB are free.
    draft = _draft(cluster, 3)
    ((name, lack),) = draft.partial_refusals

    def refused_copies(fix):
        return [number for number, problems in draft.check_again(cluster, fix).items() if blockers(problems)]

    of_all = draft.for_all_requests(lack)
    fix = draft.fix_for(cluster, lack.code)

    assert (name, lack.code, len(draft.requests)) == ("COPY2", "no-room", 2)
    assert (of_all.needed_bytes, of_all.free_bytes) == (30 * GIB, 25 * GIB)
    assert fix == PlaceFix("Use Volume2", place=StoragePlace(VOLUME2))
    assert refused_copies(None) == [2]
    assert refused_copies(fix) == refused_copies(CountFix("Make 2 copies", count=2)) == []


def test_nothing_is_offered_once_the_original_is_deleted():
    draft = _draft(disk_cluster(ORIGINAL), 2)
    without = disk_cluster(busy_guest(1))
    assert [*draft.cures(without, StandingQuestion.SPACE), *draft.alternatives(without)] == []
    assert [*draft.ways_to_start(without), *draft.not_checked(without), *draft.what_was_checked(without).lines] == []
    assert (draft.fix_for(without, "no-room"), draft.check_again(without, None)) == (None, None)


@pytest.mark.parametrize(
    ("pattern", "taken", "first"),
    [("WEB##", (), 1), ("WEB##", ("web03",), 1), ("WEB##", ("web02", "web04"), 5), ("WEB", ("web",), 1)],
)
def test_numbers_begin_at_the_first_gap_that_takes_both_copies(pattern, taken, first):
    assert first_free(pattern, 2, set(taken)) == first
