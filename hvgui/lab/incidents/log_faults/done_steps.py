"""Finds the jobs that have worked as steps of hvgui. No reading tells that of an export or a change of disks."""

from collections import defaultdict
from collections.abc import Sequence

from hvgui.cluster.records.gaps import EndangeredJob
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.recording.step_records import (
    REVERTING_KINDS,
    RealStepKind,
    SentStep,
    StepCause,
    StepEnd,
    StepRecord,
)

_JOB_OF_KIND = {
    RealStepKind.COPY: EndangeredJob.EXPORT,
    RealStepKind.ADD_DISK: EndangeredJob.ADD_DISK,
    RealStepKind.EXPAND_DISK: EndangeredJob.CHANGE_DISKS,
    **dict.fromkeys(REVERTING_KINDS, EndangeredJob.CHANGE_DISKS),
}


def find_done_jobs_ns(steps: Sequence[StepRecord], zero_ms: int) -> dict[str, dict[EndangeredJob, int]]:
    """Return, by each VM's ID in lowercase, when its last successful step of each job was sent."""
    done_ids = {step.id for step in steps if isinstance(step, StepEnd) and step.cause is StepCause.CONFIRMED}
    sent_ns: dict[str, dict[EndangeredJob, int]] = defaultdict(dict)
    for step in steps:
        if isinstance(step, SentStep) and step.id in done_ids and step.goal.kind in _JOB_OF_KIND:
            job = _JOB_OF_KIND[step.goal.kind]
            sent_ns[step.goal.original or step.goal.vm][job] = nanoseconds((step.time_ms - zero_ms) / 1000)
    return sent_ns
