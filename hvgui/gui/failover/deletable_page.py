"""A form on something that can also be deleted: with the command for that at the left of its bottom row."""

from __future__ import annotations

from collections.abc import Sequence

from PySide6.QtWidgets import QWidget

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.page_dialog import PageDialog
from hvgui.gui.kit.request_page import RequestPage, Requests
from hvgui.gui.look.translate import tr
from hvgui.requests.request import Request


class DeletablePage(RequestPage):
    """A page with a Delete button. `removal` is the request that deletes the object, or None if it is new."""

    def __init__(
        self,
        context: CommandContext,
        title: str,
        rows: Sequence[QWidget],
        requests: Requests,
        removal: Request | None,
        *,
        name: str,
        verb: str,
        about: str = "",
    ) -> None:
        self._removal = removal
        super().__init__(context, title, rows, requests, name=name, verb=verb, about=about, shows_commands=True)

    def in_dialog(self, parent: QWidget | None = None) -> PageDialog:
        dialog = super().in_dialog(parent)
        if self._removal is not None:
            dialog.buttons.add(tr("&Delete"), "delete", self.delete, left=True)
        return dialog

    def delete(self) -> None:
        """Send the removal request and close the dialog."""
        if self._removal is not None:
            self.context.submit((self._removal,))
        self.window().close()
