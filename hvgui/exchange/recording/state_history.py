"""Reads the changes of state in a recording, and works out those that it doesn't store.

A file may have none, or have lost some to damage. The events then say which few readings are worth reading. Where the
readings have been dropped too, the events are applied to the one reading of each day.
"""

from bisect import bisect_right
from collections.abc import Iterator, Sequence
from heapq import merge
from itertools import chain, groupby
from operator import attrgetter

from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.events import Change, DrainOutcome, JobOutcome, RecordedEvent, SeenChange
from hvgui.exchange.recording.live_readings import LightReading, NoAnswerCause, NodeReading, VmReading
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.state_changes import MIN_GAP_MS, StateChanges, StateComparer

_AROUND_MS = 300_000
"""How long before and after a sign of trouble the readings are decoded."""
_USUAL_PAUSE_MS = 5_000
"""The assumed time since the previous reading, if that has been dropped."""
_NODE_FIELDS: dict[Change, dict[str, object]] = {
    Change.NODE_DOWN: {"state": NodeState.DOWN},
    Change.NODE_UP: {"state": NodeState.UP, "silence": None},
    Change.NODE_ISOLATED: {"state": NodeState.ISOLATED, "silence": NoAnswerCause.NO_ANSWER},
    Change.NODE_QUARANTINED: {"is_quarantined": True},
    Change.QUARANTINE_ENDED: {"is_quarantined": False},
    Change.NODE_PAUSED: {"state": NodeState.PAUSED},
    Change.NODE_RESUMED: {"state": NodeState.UP, "drain": DrainState.NONE},
    Change.NODE_SILENT: {"silence": NoAnswerCause.NO_ANSWER},
    Change.NODE_ANSWERS: {"silence": None},
    Change.DRAIN_BEGAN: {"state": NodeState.PAUSED, "drain": DrainState.IN_PROGRESS},
}
_VM_STATES = {
    Change.VM_FAILED: VmState.CRITICAL,
    Change.VM_FAILED_OVER: VmState.RUNNING,
    Change.VM_PAUSED_CRITICAL: VmState.PAUSED_CRITICAL,
    Change.VM_STARTED: VmState.RUNNING,
    Change.VM_STOPPED: VmState.OFF,
    Change.VM_SAVED: VmState.SAVED,
    Change.VM_PAUSED: VmState.PAUSED,
}
_STATES_AFTER_JOBS = {TaskKind.START: VmState.RUNNING, TaskKind.SHUT_DOWN: VmState.OFF, TaskKind.SAVE: VmState.SAVED}
_VOLUME_STATES = {
    Change.VOLUME_OFFLINE: VolumeState.OFFLINE,
    Change.VOLUME_REDIRECTED: VolumeState.REDIRECTED,
    Change.VOLUME_DIRECT: VolumeState.DIRECT,
}
_DRAIN_ENDS: dict[TaskState | None, DrainState] = {
    TaskState.SUCCEEDED: DrainState.COMPLETED,
    TaskState.FAILED: DrainState.FAILED,
}
_WITNESS_CHANGES = (Change.WITNESS_FAILED, Change.WITNESS_ONLINE)
_CONNECTION_CHANGES = (Change.CONNECTION_LOST, Change.CONNECTION_BACK)
_VM_FAILURES = (Change.VM_FAILED, Change.VM_PAUSED_CRITICAL)
_SIGNS_OF_TROUBLE = frozenset((*_NODE_FIELDS, *_VOLUME_STATES, *_WITNESS_CHANGES, *_CONNECTION_CHANGES, *_VM_FAILURES))
_TIME = attrgetter("time_ms")


def state_history(recording: Recording, until_ms: int) -> Iterator[StateChanges]:
    """Yield all changes of state up to a moment, the oldest first. Raises RecordingError."""
    reached_ms = recording.first_ms - 1
    is_intact = False
    for changes in recording.stored_state_changes(until_ms):
        if changes.previous_ms is None:
            # Nothing builds on the last rows of a day, so only the file tells whether they may be missing.
            if not is_intact or recording.notice:
                yield from _reconstructed(recording, reached_ms + 1, changes.time_ms - 1)
            is_intact = True
        elif changes.previous_ms != reached_ms:
            is_intact = False
        if is_intact:
            reached_ms = changes.time_ms
            yield changes
    if not is_intact or recording.notice:
        yield from _reconstructed(recording, reached_ms + 1, until_ms)


def _reconstructed(recording: Recording, from_ms: int, to_ms: int) -> Iterator[StateChanges]:
    if from_ms > to_ms:
        return
    detail_ms = max(from_ms, recording.detail_from_ms)
    gaps = recording.gaps(from_ms - 1, to_ms)
    gap_ends_ms = [end_ms for _, end_ms in gaps]
    readings = chain(
        _from_happenings(recording, from_ms, min(to_ms, detail_ms - 1), gap_ends_ms),
        _around_trouble(recording, detail_ms, to_ms),
    )
    comparer = StateComparer()
    last_ms = from_ms - 1
    for reading, before_ms in readings:
        passed_gaps = gaps[bisect_right(gap_ends_ms, last_ms) : bisect_right(gap_ends_ms, reading.time_ms)]
        since_ms = max(before_ms, last_ms, from_ms)
        if passed_gaps:
            since_ms = passed_gaps[0][0]
        if changes := comparer.changes_since(since_ms, reading, follows_gap=bool(passed_gaps)):
            yield changes
        last_ms = reading.time_ms


def _around_trouble(recording: Recording, from_ms: int, to_ms: int) -> Iterator[tuple[LightReading, int]]:
    """Yield the readings near failures, gaps and the ends of a span, each with the time of the one before it."""
    spans = [(from_ms, from_ms + MIN_GAP_MS), (to_ms - MIN_GAP_MS, to_ms)]
    spans += [(start_ms, end_ms + _AROUND_MS) for start_ms, end_ms in recording.gaps(from_ms - 1, to_ms)]
    spans += _troubled_spans(recording.happenings(from_ms, to_ms))
    joined: list[list[int]] = []
    for start_ms, end_ms in sorted(spans):
        if joined and start_ms <= joined[-1][1] + _AROUND_MS:
            joined[-1][1] = max(joined[-1][1], end_ms)
        else:
            joined.append([start_ms, end_ms])
    for start_ms, end_ms in joined:
        before_ms = start_ms
        for reading in recording.readings(max(start_ms, from_ms), min(end_ms, to_ms)):
            yield reading, before_ms
            before_ms = reading.time_ms


def _troubled_spans(happenings: Sequence[RecordedEvent]) -> Iterator[tuple[int, int]]:
    failed_vms: set[str] = set()
    for happening in happenings:
        if isinstance(happening, DrainOutcome):
            yield happening.started_ms, happening.time_ms + _AROUND_MS
            continue
        is_trouble = happening.vm in failed_vms
        if isinstance(happening, SeenChange):
            is_trouble |= happening.change in _SIGNS_OF_TROUBLE
            if happening.change in _VM_FAILURES:
                failed_vms.add(happening.vm)
            elif _VM_STATES.get(happening.change) is VmState.RUNNING:
                failed_vms.discard(happening.vm)
        if is_trouble:
            yield happening.time_ms - _AROUND_MS, happening.time_ms + _AROUND_MS


def _from_happenings(
    recording: Recording, from_ms: int, to_ms: int, gap_ends_ms: Sequence[int]
) -> Iterator[tuple[LightReading, int]]:
    """Yield what the readings must have said, without their loads."""
    if from_ms > to_ms:
        return
    reading = recording.reading_at(from_ms)
    returns = [SeenChange(end_ms, Change.CONNECTION_BACK) for end_ms in gap_ends_ms if end_ms <= to_ms]
    entries: Iterator[RecordedEvent | LightReading] = merge(
        returns, recording.happenings(from_ms, to_ms), recording.readings(from_ms, to_ms), key=_TIME
    )
    for time_ms, simultaneous in groupby(entries, _TIME):
        for entry in simultaneous:
            if isinstance(entry, LightReading):
                reading = entry
            elif reading is not None:
                reading = _apply_happening(reading, entry)
        if reading is not None:
            yield replace(reading, time_ms=time_ms), time_ms - _USUAL_PAUSE_MS


def _apply_happening(reading: LightReading, happening: RecordedEvent) -> LightReading:
    if isinstance(happening, DrainOutcome):
        return _with_node(reading, happening.node, {"drain": _DRAIN_ENDS.get(happening.state, DrainState.NONE)})
    if isinstance(happening, SeenChange):
        return _apply_change(reading, happening)
    if happening.state is not TaskState.SUCCEEDED or not happening.vm:
        return reading
    return _with_vm(reading, happening, happening.target or happening.node, _STATES_AFTER_JOBS.get(happening.kind))


def _apply_change(reading: LightReading, seen: SeenChange) -> LightReading:
    change = seen.change
    if change in _NODE_FIELDS:
        reading = _with_node(reading, seen.node, _NODE_FIELDS[change])
    elif change in _VM_STATES or change is Change.VM_MOVED:
        reading = _with_vm(reading, seen, seen.node, _VM_STATES.get(change))
    elif change is Change.VM_REMOVED:
        reading = replace(reading, vms=tuple(vm for vm in reading.vms if vm.id != seen.vm))
    elif change in _VOLUME_STATES:
        volumes = {volume.name: volume for volume in reading.volumes}
        if seen.volume in volumes:
            volumes[seen.volume] = replace(volumes[seen.volume], state=_VOLUME_STATES[change])
        reading = replace(reading, volumes=tuple(volumes.values()))
    elif change in _WITNESS_CHANGES:
        reading = replace(reading, witness_is_online=change is Change.WITNESS_ONLINE)
    elif change in _CONNECTION_CHANGES:
        reading = replace(reading, cluster_answers=change is Change.CONNECTION_BACK)
    return reading


def _with_node(reading: LightReading, name: str, fields: dict[str, object]) -> LightReading:
    nodes = {node.name: node for node in reading.nodes}
    nodes[name] = replace(nodes.get(name, NodeReading(name)), **fields)
    return replace(reading, nodes=tuple(nodes.values()))


def _with_vm(
    reading: LightReading, happening: SeenChange | JobOutcome, node: str, state: VmState | None
) -> LightReading:
    vms = {vm.id: vm for vm in reading.vms}
    if state is None and happening.vm in vms:
        state = vms[happening.vm].state
    vms[happening.vm] = VmReading(happening.vm, happening.vm_name, node, state)
    return replace(reading, vms=tuple(vms.values()))
