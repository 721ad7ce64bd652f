"""Warns when requests interrupt the last of some partners that is up. That never refuses them."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.guest_report import GuestHeartbeat
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.last_partner_answer import LAST_PARTNER
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.vms.partners import (
    Absence,
    Bond,
    LastPartners,
    StandIns,
    Stop,
    find_last_partners,
    find_stand_ins,
)
from hvgui.cluster.rules.vms.vm_wording import vm_state_words
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.core.problems import Problem, warning
from hvgui.requests.core.request import Request
lazy from hvgui.requests.checks.nodes.drain_checks import is_interrupted_by_drains

_MAX_NAMED = 3
_STOPPING_MOVES = (TaskKind.QUICK_MIGRATION, TaskKind.MOVE)
_BONDS = {
    Bond.CLASS: "They have the anti-affinity class '{name}'.",
    Bond.RULE: "The rule '{name}' keeps them apart.",
    Bond.SHARED_DISK: "They share the disk {name}.",
}


def find_absence(cluster: Cluster, vm: VirtualMachine) -> Absence | None:
    """Return what the records have against a VM being up. A state that is only assumed doesn't count as up."""
    node = cluster.nodes[vm.owner]
    if source_of(cluster, Topic.VM_STATES, vm).is_stand_in:
        return Absence("in a state that wasn't read", is_certain=False)
    if not vm.is_running:
        return Absence(vm_state_words(cluster, vm))
    if node.unanswered_since_ns is not None or node.isolated_since_ns is not None:
        return Absence("on a node that doesn't answer", is_certain=False)
    if vm.is_booting:
        return Absence("booting")
    if vm.heartbeat in (GuestHeartbeat.LOST, GuestHeartbeat.ERROR):
        return Absence("running without a heartbeat")
    return _find_coming_stop(cluster, vm)


def _find_coming_stop(cluster: Cluster, vm: VirtualMachine) -> Absence | None:
    node = cluster.nodes[vm.owner]
    task = cluster.task_of(vm)
    if task is not None and task.kind in _STOPPING_MOVES:
        return Absence("about to be stopped for a move")
    if node.drain is DrainState.IN_PROGRESS and vm.highly_available and is_interrupted_by_drains(cluster, vm):
        return Absence(f"about to be stopped by the drain of {node.name}")
    return None


def last_partner_warnings(
    cluster: Cluster, requests: Iterable[Request], also_stopped: Collection[VmId] = ()
) -> tuple[Problem, ...]:
    """Return the warnings for requests that are made at once. VMs that stop together count as down."""
    stops = [stop for request in requests for stop in request.planned_stops(cluster)]
    if also_stopped:
        stops.append(Stop(also_stopped))
    if not stops:
        return ()
    return tuple(dict.fromkeys(map(warning_of, _find_in_stops(cluster, stops))))


def with_joint_partner_warnings(
    cluster: Cluster, requests: Sequence[Request], problems: Iterable[Problem], also_stopped: Collection[VmId] = ()
) -> tuple[Problem, ...]:
    """Return the problems of requests that were checked one by one, with the warnings for all of them together.

    `also_stopped` are the VMs that a trial of the requests has interrupted. A check can't foresee all of those.
    """
    if len(requests) < 2 and not also_stopped:
        return tuple(problems)
    others = (problem for problem in problems if problem.code != LAST_PARTNER)
    return (*last_partner_warnings(cluster, requests, also_stopped), *others)


def _find_in_stops(cluster: Cluster, stops: Sequence[Stop]) -> Iterator[LastPartners]:
    at_once = {vm for stop in stops if not stop.takes_turn for vm in stop.vms}
    yield from find_last_partners(cluster, at_once, partial(find_absence, cluster))
    for stop in stops:
        if stop.takes_turn:
            yield from find_last_partners(cluster, stop.vms, partial(_find_absence_at, cluster, stop, at_once))


def find_stand_ins_at(cluster: Cluster, stop: Stop, also_stopped: Collection[VmId] = ()) -> Iterator[StandIns]:
    """Yield the partners because of which a stop gets no warning."""
    return find_stand_ins(cluster, stop.vms, partial(_find_absence_at, cluster, stop, also_stopped))


def _find_absence_at(
    cluster: Cluster, stop: Stop, also_stopped: Collection[VmId], vm: VirtualMachine
) -> Absence | None:
    if vm.id in also_stopped:
        return Absence("about to be stopped")
    task = cluster.task_of(vm)
    if stop.awaits_restarts and task is not None and task.kind.restarts_vm:
        return None
    return find_absence(cluster, vm)


def warning_of(last: LastPartners) -> Problem:
    """Return the warning on one group. Its first sentence is a headline, and the others name the partners."""
    sentences = (_headline(last), *_describe_others(last), _describe_bond(last))
    return warning(LAST_PARTNER, " ".join(filter(None, sentences)), subject=_names(last.stopping))


def _headline(last: LastPartners) -> str:
    count = len(last.stopping)
    noun = "domain controller" if last.group.bond is Bond.CONTROLLERS else "partner"
    is_certain = not last.is_guess and not last.passed_over and all(absence.is_certain for _, absence in last.absent)
    verb = plural(count, "is", "are") if is_certain else "may be"
    the_last = plural(count, f"the last {noun} that is up", f"the last {noun}s that are up")
    if last.is_alone:
        the_last = f"the only {noun}" if last.is_guess else f"the only {noun} that hvgui knows"
    return f"{_names(last.stopping)} {verb} {the_last}."


def _describe_others(last: LastPartners) -> Iterator[str]:
    if len(last.stopping) > 1:
        yield "They will be down at the same time."
    for vm, absence in last.absent[:_MAX_NAMED]:
        yield f"{vm.name} is {absence.condition}."
    if further := [vm for vm, _ in last.absent[_MAX_NAMED:]]:
        verb = plural(len(further), "isn't", "aren't")
        yield f"{_names(further)} {verb} up either."
    count = len(last.passed_over)
    if count and last.group.bond is Bond.CONTROLLERS:
        yield f"{_names(last.passed_over)} {plural(count, 'is', 'are')} only named like one."
    elif count:
        yield f"{_names(last.passed_over)} {plural(count, 'is only a copy', 'are only copies')}."


def _describe_bond(last: LastPartners) -> str:
    if last.is_guess and last.is_alone:
        return "That is a guess from its name."
    if last.is_alone and last.group.bond is Bond.CONTROLLERS:
        return "Unless there is one elsewhere, users can't sign in while it's down."
    if last.is_guess:
        return "That they are partners is a guess from their names."
    return _BONDS.get(last.group.bond, "").format(name=last.group.name)


def _names(vms: Sequence[VirtualMachine]) -> str:
    return list_names([vm.name for vm in vms], _MAX_NAMED)
