"""Puts an answer's remarks below its form while they have room there, so that the table and its picture get more."""

from PySide6.QtCore import QEvent, QObject, QRect, Qt
from PySide6.QtWidgets import QBoxLayout, QScrollArea, QWidget

from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.controls import spring, vbox

_MARGIN = 24
_GAP = 12
_MIN_LINES = 8
"""With less room below the form, the remarks stay below the picture."""


class SideRemarks(QObject):
    """The remarks lie above the empty end of the form, and not in its layout. So it never scrolls for them."""

    def __init__(self, answer: AnswerView, form_area: QScrollArea) -> None:
        super().__init__(answer)
        self._answer = answer
        self._form_area = form_area
        self._is_wanted = False
        self._links_width = 0
        self.panel: QWidget | None = None
        """Built when it's first needed."""
        self._column: QBoxLayout | None = None
        self._place_soon = DeferredCall("place remarks", self, self._place)

    def follow(self, *, is_wanted: bool) -> None:
        """Say whether the remarks should be at the side."""
        links_width = self._answer.links_width if is_wanted else 0
        if (is_wanted, links_width) == (self._is_wanted, self._links_width):
            return
        self._is_wanted = is_wanted
        self._links_width = links_width
        if self.panel is None and (page := self._form_area.widget()) is not None:
            self._build(page)
        self._place()

    def _build(self, page: QWidget) -> None:
        self.panel = QWidget(self._form_area.viewport())
        self._column = vbox(margins=0, spacing=6)
        self.panel.setLayout(vbox(self._column, spring(), margins=0, spacing=0))
        self.panel.hide()
        for watched in (page, self.panel, self._form_area.viewport()):
            watched.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Follow the end of the form, once that is laid out."""
        del watched
        if event.type() in (QEvent.Type.LayoutRequest, QEvent.Type.Resize, QEvent.Type.Show):
            self._place_soon.start()
        return False

    def _place(self) -> None:
        page = self._form_area.widget()
        if self.panel is None or self._column is None or page is None:
            return
        viewport = self._form_area.viewport()
        top = _end_of(page) + _GAP
        room = QRect(_MARGIN, top, viewport.width() - 2 * _MARGIN, viewport.height() - top - _GAP)
        has_room = page.isVisible() and room.height() >= _MIN_LINES * page.fontMetrics().lineSpacing()
        is_shown = self._is_wanted and has_room and self._answer.links_width <= room.width()
        self._answer.lend_remarks_to(self._column if is_shown else None, room.size())
        self.panel.setGeometry(room)
        self.panel.setVisible(is_shown)
        self.panel.raise_()


def _end_of(holder: QWidget) -> int:
    """Return where the last field or text in a widget ends. Those that only hold others reach further."""
    end = 0
    for part in holder.findChildren(QWidget, options=Qt.FindChildOption.FindDirectChildrenOnly):
        if not part.isHidden() and not part.isWindow():
            end = max(end, part.y() + (part.height() if part.layout() is None else _end_of(part)))
    return end
