"""The gaps in the space of volumes, and how an entered figure closes them."""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, Question, RecordFact, Topic
from hvgui.cluster.records.sources import Source
from hvgui.cluster.records.storage import Volume
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubts


def unread_volumes(cluster: Cluster) -> list[FactGap]:
    """Return the gaps in the sizes and the use of volumes."""
    return [gap for gap in doubts(cluster, Question.SPACE) if gap.topic in (Topic.VOLUMES, Topic.VOLUME_SPACE)]


def has_estimated_use(cluster: Cluster) -> bool:
    """Return whether the used space of a volume is an estimate, as it is for a table without that column."""
    sources = (source_of(cluster, RecordFact.USED_SPACE, volume) for volume in cluster.volumes.values())
    return Source.ESTIMATED in sources


def note_entered_use(cluster: Cluster, volume: Volume) -> None:
    """Close the gaps in the use of one volume, because its free space was entered."""
    remaining = []
    for gap in cluster.gaps.gaps:
        if gap.topic is not Topic.VOLUME_SPACE:
            remaining.append(gap)
            continue
        concerned = gap.volumes or [other.id for other in cluster.volumes.values() if not other.share]
        if others := tuple(other for other in concerned if other != volume.id):
            remaining.append(replace(gap, volumes=others))
    cluster.put(replace(cluster.gaps, gaps=tuple(remaining)))
