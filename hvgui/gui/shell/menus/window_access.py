"""Lets the commands of the shell reach the whole main window. Those of features only have `CommandContext.window`."""

from collections.abc import Callable
from typing import TYPE_CHECKING, cast

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.shell.main_window import MainWindow
    from hvgui.gui.shell.panes.lab_panes import LabPanes
    from hvgui.gui.shell.window_services import WindowServices


def main_window_of(context: CommandContext) -> MainWindow:
    """Return the main window, which is the parent in the context of every command."""
    return cast("MainWindow", context.parent)


def services_of(context: CommandContext) -> WindowServices:
    """Return the window's functions, including those that features don't need."""
    return main_window_of(context).services


def with_panes(act: Callable[[LabPanes], object]) -> Callable[[CommandContext], None]:
    """Return a `run` function that acts on the panes of the open lab. Without a lab, it does nothing."""

    def run(context: CommandContext) -> None:
        panes = main_window_of(context).panes
        if panes is not None:
            act(panes)

    return run
