"""The storage and the witness of a real cluster in several sites, whose own sites Windows doesn't know."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.storage import San

SITE_TOPICS = (Topic.STORAGE_SITES, Topic.WITNESS_SITE)


def site_gaps(cluster: Cluster) -> Iterator[FactGap]:
    """Yield the gaps that leave the loss of a site unknown."""
    if sans_without_site(cluster):
        yield FactGap(Topic.STORAGE_SITES, GapCause.MISSING)
    quorum = cluster.quorum
    has_share = quorum.model is QuorumModel.NODE_AND_SHARE and not quorum.cloud_account
    if has_share and not quorum.witness_site and _is_real_and_stretched(cluster):
        yield FactGap(Topic.WITNESS_SITE, GapCause.MISSING)


def sans_without_site(cluster: Cluster) -> list[San]:
    """Return the storage systems in use of which nobody has said where they are."""
    if not _is_real_and_stretched(cluster):
        return []
    in_use = {lun.san for lun in cluster.luns.values()}
    outside_pool = (san for san in cluster.sans.values() if not san.is_pool and not cluster.pool.is_san(san.id))
    return [san for san in outside_pool if san.id in in_use and not san.site and not san.is_mirrored]


def _is_real_and_stretched(cluster: Cluster) -> bool:
    if not cluster.collected:
        return False
    return len({node.site for node in cluster.nodes.values() if node.site}) > 1
