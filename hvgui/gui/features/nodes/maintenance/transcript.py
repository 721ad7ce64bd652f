"""The real night from a runbook's transcript, against its forecast. Its times are offered for the next plan."""

from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.cluster.results.brief import Brief, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.runbook.transcript import NIGHT_COLUMNS, RealNight
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, enable_unless, hbox, push_button, spring, vbox
from hvgui.gui.widgets.forms.lists import listing


def is_from_cluster(night: RealNight, cluster_name: str) -> bool:
    """Return whether a transcript names this cluster, or none."""
    return night.cluster.casefold() in ("", cluster_name.casefold())


def transcript_answer(night: RealNight, cluster_name: str) -> Brief:
    """Return how the real night went."""
    notes = tuple(Remark.note(note) for note in night.notes)
    if not is_from_cluster(night, cluster_name):
        sentence = tr("This transcript is from {one}, not from {other}.", one=night.cluster, other=cluster_name)
        return Brief(sentence, Rating.WARNING, notes, outcome=night.summary)
    return Brief(night.summary, Rating.IN_PROGRESS if night.is_complete else Rating.WARNING, notes)


class TranscriptView(QWidget):
    """A table of the forecast and actual time of each step. It replaces the plan's chart until the user goes back."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._title = Label(parent=self, role="section")
        titles = [tr(column) for column in NIGHT_COLUMNS]
        self.list = listing("transcript steps", tr("Steps"), titles, self, widths=None)
        self.use = push_button(tr("&Use measured times"), "use times", parent=self)
        self.back = push_button(tr("Back to the plan"), "close transcript", parent=self)
        self._times = Label(parent=self, tone=Ink.MUTED, name="measured times")
        row = hbox(self.use, self.back, self._times, spring(), spacing=8)
        self.setLayout(vbox(self._title, (self.list, 1), row, margins=0, spacing=8))

    def show_night(self, night: RealNight, *, is_upgrade: bool) -> None:
        """List the steps of a night. Its times are only offered if it's of the same kind as the plan."""
        self._title.setText(tr("Forecast and reality: {began}", began=night.began))
        self.list.clear()
        self.list.addTopLevelItems([QTreeWidgetItem(list(row)) for row in night.rows()])
        for column in range(len(NIGHT_COLUMNS)):
            self.list.resizeColumnToContents(column)
        times = (("Install: {span}.", night.install_seconds), ("Restart: {span}.", night.restart_seconds))
        known = [tr(template, span=format_seconds(seconds)) for template, seconds in times if seconds is not None]
        reason = ""
        if not known:
            reason = tr("This transcript has no installation or restart times.")
        elif night.is_upgrade != is_upgrade:
            reason = tr("These times are from another kind of maintenance than the plan.")
        enable_unless(self.use, reason)
        self._times.setText(reason or " ".join(known))
