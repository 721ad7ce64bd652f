"""Tells screen readers about the cards, tiles and volumes of a view.

Each is represented by an invisible widget at its position, so that Qt's own interfaces do the work. There are widgets
only while a screen reader is active. Among thousands of small squares, only the focused one has a widget.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Qt, QTimer
from PySide6.QtGui import QAccessible, QAccessibleEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.model.objects import Kind, Ref

if TYPE_CHECKING:
    from hvgui.gui.cards.view import CardsView

_MOST_TILES = 300
_REST_MS = 1000


class SpokenCards(QObject):
    """Belongs to a view."""

    def __init__(self, view: CardsView) -> None:
        super().__init__(view)
        self._view = view
        self.parts: dict[Ref, QWidget] = {}
        speak_as(view, QAccessible.Role.List)
        self._timer = QTimer(self)
        self._timer.setObjectName("name cards")
        self._timer.setSingleShot(True)
        self._timer.setInterval(_REST_MS)
        self._timer.timeout.connect(self.renew)

    def renew_soon(self) -> None:
        """Follow a new picture, at most once a second."""
        if QAccessible.isActive() and not self._timer.isActive():
            self._timer.start()

    def renew(self, *, names_current: bool = False) -> None:
        """Set each part's position and name.

        The current part keeps its name, or a screen reader would repeat it after each change.
        """
        view = self._view
        stops = dict(view.placed.stops())
        if sum(ref.kind is Kind.VM for ref in stops) > _MOST_TILES:
            stops = {ref: rect for ref, rect in stops.items() if ref.kind is not Kind.VM or ref == view.current}
        for ref in self.parts.keys() - stops.keys():
            gone = self.parts.pop(ref)
            gone.hide()
            gone.deleteLater()
        for ref, rect in stops.items():
            part = self.parts.get(ref) or self._new_part(ref)
            part.setGeometry(rect.toAlignedRect())
            if ref != view.current or names_current or not part.accessibleName():
                part.setAccessibleName(", ".join(view.describe(ref)))

    def tell_focus(self) -> None:
        """Announce the part that has the keyboard focus."""
        if not QAccessible.isActive():
            return
        self.renew(names_current=True)
        part = None if self._view.current is None else self.parts.get(self._view.current)
        if part is not None:
            QAccessible.updateAccessibility(QAccessibleEvent(part, QAccessible.Event.Focus))

    def _new_part(self, ref: Ref) -> QWidget:
        part = self.parts[ref] = QWidget(self._view)
        part.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        speak_as(part, QAccessible.Role.ListItem)
        part.show()
        return part
