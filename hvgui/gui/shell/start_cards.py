"""The cards of the start page: a sample with its picture, a way to bring your own cluster, and a recent lab."""

from __future__ import annotations

from PySide6.QtCore import QModelIndex, QPersistentModelIndex, QPoint, QPointF, QRectF, QSize, Qt
from PySide6.QtGui import QColor, QPainter, QPaintEvent, QPixmap
from PySide6.QtWidgets import QSizePolicy, QStyle, QStyledItemDelegate, QStyleOptionViewItem, QWidget

from hvgui.exchange.samples import SampleInfo, sample
from hvgui.gui.cards.inks import LEFT, Inks, box, write
from hvgui.gui.cards.miniature import miniature_of, paint_miniature
from hvgui.gui.cards.picture import NodeCard
from hvgui.gui.kit.buttons import Button
from hvgui.gui.look.icons import pixmap
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import tr
from hvgui.gui.shell.recent_labs import size_words

_PADDING, _PICTURE_HEIGHT, _ICON = 12, 118, 24


class StartCard(Button):
    """A button that is drawn as a card."""

    def __init__(self, title: str, name: str, parent: QWidget) -> None:
        super().__init__(title, parent)
        self.setObjectName(name)
        self.setAttribute(Qt.WidgetAttribute.WA_Hover)
        self.setCursor(Qt.CursorShape.PointingHandCursor)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)

    def hitButton(self, place: QPoint) -> bool:
        """Make the whole card clickable."""
        return self.rect().contains(place)

    def paintEvent(self, event: QPaintEvent) -> None:
        inks, painter = Inks(colours(), self.font()), QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        ground = QColor(inks.scheme.blue_band if self.isDown() else inks.scheme.base)
        edge = inks.accent if self.hasFocus() or self.underMouse() else inks.border
        box(painter, QRectF(self.rect()), 7, ground, edge, 2 if self.hasFocus() else 1)
        self.paint_contents(painter, inks)
        painter.end()

    def paint_contents(self, painter: QPainter, inks: Inks) -> None:
        """Paint what is on the card. For subclasses."""

    @property
    def line(self) -> int:
        """The distance between lines of text."""
        return self.fontMetrics().height() + 6


class OfferCard(StartCard):
    """An icon, a title and a few words."""

    def __init__(self, title: str, about: str, name: str, drawing: str, parent: QWidget) -> None:
        super().__init__(title, name, parent)
        self._drawing = drawing
        self.setAccessibleDescription(about)

    def sizeHint(self) -> QSize:
        return QSize(0, 2 * self.line + 2 * _PADDING)

    def paint_contents(self, painter: QPainter, inks: Inks) -> None:
        painter.drawPixmap(QPointF(16, (self.height() - _ICON) // 2), pixmap(self._drawing, "accent", _ICON))
        row = QRectF(30 + _ICON, _PADDING, self.width() - 38 - _ICON, self.line)
        write(painter, row, self.text(), inks.bold, inks.text, LEFT)
        write(painter, row.translated(0, self.line), self.accessibleDescription(), inks.body, inks.muted, LEFT)


class SampleCard(StartCard):
    """A sample's picture, title, release and size, and one thing to try. `load` adds the sample's own data."""

    def __init__(self, info: SampleInfo, to_try: str, parent: QWidget) -> None:
        super().__init__(tr(info.title), f"welcome {info.name}", parent)
        self.sample, self._to_try = info.name, to_try
        self.nodes: tuple[NodeCard, ...] = ()
        self.facts = ""
        self._picture: tuple[object, QPixmap] | None = None
        self.setToolTip(tr(info.description))

    def load(self) -> None:
        """Build the sample, for its picture and its size."""
        record = sample(self.sample)
        release = record.profile.title.partition(" (")[0].removesuffix(" SP1")
        size = size_words(len(record.nodes), len(record.vms))
        self.nodes, self.facts = (
            miniature_of(record),
            tr("Windows Server {release}, {size}", release=release, size=size),
        )
        self.setAccessibleDescription(f"{self.facts}. {self._to_try}")
        self.update()

    def sizeHint(self) -> QSize:
        return QSize(0, _PICTURE_HEIGHT + 3 * (self.line + 3) + 2 * _PADDING + 8)

    def paint_contents(self, painter: QPainter, inks: Inks) -> None:
        if self.nodes:
            painter.drawPixmap(_PADDING, _PADDING, self._drawn(inks))
        step = self.line + 3
        row = QRectF(_PADDING + 2, _PADDING + _PICTURE_HEIGHT + 8, self.width() - 2 * _PADDING - 2, step)
        write(painter, row, self.text(), inks.title, inks.text, LEFT)
        write(painter, row.translated(0, step), self.facts, inks.body, inks.muted, LEFT)
        write(painter, row.translated(0, 2 * step), self._to_try, inks.body, inks.text, LEFT)

    def _drawn(self, inks: Inks) -> QPixmap:
        """Return the picture. It is cached, because it may have 8,000 tiles."""
        size, ratio = QSize(self.width() - 2 * _PADDING, _PICTURE_HEIGHT), self.devicePixelRatioF()
        key = (size, ratio, inks.scheme)
        if self._picture is None or self._picture[0] != key:
            picture = QPixmap(size * ratio)
            picture.setDevicePixelRatio(ratio)
            picture.fill(Qt.GlobalColor.transparent)
            painter = QPainter(picture)
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            inks.page = QColor(inks.scheme.window)
            paint_miniature(painter, self.nodes, QRectF(0, 0, size.width(), size.height()), inks)
            painter.end()
            self._picture = key, picture
        return self._picture[1]


class RecentRow(QStyledItemDelegate):
    """Draws the first line of a row in bold, and the second one muted."""

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex) -> QSize:
        return QSize(0, 2 * option.fontMetrics.height() + 14)

    def paint(
        self, painter: QPainter, option: QStyleOptionViewItem, index: QModelIndex | QPersistentModelIndex
    ) -> None:
        inks, rect = Inks(colours(), option.font), QRectF(option.rect)
        is_there = bool(option.state & QStyle.StateFlag.State_Enabled)
        has_focus = bool(option.state & QStyle.StateFlag.State_HasFocus)
        painter.save()
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if is_there and (has_focus or option.state & QStyle.StateFlag.State_MouseOver):
            box(painter, rect, 5, QColor(inks.scheme.blue_band), inks.accent if has_focus else None)
        name, _, about = str(index.data()).partition("\n")
        row = QRectF(rect.left() + 10, rect.top() + 4, rect.width() - 16, rect.height() / 2 - 4)
        write(painter, row, name, inks.bold, inks.text if is_there else inks.muted, LEFT)
        write(painter, row.translated(0, row.height()), about, inks.body, inks.muted, LEFT)
        painter.restore()
