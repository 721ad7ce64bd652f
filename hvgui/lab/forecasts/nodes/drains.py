"""Forecasts the drain of nodes: how long it takes, which VMs move, and which are left behind."""

import re
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.releases.profiles import DrainedDrives
from hvgui.cluster.results.brief import OWN_WORDS, Brief, Detail, Remark, extended, joined, rests_on
from hvgui.cluster.results.harm import NOT_FORECAST, Harm
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import TimeRange, duration_text
from hvgui.cluster.rules.measurements.time_ranges import time_range_of, unmeasured_speed_text
from hvgui.cluster.rules.vms.partners import controllers_on_one_node
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.engine.state.world import Recorder, World
from hvgui.lab.forecasts.answers.forecast_rating import refused_forecast, with_own_words
from hvgui.lab.forecasts.answers.guessed_times import doubt_of, model_span, with_time_range
from hvgui.lab.forecasts.deadlines import MAX_WATCH_SECONDS, deadline_check
from hvgui.lab.forecasts.judge import judge
from hvgui.lab.forecasts.nodes.aftermath import aftermath_of, why_these_nodes
from hvgui.lab.forecasts.trial.job_trial import JobTrial
from hvgui.lab.forecasts.trial.node_caveats import drain_uncertainties
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.checks.nodes.drain_blockers import MAX_NAMED
from hvgui.requests.checks.nodes.drain_checks import stay_lines, still_there, why_it_stays
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode

MAX_DRAIN_SECONDS = 8.0
"""Processor time after which the forecast returns its partial result. 8,000 VMs take more than a second."""
_SAVED = re.compile(r" (?:is|are) saved (?=because)")
_STOPS = re.compile(r" stops? (?=together with)")
"""These two patterns match what is in the present tense in the events of a stopping Cluster service."""
Drain = DrainNode | StopClusterService
"""The requests that move all VMs off a node."""
STAYS = "stays"
"""The code of the warning on VMs that can't leave their node."""


def drains_in(asked: Request | tuple[Request, ...]) -> tuple[Drain, ...]:
    """Return the requests if all of them drain a node, and otherwise none."""
    requests = asked if isinstance(asked, tuple) else (asked,)
    drains = tuple(request for request in requests if isinstance(request, DrainNode | StopClusterService))
    return drains if len(drains) == len(requests) else ()


def forecast_drain(
    world: World,
    request: Drain | tuple[Drain, ...],
    pause: Callable[[], None] | None,
    clock: Callable[[], float],
    *,
    is_patient: bool = False,
) -> Forecast:
    """Return the forecast of one drain, or of several that are requested at once. The simulation isn't changed."""
    began_seconds = clock()
    recorder = Recorder()
    fork = world.fork()
    drains = drains_in(request)
    trial = JobTrial(fork, drains, recorder, start=world)
    outcomes = []
    for drain in drains:
        outcome = trial.apply(drain)
        if not outcome.accepted:
            return refused_forecast(drains, " ".join(map(str, blockers(outcome.problems))), outcome.problems)
        outcomes.append(outcome)

    nodes = {drain.node for drain in drains}
    if is_patient:
        trial.run_until_end_or_stall()
    else:
        trial.run_to_end(deadline_check(began_seconds + MAX_DRAIN_SECONDS, pause, clock))
    is_late = deadline_check(clock() + MAX_WATCH_SECONDS, pause, clock)

    results = (operation_result(fork, outcome.operation) for outcome in outcomes)
    moves = tuple(task for task in recorder.tasks if task.source in nodes and task.source != task.target)
    seconds = in_seconds(fork.now_ns - world.now_ns)
    result = next((result for result in results if result != "succeeded"), "succeeded")
    leaving = {vm for node in nodes for vm in world.cluster.vms_on(node)}
    uncertainties = drain_uncertainties(world.cluster, leaving)[:1]
    draft = Forecast(
        result,
        "",
        trial.problems,
        duration_seconds=model_span(seconds),
        tasks=moves,
        consequences=trial.find_consequences(is_late, moves),
        is_of_cluster=True,
        aftermath=aftermath_of(world.cluster, fork),
    )
    if result != "unfinished":
        draft = with_time_range(draft, time_range_of(world.cluster, moves, seconds))
    text = _result_text(result, seconds, moves, draft.time_range)
    stays = [remark for drain in drains for remark in _left_behind(fork, drain, recorder.events)]
    drives_text = _drives_text(world.cluster, fork.cluster)
    sentences = (
        text,
        doubt_of(draft.time_range),
        *uncertainties,
        *(stay.text for stay in stays),
        draft.consequences.warning,
        drives_text,
    )
    words = _words_of(draft, world.cluster, text, (drives_text, _controllers_text(fork.cluster, moves)))
    if result == "failed" and stays:
        stays[0] = replace(stays[0], rating=Rating.BAD, code=_code_of_first_stay(fork, drains) or STAYS)

    # That lets more time pass in the fork, so it comes last.
    harm = _with_stays(trial.find_harm(is_late), stays)
    brief = with_own_words(judge(harm, draft.consequences, words), text)
    brief = extended(replace(brief, details=words.details), words.remarks)
    message = " ".join(filter(None, sentences))
    return replace(draft, message=message, brief=brief, harm=harm, seconds_of_work=clock() - began_seconds)


def _with_stays(harm: Harm, stays: Sequence[Remark]) -> Harm:
    """Return the harm with the VMs that can't leave. They tell best why a drain fails."""
    if stays and stays[0].rating is Rating.BAD:
        return replace(harm, failures=tuple(stays))
    return replace(harm, caveats=(*harm.caveats, *stays))


def _words_of(draft: Forecast, before: Cluster, text: str, notes: Sequence[str]) -> Brief:
    """Return a drain's own sentence, with its notes and its details."""
    basis = rests_on(draft.consequences)
    if estimate := unmeasured_speed_text(before, draft.tasks):
        basis = Detail(basis.link, (estimate, *basis.lines))
    words = Brief(text, Rating.GOOD, code=NOT_FORECAST if draft.result == "unfinished" else "", subject=OWN_WORDS)
    remarks = (Remark.note(note) for note in notes if note)
    return extended(words, remarks, (why_these_nodes(draft.consequences), basis))


def _controllers_text(after: Cluster, moves: Sequence[Task]) -> str:
    """Return the note that the domain controllers all end on one node. A broken rule has a warning of its own."""
    moved = {task.vm for task in moves}
    controllers = controllers_on_one_node(after)
    if not any(vm.id in moved and not vm.anti_affinity for vm in controllers):
        return ""
    names = list_names([vm.name for vm in controllers])
    node = after.nodes[controllers[0].owner].name
    if all(vm.guest.is_domain_controller for vm in controllers):
        return f"The domain controllers {names} will run together on {node}."
    return f"{names} will run together on {node}. By their names, they may be domain controllers."


def _drives_text(before: Cluster, after: Cluster) -> str:
    """Return the sentence that a drain takes drives out of the pool, if it does."""
    if after.pool.drained == before.pool.drained:
        return ""
    verb = "will be"
    if after.profile.drained_drives is DrainedDrives.ASSUMED_OUT:
        verb = f"are assumed, for Windows Server {after.profile.title}, to be"
    return f"The node's drives {verb} out of the pool until you resume it, and no other node can be drained."


def operation_result(fork: World, operation_id: TaskId | None) -> str:
    """Return how a drain has ended, in the terms of `Forecast.result`."""
    operation = fork.cluster.operations.found(operation_id) if operation_id is not None else None
    if operation is not None and operation.state.has_ended:
        return operation.state.value
    return "unfinished"


def _left_behind(fork: World, request: Drain, events: Sequence[Event]) -> list[Remark]:
    """Return the warnings on the VMs that can't leave the node."""
    codes = ("saved-on-stop", "drain-failed")
    reports = [event for event in events if event.code in codes and event.node == request.node]
    node = fork.cluster.nodes[request.node].name
    if not reports or isinstance(request, StopClusterService):
        messages = (f"{event.message.rstrip('.')}." for event in reports)
        texts = [_STOPS.sub(" will stop ", _SAVED.sub(" will be saved ", message)) for message in messages]
        subjects = [node if event.vm is None else vm_name(fork.cluster, event.vm) for event in reports]
    else:
        vms = still_there(fork.cluster, request.node)
        texts = stay_lines(fork.cluster, vms, fork.silent_nodes)
        # A last line may count the VMs that aren't named.
        subjects = [*(vm.name for vm in vms[:MAX_NAMED]), node]
    return joined(Remark(Rating.WARNING, text, STAYS, name) for text, name in zip(texts, subjects, strict=False))


def _code_of_first_stay(fork: World, drains: Sequence[Drain]) -> str:
    """Return the code of the problem that keeps the first VM on its node. Empty: it's none, or several."""
    vm = next((vm for drain in drains for vm in still_there(fork.cluster, drain.node)), None)
    if vm is None:
        return ""
    codes = why_it_stays(fork.cluster, vm, fork.silent_nodes).problem_codes
    return min(codes) if len(codes) == 1 else ""


def _result_text(result: str, seconds: float, ended: Sequence[Task], time_range: TimeRange | None) -> str:
    moved = len({task.vm for task in ended if task.state is TaskState.SUCCEEDED})
    vms = "1 virtual machine will move" if moved == 1 else f"{moved:,} virtual machines will move"
    match result:
        case "unfinished":
            return f"Will take longer than {format_seconds(seconds)}, the end of the forecast. {vms} by then."
        case "succeeded" if not ended and seconds < 1.0:
            return "Will take effect immediately, because no virtual machines have to be moved."
        case "succeeded" if not ended:
            return f"Will take about {format_seconds(seconds)}."
        case _:
            return f"Will take {duration_text(seconds, time_range)}. {vms}."
