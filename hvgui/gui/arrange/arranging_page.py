"""The base of dialogs that change folders or searches, but nothing in the cluster."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from PySide6.QtWidgets import QWidget

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.form_page import FormPage
from hvgui.gui.kit.page_dialog import PageDialog
from hvgui.gui.model.cluster_view import ClusterView


def view_of(context: CommandContext) -> ClusterView:
    """Return the view of the open lab. Raises RuntimeError if no lab is open."""
    if context.cluster_view is None:
        raise RuntimeError("no lab is open")
    return context.cluster_view


class ArrangingPage(FormPage):
    """Shows errors in the fields immediately."""

    def __init__(
        self,
        title: str,
        rows: Sequence[QWidget],
        wrong: Callable[[], str],
        arrange: Callable[[], object],
        *,
        name: str,
        verb: str,
    ) -> None:
        """`wrong`: returns the error as a sentence; `arrange`: applies the change; `verb`: the text of the main
        button."""
        self._wrong, self._arrange = wrong, arrange
        super().__init__(title, "", name, rows)
        self.next_text = verb
        self.column.addStretch(1)

    def in_dialog(self, context: CommandContext) -> PageDialog:
        """Open the page as a dialog that closes with the lab."""
        dialog = PageDialog(self, context.parent)
        if context.bridge is not None:
            context.bridge.destroyed.connect(dialog.reject)
        return dialog

    def why_not(self) -> str:
        return self._wrong()

    def pressed(self) -> bool:
        self._arrange()
        return True
