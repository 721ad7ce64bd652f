"""Finds the past live migrations in the events of an inventory.

Event 20413 is logged on the source when a migration begins. One of 20415, 20417 (a long blackout) and 20418 is logged
when it has ended. A migration that failed has no such end.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import UTC, datetime
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.records.past_migrations import PastMigration, PastMigrations
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import MIB
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject, as_list, as_number, clean_text
from hvgui.exchange.inventory.history.measurements import Measurements
from hvgui.exchange.inventory.sections.failover import guid_in
from hvgui.exchange.inventory.sections.nodes import InventoryNodes

MAX_MIGRATIONS = 1_000
"""Only the latest ones are kept."""
MIGRATION_BEGINS, MIGRATION_ENDS, _WITH_BLACKOUT = 20413, (20415, 20417, 20418), (20415, 20417)
_SHORTEST_SECONDS, _LONGEST_SECONDS = 0.5, 6 * 3600.0
"""Outside of these, the two events don't belong together, or the clocks of two nodes differ."""
_YEARS = range(2000, 9000)


class _Event(NamedTuple):
    time: datetime
    number: int
    vm: VirtualMachine
    node: NodeId | None
    properties: list[str]


def past_migrations_of(
    root: PsObject, vms: Sequence[VirtualMachine], nodes: InventoryNodes, measured: Measurements, findings: Findings
) -> PastMigrations:
    """Return the migrations of the VMs that still exist. Nothing says how large the others were."""
    begun: dict[str, _Event] = {}
    pairs: list[tuple[_Event, _Event]] = []
    for event in sorted(_events(root, vms, nodes), key=lambda event: (event.time, event.number)):
        if event.number == MIGRATION_BEGINS:
            begun[event.vm.guid] = event
            continue
        start = begun.pop(event.vm.guid, None)
        if start is not None and _SHORTEST_SECONDS <= (event.time - start.time).total_seconds() <= _LONGEST_SECONDS:
            pairs.append((start, event))
    begins = sum(event.count("Id") == MIGRATION_BEGINS for event in root.objects("migrationEvents"))
    if pairs and begins > len(pairs):
        findings.note(
            "migrations",
            f"{begins - len(pairs):,} of the {begins:,} live migrations in the event logs were left out, because they "
            "didn't finish or their VM no longer exists.",
        )
    pairs = sorted(pairs, key=lambda pair: pair[0].time)[-MAX_MIGRATIONS:]
    if not pairs:
        if as_list(root.raw("migrationEvents")):
            findings.note("migrations", "The event logs contain no complete live migration of a VM that still exists.")
        return PastMigrations()
    migrations = [_migration(start, end, nodes, measured) for start, end in pairs]
    crowds = _at_once(pairs)
    return PastMigrations(tuple(replace(past, at_once=crowd) for past, crowd in zip(migrations, crowds, strict=True)))


def _events(root: PsObject, vms: Sequence[VirtualMachine], nodes: InventoryNodes) -> Iterator[_Event]:
    by_guid = {vm.guid: vm for vm in vms}
    for event in root.objects("migrationEvents"):
        number, time = event.count("Id"), event.moment("TimeCreated")
        properties = [clean_text(value) for value in as_list(event.raw("Properties"))]
        vm = next((by_guid[guid] for guid in map(guid_in, properties) if guid in by_guid), None)
        if (
            number is not None
            and number in (MIGRATION_BEGINS, *MIGRATION_ENDS)
            and time is not None
            and time.year in _YEARS
            and vm
        ):
            yield _Event(time, number, vm, nodes.find(event.text("MachineName")), properties)


def _migration(start: _Event, end: _Event, nodes: InventoryNodes, measured: Measurements) -> PastMigration:
    seconds = (end.time - start.time).total_seconds()
    # The first property is the VM's name, which could be that of a node.
    named = (*map(nodes.find, start.properties[1:]), end.node)
    target = next((node for node in named if node is not None and node != start.node), None)
    zone = UTC if measured.collected is None else measured.collected.tzinfo
    began = start.time.astimezone(zone).isoformat(timespec="seconds")
    return PastMigration(
        began,
        start.vm.id,
        round(seconds, 3),
        _memory_bytes(start, measured),
        start.node,
        target,
        _blackout_seconds(end, seconds),
    )


def _memory_bytes(start: _Event, measured: Measurements) -> int:
    """Return the memory that a VM had. With Dynamic Memory, it has less on a patch night than during office hours."""
    vm, settings = start.vm, start.vm.memory.settings
    usual = measured.usual_at("VM.Memory.Assigned", vm.guid, start.time) if settings.dynamic else None
    if not usual:
        return vm.memory_bytes
    return min(max(round(usual / MIB) * MIB, settings.least_bytes), settings.most_bytes)


def _blackout_seconds(end: _Event, at_most: float) -> float | None:
    """Return the blackout that an event reports. Its text has the decimal separator of the node."""
    if end.number not in _WITH_BLACKOUT or len(end.properties) < 3:
        return None
    seconds = as_number(end.properties[2].replace(",", "."))
    return seconds if seconds is not None and 0 <= seconds <= at_most else None


def _at_once(pairs: Sequence[tuple[_Event, _Event]]) -> list[float]:
    """Return for each migration how many left its source meanwhile, on average."""
    starts, ends = np.array([[event.time.timestamp() for event in pair] for pair in pairs]).T
    sources = np.array([-1 if start.node is None else start.node for start, _ in pairs])
    overlaps = np.maximum(np.minimum.outer(ends, ends) - np.maximum.outer(starts, starts), 0.0)
    together = (overlaps * np.equal.outer(sources, sources)).sum(axis=1) / (ends - starts)
    return [round(crowd, 2) for crowd in together.tolist()]
