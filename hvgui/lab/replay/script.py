"""The script of a replay, and one run of it. A trial and the lab that the user gets are prepared by the same code."""

from collections.abc import Callable
from typing import Protocol

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.incident import IncidentAccount, IncidentKind
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.procedures.nodes.planned_requests import RequestDue, plan_request
from hvgui.engine.state import record_updates
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.lab.failures.steady_state import run_to_rest
from hvgui.lab.failures.trial import incidents_in
from hvgui.lab.file.opening import LabHistory
from hvgui.lab.file.reading import LoggedRequest
from hvgui.lab.replay.advice import NoReplayError, Precaution, ReplayQuestion, unknown_cluster
from hvgui.lab.replay.downtimes import Downtimes, downtimes_of

LATE_REPAIR_NS = nanoseconds(3600.0)
"""Repairs are replayed for so long after the last VM is back."""
_OVERTIME_SECONDS = 3600.0
_SLACK_NS = nanoseconds(1.0)

Pause = Callable[[], None]
"""Called between steps of work. It raises an error if the work was canceled."""
PlannedStep = tuple[int, RequestDue]


class ReplayScript(msgspec.Struct, frozen=True, kw_only=True):
    """The cluster before an outage, and what then happens to it. Moments are on the clock of its simulation."""

    world: World
    steps: tuple[PlannedStep, ...]
    began_ns: int
    until_ns: int
    cluster_ns: int
    """When the cluster was like this, on the clock of the account."""
    is_measured: bool = False
    """Whether the account comes from readings, whose times a simulation only comes close to."""
    assumed_cause: str = ""
    """What is assumed for a cause that isn't known, such as `a node failure`."""
    is_last_resort: bool = False
    """Whether the script's cause is so rare that it's only tried if no script before it gives what happened."""


class ReplaySource(Protocol):
    """What a session hands to a worker process about the time of an outage."""

    def scripts(self, question: ReplayQuestion, pause: Pause) -> list[ReplayScript]:
        """Return a script for each possible cause. Raises NoReplayError."""


class UnknownMoment(msgspec.Struct, frozen=True):
    """The source of an outage before which the cluster isn't known."""

    reason: str

    def scripts(self, question: ReplayQuestion, pause: Pause) -> list[ReplayScript]:
        """Raise NoReplayError with the reason."""
        raise unknown_cluster(self.reason)


class ReplayRun(msgspec.Struct, frozen=True, kw_only=True):
    """What became of the VMs in one run."""

    outages: tuple[IncidentAccount, ...]
    downtimes: Downtimes
    has_come_to_rest: bool
    was_memory_short: bool
    was_node_isolated: bool


class _ReplayEvents(Recorder):
    """Records events. It needs no ticks, so the simulation may jump over quiet seconds."""

    every_seconds = 0


def prepared(script: ReplayScript, precaution: Precaution | None) -> tuple[World, LabHistory]:
    """Return a simulation with the failure ahead and the precaution taken, and the history that lets a user undo it."""
    world = script.world.fork()
    recorder = Recorder()
    for time_ns, entry in script.steps:
        plan_request(world, time_ns, entry)
    if precaution is not None:
        for vm, node in precaution.placements:
            record_updates.change_owner(world, replace(world.cluster.vms[vm], owner=node))
    run.advance_to(world, world.now_ns, Silent())
    first = world.fork()
    commands = []
    if precaution is not None:
        for number, request in enumerate(precaution.requests, start=1):
            title = request.title(world.cluster)
            if not run.apply(world, request, recorder).accepted:
                raise NoReplayError(f"Can't try this because the cluster of that moment refuses '{title}'.")
            run.advance_to(world, world.now_ns, recorder)
            commands.append(LoggedRequest(number, world.now_ns, request, title=title))
    return world, LabHistory(first, commands, recorder.events)


def play(script: ReplayScript, precaution: Precaution | None, pause: Pause) -> ReplayRun:
    """Run a script until the cluster has come to rest."""
    world, _ = prepared(script, precaution)
    recorder = _ReplayEvents()
    was_memory_short = False

    def watch() -> bool:
        nonlocal was_memory_short
        pause()
        if world.without_host or world.waiting_for_memory or world.preempted:
            was_memory_short = True
        return False

    run.advance_to(world, script.until_ns, recorder, watch)
    has_come_to_rest = run_to_rest(world, recorder, watch, _OVERTIME_SECONDS)
    outages = tuple(incident for incident in incidents_in(world, recorder) if _is_replayed_outage(incident, script))
    return ReplayRun(
        outages=outages,
        downtimes=downtimes_of(outages),
        has_come_to_rest=has_come_to_rest,
        was_memory_short=was_memory_short,
        was_node_isolated=any(event.code == "node-isolated" for event in recorder.events),
    )


def _is_replayed_outage(outage: IncidentAccount, script: ReplayScript) -> bool:
    # With a precaution, one outage can fall into several. Random failures can add others before and after it.
    # To a lab, the restart of a node that somebody has asked for is a drain, even if it stops VMs.
    if outage.kind is not IncidentKind.OUTAGE and not (script.is_measured and outage.vms):
        return False
    return script.began_ns - _SLACK_NS <= outage.began_ns <= script.until_ns + _SLACK_NS
