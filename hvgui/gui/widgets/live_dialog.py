"""The frame of the four main dialogs: the form at the left, the verdict and real-time graphs at the right.

The dialog stays open after its main button is pressed, and the graphs follow the actual operation. A subclass passes
its form (usually a `RequestPage`), adds its graphs to `pictures`, and updates them and the verdict in `redraw`.

On a followed cluster, `accept` isn't called: the main button opens a lab with the `rehearsal`. While changes are
allowed, a `RealStepButton` beside it leads to the confirmation.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QRect, QSize, Qt
from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.values.units import NANOSECONDS, in_seconds
from hvgui.gui.model.bridge import WantedRehearsal
from hvgui.gui.model.live_preview import LivePreview
from hvgui.gui.model.scheduling import DeferredCall
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.application_style import fit_on_screen, grow_on_screen
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, push_button, vbox
from hvgui.gui.widgets.dialogs import BottomRow, Page, SecondaryWindow
from hvgui.gui.widgets.forms.form_page import scrolled
from hvgui.gui.widgets.forms.powershell_box import CopyPowerShellButton
from hvgui.gui.widgets.forms.request_page import RequestPage
from hvgui.gui.widgets.message_banner import MessageBanner

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.widgets.answer_view import AnswerView
    from hvgui.gui.widgets.real_step_button import RealStepButton
    from hvgui.requests.core.request import Request

SIZE = QSize(960, 648)
FORM_WIDTH = 340
_FORM_MARGIN = 24
_REDRAW_MS = 100
_LONG_SECONDS = 10.0
"""An operation that takes longer than this can be skipped."""


class LiveDialog(SecondaryWindow):
    """Opens beside the window, so that the clock can be paused or sped up. Closing it doesn't cancel anything."""

    def __init__(
        self,
        parent: QWidget | None,
        bridge: Bridge,
        page: Page,
        *,
        form_width: int = FORM_WIDTH,
        answer: AnswerView | None = None,
    ) -> None:
        """The page supplies the title, the main button's text and the reason why it is disabled.

        Its `pressed` sends the requests and returns whether it did. An `answer` fills the right side, and its sentence
        is the verdict.
        """
        super().__init__(parent, f"{page.objectName()} dialog", can_maximize=True)
        self.setWindowTitle(page.title)
        self.bridge, self.page = bridge, page
        self.is_followed = bridge.following is not None
        """Whether the graphs show measurements. What only a simulation knows is then neither drawn nor offered."""
        self.began_seconds: float | None = None
        """The simulated time when the main button was last pressed."""
        self.verdict = MessageBanner(self, "object band", "verdict") if answer is None else answer.banner
        # Room for two lines, so that the graphs don't jump with the length of the verdict.
        self.verdict.setMinimumHeight(2 * self.fontMetrics().lineSpacing() + 16)
        self.pictures = vbox(self.verdict if answer is None else (answer, 1), margins=(20, 16, 20, 12), spacing=10)
        """The right side. Graphs are added with a stretch factor."""
        self.buttons = BottomRow(self)
        self.buttons.cancel.setText(tr("Close"))
        self.buttons.main.clicked.connect(self._rehearse if self.is_followed else self.accept)
        self.command = CopyPowerShellButton(self)
        """Automatically shows the commands of a `RequestPage`."""
        self._copied: tuple[Request, ...] = ()
        self.buttons.put_left(self.command)
        if self.is_followed:
            self.buttons.put_beside_main(self.command)
        self.skip_button = push_button(tr("S&kip ahead"), "skip ahead", self._skip_ahead)
        self.skip_button.setToolTip(tr("Runs the clock as fast as possible until this is complete."))
        self.buttons.put_left(self.skip_button)
        self.skip_button.hide()
        self.forecast = LivePreview(bridge, self)
        self._redraw_timer = DeferredCall("redraw live dialog", self, self._redraw_if_seen, _REDRAW_MS)
        self._form_width = form_width
        self.real_step: RealStepButton | None = None
        if bridge.gate is not None:
            from hvgui.gui.widgets.real_step_button import RealStepButton  # noqa: PLC0415  a lab doesn't need it

            self.real_step = RealStepButton(self)
        self._lay_out()
        page.changed.connect(self.recheck)
        self.forecast.changed.connect(self.redraw_soon)
        bridge.frame_arrived.connect(self.redraw_soon)
        bridge.pace_changed.connect(self.recheck)
        bridge.timeline_changed.connect(self.recheck)
        bridge.world_replaced.connect(self._take_world)
        bridge.destroyed.connect(self._close_with_lab)

    def _lay_out(self) -> None:
        self.form_area = scrolled(None, self)
        """Scrolls only when opened sections need more room."""
        self.page.setParent(self.form_area.viewport())
        self.form_area.verticalScrollBar().rangeChanged.connect(self._keep_form_width)
        self._keep_form_width()
        self.form_area.setFixedWidth(self.min_form_width)
        aside = QFrame(self)
        aside.setProperty("role", "aside")
        aside.setLayout(self.pictures)
        self.buttons.setProperty("role", "bottom row")
        sides = hbox(self.form_area, (aside, 1), margins=0, spacing=0)
        self.setLayout(vbox((sides, 1), self.buttons, margins=0, spacing=0))
        self.resize(SIZE * text_scale(self))
        fit_on_screen(self)

    @property
    def min_form_width(self) -> int:
        """The width that the form needs with the current size of text."""
        return round(self._form_width * text_scale(self))

    def changeEvent(self, event: QEvent) -> None:
        """Make room for larger text."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange and self.isVisible():
            self.form_area.setFixedWidth(self.min_form_width)
            grow_on_screen(self, SIZE * text_scale(self))

    def _keep_form_width(self, *_: object) -> None:
        """A scroll bar takes its room from the margin, so that the fields keep their width."""
        bar = self.form_area.verticalScrollBar()
        right = max(0, _FORM_MARGIN - bar.sizeHint().width()) if bar.maximum() else _FORM_MARGIN
        self.page.column.setContentsMargins(_FORM_MARGIN, 16, right, 16)

    @property
    def is_working(self) -> bool:
        """Whether the operation started by the main button is still in progress."""
        return False

    @property
    def now_seconds(self) -> float:
        """The current simulated time."""
        return in_seconds(self.bridge.time_ns)

    def expected_span_ns(self) -> tuple[int, int] | None:
        """Return when the running operation began and when it should end, or None if that isn't known."""
        return self.forecast.held_span_ns

    def _can_skip(self) -> bool:
        if not self.is_working or reason_of(self.bridge.timeline):
            return False
        span = self.expected_span_ns()
        return span is None or in_seconds(span[1] - span[0]) > _LONG_SECONDS

    def _skip_ahead(self) -> None:
        """Skip to the expected end. If that isn't known or has passed, skip to the next event."""
        span = self.expected_span_ns()
        is_ahead = span is not None and span[1] > self.bridge.time_ns
        # The forecast was made a moment before the request, so the end may come a little later.
        self.bridge.session.skip_to(span[1] + NANOSECONDS if span is not None and is_ahead else None)

    def redraw(self) -> None:
        """Update the verdict and the graphs. Called up to ten times a second while something changes."""
        raise NotImplementedError

    def redraw_soon(self, *_: object) -> None:
        """Schedule a `redraw`. Repeated calls are combined into one."""
        if self.isVisible() and not self._redraw_timer.isActive():
            self._redraw_timer.start()

    def _redraw_if_seen(self) -> None:
        if self.isVisible():
            self.redraw()

    def recheck(self, *_: object) -> None:
        """Update the main button and the reason why it is disabled. It is hidden while the operation runs."""
        reason = reason_of(self.bridge.timeline) or self.page.why_not()
        if self.is_followed:
            self._offer_on_followed(reason)
        else:
            self._offer_in_lab(reason)
        if isinstance(self.page, RequestPage) and self.page.ready != self._copied:
            self._copied = self.page.ready
            self.command.show_commands(tuple(one.powershell(self.bridge.cluster) for one in self._copied))
        self.redraw_soon()

    def _offer_in_lab(self, reason: str) -> None:
        self.buttons.set_main_button(self.page.next_text, reason, is_waiting=self.page.is_waiting)
        is_working = self.is_working
        self.buttons.main.setVisible(not is_working)
        self.command.setVisible(not is_working)
        self.skip_button.setVisible(self._can_skip())
        self.buttons.cancel.setText(tr("Run in &background") if is_working else tr("Close"))
        if is_working:
            self.buttons.main.setEnabled(False)
            paused = "" if self.bridge.pace.playing else tr("The clock is paused.")
            self.buttons.hint(reason_of(self.bridge.timeline) or paused)
        elif not reason and not self.bridge.pace.playing:
            verb = without_mnemonic(self.page.next_text)
            self.buttons.hint(tr("The clock is paused. '{verb}' starts it.", verb=verb))

    # On a followed cluster

    @property
    def shows_form(self) -> bool:
        """Whether the form is in view, rather than the measurement of an operation."""
        return True

    def requests(self) -> tuple[Request, ...]:
        """Return what the form asks for, in order."""
        return self.page.ready if isinstance(self.page, RequestPage) else ()

    def _offer_on_followed(self, reason: str) -> None:
        buttons, has_form = self.buttons, self.shows_form
        buttons.set_main_button(tr("Rehearse in a lab"), reason, is_waiting=self.page.is_waiting)
        buttons.main.setEnabled(has_form and not reason)
        for button in (buttons.main, self.command):
            button.setVisible(has_form)
        if not reason:
            buttons.main.setToolTip(tr("Opens a lab of this moment, and does it there."))
        if not (reason.strip() and has_form):
            buttons.hint(tr("Nothing is sent to {cluster}.", cluster=self.bridge.name) if has_form else "")
        if self.real_step is not None:
            self.real_step.offer(reason)

    def why_not_real(self) -> str:
        """Return why what the form asks for can only be rehearsed, if only the form knows that."""
        return ""

    def leave_real_step(self, *, is_done: bool) -> None:
        """Prepare the form for another step, after its last one has ended."""

    def text_for_confirmation(self) -> str:
        """Return what the confirmation of a real step proposes in its field."""
        return ""

    def rehearsal(self) -> WantedRehearsal:
        """Return what a lab of this moment is to do."""
        return WantedRehearsal(self.requests())

    def _rehearse(self) -> None:
        rehearsal = self.rehearsal()
        if rehearsal.requests or rehearsal.stages:
            self.bridge.rehearsal_wanted.emit(rehearsal)

    # In a lab

    def start_clock(self) -> None:
        """Start the clock if it is paused."""
        if not self.bridge.pace.playing and not reason_of(self.bridge.timeline):
            self.bridge.session.play()

    def accept(self) -> None:
        """Send the requests, start the clock, and keep the dialog open."""
        if self.page.pressed():
            self.began_seconds = self.now_seconds
            self.forecast.hold(self.now_seconds)
            self.start_clock()
            self.recheck()

    def _take_world(self, _opening: object) -> None:
        """An undo may have reverted the operation that was started here."""
        if self.began_seconds is not None and self.now_seconds <= self.began_seconds + 1.0:
            self.began_seconds = None
            self.forecast.release()
        self.recheck()

    def _close_with_lab(self) -> None:
        self.done(self.DialogCode.Rejected)

    def fill_in(self) -> Iterator[None]:
        """Style, fill and measure the contents in steps, so that the turn that shows the dialog has only that to do."""
        self._place_form()
        yield
        self.recheck()
        self.redraw()
        yield
        self.grab(QRect(0, 0, 1, 1))  # This lays out all widgets.
        yield

    def _place_form(self) -> None:
        if self.form_area.widget() is None:
            self.form_area.setWidget(self.page)

    def setVisible(self, visible: bool) -> None:
        """Place the form if `fill_in` hasn't."""
        if visible:
            self._place_form()
        super().setVisible(visible)

    def showEvent(self, event: QShowEvent) -> None:
        """Draw everything and focus the first field."""
        super().showEvent(event)
        if not event.spontaneous():
            self.recheck()
            (self.page.first_field() or self.buttons.cancel).setFocus(Qt.FocusReason.TabFocusReason)
        self.redraw()

    def reject(self) -> None:
        """Close the dialog, unless the page has to complete something first."""
        if self.page.left():
            super().reject()

    def done(self, result: int) -> None:
        """Stop all background work when the dialog closes."""
        self._redraw_timer.stop()
        self.forecast.ask(None)
        self.page.rest()
        super().done(result)
