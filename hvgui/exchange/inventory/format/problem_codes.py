"""What the codes of an inventory's problem say. Its message is translated, so only the numbers in it count."""

from hvgui.cluster.records.gaps import AccessBarrier
from hvgui.cluster.values.error_rows import FailureCause, FileTrouble, PathKind
from hvgui.cluster.values.windows_errors import codes_in_text, file_trouble, path_kind_in, query_cause
from hvgui.exchange.inventory.format.powershell_json import LONGEST_NOTE, PsObject

IN_USE_ID = "ObjectInUse"
UNSPECIFIED_ID = "Unspecified"
ANSWER_IDS = (
    *(IN_USE_ID, UNSPECIFIED_ID, "OperationFailed", "ObjectNotFound", "NotSupported"),
    *("InvalidParameter", "InvalidArgument", "InvalidOperation", "InvalidState"),
)
"""The error IDs with which Hyper-V itself answers. After any other, the query may never have reached it."""
_DENIAL_IDS = ("AccessDenied", "ClusterAccessDenied", "PermissionDenied")
_BARRIERS = {barrier.value: barrier for barrier in AccessBarrier}


def error_id_of(problem: PsObject) -> str:
    """Return a problem's error ID without the cmdlet."""
    return problem.text("errorId").partition(",")[0]


def error_codes_of(problem: PsObject) -> list[int]:
    """Return a problem's error codes, the most telling first."""
    texts = (*problem.names("errorCodes"), error_id_of(problem), problem.text("message", longest=LONGEST_NOTE))
    return codes_in_text(" ".join(texts))


def barrier_of(problem: PsObject) -> AccessBarrier | None:
    """Return what has kept the collector from an answer, if that is known."""
    if barrier := _BARRIERS.get(problem.text("cause")):
        return barrier
    # A file share has rights of its own, which an administrator of the nodes may lack too.
    if path_kind_in(problem.text("where", longest=LONGEST_NOTE)) is PathKind.SHARE:
        return None
    if error_id_of(problem) in _DENIAL_IDS or any(map(is_denial, error_codes_of(problem))):
        return AccessBarrier.DENIED
    return None


def is_denial(code: int) -> bool:
    """Return whether an error code says that access to a computer or a file was denied."""
    return query_cause(code) is FailureCause.DENIED or file_trouble(code) is FileTrouble.DENIED
