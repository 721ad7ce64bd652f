"""Defines commands as data, and determines whether a command is available and if not, why."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from functools import partial
from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.profiles import PROFILES, TEST_LAB, Profile, capabilities
from hvgui.gui.commands.inquiry import Availability, Inquiry, Objections
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.requests.problems import Problem, Severity, blockers
from hvgui.requests.request import Request

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

RequestOf = Callable[[Cluster, Ref], Request | None]
"""Returns the request of a command for one selected object, or None if there is none."""


@dataclass(frozen=True)
class MenuEntry:
    """One entry of a command's submenu."""

    title: str
    run: Callable[[CommandContext], None]
    reason: str = ""
    """Why the entry is unavailable, or an empty string."""
    explanation: str = ""
    checked: bool | None = None
    """Whether it has a check mark. None if it can't have one."""


@dataclass(frozen=True)
class Command:
    """One command. It creates requests, runs a function of the window, or opens a submenu."""

    id: str
    title: str
    menu: str
    """The menu name under which the palette lists it. Its position in the menus is set in `shell.menu_layout`."""
    on: frozenset[Kind] = frozenset()
    """Kinds of objects that it acts on. Empty if it acts on the window or the lab as a whole."""
    icon: str = ""
    shortcut: str = ""
    request: RequestOf | None = None
    run: Callable[[CommandContext], None] | None = None
    choices: Callable[[CommandContext], tuple[MenuEntry, ...]] | None = None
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
    naming: Callable[[CommandContext], str] | None = None
    """Returns the current title if it has more detail than `title`: `Undo Live migrate SQL01 to NODE2`."""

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
        return tr(self.title) if self.naming is None else self.naming(context)


@dataclass(frozen=True)
class CommandPlan:
    """What a command will do: the possible requests with their warnings, and the impossible ones with their reasons."""

    going: tuple[tuple[Request, tuple[Problem, ...]], ...] = field(default=())
    staying: tuple[tuple[Request, Problem], ...] = field(default=())

    @property
    def warnings(self) -> tuple[Problem, ...]:
        """Warnings to show before the command runs."""
        return tuple(one for _, problems in self.going for one in problems if one.severity is Severity.WARNING)


def verdict(command: Command, context: CommandContext) -> Availability:
    """Return whether the command is available, with the reason as a sentence if not. This can take long; the window
    uses `Judge`, which works in slices."""
    said = first_verdict(command, context)
    if said is not None:
        return said
    inquiry = inquiry_of(command, context)
    while inquiry.verdict is None:
        inquiry.ask(context.cluster, 1)
    return inquiry.verdict


def first_verdict(command: Command, context: CommandContext) -> Availability | None:
    """Return the availability if it doesn't depend on the selected objects, otherwise None."""
    if lack := release_lack(command, context):
        return Availability(False, lack)
    if command.changes_lab and context.past_reason:
        return Availability(False, context.past_reason)
    if command.reason is not None:
        reason = command.reason(context)
        if reason:
            return Availability(False, reason)
    if command.is_global:
        return Availability(True)
    if not chosen(command, context):
        return Availability(False, nothing_chosen(command))
    return Availability(True) if command.request is None and command.objections is None else None


def release_lack(command: Command, context: CommandContext) -> str:
    """Return which release supports the command if the open lab's release doesn't, otherwise an empty string."""
    if command.needs is None or not context.has_lab or command.needs(capabilities(context.cluster.profile)):
        return ""
    first = next(one for one in PROFILES.values() if one.name != TEST_LAB and command.needs(one))
    words = "Needs Windows Server {first} or later. This cluster runs {release}."
    return tr(words, first=first.title, release=context.cluster.profile.title)


def inquiry_of(command: Command, context: CommandContext) -> Inquiry:
    """Return the check of the selected objects without starting it."""
    if command.objections is not None:
        return Inquiry(command.objections, chosen(command, context))
    if command.request is None:
        raise ValueError(f"{command.id} asks nothing of objects")
    return Inquiry(partial(_refusals, command.request), chosen(command, context))


def chosen(command: Command, context: CommandContext) -> tuple[Ref, ...]:
    """Return the selected objects that the command acts on."""
    return context.chosen(command.on)


def plan(request: RequestOf, cluster: Cluster, refs: tuple[Ref, ...]) -> CommandPlan:
    """Return the checked requests for all selected objects."""
    planning = Planning()
    for _ in planning.steps(request, cluster, refs):
        pass
    return planning.plan


class Planning:
    """Plans a command object by object."""

    def __init__(self) -> None:
        self._going: list[tuple[Request, tuple[Problem, ...]]] = []
        self._staying: list[tuple[Request, Problem]] = []

    @property
    def plan(self) -> CommandPlan:
        """Return the plan so far."""
        return CommandPlan(tuple(self._going), tuple(self._staying))

    def steps(self, request: RequestOf, cluster: Cluster, refs: tuple[Ref, ...]) -> Iterator[None]:
        """Plan one object per step. Deleted objects are skipped."""
        for ref in refs:
            one = request(cluster, ref) if ref.kind is Kind.TASK or exists(cluster, ref) else None
            if one is not None:
                self._add(one, one.check(cluster))
            yield

    def _add(self, request: Request, problems: tuple[Problem, ...]) -> None:
        blocking = blockers(problems)
        if blocking:
            self._staying.append((request, blocking[0]))
        else:
            self._going.append((request, problems))


def nothing_chosen(command: Command) -> str:
    """Return what must be selected first."""
    return next((tr(words) for kind, words in _FIRST.items() if kind in command.on), tr("Select a task first."))


_FIRST = {
    Kind.VM: "Select a virtual machine first.",
    Kind.NODE: "Select a node first.",
    Kind.PLACE: "Select a site or rack first (in the tree, below Nodes).",
    Kind.NETWORK: "Select a network first (in the tree, below Networks).",
    Kind.LINK: "Select a node's link to a network first (in the tree, below Networks).",
    Kind.VOLUME: "Select a Cluster Shared Volume first.",
    Kind.LUN: "Select a LUN first (in the tree, below Storage).",
    Kind.SAN: "Select a storage system first (in the tree, below Storage).",
    Kind.SWITCH: "Select a virtual switch first (in the tree, below Virtual switches).",
    Kind.CLUSTER: "Select the cluster first.",
    Kind.DISK: "Select a disk first (on the Disks tab of a virtual machine).",
    Kind.FOLDER: "Select a folder first.",
    Kind.SEARCH: "Select a saved search first.",
    Kind.FILE: "Select a detached disk first (on the Detached disks tab of Storage).",
}


def _refusals(request: RequestOf, cluster: Cluster, ref: Ref) -> Iterator[str]:
    """Yield the objection to a command that can be run in only one way."""
    one = request(cluster, ref)
    if one is None:
        yield tr("Nothing to cancel.")
        return
    blocking = one.refusals(cluster)
    yield str(blocking[0]) if blocking else ""
