"""The part of Health that lists what has changed in a followed cluster since a moment."""

from collections.abc import Sequence
from concurrent.futures import Future
from datetime import datetime, timedelta

from PySide6.QtCore import QDate, QDateTime, QSignalBlocker, QTime
from PySide6.QtGui import QHideEvent, QShowEvent
from PySide6.QtWidgets import QComboBox, QDateTimeEdit, QWidget

from hvgui.cluster.results.brief import PENDING, Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Drawing, Ink
from hvgui.cluster.values.calendar import DAY_NS, MINUTE_NS, WEEK_NS
from hvgui.gui.cards.panels import Panel
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.terms import local_ns, time_of_day
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.tables.panel_list import PanelList
from hvgui.gui.tables.table_model import Column, TableKind, TableModel
from hvgui.gui.widgets.controls import hbox, heading_for, spring, vbox, with_name
from hvgui.gui.widgets.message_banner import MessageBanner
from hvgui.lab.health.recorded_changes import ChangeTopic, RecordedChange, shortened
from hvgui.real_cluster.following.session import FollowedSession

_AGES_NS = {"Yesterday": DAY_NS, "A week ago": WEEK_NS, "30 days ago": 30 * DAY_NS}
_OTHER_MOMENT = "Another moment"
_RENEW_MS = 1_000
_MAX_OUTCOME_CHARACTERS = 160
_ICONS: dict[ChangeTopic, Drawing] = {
    ChangeTopic.DELETED_VM: ("trash", Rating.WARNING),
    ChangeTopic.NEW_VM: ("circle-plus", Ink.MUTED),
    ChangeTopic.PATCHED_NODE: ("download", Ink.MUTED),
    ChangeTopic.SETTING: ("adjustments", Ink.MUTED),
}


def _when(panel: ChangesPanel, change: RecordedChange) -> str:
    return panel.moment_text(panel.session.present.window_clock.in_ns(change.time_ms))


_CHANGES = TableKind(
    "changes",
    "Changes",
    (
        Column("seen", "Seen", _when, 17, explanation="When a reading first showed it. Settings are read every hour."),
        Column(
            "change",
            "Change",
            lambda _, change: change.sentence,
            60,
            icon=lambda _, change: _ICONS[change.topic],
            takes_rest=True,
        ),
        Column(
            "by",
            "By",
            lambda _, change: change.user or tr("Outside hvgui"),
            22,
            tint=lambda _, change: None if change.user else Ink.MUTED,
        ),
    ),
    sorted_by=None,
    can_sort=False,
    empty="No changes.",
)


class ChangesPanel(Panel):
    """The changes, the newest first. It follows the cluster while it's visible. Its page places banner and controls."""

    def __init__(self, cluster_view: ClusterView, session: FollowedSession, parent: QWidget) -> None:
        super().__init__(parent)
        with_name(self, "health changes", tr("Changes"))
        self.session = session
        self._bridge = cluster_view.bridge
        self._since_ns = 0
        self.banner = MessageBanner(self, "changes sentence")
        self.controls = QWidget(self)
        self.since = with_name(QComboBox(self.controls), "changes since", tr("Since"))
        for title, age_ns in _AGES_NS.items():
            self.since.addItem(tr(title), age_ns // MINUTE_NS)
        self.since.addItem(tr(_OTHER_MOMENT), None)
        self.moment = with_name(QDateTimeEdit(self.controls), "changes moment", tr("Date and time"))
        self.moment.setDisplayFormat("yyyy-MM-dd HH:mm")
        self.moment.setCalendarPopup(True)
        keep_space(self.since)
        heading = heading_for(self.since, tr("Since"))
        self.controls.setLayout(hbox(spring(), heading, self.since, self.moment, margins=0, spacing=8))
        self.model = TableModel(_CHANGES, self, self)
        self.table = PanelList(self.model, self)
        self.setLayout(vbox(self.table, margins=(1, 3, 1, 3)))
        self.query = LiveQuery("list changes", self._bridge, self, self._ask)
        self.query.answered.connect(self._show_changes)
        self.query.failed.connect(self._show_failure)
        self.since.activated.connect(self._ask_again)
        self.moment.dateTimeChanged.connect(self._on_moment_entered)
        cluster_view.happened_changed.connect(self._renew)
        self.banner.show_brief(Brief(tr("Reading the recording..."), code=PENDING))

    def moment_text(self, time_ns: int) -> str:
        """Return a moment as `Tue 10 Nov, 14:20`."""
        day = self._bridge.cluster.calendar.day(local_ns(time_ns))
        return f"{day}, {time_of_day(time_ns).rpartition(':')[0]}"

    def _ask_again(self) -> None:
        self.query.ask()

    def _on_moment_entered(self) -> None:
        self.since.setCurrentIndex(self.since.count() - 1)
        self.query.ask()

    def _renew(self) -> None:
        self.query.refresh_in(_RENEW_MS)

    def _ask(self) -> Future[tuple[RecordedChange, ...]]:
        now_ns = self._bridge.time_ns
        now = self._bridge.cluster.calendar.moment(local_ns(now_ns)) or datetime.min
        if (age_minutes := self.since.currentData()) is not None:
            self._show_moment(now - timedelta(minutes=age_minutes))
        day = self.moment.date()
        clock = self.moment.time()
        entered = now.replace(day.year(), day.month(), day.day(), clock.hour(), clock.minute(), 0, 0)
        local_since_ns = local_ns(now_ns) - (now - entered) // timedelta(microseconds=1) * 1000
        # The clocks may have been changed since.
        self._since_ns = local_since_ns - (local_ns(local_since_ns) - local_since_ns)
        return self.session.changes_since(self._since_ns)

    def _show_moment(self, moment: datetime) -> None:
        with QSignalBlocker(self.moment):
            day = QDate(moment.year, moment.month, moment.day)
            self.moment.setDateTime(QDateTime(day, QTime(moment.hour, moment.minute)))

    def _show_changes(self, changes: Sequence[RecordedChange]) -> None:
        newest_first = tuple(dict.fromkeys(reversed(changes)))
        if newest_first != self.model.rows:
            self.model.show_rows(newest_first)
        self.banner.show_brief(self._brief(changes))

    def _show_failure(self, why: str) -> None:
        self.model.show_rows(())
        self.banner.show_brief(Brief(tr("The changes aren't known"), outcome=f"{why.removesuffix('.')}."))

    def _brief(self, changes: Sequence[RecordedChange]) -> Brief:
        """The answer never reaches further back than the recording does."""
        if self._since_ns > self._bridge.time_ns:
            return Brief(tr("That moment is yet to come"), outcome=tr("Enter an earlier one."))
        recorded_ns = self.session.following.recorded_from_ns or 0
        since = self.moment_text(max(self._since_ns, recorded_ns))
        sentences = [sentence for topic, sentence in shortened(changes) if topic is not ChangeTopic.SETTING]
        if len(" ".join(sentences)) > _MAX_OUTCOME_CHARACTERS:
            sentences = []
        if self._since_ns < recorded_ns:
            sentences.append(tr("The recording goes no further back."))
        outcome = " ".join(sentences)
        if not changes:
            return Brief(tr("No change was seen since {moment}", moment=since), Rating.IN_PROGRESS, outcome=outcome)
        sentence = counted(
            len(changes), "{count} change since {moment}", "{count} changes since {moment}", moment=since
        )
        by_others = sum(not change.user for change in changes)
        figures = (Figure(f"{by_others:,}", tr("outside hvgui")),)
        return Brief(sentence, Rating.IN_PROGRESS, outcome=outcome, figures=figures)

    def showEvent(self, event: QShowEvent) -> None:
        """Show what has changed meanwhile."""
        super().showEvent(event)
        self.query.watch(is_wanted=True)
        self.query.ask(at_once=True)

    def hideEvent(self, event: QHideEvent) -> None:
        """Stop asking."""
        super().hideEvent(event)
        self.query.watch(is_wanted=False)
