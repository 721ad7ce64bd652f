"""Converts the goals of steps that were recorded before version 3, when each kind had fields of its own.

A step that an earlier hvgui has left open can then be settled by its facts, like any other.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.step_records import (
    FactSubject,
    RealStepKind,
    SentStep,
    StepFact,
    StepGoal,
    StepRecord,
    changed_facts,
    memory_values,
)


def upgrade_step(record: StepRecord) -> StepRecord:
    """Return a record whose goal has its facts, and which says itself whether its VM had a heartbeat."""
    if not isinstance(record, SentStep):
        return record
    if record.place is not None and record.place.awaits_heartbeat and record.stops_vm:
        record = replace(record, had_heartbeat=True)
    if record.goal.facts:
        return record
    return replace(record, goal=replace(record.goal, facts=tuple(_earlier_facts(record.goal))))


def _earlier_facts(goal: StepGoal) -> Iterator[StepFact]:
    match goal.kind:
        case RealStepKind.START:
            yield StepFact(FactSubject.STATE, "", "", VmState.RUNNING.value)
        case RealStepKind.SHUT_DOWN:
            yield StepFact(FactSubject.STATE, "", VmState.RUNNING.value, VmState.OFF.value)
        case RealStepKind.MEMORY if goal.memory is not None:
            old, new = goal.memory
            yield from changed_facts(FactSubject.MEMORY, memory_values(old), memory_values(new))
        case RealStepKind.CHECKPOINT:
            yield StepFact(FactSubject.CHECKPOINT_NAME, goal.name, "", "1")
        case RealStepKind.ADD_DISK:
            yield from (StepFact(FactSubject.DISK, path.casefold(), "", "1") for path in goal.paths)
