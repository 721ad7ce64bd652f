"""Selects the few values that stand as tiles at the top of an object's details."""

from __future__ import annotations

from dataclasses import dataclass

from hvgui.cluster.ids import LunId, SanId, VolumeId
from hvgui.cluster.machines import VmState
from hvgui.cluster.switch_lookup import vms_on_switch
from hvgui.cluster.units import format_bytes, format_link_speed, format_rate, format_seconds
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.figures import count_or_dash, figure, percent, rate_or_dash
from hvgui.gui.model.network_labels import link_state
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.storage_labels import coordinator_words, lun_words, volume_words
from hvgui.gui.model.switch_labels import lacking_nodes, switch_of
from hvgui.gui.model.wording import node_name
from hvgui.gui.tables.network_columns import latency_text
from hvgui.gui.tables.node_columns import memory_used_bytes, node_cpu


@dataclass(frozen=True)
class FigureTile:
    """A caption with its value. `tone` is `good`, `warning`, `bad` or empty."""

    caption: str
    figure: str
    tone: str = ""
    trend: str = ""
    """Which of the object's `trends` is drawn beside it, or empty for none."""


def tiles(cluster_view: ClusterView, ref: Ref) -> tuple[FigureTile, ...]:
    """Return up to five tiles for an object."""
    match ref.kind:
        case Kind.CLUSTER | Kind.SERVICES | Kind.NODES:
            return _cluster(cluster_view)
        case Kind.VM:
            return _vm(cluster_view, ref)
        case Kind.NODE:
            return _node(cluster_view, ref)
        case _:
            return _thing(cluster_view, ref)


def _cluster(cluster_view: ClusterView) -> tuple[FigureTile, ...]:
    cluster = cluster_view.cluster
    up = sum(node.is_up for node in cluster.nodes.values())
    saving = sum(node.saves_power for node in cluster.nodes.values())
    states = cluster_view.states
    running, critical = states[VmState.RUNNING], states[VmState.CRITICAL] + states[VmState.PAUSED_CRITICAL]
    whole = sum(node.memory_for_vms_bytes for node in cluster.nodes.values() if node.is_up)
    used = sum(cluster.assigned_bytes_on(node) for node in cluster.nodes)
    migrating = sum(task.kind.is_migration for task in cluster.tasks.values())
    return (
        FigureTile(
            tr("Nodes up"),
            tr("{up} of {all}", up=up, all=len(cluster.nodes)),
            "bad" if up + saving < len(cluster.nodes) else "",
        ),
        FigureTile(tr("VMs running"), tr("{running} of {all}", running=f"{running:,}", all=f"{len(cluster.vms):,}")),
        FigureTile(tr("VMs in critical state"), f"{critical:,}", "bad" if critical else ""),
        FigureTile(tr("Memory assigned"), tr("{used} of {whole}", used=format_bytes(used), whole=format_bytes(whole))),
        FigureTile(tr("Migrations"), f"{migrating:,}"),
    )


def _vm(cluster_view: ClusterView, ref: Ref) -> tuple[FigureTile, ...]:
    vm, sample = cluster_view.cluster.vms[ref.vm], cluster_view.sample
    if not vm.state.holds_memory or sample is None:
        cpu = demand = iops = -1.0
    else:
        cpu = figure(sample.vm_cpu_share, ref.number)
        demand = figure(sample.vm_memory_demand_bytes, ref.number)
        iops = figure(sample.vm_iops, ref.number)
    return (
        FigureTile(tr("CPU usage"), percent(cpu), trend="cpu"),
        _vm_memory(demand, vm.assigned_bytes),
        FigureTile(tr("Disk"), tr("{iops} IOPS", iops=f"{iops:,.0f}") if iops >= 0 else "–", trend="disk"),
        FigureTile(tr("Clients"), f"{vm.clients.connections:,}"),
    )


def _vm_memory(demand_bytes: float, assigned_bytes: int) -> FigureTile:
    """A guest with Dynamic Memory can demand more than it has, but not use it."""
    if demand_bytes < 0 or not assigned_bytes:
        return FigureTile(tr("Memory in use"), "–", trend="memory")
    demand, assigned = format_bytes(demand_bytes), format_bytes(assigned_bytes)
    is_short = demand_bytes > assigned_bytes and demand != assigned
    words = tr("{assigned}, needs {demand}" if is_short else "{demand} of {assigned}", demand=demand, assigned=assigned)
    return FigureTile(tr("Memory in use"), words, "warning" if is_short else "", "memory")


def _node(cluster_view: ClusterView, ref: Ref) -> tuple[FigureTile, ...]:
    node, sample = cluster_view.cluster.nodes[ref.node], cluster_view.sample
    sent = figure(sample.node_sent_bytes_per_second if sample else None, ref.number)
    received = figure(sample.node_received_bytes_per_second if sample else None, ref.number)
    used = memory_used_bytes(cluster_view, ref)
    return (
        FigureTile(tr("CPU usage"), percent(node_cpu(cluster_view, ref)), trend="cpu"),
        FigureTile(
            tr("Memory in use"),
            tr("{used} of {whole}", used=format_bytes(used), whole=format_bytes(node.memory_bytes))
            if node.has_power
            else "–",
            trend="memory",
        ),
        FigureTile(tr("Sent"), rate_or_dash(sent), trend="network"),
        FigureTile(tr("Received"), rate_or_dash(received)),
    )


def _thing(cluster_view: ClusterView, ref: Ref) -> tuple[FigureTile, ...]:
    cluster = cluster_view.cluster
    match ref.kind:
        case Kind.VOLUME:
            volume = cluster.volumes[VolumeId(ref.number)]
            return (
                FigureTile(tr("State"), *volume_words(cluster, volume)),
                FigureTile(tr("Coordinator"), coordinator_words(cluster, volume)),
                FigureTile(tr("Capacity"), format_bytes(volume.size_bytes)),
                FigureTile(tr("Free"), format_bytes(max(0, volume.size_bytes - volume.used_bytes))),
            )
        case Kind.SAN:
            san = cluster.sans[SanId(ref.number)]
            return (
                FigureTile(tr("Bandwidth"), format_rate(san.bytes_per_second)),
                FigureTile(tr("Latency"), latency_text(san.latency_seconds)),
                FigureTile(tr("Operations"), tr("{iops} per second", iops=f"{san.iops:,.0f}")),
                FigureTile(tr("State"), tr("Up") if san.up else tr("Down"), "good" if san.up else "bad"),
            )
        case Kind.LUN:
            lun = cluster.luns[LunId(ref.number)]
            owner = tr("None") if lun.owner is None else node_name(cluster, lun.owner)
            return (
                FigureTile(tr("State"), *lun_words(cluster, lun)),
                FigureTile(tr("Owner node"), owner),
                FigureTile(tr("Capacity"), format_bytes(lun.size_bytes)),
                *_lun_figures(cluster_view, ref),
            )
        case _:
            return _net(cluster_view, ref)


def _lun_figures(cluster_view: ClusterView, ref: Ref) -> tuple[FigureTile, ...]:
    """Return the current load of a LUN."""
    sample = cluster_view.sample
    iops = figure(sample.lun_iops if sample is not None else None, ref.number)
    latency = figure(sample.lun_latency_seconds if sample is not None else None, ref.number)
    waits = format_seconds(latency) if latency > 0 else "–"
    return (FigureTile(tr("IOPS"), count_or_dash(iops)), FigureTile(tr("Latency"), waits))


def _net(cluster_view: ClusterView, ref: Ref) -> tuple[FigureTile, ...]:
    cluster = cluster_view.cluster
    if ref.kind is Kind.NETWORK:
        links = [link for link in cluster.links.values() if link.network == ref.network]
        cut = sum(not link.up for link in links)
        return (
            FigureTile(tr("Address"), cluster.networks[ref.network].address or "–"),
            FigureTile(tr("Links"), str(len(links))),
            FigureTile(tr("Links down"), str(cut), "bad" if cut else ""),
        )
    if ref.kind is Kind.SWITCH:
        switch = switch_of(cluster, ref)
        lacking, every = len(lacking_nodes(cluster, switch)), len(cluster.nodes)
        on_nodes = tr("{count} of {every}", count=every - lacking, every=every)
        return (
            FigureTile(tr("Connected VMs"), f"{len(vms_on_switch(cluster, switch.name)):,}"),
            FigureTile(tr("Nodes"), on_nodes, "warning" if lacking else ""),
        )
    if ref.kind is Kind.LINK:
        link = cluster.links[ref.link]
        return (
            FigureTile(tr("State"), link_state(link), "good" if link.up else "bad"),
            FigureTile(tr("Speed"), format_link_speed(link.bytes_per_second)),
            FigureTile(tr("Latency"), latency_text(link.latency_seconds)),
            FigureTile(tr("Address"), link.address or "–"),
        )
    return ()
