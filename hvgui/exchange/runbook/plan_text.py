"""Sentences about a runbook's interruptions, manual work and dependencies, for its list, its script and the window."""

from collections.abc import Iterator

from hvgui.cluster.values.names import list_names
from hvgui.exchange.runbook.core.plan import Interruption, InterruptionKind, Runbook, RunbookStep

_MAX_VMS = 5


def interruption_cell(runbook: Runbook, step: RunbookStep) -> str:
    """Return the longest interruption that a step begins, for a table: `0.3 s`, `until step 4`."""
    ends = [_restoring_step(runbook, step, interruption) for interruption in _lasting(step)]
    if None in ends:
        return "from then on"
    if ends:
        return f"until step {max(number for number in ends if number is not None)}"
    return step.forecast.interruption


def interruption_sentences(runbook: Runbook, step: RunbookStep) -> list[str]:
    """Return a sentence for each group of VMs that a step interrupts in the same way, other than by a migration."""
    names_by_fate: dict[str, list[str]] = {}
    for interruption in step.interruptions:
        names_by_fate.setdefault(_fate(runbook, step, interruption), []).append(interruption.name)
    sentences = []
    for fate, names in names_by_fate.items():
        verb = "is" if len(names) == 1 else "are"
        sentences.append(f"Step {step.number}: {list_names(names, _MAX_VMS)} {verb} {fate}.")
    return sentences


def _lasting(step: RunbookStep) -> Iterator[Interruption]:
    """Return the interruptions that continue after the step, which is all except restarts."""
    return (interruption for interruption in step.interruptions if interruption.kind is not InterruptionKind.RESTARTED)


def _restoring_step(runbook: Runbook, step: RunbookStep, interruption: Interruption) -> int | None:
    """Return the number of the step that ends an interruption, or None if no step does."""
    for later in runbook.steps:
        if later.number >= step.number and interruption.vm in later.restores:
            return later.number
    return None


def _fate(runbook: Runbook, step: RunbookStep, interruption: Interruption) -> str:
    """Return what happens to an interrupted VM, as the end of a sentence: `down until step 4`."""
    if interruption.kind is InterruptionKind.RESTARTED:
        return f"down for a restart of about {step.forecast.interruption}"
    state = "down"
    if interruption.kind is InterruptionKind.DISCONNECTED:
        state = "disconnected from a network"
    number = _restoring_step(runbook, step, interruption)
    if number is None:
        return f"{state}, and no later step ends that"
    return f"{state} until step {number}"


def remark_sentences(runbook: Runbook) -> list[str]:
    """Return the warnings and notes of the steps, each at the first step that has it."""
    first_steps: dict[str, int] = {}
    for step in runbook.steps:
        for remark in step.remarks:
            first_steps.setdefault(remark, step.number)
    return [f"Step {number}: {remark}" for remark, number in first_steps.items()]


def by_hand_sentences(runbook: Runbook) -> list[str]:
    """Return what a person has to do, step by step."""
    return [f"Step {step.number}: {' '.join(step.instructions)}" for step in runbook.steps if step.instructions]


def dependency_sentences(runbook: Runbook) -> list[str]:
    """Return why steps depend on others. The steps of a maintenance simply follow each other, and aren't listed."""
    return [
        f"Step {step.number} depends on step {needed.number}. Without it: {needed.reason}"
        for step in runbook.steps
        for needed in step.depends_on
        if needed.reason
    ]
