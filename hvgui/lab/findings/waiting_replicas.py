"""Whether the replicas that wait in a cluster could start beside its running VMs."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_bytes, format_compared_bytes


class WaitingReplicas(NamedTuple):
    """The replicas of a cluster, and its room for them."""

    replicas: tuple[VirtualMachine, ...]
    without_room: tuple[VirtualMachine, ...]
    free_bytes: int
    """Of all nodes together, before any replica starts."""

    @property
    def needed_bytes(self) -> int:
        """Return the startup memory of all replicas."""
        return sum(vm.memory_bytes for vm in self.replicas)

    @property
    def shortage(self) -> str:
        """Return a sentence on why some can't start."""
        needed, free = format_compared_bytes(self.needed_bytes, self.free_bytes)
        need = f"{plural(len(self.replicas), 'It needs', 'All replicas need')} {needed}"
        if self.needed_bytes > self.free_bytes:
            return f"{need} of memory, and the nodes have {free} free."
        largest = self.without_room[0]
        processors = f"{largest.vcpus} {plural(largest.vcpus, 'processor', 'processors')}"
        size = f"{format_bytes(largest.memory_bytes)} of memory and {processors}"
        return f"No node that may host {largest.name} has room for its {size}."

    @property
    def who_cannot_start(self) -> str:
        """Return `The replica DR1 couldn't start`."""
        names = list_names([vm.name for vm in self.without_room])
        return f"The {plural(len(self.without_room), 'replica', 'replicas')} {names} couldn't start"


def waiting_replicas(cluster: Cluster) -> WaitingReplicas:
    """Place each replica on the node that it fills best, the largest first. No running VM moves or gives up memory."""
    replicas = sorted((vm for vm in cluster.vms.values() if vm.is_replica), key=lambda vm: -vm.memory_bytes)
    nodes = [node for node in cluster.member_nodes if node.takes_vms] if replicas else []
    free = {node.id: max(0, cluster.free_bytes_on(node.id)) for node in nodes}
    free_bytes = sum(free.values())
    without_room = []
    for vm in replicas:
        hosts = [node.id for node in nodes if free[node.id] >= vm.memory_bytes and _may_host(node, vm)]
        if hosts:
            free[min(hosts, key=free.__getitem__)] -= vm.memory_bytes
        else:
            without_room.append(vm)
    return WaitingReplicas(tuple(replicas), tuple(without_room), free_bytes)


def _may_host(node: Node, vm: VirtualMachine) -> bool:
    if vm.highly_available:
        is_owner = vm.possible_owners is None or node.id in vm.possible_owners
    else:
        is_owner = node.id == vm.owner
    has_files = all(disk.local_node in (None, node.id) for disk in vm.disks)
    return is_owner and has_files and vm.vcpus <= node.processor.logical


def replica_remarks(cluster: Cluster) -> tuple[Remark, ...]:
    """Return what Capacity says of the replicas. Empty: the cluster has none."""
    waiting = waiting_replicas(cluster)
    if not waiting.replicas:
        return ()
    count = len(waiting.replicas)
    who = f"The replica {waiting.replicas[0].name}" if count == 1 else f"All {count:,} replicas"
    if gaps := doubts(cluster, Question.FAILOVER):
        text = f"It isn't known whether the replicas could start, because {gap_clause(cluster, gaps[0])}."
        return (Remark.note(text),)
    if waiting.without_room:
        return (
            Remark(Rating.WARNING, f"{waiting.who_cannot_start}. {waiting.shortage}", "replicas-dont-fit", THE_CLUSTER),
        )
    memory = f"{format_bytes(waiting.needed_bytes)} of the {format_bytes(waiting.free_bytes)} that are free"
    return (Remark.good_news(f"{who} could start while no node fails, with {memory}."),)
