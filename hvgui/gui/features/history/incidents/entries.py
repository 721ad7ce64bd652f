"""What the list of What happened contains, and how the header sums it up."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.results.evidence_text import full_tally_text, quiet_rating, quiet_sentence, unplaced_title
from hvgui.cluster.results.incident import (
    BlindSpot,
    BlindSpotKind,
    IncidentAccount,
    IncidentEvidence,
    IncidentKind,
    IncidentPartKind,
    SpanState,
    WhatHappened,
)
from hvgui.cluster.results.incident_series import IncidentSeries, condensed, series_of
from hvgui.cluster.results.incident_text import MomentText
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.calendar import MINUTE_NS, format_time_of_day
from hvgui.gui.features.history.incidents.moments import age_at_reading, is_in_lab_time, lab_time_text, moments_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.style.icons import TONE_ICONS
from hvgui.gui.style.translate import counted, tr

QUIET = "quiet time"
UNPLACED = "unplaced errors"
_ABSENCE_NS = 60 * MINUTE_NS
"""If the user was away for less than this, the list doesn't say that nothing has failed meanwhile."""
_ICONS = {IncidentKind.DRAIN: "tool", IncidentKind.MAINTENANCE: "tool", IncidentKind.CHANGES: "adjustments"}


class EntryTexts(NamedTuple):
    """How an entry is shown."""

    title: str
    line: str
    sentence: str
    tone: Rating = Rating.UNKNOWN
    icon: str = "help"


class IncidentEntry(NamedTuple):
    """An incident with its repeats, or a remark on the whole time."""

    key: str
    subject: IncidentSeries | EntryTexts
    unplaced: tuple[IncidentEvidence, ...] = ()
    blind_spots: tuple[BlindSpot, ...] = ()
    is_new: bool = False
    age: str = ""
    """The text after the entry's time, such as `4 h before the lab began`."""
    is_in_lab_time: bool = False

    @property
    def account(self) -> IncidentAccount | None:
        """The latest of the entry's incidents. None for a remark."""
        if isinstance(self.subject, IncidentSeries):
            return self.subject.latest
        return None

    @property
    def is_new_outage(self) -> bool:
        """Whether the entry is an outage that the user hasn't seen yet."""
        return self.is_new and self.account is not None and self.account.kind is IncidentKind.OUTAGE

    @property
    def spans_days(self) -> bool:
        """Whether the times of its evidence need their dates."""
        return not isinstance(self.subject, IncidentSeries) or self.subject.spans_days

    def has_key(self, key: str) -> bool:
        """Return whether that is its own key, or that of one of its incidents."""
        if isinstance(self.subject, IncidentSeries):
            return any(incident.key == key for incident in self.subject.incidents)
        return key == self.key

    def evidence(self, moment: MomentText) -> Sequence[IncidentEvidence]:
        """Return the entry's evidence, with repeats as one line."""
        if isinstance(self.subject, IncidentSeries):
            return self.subject.evidence(moment)
        return condensed(self.unplaced, moment)[::-1]

    def texts(self, moment: MomentText) -> EntryTexts:
        """Return how the entry is shown. This goes through all of its VMs, so call it only for visible entries."""
        if isinstance(self.subject, EntryTexts):
            return self.subject
        if self.is_in_lab_time:
            moment = lab_time_text
        series = self.subject
        tone = series.rating()
        icon = _ICONS.get(series.latest.kind, TONE_ICONS[tone])
        if series.latest.has_vm_stops:
            icon = "power"
        line = series.line(moment)
        if self.age and series.is_repeated:
            line = f"{line}, {self.age}"
        elif self.age:
            line = series.line(lambda time_ns: f"{format_time_of_day(time_ns)}, {self.age}")
        elif self.is_in_lab_time:
            line = line[:1].upper() + line[1:]
        return EntryTexts(series.title(), line, series.sentence(moment), tone, icon)


def entries_of(view: ClusterView) -> list[IncidentEntry]:
    """Return at least one entry, the newest first."""
    happened = view.what_happened()
    moment = moments_of(view)
    entries = [_incident_entry(view, series) for series in reversed(series_of(happened.incidents))]
    meanwhile = happened
    looked_ns = view.last_look.time_ns
    read_until_ns = happened.logged_until_ns or happened.ended_ns
    if looked_ns is not None and read_until_ns - looked_ns >= _ABSENCE_NS:
        meanwhile = happened.since(looked_ns)
    has_new_outage = any(entry.is_new_outage for entry in entries)
    is_quiet = not (meanwhile.has_failures or has_new_outage or _is_still_broken(happened))
    # Errors that are all the news take the place of the quiet entry.
    if is_quiet and meanwhile.unplaced:
        return [_unplaced_entry(happened, moment), *entries, *_remark_on_logs(happened)]
    if is_quiet:
        entries.insert(0, _quiet_entry(meanwhile, moment))
    if happened.unplaced:
        entries.append(_unplaced_entry(happened, moment))
    return [*entries, *_remark_on_logs(happened)]


def _incident_entry(view: ClusterView, series: IncidentSeries) -> IncidentEntry:
    latest = series.latest
    is_new = view.last_look.is_new(latest)
    age = age_at_reading(view, latest)
    return IncidentEntry(series.key, series, (), latest.blind_spots, is_new, age, is_in_lab_time(view, latest))


def news_line(view: ClusterView) -> str:
    """Return the header's line: `Since you last looked, at 17:40: 1 outage, 1 drain.`"""
    happened = view.what_happened()
    moment = moments_of(view)
    looked_ns = view.last_look.time_ns
    if happened.is_unread and not happened.incidents and not happened.unplaced:
        return tr("It isn't known what happened.")
    # In the past, and after an undo, the last look lies ahead.
    if looked_ns is None or looked_ns > happened.ended_ns:
        tally = full_tally_text(happened) or tr("no incident found")
        return tr("Since {time}: {tally}.", time=moment(happened.began_ns), tally=tally)
    news = map(view.last_look.unseen_part, filter(view.last_look.is_new, happened.incidents))
    unplaced = tuple(line for line in happened.unplaced if line.last_ns > looked_ns)
    tally = full_tally_text(replace(happened, incidents=tuple(news), unplaced=unplaced)) or tr("nothing new found")
    if happened.logged_until_ns is not None:  # The lab's clock and that of its logs differ.
        return tr("Since you last looked: {tally}.", tally=tally)
    return tr("Since you last looked, at {time}: {tally}.", time=moment(looked_ns), tally=tally)


def _is_still_broken(happened: WhatHappened) -> bool:
    """Return whether a failed part hasn't returned.

    The logs often don't record the return of other parts than nodes, so an unknown state only counts for a node.
    """
    for outage in happened.outages:
        for part in outage.parts:
            if not part.spans or part.spans[-1].ended_ns is not None:
                continue
            if part.kind is IncidentPartKind.NODE or part.spans[-1].state is not SpanState.UNKNOWN:
                return True
    return False


def _quiet_entry(happened: WhatHappened, moment: MomentText) -> IncidentEntry:
    tone = quiet_rating(happened)
    line = tr("Since {time}", time=moment(happened.began_ns))
    title = tr("No failure found")
    if happened.is_unread:
        title = tr("Failures are unknown")
    texts = EntryTexts(title, line, quiet_sentence(happened, moment), tone, TONE_ICONS[tone])
    return IncidentEntry(QUIET, texts)


def _remark_on_logs(happened: WhatHappened) -> Iterator[IncidentEntry]:
    # A time that wasn't followed is an entry of its own.
    unread = tuple(spot for spot in happened.blind_spots if spot.kind is not BlindSpotKind.NOT_FOLLOWED)
    if unread and (happened.incidents or happened.unplaced):
        sentence = tr("Windows' logs don't cover the whole time, so more may have happened than is listed.")
        texts = EntryTexts(tr("Logs are incomplete"), tr("More may have happened"), sentence)
        yield IncidentEntry("incomplete logs", texts, blind_spots=unread)


def _unplaced_entry(happened: WhatHappened, moment: MomentText) -> IncidentEntry:
    count = sum(len(line.events) for line in happened.unplaced)
    last = moment(max(line.last_ns for line in happened.unplaced))
    texts = EntryTexts(
        title=tr("Errors with no known cause"),
        line=counted(count, "{count} event at {time}", "{count} events until {time}", time=last),
        sentence=tr(
            "Windows logged {events}. Something may have failed that isn't told as an incident.",
            events=unplaced_title(happened.unplaced),
        ),
        tone=Rating.WARNING,
        icon=TONE_ICONS[Rating.WARNING],
    )
    return IncidentEntry(UNPLACED, texts, happened.unplaced)
