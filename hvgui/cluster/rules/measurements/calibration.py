"""Whether migration times that were calibrated on a real cluster still hold after a change of release or transport."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.sources import Input, Source
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.rules.knowledge.facts import source_of

if TYPE_CHECKING:
    from hvgui.cluster.cluster import Cluster

_TRANSPORTS = {Transport.TCP_IP: "TCP/IP", Transport.COMPRESSION: "compression", Transport.SMB: "SMB"}


def why_uncalibrated(cluster: Cluster, transport: Transport | None = None) -> str:
    """Return why the accuracy on past migrations no longer holds, as a clause. Empty: it holds, or there is none."""
    past = cluster.past_migrations
    source = source_of(cluster, Input.MIGRATION_SPEED)
    transport = transport or cluster.migration.transport or cluster.profile.transport
    if past.within_share is None or not cluster.sources.is_recorded:
        return ""
    if source not in (Source.MEASURED, Source.ESTIMATED):
        return "forecasts are no longer calibrated"
    if past.transport not in (None, transport):
        return f"forecasts aren't calibrated for {_TRANSPORTS[transport]}"
    if source is Source.ESTIMATED:
        return f"calibrated on Windows Server {past.release}"
    return ""


def accuracy_line(cluster: Cluster, transport: Transport | None = None) -> str:
    """Return the summary of the past migrations, if that still holds. Empty: it wasn't imported."""
    if not cluster.sources.is_recorded:
        return ""
    summary = cluster.past_migrations.summary
    why = why_uncalibrated(cluster, transport)
    return f"{summary.partition(':')[0]}: {why}" if why else summary
