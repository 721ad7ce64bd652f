"""Changes memory settings that need a VM off: shuts it down, changes them, and starts it again."""

from __future__ import annotations

from concurrent.futures import Future
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VmState
from hvgui.cluster.tasks import Task, TaskKind, TaskState
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.look.translate import tr
from hvgui.gui.model.bridge import why_refused
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.lifecycle import ShutDownVm, StartVm
from hvgui.requests.memory import SetMemory
from hvgui.requests.problems import Problem, blockers

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


def restart_problems(cluster: Cluster, change: SetMemory) -> tuple[Problem, ...]:
    """Check all three steps, so that a VM isn't shut down if it couldn't start again."""
    if found := blockers(ShutDownVm(change.vm).check(cluster)):
        return found
    then = cluster.fork()
    off = replace(cluster.vms[change.vm], state=VmState.OFF, assigned_bytes=0)
    then.put(off)
    problems = change.check(then)
    if blockers(problems):
        return problems
    then.put(replace(off, memory=replace(off.memory, settings=change.settings)))
    return (*problems, *StartVm(change.vm).check(then))


class MemoryRestart(QObject):
    """Belongs to the lab, so it continues when its dialog is closed."""

    ended = Signal()

    def __init__(self, change: SetMemory, context: CommandContext, bridge: Bridge) -> None:
        super().__init__(bridge)
        self.change = change
        self.is_over = False
        self.is_changed = False
        """Whether the VM has its new settings."""
        self._window, self._bridge = context.window, bridge
        self._name = bridge.cluster.vms[change.vm].name
        bridge.tasks_ended.connect(self._take_ended)
        bridge.world_replaced.connect(self._take_world)
        bridge.follow(bridge.ask(ShutDownVm(change.vm)), self._take_answer)

    def _take_answer(self, future: Future[Receipt]) -> None:
        if why := why_refused(future):
            self._end(" ".join(why))

    def _take_ended(self, tasks: tuple[Task, ...]) -> None:
        for task in tasks:
            if self.is_over or task.vm != self.change.vm:
                continue
            if task.kind is TaskKind.START:
                self._end()
            elif task.kind is TaskKind.SHUT_DOWN and task.state is TaskState.SUCCEEDED:
                self._bridge.follow(self._bridge.ask(self.change), self._take_change)
            elif task.kind is TaskKind.SHUT_DOWN:
                self._end(tr("The memory of {vm} wasn't changed because it didn't shut down.", vm=self._name))

    def _take_change(self, future: Future[Receipt]) -> None:
        """Start the VM again, with its old settings if the new ones were refused."""
        if self.is_over:
            return
        why = why_refused(future)
        self.is_changed = not why
        if why:
            self._window.say(" ".join(why), "bad")
        self._bridge.follow(self._bridge.ask(StartVm(self.change.vm)), self._take_answer)

    def _take_world(self, _opening: object) -> None:
        """Stop after an undo or a jump to the past, where the next step would surprise the user."""
        text = "The restart of {vm} doesn't continue because the lab went to another moment."
        self._end("" if self.is_changed else tr(text, vm=self._name), "warning")

    def _end(self, why: str = "", tone: str = "bad") -> None:
        if self.is_over:
            return
        self.is_over = True
        if why:
            self._window.say(why, tone)
        self.ended.emit()
        self.deleteLater()


def restart_of(bridge: Bridge, vm: VmId) -> MemoryRestart | None:
    """Return the restart of a VM that is in progress."""
    return next((one for one in bridge.findChildren(MemoryRestart) if one.change.vm == vm and not one.is_over), None)
