"""The whole program on a followed cluster, whose readings come from a simulation when the story asks for them.

The fixture `follow` of the stories makes one: `followed = follow(record)`, then `followed.simulated.apply(request)` and
`followed.read(seconds)`.
"""

from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path

import pytest
from PySide6.QtWidgets import QApplication

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.run import Outcome
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.following import rehearsing
from hvgui.gui.shell.following.controls import FollowingControls
from hvgui.gui.shell.following.notifications import Notifier
from hvgui.gui.shell.opening import Opened
from hvgui.gui.shell.panes.lab_panes import LabPanes
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.senders import PracticeSender, StepSender
from hvgui.requests.core.request import Request
from tests.harness.real_cluster.carried_cluster import apply_at_once
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.window.lockstep import LockstepBot


class FollowedWindow:
    """The simulation has IDs of its own, so objects go by their names."""

    def __init__(
        self,
        qtbot: LockstepBot,
        application: QApplication,
        monkeypatch: pytest.MonkeyPatch,
        source: SteppedSource,
        recording: Path | None,
        sender: StepSender | None = None,
    ) -> None:
        """Without a `sender`, steps go straight to the simulation."""
        self.source, self.simulated, self._qtbot = source, source.simulated, qtbot
        self.rehearsals: list[Path] = []
        """The labs that Rehearse from here would have opened in other windows."""
        self.notifications: list[str] = []
        monkeypatch.setattr(rehearsing, "start_window", lambda lab, _speed: not self.rehearsals.append(lab))
        monkeypatch.setattr(Notifier, "notify", lambda _, title, text: self.notifications.append(f"{title}: {text}"))
        self.session = FollowedSession(source, recording)
        self.applied: list[Request] = []
        """The requests of steps that have reached the simulation that way."""
        self.gate = ChangeGate(self.session, sender or PracticeSender(self._apply))
        self.app = Application(application)
        self.window = self.app.window
        qtbot.addWidget(self.window)
        while self.session.work():
            pass
        self.session.connected.result(0)
        self.window.show()
        self.app.show_opened(Opened(self.session, gate=self.gate))
        self.read(0)

    def _apply(self, request_for: Callable[[Cluster], Request]) -> Future[Outcome]:
        return apply_at_once(self.simulated, self.applied, request_for)

    def read(self, seconds: float = 5, *, every: float = 5) -> None:
        """Let time pass with a reading every few seconds, and wait until the window shows the last one and
        its verdict."""
        while seconds > every:
            self.source.read(every)
            self.session.work()
            seconds -= every
        self.source.read(seconds)
        self._qtbot.wait_for_answers()

    @property
    def bridge(self) -> Bridge:
        assert self.app.bridge is not None
        return self.app.bridge

    @property
    def cluster(self) -> Cluster:
        """The window's cluster."""
        return self.bridge.cluster

    @property
    def panes(self) -> LabPanes:
        assert self.window.panes is not None
        return self.window.panes

    @property
    def controls(self) -> FollowingControls:
        """The band, the time row and the veil."""
        assert self.window.controls.following is not None
        return self.window.controls.following

    def vm(self, name: str, *, simulated: bool = False) -> VmId:
        """Return the ID of a VM in the window, or in the simulation."""
        cluster = self.simulated.world.cluster if simulated else self.cluster
        return next(vm.id for vm in cluster.vms.values() if vm.name == name)

    def node(self, name: str, *, simulated: bool = False) -> NodeId:
        """Return the ID of a node in the window, or in the simulation."""
        cluster = self.simulated.world.cluster if simulated else self.cluster
        return next(node.id for node in cluster.nodes.values() if node.name == name)

    def close(self) -> None:
        """Close the window and the session."""
        self.app._closing.let_go()
        self.window.close()
        self.app.close()
        self.app.deleteLater()
