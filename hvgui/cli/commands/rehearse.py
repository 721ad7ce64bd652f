"""`hvgui rehearse`: runs a scenario on one or all platforms, and prints the result of each request."""

import argparse
import re
import textwrap
import time
from collections.abc import Callable, Iterable, Sequence
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cli.files import check_outputs, print_scenario_notes, warn_if_public
from hvgui.cli.json_keys import SHARED_KEYS
from hvgui.cli.terminal import (
    EXIT_CODES,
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
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.releases.profiles import Profile, profile_named
from hvgui.cluster.results.time_range import format_time_range
from hvgui.cluster.rules.knowledge.clients import counts_clients, reported_connections
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import NANOSECONDS, format_bytes, format_clock, format_seconds, in_seconds, nanoseconds
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.replacing import Replaceable, if_forced
from hvgui.lab.batch.rehearsal import Rehearsal
from hvgui.lab.batch.rehearsal import rehearse as run_rehearsal
from hvgui.lab.batch.request_outcome import DONE, REFUSED, UNFINISHED, RequestOutcome, vm_locations_text
from hvgui.lab.file.temporary_files import atomic_lab_write
from hvgui.lab.forecasts.experiments.comparisons import compared_releases
from hvgui.lab.forecasts.trial.consequences import assess_world
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.scenario import End, Scenario, read_scenario
from hvgui.lab.scenarios.toml_tables import ScenarioError
from hvgui.requests.findings.unknowns import not_checked_line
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
_MAX_SIMILAR = 3


Run = tuple[Profile, Rehearsal]
_PLATFORM_HEADINGS = ("Platform", "VMs interrupted", "Longest interruption", "Not running at the end")
_MAX_REQUESTS = 20
_MAX_DIFFERENCES = 30
_RELEASE = re.compile(r"Windows Server 20\d\d( R2)?( SP1)?")


class _ReleaseDifference(NamedTuple):
    """A failed request or an incident, with the releases on which it has happened."""

    at_seconds: float
    sentence: str
    releases: list[str]


def add_rehearse_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui rehearse`."""
    parser.description = "Runs the requests of a scenario in a simulated cluster and reports the result of each."
    parser.epilog = (
        textwrap.dedent(
            """\
            JSON keys:
              scenario, platform, seed, ended_at_seconds, saved_kilowatt_hours (an estimate), wall_seconds, assessment,
                platforms (with --each-platform, the only key: a list of such results)
              requests[]: do, vm, from, to, node (or the other object of the request), result (succeeded, failed,
                cancelled, refused or unfinished), message, warnings, not_checked, at_seconds, ended_at_seconds,
                duration_seconds (without the time in a queue), range_seconds (the fast and the slow end, if a real
                cluster's speed is a guess), network, passes, blackout_seconds, sent_bytes, converged, streams_stalled,
                stall_seconds, connections_lost
              requests[].vms[] (where VMs are afterward): vm, node, state, reason (why it couldn't be moved)
              incidents[]: at_seconds, level, code, message
              interruptions: count (VMs that didn't run for more than a second), longest_seconds, still_down (names)
            A value is null if it doesn't apply or isn't known. The same scenario and seed give the same output, except
            for wall_seconds.

            """
        )
        + _shipped_scenarios()
        + SHARED_KEYS
        + EXIT_CODES
    )
    parser.add_argument(
        "file", type=Path, metavar="SCENARIO.toml", help="the scenario file, or the name of an included scenario"
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--strict", action="store_true", help="also exit with 1 if a request is canceled or unfinished")
    which = parser.add_mutually_exclusive_group()
    which.add_argument(
        "--platform", metavar="RELEASE", help="override the scenario's platform, such as '2012 R2' or '2019'"
    )
    which.add_argument(
        "--each-platform", action="store_true", help="run the scenario on every platform, and compare the results"
    )
    parser.add_argument(
        "--lab", type=Path, metavar="OUT.hvlab", help="save the simulation as a lab that can be opened in the window"
    )
    parser.add_argument("--force", action="store_true", help="replace OUT.hvlab if it exists")
    parser.set_defaults(run=run_rehearse)


def _shipped_scenarios() -> str:
    """Return the names of the scenarios that come with hvgui, for the help."""
    folder = shipped_folder() / "scenarios"
    names = "".join(f"  {path.stem}\n" for path in sorted(folder.glob("*.toml")))
    if names:
        return f"scenarios included with hvgui, in {folder}:\n{names}\n"
    return ""


def run_rehearse(options: argparse.Namespace) -> int:
    """Run the scenario. Returns 1 if a request failed or was refused, and with `--strict` unless all succeeded."""
    if options.lab is not None and options.each_platform:
        raise BadInputError("--lab can't be used with --each-platform. Select one platform with --platform.")
    if options.lab is not None:
        check_outputs([options.lab], (options.file,), overwrite=options.force)
    started = time.perf_counter()
    try:
        if options.each_platform:
            return _compare_platforms(options, started)
        platform = None if options.platform is None else profile_named(options.platform)
        scenario = read_scenario(_scenario_path(options.file), platform)
    except (ScenarioError, ValueError) as error:
        raise BadInputError(str(error)) from None
    print_scenario_notes(scenario)
    if options.lab is None:
        rehearsal = _run(scenario, None)
    else:
        rehearsal = _run_and_save(scenario, options.lab, if_forced(options.force))
        warn_if_public(options.lab, privacy_of_cluster(rehearsal.world.cluster))
    if options.json:
        print_json(_json_value(rehearsal, time.perf_counter() - started))
    else:
        print_lines(_text_lines(rehearsal))
        if options.lab is not None:
            print_line(f"The lab was saved as {options.lab}.")
    return _exit_code(rehearsal.requests, is_strict=options.strict)


def _exit_code(outcomes: Iterable[RequestOutcome], *, is_strict: bool) -> int:
    # A scenario may cancel a request, or end before it, on purpose.
    tolerated = (DONE,) if is_strict else (DONE, UNFINISHED, TaskState.CANCELLED.value)
    return SUCCESS if all(outcome.result in tolerated for outcome in outcomes) else FAILURE


def _compare_platforms(options: argparse.Namespace, started: float) -> int:
    """Run the scenario on every platform and compare the results."""
    runs = run_on_each_platform(_scenario_path(options.file))
    if options.json:
        print_json(platforms_json(runs, lambda rehearsal: _json_value(rehearsal, time.perf_counter() - started)))
    else:
        print_lines(platforms_lines(runs, _request_title))
    outcomes = (outcome for _, rehearsal in runs for outcome in rehearsal.requests)
    return _exit_code(outcomes, is_strict=options.strict)


def _scenario_path(path: Path) -> Path:
    """Return the file itself, or else the scenario of that name that comes with hvgui."""
    shipped = {file.stem: file for file in (shipped_folder() / "scenarios").glob("*.toml")}
    if str(path) not in shipped or path.exists():
        return path
    return shipped[str(path)]


def _run_and_save(scenario: Scenario, lab: Path, replaceable: Replaceable) -> Rehearsal:
    try:
        with atomic_lab_write(lab, replaceable) as temporary:
            return _run(scenario, temporary)
    except LabError as error:
        raise BadInputError(str(error)) from None


def _run(scenario: Scenario, lab: Path | None) -> Rehearsal:
    total = len(scenario.requests)
    with progress(scenario.title) as bar:

        def watch(now_ns: int, ended: int) -> None:
            text = f"{format_clock(now_ns)}, {ended} of {total} requests completed"
            if scenario.end is End.TIME:
                bar.reached(in_seconds(now_ns), scenario.end_ns / NANOSECONDS, text)
            else:
                bar.reached(ended, total, text)

        return run_rehearsal(scenario, watch, lab=lab)


def _json_value(rehearsal: Rehearsal, wall_seconds: float) -> dict[str, object]:
    is_counted = counts_clients(rehearsal.world.cluster)
    requests = [
        replace(outcome, connections_lost=reported_connections(outcome.connections_lost, is_counted=is_counted))
        for outcome in rehearsal.requests
    ]
    return {
        "scenario": rehearsal.title,
        "platform": rehearsal.world.cluster.profile.name,
        "seed": rehearsal.seed,
        "requests": requests,
        "incidents": [_incident(event) for event in rehearsal.incidents],
        "interruptions": rehearsal.interruptions,
        "ended_at_seconds": rehearsal.ended_at_seconds,
        "saved_kilowatt_hours": _power_savings(rehearsal)[1],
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


def _text_lines(rehearsal: Rehearsal) -> list[str]:
    lines = [
        f"{rehearsal.title} (seed {rehearsal.seed})",
        f"Simulated on {rehearsal.world.cluster.profile.product}.",
        "",
    ]
    if rehearsal.requests:
        is_counted = counts_clients(rehearsal.world.cluster)
        rows = [_row(outcome, is_counted=is_counted) for outcome in rehearsal.requests]
        lines += [*format_table(_REQUEST_HEADINGS, rows), ""]
    else:
        lines += ["The scenario contains no requests.", ""]
    remarks = _remarks(rehearsal.requests)
    # An incident isn't listed if the message of a request already says the same.
    reported = {outcome.message for outcome in rehearsal.requests}
    messages_with_vms = [outcome.message for outcome in rehearsal.requests if outcome.vms]
    incidents = _collapse_similar(
        event
        for event in rehearsal.incidents
        if event.message not in reported and not any(message.startswith(event.message) for message in messages_with_vms)
    )
    if len(incidents) > _MAX_INCIDENTS:
        more = len(incidents) - _MAX_INCIDENTS
        incidents = [*incidents[:_MAX_INCIDENTS], f"... and {more} more. Use --json for all of them."]
    for heading, sentences in (("Notes", remarks), ("Incidents", incidents)):
        if sentences:
            lines += [f"{heading}:", *(f"  {sentence}" for sentence in sentences), ""]
    lines += _interruption_lines(rehearsal)
    seconds, energy = _power_savings(rehearsal)
    if seconds:
        off = format_seconds(seconds)
        lines += [f"Power optimization has saved about {energy:.2f} kWh. Nodes were off for {off} in total.", ""]
    lines.append(f"Ended at {format_clock(nanoseconds(rehearsal.ended_at_seconds))} on the lab's clock.")
    return lines


def _collapse_similar(events: Iterable[Event]) -> list[str]:
    """Return a line for each event.

    If many events at the same moment say the same about different objects, only the first ones are included.
    """
    lines: list[str] = []
    for (time_ns, _), similar in groupby(events, key=lambda event: (event.time_ns, event.code)):
        messages = [event.message for event in similar]
        listed = messages if len(messages) <= _MAX_SIMILAR + 1 else messages[:_MAX_SIMILAR]
        lines += [f"{format_clock(time_ns)} {message}" for message in listed]
        if len(messages) > len(listed):
            lines.append(f"{format_clock(time_ns)} ... and {len(messages) - len(listed)} more like these")
    return lines


def _interruption_lines(rehearsal: Rehearsal) -> list[str]:
    interruptions = rehearsal.interruptions
    if not interruptions.count:
        return []
    subject = (
        "One virtual machine was interrupted"
        if interruptions.count == 1
        else f"{interruptions.count} VMs were interrupted"
    )
    return [f"{subject}, for up to {format_seconds(interruptions.longest_seconds)}.", ""]


def _power_savings(rehearsal: Rehearsal) -> tuple[float, float]:
    """Return how long nodes were off to save power, in seconds, and about how many kWh this has saved."""
    cluster = rehearsal.world.cluster
    now_ns = rehearsal.world.now_ns
    nodes = tuple(cluster.nodes.values())
    seconds = saved_node_seconds(cluster.power, nodes, now_ns)
    return seconds, saved_kilowatt_hours(cluster.load_watch.power, cluster.power, nodes, now_ns)


def _duration_cell(outcome: RequestOutcome) -> str:
    if outcome.range_seconds is not None:
        return format_time_range(*outcome.range_seconds)
    return _format_optional(outcome.duration_seconds, format_seconds)


def _lost_cell(outcome: RequestOutcome, *, is_counted: bool) -> str:
    if outcome.connections_lost and not is_counted:
        return "all"
    return _format_optional(outcome.connections_lost, str)


def _row(outcome: RequestOutcome, *, is_counted: bool) -> tuple[str, ...]:
    result = result_label(outcome.result)
    if outcome.converged is False:
        result += ", didn't converge"
    return (
        format_clock(nanoseconds(outcome.at_seconds)),
        _request_title(outcome),
        result,
        _duration_cell(outcome),
        _format_optional(outcome.passes, str),
        _format_optional(outcome.blackout_seconds, format_seconds),
        _format_optional(outcome.sent_bytes, format_bytes),
        _format_optional(outcome.streams_stalled, str),
        _format_optional(outcome.stall_seconds, format_seconds),
        _lost_cell(outcome, is_counted=is_counted),
    )


def _request_title(outcome: RequestOutcome) -> str:
    title = " ".join(part for part in (outcome.do, outcome.vm or outcome.node) if part)
    if not outcome.to:
        return title
    over = f" over {outcome.network}" if outcome.network else ""
    return f"{title}: {outcome.source} to {outcome.to}{over}"


def _format_optional[T](value: T | None, form: Callable[[T], str]) -> str:
    return "" if value is None else form(value)


def _remarks(outcomes: Sequence[RequestOutcome]) -> list[str]:
    """Return why a request failed, or where its VMs are, and its warnings. Shared remarks appear only once."""
    outcomes_by_sentence: dict[str, list[RequestOutcome]] = {}
    for outcome in outcomes:
        for sentence in outcome.warnings:
            outcomes_by_sentence.setdefault(sentence, []).append(outcome)
        if outcome.not_checked:
            outcomes_by_sentence.setdefault(not_checked_line(outcome.not_checked), []).append(outcome)
        if outcome.message and outcome.result != DONE:
            outcomes_by_sentence.setdefault(outcome.message, []).append(outcome)
        elif outcome.vms:
            outcomes_by_sentence.setdefault(" ".join(vm_locations_text(outcome.vms)), []).append(outcome)
    return [f"{_remark_subject(concerned)}: {sentence}" for sentence, concerned in outcomes_by_sentence.items()]


def _remark_subject(outcomes: Sequence[RequestOutcome]) -> str:
    first = outcomes[0]
    clock = format_clock(nanoseconds(first.at_seconds))
    names = list(dict.fromkeys(name for outcome in outcomes if (name := outcome.vm or outcome.node)))
    if len(outcomes) == 1 or not names:
        return f"{clock} {_request_title(first)}"
    return f"{clock} {first.do} {list_names(names, 4, commas_only=True)}"


def run_on_each_platform(path: Path) -> list[Run]:
    """Return the rehearsal of the scenario on each platform.

    Raises ScenarioError if one doesn't support its cluster.
    """
    releases = compared_releases(read_scenario(path, compared_releases()[-1]).record)
    scenarios = [(profile, read_scenario(path, profile)) for profile in releases]
    print_scenario_notes(scenarios[0][1])
    runs: list[Run] = []
    with progress(scenarios[0][1].title) as bar:
        for profile, scenario in scenarios:
            bar.reached(len(runs), len(scenarios), profile.title)
            runs.append((profile, run_rehearsal(scenario)))
    return runs


def platforms_json(runs: list[Run], of_one: Callable[[Rehearsal], dict[str, object]]) -> dict[str, object]:
    """Return what `--json` prints. `of_one` returns the keys of a single rehearsal."""
    return {"platforms": [of_one(rehearsal) for _, rehearsal in runs]}


def platforms_lines(runs: list[Run], title_of: Callable[[RequestOutcome], str]) -> list[str]:
    """Return the lines of both tables (the effects on VMs, and the result of each request) and of the differences."""
    first = runs[0][1]
    lines = [
        f"{first.title} (seed {first.seed})",
        "",
        *format_table(_PLATFORM_HEADINGS, [_platform_row(*run) for run in runs]),
    ]
    if not first.requests:
        return lines + _differences(runs, title_of)
    headings = ("Request", *(profile.title for profile, _ in runs))
    rows = [
        (
            title_of(_representative_outcome(runs, number)),
            *(_result_cell(rehearsal.requests[number]) for _, rehearsal in runs),
        )
        for number in range(len(first.requests[:_MAX_REQUESTS]))
    ]
    lines += ["", *format_table(headings, rows)]
    if len(first.requests) > _MAX_REQUESTS:
        lines.append(f"... and {len(first.requests) - _MAX_REQUESTS} more. Use --json for all of them.")
    return lines + _differences(runs, title_of)


def _representative_outcome(runs: list[Run], number: int) -> RequestOutcome:
    """Return the outcome to take a request's title from: that of the newest release that accepted the request."""
    outcomes = [rehearsal.requests[number] for _, rehearsal in reversed(runs)]
    return next((outcome for outcome in outcomes if outcome.result != REFUSED), outcomes[0])


def _differences(runs: list[Run], title_of: Callable[[RequestOutcome], str]) -> list[str]:
    """Return why requests failed, and the incidents that only some releases have, grouped by those releases."""
    groups: dict[tuple[str, ...], list[_ReleaseDifference]] = {}
    for difference in _find_differences(runs, title_of):
        groups.setdefault(tuple(difference.releases), []).append(difference)
    lines: list[str] = []
    for releases, differences in groups.items():
        heading = f"Only on {', '.join(releases)}:" if len(releases) < len(runs) else "On all releases:"
        lines += ["", heading]
        differences.sort(key=lambda difference: difference.at_seconds)
        for at_seconds, sentence, _ in differences[:_MAX_DIFFERENCES]:
            lines.append(f"  {format_clock(nanoseconds(at_seconds))} {sentence}")
        if len(differences) > _MAX_DIFFERENCES:
            lines.append(f"  ... and {len(differences) - _MAX_DIFFERENCES} more. Use --json for all of them.")
    return lines


def _find_differences(runs: list[Run], title_of: Callable[[RequestOutcome], str]) -> list[_ReleaseDifference]:
    """Return the failed requests, and the first incident of each kind unless all releases have it."""
    # A request is known by its number, and an incident by its code.
    differences: dict[tuple[int | str, str], _ReleaseDifference] = {}

    def add(subject: int | str, message: str, at_seconds: float, sentence: str, release: str) -> None:
        # Many messages name the release, and are the same otherwise.
        key = (subject, _RELEASE.sub("", message))
        differences.setdefault(key, _ReleaseDifference(at_seconds, sentence, [])).releases.append(release)

    for profile, rehearsal in runs:
        for number, outcome in enumerate(rehearsal.requests):
            if outcome.message and outcome.result != DONE:
                sentence = f"{title_of(_representative_outcome(runs, number))}: {outcome.message}"
                add(number, outcome.message, outcome.at_seconds, sentence, profile.title)
        reported = {outcome.message for outcome in rehearsal.requests}
        first_by_code = {event.code: event for event in reversed(rehearsal.incidents) if event.message not in reported}
        for code, event in first_by_code.items():
            add(code, event.message, in_seconds(event.time_ns), event.message, profile.title)
    return [
        difference
        for (subject, _), difference in differences.items()
        if isinstance(subject, int) or len(difference.releases) < len(runs)
    ]


def _platform_row(profile: Profile, rehearsal: Rehearsal) -> tuple[str, ...]:
    interruptions = rehearsal.interruptions
    longest = format_seconds(interruptions.longest_seconds) if interruptions.count else ""
    count = str(interruptions.count)
    if rehearsal.without_network_count:
        count += f" stopped, {rehearsal.without_network_count} had no network"
    return (
        profile.product,
        count,
        longest,
        list_names(interruptions.still_down, commas_only=True),
    )


def _result_cell(outcome: RequestOutcome) -> str:
    if outcome.result != DONE or outcome.duration_seconds is None:
        return result_label(outcome.result)
    return format_seconds(outcome.duration_seconds)
