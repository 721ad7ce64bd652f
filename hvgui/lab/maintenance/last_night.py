"""Rehearses the last patch night of a real cluster, and sets the result against what really happened.

The rehearsal is a forecast, not a fit. It gets what an administrator would have entered beforehand: the nodes, their
order, the start, and whether VMs move back. What was learned from that night is taken out of the copy first. Where
the calibration of live migrations can't be taken out, the answer says so.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from operator import sub

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_nights import NOT_COLLECTED, NightStep, PastNight, PastStep
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import RESTS_ON, Brief, Detail, Remark, sentences_of
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices, SimulatedNight, format_minutes
from hvgui.cluster.results.night_comparison import ComparedNode, NightComparison
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.measurements.patch_times import install_time, restart_time
from hvgui.cluster.rules.versions import oldest_release
from hvgui.cluster.values.calendar import format_date
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_seconds, in_seconds
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.lab.maintenance.choices import PlanError, filled_in
from hvgui.lab.maintenance.data_sources import fit_text, usual_times
from hvgui.lab.maintenance.night import typical_night, world_at_start
from hvgui.lab.what_if.trial import Pause

_NO_CLUSTER = (
    "Only a lab of a real cluster has past patch nights. Import your cluster, or open the sample Inherited cluster."
)
_CLOSE_SHARE = 0.15
"""A forecast that is off by more gets the color of a warning."""
_NOTABLE_SECONDS = 120.0
_STEP_NAMES = {
    NightStep.DRAIN: "The drains",
    NightStep.INSTALL: "Installing",
    NightStep.RESTART: "The restarts",
    NightStep.REPAIR: "Storage repair",
    NightStep.MOVE_BACK: "Moving VMs back",
}


def without_night(cluster: Cluster) -> NightComparison | None:
    """Return the answer for a cluster that has no past patch night. None: it has one."""
    if cluster.readings.nights:
        return None
    why = cluster.readings.about_nights or (NOT_COLLECTED if cluster.collected else _NO_CLUSTER)
    first, *others = sentences_of(why)
    return NightComparison(Brief(first, Rating.UNKNOWN, tuple(Remark.note(text) for text in others)))


def compare_from_state(data: bytes, on_progress: Callable[[float], None]) -> NightComparison:
    """Return `compare_last_night` for a saved state. This runs in a separate process."""
    return compare_last_night(saved_world.restore(data), partial(on_progress, 0.0))


def compare_last_night(world: World, pause: Pause = lambda: None) -> NightComparison:
    """Return the last night beside its forecast, without changing the simulation."""
    cluster = world.cluster
    if (answer := without_night(cluster)) is not None:
        return answer
    night = cluster.readings.nights[-1]
    before = _as_known_before(world, night)
    try:
        choices = _choices(before, night)
        rehearsed = typical_night(world_at_start(before, choices.start_ns or 0, pause), choices, pause)
        refusal = rehearsed.stopped
    except PlanError as error:
        rehearsed = None
        refusal = str(error)
    nodes = _compared(night, None if refusal else rehearsed)
    real_seconds, forecast_seconds = _known_sums(nodes)
    if night.is_complete:
        real_seconds = night.seconds
        forecast_seconds = 0.0 if rehearsed is None else rehearsed.seconds
    predicted_seconds = None if refusal else forecast_seconds
    details = (Detail(RESTS_ON, tuple(_basis(before.cluster, night))), Detail("Resyncs", tuple(_resyncs(night))))
    brief = Brief(
        _comparison_sentence(night, real_seconds, predicted_seconds),
        _rating(cluster, night, nodes, real_seconds, predicted_seconds),
        tuple(_remarks(cluster, night, nodes, refusal)),
        tuple(detail for detail in details if detail.lines),
    )
    given = "" if refusal else f"{_given_inputs_text(cluster, night)} {_fixed_times_text(before.cluster)}"
    return NightComparison(brief, night.began, given, nodes, real_seconds, predicted_seconds, night.is_complete)


def _remarks(cluster: Cluster, night: PastNight, nodes: Sequence[ComparedNode], refusal: str) -> Iterator[Remark]:
    """Yield the remarks on a comparison. If it's incomplete, the reasons come before its results."""
    notes = [*_waiting_remarks(night), *night.notes, *sentences_of(cluster.readings.about_nights)]
    results = [*_difference_remarks(night, nodes), *_calibration_remarks(cluster, night)]
    if refusal:
        yield Remark(Rating.WARNING, refusal, "refused", THE_CLUSTER)
    texts = (*notes, *results) if refusal or not night.is_complete else (*results, *notes)
    yield from (Remark.note(text) for text in texts if text)


def _as_known_before(world: World, night: PastNight) -> World:
    """Return a copy of the world without the night, and without what was calibrated on it."""
    fork = world.fork()
    cluster = fork.cluster
    cluster.put(replace(cluster.readings, nights=cluster.readings.nights[:-1]))
    if night.timings_before is not None:
        cluster.put(replace(cluster.profile, timings=night.timings_before))
    if cluster.pool.fit is not None and cluster.pool.fit.start >= night.start:
        cluster.put(replace(cluster.pool, fit=None))
    return fork


def _choices(world: World, night: PastNight) -> MaintenanceChoices:
    """Return the plan of the night, on the next such weekday, so that guests have the same load. Raises PlanError."""
    cluster = world.cluster
    ids = {node.name.casefold(): node.id for node in cluster.member_nodes}
    if missing := [turn.node for turn in night.turns if turn.node.casefold() not in ids]:
        raise PlanError(f"The lab's cluster doesn't have {list_names(missing, 3)}.")
    weekday = ("Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun")[night.start.weekday()]
    choices = MaintenanceChoices(
        nodes=tuple(ids[turn.node.casefold()] for turn in night.turns),
        start_ns=cluster.calendar.parse(f"{weekday} {night.start:%H:%M}", world.now_ns),
        nodes_at_once=min(night.at_once, len(night.turns)),
        moves_back=night.moved_back,
        waits_for_repair=night.repaired_first,
    )
    return filled_in(cluster, world.now_ns, choices)


def _compared(night: PastNight, rehearsed: SimulatedNight | None) -> tuple[ComparedNode, ...]:
    if rehearsed is None:
        return tuple(ComparedNode(turn.node, turn.steps, (), turn.unknown) for turn in night.turns)
    nodes = []
    for turn, node_night in zip(night.turns, rehearsed.nodes, strict=True):
        steps = tuple(
            PastStep(span.step, in_seconds(span.start_ns - rehearsed.start_ns), span.seconds)
            for span in node_night.steps
        )
        nodes.append(ComparedNode(turn.node, turn.steps, steps, turn.unknown))
    return tuple(nodes)


def _known_sums(nodes: Sequence[ComparedNode], steps: Sequence[NightStep] = tuple(NightStep)) -> tuple[float, float]:
    """Return the real time of the steps that the logs have, and the forecast of the same steps."""
    times = [node.seconds_of(step) for node in nodes for step in steps]
    known = [(real, forecast) for real, forecast in times if real is not None]
    return sum(real or 0.0 for real, _ in known), sum(forecast or 0.0 for _, forecast in known)


def _comparison_sentence(night: PastNight, real_seconds: float, predicted_seconds: float | None) -> str:
    lead = night.name if night.is_complete else f"The logs have only part of {night.name}. That part"
    prediction = (
        "can't rehearse it in this lab"
        if predicted_seconds is None
        else f"would have said {format_minutes(predicted_seconds)}"
    )
    return f"{lead} took {format_minutes(real_seconds)}; hvgui {prediction}."


def _rating(
    cluster: Cluster,
    night: PastNight,
    nodes: Sequence[ComparedNode],
    real_seconds: float,
    predicted_seconds: float | None,
) -> Rating:
    if predicted_seconds is None:
        return Rating.UNKNOWN
    if abs(predicted_seconds - real_seconds) > _CLOSE_SHARE * real_seconds:
        return Rating.WARNING
    # A total that is only right because the errors of its steps cancel out proves nothing.
    is_luck = any(abs(sub(*_known_sums(nodes, (step,)))) > _CLOSE_SHARE * real_seconds for step in NightStep)
    # Neither does one that was fitted to much of what it's compared with.
    moving_seconds, _ = _known_sums(nodes, (NightStep.DRAIN, NightStep.MOVE_BACK))
    is_fitted = _knows_its_migrations(cluster, night) and moving_seconds > _CLOSE_SHARE * real_seconds
    return Rating.GOOD if night.is_complete and not is_luck and not is_fitted else Rating.UNKNOWN


def _knows_its_migrations(cluster: Cluster, night: PastNight) -> bool:
    """Return whether the rehearsal keeps a calibration that may include the night's own migrations.

    A calibration can also scale how fast guests change their memory, and no earlier value of that is stored.
    """
    past = cluster.past_migrations
    return bool(past.calibrated_count) and (night.timings_before is None or past.write_factor != 1.0)


def _given_inputs_text(cluster: Cluster, night: PastNight) -> str:
    given = ["the nodes", "their order", f"the start at {night.start:%H:%M}"]
    if night.at_once > 1:
        given.append(f"{night.at_once} nodes at once")
    if any(turn.seconds_of(NightStep.DRAIN) for turn in night.turns):
        given.append("that VMs moved back" if night.moved_back else "that VMs didn't move back")
    listed = list_names(given, len(given))
    if _knows_its_migrations(cluster, night):
        return f"hvgui was given {listed}. Its live migrations may be calibrated on those of that night too."
    return f"hvgui was given {listed}, but not how long anything took."


def _fixed_times_text(before: Cluster) -> str:
    """Name the two times that go into the rehearsal and come out unchanged. They are often most of the night."""
    times = []
    for step, time in zip(("install", "restart"), usual_times(before), strict=True):
        source = f"as on {time.night}" if time.night else "an estimate"
        times.append(f"{format_seconds(time.seconds)} to {step} ({source})")
    return f"Two times aren't simulated: each node gets {list_names(times)}."


def _difference_remarks(night: PastNight, nodes: Sequence[ComparedNode]) -> Iterator[str]:
    """Yield one remark with the steps that differ most. Errors that cancel out would hide in the total."""
    if not all(node.forecast for node in nodes):
        return
    extra_seconds = {}
    for step in NightStep:
        real_seconds, forecast_seconds = _known_sums(nodes, (step,))
        extra_seconds[step] = real_seconds - forecast_seconds
    sentences = []
    for step in sorted(extra_seconds, key=lambda step: -abs(extra_seconds[step]))[:2]:
        seconds = abs(extra_seconds[step])
        if seconds >= _NOTABLE_SECONDS:
            direction = "longer" if extra_seconds[step] > 0 else "less"
            sentences.append(f"{_STEP_NAMES[step]} took {format_minutes(seconds)} {direction} than forecast.")
    if night.idle_seconds >= _NOTABLE_SECONDS:
        sentences.append(f"Pauses between steps, which hvgui doesn't plan, took {format_minutes(night.idle_seconds)}.")
    if sentences:
        yield " ".join(sentences)


def _waiting_remarks(night: PastNight) -> Iterator[str]:
    if night.waiting_seconds >= _NOTABLE_SECONDS:
        total = format_minutes(night.seconds)
        between = format_minutes(night.waiting_seconds)
        yield f"From the first step to the last, it took {total}, with {between} of storage repair or pauses."


def _calibration_remarks(cluster: Cluster, night: PastNight) -> Iterator[str]:
    times = zip(("install", "restart"), usual_times(cluster), strict=True)
    learned = [f"{format_seconds(time.seconds)} to {step}" for step, time in times if time.night == night.name]
    if cluster.pool.fit is not None and cluster.pool.fit.start >= night.start:
        learned.append(f"a resync factor of {cluster.pool.fit.factor:g}")
    if learned:
        yield f"Plans now use what that night measured: {list_names(learned)}."


def _basis(before: Cluster, night: PastNight) -> Iterator[str]:
    earlier = before.readings.nights
    yield f"The night began on {format_date(night.start.date())} at {night.start:%H:%M} (UTC{night.began[-6:]})."
    for step, time in (("install", install_time(oldest_release(before), earlier)), ("restart", restart_time(earlier))):
        yield f"hvgui expected every node to {step} in {format_seconds(time.seconds)}, {time.source}."
    if night.timings_before is None or _knows_its_migrations(before, night):
        yield "The speed of live migrations is that of the lab, which may be calibrated on that night too."
    elif night.migrations_before:
        yield f"The speed of live migrations was calibrated on the {night.migrations_before:,} before that night."
    else:
        yield "The speed of live migrations is that of published measurements of other clusters."
    if before.pool.exists:
        fit = before.pool.fit
        source = "estimated from the writes of the VMs" if fit is None else fit_text(before, fit)
        yield f"Storage repair was {source}."
    reading = before.calendar.reading
    read = f", from the reading of {reading}" if reading else ""
    yield f"The VMs, their nodes and their usual loads are those of the lab{read}. They may have differed that night."


def _resyncs(night: PastNight) -> Iterator[str]:
    for turn in night.turns:
        if (resync := turn.resync) is not None:
            written = f", while guests wrote {format_bytes(resync.written_bytes)}" if resync.written_bytes else ""
            yield (
                f"{turn.node} was away for {format_minutes(resync.away_seconds)}{written}. It caught up about "
                f"{format_bytes(resync.missed_bytes)} in {format_minutes(resync.seconds)}."
            )
