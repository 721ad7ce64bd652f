"""A line of text in which the names of objects are links."""

from html import escape
from typing import NamedTuple

from PySide6.QtCore import QEvent, Qt, Signal
from PySide6.QtWidgets import QWidget

from hvgui.gui.model.objects import Ref
from hvgui.gui.style.theme import colors
from hvgui.gui.widgets.controls import ElidedLabel

_USABLE_LINKS = Qt.TextInteractionFlag.LinksAccessibleByMouse | Qt.TextInteractionFlag.LinksAccessibleByKeyboard


class ObjectLink(NamedTuple):
    """Where an object's name stands in a text."""

    start: int
    end: int
    ref: Ref


class LinkedLine(ElidedLabel):
    """An `ElidedLabel` with links, for the mouse and for Tab and Enter. `text` returns its words without markup."""

    opened = Signal(object)
    """Emitted with the object of a link."""

    _links: tuple[ObjectLink, ...] = ()
    _words = ""

    def __init__(self, parent: QWidget, name: str) -> None:
        super().__init__(parent, name=name)
        self.setContextMenuPolicy(Qt.ContextMenuPolicy.NoContextMenu)
        # A link leads to another text, and Qt must be done with the click before it loses the old one.
        self.linkActivated.connect(self._open_link, Qt.ConnectionType.QueuedConnection)

    def show_linked(self, text: str, links: tuple[ObjectLink, ...]) -> None:
        """Show a text with its links, which are ordered from left to right."""
        has_other_links = links != self._links
        self._links = links
        self.show_message(text)
        if has_other_links:
            self.setTextFormat(Qt.TextFormat.RichText if links else Qt.TextFormat.PlainText)
            self.setTextInteractionFlags(_USABLE_LINKS if links else Qt.TextInteractionFlag.NoTextInteraction)
            self.setFocusPolicy(Qt.FocusPolicy.TabFocus if links else Qt.FocusPolicy.NoFocus)
            self._fit()

    def setText(self, text: str) -> None:
        self._words = text
        super().setText(self._mark_up(text) if self._links else text)

    def text(self) -> str:
        return self._words

    def changeEvent(self, event: QEvent) -> None:
        """Use the colors of a new scheme."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.StyleChange and self._links:
            self._fit()

    def _mark_up(self, text: str) -> str:
        style = f"color: {colors().accent}; text-decoration: none"
        parts = []
        position = 0
        for number, link in enumerate(self._links):
            parts.append(escape(text[position : link.start]))
            parts.append(f'<a href="{number}" style="{style}">{escape(text[link.start : link.end])}</a>')
            position = link.end
        parts.append(escape(text[position:]))
        return f'<span style="white-space: pre">{"".join(parts)}</span>'

    def _open_link(self, address: str) -> None:
        if int(address) < len(self._links):
            self.opened.emit(self._links[int(address)].ref)
