"""The field for a VM's memory, which asks before it takes a large number without a unit for GB.

Hyper-V Manager takes memory in MB, and Windows Admin Center in GB. People type what they are used to.
"""

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QWidget

from hvgui.gui.style.number_format import localize_number
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.announcer import announce
from hvgui.gui.widgets.controls import WrappedLabel, hbox, push_button, spring, vbox
from hvgui.gui.widgets.forms.quantity_field import MEMORY, QuantityField, bare_number

_LIKELY_MEGABYTES = range(256, 1_000_000_000)
"""Few VMs have 256 GB, and few have less than 256 MB. A number above this range is too large in either unit."""


def likely_megabytes(typed: str) -> int | None:
    """Return the number in a text if it has no unit and probably means MB, and otherwise None."""
    number = bare_number(typed)
    if number is None or not number.is_integer() or int(number) not in _LIKELY_MEGABYTES:
        return None
    return int(number)


class UnitQuestion(QWidget):
    """The question "Did you mean 12,288 MB?", with a button for each unit. It's hidden while there is none."""

    answered = Signal(str)
    """Emitted with the number and the unit that was selected."""

    def __init__(self) -> None:
        super().__init__()
        self._number: int | None = None
        self._label = WrappedLabel(role="strong", name="unit question")
        self.megabytes = push_button(tr("Use MB"), "use megabytes", lambda: self.answered.emit(self._with_unit("MB")))
        self.gigabytes = push_button(tr("Keep GB"), "keep gigabytes", lambda: self.answered.emit(self._with_unit("GB")))
        buttons = hbox(self.megabytes, self.gigabytes, spring(), spacing=6)
        self.setLayout(vbox(self._label, buttons, margins=(0, 2, 0, 2), spacing=4))
        self.hide()

    @property
    def text(self) -> str:
        """The question, or an empty string."""
        if self._number is None:
            return ""
        return tr("Did you mean {size}?", size=self._with_unit("MB"))

    def ask_about(self, number: int | None) -> None:
        """Ask for the unit of a number. None takes the question back."""
        if number == self._number:
            return
        is_new = self._number is None
        self._number = number
        self.setVisible(number is not None)
        if number is None:
            return
        self._label.setText(self.text)
        self.megabytes.setAccessibleName(tr("Use MB: {size}", size=self._with_unit("MB")))
        self.gigabytes.setAccessibleName(tr("Keep GB: {size}", size=self._with_unit("GB")))
        if is_new:  # Further digits would interrupt the echo of the keys.
            announce(self, self.text)

    def _with_unit(self, unit: str) -> str:
        return localize_number(f"{self._number:,} {unit}")


class VmMemoryField(QuantityField):
    """A field for the memory of a VM. It has no amount while its `question` is open, which belongs below it."""

    def __init__(self, parent: QWidget | None, amount: float | None = None) -> None:
        self.question = UnitQuestion()
        super().__init__(MEMORY, parent, amount)
        self.question.answered.connect(self._take_answer)

    @property
    def whole_text(self) -> str:
        """The text with its unit. Raises ValueError with the question while that is open."""
        if self.question.text:
            raise ValueError(self.question.text)
        return super().whole_text

    def focusNextPrevChild(self, is_forward: bool, /) -> bool:
        """Let Tab lead to an open question, although another field may stand beside this one."""
        if is_forward and self.question.isVisible():
            self.question.megabytes.setFocus(Qt.FocusReason.TabFocusReason)
            return True
        return super().focusNextPrevChild(is_forward)

    def _update_hint(self) -> None:
        self.question.ask_about(likely_megabytes(self.text()))
        super()._update_hint()

    def _spoken_help(self) -> str:
        return self.question.text or super()._spoken_help()

    def _complete(self) -> None:
        # Leaving the field is no answer, and happens on the way to the buttons.
        if not self.question.text:
            super()._complete()

    def _take_answer(self, size: str) -> None:
        self.setFocus(Qt.FocusReason.OtherFocusReason)  # The button is about to be hidden.
        self.setText(size)
        self.editingFinished.emit()
