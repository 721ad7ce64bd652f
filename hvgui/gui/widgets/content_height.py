"""Makes a dialog as tall as what it holds, so that a short form or list doesn't stand above blank room."""

from collections.abc import Callable

from PySide6.QtCore import QCoreApplication, QEvent, QObject, QPoint, QSize, Qt
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QAbstractItemView, QAbstractScrollArea, QPlainTextEdit, QSizePolicy, QWidget

from hvgui.gui.model.scheduling.deferred_call import DeferredCall
from hvgui.gui.style.application_style import grow_on_screen
from hvgui.gui.style.theme import text_scale

MIN_HEIGHT = 360
"""A dialog's minimum height.

It leaves room for a few remarks below a short picture, so that the buttons stay in place while the user types.
"""
_MAX_ROUNDS = 6
_LAYOUT_PASSES = 4
"""A change, such as text that wraps anew, rises by one parent in each pass."""


class ContentHeight(QObject):
    """Opens a dialog low, and makes it taller whenever a part would have to scroll, up to its full size.

    It never makes the dialog lower, and stops once the user has made it lower.
    """

    def __init__(self, dialog: QWidget, full_size: Callable[[], QSize]) -> None:
        super().__init__(dialog)
        self._dialog = dialog
        self._full_size = full_size
        self._has_stopped = False
        """Whether the user has made the dialog lower, or the screen is full."""
        self._tried: set[tuple[int, ...]] = set()
        """The sizes and hidden heights for which growing has added nothing."""
        self._grow_soon = DeferredCall("fit dialog to contents", self, self._grow_unless_tried)
        size = full_size()
        dialog.resize(size.width(), min(size.height(), round(MIN_HEIGHT * text_scale(dialog))))
        dialog.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Note when the user makes the dialog lower, and stop when it closes."""
        if not hasattr(self, "_dialog"):
            return False  # The garbage collector has emptied this object, and its dialog gets its last events.
        if event.type() is QEvent.Type.Hide:
            self._grow_soon.stop()
        elif isinstance(event, QResizeEvent) and event.spontaneous():
            self._has_stopped |= event.size().height() < event.oldSize().height()
        return False

    def follow(self) -> None:
        """Grow now, and whenever one of the dialog's present lists and scroll areas gets more to show."""
        for area in self._areas():
            area.verticalScrollBar().rangeChanged.connect(self._on_range_changed, Qt.ConnectionType.UniqueConnection)
        if self._dialog.isVisible():
            self.grow()

    def _areas(self) -> list[QAbstractScrollArea]:
        """The list of a combo box is a child too, but in a window of its own."""
        return [area for area in self._dialog.findChildren(QAbstractScrollArea) if area.window() is self._dialog]

    def _on_range_changed(self, _minimum: int, maximum: int) -> None:
        if maximum and self._dialog.isVisible() and self._spare_height() > 0:
            self._grow_soon.start()

    def _spare_height(self) -> int:
        if self._has_stopped or self._dialog.isMaximized():
            return 0
        return self._full_size().height() - self._dialog.height()

    def _grow_unless_tried(self) -> None:
        """A scroll bar can also flash after the last layout pass, and would start the same attempt forever."""
        height = self._dialog.height()
        situation = (self._dialog.width(), height, *map(_hidden_height, self._areas()))
        if situation in self._tried:
            return
        self.grow()
        if self._dialog.height() == height:
            self._tried.add(situation)

    def grow(self) -> None:
        """Add the height that is scrolled out of view. Parts share what is added, so it may take a few rounds."""
        for _ in range(_MAX_ROUNDS):
            self._settle()
            # Laying out can show a scroll bar for a moment. Answering that with another layout would never end.
            self._grow_soon.stop()
            added = min(self._spare_height(), max(map(_hidden_height, self._areas()), default=0))
            if added <= 0:
                return
            self._add(added)

    def _settle(self) -> None:
        """Lay out now. Scroll bars only learn of a new size when the window system reports it."""
        if (layout := self._dialog.layout()) is not None:
            layout.invalidate()
            layout.activate()
        for _ in range(_LAYOUT_PASSES):
            QCoreApplication.sendPostedEvents(None, QEvent.Type.LayoutRequest)

    def use_full_size(self) -> None:
        """Make room for a graph, which would shrink instead of scrolling."""
        if (spare := self._spare_height()) > 0:
            self._add(spare)

    def _add(self, pixels: int) -> None:
        wanted = self._dialog.size() + QSize(0, pixels)
        has_window = self._dialog.testAttribute(Qt.WidgetAttribute.WA_WState_Created)
        if has_window and not self._dialog.windowHandle().isExposed():
            # It was centered while it was low. Once it can be seen, its fields stay where they are.
            self._dialog.move(self._dialog.pos() - QPoint(0, pixels // 2))
        grow_on_screen(self._dialog, wanted)
        self._has_stopped = self._dialog.height() < wanted.height()


def _hidden_height(area: QAbstractScrollArea) -> int:
    """Return the pixels that an area lacks, unless a taller dialog wouldn't help it."""
    steps = area.verticalScrollBar().maximum()
    if not steps or not area.isVisible():
        return 0
    if area.height() >= area.maximumHeight() or area.sizePolicy().verticalPolicy() is QSizePolicy.Policy.Fixed:
        return 0
    if isinstance(area, QAbstractItemView) and area.verticalScrollMode() is QAbstractItemView.ScrollMode.ScrollPerItem:
        return steps * area.sizeHintForRow(0)
    if isinstance(area, QPlainTextEdit):
        return steps * area.fontMetrics().lineSpacing()
    return steps
