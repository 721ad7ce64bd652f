"""The status band below an object's header: an outage, maintenance, task or problem, with buttons to act on it."""

from __future__ import annotations

from PySide6.QtCore import QRectF, QSize, Qt, Signal
from PySide6.QtGui import QAccessible, QColor, QFont, QFontMetrics, QPainter, QPaintEvent, QResizeEvent
from PySide6.QtWidgets import QBoxLayout, QFrame, QLabel, QPushButton, QSizePolicy, QWidget

from hvgui.cluster.records.tasks import Task
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.details.current_status import status_of
from hvgui.gui.details.status import ONLY_SHOW, SKIP, Status, StatusAction
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.migration import ProgressStep
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.gui.model.undo import reason_of
from hvgui.gui.style.accessibility import keep_space, set_accessible_role
from hvgui.gui.style.icons import ICON_WITH_GAP, icon, icon_with_gap, pixmap
from hvgui.gui.style.layout_items import add_layout
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import hbox, link_button, tool_button, vbox
from hvgui.gui.widgets.finding_list import FindingLine, FindingList
from hvgui.lab.messages.frames import Frame

_BAR, _GAP = 6, 4
_GAP_BELOW_TEXT = 3
_GAP_AFTER_TEXT = 8
_SHARE_OF_BUTTONS = 0.45
"""Buttons that need more than this share of the band's width go below the text."""
_ICONS = {SKIP: "player-track-next", "edit.undo": "undo", "node.power-on": "power"}


class StepMeter(QWidget):
    """Progress of each step side by side, with the step's name below it."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        set_accessible_role(self, QAccessible.Role.ProgressBar)
        self.setObjectName("steps")
        self._steps: tuple[ProgressStep, ...] = ()
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)

    def show_steps(self, steps: tuple[ProgressStep, ...]) -> None:
        """Show other steps, or new progress of the same steps."""
        if steps == self._steps:
            return
        grows = bool(steps) and any(step.title for step in steps) is not any(step.title for step in self._steps)
        self._steps = steps
        self.setVisible(bool(steps))
        present = next((step for step in steps if step.is_present), None)
        if present is not None:
            self.setAccessibleName(tr("{step}, {percent} %", step=present.title, percent=round(present.done * 100)))
        if grows:
            self.updateGeometry()
        self.update()

    def sizeHint(self) -> QSize:
        words = self.fontMetrics().height() + _GAP_BELOW_TEXT if any(step.title for step in self._steps) else 0
        return QSize(200, _BAR + words)

    def widths(self) -> tuple[list[float], bool]:
        """Return the width of each step, and whether all names fit.

        Each step is as wide as its name, and the weights share the rest. Without room for that, only the current step
        is named.
        """
        room, whole = self.width() - _GAP * (len(self._steps) - 1), sum(step.weight for step in self._steps)
        least = [QFontMetrics(self._bold()).horizontalAdvance(_title(step)) + _GAP_AFTER_TEXT for step in self._steps]
        shares = [room * step.weight / whole for step in self._steps]
        if sum(least) > room or all(share >= needed for share, needed in zip(shares, least, strict=True)):
            return shares, sum(least) <= room
        rest = room - sum(least)
        return [needed + rest * step.weight / whole for step, needed in zip(self._steps, least, strict=True)], True

    def _bold(self) -> QFont:
        bold = QFont(self.font())
        bold.setWeight(QFont.Weight.DemiBold)
        return bold

    def paintEvent(self, event: QPaintEvent) -> None:
        scheme, painter = colors(), QPainter(self)
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        left, bold = 0.0, self._bold()
        widths, all_fit = self.widths()
        for step, width in zip(self._steps, widths, strict=True):
            painter.setPen(QColor(scheme.border) if scheme.name == "contrast" else Qt.PenStyle.NoPen)
            painter.setBrush(QColor(scheme.border) if scheme.name != "contrast" else Qt.BrushStyle.NoBrush)
            painter.drawRoundedRect(QRectF(left, 0.5, width, _BAR - 1), 3, 3)
            if step.done > 0:
                painter.setPen(Qt.PenStyle.NoPen)
                painter.setBrush(QColor(scheme.accent))
                painter.drawRoundedRect(QRectF(left, 0.5, max(4.0, width * step.done), _BAR - 1), 3, 3)
            painter.setFont(bold if step.is_present else self.font())
            painter.setPen(QColor(scheme.text if step.is_present else scheme.muted))
            if all_fit or step.is_present:
                start = max(0.0, min(left, self.width() - QFontMetrics(bold).horizontalAdvance(_title(step))))
                painter.drawText(QRectF(start, _BAR + _GAP_BELOW_TEXT, self.width(), self.height()), _title(step))
            left += width + _GAP
        painter.end()


def _title(step: ProgressStep) -> str:
    return f"{step.number}  {step.title}" if step.number else step.title


class StatusBand(QFrame):
    """Hidden while nothing is happening. A result stays until it's closed or the user asks for something else, and that
    of a task only while its VM is selected."""

    way_chosen = Signal(object)
    """Emitted with a WayOut when its button is clicked."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("object band")
        self.setProperty("role", "object band")
        self._cluster_view = cluster_view
        self._ref = Ref(Kind.CLUSTER)
        self.shows_results = True
        self._shown: Status | None = None
        self._ended: Task | None = None
        self._sign = QLabel(self)
        self._title = QLabel(self)
        self._title.setObjectName("band title")
        self._title.setProperty("role", "strong")
        self._title.setWordWrap(True)
        self._aside = QLabel(self)
        self._aside.setObjectName("band aside")
        self._aside.setProperty("role", "strong")
        self.account_link = link_button(tr("What happened"), "band what happened", self._show_account)
        self.account_link.setToolTip(tr("Shows how long each VM was down, the cause and the evidence."))
        self.account_link.hide()
        keep_space(self.account_link)
        self._text = QLabel(self)
        self._text.setObjectName("band text")
        self._text.setWordWrap(True)
        self._text.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        for label in (self._title, self._text):
            label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.findings = FindingList("", "band findings")
        self._steps = StepMeter(self)
        self._steps.hide()
        self._close = tool_button("x", tr("Close"), "close band", self._close_result)
        self._close.hide()
        keep_space(self._close)
        keep_space(self.findings.more)
        self._second = -1
        """The simulated second for which the countdown was last shown."""
        self._top = QBoxLayout(QBoxLayout.Direction.LeftToRight)
        self._beside = hbox()
        self._below = vbox()
        self._ways: tuple[StatusAction, ...] = ()
        self._parts: list[QWidget] = []
        self.buttons: tuple[QPushButton, ...] = ()
        self._lay_out()
        self.hide()
        cluster_view.refreshed.connect(self.follow)
        cluster_view.happened_changed.connect(self._refresh)
        cluster_view.incidents.changed.connect(self._refresh)
        cluster_view.bridge.timeline_changed.connect(self._take_timeline)
        cluster_view.bridge.frame_arrived.connect(self._count_down)

    @property
    def text(self) -> str:
        """All text in the band. Empty while the band is hidden."""
        return "" if self._shown is None else self._shown.words

    @property
    def can_skip(self) -> bool:
        """Whether the band offers to skip ahead."""
        return self._shown is not None and any(way.command == SKIP for way in self._shown.ways)

    def skip(self) -> None:
        """Run the simulation to the end of the wait that the band shows."""
        if self._shown is not None and self.can_skip:
            self._cluster_view.bridge.session.skip_to(self._shown.next_ns)

    def show_ref(self, ref: Ref) -> None:
        """Show what is happening to another object."""
        if ref != self._ref:
            self._ref, self._ended = ref, None
        self._refresh()

    def follow(self, refresh: Refresh) -> None:
        """Update after the cluster has changed."""
        if refresh.replaced:
            self._ended = None
        for task in refresh.ended_tasks:
            if self._ref.kind is Kind.VM and task.vm == self._ref.vm:
                self._ended = task
        self._refresh()

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self._close.setIcon(icon("x"))
        self._show_ways(self._ways)
        shown, self._shown = self._shown, None
        if shown is not None:
            self._show(shown)

    def resizeEvent(self, event: QResizeEvent) -> None:
        super().resizeEvent(event)
        if event.oldSize().width() != event.size().width():
            self._text.setMinimumHeight(0)
            self.findings.setMinimumHeight(0)
        self._place_buttons()

    def _count_down(self, frame: Frame) -> None:
        if self._shown is not None and self._shown.next_ns is not None:
            second = (self._shown.next_ns - frame.time_ns) // NANOSECONDS
            # At high speeds the second changes with every frame, and the regular refreshes are enough.
            if second != self._second and (not frame.pace.playing or frame.pace.wanted_speed <= 2):
                self._second = second
                self._refresh()

    def _take_timeline(self, _timeline: object) -> None:
        self._refresh()
        self._enable_buttons()

    def _show_account(self) -> None:
        if self._shown is not None:
            self._cluster_view.incident_wanted.emit(self._shown.incident_key)

    def _close_result(self) -> None:
        if self._shown is not None and self._shown.result_of is not None:
            self._ended = None
            self._cluster_view.incidents.close(self._shown.result_of)

    def _refresh(self) -> None:
        is_there = exists(self._cluster_view.cluster, self._ref)
        present = status_of(self._cluster_view, self._ref, self._ended) if is_there else None
        if present is not None and present.result_of is not None and not self.shows_results:
            present = None
        if present != self._shown:
            self._show(present)

    def _show(self, status: Status | None) -> None:
        before, self._shown = self._shown, status
        if status is None:
            self._give_up_focus()
            self.hide()
            return
        if before is None or (before.tone, before.icon) != (status.tone, status.icon):
            self.setProperty("tone", status.tone)
            self.style().unpolish(self)
            self.style().polish(self)
            self._sign.setPixmap(pixmap(status.icon, status.tone, 20))
        # A countdown that wraps now and then must not move the page up and down.
        goes_on = before is not None and before.next_ns is not None and before.ways == status.ways
        # Its height may still be that of an earlier status, if two follow each other before the next layout.
        height = min(self._text.height(), self._text.heightForWidth(self._text.width()))
        self._text.setMinimumHeight(max(0, height) if goes_on and self._text.isVisible() else 0)
        keeps_rows = goes_on and self.findings.isVisible() and not self.findings.more.isVisible()
        height = max(self.findings.minimumHeight(), self.findings.minimumSizeHint().height())
        self.findings.setMinimumHeight(height if keeps_rows else 0)
        for label, words in (
            (self._title, status.title),
            (self._aside, status.aside),
            (self._text, status.text),
        ):
            if label.text() != words:
                label.setText(words)
        self._aside.setVisible(bool(status.aside))
        self._text.setVisible(bool(status.text))
        if before is None or before.findings != status.findings:
            # A row is identified by its place, because a countdown changes its text every second.
            lines = [FindingLine(place, found.rating, found.text) for place, found in enumerate(status.findings)]
            self.findings.show_lines(lines, is_new=True)
            self.findings.setVisible(bool(status.findings))
        self._steps.show_steps(status.steps)
        if status.ways != self._ways:
            self._show_ways(status.ways)
        self.account_link.setVisible(bool(status.incident_key))
        self._close.setVisible(status.result_of is not None)
        self.setAccessibleName(self.text)
        self.show()

    def _show_ways(self, ways: tuple[StatusAction, ...]) -> None:
        """Show the buttons: below each other if they have explanations, otherwise beside the text."""
        focused = next((button.objectName() for button in self.buttons if button.hasFocus()), None)
        self._give_up_focus()
        self._ways = ways
        for part in self._parts:
            part.hide()
            part.deleteLater()
        self._parts, made = [], []
        for number, way in enumerate(ways):
            button = QPushButton(escape_mnemonic(way.title), self)
            button.setObjectName(f"band {way.command}")
            button.setProperty("role", "main" if way.is_main else "")
            button.setProperty("number", number)
            if way.command in _ICONS and not way.is_main:
                button.setIcon(icon_with_gap(_ICONS[way.command]))
                button.setIconSize(ICON_WITH_GAP)
            button.clicked.connect(self._choose)
            keep_space(button)
            made.append(button)
            if way.explanation:
                self._below.addWidget(self._explained(button, way.explanation))
            else:
                self._beside.addWidget(button)
                self._parts.append(button)
        explained = [button for button, way in zip(made, ways, strict=True) if way.explanation]
        widest = max((button.sizeHint().width() for button in explained), default=0)
        for button in explained:
            button.setMinimumWidth(widest)
        self.buttons = tuple(made)
        self._enable_buttons()
        self._place_buttons()
        for part in self._parts:
            part.show()
        for button in made:
            if button.objectName() == focused:
                button.setFocus()

    def _give_up_focus(self) -> None:
        """Release the focus. Qt would pass it from a disappearing button to Undo, which Space would then press."""
        page = self.parentWidget()
        if page is not None and any(button.hasFocus() for button in (*self.buttons, self.account_link, self._close)):
            page.setFocus()

    def _enable_buttons(self) -> None:
        reason = reason_of(self._cluster_view.bridge.timeline)
        for button, way in zip(self.buttons, self._ways, strict=True):
            is_possible = not reason or way.command in ONLY_SHOW
            button.setEnabled(is_possible)
            button.setToolTip(way.tip if is_possible else reason)

    def _place_buttons(self) -> None:
        """Put the buttons beside the text, or below it if they would leave too little room for it."""
        beside = (button for button, way in zip(self.buttons, self._ways, strict=True) if not way.explanation)
        fits = sum(button.sizeHint().width() + 8 for button in beside) <= _SHARE_OF_BUTTONS * self.width()
        self._top.setDirection(QBoxLayout.Direction.LeftToRight if fits else QBoxLayout.Direction.TopToBottom)

    def _explained(self, button: QPushButton, explanation: str) -> QWidget:
        row = QWidget(self)
        words = QLabel(explanation, row)
        words.setWordWrap(True)
        words.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        row.setLayout(hbox(button, (words, 1), margins=0, spacing=12))
        self._parts.append(row)
        return row

    def _choose(self) -> None:
        button = self.sender()
        if not isinstance(button, QPushButton) or self._shown is None:
            return
        way = self._ways[int(button.property("number"))]
        if way.command == SKIP:
            self.skip()
        else:
            self.way_chosen.emit(way)

    def _lay_out(self) -> None:
        link = (self.account_link, 0, Qt.AlignmentFlag.AlignTop)
        words = vbox(hbox((self._title, 1), self._aside, link, spacing=12), self._text, self.findings, spacing=3)
        self._beside.setSpacing(8)
        self._top.setSpacing(8)
        add_layout(self._top, words, 1)
        add_layout(self._top, self._beside)
        self._top.setAlignment(self._beside, Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
        self._below.setSpacing(8)
        self.setLayout(
            hbox(
                (self._sign, 0, Qt.AlignmentFlag.AlignTop),
                (vbox(self._top, self._below, self._steps, spacing=8), 1),
                (self._close, 0, Qt.AlignmentFlag.AlignVCenter),
                margins=(12, 8, 12, 8),
                spacing=10,
            )
        )
