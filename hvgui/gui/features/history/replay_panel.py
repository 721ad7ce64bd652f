"""What would have helped, with Try in a lab, and the button Replay in a lab."""

from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtGui import QHideEvent, QShowEvent
from PySide6.QtWidgets import QFrame, QWidget

from hvgui.cluster.results.incident import IncidentAccount, IncidentKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.features.history.replay_model import ReplayModel
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.icons import ICON_WITH_GAP, icon_with_gap
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import (
    ElidedLabel,
    Label,
    WrappedLabel,
    enable_unless,
    hbox,
    link_button,
    progress_bar,
    push_button,
    vbox,
)
from hvgui.lab.replay.advice import MAX_PRECAUTIONS, HelpfulPrecaution, ReplayLab, ReplayOutcome

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge

_DOUBTS = (ReplayOutcome.DIFFERS, ReplayOutcome.CAUSE_MATTERS)
_BAR_WIDTH = 120


class PrecautionRow(QFrame):
    """A change with its gain, its price and its button."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "bottom row")
        self.gain = WrappedLabel("", self, name="gain")
        self.price = WrappedLabel("", self, tone=Ink.MUTED, name="price")
        self.button = push_button(tr("Try in a lab"), "try in a lab", parent=self)
        keep_space(self.button)
        self.setLayout(hbox((vbox(self.gain, self.price, spacing=2), 1), self.button, margins=(0, 6, 0, 6), spacing=12))

    def show_precaution(self, helpful: HelpfulPrecaution) -> None:
        """Fill the row."""
        self.gain.setText(f"{helpful.precaution.title}: {helpful.gain}")
        self.price.setText(helpful.price)
        self.button.setAccessibleName(tr("Try in a lab: {change}", change=helpful.precaution.title))


class ReplayPanel(QWidget):
    """Shows what would have helped in an outage, calculated only while visible. Its owner places `replay_button`."""

    def __init__(self, context: CommandContext, bridge: Bridge, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("what would have helped")
        self._window = context.window
        self.work = ReplayModel(bridge, self)
        self.replay_button = push_button(tr("Replay in a lab"), "replay in a lab", self.work.create_lab, parent)
        self.replay_button.setIcon(icon_with_gap("arrows-split-2"))
        self.replay_button.setIconSize(ICON_WITH_GAP)
        keep_space(self.replay_button)
        self.basis = ElidedLabel(self)
        self.basis.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.bar = progress_bar(self, "replay progress")
        self.bar.setFixedWidth(_BAR_WIDTH)
        self.retry = link_button(tr("Try again"), "replay again", self.work.ask)
        self.sentence = WrappedLabel("", self, tone=Ink.MUTED, name="replay verdict")
        self.rows = [PrecautionRow(self) for _ in range(MAX_PRECAUTIONS)]
        for number, row in enumerate(self.rows):
            row.button.clicked.connect(partial(self._try, number))
        heading = Label(tr("What would have helped"), self, role="section")
        top = hbox(heading, (self.basis, 1), self.bar, self.retry, margins=(0, 6, 0, 6), spacing=8)
        self.setLayout(vbox(top, *self.rows, self.sentence, margins=0, spacing=0))
        self.work.changed.connect(self._refresh)
        self.work.progressed.connect(self.bar.setValue)
        self.work.lab_created.connect(self._open_lab)
        self.work.lab_failed.connect(self._show_failure)
        self.show_incident(None)

    def show_incident(self, account: IncidentAccount | None) -> None:
        """Show another incident, or the same one after it has grown."""
        if account is not None and account.kind is not IncidentKind.OUTAGE:
            account = None
        self.work.set_outage(account)
        self.setVisible(account is not None)
        self.replay_button.setVisible(account is not None)

    def showEvent(self, event: QShowEvent) -> None:
        """Begin to calculate."""
        super().showEvent(event)
        self.work.set_wanted(is_wanted=True)

    def hideEvent(self, event: QHideEvent) -> None:
        """Cancel the calculation, because the user has moved on."""
        super().hideEvent(event)
        self.work.set_wanted(is_wanted=False)

    def _refresh(self) -> None:
        advice = self.work.advice
        helpful: tuple[HelpfulPrecaution, ...] = ()
        sentence = self.work.failure
        tone: Tone = Ink.MUTED
        if advice is not None:
            helpful = advice.helpful
            sentence = advice.sentence
        if self.work.failure or (advice is not None and advice.outcome in _DOUBTS):
            tone = Rating.WARNING
        self.sentence.setText(sentence)
        set_tone(self.sentence, tone)
        self.basis.show_message(self._basis_text())
        self.bar.setVisible(self.work.is_busy)
        # The progress bar may be scrolled out of sight, unlike this button.
        self.replay_button.setText(tr("Creating the lab..." if self.work.is_creating_lab else "Replay in a lab"))
        self.retry.setVisible(bool(self.work.failure))
        for row, precaution in zip(self.rows, helpful, strict=False):
            row.show_precaution(precaution)
        why_no_lab = self.work.why_no_lab()
        tip = tr("Replays the failure with this change, in a new lab with its own window.")
        for number, row in enumerate(self.rows):
            row.setVisible(number < len(helpful))
            enable_unless(row.button, why_no_lab, tip)
        tip = tr("Repeats the failure in a new lab, which starts just before it.")
        enable_unless(self.replay_button, why_no_lab, tip)

    def _basis_text(self) -> str:
        advice = self.work.advice
        if self.work.is_creating_lab:
            return tr("Creating the lab...")
        if self.work.is_busy:
            return tr("Replaying the failure...")
        if advice is None or advice.cluster_ns is None:
            return ""
        return tr("Simulated from the state at {moment}", moment=clock_seconds(advice.cluster_ns))

    def _try(self, number: int, _is_checked: bool = False) -> None:
        if self.work.advice is not None:
            self.work.create_lab(self.work.advice.helpful[number].precaution)

    def _open_lab(self, lab: ReplayLab) -> None:
        self._window.open_replay(lab)

    def _show_failure(self, sentence: str) -> None:
        self._window.show_message(sentence, Rating.BAD)
