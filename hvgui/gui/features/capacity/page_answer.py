"""Turns the report into the answer of the Capacity tab: a headline, a quiet line, two figures, and the details."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.results.brief import Brief, Detail, Figure, as_sentence, sentences_of
from hvgui.cluster.results.capacity import CapacityReport, CapacityResource, VmRoom
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import ReasonCode, VerdictValue
from hvgui.cluster.values.assumed_marker import marked
from hvgui.gui.style.translate import tr
from hvgui.lab.capacity.report import (
    OVERSIZED,
    TOO_LITTLE_HISTORY,
    full_text,
    lasting_text,
    months_text,
    name_in_sentence,
    stored_full_before,
)
from hvgui.lab.capacity.resources import first_to_run_out
from hvgui.requests.core.problems import capitalized


def page_answer(report: CapacityReport, caveat: str = "", *, takes_readings: bool = True) -> Brief:
    """Return the answer in the report's own color. Its remarks and details are for the details of the page.

    `caveat` says what is only fixed in the lab. `takes_readings` is false for a followed cluster.
    """
    whole = report.answer if takes_readings else _without_advice_on_readings(report.answer)
    headline, *quiet_line = _sentences(report, whole)
    in_full = Detail(tr("How long it lasts"), sentences_of(whole.summary))
    # The list of oversized VMs can be long, so it comes last.
    others = sorted(whole.details, key=lambda detail: detail.link == OVERSIZED)
    figures = (*_date_figures(report), *_room_figures(report.room))
    if _is_unsettled(report):
        figures = ()
    return replace(
        whole,
        sentence=headline.removesuffix("."),
        outcome=" ".join(filter(None, (*quiet_line, caveat))),
        figures=figures,
        details=(in_full, _room_detail(report), _use_detail(report), *others),
    )


def _without_advice_on_readings(answer: Brief) -> Brief:
    text = tr("There is too little history to tell how fast the use grows. Enter a growth under Change the question.")
    remarks = (replace(old, text=text) if old.code == TOO_LITTLE_HISTORY else old for old in answer.remarks)
    answer = replace(answer, remarks=tuple(remarks))
    if answer.code == TOO_LITTLE_HISTORY:
        return replace(answer, sentence=text)
    return answer


# Words


def _sentences(report: CapacityReport, whole: Brief) -> tuple[str, ...]:
    """Return the headline, and then the sentences of the quiet line."""
    if _is_unsettled(report):
        headline = tr("It isn't known yet how much capacity is left")
        return (headline, tr("Some VMs are waiting for a node. Until they run again, the figures are provisional."))
    if (first := _plain_limit(report)) is not None:
        return (*_plain_sentences(report, first), *_why_no_room(report.room))
    sentences = sentences_of(whole.summary)
    verdict = report.verdict
    if verdict is None or verdict.value is VerdictValue.YES:
        return (*sentences, *_why_no_room(report.room))
    # Today's failure matters more than the dates, which the figure and the buttons have.
    nearest = _nearest(report)
    if nearest is not None and nearest.is_stored and nearest.runway.rating(report.question.months) is Rating.BAD:
        return (full_text(nearest, nearest.runway.text), verdict.sentence, *_growth_sentences(report))
    if verdict.rating is not whole.rating:
        return sentences
    # The other verdicts begin their sentence with what a headline would say.
    title = (verdict.title,) if verdict.value is VerdictValue.AT_A_PRICE else ()
    return (*title, *sentences_of(verdict.sentence), *_growth_sentences(report))


def _is_unsettled(report: CapacityReport) -> bool:
    """Return whether the answer is only unknown because a failover hasn't ended. Known harm comes first."""
    verdict = report.verdict
    if verdict is None or report.answer.rating is not Rating.UNKNOWN:
        return False
    return any(reason.code == ReasonCode.UNSETTLED.value for reason in verdict.reasons)


def _why_no_room(room: VmRoom | None) -> Iterator[str]:
    """An amber 0 beside an answer without trouble needs its reason."""
    if room is not None and room.is_known and not room.vms and not room.obstacles:
        yield marked(room.why, room.is_assumed)


def _growth_sentences(report: CapacityReport) -> Iterator[str]:
    if (percent := report.question.growth_percent) is not None:
        yield tr("The dates assume {percent} % growth a year.", percent=f"{percent:g}")


def _plain_limit(report: CapacityReport) -> CapacityResource | None:
    """Return what the nodes run out of first, if its date is all that the report has to say."""
    room = report.room
    verdict = report.verdict
    if verdict is None or verdict.value is not VerdictValue.YES:
        return None
    if room is None or room.obstacles or room.has_accepted_risk:
        return None
    if report.answer.outcome or report.answer.rating is not report.runway.rating(report.question.months):
        return None
    if not all(resource.runway.is_known for resource in report.resources if resource.kind != "volume"):
        return None
    first = _nearest(report)
    if first is None or first.is_stored or first.is_assumed:
        return None
    has_coming_date = first.runway.until is not None and not first.runway.is_over
    return first if has_coming_date else None


def _plain_sentences(report: CapacityReport, first: CapacityResource) -> Iterator[str]:
    question = report.question
    runs_out = "{name} run out" if first.kind == "virtual processors" else "{name} runs out"
    is_too_soon = report.answer.rating.is_trouble
    headline = runs_out + (" in less than {time}" if is_too_soon else " first")
    if report.answer.rating is Rating.GOOD:
        yield lasting_text(report.runway.text)
        headline += "."
    yield tr(headline, name=first.label, time=months_text(question.months))
    yield tr("Until then, {loss} can fail.", loss=question.spare_for.loss)
    if not is_too_soon and (report.answer.rating is Rating.UNKNOWN or not report.runway.is_trusted):
        if report.runway.doubt:
            yield tr("The date is uncertain, because {doubt}.", doubt=report.runway.doubt)
        else:
            yield tr("The date is uncertain.")
    yield from _growth_sentences(report)


def _nearest(report: CapacityReport) -> CapacityResource | None:
    """Return what runs out first, which can be a single volume."""
    stored = stored_full_before(report.resources, report.runway, report.question.months)
    return stored or first_to_run_out(report.resources, report.today)[1]


# Figures


def _date_figures(report: CapacityReport) -> Iterator[Figure]:
    nearest = _nearest(report)
    if nearest is None:
        return
    runway = nearest.runway if nearest.kind == "volume" else report.runway
    if runway.until is None:
        return
    if runway.range_text and _plain_limit(report) is not None:
        label = runway.range_text
    elif nearest.is_stored:
        label = tr("{name} is full" if runway.is_over else "{name} gets too full", name=name_in_sentence(nearest))
    else:
        label = tr("no {name} to spare", name=name_in_sentence(nearest))
    yield Figure(marked(runway.text, nearest.is_assumed), label)


def _room_figures(room: VmRoom | None) -> Iterator[Figure]:
    if room is None:
        return
    kind = tr("like {name}", name=room.name) if room.name else room.kind
    label = tr("more VM {kind}" if room.vms == 1 else "more VMs {kind}", kind=kind)
    if not room.is_known:
        label = tr("room for VMs {kind}", kind=kind)
    is_full = room.is_known and not room.vms and not room.is_assumed
    yield Figure(room.count_text, label, Rating.WARNING if is_full else None)


# Details


def _room_detail(report: CapacityReport) -> Detail:
    room = report.room
    lines = list(sentences_of(report.room_sentence))
    if room is not None and room.is_known:
        lines += sentences_of(room.why)
        if report.verdict is not None:  # A standalone host keeps no room for a failure.
            in_all = tr("Without keeping room for a failure, {count} would fit.", count=room.number_text(room.in_all))
            lines.append(marked(in_all, room.is_assumed))
    elif room is not None:
        lines += room.obstacles
    return Detail(tr("Room for more VMs"), tuple(dict.fromkeys(lines)))


def _use_detail(report: CapacityReport) -> Detail:
    lines = (f"{card.title}: {as_sentence(capitalized(card.detail))}" for card in report.cards)
    return Detail(tr("Use today"), tuple(lines))
