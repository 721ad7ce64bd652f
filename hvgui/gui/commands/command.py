"""Defines commands as data: their title and menu, the objects that they act on, and what they do."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB, Profile, capabilities
from hvgui.cluster.rules.health_checks import CHECK_OF_KIND
from hvgui.gui.commands.request_commands import first_refusal
from hvgui.gui.model.labels.releases import is_of_2008
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.needed_files import WRITES_TO_PARENT
from hvgui.requests.core.problems import Problem, Severity, blockers
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge

RequestOf = Callable[[Cluster, Ref], Request | None]
"""Returns the request of a command for one selected object, or None if there is none."""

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

Objections = Callable[[Cluster, Ref], Iterator[str]]
"""Returns an object's objection to each way of running the command (for example, one per target node).

An empty string means that this way is possible.
"""
_MAX_PRIORITY_REFS = 500

ONLY_IN_A_LAB = "This is only possible in a lab. Select Rehearse from here to open a lab of this moment."


FILE_MENU = "&File"
EDIT_MENU = "&Edit"
VM_MENU = "&Virtual machine"
CLUSTER_MENU = "&Cluster"
NODE_MENU = "&Node"
NETWORK_MENU = "Net&work"
STORAGE_MENU = "&Storage"
TIME_MENU = "&Time"
TASK_MENU = "Tas&k"
"""Not in the menu bar, only in the context menu of a task."""
VIEW_MENU = "V&iew"
HELP_MENU = "&Help"

VM = frozenset({Kind.VM})
VM_OR_TASK = frozenset({Kind.VM, Kind.TASK})
TASK = frozenset({Kind.TASK})
NODE = frozenset({Kind.NODE})
PLACE = frozenset({Kind.PLACE})
SWITCH = frozenset({Kind.SWITCH})
LUN = frozenset({Kind.LUN})
SAN = frozenset({Kind.SAN})


class MenuEntry(msgspec.Struct, frozen=True):
    """One entry of a command's submenu."""

    title: str
    run: Callable[[CommandContext], None]
    reason: str = ""
    """Why the entry is unavailable, or an empty string."""
    explanation: str = ""
    checked: bool | None = None
    """Whether it has a check mark. None if it can't have one."""


class CommandPage(msgspec.Struct, frozen=True):
    """One page of the dialog that a command opens. The palette finds it, and `command#page` opens it."""

    id: str
    title: str
    words: tuple[str, ...] = ()
    """Other words that the palette finds it by."""
    needs: Callable[[Profile], bool] | None = None
    """Returns whether a release supports it."""
    is_of_2008: bool = False
    """Whether it shows something that was new in 2008 R2, and that later releases take for granted."""

    def why_missing(self, cluster: Cluster) -> str:
        """Return why the dialog doesn't have this page on the cluster's release, or an empty string."""
        if self.is_of_2008 and not is_of_2008(cluster.profile):
            return tr("This shows what was new in Windows Server 2008 R2. Try it in the sample Two-node test lab.")
        return why_unsupported(self.needs, cluster)


class Command(msgspec.Struct, frozen=True):
    """One command. It creates requests, runs a function of the window, or opens a submenu."""

    id: str
    title: str
    menu: str
    """The menu name under which the palette lists it. Its position in the menus is set in `menu_layout`."""
    on: frozenset[Kind] = frozenset()
    """Kinds of objects that it acts on. Empty if it acts on the window or the lab as a whole."""
    icon: str = ""
    shortcut: str = ""
    request: RequestOf | None = None
    run: Callable[[CommandContext], object] | None = None
    choices: Callable[[CommandContext], tuple[MenuEntry, ...]] | None = None
    pages: tuple[CommandPage, ...] = ()
    option: tuple[str, RequestOf] | None = None
    """A check box of its confirmation, and the request that replaces `request` while that is selected."""
    reason: Callable[[CommandContext], str] | None = None
    """Returns why the command is unavailable apart from its requests, or an empty text. This is called often; checks
    of single objects belong in `objections`."""
    objections: Objections | None = None
    """For a command without requests: returns why each selected object doesn't allow it."""
    checked: Callable[[CommandContext], bool] | None = None
    asks: bool = False
    """Whether it asks for confirmation and shows what will be lost."""
    explanation: str = ""
    changes: bool | None = None
    """Whether it changes the lab, which isn't possible in the past. None means that it does if it acts on objects."""
    needs: Callable[[Profile], bool] | None = None
    """Returns whether a release supports it.

    If not, menus omit it and the palette names the first release that does.
    """
    not_applicable: Callable[[CommandContext], str] | None = None
    """Returns why it doesn't apply to the open lab's kind of storage, or an empty string. Menus then omit it."""
    naming: Callable[[CommandContext], str] | None = None
    """Returns the current title if it has more detail than `title`: `Undo Live migrate SQL01 to NODE2`."""
    followed: bool | Command = True
    """Whether it applies to a followed cluster too, or the command that takes its place there, under the same ID.

    Its requests never reach that cluster: they are forecast, and can be copied as PowerShell or rehearsed in a lab.
    """
    is_real_step: bool = False
    """Whether it leads to the confirmation of a step on a followed cluster. See `with_real_step`."""

    def as_offered(self, context: CommandContext) -> Command:
        """Return the command itself, or what takes its place on the followed cluster that is shown."""
        if not isinstance(self.followed, Command) or not context.is_following:
            return self
        is_recording = context.bridge is not None and context.bridge.gate is None
        if self.followed.is_real_step and is_recording:
            return self
        return self.followed

    def why_withheld(self, bridge: Bridge | None) -> str:
        """Return why it's disabled on the followed cluster that is shown, or an empty string."""
        if self.followed is False and bridge is not None and bridge.following is not None:
            return tr(ONLY_IN_A_LAB)
        return ""

    @property
    def is_global(self) -> bool:
        """Whether it works without selected objects."""
        return not self.on

    @property
    def changes_lab(self) -> bool:
        """Whether it changes the lab."""
        return bool(self.on) if self.changes is None else self.changes

    def named(self, context: CommandContext) -> str:
        """Return the current title."""
        offered = self.as_offered(context)
        if offered.naming is None:
            return tr(offered.title)
        return offered.naming(context)


def does_damage(problem: Problem) -> bool:
    """Return whether a warning says that the request would harm something."""
    return problem.cause in CHECK_OF_KIND or problem.code == WRITES_TO_PARENT


class CommandPlan(msgspec.Struct, frozen=True):
    """What a command will do: the possible requests with their warnings, and the impossible ones with their reasons."""

    going: tuple[tuple[Request, tuple[Problem, ...]], ...] = ()
    """The requests that can be sent, each with its warnings."""
    staying: tuple[tuple[Request, Problem], ...] = ()
    """The requests that are refused, each with the first reason."""

    @property
    def warnings(self) -> tuple[Problem, ...]:
        """Warnings to show before the command runs."""
        problems = (problem for _, problems in self.going for problem in problems)
        return tuple(problem for problem in problems if problem.severity is Severity.WARNING)


def verdict(command: Command, context: CommandContext) -> Availability:
    """Return whether the command is available, with the reason as a sentence if not.

    This can take long; the window uses `AvailabilityChecker`, which works in slices.
    """
    known = first_verdict(command, context)
    if known is not None:
        return known
    check = availability_check_of(command, context)
    while check.verdict is None:
        check.ask(context.cluster, 1)
    return check.verdict


def first_verdict(command: Command, context: CommandContext) -> Availability | None:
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
    if command.not_applicable is not None and (why := command.not_applicable(context)):
        return why
    return why_unsupported(command.needs, context.cluster)


def why_unsupported(needs: Callable[[Profile], bool] | None, cluster: Cluster) -> str:
    """Return which release has a feature that the cluster's lacks, or an empty string."""
    if needs is None or needs(capabilities(cluster.profile)):
        return ""
    first = next(profile for profile in PROFILES.values() if profile.name != TEST_LAB and needs(profile))
    template = "Needs Windows Server {first} or later. This cluster runs {release}."
    return tr(template, first=first.title, release=cluster.profile.title)


def availability_check_of(command: Command, context: CommandContext) -> AvailabilityCheck:
    """Return the check of the selected objects without starting it."""
    command = command.as_offered(context)
    if command.objections is not None:
        return AvailabilityCheck(command.objections, chosen(command, context))
    if command.request is None:
        raise ValueError(f"{command.id} asks nothing of objects")
    return AvailabilityCheck(partial(_refusals, command.request), chosen(command, context))


def chosen(command: Command, context: CommandContext) -> tuple[Ref, ...]:
    """Return the selected objects that the command acts on."""
    return context.chosen(command.on)


class Planning:
    """Collects checked requests for a `CommandPlan`, one at a time, so that the caller can work in slices."""

    def __init__(self) -> None:
        self._going: list[tuple[Request, tuple[Problem, ...]]] = []
        self._staying: list[tuple[Request, Problem]] = []

    @property
    def plan(self) -> CommandPlan:
        """The plan so far."""
        return CommandPlan(tuple(self._going), tuple(self._staying))

    def add(self, request: Request, cluster: Cluster) -> None:
        """Check one more request."""
        problems = request.check(cluster)
        blocking = blockers(problems)
        if blocking:
            self._staying.append((request, blocking[0]))
        else:
            self._going.append((request, problems))


def requests_for(request_of: RequestOf, cluster: Cluster, refs: tuple[Ref, ...]) -> Iterator[Request]:
    """Yield the requests of a command for the objects that still exist and have one."""
    for ref in refs:
        if ref.kind is not Kind.TASK and not exists(cluster, ref):
            continue
        request = request_of(cluster, ref)
        if request is not None:
            yield request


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
        self.verdict: Availability | None = None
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
        if self.verdict == Availability(True):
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
        self.verdict = availability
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
