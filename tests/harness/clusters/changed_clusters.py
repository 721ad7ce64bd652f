"""Shortcuts for tests of rules, which change a few records of a cluster and then ask a question."""

from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import Repair
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from tests.harness.clusters.small_cluster import small_record, small_vm

NODE1, NODE2, NODE3, NODE4, NODE5, NODE6 = map(NodeId, range(6))


def cluster_of(*vms: VirtualMachine, nodes: int = 3, release: str = "2022", **changes: Any) -> Cluster:
    """Return a small cluster. Its nodes have 30 GB for VMs."""
    return Cluster(replace(small_record(vms, nodes, PROFILES[release]), **changes))


def vm_on(node: int, number: int = 0, gigabytes: int = 4, **changes: Any) -> VirtualMachine:
    """Return a VM that runs, unless it's given another `state`."""
    vm = small_vm(number, node, gigabytes=gigabytes)
    return replace(small_vm(number, node, changes.get("state", vm.state), gigabytes), **changes)


def task_of(vm: int, kind: TaskKind, source: int, target: int, **changes: Any) -> Task:
    """Return a running task, which has the number of its VM."""
    task = Task(TaskId(vm), kind, VmId(vm), NodeId(source), NodeId(target), TaskState.RUNNING, Phase.COPYING, 0)
    return replace(task, **changes)


def change(cluster: Cluster, record: Any, **changes: Any) -> Cluster:
    """Change one record of a cluster."""
    cluster.put(replace(record, **changes))
    return cluster


def change_nodes(cluster: Cluster, *nodes: int, **changes: Any) -> Cluster:
    for node in nodes:
        change(cluster, cluster.nodes[node], **changes)
    return cluster


def spread(cluster: Cluster, **places: str) -> Cluster:
    """Give the nodes a site, rack or chassis with one letter for each: `site="AAB"`. A dash stands for none."""
    for field, letters in places.items():
        for node, letter in enumerate(letters):
            change_nodes(cluster, node, **{field: letter.strip("-")})
    return cluster


def split(cluster: Cluster, *groups: tuple[int, ...]) -> Cluster:
    """Partition all networks. The nodes that aren't named form one more group."""
    for network in list(cluster.networks.values()):
        change(cluster, network, partition=groups)
    return cluster


def change_drives(cluster: Cluster, *drives: tuple[int, int], **changes: Any) -> Cluster:
    for node, number in drives:
        cluster.put(cluster.pool.with_drive(replace(cluster.pool.drive(node, number), **changes)))
    return cluster


def change_pool_volume(cluster: Cluster, lun: int, **changes: Any) -> Cluster:
    cluster.put(cluster.pool.with_volume(replace(cluster.pool.volumes[lun], **changes)))
    return cluster


def with_repairs(cluster: Cluster, *repairs: Repair, lun: int = 0) -> Cluster:
    return change_pool_volume(cluster, lun, repairs=repairs)
