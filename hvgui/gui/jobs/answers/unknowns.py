"""What every job's answer says about facts that aren't known, and the button that gets them."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief, extended, led_by, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gap_topics import TOPICS
from hvgui.cluster.rules.knowledge.sources import Subject
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.model.labels.sources import SourceMark, mark_of
from hvgui.gui.style.translate import tr
from hvgui.requests.core.needs import UnreadFact
from hvgui.requests.core.problems import UNKNOWN_CODES, Problem

_MAX_REMARKS = 5


class Offer(NamedTuple):
    """A button beside the answer."""

    label: str
    apply: Callable[[], object]


def with_unknowns(brief: Brief, unknowns: Sequence[Problem]) -> Brief:
    """Return a forecast or a result with its unknowns, unless it names one or has worse to say. It's never green."""
    if not unknowns or brief.rating.is_trouble:
        return brief
    if not brief.sentence and brief.remarks:
        return led_by(brief, brief.remarks[0])  # What the lab can't simulate has no forecast.
    if brief.code in UNKNOWN_CODES or any(remark.code in UNKNOWN_CODES for remark in brief.remarks):
        return extended(brief)
    return extended(brief, remarks_of(unknowns[:_MAX_REMARKS], Assessment()))


def with_result_first(brief: Brief) -> Brief:
    """Return a finished job's answer with what was done as its headline, if an unknown has led it. It stays gray."""
    if brief.rating is not Rating.UNKNOWN or brief.code not in UNKNOWN_CODES or not brief.outcome:
        return brief
    # The former headline is a remark if the quiet line was taken, and otherwise it begins that line.
    former = next((remark for remark in brief.remarks if remark.rating is Rating.GOOD), None)
    remarks = tuple(remark for remark in brief.remarks if remark is not former)
    result, *rest = sentences_of(brief.outcome) if former is None else (former.text, brief.outcome)
    return replace(brief, sentence=result.removesuffix("."), outcome=" ".join((brief.sentence, *rest)), remarks=remarks)


def offer_for(context: CommandContext, unknowns: Sequence[Problem]) -> Offer | None:
    """Return the button for the first unknown: one figure can be entered, and anything else has to be read."""
    if not unknowns:
        return None
    first = unknowns[0]
    if isinstance(first, UnreadFact) and len(first.gaps) == 1:
        mark = _mark_to_enter(context.cluster, first.gaps[0])
        if mark is not None and mark.opens:
            return Offer(tr("Enter it..."), lambda: context.window.correct_input(mark))
    return Offer(tr("Read again..."), lambda: context.window.run_command("file.read-again"))


def _mark_to_enter(cluster: Cluster, gap: FactGap) -> SourceMark | None:
    rules = TOPICS[gap.topic]
    # A failed query is best repeated. Without an `entry`, the answer only advises to read again.
    if gap.cause is GapCause.FAILED or not rules.entry:
        return None
    what = rules.entered_as
    subjects: list[Subject | None] = [cluster.nodes.get(node) for node in gap.nodes]
    subjects += (cluster.vms.get(vm) for vm in gap.vms)
    subjects += (cluster.volumes.get(volume) for volume in gap.volumes)
    if what is None or len(subjects) != 1 or subjects[0] is None:
        return None
    return mark_of(cluster, what, subjects[0])
