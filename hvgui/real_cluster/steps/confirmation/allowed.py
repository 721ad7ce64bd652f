"""Which requests may be carried out on a real cluster, and in which state of it. All others stay runbooks."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, takewhile

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed, is_only_polled
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.runbook.core.plan import RunbookStep, literals_and_comments
from hvgui.exchange.runbook.steps.request_steps import obstacles_of
from hvgui.real_cluster.steps.confirmation.own_vm import own_vm_problems
from hvgui.real_cluster.steps.kinds.catalogue import changes_nothing, is_real_step, is_sent_in_turn, kind_for
from hvgui.real_cluster.steps.kinds.kind import AS_RUNBOOK, only_as_runbook
from hvgui.real_cluster.steps.kinds.script_commands import changing_commands, forcing_switches
from hvgui.requests.checks.storage.folder_checks import FOLDER_NOT_KNOWN
from hvgui.requests.core.azure_arc import ARC_CODE
from hvgui.requests.core.entered_values import writes_more_than_it_changes
from hvgui.requests.core.powershell import has_id, is_2012, quoted
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.restart import RESTARTS
from hvgui.requests.vms.restart_steps import Restart

MAX_STEPS_AT_ONCE = 20
"""Each has a PowerShell of its own, and all have to reach their commands within two minutes."""


def objections(request: Request, cluster: Cluster) -> tuple[Problem, ...]:
    """Return why a request can't be carried out on the cluster as it was last read."""
    if not is_real_step(request) or not is_2012(cluster):
        return (only_as_runbook("do this"),)
    problems = request.check(cluster)
    # Nothing on a VM shows whether Azure Arc manages it.
    arc_problems = tuple(
        Problem(ARC_CODE, problem.message, problem.remedy) for problem in problems if problem.code == ARC_CODE
    )
    if refused := blockers(problems):
        return refused
    limits = (
        *arc_problems,
        *own_vm_problems((request,), cluster),
        *kind_for(request).limits(request, cluster),
        *_unknown_folder_problems(problems),
        *_silent_node_problems(request, cluster),
        *_unread_settings_problems(request, cluster),
    )
    return limits or tuple(obstacle for obstacle in obstacles_of(request, cluster) if obstacle.refuses)


def split_into_steps(requests: Iterable[Request], cluster: Cluster) -> tuple[Request, ...]:
    """Return the requests, with each that shuts a VM down for a change replaced by the steps that it consists of.

    Where VMs are shut down and started again, all steps of one VM come before those of the next.
    """
    steps: list[Request] = []
    for request in requests:
        if isinstance(request, RESTARTS):
            steps += _without_idle_changes(request.restart(cluster), cluster).steps
        else:
            steps.append(request)
    return _order_by_vm(steps)


def restarted_vms(steps: Sequence[Request]) -> list[VmId]:
    """Return the VMs that these steps shut down and start again, in their order."""
    started_vms = {step.vm for step in steps if isinstance(step, StartVm)}
    return [step.vm for step in steps if isinstance(step, ShutDownVm) and step.vm in started_vms]


def _order_by_vm(steps: Sequence[Request]) -> tuple[Request, ...]:
    if not restarted_vms(steps):
        return tuple(steps)
    steps_by_vm: dict[VmId | None, list[Request]] = {}
    for step in steps:
        steps_by_vm.setdefault(step.named_vm, []).append(step)
    return tuple(chain.from_iterable(steps_by_vm.values()))


def _without_idle_changes(restart: Restart, cluster: Cluster) -> Restart:
    """A resize has a change of memory and one of processors, even if only one of them differs."""
    if len(restart.changes) < 2:
        return restart
    return Restart(restart.vm, tuple(change for change in restart.changes if not changes_nothing(change, cluster)))


def is_sequence(requests: Sequence[Request]) -> bool:
    """Return whether these steps are sent one after the other. Other steps of one confirmation go out at once."""
    return len(requests) > 1 and all(map(is_sent_in_turn, requests))


def consists_of_steps(requests: Sequence[Request], cluster: Cluster) -> bool:
    """Return whether one confirmation could carry out these requests, even if something is in the way just now."""
    steps = split_into_steps(requests, cluster)
    if not steps or not all(map(is_real_step, steps)):
        return False
    is_mixed = len({isinstance(step, MoveStorage) for step in steps}) > 1
    if len(steps) > 1 and (is_mixed or not is_sequence(steps)):
        return not why_not_together(steps, cluster)
    problems = (problem for step in steps for problem in objections(step, cluster))
    return all(problem.code != "runbook-only" for problem in problems)


def steps_of_fix(requests: Sequence[Request], cluster: Cluster) -> tuple[Request, ...]:
    """Return what one confirmation carries out of a fix of Health. Empty: nothing.

    If the fix begins with moves, that is those which a confirmation accepts. Health then proposes the rest anew.
    """
    moves = tuple(takewhile(lambda request: isinstance(request, MoveStorage), requests))
    accepted = tuple(move for move in moves if not objections(move, cluster))
    steps = accepted or moves or tuple(requests)
    return steps if consists_of_steps(steps, cluster) else ()


def why_not_together(requests: Sequence[Request], cluster: Cluster) -> str:
    """Return the first reason why these requests can't be sent with one confirmation, or nothing.

    What the later steps of a sequence depend on is only known in its rehearsal.
    """
    requests = split_into_steps(requests, cluster)
    count = len(requests)
    if count > 1 and (other := next((request for request in requests if not is_real_step(request)), None)):
        return f"{other.title(cluster)}: {only_as_runbook('do this')}"
    is_one_kind = len({type(request) for request in requests}) == 1
    if count != 1 and not is_sequence(requests) and not (is_one_kind and kind_for(requests[0]).title_of_several):
        return f"Only live migrations, or changes to VMs, are carried out together. This takes {count:,} steps."
    if not is_one_kind and any(isinstance(request, MoveStorage) for request in requests):
        return "Moves of files need a confirmation of their own."
    if is_sequence(requests):
        # No move depends on the one before it.
        known = requests if isinstance(requests[0], MoveStorage) else requests[:1]
        problems = chain(own_vm_problems(requests, cluster), *(objections(request, cluster) for request in known))
        return next(map(str, problems), "")
    if count > MAX_STEPS_AT_ONCE:
        return f"hvgui sends up to {MAX_STEPS_AT_ONCE} steps at a time. Select fewer VMs, or drain the node."
    return _why_not_at_once(requests, cluster)


def _why_not_at_once(requests: Sequence[Request], cluster: Cluster) -> str:
    vms: set[VmId] = set()
    for request in requests:
        if problems := objections(request, cluster):
            return str(problems[0])
        if (vm := kind_for(request).vm_of(request, cluster)) is not None:
            if vm.id in vms:
                return f"{vm.name} takes one step at a time."
            vms.add(vm.id)
    return ""


def _unknown_folder_problems(problems: Sequence[Problem]) -> Iterator[Problem]:
    """A runbook would ask for the folder. A step has to know it, because a reading has to find the files there."""
    for problem in problems:
        if problem.code == FOLDER_NOT_KNOWN:
            yield Problem(FOLDER_NOT_KNOWN, "The folder for the new files isn't known.", problem.remedy)


def _silent_node_problems(request: Request, cluster: Cluster) -> Iterator[Problem]:
    involved = kind_for(request).needed_nodes(request, cluster)
    for node_id in sorted(involved):
        node = cluster.nodes.get(node_id)
        if node is None:
            continue
        if node.unanswered_since_ns is not None or node.state not in (NodeState.UP, NodeState.PAUSED):
            yield Problem("no-answer", f"{node.name} doesn't answer, or isn't up.", "Wait until it's back.")


def _unread_settings_problems(request: Request, cluster: Cluster) -> Iterator[Problem]:
    vm = kind_for(request).vm_of(request, cluster)
    if vm is None:
        return
    is_missed = has_reading_missed(cluster, kind_for(request).settings_topics, vm.owner, vm.id)
    # The confirmation and the evidence of a step only know the values that differ.
    is_missed |= writes_more_than_it_changes(cluster, request)
    if is_missed or is_only_polled(cluster, vm.id) or not has_id(cluster, vm):
        yield Problem("unread", f"The settings of {vm.name} haven't been read.", "Wait until they are.")


def objections_to_step(step: RunbookStep, request: Request, cluster: Cluster) -> tuple[Problem, ...]:
    """Return why the commands that were generated for an allowed request mustn't be sent."""
    kind = kind_for(request)
    lines = [line for line in step.run if not kind.removes_own_creation(line, step)]
    vm = kind.vm_of(request, cluster)
    is_known = {*changing_commands(lines), *forcing_switches(lines)} <= set(kind.changing_commands.split())
    is_by_id = vm is None or quoted(vm.guid) in literals_and_comments(step.run)
    if is_known and is_by_id:
        return ()
    return (Problem("runbook-only", "This would take commands that hvgui doesn't send to a real cluster.", AS_RUNBOOK),)
