"""`hvgui ask`: runs a request in a lab."""

import argparse
import textwrap
from collections.abc import Sequence
from pathlib import Path

import msgspec

from hvgui.cli.terminal import EXIT_CODES, FAILURE, SUCCESS, BadInputError, print_json, print_line, progress
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import result_label
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import NEUTRAL
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_clock, in_seconds, one_line
from hvgui.lab.batch.unattended import UnattendedLab, open_unattended
from hvgui.lab.forecasts.judge import lines_by_object
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.toml_tables import TypedTable, suggestion_text
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.problems import Problem, Severity, blockers, is_unknown, why_not_simulated
from hvgui.requests.core.request import Request
from hvgui.requests.core.traits import Purpose
from hvgui.requests.findings.unknowns import not_checked_line, not_checked_unless_refused
from hvgui.simulation.named_requests import requests_named

_IGNORE_RULES_KEY = "ignore_affinity_rules"
_IGNORE_RULES_HINT = f" To ignore the rules, add {_IGNORE_RULES_KEY}=true."


class AskedOutcome(msgspec.Struct):
    """The result of one request."""

    title: str
    result: str = TaskState.SUCCEEDED.value
    message: str = ""
    warnings: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    not_checked: tuple[str, ...] = ()
    unknown: bool = False
    """Whether a fact that decides it wasn't read, so that `result` only holds for the lab."""


def add_ask_arguments(parser: argparse.ArgumentParser) -> None:
    """Declare the help and the arguments of `hvgui ask`."""
    parser.description = "Sends a request to the cluster of a lab, waits until it is completed, and saves the lab."
    parser.epilog = (
        textwrap.dedent(
            """\
            examples:
              hvgui ask night.hvlab live-migrate vm=FILE01 to=HV02
              hvgui ask night.hvlab new-vm name=WEB09 node=HV02 memory="4 GB" volume=Volume1 then_start=true
              hvgui ask night.hvlab drain-node node=HV01
            Requests and their keys are those of scenarios. With a pattern
            such as vm=SQL*, the request is sent for each VM. Exit code 1: a request was refused or failed.

            JSON keys:
              rating (of the forecast: good, unknown, warning or bad; null for a simulated failure), at_seconds (the
                lab's clock at the end)
              outcomes[]: title, result (succeeded, failed, cancelled, refused or unfinished), message, warnings, notes,
                not_checked (what an imported cluster doesn't show), unknown (a deciding fact wasn't read)

            """
        )
        + EXIT_CODES
    )
    parser.add_argument("lab", type=Path, metavar="LAB.hvlab", help="the lab, which is saved afterwards")
    parser.add_argument("request", metavar="REQUEST", help="the request, such as live-migrate")
    parser.add_argument(
        "values",
        nargs="*",
        metavar="KEY=VALUE",
        help="the values of the request; separate list entries with commas, and write tables as in a scenario",
    )
    parser.add_argument("--json", action="store_true", help="print JSON instead of text")
    parser.set_defaults(run=run_ask)


def run_ask(options: argparse.Namespace) -> int:
    """Run the request and wait for it to end.

    Returns 1 unless everything succeeded. Raises BadInputError before anything has changed.
    """
    if options.request not in REQUEST_TYPES:
        name = one_line(options.request)[:60]
        raise BadInputError(f"There's no request '{name}'; {suggestion_text(options.request, REQUEST_TYPES)}")
    values = _parse_values(options.values)
    try:
        with open_unattended(options.lab) as lab:
            requests = requests_named(lab.cluster, options.request, values, TypedTable)
            is_failure = any(request.purpose is Purpose.FAILURE for request in requests)
            judgment = None if is_failure else lab.judge(requests)
            outcomes = _run_requests(lab, requests, judgment)
            moment_ns = lab.now_ns
    except LabError as error:
        raise BadInputError(str(error)) from None
    if options.json:
        rating = None if judgment is None else judgment.rating.name.lower()
        print_json({"outcomes": outcomes, "rating": rating, "at_seconds": in_seconds(moment_ns)})
    else:
        for outcome in outcomes:
            print_line(f"{outcome.title}: {result_label(outcome.result)}. {outcome.message}".rstrip())
            for line in (*outcome.warnings, *(f"Note: {note}" for note in outcome.notes)):
                print_line(f"  {line}")
            if outcome.not_checked:
                print_line(f"  {not_checked_line(outcome.not_checked)}")
        print_line(f"The lab {options.lab} was saved. Its clock is at {format_clock(moment_ns)}.")
    if all(outcome.result == TaskState.SUCCEEDED.value for outcome in outcomes):
        return SUCCESS
    return FAILURE


def _parse_values(pairs: Sequence[str]) -> dict[str, str]:
    values: dict[str, str] = {}
    for pair in pairs:
        key, sign, text = pair.partition("=")
        if not sign or not key.isidentifier():
            raise BadInputError(f"'{one_line(pair)[:60]}' isn't a valid argument. Use KEY=VALUE, such as vm=SQL01.")
        values[key] = text
    return values


def _run_requests(lab: UnattendedLab, requests: Sequence[Request], judgment: Brief | None) -> list[AskedOutcome]:
    """Send all requests, wait until the work that they started has ended, and return an outcome for each."""
    outcomes = []
    by_object = dict[str, AskedOutcome]()
    tasks = dict[int, AskedOutcome]()
    operations = dict[TaskId, AskedOutcome]()
    for request in requests:
        outcome = AskedOutcome(request.title(lab.cluster))
        outcome.not_checked = not_checked_unless_refused(lab.cluster, request)
        outcomes.append(outcome)
        name = request.object_name(lab.cluster)
        running_before = {operation.id for operation in lab.cluster.operations.running}
        receipt = lab.ask(request, undo_step=requests)
        outcome.warnings = tuple(str(problem) for problem in receipt.problems if problem.severity is Severity.WARNING)
        if receipt.accepted:
            by_object.setdefault(name, outcome)
        outcome.unknown = any(map(is_unknown, receipt.problems))
        if not receipt.accepted:
            outcome.result = "refused"
            outcome.message = _refusal_message(request, receipt.problems)
        elif why_not_simulated(receipt.problems):
            outcome.result = "unfinished"
        elif receipt.task is not None:
            tasks[receipt.task] = outcome
        for operation in lab.cluster.operations.running:
            if operation.id not in running_before:
                operations[operation.id] = outcome
    _wait(lab, tasks, operations)
    if judgment is not None:
        _hand_out(judgment, by_object)
    return outcomes


def _hand_out(judgment: Brief, by_object: dict[str, AskedOutcome]) -> None:
    """Replace the warnings of the checks with the judge's lines. Each goes to the outcome of its object."""
    for name, lines in lines_by_object(judgment, list(by_object)).items():
        by_object[name].warnings = tuple(line.text for line in lines if line.rating is not NEUTRAL)
        by_object[name].notes = tuple(line.text for line in lines if line.rating is NEUTRAL)


def _refusal_message(request: Request, problems: tuple[Problem, ...]) -> str:
    blocking = blockers(problems)
    message = " ".join(map(str, blocking))
    if any(problem.code == "affinity" for problem in blocking) and hasattr(request, _IGNORE_RULES_KEY):
        return message + _IGNORE_RULES_HINT
    return message


def _wait(lab: UnattendedLab, tasks: dict[int, AskedOutcome], operations: dict[TaskId, AskedOutcome]) -> None:
    """Run the lab until the tasks and operations have ended, and write their results into the outcomes."""
    total = len(tasks) + len(operations)

    def ended() -> int:
        running = {operation.id for operation in lab.cluster.operations.running}
        return sum(task in lab.ended for task in tasks) + len(operations.keys() - running)

    def are_operations_over(cluster: Cluster) -> bool:
        return not any(operation.id in operations for operation in cluster.operations.running)

    with progress("Waiting") as bar:

        def show_progress(_cluster: Cluster) -> None:
            bar.reached(ended(), total, format_clock(lab.now_ns))

        if lab.wait_for([TaskId(task) for task in tasks], show_progress):
            lab.wait_until(are_operations_over, show_progress)
        # A VM that was created may still have to start.
        vms = {lab.ended[TaskId(task)].vm for task in tasks if TaskId(task) in lab.ended}
        lab.wait_until(lambda cluster: not any(task.vm in vms for task in cluster.tasks.values()), show_progress)
    for task, outcome in tasks.items():
        end = lab.ended.get(TaskId(task))
        outcome.result = "unfinished" if end is None else end.state.value
        outcome.message = "" if end is None else end.message
    for operation, outcome in operations.items():
        record = lab.cluster.operations.found(operation)
        if record is not None:
            outcome.result = record.state.value if record.state.has_ended else "unfinished"
            outcome.message = record.message
