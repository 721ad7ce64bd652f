"""The clocks by which What happened names its moments, and the incidents up to the present."""

from datetime import timedelta
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.results.incident import IncidentAccount, WhatHappened
from hvgui.cluster.results.incident_text import MomentText
from hvgui.cluster.values.calendar import MINUTE_NS, Calendar
from hvgui.exchange.reports.incident_clock import IncidentClock, utc_offset_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.terms import local_ns
from hvgui.gui.style.translate import tr


def clock_of(view: ClusterView) -> IncidentClock:
    """Return the clock of the open lab or cluster."""
    following = view.bridge.following
    utc_offset = utc_offset_of(view.cluster.collected)
    if following is not None:
        utc_offset = timedelta(minutes=following.local_time.utc_offset_minutes)
    return IncidentClock(view.cluster.calendar, local_ns, utc_offset)


def moments_of(view: ClusterView) -> MomentText:
    """Return a function that names moments, with their date unless they are of today."""
    clock = clock_of(view)
    if view.bridge.following is None and view.bridge.account.has_windows_logs():
        return clock.dated  # Its logs go beyond the lab's clock.
    return partial(clock.seen_from, view.time_ns)


def is_in_lab_time(view: ClusterView, account: IncidentAccount | None) -> bool:
    """Return whether an incident was simulated in the hours that an imported lab's logs also cover. It has no date."""
    if account is None or view.bridge.following is not None or not view.bridge.account.has_windows_logs():
        return False
    return account.began_ns < view.cluster.calendar.read_ns and account.is_simulated


def clock_of_incident(view: ClusterView, account: IncidentAccount | None) -> IncidentClock:
    """Return the clock for an incident's chart."""
    if is_in_lab_time(view, account):
        return IncidentClock(Calendar())
    return clock_of(view)


def lab_time_text(time_ns: int) -> str:
    """Return `lab time 00:00:30`."""
    return tr("lab time {time}", time=IncidentClock(Calendar()).short(time_ns))


def age_at_reading(view: ClusterView, account: IncidentAccount) -> str:
    """Return `4 h before the lab began` for what an imported lab's logs tell of its first day. Empty for the rest.

    Such a lab's clock begins at the midnight before its reading, so last night's times would seem to lie ahead.
    """
    until_ns = view.what_happened().logged_until_ns
    if until_ns is None or account.is_simulated or account.began_ns < 0:
        return ""
    minutes = max(1, (until_ns - account.began_ns) // MINUTE_NS)
    if minutes < 90:
        return tr("{minutes} min before the lab began", minutes=minutes)
    return tr("{hours} h before the lab began", hours=round(minutes / 60))


def reading_remark(view: ClusterView) -> str:
    """Return a sentence on the clock of an imported lab's logs, which isn't the lab's. Empty for anything else."""
    until_ns = view.what_happened().logged_until_ns
    if until_ns is None:
        return ""
    return tr("Logged before this lab began: the cluster was read at {time}.", time=clock_of(view).dated(until_ns))


def happened_so_far(view: ClusterView) -> WhatHappened:
    """Return the account up to the lab's clock, or up to the last answer of a cluster that is cut off."""
    happened = replace(view.what_happened(), simulated_until_ns=view.time_ns)
    following = view.bridge.following
    if following is not None and following.read_ns is not None and view.bridge.is_cut_off:
        return replace(happened, logged_until_ns=min(view.time_ns, following.read_ns))
    return happened
