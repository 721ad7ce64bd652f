"""The bottom row of a job's dialog. No button moves when a forecast arrives."""

from collections.abc import Iterable

from PySide6.QtCore import QEvent, QObject, Qt
from PySide6.QtGui import QKeyEvent
from PySide6.QtWidgets import QDialog, QPushButton, QWidget

from hvgui.gui.jobs.backends.backend import ButtonState
from hvgui.gui.jobs.dialogs.button_states import ButtonStates
from hvgui.gui.jobs.dialogs.pace_control import PaceControl
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.widgets.copy_powershell import CopyPowerShellButton
from hvgui.gui.widgets.dialogs import BottomRow

_BUTTON_PADDING = 40
_HINT_INDENT = 8


class JobButtons(BottomRow):
    """The buttons of a job's dialog.

    `cancel` closes the dialog, as in every dialog. `stop` cancels the job. `main` sends the draft, and later takes the
    next step. While it's hidden, `cancel` is the blue button.
    """

    def __init__(self, dialog: QDialog) -> None:
        super().__init__(dialog)
        self.powershell = CopyPowerShellButton(self)
        self.put_left(self.powershell)
        self.stop = self.add("", "cancel job", left=True)
        # It depends on the forecast, so it comes last, where it pushes nothing aside.
        self.pace = PaceControl(self)
        self.skip = self.pace.skip
        self.put_left(self.pace)
        self.real_step = self.add("", "carry out")
        self.again = self.add("", "again")
        self._row.insertWidget(self._row.indexOf(self.cancel), self.again)
        self.cancel.setAutoDefault(False)
        for widget in (dialog, self.again, self.cancel, self.main):
            widget.installEventFilter(self)
        self.reason.setIndent(_HINT_INDENT)
        self._states: ButtonStates | None = None

    def add_own(self, widget: QWidget) -> None:
        """Add a button or an option that only this kind of job has."""
        self.put_left(widget)
        self._row.removeWidget(self.pace)
        self.put_left(self.pace)

    def reserve_width(self, main_texts: Iterable[str]) -> None:
        """Make the main button wide enough for each of these texts."""
        for text in main_texts:
            width = self.main.fontMetrics().horizontalAdvance(without_mnemonic(text)) + _BUTTON_PADDING
            self.main.setMinimumWidth(max(width, self.main.minimumWidth()))

    def show_states(self, states: ButtonStates) -> None:
        """Show, name and enable the buttons."""
        # Each time, because Qt restores the default whenever another button loses the focus.
        self._choose_default(states)
        if states == self._states:
            return
        self._states = states
        if states.main is not None:
            self.reserve_width([states.main.text])
        show_button_state(self.again, states.again)
        show_button_state(self.main, states.main)
        show_button_state(self.cancel, states.close)
        show_button_state(self.real_step, states.real_step)
        show_button_state(self.stop, states.cancel)
        show_button_state(self.skip, states.skip)
        self.pace.refresh()
        self.hint(states.hint)

    @property
    def is_harmful(self) -> bool:
        """Whether Enter must not press the main button."""
        return self._states is not None and self._states.is_harmful

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Drop the second half of a double-click, and an Enter that is held down. They would meet the next button."""
        if event.type() is QEvent.Type.MouseButtonDblClick:
            return isinstance(watched, QPushButton)
        if isinstance(event, QKeyEvent) and event.isAutoRepeat():
            return event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter)
        return False

    def _choose_default(self, states: ButtonStates) -> None:
        if states == self._states and not states.is_harmful:
            return
        default = self.main
        if states.real_step is not None:
            default = self.real_step
        elif states.main is None:
            default = self.cancel
        self.cancel.setDefault(default is self.cancel)
        for button in (self.main, self.real_step):
            button.setAutoDefault(not states.is_harmful)
            button.setDefault(button is default and not states.is_harmful)


def show_button_state(button: QPushButton, state: ButtonState | None) -> None:
    """Apply a state to a button. None hides the button."""
    button.setVisible(state is not None)
    button.setEnabled(state is not None and not state.why_not)
    if state is not None:
        button.setText(state.text)
        button.setToolTip(state.why_not or state.tip)
