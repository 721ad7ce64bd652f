"""The timeline: shows the history with its marks, and can be dragged, clicked and zoomed.

`timeline_marks.py` has its data, and `timeline_painting.py` draws it.
"""

import textwrap
from collections.abc import Sequence
from functools import partial
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QEvent, QPoint, QRect, QSize, Qt, Signal
from PySide6.QtGui import (
    QAccessible,
    QContextMenuEvent,
    QFontMetrics,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QPixmap,
    QResizeEvent,
    QWheelEvent,
)
from PySide6.QtWidgets import QMenu, QSizePolicy, QToolTip, QWidget

from hvgui.cluster.records.events import Event
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import incident_sentence, incident_title
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.features.history.timeline_marks import (
    MarkGroup,
    Marks,
    TimeScale,
    mark_groups,
    whole,
)
from hvgui.gui.features.history.timeline_painting import TimelinePainter, height_for, small_font
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.terms import clock_seconds, clock_text
from hvgui.gui.model.undo import UndoController, branch_of, shown_branch
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.plain_text import escape_mnemonic, shortened
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import popup_menu
from hvgui.lab.incidents.from_events import account_of_log
from hvgui.lab.messages.frames import Frame, Opening, Timeline

if TYPE_CHECKING:
    from hvgui.lab.messages.frames import CommandMark

_SNAP_PIXELS = 5
_ZOOM_STEP = 1.25
_MARKS_MS = 250
"""Minimum interval between two redraws for new marks."""


_MAX_COMMANDS = 6
_MAX_EVENTS = 6
_MAX_OUTAGES = 3
_MAX_LINE_LENGTH = 110
_MENU_ROWS = 20


class TimelineStrip(QWidget):
    """The strip below the pages. It shows a lab's past, and asks the `UndoController` for moments of it."""

    released = Signal()
    """Emitted when dragging ends."""

    step_ns = NANOSECONDS
    """How far Shift and an arrow key go."""

    def __init__(self, past: UndoController, parent: QWidget | None = None, marks: Marks | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("timeline")
        set_accessible_role(self, QAccessible.Role.Slider)
        self.setAccessibleName(tr("Timeline"))
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMouseTracking(True)
        self.setFixedHeight(height_for(self.font()) + 2)
        self.setMinimumWidth(200)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        self.past = past
        self.marks = marks or Marks()
        self._scale = whole(past.present_ns, max(1, self.width() - 2))
        self._shows_whole = True
        self._background: tuple[object, QPixmap] | None = None
        self._groups: tuple[MarkGroup, ...] = ()
        """The marks as they were painted last."""
        self._hover: int | None = None
        self._dragging = False
        self._drawn = (-1, -1)
        self._branch = -1
        self._marks_soon = timer("timeline marks", self, self._redraw, _MARKS_MS)
        bridge = past.bridge
        self.marks.jump_to(past.timeline, bridge.time_ns, bridge.opening_events)
        bridge.world_replaced.connect(self._on_world_replaced)
        bridge.events_arrived.connect(self._on_events)
        bridge.timeline_changed.connect(self._on_timeline)
        bridge.frame_arrived.connect(self._on_frame)
        past.changed.connect(self._redraw)
        if past.timeline is not None:
            self._on_timeline(past.timeline)
        self._describe()

    # Visible span

    @property
    def scale(self) -> TimeScale:
        """The visible span of time."""
        return self._scale

    @property
    def is_dragged(self) -> bool:
        """Whether the mouse holds the handle."""
        return self._dragging

    @property
    def last_ns(self) -> int:
        """The end of the history that is shown. After an undo it is later than the present."""
        timeline = self.past.timeline
        if timeline is None:
            return self.past.present_ns
        mark = branch_of(timeline, shown_branch(timeline))
        ahead = self.marks.commands[-1].time_ns if self.marks.commands else 0
        ends = [self.past.bridge.time_ns, ahead, mark.last_ns if mark is not None else 0]
        if shown_branch(timeline) == timeline.branch:
            ends.append(self.past.present_ns)
        return max(ends)

    def zoom(self, factor: float) -> None:
        """Zoom in (factor below 1) or out around the moment that is shown."""
        center_ns = self.past.shown_ns
        if not self._scale.shows(center_ns):
            center_ns = (self._scale.begin_ns + self._scale.end_ns) // 2
        self._zoom(factor, center_ns)

    def show_whole(self) -> None:
        """Show the whole history."""
        self._shows_whole = True
        self._scale = self._scale.whole(self.last_ns)
        self._redraw()

    def go_to_mark(self, *, forward: bool) -> None:
        """Show the next or previous marked moment. After the last one comes the present."""
        shown_ns = self.past.shown_ns
        present = self.past.present_ns
        mark_ns = self.marks.after(shown_ns) if forward else self.marks.before(shown_ns)
        is_current_branch = self._shows_current_branch()
        if mark_ns is None and not forward:
            mark_ns = 0
        if mark_ns is None or (forward and is_current_branch and shown_ns < present <= mark_ns):
            self.past.return_to_present()
        else:
            self.go_to(mark_ns)

    def go_to(self, time_ns: int, command: int | None = None) -> None:
        """Show a moment and scroll to it. `command`: up to which of the commands at that time; by default all."""
        time_ns = max(self._scale.first_ns, min(time_ns, self.last_ns))
        branch = None
        if self.past.timeline is not None and not self._shows_current_branch():
            branch = shown_branch(self.past.timeline)
        self.past.look_at(time_ns, branch, command)
        if not self._scale.shows(time_ns):
            self._scale = self._scale.moved(time_ns - self._scale.span_ns // 2 - self._scale.begin_ns, self.last_ns)
        self._redraw()

    def _shows_current_branch(self) -> bool:
        timeline = self.past.timeline
        return timeline is None or shown_branch(timeline) == timeline.branch

    # Updates

    def _on_world_replaced(self, opening: Opening) -> None:
        self.marks.jump_to(self.past.timeline, opening.time_ns, opening.events)
        self._redraw()

    def _on_events(self, events: tuple[Event, ...]) -> None:
        before = self.marks.version
        self.marks.add_events(events)
        if self.marks.version != before and not self._marks_soon.isActive():
            self._marks_soon.start()

    def _on_timeline(self, timeline: Timeline) -> None:
        self.marks.set_timeline(timeline)
        self.marks.note_timeline(timeline)
        for branch in timeline.branches:
            if branch.parent is None and branch.parted_ns > self._scale.first_ns:
                # The lab has begun after midnight.
                self._scale = replace(self._scale, first_ns=branch.parted_ns).whole(self.last_ns)
        if self._branch != shown_branch(timeline):
            self._branch = shown_branch(timeline)
            if self._shows_whole:
                self.show_whole()
        self._describe()
        self._redraw()

    def _on_frame(self, _frame: Frame) -> None:
        """Move the handles as time passes, until the present reaches the edge."""
        if self.last_ns > self._scale.end_ns and self._keep_present_visible():
            self._redraw()
            return
        drawn = (round(self._scale.x(self.past.present_ns)), round(self._scale.x(self.past.shown_ns)))
        if drawn != self._drawn:
            low = min(*drawn, *self._drawn)
            high = max(*drawn, *self._drawn)
            self.update(QRect(low - 8, 0, high - low + 18, self.height()))

    def _keep_present_visible(self) -> bool:
        """Keep the present visible: extend the whole history, or scroll a part of it."""
        if self._shows_whole:
            self._scale = self._scale.whole(self.last_ns)
            return True
        if self._scale.end_ns >= self.past.present_ns or self.past.is_looking or self._dragging:
            return False
        if self.past.present_ns - self._scale.end_ns > self._scale.span_ns // 4:
            return False
        self._scale = self._scale.moved(self._scale.span_ns // 4, self.last_ns)
        return True

    def _redraw(self) -> None:
        if self._shows_whole and self.last_ns > self._scale.end_ns:
            self._scale = self._scale.whole(self.last_ns)
        self._scale_changed()
        self.update()

    def _scale_changed(self) -> None:
        """Called when another span may have come into view. For subclasses."""

    def _describe(self) -> None:
        description = position_text(self.past, self.marks)
        if description != self.accessibleDescription():
            self.setAccessibleDescription(description)

    # Painting

    def changeEvent(self, event: QEvent) -> None:
        """Follow a new size of text."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self.setFixedHeight(height_for(self.font()) + 2)

    def sizeHint(self) -> QSize:
        """Use the available width."""
        return QSize(600, self.height())

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show the same span with another width."""
        super().resizeEvent(event)
        self._scale = replace(self._scale, pixels=max(1, self.width() - 2))

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the cached background if it is still valid, and the handles."""
        scale = self._scale
        past = self.past
        self._drawn = (round(scale.x(past.present_ns)), round(scale.x(past.shown_ns)))
        is_looking = past.is_looking or past.shown_ns != past.bridge.time_ns
        with QPainter(self) as painter:
            painter.setPen(colors().accent if self.hasFocus() else colors().border)
            painter.drawRect(0, 0, self.width() - 1, self.height() - 1)
            painter.translate(1, 1)
            painter.drawPixmap(0, 0, self._cached_background())
            painter.setClipRect(0, 0, scale.pixels, self.height() - 2)
            painting = TimelinePainter(painter, scale, self.font())
            if self._hover is not None:
                painting.paint_pointer(self._hover)
            painting.paint_handles(past.present_ns, past.shown_ns if is_looking else None)
            if self._dragging:
                painting.paint_label(self._drawn[1] if self._hover is None else self._hover, past.shown_ns)
            elif self._hover is not None:
                painting.paint_label(self._hover, scale.moment(self._hover))

    def _cached_background(self) -> QPixmap:
        """Return the picture of the ruler and the marks, which is only painted again when they change."""
        ratio = self.devicePixelRatioF()
        key = (self._scale, self.marks.version, colors().name, ratio, self.font().key())
        if self._background is None or self._background[0] != key:
            self._groups = mark_groups(self._scale, self.marks, QFontMetrics(small_font(self.font())).horizontalAdvance)
            picture = QPixmap(QSize(self._scale.pixels, self.height() - 2) * ratio)
            picture.setDevicePixelRatio(ratio)
            picture.fill(colors().base)
            with QPainter(picture) as painter:
                TimelinePainter(painter, self._scale, self.font()).paint_background(self._groups, self.marks.gaps_ns)
            self._background = (key, picture)
        return self._background[1]

    # Mouse

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Go to the mark under the pointer, to the present if its handle is near, or to the moment itself."""
        if event.button() is not Qt.MouseButton.LeftButton:
            super().mousePressEvent(event)
            return
        self.setFocus(Qt.FocusReason.MouseFocusReason)
        x = event.position().x() - 1
        self._dragging = True
        if self._is_near_present(x):
            self.past.return_to_present()
            return
        begin, end = self._span_at(x)
        marked = [command.time_ns for command in self.marks.commands_near(begin, end)]
        marked += [marked_event.time_ns for marked_event in self.marks.events_near(begin, end)]
        self.go_to(max(marked, default=self._scale.moment(x)))

    def mouseMoveEvent(self, event: QMouseEvent) -> None:
        """Show moments while dragging, or a tooltip if no button is pressed."""
        x = event.position().x() - 1
        self._hover = round(x)
        if self._dragging and event.buttons() & Qt.MouseButton.LeftButton:
            self._drag(x)
        else:
            self._release()
            self._show_tooltip(x, event.globalPosition().toPoint())
        self.update()

    def mouseReleaseEvent(self, event: QMouseEvent) -> None:
        """End dragging."""
        self._release()
        self.update()
        super().mouseReleaseEvent(event)

    def contextMenuEvent(self, event: QContextMenuEvent) -> None:
        """Offer each command of the mark under the pointer, or all of them. Several can have the same time."""
        is_pointed = event.reason() is QContextMenuEvent.Reason.Mouse
        pointed: tuple[CommandMark, ...] = ()
        span_ns = (self._scale.begin_ns, self._scale.end_ns)
        if is_pointed:
            span_ns = self._span_at(event.pos().x() - 1)
            pointed = self.marks.commands_near(*span_ns)
        menu = popup_menu(self, "timeline menu")
        heading = "Go to command" if self.marks.commands else "No commands yet"
        menu.addAction(tr(heading)).setEnabled(False)
        self._list_commands(menu, pointed or self.marks.commands)
        if outages := self._outages_between(*span_ns):
            menu.addSeparator()
        for outage in outages:
            action = menu.addAction(tr("What happened: {title}", title=escape_mnemonic(incident_title(outage))))
            action.triggered.connect(partial(self._show_incident, outage.key))
        menu.popup(event.globalPos())

    def _show_incident(self, key: str, _checked: bool = False) -> None:
        self.past.bridge.incident_wanted.emit(key)

    def _outages(self) -> Sequence[IncidentAccount]:
        """Return the outages of this history. Those in the logs of an imported cluster aren't part of it."""
        bridge = self.past.bridge
        return account_of_log(bridge.incidents, bridge.cluster, bridge.time_ns).outages

    def _outages_between(self, begin_ns: int, end_ns: int) -> list[IncidentAccount]:
        """Return the last few outages that have a mark between two moments."""
        marked_ns = {event.time_ns for event in self.marks.events_near(begin_ns, end_ns)}
        if not marked_ns:
            return []
        return [outage for outage in self._outages() if _is_marked(outage, marked_ns)][-_MAX_OUTAGES:]

    def text_between(self, begin_ns: int, end_ns: int) -> str:
        """Return the tooltip of the marks between two moments. An outage's account stands for its events."""
        outages = self._outages_between(begin_ns, end_ns)
        events = self.marks.events_near(begin_ns, end_ns)
        for outage in outages:
            events = _events_outside_of(outage, events)
        accounts = [textwrap.fill(incident_sentence(outage, clock_seconds), _MAX_LINE_LENGTH) for outage in outages]
        return "\n".join(filter(None, (marks_text(self.marks.commands_near(begin_ns, end_ns), events), *accounts)))

    def _list_commands(self, menu: QMenu, commands: tuple[CommandMark, ...]) -> None:
        """List commands, or submenus for parts of a long list. These are filled when they open."""
        if len(commands) <= _MENU_ROWS:
            for mark in commands:
                action = menu.addAction(escape_mnemonic(_command_text(mark)))
                action.triggered.connect(partial(self._go_to_command, mark))
            return
        size = _MENU_ROWS
        while size * _MENU_ROWS < len(commands):
            size *= _MENU_ROWS
        for start in range(0, len(commands), size):
            part = commands[start : start + size]
            first = escape_mnemonic(_command_text(part[0]))
            more = tr("{command} and {count} more", command=first, count=f"{len(part) - 1:,}")
            submenu = menu.addMenu(more if len(part) > 1 else first)
            submenu.aboutToShow.connect(
                partial(self._list_commands, submenu, part), Qt.ConnectionType.SingleShotConnection
            )

    def _go_to_command(self, mark: CommandMark, _checked: bool = False) -> None:
        self.go_to(mark.time_ns, mark.number)

    def _release(self) -> None:
        if self._dragging:
            self._dragging = False
            self.released.emit()

    def mouseDoubleClickEvent(self, event: QMouseEvent) -> None:
        """Treat a double-click as two clicks."""
        self.mousePressEvent(event)

    def leaveEvent(self, event: QEvent) -> None:
        """Remove the highlight."""
        self._hover = None
        self.update()
        super().leaveEvent(event)

    def wheelEvent(self, event: QWheelEvent) -> None:
        """Zoom at the pointer, or scroll with Shift or a horizontal wheel."""
        turn = event.angleDelta()
        if turn.x() or event.modifiers() & Qt.KeyboardModifier.ShiftModifier:
            steps = (turn.x() or turn.y()) / 120
            self._shows_whole = False
            self._scale = self._scale.moved(round(-steps * self._scale.span_ns / 8), self.last_ns)
            self._redraw()
        elif turn.y():
            self._zoom(_ZOOM_STEP ** (-turn.y() / 120), self._scale.moment(event.position().x() - 1))
        event.accept()

    def _zoom(self, factor: float, at_ns: int) -> None:
        self._scale = self._scale.zoomed(factor, at_ns, self.last_ns)
        self._shows_whole = self._scale.span_ns >= self._scale.whole(self.last_ns).span_ns
        self._redraw()

    def _is_near_present(self, x: float) -> bool:
        return self._shows_current_branch() and abs(self._scale.x(self.past.present_ns) - x) <= _SNAP_PIXELS

    def _drag(self, x: float) -> None:
        x = max(0.0, min(x, self._scale.pixels))
        if self._is_near_present(x):
            self.past.return_to_present()
        else:
            self.go_to(self._scale.moment(x))

    def _span_at(self, x: float) -> tuple[int, int]:
        """Return the time span of the mark under the pointer, or an empty span if there is none."""
        pointed = next((group for group in self._groups if group.covers(x)), None)
        if pointed is None:
            return self._scale.end_ns + 1, self._scale.end_ns
        return self._scale.moment(pointed.x) - 1, self._scale.moment(pointed.last_x + 1)

    def _show_tooltip(self, x: float, position: QPoint) -> None:
        text = self.text_between(*self._span_at(x))
        if text:
            QToolTip.showText(position, text, self)
        elif QToolTip.isVisible():
            QToolTip.hideText()

    # Keyboard

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Left and Right go from mark to mark (with Shift by a step), Home and End to the ends, + and - zoom."""
        shift = bool(event.modifiers() & Qt.KeyboardModifier.ShiftModifier)
        match event.key():
            case Qt.Key.Key_Left | Qt.Key.Key_Right as key:
                forward = key == Qt.Key.Key_Right
                if shift:
                    self._step(self.step_ns if forward else -self.step_ns)
                else:
                    self.go_to_mark(forward=forward)
            case Qt.Key.Key_Home:
                self.go_to(0)
            case Qt.Key.Key_End:
                self.past.return_to_present()
            case Qt.Key.Key_Plus | Qt.Key.Key_Equal:
                self.zoom(1 / _ZOOM_STEP)
            case Qt.Key.Key_Minus:
                self.zoom(_ZOOM_STEP)
            case Qt.Key.Key_0:
                self.show_whole()
            case _:
                super().keyPressEvent(event)

    def _step(self, by_ns: int) -> None:
        wanted = self.past.shown_ns + by_ns
        if self._shows_current_branch() and wanted >= self.past.present_ns:
            self.past.return_to_present()
        else:
            self.go_to(wanted)


def _is_marked(outage: IncidentAccount, marked_ns: set[int]) -> bool:
    return outage.began_ns in marked_ns or any(line.time_ns in marked_ns for line in outage.evidence)


def _events_outside_of(outage: IncidentAccount, events: tuple[Event, ...]) -> tuple[Event, ...]:
    """Return the events that aren't part of an outage's account."""
    vms = {stopped.vm for stopped in outage.vms} - {None}
    nodes = {part.node for part in outage.parts} - {None}

    def is_covered(event: Event) -> bool:
        if event.time_ns < outage.began_ns or (outage.ended_ns is not None and event.time_ns > outage.ended_ns):
            return False
        return event.time_ns == outage.began_ns or event.vm in vms or event.node in nodes

    return tuple(event for event in events if not is_covered(event))


def marks_text(commands: tuple[CommandMark, ...], events: tuple[Event, ...]) -> str:
    """List the marks at a position, one per line, or return an empty string."""
    lines = [_command_text(command) for command in commands[:_MAX_COMMANDS]]
    if len(commands) > _MAX_COMMANDS:
        lines.append(counted(len(commands) - _MAX_COMMANDS, "and {count} more command", "and {count} more commands"))
    gravest = sorted(events, key=lambda event: (-int(event.level), event.time_ns))
    lines += [_marked_line(event.time_ns, event.message) for event in gravest[:_MAX_EVENTS]]
    if len(events) > _MAX_EVENTS:
        more = len(events) - _MAX_EVENTS
        lines.append(counted(more, "and {count} more warning or error", "and {count} more warnings and errors"))
    return "\n".join(lines)


def _command_text(mark: CommandMark) -> str:
    title = tr("{title} (undone)", title=mark.title) if mark.undone else mark.title
    return _marked_line(mark.time_ns, title)


def _marked_line(time_ns: int, text: str) -> str:
    return f"{clock_text(time_ns)}  {shortened(text, _MAX_LINE_LENGTH)}"


def position_text(past: UndoController, marks: Marks) -> str:
    """Describe the branch, the moment, the number of marks, and the keys."""
    timeline = past.timeline
    branch = timeline.branch_name if timeline is not None else ""
    parts = [tr("Branch {name}.", name=branch)] if branch else []
    if timeline is not None and timeline.looking_at_ns is not None:
        parts.append(tr("You are viewing {moment} in the past.", moment=clock_text(timeline.looking_at_ns)))
    else:
        parts.append(tr("You are in the present."))
    parts.append(counted(len(marks.commands), "{count} command.", "{count} commands."))
    parts.append(counted(marks.event_count, "{count} warning or error.", "{count} warnings and errors."))
    parts.append(tr("Press Left or Right to go from mark to mark, Home for the beginning, End for the present."))
    return " ".join(parts)
