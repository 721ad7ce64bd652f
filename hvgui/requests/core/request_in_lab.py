"""A request together with the cluster that it was made for, from which its PowerShell can be written at any time."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.requests.core.request import Request


class RequestInLab(NamedTuple):
    """A request and the state before it. Requests that are made together have the same `cluster` object."""

    request: Request
    cluster: Cluster
    """A copy that nothing changes anymore."""
    now_ns: int | None = None
    """The lab's time, once the request has been made."""

    def statements(self) -> str:
        """Return the request's commands, without the guards of its step."""
        if self.now_ns is None:
            return self.request.statements(self.cluster)
        return self.request.statements_at(self.cluster, self.now_ns)


def requests_in_lab(requests: Iterable[Request], cluster: Cluster) -> tuple[RequestInLab, ...]:
    """Return requests that are made together, with a copy of the cluster as it is now."""
    requests = tuple(requests)
    if not requests:
        return ()
    before = cluster.fork()
    return tuple(RequestInLab(request, before) for request in requests)


Copyable = Sequence[RequestInLab] | str
"""Requests, or PowerShell that has been written already, such as that of a real step."""
