"""Finds the changes of states and owners from one light reading to the next.

Most readings have none, so a year of changes is small. They are kept after the readings are dropped, and are enough to
reconstruct every incident.
"""

import msgspec

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import MIB
from hvgui.exchange.recording.live_readings import LightReading, NodeReading, VmReading, VolumeReading
from hvgui.exchange.recording.samples import DAY_MS

MIN_GAP_MS = 45_000
"""A shorter time without readings is no gap."""
LONGEST_PAUSE_MS = 300_000
"""Between `MIN_GAP_MS` and this, the time without readings is a gap if it's three times as long as the one before."""
_SAME_START_MS = 30_000
"""The start of a VM is worked out from its uptime, and so varies a little."""
_FULL_BELOW_BYTES = 200 * MIB


class VmSighting(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A VM in a completed reading."""

    vm: str
    vm_name: str
    node: str
    state: VmState | None
    is_last_known: bool = False
    is_left_failed: bool = False
    started_ms: int | None = None


class VolumeSighting(msgspec.Struct, frozen=True, array_like=True, gc=False):
    """A volume in a completed reading."""

    volume: str
    is_offline: bool
    is_full: bool


class StateChanges(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A reading with only those VMs that have changed."""

    time_ms: int
    before_ms: int
    """The moment of the reading before. For the first one, it's its own."""
    previous_ms: int | None
    """The moment of the changes that these build on. None: they have all VMs."""
    cluster_answers: bool
    witness_is_online: bool | None
    nodes: tuple[NodeReading, ...]
    volumes: tuple[VolumeSighting, ...]
    vms: tuple[VmSighting, ...] = ()
    gone_vms: tuple[str, ...] = ()
    migrated_vms: tuple[str, ...] = ()
    """The IDs of those in `vms` that a live migration has brought to their node."""
    follows_gap: bool = False


def has_new_uptime(before: VmSighting | VmReading, after: VmSighting | VmReading) -> bool:
    """Return whether a VM's uptime has begun anew between two readings."""
    if before.started_ms is None or after.started_ms is None:
        return False
    return after.started_ms - before.started_ms > _SAME_START_MS


def has_left_in_time(before: VmSighting | VmReading, after: VmSighting | VmReading, source: NodeReading | None) -> bool:
    """Return whether a VM was live migrated before its node went down. `source` is that node in the earlier reading.

    A node takes the jobs of its last migrations with it, so no reading may have shown them.
    """
    if before.node == after.node or not before.state is after.state is VmState.RUNNING:
        return False
    if source is not None and source.state is NodeState.PAUSED and source.silence is None:
        return True
    return None not in (before.started_ms, after.started_ms) and not has_new_uptime(before, after)


def _is_gap(pause_ms: int, pause_before_ms: int) -> bool:
    """Return whether the time between two readings is one in which the cluster wasn't followed."""
    return pause_ms > min(max(MIN_GAP_MS, 3 * pause_before_ms), LONGEST_PAUSE_MS)


class StateComparer:
    """Compares completed readings in time order. Its first result, and the first of each day, list all VMs."""

    def __init__(self, last_ms: int | None = None) -> None:
        """`last_ms`: the last reading of an earlier run."""
        self._last_ms = last_ms
        self._pause_ms = 0
        self._previous: StateChanges | None = None
        self._read_vms: tuple[VmReading, ...] = ()
        self._sightings: dict[str, VmSighting] = {}

    def changes(self, reading: LightReading) -> StateChanges | None:
        """Return what is new in a reading, or None."""
        before_ms = self._last_ms or reading.time_ms
        pause_ms = reading.time_ms - before_ms
        follows_gap = _is_gap(pause_ms, self._pause_ms)
        self._last_ms = reading.time_ms
        self._pause_ms = pause_ms
        return self.changes_since(before_ms, reading, follows_gap=follows_gap)

    def changes_since(self, before_ms: int, reading: LightReading, *, follows_gap: bool) -> StateChanges | None:
        """Like `changes`, for a caller that skips readings. `before_ms` is the time of the reading before."""
        previous = self._previous
        previous_ms = None
        if previous is not None and previous.time_ms // DAY_MS == reading.time_ms // DAY_MS:
            previous_ms = previous.time_ms
        else:
            self._read_vms = ()
            self._sightings = {}
        vms, gone_vms = self._changed_vms(reading)
        changes = StateChanges(
            reading.time_ms,
            before_ms,
            previous_ms,
            reading.cluster_answers,
            reading.witness_is_online,
            reading.nodes,
            tuple(map(_volume_sighting, reading.volumes)),
            vms,
            gone_vms,
            _migrated(vms, reading),
            follows_gap,
        )
        has_news = bool(vms or gone_vms) or follows_gap or previous_ms is None
        if not has_news and previous is not None and _without_vms(changes) == _without_vms(previous):
            return None
        self._previous = changes
        return changes

    def _changed_vms(self, reading: LightReading) -> tuple[tuple[VmSighting, ...], tuple[str, ...]]:
        if reading.vms == self._read_vms:
            return (), ()
        before = self._sightings
        self._read_vms = reading.vms
        self._sightings = {vm.id: _vm_sighting(vm) for vm in reading.vms}
        changed = tuple(vm for vm in self._sightings.values() if vm != before.get(vm.vm))
        return changed, tuple(sorted(before.keys() - self._sightings.keys()))


def _vm_sighting(vm: VmReading) -> VmSighting:
    return VmSighting(vm.id, vm.name, vm.node, vm.state, vm.is_last_known, vm.is_left_failed, vm.started_ms)


def _volume_sighting(volume: VolumeReading) -> VolumeSighting:
    is_full = volume.free_bytes is not None and volume.free_bytes < _FULL_BELOW_BYTES
    return VolumeSighting(volume.name, volume.state is VolumeState.OFFLINE, is_full)


def _migrated(vms: tuple[VmSighting, ...], reading: LightReading) -> tuple[str, ...]:
    arrivals = set()
    for job in reading.jobs:
        if job.kind is TaskKind.LIVE_MIGRATION and job.state in (TaskState.RUNNING, TaskState.SUCCEEDED):
            arrivals.add((job.vm, job.target))
    return tuple(vm.vm for vm in vms if (vm.vm, vm.node) in arrivals)


def _without_vms(changes: StateChanges) -> tuple[object, ...]:
    return changes.cluster_answers, changes.witness_is_online, changes.nodes, changes.volumes
