"""Keeps every window on its screen. Contents that can't become small enough scroll.

`ApplicationStyle` applies this to the main window and to all dialogs, so they only say how large they'd like to be.
"""

from collections.abc import Iterator
from contextlib import contextmanager

from PySide6.QtCore import QEvent, QObject, QPoint, QRect, QSize, Qt, QTimer
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QFrame, QLayout, QMainWindow, QScrollArea, QVBoxLayout, QWidget

from hvgui.gui.style.layout_items import last_widget

STAYS_IN_VIEW = "stays in view"
"""The property of a window's last row, such as its buttons, that doesn't scroll with the rest."""

_FRAME = QSize(8, 40)
"""Approximate size of a window's title bar and borders."""
_WAYLAND_PANEL_HEIGHT = 48
"""An estimate of what the panel of a desktop takes."""
_UNCOVERED_COLUMN = "uncovered column"
"""The property of a main window with the name of the column that its dialogs leave free."""
_IS_BESIDE_COLUMN = "is beside column"
_MAX_FILLED_SIZE = "max filled size"
_LAPTOP = QSize(1366, 768)
_MAX_GROWTH = 1.45
_MAX_SHARE_OF_SCREEN = 0.87
_SLIVER_WIDTH = 200
"""A dialog takes this much more room rather than leave cut-off words at its sides."""
_MIN_WIDTH_BESIDE = 600
"""With less room than this, a dialog would be of no use."""
_MAX_CORRECTIONS = 3
"""A window manager that insists on a place has its way."""
_PLACING_EVENTS = (QEvent.Type.Move, QEvent.Type.WindowActivate)


def has_screen() -> bool:
    """Return whether windows are shown on a real screen. Pictures that are drawn without one may have any size."""
    return QGuiApplication.platformName() != "offscreen"


def is_on_wayland() -> bool:
    """Return whether the desktop is one that tells neither where a window is, nor what its panels cover."""
    return QGuiApplication.platformName() == "wayland"


def screen_area(window: QWidget) -> QRect:
    """Return the part of a window's screen that the taskbar leaves free."""
    area = window.screen().availableGeometry()
    if is_on_wayland():
        area.setHeight(area.height() - _WAYLAND_PANEL_HEIGHT)
    return area


def keep_uncovered(column: QWidget) -> None:
    """Open all dialogs of a window to the right of one of its columns, whenever that is shown."""
    column.window().setProperty(_UNCOVERED_COLUMN, column.objectName())


def _area_beside(column: QWidget) -> QRect:
    """Return the part of the screen to the right of a column."""
    area = screen_area(column)
    area.setLeft(max(area.left(), column.mapToGlobal(column.rect().topRight()).x() + 1))
    return area


def is_beside_column(dialog: QWidget) -> bool:
    """Return whether a dialog has made way for a column. Its size and place aren't the user's choice then."""
    return bool(dialog.property(_IS_BESIDE_COLUMN))


def _free_area(window: QWidget) -> QRect:
    main_window = window
    while (parent := main_window.parentWidget()) is not None:
        main_window = parent
    name = main_window.property(_UNCOVERED_COLUMN)
    if name and main_window is not window and screen_area(main_window) == screen_area(window):
        column = main_window.findChild(QWidget, name)
        if column is not None and column.isVisible() and _area_beside(column).width() >= _MIN_WIDTH_BESIDE:
            return _area_beside(column)
    return screen_area(window)


def _room(window: QWidget) -> QSize:
    return _free_area(window).size() - _FRAME


def _fits(size: QSize, window: QWidget) -> bool:
    return size.boundedTo(_room(window)) == size


def shrink_to_screen(window: QWidget) -> bool:
    """Make a window no larger than its screen. Return whether it was larger."""
    size = window.size().boundedTo(_room(window))
    if size == window.size() or window.isMaximized() or window.isFullScreen():
        return False
    window.resize(size)
    return True


def scale_to_screen(size: QSize, window: QWidget) -> QSize:
    """Return a size that was chosen for a laptop, enlarged as far as the window's screen is larger than that."""
    screen = screen_area(window).size()
    factor = min(screen.width() / _LAPTOP.width(), screen.height() / _LAPTOP.height(), _MAX_GROWTH)
    return (size * factor).boundedTo(screen * _MAX_SHARE_OF_SCREEN).expandedTo(size)


def move_on_screen(window: QWidget) -> None:
    """Move a window so that all of it is on its screen."""
    area = _free_area(window)
    frame = window.frameGeometry()
    if frame.size() == window.size():  # A window that is only about to appear has no frame yet.
        frame.setSize(frame.size() + _FRAME)
    left = max(area.left(), min(frame.left(), area.right() + 1 - frame.width()))
    top = max(area.top(), min(frame.top(), area.bottom() + 1 - frame.height()))
    if (left, top) != (frame.left(), frame.top()):
        window.move(left, top)


@contextmanager
def dialogs_filling_room(main_window: QWidget, max_size: QSize) -> Iterator[None]:
    """Let the dialogs that open beside a column meanwhile take the rest of the screen, up to a size.

    They get that size before they appear, because a window manager may ignore or misplace a change just afterward.
    """
    main_window.setProperty(_MAX_FILLED_SIZE, max_size)
    try:
        yield
    finally:
        main_window.setProperty(_MAX_FILLED_SIZE, None)


def _gains_from_room(window: QWidget) -> bool:
    """A question, or a dialog that is only as tall as its contents, would merely get more blank space."""
    can_maximize = bool(window.windowFlags() & Qt.WindowType.WindowMaximizeButtonHint)
    return can_maximize and not getattr(window, "fits_contents", False)


def _min_size(layout: QLayout, width: int) -> QSize:
    """Return the smallest size at this width or more in which nothing is cut off."""
    minimum = layout.totalMinimumSize()
    width = max(width, minimum.width())
    return QSize(width, max(minimum.height(), layout.totalMinimumHeightForWidth(width)))


class ScrolledWindow(QScrollArea):
    """A scroll area for the whole contents of a window. They shrink as far as they can before they scroll."""

    def __init__(self, contents: QLayout, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("scrolled window")
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self._contents = contents
        self._holder = QWidget(self.viewport())
        self._holder.setLayout(contents)
        contents.setSizeConstraint(QLayout.SizeConstraint.SetNoConstraint)
        self.setWidget(self._holder)

    def sizeHint(self) -> QSize:
        return _min_size(self._contents, self.width()).boundedTo(_room(self))

    def event(self, event: QEvent) -> bool:
        """Follow the size of the window."""
        if event.type() is QEvent.Type.Resize:
            self._size_contents()
        return super().event(event)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Follow the contents. A scroll area is the event filter of its widget."""
        if event.type() is QEvent.Type.LayoutRequest and watched is self._holder:
            self._size_contents()
        return super().eventFilter(watched, event)

    def _size_contents(self) -> None:
        room = self.size()
        bar = self.verticalScrollBar().sizeHint().width()
        size = _min_size(self._contents, room.width())
        if size.height() > room.height() - (bar if size.width() > room.width() else 0):
            room -= QSize(bar, 0)
            size = _min_size(self._contents, room.width())
        if size.width() > room.width():
            room -= QSize(0, bar)
        self._holder.resize(size.expandedTo(room))


class ScreenFit(QObject):
    """Fits one window when it opens, when it grows by itself, and when its screen changes.

    The user may still drag it to any size or place.
    """

    def __init__(self, window: QWidget) -> None:
        super().__init__(window)
        self._window = window
        self._scrolls = False
        self._is_shown = False
        self._corrections = 0
        self._timer = QTimer(self, singleShot=True)
        self._timer.setObjectName("fit on screen")
        self._timer.timeout.connect(self.fit)
        window.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Look for reasons to fit the window."""
        if not hasattr(self, "_window"):
            return False  # The garbage collector has emptied this object, and its window gets its last events.
        kind = event.type()
        if kind is QEvent.Type.Show and watched is self._window and not event.spontaneous():
            if not self._is_shown:
                self._is_shown = True
                self._window.windowHandle().screenChanged.connect(self._fit_soon)
                self._window.screen().availableGeometryChanged.connect(self._fit_soon)
            self.fit()
            self._open_beside_column()
        elif kind is QEvent.Type.Resize and watched is self._window and not event.spontaneous():
            if not _fits(self._window.size(), self._window) or is_beside_column(self._window):
                self._fit_soon()
        elif kind is QEvent.Type.LayoutRequest and self._window.isVisible() and self._must_scroll():
            self._fit_soon()
        elif kind in _PLACING_EVENTS and self._corrections < _MAX_CORRECTIONS and self._has_lost_title_bar():
            self._corrections += 1
            self._fit_soon()
        return False

    def _has_lost_title_bar(self) -> bool:
        """A busy window manager adds the frame late, and then above a dialog that is as tall as the screen."""
        window = self._window
        if not is_beside_column(window) or window.isMaximized() or window.isFullScreen():
            return False
        frame = window.frameGeometry()
        title = QPoint(frame.center().x(), (frame.top() + window.geometry().top()) // 2)
        is_on_other_screen = QGuiApplication.screenAt(title) not in (None, window.screen())
        return title.y() < screen_area(window).top() and not is_on_other_screen

    def _fit_soon(self, *_: object) -> None:
        self._timer.start(0)

    def fit(self) -> None:
        """Make the window no larger than its screen, and move all of it onto the screen."""
        window = self._window
        if self._must_scroll():
            self._scroll()
        if not _fits(window.minimumSize(), window):
            window.setMinimumSize(window.minimumSize().boundedTo(_room(window)))
        if shrink_to_screen(window) or is_beside_column(window):
            move_on_screen(window)

    def _open_beside_column(self) -> None:
        window = self._window
        area = _free_area(window)
        parent = window.parentWidget()
        if parent is None or area == screen_area(window):
            return
        window.setProperty(_IS_BESIDE_COLUMN, True)
        window.setWindowState(Qt.WindowState.WindowNoState)  # It may remember that it was maximized.
        if _room(window).width() - window.width() < _SLIVER_WIDTH:
            window.resize(_room(window).width(), window.height())
        max_size = parent.window().property(_MAX_FILLED_SIZE)
        if max_size is not None and _gains_from_room(window):
            window.resize(window.size().expandedTo(_room(window).boundedTo(max_size)))
        frame = QRect(QPoint(), window.size() + _FRAME)
        frame.moveCenter(area.intersected(parent.window().frameGeometry()).center())
        window.move(frame.topLeft())
        self.fit()

    def _host(self) -> QWidget:
        window = self._window
        return (window.centralWidget() if isinstance(window, QMainWindow) else None) or window

    def _must_scroll(self) -> bool:
        layout = self._window.layout()
        if self._scrolls or layout is None:
            return False
        width = min(_room(self._window).width(), self._window.width())
        return not _fits(_min_size(layout, width), self._window)

    def _scroll(self) -> None:
        host = self._host()
        focus = self._window.focusWidget()
        contents = host.layout()
        if contents is None:
            return
        self._scrolls = True
        row = last_widget(contents)
        if row is not None and row.property(STAYS_IN_VIEW) and row.minimumSizeHint().width() <= _room(host).width():
            contents.removeWidget(row)
        else:
            row = None
        area = ScrolledWindow(contents, host)
        column = QVBoxLayout(host)
        column.setContentsMargins(0, 0, 0, 0)
        column.setSpacing(0)
        column.addWidget(area, 1)
        if row is not None:
            column.addWidget(row)
        area.lower()  # Notices float over the contents.
        area.show()
        if (layout := self._window.layout()) is not None:
            layout.activate()
        if not self._window.isMaximized():  # A window that is only too wide gets room for the scroll bar.
            self._window.resize(self._window.size() + QSize(0, area.horizontalScrollBar().sizeHint().height()))
        if focus is not None:
            focus.setFocus()


def keep_on_screen(window: QWidget) -> None:
    """Keep a window on its screen from now on. Further calls have no effect."""
    direct = Qt.FindChildOption.FindDirectChildrenOnly
    if has_screen() and window.findChild(ScreenFit, options=direct) is None:
        ScreenFit(window)
