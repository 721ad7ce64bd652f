"""The present of what happened, and the names of its moments in the window."""

from __future__ import annotations

from functools import partial

from hvgui.cluster.results.incident_text import MomentText
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.terms import local_ns


def clock_of(view: ClusterView) -> IncidentClock:
    """Return the clock of the open lab or cluster."""
    return IncidentClock(view.cluster.calendar, local_ns)


def moments_of(view: ClusterView) -> MomentText:
    """Return a function that names moments, with their date unless they are of today."""
    return partial(clock_of(view).seen_from, view.time_ns)


def known_until_ns(view: ClusterView) -> int:
    """Return the end of what is told. An imported lab begins at midnight, but its logs reach to the reading."""
    following = view.bridge.following
    if following is not None and following.read_ns is not None and view.bridge.is_cut_off:
        return min(view.time_ns, following.read_ns)
    return max(view.time_ns, view.what_happened().ended_ns)
