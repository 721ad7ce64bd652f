"""Goes through every menu, page, tab and dialog of what is open, and collects what they say."""

from collections.abc import Callable, Iterator

from PySide6.QtCore import QModelIndex
from PySide6.QtWidgets import QAbstractButton, QMenu, QTabBar, QWidget
from shiboken6 import isValid

from hvgui.gui.model.objects import Ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.gui.shell.menus.all_commands import COMMANDS
from hvgui.gui.shell.menus.command_menus import ChoiceMenu, LaidOutMenu, ReasonRow
from hvgui.gui.shell.menus.command_palette import entries
from hvgui.gui.widgets.answer_view import DetailLinks
from tests.harness.inventories.two_worlds import Shown
from tests.harness.window.every_dialog import dialogs_of, wait_for_all_work
from tests.harness.window.lockstep import LockstepBot
from tests.harness.window.shown_things import shown_in


def rows_of_tree(app: Application, parent: QModelIndex | None = None) -> Iterator[Ref]:
    """Yield the object of every row, from the top."""
    model = app.window.panes.model
    parent = parent or QModelIndex()
    for row in range(model.rowCount(parent)):
        index = model.index(row, 0, parent)
        yield model.ref_at(index)
        yield from rows_of_tree(app, index)


def _in_menu(menu: QMenu, place: str) -> Iterator[Shown]:
    if isinstance(menu, LaidOutMenu | ChoiceMenu):
        menu.fill()
    for action in menu.actions():
        reason = action.reason if isinstance(action, ReasonRow) else ""
        for text in (action.text(), action.toolTip(), reason):
            yield Shown(place, text)
        if action.menu() is not None:
            yield from _in_menu(action.menu(), place)


def in_context_menu(app: Application) -> Iterator[Shown]:
    """Yield the texts of the menu of what is selected."""
    if (menu := app.window.registry.context_menu(app.window)) is not None:
        yield from _in_menu(menu, "context menu")
        menu.deleteLater()


def in_menus(app: Application) -> Iterator[Shown]:
    """Yield the texts of the menu bar and the palette, for what is selected."""
    window = app.window
    for action in window.menuBar().actions():
        if action.isVisible():
            yield Shown("menu bar", action.text())
            yield from _in_menu(action.menu(), f"menu {action.text()}")
    for entry in entries(window.registry):
        yield Shown("palette", entry.title)
        yield Shown("palette", entry.reason)


def _in_views(qtbot: LockstepBot, holder: QWidget, place: str) -> Iterator[Shown]:
    """Yield the texts of a tab or a dialog, with each of its own tabs and of the buttons that exclude each other."""
    yield from shown_in(holder, place)
    for answer in holder.findChildren(DetailLinks):
        for details in answer.sections.values():
            yield from (Shown(f"{place} > {detail.link}", line) for detail in details for line in detail.lines)
    for bar in holder.findChildren(QTabBar):
        for number in range(1, bar.count() if bar.isVisible() else 0):
            bar.setCurrentIndex(number)
            qtbot.wait_for_answers()
            yield from shown_in(holder, place)
    for button in holder.findChildren(QAbstractButton):
        is_choice = button.isCheckable() and (button.autoExclusive() or button.group() is not None)
        if is_choice and button.isVisible() and not button.isChecked():
            button.click()
            qtbot.wait_for_answers()
            yield from shown_in(holder, place)


def on_page(qtbot: LockstepBot, app: Application, ref: Ref) -> Iterator[Shown]:
    """Select an object, and yield the texts of its tabs, of the window around them, and of its menu."""
    panes = app.window.panes
    panes.reveal(ref)
    tabs = panes.details.tabs
    for number in range(tabs.count()):
        tabs.setCurrentIndex(number)
        qtbot.wait_for_answers()
        yield from _in_views(qtbot, tabs.currentWidget(), f"{ref.kind.name} > {tabs.tabText(number)}")
    yield from shown_in(app.window, ref.kind.name, without=tabs.currentWidget())
    yield from in_context_menu(app)


def in_dialogs(
    qtbot: LockstepBot, app: Application, left_out: frozenset[str], poll: Callable[[], object]
) -> Iterator[Shown]:
    """Yield the texts of each command's dialog, at each of its pages. The confirmation of a step waits for `poll`."""
    commands = [command for command in COMMANDS if command.id not in left_out]
    for name, dialog in dialogs_of(app, commands, with_pages=True):
        if isinstance(dialog, ConfirmStep):
            while app.bridge.session.work():  # It asks for the settings that the poll has to bring.
                pass
            poll()
        yield Shown(name, dialog.windowTitle())
        wait_for_all_work(qtbot, app, dialog)
        if isValid(dialog):  # Rehearse from here closes itself when its lab is ready.
            yield from _in_views(qtbot, dialog, name)
