"""How hvgui knows: the evidence of an incident line by line, and what couldn't be read."""

from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.results.evidence_text import blind_spot_sentences, evidence_label
from hvgui.cluster.results.incident import IncidentEvidence, IncidentKind
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.cards.panels import TOP
from hvgui.gui.features.history.incidents.entries import IncidentEntry
from hvgui.gui.features.history.incidents.moments import clock_of, moments_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, WrappedLabel, hbox, link_button, selectable, spring, vbox
from hvgui.lab.incidents.from_logs.wording import with_line_breaks

_LINES_BELOW_CHART = 3
_LINES_AT_ONCE = 30
_MAX_COLUMN_CHARACTERS = 200
"""A longer text goes below its time and its source, where it has the whole width."""
_CAUSE_EVENTS = (41, 1001, 1074)
"""A node logs why it stopped when it's back, so that line is among the last. It's shown from the beginning."""


def selectable_label(parent: QWidget, name: str, tone: Tone | None = None) -> WrappedLabel:
    """Return a label whose text can be copied into a ticket. A long path in it doesn't widen the page."""
    label = selectable(WrappedLabel("", parent, name=name, tone=tone))
    label.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
    return label


def _heading_of(entry: IncidentEntry) -> str:
    if entry.account is None:
        return tr("Details")
    if entry.account.kind is IncidentKind.CHANGES:
        return tr("What changed")
    return tr("How hvgui knows")


class _EvidenceLine(QWidget):
    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._time = Label("", self, tone=Ink.MUTED)
        self._sentence = selectable_label(self, "evidence")
        self._source = Label("", self, role="small", name="evidence source")
        self._passage = selectable_label(self, "long evidence")
        first_row = hbox((self._time, 0, TOP), (self._sentence, 1), (self._source, 0, TOP), margins=0, spacing=16)
        self.setLayout(vbox(first_row, self._passage, margins=0, spacing=4))

    def show_evidence(self, evidence: IncidentEvidence, time: str) -> None:
        self._time.setText(time)
        text = with_line_breaks(evidence.sentence, evidence.events)
        is_long = len(text) > _MAX_COLUMN_CHARACTERS
        self._sentence.setText("" if is_long else text)
        self._passage.setText(text if is_long else "")
        self._passage.setVisible(is_long)
        self._source.setText(evidence_label(evidence))
        self._source.setToolTip(", ".join(evidence.logged_on))


class EvidenceList(QWidget):
    """Lists the events on which the account of an incident rests: the first few, and more on request."""

    def __init__(self, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._view = view
        self._entry: IncidentEntry | None = None
        self._limit = _LINES_AT_ONCE
        self._lines: list[_EvidenceLine] = []
        self._heading = Label("", self, role="section", name="evidence heading")
        self._column = vbox(spacing=4)
        self._unread = selectable_label(self, "blind spots", Ink.MUTED)
        self._more = link_button("", "more evidence", self._show_more)
        top = hbox(self._heading, spring(), self._more)
        self.setLayout(vbox(top, self._column, self._unread, margins=(2, 0, 2, 0), spacing=4))

    def show_entry(self, entry: IncidentEntry) -> None:
        """Show the evidence of an entry, or nothing if it has none."""
        if self._entry is None or entry.key != self._entry.key:
            has_vms = entry.account is not None and bool(entry.account.vms)
            self._limit = _LINES_BELOW_CHART if has_vms else _LINES_AT_ONCE
        self._entry = entry
        moment = moments_of(self._view)
        time_text = moment
        if not entry.spans_days:
            time_text = clock_of(self._view).exact
        self._heading.setText(_heading_of(entry))
        lines = entry.evidence(moment)
        causes = [line for line in lines[self._limit :] if line.event_number in _CAUSE_EVENTS]
        visible = [*lines[: self._limit], *causes[:1]]
        for line, evidence in zip(self._visible_lines(len(visible)), visible, strict=True):
            line.show_evidence(evidence, time_text(evidence.time_ns))
        unread = blind_spot_sentences(entry.blind_spots, moment)
        self._unread.setText("\n".join(unread[: self._limit]))
        self._unread.setVisible(bool(unread))
        hidden = len(lines) - len(visible) + len(unread[self._limit :])
        self._more.setText(tr("Show more ({count})", count=f"{hidden:,}"))
        self._more.setVisible(hidden > 0)
        self.setVisible(bool(visible or unread))

    def _visible_lines(self, count: int) -> list[_EvidenceLine]:
        while len(self._lines) < count:
            self._lines.append(_EvidenceLine(self))
            self._column.addWidget(self._lines[-1])
        for number, line in enumerate(self._lines):
            line.setVisible(number < count)
        return self._lines[:count]

    def _show_more(self) -> None:
        if self._entry is not None:
            self._limit += _LINES_AT_ONCE
            self.show_entry(self._entry)
