"""`hvgui ask`: carries out a request in a lab."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import msgspec

from hvgui.cli.arguments import Options
from hvgui.cli.terminal import FAILURE, SUCCESS, BadInputError, print_json, print_line, progress
from hvgui.cluster.labels import result_label
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.values.ids import TaskId
from hvgui.cluster.values.units import format_clock, in_seconds, one_line
from hvgui.lab.batch.unattended import UnattendedLab, open_unattended
from hvgui.lab.messages.errors import LabError
from hvgui.lab.scenarios.toml_tables import TypedTable, suggestion_text
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.problems import Severity, blockers
from hvgui.requests.core.request import Request
from hvgui.simulation.named_requests import requests_named

_KEY = "ignore_affinity_rules"
_IGNORES = f" To ignore the rules, add {_KEY}=true."


class AskedOutcome(msgspec.Struct):
    """The result of one request."""

    title: str
    result: str = TaskState.SUCCEEDED.value
    message: str = ""
    warnings: tuple[str, ...] = ()


def run_ask(options: Options) -> int:
    """Carry out the request and wait for its end. Returns 1 unless everything succeeded. Raises BadInputError before
    anything has changed."""
    if options.request not in REQUEST_TYPES:
        name = one_line(options.request)[:60]
        raise BadInputError(f"There's no request '{name}'; {suggestion_text(options.request, REQUEST_TYPES)}")
    values = _values(options.values)
    try:
        with open_unattended(Path(options.lab or "")) as lab:
            requests = requests_named(lab.cluster, options.request, values, TypedTable)
            outcomes = _carried_out(lab, requests)
            moment_ns = lab.now_ns
    except LabError as error:
        raise BadInputError(str(error)) from None
    if options.json:
        print_json({"outcomes": outcomes, "at_seconds": in_seconds(moment_ns)})
    else:
        for one in outcomes:
            print_line(f"{one.title}: {result_label(one.result)}. {one.message}".rstrip())
            for warning in one.warnings:
                print_line(f"  {warning}")
        print_line(f"The lab {options.lab} was saved. Its clock is at {format_clock(moment_ns)}.")
    return SUCCESS if all(one.result == TaskState.SUCCEEDED.value for one in outcomes) else FAILURE


def _values(pairs: Sequence[str]) -> dict[str, str]:
    found: dict[str, str] = {}
    for pair in pairs:
        key, sign, text = pair.partition("=")
        if not sign or not key.isidentifier():
            raise BadInputError(f"'{one_line(pair)[:60]}' isn't a value. Use KEY=VALUE, such as vm=SQL01.")
        found[key] = text
    return found


def _carried_out(lab: UnattendedLab, requests: Sequence[Request]) -> list[AskedOutcome]:
    outcomes, tasks, operations = [], dict[int, AskedOutcome](), dict[TaskId, AskedOutcome]()
    for request in requests:
        outcome = AskedOutcome(request.title(lab.cluster))
        outcomes.append(outcome)
        before = {one.id for one in lab.cluster.operations.running}
        receipt = lab.ask(request)
        outcome.warnings = tuple(str(one) for one in receipt.problems if one.severity is Severity.WARNING)
        if not receipt.accepted:
            outcome.result = "refused"
            found = blockers(receipt.problems)
            hint = _IGNORES if any(one.code == "affinity" for one in found) and hasattr(request, _KEY) else ""
            outcome.message = " ".join(str(problem) for problem in found) + hint
        elif receipt.task is not None:
            tasks[receipt.task] = outcome
        operations |= {one.id: outcome for one in lab.cluster.operations.running if one.id not in before}
    _wait(lab, tasks, operations)
    return outcomes


def _wait(lab: UnattendedLab, tasks: dict[int, AskedOutcome], operations: dict[TaskId, AskedOutcome]) -> None:
    whole = len(tasks) + len(operations)

    def ended() -> int:
        running = {one.id for one in lab.cluster.operations.running}
        return sum(task in lab.ended for task in tasks) + sum(one not in running for one in operations)

    with progress("Waiting") as shown:
        lab.wait_until(lambda: ended() >= whole, lambda _: shown.reached(ended(), whole, format_clock(lab.now_ns)))
        # A VM that was created may still have to start.
        mine = {lab.ended[TaskId(task)].vm for task in tasks if TaskId(task) in lab.ended}
        lab.wait_until(lambda: not any(one.vm in mine for one in lab.cluster.tasks.values()), lambda _: None)
    for task, outcome in tasks.items():
        end = lab.ended.get(TaskId(task))
        outcome.result = "unfinished" if end is None else end.state.value
        outcome.message = "" if end is None else end.message
    for operation, outcome in operations.items():
        found = lab.cluster.operations.found(operation)
        if found is not None:
            outcome.result = found.state.value if found.state.has_ended else "unfinished"
            outcome.message = found.message
