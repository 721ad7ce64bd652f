"""Turns the answers of Watch-HvguiCluster.ps1 into one connection check for each query."""

from collections.abc import Mapping

import msgspec
from msgspec.structs import replace

from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget
from hvgui.cluster.values.error_rows import FailureCause
from hvgui.exchange.inventory.access_errors import account_sentence, target_named
from hvgui.real_cluster.checking.report import ConnectionCheck
from hvgui.real_cluster.powershell.protocol import Answer, Part, Rows
from hvgui.real_cluster.powershell.query_failures import (
    cause_of,
    error_id,
    is_harmless,
    remedy_for,
    windows_reason,
)
from hvgui.real_cluster.powershell.watch_queries import HOST_QUERIES, WATCH_QUERIES, queries_of

_FIELDS = {field.encode_name: field.name for field in msgspec.structs.fields(Rows)}
_RESULTS = {
    FailureCause.DENIED: "Access was denied.",
    FailureCause.UNKNOWN_NAME: "The name wasn't found.",
    FailureCause.NOT_TRUSTED: "Can't sign in with your account.",
    FailureCause.NO_CONNECTION: "Windows Remote Management isn't responding.",
    FailureCause.TIMEOUT: "No answer came in time.",
    FailureCause.TOO_LARGE: "The answer is over the size limit.",
    FailureCause.NO_CLASS: "This computer lacks the class.",
    FailureCause.NO_COLUMN: "The class lacks a property.",
    FailureCause.OTHER: "The query failed.",
    FailureCause.NO_HYPER_V: "Hyper-V isn't installed.",
    FailureCause.HYPER_V_STOPPED: "Hyper-V isn't running.",
    FailureCause.NO_HYPER_V_RIGHTS: "Hyper-V shows nothing to your account.",
    FailureCause.JOINED_CLUSTER: "This is a node of a cluster.",
}


def query_checks(
    computer: str, answers: Mapping[Part, Answer], host: ReadTarget | None = None
) -> list[ConnectionCheck]:
    """Return a check for each query, or a single one if the computer wasn't reached at all.

    `host`: whether a host without a cluster is this computer or another one. None: it's a cluster or a node.
    """
    queries = WATCH_QUERIES if host is None else HOST_QUERIES
    checks = [
        query_check(computer, name, answers[query.part], host)
        for name, query in queries.items()
        if query.part in answers
    ]
    causes = {cause_of(failure) for answer in answers.values() for failure in answer.failures.values()}
    is_shut_out = all(cause.is_unreached or cause is FailureCause.DENIED for cause in causes)
    if is_shut_out and not any(check.is_ok for check in checks):
        return [replace(checks[0], name="Connection")]
    return checks


def query_check(computer: str, name: str, answer: Answer, host: ReadTarget | None = None) -> ConnectionCheck:
    """Return the check of one query, by its name in the script."""
    query = queries_of(is_standalone=host is not None)[name]
    target = host or target_named(computer)
    # Following begins with this part, and doesn't go on without it.
    is_needed = query.part is Part.CLUSTER
    check = ConnectionCheck(computer, query.title, True, "", query=query.wmi_class, stops_following=is_needed)
    if name in answer.took_ms:
        check = replace(check, seconds=answer.took_ms[name] / 1000)
    rows = getattr(answer.rows, _FIELDS[name])
    failure = answer.failures.get(name)
    if rows is not None and failure is None:
        return replace(check, result=f"Answered. Rows: {len(rows):,}.")
    if failure is None:
        result = "Not sent, because the query before it failed."
        return replace(check, is_ok=False, result=result, missing=query.shows, remedy="Fix that query first.")
    if is_harmless(query, failure):
        return replace(check, result="This node has none." if host is None else "This host has none.")
    details = windows_reason(failure)
    if failure.is_denied:
        # The details are the only text that an anonymized report leaves out.
        details = f"{account_sentence()} {details}".strip()
    result = _RESULTS[cause_of(failure)]
    if target is ReadTarget.THIS_COMPUTER and cause_of(failure).is_unreached:
        result = "WMI doesn't answer."
    return replace(
        check,
        is_ok=False,
        result=result,
        details=details,
        error_id=error_id(failure),
        missing=query.shows,
        remedy=remedy_for(query, failure, target),
    )
