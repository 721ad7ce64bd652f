"""Warns of what a command without a dialog leaves behind, such as a start or a dragged VM."""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import Future
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject

from hvgui.cluster.results.afterward import AfterwardAnswer, warnings_among
from hvgui.cluster.results.rating import Rating
from hvgui.gui.style.translate import tr
from hvgui.requests.core.lasting import is_any_lasting
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_Answers = tuple[AfterwardAnswer, ...]
_MAX_WARNINGS = 3


class AfterwardNotices(QObject):
    """Tries such requests in the background, on the lab as it was before them. The command itself doesn't wait."""

    def __init__(self, bridge: Bridge, show_notice: Callable[[str, Rating], None]) -> None:
        super().__init__(bridge)
        self._bridge = bridge
        self._show_notice = show_notice
        self._titles: dict[Future[_Answers], str] = {}
        bridge.about_to_submit.connect(self._try)
        bridge.world_replaced.connect(self._forget)

    def _try(self, requests: tuple[Request, ...]) -> None:
        if self._bridge.is_in_past or not is_any_lasting(requests):
            return
        title = requests[0].title(self._bridge.cluster)
        if len(requests) > 1:
            title = tr("{title}, and {count} more", title=title, count=f"{len(requests) - 1:,}")
        trial = self._bridge.session.afterward(requests)
        self._titles[trial] = title
        self._bridge.follow(trial, self._on_answer)

    def _forget(self) -> None:
        """After an undo, the warning would be about nothing."""
        for trial in self._titles:
            trial.cancel()
        self._titles.clear()

    def _on_answer(self, trial: Future[_Answers]) -> None:
        title = self._titles.pop(trial, None)
        if title is None or trial.cancelled() or trial.exception() is not None:
            return
        for answer in warnings_among(trial.result())[:_MAX_WARNINGS]:
            self._show_notice(f"{title}: {answer.sentence}", Rating.WARNING)
