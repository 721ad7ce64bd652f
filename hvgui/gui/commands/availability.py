"""Finds out whether commands are available for the selection, and why not.

`verdict` answers for one command, however long that takes. The window uses `AvailabilityChecker` instead: with
thousands of selected objects, it checks a few immediately and the rest in later turns of the event loop. Until then a
command keeps its previous state or stays enabled. When it is run, it reports every object that it couldn't act on.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.command import Availability, AvailabilityCheck, Command, availability_check_of, first_verdict
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling import Slices

FEW = 64
"""Up to this number of objects, a command is checked immediately."""
_CHECKED_AT_ONCE = 8
"""Number of objects checked immediately for larger selections after a change. None are checked when the selection
changes, so that selecting thousands of rows is fast."""
_FIRST_DELAY_MS = 2
_DELAY_MS = 50
"""Pauses between slices, until every command has been checked and afterwards."""


class AvailabilityChecker(QObject):
    """Caches whether each command is available for the selection. Call `renew` when that may have changed."""

    changed = Signal()
    """Emitted when all selected objects were checked and a command's availability has changed."""

    def __init__(self, context: CommandContext, parent: QObject) -> None:
        super().__init__(parent)
        self._context = context
        self._verdicts: dict[str, Availability] = {}
        self._checks: dict[str, AvailabilityCheck] = {}
        self._vms: frozenset[VmId] = frozenset()
        self._refs: tuple[Ref, ...] = ()
        self._cluster: Cluster | None = None
        self._slices = Slices("ask chosen objects", self, delay_ms=_FIRST_DELAY_MS)
        self._changed: dict[VmId, None] = {}

    def look_at(self, vms: Iterable[VmId]) -> None:
        """Note objects that have changed since the last `renew`."""
        self._changed.update(dict.fromkeys(vms))

    def renew(self) -> None:
        """Check all commands again after the selection or the cluster has changed."""
        self._verdicts.clear()
        if self._is_stale:
            self._refs = self._context.refs
            self._cluster = self._current_cluster()
            self._vms = frozenset(self._context.vms())
            self._checks.clear()
            self._slices.stop()
            self._slices.set_delay(_FIRST_DELAY_MS)
        many = len(self._refs) > FEW
        changed = [Ref(Kind.VM, vm) for vm in self._changed if vm in self._vms] if many else []
        self._changed.clear()
        for check in self._checks.values():
            check.renew(changed)

    @property
    def _is_stale(self) -> bool:
        """Return whether the checks belong to an earlier selection or another moment."""
        return self._refs is not self._context.refs or self._cluster is not self._current_cluster()

    def _current_cluster(self) -> Cluster | None:
        return self._context.cluster if self._context.has_lab else None

    def verdict(self, command: Command) -> Availability:
        """Return whether the command is available, as of the last `renew`."""
        if self._is_stale:
            self.renew()
        if command.id not in self._verdicts:
            self._verdicts[command.id] = first_verdict(command, self._context) or self._check_first(command)
        return self._verdicts[command.id]

    def check_ahead(self, commands: Iterable[Command]) -> None:
        """Begin the checks of a large selection, so that a menu that opens later finds their answers."""
        if len(self._refs) > FEW:
            for command in commands:
                if command.choices is None:
                    self.verdict(command)

    def _check_first(self, command: Command) -> Availability:
        at_once = _CHECKED_AT_ONCE
        if command.id not in self._checks:
            self._checks[command.id] = availability_check_of(command, self._context)
            at_once = 0
        check = self._checks[command.id]
        check.ask(self._context.cluster, FEW if len(self._refs) <= FEW else at_once)
        if not check.is_certain and not self._slices.is_busy:
            self._slices.begin(self._check_remaining(), at_once=False)
        return check.verdict or Availability(True)

    def _check_remaining(self) -> Iterator[None]:
        """Check one object per step, for each command in turn, until all answers are reliable."""
        while not self._is_stale:
            unfinished = [(command, check) for command, check in self._checks.items() if not check.is_certain]
            if not unfinished:
                break
            for command, check in unfinished:
                rounds = check.rounds
                while check.rounds == rounds and not (check.is_certain or self._is_stale):
                    check.ask(self._context.cluster, 1)
                    yield
                self._store_verdict(command, check)
            self._slices.set_delay(_DELAY_MS)

    def _store_verdict(self, command: str, check: AvailabilityCheck) -> None:
        verdict = check.verdict
        before = self._verdicts.get(command)
        if before is not None and verdict is not None and verdict != before:
            self._verdicts[command] = verdict
            self.changed.emit()
