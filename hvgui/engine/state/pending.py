"""The consequences of the present instant that haven't been worked out yet.

A handler only says what has happened. After it, `run` works out the consequences in a fixed order, once for everything
that has happened: a SAN that fails under 8,000 VMs causes one examination, not 8,000.
"""

from copy import copy

import msgspec

from hvgui.cluster.values.ids import LunId, NodeId, VmId


class PendingWork(msgspec.Struct, kw_only=True, eq=False):
    """What has to be examined before time goes on. The dictionaries are sets that keep their order."""

    check_membership: bool = False
    """Whether the nodes have to find out who reaches whom, and who has quorum."""
    changed_luns: dict[LunId, None] = {}
    """The VMs that use these LUNs may have lost their disks, or got them back."""
    changed_vms: dict[VmId, None] = {}
    """Further VMs whose disks are checked in the same way."""
    freed_nodes: dict[NodeId, None] = {}
    """Migrations, starts and drains that wait for these nodes may go on."""
    retry_placement: dict[VmId, None] = {}
    """The failed VMs for which the cluster looks for a node."""
    retry_all_placements: bool = False
    """Whether the cluster looks for a node for every failed VM."""
    share_storage: bool = False
    """Whether the bandwidth of storage has to be shared anew. That comes last, and has no further consequences."""
    is_half_done: bool = False
    """Whether `run` has begun to process this and hasn't finished, for example because its caller stopped it."""

    def connectivity_changed(self) -> None:
        """Note that a node, link, vote or drive has come or gone."""
        self.check_membership = True

    def storage_changed(self, *luns: LunId) -> None:
        """Note that the access to these LUNs, or their free space, has changed."""
        for lun in luns:
            self.changed_luns[lun] = None

    def vm_changed(self, *vms: VmId) -> None:
        """Note that these VMs have other disks, another node or another state."""
        for vm in vms:
            self.changed_vms[vm] = None

    def capacity_freed(self, *nodes: NodeId) -> None:
        """Note that these nodes have more free memory, or a free slot for a migration or a start."""
        for node in nodes:
            self.freed_nodes[node] = None

    def host_needed(self, *vms: VmId) -> None:
        """Note that these VMs have failed, or that something that kept them from restarting has changed."""
        for vm in vms:
            self.retry_placement[vm] = None

    def placement_changed(self) -> None:
        """Note a change in what decides where VMs may run, such as a node's state or a rule."""
        self.retry_all_placements = True

    def transfer_began(self) -> None:
        """Note that a saved state is being written or read."""
        self.share_storage = True

    @property
    def has_consequences(self) -> bool:
        """Return whether anything has to be examined."""
        placements = self.retry_placement or self.retry_all_placements
        return bool(self.check_membership or self.freed_nodes or self.changed_luns or self.changed_vms or placements)

    @property
    def concerns_all_nodes(self) -> bool:
        """Return whether whatever waits for a node has to try all of them, instead of only `freed_nodes`."""
        return bool(self.check_membership or self.changed_luns or self.retry_all_placements)

    def fork(self) -> PendingWork:
        """Return an independent copy."""
        fork = copy(self)
        fork.changed_luns = self.changed_luns.copy()
        fork.changed_vms = self.changed_vms.copy()
        fork.freed_nodes = self.freed_nodes.copy()
        fork.retry_placement = self.retry_placement.copy()
        return fork
