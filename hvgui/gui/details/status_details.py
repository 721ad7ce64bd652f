"""The popup with the parts of a status that its line has no room for. It covers the page, so that nothing moves."""

from functools import partial

from PySide6.QtCore import QEvent, QPoint, QRectF, QSize, Qt, Signal
from PySide6.QtGui import QAccessible, QFontMetrics, QPaintEvent
from PySide6.QtWidgets import QFrame, QPushButton, QSizePolicy, QWidget

from hvgui.gui.cards.card_style import box
from hvgui.gui.details.status import ONLY_SHOW, Status, StatusAction
from hvgui.gui.model.migration import ProgressStep
from hvgui.gui.style.accessibility import set_accessible_role
from hvgui.gui.style.painting import semibold, smooth_painter
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, discard, enable_unless, hbox, push_button, selectable, vbox
from hvgui.gui.widgets.remark_list import RemarkLine, RemarkList

_BAR_HEIGHT = 6
_GAP = 4
_GAP_BELOW_TEXT = 3
_GAP_AFTER_TEXT = 8
_REMARKS_AT_FIRST = 8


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
        height = _BAR_HEIGHT
        if any(step.title for step in self._steps):
            height += self.fontMetrics().height() + _GAP_BELOW_TEXT
        return QSize(200, height)

    def widths(self) -> tuple[list[float], bool]:
        """Return the width of each step, and whether all names fit.

        Each step is as wide as its name, and the weights share the rest. Without room for that, only the current step
        is named.
        """
        room = self.width() - _GAP * (len(self._steps) - 1)
        total_weight = sum(step.weight for step in self._steps)
        metrics = QFontMetrics(semibold(self.font()))
        min_widths = [metrics.horizontalAdvance(_title(step)) + _GAP_AFTER_TEXT for step in self._steps]
        shares = [room * step.weight / total_weight for step in self._steps]
        if sum(min_widths) > room or all(share >= needed for share, needed in zip(shares, min_widths, strict=True)):
            return shares, sum(min_widths) <= room
        rest = room - sum(min_widths)
        widths = [
            needed + rest * step.weight / total_weight for step, needed in zip(self._steps, min_widths, strict=True)
        ]
        return widths, True

    def paintEvent(self, event: QPaintEvent) -> None:
        scheme = colors()
        bold = semibold(self.font())
        widths, all_fit = self.widths()
        left = 0.0
        with smooth_painter(self) as painter:
            for step, width in zip(self._steps, widths, strict=True):
                bar = QRectF(left, 0.5, width, _BAR_HEIGHT - 1)
                box(painter, bar, 3, None if scheme.name == "contrast" else scheme.border, scheme.border)
                if step.done > 0:
                    bar.setWidth(max(4.0, width * step.done))
                    box(painter, bar, 3, scheme.accent)
                if all_fit or step.is_present:
                    painter.setFont(bold if step.is_present else self.font())
                    painter.setPen(scheme.text if step.is_present else scheme.muted)
                    start = max(0.0, min(left, self.width() - QFontMetrics(bold).horizontalAdvance(_title(step))))
                    area = QRectF(start, _BAR_HEIGHT + _GAP_BELOW_TEXT, self.width(), self.height())
                    painter.drawText(area, _title(step))
                left += width + _GAP


def _title(step: ProgressStep) -> str:
    return f"{step.number}  {step.title}" if step.number else step.title


class StatusDetails(QFrame):
    """The popup. It follows the status while it's open. Esc or a click elsewhere closes it."""

    action_chosen = Signal(object)

    def __init__(self, line: QWidget) -> None:
        super().__init__(line, Qt.WindowType.Popup)
        self.setObjectName("status details")
        self.setProperty("role", "status details")
        # Otherwise a click on the button that has opened it would close it and open it again.
        self.setAttribute(Qt.WidgetAttribute.WA_NoMouseReplay)
        self._line = line
        self._title = selectable(WrappedLabel(parent=self, role="strong", name="status title"))
        self._text = selectable(WrappedLabel(parent=self, name="status explanation"))
        self.remarks = RemarkList("", "status findings")
        self.remarks.show_at_first(_REMARKS_AT_FIRST)
        self.steps = StepMeter(self)
        self.steps.hide()
        self.buttons: list[QPushButton] = []
        self._actions: tuple[StatusAction, ...] = ()
        self._rows: list[QWidget] = []
        self._column = vbox(self._title, self._text, self.remarks, self.steps, margins=12, spacing=8)
        self.setLayout(self._column)

    def show_status(self, status: Status, actions: tuple[StatusAction, ...], why_disabled: str) -> None:
        """Show a status, with those of its buttons that the line has left out or can't explain."""
        self._title.setText(status.headline)
        self._text.setText(status.text)
        self._text.setVisible(bool(status.text))
        # A row is identified by its place, because a countdown changes its text every second.
        lines = [RemarkLine(index, remark.rating, remark.text) for index, remark in enumerate(status.remarks)]
        self.remarks.show_lines(lines, is_new=True)
        self.remarks.setVisible(bool(lines))
        self.steps.show_steps(status.steps)
        if actions != self._actions:
            self._show_actions(actions)
        for button, action in zip(self.buttons, actions, strict=True):
            enable_action(button, action, why_disabled)
        self.setAccessibleName(status.words)
        self._fit()

    def event(self, event: QEvent) -> bool:
        """Follow the height of the texts, which is only known once they have their width."""
        is_handled = super().event(event)
        if event.type() is QEvent.Type.LayoutRequest:
            self._fit()
        return is_handled

    def _fit(self) -> None:
        self.setFixedWidth(self._line.width())
        self._column.activate()
        self.resize(self.width(), self._column.totalMinimumSize().height())
        self.move(self._line.mapToGlobal(QPoint(0, self._line.height() + 2)))

    def _show_actions(self, actions: tuple[StatusAction, ...]) -> None:
        discard(*self._rows)
        self._actions = actions
        self._rows = []
        self.buttons = []
        for action in actions:
            row = QWidget(self)
            button = push_button(
                escape_mnemonic(action.title), f"status {action.command}", partial(self._choose, action), row
            )
            explanation = WrappedLabel(action.explanation or action.tip, row)
            row.setLayout(hbox(button, (explanation, 1), margins=0, spacing=12))
            self._column.addWidget(row)
            row.show()
            self._rows.append(row)
            self.buttons.append(button)
        widest = max((button.sizeHint().width() for button in self.buttons), default=0)
        for button in self.buttons:
            button.setMinimumWidth(widest)

    def _choose(self, action: StatusAction) -> None:
        self.hide()
        self.action_chosen.emit(action)


def enable_action(button: QPushButton, action: StatusAction, why_disabled: str) -> None:
    """Disable a button that would change the past, and say why."""
    reason = "" if action.command in ONLY_SHOW else why_disabled
    enable_unless(button, reason, action.tip or action.explanation)
