"""The usual `reason` and `run` functions of commands."""

from collections.abc import Callable

from hvgui.cluster.cluster import Cluster
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import blockers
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
        return first_refusal(request, context.cluster)

    return reason


def sends(request: Request) -> Callable[[CommandContext], None]:
    """Return a `run` function that sends this request."""

    def run(context: CommandContext) -> None:
        context.submit((request,))

    return run
