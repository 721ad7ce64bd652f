"""The line above the cards: the verdicts at the left, and what the colors mean at the right."""

from __future__ import annotations

from functools import partial

from PySide6.QtCore import QRectF, QSize, Qt, QTimer, Signal
from PySide6.QtGui import QAccessible, QAction, QActionGroup, QHideEvent, QPainter, QPaintEvent, QResizeEvent
from PySide6.QtWidgets import QHBoxLayout, QLabel, QMenu, QSizePolicy, QToolButton, QWidget, QWidgetAction

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.metrics import MetricsSample
from hvgui.gui.cards.inks import LEFT, Inks, box, text_width, write
from hvgui.gui.cards.picture import RAMP_SHADES
from hvgui.gui.kit.background_work import BackgroundWork, Channel
from hvgui.gui.look.icons import icon
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.spoken_role import speak_as
from hvgui.gui.look.theme import colours
from hvgui.gui.look.translate import counted, tr
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.wording import ref_name
from hvgui.gui.overview.colouring import Colouring, Key
from hvgui.gui.overview.verdicts import ClusterVerdict, assess

_ICONS = {"good": "circle-check", "warning": "alert-triangle", "bad": "circle-x", "accent": "tool", "muted": "help"}
_MOST_SHOWN, _MOST_LISTED = 5, 14
_SOON_MS, _LATER_MS = 100, 2000
_WHY_WIDTH = 340
_SWATCH = 20


class VerdictLine(QWidget):
    """Shows the verdicts that fit. They are computed on a thread, and have an hourglass while they are out of date."""

    followed = Signal(object)
    """Emitted with the verdict that the user wants details on."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("verdicts")
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self._view = cluster_view
        self.verdicts: tuple[ClusterVerdict, ...] = ()
        self.is_stale = True
        self._changes = self._asked_changes = 0
        self.buttons = [self._button(f"verdict {number}") for number in range(_MOST_SHOWN)]
        self._more = self._button("more verdicts")
        self._shown = 0
        self._work = BackgroundWork(self, "verdicts")
        self._work.succeeded.connect(self._take)
        self._work.raised.connect(self._fail)
        self._timer = QTimer(self)
        self._timer.setObjectName("assess cluster")
        self._timer.setSingleShot(True)
        self._timer.timeout.connect(self._begin)

    def _button(self, name: str) -> QToolButton:
        button = QToolButton(self)
        button.setObjectName(name)
        button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        button.setContextMenuPolicy(Qt.ContextMenuPolicy.CustomContextMenu)
        button.clicked.connect(self._explain)
        button.customContextMenuRequested.connect(self._explain)
        button.hide()
        return button

    def renew(self, *, is_stale: bool) -> None:
        """Judge again: soon if nodes, storage, or the places or states of VMs have changed, otherwise later."""
        if is_stale:
            self._changes += 1
            if not self.is_stale:
                self.is_stale = True
                self.redraw()
        wait_ms = _SOON_MS if self.is_stale else _LATER_MS
        if not self._timer.isActive() or self._timer.remainingTime() > 2 * wait_ms:
            self._timer.start(wait_ms)

    def _begin(self) -> None:
        if self._work.is_busy:
            self._timer.start(_SOON_MS)
            return
        self._asked_changes = self._changes
        self._work.begin_work(partial(_assessed, self._view.cluster.fork(), self._view.sample))

    def _take(self, verdicts: tuple[ClusterVerdict, ...]) -> None:
        self.verdicts, self.is_stale = verdicts, self._asked_changes != self._changes
        self.redraw()

    def _fail(self, error: BaseException) -> None:
        self._take(())
        raise error

    def redraw(self) -> None:
        """Show the verdicts that fit, and the number of the others."""
        left, self._shown = 0, 0
        self._more.setText(counted(len(self.verdicts), "{count} more", "{count} more"))
        for number, button in enumerate(self.buttons):
            fits = self._shown == number < len(self.verdicts)
            if fits:
                self._dress(button, self.verdicts[number])
                width = button.sizeHint().width()
                behind = self._more.sizeHint().width() if number + 1 < len(self.verdicts) else 0
                fits = left + width + behind <= self.width()
            if fits:
                button.setGeometry(left, 0, width, self.height())
                left, self._shown = left + width + 6, number + 1
            button.setVisible(fits)
        rest = self.verdicts[self._shown :]
        self._more.setText(counted(len(rest), "{count} more", "{count} more"))
        self._more.setGeometry(left, 0, self._more.sizeHint().width(), self.height())
        self._more.setVisible(bool(rest))

    def _dress(self, button: QToolButton, verdict: ClusterVerdict) -> None:
        button.setText(" " + escape_mnemonic(verdict.text))
        button.setIcon(icon("hourglass", "muted") if self.is_stale else icon(_ICONS[verdict.tone], verdict.tone))
        button.setToolTip(tr("Out of date. It's being calculated again.") if self.is_stale else verdict.why)
        button.setAccessibleName(tr("{verdict} (out of date)", verdict=verdict.text) if self.is_stale else verdict.text)

    def _explain(self) -> None:
        """Open the reason for a verdict with the way to its object, or the list of those that don't fit."""
        button = self.sender()
        if not isinstance(button, QToolButton):
            return
        menu = QMenu(self)
        menu.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        menu.setToolTipsVisible(True)
        if button is self._more:
            for verdict in self.verdicts[self._shown :][:_MOST_LISTED]:
                action = menu.addAction(icon(_ICONS[verdict.tone], verdict.tone), escape_mnemonic(verdict.text))
                action.setToolTip(verdict.why)
                action.setData(verdict)
        else:
            verdict = self.verdicts[self.buttons.index(button)]
            label = QLabel(verdict.why, menu)
            label.setWordWrap(True)
            label.setContentsMargins(12, 8, 12, 8)
            label.setFixedSize(_WHY_WIDTH, label.heightForWidth(_WHY_WIDTH))
            why = QWidgetAction(menu)
            why.setDefaultWidget(label)
            menu.addAction(why)
            menu.addSeparator()
            show = tr("Show {name}", name=ref_name(self._view.cluster, verdict.ref))
            title = {"what if": tr("What if..."), "quorum": tr("Show quorum")}.get(verdict.tab, show)
            menu.addAction(escape_mnemonic(title)).setData(verdict)
        menu.triggered.connect(self._follow)
        menu.popup(button.mapToGlobal(button.rect().bottomLeft()))

    def _follow(self, action: QAction) -> None:
        if action.data() is not None:
            self.followed.emit(action.data())

    def sizeHint(self) -> QSize:
        return QSize(0, self.fontMetrics().height() + 12)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show as many verdicts as fit."""
        super().resizeEvent(event)
        self.redraw()

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop working. The tab asks again when it's shown."""
        super().hideEvent(event)
        self._timer.stop()
        self._work.close()


def _assessed(cluster: Cluster, sample: MetricsSample | None, _channel: Channel) -> tuple[ClusterVerdict, ...]:
    return assess(cluster, sample)


class ColourKey(QWidget):
    """Shows what the shades mean: a scale, or the categories that fit."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._key: Key = ()
        self._most_width, self._has_squares = 400, False
        speak_as(self, QAccessible.Role.StaticText)
        self.show_key((), self._most_width)

    def show_key(self, key: Key, most_width: int, *, has_squares: bool = False) -> None:
        """Show other categories, or the scale if there are none."""
        if (key, most_width, has_squares) == (self._key, self._most_width, self._has_squares) and self.accessibleName():
            return
        self._key, self._most_width, self._has_squares = key, most_width, has_squares
        font = Inks(colours(), self.font()).small
        widths = [text_width(font, name) + 24 for _, name in key]
        while sum(widths) > most_width:
            widths.pop()
        scale = text_width(font, "0") + text_width(font, "100 %") + RAMP_SHADES * (_SWATCH + 1) + 14
        self.setFixedWidth(sum(widths) if key else scale)
        self.setAccessibleName(", ".join(name for _, name in key) or tr("Five shades from 0 to 100 %"))
        self.setToolTip(self.accessibleName())
        self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        inks, painter = Inks(colours(), self.font()), QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        edge, top, left = inks.border if inks.is_contrast else None, self.height() // 2 - 5, 0
        shades = inks.squares if self._has_squares else inks.shades
        scale = ((None, "0"), *((shade, "") for shade in range(RAMP_SHADES)), (None, "100 %"))
        for shade, name in self._key or scale:
            width = text_width(inks.small, name)
            if self._key and left + width + 24 > self.width():
                break
            if shade is not None:
                box(painter, QRectF(left, top, 10 if name else _SWATCH, 10), 2, shades[shade], edge)
                left += 14 if name else _SWATCH + 1
            if name:
                left += 6 if shade is None and left else 0
                write(painter, QRectF(left, 0, width + 1, self.height()), name, inks.small, inks.muted, LEFT)
                left += width + (10 if self._key else 7)
        painter.end()


class ColourChooser(QWidget):
    """Selects what the tile colors represent, and shows the legend."""

    chosen = Signal(object)
    """Emitted with a Colouring."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.caption = QLabel(tr("Size: memory. Color:"), self)
        self.caption.setProperty("role", "muted")
        self.button = QToolButton(self)
        self.button.setObjectName("tile color")
        self.button.setProperty("role", "choice")
        self.button.setPopupMode(QToolButton.ToolButtonPopupMode.InstantPopup)
        self.button.setToolButtonStyle(Qt.ToolButtonStyle.ToolButtonTextBesideIcon)
        self.button.setLayoutDirection(Qt.LayoutDirection.RightToLeft)
        self.button.setToolTip(tr("Selects what the color of a tile stands for."))
        menu = QMenu(self)
        self._choices = QActionGroup(self)
        for colouring in Colouring:
            action = self._choices.addAction(menu.addAction(tr(colouring.value)))
            action.setCheckable(True)
            action.setData(colouring.name)
        self._choices.triggered.connect(self._choose)
        self.button.setMenu(menu)
        self.key = ColourKey(self)
        row = QHBoxLayout(self)
        row.setContentsMargins(0, 0, 0, 0)
        row.setSpacing(4)
        for widget in (self.caption, self.button, self.key):
            row.addWidget(widget)

    def show_colouring(self, colouring: Colouring) -> None:
        """Show the choice, in the colors of the current scheme."""
        self.button.setText(tr(colouring.value))
        self.button.setIcon(icon("chevron-down", "accent"))
        self.button.setAccessibleName(tr("Color of tiles: {what}", what=tr(colouring.value)))
        for action in self._choices.actions():
            action.setChecked(action.data() == colouring.name)

    def show_key(self, key: Key, most_width: int, *, has_squares: bool) -> None:
        """Show what the shades and the sizes of tiles mean."""
        self.caption.setText(tr("One square per VM. Color:") if has_squares else tr("Size: memory. Color:"))
        self.key.show_key(key, most_width, has_squares=has_squares)

    def _choose(self, action: QAction) -> None:
        self.chosen.emit(Colouring[action.data()])
