"""Describes the steps that are carried out on a followed cluster."""

from collections.abc import Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.values.names import list_names
from hvgui.exchange.recording.step_records import RealStepKind, RealStepState
from hvgui.gui.style.translate import counted, tr
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.series.sequence import SequenceStatus

_STATES = {
    RealStepState.RUNNING: ("Sent", Rating.IN_PROGRESS),
    RealStepState.DONE: ("Done", Rating.GOOD),
    RealStepState.FAILED: ("Failed", Rating.BAD),
    RealStepState.UNKNOWN: ("Unknown", Rating.WARNING),
}


def step_state(step: ExecutedStep) -> tuple[str, Rating]:
    """Return one word for how far a step has got, and its color. A cancellation that has worked is no error."""
    name, rating = _STATES[step.state]
    if step.is_canceled:
        return tr("Canceled"), NEUTRAL
    if step.has_unsettled_error or (step.state is RealStepState.DONE and step.has_broken_sequence):
        rating = Rating.WARNING
    elif step.state is RealStepState.DONE and step.awaits_boot:
        return tr("Waiting"), Rating.IN_PROGRESS
    return tr(name), rating


def step_text(step: ExecutedStep) -> str:
    """Return `Done: Start SQL01. A poll has confirmed it.`"""
    return f"{step_state(step)[0]}: {step.sent.title}. {step.result}"


def step_brief(step: ExecutedStep) -> Brief:
    """Return `step_text` as an answer. That of a failure has its cause, its cure and Windows' words apart."""
    state, rating = step_state(step)
    if step.explanation is None:
        return Brief(step_text(step), rating)
    first, *others = step.failure_paragraphs
    remarks = tuple(Remark.note(paragraph) for paragraph in (*others, step.vm_left) if paragraph)
    return Brief(f"{state}: {step.sent.title}.", rating, remarks, outcome=first)


def skips_headline(last: ExecutedStep) -> str:
    """Return the headline of a sequence in which all is done that it hasn't skipped."""
    return counted(
        len(last.skipped), "The steps are done, except for one VM.", "The steps are done, except for {count} VMs."
    )


def step_in_progress(step: ExecutedStep, sequence: SequenceStatus | None) -> tuple[str, str]:
    """Return a title such as `Step 2 of 3: Rename SQL01`, and its sentences. After a done step, it's the next one's."""
    place = step.sent.place
    if place is None:
        return f"{step_state(step)[0]}: {step.sent.title}", step.result
    template = "Step {number} of {count}: {title}"
    number = len(place.earlier_titles) + 1
    skipped = step.skipped if sequence is None else sequence.skipped
    later_titles = step.later_titles_without(skipped)
    count = number + len(later_titles)
    awaited = "" if sequence is None else sequence.awaited
    is_vm_finished = all(goal.vm != step.sent.goal.vm for goal in place.later_goals[:1])
    ends_here = is_vm_finished and sequence is not None and sequence.stops_after_vm
    skips = [turn.reason for turn in skipped]
    if step.state is RealStepState.DONE and step.expects_next and later_titles and not ends_here:
        title = tr(template, number=number + 1, count=count, title=later_titles[0])
        return title, " ".join((awaited or tr("hvgui checks it again before it's sent."), *skips))
    title = tr(template, number=number, count=count, title=step.sent.title)
    return title, " ".join((awaited, *skips)) if awaited else step.result


def describe_unsent_steps(steps: Sequence[ExecutedStep], cluster: Cluster) -> str:
    """Return the consequences of sending nothing after these steps. Empty: nothing was to follow."""
    places = {step.sent.goal.vm: step.sent.place for step in steps if step.expects_next and step.sent.place}
    if not places:
        return ""
    later_goals = (goal for place in places.values() for goal in place.later_goals)
    unstarted_ids = {goal.vm for goal in later_goals if goal.kind is RealStepKind.START}
    unstarted_vms = (vm for vm in cluster.vms.values() if vm.guid.lower() in unstarted_ids)
    # A running VM whose turn hasn't come is never stopped.
    names = [vm.name for vm in unstarted_vms if vm.guid.lower() in places or not vm.state.holds_memory]
    if not names:
        return tr("The steps that were to follow won't be sent.")
    return tr("The steps that were to follow won't be sent, so {vms} will be left off.", vms=list_names(names, 3))
