"""The columns of the table of nodes."""

import re
from functools import partial

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
    rests_on_stand_in,
)
from hvgui.cluster.rules.knowledge.facts import source_of, unread_names
from hvgui.cluster.rules.knowledge.gaps import doubt_on_free_memory
from hvgui.cluster.rules.versions import system_of
from hvgui.cluster.values.names import name_key
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import place_of
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.labels.nodes import is_load_unknown
from hvgui.gui.model.labels.states import part_of, percent, rate_or_dash
from hvgui.gui.model.objects import Ref, node_ref
from hvgui.gui.tables.cells import Gauge
from hvgui.gui.tables.look_columns import RowLooks
from hvgui.gui.tables.table_model import (
    GRAPH_EXPLANATION,
    LOAD_EXPLANATION,
    Column,
    LiveNumber,
    Number,
    TableKind,
    load_gauge,
    quiet,
    sampled,
)
from hvgui.requests.verdicts.node_statements import memory_overload

_LOOKS = RowLooks(lambda node: node_ref(node.id))
_TRAFFIC = ("node_sent_bytes_per_second", "node_received_bytes_per_second")


def node_cpu(view: ClusterView, ref: Ref) -> float:
    """Return the share of the node's processors in use, 0..1, or -1 if unknown."""
    if view.cluster.nodes[ref.node].is_up and not is_load_unknown(view.cluster, ref.node):
        return sampled(view, "node_cpu_share", ref.number)
    return -1.0


def memory_used_bytes(view: ClusterView, ref: Ref) -> int:
    """Return the memory in use: the host's reserve, the VMs, and memory reserved for incoming VMs."""
    return view.cluster.nodes[ref.node].memory_bytes - view.cluster.free_bytes_on(ref.node)


def is_measured(node: Node) -> bool:
    """Return whether a node has values of the present: it has power, and answers."""
    return node.has_power and node.unanswered_since_ns is None


def _vm_count(view: ClusterView, node: Node) -> int | None:
    if source_of(view.cluster, Topic.VMS, node).is_stand_in:
        return None
    return len(view.cluster.vms_on(node.id))


def _memory(view: ClusterView, node: Node) -> tuple[int, int] | None:
    if is_measured(node) and not source_of(view.cluster, Topic.NODE_MEMORY, node).is_stand_in:
        return (memory_used_bytes(view, node_ref(node.id)), node.memory_bytes)
    return None


def _available(view: ClusterView, node: Node) -> int | None:
    if node.is_up and is_measured(node) and not doubt_on_free_memory(view.cluster, node.id):
        return max(0, view.cluster.free_bytes_on(node.id))
    return None


def _memory_text(memory: tuple[int, int]) -> str:
    return part_of(*memory)


def _memory_gauge(view: ClusterView, node: Node, memory: tuple[int, int]) -> Gauge | None:
    if is_load_unknown(view.cluster, node.id):  # The figure lacks the VMs that weren't read.
        return None
    return Gauge(*memory)


def _memory_tint(view: ClusterView, node: Node) -> Rating | None:
    cluster = view.cluster
    used_bytes = cluster.assigned_bytes_on(node.id)
    overload = memory_overload(node.name, used_bytes, node.memory_for_vms_bytes, cluster.load_watch.memory_limit)
    return None if overload is None else overload.rating


def _cpu_gauge(_view: ClusterView, node: Node, share: float) -> Gauge | None:
    return None if share < 0 else Gauge(share, 1.0, ("node_cpu_share",), node.id)


def _cpu_tint(view: ClusterView, node: Node) -> Rating | None:
    is_overloaded = node_cpu(view, node_ref(node.id)) > view.cluster.load_watch.processors_limit
    return Rating.WARNING if is_overloaded else None


def _release(view: ClusterView, node: Node) -> str:
    """Return the release without its service pack: `2008 R2`."""
    return re.split(r" SP| \(", system_of(view.cluster, node).removeprefix("Windows Server "))[0]


def _is_release_assumed(view: ClusterView, node: Node) -> bool:
    """A node whose own system wasn't read has that of the other nodes, or the cluster's release."""
    return bool(unread_names(view.cluster, (Topic.SYSTEM_NAMES,), node))


def _traffic(metric: str, view: ClusterView, node: Node) -> float:
    if node.has_power and not is_load_unknown(view.cluster, node.id):
        return sampled(view, metric, node.id)
    return -1.0


def _both_ways(view: ClusterView, node: Node) -> float:
    rates = [_traffic(metric, view, node) for metric in _TRAFFIC]
    return -1.0 if min(rates) < 0 else sum(rates)


def is_traffic_assumed(view: ClusterView, node: Node) -> bool:
    """Return whether a node has VMs whose traffic is a stand-in."""
    return is_sample_assumed(view.cluster, node, Input.NETWORK_LOAD)


def _migrations(view: ClusterView, node: Node) -> int | None:
    tasks = view.cluster.tasks_on(node.id)
    return sum(task.kind.is_migration and task.state is TaskState.RUNNING for task in tasks) or None


def _is_cpu_assumed(view: ClusterView, node: Node) -> bool:
    return is_sample_assumed(view.cluster, node, *CPU_USAGE)


def _is_memory_assumed(view: ClusterView, node: Node) -> bool:
    return is_sample_assumed(view.cluster, node, *MEMORY_IN_USE)


def _are_processors_assumed(view: ClusterView, node: Node) -> bool:
    return rests_on_stand_in(view.cluster, node, Input.NODE_PROCESSORS)


NODE_TABLE = TableKind(
    id="nodes",
    rows="Nodes",
    columns=(
        Column(
            "name",
            "Name",
            lambda _, node: node.name,
            10,
            order=name_key,
            icon=_LOOKS.icon,
            is_name=True,
        ),
        Column("state", "State", lambda view, node: _LOOKS.of(view, node).text, 16, tint=_LOOKS.tint_with_remark),
        Column(
            "release",
            "Release",
            _release,
            6,
            tint=quiet,
            explanation="The release of Windows Server that the node runs.",
            is_assumed=_is_release_assumed,
        ),
        Number("vms", "VMs", _vm_count, 4, "{:,}".format),
        LiveNumber(
            "cpu",
            "CPU usage",
            lambda view, node: node_cpu(view, node_ref(node.id)),
            6,
            percent,
            tint=_cpu_tint,
            explanation=GRAPH_EXPLANATION,
            is_assumed=_is_cpu_assumed,
            gauge=_cpu_gauge,
        ),
        LiveNumber(
            "memory",
            "Memory in use",
            _memory,
            13,
            _memory_text,
            tint=_memory_tint,
            is_assumed=_is_memory_assumed,
            gauge=_memory_gauge,
        ),
        LiveNumber("free", "Available for VMs", _available, 8, format_bytes, shown=False),
        LiveNumber(
            "traffic",
            "Sent and received",
            _both_ways,
            10,
            rate_or_dash,
            explanation=LOAD_EXPLANATION,
            is_assumed=is_traffic_assumed,
            gauge=lambda view, node, rate: load_gauge(view, node.id, rate, *_TRAFFIC),
        ),
        *(
            LiveNumber(
                column_id,
                title,
                partial(_traffic, metric),
                10,
                rate_or_dash,
                shown=False,
                is_assumed=is_traffic_assumed,
            )
            for column_id, title, metric in (("sent", "Sent", _TRAFFIC[0]), ("received", "Received", _TRAFFIC[1]))
        ),
        LiveNumber("migrations", "Migrations", _migrations, 10, shown=False),
        Number(
            "logical",
            "Logical processors",
            lambda _, node: node.processor.logical,
            16,
            shown=False,
            is_assumed=_are_processors_assumed,
        ),
        Column(
            "processor",
            "Processor",
            lambda _, node: node.processor.model,
            24,
            shown=False,
            is_assumed=_are_processors_assumed,
        ),
        Column("site", "Site and rack", lambda _, node: place_of(node), 16, shown=False),
        Column("model", "Model", lambda _, node: f"{node.manufacturer} {node.model}".strip(), 20, shown=False),
    ),
    empty="No nodes.",
)
