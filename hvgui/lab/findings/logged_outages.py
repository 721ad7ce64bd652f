"""Adds the outages in a real cluster's Windows logs to Health, in the words that What happened has for them."""

from datetime import datetime

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import BadState
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import incident_rating, incident_sentence, incident_title, tally_text
from hvgui.cluster.results.rating import worst_rating
from hvgui.cluster.values.calendar import DAY_NS
from hvgui.cluster.values.units import nanoseconds
from hvgui.exchange.reports.incident_clock import IncidentClock
from hvgui.lab.incidents.imported_logs import clock_zero, logged_account
from hvgui.requests.findings.parts import of_cluster, of_node
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthSince, SinceLine

_RECENT_NS = 7 * DAY_NS
_MAX_DETAILS = 5


def with_lost_nodes(cluster: Cluster, finding: HealthFinding) -> HealthFinding:
    """Return the finding that a node was removed with the account of that, if the logs give one.

    Without it, the finding can only name the nodes that logged the loss, which are usually the sound ones.
    """
    if finding.kind != BadState.NODE_REMOVED.finding_kind:
        return finding
    outages = [outage for outage in _outages_since(cluster, cluster.calendar.read_ns - _RECENT_NS) if outage.nodes]
    if not outages:
        return finding
    clock = IncidentClock(cluster.calendar)
    latest, *earlier = (incident_sentence(outage, clock.dated) for outage in reversed(outages))
    names = {name for outage in outages for name in outage.nodes}
    nodes = tuple(of_node(node) for node in cluster.nodes.values() if node.name in names)
    return replace(
        finding,
        title=f"{incident_title(outages[-1])} recently",
        consequence=latest,
        objects=nodes or (of_cluster(cluster),),
        fix=HealthFix("Look at the evidence under What happened in Cluster Events, and remove the cause."),
        details=tuple(earlier[:_MAX_DETAILS]),
    )


def with_outages(cluster: Cluster, since: HealthSince | None) -> HealthSince | None:
    """Return the changes since an earlier reading with a line on the outages, if any were logged."""
    zero = clock_zero(cluster)
    if since is None or not since.collected or zero is None:
        return since
    outages = _outages_since(cluster, nanoseconds((datetime.fromisoformat(since.collected) - zero).total_seconds()))
    if not outages:
        return since
    rating = worst_rating(*map(incident_rating, outages))
    line = SinceLine("outages", f"{tally_text(outages)} in Windows' logs", rating)
    findings, *changes = since.lines
    return replace(since, lines=(findings, line, *changes))


def _outages_since(cluster: Cluster, time_ns: int) -> list[IncidentAccount]:
    logged = logged_account(cluster)
    if logged is None:
        return []
    return [outage for outage in logged.outages if outage.began_ns >= time_ns]
