"""Finds the changes of states and owners between two completed readings. A missing answer is never a change."""

from collections.abc import Iterator
from collections.abc import Set as AbstractSet

from msgspec.structs import replace

from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.events import Change, SeenChange
from hvgui.exchange.recording.live_readings import LightReading, NodeReading, VmReading
from hvgui.exchange.recording.state_changes import LONGEST_PAUSE_MS, has_left_in_time
from hvgui.real_cluster.following.last_known_values import is_up

_VOLUME_CHANGES = {
    VolumeState.DIRECT: Change.VOLUME_DIRECT,
    VolumeState.REDIRECTED: Change.VOLUME_REDIRECTED,
    VolumeState.MAINTENANCE: Change.VOLUME_OFFLINE,
    VolumeState.OFFLINE: Change.VOLUME_OFFLINE,
}
_VM_CHANGES = {
    VmState.RUNNING: Change.VM_STARTED,
    VmState.OFF: Change.VM_STOPPED,
    VmState.SAVED: Change.VM_SAVED,
    VmState.PAUSED: Change.VM_PAUSED,
    VmState.PAUSED_CRITICAL: Change.VM_PAUSED_CRITICAL,
    VmState.CRITICAL: Change.VM_FAILED,
}


class ChangeWatch:
    """Compares each reading with the one before."""

    def __init__(self) -> None:
        self._failed: set[str] = set()
        """The VMs that have failed. Their next start is reported as a failover."""
        self._last_node_states: dict[str, NodeReading] = {}
        """Each node when it last had a state, so that a reading without one hides no change."""
        self._witness_was_online: bool | None = None
        self._listed_nodes: set[str] = set()
        """The nodes that have ever listed their VMs. A VM that appears on another node may be an old one."""

    def changes(self, before: LightReading, after: LightReading, busy: AbstractSet[str]) -> Iterator[SeenChange]:
        """Yield the changes between two readings. `busy`: the VMs whose jobs explain their moves, starts and stops."""
        time_ms = after.time_ms
        if before.cluster_answers != after.cluster_answers:
            yield SeenChange(time_ms, Change.CONNECTION_BACK if after.cluster_answers else Change.CONNECTION_LOST)
        yield from self._changes_of_nodes(before, after)
        yield from _volume_changes(before, after)
        if before.witness_is_online is not None:
            self._witness_was_online = before.witness_is_online
        if {self._witness_was_online, after.witness_is_online} == {False, True}:
            yield SeenChange(time_ms, Change.WITNESS_ONLINE if after.witness_is_online else Change.WITNESS_FAILED)
        self._listed_nodes.update(node.name for node in before.nodes if node.silence is None)
        if before.vms != after.vms:
            for vm, change in self._vm_changes(before, after, busy):
                yield SeenChange(time_ms, change, vm.id, vm.name, vm.node)

    def _changes_of_nodes(self, before: LightReading, after: LightReading) -> Iterator[SeenChange]:
        self._last_node_states.update((node.name, node) for node in before.nodes if node.state is not None)
        silences = {node.name: node.silence for node in before.nodes}
        for node in after.nodes:
            last = replace(self._last_node_states.get(node.name, node), silence=silences.get(node.name, node.silence))
            if not before.cluster_answers:
                last = replace(last, silence=None)  # The event of the connection stands for those that answer again.
            for change in _node_changes(last, node, is_connected=after.cluster_answers):
                is_drained = change is Change.NODE_DOWN and _is_drained(last, before)
                yield SeenChange(after.time_ms, change, node=node.name, is_drained=is_drained)

    def _vm_changes(
        self, before: LightReading, after: LightReading, busy: AbstractSet[str]
    ) -> Iterator[tuple[VmReading, Change]]:
        known = {vm.id: vm for vm in before.vms}
        nodes_before = {node.name: node for node in before.nodes}
        lost_nodes = {node.name for node in after.nodes if node.state is not None and not is_up(node)}
        if after.time_ms - before.time_ms > LONGEST_PAUSE_MS or not before.cluster_answers:
            # There was time to drain such a node, so its VMs needn't have failed.
            lost_nodes -= {node.name for node in before.nodes if is_up(node)}
        for vm in after.vms:
            last = known.pop(vm.id, None)
            if last is None:
                if vm.node in self._listed_nodes and vm.id not in busy:
                    yield vm, Change.VM_ADDED
                continue
            has_moved = vm.node != last.node and vm.id not in busy
            # The cluster can restart a VM elsewhere before a reading sees it fail.
            has_failed_unseen = has_moved and last.node in lost_nodes and last.state is VmState.RUNNING
            has_failed_unseen = has_failed_unseen and not has_left_in_time(last, vm, nodes_before.get(last.node))
            if has_failed_unseen and vm.state in (VmState.STARTING, VmState.RUNNING):
                self._failed.add(vm.id)
                yield last, Change.VM_FAILED
            elif vm.state is last.state:
                if has_moved and vm.state is not VmState.CRITICAL and vm.id not in self._failed:
                    yield vm, Change.VM_MOVED
                continue
            if last.state is not None and (change := self._state_change(vm, is_busy=vm.id in busy)):
                yield (last if change is Change.VM_FAILED else vm), change
        for vm in known.values():
            self._failed.discard(vm.id)
            yield vm, Change.VM_REMOVED

    def _state_change(self, vm: VmReading, *, is_busy: bool) -> Change | None:
        change = None if vm.state is None else _VM_CHANGES.get(vm.state)
        if change is Change.VM_FAILED:
            # A broken VM cycles through starting and failed, which is one failure.
            is_new = vm.id not in self._failed
            self._failed.add(vm.id)
            return change if is_new else None
        if change is not None and vm.id in self._failed:
            self._failed.remove(vm.id)
            return Change.VM_FAILED_OVER if change is Change.VM_STARTED else change
        if is_busy and change is not Change.VM_PAUSED_CRITICAL:
            return None
        return change


def _volume_changes(before: LightReading, after: LightReading) -> Iterator[SeenChange]:
    known = {volume.name: volume for volume in before.volumes}
    for volume in after.volumes:
        last = known.get(volume.name, volume)
        if volume.state is not None and last.state not in (None, volume.state):
            yield SeenChange(after.time_ms, _VOLUME_CHANGES[volume.state], volume=volume.name)
        if volume.owner and last.owner not in ("", volume.owner):
            yield SeenChange(after.time_ms, Change.VOLUME_MOVED, node=volume.owner, volume=volume.name)


def _is_drained(node: NodeReading, reading: LightReading) -> bool:
    states = (vm.state for vm in reading.vms if vm.node == node.name)
    return node.state is NodeState.PAUSED and not any(state is None or state.holds_memory for state in states)


def _node_changes(before: NodeReading, after: NodeReading, *, is_connected: bool) -> Iterator[Change]:
    stays_up = is_up(before) and is_up(after)
    if is_connected and stays_up and (before.silence is None) != (after.silence is None):
        yield Change.NODE_ANSWERS if after.silence is None else Change.NODE_SILENT
    if before.state is None or after.state is None:
        return
    if after.is_quarantined and not before.is_quarantined:
        yield Change.NODE_QUARANTINED
    if before.is_quarantined and not after.is_quarantined:
        yield Change.QUARANTINE_ENDED
    begins_drain = after.drain is DrainState.IN_PROGRESS and before.drain is not DrainState.IN_PROGRESS
    if begins_drain:
        yield Change.DRAIN_BEGAN
    if after.state is before.state:
        return
    if after.state is NodeState.ISOLATED:
        yield Change.NODE_ISOLATED
    elif not is_up(after):
        if is_up(before) or before.state is NodeState.ISOLATED:
            yield Change.NODE_DOWN
    elif not is_up(before):
        yield Change.NODE_UP
    elif not begins_drain:
        yield Change.NODE_PAUSED if after.state is NodeState.PAUSED else Change.NODE_RESUMED
