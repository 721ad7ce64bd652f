"""`hvgui rehearse --each-platform`: one scenario on every release of Windows Server, side by side."""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

from hvgui.cli.terminal import progress, table
from hvgui.cluster.labels import result_label
from hvgui.cluster.profiles import Profile
from hvgui.cluster.units import format_clock, format_seconds, in_seconds, nanoseconds
from hvgui.lab.batch.rehearsal import Rehearsal, rehearse
from hvgui.lab.batch.request_outcome import DONE, REFUSED, RequestOutcome
from hvgui.lab.forecasts.release_comparison import compared_releases
from hvgui.lab.scenarios.scenario import read_scenario

Run = tuple[Profile, Rehearsal]
_HEADS = ("Platform", "VMs interrupted", "Longest interruption", "Not running at the end")
_MOST_REQUESTS = 20
_MOST_NAMES = 3
_MOST_DIFFERENCES = 30
_RELEASE = re.compile(r"Windows Server 20\d\d( R2)?( SP1)?")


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
            found.append((profile, rehearse(scenario)))
    return found


def platforms_for_programs(runs: list[Run], of_one: Callable[[Rehearsal], dict[str, object]]) -> dict[str, object]:
    """Return what `--json` prints. `of_one` returns the keys of a single rehearsal."""
    return {"platforms": [{"platform": profile.name, **of_one(rehearsal)} for profile, rehearsal in runs]}


def platforms_for_people(runs: list[Run], title_of: Callable[[RequestOutcome], str]) -> list[str]:
    """Return the lines of both tables (the effects on VMs, and the result of each request) and of the differences."""
    first = runs[0][1]
    lines = [f"{first.title} (seed {first.seed})", "", *table(_HEADS, [_row(*one) for one in runs])]
    if not first.requests:
        return lines + _differences(runs, title_of)
    heads = ("Request", *(profile.title for profile, _ in runs))
    rows = [
        (title_of(_typical(runs, number)), *(_ended(rehearsal.requests[number]) for _, rehearsal in runs))
        for number in range(len(first.requests[:_MOST_REQUESTS]))
    ]
    lines += ["", *table(heads, rows)]
    if len(first.requests) > _MOST_REQUESTS:
        lines.append(f"... and {len(first.requests) - _MOST_REQUESTS} more. Use --json for all of them.")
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
        lines += [f"  {format_clock(nanoseconds(at))} {sentence}" for at, sentence in told_there[:_MOST_DIFFERENCES]]
        if len(told_there) > _MOST_DIFFERENCES:
            lines.append(f"  ... and {len(told_there) - _MOST_DIFFERENCES} more. Use --json for all of them.")
    return lines


def _row(profile: Profile, rehearsal: Rehearsal) -> tuple[str, ...]:
    found = rehearsal.interruptions
    names = ", ".join(found.still_down[:_MOST_NAMES])
    more = len(found.still_down) - _MOST_NAMES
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
