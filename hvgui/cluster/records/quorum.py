"""Quorum and heartbeats: how many votes a cluster needs, and how many heartbeats a node may miss.

==============================  ==========================================================================
Model                           Votes
==============================  ==========================================================================
Node Majority                   one per node
Node and Disk Majority          one per node, one for the disk witness
Node and File Share Majority    one per node, one for the file share witness
Node and Cloud Witness Majority one per node, one for the cloud witness (from 2016 on)
No Majority: Disk Only          only the disk: the cluster runs as long as one node can access it
==============================  ==========================================================================

A cluster keeps running with more than half of the votes, floor(V / 2) + 1 (Microsoft's clustering blog, 2010/05/13);
with fewer, the cluster service stops on every node. From 2012 on the votes of nodes that leave while quorum holds are
withdrawn, so that V shrinks with the cluster ("dynamic quorum"), and from 2012 R2 on a witness votes only with an even
number of nodes ("dynamic witness").

Every `delay`, each node sends a heartbeat to every other node over each network that allows cluster traffic. A node is
considered down after `threshold` missed heartbeats in a row. Defaults and ranges are Microsoft's (technet dd197562):
1000 ms and 5; 250 to 2000 ms on the same subnet, 250 to 4000 ms across subnets; 3 to 10. Later releases allow more
(`ranges_of`) and wait longer (`usual_heartbeat`).
"""

import enum
from bisect import bisect_left
from collections.abc import Container, Iterable
from math import floor, inf

import msgspec

from hvgui.cluster.releases.profiles import Profile
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId
from hvgui.cluster.values.portable_math import log1p, power


class QuorumModel(enum.Enum):
    """The quorum models, as Failover Cluster Manager names them. The module's docstring lists their votes."""

    NODE_MAJORITY = "Node Majority"
    NODE_AND_DISK = "Node and Disk Majority"
    NODE_AND_SHARE = "Node and File Share Majority"
    DISK_ONLY = "No Majority: Disk Only"
    NODE_AND_CLOUD = "Node and Cloud Witness Majority"

    @property
    def has_witness(self) -> bool:
        """Return whether the model has a witness: a disk, a file share or a cloud witness."""
        return self is not QuorumModel.NODE_MAJORITY

    @property
    def needs_disk(self) -> bool:
        """Return whether the witness is a disk."""
        return self in (QuorumModel.NODE_AND_DISK, QuorumModel.DISK_ONLY)


class QuorumSettings(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The configured quorum settings, and the current votes."""

    model: QuorumModel | None = None
    """None: not configured, so the recommended model is used (see `recommended_model`)."""
    witness_lun: LunId | None = None
    """The disk witness; None: the first LUN that is one."""
    witness_share: str = ""
    """The file share witness, `\\\\server\\share`; empty: an unnamed one."""
    share_network: NetworkId | None = None
    """The network over which nodes reach the share; None: any."""
    share_up: bool = True
    """False: the witness has failed, as when the server of its share is down."""
    witness_votes: bool = True
    """Dynamic quorum: False while the witness's vote is withdrawn."""
    forced: tuple[NodeId, ...] = ()
    """Nodes that were forced to start without quorum (`/fq`), and those that joined them.

    They count as a majority until they are one.
    """
    cloud_account: str = ""
    """The storage account of the cloud witness. Empty: an unnamed one."""
    preferred_site: str = ""
    """The site whose nodes continue when the cluster is split in half, and where VMs without a site of their own go
    first.
    """
    witness_failed_ns: int | None = None
    """Since when the cluster has considered its witness failed. It retries periodically. None: it hasn't failed."""
    informed: tuple[NodeId, ...] = ()
    """Nodes with the latest copy of the cluster's configuration, if some were absent. Empty: all."""
    witness_site: str = ""
    """The site that the file share witness fails with. Empty: it survives the loss of any site."""
    yields_vote: NodeId | None = None
    """The node that had given up its vote when the real cluster was read. None: see `dynamic_votes`."""


class Tally(msgspec.Struct, frozen=True, gc=False):
    """The number of votes present, and the total number."""

    present: int
    votes: int

    @property
    def needed(self) -> int:
        """Return the majority: more than half of all votes."""
        return needed_of(self.votes)

    @property
    def has_quorum(self) -> bool:
        """Return whether the present votes are a majority."""
        return self.votes > 0 and self.present >= self.needed

    @property
    def spare(self) -> int:
        """Return how many more votes can fail. Negative: how many are missing."""
        return self.present - self.needed

    def __str__(self) -> str:
        counted = f"{self.present} of {self.votes} {'vote' if self.votes == 1 else 'votes'}"
        if not self.has_quorum:
            return f"{counted}, but {self.needed} {'is' if self.needed == 1 else 'are'} needed for quorum"
        if self.spare == 0:
            return f"{counted}, and the cluster stops if one more is lost"
        more = "1 more vote" if self.spare == 1 else f"{self.spare} more votes"
        return f"{counted}, and {more} can be lost"


def needed_of(votes: int) -> int:
    """Return the majority of this many votes: floor(V / 2) + 1."""
    return votes // 2 + 1


def tally(model: QuorumModel, nodes: int, nodes_up: int, *, witness_up: bool) -> Tally:
    """Return the votes of a cluster, given how many of its nodes communicate and whether they have the witness."""
    if model is QuorumModel.DISK_ONLY:
        return Tally(int(witness_up and nodes_up > 0), 1)
    if not model.has_witness:
        return Tally(nodes_up, nodes)
    return Tally(nodes_up + int(witness_up and nodes_up > 0), nodes + 1)


def survivable_losses(model: QuorumModel, nodes: int, *, witness_up: bool) -> int | None:
    """Return how many nodes can fail at the same time, in any combination. None: there is no quorum already."""

    def stops(lost: int) -> bool:
        return not tally(model, nodes, nodes - lost, witness_up=witness_up).has_quorum

    first_fatal = bisect_left(range(nodes), True, key=stops)
    return first_fatal - 1 if first_fatal else None


def losses_in_turn(nodes: int, *, has_witness: bool) -> int:
    """Return how many nodes can fail one after the other with dynamic quorum, in any order.

    Without a witness, the next loss is survived in half of the cases: if it hits the node whose vote is withdrawn.
    """
    return max(0, nodes - 1 if has_witness else nodes - 2)


def recommended_model(nodes: int, *, has_disk: bool, dynamic_witness: bool = False) -> QuorumModel:
    """Return the recommended quorum model: with a disk witness if there is a suitable disk, or else a file share.

    An odd number of nodes needs no witness, unless the witness is dynamic.
    """
    if nodes < 2 or (nodes % 2 and not dynamic_witness):
        return QuorumModel.NODE_MAJORITY
    if has_disk:
        return QuorumModel.NODE_AND_DISK
    return QuorumModel.NODE_AND_SHARE


def dynamic_votes(
    members: Iterable[NodeId],
    *,
    has_witness: bool,
    others_down: bool = False,
    preferred: Container[NodeId] = (),
    yielding: NodeId | None = None,
) -> tuple[frozenset[NodeId], bool]:
    """Return which nodes get a vote with dynamic quorum, and whether the witness does. The total is always odd.

    With an even number of nodes, a witness votes. Without a witness, one node's vote is withdrawn: that of
    `yielding`, or else of the node with the highest number, as `LowerQuorumPriorityNodeID` would say, choosing a node
    that isn't `preferred` if there is one. The last node of several (`others_down`) needs the witness, because alone it
    could never know whether the others form a cluster too.
    """
    nodes = sorted(members)
    if others_down and len(nodes) == 1:
        return frozenset(nodes), has_witness
    if len(nodes) % 2:
        return frozenset(nodes), False
    if has_witness:
        return frozenset(nodes), True
    withdrawn = max(nodes, key=lambda node: (node == yielding, node not in preferred, node))
    return frozenset(nodes) - {withdrawn}, False


class Distance(enum.Enum):
    """The distance between two nodes, which determines the heartbeat settings that apply."""

    SAME_SUBNET = "same subnet"
    CROSS_SUBNET = "across subnets"
    CROSS_SITE = "across sites"
    """From 2016 on, where the cluster knows which site its nodes are in."""


class HeartbeatSettings(msgspec.Struct, frozen=True, gc=False):
    """The six heartbeat properties of a cluster (`SameSubnetDelay` and so on)."""

    same_subnet_delay_ms: int = 1000
    same_subnet_threshold: int = 5
    cross_subnet_delay_ms: int = 1000
    cross_subnet_threshold: int = 5
    cross_site_delay_ms: int = 1000
    cross_site_threshold: int = 20

    def delay_seconds(self, distance: Distance = Distance.SAME_SUBNET, *, cross_subnet: bool = False) -> float:
        """Return the time between two heartbeats. `cross_subnet` means the distance across subnets."""
        delays = {
            Distance.SAME_SUBNET: self.same_subnet_delay_ms,
            Distance.CROSS_SUBNET: self.cross_subnet_delay_ms,
            Distance.CROSS_SITE: self.cross_site_delay_ms,
        }
        return delays[Distance.CROSS_SUBNET if cross_subnet else distance] / 1000.0

    def threshold(self, distance: Distance = Distance.SAME_SUBNET, *, cross_subnet: bool = False) -> int:
        """Return how many heartbeats must be missed in a row before a node is considered down."""
        thresholds = {
            Distance.SAME_SUBNET: self.same_subnet_threshold,
            Distance.CROSS_SUBNET: self.cross_subnet_threshold,
            Distance.CROSS_SITE: self.cross_site_threshold,
        }
        return thresholds[Distance.CROSS_SUBNET if cross_subnet else distance]

    def detection_seconds(self, distance: Distance = Distance.SAME_SUBNET, *, cross_subnet: bool = False) -> float:
        """Return the shortest time from a node's last heartbeat to its removal. It can take one delay longer."""
        applicable = Distance.CROSS_SUBNET if cross_subnet else distance
        return self.delay_seconds(applicable) * self.threshold(applicable)


BY_RELEASE = HeartbeatSettings(0, 0, 0, 0)
"""The placeholder for a new cluster. `ClusterRecord` replaces it with the release's own values."""


def usual_heartbeat(profile: Profile) -> HeartbeatSettings:
    """Return the default settings of a new cluster on this release."""
    rules = profile.failures
    return HeartbeatSettings(
        same_subnet_threshold=rules.same_subnet_threshold, cross_subnet_threshold=rules.cross_subnet_threshold
    )


class HeartbeatRanges(msgspec.Struct, frozen=True):
    """The minimum and maximum values that a platform accepts for the heartbeat settings."""

    delay_ms: tuple[int, int] = (250, 2000)
    cross_delay_ms: tuple[int, int] = (250, 4000)
    threshold: tuple[int, int] = (3, 10)


def ranges_of(profile: Profile) -> HeartbeatRanges:
    """Return the valid ranges of a platform. Thresholds go up to 120 from 2012 R2 on (technet dn265972)."""
    if profile.features.drain:
        return HeartbeatRanges(threshold=(3, 120))
    return HeartbeatRanges()


def waiting_heartbeats(miss_share: float, threshold: int, luck: float) -> float:
    """Return how many heartbeats pass before this many in a row are lost, if each is equally likely to be lost.

    Runs that break off before count as failed tries: their number is geometric with p = q^k, and one lasts on average
    (1 - q^k) / (1 - q) - k q^k over the tries that fail, plus the heartbeat that came (Feller, "An Introduction to
    Probability Theory", XIII.7). `luck` in [0, 1) chooses the quantile. Infinite where nothing is lost.
    """
    if miss_share <= 0.0:
        return inf
    run = power(miss_share, threshold)
    if run >= 1.0:
        return float(threshold)
    if run <= 0.0:
        return inf
    tries = _geometric(run, luck)
    partial = sum(power(miss_share, length) * (1.0 - miss_share) * (length + 1) for length in range(threshold))
    return threshold + tries * partial / (1.0 - run)


def _geometric(share: float, luck: float) -> float:
    """Return a random number of failures before the first success."""
    return float(floor(log1p(-luck) / log1p(-share)))
