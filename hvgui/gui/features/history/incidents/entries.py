"""What the list of What happened contains, and how the header sums it up."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from hvgui.cluster.results.incident import (
    BlindSpot,
    BlindSpotKind,
    IncidentAccount,
    IncidentEvidence,
    IncidentKind,
    WhatHappened,
)
from hvgui.cluster.results.incident_text import (
    MomentText,
    incident_line,
    incident_rating,
    incident_sentence,
    incident_title,
    quiet_rating,
    quiet_sentence,
    tally_text,
)
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.gui.cards.panels import TONE_ICONS
from hvgui.gui.features.history.incidents.moments import moments_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.style.translate import counted, tr

QUIET = "quiet time"
_ABSENCE_NS = 60 * MINUTE_NS
"""After a shorter time, it's no news that nothing has failed meanwhile."""
_ICONS = {IncidentKind.DRAIN: "tool", IncidentKind.MAINTENANCE: "tool", IncidentKind.CHANGES: "adjustments"}


class EntryTexts(NamedTuple):
    """How an entry is shown."""

    title: str
    line: str
    sentence: str
    tone: str = "muted"
    icon: str = "help"


class HappenedEntry(NamedTuple):
    """An incident, or a remark on the whole time."""

    key: str
    subject: IncidentAccount | EntryTexts
    evidence: tuple[IncidentEvidence, ...] = ()
    blind_spots: tuple[BlindSpot, ...] = ()
    is_new: bool = False

    @property
    def account(self) -> IncidentAccount | None:
        """None for a remark."""
        if isinstance(self.subject, IncidentAccount):
            return self.subject
        return None

    @property
    def is_new_outage(self) -> bool:
        """Whether it deserves the first look."""
        return self.is_new and self.account is not None and self.account.kind is IncidentKind.OUTAGE

    def texts(self, moment: MomentText) -> EntryTexts:
        """Word it. That goes through all of its VMs, so it's only done for the entries in sight."""
        if isinstance(self.subject, EntryTexts):
            return self.subject
        account = self.subject
        tone = incident_rating(account).value
        return EntryTexts(
            title=incident_title(account),
            line=incident_line(account, moment),
            sentence=incident_sentence(account, moment),
            tone=tone,
            icon=_ICONS.get(account.kind, TONE_ICONS[tone]),
        )


def entries_of(view: ClusterView) -> list[HappenedEntry]:
    """Return at least one entry, the newest first."""
    happened = view.what_happened()
    entries = [
        HappenedEntry(account.key, account, account.evidence, account.blind_spots, view.last_look.is_new(account))
        for account in reversed(happened.incidents)
    ]
    meanwhile = happened
    looked_ns = view.last_look.time_ns
    read_until_ns = happened.logged_until_ns or happened.ended_ns
    if looked_ns is not None and read_until_ns - looked_ns >= _ABSENCE_NS:
        meanwhile = happened.since(looked_ns)
    has_new_outage = any(entry.is_new_outage for entry in entries)
    if not (meanwhile.outages or has_new_outage or _is_still_broken(happened)):
        entries.insert(0, _quiet_entry(meanwhile, moments_of(view)))
    return [*entries, *_remarks(happened)]


def news_line(view: ClusterView) -> str:
    """Return the header's line: `Since you last looked, at 17:40: 1 outage, 1 drain.`"""
    happened = view.what_happened()
    moment = moments_of(view)
    looked_ns = view.last_look.time_ns
    if happened.is_unread and not happened.incidents:
        return tr("It isn't known what happened.")
    # In the past, and after an undo, the last look lies ahead.
    if looked_ns is None or looked_ns > happened.ended_ns:
        tally = tally_text(happened.incidents) or tr("no incident found")
        return tr("Since {time}: {tally}.", time=moment(happened.began_ns), tally=tally)
    news = filter(view.last_look.is_new, happened.incidents)
    tally = tally_text(map(view.last_look.unseen_part, news)) or tr("nothing new found")
    if happened.logged_until_ns is not None:  # The lab's clock and that of its logs differ.
        return tr("Since you last looked: {tally}.", tally=tally)
    return tr("Since you last looked, at {time}: {tally}.", time=moment(looked_ns), tally=tally)


def _is_still_broken(happened: WhatHappened) -> bool:
    parts = (part for outage in happened.outages for part in outage.parts)
    return any(part.spans[-1].ended_ns is None for part in parts if part.spans)


def _quiet_entry(happened: WhatHappened, moment: MomentText) -> HappenedEntry:
    tone = quiet_rating(happened).value
    line = tr("Since {time}", time=moment(happened.began_ns))
    title = tr("No failure found")
    if happened.is_unread:
        title = tr("Failures are unknown")
    texts = EntryTexts(title, line, quiet_sentence(happened, moment), tone, TONE_ICONS[tone])
    return HappenedEntry(QUIET, texts)


def _remarks(happened: WhatHappened) -> Iterator[HappenedEntry]:
    # A time that wasn't followed is an entry of its own.
    unread = tuple(spot for spot in happened.blind_spots if spot.kind is not BlindSpotKind.NOT_FOLLOWED)
    if unread and happened.incidents:
        sentence = tr("Windows' logs don't cover the whole time, so more may have happened than is listed.")
        texts = EntryTexts(tr("Logs are incomplete"), tr("More may have happened"), sentence)
        yield HappenedEntry("incomplete logs", texts, blind_spots=unread)
    if events := happened.uninterpreted:
        title = counted(len(events), "{count} event of unknown form", "{count} events of unknown form")
        sentence = tr("hvgui draws no conclusion from events whose fields it doesn't know. Read them in Event Viewer.")
        yield HappenedEntry("unknown events", EntryTexts(title, tr("Not interpreted"), sentence), events)
