"""Builds menus for the current selection, with the reason for each disabled entry.

An entry keeps its place whatever the state of its object, because the hand remembers it. So an unavailable entry is
gray instead of missing, and reasons come after the last entry. An obvious reason is only a tooltip. The
exceptions are the entries of a running job, and those that are `OnlyFor` some objects.

Of a pair of opposite commands, only the relevant one is offered. If neither is available, the object's state determines
which one is shown with its reason.
"""

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QMenu, QWidget, QWidgetAction

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.ids import VolumeId
from hvgui.gui.commands.availability import missing_feature_reason
from hvgui.gui.commands.command import ONLY_IN_A_LAB, Command, MenuEntry, chosen
from hvgui.gui.model.cancellations import cancellation_of
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.shell.menus.all_commands import BY_ID, JOB_KINDS
from hvgui.gui.shell.menus.followed_menus import with_rehearsals_apart
from hvgui.gui.shell.menus.menu_layout import (
    LINE,
    MAX_ENTRIES,
    DuringJob,
    FirstOf,
    Layout,
    LayoutEntry,
    OnlyFor,
    PageEntry,
    Submenu,
    as_shown,
)
from hvgui.gui.shell.menus.obvious_reasons import is_reason_obvious
from hvgui.gui.style.accessibility import CommandMenu
from hvgui.gui.style.icons import icon
from hvgui.gui.style.plain_text import escape_mnemonic, without_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox, spring
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.vms.lifecycle import ResumeVm

if TYPE_CHECKING:
    from hvgui.gui.commands.availability import AvailabilityChecker
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.shell.menus.command_registry import CommandRegistry

_MAX_REASONS = 6
"""With more reasons, a submenu would be taller than a small screen, so tooltips show them instead."""

_MAX_REASON_WIDTH = 340
_SEVERAL = 3

OPPOSITES: dict[str, str] = {
    "vm.start": "vm.shut-down",
    "vm.resume": "vm.pause",
    "node.resume": "node.drain",
    "node.start-service": "node.stop-service",
    "node.power-on": "node.shut-down",
    "node.add": "node.evict",
    "node.storage-maintenance-off": "node.storage-maintenance-on",
    "volume.bring-online": "volume.take-offline",
    "volume.redirect-off": "volume.redirect-on",
    "volume.maintenance-off": "volume.maintenance-on",
}
"""Commands that reverse another one."""
_REVERSED_BY = {forth: back for back, forth in OPPOSITES.items()}

_ONLY_WHILE_FOLLOWING = frozenset({"file.allow-changes", "file.steps", "file.daily-report"})

_IS_IN_STATE_TO_END: dict[str, Callable[[Cluster, Ref], bool]] = {
    "vm.start": lambda cluster, ref: not cluster.vms[ref.vm].state.holds_memory,
    "vm.resume": lambda cluster, ref: ResumeVm(ref.vm).fits(cluster.vms[ref.vm]),
    "node.resume": lambda cluster, ref: cluster.nodes[ref.node].state is NodeState.PAUSED,
    "node.start-service": lambda cluster, ref: cluster.nodes[ref.node].state is NodeState.DOWN,
    "node.power-on": lambda cluster, ref: not cluster.nodes[ref.node].has_power,
}
"""Returns whether an object is in the state that the command ends."""

_ENDED_VOLUME_STATES = {
    "volume.bring-online": VolumeState.OFFLINE,
    "volume.redirect-off": VolumeState.REDIRECTED,
    "volume.maintenance-off": VolumeState.MAINTENANCE,
}
"""The state that each command ends. It alone decides, because a volume whose state wasn't read allows all commands."""


class ChoiceAction(QAction):
    """One entry of a command's submenu."""

    def __init__(self, choice: MenuEntry, registry: CommandRegistry, parent: QMenu) -> None:
        super().__init__(escape_mnemonic(choice.title), parent)
        self._choice = choice
        self._registry = registry
        self.setEnabled(not choice.reason)
        self.setToolTip(choice.reason or choice.explanation)
        if choice.checked is not None:
            self.setCheckable(True)
            self.setChecked(choice.checked)
        self.triggered.connect(self._choose)

    def _choose(self) -> None:
        self._choice.run(self._registry.context)
        self._registry.refresh()


class ListAction(QAction):
    """Opens the choices of a command as a list that can be searched."""

    def __init__(self, title: str, command: Command, registry: CommandRegistry, parent: QMenu) -> None:
        super().__init__(f"{escape_mnemonic(title)}...", parent)
        self.command = command
        self._registry = registry
        self.triggered.connect(self._open)

    def _open(self) -> None:
        self._registry.context.window.show_palette((self.command,))


class ChoiceMenu(CommandMenu):
    """A submenu that is filled when it opens: nodes with their ratings, recent files."""

    def __init__(self, command: Command, registry: CommandRegistry, parent: QWidget | None) -> None:
        super().__init__(tr(command.title), parent)
        self.command = command
        self._registry = registry
        self.setObjectName(f"menu {command.id}")
        self.aboutToShow.connect(self.fill)

    def fill(self) -> None:
        """Fill the submenu again. If there are too many choices, the last entry lists all of them."""
        self.clear()
        if self.command.choices is None or not self._registry.checker.availability(self.command).enabled:
            return
        choices = self.command.choices(self._registry.context)
        listed = choices if len(choices) <= MAX_ENTRIES else choices[: MAX_ENTRIES - 1]
        actions = [ChoiceAction(choice, self._registry, self) for choice in listed]
        self.addActions(actions)
        if listed is not choices:
            title = tr("All {count}", count=f"{len(choices):,}")
            self.addAction(ListAction(title, self.command, self._registry, self))
        pairs = zip(actions, listed, strict=True)
        reasons: dict[QAction, str] = {action: choice.reason for action, choice in pairs if choice.reason}
        if len(set(reasons.values())) <= _MAX_REASONS:
            add_reasons(self, reasons)


class LaidOutMenu(CommandMenu):
    """A menu of the menu bar, or without a title a context menu."""

    def __init__(self, title: str, layout: Layout, registry: CommandRegistry, parent: QWidget) -> None:
        super().__init__(title, parent)
        self._layout = layout
        self._registry = registry

    def fill(self) -> None:
        """Fill the menu for the selection as it is now."""
        for submenu in self.findChildren(QMenu):
            submenu.deleteLater()
        self.clear()
        self._registry.refresh()
        layout = as_shown(self._layout, self._registry.context)
        if self._registry.context.is_following and not self.title():
            layout = with_rehearsals_apart(layout)
        self._fill(self, layout)

    def _fill(self, menu: QMenu, layout: Layout) -> None:
        reasons: dict[QAction, str] = {}
        is_line_due = False
        for entry in layout:
            is_line_due = is_line_due or entry == LINE
            for action, reason in self._actions(entry, menu):
                if is_line_due and menu.actions():
                    menu.addSeparator()
                is_line_due = False
                menu.addAction(action)
                if reason:
                    reasons[action] = reason
        add_reasons(menu, reasons)

    def _actions(self, entry: LayoutEntry, menu: QMenu) -> list[tuple[QAction, str]]:
        """Return the current actions for a layout entry, with the reason for any that is disabled."""
        if isinstance(entry, PageEntry):
            return self._page_actions(entry, menu)
        commands = self._commands(entry)
        if not isinstance(entry, Submenu) or not commands:
            return list(map(partial(self._action, menu), commands))
        submenu = CommandMenu(tr(entry.title), menu)
        submenu.setObjectName(f"menu {entry.title.lower()}")
        submenu.setIcon(icon(entry.icon))
        self._fill(submenu, entry.entries)
        return [(submenu.menuAction(), "")]

    def _page_actions(self, entry: PageEntry, menu: QMenu) -> list[tuple[QAction, str]]:
        context = self._registry.context
        command = BY_ID[entry.command]
        page = next(page for page in command.pages if page.id == entry.page)
        if not context.has_lab or missing_feature_reason(command, context) or page.why_missing(context.cluster):
            return []
        if entry.suits_selection is not None and not entry.suits_selection(context):
            return []
        reason = self._registry.checker.availability(command).reason
        if entry.needs_lab and context.is_following:
            reason = tr(ONLY_IN_A_LAB)
        title = tr(entry.title) if entry.title else f"{tr(page.title)}..."
        explanation = tr(entry.explanation or command.explanation)
        choice = MenuEntry(title, partial(_open_page, entry), reason, explanation)
        action = ChoiceAction(choice, self._registry, menu)
        action.setObjectName(f"{entry.command}#{entry.page}")
        action.setIcon(icon(entry.icon))
        return [(action, reason)]

    def _commands(self, entry: LayoutEntry) -> tuple[Command, ...]:
        checker = self._registry.checker
        if isinstance(entry, Submenu):
            return tuple(command for child in entry.entries for command in self._commands(child))
        if isinstance(entry, FirstOf):
            commands = [BY_ID[command_id] for command_id in entry.commands]
            supported = [command for command in commands if not missing_feature_reason(command, self._registry.context)]
            available = [command for command in supported if checker.availability(command).enabled]
            return tuple(available or supported)[:1]
        if isinstance(entry, DuringJob):
            if not _has_running_job(self._registry.context):
                return ()
            return tuple(BY_ID[command_id] for command_id in entry.commands)
        if isinstance(entry, OnlyFor) and entry.suits_selection(self._registry.context):
            entry = entry.command
        if isinstance(entry, PageEntry | OnlyFor) or entry == LINE:
            return ()
        return offered(entry, self._registry.context, checker)

    def _action(self, menu: QMenu, command: Command) -> tuple[QAction, str]:
        availability = self._registry.checker.availability(command)
        reason_below = availability.reason
        if reason_below and is_reason_obvious(command, self._registry.context):
            reason_below = ""
        if command.choices is None:
            return self._registry.actions[command.id], reason_below
        action: QAction
        if menu is self:
            action = ChoiceMenu(command, self._registry, menu).menuAction()
        else:
            action = ListAction(tr(command.title), command, self._registry, menu)
            action.setObjectName(command.id)
        if command.icon:
            action.setIcon(icon(command.icon))
        action.setEnabled(availability.enabled)
        action.setToolTip(availability.reason or tr(command.explanation))
        return action, reason_below


class ReasonRow(QWidgetAction):
    """A non-interactive line of text after the commands."""

    def __init__(self, reason: str, menu: QMenu, subject: str = "") -> None:
        """`subject`: the titles of the entries that it is about. Without one, it is about the whole menu."""
        super().__init__(menu)
        self.reason = reason
        self.setEnabled(False)
        text = tr("{subject}: {reason}", subject=subject, reason=reason) if subject else reason
        row = QWidget(menu)
        label = Label(text, row, role="reason", name="reason" if subject else "common reason")
        label.setWordWrap(True)
        label.ensurePolished()
        # A menu asks for a row's size only once and doesn't support wrapping.
        width = min(_MAX_REASON_WIDTH, label.fontMetrics().horizontalAdvance(text) + 4)
        label.setFixedSize(width, label.heightForWidth(width))
        sign = ToneIcon(row, "info-circle", Ink.MUTED if subject else Ink.ACCENT, 16)
        row.setLayout(hbox((sign, 0, Qt.AlignmentFlag.AlignTop), label, spring(), margins=(10, 4, 12, 4), spacing=10))
        if not subject:
            row.setProperty("role", "common reason")
            row.setAttribute(Qt.WidgetAttribute.WA_StyledBackground)
        self.setDefaultWidget(row)


def add_reasons(menu: QMenu, reasons: dict[QAction, str]) -> None:
    """End a menu with the reasons for its unavailable entries, each once."""
    titles_by_reason: dict[str, list[str]] = {}
    for action, reason in reasons.items():
        titles_by_reason.setdefault(reason, []).append(without_mnemonic(action.text()).removesuffix("..."))
    if titles_by_reason:
        menu.addSeparator()
    for reason, titles in titles_by_reason.items():
        # A reason of many entries, such as viewing the past, is about the whole menu.
        subject = ", ".join(titles) if len(titles) < _SEVERAL else ""
        menu.addAction(ReasonRow(reason, menu, subject))


def _open_page(entry: PageEntry, context: CommandContext) -> None:
    context.window.run_command(entry.command, entry.page)


def _has_running_job(context: CommandContext) -> bool:
    """Return whether the selection has a task with a dialog to show, or one that can be canceled."""
    if not context.has_lab:
        return False
    selected = set(context.refs)
    for task in context.cluster.tasks.values():
        is_selected = Ref(Kind.TASK, task.id) in selected or vm_ref(task.vm) in selected
        if is_selected and (task.kind in JOB_KINDS.by_task or cancellation_of(task) is not None):
            return True
    return False


def is_relevant(command: str, opposite: str, context: CommandContext, checker: AvailabilityChecker) -> bool:
    """Return whether the reversing command of a pair is the relevant one for the selection."""
    if command in _ENDED_VOLUME_STATES:
        volumes = (context.cluster.volumes.get(VolumeId(ref.number)) for ref in chosen(BY_ID[command], context))
        return any(volume is not None and volume.state is _ENDED_VOLUME_STATES[command] for volume in volumes)
    if checker.availability(BY_ID[command]).enabled:
        return True
    if checker.availability(BY_ID[opposite]).enabled:
        return False
    is_in_state = _IS_IN_STATE_TO_END.get(command)
    refs = context.refs
    if is_in_state is None or len(refs) != 1 or refs[0].kind not in BY_ID[command].on:
        return False
    return is_in_state(context.cluster, refs[0])


def offered(command_id: str, context: CommandContext, checker: AvailabilityChecker) -> tuple[Command, ...]:
    """Return what a menu shows in place of a command: itself, its opposite, or nothing.

    Several objects may need both, and always get both.
    """
    command = BY_ID[command_id]
    if missing_feature_reason(command, context):
        return ()
    if command_id in _ONLY_WHILE_FOLLOWING and not context.is_following:
        return ()
    opposite = _REVERSED_BY.get(command_id)
    if opposite is None:
        return (command,)
    if len(chosen(command, context)) > 1:
        return (command, BY_ID[opposite])
    if is_relevant(opposite, command_id, context, checker):
        return (BY_ID[opposite],)
    return (command,)
