"""A cluster that is converted to another release has that release's features, and none of the previous one."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules, GroupSet, GroupSets
from hvgui.cluster.records.nodes import Installation
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.vm_settings import CheckpointType, DeviceKind, HostDevice
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.rules.versions import is_in_upgrade, release_of
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.clusters.small_cluster import small_record, small_vm

VM, OTHER = VmId(0), VmId(1)


def _of_2022() -> ClusterRecord:
    """As in the inventory of a real cluster, each node has the name of its operating system."""
    gpu = HostDevice(DeviceKind.ASSIGNED, "GPU")
    vm = replace(small_vm(), devices=(gpu,), checkpoints=CheckpointType.PRODUCTION_ONLY, highly_available=False)
    record = small_record((vm, small_vm(1)), profile=PROFILES["2022"])
    installed = Installation("Windows Server 2022 Datacenter")
    return replace(
        record,
        nodes=tuple(replace(node, installation=installed) for node in record.nodes),
        affinity=AffinityRules((AffinityRule("Apart", AffinityKind.DIFFERENT_NODE, (VM, OTHER)),)),
        group_sets=GroupSets((GroupSet("First", (VM,)),)),
        quorum=QuorumSettings(QuorumModel.NODE_AND_CLOUD, cloud_account="witness"),
    )


@pytest.mark.parametrize("name", [name for name, profile in PROFILES.items() if profile.functional_level])
def test_vms_migrate_on_every_release_that_a_cluster_is_compared_on(name: str) -> None:
    """A node that kept its system would count as one of a rolling upgrade, which can't run the VMs of the release."""
    cluster = Cluster(on_release(_of_2022(), PROFILES[name]))
    assert {release_of(cluster, node).name for node in cluster.nodes} == {name}
    assert not is_in_upgrade(cluster)
    assert "vm-version" not in {one.code for one in blockers(LiveMigrate(OTHER, NodeId(1)).check(cluster))}


@pytest.mark.parametrize(
    ("name", "rules", "sets", "devices", "types", "cloud"),
    [
        ("2012 R2", 0, 0, 0, None, False),
        ("2019", 0, 1, 1, CheckpointType.PRODUCTION_ONLY, True),
        ("2025", 1, 1, 1, CheckpointType.PRODUCTION_ONLY, True),
    ],
)
def test_features_that_a_release_lacks_have_no_effect(
    name: str, rules: int, sets: int, devices: int, types: CheckpointType | None, cloud: bool
) -> None:
    record = on_release(_of_2022(), PROFILES[name])
    assert (len(record.affinity.rules), len(record.group_sets.sets)) == (rules, sets)
    assert (len(record.vms[0].devices), record.vms[0].checkpoints) == (devices, types)
    assert (record.quorum.model is QuorumModel.NODE_AND_CLOUD) is cloud


def test_the_same_release_leaves_a_rolling_upgrade_as_it_is() -> None:
    record = _of_2022()
    newer = replace(record.nodes[1], installation=Installation("Windows Server 2025"))
    record = replace(record, nodes=(record.nodes[0], newer))
    assert is_in_upgrade(Cluster(on_release(record, PROFILES["2022"])))
