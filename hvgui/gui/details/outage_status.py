"""Describes an outage for the status band: affected VMs and clients, what happens next, and the result."""

from __future__ import annotations

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.quorum import stays_until_ns
from hvgui.cluster.rules.storage_access import Access, disk_access, has_failed, needed_disks
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.details.outage_causes import Cause, causes_of, node_troubles
from hvgui.gui.details.status import (
    ALERT,
    Status,
    StatusAction,
    joined,
    listed,
    lost_connections,
    notes,
    one_bar,
    remaining_troubles,
    sentence,
    skip_way,
    span,
)
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.vms import is_pending, node_name, shows_unmonitored
from hvgui.gui.model.objects import Kind, Ref, node_ref, place_at
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.incidents.incident_log import is_restarting
from hvgui.lab.incidents.tracked import Outage
from hvgui.requests.checks.storage_checks import storage_pause_seconds
from hvgui.requests.verdicts.network_statements import without_network

_MAX_REPAIRS = 2
_GROUPS = {Kind.NODES: Kind.NODE, Kind.STORAGE: Kind.SAN, Kind.VOLUMES: Kind.VOLUME, Kind.NETWORKS: Kind.NETWORK}
"""Groups in the tree, each with the kind of object through which an outage affects it."""
_Wait = tuple[str, int | None]
"""A sentence about what comes next, and when that is."""


class AffectedVms(msgspec.Struct):
    """The VMs that an outage affects at the moment, by what they wait for."""

    vms: set[VmId] = msgspec.field(default_factory=set)
    unavailable: int = 0
    paused: int = 0
    """The unavailable VMs that have kept their memory."""
    connections: int = 0
    """Client connections to the unavailable VMs."""
    owners: set[NodeId] = msgspec.field(default_factory=set)
    restarting: int = 0
    made_room: int = 0
    """The unavailable VMs that were saved for more important ones."""
    pending: list[str] = msgspec.field(default_factory=list)
    """Why VMs can't start, one reason for each."""
    stay_until_ns: list[int] = msgspec.field(default_factory=list)
    """When each unmonitored VM leaves its isolated node."""
    fail_at_ns: list[int] = msgspec.field(default_factory=list)
    """When each VM without its disks fails."""
    _is_lost: dict[object, bool] = msgspec.field(default_factory=dict)
    """By volume for all nodes, and by the way from one node to a disk."""

    def add(self, cluster: Cluster, outage: Outage, vm: VirtualMachine) -> None:
        """Count a VM that is unavailable, unmonitored or without its disks."""
        self.vms.add(vm.id)
        self.owners.add(vm.owner)
        if not vm.is_running:
            self.unavailable += 1
            self.paused += vm.state is VmState.PAUSED_CRITICAL
            self.connections += vm.clients.connections
        if vm.state in (VmState.STARTING, VmState.RESTORING) or is_restarting(cluster, vm.task):
            self.restarting += 1
        elif _has_made_room(vm):
            self.made_room += 1
        elif is_pending(vm):
            self.pending.append(vm.pending)
        elif shows_unmonitored(cluster, vm):
            self.stay_until_ns.append(stays_until_ns(cluster, vm) or 0)
        elif vm.state.holds_memory and self.lacks_disks(cluster, vm):
            since_ns = outage.waiting.get(vm.id, outage.without_disks.get(vm.id))
            if since_ns is not None:
                self.fail_at_ns.append(since_ns + nanoseconds(storage_pause_seconds(cluster, vm)))

    def lacks_disks(self, cluster: Cluster, vm: VirtualMachine) -> bool:
        """Return whether a VM can't access a disk that it needs. Thousands of VMs are on few nodes and volumes, so each
        way is looked at once."""
        known = self._is_lost
        for disk in needed_disks(cluster, vm):
            if disk.volume is not None and disk.volume not in known:
                known[disk.volume] = has_failed(cluster, cluster.volumes[disk.volume])
            if known.get(disk.volume):
                return True
            way = (vm.owner, disk.volume, disk.lun, disk.local_node)
            if way not in known:
                known[way] = disk_access(cluster, vm.owner, disk) is Access.NONE
            if known[way]:
                return True
        return False


def _has_made_room(vm: VirtualMachine) -> bool:
    return vm.starts_again and vm.state is VmState.SAVED


def _made_room(cluster: Cluster, _outage: Outage, unavailable: set[VmId]) -> set[VmId]:
    """Return the VMs that were saved to make room. The outage doesn't list them, because their nodes work."""
    return {vm for vm in unavailable if vm in cluster.vms and _has_made_room(cluster.vms[vm])}


def _affected(cluster: Cluster, outage: Outage, unavailable: set[VmId]) -> AffectedVms:
    found = AffectedVms()
    absent = [node for node in outage.absent if node in cluster.nodes]
    on_absent = {vm for node in absent for vm in cluster.vms_on(node)}
    for one in sorted(on_absent.union(outage.waiting, outage.without_disks, _made_room(cluster, outage, unavailable))):
        vm = cluster.vms.get(one)
        if vm is None or vm.is_failed:
            continue
        is_waiting = one in unavailable or (one in outage.waiting and not vm.is_running and vm.task is not None)
        lacks_disks = one in outage.without_disks and vm.is_running and found.lacks_disks(cluster, vm)
        if is_waiting or lacks_disks or shows_unmonitored(cluster, vm):
            found.add(cluster, outage, vm)
    # The cluster has given these up, so nothing waits for them. The overview counts them too.
    found.unavailable += sum(one in cluster.vms and cluster.vms[one].is_failed for one in outage.left_off)
    return found


def _is_in_doubt(node: Node) -> bool:
    """Return whether the cluster or Windows has yet to decide what happens to a node."""
    is_missed = node.is_unnoticed or node.silent_since_ns is not None or node.isolated_since_ns is not None
    return is_missed or node.service in (ServiceState.HUNG, ServiceState.CRASHED)


# In progress


def outage_in_progress(view: ClusterView, ref: Ref) -> Status | None:
    """Return the outage that affects an object, or None if there is none or it already has a result."""
    cluster, incidents, outage = view.cluster, view.incidents, view.incidents.log.outage
    has_quorum = bool(view.standing.active)
    doubtful = [node for node in cluster.nodes.values() if _is_in_doubt(node)]
    if outage is None or not (
        outage.waiting or outage.absent or outage.without_disks or doubtful or incidents.of_outage(_made_room, outage)
    ):
        return (
            None if has_quorum or ref.kind is not Kind.CLUSTER else _without_quorum(view, Cause(""), AffectedVms(), [])
        )
    cause, affected = incidents.of_outage(causes_of, outage), incidents.of_outage(_affected, outage)
    if has_quorum and not (affected.vms or doubtful):
        return None
    nodes = {*affected.owners, *(node.id for node in doubtful)}
    if ref.kind is Kind.VM:
        vm = cluster.vms[ref.vm]
        if vm.id not in affected.vms:
            return None
        affected = AffectedVms()
        affected.add(cluster, outage, vm)
        doubtful = [node for node in doubtful if node.id == vm.owner]
    elif ref.kind is Kind.EVENTS or (
        has_quorum and not _concerns(cluster, ref, cause.refs.union(map(node_ref, nodes)))
    ):
        return None
    waits = list(_waits(view, outage, affected, doubtful))
    if not has_quorum:
        stopped = _without_quorum(view, cause, affected, waits)
        return replace(stopped, ways=(*stopped.ways, *_undo(view, outage)))
    is_timed = bool(affected.restarting) or any(until_ns is not None for _, until_ns in waits)
    is_waiting = is_timed or bool(doubtful) or any(node.is_starting for node in cluster.nodes.values())
    recovered, is_one = len(outage.restarted) + len(outage.resumed), ref.kind is Kind.VM
    is_grave = bool(affected.pending or affected.made_room or affected.fail_at_ns) or (
        bool(affected.unavailable) and not is_waiting
    )
    vms = _vm_text(cluster, ref.vm) if is_one else _vms_text(cluster, outage, affected)
    effect = joined(vms if cause.words else "", _clients_text(affected))
    coming = [words for words, _ in waits if words] or [cause.still]
    return Status(
        cause.words or vms,
        "",
        "bad" if is_grave else "warning",
        "circle-x" if is_grave else ALERT,
        steps=one_bar(recovered / (recovered + affected.unavailable)) if affected.restarting and not is_one else (),
        ways=(*([skip_way()] if is_waiting else []), *cause.ways[:_MAX_REPAIRS], *_undo(view, outage)),
        next_ns=_earliest(view, waits),
        findings=(*notes(effect, rating=Rating.BAD if is_grave else Rating.WARNING), *notes(*coming, cause.before)),
    )


def _concerns(cluster: Cluster, ref: Ref, refs: frozenset[Ref]) -> bool:
    if ref.kind in (Kind.CLUSTER, Kind.SERVICES) or ref in refs:
        return True
    place = place_at(cluster, ref) if ref.kind is Kind.PLACE else None
    if place is not None:
        return any(place.holds(node) and node_ref(node.id) in refs for node in cluster.nodes.values())
    return ref.kind in _GROUPS and any(one.kind is _GROUPS[ref.kind] for one in refs)


def _earliest(view: ClusterView, waits: list[_Wait]) -> int | None:
    return min((until_ns for _, until_ns in waits if until_ns is not None and until_ns > view.time_ns), default=None)


def _vms_text(cluster: Cluster, outage: Outage, affected: AffectedVms) -> str:
    count = affected.unavailable
    if not count:
        if affected.stay_until_ns:
            one, many = "{count} virtual machine is unmonitored.", "{count} virtual machines are unmonitored."
            return counted(len(affected.stay_until_ns), one, many)
        one, many = (
            "{count} virtual machine is running without its disks.",
            "{count} virtual machines are running without their disks.",
        )
        return counted(len(affected.vms), one, many) if affected.vms else ""
    if affected.paused == count:
        return counted(count, "{count} virtual machine is paused.", "{count} virtual machines are paused.")
    last = outage.causes[-1]
    is_whole = last.code == "node-down" and affected.owners == {last.node} and len(outage.nodes) == 1
    if is_whole and last.node is not None and count == len(cluster.vms_on(last.node)) and not outage.restarted:
        return counted(count, "Its virtual machine is unavailable.", "Its {count} virtual machines are unavailable.")
    return counted(count, "{count} virtual machine is unavailable.", "{count} virtual machines are unavailable.")


def _vm_text(cluster: Cluster, one: VmId) -> str:
    vm = cluster.vms[one]
    if vm.task is not None and is_restarting(cluster, vm.task):
        return tr("{vm} is restarting on {node}.", vm=vm.name, node=node_name(cluster, cluster.tasks[vm.task].target))
    if is_pending(vm) or _has_made_room(vm):
        return tr("{vm} is waiting to start.", vm=vm.name)
    if vm.is_running:
        text = (
            "{vm} keeps running, unmonitored."
            if shows_unmonitored(cluster, vm)
            else "{vm} is running without its disks."
        )
        return tr(text, vm=vm.name)
    return tr("{vm} is paused." if vm.state is VmState.PAUSED_CRITICAL else "{vm} is unavailable.", vm=vm.name)


def _clients_text(affected: AffectedVms) -> str:
    count = affected.connections
    return counted(count, "{count} client is cut off.", "{count} clients are cut off.") if count else ""


def _waits(view: ClusterView, outage: Outage, affected: AffectedVms, doubtful: list[Node]) -> Iterator[_Wait]:
    """Yield what the cluster and Windows do next."""
    now_ns = view.time_ns
    silent = [node for node in doubtful if node.is_unnoticed or node.silent_since_ns is not None]
    if silent:
        until_ns = _next_event(view, silent, "node-removed", "quorum-lost")
        names = listed([node.name for node in silent])
        if not view.standing.active:
            words = tr("The remaining nodes stop in {span}.", span=span(until_ns - now_ns)) if until_ns else ""
            yield words, until_ns
        elif until_ns is None:
            yield tr("The cluster isn't receiving heartbeats from {names}.", names=names), None
        else:
            text = "The cluster isn't receiving heartbeats from {names}, and will react in {span}."
            yield tr(text, names=names, span=span(until_ns - now_ns)), until_ns
    hung = [node for node in doubtful if node.service is ServiceState.HUNG]
    if hung and (until_ns := _next_event(view, hung, "hang-recovery")) is not None:
        text = "Windows stops and restarts {names} in {span}."
        yield tr(text, names=listed([node.name for node in hung]), span=span(until_ns - now_ns)), until_ns
    if any(node.service is ServiceState.CRASHED for node in doubtful):
        yield tr("The service restarts automatically."), None
    words, back_ns = _return_wait(view, outage)
    if words:
        yield words, back_ns
    isolated = [node.name for node in doubtful if node.isolated_since_ns is not None]
    if affected.stay_until_ns and (back_ns is None or len(isolated) > 1 or back_ns > min(affected.stay_until_ns)):
        yield _isolation_wait(affected, listed(isolated), now_ns)
    yield from _waits_of_vms(view, outage, affected)


def _return_wait(view: ClusterView, outage: Outage) -> _Wait:
    """Return which nodes join the cluster next, and when. The sentence is empty if none is on its way."""
    away = [view.cluster.nodes[one] for one in sorted(outage.absent) if one in view.cluster.nodes]
    coming = [node for node in away if node.is_starting or node.state is NodeState.ISOLATED]
    back_ns = _next_event(view, coming, "node-up") if coming else None
    if back_ns is not None:
        known = view.incidents.milestones().nodes
        back = [node.name for node in coming if known.get(("node-up", node.id)) == back_ns]
        one, many = "{names} rejoins the cluster in {span}.", "{names} rejoin the cluster in {span}."
        return counted(len(back), one, many, names=listed(back), span=span(back_ns - view.time_ns)), back_ns
    starting = [node.name for node in coming if node.is_starting]
    words = counted(len(starting), "{names} is starting.", "{names} are starting.", names=listed(starting))
    return words if starting else "", None


def _next_event(view: ClusterView, nodes: list[Node], *codes: str) -> int | None:
    known = view.incidents.milestones().nodes
    times = (known.get((code, node.id)) for code in codes for node in nodes)
    return min((one for one in times if one is not None and one > view.time_ns), default=None)


def _isolation_wait(affected: AffectedVms, names: str, now_ns: int) -> _Wait:
    until_ns = min(affected.stay_until_ns)
    count = affected.stay_until_ns.count(until_ns)
    text = counted(
        count,
        "The cluster waits {span} for {names}, then fails over 1 VM.",
        "The cluster waits {span} for {names}, then fails over {count} VMs.",
        span=span(until_ns - now_ns),
        names=names,
    )
    return text, until_ns


def _waits_of_vms(view: ClusterView, outage: Outage, affected: AffectedVms) -> Iterator[_Wait]:
    now_ns = view.time_ns
    if affected.fail_at_ns:
        until_ns = min(affected.fail_at_ns)
        one = "1 VM fails in {span} unless it can access its disks again."
        many = "{count} VMs fail in {span} unless they can access their disks again."
        yield counted(affected.fail_at_ns.count(until_ns), one, many, span=span(until_ns - now_ns)), until_ns
    if affected.restarting:
        done_ns, count = view.incidents.milestones().recovered_ns, affected.restarting
        words = counted(count, "{count} VM is restarting.", "{count} VMs are restarting.")
        if len(affected.vms) > 1 and outage.restarted:
            words = joined(words, counted(len(outage.restarted), "{count} runs again.", "{count} run again."))
        if done_ns is not None and done_ns > now_ns:
            words = joined(words, tr("The last restart ends in {span}.", span=span(done_ns - now_ns)))
        yield words, done_ns
    if affected.pending and view.standing.active:
        count = len(affected.pending)
        lead = tr("{count} VMs can't start yet.", count=f"{count:,}") if count > 1 else ""
        yield joined(lead, sentence(affected.pending[0])), None
    if affected.made_room:
        one, many = "{count} VM was saved to make room.", "{count} VMs were saved to make room."
        yield counted(affected.made_room, one, many), None


def _undo(view: ClusterView, outage: Outage) -> Iterator[StatusAction]:
    """Yield Undo if the last request caused the last failure."""
    timeline = view.bridge.timeline
    if timeline is None or not timeline.undo_title:
        return
    last = next((mark for mark in reversed(timeline.commands) if mark.on_line and not mark.undone), None)
    if last is not None and last.time_ns == outage.causes[-1].time_ns:
        yield StatusAction(tr("Undo"), "edit.undo", (), tip=tr("Undo {what}", what=timeline.undo_title))


def _without_quorum(view: ClusterView, cause: Cause, affected: AffectedVms, waits: list[_Wait]) -> Status:
    cluster = view.cluster
    repairs = {way.command: way for way in cause.ways}
    if "place.restore" not in repairs:
        repairs.update((way.command, way) for way in node_troubles(cluster, cluster.nodes).ways)
    ways = list(repairs.values())[:_MAX_REPAIRS]
    if ways:
        what = tr("Recommended. The cluster starts as soon as enough votes are present.")
        ways[0] = replace(ways[0], explanation=what, is_main=True)
    waiting = [node for node in cluster.nodes.values() if node.state is NodeState.ISOLATED]
    if waiting:
        text = "Use this only if the other nodes can't return. It starts the cluster on {node} alone."
        what = tr(text, node=waiting[0].name)
        ways.append(StatusAction(tr("Force Cluster Start..."), "node.force-quorum", (node_ref(waiting[0].id),), what))
    has_stopped = not any(node.is_up for node in cluster.nodes.values())
    title = "The cluster has stopped because it lost quorum." if has_stopped else "The cluster has lost quorum."
    count = affected.unavailable
    vms = counted(count, "{count} virtual machine is unavailable.", "{count} virtual machines are unavailable.")
    votes = sentence(str(view.standing.tally))
    effect = notes(joined(vms if count else "", _clients_text(affected)), rating=Rating.BAD)
    return Status(
        tr(title),
        "",
        "bad",
        "circle-x",
        ways=(*ways, *([skip_way()] if waits else [])),
        next_ns=_earliest(view, waits),
        findings=(*effect, *notes(joined(cause.words, votes), *(words for words, _ in waits), cause.before)),
    )


# The result


def outage_result(view: ClusterView, ref: Ref) -> Status | None:
    """Return the result of the last outage that affected an object, unless it was dismissed."""
    cluster, incidents, outage = view.cluster, view.incidents, view.incidents.log.outage
    if outage is None or incidents.is_closed(outage):
        return None
    cause = incidents.of_outage(causes_of, outage)
    if not (outage.has(ref.vm) if ref.kind is Kind.VM else _concerns(cluster, ref, cause.refs)):
        return None
    if ref.kind is not Kind.VM and (
        incidents.of_outage(_affected, outage).vms or any(map(_is_in_doubt, cluster.nodes.values()))
    ):
        return None
    title, lost = _vm_result(cluster, outage, ref.vm) if ref.kind is Kind.VM else incidents.of_outage(_result, outage)
    told = joined(cause.before, cause.words)
    if not title and outage.waiting:
        return None
    cut_off = sum(ref.kind is not Kind.VM or vm == ref.vm for one in without_network(cluster) for vm in one.vms)
    one, many = "{count} virtual machine has no network.", "{count} virtual machines have no network."
    no_network = counted(cut_off, one, many) if cut_off else ""
    if title:
        title = joined(title, no_network)
    else:
        title, told = joined(cause.words, no_network or tr("No virtual machine has stopped.")), cause.before
    coming, back_ns = _return_wait(view, outage)
    outside = [
        node.name for node in cluster.nodes.values() if node.id in outage.absent and node.state is NodeState.ISOLATED
    ]
    if outside and not coming:
        coming = counted(
            len(outside),
            "{names} hasn't rejoined the cluster.",
            "{names} haven't rejoined the cluster.",
            names=listed(outside),
        )
    is_good = not (lost or outage.left_off or cause.still or coming or cut_off)
    # A result that is yellow anyway has more urgent things to say.
    troubles = remaining_troubles(view, cluster.nodes) if is_good and ref.kind is not Kind.VM else ()
    is_good = is_good and not troubles
    return Status(
        title,
        joined(told, cause.still, coming) or ("" if troubles else tr("The failure has been resolved.")),
        "good" if is_good else "warning",
        "circle-check" if is_good else ALERT,
        ways=(*([] if back_ns is None else [skip_way()]), *cause.ways[:_MAX_REPAIRS]),
        next_ns=back_ns,
        result_of=outage,
        findings=troubles,
    )


def _result(cluster: Cluster, outage: Outage, _unavailable: object) -> tuple[str, int]:
    """Return what became of the VMs, and the number of lost connections. The text is empty if none had stopped."""
    restarted, resumed, left_off = len(outage.restarted), len(outage.resumed), len(outage.left_off)
    took, parts = span(outage.recovered_ns - outage.first.time_ns), []
    if restarted:
        nodes = list(set(outage.restarted.values()))
        where = counted(len(nodes), "{count} node", "{count} nodes")
        if len(nodes) == 1 and nodes[0] is not None:
            where = node_name(cluster, nodes[0])
        one, many = "{count} VM restarted on {where} after {span}.", "{count} VMs restarted on {where} after {span}."
        parts.append(counted(restarted, one, many, where=where, span=took))
    if resumed:
        one, many = "{count} VM resumed after {span}.", "{count} VMs resumed after {span}."
        parts.append(counted(resumed, one, many, span=span(max(outage.resumed.values()))))
    if left_off:
        parts.append(counted(left_off, "{count} VM wasn't restarted.", "{count} VMs weren't restarted."))
    lost = outage.connections_lost(cluster, (*outage.restarted, *outage.resumed, *outage.left_off))
    return (joined(*parts, lost_connections(lost, had_downtime=bool(restarted or left_off))) if parts else ""), lost


def _vm_result(cluster: Cluster, outage: Outage, vm: VmId) -> tuple[str, int]:
    name, lost, node = cluster.vms[vm].name, outage.connections_lost(cluster, (vm,)), outage.restarted.get(vm)
    words = tr("{vm} wasn't restarted.", vm=name)
    if node is not None:
        text = "{vm} restarted on {node} after {span}."
        words = tr(text, vm=name, node=node_name(cluster, node), span=span(outage.downtime_ns[vm]))
    elif vm in outage.resumed:
        words = tr("{vm} resumed after {span}.", vm=name, span=span(outage.resumed[vm]))
    return joined(words, lost_connections(lost, had_downtime=vm not in outage.resumed)), lost
