"""The view model of the cluster: the latest state of every object, and what has changed.

Tree, tables, headers and panes read from here and update on `refreshed`, at most five times a second. A burst of a
thousand changes costs each view only one repaint.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, TypeVar

from msgspec.structs import replace
from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.heartbeat import HeartbeatSettings
from hvgui.cluster.ids import NodeId, TaskId, VmId
from hvgui.cluster.load_watch import Tips
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.membership import Standing, shown_standing
from hvgui.cluster.metrics import MetricsSample, MigrationProgress
from hvgui.cluster.networks import Link, Network
from hvgui.cluster.nodes import Node
from hvgui.cluster.quorum import QuorumSettings
from hvgui.cluster.records import Changes
from hvgui.cluster.storage import Lun, San, StoragePath, Volume
from hvgui.cluster.tasks import Task
from hvgui.gui.look.translate import use_terms_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.folders import Folders
from hvgui.gui.model.gathered_vms import GatheredVms
from hvgui.gui.model.incidents import Incidents
from hvgui.gui.model.objects import Ref
from hvgui.gui.model.slices import SleepingTimer
from hvgui.gui.model.wording import vm_status
from hvgui.lab.messages.frames import Frame, Opening

_T = TypeVar("_T")
REFRESH_MS = 200
_TURNS_A_FIGURE = 3
_ON_HEARING = (Node, Link, Network, QuorumSettings, HeartbeatSettings)
"""Records that determine which nodes can communicate."""
_ON_VOTES = (*_ON_HEARING, Lun, San, StoragePath)
"""Records that determine which nodes have quorum."""


@dataclass
class Refresh:
    """What has changed since the previous refresh."""

    vms: set[VmId] = field(default_factory=set)
    """VMs whose record, task or progress has changed."""
    removed_vms: set[VmId] = field(default_factory=set)
    nodes: set[NodeId] = field(default_factory=set)
    """Nodes whose record or set of VMs has changed."""
    tasks: set[TaskId] = field(default_factory=set)
    ended_tasks: list[Task] = field(default_factory=list)
    things: bool = False
    """Whether storage, volumes, networks, links or the set of servers has changed."""
    metrics: bool = False
    """Whether there are new measurements for nodes and VMs."""
    replaced: bool = False
    """Whether another moment or branch is shown. In that case everything is listed as changed."""

    def __bool__(self) -> bool:
        return bool(
            self.vms or self.removed_vms or self.nodes or self.tasks or self.ended_tasks or self.things or self.metrics
        )


class ClusterView(QObject):
    """Belongs to a bridge.

    Holds the cluster, the latest measurements, the progress of migrations, and each VM's start time.
    """

    refreshed = Signal(object)
    """Emits a `Refresh`."""

    def __init__(self, bridge: Bridge, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.bridge = bridge
        self.cluster = bridge.cluster
        use_terms_of(self.cluster.profile)
        self.folders = Folders(bridge.session, self)
        """The folders and saved searches of the lab."""
        self.folders.changed.connect(self._take_arrangement)
        self.incidents = Incidents(bridge, self)
        self._gathered = GatheredVms(self)
        self._haystacks: dict[VmId, tuple[VirtualMachine, str]] = {}
        self._begin()
        self._new = Refresh()
        self._turns = 0
        self._timer = SleepingTimer("cluster view refresh", REFRESH_MS, self, self.flush)
        bridge.world_replaced.connect(self._take_world)
        bridge.cluster_changed.connect(self._take_changes)
        bridge.tasks_ended.connect(self._take_ended)
        bridge.frame_arrived.connect(self._take_frame)

    def _begin(self) -> None:
        vms = self.cluster.vms.values()
        self.progress: dict[TaskId, MigrationProgress] = {}
        self.running_since_ns: dict[VmId, int] = {}
        """Start times of VMs that started while the lab was open."""
        self._owners = {vm.id: vm.owner for vm in vms}
        self._running = {vm.id for vm in vms if vm.state.holds_memory}
        self._seen = dict(self.cluster.vms)
        self._volumes = dict(self.cluster.volumes)
        self._tips = self.cluster.tips
        self._state_of = {vm.id: vm.state for vm in vms}
        self._nodes = {node.id: (node.place, node.is_member) for node in self.cluster.nodes.values()}
        self._isolated = {one.id for one in self.cluster.nodes.values() if one.isolated_since_ns is not None}
        self._standing: Standing | None = None
        self._known: dict[Callable[[Cluster], Any], Any] = {}
        self.states = Counter(self._state_of.values())
        """Number of VMs in each state."""

    @property
    def sample(self) -> MetricsSample | None:
        """The latest measurements."""
        return self.bridge.latest

    @property
    def standing(self) -> Standing:
        """The nodes that form the cluster, and their votes. Computed once for all callers."""
        if self._standing is None:
            self._standing = shown_standing(self.cluster)
        return self._standing

    def of_hardware(self, ask: Callable[[Cluster], _T]) -> _T:
        """Return the cached result of a function of nodes, links and storage.

        It is recomputed only after these change, because views ask on every repaint.
        """
        if ask not in self._known:
            self._known[ask] = ask(self.cluster)
        answer: _T = self._known[ask]
        return answer

    @property
    def time_ns(self) -> int:
        """The simulated time in ns."""
        return self.bridge.time_ns

    def start(self) -> None:
        """Start refreshing."""
        self._timer.start()

    def stop(self) -> None:
        """Stop refreshing."""
        self._timer.stop()

    def flush(self) -> None:
        """Emit what has changed, if anything."""
        if not self._new:
            return
        refresh, self._new = self._new, Refresh()
        # Repainting thousands of rows with new measurements is expensive, so it waits for every third refresh.
        self._turns += 1
        if refresh.metrics and self._turns % _TURNS_A_FIGURE:
            refresh.metrics, self._new.metrics = False, True
            self._timer.wake()
            if not refresh:
                return
        refresh.vms.intersection_update(self.cluster.vms)
        refresh.nodes.intersection_update(self.cluster.nodes)
        self._gathered.follow(refresh)
        self.refreshed.emit(refresh)

    def _take_world(self, _opening: Opening) -> None:
        """Emit immediately that another moment is shown, because the objects in the views may no longer exist."""
        before = self.cluster
        self.cluster = self.bridge.cluster
        self._haystacks.clear()
        self._begin()
        self._new = Refresh(
            vms=set(self.cluster.vms),
            removed_vms=set(before.vms) - set(self.cluster.vms),
            nodes=set(self.cluster.nodes),
            tasks=set(self.cluster.tasks),
            things=True,
            metrics=True,
            replaced=True,
        )
        self._turns = -1
        self.flush()

    def _take_changes(self, changes: Changes) -> None:
        for record in changes.records:
            if isinstance(record, VirtualMachine):
                self._take_vm(record)
            elif isinstance(record, Node):
                self._take_node(record)
            elif isinstance(record, Task):
                self._new.tasks.add(record.id)
                self._new.vms.add(record.vm)
            elif isinstance(record, Volume):
                self._take_volume(record)
            elif isinstance(record, Tips):
                self._take_tips(record)
            else:
                self._new.things = True
        if any(isinstance(record, _ON_VOTES) for record in changes.records):
            self._standing = None
            self._known.clear()
        if changes.removed_volumes or changes.removed_disks or changes.shared_volumes_enabled:
            self._new.things = True
            self._known.clear()
        for vm in changes.removed_vms:
            self._new.removed_vms.add(vm)
            self._new.vms.discard(vm)
            self._tell_twins(self._seen.pop(vm, None), None)
            self._haystacks.pop(vm, None)
            if vm in self._state_of:
                self.states[self._state_of.pop(vm)] -= 1
            self._running.discard(vm)
            self.running_since_ns.pop(vm, None)
            self._new.nodes.update({self._owners.pop(vm)} if vm in self._owners else ())
        if changes.removed_nodes:
            self._forget_nodes(changes.removed_nodes)

    def _take_node(self, node: Node) -> None:
        """Record a change.

        Adding, evicting or moving a node to another site changes the tree and its filter results.
        """
        self._new.nodes.add(node.id)
        place = (node.place, node.is_member)
        if self._nodes.get(node.id) != place:
            self._nodes[node.id], self._new.things = place, True
            self._haystacks.clear()
        if (node.isolated_since_ns is not None) != (node.id in self._isolated):
            # The state of its VMs depends on it.
            self._isolated ^= {node.id}
            self._haystacks.clear()
            self._new.vms.update(self.cluster.vms_on(node.id))

    def _forget_nodes(self, nodes: tuple[NodeId, ...]) -> None:
        """Forget removed nodes immediately: their pictures may be painted before the next refresh."""
        self._new.things, self._standing = True, None
        self._known.clear()
        for node in nodes:
            self._nodes.pop(node, None)
        self.flush()

    def _take_tips(self, tips: Tips) -> None:
        """Mark nodes that have a recommendation."""
        before, self._tips = self._tips, tips
        self._new.nodes.update({tip.node for tip in before.all} ^ {tip.node for tip in tips.all})
        self._new.things = True

    def _take_volume(self, volume: Volume) -> None:
        """Treat growing use of a volume as a measurement, and everything else as a change."""
        before = self._volumes.get(volume.id)
        self._volumes[volume.id] = volume
        if before is not None and replace(before, used_bytes=volume.used_bytes) == volume:
            self._new.metrics = True
        else:
            self._new.things = True
            self._known.clear()

    def _is_only_figures(self, vm: VirtualMachine) -> bool:
        """Return whether only the memory or disk usage of a VM has changed."""
        before = self._seen.get(vm.id)
        self._seen[vm.id] = vm
        if before is None or before.state is not vm.state or len(before.disks) != len(vm.disks):
            return False
        sizes = zip(before.disks, vm.disks, strict=True)
        if before.disks != vm.disks and any(replace(old, file_bytes=new.file_bytes) != new for old, new in sizes):
            return False
        return before != vm and replace(before, disks=vm.disks, assigned_bytes=vm.assigned_bytes) == vm

    def haystack(self, vm: VmId) -> str:
        """Return the text that the filter searches for a VM: name, owner, state, site and tags in lowercase."""
        record = self.cluster.vms[vm]
        kept = self._haystacks.get(vm)
        if kept is not None and kept[0] is record:
            return kept[1]
        owner = self.cluster.nodes[record.owner]
        state = vm_status(self.cluster, record)
        words = "\n".join((record.name, owner.name, state, owner.place, *record.tags)).casefold()
        self._haystacks[vm] = (record, words)
        return words

    def _take_vm(self, vm: VirtualMachine) -> None:
        before = self._seen.get(vm.id)
        if self._is_only_figures(vm):
            self._new.metrics = True
            return
        self._new.vms.add(vm.id)
        self._tell_twins(before, vm)
        state = self._state_of.get(vm.id)
        if state is not vm.state:
            if state is not None:
                self.states[state] -= 1
            self.states[vm.state] += 1
            self._state_of[vm.id] = vm.state
        left = self._owners.get(vm.id)
        if left != vm.owner:
            self._owners[vm.id] = vm.owner
            self._new.nodes.update({vm.owner} if left is None else {vm.owner, left})
        if not vm.state.holds_memory:
            self._running.discard(vm.id)
            self.running_since_ns.pop(vm.id, None)
        elif vm.id not in self._running:
            self._running.add(vm.id)
            self.running_since_ns[vm.id] = self.bridge.time_ns

    def _tell_twins(self, before: VirtualMachine | None, after: VirtualMachine | None) -> None:
        """Update conflicts: the state of one copy of an installation affects the others."""
        for vm in (before, after):
            if vm is not None and vm.guest.identity:
                self._new.vms.update(self.cluster.same_installation(vm.guest.identity))

    def _take_arrangement(self) -> None:
        """Emit new folders immediately, because the user has just changed them."""
        self._gathered.forget()
        self._new.things = True
        self.flush()

    def vms_in(self, ref: Ref) -> frozenset[VmId]:
        """Return the VMs in a folder and the folders in it, or those that a saved search finds now."""
        return self._gathered.of(ref)

    def _take_ended(self, tasks: tuple[Task, ...]) -> None:
        self._new.ended_tasks.extend(tasks)
        for task in tasks:
            self.progress.pop(task.id, None)
            self._new.vms.add(task.vm)

    def _take_frame(self, frame: Frame) -> None:
        # A frame is emitted after the changes and the finished tasks that it contains.
        self._timer.wake()
        for progress in frame.migrations:
            task = self.cluster.tasks.get(progress.task)
            if task is not None:
                self.progress[progress.task] = progress
                self._new.tasks.add(task.id)
                self._new.vms.add(task.vm)
        if frame.samples:
            self._new.metrics = True
