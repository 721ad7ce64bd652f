"""The list of who has carried out what, and when: as sentences, and as a table for a file."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

import msgspec

from hvgui.cluster.values.units import one_line
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState, SentStep, StepCause, StepEnd, StepRecord
from hvgui.real_cluster.following.clock import WindowClock
from hvgui.real_cluster.steps.step_process import ScriptEnd, ScriptResult

_SETTLED_LATER = "A later reading settles it. That can take several minutes, because its command may still arrive."
_SENTENCES = {
    StepCause.CONFIRMED: "A reading has confirmed it.",
    StepCause.NOT_SENT: "Nothing was changed.",
    StepCause.ERROR: "Windows reported an error.",
    StepCause.WRONG_RESULT: "Its commands ran, but a check afterward has failed.",
    StepCause.NO_EFFECT: "The cluster doesn't show its result.",
    StepCause.CANCELED: "It was canceled, and the VM stays where it was.",
    StepCause.LOST_RACE: "It came too late: the VM has already moved.",
    StepCause.VM_FAILED: "The VM or its node failed meanwhile.",
    StepCause.POWERSHELL_ENDED: f"PowerShell ended before it had a result. {_SETTLED_LATER}",
    StepCause.HVGUI_ENDED: f"hvgui ended before it had a result. {_SETTLED_LATER}",
    StepCause.NO_ANSWER: "A node or the cluster doesn't answer. A later reading settles it.",
}
_WAITS_FOR_FULL_READING = (
    "It waits for a full reading, which takes about a second for each VM of the cluster. Until then, hvgui sends no "
    "other step for this VM, and doesn't drain its node."
)
_MAY_BE_HALF_DONE = (StepCause.ERROR, StepCause.WRONG_RESULT, StepCause.NO_EFFECT)
_LEFTOVERS = {
    RealStepKind.ADD_DISK: "The disk's file may be left over.",
    RealStepKind.IMPORT: "The VM or some of its files may be left over.",
    RealStepKind.DRAIN: "The node may be paused, and some VMs may have moved.",
}


class CarriedStep(msgspec.Struct, frozen=True):
    """A step with its latest end."""

    sent: SentStep
    end: StepEnd | None = None
    reported: ScriptResult | None = None
    """What its script has said, while it waits for a full reading. That settles nothing, and isn't recorded."""

    @property
    def state(self) -> RealStepState:
        """Return how far it has got."""
        return RealStepState.RUNNING if self.end is None else self.end.cause.state

    @property
    def is_open(self) -> bool:
        """Return whether it may still be running."""
        return self.state in (RealStepState.RUNNING, RealStepState.UNKNOWN)

    @property
    def is_canceled(self) -> bool:
        """Return whether it has failed because a cancellation has worked."""
        return self.end is not None and self.end.cause is StepCause.CANCELED

    @property
    def has_unsettled_error(self) -> bool:
        """Return whether its script has reported an error, and no reading has yet shown what became of it."""
        return self.end is None and self.reported is not None and self.reported.end is not ScriptEnd.FINISHED

    @property
    def result(self) -> str:
        """Return sentences on how it has ended."""
        if self.end is None:
            return _in_progress(self.reported)
        leftover = _LEFTOVERS.get(self.sent.goal.kind, "") if self.end.cause in _MAY_BE_HALF_DONE else ""
        error = one_line(" ".join(self.end.error.split()))
        if error and self.state is RealStepState.DONE:
            error = f"PowerShell had reported: {error}"
        return " ".join(filter(None, (_SENTENCES[self.end.cause], error, leftover)))


def _in_progress(reported: ScriptResult | None) -> str:
    if reported is None:
        return "It's in progress until the cluster shows the result."
    error = one_line(" ".join(reported.error.split()))
    said = "Its commands have run." if reported.end is ScriptEnd.FINISHED else f"PowerShell reported an error. {error}"
    return f"{said.rstrip()} {_WAITS_FOR_FULL_READING}"


def carried_steps(records: Iterable[StepRecord]) -> dict[str, CarriedStep]:
    """Return the steps of a recording by ID, the oldest first."""
    steps: dict[str, CarriedStep] = {}
    for record in records:
        if isinstance(record, SentStep):
            steps[record.id] = CarriedStep(record)
        elif record.id in steps:
            steps[record.id] = CarriedStep(steps[record.id].sent, record)
    return steps


def steps_of_recording(records: Iterable[StepRecord]) -> tuple[CarriedStep, ...]:
    """Return the steps of a recording that is only shown. Nothing there tells how one without an end has ended."""
    return tuple(
        CarriedStep(step.sent, step.end or StepEnd(step.sent.time_ms, step.sent.id, StepCause.HVGUI_ENDED))
        for step in carried_steps(records).values()
    )


def step_rows(cluster: str, steps: Iterable[CarriedStep], clock: WindowClock) -> Iterator[tuple[str, ...]]:
    """Yield the heading and a row for each step, for `write_csv`."""
    yield ("Sent", "User", "Cluster", "Step", "VM ID", "State", "Ended", "Result", "Commands")
    for step in steps:
        sent, state = step.sent, "canceled" if step.is_canceled else step.state.value
        began = clock.moment(sent.time_ms).isoformat(timespec="seconds")
        ended = "" if step.end is None else clock.moment(step.end.time_ms).isoformat(timespec="seconds")
        yield (began, sent.user, cluster, sent.title, sent.goal.vm, state, ended, step.result, sent.commands)
