"""Finds the cause and the remedy of a failed query by its error number and category, as Windows translates its text."""

from __future__ import annotations

import enum
from collections.abc import Iterator

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.rules.knowledge.barriers import CURES
from hvgui.exchange.inventory.format.powershell_json import clean_text
from hvgui.exchange.recording.live_readings import UnansweredQuery
from hvgui.real_cluster.powershell.lines import Part, QueryFailure
from hvgui.real_cluster.powershell.script_questions import TimedAnswer
from hvgui.real_cluster.powershell.watch_queries import ALL_QUERIES, COUNTERS, EVENT_LOGS, WatchQuery

_LONGEST_MESSAGE = 600


class FailureCause(enum.Enum):
    """Why a query has failed."""

    DENIED = enum.auto()
    UNKNOWN_NAME = enum.auto()
    NOT_TRUSTED = enum.auto()
    NO_CONNECTION = enum.auto()
    TIMEOUT = enum.auto()
    TOO_LARGE = enum.auto()
    NO_CLASS = enum.auto()
    NO_COLUMN = enum.auto()
    OTHER = enum.auto()
    # Windows reports no error for these. They follow from what a host has answered.
    NO_HYPER_V = enum.auto()
    HYPER_V_STOPPED = enum.auto()
    NO_HYPER_V_RIGHTS = enum.auto()
    JOINED_CLUSTER = enum.auto()

    @property
    def is_unreached(self) -> bool:
        """Return whether the query never reached the computer, so that other queries will fail too."""
        return self in (FailureCause.UNKNOWN_NAME, FailureCause.NOT_TRUSTED, FailureCause.NO_CONNECTION)


_BY_NUMBER = {
    **dict.fromkeys((0x803381B9, 0x80070035), FailureCause.UNKNOWN_NAME),
    **dict.fromkeys((0x803380E4, 0x8033810C, 0x803381BB), FailureCause.NOT_TRUSTED),
    **dict.fromkeys((0x80338012, 0x80338126), FailureCause.NO_CONNECTION),
    **dict.fromkeys((0x8004100E, 0x80041010), FailureCause.NO_CLASS),
    0x80338029: FailureCause.TIMEOUT,
    # Two for an answer, and one for a request.
    **dict.fromkeys((0x80338047, 0x80338048, 0x80338111), FailureCause.TOO_LARGE),
    0x80041017: FailureCause.NO_COLUMN,
}
_BY_CATEGORY = {
    "AuthenticationError": FailureCause.NOT_TRUSTED,
    "ConnectionError": FailureCause.NO_CONNECTION,
    "OpenError": FailureCause.NO_CONNECTION,
    "OperationTimeout": FailureCause.TIMEOUT,
    **{cause.name: cause for cause in FailureCause},
}
REMEDIES = {
    FailureCause.NO_HYPER_V: "Turn on the Windows feature or server role Hyper-V, or enter another name.",
    FailureCause.HYPER_V_STOPPED: "Start the service Hyper-V Virtual Machine Management.",
    FailureCause.NO_HYPER_V_RIGHTS: (
        "Add your account to the group Hyper-V Administrators on that computer and sign in again, or start hvgui "
        "with Run as administrator."
    ),
    FailureCause.JOINED_CLUSTER: "Connect again to follow that cluster.",
    FailureCause.DENIED: CURES[AccessBarrier.DENIED],
    FailureCause.UNKNOWN_NAME: "Check the name, and try it with and without its domain.",
    FailureCause.NOT_TRUSTED: CURES[AccessBarrier.UNTRUSTED],
    FailureCause.NO_CONNECTION: f"Check that the computer is running. {CURES[AccessBarrier.NO_REMOTING]}",
    FailureCause.TIMEOUT: "Check the node's load, and that its WMI service responds.",
    FailureCause.TOO_LARGE: "Raise MaxEnvelopeSizekb of Windows Remote Management on this computer and on the nodes.",
}
_REMEDIES_BY_CLASS = {
    COUNTERS: "Rebuild the node's performance counters: run lodctr /R, then winmgmt /resyncperf.",
    "MSCluster_": "Check that this is a node of a cluster, and that its Cluster service is running.",
    "Msvm_": "Check that the service Hyper-V Virtual Machine Management is running on the node.",
    "Hyper-V-VMMS": "Check that your account can open the node's log Hyper-V-VMMS/Admin in Event Viewer.",
    EVENT_LOGS: "Check that your account can open the node's logs in Event Viewer.",
}


def failure_for(cause: FailureCause) -> QueryFailure:
    """Return a failure that hvgui has found by itself."""
    return QueryFailure(category=cause.name)


def cause_of(failure: QueryFailure) -> FailureCause:
    """Return why a query has failed."""
    if failure.is_denied:
        return FailureCause.DENIED
    return _BY_NUMBER.get(failure.hresult) or _BY_CATEGORY.get(failure.category, FailureCause.OTHER)


def is_harmless(query: WatchQuery, failure: QueryFailure) -> bool:
    """Return whether the failure also occurs on a healthy node, which lacks an optional class."""
    return query.is_optional and cause_of(failure) is FailureCause.NO_CLASS


def remedy_for(query: WatchQuery, failure: QueryFailure) -> str:
    """Return what to do about a failed query."""
    cause = cause_of(failure)
    if cause in REMEDIES:
        return REMEDIES[cause]
    if cause is FailureCause.NO_COLUMN and not query.wmi_class.startswith(COUNTERS):
        return "Check that the node runs Windows Server 2016 or later."
    for beginning, remedy in _REMEDIES_BY_CLASS.items():
        if query.wmi_class.startswith(beginning):
            return remedy
    return "Check the node's WMI with winmgmt /verifyrepository."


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


def unanswered_queries(answer: TimedAnswer, node: str) -> Iterator[UnansweredQuery]:
    """Yield the failures in an answer. `node` is empty if the cluster's name was asked."""
    if answer.is_refused:
        return  # `refusal_of` tells all of these in one message.
    for name, failure in answer.failures.items():
        query = ALL_QUERIES.get(name)
        if query is None or is_harmless(query, failure):
            continue
        if not cause_of(failure).is_unreached:
            problem = f"The query of {query.wmi_class} failed on {answer.computer}, so hvgui can't show {query.shows}."
        elif answer.part in (Part.STATES, Part.LOG):
            problem = f"Can't reach {answer.computer} to read {query.shows}."
        else:
            continue  # An unreachable computer is reported once, by the question about its states.
        sentences = filter(None, (problem, windows_reason(failure), remedy_for(query, failure)))
        yield UnansweredQuery(node, query.wmi_class, failure.hresult, " ".join(sentences))
