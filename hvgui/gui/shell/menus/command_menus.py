"""Builds menus for the current selection, with the reason for each disabled entry.

A reason appears below its entry, or below adjacent entries that share it. A reason that disables entries throughout the
menu, such as viewing the past, appears once at the top. An obvious reason is only a tooltip.

Of a pair of opposite commands, only the relevant one is offered. If neither is available, the object's state determines
which one is shown with its reason.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from functools import partial
from itertools import groupby
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QLabel, QMenu, QWidget, QWidgetAction

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.gui.commands.command import ONLY_IN_A_LAB, Command, MenuEntry, missing_feature_reason
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.menus.menu_layout import LINE, MAX_ENTRIES, FirstOf, Layout, Submenu
from hvgui.gui.shell.menus.obvious_reasons import is_reason_obvious
from hvgui.gui.style.accessibility import CommandMenu
from hvgui.gui.style.icons import icon, pixmap
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox

if TYPE_CHECKING:
    from hvgui.gui.commands.availability import AvailabilityChecker
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.shell.menus.command_registry import CommandRegistry

_MAX_REASONS = 6
"""With more reasons, a submenu would be taller than a small screen, so tooltips show them instead."""

_WIDEST = 340
_BELOW_TITLE = 30
"""Indentation of the command titles, after their icons."""
_SEVERAL = 3

OPPOSITES: dict[str, str] = {
    "vm.start": "vm.shut-down",
    "vm.resume": "vm.pause",
    "vm.no-template": "vm.template",
    "node.resume": "node.drain",
    "node.start-service": "node.stop-service",
    "node.power-on": "node.crash",
    "node.add": "node.evict",
    "link.restore": "link.cut",
    "place.restore": "place.fail",
    "lun.restore": "lun.fail",
    "san.restore": "san.fail",
    "drive.restore": "drive.fail",
    "node.storage-maintenance-off": "node.storage-maintenance-on",
    "cluster.restore-share": "cluster.fail-share",
    "cluster.chaos-stop": "cluster.chaos",
}
"""Commands that reverse another one."""
_REVERSED_BY = {forth: back for back, forth in OPPOSITES.items()}

ENDINGS = frozenset(
    {
        *("vm.start-on", "vm.delete-saved-state", "vm.merge-snapshots", "vm.show-job", "task.cancel"),
        *("cluster.maintenance-cancel", "cluster.maintenance-result", "cluster.start", "network.heal", "csv.enable"),
        *("node.fail-back", "node.force-quorum", "node.clear-quarantine", "node.remove"),
        *("file.allow-changes", "file.steps"),
    }
)
"""Commands that end a rare state or only apply to it. They are hidden at other times."""

_TAKES_BACK: dict[str, Callable[[Cluster, Ref], bool]] = {
    "vm.start": lambda cluster, ref: not cluster.vms[ref.vm].state.holds_memory,
    "vm.resume": lambda cluster, ref: cluster.vms[ref.vm].state is VmState.PAUSED or cluster.vms[ref.vm].lacks_room,
    "vm.no-template": lambda cluster, ref: cluster.vms[ref.vm].is_template,
    "node.resume": lambda cluster, ref: cluster.nodes[ref.node].state is NodeState.PAUSED,
    "node.start-service": lambda cluster, ref: cluster.nodes[ref.node].state is NodeState.DOWN,
    "node.power-on": lambda cluster, ref: not cluster.nodes[ref.node].has_power,
}
"""Returns whether an object is in the state that the command ends."""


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
        self.command, self._registry = command, registry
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
        if self.command.choices is None or not self._registry.checker.verdict(self.command).enabled:
            return
        choices = self.command.choices(self._registry.context)
        shown = choices if len(choices) <= MAX_ENTRIES else choices[: MAX_ENTRIES - 1]
        actions = [ChoiceAction(choice, self._registry, self) for choice in shown]
        self.addActions(actions)
        if shown is not choices:
            title = tr("All {count}", count=f"{len(choices):,}")
            self.addAction(ListAction(title, self.command, self._registry, self))
        pairs = zip(actions, shown, strict=True)
        reasons: dict[QAction, str] = {action: one.reason for action, one in pairs if one.reason}
        if len(set(reasons.values())) <= _MAX_REASONS:
            add_reasons(self, reasons)


class LaidOutMenu(CommandMenu):
    """A menu of the menu bar, or a context menu."""

    def __init__(self, title: str, layout: Layout, registry: CommandRegistry, parent: QWidget) -> None:
        super().__init__(title, parent)
        self._layout, self._registry = layout, registry

    def fill(self) -> None:
        """Fill the menu for the selection as it is now."""
        for submenu in self.findChildren(QMenu):
            submenu.deleteLater()
        self.clear()
        self._registry.refresh()
        self._fill(self, self._layout)
        if self.isEmpty() and self._registry.context.is_following:
            self.addAction(ReasonRow(tr(ONLY_IN_A_LAB), self, is_common=True))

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

    def _actions(self, entry: str | Submenu | FirstOf, menu: QMenu) -> list[tuple[QAction, str]]:
        """Return the current actions for a layout entry, with the reason for any that is disabled."""
        commands = self._commands(entry)
        if not isinstance(entry, Submenu) or not commands:
            return list(map(partial(self._action, menu), commands))
        submenu = CommandMenu(tr(entry.title), menu)
        submenu.setObjectName(f"menu {entry.title.lower()}")
        submenu.setIcon(icon(entry.icon))
        self._fill(submenu, entry.entries)
        return [(submenu.menuAction(), "")]

    def _commands(self, entry: str | Submenu | FirstOf) -> tuple[Command, ...]:
        checker = self._registry.checker
        if isinstance(entry, Submenu):
            return tuple(command for one in entry.entries for command in self._commands(one))
        if isinstance(entry, FirstOf):
            return tuple(BY_ID[one] for one in entry.commands if checker.verdict(BY_ID[one]).enabled)[:1]
        return () if entry == LINE else offered(entry, self._registry.context, checker)

    def _action(self, menu: QMenu, command: Command) -> tuple[QAction, str]:
        said = self._registry.checker.verdict(command)
        reason_below = said.reason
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
        action.setEnabled(said.enabled)
        action.setToolTip(said.reason or tr(command.explanation))
        return action, reason_below


class ReasonRow(QWidgetAction):
    """A non-interactive line of text between the commands."""

    def __init__(self, reason: str, menu: QMenu, *, is_common: bool = False) -> None:
        super().__init__(menu)
        self.reason = reason
        self.setEnabled(False)
        row = QWidget(menu)
        words = QLabel(reason, row)
        words.setObjectName("common reason" if is_common else "reason")
        words.setTextFormat(Qt.TextFormat.PlainText)
        words.setWordWrap(True)
        words.setProperty("role", "reason")
        words.ensurePolished()
        # A menu asks for a row's size only once and doesn't support wrapping.
        width = min(_WIDEST, words.fontMetrics().horizontalAdvance(reason) + 4)
        words.setFixedSize(width, words.heightForWidth(width))
        line = hbox(margins=(10 if is_common else _BELOW_TITLE, 6 if is_common else 0, 12, 6), spacing=10)
        row.setLayout(line)
        if is_common:
            sign = QLabel(row)
            sign.setPixmap(pixmap("info-circle", "accent", 16))
            line.addWidget(sign, 0, Qt.AlignmentFlag.AlignTop)
            row.setProperty("role", "common reason")
            row.setAttribute(Qt.WidgetAttribute.WA_StyledBackground)
        line.addWidget(words)
        line.addStretch(1)
        self.setDefaultWidget(row)


def add_reasons(menu: QMenu, reasons: dict[QAction, str]) -> None:
    """Insert the reasons for unavailable entries into a menu."""
    entries = menu.actions()
    runs = [reason for reason, _ in groupby(reasons.get(entry, "") for entry in entries) if reason]
    common, number = Counter(runs).most_common(1)[0] if runs else ("", 0)
    if number < _SEVERAL:
        common = ""
    for place, entry in enumerate(entries):
        reason = reasons.get(entry, "")
        following = entries[place + 1] if place + 1 < len(entries) else None
        if reason and reason != common and (following is None or reasons.get(following) != reason):
            row = ReasonRow(reason, menu)
            if following is None:
                menu.addAction(row)
            else:
                menu.insertAction(following, row)
    if common:
        menu.insertAction(entries[0], ReasonRow(common, menu, is_common=True))


def is_relevant(command: str, opposite: str, context: CommandContext, checker: AvailabilityChecker) -> bool:
    """Return whether the reversing command of a pair is the relevant one for the selection."""
    back, forth = (checker.verdict(BY_ID[one]).enabled for one in (command, opposite))
    if back or forth:
        return back
    tells = _TAKES_BACK.get(command)
    refs = context.refs
    return (
        tells is not None and len(refs) == 1 and refs[0].kind in BY_ID[command].on and tells(context.cluster, refs[0])
    )


def offered(command_id: str, context: CommandContext, checker: AvailabilityChecker) -> tuple[Command, ...]:
    """Return what a menu shows in place of a command: itself, its opposite, or nothing.

    Several objects, and the nodes of a site, may need both.
    """
    command = BY_ID[command_id]
    is_available = checker.verdict(command).enabled
    if missing_feature_reason(command, context):
        return ()
    if command_id in ENDINGS:
        has_choice = is_available and (
            command.choices is None or any(not one.reason for one in command.choices(context))
        )
        return (command,) if has_choice else ()
    back = _REVERSED_BY.get(command_id)
    if back is None or not is_relevant(back, command_id, context, checker):
        return (command,)
    are_several = len(context.refs) > 1 or Kind.PLACE in context.kinds
    return (command, BY_ID[back]) if is_available and are_several else (BY_ID[back],)
