"""Gives a simulated guest the demands of `memory_readings`, and compares its memory with what was read.

The guest is alone on a node of Windows Server 2022 with memory to spare. Each demand holds until the next reading,
but a steady reading after a long gap is compared at rest.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import ceil

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vm_settings import GuestMemory, Load, LoadCurve, MemorySettings
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.vms.dynamic_memory import target_bytes
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state import record_updates
from hvgui.engine.state.world import Silent, World
from hvgui.lab.batch.memory_readings import MAX_MB, STEADY, MemoryReading

TOLERANCE = 0.05
SHARE_WITHIN = 0.9
"""The comparison holds if this share of the compared readings is within the tolerance."""
_NOTICED_SECONDS = 2
"""A demand begins this long before its reading, because a node only acts on one that it has seen twice."""
LONG_GAP_SECONDS = 300
"""Longer than the balloon's wait, so a demand may have changed and been met at any time since the last reading."""
_GUEST = VmId(0)
_WHY_NOT_COMPARED = {"static": "static memory", "limits unknown": "limits unknown"}
"""By phase."""


class ComparedReading(msgspec.Struct, frozen=True):
    """A reading beside the model's result."""

    row: str
    phase: str
    demand_mb: float
    assigned_mb: float
    source: str
    model_mb: float | None = None
    within_tolerance: bool | None = None
    not_compared: str | None = None
    """Why the model has no result."""


class PhaseCount(msgspec.Struct, frozen=True):
    """How many readings of a phase were compared, and how many of them are within the tolerance."""

    phase: str
    compared: int
    within: int


class MemorySummary(msgspec.Struct, frozen=True):
    """The counts of a comparison."""

    phases: tuple[PhaseCount, ...]
    not_compared: int
    holds: bool


def compare_readings(readings: Sequence[MemoryReading]) -> list[ComparedReading]:
    """Return the comparison of each reading. Those of a series stand together, in the order of their seconds."""
    series: dict[object, list[MemoryReading]] = {}
    for number, reading in enumerate(readings):
        key = (reading.vm, reading.series) if reading.series else number
        series.setdefault(key, []).append(reading)
    compared: list[ComparedReading] = []
    for of_one_guest in series.values():
        in_order = sorted(of_one_guest, key=lambda reading: reading.second)
        for part in _split_at_rest(in_order):
            compared += _compare_series(part)
    return compared


def summarize_readings(rows: Sequence[ComparedReading]) -> MemorySummary:
    """Count the results by phase."""
    results: dict[str, list[bool]] = {}
    for row in rows:
        if row.within_tolerance is not None:
            results.setdefault(row.phase, []).append(row.within_tolerance)
    phases = tuple(PhaseCount(phase, len(within), sum(within)) for phase, within in results.items())
    compared = sum(phase.compared for phase in phases)
    holds = compared > 0 and sum(phase.within for phase in phases) >= SHARE_WITHIN * compared
    return MemorySummary(phases, len(rows) - compared, holds)


def _split_at_rest(readings: Sequence[MemoryReading]) -> list[list[MemoryReading]]:
    """Begin a new part at each steady reading after a long gap, because the earlier ones say nothing about it."""
    parts = [[readings[0]]]
    for earlier, reading in pairwise(readings):
        if reading.phase == STEADY and reading.second - earlier.second >= LONG_GAP_SECONDS:
            parts.append([])
        parts[-1].append(reading)
    return parts


def _compare_series(readings: Sequence[MemoryReading]) -> Iterator[ComparedReading]:
    first = readings[0]
    world = _world_before(first)
    for reading in readings:
        second = _NOTICED_SECONDS + round(reading.second - first.second)
        run.advance_to(world, max(world.now_ns, (second - _NOTICED_SECONDS) * NANOSECONDS), Silent())
        # A request would refuse some of these changes while the VM runs.
        record_updates.keep_vm(world, _as_read(world.cluster.vms[_GUEST], reading))
        run.advance_to(world, second * NANOSECONDS, Silent())
        row = ComparedReading(reading.row, reading.phase, reading.demand_mb, reading.assigned_mb, reading.address)
        if reading.phase in _WHY_NOT_COMPARED:
            yield replace(row, not_compared=_WHY_NOT_COMPARED[reading.phase])
        elif reading is first and reading.phase != STEADY:
            yield replace(row, not_compared="no earlier reading")
        else:
            model_mb = world.cluster.vms[_GUEST].assigned_bytes / MIB
            is_within = abs(model_mb - reading.assigned_mb) <= TOLERANCE * reading.assigned_mb
            yield replace(row, model_mb=model_mb, within_tolerance=is_within)


def _world_before(first: MemoryReading) -> World:
    """Return a guest that has run for long. Only one whose memory is on its way begins with what was read."""
    settings = _settings_of(first)
    assigned_mb = first.assigned_mb
    if first.phase == STEADY:
        assigned_mb = target_bytes(first.demand_mb * MIB, settings) / MIB
    node = Node(NodeId(0), "HOST", memory_bytes=2 * MAX_MB * MIB)
    vm = VirtualMachine(
        _GUEST, "GUEST", "", node.id, VmState.RUNNING, 1, GuestMemory(settings), ceil(assigned_mb) * MIB
    )
    world = new_world(ClusterRecord(name="RIG", profile=PROFILES["2022"], nodes=(node,), vms=(vm,), is_standalone=True))
    world.memory.settling[_GUEST] = False
    return world


def _settings_of(reading: MemoryReading) -> MemorySettings:
    minimum_bytes = round(reading.minimum_mb) * MIB
    maximum_bytes = round(reading.maximum_mb) * MIB
    buffer_percent = round(reading.buffer_percent)
    return MemorySettings(minimum_bytes, minimum_bytes, maximum_bytes, dynamic=True, buffer_percent=buffer_percent)


def _as_read(vm: VirtualMachine, reading: MemoryReading) -> VirtualMachine:
    settings = _settings_of(reading)
    demand = LoadCurve(level=reading.demand_mb * MIB / settings.startup_bytes)
    return replace(vm, memory=GuestMemory(settings), load=Load(memory=demand))
