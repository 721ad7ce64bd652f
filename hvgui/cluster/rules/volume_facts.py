"""Whether the size, the use and the speed of a volume are known, or only assumed by its import."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, GapCause, Question, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.rules.gaps import doubts
from hvgui.cluster.rules.sources import origin_of
from hvgui.cluster.values.ids import LunId


def is_size_known(cluster: Cluster, volume: Volume) -> bool:
    """Return whether the size of a volume was read or given."""
    origin = origin_of(cluster, Input.VOLUME_SIZE, volume)
    return not volume.is_size_assumed and not (origin and origin.source.is_guess)


def is_speed_known(cluster: Cluster, lun: LunId) -> bool:
    """Return whether the speed of a LUN's storage system, on which its latency depends, is more than a guess."""
    origin = origin_of(cluster, Input.STORAGE_SPEED, cluster.sans[cluster.luns[lun].san])
    return origin is None or not origin.source.is_guess


def unread_volumes(cluster: Cluster) -> list[FactGap]:
    """Return the gaps in the sizes and the use of volumes."""
    return [gap for gap in doubts(cluster, Question.SPACE) if gap.topic in (Topic.VOLUMES, Topic.VOLUME_SPACE)]


def is_use_known(cluster: Cluster, volume: Volume) -> bool:
    """Return whether the used space of a volume is a figure to show. An estimate from a table is one."""
    if is_size_known(cluster, volume):
        # Only another reading closes such a gap, so the slower search for the open ones isn't needed.
        gaps = [gap for gap in cluster.gaps.gaps if gap.topic is Topic.VOLUME_SPACE]
    else:
        gaps = unread_volumes(cluster)
    asked_for = (gap for gap in gaps if gap.cause is not GapCause.NOT_ASKED)
    return not any(volume.id in gap.volumes or not gap.volumes for gap in asked_for)
