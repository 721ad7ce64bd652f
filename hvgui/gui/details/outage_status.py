"""Describes an outage for the status line: what has failed, what happens next, and the result."""

from collections.abc import Iterable, Iterator

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node, NodeState, ServiceState
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.brief import as_sentence
from hvgui.cluster.results.incident import VmRecovery
from hvgui.cluster.results.incident_text import doubt_text, failure_sentences, failure_text, vm_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.quorum import stays_until_ns
from hvgui.cluster.rules.storage.storage_access import Access, disk_access, has_failed, needed_disks
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.details.outage_repairs import OpenRepairs, node_troubles, repairs_of, with_space_repairs
from hvgui.gui.details.status import (
    Status,
    StatusAction,
    has_trouble,
    joined,
    listed,
    lost_connections,
    notes,
    one_bar,
    sentence,
    skip_action,
    span,
)
from hvgui.gui.details.status_line_jobs import line_jobs_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.vms import is_pending, shows_unmonitored
from hvgui.gui.model.objects import Kind, Ref, node_ref, place_at
from hvgui.gui.model.shown_incidents import CachedIncident
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.incidents.incident_log import is_restarting
from hvgui.lab.incidents.tracked_incidents import Outage
from hvgui.requests.checks.storage.storage_checks import storage_pause_seconds
from hvgui.requests.verdicts.network_statements import without_network
lazy from hvgui.gui.model.remaining_troubles import remaining_troubles

_MAX_REPAIRS = 2
_GROUPS = {Kind.NODES: Kind.NODE, Kind.STORAGE: Kind.SAN, Kind.VOLUMES: Kind.VOLUME, Kind.NETWORKS: Kind.NETWORK}
"""Groups in the tree, each with the kind of object through which an outage affects it."""
_Wait = tuple[str, int | None]
"""A sentence about what comes next, and when that is."""


class AffectedVms(msgspec.Struct):
    """The VMs that an outage affects at the moment, by what they wait for."""

    vms: set[VmId] = msgspec.field(default_factory=set)
    unavailable: int = 0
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
    without_room: list[VmId] = msgspec.field(default_factory=list)
    """The VMs that were paused because their disks couldn't grow."""
    _is_lost: dict[object, bool] = msgspec.field(default_factory=dict)
    """A cache for `lacks_disks`. Its keys are volumes (failed for all nodes), and routes from one node to a disk."""

    def add(self, cluster: Cluster, outage: Outage, vm: VirtualMachine) -> None:
        """Count a VM that is unavailable, unmonitored or without its disks."""
        self.vms.add(vm.id)
        self.owners.add(vm.owner)
        if vm.lacks_room:
            self.without_room.append(vm.id)
        if not vm.is_running:
            self.unavailable += 1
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
        """Return whether a VM can't access a disk that it needs.

        Thousands of VMs are on few nodes and volumes, so the answers are cached.
        """
        is_lost = self._is_lost
        for disk in needed_disks(cluster, vm):
            if disk.volume is not None and disk.volume not in is_lost:
                is_lost[disk.volume] = has_failed(cluster, cluster.volumes[disk.volume])
            if is_lost.get(disk.volume):
                return True
            route = (vm.owner, disk.volume, disk.lun, disk.local_node)
            if route not in is_lost:
                is_lost[route] = disk_access(cluster, vm.owner, disk) is Access.NONE
            if is_lost[route]:
                return True
        return False


def _has_made_room(vm: VirtualMachine) -> bool:
    return vm.starts_again and vm.state is VmState.SAVED


def _made_room(cluster: Cluster, _outage: Outage, unavailable: set[VmId]) -> set[VmId]:
    """Return the VMs that were saved to make room. The outage doesn't list them, because their nodes work."""
    return {vm for vm in unavailable if vm in cluster.vms and _has_made_room(cluster.vms[vm])}


def _affected(cluster: Cluster, outage: Outage, unavailable: set[VmId]) -> AffectedVms:
    affected = AffectedVms()
    absent = [node for node in outage.absent if node in cluster.nodes]
    on_absent = {vm for node in absent for vm in cluster.vms_on(node)}
    for vm_id in sorted(
        on_absent.union(outage.waiting, outage.without_disks, _made_room(cluster, outage, unavailable))
    ):
        vm = cluster.vms.get(vm_id)
        if vm is None or vm.is_failed:
            continue
        is_waiting = vm_id in unavailable or (vm_id in outage.waiting and not vm.is_running and vm.task is not None)
        lacks_disks = vm_id in outage.without_disks and vm.is_running and affected.lacks_disks(cluster, vm)
        if is_waiting or lacks_disks or shows_unmonitored(cluster, vm):
            affected.add(cluster, outage, vm)
    # The cluster no longer tries to start these, so nothing waits for them. The overview counts them too.
    affected.unavailable += sum(vm_id in cluster.vms and cluster.vms[vm_id].is_failed for vm_id in outage.left_off)
    return affected


def _is_in_doubt(node: Node) -> bool:
    """Return whether the cluster or Windows has yet to decide what happens to a node."""
    is_missed = node.is_unnoticed or node.silent_since_ns is not None or node.isolated_since_ns is not None
    return is_missed or node.service in (ServiceState.HUNG, ServiceState.CRASHED)


# In progress


def outage_in_progress(view: ClusterView, ref: Ref) -> Status | None:
    """Return the outage that affects an object, or None if there is none or it already has a result."""
    cluster = view.cluster
    incidents = view.incidents
    outage = view.incidents.log.outage
    has_quorum = bool(view.quorum_status.active)
    doubtful = [node for node in cluster.nodes.values() if _is_in_doubt(node)]
    if outage is None or not (doubtful or _may_be_in_progress(view, outage)):
        if has_quorum or ref.kind is not Kind.CLUSTER:
            return None
        return _without_quorum(view, OpenRepairs(), _OutageTexts(), [])
    repairs = incidents.of_outage(repairs_of, outage)
    affected = incidents.of_outage(_affected, outage)
    repairs = with_space_repairs(cluster, repairs, affected.without_room)
    waiting = _waiting_vms(view, outage)
    is_settled = has_quorum and not (affected.vms or waiting or doubtful)
    if ref.kind is Kind.EVENTS or is_settled:
        return None
    nodes = {*affected.owners, *(node.id for node in doubtful)}
    if ref.kind is Kind.VM:
        vm = cluster.vms[ref.vm]
        if vm.id not in affected.vms and vm.id not in waiting:
            return None
        affected = AffectedVms()
        affected.add(cluster, outage, vm)
        doubtful = [node for node in doubtful if node.id == vm.owner]
    elif has_quorum and not _concerns(cluster, ref, repairs.refs.union(map(node_ref, nodes))):
        return None
    waits = list(_waits(view, outage, affected, doubtful))
    texts = _texts_of(view, outage, ref, affected)
    if has_quorum:
        status = _with_quorum(view, repairs, texts, waits, affected)
        status = _with_summary(view, ref, status, affected, waits)
    else:
        status = _without_quorum(view, repairs, texts, waits)
    status = replace(status, actions=(*status.actions, *_undo_button(view, outage)), incident_key=texts.key)
    return _led_by_failure_job(view, outage, ref, status)


def _led_by_failure_job(view: ClusterView, outage: Outage, ref: Ref, status: Status) -> Status:
    """Give a simulated failure the headline and the color of its job, unless the outage is worse than the job knows."""
    line_jobs = line_jobs_of(view.bridge)
    failures = (job for job in line_jobs.kept() if job.is_simulated_failure)
    failed_ns = outage.causes[-1].time_ns
    job = next((job for job in failures if job.times.since_ns <= failed_ns <= (job.times.ended_ns or failed_ns)), None)
    if job is None or ref.kind is Kind.VM:
        return status
    answer = line_jobs.read_answer(job, view)
    if answer.rating.rank < status.rating.rank:
        return status
    headline, _ = answer.headline_and_quiet_line
    summary = joined(as_sentence(headline), status.summary or status.words)
    text = joined(status.headline, status.text)
    return replace(status, title=headline, text=text, tone=answer.rating, summary=summary)


class _OutageTexts(msgspec.Struct, frozen=True):
    """The sentences of the status line that come from the account of an outage in progress."""

    key: str = ""
    latest_failure: str = ""
    earlier_failures: str = ""
    effect: str = ""
    recovered_share: float | None = None
    """None: the line is about one VM."""


def _may_be_in_progress(view: ClusterView, outage: Outage) -> bool:
    if outage.waiting or outage.absent or outage.without_disks:
        return True
    return bool(_waiting_vms(view, outage) or view.incidents.of_outage(_made_room, outage))


def _waiting_vms(view: ClusterView, outage: Outage) -> frozenset[VmId]:
    incident = view.bridge.account.of(outage)
    if incident is None:
        return frozenset()
    return incident.waiting


def _texts_of(view: ClusterView, outage: Outage, ref: Ref, affected: AffectedVms) -> _OutageTexts:
    incident = view.bridge.account.of(outage)
    if incident is None:
        return _OutageTexts(effect=_present_text(affected))
    *earlier, latest = failure_sentences(incident.account, clock_seconds)
    if len(earlier) > 2:
        earlier = [
            tr("There were more failures since {moment}.", moment=clock_seconds(incident.account.began_ns)),
            earlier[-1],
        ]
    recovered_share = None
    if ref.kind is Kind.VM:
        effect = _vm_text(view.cluster, incident, ref.vm)
    elif incident.account.vms:
        effect = incident.effect
        recovered = incident.recoveries[VmRecovery.RESTARTED] + incident.recoveries[VmRecovery.RESUMED]
        recovered_share = recovered / len(incident.account.vms)
    else:
        effect = _present_text(affected)
    effect = joined(effect, _clients_text(view.cluster, affected))
    return _OutageTexts(incident.account.key, latest, joined(*earlier), effect, recovered_share)


def _with_quorum(
    view: ClusterView, repairs: OpenRepairs, texts: _OutageTexts, waits: list[_Wait], affected: AffectedVms
) -> Status:
    is_timed = bool(affected.restarting) or any(until_ns is not None for _, until_ns in waits)
    is_waiting = is_timed or any(node.is_starting or _is_in_doubt(node) for node in view.cluster.nodes.values())
    # VMs that only wait for the cluster come back by themselves, unless the forecast of their failure knows better.
    needs_repair = affected.pending or affected.made_room or affected.fail_at_ns or affected.without_room
    stays_down = needs_repair or (affected.unavailable and not is_waiting)
    rating = Rating.BAD if stays_down else Rating.WARNING
    actions = repairs.actions[:_MAX_REPAIRS]
    if is_waiting:
        actions = (skip_action(), *actions)
    coming = [wait for wait, _ in waits if wait] or [repairs.still]
    status = Status(
        texts.latest_failure or tr("A failure is in progress."),
        "",
        rating,
        actions=actions,
        next_ns=_earliest(view, waits),
        remarks=(*notes(texts.effect, rating=rating), *notes(*coming, texts.earlier_failures)),
    )
    if affected.restarting and texts.recovered_share is not None:
        return replace(status, steps=one_bar(texts.recovered_share))
    return status


def _with_summary(view: ClusterView, ref: Ref, status: Status, affected: AffectedVms, waits: list[_Wait]) -> Status:
    """Put what happens next in the line. If all VMs will run again, that is the moment to skip to."""
    all_run_ns = view.incidents.milestones().all_run_ns
    are_all_down = 0 < affected.unavailable == len(affected.vms)
    if are_all_down and all_run_ns is not None and all_run_ns > view.time_ns:
        left = span(all_run_ns - view.time_ns)
        singular = "1 VM will run again in about {span}."
        plural = "{count} VMs will run again in about {span}."
        outlook = counted(affected.unavailable, singular, plural, span=left)
        if ref.kind is Kind.VM:
            outlook = tr("{vm} will run again within {span}.", vm=view.cluster.vms[ref.vm].name, span=left)
        return replace(status, summary=joined(sentence(status.title), outlook), next_ns=all_run_ns)
    coming = [text for text, _ in waits if text]
    if not coming:
        return status
    if ref.kind is Kind.VM:
        # The header already has the VM's state, so that is what a narrow line may cut off.
        return replace(status, summary=joined(sentence(status.title), *coming, _present_text(affected)))
    return replace(status, summary=joined(sentence(status.title), _present_text(affected), *coming))


def _concerns(cluster: Cluster, ref: Ref, refs: frozenset[Ref]) -> bool:
    if ref.kind in (Kind.CLUSTER, Kind.SERVICES) or ref in refs:
        return True
    place = place_at(cluster, ref) if ref.kind is Kind.PLACE else None
    if place is not None:
        return any(place.holds(node) and node_ref(node.id) in refs for node in cluster.nodes.values())
    return ref.kind in _GROUPS and any(other.kind is _GROUPS[ref.kind] for other in refs)


def _earliest(view: ClusterView, waits: list[_Wait]) -> int | None:
    return min((until_ns for _, until_ns in waits if until_ns is not None and until_ns > view.time_ns), default=None)


def _present_text(affected: AffectedVms) -> str:
    """Describe the VMs of an outage that isn't known to have stopped any."""
    if affected.stay_until_ns:
        return counted(len(affected.stay_until_ns), "{count} VM is unmonitored.", "{count} VMs are unmonitored.")
    if affected.unavailable:
        return counted(affected.unavailable, "{count} VM is unavailable.", "{count} VMs are unavailable.")
    if not affected.vms:
        return ""
    return counted(
        len(affected.vms), "{count} VM is running without its disks.", "{count} VMs are running without their disks."
    )


def _vm_text(cluster: Cluster, incident: CachedIncident, vm_id: VmId) -> str:
    vm = cluster.vms[vm_id]
    if vm_id in incident.waiting and (is_pending(vm) or _has_made_room(vm)) and vm.task is None:
        return joined(_vm_sentence_of(incident, vm), tr("It is waiting to start."))
    if vm_id in incident.waiting:
        return _vm_sentence_of(incident, vm)
    if not vm.is_running:
        return tr("{vm} is unavailable.", vm=vm.name)
    if shows_unmonitored(cluster, vm):
        return tr("{vm} keeps running, unmonitored.", vm=vm.name)
    return tr("{vm} is running without its disks.", vm=vm.name)


def _vm_sentence_of(incident: CachedIncident, vm: VirtualMachine) -> str:
    """Return the account's sentence on a VM, with the name that the VM has now."""
    return vm_sentence(replace(incident.vms[vm.id], name=vm.name))


def _clients_text(cluster: Cluster, affected: AffectedVms) -> str:
    count = affected.connections
    if count and counts_clients(cluster, affected.vms):
        return counted(count, "{count} client is cut off.", "{count} clients are cut off.")
    return ""


def _waits(view: ClusterView, outage: Outage, affected: AffectedVms, doubtful: list[Node]) -> Iterator[_Wait]:
    """Yield what the cluster and Windows do next."""
    now_ns = view.time_ns
    silent = [node for node in doubtful if node.is_unnoticed or node.silent_since_ns is not None]
    if silent:
        until_ns = _next_event(view, silent, "node-removed", "quorum-lost")
        names = listed([node.name for node in silent])
        if not view.quorum_status.active:
            wait_text = tr("The remaining nodes stop in {span}.", span=span(until_ns - now_ns)) if until_ns else ""
            yield wait_text, until_ns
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
    wait_text, back_ns = _return_wait(view, outage)
    if wait_text:
        yield wait_text, back_ns
    isolated = [node.name for node in doubtful if node.isolated_since_ns is not None]
    if affected.stay_until_ns and (back_ns is None or len(isolated) > 1 or back_ns > min(affected.stay_until_ns)):
        yield _isolation_wait(view, affected, listed(isolated))
    yield from _waits_of_vms(view, affected)


def _return_wait(view: ClusterView, outage: Outage) -> _Wait:
    """Return which nodes join the cluster next, and when. The sentence is empty if none is on its way."""
    away = [view.cluster.nodes[node] for node in sorted(outage.absent) if node in view.cluster.nodes]
    coming = [node for node in away if node.is_starting or node.state is NodeState.ISOLATED]
    back_ns = _next_event(view, coming, "node-up") if coming else None
    if back_ns is not None:
        known = view.incidents.milestones().nodes
        back = [node.name for node in coming if known.get(("node-up", node.id)) == back_ns]
        singular = "{names} rejoins the cluster in {span}."
        plural = "{names} rejoin the cluster in {span}."
        return counted(len(back), singular, plural, names=listed(back), span=span(back_ns - view.time_ns)), back_ns
    starting = [node.name for node in coming if node.is_starting]
    text = counted(len(starting), "{names} is starting.", "{names} are starting.", names=listed(starting))
    return (text if starting else ""), None


def _next_event(view: ClusterView, nodes: list[Node], *codes: str) -> int | None:
    known = view.incidents.milestones().nodes
    times = (known.get((code, node.id)) for code in codes for node in nodes)
    return min((time_ns for time_ns in times if time_ns is not None and time_ns > view.time_ns), default=None)


def _isolation_wait(view: ClusterView, affected: AffectedVms, names: str) -> _Wait:
    until_ns = min(affected.stay_until_ns)
    wait = span(until_ns - view.time_ns)
    if len(affected.vms) == 1:
        # On a VM's page, "1 VM" would contradict the count on every other page.
        name = view.cluster.vms[min(affected.vms)].name
        text = tr("The cluster waits {span} for {names}, then fails over {vm}.", span=wait, names=names, vm=name)
        return text, until_ns
    count = affected.stay_until_ns.count(until_ns)
    text = counted(
        count,
        "The cluster waits {span} for {names}, then fails over 1 VM.",
        "The cluster waits {span} for {names}, then fails over {count} VMs.",
        span=wait,
        names=names,
    )
    return text, until_ns


def _waits_of_vms(view: ClusterView, affected: AffectedVms) -> Iterator[_Wait]:
    now_ns = view.time_ns
    if affected.fail_at_ns:
        until_ns = min(affected.fail_at_ns)
        singular = "1 VM fails in {span} unless it can access its disks again."
        plural = "{count} VMs fail in {span} unless they can access their disks again."
        yield counted(affected.fail_at_ns.count(until_ns), singular, plural, span=span(until_ns - now_ns)), until_ns
    if affected.restarting:
        done_ns = view.incidents.milestones().recovered_ns
        count = affected.restarting
        text = ""
        if count < len(affected.vms):  # Otherwise the account says it.
            text = counted(count, "{count} VM is starting.", "{count} VMs are starting.")
        if done_ns is not None and done_ns > now_ns:
            text = joined(text, tr("The last restart ends in {span}.", span=span(done_ns - now_ns)))
        yield text, done_ns
    if affected.pending and view.quorum_status.active:
        count = len(affected.pending)
        lead = tr("{count} VMs can't start yet.", count=f"{count:,}") if count > 1 else ""
        yield joined(lead, sentence(affected.pending[0])), None
    if affected.made_room:
        singular = "{count} VM was saved to make room."
        plural = "{count} VMs were saved to make room."
        yield counted(affected.made_room, singular, plural), None


def _undo_button(view: ClusterView, outage: Outage) -> Iterator[StatusAction]:
    """Yield Undo if the last request caused the last failure."""
    timeline = view.bridge.timeline
    if timeline is None or not timeline.undo_title:
        return
    last = next((mark for mark in reversed(timeline.commands) if mark.on_line and not mark.undone), None)
    if last is not None and last.time_ns == outage.causes[-1].time_ns:
        yield StatusAction(tr("Undo"), "edit.undo", (), tip=tr("Undo {what}", what=timeline.undo_title))


def _without_quorum(view: ClusterView, open_repairs: OpenRepairs, texts: _OutageTexts, waits: list[_Wait]) -> Status:
    cluster = view.cluster
    repairs = {action.command: action for action in open_repairs.actions}
    if "place.restore" not in repairs:
        repairs.update((action.command, action) for action in node_troubles(cluster, cluster.nodes).actions)
    actions = list(repairs.values())[:_MAX_REPAIRS]
    if actions:
        explanation = tr("Recommended. The cluster starts as soon as enough votes are present.")
        actions[0] = replace(actions[0], explanation=explanation, is_main=True)
    waiting = [node for node in cluster.nodes.values() if node.state is NodeState.ISOLATED]
    if waiting:
        text = "Use this only if the other nodes can't return. It starts the cluster on {node} alone."
        explanation = tr(text, node=waiting[0].name)
        actions.append(
            StatusAction(tr("Force Cluster Start..."), "node.force-quorum", (node_ref(waiting[0].id),), explanation)
        )
    has_stopped = not any(node.is_up for node in cluster.nodes.values())
    title = "The cluster has stopped because it lost quorum." if has_stopped else "The cluster has lost quorum."
    cause = joined(texts.latest_failure, sentence(str(view.quorum_status.tally)))
    effect = notes(texts.effect, rating=Rating.BAD)
    if waits:
        actions.append(skip_action())
    return Status(
        tr(title),
        "",
        Rating.BAD,
        actions=tuple(actions),
        next_ns=_earliest(view, waits),
        remarks=(*effect, *notes(cause, *(wait for wait, _ in waits), texts.earlier_failures)),
    )


# The result


def outage_result(view: ClusterView, ref: Ref) -> Status | None:
    """Return the result of the last outage that affected an object, unless it was dismissed."""
    outage = view.incidents.log.outage
    if outage is None or view.incidents.is_closed(outage):
        return None
    incident = view.bridge.account.of(outage)
    if incident is None or not _has_result(view, outage, incident, ref):
        return None
    result = replace(
        _result(view, outage, incident, ref), result_ns=max(outage.causes[-1].time_ns, outage.recovered_ns)
    )
    return _led_by_failure_job(view, outage, ref, result)


def _result(view: ClusterView, outage: Outage, incident: CachedIncident, ref: Ref) -> Status:
    cluster = view.cluster
    repairs = view.incidents.of_outage(repairs_of, outage)
    effect, lost = _effect(view, outage, incident, ref)
    no_network = _no_network_text(cluster, ref)
    title = failure_text(incident.account, clock_seconds)
    if no_network and not incident.account.vms:
        effect = ""
    coming, back_ns = _return_wait(view, outage)
    coming = coming or _not_rejoined_text(cluster, outage)
    recoveries = incident.recoveries.keys()
    are_all_back = incident.account.has_all_vms and recoveries <= {VmRecovery.RESTARTED, VmRecovery.RESUMED}
    has_damage_left = bool(lost or repairs.still or coming or no_network)
    is_good = are_all_back and not has_damage_left
    text = joined(effect, no_network, doubt_text(incident.account), repairs.still, coming)
    actions = repairs.actions[:_MAX_REPAIRS]
    if back_ns is not None:
        actions = (skip_action(), *actions)
    tone = Rating.BAD if VmRecovery.LEFT_OFF in recoveries else Rating.WARNING
    result = Status(title, text, tone, actions=actions, next_ns=back_ns, result_of=outage)
    if present := joined(no_network, repairs.still, coming):
        # The line is cut off at its end. What is still wrong comes first, and then what became of the VMs.
        history = joined(effect, sentence(title), doubt_text(incident.account))
        if no_network:
            # "Its VMs" must follow a sentence on the node.
            history = joined(sentence(title), effect, doubt_text(incident.account))
        result = replace(result, summary=joined(present, history))
    if not is_good:
        return result  # It has more urgent things to say than the troubles below.
    troubles = () if ref.kind is Kind.VM else remaining_troubles(view, cluster.nodes)
    if not (incident.account.vms or incident.account.network_losses or has_trouble(troubles)):
        result = replace(result, tone=Rating.GOOD)
    if troubles:
        summary = joined(*(trouble.text for trouble in troubles), result.words)
        return replace(result, remarks=troubles, summary=summary)
    return replace(result, text=joined(text, tr("The failure has been resolved.")))


def _has_result(view: ClusterView, outage: Outage, incident: CachedIncident, ref: Ref) -> bool:
    if ref.kind is Kind.VM:
        return ref.vm in incident.vms and ref.vm not in incident.waiting
    if incident.waiting or not _concerns(view.cluster, ref, view.incidents.of_outage(repairs_of, outage).refs):
        return False
    return not (view.incidents.of_outage(_affected, outage).vms or any(map(_is_in_doubt, view.cluster.nodes.values())))


def _effect(view: ClusterView, outage: Outage, incident: CachedIncident, ref: Ref) -> tuple[str, int]:
    """Return what became of one VM or of all, and of their clients, with the number of lost connections."""
    if not incident.account.vms:
        return incident.effect, 0
    if ref.kind is Kind.VM:
        effect = _vm_sentence_of(incident, view.cluster.vms[ref.vm])
        vms: Iterable[VmId] = (ref.vm,)
        lost = outage.connections_lost(view.cluster, vms)
        had_downtime = ref.vm not in outage.resumed
    else:
        effect = incident.effect
        vms = outage.vms
        lost = view.incidents.of_outage(_connections_lost, outage)
        had_downtime = len(outage.resumed) < len(incident.account.vms)
    return joined(effect, lost_connections(view.cluster, lost, vms, had_downtime=had_downtime)), lost


def _connections_lost(cluster: Cluster, outage: Outage, _unavailable: object) -> int:
    return outage.connections_lost(cluster, outage.vms)


def _no_network_text(cluster: Cluster, ref: Ref) -> str:
    vms = (vm for statement in without_network(cluster) for vm in statement.vms)
    count = sum(ref.kind is not Kind.VM or vm == ref.vm for vm in vms)
    if not count:
        return ""
    return counted(count, "{count} virtual machine has no network.", "{count} virtual machines have no network.")


def _not_rejoined_text(cluster: Cluster, outage: Outage) -> str:
    absent = (node for node in cluster.nodes.values() if node.id in outage.absent)
    names = [node.name for node in absent if node.state is NodeState.ISOLATED]
    if not names:
        return ""
    return counted(
        len(names), "{names} hasn't rejoined the cluster.", "{names} haven't rejoined the cluster.", names=listed(names)
    )
