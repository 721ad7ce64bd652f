"""Whatever a VM needs of its target, and whatever rule keeps it away, has its code and names what is in the way."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.failover import AffinityKind, AffinityRule, AffinityRules
from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import DetachedDisk, DiskKind, FileSystem, VolumeState
from hvgui.cluster.records.vm_settings import DeviceKind, FileUse, HostDevice, LocalFile, TpmGuardian
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.processors import Processor
from hvgui.cluster.values.units import GIB
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.storage.shared_volumes import MoveCoordinator
from tests.harness.answers.told_problems import assert_told, refused, warned
from tests.harness.clusters.changed_clusters import NODE2, NODE3, change, change_nodes, cluster_of, vm_on
from tests.harness.clusters.disk_clusters import BLANK, disk_cluster
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION
from tests.harness.engine.storage_labs import OWN, busy_guest

APART = AffinityRule("Twins", AffinityKind.DIFFERENT_NODE, (0, 1))
PARTITION = (HostDevice(DeviceKind.PARTITION, "A2"),)


@pytest.mark.parametrize(
    ("rule", "ignores", "told"),
    [
        (APART, False, refused("affinity", "VM00", "Twins", "VM01, which is on NODE2", "ignore")),
        (APART, True, warned("anti-affinity", "On NODE2, VM00", "Twins", "VM01")),
        (replace(APART, is_soft=True), False, warned("anti-affinity", "On NODE2, VM00", "soft", "Twins", "VM01")),
    ],
    ids=["hard", "ignored", "soft"],
)
def test_rule_keeps_a_vm_from_the_node_of_another(rule, ignores, told):
    cluster = cluster_of(vm_on(0), vm_on(1, 1), affinity=AffinityRules((rule,)))
    assert_told(LiveMigrate(0, NODE2, ignore_affinity_rules=ignores).check(cluster), told)
    assert_told(LiveMigrate(0, NODE3, ignore_affinity_rules=ignores).check(cluster))


def test_rule_keeps_a_vm_and_a_coordinator_apart_whichever_moves():
    rule = replace(APART, vms=(0,), volumes=(0,))
    cluster = cluster_of(vm_on(1), affinity=AffinityRules((rule,)))  # NODE1 coordinates the volume.
    assert_told(LiveMigrate(0, 0).check(cluster), refused("affinity", "Twins", "coordinator of Volume1", "on NODE1"))
    assert_told(MoveCoordinator(0, NODE2).check(cluster), refused("affinity", "Volume1 to NODE2", "Twins", "VM00"))
    assert_told(MoveCoordinator(0, NODE3).check(cluster))


@pytest.mark.parametrize(
    ("other", "gpu_name", "told"),
    [
        (vm_on(1, 1), "A2", []),
        (vm_on(1, 1, devices=PARTITION, state=VmState.OFF), "A2", []),
        (vm_on(1, 1, devices=PARTITION), "A2", [refused("no-gpu", "NODE2", "VM00", "GPU partition")]),
        (vm_on(1, 1), "A10", [refused("other-gpu", "VM00", "NODE2", "NODE1")]),
    ],
    ids=["free", "its user is off", "in use", "another model"],
)
def test_target_needs_a_free_partition_of_the_same_gpu(other, gpu_name, told):
    cluster = cluster_of(vm_on(0, devices=PARTITION), other, release="2025")
    change_nodes(cluster, 0, 1, gpu_count=1, gpu_partitions=1, gpu_name="A2")
    assert_told(LiveMigrate(0, NODE2).check(change_nodes(cluster, 1, gpu_name=gpu_name)), *told)


@pytest.mark.parametrize(
    ("home", "told"),
    [({}, []), ({"volume": None, "lun": OWN}, [refused("no-path", "NODE2", "OWN", "base image of VM00")])],
    ids=["volume", "LUN of its node"],
)
def test_target_has_to_reach_the_base_image(home, told):
    vm = busy_guest()
    child = replace(vm.disks[0], kind=DiskKind.DIFFERENCING, parent=BLANK.path)
    cluster = disk_cluster(replace(vm, disks=(child,)), detached_disks=(DetachedDisk(replace(BLANK, **home)),))
    assert_told(LiveMigrate(0, NODE2).check(cluster), *told)


@pytest.mark.parametrize(
    ("memory_gb", "told"),
    [
        ((0,), []),
        ((4, 0), [warned("checkpoint-memory", "VM00 has 1 checkpoint with", "Delete it")]),
        ((4, 4), [warned("checkpoint-memory", "VM00 has 2 checkpoints with", "Delete them")]),
    ],
)
def test_only_checkpoints_with_memory_are_named(memory_gb, told):
    vm = vm_on(0)
    checkpoints = tuple(
        Snapshot(number, "Before", 0, vm.disks, vm.vcpus, vm.memory, number - 1, gb * GIB)
        for number, gb in enumerate(memory_gb, start=1)
    )
    assert_told(LiveMigrate(0, NODE2).check(cluster_of(replace(vm, snapshots=checkpoints))), *told)


@pytest.mark.parametrize(
    ("changes", "remedy"),
    [
        ({"state": VmState.OFF}, "Start it, or use Move."),
        ({"state": VmState.OFF, "is_template": True}, "Use Move."),
        ({"state": VmState.PAUSED}, "Resume it first."),
        ({"state": VmState.STARTING}, "Wait until it runs."),
    ],
)
def test_vm_that_does_not_run_gets_the_advice_of_its_state(changes, remedy):
    problems = LiveMigrate(0, NODE2).check(cluster_of(vm_on(0, **changes)))
    assert_told(problems, refused("not-running", "VM00", changes["state"].value, remedy))


NEEDS = {
    "memory": ({}, {"memory_bytes": 5 * GIB}, refused("memory", "VM00 needs 4 GB", "NODE2 has 3 GB")),
    "processors": (
        {"vcpus": 12},
        {"processor": Processor(sockets=1)},
        refused("too-few-processors", "NODE2", "VM00", "12 virtual", "8 logical"),
    ),
    "TPM": (
        {"tpm_guardians": (TpmGuardian("A", "B"),)},
        {"tpm_certificates": ("A",)},
        refused("no-tpm-certificates", "NODE2", "VM00"),
    ),
    "virtual SAN": (
        {"virtual_sans": ("Fabric",)},
        {"virtual_sans": ("Other",)},
        refused("no-virtual-san", "NODE2", "Fabric", "VM00"),
    ),
}


@pytest.mark.parametrize(("of_vm", "of_node", "told"), NEEDS.values(), ids=NEEDS)
def test_only_the_node_that_lacks_something_is_refused(of_vm, of_node, told):
    cluster = change_nodes(cluster_of(vm_on(0, **of_vm)), 1, **of_node)
    assert_told(LiveMigrate(0, NODE2).check(cluster), told)
    assert_told(LiveMigrate(0, NODE3).check(cluster))


def test_local_configuration_binds_a_vm():
    cluster = cluster_of(vm_on(0, local_files=(LocalFile(FileUse.CONFIGURATION, "D:\\VMs", 0),)))
    told = refused("local-file", "configuration of VM00", "of NODE1", "NODE2 can't", "D:\\VMs")
    assert_told(LiveMigrate(0, NODE2).check(cluster), told)


def test_saved_vm_needs_the_processors_that_it_was_saved_on():
    cluster = cluster_of(vm_on(0, state=VmState.SAVED, saved_bytes=GIB))
    change_nodes(cluster, 1, processor=Processor("AMD EPYC 7313", "AMD"))
    (problem,) = MoveVm(0, NODE2).check(cluster)
    assert "VM00 can't resume on NODE2" in problem.message
    assert_told(MoveVm(0, NODE3).check(cluster))


@pytest.mark.parametrize(
    ("of_volume", "paths", "told"),
    [
        ({}, (0, 2), warned("redirected", "NODE2", "Volume1")),
        ({"state": VolumeState.MAINTENANCE}, None, refused("volume-away", "Volume1", "maintenance")),
        ({"going": VolumeState.OFFLINE}, None, refused("volume-away", "Volume1", "Wait")),
        ({"share": "\\\\FILES\\VMs"}, (0, 2), refused("no-path", "NODE2", "Volume1")),
        (
            {"file_system": FileSystem.REFS},
            None,
            warned("redirected-by-refs", "Volume1", "of NODE2", "through NODE1", has_remedy=False),
        ),
    ],
    ids=["no path", "maintenance", "going offline", "share without a path", "ReFS"],
)
def test_target_has_to_reach_the_volume(of_volume, paths, told):
    cluster = cluster_of(vm_on(0))
    change(cluster, cluster.volumes[0], **of_volume)
    change(cluster, cluster.luns[0], paths=paths)
    assert_told(LiveMigrate(0, NODE2).check(cluster), told)


@pytest.mark.parametrize(("gigabits", "is_named"), [(2, False), (10, True)])
def test_only_a_much_faster_network_is_named(gigabits, is_named):
    cluster = cluster_of(vm_on(0))
    change(cluster, cluster.migration, networks=(MIGRATION, CLIENTS))
    for node in cluster.nodes:
        change(cluster, cluster.links[node, CLIENTS], bytes_per_second=gigabits * GIGABIT)
    told = [warned("faster-network", "Migration at 1 Gb", "Clients has 10 Gb")] if is_named else []
    assert_told(LiveMigrate(0, NODE2).check(cluster), *told)
