"""Builds commands that only send requests, with their availability and submenus."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from functools import partial

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.availability import FEW
from hvgui.gui.commands.command import MenuEntry
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import Problem, blockers
from hvgui.requests.core.request import Request


def no_lab(context: CommandContext) -> str:
    """Return why a command that needs only an open lab is unavailable."""
    return "" if context.has_lab else tr("No lab is open.")


def not_one_vm(context: CommandContext) -> str:
    """Return why a command that needs exactly one VM is unavailable."""
    if context.one_vm is not None:
        return ""
    return tr("Select one virtual machine.")


def no_vm(context: CommandContext) -> str:
    """Return why a command that needs VMs is unavailable."""
    return "" if context.vms() else tr("Select a virtual machine first.")


def first_refusal(request: Request, cluster: Cluster) -> str:
    """Return the first reason why a request is refused, with its remedy, or an empty string."""
    return next(map(str, request.refusals(cluster)), "")


def always_refused(context: CommandContext, request: Request, code: str) -> str:
    """Return why a dialog or menu is unavailable if its request has this problem code whatever is entered."""
    if not context.has_lab:
        return no_lab(context)
    problems = blockers(request.check(context.cluster))
    return next((str(problem) for problem in problems if problem.code == code), "")


def why_not(request: Request) -> Callable[[CommandContext], str]:
    """Return a function that says why this request can't be sent."""

    def reason(context: CommandContext) -> str:
        if not context.has_lab:
            return no_lab(context)
        refusals = request.refusals(context.cluster)
        return str(refusals[0]) if refusals else ""

    return reason


def sends(request: Request) -> Callable[[CommandContext], None]:
    """Return a `run` function that sends this request."""

    def run(context: CommandContext) -> None:
        context.submit((request,))

    return run


def entry(
    context: CommandContext,
    title: str,
    requests: Sequence[Request],
    run: Callable[[CommandContext], None] | None = None,
    *,
    checked: bool | None = None,
) -> MenuEntry:
    """Return a menu entry that is available if one of its requests is possible, and shows the reason or warning. It
    sends the possible requests unless `run` is given.

    A menu can't wait for thousands of requests to be checked. If the first few are impossible, the entry stays enabled
    and gives the reason when it is used.
    """
    checks: list[tuple[Problem, ...]] = []
    for request in requests[:FEW]:
        checks.append(request.check(context.cluster))
        if not blockers(checks[-1]):
            break
    is_possible = not blockers(checks[-1])
    if not is_possible and len(requests) <= FEW:
        return MenuEntry(title, _nothing, reason=str(blockers(checks[0])[0]), checked=checked)
    warnings = "\n".join(map(str, checks[-1])) if is_possible else ""
    return MenuEntry(title, run or partial(_send, requests=tuple(requests)), explanation=warnings, checked=checked)


def _nothing(context: CommandContext) -> None:
    """Do nothing. Used for unavailable entries."""


def _send(context: CommandContext, requests: tuple[Request, ...]) -> None:
    possible = tuple(request for request in requests if not blockers(request.check(context.cluster)))
    context.submit(possible or requests[:1])
