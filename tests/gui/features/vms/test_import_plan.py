"""Names from a pattern, locations for disks, and the request that a clone's draft results in."""

import dataclasses

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, format_bytes
from hvgui.exchange.building.samples import sample
from hvgui.exchange.imports.copy_plan import CopyChoices, CopyPlan, CopyTarget
from hvgui.exchange.imports.copy_planning import CopyPlanning, Guids
from hvgui.gui.features.vms.import_vm.choices import node_choices
from hvgui.gui.features.vms.import_vm.names import first_free, names_of
from hvgui.gui.features.vms.import_vm.places import place_options
from hvgui.gui.widgets.host_rating import target_row
from hvgui.requests.balancing.host_rating import HostRatings
from hvgui.requests.core.problems import blockers, is_unknown
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.engine_world import Lab
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, busy_guest, storage_record
from tests.harness.inventories.places_with_space import inventory_with, lab_from, place_of_app
from tests.harness.inventories.withheld_facts import cluster_of, sound_inventory, with_failed_query

VM = VmId(0)


def _record() -> ClusterRecord:
    return storage_record(replace(busy_guest(0), state=VmState.OFF, assigned_bytes=0), busy_guest(1))


def test_pattern_generates_names() -> None:
    assert names_of("WEB##", 3) == ("WEB01", "WEB02", "WEB03")
    assert names_of("WEB#-test", 2, 9) == ("WEB9-test", "WEB10-test")
    assert names_of(" ONE ", 1) == ("ONE",)
    assert names_of("ONE", 3, taken={"one-2"}) == ("ONE", "ONE-3", "ONE-4")
    assert names_of("WEB09", 3, taken={"web10"}) == ("WEB09", "WEB11", "WEB12")


@pytest.mark.slow
@given(st.integers(1, 60), st.sets(st.integers(1, 90)))
def test_the_first_number_is_the_lowest_that_is_free(count: int, taken: set[int]) -> None:
    names = {f"web{number:02d}" for number in taken}
    first = first_free("WEB##", count, names)
    assert not names & {name.casefold() for name in names_of("WEB##", count, first)}
    for lower in range(1, first):
        assert names & {name.casefold() for name in names_of("WEB##", count, lower)}


def test_luns_of_shared_volumes_are_not_offered_as_places() -> None:
    names = [option.name for option in place_options(Cluster(_record()), GIB, GIB, local=None)]
    assert sorted(names[:2]) == ["Volume1", "Volume2"]
    assert sorted(names[2:]) == ["OWN", "SPARE", "SPARE2"]


@pytest.mark.parametrize(("free_bytes", "drives"), [(None, ["c:\\", "e:\\"]), (500 * GIB, ["e:\\", "c:\\"])])
def test_default_drive_only_comes_first_if_its_space_was_read(free_bytes, drives, tmp_path) -> None:
    lab = lab_from(inventory_with("drive", free_bytes), tmp_path)
    options = place_options(lab.world.cluster, GIB, GIB, local=place_of_app(lab))
    assert [option.drive for option in options if option.place.is_local] == drives


def _plan(cluster: Cluster, draft: CopyChoices, guids: Guids | None = None) -> CopyPlan:
    planning = CopyPlanning(draft, cluster, guids or Guids())
    list(planning.steps())
    return planning.plan


@pytest.mark.slow
def test_copies_are_planned_one_after_another() -> None:
    cluster, guids = Cluster(_record()), Guids()
    draft = CopyChoices((cluster.vms[VM],), names_of("C##", 3), place=StoragePlace(VOLUME2))
    plan = _plan(cluster, draft, guids)
    assert [copy.vm.disks[0].volume for copy in plan.copies] == [VOLUME2] * 3
    assert {one.to for one in plan.requests} == {1, 2, 0}
    assert len({one.guid for one in plan.requests}) == 3
    assert "not-generalised" in [one.code for one in plan.warnings]
    # The IDs are generated once, so editing the form requests the same VMs.
    assert _plan(cluster, draft, guids).requests == plan.requests
    too_many = _plan(cluster, CopyChoices((cluster.vms[VM],), names_of("E###", 200), place=StoragePlace(VOLUME1)))
    assert 0 < len(too_many.requests) == 200 - len(too_many.left_out)
    assert {one.code for copy in too_many.left_out for one in blockers(copy.problems)} == {"no-room"}


def _targets(plan: CopyPlan) -> dict[str, tuple[int, int]]:
    return {copy.vm.name: (copy.vm.owner, copy.vm.disks[0].volume) for copy in plan.copies}


def test_copies_spread_over_volumes_around_the_rows_of_the_user() -> None:
    """Volume1 has room for one more copy, and Volume2 for two."""
    cluster = cluster_with(guest_of(0, 200), guest_of(1, 500), guest_of(2, 500, VOLUME2))
    choices = CopyChoices((cluster.vms[VM],), names_of("C#", 4), place=StoragePlace(VOLUME2))
    in_one = _plan(cluster, choices)
    assert ([copy.vm.name for copy in in_one.left_out], in_one.is_best_for_each_better) == (["C3", "C4"], True)
    assert in_one.left_out[0].reason == "It needs 198 GB. Volume2 has 524 GB free, but C1 and C2 take 396 GB."

    pinned = {3: CopyTarget(NodeId(0), StoragePlace(VOLUME1))}
    steered = _plan(cluster, dataclasses.replace(choices, is_best_for_each=True, unticked={0}, pinned=pinned))
    assert [volume for _, volume in _targets(steered).values()] == [VOLUME2, VOLUME2, VOLUME1]
    assert (_targets(steered)["C4"], steered.left_out, steered.rows[0].copy) == ((0, VOLUME1), (), None)


def test_copies_keep_their_targets_while_others_become_better() -> None:
    cluster = cluster_with(guest_of(0, 20))
    choices = CopyChoices((cluster.vms[VM],), names_of("C#", 2), place=StoragePlace(VOLUME2), is_best_for_each=True)
    first = _plan(cluster, choices)
    cluster.put(replace(guest_of(1, 300, VOLUME2), owner=first.copies[1].vm.owner, assigned_bytes=16 * GIB))
    assert _targets(_plan(cluster, choices)) != _targets(first)
    planning = CopyPlanning(choices, cluster, Guids(), earlier=first.copies)
    list(planning.steps())
    assert _targets(planning.plan) == _targets(first)


@pytest.mark.slow(but=["article-lab-TEST01"])
@pytest.mark.parametrize(("name", "original"), [("article-lab", "TEST01"), ("todays-business", "DC01")])
def test_planned_copies_match_the_engine_and_the_first_gets_the_best_rating(name: str, original: str) -> None:
    lab = Lab(sample(name))
    cluster = lab.world.cluster
    vm = next(one for one in cluster.vms.values() if one.name == original)
    place = place_options(cluster, 0, 0, local=None)[0].place
    plan = _plan(cluster, CopyChoices((vm,), names_of("C#", 5), generalised=True, place=place))
    first = plan.copies[0].vm
    stars = {one.node: one.stars for one in HostRatings(cluster).for_new(first)}
    assert stars[first.owner] == max(stars.values())
    assert len(plan.requests) == 5
    for copy in plan.copies:
        assert lab.ask(copy.request).accepted
        assert replace(cluster.vms[copy.vm.id], task=None) == copy.vm


def test_proposed_place_is_the_smallest_unused_lun_that_lasts() -> None:
    cluster = Cluster(sample("article-lab"))

    def proposed(need_bytes: int, full_bytes: int) -> object:
        return place_options(cluster, need_bytes, full_bytes, local=None)[0].name

    assert proposed(4 * GIB, 10 * GIB) == "LUN Physical"
    assert proposed(4 * GIB, 60 * GIB) == "LUN Shared"


def test_sharing_the_lun_of_the_original_is_a_warning() -> None:
    cluster = Cluster(sample("article-lab"))
    plan = _plan(cluster, CopyChoices((cluster.vms[VmId(2)],), ("TEST02",), generalised=True))
    assert plan.warnings[0].message == "TEST02 will share LUN TEST01 with TEST01, so none of them can be live migrated."


def test_node_whose_memory_was_not_read_has_no_stars(qapp: object) -> None:
    unread = NodeId(1)
    gaps = FactGaps((FactGap(Topic.NODE_MEMORY, GapCause.FAILED, nodes=(unread,)),), is_recorded=True)
    cluster = Cluster(replace(_record(), gaps=gaps))
    plan = _plan(cluster, CopyChoices((cluster.vms[VM],), ("COPY",), place=StoragePlace(VOLUME2)))
    assert [choice.value for choice in node_choices(cluster, plan)[1:] if "stars" not in choice.title] == [unread]
    assert [target.node for target in plan.targets if not target_row(cluster, target).is_rated] == [unread]


@pytest.mark.slow(but=["Get-VMSecurity-TpmEnabled"])
@pytest.mark.parametrize(("query", "key"), [("Get-VMSecurity", "TpmEnabled"), ("Get-VMDvdDrive", "DvdDrives")])
def test_plan_has_the_unknowns_of_its_request(query: str, key: str) -> None:
    cluster = cluster_of(with_failed_query(sound_inventory(), 0, query, key))
    choices = CopyChoices((cluster.vms[VM],), ("TWIN",), generalised=True, then_start=True, node=NodeId(1))
    plan = _plan(cluster, choices)
    (request,) = plan.requests
    unknowns = set(filter(is_unknown, request.check(cluster)))
    assert unknowns
    assert set(filter(is_unknown, plan.warnings)) == unknowns


@pytest.mark.parametrize("then_start", [False, True])
def test_space_that_will_be_free_is_without_the_memory_files_of_started_copies(then_start: bool) -> None:
    cluster = cluster_with(guest_of(0, 20), guest_of(1, 900, VOLUME2))
    original = cluster.vms[VmId(0)]
    choices = CopyChoices((original,), names_of("C##", 2), place=StoragePlace(VOLUME2), then_start=then_start)
    first, second = _plan(cluster, choices).copies
    taken_bytes = 20 * GIB if then_start else original.disks[0].file_bytes
    for count, problems in ((1, first.request.check(cluster)), (1, first.problems), (2, second.problems)):
        (warning,) = (problem for problem in problems if problem.code == "overcommitted")
        assert f"only {format_bytes(124 * GIB - count * taken_bytes)} will be free" in warning.message
