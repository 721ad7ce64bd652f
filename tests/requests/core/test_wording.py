"""The texts for partitions and random failures in a cluster of the maximum size."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule
from hvgui.requests.failover.failover_policy import SetGroupSet
from hvgui.requests.failover.fault_domains import FailPlace, SetFaultDomain
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.random_failures import StartChaos
from hvgui.requests.vms.gpus import SetGpus
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.clusters.wording import MAX_LETTERS, NODES, largest, message_problems


@pytest.mark.slow
def test_night_of_faults_gives_well_formed_messages() -> None:
    world, told = new_world(largest(), seed=2), Recorder()
    run.apply(world, StartChaos(120.0, chaos_seed=2, mended_after_seconds=60.0), told)
    run.advance_to(world, 900 * 10**9, told)
    assert len({event.code for event in told.events}) > 12
    assert message_problems(told.events, world.cluster) == []


def test_partition_event_names_every_node() -> None:
    world, told = new_world(largest(), seed=1), Recorder()
    run.apply(world, PartitionNetwork((tuple(NodeId(one) for one in range(12)),)), told)
    message = told.events[0].message
    assert message.startswith("All cluster networks are partitioned: NODE1, NODE2, ")
    assert message.endswith(", NODE12 | the others")


@pytest.mark.slow
@given(st.lists(st.integers(0, 63), min_size=1, max_size=64, unique=True), st.integers(1, 5))
def test_partition_title_names_or_counts_the_separated_nodes(numbers: list[int], groups: int) -> None:
    cluster = Cluster(largest())
    cut = max(1, len(numbers) // groups)
    parts = tuple(tuple(NodeId(one) for one in numbers[at : at + cut]) for at in range(0, len(numbers), cut))
    title = PartitionNetwork(parts).title(cluster)
    assert len(title) <= MAX_LETTERS
    if len(numbers) <= 6:
        assert all(f"NODE{number + 1}" in title for number in numbers)
        return
    rest = NODES - len(numbers)
    counts = [len(part) for part in parts] + [rest] * bool(rest)
    said = [int(one) for one in re.findall(r"\d+", title.split(":")[1])]
    assert said == (counts if len(counts) == 2 else [len(counts), *counts[:6]])


@pytest.mark.parametrize(
    ("profile", "request_", "sentence"),
    [
        ("2022", AddAffinityRule("a\nb", AffinityKind.SAME_NODE, (VmId(0), VmId(1))), "100 characters on one line"),
        ("2022", SetGroupSet("a\nb", (VmId(0),)), "100 characters on one line"),
        ("2022", SetGroupSet("A", (VmId(0),), startup_count=9), "Set A can't wait for 9 virtual machines"),
        ("2022", SetGpus(node=NodeId(0), name="a\nb"), "characters on one line"),
        ("2022", SetFaultDomain(node=NodeId(0), site="a\nb"), "characters on one line"),
        ("2022", FailPlace(site="C"), "Use one of these: A. "),
        ("2025", UpgradeNodes(), "Windows Server 2025 is the newest release. "),
        ("2008 R2", UpgradeNodes(), "Windows Server 2008 R2 doesn't support rolling upgrades. Create a new cluster. "),
        ("2008 R2", UpdateFunctionalLevel(), "Windows Server 2008 R2 doesn't support rolling upgrades. "),
    ],
)
def test_refusal_is_a_well_formed_sentence(profile: str, request_: Request, sentence: str) -> None:
    record = small_record((small_vm(0), small_vm(1)), profile=PROFILES[profile])
    first = replace(record.nodes[0], site="A", rack="R")
    cluster = Cluster(replace(record, nodes=(first, *record.nodes[1:])))
    assert sentence in "".join(f"{one} " for one in blockers(request_.check(cluster)))
