"""The sessions of a window and of `hvgui follow` on one cluster and one recording, which a test steps by turns."""

import time
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest

from hvgui.real_cluster.following import session_recorder
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import SimulatedCluster
from tests.harness.real_cluster.mornings import LoggedSource


class SideBySide:
    def __init__(self, simulated: SimulatedCluster, recording: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.simulated = simulated
        self.recording = recording
        self.sessions: dict[str, FollowedSession] = {}
        self.troubles: list[str] = []
        # While the window waits for the recording, the command has its turn.
        clock = SimpleNamespace(monotonic=time.monotonic, sleep=lambda _: self.sessions["follow"].work())
        monkeypatch.setattr(session_recorder, "time", clock)

    def start(self, program: str, prepare: Callable[[FollowedSession], object] = lambda _: None) -> None:
        """Connect `window` or `follow`. The other one records a poll while this one reads the settings."""
        source = LoggedSource(self.simulated)
        place = self.recording if program == "follow" else lambda _: self.recording
        session = FollowedSession(source, place, listener=lambda _: None, lends=program == "follow")
        session.board.on_trouble = self.troubles.append
        prepare(session)
        deliver = source.deliver

        def deliver_late(message) -> None:
            source.deliver = deliver
            self.poll(1)
            deliver(message)

        source.deliver = deliver_late
        session.work()
        self.sessions[program] = session

    def poll(self, count: int, seconds: float = 15) -> None:
        for _ in range(count):
            self.simulated.advance(seconds)
            for session in self.sessions.values():
                session.source.read(0)
                session.work()

    def end(self, program: str) -> None:
        self.sessions.pop(program).close()

    def close(self) -> None:
        for program in list(self.sessions):
            self.end(program)
