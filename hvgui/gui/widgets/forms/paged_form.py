"""Several forms in one dialog: their list at the left, one of them at the right, and Save for all changes."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QRect, QSize, Qt, Signal
from PySide6.QtGui import QColor, QFont, QFontMetrics, QPainter
from PySide6.QtWidgets import (
    QListWidget,
    QListWidgetItem,
    QStackedWidget,
    QStyle,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QWidget,
)

from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.icons import icon
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, hbox
from hvgui.gui.widgets.dialogs import Page, PageDialog
from hvgui.gui.widgets.forms.form_page import FormPage, scrolled
from hvgui.gui.widgets.forms.request_page import RequestPage

_SIZE = (960, 648)

_LINE, _DRAWING, _CHANGED, _ID = (int(Qt.ItemDataRole.UserRole) + number for number in range(4))
_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter | Qt.TextFlag.TextSingleLine)
_WIDTH, _ICON, _MARGIN, _DOT, _EDGE = 256, 16, 12, 7, 8
_AROUND_TITLE = 2 * _EDGE + _MARGIN + _ICON + 20


@dataclass(frozen=True)
class ListedForm:
    """One form with its row in the list. Only a `RequestPage` has something to save."""

    id: str
    title: str
    icon: str
    line: Callable[[], str]
    """Returns a short summary of the current settings."""
    make: Callable[[], FormPage]


class PagedForm(Page):
    """Keeps the changes in all forms until Save, then sends them as a single undo step.

    A form is built when it's first opened.
    """

    def __init__(
        self,
        context: CommandContext,
        title: str,
        name: str,
        forms: Sequence[ListedForm],
        *,
        is_of_several: bool = False,
        first: tuple[str, FormPage] | None = None,
    ) -> None:
        """`is_of_several`: the fields show the first of several objects, so its value is a change for the others.

        `first`: the ID of the form to begin with and its page, if an earlier step has built that.
        """
        super().__init__(title, "", name)
        self.next_text = tr("Save")
        self._context, self._is_of_several = context, is_of_several
        self.forms = {form.id: form for form in forms}
        self.pages: dict[str, FormPage] = {}
        self._first: dict[str, list[object]] = {}
        self.rows, self._stack = RowList(self), QStackedWidget(self)
        for key, form in self.forms.items():
            self.rows.add_page(key, form.title, form.icon)
        add_layout(self.column, hbox(self.rows, (self._stack, 1), spacing=0), 1)
        self.rows.chosen.connect(self._show)
        if first is not None:
            self._add_page(*first)
            self.rows.choose(first[0])
        else:
            self.rows.choose(context.page if context.page in self.forms else next(iter(self.forms)))
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._mark_changed)
        self._mark_changed()

    def in_dialog(self) -> PageDialog:
        """Return a dialog with the forms that closes with its lab."""
        dialog = _PagedDialog(self, self._context.parent)
        self.column.setContentsMargins(0, 0, 0, 0)
        if self._context.bridge is not None:
            self._context.bridge.destroyed.connect(dialog.reject)
        dialog.resize(*_SIZE)
        fit_on_screen(dialog)
        return dialog

    def why_not(self) -> str:
        """Return why Save is unavailable. Having no changes needs no explanation."""
        changed = self._changed()
        for key, page in changed.items():
            if page.why_not().strip():
                return f"{self.forms[key].title}: {page.why_not()}"
        return "" if any(page.ready for page in changed.values()) else " "

    def pressed(self) -> bool:
        """Check all forms again before saving, because hidden ones haven't kept up with the cluster."""
        for page in self._changed().values():
            page.recheck()
        if self.why_not():
            return False
        requests = tuple(request for page in self._changed().values() for request in page.ready)
        self._context.submit(requests, starts_clock=True)
        return True

    def rest(self) -> None:
        for page in self.pages.values():
            page.rest()

    def first_field(self) -> QWidget:
        return self.rows

    def _changed(self) -> dict[str, RequestPage]:
        pages = self.pages.items()
        return {key: page for key, page in pages if isinstance(page, RequestPage) and self._is_changed(key)}

    def _is_changed(self, key: str) -> bool:
        page = self.pages[key]
        is_edited = self._is_of_several and any(field.is_edited for field in page.fields)
        return is_edited or _values(page) != self._first[key]

    def _add_page(self, key: str, page: FormPage) -> None:
        self.pages[key] = page
        self._first[key] = _values(page)
        page.column.setContentsMargins(24, 16, 24, 16)
        page.column.insertWidget(0, Label(self.forms[key].title, role="title"))
        self._stack.addWidget(scrolled(page, self._stack))
        page.changed.connect(self._take_change)

    def _show(self, key: str) -> None:
        if key not in self.pages:
            self._add_page(key, self.forms[key].make())
        self._stack.setCurrentIndex(list(self.pages).index(key))

    def _take_change(self) -> None:
        self._mark_changed()
        self.changed.emit()

    def _mark_changed(self, *_: object) -> None:
        changed = self._changed()
        for key, form in self.forms.items():
            self.rows.show_message(key, form.line(), is_changed=key in changed)


class _PagedDialog(PageDialog):
    def fill_in(self) -> Iterator[None]:
        """Style and lay out all widgets, so that the turn that shows the dialog has only that to do."""
        self.ensurePolished()
        yield
        self.grab(QRect(0, 0, 1, 1))
        yield


def _values(page: FormPage) -> list[object]:
    """Return the value of each field, or why it can't be read."""
    found: list[object] = []
    for field in page.fields:
        try:
            found.append(field.value)
        except ValueError as error:
            found.append(str(error))
    return found


class RowList(QListWidget):
    """The arrow keys move between pages."""

    chosen = Signal(str)
    """Emitted with the ID of a page."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("settings pages")
        self.setAccessibleName(tr("Settings"))
        self.setFixedWidth(_WIDTH)
        self.setItemDelegate(_RowDelegate(self))
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollMode(QListWidget.ScrollMode.ScrollPerPixel)
        self.setStyleSheet("QListView { border: none; border-radius: 0; padding: 4px 0; }")
        self._rows: dict[str, QListWidgetItem] = {}
        self.currentItemChanged.connect(self._emit_page)

    def add_group(self, title: str) -> None:
        """Add a heading."""
        item = QListWidgetItem(title, self)
        item.setFlags(Qt.ItemFlag.NoItemFlags)

    def add_page(self, name: str, title: str, drawing: str) -> None:
        """Add a page below the last heading."""
        item = self._rows[name] = QListWidgetItem(title, self)
        item.setData(_ID, name)
        item.setData(_DRAWING, drawing)
        # The title is bold while it's selected.
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        self.setFixedWidth(max(self.width(), QFontMetrics(bold).horizontalAdvance(title) + _AROUND_TITLE))

    def show_message(self, name: str, line: str, *, is_changed: bool) -> None:
        """Show the current values of a page, and whether it has changes."""
        item = self._rows[name]
        if (item.data(_LINE), item.data(_CHANGED)) == (line, is_changed):
            return
        item.setData(_LINE, line)
        item.setData(_CHANGED, is_changed)
        item.setToolTip(line)
        spoken = tr("{title}: {line}, changed") if is_changed else "{title}: {line}"
        item.setData(int(Qt.ItemDataRole.AccessibleTextRole), spoken.format(title=item.text(), line=line))

    def line(self, name: str) -> str:
        """Return the line below a page's title."""
        return str(self._rows[name].data(_LINE) or "")

    def is_marked(self, name: str) -> bool:
        """Return whether a page has a dot."""
        return bool(self._rows[name].data(_CHANGED))

    def choose(self, name: str) -> None:
        """Open a page."""
        self.setCurrentItem(self._rows[name])

    def _emit_page(self, item: QListWidgetItem | None) -> None:
        if item is not None and item.data(_ID):
            self.chosen.emit(item.data(_ID))


class _RowDelegate(QStyledItemDelegate):
    """Paints headings, and rows of two lines."""

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex) -> QSize:
        """Return the height, which grows with the font."""
        line = option.fontMetrics.height()
        return QSize(_WIDTH, 2 * line + 8 if index.data(_ID) else line + 10)

    def paint(
        self, painter: QPainter, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex
    ) -> None:
        """Paint one row."""
        scheme, area = colors(), option.rect.adjusted(_EDGE, 0, -_EDGE, 0)
        bold = QFont(option.font)
        bold.setWeight(QFont.Weight.DemiBold)
        painter.save()
        if not index.data(_ID):
            painter.setFont(bold)
            painter.setPen(QColor(scheme.muted))
            painter.drawText(area.adjusted(_EDGE, 0, 0, 0), _LEFT, index.data())
            painter.restore()
            return
        chosen = bool(option.state & QStyle.StateFlag.State_Selected)
        if chosen:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(QColor(scheme.selected))
            painter.drawRoundedRect(area, 5, 5)
            painter.fillRect(QRect(area.left(), area.top() + 8, 3, area.height() - 16), QColor(scheme.accent))
        left = area.left() + _MARGIN
        icon(index.data(_DRAWING), "muted").paint(painter, left, area.center().y() - _ICON // 2, _ICON, _ICON)
        left += _ICON + 10
        width, half = area.right() - left - (_DOT + _EDGE if index.data(_CHANGED) else 0) - 4, area.height() // 2
        for text, top, font, tint in (
            (index.data(), area.top() + 2, bold if chosen else option.font, "text"),
            (index.data(_LINE) or "", area.top() + half - 1, option.font, "muted"),
        ):
            painter.setFont(font)
            painter.setPen(QColor(scheme.on_selected if chosen else getattr(scheme, tint)))
            words = painter.fontMetrics().elidedText(text, Qt.TextElideMode.ElideRight, width)
            painter.drawText(QRect(left, top, width, half), _LEFT, words)
        if index.data(_CHANGED):
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.setPen(Qt.PenStyle.NoPen)
            painter.setBrush(QColor(scheme.accent))
            painter.drawEllipse(area.right() - _EDGE - _DOT, area.top() + half // 2, _DOT, _DOT)
        painter.restore()
