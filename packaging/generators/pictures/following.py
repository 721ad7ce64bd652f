"""The picture of a followed cluster."""

from __future__ import annotations

from collections.abc import Callable

from hvgui.exchange.recording.source import SourceMessage
from hvgui.gui.shell.opening import Opened
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import PracticeSource
from hvgui.real_cluster.practice.simulated_cluster import DEFAULT_START_MS
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.senders import PracticeSender
from pictures.scene import Scene

_STEP_MS, _MAX_STEPS = 2_000, 1_000


class _PracticeInSteps(PracticeSource):
    """Has a clock of its own, and only reads when it's asked to."""

    def __init__(self) -> None:
        self.time_ms = DEFAULT_START_MS
        super().__init__(lambda: self.time_ms)

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        self._deliver = deliver
        self.step()

    def step(self) -> None:
        self.time_ms += _STEP_MS
        self.read(self._deliver)


class FollowingScene(Scene):
    """The practice cluster, until one of its nodes has been silent for a while."""

    PICTURES = ("following",)

    def play(self) -> None:
        """Follow the practice cluster, and take the picture."""
        source = _PracticeInSteps()
        session = FollowedSession(source, self._folder / "practice.hvrec")
        session.work()
        self._app.window.show()
        self._app.show_opened(Opened(session, gate=ChangeGate(session, PracticeSender(source.apply))))
        silent_steps = 0
        for _ in range(_MAX_STEPS):
            source.step()
            session.work()
            self._process_events()
            nodes = () if session.follower.last is None else session.follower.last.record.nodes
            silent_steps += any(node.unanswered_since_ns is not None for node in nodes)
            if silent_steps == 15:
                break
        self._settle(2_500)
        self._app.window.notice.dismiss()
        self._take("following", self._app.window)
