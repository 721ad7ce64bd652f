"""Defines commands as data: their title and menu, the objects that they act on, and what they do."""

from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.releases.profiles import PROFILES, TEST_LAB, Profile, capabilities
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.style.translate import tr
from hvgui.requests.core.problems import no_cluster_problem
from hvgui.requests.core.request import Request

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge

RequestOf = Callable[[Cluster, Ref], Request | None]
"""Returns the request of a command for one selected object, or None if there is none."""


Objections = Callable[[Cluster, Ref], Iterator[str]]
"""Returns an object's objection to each way of running the command (for example, one per target node).

An empty string means that this way is possible.
"""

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
    """Whether the entry has a check mark. None if it can't have one."""


class CommandPage(msgspec.Struct, frozen=True):
    """One page of the dialog that a command opens. The palette finds it, and `command#page` opens it."""

    id: str
    title: str
    words: tuple[str, ...] = ()
    """Other words that the palette finds it by."""
    needs: Callable[[Profile], bool] | None = None
    """Returns whether a release supports it."""
    not_applicable: Callable[[Cluster], str] | None = None
    """Returns why the page has nothing to show for a cluster, or an empty string."""
    needs_cluster: bool = False
    """Whether a standalone host goes without it."""

    def why_missing(self, cluster: Cluster) -> str:
        """Return why the dialog doesn't have this page on the cluster's release, or an empty string."""
        if self.needs_cluster and cluster.is_standalone:
            return no_cluster_problem(cluster).message
        if self.not_applicable is not None and (why := self.not_applicable(cluster)):
            return why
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
    """Whether the command asks for confirmation and shows what will be lost."""
    explanation: str = ""
    changes: bool | None = None
    """Whether the command changes the lab, which isn't possible in the past.

    None means that it does if it acts on objects.
    """
    needs: Callable[[Profile], bool] | None = None
    """Returns whether a release supports it.

    If not, menus omit it and the palette names the first release that does.
    """
    not_applicable: Callable[[CommandContext], str] | None = None
    """Returns why the command doesn't apply to the open lab's kind of storage, or an empty string.

    Menus then omit it.
    """
    needs_cluster: bool = False
    """Whether a standalone host goes without it: in menus, in the header and in the palette."""
    needs_host: bool = False
    """Whether only a standalone host has it."""
    naming: Callable[[CommandContext], str] | None = None
    """Returns the current title if it has more detail than `title`: `Undo Live migrate SQL01 to NODE2`."""
    followed: bool | Command = True
    """Whether the command applies to a followed cluster too, or its replacement there, under the same ID.

    Its requests never reach that cluster: they are forecast, and can be copied as PowerShell or rehearsed in a lab.
    """
    is_real_step: bool = False
    """Whether the command or its dialog leads to a step on a followed cluster. See `with_real_step`.

    Right-click menus list the other changes under Rehearse there.
    """

    def as_offered(self, context: CommandContext) -> Command:
        """Return the command itself, or what takes its place on the followed cluster that is shown."""
        if not isinstance(self.followed, Command) or not context.is_following:
            return self
        is_recording = context.bridge is not None and context.bridge.gate is None
        if self.followed.is_real_step and is_recording:
            return self
        return self.followed

    def why_withheld(self, bridge: Bridge | None) -> str:
        """Return why the command is disabled on the followed cluster that is shown, or an empty string."""
        if self.followed is False and bridge is not None and bridge.following is not None:
            return tr(ONLY_IN_A_LAB)
        return ""

    @property
    def is_global(self) -> bool:
        """Whether the command works without selected objects."""
        return not self.on

    @property
    def changes_lab(self) -> bool:
        """Whether the command changes the lab."""
        return bool(self.on) if self.changes is None else self.changes

    def named(self, context: CommandContext) -> str:
        """Return the current title."""
        offered = self.as_offered(context)
        if offered.naming is None:
            return tr(offered.title)
        return offered.naming(context)


def is_left_out(subject: Command | CommandPage, context: CommandContext) -> bool:
    """Return whether a command or a page isn't listed anywhere, because it's only for clusters or only for hosts."""
    if context.is_standalone:
        return subject.needs_cluster
    return isinstance(subject, Command) and subject.needs_host


def why_unsupported(needs: Callable[[Profile], bool] | None, cluster: Cluster) -> str:
    """Return which release has a feature that the cluster's lacks, or an empty string."""
    if needs is None or needs(capabilities(cluster.profile)):
        return ""
    first = next(profile for profile in PROFILES.values() if profile.name != TEST_LAB and needs(profile))
    if cluster.is_standalone:
        template = "Needs Windows Server {first} or later. This host runs {product}."
        return tr(template, first=first.title, product=cluster.profile.product)
    template = "Needs Windows Server {first} or later. This cluster runs {release}."
    return tr(template, first=first.title, release=cluster.profile.title)


def chosen(command: Command, context: CommandContext) -> tuple[Ref, ...]:
    """Return the selected objects that the command acts on."""
    return context.chosen(command.on)
