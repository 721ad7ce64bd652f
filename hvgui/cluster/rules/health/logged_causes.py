"""Words the likely cause and the first cure of operations that Windows has logged as failed."""

from collections.abc import Sequence
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.rules.effects import Effect
from hvgui.cluster.rules.health.check import FaultRule, FindingScope, always, is_on_its_node
from hvgui.cluster.values.error_causes import ROW_OF_KEY, UNKNOWN_CAUSE, describe_cause, describe_first_cause
from hvgui.cluster.values.error_rows import ErrorRow, FileTrouble
from hvgui.cluster.values.windows_errors import error_sentence, normalize_code

CAUSE_ON_TARGET = "no-listener"
"""The cause of a failed migration that lies in its target, although its source logs the error."""
_MAX_QUOTED_CHARACTERS = 300
_FAILED_STARTS = (BadState.START_FAILED, BadState.START_ERRORS)
_LASTING_TROUBLES = (FileTrouble.DAMAGED, FileTrouble.PARENT_ABSENT, FileTrouble.PARENT_CHANGED)


def endangers_all_file_jobs(fault: ReportedFault) -> bool:
    """Return whether an operation has failed on a file of its VM, which every other job has to open too.

    A VM that didn't start hasn't opened its files since, so all but a lock counts. Otherwise only damage does.
    """
    row = ROW_OF_KEY.get(fault.cause_key)
    if row is None or row.file in (None, FileTrouble.IN_USE):
        return False
    return fault.kind in _FAILED_STARTS or row.file in _LASTING_TROUBLES


def find_common_cause(faults: Sequence[ReportedFault]) -> ErrorRow | None:
    """Return the likely cause that all these faults have, if there is one."""
    key, *other_keys = {fault.cause_key for fault in faults}
    return None if other_keys else ROW_OF_KEY.get(key)


def describe_logged_cause(faults: Sequence[ReportedFault]) -> str:
    """Return the error and the likely cause of faults whose `amount` is an error code."""
    row = find_common_cause(faults)
    code, *other_codes = {normalize_code(fault.amount) for fault in faults}
    if row is not None:
        error = error_sentence(code) if code and not other_codes else ""
        return f"{error} {describe_first_cause(row)}".lstrip()
    if other_codes or any(fault.cause_key for fault in faults):
        return "Their errors differ, and Health has each under Details."
    if code:
        return f"{error_sentence(code)} {UNKNOWN_CAUSE}"
    return "The code of its cause wasn't read."


def quote_windows(faults: Sequence[ReportedFault]) -> str:
    """Return Windows' words on one of these faults, if any were read. The details have them in full."""
    words = next((fault.words for fault in faults if fault.words), "")
    if len(words) > _MAX_QUOTED_CHARACTERS:
        words = f"{words[:_MAX_QUOTED_CHARACTERS].rstrip()}..."
    return f'Windows reported: "{words}"' if words else ""


def list_lines_with_cause(_: Cluster, fault: ReportedFault) -> list[str]:
    """Return what the logs have on a fault, with its own cause and cure. Those of one finding can differ."""
    row = ROW_OF_KEY.get(fault.cause_key)
    if row is None:
        return fault.state.splitlines()
    return f"{fault.state} {describe_cause(row)} {row.cure}".splitlines()


def describe_cause_if_coded(faults: Sequence[ReportedFault]) -> str:
    """Return `describe_logged_cause`, or nothing. Without an event's ID, a fault's `amount` is no error code."""
    first = faults[0]
    if first.event_id and (first.amount or first.cause_key):
        return describe_logged_cause(faults)
    return ""


def name_error(faults: Sequence[ReportedFault]) -> str:
    """Return `error event 12140`, or only `errors` unless the faults have the same event."""
    event_id, *others = {fault.event_id for fault in faults}
    return f"error event {event_id}" if event_id and not others else "errors"


def meets_cause_on_node(cluster: Cluster, fault: ReportedFault, effect: Effect) -> bool:
    """Return whether a job on other VMs needs the node that has the likely cause of a logged failure."""
    if not is_on_its_node(cluster, fault, effect):
        return False
    if fault.cause_key == CAUSE_ON_TARGET:
        return any(cluster.nodes[vm.owner].name != fault.name for vm in effect.vms)
    return True


logged_error_rule = partial(
    FaultRule,
    each=FindingScope.ERROR,
    value=describe_logged_cause,
    details=list_lines_with_cause,
    applies=always,
    concerns=meets_cause_on_node,
)
"""Returns the rule for an error that Windows logs about a VM."""
dismissible_error_rule = partial(logged_error_rule, value=describe_cause_if_coded, can_be_dismissed=True)
