"""Host ratings for all four kinds of placement: free resources decide, blockers are named, and the goal applies."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import LoadWatch, Policy
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.balancing.host_rating import HEADROOM, MIN_STARS, HostRatings, Resource, Target, stars_of
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import start_request
from hvgui.requests.vms.import_and_clone import CloneVm, cloned
from hvgui.requests.vms.lifecycle import StartVm
from tests.harness.answers.rated_hosts import Purpose, rate_places, rate_targets
from tests.harness.clusters.random_clusters import SEEDS, random_cluster
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.long_form import short_or_long

NODES = tuple(NodeId(number) for number in range(3))


def draft_of(number: int, gigabytes: int = 4) -> VirtualMachine:
    """A VM that is not in the cluster yet, with its file on the shared volume."""
    vm = small_vm(number, 0, VmState.OFF, gigabytes)
    path = f"C:\\ClusterStorage\\Volume1\\{vm.name}\\system.vhd"
    return replace(vm, disks=tuple(replace(disk, path=path) for disk in vm.disks))


def by_node(rated: tuple[Target, ...]) -> dict[NodeId, Target]:
    return {one.node: one for one in rated}


def test_a_start_is_rated_on_its_own_node_as_well() -> None:
    vm = small_vm(0, 0, VmState.OFF)
    cluster = Cluster(small_record((vm, small_vm(1, 0, gigabytes=28), small_vm(2, 1, gigabytes=12)), nodes=3))
    rated = by_node(rate_places(cluster, vm, Purpose.START))
    assert not rated[NODES[0]].is_suitable
    assert rated[NODES[0]].resource == "memory"
    assert blockers(StartVm(vm=vm.id).check(cluster))
    assert rated[NODES[1]].stars == 4.5
    assert (rated[NODES[2]].stars, rated[NODES[2]].uncovered) == (4.0, (NODES[0],)), "28 GB fit nowhere else"
    assert "the other nodes could no longer host all virtual machines of NODE1" in rated[NODES[2]].explanation


def test_a_draft_is_rated_with_the_load_it_brings() -> None:
    cluster = Cluster(small_record((), nodes=2))
    draft = replace(draft_of(0), vcpus=4)
    draft = replace(draft, load=replace(draft.load, cpu=replace(draft.load.cpu, level=1.0)))
    rated = by_node(rate_places(cluster, draft, Purpose.CREATE, {NODES[0]: 0.65, NODES[1]: 0.0}))
    assert (rated[NODES[0]].resource, rated[NODES[0]].stars) == ("processors", 1.0)
    assert rated[NODES[1]].stars == 5.0
    assert rated[NODES[0]].explanation == "87 % of its memory available, 10 % of its processors idle"


def test_node_on_which_a_new_vm_cannot_start_comes_after_one_that_it_would_overload() -> None:
    busy = replace(small_vm(1, 1, gigabytes=1), vcpus=16, load=Load(cpu=LoadCurve(level=1.0)))
    cluster = Cluster(small_record((small_vm(0, 0, gigabytes=25), busy), nodes=2))
    draft = replace(draft_of(2, 8), vcpus=4, load=Load(cpu=LoadCurve(level=1.0)))
    best, other = rate_places(cluster, draft, Purpose.CREATE)
    assert "overloaded" in best.explanation
    assert (best.node, other.lacks_memory) == (NODES[1], True)


def test_virtual_processors_can_decide_the_rating() -> None:
    vms = tuple(replace(small_vm(number, 0, gigabytes=1), vcpus=4) for number in range(20))
    record = small_record(vms, nodes=2)
    limits = replace(record.profile.limits, vcpus_per_node=90)
    cluster = Cluster(replace(record, profile=replace(record.profile, limits=limits)))
    target = by_node(rate_places(cluster, draft_of(20, 1), Purpose.IMPORT))[NODES[0]]
    assert target.resource == "virtual processors"
    assert "its virtual processors" in target.explanation


def test_packing_prefers_the_fuller_node_and_leaves_headroom() -> None:
    vms = (small_vm(0, 0), small_vm(1, 1, gigabytes=16), small_vm(2, 2, gigabytes=25))
    cluster = Cluster(small_record(vms, nodes=3))
    spread = rate_targets(cluster, VmId(0))
    packed = rate_targets(cluster, VmId(0), policy=Policy.PACK)
    assert [one.node for one in spread] == [1, 2]
    assert [one.node for one in packed] == [1, 2]
    assert packed[1].stars <= 1.0
    roomy = Cluster(small_record((*vms[:2], small_vm(2, 2, gigabytes=2)), nodes=3))
    assert [one.node for one in rate_targets(roomy, VmId(0))] == [2, 1]
    assert [one.node for one in rate_targets(roomy, VmId(0), policy=Policy.PACK)] == [1, 2]


def test_node_with_a_vm_of_the_same_class_is_second_choice() -> None:
    vms = (
        replace(small_vm(0, 0), anti_affinity=("sql",)),
        replace(small_vm(1, 1), anti_affinity=("sql",)),
        small_vm(2, 2, gigabytes=8),
    )
    rated = rate_targets(Cluster(small_record(vms, nodes=3)), VmId(0))
    assert [one.node for one in rated] == [2, 1]
    assert "anti-affinity" in {problem.code for problem in rated[1].problems}
    assert rated[1].is_suitable


@pytest.mark.slow
@settings(max_examples=short_or_long(25, 60), deadline=None)
@given(SEEDS)
def test_ratings_are_in_half_stars_and_zero_when_refused(seed: int) -> None:
    record = random_cluster(seed)
    cluster = Cluster(record)
    vm = record.vms[0]
    for policy in Policy:
        for target in rate_targets(cluster, vm.id, policy=policy):
            assert target.stars * 2 == int(target.stars * 2)
            refused = bool(blockers(LiveMigrate(vm=vm.id, to=target.node).check(cluster)))
            assert target.is_suitable != refused
            assert (target.stars == 0.0) == refused
            assert target.explanation
    draft = replace(draft_of(999), name="new")
    for purpose in (Purpose.IMPORT, Purpose.CREATE):
        for target in rate_places(cluster, draft, purpose):
            assert (target.stars == 0.0) != target.is_suitable
            assert target.is_suitable or target.resource in {problem.code for problem in target.problems}


@pytest.mark.parametrize("purpose", [Purpose.IMPORT, Purpose.CREATE])
def test_down_node_is_not_suitable(purpose: Purpose) -> None:
    record = small_record((), nodes=2)
    down = replace(record.nodes[1], state=NodeState.DOWN)
    rated = by_node(rate_places(Cluster(replace(record, nodes=(record.nodes[0], down))), draft_of(0), purpose))
    assert not rated[NODES[1]].is_suitable
    assert rated[NODES[1]].stars == 0.0


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(SEEDS)
def test_refused_node_gets_no_stars_and_shows_the_refusal(seed: int) -> None:
    record = random_cluster(seed)
    resting = replace(record.vms[0], state=VmState.OFF, assigned_bytes=0)
    cluster = Cluster(replace(record, vms=(resting, *record.vms[1:])))
    found = [(one, start_request(resting, one.node)) for one in rate_places(cluster, resting, Purpose.START)]
    other = cluster.vms[VmId(record.vms[-1].id)]
    found += [(one, LiveMigrate(other.id, one.node)) for one in rate_targets(cluster, other.id) if other != resting]
    for target, request in found:
        refusals = blockers(request.check(cluster))
        assert bool(refusals) == (target.stars == 0.0)
        if refusals:
            assert target.explanation == str(refusals[0])
            assert target.resource == refusals[0].code


def with_free(gigabytes: tuple[int, int]) -> Cluster:
    """Two nodes that differ only in their free resources, and a third that could take over from either."""
    vms = tuple(small_vm(number, number, gigabytes=30 - free) for number, free in enumerate(gigabytes) if free < 30)
    return Cluster(small_record(vms, nodes=3))


@pytest.mark.slow
@settings(max_examples=80, deadline=None)
@given(st.integers(4, 30), st.integers(4, 30), st.integers(1, 4), st.sampled_from(list(Policy)))
def test_more_free_memory_is_never_worse_to_spread_and_never_better_to_pack(
    one: int, other: int, size: int, policy: Policy
) -> None:
    cluster = with_free((one, other))
    rated = by_node(
        rate_places(cluster, replace(draft_of(9, size), highly_available=False), Purpose.CREATE, None, policy)
    )
    less, more = sorted((rated[NODES[0]], rated[NODES[1]]), key=lambda target: target.left)
    if policy is Policy.SPREAD:
        assert more.stars >= less.stars
    elif less.left >= HEADROOM:
        assert more.stars <= less.stars
    else:
        assert less.stars <= 1.0


@pytest.mark.slow
@settings(max_examples=short_or_long(35, 80), deadline=None)
@given(SEEDS, st.sampled_from(list(Policy)))
def test_stars_follow_the_scarcest_resource_and_deductions_are_explained(seed: int, policy: Policy) -> None:
    cluster = Cluster(random_cluster(seed))
    vm = next(iter(cluster.vms.values()))
    for target in rate_targets(cluster, vm.id, LiveMigrate, dict.fromkeys(cluster.nodes, 0.3), policy):
        if not target.is_suitable:
            continue
        scarcest = min(target.lefts, key=lambda one: one.share)
        assert target.lefts[0].share == scarcest.share
        assert target.resource == target.lefts[0].resource.value
        taken = stars_of(scarcest.share, policy) - target.stars
        apart = "anti-affinity" in {problem.code for problem in target.problems}
        assert taken == 0.0 or apart or target.uncovered or target.stars == MIN_STARS
        assert not (target.uncovered and target.stars > 4.0)


def test_cluster_policy_is_the_default() -> None:
    roomy = small_record((small_vm(0, 0), small_vm(1, 1, gigabytes=16), small_vm(2, 2, gigabytes=2)), nodes=3)
    packing = replace(roomy, load_watch=LoadWatch(placement=Policy.PACK))
    assert [one.node for one in rate_targets(Cluster(roomy), VmId(0))] == [2, 1]
    assert [one.node for one in rate_targets(Cluster(packing), VmId(0))] == [1, 2]
    places = HostRatings(Cluster(packing))
    assert places.best(draft_of(9, 1)) == 1
    assert places.ranked(packing.vms[0]) == [1, 2]


def test_network_and_disk_decide_where_they_are_scarce() -> None:
    busy = small_vm(1, 1)
    busy = replace(busy, load=replace(busy.load, disk_iops=LoadCurve(level=14_000.0), disk_bytes_per_io=8_000.0))
    cluster = Cluster(small_record((small_vm(0, 0), busy), nodes=3))
    rated = by_node(rate_targets(cluster, VmId(0)))
    assert rated[NODES[1]].resource == Resource.DISK.value
    assert rated[NODES[1]].lefts[0].amounts == ("13 MB/s", "125 MB/s")
    assert "10 % of its disk" in rated[NODES[1]].explanation
    assert rated[NODES[2]].stars > rated[NODES[1]].stars


@pytest.mark.slow
@settings(max_examples=60, deadline=None)
@given(SEEDS)
def test_node_that_would_refuse_a_clone_gets_no_stars_and_shows_why(seed: int) -> None:
    record = random_cluster(seed)
    resting = replace(record.vms[0], state=VmState.OFF, assigned_bytes=0)
    cluster = Cluster(replace(record, vms=(resting, *record.vms[1:])))
    wish = CloneVm(resting.id, "COPY", "00000000-0000-0000-0000-00000000000c", generalised=True)
    if blockers(tuple(one for one in wish.check(cluster) if one.code not in OF_NODES)):
        return
    for target in HostRatings(cluster).for_new(cloned(cluster, wish)):
        refusals = blockers(replace(wish, to=target.node).check(cluster))
        if refusals:
            assert target.stars == 0.0
            assert str(refusals[0]) in {str(one) for one in target.problems}


OF_NODES = {"node-down", "no-mac", "no-way"}
"""Codes of the blockers that apply to some nodes but not to others."""


@pytest.mark.parametrize("vcpus", [1, 4])
def test_identical_vms_are_spread_even_if_they_use_no_scarce_resource(vcpus: int) -> None:
    """Their load is unknown and processors are scarcer than memory, so the scarcest resource never changes."""
    cluster = Cluster(small_record((small_vm(0, 0),), nodes=3))
    idle = replace(draft_of(9, 1), vcpus=vcpus, load=Load(cpu=LoadCurve(level=0.0)))
    shares = {NODES[0]: 0.6, NODES[1]: 0.5, NODES[2]: 0.4}
    assert HostRatings(cluster, shares).spread(idle, 7) == (2, 1, 0, 2, 1, 0, 2)
    # A node that has less than half of the best one's is not among the best.
    assert set(HostRatings(cluster, {**shares, NODES[0]: 0.8}).spread(idle, 7)) == {1, 2}


def test_stopped_copies_count_when_placing_later_ones() -> None:
    """Clones are spread equally well one at a time and all at once."""
    cluster, homes = Cluster(small_record((small_vm(0, 0),), nodes=3)), []
    for number in range(1, 13):
        (home,) = HostRatings(cluster).spread(draft_of(number, 1), 1)
        assert home is not None
        homes.append(home)
        cluster.put(small_vm(number, home, VmState.OFF, 1))
    assert homes[:4] == [1, 2, 1, 2]
    assert set(homes) == {0, 1, 2}


def _proposed(cluster: Cluster) -> Target:
    """Return the best target of the first VM. A single VM and one of many get the same."""
    rated = rate_targets(cluster, VmId(0))
    assert HostRatings(cluster).ranked(cluster.vms[VmId(0)])[0] == rated[0].node
    assert [target.stars for target in rated] == sorted((target.stars for target in rated), reverse=True)
    return rated[0]


@pytest.mark.parametrize("bond", ["none", "class", "role", "name"])
def test_fuller_node_is_proposed_before_that_of_the_partner(bond: str) -> None:
    pair = [small_vm(0, 0, gigabytes=1), small_vm(1, 1, gigabytes=1)]
    for number, vm in enumerate(pair):
        changes = {
            "none": {},
            "class": {"anti_affinity": ("web",)},
            "role": {"guest": replace(vm.guest, is_domain_controller=True)},
            "name": {"name": f"DC0{number}"},
        }
        pair[number] = replace(vm, **changes[bond])
    cluster = Cluster(small_record((*pair, small_vm(2, 2, gigabytes=25)), nodes=3))
    assert _proposed(cluster).node == (1 if bond == "none" else 2)


@pytest.mark.parametrize(
    ("preferred_site", "gigabytes_at_home", "node", "drawback"),
    [("", 24, 2, ""), ("South", 24, 1, ""), ("", 28, 1, "In site South, not North")],
)
def test_vm_stays_in_its_site_unless_that_is_nearly_full(preferred_site, gigabytes_at_home, node, drawback) -> None:
    vm = replace(small_vm(0, 0, gigabytes=1), preferred_site=preferred_site)
    record = small_record((vm, small_vm(1, 2, gigabytes=gigabytes_at_home)), nodes=3)
    nodes = tuple(
        replace(host, site=site) for host, site in zip(record.nodes, ("North", "South", "North"), strict=True)
    )
    best = _proposed(Cluster(replace(record, nodes=nodes)))
    assert (best.node, best.drawbacks.text) == (node, drawback)
