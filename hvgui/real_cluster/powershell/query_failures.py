"""Finds the cause and the remedy of a failed query by its error number and category, as Windows translates its text."""

from collections.abc import Iterator

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.access_barriers import ReadTarget, cure_of
from hvgui.cluster.values.error_rows import FailureCause
from hvgui.cluster.values.windows_errors import query_cause
from hvgui.exchange.inventory.access_errors import target_named
from hvgui.exchange.inventory.format.powershell_json import clean_text
from hvgui.exchange.recording.live_readings import UnansweredQuery
from hvgui.real_cluster.powershell.protocol import Part, QueryFailure
from hvgui.real_cluster.powershell.script_questions import TimedAnswer
from hvgui.real_cluster.powershell.watch_queries import COUNTERS, EVENT_LOGS, WatchQuery, queries_of

_LONGEST_MESSAGE = 600
_BY_CATEGORY = {
    "AuthenticationError": FailureCause.NOT_TRUSTED,
    "ConnectionError": FailureCause.NO_CONNECTION,
    "OpenError": FailureCause.NO_CONNECTION,
    "OperationTimeout": FailureCause.TIMEOUT,
    **{cause.name: cause for cause in FailureCause},
}
_BARRIERS = {
    FailureCause.DENIED: AccessBarrier.DENIED,
    FailureCause.NOT_TRUSTED: AccessBarrier.UNTRUSTED,
    FailureCause.NO_CONNECTION: AccessBarrier.NO_REMOTING,
}
_REMEDIES = {
    FailureCause.NO_HYPER_V: "Turn on the Windows feature or server role Hyper-V, or enter another name.",
    FailureCause.HYPER_V_STOPPED: "Start the service Hyper-V Virtual Machine Management.",
    FailureCause.NO_HYPER_V_RIGHTS: (
        "Add your account to the group Hyper-V Administrators on that computer and sign in again, or start hvgui "
        "with Run as administrator."
    ),
    FailureCause.JOINED_CLUSTER: "Connect again to follow that cluster.",
    FailureCause.UNKNOWN_NAME: "Check the name, and try it with and without its domain.",
    FailureCause.TIMEOUT: "Check {computer}'s load, and that its WMI service responds.",
    FailureCause.TOO_LARGE: "Raise MaxEnvelopeSizekb of Windows Remote Management on this computer and on {computer}.",
}
_REMEDIES_BY_CLASS = {
    COUNTERS: "Rebuild {computer}'s performance counters: run lodctr /R, then winmgmt /resyncperf.",
    "MSCluster_": "Check that this is a node of a cluster, and that its Cluster service is running.",
    "Msvm_": "Check that the service Hyper-V Virtual Machine Management is running on {computer}.",
    "Hyper-V-VMMS": "Check that your account can open {computer}'s log Hyper-V-VMMS/Admin in Event Viewer.",
    EVENT_LOGS: "Check that your account can open {computer}'s logs in Event Viewer.",
}
_COMPUTERS = {ReadTarget.CLUSTER: "the node", ReadTarget.HOST: "the host", ReadTarget.THIS_COMPUTER: "this computer"}


def failure_for(cause: FailureCause) -> QueryFailure:
    """Return a failure that hvgui has found by itself."""
    return QueryFailure(category=cause.name)


def cause_of(failure: QueryFailure) -> FailureCause:
    """Return why a query has failed."""
    if failure.is_denied:
        return FailureCause.DENIED
    return query_cause(failure.hresult) or _BY_CATEGORY.get(failure.category, FailureCause.OTHER)


def is_harmless(query: WatchQuery, failure: QueryFailure) -> bool:
    """Return whether the failure also occurs on a healthy node, which lacks an optional class."""
    return query.is_optional and cause_of(failure) is FailureCause.NO_CLASS


def remedy_for_cause(cause: FailureCause, target: ReadTarget) -> str:
    """Return what to do about a cause, whichever query has met it. Empty: that depends on the query."""
    is_of_network = cause.is_unreached or cause is FailureCause.TOO_LARGE
    if target is ReadTarget.THIS_COMPUTER and is_of_network:
        return cure_of(AccessBarrier.NO_RPC, target)
    if cause is FailureCause.NO_CONNECTION:
        return f"Check that the computer is running. {cure_of(_BARRIERS[cause], target)}"
    if cause in _BARRIERS:
        return cure_of(_BARRIERS[cause], target)
    return _REMEDIES.get(cause, "").format(computer=_COMPUTERS[target])


def remedy_for(query: WatchQuery, failure: QueryFailure, target: ReadTarget = ReadTarget.CLUSTER) -> str:
    """Return what to do about a failed query."""
    cause = cause_of(failure)
    if remedy := remedy_for_cause(cause, target):
        return remedy
    computer = _COMPUTERS[target]
    if cause is FailureCause.NO_COLUMN and not query.wmi_class.startswith(COUNTERS):
        return f"Check that {computer} runs {oldest_windows(target)} or later."
    for beginning, remedy in _REMEDIES_BY_CLASS.items():
        if query.wmi_class.startswith(beginning):
            return remedy.format(computer=computer)
    return f"Check {computer}'s WMI with winmgmt /verifyrepository."


def oldest_windows(target: ReadTarget) -> str:
    """Return the oldest Windows that can be followed, as it stands before `or later`."""
    if target is ReadTarget.CLUSTER:
        return "Windows Server 2016"
    return "Windows 10, Windows Server 2016"


def error_id(failure: QueryFailure) -> str:
    """Return the number of a failure, or else its ID."""
    if failure.hresult:
        return f"0x{failure.hresult:08X}"
    return clean_text(failure.id.partition(",")[0])


def windows_reason(failure: QueryFailure) -> str:
    """Return a sentence with Windows' own reason, or nothing if it gave none."""
    reason = clean_text(failure.message, _LONGEST_MESSAGE).rstrip(". ")
    if identifier := error_id(failure):
        reason = f"{reason} ({identifier})".lstrip()
    if not reason:
        return ""
    return f"Windows reported: {reason}."


def unanswered_queries(answer: TimedAnswer, node: str, host: ReadTarget | None = None) -> Iterator[UnansweredQuery]:
    """Yield the failures in an answer. `node` is empty if the cluster's name was asked. `host` None: it's a cluster."""
    if answer.is_refused:
        return  # `refusal_of` tells all of these in one message.
    target = host or target_named(answer.computer)
    queries = queries_of(is_standalone=host is not None)
    for name, failure in answer.failures.items():
        query = queries.get(name)
        if query is None or is_harmless(query, failure):
            continue
        if not cause_of(failure).is_unreached:
            problem = f"The query of {query.wmi_class} failed on {answer.computer}, so hvgui can't show {query.shows}."
        elif answer.part in (Part.STATES, Part.LOG):
            problem = f"Can't reach {answer.computer} to read {query.shows}."
        else:
            continue  # An unreachable computer is reported once, by the question about its states.
        sentences = filter(None, (problem, windows_reason(failure), remedy_for(query, failure, target)))
        yield UnansweredQuery(node, query.wmi_class, failure.hresult, " ".join(sentences))
