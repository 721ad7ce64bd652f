"""Late loading: opens dialogs by name, so that their modules are imported only when they are needed."""

from __future__ import annotations

import importlib
from collections.abc import Callable
from dataclasses import dataclass
from enum import Enum, auto
from typing import TYPE_CHECKING, Any

from hvgui.cluster.values.ids import NodeId, VmId

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext

SubjectOf = Callable[["CommandContext"], object]
"""Returns the object of a dialog from the selection, or None if it can't be opened."""


class OpenMode(Enum):
    """How a dialog is opened."""

    OVER = auto()
    """Modal: the window waits for it."""
    BESIDE = auto()
    """Modeless: the main window can still be used."""
    ONCE = auto()
    """Modeless, with a single instance: an open dialog is brought to the front."""


def import_named(name: str) -> Any:
    """Return the class or function for `"module:name"`. The module path is relative to `hvgui.gui`."""
    module, _, member = name.partition(":")
    return getattr(importlib.import_module(f"hvgui.gui.{module}"), member)


@dataclass(frozen=True)
class Opens:
    """Runs a command by opening a dialog for the selected objects."""

    dialog: str
    subjects: tuple[SubjectOf, ...]
    place: OpenMode

    def __call__(self, context: CommandContext) -> None:
        opened = context.parent.findChild(import_named(self.dialog)) if self.place is OpenMode.ONCE else None
        dialog = opened or self.made(context)
        if dialog is None:
            return
        if self.place is OpenMode.OVER:
            dialog.open()
            return
        dialog.show()
        dialog.raise_()
        dialog.activateWindow()

    def made(self, context: CommandContext) -> Any:
        """Return the dialog or its page without opening it, or None if the selection has no object for it."""
        given = [subject(context) for subject in self.subjects]
        return None if any(one is None for one in given) else import_named(self.dialog)(*given, context)


def opens(dialog: str, *subjects: SubjectOf, place: OpenMode = OpenMode.OVER) -> Opens:
    """Return a `run` function that opens a dialog: `opens("features.network.link_dialogs:link_speed", ...)`."""
    return Opens(dialog, subjects, place)


@dataclass(frozen=True)
class Calls:
    """Runs a command by calling a function of its feature with the context."""

    function: str

    def __call__(self, context: CommandContext) -> Any:
        """See Command.run and Command.choices."""
        return import_named(self.function)(context)


def calls(function: str) -> Calls:
    """Return a `run` function that calls one by name: `calls("features.balancing.optimize.window:open_plan")`."""
    return Calls(function)


def the_vm(context: CommandContext) -> VmId | None:
    """Return the selected VM."""
    return context.one_vm


def the_vms(context: CommandContext) -> tuple[VmId, ...] | None:
    """Return all selected VMs."""
    return context.vms() or None


def the_node(context: CommandContext) -> NodeId | None:
    """Return the selected node."""
    return context.one_node
