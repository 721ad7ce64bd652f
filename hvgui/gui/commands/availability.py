"""Finds out whether commands are available for the selection, and why not.

`availability_of` answers for one command, however long that takes. The window uses `AvailabilityChecker` instead: with
thousands of selected objects, it checks a few immediately and the rest in later turns of the event loop. Until then a
command keeps its previous state or stays enabled. When it is run, it reports every object that it couldn't act on.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial

import msgspec
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.command import Command, Objections, RequestOf, chosen, is_left_out, why_unsupported
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.request_commands import first_refusal
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import no_cluster_problem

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
        self._answers: dict[str, Availability] = {}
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
        self._answers.clear()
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

    def availability(self, command: Command) -> Availability:
        """Return whether the command is available, as of the last `renew`."""
        if self._is_stale:
            self.renew()
        if command.id not in self._answers:
            self._answers[command.id] = known_availability(command, self._context) or self._check_first(command)
        return self._answers[command.id]

    def check_ahead(self, commands: Iterable[Command]) -> None:
        """Begin the checks of a large selection, so that a menu that opens later finds their answers."""
        if len(self._refs) > FEW:
            for command in commands:
                if command.choices is None:
                    self.availability(command)

    def _check_first(self, command: Command) -> Availability:
        at_once = _CHECKED_AT_ONCE
        if command.id not in self._checks:
            self._checks[command.id] = availability_check_of(command, self._context)
            at_once = 0
        check = self._checks[command.id]
        check.ask(self._context.cluster, FEW if len(self._refs) <= FEW else at_once)
        if not check.is_certain and not self._slices.is_busy:
            self._slices.begin(self._check_remaining(), at_once=False)
        return check.answer or Availability(True)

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
                self._store_answer(command, check)
            self._slices.set_delay(_DELAY_MS)

    def _store_answer(self, command: str, check: AvailabilityCheck) -> None:
        answer = check.answer
        before = self._answers.get(command)
        if before is not None and answer is not None and answer != before:
            self._answers[command] = answer
            self.changed.emit()


_SELECT_FIRST = {
    Kind.VM: "Select a virtual machine first.",
    Kind.NODE: "Select a node first.",
    Kind.PLACE: "Select a site or rack first (in the tree, below Nodes).",
    Kind.NETWORK: "Select a network first (in the tree, below Networks).",
    Kind.LINK: "Select a node's link to a network first (in the tree, below Networks).",
    Kind.VOLUME: "Select a Cluster Shared Volume first.",
    Kind.LUN: "Select a LUN first (in the tree, below Storage).",
    Kind.SAN: "Select a storage system first (in the tree, below Storage).",
    Kind.DRIVE: "Select a drive first (on the page of the pool, below Storage).",
    Kind.SWITCH: "Select a virtual switch first (in the tree, below Virtual switches).",
    Kind.CLUSTER: "Select the cluster first.",
    Kind.DISK: "Select a disk first (on the Disks tab of a virtual machine).",
    Kind.FOLDER: "Select a folder first.",
    Kind.SEARCH: "Select a saved search first.",
    Kind.FILE: "Select a detached disk first (on the Detached disks tab of Storage).",
}
_MAX_PRIORITY_REFS = 500


def availability_of(command: Command, context: CommandContext) -> Availability:
    """Return whether the command is available, with the reason as a sentence if not.

    This can take long; the window uses `AvailabilityChecker`, which works in slices.
    """
    known = known_availability(command, context)
    if known is not None:
        return known
    check = availability_check_of(command, context)
    while check.answer is None:
        check.ask(context.cluster, 1)
    return check.answer


def known_availability(command: Command, context: CommandContext) -> Availability | None:
    """Return the availability if it doesn't depend on the selected objects, otherwise None."""
    command = command.as_offered(context)
    if reason := _reason_apart_from_objects(command, context):
        return Availability(False, reason)
    if command.is_global:
        return Availability(True)
    if not chosen(command, context):
        return Availability(False, nothing_selected(command))
    if command.request is None and command.objections is None:
        return Availability(True)
    return None


def _reason_apart_from_objects(command: Command, context: CommandContext) -> str:
    if reason := missing_feature_reason(command, context) or command.why_withheld(context.bridge):
        return reason
    if command.changes_lab and context.past_reason:
        return context.past_reason
    return "" if command.reason is None else command.reason(context)


def missing_feature_reason(command: Command, context: CommandContext) -> str:
    """Return why the open lab's release or kind of storage doesn't support the command, or an empty string."""
    if not context.has_lab:
        return ""
    if is_left_out(command, context):
        if command.needs_host:
            return tr("This is only for a standalone host.")
        return no_cluster_problem(context.cluster).message
    if command.not_applicable is not None and (why := command.not_applicable(context)):
        return why
    return why_unsupported(command.needs, context.cluster)


def availability_check_of(command: Command, context: CommandContext) -> AvailabilityCheck:
    """Return the check of the selected objects without starting it."""
    command = command.as_offered(context)
    if command.objections is not None:
        return AvailabilityCheck(command.objections, chosen(command, context))
    if command.request is None:
        raise ValueError(f"{command.id} asks nothing of objects")
    return AvailabilityCheck(partial(_refusals, command.request), chosen(command, context))


def nothing_selected(command: Command) -> str:
    """Return what must be selected first."""
    for kind, text in _SELECT_FIRST.items():
        if kind in command.on:
            return tr(text)
    return tr("Select a task first.")


def _refusals(request: RequestOf, cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield the objection to a command that can be run in only one way."""
    planned = request(cluster, ref)
    if planned is None:
        yield tr("Nothing to cancel.")
        return
    yield first_refusal(planned, cluster)


class Availability(msgspec.Struct, frozen=True):
    """Whether a command is available, with the reason if not."""

    enabled: bool
    reason: str = ""


class AvailabilityCheck:
    """Checks a command against the selected objects, a few at a time. It's available if any object allows it."""

    def __init__(self, objections: Objections, refs: tuple[Ref, ...]) -> None:
        self._objections = objections
        self._refs = refs
        self._position = 0
        self._remaining = len(refs)
        self._priority_refs: list[Ref] = []
        """Objects that have just changed, so that their answer may differ."""
        self._is_priority_ref = False
        self._current_objections: Iterator[str] | None = None
        self._first_reason = ""
        self._needs_another_round = False
        self.answer: Availability | None = None
        """The last reliable answer, or None."""
        self.rounds = 0
        """Number of reliable answers so far."""

    @property
    def is_certain(self) -> bool:
        """Whether the answer reflects the cluster at the last `renew`."""
        return self._remaining == 0

    def renew(self, changed: Sequence[Ref] = ()) -> None:
        """Start a new round after the cluster has changed.

        Changed objects are checked first, then the object that allowed the command last time. A running round is
        completed first; otherwise constant changes would prevent it from ever ending.
        """
        if self.answer == Availability(True):
            self._priority_refs = []
        else:
            self._priority_refs = [*self._priority_refs, *changed][-_MAX_PRIORITY_REFS:]
        self._needs_another_round = not self.is_certain
        self._remaining = self._remaining or len(self._refs)

    def ask(self, cluster: Cluster, most: int) -> None:
        """Check at most this number of objects."""
        checked = 0
        while checked < most and not self.is_certain:
            if self._current_objections is None:
                self._current_objections = self._objections(cluster, self._next_ref())
            why = next(self._current_objections, None)
            if why is None:
                self._skip_object()
                continue
            checked += 1
            if not why:
                self._end_round(Availability(True))
            elif self._position == 0 and not self._is_priority_ref:
                self._first_reason = self._first_reason or why

    def _next_ref(self) -> Ref:
        self._is_priority_ref = bool(self._priority_refs)
        if self._priority_refs:
            return self._priority_refs.pop()
        if self._position == 0:
            self._first_reason = ""
        return self._refs[self._position]

    def _skip_object(self) -> None:
        """Note that an object doesn't allow the command in any way."""
        self._current_objections = None
        if self._is_priority_ref:
            return
        self._position = (self._position + 1) % len(self._refs)
        self._remaining -= 1
        if self._remaining == 0:
            self._end_round(Availability(False, self._reason()))

    def _end_round(self, availability: Availability) -> None:
        self.answer = availability
        self._current_objections = None
        self._remaining = len(self._refs) if self._needs_another_round else 0
        self._needs_another_round = False
        self.rounds += 1

    def _reason(self) -> str:
        """Return the first object's reason."""
        more = len(self._refs) - 1
        if more == 0:
            return self._first_reason
        return tr("{reason} ({more} more can't be changed either.)", reason=self._first_reason, more=f"{more:,}")
