"""The text, icon and tooltip of each row of the tree, including the summaries of groups."""

from collections.abc import Iterable
from functools import partial
from itertools import chain

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import (
    with_mark,
)
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.values.ids import LunId, VmId, VolumeId
from hvgui.cluster.values.units import format_bytes, format_link_speed
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.hardware_cache import cached
from hvgui.gui.model.labels.balancing import badge_text
from hvgui.gui.model.labels.failover import place_contents, place_state, place_tint, place_title
from hvgui.gui.model.labels.following import is_unanswered
from hvgui.gui.model.labels.network import (
    KIND_TEXTS,
    switch_of,
)
from hvgui.gui.model.labels.nodes import node_vms_text
from hvgui.gui.model.labels.states import percent
from hvgui.gui.model.labels.storage import coordinator_text, free_space_text, use_text
from hvgui.gui.model.labels.vms import (
    BRANCHES,
    conflict_text,
    is_pending,
    node_name,
    ref_name,
    task_step,
    vm_activity,
)
from hvgui.gui.model.looks.any_object import KINDS_WITH_LOOK, look_of
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.looks.memory_shortage import measured_look
from hvgui.gui.model.objects import OF_PEOPLE, Kind, Ref, local_drive_at, machine_of, place_at, storage_of_host
from hvgui.gui.style.translate import counted, tr

_EVERY_VM = Ref(Kind.SERVICES)
_LOST = (VmState.CRITICAL, VmState.PAUSED_CRITICAL)


def cell_text(cluster_view: ClusterView, ref: Ref, column: int) -> str:
    """Return a row's name or state."""
    if ref.kind in OF_PEOPLE:
        if column == 0:
            return cluster_view.folders.name_of(ref)
        return f"{len(cluster_view.vms_in(ref)):,}"
    if column == 0 and ref.kind is Kind.VM and ref.vm in cluster_view.namesakes:
        return cluster_view.namesakes[ref.vm]
    if column == 0:
        return ref_name(cluster_view.cluster, ref)
    return state_text(cluster_view, ref)


def state_text(cluster_view: ClusterView, ref: Ref) -> str:
    """Return a row's state, or the number of objects in a group."""
    cluster = cluster_view.cluster
    ref = machine_of(cluster, ref)
    if ref.kind in KINDS_WITH_LOOK:
        return _object_text(cluster_view, ref)
    if ref.kind is Kind.CLUSTER:
        return badge_text(cluster) if cluster_view.quorum_status.active else tr("Stopped")
    if ref.kind in BRANCHES:
        return branch_text(cluster_view, ref.kind)
    place = place_at(cluster, ref) if ref.kind is Kind.PLACE else None
    return "" if place is None else place_state(cluster, place)


def _object_text(cluster_view: ClusterView, ref: Ref) -> str:
    cluster = cluster_view.cluster
    look = measured_look(cluster_view, ref)
    if ref.kind is Kind.VM:
        return _migration_step(cluster_view, ref.vm) or look.brief
    if ref.kind in (Kind.NODE, Kind.VOLUME):
        return look.short_state or look.state
    if ref.kind is Kind.SAN and not look.trouble:
        return ""
    return _plain_fact(cluster, ref) if look.has_usual_state else look.brief


def _plain_fact(cluster: Cluster, ref: Ref) -> str:
    """Return what a row shows of a link, a LUN or a switch that is in order."""
    match ref.kind:
        case Kind.LINK:
            link = cluster.links[ref.link]
            return with_mark(format_link_speed(link.bytes_per_second), cluster, link, Input.LINK_SPEED)
        case Kind.LUN:
            lun = cluster.luns[LunId(ref.number)]
            return with_mark(format_bytes(lun.size_bytes), cluster, lun, Input.VOLUME_SIZE)
        case Kind.LOCAL_DRIVE:
            return free_space_text(local_drive_at(cluster, ref))
        case Kind.SWITCH:
            return tr(KIND_TEXTS[switch_of(cluster, ref).kind])
        case _:
            return ""


def _migration_step(cluster_view: ClusterView, vm: VmId) -> str:
    record = cluster_view.cluster.vms[vm]
    task = cluster_view.cluster.task_of(record)
    if task is None or not task.kind.is_migration:
        return ""
    return task_step(cluster_view, task)


def cell_icon(cluster_view: ClusterView, ref: Ref) -> Drawing:
    """Return the name and tint of a row's icon. That of a group has the worst trouble in it."""
    cluster = cluster_view.cluster
    ref = machine_of(cluster, ref)
    if ref.kind in KINDS_WITH_LOOK:
        return measured_look(cluster_view, ref).drawing
    match ref.kind:
        case Kind.FOLDER | Kind.SEARCH:
            return (ref.kind.icon, vms_tint(cluster_view, ref))
        case Kind.CLUSTER:
            return (ref.kind.icon, Ink.ACCENT if cluster_view.quorum_status.active else Rating.BAD)
        case Kind.PLACE:
            place = place_at(cluster, ref)
            return (ref.kind.icon, Ink.MUTED if place is None else place_tint(cluster, place))
        case _:
            return (ref.kind.icon, branch_tint(cluster_view, ref.kind))


def in_place_of_state(cluster_view: ClusterView, ref: Ref) -> tuple[str, Tone | None] | None:
    """Return the text and tint that a healthy row shows instead of its state, or None to show the state.

    A node shows its number of VMs, a volume its usage, and a VM nothing. If every row showed its state, those with a
    problem would be hard to find.
    """
    cluster = cluster_view.cluster
    ref = machine_of(cluster, ref)
    if ref.kind not in (Kind.VM, Kind.NODE, Kind.VOLUME):
        return None
    look = measured_look(cluster_view, ref)
    if not look.has_usual_state:
        return None
    if look.rating is Rating.UNKNOWN:
        return tr("Not read"), look.tint
    if ref.kind is Kind.VOLUME:
        volume = cluster.volumes[VolumeId(ref.number)]
        return percent(volume.used_bytes / max(1, volume.size_bytes)), look.trouble or Ink.MUTED
    if ref.kind is Kind.NODE and not cluster.is_standalone:
        return f"{len(cluster.vms_on(ref.node)):,}", Ink.MUTED
    return None if look.remark else ("", None)


def tool_tip(cluster_view: ClusterView, ref: Ref) -> str:
    """Return details that don't fit in the row."""
    cluster = cluster_view.cluster
    ref = machine_of(cluster, ref)
    if ref.kind is Kind.VM:
        vm = cluster.vms[ref.vm]
        lines = [
            tr(
                "{name} – {state} on {node}",
                name=vm.name,
                state=look_of(cluster, ref).state,
                node=node_name(cluster, vm.owner),
            ),
            vm_activity(cluster_view, vm),
            conflict_text(cluster, vm) or measured_look(cluster_view, ref).remark,
            tr("The cluster starts it as soon as a node can host it.") if is_pending(vm) else "",
            vm.notes,
        ]
        return "\n".join(line for line in lines if line)
    if ref.kind is Kind.NODE:
        node = cluster.nodes[ref.node]
        running = sum(task.state is TaskState.RUNNING for task in cluster.tasks_on(ref.node))
        vms = node_vms_text(cluster, ref.node, len(cluster.vms_on(ref.node)))
        tip = tr("{name} – {state}, {vms}", name=node.name, state=look_of(cluster, ref).state, vms=vms)
        if running:
            tip += "\n" + counted(running, "{count} task in progress", "{count} tasks in progress")
        return tip
    if ref.kind is Kind.VOLUME:
        volume = cluster.volumes[VolumeId(ref.number)]
        coordinator = coordinator_text(cluster, volume)
        state = look_of(cluster, ref).text
        return tr("{path} – {state}, coordinated by {node}", path=volume.path, state=state, node=coordinator)
    if ref.kind is Kind.LUN:
        lun = cluster.luns[LunId(ref.number)]
        template = "{name} – {use}" if lun.owner is None else "{name} – {use}, owned by {node}"
        owner = "" if lun.owner is None else node_name(cluster, lun.owner)
        return tr(template, name=lun.name, use=use_text(lun), node=owner)
    return _group_tip(cluster_view, ref) or cell_text(cluster_view, ref, 0)


def _group_tip(cluster_view: ClusterView, ref: Ref) -> str:
    """Return what a saved search looks for, or what is in a site or rack."""
    cluster = cluster_view.cluster
    place = place_at(cluster, ref) if ref.kind is Kind.PLACE else None
    if place is not None:
        return f"{place.name} – {place_title(place)}\n{place_contents(cluster, place)}"
    search = cluster_view.folders.searches.get(ref.number) if ref.kind is Kind.SEARCH else None
    if search is None:
        return ""
    return tr("Virtual machines that currently match: {words}", words=search.text)


def worst_tint(tints: Iterable[Tone | None]) -> Tone:
    """Return the worst trouble, or a muted tint if there is none."""
    worst: Tone = Ink.MUTED
    for tint in tints:
        if tint is Rating.BAD:
            return tint
        if tint is Rating.WARNING:
            worst = tint
    return worst


def branch_text(cluster_view: ClusterView, kind: Kind) -> str:
    """Return how many VMs there are, how many nodes are up, or how many volumes are offline.

    Empty if the number of rows says enough.
    """
    cluster = cluster_view.cluster
    if kind is Kind.NODES and is_unanswered(cluster):
        return tr("No answer")
    if kind is Kind.NODES:
        up = len(cluster.up_nodes)
        every = len(cluster.nodes)
        if up == every:
            return tr("{count} up", count=up)
        return tr("{up} of {count} up", up=up, count=every)
    if kind is Kind.VOLUMES:
        offline = cached(cluster, _count_offline, partial(_count_offline, cluster))
        if offline:
            return tr("{count} offline", count=offline)
    return f"{len(cluster.vms):,}" if kind is Kind.SERVICES else ""


def branch_tint(cluster_view: ClusterView, kind: Kind) -> Tone:
    """Return the worst state in a group as the tint of its icon."""
    cluster = cluster_view.cluster
    if kind is Kind.SERVICES:
        return vms_tint(cluster_view)
    if kind is Kind.STORAGE and cluster.is_standalone:
        return worst_tint(look_of(cluster, ref).trouble for ref in storage_of_host(cluster))
    if kind is Kind.VOLUMES:
        return _volumes_tint(cluster)
    return cached(cluster, (_hardware_tint, kind), partial(_hardware_tint, cluster, kind))


def _volumes_tint(cluster: Cluster) -> Tone:
    """A volume changes without the hardware as it fills, so the records themselves say when to look again."""
    return cached(cluster, _volumes_tint, partial(_hardware_tint, cluster, Kind.VOLUMES), *cluster.volumes.values())


def _count_offline(cluster: Cluster) -> int:
    return sum(look.state_rating is Rating.BAD for look in _looks_of(cluster, Kind.VOLUME, cluster.volumes))


def _hardware_tint(cluster: Cluster, kind: Kind) -> Tone:
    match kind:
        case Kind.NODES:
            looks = _looks_of(cluster, Kind.NODE, cluster.nodes)
        case Kind.STORAGE:
            looks = _looks_of(cluster, Kind.LUN, cluster.luns)
            if cluster.pool.exists:
                looks.append(look_of(cluster, Ref(Kind.POOL, cluster.pool.san)))
        case Kind.VOLUMES:
            looks = _looks_of(cluster, Kind.VOLUME, cluster.volumes)
        case Kind.NETWORKS:
            looks = _looks_of(cluster, Kind.NETWORK, cluster.networks)
        case _:
            looks = []
    return worst_tint(look.trouble for look in looks)


def _looks_of(cluster: Cluster, kind: Kind, numbers: Iterable[int]) -> list[Look]:
    return [look_of(cluster, Ref(kind, number)) for number in numbers]


def vms_tint(cluster_view: ClusterView, ref: Ref = _EVERY_VM) -> Tone:
    """Return the worst state of the VMs in a folder, a saved search, or all of them.

    This is called at each repaint, so VMs are only searched while some of them have failed or a network is lost.
    """
    if _has_vm_without_network(cluster_view, ref):
        return Rating.BAD
    if not any(cluster_view.states[state] for state in _LOST):
        return Ink.MUTED
    vms = cluster_view.cluster.vms
    candidates: Iterable[VirtualMachine] = vms.values()
    if ref is not _EVERY_VM:
        candidates = [vms[vm] for vm in cluster_view.vms_in(ref) if vm in vms]
    failed = (vm for vm in candidates if vm.state in _LOST)
    return worst_tint(Rating.WARNING if is_pending(vm) else Rating.BAD for vm in failed)


def _has_vm_without_network(cluster_view: ClusterView, ref: Ref) -> bool:
    cluster = cluster_view.cluster
    outages = NetworkOutages(cluster)
    exposed: Iterable[VmId] = chain.from_iterable(map(cluster.vms_on, outages.nodes))
    if outages.nodes and ref is not _EVERY_VM:
        exposed = cluster_view.vms_in(ref).intersection(exposed)
    return any(outages.affects(cluster.vms[vm]) for vm in exposed)
