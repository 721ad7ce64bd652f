"""The status line below the tabs of every page: the present state of the page's object, with buttons to fix it."""

from functools import partial

from PySide6.QtCore import QEvent, Qt, Signal
from PySide6.QtGui import QResizeEvent
from PySide6.QtWidgets import QAbstractButton, QFrame, QPushButton, QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.cards.panels import ShareBar
from hvgui.gui.details.current_status import status_of, with_offered_actions
from hvgui.gui.details.idle_status import IdleStatus
from hvgui.gui.details.status import CANCEL_JOB, DISMISS_FAILURE, NOTHING_TO_SAY, SKIP, Status, StatusAction
from hvgui.gui.details.status_details import StatusDetails, enable_action
from hvgui.gui.details.status_line_jobs import line_jobs_of
from hvgui.gui.features.overview.top_line import StatusItemRow
from hvgui.gui.model.cluster_view import REFRESH_MS, ClusterView, Refresh
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.following import trouble_text
from hvgui.gui.model.migration import share_of
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.announcer import Announcer
from hvgui.gui.widgets.controls import Label, SentenceLabel, Spacer, discard, hbox, link_button
from hvgui.gui.widgets.icon_widgets import ToneIcon, tool_button
from hvgui.gui.widgets.layout_barrier import LayoutBarrier
from hvgui.lab.messages.frames import Frame

_TROUBLE = (Rating.WARNING, Rating.BAD)
_JOB_DELAY_MS = REFRESH_MS + 50
"""A running job changes with every frame. The next regular refresh comes sooner, unless the clock is paused."""
_VERTICAL_PADDING = 16
_GAP = 8
_LINK_GAP = 18
_BAR_WIDTH = 80
_MIN_TEXT_SHARE = 0.5
"""Buttons move into the details, the last one first, rather than leave the sentence less of the line than this."""


class StatusLine(QFrame):
    """A line of fixed height with the status of one object.

    A result stays until it's closed or the user makes another request. That of a VM's job also ends with the
    selection, unless a dialog has sent the job in the last minutes.
    """

    action_chosen = Signal(object)
    """Emitted with a StatusAction when its button is clicked."""
    need_changed = Signal()
    """Emitted when `is_needed` may have changed."""

    def __init__(self, cluster_view: ClusterView, page: QWidget) -> None:
        super().__init__(page)
        self._announcer = Announcer(self)
        self.setObjectName("status line")
        self.setProperty("role", "status line")
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self._cluster_view = cluster_view
        self._ref = Ref(Kind.CLUSTER)
        self.status: Status | None = None
        """None while the cluster's status items are shown."""
        self._ended: Task | None = None
        self._shown_since_ns = cluster_view.time_ns
        self._jobs = line_jobs_of(cluster_view.bridge)
        self._job_timer = timer("follow the job", self, self._refresh, _JOB_DELAY_MS)
        self._second = -1
        """The simulated second for which the countdown was last shown."""
        self._trouble = ""
        self._is_stopped = False
        self._is_above_answer = False
        self._actions: tuple[StatusAction, ...] = ()
        self.buttons: tuple[QPushButton, ...] = ()
        self.details: StatusDetails | None = None
        self.calm = IdleStatus(cluster_view, self)
        self._lay_out()
        self._show(None)
        cluster_view.refreshed.connect(self.follow)
        cluster_view.measured.connect(self._refresh)  # It may count seconds.
        cluster_view.happened_changed.connect(self._refresh)
        cluster_view.incidents.changed.connect(self._refresh)
        cluster_view.bridge.timeline_changed.connect(self._on_timeline)
        cluster_view.bridge.frame_arrived.connect(self._on_frame)
        job_clock_of(cluster_view.bridge).changed.connect(self._refresh)
        self.calm.changed.connect(self._refresh)
        self._jobs.changed.connect(self._refresh_soon)
        cluster_view.bridge.steps_changed.connect(self._refresh_soon)
        cluster_view.bridge.answered.connect(self._refresh_soon)

    def _lay_out(self) -> None:
        self.item_row = StatusItemRow(self._cluster_view, self)
        self._icon = ToneIcon(self, pixels=16)
        self._sentence = SentenceLabel(self, role="", name="status sentence")
        self._bar = ShareBar(self)
        self._bar.setFixedWidth(_BAR_WIDTH)
        self._aside = Label(parent=self, role="strong", name="status aside")
        self.account_link = link_button(tr("What happened"), "status what happened", self._show_account)
        self.account_link.setToolTip(tr("Shows how long each VM was down, the cause and the evidence."))
        self.more = tool_button("chevron-down", tr("Show all details"), "status more", self.open_details)
        self._close = tool_button("x", tr("Close"), "close status", self._close_result)
        keep_space(self.account_link, self.more, self._close)
        self._links = hbox(self.account_link, spacing=_LINK_GAP)
        parts = (
            self._icon,
            (self._sentence, 1),
            self._bar,
            self._aside,
            Spacer(4),
            self._links,
            self.more,
            self._close,
        )
        self._content = LayoutBarrier(hbox(*parts, margins=(6, 0, 8, 0), spacing=_GAP), self)
        self.setLayout(hbox((self.item_row, 1), (self._content, 1), margins=(3, 1, 3, 1), spacing=0))
        self._fit_height()

    @property
    def ref(self) -> Ref:
        """The object whose status is shown."""
        return self._ref

    @property
    def text(self) -> str:
        """Everything that the line and its details say about what is happening. Empty while nothing is."""
        if self.status is None or self.status.is_calm:
            return ""
        return self.status.words

    @property
    def sentence(self) -> str:
        """What the line itself says."""
        return self._sentence.whole_text()

    @property
    def is_needed(self) -> bool:
        """Whether the line has anything to add to the page."""
        return not self._is_above_answer or (self.status is not None and self.status.tone in _TROUBLE)

    def stand_above_answer(self, is_above_answer: bool) -> None:
        """Say whether the page has an answer of its own. Then the line is only needed for a failure."""
        if is_above_answer != self._is_above_answer:
            self._is_above_answer = is_above_answer
            self._refresh()
            self.need_changed.emit()

    @property
    def can_skip(self) -> bool:
        """Whether the line offers to skip ahead."""
        return any(action.command == SKIP for action in self._actions)

    def skip(self) -> None:
        """Run the simulation to the end of the wait that the line shows."""
        if self.status is None or not self.can_skip:
            return
        job = self.status.job
        if job is not None and job.chip_title:
            job.skip_ahead()  # It may have to stop between its rounds.
        else:
            self._cluster_view.bridge.skip_to(self.status.next_ns)

    def first_button(self) -> QAbstractButton | None:
        """Return the button at which the keyboard enters the line."""
        buttons = (*self.item_row.buttons, *self.buttons, self.account_link, self.more)
        return next((button for button in buttons if button.isVisible() and button.isEnabled()), None)

    def show_ref(self, ref: Ref) -> None:
        """Show the status of another object."""
        if ref != self._ref:
            self._ref = ref
            self._ended = None
            self._shown_since_ns = self._cluster_view.time_ns
            self._is_stopped = False
        self._refresh()

    def stop_after_error(self) -> None:
        """Say that the status isn't known, and stop refreshing until another object is shown."""
        if self._is_stopped:
            return
        self._is_stopped = True
        self.calm.stop()
        advice = tr("Select another object to start it again.")
        self._show(Status(tr("This line has stopped because of an error in hvgui."), advice, Rating.WARNING))

    def follow(self, refresh: Refresh) -> None:
        """Update after the cluster has changed."""
        if refresh.replaced:
            self._ended = None
            self._shown_since_ns = self._cluster_view.time_ns
        for task in refresh.ended_tasks:
            if self._ref.kind is Kind.VM and task.vm == self._ref.vm:
                self._ended = task
        self._refresh()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme, or with another size of text."""
        self.item_row.redraw()
        self._fit_height()
        self._fit_buttons()

    def open_details(self) -> None:
        """Show the whole status over the page."""
        if self.details is None:
            self.details = StatusDetails(self)
            self.details.action_chosen.connect(self._choose)
        self._fill_details()
        self.details.show()

    # Following the cluster

    def _on_frame(self, frame: Frame) -> None:
        following = self._cluster_view.bridge.following
        if following is not None and trouble_text(following) != self._trouble:
            # A lost connection changes no record, so it causes no refresh.
            self._trouble = trouble_text(following)
            self._refresh()
        if self.status is None or self.status.next_ns is None:
            return
        second = (self.status.next_ns - frame.time_ns) // NANOSECONDS
        # At high speeds the second changes with every frame, and the regular refreshes are enough.
        if second != self._second and (not frame.pace.playing or frame.pace.wanted_speed <= 2):
            self._second = second
            self._refresh()

    def _on_timeline(self) -> None:
        self._refresh()
        self._enable_buttons()

    def _refresh_soon(self) -> None:
        if not self._job_timer.isActive():
            self._job_timer.start()

    def _refresh(self) -> None:
        view = self._cluster_view
        self._job_timer.stop()
        if self._is_stopped:
            return
        if not exists(view.cluster, self._ref):
            return  # The page is about to show another object.
        with self._jobs.reading():
            status = status_of(view, self._ref, self._ended, self._shown_since_ns)
        if self._is_above_answer and (status is None or status.tone not in _TROUBLE):
            status = self.calm.of_failures() or status
        elif status is not None:
            self.calm.stop()
            status = with_offered_actions(view, self.calm.worse_than(status, self._ref) or status)
        elif (calm := self.calm.of(self._ref)) is not None:
            status = with_offered_actions(view, calm)
        if status != self.status:
            self._show(status)

    # Showing

    def _show(self, status: Status | None) -> None:
        self.status = status
        self.need_changed.emit()
        self._show_actions(() if status is None else status.actions)
        self.setHidden(status == NOTHING_TO_SAY or not self.is_needed)
        if self.isHidden() and self.details is not None:
            self.details.hide()
        self._content.setVisible(status is not None)
        self.item_row.setVisible(status is None)
        if status is None:
            set_tone(self, None)
            self._sentence.show_message("")
            self.setAccessibleName(tr("Status"))
            if self.details is not None:
                self.details.hide()
            return
        is_colored = not status.is_calm or status.tone in _TROUBLE
        set_tone(self, status.tone if is_colored else None)
        self._icon.show_tone(status.tone, status.icon)
        # The headline of a job's result says what was achieved, and only the next sentence why it has its color.
        needs_reason = status.job is not None and status.result_ns is not None and status.tone in _TROUBLE
        self._sentence.leading_count = 2 if needs_reason else 1
        self._sentence.show_message(status.summary or status.words)
        self._aside.setText(status.aside)
        self._aside.setVisible(bool(status.aside))
        self._bar.show_share(status.done_share or share_of(status.steps), Ink.ACCENT)
        self._bar.setVisible(bool(status.steps) or status.done_share is not None)
        self.account_link.setVisible(bool(status.incident_key))
        self._close.setVisible(status.result_ns is not None)
        self.setAccessibleName(status.words)
        # An idle line changes with each selection, and is no news.
        self._announcer.follow(status.summary or status.words, status.tone, status.words if is_colored else "")
        self._fit_buttons()
        if self.details is not None and self.details.isVisible():
            self._fill_details()

    def _show_actions(self, actions: tuple[StatusAction, ...]) -> None:
        if actions == self._actions:
            return
        focused = next((button.objectName() for button in self.buttons if button.hasFocus()), None)
        discard(*self.buttons)
        self._actions = actions
        self.buttons = tuple(map(self._add_button, actions))
        self._enable_buttons()
        for button in self.buttons:
            if button.objectName() == focused:
                button.setFocus()

    def _add_button(self, action: StatusAction) -> QPushButton:
        button = link_button(escape_mnemonic(action.title), f"status {action.command}", partial(self._choose, action))
        if action.is_main:
            button.setProperty("role", "main")
        keep_space(button)
        self._links.addWidget(button, 0, Qt.AlignmentFlag.AlignVCenter)
        button.show()
        return button

    def _enable_buttons(self) -> None:
        why_disabled = reason_of(self._cluster_view.bridge.timeline)
        for button, action in zip(self.buttons, self._actions, strict=True):
            enable_action(button, action, why_disabled)

    def _fit_height(self) -> None:
        self.setFixedHeight(self.fontMetrics().height() + _VERTICAL_PADDING)

    def _fit_buttons(self) -> None:
        """Show the buttons that leave the sentence enough room, and the way to the details if there are any."""
        status = self.status
        if status is None:
            return
        fixed = (self._icon, self._bar, self._aside, self.account_link, self._close)
        room = self.width() - self.more.sizeHint().width() - 5 * _GAP
        room -= sum(max(part.minimumWidth(), part.sizeHint().width()) + _GAP for part in fixed if not part.isHidden())
        text_width = self._sentence.fontMetrics().horizontalAdvance(self.sentence)
        min_text_width = min(text_width, _MIN_TEXT_SHARE * self.width())
        fits = True
        for index, button in enumerate(self.buttons):
            width = button.sizeHint().width() + _LINK_GAP
            fits = fits and (index == 0 or room - width >= min_text_width)
            button.setVisible(fits)
            if fits:
                room -= width
        has_named_steps = any(step.title for step in status.steps)
        has_more = bool(status.summary or self._actions_in_details()) or has_named_steps or text_width > room
        self.more.setVisible(has_more or self.more.hasFocus())

    def _actions_in_details(self) -> tuple[StatusAction, ...]:
        pairs = zip(self.buttons, self._actions, strict=True)
        return tuple(action for button, action in pairs if button.isHidden() or action.explanation)

    def _fill_details(self) -> None:
        if self.details is not None and self.status is not None:
            why_disabled = reason_of(self._cluster_view.bridge.timeline)
            self.details.show_status(self.status, self._actions_in_details(), why_disabled)

    # What the buttons do

    def _choose(self, action: StatusAction) -> None:
        if action.command == SKIP:
            self.skip()
        elif action.command == CANCEL_JOB and self.status is not None and self.status.job is not None:
            self.status.job.cancel(self.status.job.parts)
        elif action.command == DISMISS_FAILURE and self.status is not None:
            self._cluster_view.bridge.dismiss_failure(self.status.failed_step_id)
        else:
            self.action_chosen.emit(action)

    def _show_account(self) -> None:
        if self.status is not None:
            self._cluster_view.incident_wanted.emit(self.status.incident_key)

    def _close_result(self) -> None:
        status = self.status
        if status is None:
            return
        self._ended = None
        if status.result_of is not None:
            self._cluster_view.incidents.close(status.result_of)
        elif status.job is not None:
            self._jobs.close(status.job)
        self._refresh()

    # Qt functions

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        self._fit_buttons()

    def changeEvent(self, event: QEvent) -> None:
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self._fit_height()
