"""`hvgui rehearse`: runs a scenario and prints the result of each request."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence
from itertools import groupby
from pathlib import Path
from typing import TypeVar

from hvgui.cli.exits import NOT_AS_WISHED, WELL, BadInputError
from hvgui.cli.options import Options
from hvgui.cli.outputs import check_output
from hvgui.cli.rehearse_platforms import platforms_for_people, platforms_for_programs, run_on_each
from hvgui.cli.terminal import progress, say, say_json, say_lines, table
from hvgui.cluster.events import Event
from hvgui.cluster.labels import result_label
from hvgui.cluster.power_saving import saved_kilowatt_hours, saved_node_seconds
from hvgui.cluster.profiles import profile_named
from hvgui.cluster.units import (
    NANOSECONDS,
    format_bytes,
    format_clock,
    format_seconds,
    in_seconds,
    nanoseconds,
)
from hvgui.lab.batch.rehearsal import Rehearsal
from hvgui.lab.batch.rehearsal import rehearse as run_rehearsal
from hvgui.lab.batch.request_outcome import DONE, RequestOutcome
from hvgui.lab.batch.whereabouts import in_words
from hvgui.lab.file.lab_drafts import lab_written_whole
from hvgui.lab.forecasts.consequences import assess_world
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.scenario import End, Scenario, read_scenario
from hvgui.lab.scenarios.scenario_table import ScenarioError
from hvgui.shipped import shipped_folder

_HEADS = ("At", "Request", "Result", "Duration", "Passes", "Blackout", "Sent", "Stalled", "Stall", "Connections lost")
_MOST_INCIDENTS = 20
_MOST_NAMES = 4
_MOST_ALIKE = 3

T = TypeVar("T")


def rehearse(options: Options) -> int:
    """Run the scenario. Returns 1 with `--strict` unless everything succeeded."""
    if options.lab is not None and options.each_platform:
        raise BadInputError("--lab can't be used with --each-platform. Select one platform with --platform.")
    if options.lab is not None:
        check_output(options.lab, overwrite=options.force)
    begun = time.perf_counter()
    try:
        if options.each_platform:
            return _compare_platforms(options, begun)
        platform = None if options.platform is None else profile_named(options.platform)
        scenario = read_scenario(_meant(options.file), platform)
    except (ScenarioError, ValueError) as error:
        raise BadInputError(str(error)) from None
    rehearsal = _run(scenario, None) if options.lab is None else _kept(scenario, options.lab)
    if options.json:
        say_json(_for_programs(rehearsal, time.perf_counter() - begun))
    else:
        say_lines(_for_people(rehearsal))
        if options.lab is not None:
            say(f"The lab was saved as {options.lab}.")
    went_well = all(outcome.result == DONE for outcome in rehearsal.requests)
    return WELL if went_well or not options.strict else NOT_AS_WISHED


def _compare_platforms(options: Options, begun: float) -> int:
    """Run the scenario on every platform and compare the results."""
    runs = run_on_each(_meant(options.file))
    if options.json:
        say_json(platforms_for_programs(runs, lambda one: _for_programs(one, time.perf_counter() - begun)))
    else:
        say_lines(platforms_for_people(runs, _asked))
    went_well = all(outcome.result == DONE for _, rehearsal in runs for outcome in rehearsal.requests)
    return WELL if went_well or not options.strict else NOT_AS_WISHED


def _meant(path: Path) -> Path:
    """Return the file itself, or else the scenario of that name that comes with hvgui."""
    shipped = {one.stem: one for one in (shipped_folder() / "scenarios").glob("*.toml")}
    return path if str(path) not in shipped or path.exists() else shipped[str(path)]


def _kept(scenario: Scenario, lab: Path) -> Rehearsal:
    try:
        with lab_written_whole(lab) as beside:
            return _run(scenario, beside)
    except LabError as error:
        raise BadInputError(str(error)) from None


def _run(scenario: Scenario, lab: Path | None) -> Rehearsal:
    total = len(scenario.requests)
    with progress(scenario.title) as shown:

        def watch(now_ns: int, ended: int) -> None:
            text = f"{format_clock(now_ns)}, {ended} of {total} requests completed"
            if scenario.end is End.TIME:
                shown.reached(in_seconds(now_ns), scenario.end_ns / NANOSECONDS, text)
            else:
                shown.reached(ended, total, text)

        return run_rehearsal(scenario, watch, lab=lab)


def _for_programs(rehearsal: Rehearsal, wall_seconds: float) -> dict[str, object]:
    return {
        "scenario": rehearsal.title,
        "seed": rehearsal.seed,
        "requests": rehearsal.requests,
        "incidents": [_incident(event) for event in rehearsal.incidents],
        "interruptions": rehearsal.interruptions,
        "ended_at_seconds": rehearsal.ended_at_seconds,
        "saved_kilowatt_hours": _saved(rehearsal)[1],
        "assessment": assess_world(rehearsal.world).for_programs(),
        "wall_seconds": wall_seconds,
    }


def _incident(event: Event) -> dict[str, object]:
    return {
        "at_seconds": in_seconds(event.time_ns),
        "level": event.level.name.lower(),
        "code": event.code,
        "message": event.message,
    }


def _for_people(rehearsal: Rehearsal) -> list[str]:
    lines = [f"{rehearsal.title} (seed {rehearsal.seed})", ""]
    if rehearsal.requests:
        lines += [*table(_HEADS, [_row(outcome) for outcome in rehearsal.requests]), ""]
    else:
        lines += ["The scenario contains no requests.", ""]
    remarks = _remarks(rehearsal.requests)
    told = {outcome.message for outcome in rehearsal.requests}
    longer = [outcome.message for outcome in rehearsal.requests if outcome.vms]
    incidents = _folded(
        event
        for event in rehearsal.incidents
        if event.message not in told and not any(message.startswith(event.message) for message in longer)
    )
    if len(incidents) > _MOST_INCIDENTS:
        more = len(incidents) - _MOST_INCIDENTS
        incidents = [*incidents[:_MOST_INCIDENTS], f"... and {more} more. Use --json for all of them."]
    for head, found in (("Notes", remarks), ("Incidents", incidents)):
        if found:
            lines += [f"{head}:", *(f"  {sentence}" for sentence in found), ""]
    lines += _interrupted(rehearsal)
    seconds, energy = _saved(rehearsal)
    if seconds:
        off = format_seconds(seconds)
        lines += [f"Power optimization has saved about {energy:.2f} kWh. Nodes were off for {off} in total.", ""]
    lines.append(f"Ended at {format_clock(nanoseconds(rehearsal.ended_at_seconds))} of the lab's clock.")
    return lines


def _folded(events: Iterable[Event]) -> list[str]:
    """Return a line for each event. If many events at the same moment say the same about different objects, only the
    first ones are included."""
    lines: list[str] = []
    for (time_ns, _), alike in groupby(events, key=lambda event: (event.time_ns, event.code)):
        messages = [event.message for event in alike]
        shown = messages if len(messages) <= _MOST_ALIKE + 1 else messages[:_MOST_ALIKE]
        lines += [f"{format_clock(time_ns)} {message}" for message in shown]
        if len(messages) > len(shown):
            lines.append(f"{format_clock(time_ns)} ... and {len(messages) - len(shown)} more like these")
    return lines


def _interrupted(rehearsal: Rehearsal) -> list[str]:
    found = rehearsal.interruptions
    if not found.count:
        return []
    who = "One virtual machine was interrupted" if found.count == 1 else f"{found.count} VMs were interrupted"
    return [f"{who}, for up to {format_seconds(found.longest_seconds)}.", ""]


def _saved(rehearsal: Rehearsal) -> tuple[float, float]:
    """Return how long nodes were off to save power, in seconds, and about how many kWh this has saved."""
    cluster, now_ns = rehearsal.world.cluster, rehearsal.world.now_ns
    nodes = tuple(cluster.nodes.values())
    seconds = saved_node_seconds(cluster.power, nodes, now_ns)
    return seconds, saved_kilowatt_hours(cluster.load_watch.power, cluster.power, nodes, now_ns)


def _row(outcome: RequestOutcome) -> tuple[str, ...]:
    return (
        format_clock(nanoseconds(outcome.at_seconds)),
        _asked(outcome),
        result_label(outcome.result) + ("" if outcome.converged is not False else ", didn't converge"),
        _shown(outcome.duration_seconds, format_seconds),
        _shown(outcome.passes, str),
        _shown(outcome.blackout_seconds, format_seconds),
        _shown(outcome.sent_bytes, format_bytes),
        _shown(outcome.streams_stalled, str),
        _shown(outcome.stall_seconds, format_seconds),
        _shown(outcome.connections_lost, str),
    )


def _asked(outcome: RequestOutcome) -> str:
    what = " ".join(part for part in (outcome.do, outcome.vm or outcome.node) if part)
    if not outcome.to:
        return what
    over = f" over {outcome.network}" if outcome.network else ""
    return f"{what}: {outcome.source} to {outcome.to}{over}"


def _shown(value: T | None, form: Callable[[T], str]) -> str:
    return "" if value is None else form(value)


def _remarks(outcomes: Sequence[RequestOutcome]) -> list[str]:
    """Return why a request failed, or where its VMs are, and its warnings. Shared remarks appear only once."""
    shared: dict[str, list[RequestOutcome]] = {}
    for outcome in outcomes:
        for sentence in outcome.warnings:
            shared.setdefault(sentence, []).append(outcome)
        if outcome.message and outcome.result != DONE:
            shared.setdefault(outcome.message, []).append(outcome)
        elif outcome.vms:
            shared.setdefault(" ".join(in_words(outcome.vms)), []).append(outcome)
    return [f"{_who(about)}: {sentence}" for sentence, about in shared.items()]


def _who(outcomes: Sequence[RequestOutcome]) -> str:
    first = outcomes[0]
    clock = format_clock(nanoseconds(first.at_seconds))
    names = list(dict.fromkeys(name for outcome in outcomes if (name := outcome.vm or outcome.node)))
    if len(outcomes) == 1 or not names:
        return f"{clock} {_asked(first)}"
    more = f" and {len(names) - _MOST_NAMES} more" if len(names) > _MOST_NAMES else ""
    return f"{clock} {first.do} {', '.join(names[:_MOST_NAMES])}{more}"
