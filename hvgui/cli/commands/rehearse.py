"""`hvgui rehearse`: runs a scenario on one or all platforms, and prints the result of each request."""

from __future__ import annotations

import re
import time
from collections.abc import Callable, Iterable, Sequence
from itertools import groupby
from pathlib import Path
from typing import TypeVar

from hvgui.cli.arguments import Options
from hvgui.cli.files import check_output
from hvgui.cli.terminal import (
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    print_json,
    print_line,
    print_lines,
    progress,
)
from hvgui.cluster.labels import result_label
from hvgui.cluster.records.balancing import saved_kilowatt_hours, saved_node_seconds
from hvgui.cluster.records.events import Event
from hvgui.cluster.releases.profiles import Profile, profile_named
from hvgui.cluster.values.units import NANOSECONDS, format_bytes, format_clock, format_seconds, in_seconds, nanoseconds
from hvgui.lab.batch.rehearsal import Rehearsal
from hvgui.lab.batch.rehearsal import rehearse as run_rehearsal
from hvgui.lab.batch.request_outcome import DONE, REFUSED, RequestOutcome, vm_locations_text
from hvgui.lab.file.drafts import atomic_lab_write
from hvgui.lab.forecasts.comparisons import compared_releases
from hvgui.lab.forecasts.consequences import assess_world
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.scenario import End, Scenario, read_scenario
from hvgui.lab.scenarios.toml_tables import ScenarioError
from hvgui.shipped import shipped_folder

_REQUEST_HEADINGS = (
    "At",
    "Request",
    "Result",
    "Duration",
    "Passes",
    "Blackout",
    "Sent",
    "Stalled",
    "Stall",
    "Connections lost",
)
_MAX_INCIDENTS = 20
_MAX_NAMES = 4
_MAX_ALIKE = 3

T = TypeVar("T")

Run = tuple[Profile, Rehearsal]
_PLATFORM_HEADINGS = ("Platform", "VMs interrupted", "Longest interruption", "Not running at the end")
_MAX_REQUESTS = 20
_MAX_NAMES_PER_PLATFORM = 3
_MAX_DIFFERENCES = 30
_RELEASE = re.compile(r"Windows Server 20\d\d( R2)?( SP1)?")


def run_rehearse(options: Options) -> int:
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
        print_json(_for_programs(rehearsal, time.perf_counter() - begun))
    else:
        print_lines(_for_people(rehearsal))
        if options.lab is not None:
            print_line(f"The lab was saved as {options.lab}.")
    went_well = all(outcome.result == DONE for outcome in rehearsal.requests)
    return SUCCESS if went_well or not options.strict else FAILURE


def _compare_platforms(options: Options, begun: float) -> int:
    """Run the scenario on every platform and compare the results."""
    runs = run_on_each(_meant(options.file))
    if options.json:
        print_json(platforms_json(runs, lambda one: _for_programs(one, time.perf_counter() - begun)))
    else:
        print_lines(platforms_lines(runs, _asked))
    went_well = all(outcome.result == DONE for _, rehearsal in runs for outcome in rehearsal.requests)
    return SUCCESS if went_well or not options.strict else FAILURE


def _meant(path: Path) -> Path:
    """Return the file itself, or else the scenario of that name that comes with hvgui."""
    shipped = {one.stem: one for one in (shipped_folder() / "scenarios").glob("*.toml")}
    return path if str(path) not in shipped or path.exists() else shipped[str(path)]


def _kept(scenario: Scenario, lab: Path) -> Rehearsal:
    try:
        with atomic_lab_write(lab) as beside:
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
        lines += [*format_table(_REQUEST_HEADINGS, [_row(outcome) for outcome in rehearsal.requests]), ""]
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
    if len(incidents) > _MAX_INCIDENTS:
        more = len(incidents) - _MAX_INCIDENTS
        incidents = [*incidents[:_MAX_INCIDENTS], f"... and {more} more. Use --json for all of them."]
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
        shown = messages if len(messages) <= _MAX_ALIKE + 1 else messages[:_MAX_ALIKE]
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
            shared.setdefault(" ".join(vm_locations_text(outcome.vms)), []).append(outcome)
    return [f"{_who(about)}: {sentence}" for sentence, about in shared.items()]


def _who(outcomes: Sequence[RequestOutcome]) -> str:
    first = outcomes[0]
    clock = format_clock(nanoseconds(first.at_seconds))
    names = list(dict.fromkeys(name for outcome in outcomes if (name := outcome.vm or outcome.node)))
    if len(outcomes) == 1 or not names:
        return f"{clock} {_asked(first)}"
    more = f" and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else ""
    return f"{clock} {first.do} {', '.join(names[:_MAX_NAMES])}{more}"


def run_on_each(path: Path) -> list[Run]:
    """Return the rehearsal of the scenario on each platform.

    Raises ScenarioError if one doesn't support its cluster.
    """
    releases = compared_releases()
    scenarios = [(profile, read_scenario(path, profile)) for profile in releases]
    found: list[Run] = []
    with progress(scenarios[0][1].title) as shown:
        for profile, scenario in scenarios:
            shown.reached(len(found), len(scenarios), profile.title)
            found.append((profile, run_rehearsal(scenario)))
    return found


def platforms_json(runs: list[Run], of_one: Callable[[Rehearsal], dict[str, object]]) -> dict[str, object]:
    """Return what `--json` prints. `of_one` returns the keys of a single rehearsal."""
    return {"platforms": [{"platform": profile.name, **of_one(rehearsal)} for profile, rehearsal in runs]}


def platforms_lines(runs: list[Run], title_of: Callable[[RequestOutcome], str]) -> list[str]:
    """Return the lines of both tables (the effects on VMs, and the result of each request) and of the differences."""
    first = runs[0][1]
    lines = [
        f"{first.title} (seed {first.seed})",
        "",
        *format_table(_PLATFORM_HEADINGS, [_platform_row(*one) for one in runs]),
    ]
    if not first.requests:
        return lines + _differences(runs, title_of)
    heads = ("Request", *(profile.title for profile, _ in runs))
    rows = [
        (title_of(_typical(runs, number)), *(_ended(rehearsal.requests[number]) for _, rehearsal in runs))
        for number in range(len(first.requests[:_MAX_REQUESTS]))
    ]
    lines += ["", *format_table(heads, rows)]
    if len(first.requests) > _MAX_REQUESTS:
        lines.append(f"... and {len(first.requests) - _MAX_REQUESTS} more. Use --json for all of them.")
    return lines + _differences(runs, title_of)


def _typical(runs: list[Run], number: int) -> RequestOutcome:
    """Return the outcome that names a request's objects: that of the newest release that accepted it."""
    outcomes = [rehearsal.requests[number] for _, rehearsal in reversed(runs)]
    return next((one for one in outcomes if one.result != REFUSED), outcomes[0])


def _differences(runs: list[Run], title_of: Callable[[RequestOutcome], str]) -> list[str]:
    """Return why requests failed, and the incidents that only some releases have, grouped by those releases.

    Only the first incident of each kind is listed.
    """
    found: dict[tuple[int | str, str], tuple[float, str, list[str]]] = {}
    for profile, rehearsal in runs:
        for number, asked in enumerate(rehearsal.requests):
            if asked.message and asked.result != DONE:
                # Many reasons name the release, and are the same otherwise.
                reason = _RELEASE.sub("", asked.message)
                sentence = f"{title_of(_typical(runs, number))}: {asked.message}"
                found.setdefault((number, reason), (asked.at_seconds, sentence, []))[2].append(profile.title)
        told = {asked.message for asked in rehearsal.requests}
        for code, event in {one.code: one for one in reversed(rehearsal.incidents) if one.message not in told}.items():
            found.setdefault((code, _RELEASE.sub("", event.message)), (in_seconds(event.time_ns), event.message, []))[
                2
            ].append(profile.title)
    groups: dict[tuple[str, ...], list[tuple[float, str]]] = {}
    for key, (at_seconds, sentence, releases) in found.items():
        if isinstance(key[0], int) or len(releases) < len(runs):
            groups.setdefault(tuple(releases), []).append((at_seconds, sentence))
    lines: list[str] = []
    for names, told_there in groups.items():
        lines += ["", f"Only on {', '.join(names)}:" if len(names) < len(runs) else "On all releases:"]
        told_there.sort(key=lambda one: one[0])
        lines += [f"  {format_clock(nanoseconds(at))} {sentence}" for at, sentence in told_there[:_MAX_DIFFERENCES]]
        if len(told_there) > _MAX_DIFFERENCES:
            lines.append(f"  ... and {len(told_there) - _MAX_DIFFERENCES} more. Use --json for all of them.")
    return lines


def _platform_row(profile: Profile, rehearsal: Rehearsal) -> tuple[str, ...]:
    found = rehearsal.interruptions
    names = ", ".join(found.still_down[:_MAX_NAMES_PER_PLATFORM])
    more = len(found.still_down) - _MAX_NAMES_PER_PLATFORM
    longest = format_seconds(found.longest_seconds) if found.count else ""
    return (
        f"Windows Server {profile.title}",
        str(found.count),
        longest,
        f"{names} and {more} more" if more > 0 else names,
    )


def _ended(outcome: RequestOutcome) -> str:
    if outcome.result != DONE or outcome.duration_seconds is None:
        return result_label(outcome.result)
    return format_seconds(outcome.duration_seconds)
