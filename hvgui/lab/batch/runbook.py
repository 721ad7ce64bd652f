"""Makes a runbook from a lab or a plan. Its stages are in `runbook_making`."""

from collections.abc import Iterable, Sequence
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.exchange.runbook.core.plan import Runbook, RunbookStep
from hvgui.exchange.runbook.steps.temporary_settings import with_settings_set_back
from hvgui.lab.batch.runbook_making.assembling import assembled_runbook
from hvgui.lab.batch.runbook_making.early_end import EarlyEnd, find_early_end, find_endangered
from hvgui.lab.batch.runbook_making.history import HistoryPart, day_of_rehearsal, history_parts
from hvgui.lab.batch.runbook_making.real_nodes import RealNodes
from hvgui.lab.batch.runbook_making.replay import RunbookReplay, Watcher
from hvgui.lab.batch.runbook_making.timing import (
    with_deadline,
)
from hvgui.lab.file import branches
from hvgui.lab.file.reading import LoggedRequest, open_for_reading, read_description
from hvgui.lab.messages.errors import LabError
from hvgui.lab.workers.pacing import wall_time
from hvgui.requests.core.request import Request, vm_name
from hvgui.requests.nodes.maintenance import PatchNodes


class NoStepsError(LabError):
    """Nothing was done in a lab that a runbook could repeat."""


class LostStepsError(NoStepsError):
    """This version of hvgui can't repeat any of the steps that another one has rehearsed."""


def runbook_of(path: Path, watcher: Watcher | None = None, *, until_ns: int = 0) -> Runbook:
    """Return the runbook for the current branch, without undone requests. `until_ns`: the present time of an open lab.

    Raises LabError if the file can't be read or replayed, or if it has no requests for a runbook.
    """
    with open_for_reading(path) as connection:
        connection.execute("BEGIN")
        facts = read_description(connection)
        place = branches.present_of(connection, facts.branch)
        line = branches.clip_path(
            branches.branch_path(connection, facts.branch), last_command=place.last_command, until_ns=place.time_ns
        )
        parts = history_parts(connection, line)
        rehearsed = day_of_rehearsal(connection, line)
    runbook = _replay_parts(parts, max(place.time_ns, until_ns), watcher)
    if not runbook.steps:
        raise NoStepsError(f"{path} has no steps for a runbook. Rehearse the changes in it first.")
    return replace(runbook, title=facts.name or runbook.cluster, lab=path.name, rehearsed=rehearsed)


def runbook_of_plan(
    state: bytes,
    start_ns: int,
    requests: Sequence[Request],
    watcher: Watcher | None = None,
    *,
    title: str = "",
    lab: str = "",
    end_ns: int | None = None,
) -> Runbook:
    """Return the runbook that a rehearsal of a plan would give, without the failures that the plan simulates.

    It has one more step, which sets back the settings that were changed for the night.
    `state` is the saved world that the plan was made for. `watcher` gets the numbers of finished and of all nodes.
    `end_ns` is the end of its window. Raises LabError if a request is refused, or if maintenance doesn't complete.
    """
    world = saved_world.restore(state)
    real_requests = [_without_failures(request) for request in requests]
    patch_requests = [request for request in real_requests if isinstance(request, PatchNodes)]
    node_count = sum(len(request.meant(world.cluster)) for request in patch_requests)

    def watch(now_ns: float, _until_ns: float, clock: str) -> None:
        if watcher is not None:
            done_count = len(world.cluster.maintenance.done) if now_ns > start_ns else 0
            watcher(done_count, node_count, clock)

    # Like a runbook of the lab itself, it knows the cluster from now on.
    before = world.cluster.fork()
    replay = RunbookReplay(world, watch, start_ns, before, RealNodes(before))
    for number, request in enumerate(real_requests):
        replay.ask(LoggedRequest(number, start_ns, request), refusal="is refused")
    replay.finish_maintenance()
    plan = world.cluster.maintenance
    if plan.state is not PlanState.COMPLETED:
        raise LabError(f"Can't save a runbook because maintenance doesn't complete. {plan.message}".rstrip())
    steps = with_settings_set_back(list(replay.steps()), real_requests, before)
    runbook = assembled_runbook(before, world.cluster, steps, replay.left_out, replay)
    runbook = replace(runbook, title=title or runbook.cluster, lab=lab, rehearsed=wall_time()[:10])
    if end_ns is None:
        return runbook
    protected = {vm for request in patch_requests for vm in request.protected}
    latest_ns = end_ns - nanoseconds(runbook.seconds_from(0))
    start_by = before.calendar.night_time(latest_ns, start_ns) if latest_ns >= start_ns else ""
    return replace(
        runbook,
        start_by=start_by,
        steps=tuple(with_deadline(before.calendar, step, runbook.steps, start_ns, end_ns) for step in runbook.steps),
        window=f"{before.calendar.date_and_time(start_ns)} to {before.calendar.date_and_time(end_ns)}",
        window_minutes=max(1, (end_ns - start_ns) // MINUTE_NS),
        protected=tuple(sorted(vm_name(before, vm) for vm in protected)),
    )


def _without_failures(request: Request) -> Request:
    if isinstance(request, PatchNodes):
        return replace(request, stays_down=(), also_fails=())
    return request


def replay_as_runbook(world: World, commands: Iterable[LoggedRequest], until_ns: int) -> Runbook:
    """Make requests in a world, run it up to a time, and return their runbook. Raises LabError if one is refused."""
    return _replay_parts([HistoryPart(world, list(commands), is_older=False)], until_ns, None)


def _replay_parts(parts: list[HistoryPart], until_ns: int, watcher: Watcher | None) -> Runbook:
    before = parts[0].world.cluster.fork()  # an upgrade changes the release
    world = parts[-1].world
    ends_ns = [*(part.world.now_ns for part in parts[1:]), max(until_ns, world.now_ns)]
    steps: list[RunbookStep] = []
    left_out: list[str] = []
    early_end = ""
    nodes = RealNodes(before)
    for part, end_ns in zip(parts, ends_ns, strict=True):
        replay = RunbookReplay(part.world, watcher, ends_ns[-1], before, nodes)
        start = part.world.fork() if part.is_older else None
        count = replay.go_through(part, end_ns, continues=part is not parts[-1] or part.has_ended_quietly)
        if start is not None:
            endangered = list(find_endangered(part.commands[count:], replay.not_simulated, parts[1:]))
            if end := find_early_end(start, replace(part, commands=part.commands[:count]), endangered, replay.watch):
                return _replay_up_to(end, replace(part, world=start), watcher)
        steps += replay.steps()
        left_out += replay.left_out
        early_end = early_end or replay.early_end
    if early_end and not steps:
        raise LostStepsError(f"No steps are left for a runbook. {early_end}")
    runbook = assembled_runbook(before, world.cluster, steps, left_out, replay)
    return replace(runbook, unfinished=tuple(replay.unfinished), early_end=early_end)


def _replay_up_to(end: EarlyEnd, part: HistoryPart, watcher: Watcher | None) -> Runbook:
    """Return the runbook of the commands before an early end. Raises LostStepsError if they have no steps."""
    before = part.world.cluster.fork()
    end_ns = part.commands[end.command_count].time_ns
    replay = RunbookReplay(part.world, watcher, end_ns, before, RealNodes(before))
    replay.go_through(replace(part, commands=part.commands[: end.command_count]), end_ns, continues=True)
    steps = list(replay.steps())
    if not steps:
        raise LostStepsError(f"No steps are left for a runbook. {end.sentence}")
    runbook = assembled_runbook(before, part.world.cluster, steps, [end.sentence, *replay.left_out], replay)
    return replace(runbook, early_end=end.sentence)
