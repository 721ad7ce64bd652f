"""Quorum in numbers: how many votes a cluster needs to continue when nodes fail.

==============================  ==========================================================================
Model                           Votes
==============================  ==========================================================================
Node Majority                   one per node
Node and Disk Majority          one per node, one for the disk witness
Node and File Share Majority    one per node, one for the file share witness
Node and Cloud Witness Majority one per node, one for the cloud witness (from 2016 on)
No Majority: Disk Only          the disk's alone: the cluster lives as long as one node reaches it
==============================  ==========================================================================

A cluster keeps running with more than half of the votes, floor(V / 2) + 1 (Microsoft's clustering blog, 2010/05/13);
with fewer, the cluster service stops on every node. From 2012 on the votes of nodes that leave while quorum holds are
withdrawn, so that V shrinks with the cluster ("dynamic quorum"), and from 2012 R2 on a witness votes only with an even
number of nodes ("dynamic witness").
"""

from __future__ import annotations

import enum
from collections.abc import Container, Iterable

import msgspec

from hvgui.cluster.ids import LunId, NetworkId, NodeId


class QuorumModel(enum.Enum):
    """See the table of this module; the values are Failover Cluster Manager's words."""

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
    """The configured quorum settings, and the present votes."""

    model: QuorumModel | None = None
    """None: not configured, so the recommended model is used (see `recommended_model`)."""
    witness_lun: LunId | None = None
    """The disk witness; None: the first LUN that is one."""
    witness_share: str = ""
    """The file share witness, `\\\\server\\share`; empty: an unnamed one."""
    share_network: NetworkId | None = None
    """The network over which nodes reach the share; None: any."""
    share_up: bool = True
    """False: the server of the share is down."""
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


class Tally(msgspec.Struct, frozen=True, gc=False):
    """How many votes are present, out of how many."""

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
        of = f"{self.present} of {self.votes} {'vote' if self.votes == 1 else 'votes'}"
        if not self.has_quorum:
            return f"{of}, but {self.needed} {'is' if self.needed == 1 else 'are'} needed for quorum"
        if self.spare == 0:
            return f"{of}, and the cluster stops if one more is lost"
        more = "1 more vote" if self.spare == 1 else f"{self.spare} more votes"
        return f"{of}, and {more} can be lost"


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
    able = [lost for lost in range(nodes) if tally(model, nodes, nodes - lost, witness_up=witness_up).has_quorum]
    return max(able) if able else None


def losses_in_turn(nodes: int, *, has_witness: bool) -> int:
    """Return how many nodes can fail one after the other with dynamic quorum, in any order.

    Without a witness, the next loss is survived in half of the cases: if it hits the node whose vote is withdrawn.
    """
    return max(0, nodes - 1 if has_witness else nodes - 2)


def recommended_model(nodes: int, *, has_disk: bool, dynamic_witness: bool = False) -> QuorumModel:
    """Return the recommended quorum model: with a disk witness if there is a suitable disk, or else a file share. An
    odd number of nodes needs no witness, unless the witness is dynamic."""
    if nodes < 2 or (nodes % 2 and not dynamic_witness):
        return QuorumModel.NODE_MAJORITY
    return QuorumModel.NODE_AND_DISK if has_disk else QuorumModel.NODE_AND_SHARE


def dynamic_votes(
    members: Iterable[NodeId],
    *,
    has_witness: bool,
    others_down: bool = False,
    preferred: Container[NodeId] = (),
) -> tuple[frozenset[NodeId], bool]:
    """Return which nodes get a vote with dynamic quorum, and whether the witness does, so that the number of votes is
    odd.

    With an even number of nodes, a witness votes. Without a witness, one node's vote is withdrawn: that of the node
    with the highest number, as `LowerQuorumPriorityNodeID` would say, choosing a node that isn't `preferred` if there
    is one. The last node of several (`others_down`) needs the witness, because alone it could never know whether the
    others form a cluster too.
    """
    nodes = sorted(members)
    if others_down and len(nodes) == 1:
        return frozenset(nodes), has_witness
    if len(nodes) % 2:
        return frozenset(nodes), False
    if has_witness:
        return frozenset(nodes), True
    withdrawn = max(nodes, key=lambda node: (node not in preferred, node))
    return frozenset(nodes) - {withdrawn}, False
