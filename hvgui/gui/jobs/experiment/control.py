"""One condition of an experiment: its heading, a field for typing, the slider, and a sentence on its track."""

import re

from PySide6.QtCore import QEvent, Qt, Signal
from PySide6.QtWidgets import QLineEdit, QSizePolicy, QSpacerItem, QWidget

from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.experiment.slider import TrackSlider
from hvgui.gui.jobs.experiment.tracks import Track
from hvgui.gui.style.number_format import UnclearNumberError, localize_number, normalize_number
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, enable_unless, hbox, vbox, with_name
from hvgui.gui.widgets.forms.quantity_field import complete_text

_SPACE_BEFORE_UNIT = re.compile(r"(?<=[0-9]) (?=\w+/s)")
_SENTENCE_LINES = 3
"""So many lines are kept free, so that the next slider stays where it is while the sentence changes."""
_FIELD_PADDING = 24


class ConditionControl(QWidget):
    """Lets the user set one value, by dragging, by the arrow keys or by typing."""

    value_chosen = Signal(object)
    error_changed = Signal()

    def __init__(self, heading: str, name: str, track: Track, parent: QWidget) -> None:
        super().__init__(parent)
        self.scale = track.scale
        self._sentence = ""
        self._unit = ""
        """The unit of the value that was shown last. A number that is typed without a unit has it too."""
        self._shown_value = track.value
        self.error = ""
        """Why the text in the field is no value."""
        self._is_typing = False
        self.field = with_name(QLineEdit(self), name, without_mnemonic(heading))
        self.slider = with_name(TrackSlider(track, self), f"{name} slider", without_mnemonic(heading))
        self.note = WrappedLabel(parent=self, name=f"{name} note")
        self.note.setTextFormat(Qt.TextFormat.PlainText)
        label = WrappedLabel(heading, self, role="section")
        label.setBuddy(self.slider)
        self._note_room = QSpacerItem(0, 0)
        note_row = hbox((self.note, 1, Qt.AlignmentFlag.AlignTop), spacing=0)
        note_row.addSpacerItem(self._note_room)
        head = hbox((label, 1), self.field, spacing=8)
        self.setLayout(vbox(head, self.slider, note_row, margins=0, spacing=3))
        self.setSizePolicy(QSizePolicy.Policy.Preferred, QSizePolicy.Policy.Fixed)
        self._fit_to_font()
        self.show_value(track.value)
        self.slider.stop_chosen.connect(self._on_stop)
        self.field.textEdited.connect(self._on_typing)
        self.field.editingFinished.connect(self._on_typed)

    def _fit_to_font(self) -> None:
        metrics = self.fontMetrics()
        self.field.setFixedWidth(metrics.horizontalAdvance("888 Mbit/s") + _FIELD_PADDING)
        height = _SENTENCE_LINES * metrics.lineSpacing()
        self._note_room.changeSize(0, height, QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Minimum)

    def changeEvent(self, event: QEvent) -> None:
        """Follow a new size of text."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.FontChange:
            self._fit_to_font()

    def show_track(self, track: Track, sentence: str, why_fixed: str = "") -> None:
        """Show what the trials have found. `why_fixed`: why the value can't be changed."""
        if track != self.slider.track:
            self.slider.show_track(track)
        if track.value != self._shown_value:
            self.show_value(track.value)
        self._sentence = why_fixed or sentence
        self.slider.setAccessibleDescription(f"{track.scale.format(track.value)}. {self._sentence}")
        for widget in (self.field, self.slider):
            enable_unless(widget, why_fixed)
        self._show_note()

    def show_value(self, value: float) -> None:
        """Write a value into the field, in place of whatever was typed."""
        text = self.slider.track.scale.format(value)
        self._shown_value = value
        self._unit = text.split()[-1]
        self.field.setText(localize_number(text))
        self._set_error("")

    def _show_note(self) -> None:
        mistake = "" if self._is_typing else self.error
        text = _SPACE_BEFORE_UNIT.sub("\N{NO-BREAK SPACE}", mistake or self._sentence)
        self.note.setText(text.replace("/s", "/\N{WORD JOINER}s"))  # A line could end in "Gbit/" otherwise.
        for widget in (self.note, self.field):
            set_tone(widget, Rating.BAD if mistake else None)

    def _set_error(self, error: str, *, is_typing: bool = False) -> None:
        if (error, is_typing) != (self.error, self._is_typing):
            self._is_typing = is_typing
            self.error = error
            self.field.setAccessibleDescription(error)
            self._show_note()
            self.error_changed.emit()

    def _on_stop(self, value: float) -> None:
        self.value_chosen.emit(value)
        self.show_value(value)

    def _on_typing(self) -> None:
        """The forecast follows each key. What is only half typed gets no answer, but isn't marked in red yet."""
        value = self._read_field()
        if value is None:
            self._set_error(self._explain_refusal(), is_typing=True)
            return
        self._shown_value = value
        self.value_chosen.emit(value)
        self._set_error("")

    def _on_typed(self) -> None:
        value = self._read_field()
        if value is None:
            self._set_error(self._explain_refusal())
        else:
            self._on_stop(value)

    def _explain_refusal(self) -> str:
        try:
            normalize_number(self.field.text())
        except UnclearNumberError as error:
            return str(error)
        track = self.slider.track
        ends = {"low": track.scale.format(track.scale.low), "high": track.scale.format(track.high)}
        return tr("Enter a value between {low} and {high}.", **ends)

    def _read_field(self) -> float | None:
        """Return the typed value, or None if it isn't one of this scale. One that reads like a stop is that stop."""
        track = self.slider.track
        try:
            value = track.scale.parse(complete_text(self.field.text(), self._unit))
        except ValueError:
            return None
        for stop in track.stops:
            if track.scale.format(stop) == track.scale.format(value):
                return stop
        return value if track.scale.low <= value <= track.high else None
