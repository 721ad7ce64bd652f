"""`hvgui maintenance`: plans a night of updates or a rolling upgrade on copies of a cluster."""

import argparse
import math
import shlex
import subprocess
import sys
import textwrap
from collections.abc import Iterator
from concurrent.futures import BrokenExecutor
from functools import partial
from pathlib import Path
from typing import Any, cast

import msgspec

from hvgui.cli.caveat import caveat_lines, stand_in_lines
from hvgui.cli.commands.runbook import night_lines
from hvgui.cli.commands.what_if import add_worker_arguments
from hvgui.cli.files import check_outputs, write_outputs
from hvgui.cli.loading import load_lab
from hvgui.cli.terminal import (
    EXIT_CODES,
    FAILURE,
    SUCCESS,
    BadInputError,
    format_table,
    is_watched,
    print_error,
    print_json,
    print_lines,
    print_meanwhile,
    progress,
)
from hvgui.cluster.records.past_nights import NightStep
from hvgui.cluster.results.maintenance_plan import RUNS, MaintenanceForecast, SimulatedNight, Stage, format_minutes
from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.rules.measurements.patch_times import USUAL_RESTART_SECONDS
from hvgui.cluster.values.calendar import Calendar
from hvgui.cluster.values.units import in_seconds, one_line
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.reports.runbook_report import runbook_files
from hvgui.lab.maintenance.choices import USUAL_START
from hvgui.lab.maintenance.first_estimate import estimate_text, is_worth_estimating
from hvgui.lab.messages.errors import LabError
from hvgui.requests.nodes.maintenance import INSTALLATION_SECONDS
from hvgui.simulation.maintenance import NAMED_VALUES, LabMaintenancePlan, LabWayOut, MaintenanceOptions, word_of

_EPILOG = """\
examples:
  hvgui maintenance LAB --start "Sat 22:00" --end 03:00 --protect-tag production --html plan.html
  hvgui maintenance LAB --transcript runbook-2026-12-24-2200.txt --runbook night.ps1
  hvgui maintenance LAB --last-night

JSON keys:
  answer (yes, no, or unknown if it rests on assumptions), rating (good, warning, bad or unknown), verdict,
    duration_seconds (null if maintenance doesn't complete), stopped (why it doesn't), speed_range_seconds (the fast
    and the slow end, if a real cluster's speed is a guess), fits_window (with every seed), can_work (false if a
    finding is bad), cluster, title, start, end, start_date, window_seconds, install_seconds, restart_seconds, options
    (keywords of Lab.plan_maintenance), fullest_share (of a node's memory), final_nodes (the node of each VM at the
    end), tried_in_vain, basis, not_checked, reading (when the cluster was read), real_night (with --transcript: as
    night of hvgui runbook), files, caveat (says if a finding was fixed only in the lab)
  range: runs, runs_that_fit, min_seconds, max_seconds
  nodes[]: name, result (done, failed, canceled or not reached), seconds, vms_moved, vms_interrupted,
    longest_blackout_seconds, if_it_stays_down (a sentence, or null), if_another_fails
  nodes[].steps[]: step (drain, install, restart, repair or move-back), start_seconds (from the start of the window),
    seconds
  findings[] (worst first): kind, rating (bad, warning, unknown, information or good), text, nodes, vms, fixes (like
    the findings of hvgui health)
  findings[].ways_out[] (other plans): label, effect, options (as above), arguments (for the command line)
  shortcuts[] (quicker plans): text, saved_seconds, label, effect, options (as above), arguments
  can_lose[]: start_seconds, seconds, nodes (how many more may fail, or null), why
  last_night (all that --last-night prints): sentence, began, real_seconds, forecast_seconds, is_complete, given,
    remarks, basis
  last_night.nodes[]: name
  last_night.nodes[].steps[]: step, real_seconds, forecast_seconds
The times are those of the lab's own seed. The lab isn't changed. The exit code is 0 if the answer is yes, or with
--last-night if there is a night and it could be rehearsed.

"""
_FLAGS = {"protect_tags": "--protect-tag"}
"""Options whose flag isn't their name."""
_REPEATED = ("protect", "protect_tags")
"""Options that are given once for each value, because the values can contain commas."""
_PLAN_KEYS = ("verdict", "answer", "rating", "duration_seconds", "fits_window", "can_work")
_WIDTH = 116
_SLOW_FROM_VMS = 100
"""The plan of a smaller cluster is complete too soon for a first answer."""


def add_maintenance_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui maintenance`."""
    parser.description = (
        "Plans the maintenance of nodes: whether it fits into its window, which VMs are interrupted, what happens if a "
        "node\ndoesn't come back, and what makes it shorter."
    )
    parser.epilog = _EPILOG + EXIT_CODES
    parser.add_argument("named", metavar="LAB", help="a lab (.hvlab), an inventory (.json) or the name of a sample")
    _add_choices(parser)
    _add_settings(parser)
    add = parser.add_argument
    add("--stays-down", **_NODES, help="simulate that these nodes don't come back from their restart")
    add("--also-fails", **_NODES, help="two nodes: simulate that the second fails while the first restarts")
    add(
        "--transcript",
        type=Path,
        action="append",
        metavar="FILE",
        help="take the install and restart times from the transcript of a runbook, and compare it with its forecast",
    )
    add("--last-night", action="store_true", help="don't plan, only compare the last patch night with its forecast")
    add("--seeds", type=int, default=RUNS, metavar="N", help=f"number of runs for the range (default: {RUNS})")
    add_worker_arguments(parser)
    add("--html", type=Path, metavar="OUT.html", help="save the report as this file")
    add("--runbook", type=Path, metavar="OUT.ps1", help="save the runbook, with its list of steps beside it")
    add("--json", action="store_true", help="print JSON instead of text")
    add("--force", action="store_true", help="replace existing files")
    parser.set_defaults(run=run_maintenance)


def _parse_nodes(text: str) -> list[str]:
    names = [name.strip() for name in text.split(",")]
    if not all(names):
        raise argparse.ArgumentTypeError(f"'{text[:40]}' isn't a list of nodes. Enter names such as HV01,HV02.")
    return names


def _parse_number(text: str) -> float:
    try:
        if math.isfinite(number := float(text)):
            return number
    except ValueError:
        pass
    raise argparse.ArgumentTypeError(f"'{text[:20]}' isn't a number. Enter one such as 12 or 7.5.")


_NODES: dict[str, Any] = {"type": _parse_nodes, "action": "extend", "metavar": "A,B"}


def _choice_names(option: str) -> list[str]:
    return [word_of(value) for value in NAMED_VALUES[option]]


def _add_choices(parser: argparse.ArgumentParser) -> None:
    add = parser.add_argument
    add("--nodes", **_NODES, help="the nodes in their order (default: all that are up, the fewest roles first)")
    add("--upgrade", action="store_true", help="install the next release of Windows Server instead of updates")
    add(
        "--start",
        metavar="TIME",
        help=f"when the window starts, such as 'Sat 22:00' or '28 Nov 22:00' (default: {USUAL_START})",
    )
    add("--end", metavar="TIME", help="when the window ends (default: 5 hours after its start)")
    usual = f"as on the last patch night, or an estimate for the release; {INSTALLATION_SECONDS / 60:g} for an upgrade"
    add("--install-minutes", type=_parse_number, metavar="N", help=f"time to install, per node (default: {usual})")
    usual = f"as on the last patch night, or {USUAL_RESTART_SECONDS / 60:g}"
    add("--restart-minutes", type=_parse_number, metavar="N", help=f"time to restart and join (default: {usual})")
    add("--at-once", type=int, metavar="N", help="number of nodes that are maintained together (default: 1)")
    add("--no-move-back", dest="move_back", action="store_false", help="leave VMs where the drains put them")
    add(
        "--no-repair-first",
        dest="repair_first",
        action="store_false",
        help="move VMs back during the storage repair, not after it; the next drain waits in any case",
    )
    add(
        "--protect",
        action="append",
        metavar="VM",
        help="a VM that must not be interrupted, or a pattern such as SQL*; can be repeated",
    )
    add(
        "--protect-tag",
        dest="protect_tags",
        action="append",
        metavar="TAG",
        help="VMs with this tag must not be interrupted; can be repeated",
    )
    add(
        "--unmovable",
        choices=_choice_names("unmovable"),
        help="what to do about VMs that can't move (default: shut-down)",
    )


def _add_settings(parser: argparse.ArgumentParser) -> None:
    """Declare the settings of the cluster that a plan changes when its window starts."""
    add = parser.add_argument
    add("--simultaneous-migrations", type=int, metavar="N", help="first set the simultaneous live migrations per node")
    add("--transport", choices=_choice_names("transport"), help="first set the performance option of live migrations")
    add("--smb-limit-percent", type=_parse_number, metavar="N", help="first set their bandwidth limit with SMB")
    add("--repair-speed", choices=_choice_names("repair_speed"), help="first set the speed of storage repairs")
    add("--live-migrate-all", action="store_true", help="for this night, live-migrate VMs that drains would save")
    add("--turn-off-balancing", action="store_true", help="first turn off the cluster's VM load balancing")
    add("--eject-isos", action="store_true", help="first eject ISO files on local disks, which keep VMs from moving")


def arguments_of(options: MaintenanceOptions) -> list[str]:
    """Return options as the arguments of this command."""
    arguments: list[str] = []
    for key, value in options.items():
        flag = _FLAGS.get(key, f"--{key.replace('_', '-')}")
        if isinstance(value, bool):
            arguments.append(flag if value else flag.replace("--", "--no-"))
            continue
        texts = [f"{value:.10g}" if isinstance(value, float) else str(value)]
        if isinstance(value, tuple):
            texts = list(value) if key in _REPEATED else [",".join(value)]
        for text in texts:
            arguments += [f"{flag}={text}"] if text.startswith("-") else [flag, text]
    return arguments


def run_maintenance(options: argparse.Namespace) -> int:
    """Plan, and write the files. Returns 1 unless the plan is known to work and to fit. Raises BadInputError."""
    if options.last_night:
        return _run_last_night(options)
    script: Path | None = options.runbook
    outputs = [path for path in (options.html, script) if path is not None]
    steps = None if script is None or not script.name else script.with_suffix(".html")
    if steps is not None:
        if options.html is not None and steps.absolute() == options.html.absolute():
            raise BadInputError(
                f"Can't save the report as {options.html}, because the runbook's list of steps gets that name. "
                "Enter another name for one of them."
            )
        outputs.append(steps)
    check_outputs(outputs, (Path(options.named), *(options.transcript or ())), overwrite=options.force)
    plan = _plan(options)
    name = Path(options.named).name

    files: dict[Path, bytes] = {}
    refusal = ""
    if script is not None:
        try:
            files = runbook_files(plan.runbook(name), script)
        except LabError as error:
            refusal = str(error)
    if options.html is not None:
        files[options.html] = plan.report(name).encode()
    write_outputs(files, privacy_of_cluster(plan.cluster), overwrite=options.force)

    if options.json:
        print_json(_json_value(plan) | {"caveat": plan.caveat, "files": [str(path) for path in files]})
    else:
        print_lines([*stand_in_lines(plan.cluster), *_text_lines(plan), *caveat_lines(plan.caveat)])
        print_lines(f"The {_file_description(path, options)} was saved as {path}." for path in files)
    if refusal:
        print_error(refusal)
    return SUCCESS if plan.answer == "yes" and not refusal else FAILURE


def _run_last_night(options: argparse.Namespace) -> int:
    """Compare the last patch night with its forecast, for `--last-night`."""
    defaults = argparse.ArgumentParser()
    add_maintenance_arguments(defaults)
    plan_options = (*MaintenanceOptions.__annotations__, "transcript", "html", "runbook")
    if any(getattr(options, key) != defaults.get_default(key) for key in plan_options):
        raise BadInputError("--last-night makes no plan, so it takes no choices and saves no files. Leave out either.")
    try:
        comparison = load_lab(options.named).compare_last_night()
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    if options.json:
        print_json({"last_night": _last_night_value(comparison)})
    else:
        print_lines(_last_night_lines(comparison))
    return FAILURE if comparison.forecast_seconds is None else SUCCESS


def _last_night_lines(comparison: NightComparison) -> Iterator[str]:
    yield from _wrapped(comparison.sentence)
    if comparison.nodes:
        yield from ("", *format_table(*comparison.table()), "", *_wrapped(comparison.given))
    for remark in comparison.brief.remarks:
        yield from _wrapped(remark.text)
    for detail in comparison.brief.details:
        yield from ("", detail.link, *(line for text in detail.lines for line in _wrapped(text, "  ")))


def _last_night_value(comparison: NightComparison) -> dict[str, object]:
    keys = ("sentence", "began", "real_seconds", "forecast_seconds", "is_complete", "given")
    step_keys = ("step", "real_seconds", "forecast_seconds")
    return {
        **{key: getattr(comparison, key) for key in keys},
        "remarks": [remark.text for remark in comparison.brief.remarks],
        "basis": [line for detail in comparison.brief.details for line in detail.lines],
        "nodes": [
            {
                "name": node.name,
                "steps": [
                    dict(zip(step_keys, (step.value, *node.seconds_of(step)), strict=True)) for step in NightStep
                ],
            }
            for node in comparison.nodes
        ],
    }


def _file_description(path: Path, options: argparse.Namespace) -> str:
    if path == options.html:
        return "report"
    if path == options.runbook:
        return "runbook"
    return "list of its steps"


def _plan(options: argparse.Namespace) -> LabMaintenancePlan:
    chosen = cast(MaintenanceOptions, {key: getattr(options, key) for key in MaintenanceOptions.__annotations__})
    try:
        lab = load_lab(options.named)
        cluster = lab.world.cluster
        wants_estimate = is_watched() and is_worth_estimating(cluster)
        with progress(f"Planning {cluster.name}") as bar:
            reached = 0.0

            def watch(stage: Stage, done: int, total: int) -> bool:
                nonlocal reached  # a stage may find that it has more to do, and the bar mustn't go back
                reached = max(reached, list(Stage).index(stage) + done / (total + 1))
                bar.reached(reached, len(Stage), stage.activity)
                return True

            return lab.plan_maintenance(
                transcript=options.transcript,
                seeds=options.seeds,
                processes=options.workers,
                scheduler=options.scheduler,
                watch=watch,
                on_estimate=partial(_print_estimate, cluster.calendar) if wants_estimate else None,
                on_first_night=_print_first_night if len(cluster.vms) >= _SLOW_FROM_VMS else None,
                **chosen,
            )
    except (LabError, InventoryError) as error:
        raise BadInputError(str(error)) from None
    except BrokenExecutor:
        raise BadInputError("A worker process ended unexpectedly. Try again, or use --workers 0.") from None


def _print_estimate(calendar: Calendar, night: SimulatedNight) -> None:
    print_meanwhile(_wrapped(estimate_text(night, calendar)))


def _print_first_night(forecast: MaintenanceForecast) -> None:
    night = forecast.night
    ending = f"{'stops' if night.stopped else 'ends'} at {forecast.clock(night.end_ns)}"
    sentences = (f"The first simulated night {ending}.", forecast.headline, "The answer follows after all runs.")
    print_meanwhile(_wrapped(one_line(" ".join(filter(None, sentences)))))


def _text_lines(plan: LabMaintenancePlan) -> Iterator[str]:
    forecast = plan.forecast
    choices = plan.forecast.choices
    if plan.real_night is not None:
        yield f"The real night of {plan.real_night.began}".removesuffix(" of ")
        yield from (*night_lines(plan.real_night), "")
    yield f"{forecast.title}, {forecast.window}"
    if forecast.calendar.reading:
        yield from _wrapped(f"The cluster was read on {forecast.calendar.reading}. {plan.last_night.sentence}")
    install = format_minutes(choices.install_seconds or 0.0)
    restart = format_minutes(choices.restart_seconds or 0.0)
    yield f"A node takes about {install} to install and {restart} to restart."
    yield from ("", *_wrapped(forecast.verdict), f"Rating: {plan.rating}", "")
    if any(node.steps for node in forecast.night.nodes):
        yield from (*format_table(*plan.table()), "")
        yield from _can_lose_lines(plan)
        yield from (f"The fullest node uses {100 * forecast.night.fullest_share:.0f} % of its memory at most.", "")
    yield "What to know"
    for finding in plan.findings:
        yield from _wrapped(finding.text, f"  {finding.rating:<12}")
        for cause in finding.fixes:
            yield from _wrapped(f"{cause.title}. {cause.fix}", " " * 16 + "Before the night: ")
        for way in finding.ways_out:
            yield from _way_lines(way, " " * 16)
    if plan.shortcuts or forecast.tried_in_vain:
        yield from ("", "Make it shorter")
    for shortcut in plan.shortcuts:
        yield from (*_wrapped(shortcut.text, "  "), *_way_lines(shortcut.way, "    "))
    if forecast.tried_in_vain:
        yield from _wrapped(" ".join(forecast.tried_in_vain), "  Also tried: ")
    yield ""
    yield from _wrapped(f"{forecast.basis} {forecast.not_known}".strip())


def _can_lose_lines(plan: LabMaintenancePlan) -> Iterator[str]:
    """Yield a line that says which failures the cluster can sustain during the maintenance, and for how long."""
    seconds_by_label: dict[str, float] = {}
    for span in plan.forecast.can_lose:
        if (span_ns := min(span.end_ns, plan.forecast.night.end_ns) - span.start_ns) > 0:
            seconds_by_label[span.label] = seconds_by_label.get(span.label, 0.0) + in_seconds(span_ns)
    if seconds_by_label:
        spans = ", ".join(f"{label} ({format_minutes(seconds)})" for label, seconds in seconds_by_label.items())
        yield f"Can lose meanwhile: {spans}."


def _way_lines(way: LabWayOut, indent: str) -> Iterator[str]:
    """Yield a suggested change to the plan, with the arguments to type for it."""
    arguments = arguments_of(way.options)
    typed = subprocess.list2cmdline(arguments) if sys.platform == "win32" else shlex.join(arguments)
    yield f"{indent}{way.label}: {typed or 'use no options'}"


def _wrapped(text: str, head: str = "") -> list[str]:
    indent = " " * len(head)
    return textwrap.wrap(text, _WIDTH, initial_indent=head, subsequent_indent=indent, break_on_hyphens=False)


def _json_value(plan: LabMaintenancePlan) -> dict[str, object]:
    forecast = plan.forecast
    night = plan.forecast.night
    shortest, longest = plan.range_seconds or (plan.duration_seconds,) * 2
    risks = {risk.node: risk for risk in forecast.risks}
    start = forecast.calendar.moment(forecast.start_ns)
    return {
        "cluster": forecast.cluster,
        "title": forecast.title,
        **{key: getattr(plan, key) for key in _PLAN_KEYS},
        "stopped": night.stopped,
        "start": forecast.calendar.weekday_and_time(forecast.start_ns),
        "end": forecast.calendar.weekday_and_time(forecast.end_ns),
        "start_date": None if start is None else start.date().isoformat(),
        "window_seconds": in_seconds(forecast.end_ns - forecast.start_ns),
        "install_seconds": forecast.choices.install_seconds,
        "restart_seconds": forecast.choices.restart_seconds,
        "options": plan.options,
        "range": {
            "runs": forecast.runs,
            "runs_that_fit": forecast.runs_that_fit,
            "min_seconds": shortest,
            "max_seconds": longest,
        },
        "speed_range_seconds": plan.speed_range_seconds,
        "nodes": [
            msgspec.structs.asdict(named)
            | {
                "vms_interrupted": row.vms_interrupted,
                "longest_blackout_seconds": row.longest_blackout_seconds,
                "if_it_stays_down": risks[row.node].stays_down.text if row.node in risks else None,
                "if_another_fails": risks[row.node].another_fails.text if row.node in risks else None,
            }
            for named, row in zip(plan.nodes, night.nodes, strict=True)
        ],
        "findings": [
            msgspec.structs.asdict(finding) | {"ways_out": [_way_value(way) for way in finding.ways_out]}
            for finding in plan.findings
        ],
        "shortcuts": [
            {"text": shortcut.text, "saved_seconds": shortcut.saved_seconds, **_way_value(shortcut.way)}
            for shortcut in plan.shortcuts
        ],
        "tried_in_vain": forecast.tried_in_vain,
        "can_lose": [
            {
                "start_seconds": in_seconds(span.start_ns - forecast.start_ns),
                "seconds": in_seconds(span.end_ns - span.start_ns),
                "nodes": span.nodes,
                "why": span.why,
            }
            for span in forecast.can_lose
        ],
        "fullest_share": night.fullest_share,
        "final_nodes": plan.final_nodes,
        "basis": forecast.basis,
        "not_checked": forecast.not_checked,
        "real_night": plan.real_night,
        "reading": plan.cluster.collected or None,
        "last_night": _last_night_value(plan.last_night),
    }


def _way_value(way: LabWayOut) -> dict[str, object]:
    return {"label": way.label, "effect": way.effect, "options": way.options, "arguments": arguments_of(way.options)}
