"""Turns a command and the selected objects into a plan: the requests that can be sent, and those that are refused."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.commands.command import RequestOf


class CommandPlan(msgspec.Struct, frozen=True):
    """What a command will do: the possible requests with their warnings, and the impossible ones with their reasons."""

    going: tuple[tuple[Request, tuple[Problem, ...]], ...] = ()
    """The requests that can be sent, each with its warnings."""
    staying: tuple[tuple[Request, Problem], ...] = ()
    """The requests that are refused, each with the first reason."""

    @property
    def warnings(self) -> tuple[Problem, ...]:
        """Warnings to show before the command runs."""
        problems = (problem for _, problems in self.going for problem in problems)
        return tuple(problem for problem in problems if problem.severity is Severity.WARNING)


class Planning:
    """Collects checked requests for a `CommandPlan`, one at a time, so that the caller can work in slices."""

    def __init__(self) -> None:
        self._going: list[tuple[Request, tuple[Problem, ...]]] = []
        self._staying: list[tuple[Request, Problem]] = []

    @property
    def plan(self) -> CommandPlan:
        """The plan so far."""
        return CommandPlan(tuple(self._going), tuple(self._staying))

    def add(self, request: Request, cluster: Cluster) -> None:
        """Check one more request."""
        self.add_checked(request, request.check(cluster))

    def add_checked(self, request: Request, problems: tuple[Problem, ...]) -> None:
        """Add a request with the result of its check."""
        blocking = blockers(problems)
        if blocking:
            self._staying.append((request, blocking[0]))
        else:
            self._going.append((request, problems))


def requests_for(request_of: RequestOf, cluster: Cluster, refs: tuple[Ref, ...]) -> Iterator[Request]:
    """Yield the requests of a command for the objects that still exist and have one."""
    for ref in refs:
        if ref.kind is not Kind.TASK and not exists(cluster, ref):
            continue
        request = request_of(cluster, ref)
        if request is not None:
            yield request
