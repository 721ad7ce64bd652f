"""Builds menus from their layout for the current selection, with the reason for each gray entry."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtGui import QAction
from PySide6.QtWidgets import QMenu, QWidget

from hvgui.gui.commands.command import Command, MenuEntry
from hvgui.gui.look.access_keys import CommandMenu
from hvgui.gui.look.icons import icon
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.translate import tr
from hvgui.gui.shell.all_commands import BY_ID
from hvgui.gui.shell.menu_layout import LINE, MOST_ENTRIES, FirstOf, Layout, Submenu
from hvgui.gui.shell.menu_reasons import add_reasons
from hvgui.gui.shell.opposites import offered

if TYPE_CHECKING:
    from hvgui.gui.shell.command_registry import CommandRegistry

_MOST_REASONS = 6
"""With more reasons, a submenu would be taller than a small screen, so tooltips show them instead."""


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
    """Opens commands, or the choices of one, as a list that can be searched."""

    def __init__(self, title: str, commands: tuple[Command, ...], registry: CommandRegistry, parent: QMenu) -> None:
        super().__init__(f"{escape_mnemonic(title)}...", parent)
        self.commands, self._registry = commands, registry
        self.triggered.connect(self._open)

    def _open(self) -> None:
        self._registry.context.window.show_palette(self.commands)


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
        if self.command.choices is None or not self._registry.judge.verdict(self.command).enabled:
            return
        choices = self.command.choices(self._registry.context)
        shown = choices if len(choices) <= MOST_ENTRIES else choices[: MOST_ENTRIES - 1]
        actions = [ChoiceAction(choice, self._registry, self) for choice in shown]
        self.addActions(actions)
        if shown is not choices:
            title = tr("All {count}", count=f"{len(choices):,}")
            self.addAction(ListAction(title, (self.command,), self._registry, self))
        pairs = zip(actions, shown, strict=True)
        reasons: dict[QAction, str] = {action: one.reason for action, one in pairs if one.reason}
        if len(set(reasons.values())) <= _MOST_REASONS:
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
        if not isinstance(entry, Submenu) or not commands or (menu is not self and len(commands) == 1):
            return list(map(partial(self._action, menu), commands))
        if menu is self:
            submenu = CommandMenu(tr(entry.title), menu)
            submenu.setObjectName(f"menu {entry.title.lower()}")
            submenu.setIcon(icon(entry.icon))
            self._fill(submenu, entry.entries)
            return [(submenu.menuAction(), "")]
        action = ListAction(tr(entry.title), commands, self._registry, menu)
        action.setIcon(icon(entry.icon))
        reasons = {self._registry.judge.verdict(one).reason for one in commands}
        reason = reasons.pop() if len(reasons) == 1 else ""
        action.setEnabled(not reason)
        action.setToolTip(reason)
        return [(action, reason)]

    def _commands(self, entry: str | Submenu | FirstOf) -> tuple[Command, ...]:
        judge = self._registry.judge
        if isinstance(entry, Submenu):
            return tuple(command for one in entry.entries for command in self._commands(one))
        if isinstance(entry, FirstOf):
            return tuple(BY_ID[one] for one in entry.commands if judge.verdict(BY_ID[one]).enabled)[:1]
        return () if entry == LINE else offered(entry, self._registry.context, judge)

    def _action(self, menu: QMenu, command: Command) -> tuple[QAction, str]:
        said = self._registry.judge.verdict(command)
        if command.choices is None:
            return self._registry.actions[command.id], said.reason
        action: QAction
        if menu is self:
            action = ChoiceMenu(command, self._registry, menu).menuAction()
        else:
            action = ListAction(tr(command.title), (command,), self._registry, menu)
            action.setObjectName(command.id)
        if command.icon:
            action.setIcon(icon(command.icon))
        action.setEnabled(said.enabled)
        action.setToolTip(said.reason or tr(command.explanation))
        return action, said.reason
