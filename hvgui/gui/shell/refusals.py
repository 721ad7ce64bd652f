"""Keeps a refusal in the window's notice only for as long as its reason holds."""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.gui.commands.availability import known_availability
from hvgui.gui.commands.command import Command, chosen
from hvgui.gui.model.objects import existing_refs
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge, Refusal
    from hvgui.gui.shell.notice_bar import NoticeBar

_MAX_WATCHED = 20
"""Of a flood of refusals, the notice shows only the first few."""


class StandingRefusals:
    """Checks each refusal again whenever the commands are checked."""

    def __init__(self, notice: NoticeBar) -> None:
        self._notice = notice
        self._checks: dict[str, Callable[[], bool]] = {}

    def show(self, text: str, still_holds: Callable[[], bool], tone: Tone = Rating.WARNING) -> None:
        """Show a refusal until `still_holds` returns False."""
        self._checks[text] = still_holds
        self._notice.show_message(text, tone)

    def show_refused_request(self, bridge: Bridge, refusal: Refusal) -> None:
        """Show why the lab has refused a request."""
        request = refusal.submission.request
        text = f"{refusal.submission.title}: {' '.join(refusal.sentences)}"
        if bridge.is_in_past:
            self.show(text, lambda: bridge.is_in_past)
            return
        codes = _refusal_codes(bridge.cluster, request)
        self.show(text, lambda: _refusal_codes(bridge.cluster, request) == codes)

    def show_unavailable_command(self, command: Command, context: CommandContext, reason: str) -> None:
        """Show why a command can't be run on the objects of a context."""
        self.show(reason, partial(_has_same_obstacle, command, context, _obstacle_to(command, context)))

    def withdraw_outdated(self) -> None:
        """Remove the refusals whose reason is gone, or is another one now."""
        if not self._notice.text:
            self._checks.clear()
        for text, still_holds in list(self._checks.items())[:_MAX_WATCHED]:
            if not still_holds():
                del self._checks[text]
                self._notice.withdraw(text)

    def withdraw_all(self) -> None:
        """Remove all refusals, because their lab is closed."""
        for text in self._checks:
            self._notice.withdraw(text)
        self._checks.clear()


def _refusal_codes(cluster: Cluster, request: Request) -> set[str]:
    return {problem.code for problem in request.refusals(cluster)}


def _has_same_obstacle(command: Command, context: CommandContext, obstacle: object) -> bool:
    return _obstacle_to(command, context) == obstacle


def _obstacle_to(command: Command, context: CommandContext) -> object:
    """Return a value that stays the same for as long as a command is unavailable for the same reason."""
    command = command.as_offered(context)
    if existing_refs(context.cluster, context.refs) != context.refs:
        return None
    availability = known_availability(command, context)
    if availability is not None:
        return availability
    ref = chosen(command, context)[0]
    if command.objections is not None:
        return all(command.objections(context.cluster, ref))
    if command.request is None:
        return None
    request = command.request(context.cluster, ref)
    if request is None:
        return None
    return _refusal_codes(context.cluster, request)
