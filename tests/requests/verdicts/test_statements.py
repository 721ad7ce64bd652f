"""Each statement of an assessment: when it's made, what it's about, and what it says in both tenses."""

from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.nodes import DrainState, NodeState, ServiceState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.sources import Input, InputSources, Origin, SharedOrigin, Source
from hvgui.cluster.records.storage import DiskKind, StoragePath, VirtualDisk, VolumeState
from hvgui.cluster.records.storage_pool import DriveState, Repair, Resiliency
from hvgui.cluster.records.tasks import MigrationResult, TaskKind
from hvgui.cluster.records.vm_settings import (
    Clients,
    CurveKind,
    GuestMemory,
    Load,
    LoadCurve,
    MemorySettings,
    NetworkAdapter,
    VideoStream,
)
from hvgui.cluster.records.vms import UnreadMemory, VirtualMachine, VmState
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Assessment, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.pool_capacity import capacity
from hvgui.cluster.rules.storage.pool_health import follow_pool
from hvgui.cluster.values.units import GIB
from hvgui.requests.verdicts import assessment, failures
from hvgui.requests.verdicts.assessment import assess, worsened
from hvgui.requests.verdicts.network_statements import without_network
from hvgui.requests.verdicts.node_statements import cpu_shares_of, memory_overload, usual_cpu_shares
from hvgui.requests.verdicts.vm_statements import lost_clients
from tests.harness.clusters.changed_clusters import (
    NODE1,
    NODE2,
    NODE3,
    change,
    change_drives,
    change_nodes,
    change_pool_volume,
    cluster_of,
    spread,
    task_of,
    vm_on,
    with_repairs,
)
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION
from tests.harness.engine.pool_labs import pool_record

GOOD, UNKNOWN, IN_PROGRESS, WARNING, BAD = Rating
DOWN = NodeState.DOWN
IMPORTED = InputSources(origins=(SharedOrigin(Input.RELEASE, Origin(Source.READ), (), ()),))
"""That it has any origin makes the loads of a cluster count."""
DYNAMIC = GuestMemory(MemorySettings(4 * GIB, GIB, 8 * GIB, dynamic=True))
ON_BOTH = (NetworkAdapter("First", "", CLIENTS), NetworkAdapter("Second", "", MIGRATION))


def about(cluster: Cluster, aspect: Aspect, shares: dict[int, float] | None = None) -> list[Statement]:
    """Return the statements without what only Validate and Health show. `test_one_finding.py` looks at that."""
    failures = aspect in (Aspect.N_MINUS_1, Aspect.SITES, Aspect.POOL_FAILURES)
    statements = assess(cluster, shares, failures=failures).about(aspect)
    return [replace(statement, code="", consequence="", remedy="", rule="") for statement in statements]


def titles(statements: Any) -> list[str]:
    return [statement.title for statement in statements]


def busy(node: int, number: int, vcpus: int, level: float = 1.0, **changes: Any) -> VirtualMachine:
    """Return a VM whose load is known all week. A node has 16 logical processors."""
    return vm_on(node, number, 1, vcpus=vcpus, load=Load(cpu=LoadCurve(CurveKind.DAILY, level)), **changes)


# Nodes and quorum


@pytest.mark.parametrize(
    ("changes", "rating", "words"),
    [
        ({"state": DOWN}, BAD, "is down"),
        ({"state": DOWN, "quarantined_until_ns": 0}, BAD, "is quarantined"),
        ({"state": DOWN, "service": ServiceState.HUNG, "blocks_cluster_traffic": True}, BAD, "is down"),
        ({"state": DOWN, "drain": DrainState.FAILED}, BAD, "is down"),
        ({"state": DOWN, "drain": DrainState.IN_PROGRESS}, BAD, "is down"),
        ({"state": DOWN, "service": ServiceState.STOPPED}, WARNING, "is down"),
        ({"service": ServiceState.HUNG}, BAD, "has a Cluster service that isn't responding"),
        ({"blocks_cluster_traffic": True}, BAD, "has a firewall that blocks cluster traffic"),
        ({"state": NodeState.PAUSED, "drain": DrainState.FAILED}, BAD, "is paused, and some VMs couldn't be moved"),
        ({"state": NodeState.PAUSED}, WARNING, "is paused"),
        ({"state": NodeState.JOINING}, WARNING, "is joining the cluster"),
        ({"set_up_wrongly": ("updates",)}, WARNING, "is misconfigured"),
    ],
)
def test_state_of_a_node(changes: dict[str, Any], rating: Rating, words: str) -> None:
    (found,) = about(change_nodes(cluster_of(), NODE2, **changes), Aspect.NODE_STATE)
    assert found == Statement(
        Aspect.NODE_STATE, rating, f"NODE2 {words}", found.sentence, forecast="", subject="NODE2", node=NODE2
    )
    assert found.sentence.startswith(f"NODE2 {words}.")


@pytest.mark.parametrize(
    "changes", [{"quarantined_until_ns": 0}, {"state": DOWN, "saving_since_ns": 0}, {"state": DOWN, "is_member": False}]
)
def test_node_that_is_back_or_saves_power_or_was_evicted_is_no_trouble(changes: dict[str, Any]) -> None:
    assert about(change_nodes(cluster_of(), NODE2, **changes), Aspect.NODE_STATE) == []


def test_drain_counts_the_clustered_vms_that_are_left() -> None:
    cluster = cluster_of(vm_on(NODE2), vm_on(NODE2, 1, highly_available=False))
    (found,) = about(change_nodes(cluster, NODE2, drain=DrainState.IN_PROGRESS), Aspect.NODE_STATE)
    assert found.rating is IN_PROGRESS
    assert found.sentence == "NODE2 is draining: 1 VM left. It can't host additional VMs."
    assert titles(about(change(cluster, vm_on(NODE2, 2)), Aspect.NODE_STATE)) == ["NODE2 is draining: 2 VMs left"]


def test_overload_of_processors_is_shown_up_to_100_percent() -> None:
    present = "NODE2 is overloaded: its CPU usage is 100 %, above the limit of 85 %."
    future = (
        "NODE2 will be overloaded: at the current load, its CPU usage will be about 100 %, above the limit of 85 %."
    )
    assert about(cluster_of(), Aspect.PROCESSORS, {NODE2: 1.5}) == [
        Statement(Aspect.PROCESSORS, WARNING, "NODE2 is overloaded", present, future, "NODE2", 1.5, NODE2)
    ]
    assert about(change_nodes(cluster_of(), NODE2, state=DOWN), Aspect.PROCESSORS, {NODE2: 1.5}) == []
    assert titles(about(cluster_of(busy(NODE3, 0, 14)), Aspect.PROCESSORS)) == ["NODE3 is overloaded"]


def test_memory_is_low_above_the_limit() -> None:
    words = "NODE2 {} low on memory: its VMs {} 29 GB of the 30 GB available to VMs."
    present, future = words.format("is", "use"), words.format("will be", "will use")
    assert about(cluster_of(vm_on(NODE2, 0, 29)), Aspect.MEMORY) == [
        Statement(Aspect.MEMORY, WARNING, "NODE2 is low on memory", present, future, "NODE2", 29 / 30, NODE2)
    ]
    assert memory_overload("A", 3, 4, 0.75) is None
    assert memory_overload("A", 3, 0, 0.75).amount == 3


def test_processor_use_comes_from_a_sample_or_from_the_running_vms() -> None:
    cluster = cluster_of(busy(NODE1, 0, 4, 0.5), busy(NODE1, 1, 2, 3.0), busy(NODE2, 2, 8, state=VmState.OFF))
    assert usual_cpu_shares(cluster) == {NODE1: 0.25, NODE2: 0.0, NODE3: 0.0}
    sample = SimpleNamespace(node_cpu_share=np.array([0.5, 0.25]))
    assert cpu_shares_of(cluster, sample) == {NODE1: 0.5, NODE2: 0.25}
    assert cpu_shares_of(cluster, None) is None


@pytest.mark.parametrize(
    ("nodes", "down", "forced", "rating", "title", "sentence", "forecast"),
    [
        (3, 0, (), GOOD, "3 of 3 votes", "has 3 of 3 votes, and 1 more vote can be lost", ""),
        (5, 1, (), WARNING, "4 of 5 votes", "has 4 of 5 votes, and 1 more vote can be lost", ""),
        (1, 0, (), BAD, "1 of 1 vote, none to spare", "has 1 of 1 vote, and stops if one more is lost", "will"),
        (3, 2, (), BAD, "No quorum: 1 of 3 votes", "has stopped because it lost quorum", "will stop"),
        (3, 2, (2,), WARNING, "Forced quorum: 1 of 3 votes", "runs with forced quorum: 1 of 3 votes", "will run"),
    ],
)
def test_quorum(
    nodes: int, down: int, forced: tuple[int, ...], rating: Rating, title: str, sentence: str, forecast: str
) -> None:
    cluster = cluster_of(nodes=nodes, quorum=QuorumSettings(QuorumModel.NODE_MAJORITY, forced=forced))
    (found,) = about(change_nodes(cluster, *range(down), state=DOWN), Aspect.QUORUM)
    assert (found.rating, found.title, found.sentence) == (rating, title, f"The cluster {sentence}.")
    assert found.forecast.startswith(f"The cluster {forecast}") if forecast else not found.forecast


# VMs


@pytest.mark.parametrize(
    "changes",
    [
        {"state": VmState.CRITICAL},
        {"state": VmState.PAUSED_CRITICAL},
        {"state": VmState.OFF, "is_failed": True},
        {"state": VmState.SAVED, "starts_again": True},
    ],
)
def test_unavailable_vms_have_the_reason_of_the_first(changes: dict[str, Any]) -> None:
    cluster = cluster_of(vm_on(NODE1, 0, state=VmState.OFF), vm_on(NODE1, 1, **changes))
    words = ("1 VM is unavailable", "VM01 is unavailable.", "VM01 will be unavailable.")
    assert about(cluster, Aspect.UNAVAILABLE) == [
        Statement(Aspect.UNAVAILABLE, BAD, *words, subject=WHOLE_CLUSTER, amount=1)
    ]
    change(change(cluster, cluster.vms[1], pending="It waits."), vm_on(NODE1, 2, **changes))
    (found,) = about(cluster, Aspect.UNAVAILABLE)
    assert (found.title, found.sentence) == ("2 VMs are unavailable", "VM01 and VM02 are unavailable. It waits.")


def test_clients_are_lost_by_a_restart_or_when_a_migration_says_so() -> None:
    clients = (Clients(), Clients(connections=1), Clients(video=VideoStream()))
    cluster = cluster_of(*(vm_on(NODE1, number, clients=has) for number, has in enumerate(clients)))
    failovers = [task_of(vm, TaskKind.FAILOVER, NODE1, NODE2) for vm in (9, 0, 1, 2, 2)]
    words = ("Clients of VM01 and VM02 were interrupted.", "Clients of VM01 and VM02 will be interrupted.")
    assert lost_clients(cluster, failovers) == (
        Statement(Aspect.CLIENTS, WARNING, "Clients are affected", *words, subject=WHOLE_CLUSTER, amount=2),
    )
    smooth = MigrationResult(1.0, 1, 0.1, 1, True)
    results = (None, smooth, replace(smooth, connections_lost=1), replace(smooth, streams_stalled=1))
    migrations = (task_of(1, TaskKind.LIVE_MIGRATION, NODE1, NODE2, result=result) for result in results)
    assert [len(lost_clients(cluster, [task])) for task in migrations] == [0, 0, 1, 1]


def test_anti_affinity_class_is_broken_by_two_running_vms_on_a_node() -> None:
    web = {"anti_affinity": ("web", "web")}
    cluster = cluster_of(vm_on(NODE2, 0, **web), vm_on(NODE1, 1, **web), vm_on(NODE1, 2, state=VmState.OFF, **web))
    assert about(cluster, Aspect.RULES) == []
    words = "VM00 and VM03 {} together on NODE2, against their anti-affinity class 'web'."
    tenses = words.format("run"), words.format("will run")
    assert about(change(cluster, vm_on(NODE2, 3, **web)), Aspect.RULES) == [
        Statement(Aspect.RULES, WARNING, "VM00 and VM03 share a node", *tenses, "class web", 1, NODE2, vms=(0, 3))
    ]


@pytest.mark.parametrize(
    ("kind", "vms", "volumes", "breaking", "words"),
    [
        (AffinityKind.DIFFERENT_NODE, (1, 2, 3), (0,), (), ""),
        (AffinityKind.DIFFERENT_NODE, (0, 1, 4, 9), (9,), (1, 4), "VM01 and VM04 are on the same node"),
        (AffinityKind.DIFFERENT_NODE, (0, 1), (0,), (0,), "VM00 and the coordinator of Volume1 are on the same node"),
        (AffinityKind.DIFFERENT_NODE, (1, 2, 4), (0,), (1, 4), "VM01 and VM04 are on the same node"),
        (AffinityKind.SAME_NODE, (1, 3, 4), (), (), ""),
        (AffinityKind.SAME_NODE, (3,), (0,), (), ""),
        (AffinityKind.SAME_NODE, (1,), (0,), (1,), "VM01 and the coordinator of Volume1 are on different nodes"),
        (AffinityKind.SAME_FAULT_DOMAIN, (0, 1), (0,), (), ""),
        (AffinityKind.SAME_FAULT_DOMAIN, (1, 2), (), (1, 2), "VM01 and VM02 are in different fault domains"),
        (AffinityKind.DIFFERENT_FAULT_DOMAIN, (0, 1, 2), (), (0, 1), "VM00 and VM01 are in the same fault domain"),
    ],
)
def test_affinity_rule(
    kind: AffinityKind, vms: tuple[int, ...], volumes: tuple[int, ...], breaking: tuple[int, ...], words: str
) -> None:
    """NODE1 coordinates the volume, and shares its site with NODE2. VM03 is off."""
    running = (vm_on(NODE1, 0), vm_on(NODE2, 1), vm_on(NODE3, 2), vm_on(NODE3, 3, state=VmState.OFF), vm_on(NODE2, 4))
    cluster = spread(cluster_of(*running, affinity=AffinityRules((AffinityRule("R", kind, vms, volumes),))), site="AAB")
    found = about(cluster, Aspect.RULES)
    if not breaking:
        assert found == []
        return
    sentence, node = f"{words}, against the affinity rule R.", cluster.vms[breaking[0]].owner
    tenses = sentence, sentence.replace(" are ", " will be ")
    assert found == [
        Statement(Aspect.RULES, WARNING, "The rule R is broken", *tenses, "rule R", len(breaking), node, vms=breaking)
    ]


# Networks and storage


def test_link_that_is_down_cuts_off_the_running_vms_that_use_it() -> None:
    cluster = cluster_of(vm_on(NODE2, 0, adapters=ON_BOTH), vm_on(NODE2, 1, adapters=ON_BOTH, state=VmState.OFF))
    change(cluster, cluster.links[NODE2, CLIENTS], up=False)
    words, link = "VM00 {} no connection to Clients, because Clients is down on NODE2.", "NODE2: Clients is down"
    tenses = words.format("has"), words.format("will have")
    assert about(cluster, Aspect.NETWORK) == [
        Statement(Aspect.NETWORK, BAD, "1 VM on NODE2 has no network", *tenses, "VMs on NODE2", 1, NODE2, vms=(0,)),
        Statement(
            Aspect.NETWORK,
            WARNING,
            "NODE2's link to Clients is down",
            "NODE2's link to Clients is down. The node can't communicate over that network.",
            "",
            link,
            node=NODE2,
            network=CLIENTS,
        ),
    ]
    change(change(cluster, cluster.links[NODE2, MIGRATION], up=False), vm_on(NODE2, 2, adapters=ON_BOTH[1:]))
    (found,) = without_network(cluster)
    assert found.title == "2 VMs on NODE2 have no network"
    assert found.sentence.startswith("VM00 and VM02 have no connection to Clients or Migration, because Clients")
    assert about(change_nodes(cluster, NODE2, is_member=False), Aspect.NETWORK) == [replace(found, code="", remedy="")]


@pytest.mark.parametrize(
    ("changes", "more"),
    [
        ({"partition": ((NODE1,),), "is_reported_partitioned": True}, " Some nodes can't communicate over it."),
        ({"is_reported_partitioned": True}, " The inventory doesn't say between which nodes, so that isn't simulated."),
    ],
)
def test_partition(changes: dict[str, Any], more: str) -> None:
    cluster, title = cluster_of(), "The network Clients is partitioned"
    assert about(change(cluster, cluster.networks[CLIENTS], **changes), Aspect.NETWORK) == [
        Statement(Aspect.NETWORK, WARNING, title, f"{title}.{more}", forecast="", subject="Clients")
    ]


def with_growing_disk() -> Cluster:
    return cluster_of(vm_on(NODE2, disks=(VirtualDisk("a.vhdx", 100 * GIB, DiskKind.DYNAMIC, GIB, volume=0),)))


def storage(
    rating: Rating, title: str, subject: str, then: str = "No VM is known to be stored there.", **more: int
) -> Statement:
    return Statement(Aspect.STORAGE, rating, title, f"{title}. {then}", forecast="", subject=subject, **more)


def test_failures_of_a_path_a_lun_and_a_san() -> None:
    cluster = cluster_of(paths=(StoragePath(NODE2, 0, 1e9, up=False), StoragePath(NODE3, 0, 1e9)))
    indirect = "It can only use that storage through other nodes, if at all."
    stopped = "The VMs that are stored there can't run."
    path = storage(WARNING, "NODE2 can't access SAN", "NODE2 can't access SAN", indirect, node=NODE2)
    offline = storage(BAD, "Volume1 is offline", "Volume1", volume=0)
    assert path in about(cluster, Aspect.STORAGE)
    assert path not in about(change_nodes(cluster.fork(), NODE2, is_member=False), Aspect.STORAGE)
    without_lun = change(cluster.fork(), cluster.luns[0], up=False)
    assert about(without_lun, Aspect.STORAGE) == [storage(BAD, "LUN1 is unavailable", "LUN1", stopped), offline, path]
    without_san = change(cluster, cluster.sans[0], up=False)
    assert about(without_san, Aspect.STORAGE) == [storage(BAD, "SAN is unavailable", "SAN", stopped), offline]


@pytest.mark.parametrize(
    ("state", "words"), [(VolumeState.REDIRECTED, "redirected access"), (VolumeState.MAINTENANCE, "maintenance mode")]
)
def test_volume_in_another_mode_is_a_warning(state: VolumeState, words: str) -> None:
    cluster = cluster_of()
    found = about(change(cluster, cluster.volumes[0], state=state), Aspect.STORAGE)
    assert found == [storage(WARNING, f"Volume1 is in {words}", "Volume1", volume=0)]


@pytest.mark.parametrize(
    ("used", "rating", "words"),
    [
        (84, GOOD, ""),
        (85, WARNING, "nearly full: 15 GB"),
        (96, WARNING, "nearly full: 4 GB"),
        (97, BAD, "nearly full: 3 GB"),
        (100, BAD, "full: 0 B"),
        (101, BAD, "full: 0 B"),
    ],
)
def test_volume_is_nearly_full_from_85_percent_and_critical_from_97(used: int, rating: Rating, words: str) -> None:
    cluster = with_growing_disk()
    change(cluster, cluster.volumes[0], size_bytes=100 * GIB, used_bytes=used * GIB)
    found = [(space.rating, space.title, space.forecast, space.amount) for space in about(cluster, Aspect.SPACE)]
    expected = (rating, f"Volume1 is {used} % full", f"Volume1 will be {words} free.", used / 100)
    assert found == ([expected] if words else [])


def test_full_volume_without_a_growing_disk_is_only_a_warning() -> None:
    cluster = cluster_of()
    change(cluster, cluster.volumes[0], size_bytes=100 * GIB, used_bytes=99 * GIB)
    assert [space.rating for space in about(cluster, Aspect.SPACE)] == [WARNING]


def test_troubles_of_placement_are_those_of_the_nodes_that_are_asked_for() -> None:
    web = {"anti_affinity": ("web",), "adapters": ON_BOTH}
    apart = AffinityRules((AffinityRule("R", AffinityKind.DIFFERENT_NODE, (0, 1)),))
    cluster = cluster_of(vm_on(NODE2, 0, **web), vm_on(NODE2, 1, **web), affinity=apart)
    change(change_nodes(cluster, NODE2, state=NodeState.PAUSED), cluster.links[NODE2, CLIENTS], up=False)
    assert titles(assessment.placement_troubles(cluster, [NODE2, NODE2, 9], {NODE1: 1.0, NODE2: 1.0})) == [
        "2 VMs on NODE2 have no network",
        "NODE2 is overloaded",
        "VM00 and VM01 share a node",
        "The rule R is broken",
    ]
    assert assessment.placement_troubles(cluster, [NODE1], {}) == ()


def test_added_statements_are_sorted_in() -> None:
    mild, serious = storage(WARNING, "Mild", ""), storage(BAD, "Serious", "")
    assert assessment.with_statements(Assessment((mild,), "yes"), [serious]) == Assessment((serious, mild), "yes")


# Storage Spaces Direct


def pool(nodes: int = 4, resiliency: Resiliency | None = None, *, down: int = 0) -> Cluster:
    cluster = change_nodes(Cluster(pool_record(nodes, resiliency)), *range(down), state=DOWN)
    follow_pool(cluster)
    return cluster


def filled(cluster: Cluster, share: float, **changes: Any) -> Cluster:
    """Let the first volume take what the second one leaves of this share of the pool."""
    size_bytes = round(share * capacity(cluster.pool).raw_bytes) - cluster.pool.volumes[1].footprint_bytes
    return change_pool_volume(cluster, 0, footprint_bytes=size_bytes, **changes)


def test_offline_and_degraded_volumes_have_one_statement_each() -> None:
    cluster = change_pool_volume(pool(5, down=2), 0, resiliency=Resiliency.TWO_WAY)
    follow_pool(cluster)
    why = "NODE1 is down and NODE2 is down."
    tenses = (f"Volume1 {verb} offline because too many of its copies are missing: {why}" for verb in ("is", "will be"))
    degraded = ("Volume2 is degraded", f"Volume2 is degraded because {why}")
    assert about(cluster, Aspect.POOL_HEALTH) == [
        Statement(Aspect.POOL_HEALTH, BAD, "Volume1 is offline", *tenses, "offline", 1),
        Statement(Aspect.POOL_HEALTH, WARNING, *degraded, "", "degraded", 1),
    ]
    cluster = pool(3, down=2)
    (found,) = about(cluster, Aspect.POOL_HEALTH)
    assert found.title == "2 volumes are offline"
    assert found.sentence.startswith("Volume1 and Volume2 are offline because the pool has lost quorum")
    # That's all that is said of them, unless they are full too.
    change(cluster, cluster.volumes[0], used_bytes=cluster.volumes[0].size_bytes)
    assert (about(cluster, Aspect.STORAGE), len(about(cluster, Aspect.SPACE))) == ([], 1)


def test_repair_has_a_time_only_if_no_part_of_it_waits() -> None:
    running = Repair(NODE2, total_bytes=9 * GIB, left_bytes=6 * GIB, bytes_per_second=GIB / 5)
    (found,) = about(with_repairs(pool(), running), Aspect.POOL_HEALTH)
    assert found.title == "Volume1 is being repaired"
    assert found.sentence == (
        "Volume1 is degraded because NODE2 hasn't caught up yet. "
        "The repair has 6 GB left, which takes an estimated 30 s."
    )
    (found,) = about(with_repairs(with_repairs(pool(), running), running, Repair(NODE3), lun=1), Aspect.POOL_HEALTH)
    assert found.title == "2 volumes are degraded"
    assert found.sentence.endswith("because NODE2 hasn't caught up yet and NODE3 hasn't caught up yet.")
    assert titles(about(pool(down=1), Aspect.POOL_HEALTH)) == ["2 volumes are degraded"]


def test_weak_and_retired_drives() -> None:
    title = "Drive 3 of NODE2 reports Wear"
    sentence = f"{title}. If it fails, the volumes are degraded until it's rebuilt, and no node can be drained."
    assert about(change_drives(pool(), (NODE2, 3), warning="Wear"), Aspect.POOL_DRIVES) == [
        Statement(Aspect.POOL_DRIVES, BAD, title, sentence, forecast="", subject="drive 3 of NODE2", node=NODE2)
    ]
    cluster, title = change_drives(pool(), (NODE2, 3), state=DriveState.RETIRED), "Drive 3 of NODE2 has failed"
    sentence = f"{title}. All volumes are healthy, but the pool has less room."
    assert about(cluster, Aspect.POOL_DRIVES) == [
        Statement(Aspect.POOL_DRIVES, WARNING, title, sentence, forecast="", subject="drive 3 of NODE2", node=NODE2)
    ]
    both = about(change_drives(cluster, (NODE3, 1), state=DriveState.RETIRED), Aspect.POOL_DRIVES)
    assert [statement.title for statement in both] == [title, "Drive 1 of NODE3 has failed"]
    until_rebuilt, _ = about(with_repairs(cluster, Repair(NODE2, 3, True)), Aspect.POOL_DRIVES)
    assert (until_rebuilt.title, until_rebuilt.rating) == (title, BAD)


def test_pool_runs_out_of_space_only_with_thin_volumes() -> None:
    def thin(share: float) -> list[Statement]:
        return about(change_pool_volume(filled(pool(), share), 1, thin_factor=3.0), Aspect.POOL_SPACE)

    assert thin(0.69) == about(filled(pool(), 1.0), Aspect.POOL_SPACE) == []
    (warned,), (full,) = thin(0.75), thin(1.0)
    assert (warned.rating, warned.title, warned.amount) == (WARNING, "The pool is 75 % full", pytest.approx(0.75))
    assert warned.sentence == "The pool is 75 % full. VMs on Volume2 are paused when the last 20.1 TB are used."
    assert (full.rating, full.title, full.amount) == (BAD, "The pool is full", pytest.approx(1.0))
    assert full.forecast == "The pool will be full, so nothing more can be written to Volume2, whatever is free there."


def test_reserve_is_for_the_drives_that_are_lost_and_one_more() -> None:
    def reserve(share: float, **drive: Any) -> list[tuple[Rating, str, str]]:
        found = about(change_drives(filled(pool(), share), (NODE2, 3), **drive), Aspect.POOL_RESERVE)
        return [(statement.rating, statement.title, statement.forecast) for statement in found]

    # One of 24 drives is 4.2 % of the pool, and 1 % is metadata.
    little = "The pool will have too little reserve: if {} drive fails, there is no room to rebuild it."
    none = "The pool will have no room to rebuild the data of drive 3 of NODE2 without a replacement."
    assert reserve(0.94) == reserve(0.9, state=DriveState.FAILED) == []
    assert reserve(0.96) == reserve(1.0) == [(WARNING, "The pool has no room to rebuild a drive", little.format("a"))]
    assert reserve(0.94, state=DriveState.FAILED, is_cache=True) == reserve(0.96)
    assert reserve(0.94, state=DriveState.FAILED) == [
        (WARNING, "The pool has no room to rebuild another drive", little.format("another"))
    ]
    assert reserve(0.96, state=DriveState.RETIRED) == [(BAD, "No room for the repair", none)]


@pytest.mark.parametrize(
    ("nodes", "resiliency", "most", "limit"),
    [
        (4, None, "two nodes", "any two nodes fail"),
        (3, None, "a node and a drive", "a node and a drive fail, but not if two nodes fail"),
        (2, None, "a node or a drive", "one node or one drive fails, but not if a node and a drive fail"),
    ],
)
def test_what_a_healthy_pool_can_lose(nodes: int, resiliency: Resiliency | None, most: str, limit: str) -> None:
    sentence = f"All volumes of the pool stay online if {limit}."
    found = Statement(
        Aspect.POOL_FAILURES, GOOD, f"Volumes can lose {most}", sentence, forecast="", subject=WHOLE_CLUSTER
    )
    assert about(filled(pool(nodes, resiliency), 0.97), Aspect.POOL_FAILURES) == [found]
    with_room = replace(found, sentence=f"{sentence} The pool has room to rebuild a drive.")
    assert about(pool(nodes, resiliency), Aspect.POOL_FAILURES) == [with_room]


def test_failure_that_takes_volumes_offline_is_named() -> None:
    tenses = (f"Volume1 and Volume2 {verb} offline if drive 1 of NODE3 fails." for verb in ("go", "will go"))
    assert about(pool(5, down=2), Aspect.POOL_FAILURES) == [
        Statement(
            Aspect.POOL_FAILURES,
            WARNING,
            "Losing a drive takes volumes offline",
            *tenses,
            subject=WHOLE_CLUSTER,
            amount=2,
        )
    ]
    sentence = "Volume1 and Volume2 go offline if NODE2 fails."
    assert about(pool(3, down=1), Aspect.POOL_FAILURES) == [
        Statement(
            Aspect.POOL_FAILURES,
            WARNING,
            "Losing a node takes volumes offline",
            sentence,
            forecast="",
            subject=WHOLE_CLUSTER,
            amount=2,
        )
    ]
    (found,) = about(change_pool_volume(pool(), 1, is_unprotected=True), Aspect.POOL_FAILURES)
    assert found.sentence == "Volume2 goes offline if drive 1 of NODE1 fails, because it has no copies on other nodes."
    (found,) = about(change_drives(pool(2), (NODE2, 1), state=DriveState.RETIRED), Aspect.POOL_FAILURES)
    assert found.sentence.startswith("Volume1 and Volume2 go offline if NODE1 fails, because ")
    # Only the volumes that the named drive takes offline are named, but all count.
    apart = with_repairs(with_repairs(pool(2), Repair(NODE2)), Repair(NODE1), lun=1)
    (found,) = about(apart, Aspect.POOL_FAILURES)
    assert (found.sentence, found.amount) == ("Volume1 goes offline if drive 1 of NODE1 fails.", 2)


def test_nothing_good_is_said_of_a_pool_that_is_offline_or_assumed_or_without_quorum() -> None:
    partly = with_repairs(pool(), Repair(NODE1), Repair(NODE2), Repair(NODE3))
    assumed = change(pool(), pool().pool, assumed="No drives are listed.")
    no_quorum = change(change_nodes(pool(), *range(4), has_vote=False), QuorumSettings(QuorumModel.NODE_MAJORITY))
    for cluster in (pool(3, down=2), partly, assumed, no_quorum):
        assert about(cluster, Aspect.POOL_FAILURES) == []
    doubt = assumed.pool_doubt
    assert about(assumed, Aspect.POOL) == [
        Statement(Aspect.POOL, WARNING, "Storage pool is assumed", doubt, doubt, subject=WHOLE_CLUSTER)
    ]
    assert "Storage Spaces Direct" not in assess(assumed, failures=False).not_checked
    unread = change(cluster_of(), cluster_of().sans[0], is_pool=True)
    assert titles(about(unread, Aspect.POOL)) == ["Storage pool isn't checked"]
    assert "Storage Spaces Direct" in assess(unread).not_checked


# Failures


def test_nothing_is_promised_without_nodes_with_waiting_vms_or_with_a_gap() -> None:
    stopped = assess(change_nodes(cluster_of(), 0, 1, 2, state=DOWN))
    assert (stopped.n_minus_1, titles(stopped.about(Aspect.N_MINUS_1))) == ("no", ["Can't sustain a node failure"])
    for cluster, why in (
        (change_nodes(cluster_of(vm_on(NODE1), nodes=5), 0, state=DOWN), "clustered VMs are waiting for a node"),
        (
            cluster_of(vm_on(NODE1, unread_memory=UnreadMemory.TABLE)),
            "the imported table doesn't specify the memory of VM00",
        ),
    ):
        assert assess(cluster).n_minus_1 == "unknown"
        assert about(cluster, Aspect.N_MINUS_1)[0].sentence.startswith(
            f"The effect of a node failure is unknown: {why}"
        )


def test_place_takes_its_nodes_its_sans_and_the_witness_with_it() -> None:
    def lost(cluster: Cluster) -> str:
        return " ".join(found.sentence.partition("the loss of ")[2] for found in about(cluster, Aspect.SITES))

    def two_sites(witness_site: str, **changes: Any) -> Cluster:
        quorum = QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_site=witness_site, **changes)
        return spread(cluster_of(vm_on(NODE1), nodes=4, quorum=quorum), site="AABB")

    cluster = two_sites("W")
    assert lost(cluster) == ""
    assert lost(two_sites("B")) == "the site B: without B, the cluster loses quorum."
    assert lost(change_nodes(two_sites("W"), 1, 3, state=DOWN)).startswith("the site A, B or W:")
    assert lost(change_nodes(two_sites("W", share_up=False), 2, 3, state=DOWN)).startswith("the site A:")
    assert lost(change(cluster, cluster.sans[0], site="S")) == "the site S: without S, the storage of VM00 is lost."
    assert "S" not in lost(change(cluster, cluster.sans[0], up=False)).partition(":")[0]
    assert lost(change(two_sites("W"), vm_on(NODE1, unread_memory=UnreadMemory.TABLE))).startswith(
        "a site: the imported"
    )
    heavy = Cluster(replace(two_sites("W").record(), sources=IMPORTED, vms=tuple(busy(n, n, 10) for n in range(4))))
    assert lost(heavy).startswith("the site A or B: without A, the VMs need 125 % of the processors")


def test_survivor_above_its_limit_is_a_warning() -> None:
    cluster = cluster_of(busy(NODE1, 0, 8), busy(NODE2, 1, 7), vm_on(NODE3, 2, 30, vcpus=0), sources=IMPORTED)
    change_nodes(cluster, NODE1, NODE2, memory_bytes=64 * GIB)
    load = "NODE2 needs 94 % of its processors at their usual load, above the limit of 85 %."
    tenses = (
        f"If NODE1 fails, its VMs restart, but {load}",
        f"The cluster will sustain a node failure, but if NODE1 fails, {load}",
    )
    expected = Statement(
        Aspect.N_MINUS_1, WARNING, "Overloaded if a node fails", *tenses, subject=WHOLE_CLUSTER, amount=15 / 16 / 4
    )
    assert (assess(cluster).n_minus_1, about(cluster, Aspect.N_MINUS_1)) == ("yes", [expected])
    change(cluster, cluster.load_watch, processors_limit=15 / 16)
    assert titles(about(cluster, Aspect.N_MINUS_1)) == ["Any one node can fail"]
    change(cluster, busy(NODE2, 1, 9, highly_available=False))
    assert titles(about(cluster, Aspect.N_MINUS_1)) == ["Unclustered VMs stop if a node fails"]


def test_worst_overload_is_named_and_counts_less_than_a_lost_node() -> None:
    vms = (busy(NODE1, 0, 8, preferred_owners=(NODE2,)), *(busy(NODE2, number, 12) for number in (1, 2, 3)))
    (found,) = about(cluster_of(*vms, nodes=5, sources=IMPORTED), Aspect.N_MINUS_1)
    assert (found.sentence.split(" but ")[1][:17], found.amount) == ("NODE2 needs 275 %", 0.5)
    # NODE2 has the most to hand over, but its VMs spread. That of NODE3 goes to the busiest node.
    vms = (busy(NODE1, 0, 8), busy(NODE2, 1, 6), busy(NODE2, 2, 6), busy(NODE3, 3, 3, preferred_owners=(NODE2,)))
    (found,) = about(cluster_of(*vms, sources=IMPORTED), Aspect.N_MINUS_1)
    assert found.sentence.startswith("If NODE3 fails, its VMs restart, but NODE2 needs 94 %")


def test_vms_beyond_a_limit_count_as_spread_evenly(monkeypatch: pytest.MonkeyPatch) -> None:
    """The failure of NODE1 overloads a node, but not if both of its VMs have their average load."""
    cluster = cluster_of(busy(NODE1, 0, 14), busy(NODE1, 1, 1), sources=IMPORTED)
    for limit, title in ((2, "Overloaded if NODE1 fails"), (1, "Any one node can fail")):
        monkeypatch.setattr(failures, "MAX_PLACED_FOR_PRICE", limit)
        assert titles(about(cluster, Aspect.N_MINUS_1)) == [title]


def test_yes_has_a_condition_if_most_peaks_are_unknown() -> None:
    cluster = cluster_of(busy(NODE1, 0, 1), vm_on(NODE2, 1), busy(NODE1, 2, 1, state=VmState.OFF), sources=IMPORTED)
    assert titles(about(cluster, Aspect.N_MINUS_1)) == ["Any one node can fail"]
    (found,) = about(change(cluster, vm_on(NODE2, 3, vcpus=16)), Aspect.N_MINUS_1)
    assert found.title == "Any one node can fail at this load"
    assert found.sentence.endswith("clustered VMs. The peak load wasn't measured, and may be too high.")
    too_small_to_matter = change(cluster, vm_on(NODE2, 3, vcpus=1))
    assert titles(about(too_small_to_matter, Aspect.N_MINUS_1)) == ["Any one node can fail"]


# What an assessment rests on


def test_basis_of_a_plain_cluster() -> None:
    never = ("applications in the guests", "disk and network load")
    found = assess(cluster_of(vm_on(NODE1), vm_on(NODE1, 1, state=VmState.OFF, highly_available=False)))
    assert found.assumed == ("guests have their average load", "VMs that are off stay off")
    assert found.not_checked == (*never, assessment.FURTHER_LOW_MEMORY)
    found = assess(cluster_of(), {}, failures=False)
    assert found.n_minus_1 == "unknown"
    assert (found.assumed, found.not_checked) == (("guests keep their current load",), (*never, "N-1 capacity"))


def assumed(cluster: Cluster) -> list[str]:
    """Return the assumptions that not every cluster has."""
    usual = ("VMs that are off stay off", "the inventory doesn't specify the quorum settings")
    return [text for text in assess(cluster).assumed[1:] if not text.endswith(usual)]


def test_assumptions_about_vms() -> None:
    restart = "after a failure, VMs restart with their startup memory"
    hour = "a failure comes in the busiest hour of a usual week"
    assert assumed(cluster_of(vm_on(NODE1, memory=DYNAMIC))) == [restart]
    assert assumed(cluster_of(busy(NODE1, 0, 1), sources=IMPORTED)) == [hour]
    buffer = "guests with Dynamic Memory then give up their buffer, which they don't for a drain"
    assert assumed(cluster_of(busy(NODE1, 0, 1, memory=DYNAMIC), sources=IMPORTED)) == [restart, hour, buffer]
    assert assumed(cluster_of(vm_on(NODE1), busy(NODE1, 1, 1, state=VmState.OFF), sources=IMPORTED)) == [
        "the load of VM00 has no peak, because it wasn't measured for a day"
    ]
    assert assumed(cluster_of(vm_on(NODE1, unread_memory=UnreadMemory.TABLE))) == [
        "the values shown are right, although the imported table doesn't specify the memory of VM00"
    ]


def test_assumptions_about_storage_networks_and_the_witness() -> None:
    volume, share = cluster_of().volumes[0], QuorumSettings(QuorumModel.NODE_AND_SHARE)
    majority = QuorumSettings(QuorumModel.NODE_MAJORITY)
    half = "disks are half full if the imported table doesn't specify their used space"
    assert assumed(change(cluster_of(), volume, is_use_estimated=True)) == [half]
    assert assumed(change(cluster_of(), volume, is_size_assumed=True)) == ["the storage is as large as the disks need"]
    assert assumed(spread(cluster_of(quorum=share), site="A--")) == ["the file share witness isn't in any of the sites"]
    assert assumed(cluster_of(quorum=share)) == assumed(spread(cluster_of(quorum=majority), site="A--")) == []
    parted = cluster_of(vm_on(NODE1, adapters=ON_BOTH[:1]))
    assert assumed(change(parted, parted.networks[MIGRATION], partition=((NODE3,),))) == []
    assert assumed(change(parted, parted.networks[CLIENTS], partition=((NODE3,),))) == [
        "the clients on Clients are on the side of the partition with the most nodes"
    ]
    drain = "a drain takes the node's drives out of the pool in Windows Server 2019"
    for release, drained, more in (("2019", (NODE1,), [drain]), ("2019", (), []), ("2022", (NODE1,), [])):
        record = pool_record()
        cluster = Cluster(replace(record, profile=PROFILES[release], pool=replace(record.pool, drained=drained)))
        assert assumed(cluster) == ["every volume of the pool has data on all of its drives", *more]


# What a change makes worse


def test_only_new_and_noticeably_worse_troubles_are_a_forecast() -> None:
    def using(share: float) -> Cluster:
        cluster = with_growing_disk()
        return change(cluster, cluster.volumes[0], size_bytes=1000 * GIB, used_bytes=round(1000 * share) * GIB)

    changes = ((0.5, 0.9), (0.9, 0.909), (0.9, 0.911), (0.965, 0.97), (0.98, 0.9), (0.9, 0.5))
    assert [len(worsened(using(old), using(new)).statements) for old, new in changes] == [1, 0, 1, 1, 0, 0]
    paused = change_nodes(cluster_of(), NODE1, state=NodeState.PAUSED)
    assert worsened(cluster_of(), paused) == replace(assess(paused), statements=())
    assert worsened(cluster_of(), paused, failures=False) == replace(assess(paused, failures=False), statements=())


def test_overload_only_counts_on_a_node_that_gets_more_load() -> None:
    before, after = cluster_of(busy(NODE1, 0, 2), busy(NODE3, 1, 2)), cluster_of(busy(NODE2, 0, 2), busy(NODE3, 1, 2))
    assert titles(worsened(before, after, dict.fromkeys(range(3), 0.9)).statements) == ["NODE2 is overloaded"]
    assert titles(worsened(cluster_of(nodes=2), after, {NODE3: 0.9}).statements) == ["NODE3 is overloaded"]


def test_doubts_are_always_repeated() -> None:
    unread = change(cluster_of(), cluster_of().sans[0], is_pool=True)
    assert titles(worsened(unread, unread).statements) == ["Storage pool isn't checked"]
    noted = cluster_of(vm_on(NODE1, unread_memory=UnreadMemory.TABLE))
    assert worsened(noted, noted).not_checked == (*assess(noted).not_checked, "N-1 capacity, which is unknown")


def test_forecast_leaves_out_what_follows_from_another_statement() -> None:
    def aspects(before: Cluster, after: Cluster) -> list[Aspect]:
        return [statement.aspect for statement in worsened(before, after).statements]

    def five(*vms: VirtualMachine, down: int = 0) -> Cluster:
        return change_nodes(spread(cluster_of(*vms, nodes=5), site="AABBC"), *range(down), state=DOWN)

    assert aspects(five(), five(down=2)) == [Aspect.QUORUM]
    assert aspects(five(down=1), five(down=2)) == [Aspect.QUORUM], "4 of 5 votes was a warning without a forecast"
    assert aspects(five(), five(down=1)) == [Aspect.SITES]
    pinned = five(vm_on(NODE1, possible_owners=(NODE1,)))
    assert aspects(five(), pinned) == [Aspect.N_MINUS_1]
    assert aspects(pinned, pinned) == aspects(five(down=1), five(down=1)) == []


def test_node_with_one_logical_processor_is_full_with_one_busy_guest() -> None:
    single = Processor(sockets=1, cores_per_socket=1, threads_per_core=1)
    assert usual_cpu_shares(change_nodes(cluster_of(busy(NODE1, 0, 1)), NODE1, processor=single))[NODE1] == 1


def test_other_troubles_of_a_node_count_without_more_load() -> None:
    found = worsened(cluster_of(vm_on(NODE1)), cluster_of(vm_on(NODE1, 0, 29)))
    assert titles(found.statements) == ["NODE1 is low on memory"]
