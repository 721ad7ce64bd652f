"""One finding in the list: its cause, its consequence and its button, and before and after while it's selected."""

from collections.abc import Sequence
from typing import NamedTuple

from PySide6.QtCore import Qt, Signal
from PySide6.QtGui import QAccessible, QFocusEvent, QKeyEvent, QMouseEvent, QPainter, QPaintEvent
from PySide6.QtWidgets import QPushButton, QWidget

from hvgui.cluster.records.watched_past import VM_OFF
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.cluster.results.tones import Ink
from hvgui.gui.cards.panels import TOP, ShareBar
from hvgui.gui.style.accessibility import keep_space, set_accessible_role
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import colors, set_role, set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, enable_unless, hbox, link_button, push_button, spring, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon
from hvgui.requests.findings.parts import about
from hvgui.requests.health.report import FixFigure, FixTrial, HealthFinding

_BUTTON_LETTERS = 14
_BAR_WIDTH = 220
_GAP = 8
_MAX_NAME = 32
_STEPS: dict[int, int] = {Qt.Key.Key_Up: -1, Qt.Key.Key_Down: 1, Qt.Key.Key_Home: -(10**6), Qt.Key.Key_End: 10**6}
_SEVERITIES = {HealthSeverity.CRITICAL: "Critical", HealthSeverity.WARNING: "Warning", HealthSeverity.INFO: "Note"}


class RowState(NamedTuple):
    """Everything that a row shows."""

    finding: HealthFinding
    is_selected: bool = False
    trial: FixTrial | None = None
    waiting: str = ""
    """What is shown in place of before and after."""
    is_made: bool = False
    """Whether the fix was made, and the finding is yet to go."""
    can_skip: bool = False
    why_not: str = ""
    """Why the lab can't be changed now."""
    is_being_tried: bool = False
    real_label: str = ""
    """The button's text if the fix is carried out on a followed cluster. Empty: it's made in a lab."""


class HealthRow(QWidget):
    """The row of one finding. The arrow keys go to other rows, and Enter presses its button."""

    asked = Signal(str, object)
    """Emitted with `select`, `fix`, `skip`, `show`, `accept`, `meant` or `reopen`, and the finding."""
    stepped = Signal(int)
    """Emitted with the number of rows to go down."""
    followers_toggled = Signal(object)
    """Emitted with the finding, to show or hide those that are like it."""

    def __init__(self, finding: HealthFinding, parent: QWidget) -> None:
        super().__init__(parent)
        self.finding = finding
        self.state: RowState | None = None
        self.setObjectName(f"finding {finding.key}")
        set_accessible_role(self, QAccessible.Role.ListItem)
        self._icon = ToneIcon(self)
        self._title = WrappedLabel("", self, role="strong")
        self._consequence = WrappedLabel("", self, tone=Ink.MUTED)
        self.button = push_button("", "fix", self._press, self)
        self.button.setMinimumWidth(self.fontMetrics().horizontalAdvance("n" * _BUTTON_LETTERS))
        keep_space(self.button)
        self.meant = push_button("", "meant to be off", lambda: self._ask("meant"), self)
        keep_space(self.meant)
        self.details: FindingDetails | None = None
        """Built when the row is first selected."""
        self.new_mark = Label(tr("New"), self, role="new")
        self.new_mark.setToolTip(tr("The reading before didn't have this finding."))
        self.followers = link_button("", "alike", lambda: self.followers_toggled.emit(self.finding))
        keep_space(self.followers)
        title = hbox((self._title, 1), (self.new_mark, 0, TOP), spacing=_GAP)
        texts = vbox(title, hbox((self._consequence, 1), (self.followers, 0, TOP), spacing=_GAP), spacing=4)
        self._column = vbox(hbox((texts, 1), (self.button, 0, TOP), (self.meant, 0, TOP), spacing=_GAP), spacing=4)
        self.setLayout(hbox((self._icon, 0, TOP), (self._column, 1), margins=(11, 9, 9, 8), spacing=_GAP))

    def show_followers(self, followers: Sequence[HealthFinding], *, are_shown: bool) -> None:
        """Offer to show or hide the findings that are like its own."""
        more = counted(len(followers), "{count} more like this", "{count} more like this")
        if not self.finding.is_new and (new := sum(finding.is_new for finding in followers)):
            more = tr("{more} ({count} new)", more=more, count=f"{new:,}")
        self.followers.setText(tr("Hide the others") if are_shown else more)
        self.followers.setVisible(bool(followers))

    def show_state(self, state: RowState) -> None:
        """Update the row, if anything differs."""
        if state == self.state:
            return
        finding = state.finding
        self.state = state
        self.finding = finding
        self._show_finding(finding)
        # The list is one stop of the Tab key, followed by the buttons of its selected row.
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus if state.is_selected else Qt.FocusPolicy.ClickFocus)
        focus_policy = Qt.FocusPolicy.TabFocus if state.is_selected else Qt.FocusPolicy.NoFocus
        for button in (self.button, self.meant, self.followers):
            button.setFocusPolicy(focus_policy)
        self._update_button(state)
        self._update_meant(state)
        if state.is_selected and self.details is None:
            self.details = FindingDetails(self)
            self.details.asked.connect(self._ask)
            self._column.addWidget(self.details)
        if self.details is not None:
            if state.is_selected:
                self.details.show_state(state)
            self.details.setVisible(state.is_selected)
        self.update()

    def _show_finding(self, finding: HealthFinding) -> None:
        consequence = finding.consequence
        if finding.is_accepted:
            self._icon.show_tone(Ink.MUTED, "hand-stop")
            note = tr("Accepted: {note}", note=finding.accepted) if finding.accepted else tr("Accepted without a note.")
            if finding.kind == VM_OFF and not finding.accepted:
                note = tr("Meant to be off, until the next start.")
            consequence = f"{consequence}\n{note}"
        else:
            drawing = "info-circle" if finding.severity is HealthSeverity.INFO else ""
            self._icon.show_tone(finding.severity.rating, drawing)
        self._title.setText(finding.title)
        self._consequence.setText(consequence)
        self.new_mark.setVisible(finding.is_new)
        weight = tr(_SEVERITIES[finding.severity])
        if finding.is_new:
            weight = tr("{weight}, new", weight=weight)
        self.setAccessibleName(f"{weight}: {finding.title}")
        self.setAccessibleDescription(self._consequence.text())

    def _update_button(self, state: RowState) -> None:
        fix = state.finding.fix
        button = self.button
        label = fix.label.removesuffix("...") + "..." * bool(fix.question)
        tip = fix.advice
        why_not = state.why_not
        label = state.real_label or tr("{fix}", fix=label)
        if state.is_made and state.can_skip:
            label = tr("Skip ahead")
            tip = tr("The fix is in progress. Runs the clock to its end.")
        elif state.is_made:
            why_not = why_not or tr("The fix was made, and the cluster is being checked again.")
        if why_not and button.hasFocus():
            self.setFocus()
        button.setVisible(bool(fix.requests) or state.can_skip)
        button.setText(escape_mnemonic(label))
        enable_unless(button, why_not, tip)
        button.setAccessibleName(f"{label.removesuffix('...')}: {state.finding.title}")
        button.setAccessibleDescription(button.toolTip())
        set_role(button, "main" if state.is_selected else "")

    def _update_meant(self, state: RowState) -> None:
        finding = state.finding
        self.meant.setVisible(finding.kind == VM_OFF and not finding.is_accepted)
        self.meant.setText(tr("It's meant to be off" if len(finding.objects) == 1 else "They're meant to be off"))
        self.meant.setAccessibleName(f"{self.meant.text()}: {finding.title}")
        enable_unless(self.meant, state.why_not, tr("Keeps Health, reports and alerts quiet until the next start."))

    def _ask(self, action: str) -> None:
        self.asked.emit(action, self.finding)

    def _press(self) -> None:
        self._ask("skip" if self.state is not None and self.state.is_made else "fix")

    # Qt functions

    def mousePressEvent(self, event: QMouseEvent) -> None:
        """Select the row."""
        self._ask("select")

    def focusInEvent(self, event: QFocusEvent) -> None:
        """Show the focus."""
        super().focusInEvent(event)
        self.update()

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Go to another row, or press the button."""
        if event.key() in _STEPS:
            self.stepped.emit(_STEPS[event.key()])
        elif event.key() in (Qt.Key.Key_Return, Qt.Key.Key_Enter) and not event.isAutoRepeat():
            if self.button.isVisible():
                self.button.click()
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent) -> None:
        scheme = colors()
        is_selected = self.state is not None and self.state.is_selected
        with QPainter(self) as painter:
            if is_selected:
                painter.fillRect(self.rect(), scheme.blue_band)
            painter.fillRect(0, 0, self.width(), 1, scheme.border)
            if self.hasFocus() or (is_selected and scheme.name == "contrast"):
                painter.fillRect(0, 1, 3, self.height() - 1, scheme.accent)


class FindingDetails(QWidget):
    """Before and after the fix, further sentences, and links."""

    asked = Signal(str)

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._comparison = QWidget(self)
        self.figures = (FigureLine(self._comparison), FigureLine(self._comparison))
        self._comparison.setLayout(vbox(*self.figures, margins=(0, 2, 0, 0), spacing=4))
        self.notes = WrappedLabel("", self, role="small", name="notes")
        self.warning = WrappedLabel("", self, role="small", tone=Rating.WARNING, name="warning")
        self.more = WrappedLabel("", self, role="small", name="more notes")
        self._unfold = link_button("", "details", self._toggle)
        keep_space(self._unfold)
        self._is_unfolded = False
        self.links = (self._link("show"), self._link("accept"), self._link("reopen"), self._unfold)
        links = hbox(*self.links, spring(), spacing=22)
        self.setLayout(vbox(self._comparison, self.notes, self.warning, links, self.more, margins=0, spacing=4))

    def _link(self, action: str) -> QPushButton:
        link = link_button("", action, lambda: self.asked.emit(action))
        link.setParent(self)
        keep_space(link)
        return link

    def show_state(self, state: RowState) -> None:
        """Show the details of the selected finding."""
        finding = state.finding
        trial = state.trial
        compares = trial is not None and not trial.refused
        if trial is not None and compares:
            self.figures[0].show_figure(trial.before, finding.consequence)
            self.figures[1].show_figure(trial.after)
            width = max(line.label.sizeHint().width() for line in self.figures)
            for line in self.figures:
                line.label.setFixedWidth(width)
        self._comparison.setVisible(compares)
        notes = ["" if state.can_skip else finding.fix.advice, state.waiting]
        more = [*finding.details, finding.bearing]
        warnings = []
        if trial is not None:
            if trial.time_range is not None and trial.time_range.is_too_wide:
                notes.append(trial.time_range.explanation)
            elif trial.seconds >= 1:
                duration = about(trial.seconds) if trial.time_range is None else trial.time_range.text
                notes.append(tr("It takes {time}.", time=duration))
            more += [tr("It also fixes: {title}.", title=title) for title in trial.also_fixed]
            warnings = [trial.refused, *(tr("New after the fix: {title}.", title=title) for title in trial.caused)]
        for label, sentences in ((self.notes, notes), (self.warning, warnings)):
            label.setText(" ".join(filter(None, sentences)))
            label.setVisible(bool(label.text()))
        self.more.setText("\n".join(more))
        self._update_links(state)
        self._show_more()

    def _toggle(self) -> None:
        self._is_unfolded = not self._is_unfolded
        self._show_more()

    def _show_more(self) -> None:
        self._unfold.setText(tr("Hide details") if self._is_unfolded else tr("Details"))
        self._unfold.setVisible(bool(self.more.text()))
        self.more.setVisible(self._is_unfolded and bool(self.more.text()))

    def _update_links(self, state: RowState) -> None:
        finding = state.finding
        show, accept, reopen, _ = self.links
        has_object = bool(finding.objects) and finding.objects[0].kind != "cluster"
        if has_object:
            subject = finding.objects[0]
            is_named = subject.kind not in ("checkpoint", "drive", "pool") and len(subject.name) <= _MAX_NAME
            kind = {"vm": "VM", "lun": "LUN", "san": "storage system"}.get(subject.kind, subject.kind)
            text = tr("Show {name}", name=subject.name) if is_named else tr("Show the {kind}", kind=tr(kind))
            show.setText(escape_mnemonic(text))
        show.setVisible(has_object)
        accept.setText(tr("Change the note...") if finding.is_accepted else tr("Accept this risk..."))
        reopen.setText(tr("Don't accept it"))
        accept.setVisible(finding.is_accepted or finding.kind != VM_OFF)
        reopen.setVisible(finding.is_accepted)
        for link in (accept, reopen):
            enable_unless(link, state.why_not)


class FigureLine(QWidget):
    """One line of the comparison: a label, perhaps a bar, and a few words."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.label = Label("", self, role="small")
        self.bar = ShareBar(self)
        self.bar.setMaximumWidth(_BAR_WIDTH)
        self.text = WrappedLabel("", self, role="small")
        self.setLayout(hbox((self.label, 0, TOP), (self.bar, 2), (self.text, 3), margins=0, spacing=12))

    def show_figure(self, figure: FixFigure, said_above: str = "") -> None:
        """Show a figure, unless it only repeats what is said above it."""
        is_new = figure.share is not None or figure.text != said_above
        self.label.setText(figure.label)
        self.text.setText(figure.text)
        set_tone(self.text, Ink.TEXT if figure.share is not None else figure.rating)
        self.bar.show_share(figure.share or 0.0, figure.rating if figure.rating.is_trouble else Ink.ACCENT)
        self.bar.setVisible(figure.share is not None)
        self.setVisible(is_new)
