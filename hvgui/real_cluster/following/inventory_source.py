"""Adds an inventory file to a recording, as if its cluster had been followed at the moment of its collection."""

import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.past_readings import Reading
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import gap_of
from hvgui.cluster.rules.quorum import has_lost_witness
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import read_inventory_json
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.recording.errors import RecordingError
from hvgui.exchange.recording.file_choice import other_cluster_in
from hvgui.exchange.recording.live_readings import (
    FullReading,
    LightReading,
    LogReading,
    MeasuredLoads,
    NoAnswerCause,
    NodeReading,
    VmReading,
    VolumeReading,
)
from hvgui.exchange.recording.locks import has_writer
from hvgui.exchange.recording.recording import Recording
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.exchange.recording.source import ReadingOrigin, SourceMessage
from hvgui.lab.daily.morning import has_read_a_node
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.following.session import FollowedSession


def record_inventory(inventory: Path, recording: Path) -> Path:
    """Add an inventory to a recording unless it's there, and return the file to report on.

    That is the inventory itself if no node has answered for it. The caller holds the recording's `report_lock`.
    Raises LabError or InventoryError.
    """
    # A recording has UTF-8, whatever PowerShell has written.
    content = msgspec.json.encode(read_inventory_json(inventory, Findings()))
    cluster = Cluster(read_inventory(inventory, content=content).record)
    if not has_read_a_node(cluster):
        return inventory
    source = _InventorySource(inventory, cluster, content)
    if _is_in_future(source.now_ms()):
        raise LabError(
            f"Can't record {inventory.name} because it's dated {cluster.collected[:10]}, which is over a day ahead. "
            "Check the clocks of this computer and of the one that collects, and collect again."
        )
    if not _lacks(recording, source):
        return recording
    if has_writer(recording):
        raise LabError(
            f"Can't add {inventory.name} to {recording.name} because another program is recording to it. "
            "Enter another recording."
        )
    with closing(FollowedSession(source, recording, listener=lambda _: None, is_of_report=True)) as session:
        while session.work():
            pass
        session.connected.result(0)
        if why := session.following.why_not_recording:
            raise LabError(why)
    return recording


def _is_in_future(time_ms: int) -> bool:
    """A recording can't go back, so such an inventory would block all that follow it."""
    return time_ms > time.time_ns() // 1_000_000 + DAY_MS


def _lacks(path: Path, source: _InventorySource) -> bool:
    """Return whether the inventory is still to be added. Raises LabError if that would turn the time back."""
    try:
        with Recording.open(path) as recording:
            if other_cluster_in(recording, source.origin, None):
                return True  # The writer refuses it, and says why.
            clocks = recording.clock_history()
            if source.now_ms() > clocks.computer_ms(recording.end_ms):
                return True
            if source.now_ms() in map(clocks.computer_ms, recording.full_reading_times(0)):
                return False
            end = clocks.moment(recording.last_ms)
    except RecordingError:
        return True  # The writer creates or repairs it.
    remedy = "Collect a new inventory, or leave out --record."
    if _is_in_future(round(1000 * end.timestamp())):
        remedy = "That is in the future, so check this computer's clock, or enter another recording."
    raise LabError(
        f"Can't add {source.path.name} to {path.name} because it was collected before the recording's end, "
        f"{end:%Y-%m-%d %H:%M}. {remedy}"
    )


class _InventorySource:
    """A ReadingSource whose clock stands still at the moment of one inventory."""

    def __init__(self, path: Path, cluster: Cluster, content: bytes) -> None:
        reading = cluster.readings.own
        if reading is None or reading.date is None:
            raise LabError(
                f"Can't record {path.name} because it doesn't say when it was collected. Leave out --record."
            )
        offset = reading.date.utcoffset()
        self.path = path
        self.origin = ReadingOrigin(cluster.name, False, round(offset.total_seconds() / 60) if offset else 0)
        self._time_ms = round(1000 * reading.date.timestamp())
        self._messages = (
            FullReading(self._time_ms, content),
            LogReading(self._time_ms, cluster.readings.logs()),
            _poll_of(cluster, reading, self._time_ms),
        )

    def now_ms(self) -> int:
        return self._time_ms

    def start(self, deliver: Callable[[SourceMessage], None]) -> None:
        for message in self._messages:
            deliver(message)

    def read_fully(self, *, is_urgent: bool = False) -> None:
        """Do nothing, because the file has all there is."""

    def close(self) -> None:
        """Do nothing, because nothing runs."""


def _poll_of(cluster: Cluster, reading: Reading, time_ms: int) -> LightReading:
    """Return what a poll would have shown. The VMs of a node that hasn't listed its own mustn't pass for deleted."""
    unread = reading.details().facts.unread

    def is_silent(node: Node) -> bool:
        has_no_list = "VM" in unread or gap_of(cluster, Topic.VMS, node) is not None
        return has_no_list or f"node {node.name.casefold()}" in unread

    silent = {node.id for node in cluster.member_nodes if is_silent(node)}
    nodes = tuple(_node_reading(cluster, node, is_silent=node.id in silent) for node in cluster.member_nodes)
    vms = tuple(_vm_reading(cluster, vm) for vm in cluster.vms.values())
    loads = MeasuredLoads.unknown(len(nodes), len(vms))
    loads.vm_assigned_bytes[:] = [vm.assigned_bytes for vm in cluster.vms.values()]
    return LightReading(
        time_ms, nodes, vms, loads, volumes=_volume_readings(cluster), witness_is_online=_witness_state(cluster)
    )


def _node_reading(cluster: Cluster, node: Node, *, is_silent: bool) -> NodeReading:
    state = node.state if gap_of(cluster, Topic.NODE_STATES, node) is None else None
    silence = NoAnswerCause.NO_ANSWER if is_silent else None
    return NodeReading(node.name, state, node.drain, node.quarantined_until_ns is not None, node.has_vote, silence)


def _vm_reading(cluster: Cluster, vm: VirtualMachine) -> VmReading:
    node = cluster.nodes[vm.owner].name
    reading = VmReading(vm.guid.lower(), vm.name, node, vm.state, is_left_failed=vm.is_failed, heartbeat=vm.heartbeat)
    return msgspec.structs.replace(reading, is_unlisted=vm.is_unlisted)


def _volume_readings(cluster: Cluster) -> tuple[VolumeReading, ...]:
    if cluster.is_standalone:
        return tuple(VolumeReading(drive.name, free_bytes=drive.free_bytes) for drive in cluster.node_drives.values())
    readings = []
    for volume in cluster.volumes.values():
        if not volume.share:
            state = volume.state if gap_of(cluster, Topic.VOLUME_STATES, volume) is None else None
            size = place_size(cluster, StoragePlace(volume.id))
            free_bytes = None if size is None else size.size_bytes - size.used_bytes
            readings.append(VolumeReading(volume.name, state, cluster.nodes[volume.coordinator].name, free_bytes))
    return tuple(readings)


def _witness_state(cluster: Cluster) -> bool | None:
    model = cluster.quorum.model
    if model is None or not model.has_witness or gap_of(cluster, Topic.WITNESS_STATE) is not None:
        return None
    return not has_lost_witness(cluster)
