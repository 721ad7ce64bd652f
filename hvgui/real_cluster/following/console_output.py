"""A followed cluster without a window: its events as lines of text, and its readings as values for JSON."""

from collections.abc import Iterator
from datetime import UTC, datetime

from msgspec.structs import replace

from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.events import DrainOutcome, JobOutcome, SeenChange
from hvgui.lab.messages.frames import FollowingStatus
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.following.follower import Follower, Update
from hvgui.real_cluster.following.last_known_values import state_text

UNKNOWN = "unknown"
_PREFIXES = {Level.WARNING: "Warning: ", Level.ERROR: "Error: "}


def first_lines(update: Update, follower: Follower, status: FollowingStatus) -> Iterator[str]:
    """Return lines that sum up the first reading. Later lines are events, which only report changes."""
    reading = update.reading
    running = sum(vm.state is VmState.RUNNING for vm in reading.vms)
    recorded = "" if status.recording is None else f" Recording to {status.recording}."
    extent = "One host without a cluster" if update.record.is_standalone else f"Nodes: {len(reading.nodes)}"
    sentences = [f"Connected. {extent}. VMs: {len(reading.vms):,}, running: {running:,}.{recorded}"]
    for node in reading.nodes:
        if node.state is not NodeState.UP:
            sentences.append(f"Warning: The state of {node.name} is {state_text(reading, node)}.")
        if node.silence is not None and node.state is not NodeState.DOWN:
            sentences.append(f"Warning: {node.name} doesn't answer, so only the roles of its VMs are known.")
    failed = (vm for vm in update.record.vms if vm.state in (VmState.CRITICAL, VmState.PAUSED_CRITICAL))
    sentences += (f"Error: The state of {vm.name} is {vm.state.value}." for vm in failed)
    return (_line(follower.clock, reading.time_ms, status, sentence) for sentence in sentences)


def event_lines(update: Update, follower: Follower, status: FollowingStatus) -> Iterator[str]:
    """Yield a line for each event since the reading before."""
    for event in update.events:
        time_ms = follower.clock.in_ms(event.time_ns)
        yield _line(follower.clock, time_ms, status, f"{_PREFIXES.get(event.level, '')}{event.message}")


def _line(clock: WindowClock, time_ms: int, status: FollowingStatus, sentence: str) -> str:
    cluster = f"{status.cluster} (simulated)" if status.is_practice else status.cluster
    return f"{_local_time(clock, time_ms):%Y-%m-%d %H:%M:%S}  {cluster}  {sentence}"


def reading_for_programs(update: Update, follower: Follower, status: FollowingStatus) -> dict[str, object]:
    """Return the keys that `hvgui follow --help` lists."""
    reading = update.reading
    names = {}
    if not all(vm.name for vm in reading.vms):
        names = {vm.guid.lower(): vm.name for vm in update.record.vms}
    return {
        "time": _iso(follower.clock, reading.time_ms),
        "cluster": status.cluster,
        "simulated": status.is_practice,
        "nodes": [
            {"name": node.name, "state": state_text(reading, node), "answers": node.silence is None}
            for node in reading.nodes
        ],
        "vms": [
            {
                "id": vm.id,
                "name": vm.name or names.get(vm.id, UNKNOWN),
                "node": UNKNOWN if vm.is_last_known and not reading.cluster_answers else vm.node,
                "state": state_text(reading, vm),
            }
            for vm in reading.vms
        ],
        "tasks": [_task(follower.clock, outcome) for outcome in _tasks(update, follower)],
        "events": [
            {
                "time": _iso(follower.clock, follower.clock.in_ms(event.time_ns)),
                "level": event.level.name.lower(),
                "code": event.code,
                "message": event.message,
            }
            for event in update.events
        ],
    }


def _tasks(update: Update, follower: Follower) -> Iterator[JobOutcome | DrainOutcome]:
    """Yield the work that has ended, and then the work in progress so far. A state of None means unknown."""
    reading = update.reading
    yield from (happening for happening in update.happenings if not isinstance(happening, SeenChange))
    for drain in follower.work.drains.values():
        state = TaskState.RUNNING if reading.cluster_answers else None
        yield DrainOutcome(reading.time_ms, drain.node, drain.started_ms, state, drain.forecast)
    for job in follower.work.jobs.values():
        is_known = job.seen_ms == reading.time_ms or job.last.state.has_ended
        yield replace(job.outcome(), state=job.last.state if is_known else None)


def _task(clock: WindowClock, outcome: JobOutcome | DrainOutcome) -> dict[str, object]:
    job = outcome if isinstance(outcome, JobOutcome) else None
    forecast = outcome.forecast
    return {
        "kind": job.kind.value if job else "drain-node",
        "vm": job.vm if job else None,
        "vm_name": (job.vm_name or UNKNOWN) if job else None,
        "node": outcome.node,
        "target": (job.target or None) if job else None,
        "state": UNKNOWN if outcome.state is None else outcome.state.value,
        "started": _iso(clock, outcome.started_ms),
        "seconds": None if outcome.state is None else (outcome.time_ms - outcome.started_ms) / 1000,
        "blackout_seconds": _rounded(job.blackout_seconds if job else None),
        "forecast_seconds": _rounded(forecast.seconds if forecast else None),
        "forecast_blackout_seconds": _rounded(forecast.blackout_seconds if forecast else None),
    }


def _rounded(seconds: float | None) -> float | None:
    return None if seconds is None else round(seconds, 3)


def _local_time(clock: WindowClock, time_ms: int) -> datetime:
    """Return a moment in this computer's time, which a command prints like the logs beside it."""
    return datetime.fromtimestamp(clock.history.computer_ms(time_ms) / 1000, UTC).astimezone()


def _iso(clock: WindowClock, time_ms: int) -> str:
    return _local_time(clock, time_ms).isoformat(timespec="milliseconds")
