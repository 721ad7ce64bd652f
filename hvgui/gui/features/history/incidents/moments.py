"""The present of what happened, and the names of its moments in the window."""

from __future__ import annotations

from functools import partial

from msgspec.structs import replace

from hvgui.cluster.results.incident import WhatHappened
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


def happened_so_far(view: ClusterView) -> WhatHappened:
    """Return the account up to the lab's clock, or up to the last answer of a cluster that is cut off."""
    happened = replace(view.what_happened(), simulated_until_ns=view.time_ns)
    following = view.bridge.following
    if following is not None and following.read_ns is not None and view.bridge.is_cut_off:
        return replace(happened, logged_until_ns=min(view.time_ns, following.read_ns))
    return happened
