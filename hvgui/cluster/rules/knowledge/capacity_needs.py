"""Which unread facts make which figure of Capacity unknown.

A figure is only unknown if it's calculated from the fact. Any other gap that leaves open whether a failover works,
such as the state of a link, is a caveat beside the figure.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gap_topics import DECIDE_FREE_MEMORY

DECIDE_USE = frozenset((Topic.NODE, Topic.VMS))
"""Without these, VMs are missing from every sum."""
DECIDE_MEMORY_SUPPLY = frozenset((Topic.NODE, Topic.NODES, Topic.NODE_MEMORY))
"""What the nodes have. With a gap in these, it isn't even known that memory is short."""
DECIDE_PROCESSOR_SUPPLY = frozenset((Topic.NODES, Topic.NODE_PROCESSORS))
"""How many processors the nodes have. For a node that wasn't read in full, ask `are_processors_known`."""
DECIDE_MEMORY_LIMIT = DECIDE_MEMORY_SUPPLY | DECIDE_FREE_MEMORY | {Topic.NODE_STATES, Topic.TABLE_QUESTION}
"""How much memory the VMs can have, if they must all fit after a failure."""
DECIDE_ROOM = DECIDE_MEMORY_LIMIT | DECIDE_PROCESSOR_SUPPLY
"""How many more VMs fit. An unread load or volume only makes that number an upper limit."""
DECIDE_NIGHT = DECIDE_MEMORY_LIMIT | {
    *(Topic.NETWORKS, Topic.LINK_SPEEDS, Topic.MIGRATION_SETTINGS, Topic.LIVE_MIGRATION, Topic.NODE_PROCESSORS),
    *(Topic.ROLES, Topic.PRIORITIES, Topic.MOVE_TYPES, Topic.POOL, Topic.VOLUMES),
}
"""How long a patch night takes: which VMs move, in which way and how fast, and how long the storage repairs."""


def find_deciding_gap(gaps: Iterable[FactGap], topics: Collection[Topic]) -> FactGap | None:
    """Return the first gap that makes a figure unknown, given one of this module's sets of topics."""
    return next((gap for gap in gaps if gap.topic in topics), None)


class UnreadMaintenanceFact(NamedTuple):
    """The unread fact that Capacity and Health name beside a patch night."""

    gap: FactGap
    hides_time: bool
    """Whether the duration is calculated from it. Otherwise it's only a caveat."""


def find_night_doubt(gaps: Sequence[FactGap]) -> UnreadMaintenanceFact | None:
    """Return the gap that matters most to a patch night, of those that matter to drains. None: there is none."""
    if deciding := find_deciding_gap(gaps, DECIDE_NIGHT):
        return UnreadMaintenanceFact(deciding, hides_time=True)
    return UnreadMaintenanceFact(gaps[0], hides_time=False) if gaps else None


def are_processors_known(cluster: Cluster, gaps: Collection[FactGap]) -> bool:
    """Return whether the processors of all nodes were counted. A node that lacks its VMs can still have told them."""
    if find_deciding_gap(gaps, DECIDE_PROCESSOR_SUPPLY):
        return False
    return _is_told_by_half_read_nodes(cluster, gaps, Input.NODE_PROCESSORS)


def is_host_memory_known(cluster: Cluster, gaps: Collection[FactGap]) -> bool:
    """Return whether a standalone host's memory for VMs is known. That doesn't depend on its VMs."""
    if find_deciding_gap(gaps, (Topic.NODE_MEMORY, Topic.HOST_RESERVE, Topic.UNKNOWN_QUERY)):
        return False
    if cluster.profile.is_desktop and gaps:
        return False  # What its other programs use is worked out from what the VMs have.
    return _is_told_by_half_read_nodes(cluster, gaps, Input.NODE_MEMORY)


def _is_told_by_half_read_nodes(cluster: Cluster, gaps: Iterable[FactGap], what: Input) -> bool:
    half_read = (cluster.nodes[node] for gap in gaps if gap.topic is Topic.NODE for node in gap.nodes)
    return not any(source_of(cluster, what, node).is_guess for node in half_read)
