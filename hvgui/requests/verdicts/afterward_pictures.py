"""Gives the answers of Afterward their pictures, from the same sums that have decided them."""

import math
from collections.abc import Iterator, Sequence

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import AfterwardAnswer, RowTopic, StandingQuestion, worst_first
from hvgui.cluster.results.margin_limits import EVERYTHING_STOPS, FULL
from hvgui.cluster.results.margin_pictures import (
    FailoverPicture,
    FailureOutcome,
    FailureRow,
    MarginPicture,
    MissingPicture,
    Point,
    Resource,
    SpacePicture,
    WeekPicture,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import ReasonCode, VerdictValue
from hvgui.cluster.rules.measurements.usage_history import past_use_of
from hvgui.cluster.rules.peak_loads import PeakLoad
from hvgui.cluster.rules.storage.space_runway import FORESEEABLE_DAYS, growth_course
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size
from hvgui.cluster.rules.vms.weekly_course import STEP_SECONDS, WEEK_SECONDS, Course
from hvgui.cluster.values.ids import NodeId, SanId, VmId
from hvgui.cluster.values.names import plural
from hvgui.cluster.values.units import in_seconds
from hvgui.requests.checks.memory.shared_memory import memory_week
from hvgui.requests.core.problems import capitalized, vm_names
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.afterward_text import who_stays_offline
from hvgui.requests.verdicts.failure_text import failure_sentence, state_failure
from hvgui.requests.verdicts.margins import OF_FAILURES, FailureMargin, Margins

_SPACE_POINTS = 60
_HOW_TO_GET_A_WEEK = "Follow the cluster for a week, or enter the load in Settings."


def with_pictures(
    answers: Sequence[AfterwardAnswer], now: Margins, then: Margins, now_ns: int
) -> tuple[AfterwardAnswer, ...]:
    """Return the answers with pictures for those that the row can show: the worst of each question."""
    now_seconds = in_seconds(now_ns) % WEEK_SECONDS
    worst: dict[StandingQuestion, AfterwardAnswer] = {}
    for answer in sorted(answers, key=worst_first):
        if not answer.is_note_on_start:
            worst.setdefault(answer.question, answer)
    pictured = []
    for answer in answers:
        needs_pictures = answer.warns or worst.get(answer.question) is answer
        pictures = tuple(_pictures_of(answer, now, then, now_seconds)) if needs_pictures else ()
        pictured.append(replace(answer, pictures=pictures))
    return tuple(pictured)


def with_present_pictures(answer: AfterwardAnswer, foreseen: AfterwardAnswer, now: Margins) -> AfterwardAnswer:
    """Return an answer that was judged again. Its pictures keep what those of the forecast had without the job."""
    earlier = {picture.resource: picture for picture in foreseen.pictures}
    pictures = _pictures_of(answer, now, None, 0.0)
    return replace(answer, pictures=tuple(_with_past(one, earlier.get(one.resource)) for one in pictures))


def _with_past(picture: MarginPicture, earlier: MarginPicture | None) -> MarginPicture:
    if isinstance(picture, FailoverPicture) and isinstance(earlier, FailoverPicture):
        outcomes = {row.subject: row.without_job for row in earlier.rows}
        return FailoverPicture(tuple(replace(row, without_job=outcomes.get(row.subject)) for row in picture.rows))
    if isinstance(picture, WeekPicture) and isinstance(earlier, WeekPicture) and picture.subject == earlier.subject:
        return replace(picture, without_job=earlier.without_job, now_seconds=earlier.now_seconds)
    if isinstance(picture, SpacePicture) and isinstance(earlier, SpacePicture):
        return replace(picture, without_job=earlier.without_job)
    return picture


def _pictures_of(
    answer: AfterwardAnswer, now: Margins, then: Margins | None, now_seconds: float
) -> Iterator[MarginPicture]:
    if answer.question.topic is RowTopic.FAILOVER:
        yield _failover_picture(now, then)
    elif answer.place is not None:
        yield _space_picture(StoragePlace(*answer.place), now, then)
    elif answer.san is not None:
        yield _at(_storage_picture(answer.san, now, then), now_seconds)
    elif answer.node is not None:
        memory = _at(_memory_picture(answer.node, now, then), now_seconds)
        processors = _at(_processor_picture(answer.node, now, then), now_seconds)
        yield from (memory, processors) if answer.question is StandingQuestion.MEMORY else (processors, memory)


# Failures


def _failover_picture(now: Margins, then: Margins | None) -> FailoverPicture:
    rows = []
    for question in OF_FAILURES:
        earlier = {} if then is None else then.failures(question)
        for subject, margin in now.failures(question).items():
            with_job = _outcome_of(margin, now)
            without_job = None
            if then is not None and subject in earlier:
                # Most failures are harmless on both sides, and placing all their VMs again would slow every forecast.
                is_same = with_job.rating is Rating.GOOD and then.seems_harmless(earlier[subject])
                without_job = with_job if is_same else _outcome_of(earlier[subject], then)
            rows.append(FailureRow(_what_fails(now.cluster, margin), without_job, with_job))
    return FailoverPicture(tuple(rows))


def _what_fails(cluster: Cluster, margin: FailureMargin) -> str:
    failure = margin.verdict.failure
    if failure.place:
        return f"{capitalized(failure.place_kind)} {failure.place}"
    return cluster.nodes[failure.nodes[0]].name


def _outcome_of(margin: FailureMargin, margins: Margins) -> FailureOutcome:
    cluster = margins.cluster
    verdict = margins.with_price(margin)
    text = state_failure(cluster, verdict).answer
    leaves_vms_down = 1 <= margin.figure < EVERYTHING_STOPS
    if leaves_vms_down and verdict.reasons[0].code is not ReasonCode.NO_NETWORK:
        text = who_stays_offline(cluster, margin)
        if len(margin.vms) != margin.figure:
            text = capitalized(text)
    sentence = failure_sentence(cluster, verdict)
    if leaves_vms_down and margin.overload is not None:
        text += ", and the rest is overloaded"
        sentence += f" Besides, {reason_clause(cluster, margin.overload)}."
    elif leaves_vms_down and margin.stopping is not None:
        count = len(margin.stopping.vms)
        text += f", and {count:,} more {plural(count, 'is', 'are')} interrupted"
        sentence += f" Besides, {reason_clause(cluster, margin.stopping)}."
    elif leaves_vms_down and margin.overloaded_node is not None:
        text += ", and a node is overloaded"
        sentence += f" Besides, {reason_clause(cluster, margin.overloaded_node)}."
    # Nothing fails yet, so no row is red.
    rating = Rating.WARNING if verdict.value is VerdictValue.NO else verdict.rating
    return FailureOutcome(rating, text, sentence)


# The week


def _at(picture: WeekPicture | MissingPicture, now_seconds: float) -> WeekPicture | MissingPicture:
    return replace(picture, now_seconds=now_seconds) if isinstance(picture, WeekPicture) else picture


def _values(course: Course) -> tuple[float, ...]:
    return tuple(course.tolist())


def _memory_picture(node: NodeId, now: Margins, then: Margins | None) -> WeekPicture | MissingPicture:
    cluster = now.cluster
    name = cluster.nodes[node].name
    peak = now.memory(node)
    if peak is None:
        return MissingPicture(Resource.MEMORY, name, f"It isn't known how much memory {name} has free.")
    week = memory_week(cluster, node, is_played=peak.is_played)
    if week.without_week:
        return MissingPicture(Resource.MEMORY, name, _lack_of_week(cluster, week.without_week, "demand"))
    without_job: tuple[float, ...] = ()
    if then is not None and node in then.cluster.nodes and (earlier_peak := then.memory(node)):
        earlier = memory_week(then.cluster, node, is_played=earlier_peak.is_played)
        without_job = () if earlier.without_week else _values(earlier.needed_bytes)
    limit_bytes = cluster.nodes[node].memory_for_vms_bytes
    picture = WeekPicture(Resource.MEMORY, name, STEP_SECONDS, _values(week.needed_bytes), without_job, limit_bytes)
    return replace(picture, with_buffers=_values(week.wanted_bytes))


def _processor_picture(node: NodeId, now: Margins, then: Margins | None) -> WeekPicture | MissingPicture:
    name = now.cluster.nodes[node].name
    earlier = then.processors(node) if then is not None and node in then.cluster.nodes else None
    load = now.processors(node)
    if not load.is_capacity_known:
        return MissingPicture(Resource.PROCESSORS, name, f"The processors of {name} weren't read.")
    return _load_picture(Resource.PROCESSORS, name, load, earlier)


def _storage_picture(san: SanId, now: Margins, then: Margins | None) -> WeekPicture | MissingPicture:
    name = now.cluster.sans[san].name
    earlier = None if then is None else then.storage.get(san)
    load = now.storage[san]
    if not load.is_capacity_known:
        return MissingPicture(Resource.STORAGE_LOAD, name, f"The speed of {name} isn't known.")
    return _load_picture(Resource.STORAGE_LOAD, name, load, earlier)


def _load_picture(
    resource: Resource, name: str, load: PeakLoad, earlier: PeakLoad | None
) -> WeekPicture | MissingPicture:
    if load.without_week:
        return MissingPicture(resource, name, _lack_of_week(load.cluster, load.without_week, "load"))
    without_job = _values(earlier.shares) if earlier is not None and earlier.is_certain else ()
    picture = WeekPicture(resource, name, STEP_SECONDS, _values(load.shares), without_job, load.scale.limit)
    return replace(picture, is_assumed=load.has_divided_load)


def _lack_of_week(cluster: Cluster, vms: Sequence[VmId], what: str) -> str:
    whose = f"The {plural(len(vms), what, f'{what}s')} of {vm_names(cluster, vms)}"
    return f"{whose} {plural(len(vms), 'was', 'were')}n't measured through a week. {_HOW_TO_GET_A_WEEK}"


# The months


def _space_picture(place: StoragePlace, now: Margins, then: Margins | None) -> SpacePicture | MissingPicture:
    cluster = now.cluster
    name = place.name_in(cluster)
    size = place_size(cluster, place)
    runway = now.space(place)
    if size is None or runway is None:
        return MissingPicture(Resource.SPACE, name, f"The size or the free space of {name} wasn't read.")
    return SpacePicture(
        name,
        full_bytes=min(size.used_bytes + size.room_bytes, FULL * size.size_bytes),
        past=_past_use(cluster, place),
        with_job=_future_use(place, now),
        without_job=() if then is None or not place.exists_in(then.cluster) else _future_use(place, then),
        full_days=runway.days if runway.days < FORESEEABLE_DAYS else None,
        knows_all_growth=runway.knows_all_growth,
    )


def _past_use(cluster: Cluster, place: StoragePlace) -> tuple[Point, ...]:
    """As for the time that it lasts, the last day of a history is today."""
    if place.volume is None:
        return ()
    days = past_use_of(cluster, cluster.volumes[place.volume]).days
    return tuple((float((day - days[-1][0]).days), used_bytes) for day, used_bytes in days)


def _future_use(place: StoragePlace, margins: Margins) -> tuple[Point, ...]:
    size = place_size(margins.cluster, place)
    runway = margins.space(place)
    if size is None or runway is None:
        return ()
    if not runway.knows_all_growth and runway.days == math.inf:
        return ((0.0, size.used_bytes),)
    days = np.linspace(0.0, min(runway.days, FORESEEABLE_DAYS), _SPACE_POINTS).tolist()
    gains = growth_course(margins.cluster, place, days)
    used = [size.used_bytes + min(gain_bytes, size.room_before_critical_bytes) for gain_bytes in gains]
    if runway.days < FORESEEABLE_DAYS:
        # The other thin volumes can take the rest of a pool, so that this one ends with less.
        used[-1] = size.used_bytes + size.room_before_critical_bytes
    return tuple(zip(days, used, strict=True))
