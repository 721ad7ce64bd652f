"""Slow motion: the end of a live migration takes a second, and on request a person can watch it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.ids import VmId
from hvgui.cluster.tasks import Phase, Task, TaskKind

if TYPE_CHECKING:
    from hvgui.cluster.metrics import MigrationProgress
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

SLOW = 0.1
"""Simulated seconds per second while the VM is paused, and during the second before."""
_LAST_SECONDS = 1.0
_NEVER_FASTER_THAN = 4.0
"""Maximum speed as a multiple of the seconds left, so that the clock slows down in time at any speed."""
_ENDING = (Phase.BLACKOUT, Phase.STARTING, Phase.ARP)


class SlowMotion(QObject):
    """When on, slows the clock from just before a live migration pauses its VM until the pause ends."""

    changed = Signal(bool)
    """Emits whether it is on."""

    def __init__(self, bridge: Bridge, vm: VmId, parent: QObject) -> None:
        super().__init__(parent)
        self._bridge, self._vm = bridge, vm
        self._before: float | None = None
        """The requested speed before the clock was slowed down."""
        self.is_on = False
        self._progress: MigrationProgress | None = None
        bridge.frame_arrived.connect(self._take)

    def turn(self, is_on: bool) -> None:
        """Turn slow motion on or off."""
        if is_on != self.is_on:
            self.is_on = is_on
            self._follow()
            self.changed.emit(is_on)

    def watch(self, vm: VmId) -> None:
        """Follow another VM."""
        self._vm = vm

    def rest(self) -> None:
        """Stop following VMs, and reset the speed of the clock."""
        self.turn(False)

    def _take(self, frame: Frame) -> None:
        if self.is_on:
            task = self._task()
            found = (one for one in frame.migrations if task is not None and one.task == task.id)
            self._progress = next(found, self._progress)
            self._follow()

    def _follow(self) -> None:
        task = self._task() if self.is_on else None
        pace = self._bridge.pace
        if task is None:
            if self._before is not None:
                self._bridge.session.set_speed(self._before)
                self._before = None
            return
        normal = self._before if self._before is not None else pace.wanted_speed
        wanted = min(normal, self._speed(task))
        if wanted != pace.wanted_speed:
            self._before = normal
            self._bridge.session.set_speed(wanted)

    def _task(self) -> Task | None:
        vm = self._bridge.cluster.vms.get(self._vm)
        task = self._bridge.cluster.tasks.get(vm.task) if vm is not None and vm.task is not None else None
        return task if task is not None and task.kind is TaskKind.LIVE_MIGRATION else None

    def _speed(self, task: Task) -> float:
        if task.phase in _ENDING:
            return SLOW
        progress = self._progress
        if (
            progress is None
            or progress.task != task.id
            or progress.seconds_left_low is None
            or task.phase is not Phase.COPYING
        ):
            return float("inf")
        left = progress.seconds_left_low - _LAST_SECONDS
        # Use only a few steps, because each speed change is a message to the engine.
        return next((speed for speed in (60.0, 10.0, 2.0, 1.0) if speed <= left * _NEVER_FASTER_THAN), SLOW)
