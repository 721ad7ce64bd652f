"""Describes the objects in a picture of the lab, for tooltips and screen readers."""

from collections.abc import Iterable, Iterator, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact, Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.records.tasks import Task
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.assumed_figures import CPU_USAGE, MEMORY_DEMAND, MEMORY_IN_USE, is_reserve_unknown
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.cards.migration_lines import migration_line
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.nodes import (
    is_load_unknown,
    node_vms_text,
)
from hvgui.gui.model.labels.states import TASK_KINDS, metric_value, part_of, percent
from hvgui.gui.model.labels.storage import coordinator_text, place_text
from hvgui.gui.model.labels.vms import node_name, vm_activity
from hvgui.gui.model.looks.any_object import look_of
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.translate import counted, tr


def lines_about(view: ClusterView, ref: Ref, landings: Mapping[VmId, NodeId], only: NodeId | None) -> tuple[str, ...]:
    """Return the lines about a VM, a node, a volume or a migration. The last two arguments are those of the picture."""
    cluster = view.cluster
    lines: Iterable[str] = ()
    if ref.kind is Kind.VM and ref.vm in cluster.vms:
        lines = _about_vm(view, cluster.vms[ref.vm], landings.get(ref.vm))
    elif ref.kind is Kind.NODE and ref.node in cluster.nodes:
        lines = _about_node(view, cluster.nodes[ref.node])
    elif ref.kind is Kind.VOLUME and ref.number in cluster.volumes:
        lines = _about_volume(cluster, cluster.volumes[VolumeId(ref.number)])
    elif ref.kind is Kind.TASK and ref.task in cluster.tasks:
        lines = _about_migration(view, cluster.tasks[ref.task], only)
    return tuple(filter(None, lines))


def last_known_lines(cluster: Cluster, node: Node) -> tuple[str, ...]:
    """Return the lines that say of when the card of a node is, if it doesn't answer."""
    if node.unanswered_since_ns is None:
        return ()
    moment = tr("As it was at {moment}.", moment=clock_text(node.unanswered_since_ns))
    if is_unanswered(cluster) or not node.is_up:
        return (moment,)
    return moment, tr("The cluster says that it's up.")


def _about_node(view: ClusterView, node: Node) -> Iterator[str]:
    cluster = view.cluster
    sample = view.sample
    yield from (node.name, look_of(cluster, node_ref(node.id)).text, node.place)
    yield node_vms_text(cluster, node.id, len(cluster.vms_on(node.id)), is_short=False)
    yield from last_known_lines(cluster, node)
    if node.is_up and node.unanswered_since_ns is None:
        free = part_of(max(0, cluster.free_bytes_on(node.id)), node.memory_for_vms_bytes)
        free = marked(free, is_sample_assumed(cluster, node, *MEMORY_IN_USE))
        is_unread = source_of(cluster, Topic.NODE_MEMORY, node).is_stand_in
        if is_unread:
            yield tr("Its memory wasn't read")
        elif is_reserve_unknown(cluster, node):
            yield tr("Its free memory wasn't measured")
        else:
            yield tr("{free} of memory free", free=free)
        shares = None if sample is None or is_load_unknown(cluster, node.id) else sample.node_cpu_share
        cpu = metric_value(shares, node.id)
        share = marked(percent(cpu), is_sample_assumed(cluster, node, *CPU_USAGE))
        yield "" if cpu < 0 else tr("CPU usage {share}", share=share)


def _about_volume(cluster: Cluster, volume: Volume) -> Iterator[str]:
    yield from (volume.name, look_of(cluster, Ref(Kind.VOLUME, volume.id)).text)
    if not source_of(cluster, RecordFact.USED_SPACE, volume).is_stand_in:
        yield tr("{use} used", use=part_of(volume.used_bytes, volume.size_bytes))
    yield tr("Server {name}" if volume.share else "Coordinator {name}", name=coordinator_text(cluster, volume))
    yield counted(len(StoragePlace(volume.id).vms_in(cluster)), "{count} virtual machine", "{count} virtual machines")


def _about_migration(view: ClusterView, task: Task, only: NodeId | None) -> Iterator[str]:
    vm = view.vm_label(view.cluster.vms[task.vm])
    target = node_name(view.cluster, task.target)
    yield tr("{kind} of {vm} to {node}", kind=tr(TASK_KINDS[task.kind]), vm=vm, node=target)
    yield migration_line(view, task, only).label
    yield tr("Click to open its graphs.")


def _about_vm(view: ClusterView, vm: VirtualMachine, landing: NodeId | None) -> Iterator[str]:
    cluster = view.cluster
    sample = view.sample
    yield view.vm_label(vm)
    look = look_of(cluster, vm_ref(vm.id))
    yield tr("{state} on {node}", state=look.state, node=node_name(cluster, vm.owner))
    yield look.remark
    yield vm_activity(view, vm)
    if landing is not None and landing != vm.owner and vm.task is None:
        yield tr("Forecast: moves to {node}", node=node_name(cluster, landing))
    memory = tr("{size} of memory", size=format_bytes(vm.memory_bytes))
    yield marked(memory, is_sample_assumed(cluster, vm, Input.VM_MEMORY))
    if sample is not None and vm.is_running and metric_value(sample.vm_cpu_share, vm.id) >= 0:
        demand_bytes = metric_value(sample.vm_memory_demand_bytes, vm.id)
        pressure = demand_bytes / max(1.0, metric_value(sample.vm_memory_bytes, vm.id))
        cpu = marked(percent(sample.vm_cpu_share[vm.id]), is_sample_assumed(cluster, vm, Input.CPU_LOAD))
        share = marked(percent(pressure), is_sample_assumed(cluster, vm, *MEMORY_DEMAND))
        yield tr("CPU usage {cpu}, memory pressure {pressure}", cpu=cpu, pressure=share)
    if vm.disks:
        places = dict.fromkeys(place_text(cluster, disk) for disk in vm.disks)
        yield tr("Stored on {places}", places=", ".join(places))
    yield tr("Tags: {tags}", tags=", ".join(vm.tags)) if vm.tags else ""
