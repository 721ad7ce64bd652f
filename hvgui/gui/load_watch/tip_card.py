"""A tip as a card: what is wrong and since when, the evidence, the move with its forecast, and what can be done."""

from __future__ import annotations

from functools import partial

from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QAction
from PySide6.QtWidgets import (
    QFrame,
    QGridLayout,
    QLabel,
    QMenu,
    QProgressBar,
    QPushButton,
    QWidget,
)

from hvgui.gui.kit.boxes import hbox, spring, vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.wrapped_label import Label, WrappedLabel
from hvgui.gui.load_watch.change_bars import ChangeBars
from hvgui.gui.load_watch.evidence_graph import EvidenceGraph
from hvgui.gui.load_watch.tip_contents import CardContents
from hvgui.gui.look.icons import pixmap
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.tone import set_role, set_tone
from hvgui.gui.look.translate import tr
from hvgui.gui.model.load_watch_labels import OVERLOADED_ICON

_ICON = 22


class TipCard(QFrame):
    """Built once per recommendation. `show_contents` updates only what has changed."""

    asked = Signal(str, int)
    """Emitted with the action (`implement`, `dismiss`, or one of `CardContents.shown`) and the recommendation."""

    def __init__(self, tip: int, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.tip = tip
        self.contents: CardContents | None = None
        self.setObjectName(f"tip {tip}")
        self.setProperty("role", "card")
        self._icon = QLabel(self)
        self.title = Label(role="figure", name="tip title")
        self.state = WrappedLabel(role="muted", name="tip state")
        self.state.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.reason = WrappedLabel(name="tip reason")
        self.graph = EvidenceGraph(self)
        self.move_line = WrappedLabel(name="tip move")
        self.costs = WrappedLabel(role="muted", name="tip costs")
        self.bars = ChangeBars(self)
        self.progress = QProgressBar(self)
        self.progress.setRange(0, 1000)
        self.progress.setTextVisible(False)
        self.progress.setFixedHeight(8)
        self.progress.setAccessibleName(tr("Progress of this pass"))
        self.implement = push_button(tr("&Implement"), "implement", lambda: self._ask("implement"))
        self.dismiss = push_button(tr("&Dismiss"), "dismiss", lambda: self._ask("dismiss"))
        self.show_button = self._show_button()
        self._lay_out()

    def show_contents(self, contents: CardContents) -> None:
        """Update the card."""
        before, self.contents = self.contents, contents
        if contents == before:
            return
        tint = "muted" if contents.is_quiet else "accent" if contents.under_way else contents.tone
        if before is None or before.is_quiet != contents.is_quiet or before.tone != contents.tone:
            self.redraw()
        _say(self.title, contents.title)
        set_tone(self.title, "" if tint in ("muted", "accent") else tint)
        _say(self.state, contents.state)
        _say(self.reason, contents.reason)
        _say(self.move_line, contents.move)
        set_role(self.move_line, "muted" if contents.is_quiet else "")
        _say(self.costs, contents.costs)
        self.costs.setVisible(bool(contents.costs))
        self.graph.show_evidence(contents.evidence)
        self.bars.show_changes(contents.changes, contents.evidence.limit)
        self.bars.setVisible(bool(contents.changes))
        self.progress.setVisible(contents.per_mille is not None)
        self.progress.setValue(contents.per_mille or 0)
        self._enable(contents)
        self.setAccessibleName(contents.title)
        self.setAccessibleDescription(f"{contents.reason} {contents.move}. {contents.state}")

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        if self.contents is not None:
            tint = "muted" if self.contents.is_quiet else self.contents.tone
            self._icon.setPixmap(pixmap(OVERLOADED_ICON[0], tint, _ICON))

    def _enable(self, contents: CardContents) -> None:
        for button, why, does in (
            (self.implement, contents.why_not_implement, contents.move),
            (self.dismiss, contents.why_not_dismiss, tr("Hides the recommendation until the load has decreased.")),
        ):
            button.setEnabled(not why)
            button.setToolTip(why or does)
            button.setAccessibleDescription(why or does)
            button.setVisible(not contents.is_quiet)

    def _show_button(self) -> QPushButton:
        button = push_button(tr("Sho&w"), "show")
        button.setToolTip(tr("Shows the node, the VM or the target node with its graphs."))
        menu = QMenu(button)
        menu.aboutToShow.connect(self._fill_menu)
        button.setMenu(menu)
        return button

    def _fill_menu(self) -> None:
        menu = self.show_button.menu()
        menu.clear()
        for what, words in self.contents.shown if self.contents is not None else ():
            action = QAction(escape_mnemonic(words), menu)
            action.setObjectName(what)
            action.triggered.connect(partial(self._ask, what))
            menu.addAction(action)

    def _ask(self, what: str, *_: object) -> None:
        self.asked.emit(what, self.tip)

    def _lay_out(self) -> None:
        top = hbox(self._icon, self.title, (self.state, 1), spacing=8)
        buttons = hbox(spring(0), self.implement, self.dismiss, self.show_button, spacing=8)
        right = vbox(self.move_line, self.costs, self.bars, self.progress, spring(0), buttons, spacing=4)
        grid = QGridLayout(self)
        grid.setContentsMargins(14, 10, 14, 12)
        grid.setHorizontalSpacing(18)
        grid.setVerticalSpacing(6)
        grid.addLayout(top, 0, 0, 1, 2)
        grid.addWidget(self.reason, 1, 0, 1, 2)
        grid.addWidget(self.graph, 2, 0)
        grid.addLayout(right, 2, 1)
        grid.setColumnStretch(0, 1)
        grid.setColumnStretch(1, 1)


def _say(label: QLabel, text: str) -> None:
    if label.text() != text:
        label.setText(text)
