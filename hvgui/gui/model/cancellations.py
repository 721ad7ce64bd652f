"""Which request cancels which task."""

from hvgui.cluster.records.tasks import Task
from hvgui.requests.cancel import CancelRequest
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.core.request import Request

_KINDS = tuple(kind for kind in REQUEST_TYPES.values() if issubclass(kind, CancelRequest))


def cancellation_of(task: Task) -> Request | None:
    """Return the request that cancels a task, or None if tasks of its kind always run to their end."""
    for request_kind in _KINDS:
        if task.kind in request_kind.cancels:
            return request_kind(task=task.id)
    return None
