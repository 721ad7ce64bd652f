"""The order in which the Tab key goes through a window: as one reads it, whenever its widgets were created.

Each container and each nested layout is read to its end before the next one: rows from top to bottom, and a row from
left to right. What floats above a layout, such as a notice, comes after it.
"""

from collections.abc import Iterator, Sequence
from typing import cast

from PySide6.QtCore import Qt
from PySide6.QtGui import QGuiApplication
from PySide6.QtWidgets import QBoxLayout, QLayout, QMainWindow, QWidget

_DIRECT = Qt.FindChildOption.FindDirectChildrenOnly

Part = QWidget | QLayout


def next_tab_stop(window: QWidget, *, is_forward: bool) -> QWidget | None:
    """Return where Tab or Shift+Tab leads from the widget that has the focus, which needn't be a stop itself."""
    widgets = list(in_reading_order(window))
    if not is_forward:
        widgets.reverse()
    focused = window.focusWidget()
    after = widgets.index(focused) + 1 if focused in widgets else 0
    return next(filter(_is_tab_stop, (*widgets[after:], *widgets[:after])), None)


def in_reading_order(widget: QWidget) -> Iterator[QWidget]:
    """Yield a widget, and then all visible ones inside it."""
    yield widget
    children = [child for child in widget.findChildren(QWidget, options=_DIRECT) if _is_shown_inside(child)]
    layout = widget.layout()
    laid_out: list[QWidget] = []
    # The layout of a main window leaves out its menu bar.
    if layout is not None and not isinstance(widget, QMainWindow):
        laid_out = list(_widgets_of(layout, children))
    floating = _by_rows([child for child in children if child not in laid_out])
    for child in (*laid_out, *floating):
        yield from in_reading_order(cast("QWidget", child))


def _is_shown_inside(child: QWidget) -> bool:
    return child.isVisible() and not child.isWindow()


def _widgets_of(layout: QLayout, candidates: Sequence[QWidget]) -> Iterator[QWidget]:
    parts: list[Part] = [widget for widget in candidates if layout.indexOf(widget) >= 0]
    parts += layout.findChildren(QLayout, options=_DIRECT)
    if isinstance(layout, QBoxLayout):
        parts.sort(key=layout.indexOf)
    else:
        parts = _by_rows(parts)
    for part in parts:
        if isinstance(part, QLayout):
            yield from _widgets_of(part, candidates)
        else:
            yield part


def _by_rows(parts: Sequence[Part]) -> list[Part]:
    """A part is in the same row as the highest one if it begins above the middle of that."""
    rows: list[list[Part]] = []
    for part in sorted(parts, key=lambda part: part.geometry().top()):
        if rows and part.geometry().top() <= rows[-1][0].geometry().center().y():
            rows[-1].append(part)
        else:
            rows.append([part])
    return [part for row in rows for part in sorted(row, key=lambda part: part.geometry().left())]


def _is_tab_stop(widget: QWidget) -> bool:
    if widget.isWindow() or not widget.isEnabled() or widget.focusProxy() is not None:
        return False
    # On a Mac, the user decides whether Tab also stops at controls that a click doesn't focus.
    reaches_all = QGuiApplication.styleHints().tabFocusBehavior() is Qt.TabFocusBehavior.TabFocusAllControls
    needed = (Qt.FocusPolicy.TabFocus if reaches_all else Qt.FocusPolicy.StrongFocus).value
    return widget.focusPolicy().value & needed == needed
