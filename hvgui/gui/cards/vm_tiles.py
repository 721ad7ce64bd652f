"""The tiles of each node's VMs. Those that haven't changed are reused, because there may be 8,000."""

import msgspec
import numpy as np
from numpy.typing import NDArray

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Ink, Tone
from hvgui.cluster.rules.knowledge.assumed_figures import candidates_for
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.gui.cards.picture import VmTile
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.folders import SearchFilter
from hvgui.gui.model.labels.figures import is_sample_assumed
from hvgui.gui.model.looks.any_object import vm_looks_on
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.looks.memory_shortage import as_starving

_Entry = tuple[VirtualMachine, VmTile, bool]
"""A VM with its tile, and whether the tile is drawn in the node's memory."""


class TileMaker:
    """Makes tiles for one picture. What all of them depend on is found once."""

    def __init__(self, view: ClusterView, search: SearchFilter, volume: VolumeId | None) -> None:
        """VMs that don't match the search, or aren't stored on the volume, are dimmed."""
        self._view = view
        self.dimming = (search, volume)
        self._dims_any = bool(search) or volume is not None
        # There may be 8,000 tiles, and hardly any has to be asked.
        self._may_be_assumed = candidates_for(view.cluster, Input.VM_MEMORY)

    def tile(
        self, vm: VirtualMachine, state: str = "", tone: Tone | None = None, *, is_outline: bool = False
    ) -> VmTile:
        """Return a VM's tile."""
        name = self._view.namesakes.get(vm.id, vm.name)
        is_dimmed = self._dims_any and self._is_dimmed(vm)
        is_assumed = vm.id in self._may_be_assumed and is_sample_assumed(self._view.cluster, vm, Input.VM_MEMORY)
        return VmTile(vm.id, name, vm.memory_bytes, state, tone, is_outline, is_dimmed, is_assumed)

    def _is_dimmed(self, vm: VirtualMachine) -> bool:
        search, volume = self.dimming
        if volume is not None and all(disk.volume != volume for disk in vm.disks):
            return True
        return bool(search) and not search.fits_vm(self._view, vm.id)


class NodeTiles(msgspec.Struct):
    """The tiles of a node's own VMs, with what they were made from."""

    made_from: object
    revision: int | None
    records: list[VirtualMachine]
    tiles: tuple[VmTile, ...]
    resting: tuple[VmTile, ...]
    ids: NDArray[np.intp]
    by_vm: dict[VmId, _Entry]


class TileCache:
    """Keeps the tiles of nodes until their VMs change."""

    def __init__(self, cluster_view: ClusterView) -> None:
        self._view = cluster_view
        self._by_node: dict[NodeId, NodeTiles] = {}
        self._hardware_changes = 0
        self._starving = cluster_view.starving

    def __contains__(self, node: NodeId) -> bool:
        return node in self._by_node

    def follow(self, refresh: Refresh) -> None:
        """Discard what a change may have made out of date."""
        self._hardware_changes += refresh.things
        vms = self._view.cluster.vms
        changed_shortages = self._starving ^ self._view.starving
        self._starving = self._view.starving
        for vm_id in refresh.vms:
            vm = vms.get(vm_id)
            # A conflict with a copy and a shortage of memory begin and end without a change of the VM's own record.
            if vm is None or vm.owner not in self._by_node:
                continue
            if vm.guest.identity or vm_id in changed_shortages:
                self._by_node[vm.owner].by_vm.pop(vm_id, None)

    def of(self, node: Node, maker: TileMaker, outages: NetworkOutages) -> NodeTiles:
        """Return the tiles of a node."""
        revision = self._view.vm_revisions.get(node.id)
        made_from = self._made_from(node, maker, lacks_network=node.id in outages.nodes)
        cached = self._by_node.get(node.id)
        known = {}
        if cached is not None and cached.made_from == made_from:
            if cached.revision == revision and len(cached.by_vm) == len(cached.records):
                return cached
            known = cached.by_vm
        cluster = self._view.cluster
        records = list(cluster.vms_owned_by(node.id))
        look_of_vm = vm_looks_on(cluster, node.id)
        by_vm = {}
        for vm in records:
            entry = known.get(vm.id)
            if entry is None or entry[0] is not vm:
                look = look_of_vm(vm)
                if vm.id in self._view.starving:
                    look = as_starving(look)
                entry = self._entry(vm, look, node, maker)
            by_vm[vm.id] = entry
        tiles = tuple(tile for _, tile, has_area in by_vm.values() if has_area)
        resting = tuple(tile for _, tile, has_area in by_vm.values() if not has_area)
        ids = np.array([tile.vm for tile in tiles], dtype=np.intp)
        self._by_node[node.id] = NodeTiles(made_from, revision, records, tiles, resting, ids, by_vm)
        return self._by_node[node.id]

    def _made_from(self, node: Node, maker: TileMaker, *, lacks_network: bool) -> object:
        """Return all that the tiles of a node depend on, except for their VMs."""
        is_isolated = node.isolated_since_ns is not None
        return (
            node.name,
            node.place,
            node.state,
            is_isolated,
            node.unanswered_since_ns is None,
            maker.dimming,
            self._view.namesakes,
            lacks_network,
            self._hardware_changes if is_isolated or lacks_network else 0,
        )

    def _entry(self, vm: VirtualMachine, look: Look, node: Node, maker: TileMaker) -> _Entry:
        tile = maker.tile(vm, *tile_mark(vm, look))
        if vm.state is VmState.RUNNING:
            return vm, tile, True
        # A failed node shows what it had. A VM that waits on a working node has no memory there.
        was_here = vm.state is VmState.CRITICAL and not node.is_up
        is_on_its_way = vm.task is not None and needs_memory(self._view.cluster, vm)
        return vm, tile, vm.state.holds_memory or was_here or is_on_its_way


def tile_mark(vm: VirtualMachine, look: Look) -> tuple[str, Tone | None]:
    """Return the state and the tone of a VM's tile. One that runs, even while it migrates, keeps its shade."""
    if look.state_rating is Rating.GOOD and not look.remark:
        return "", None
    rating = look.rating
    if rating is None or rating is Rating.IN_PROGRESS:
        return ("", None) if vm.state is VmState.RUNNING else (look.brief, Ink.MUTED)
    return look.brief, rating


def needs_memory(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM is only temporarily without memory, because it has failed or is in a quick migration."""
    task = cluster.task_of(vm)
    return vm.state is VmState.CRITICAL or (task is not None and task.kind is TaskKind.QUICK_MIGRATION)
