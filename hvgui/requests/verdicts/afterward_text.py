"""Puts the difference that a job makes to a margin into words, as an `AfterwardAnswer`."""

import math
from collections.abc import Collection, Hashable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState, first_memory_file_bytes
from hvgui.cluster.results.afterward import THE_CLUSTER, AfterwardAnswer, StandingQuestion
from hvgui.cluster.results.harm_answer import few_names
from hvgui.cluster.results.margin_limits import EVERYTHING_STOPS, days_of, is_unchanged, share_filled_a_day
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.verdict import OF_LOAD, ReasonCode, VerdictValue
from hvgui.cluster.rules.peak_loads import PeakLoad
from hvgui.cluster.rules.storage.space_runway import FORESEEABLE_DAYS, SpaceRunway, runway_text
from hvgui.cluster.rules.storage.volume_space import StoragePlace, growth_ahead, is_space_unread, room_before_critical
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import count_of, plural
from hvgui.cluster.values.units import format_bytes, format_compared_bytes, format_percent
from hvgui.requests.checks.vms.start_checks import start_problems
from hvgui.requests.core.problems import blockers, capitalized, vm_names
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.failover_rules.reasons import RefusalCode
from hvgui.requests.findings.parts import some_vms
from hvgui.requests.findings.volumes import pausing_vms
from hvgui.requests.verdicts.failure_text import if_they_fail, state_each_node
from hvgui.requests.verdicts.margins import (
    FailureMargin,
    Figures,
    Margins,
    SideEffect,
    SideEffectKind,
    without_side_effects,
)

_FOR_LACK_OF_ROOM = (ReasonCode.NO_MEMORY, ReasonCode.SAVED_FOR_GOOD, *OF_LOAD)
_AS_BEFORE = ", as before"
_MAX_STARTS_CHECKED = 100
"""The whole check of a start takes too long for thousands of VMs, and it only gives a note."""


class Difference(NamedTuple):
    """How the margins of one question stand without a job."""

    question: StandingQuestion
    earlier: Figures
    worse: Collection[Hashable]
    """The subjects for which the job answers."""
    was_known: bool = True


def answers_on(difference: Difference, now: Margins, touched: Collection[Hashable]) -> Iterator[AfterwardAnswer]:
    """Yield the answers on the margins that are worse, and on the `touched` nodes, SANs or places."""
    cluster = now.cluster
    question = difference.question
    subjects = dict.fromkeys((*touched, *difference.worse))
    if question is StandingQuestion.FAILOVER and subjects and now.failures(question):
        yield _answer_on_failover(difference, now)
    elif question is StandingQuestion.SITE and difference.worse:
        yield _warning_on_failures(difference, now)
    elif question is StandingQuestion.MEMORY:
        of_worse_guests = {vm.owner for vm in cluster.vms.values() if vm.id in difference.worse}
        nodes = (node for node in cluster.nodes if node in touched or node in of_worse_guests)
        yield from (_answer_on_memory(difference, now, node) for node in nodes)
    elif question in (StandingQuestion.PROCESSORS, StandingQuestion.STORAGE) and subjects:
        yield from _answers_on_loads(difference, now, subjects)
    elif question is StandingQuestion.SPACE:
        places = (place for place in subjects if isinstance(place, StoragePlace))
        yield from filter(None, (_answer_on_space(difference, now, place) for place in places))
    elif question is StandingQuestion.START:
        yield from _warnings_on_starts(difference, now)


def subjects_of(answer: AfterwardAnswer, now: Margins) -> list[Hashable]:
    """Return what an answer is about, as `answers_on` takes what is touched."""
    if answer.question is StandingQuestion.FAILOVER:
        return list(now.cluster.nodes)
    if answer.place is not None:
        place = StoragePlace(*answer.place)
        return [place] if place.exists_in(now.cluster) else []
    return [subject for subject in (answer.node, answer.san) if subject is not None]


def _as_before(earlier: float | None, figure: float) -> str:
    return _AS_BEFORE if earlier is not None and is_unchanged(earlier, figure) else ""


# Can any one node or site fail?


def _answer_on_failover(difference: Difference, now: Margins) -> AfterwardAnswer:
    if difference.worse:
        return _warning_on_failures(difference, now)
    margins = now.failures(difference.question)
    verdict = state_each_node(now.cluster, [now.with_price(margin) for margin in margins.values()])
    answer = AfterwardAnswer(
        difference.question, Rating.GOOD, verdict.title, sentence=verdict.sentence, after=0.0, subject=THE_CLUSTER
    )
    if verdict.value is VerdictValue.UNKNOWN:
        return replace(answer, rating=Rating.UNKNOWN, short_text="Failover isn't known", after=None)
    if verdict.value is VerdictValue.AT_A_PRICE:
        return replace(answer, rating=NEUTRAL)
    if verdict.value is VerdictValue.YES:
        return replace(answer, rating=Rating.UNKNOWN) if verdict.at_present_load else answer

    worst = max(margins.values(), key=lambda margin: margin.figure)
    figures = sorted(filter(None, now.figures(difference.question, ()).values()))
    earlier_figures = sorted(filter(None, difference.earlier.values()))
    suffix = _AS_BEFORE if figures == earlier_figures else ""
    short_text = _short_text_of_loss(worst) + suffix
    before = max(without_side_effects(difference.earlier).values(), default=0.0)
    return replace(answer, rating=NEUTRAL, short_text=short_text, before=before, after=worst.figure, vms=worst.vms)


def _short_text_of_loss(margin: FailureMargin) -> str:
    loss = _name_of_loss(margin)
    # A node that is full may hide that it also lacks a VM's ISO file or switch.
    lacks_memory = any(set(why.refusals.codes) == {RefusalCode.MEMORY} for why in margin.loss.reasons.values())
    lacks_room = lacks_memory or margin.verdict.reasons[0].code in _FOR_LACK_OF_ROOM
    return f"No room for {loss}" if lacks_room else f"Can't sustain {loss}"


def _name_of_loss(margin: FailureMargin) -> str:
    return f"a {margin.verdict.failure.place_kind or 'node'} failure"


def _warning_on_failures(difference: Difference, now: Margins) -> AfterwardAnswer:
    margins = now.failures(difference.question)
    earlier = without_side_effects(difference.earlier)
    if side_effects := [subject for subject in difference.worse if isinstance(subject, SideEffect)]:
        return _warning_on_side_effects(difference, now, side_effects)
    newly_lost = [subject for subject in difference.worse if not earlier.get(subject)]
    subject = max(newly_lost or difference.worse, key=lambda subject: margins[subject].figure)
    worst = margins[subject]
    loss = _name_of_loss(worst)
    reason = _what_failure_does(now.cluster, worst, earlier.get(subject, 0.0))
    if not any(earlier.values()):
        forecast = f"The cluster {'could no longer' if difference.was_known else 'could not'} sustain {loss}."
        sentence = f"The cluster can't sustain {loss} now."
    elif newly_lost:
        kind = worst.verdict.failure.place_kind or "node"
        how_many = f"{len(newly_lost):,} more {plural(len(newly_lost), kind, f'{kind}s')}"
        forecast = f"The cluster could no longer do without {how_many}."
        sentence = f"The cluster can no longer do without {how_many}."
    else:
        forecast = f"{capitalized(loss)} would leave more VMs offline."
        sentence = f"{capitalized(loss)} now leaves more VMs offline."
    return AfterwardAnswer(
        difference.question,
        Rating.WARNING,
        _short_text_of_loss(worst),
        f"{forecast} {reason}",
        f"{sentence} {reason}",
        before=max(earlier.values(), default=0.0) if difference.was_known else None,
        after=max(margin.figure for margin in margins.values()),
        vms=worst.vms,
        earlier_figures=tuple(difference.earlier.items()),
        subject=THE_CLUSTER,
    )


def _warning_on_side_effects(difference: Difference, now: Margins, worse: Sequence[SideEffect]) -> AfterwardAnswer:
    margins = now.failures(difference.question)
    figures = now.figures(difference.question, worse)
    effect = max(worse, key=figures.__getitem__)
    worst = margins[effect.failure]
    reason = worst.side_effect(effect.kind)
    if reason is None:
        raise AssertionError("a side effect that has grown, but doesn't exist")
    loss = _name_of_loss(worst)
    harm = "overload the rest of the cluster"
    if effect.kind is SideEffectKind.OVERLOADED_NODE:
        harm = "overload another node"
    elif effect.kind is SideEffectKind.STOPPED_VMS:
        harm = f"interrupt {'more' if difference.earlier[effect] else 'other'} VMs"
    if_clause = capitalized(if_they_fail(now.cluster, worst.verdict.failure))
    explanation = f"{if_clause}, {reason_clause(now.cluster, reason)}."
    return AfterwardAnswer(
        difference.question,
        Rating.WARNING,
        f"No room for {loss}",
        f"{capitalized(loss)} would also {harm}. {explanation}",
        f"{capitalized(loss)} would now also {harm}. {explanation}",
        before=max(without_side_effects(difference.earlier).values()),
        after=max(margin.figure for margin in margins.values()),
        vms=reason.vms,
        earlier_figures=tuple(difference.earlier.items()),
        subject=THE_CLUSTER,
    )


def _what_failure_does(cluster: Cluster, margin: FailureMargin, earlier_count: float) -> str:
    if_clause = capitalized(if_they_fail(cluster, margin.verdict.failure))
    if earlier_count >= 1 and margin.figure != EVERYTHING_STOPS:
        return f"{if_clause}, {who_stays_offline(cluster, margin)}, instead of {earlier_count:,.0f}."
    cause = margin.verdict.reasons[0]
    if cause.code is ReasonCode.NO_MEMORY and margin.vms:
        return f"{if_clause}, {who_stays_offline(cluster, margin)} for lack of memory."
    return f"{if_clause}, {reason_clause(cluster, cause)}."


def who_stays_offline(cluster: Cluster, margin: FailureMargin) -> str:
    """Return `SQL01 stays offline` or `4 VMs stay offline`."""
    count = round(margin.figure)
    who = some_vms(cluster, margin.vms) if len(margin.vms) == count else f"about {count_of(count, 'VM')}"
    return f"{who} {plural(count, 'stays', 'stay')} offline"


# Does every guest get its memory at the peak?


def _answer_on_memory(difference: Difference, now: Margins, node: NodeId) -> AfterwardAnswer:
    cluster = now.cluster
    peak = now.memory(node)
    name = cluster.nodes[node].name
    answer = AfterwardAnswer(
        StandingQuestion.MEMORY, Rating.UNKNOWN, f"The peak on {name} isn't known", node=node, subject=name
    )
    if peak is None:
        return replace(answer, sentence=f"It isn't known how much memory {name} has free.")
    if not peak.lacks and not peak.is_certain:
        return replace(answer, sentence=f"Guests on {name} whose peak wasn't measured could take all its memory.")
    if peak.rests_on_maximums:
        sentence = "Not every guest's peak was measured, but even their maximums fit."
        short_text = f"{name} has enough memory for any peak"
        return replace(answer, rating=Rating.GOOD, short_text=short_text, sentence=sentence, after=0.0)
    if not peak.lacks:
        return replace(answer, rating=Rating.GOOD, short_text=f"{name} has enough memory at its peak", after=0.0)

    missing = format_bytes(peak.missing_bytes)
    short_text = f"{name} lacks {missing} at its peak"
    if peak.has_room_for_needs:
        short_text = f"Guests on {name} lack {missing} that others hold as buffer"
    earlier = {vm: difference.earlier.get(vm, 0.0) for vm in peak.lacks}
    answer = replace(answer, before=max(earlier.values()), after=max(lack.share for lack in peak.lacks.values()))
    worse = [vm for vm in peak.shortest_first if vm in difference.worse]
    short_vms = worse or peak.shortest_first
    names = [cluster.vms[vm].name for vm in short_vms]
    worst = peak.lacks[short_vms[0]]
    gets, needs = format_compared_bytes(worst.granted_bytes, worst.needed_bytes)
    are_short = f"short of memory{worst.when}"
    sentence = f"{few_names(names)} will be {are_short}. {names[0]} gets {gets} of the {needs} that it needs."
    if not worse:
        is_as_before = all(is_unchanged(earlier[vm], lack.share) for vm, lack in peak.lacks.items())
        suffix = _AS_BEFORE if is_as_before else ""
        return replace(answer, rating=NEUTRAL, short_text=short_text + suffix, sentence=sentence)
    forecast = f"{few_names(names)} would be {are_short}. {names[0]} would get {gets} of the {needs} that it needs."
    return replace(
        answer,
        rating=Rating.WARNING,
        short_text=short_text,
        forecast=forecast,
        sentence=sentence,
        vms=tuple(worse),
        earlier_figures=tuple((vm, earlier[vm]) for vm in worse),
    )


# Do processors and storage carry the peak?


def _answers_on_loads(
    difference: Difference, now: Margins, subjects: Collection[Hashable]
) -> Iterator[AfterwardAnswer]:
    cluster = now.cluster
    if difference.question is StandingQuestion.PROCESSORS:
        for node in cluster.up_nodes:
            if node.id in subjects:
                answer = _answer_on_load(difference, now.processors(node.id), node.id, node.name)
                yield replace(answer, node=node.id)
        return
    for san, load in now.storage.items():
        if san in subjects:
            name = cluster.sans[san].name
            yield replace(_answer_on_load(difference, load, san, name), san=san)


def _answer_on_load(difference: Difference, load: PeakLoad, subject: Hashable, name: str) -> AfterwardAnswer:
    question = difference.question
    resource = "processors" if question is StandingQuestion.PROCESSORS else "speed"
    if not load.is_beyond:
        if load.is_certain:
            return AfterwardAnswer(
                question, Rating.GOOD, f"{name} has enough {resource} at its peak", after=0.0, subject=name
            )
        return AfterwardAnswer(question, Rating.UNKNOWN, f"The peak load on {name} isn't known", subject=name)
    earlier = difference.earlier.get(subject)
    short_text = f"{name} is {format_percent(load.peak)} busy at its peak"
    if load.peak > 1.0:
        short_text = f"{name} {'may lack' if load.rests_on_division else 'lacks'} {resource} at its peak"
    answer = AfterwardAnswer(
        question,
        Rating.WARNING,
        short_text,
        overload_sentences(load, name, resource, "would"),
        overload_sentences(load, name, resource, "will"),
        before=earlier,
        after=load.peak,
        vms=load.vms,
        earlier_figures=((subject, earlier or 0.0),),
        subject=name,
    )
    if subject in difference.worse:
        return answer
    return replace(answer, rating=NEUTRAL, short_text=short_text + _as_before(earlier, load.peak), forecast="")


def overload_sentences(load: PeakLoad, name: str, resource: str, verb: str) -> str:
    """Return when a node or SAN is overloaded, and then by how much and who waits. `verb`: `would` or `will`."""
    if load.rests_on_division:
        verb = "may"
    return f"{name} {verb} be overloaded{load.when}. {overload_reason(load, resource, verb)}"


def overload_reason(load: PeakLoad, resource: str, verb: str) -> str:
    """Return how much the guests want, and who waits."""
    wanted = f"Its VMs want {format_percent(load.peak)} of its {resource}"
    if load.rests_on_division:
        wanted = f"If each guest uses its disks evenly, its VMs want {format_percent(load.peak)} of its {resource}"
    if load.peak > 1.0 and load.vms:
        return f"{wanted}, so {some_vms(load.cluster, load.vms)} {verb} be slow."
    return f"{wanted}, and the limit is {format_percent(load.scale.limit)}."


# How long does the space last?


def _answer_on_space(difference: Difference, now: Margins, place: StoragePlace) -> AfterwardAnswer | None:
    """Return None for a place that has no limit, such as the disk of a made-up node."""
    cluster = now.cluster
    name = place.name_in(cluster)
    runway = now.space(place)
    answer = AfterwardAnswer(
        StandingQuestion.SPACE, Rating.UNKNOWN, f"The space on {name} isn't known", place=place, subject=name
    )
    if runway is None:
        return answer if is_space_unread(cluster, place) else None
    earlier = difference.earlier.get(place)
    earlier_days = math.inf if earlier is None else days_of(earlier)
    answer = replace(answer, after=runway.days)
    if runway.knows_all_growth and not runway.has_date:
        return _without_date(answer, cluster, place)
    if not runway.is_short:
        return _with_long_runway(answer, name, runway, earlier_days)

    vms = pausing_vms(cluster, place)
    answer = replace(answer, before=earlier_days, vms=tuple(vms), earlier_figures=((place, earlier or 0.0),))
    time = runway_text(runway.days)
    short_text = f"{name} is critically full"
    when = ""
    if runway.days:
        when = f" in about {time}"
        change = _as_before(earlier, share_filled_a_day(runway.days)) or _instead_of(earlier_days, time)
        short_text = f"{name} lasts {time}{change}"
    sentence = f"{name} {'will be' if when else 'is'} critically full{when}.{_pausing_text(cluster, vms, 'will')}"
    if place not in difference.worse:
        return replace(answer, rating=NEUTRAL, short_text=short_text, sentence=sentence)
    forecast = f"{name} would be critically full{when}.{_pausing_text(cluster, vms, 'would')}"
    return replace(answer, rating=Rating.WARNING, short_text=short_text, forecast=forecast, sentence=sentence)


def _without_date(answer: AfterwardAnswer, cluster: Cluster, place: StoragePlace) -> AfterwardAnswer:
    """Only room for the full size of all disks is good. That no guest fills them now says little about later."""
    name = place.name_in(cluster)
    answer = replace(answer, is_critical_at_once=room_before_critical(cluster, place) == 0)
    if growth_ahead(cluster, place) < (room_before_critical(cluster, place) or 0):
        sentence = "That's so even if they grow to their full size."
        return replace(answer, rating=Rating.GOOD, short_text=f"{name} has room for its disks", sentence=sentence)
    sentence = "No guest is filling it now, and there is too little history for a date."
    return replace(answer, rating=NEUTRAL, short_text=f"The disks on {name} can fill it", sentence=sentence)


def _with_long_runway(answer: AfterwardAnswer, name: str, runway: SpaceRunway, earlier_days: float) -> AfterwardAnswer:
    if not runway.knows_all_growth:
        sentence = "A second reading, a week or more later, shows it."
        short_text = f"The growth of {name} isn't known"
        return replace(answer, short_text=short_text, sentence=sentence, after=None, lacks_growth=True)
    time = "for years"
    if runway.days < FORESEEABLE_DAYS:
        time = runway_text(runway.days)
        time += _instead_of(earlier_days, time)
    return replace(answer, rating=Rating.GOOD, short_text=f"{name} lasts {time}", sentence="At its present growth.")


def _instead_of(earlier_days: float, time: str) -> str:
    if earlier_days >= FORESEEABLE_DAYS or runway_text(earlier_days) == time:
        return ""
    return f", instead of {runway_text(earlier_days)}"


def _pausing_text(cluster: Cluster, vms: Sequence[VmId], verb: str) -> str:
    vms = [vm for vm in vms if cluster.vms[vm].state is not VmState.PAUSED_CRITICAL]
    return f" {some_vms(cluster, vms)} {verb} pause if it fills up." if vms else ""


# Can the stopped VMs start?


def _warnings_on_starts(difference: Difference, now: Margins) -> Iterator[AfterwardAnswer]:
    """Yield one warning for each place."""
    cluster = now.cluster
    for place, unstartable in now.unstartable_by_place.items():
        vms = [vm for vm in unstartable if vm in difference.worse]
        if not vms:
            continue
        names = vm_names(cluster, vms)
        files = "their memory files"
        if len(vms) == 1:
            size_bytes = first_memory_file_bytes(cluster.profile, cluster.vms[vms[0]], will_start=True)
            files = f"its memory file of {format_bytes(size_bytes)}" if size_bytes else "its memory file"
        yield AfterwardAnswer(
            StandingQuestion.START,
            Rating.WARNING,
            f"No space to start {few_names([cluster.vms[vm].name for vm in vms])}",
            f"{names} could no longer start. {place.name_in(cluster)} would have too little space for {files}.",
            f"{names} can't start now. {place.name_in(cluster)} has too little space for {files}.",
            before=0.0,
            after=float(len(vms)),
            place=place,
            vms=tuple(vms),
            earlier_figures=tuple((vm, 0.0) for vm in vms),
            subject=place.name_in(cluster),
        )


def notes_on_starts(then: Margins, now: Margins, nodes: Collection[Hashable]) -> Iterator[AfterwardAnswer]:
    """Yield a note on the stopped VMs of these nodes whose start is newly refused for another reason than space.

    Stopped VMs lose their memory to others all the time, and another node may have it. So that is no warning.
    """
    stopped = (vm for vm in now.stopped_vms if vm.owner in nodes and vm.id not in now.unstartable)
    vms = []
    for vm in islice(stopped, _MAX_STARTS_CHECKED):
        earlier = then.cluster.vms.get(vm.id)
        if earlier is None or earlier.assigned_bytes or not blockers(start_problems(now.cluster, vm)):
            continue
        if not blockers(start_problems(then.cluster, earlier)):
            vms.append(vm.id)
    if not vms:
        return
    names = vm_names(now.cluster, vms)
    where = f"on {plural(len(vms), 'its', 'their')} node"
    forecast = f"{names}, which {plural(len(vms), 'is', 'are')} stopped, could no longer start {where}."
    sentence = f"{names} can't start {where} now."
    yield AfterwardAnswer(
        StandingQuestion.START, NEUTRAL, f"{names} can't start", forecast, sentence, vms=tuple(vms), subject=names
    )
