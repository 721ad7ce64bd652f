"""The rows of the band that keep the failures of real steps in view, on every page."""

from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.gui.commands.step_failures import StepFailure, list_step_failures
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, SentenceLabel, WrappedLabel, hbox, link_button, show_first, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_MAX_ROWS = 3
_NAME_CHARACTERS = 30


class FailureRow(QFrame):
    """One failure, with its whole explanation one click away, Start if that is offered, and Dismiss."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "status line")
        self._bridge = bridge
        self._failure: StepFailure | None = None
        self._icon = ToneIcon(self, pixels=16)
        self.sentences = SentenceLabel(self, role="", name="step failure")
        self.sentences.leading_count = 3  # Up to two say what has happened, and the next one why.
        self.explanation = WrappedLabel(parent=self, name="failure explanation")
        self.explanation.setTextFormat(Qt.TextFormat.PlainText)
        self.explanation.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self._is_expanded = False
        self.expand_button = link_button("", "expand failure", self._toggle_explanation)
        self._more = Label("", self, role="strong")
        self.start_button = link_button("", "start left vm", self._start)
        self.dismiss_button = link_button(tr("Dismiss"), "dismiss failure", self._dismiss)
        self.dismiss_button.setToolTip(tr("Removes this reminder. The step stays in Steps carried out."))
        keep_space(self.expand_button, self.start_button, self.dismiss_button)
        parts = (
            self._icon,
            (self.sentences, 1),
            self._more,
            self.expand_button,
            self.start_button,
            self.dismiss_button,
        )
        self.setLayout(vbox(hbox(*parts, spacing=14), self.explanation, margins=(12, 3, 18, 3), spacing=2))

    def show_failure(self, failure: StepFailure, more_count: int) -> None:
        """Show a failure, and how many others have no row."""
        self._failure = failure
        set_tone(self, failure.rating)
        self._icon.show_tone(failure.rating)
        self._show_texts(failure)
        self._more.setText(tr("and {count} more", count=more_count))
        self._more.setVisible(more_count > 0)
        self.dismiss_button.setAccessibleDescription(failure.headline)
        offer = failure.offer
        self.start_button.setVisible(offer is not None)
        if offer is not None:
            self.start_button.setText(f"{offer.verb} {escape_mnemonic(offer.vm_name[:_NAME_CHARACTERS])}...")
            self.start_button.setToolTip(offer.tip)

    def _show_texts(self, failure: StepFailure) -> None:
        self.sentences.show_message(failure.headline if self._is_expanded else failure.text)
        self.explanation.setText(failure.explanation)
        self.explanation.setVisible(self._is_expanded)
        self.expand_button.setText(tr("Show less") if self._is_expanded else tr("Show all"))

    def _toggle_explanation(self) -> None:
        self._is_expanded = not self._is_expanded
        if self._failure is not None:
            self._show_texts(self._failure)

    def _start(self) -> None:
        if self._failure is not None and self._failure.offer is not None:
            self._failure.offer.ask(self._bridge)

    def _dismiss(self) -> None:
        if self._failure is not None:
            self._bridge.dismiss_failure(self._failure.step.sent.id)


class FailureRows(QWidget):
    """A row for each of the first open failures. Without any, it's hidden."""

    def __init__(self, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self._bridge = bridge
        self.rows: list[FailureRow] = []
        self._column = vbox(margins=3, spacing=3)
        self.setLayout(self._column)
        bridge.steps_changed.connect(self._refresh)
        bridge.cluster_changed.connect(self._refresh)
        bridge.world_replaced.connect(self._refresh)
        self._refresh()

    def _refresh(self) -> None:
        failures = list_step_failures(self._bridge)
        visible = failures[:_MAX_ROWS]
        while len(self.rows) < len(visible):
            self.rows.append(FailureRow(self._bridge, self))
            self._column.addWidget(self.rows[-1])
        for row, failure in zip(self.rows, visible, strict=False):
            more_count = len(failures) - len(visible) if failure is visible[-1] else 0
            row.show_failure(failure, more_count)
        show_first(self.rows, len(visible))
        self.setVisible(bool(visible))
