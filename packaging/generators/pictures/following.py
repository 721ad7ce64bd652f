"""The pictures of a followed cluster."""

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.source import SourceMessage
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.gui.shell.opening import Opened
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import PracticeSource
from hvgui.real_cluster.practice.simulated_cluster import DEFAULT_START_MS
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.real_cluster.steps.senders import PracticeSender
from hvgui.requests.vms.memory_and_processors import SetMemory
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


class _PracticeScene(Scene):
    """A scene on the practice cluster."""

    def _follow(self) -> None:
        self._source = _PracticeInSteps()
        self._session = FollowedSession(self._source, self._folder / f"{self.PICTURES[0]}.hvrec")
        self._session.work()
        self._gate = ChangeGate(self._session, PracticeSender(self._source.apply))
        self._app.window.show()
        self._app.show_opened(Opened(self._session, gate=self._gate))

    def _poll(self) -> None:
        self._source.step()
        self._session.work()
        self._process_events()


class ConfirmationScene(_PracticeScene):
    """The confirmation of a larger maximum for a running VM's memory."""

    PICTURES = ("confirm-step",)

    def play(self) -> None:
        """Ask for the step, and take the picture without sending it."""
        self._follow()
        for _ in range(10):
            self._poll()
        self._settle(1_000)
        bridge = self._app.bridge
        assert bridge is not None  # noqa: S101  the cluster is followed
        self._gate.allow(bridge.name)
        bridge.look_at_steps()

        vm = next(
            vm for vm in bridge.cluster.vms.values() if vm.state is VmState.RUNNING and vm.memory.settings.dynamic
        )
        settings = vm.memory.settings
        bridge.want_step(SetMemory(vm.id, replace(settings, maximum_bytes=2 * settings.maximum_bytes)))
        dialog = self._app.window.findChildren(ConfirmStep)[-1]
        # The VM is read again before the step is rehearsed.
        for _ in range(_MAX_STEPS):
            self._poll()
            self._settle(500)
            if dialog.proposal is not None:
                break
        self._settle(1_000)
        self._take("confirm-step", dialog)
        dialog.reject()


class FollowingScene(_PracticeScene):
    """The practice cluster, until one of its nodes has been silent for a while."""

    PICTURES = ("following",)

    def play(self) -> None:
        """Follow the practice cluster, and take the picture."""
        self._follow()
        silent_steps = 0
        for _ in range(_MAX_STEPS):
            self._poll()
            last = self._session.follower.last
            nodes = () if last is None else last.record.nodes
            silent_steps += any(node.unanswered_since_ns is not None for node in nodes)
            if silent_steps == 15:
                break
        self._settle(2_500)
        self._app.window.notice.dismiss()
        self._take("following", self._app.window)
