"""Marks the gaps of an inventory as pending while the first full reading of a followed cluster is still running."""

from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.exchange.inventory.format.powershell_json import PsObject

IS_PARTIAL = "isPartial"
_PENDING_TOPICS = (
    Topic.NODE,
    Topic.VMS,
    Topic.ROLES,
    Topic.POSSIBLE_OWNERS,
    Topic.QUORUM,
    Topic.WITNESS_STATE,
    Topic.VOLUMES,
    Topic.CLUSTER_DISKS,
)


def with_pending(gaps: FactGaps, root: PsObject) -> FactGaps:
    """Mark a partial inventory's gaps as pending, and put a general gap first, so that no verdict is given yet."""
    if not root.flag(IS_PARTIAL):
        return gaps
    marked = [FactGap(Topic.UNKNOWN_QUERY, GapCause.PENDING)]
    for gap in gaps.gaps:
        if gap.cause is GapCause.MISSING and gap.topic in _PENDING_TOPICS:
            marked.append(replace(gap, cause=GapCause.PENDING))
        elif gap.topic not in (Topic.OTHER, Topic.UNKNOWN_QUERY):
            marked.append(gap)
    return replace(gaps, gaps=tuple(marked))
