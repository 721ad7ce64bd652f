"""The past live migrations of an inventory, on which a lab is calibrated."""

from collections.abc import Sequence
from datetime import UTC, datetime

import numpy as np

from hvgui.cluster.records.past_migrations import PastMigration, PastMigrations, UnfinishedMigration
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import MIB
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.powershell_json import PsObject, as_list
from hvgui.exchange.inventory.history.measurements import Measurements
from hvgui.exchange.inventory.history.migration_events import (
    MIGRATION_BEGINS,
    MigrationEvent,
    MigrationStart,
    logged_attempts,
)
from hvgui.exchange.inventory.sections.nodes_and_hosts import InventoryNodes

MAX_MIGRATIONS = 1_000
"""Only the latest ones are kept."""


def past_migrations_of(
    root: PsObject, vms: Sequence[VirtualMachine], nodes: InventoryNodes, measured: Measurements, findings: Findings
) -> PastMigrations:
    """Return the migrations of the VMs that still exist. Nothing says how large the others were."""
    by_guid = {vm.guid: vm for vm in vms}
    attempts = [past for past in logged_attempts(root, nodes, measured.collected) if past.vm_guid in by_guid]
    logged = [past for past in attempts if isinstance(past, MigrationEvent)]
    starts = [past for past in attempts if isinstance(past, MigrationStart)]
    unfinished = tuple(
        UnfinishedMigration(_local_text(past.start, measured), by_guid[past.vm_guid].id, past.source, past.target)
        for past in starts[-MAX_MIGRATIONS:]
    )
    begins = sum(event.count("Id") == MIGRATION_BEGINS for event in root.objects("migrationEvents"))
    if logged and begins > len(logged):
        findings.note(
            "migrations",
            f"{begins - len(logged):,} of the {begins:,} live migrations in the event logs were left out, because they "
            "didn't finish or their VM no longer exists.",
        )
    logged = logged[-MAX_MIGRATIONS:]
    if not logged:
        if as_list(root.raw("migrationEvents")):
            findings.note("migrations", "The event logs contain no complete live migration of a VM that still exists.")
        return PastMigrations(unfinished=unfinished)
    with_concurrency = zip(logged, _at_once(logged), strict=True)
    return PastMigrations(
        tuple(_migration(past, by_guid[past.vm_guid], at_once, measured) for past, at_once in with_concurrency),
        unfinished=unfinished,
    )


def _local_text(time: datetime, measured: Measurements) -> str:
    zone = UTC if measured.collected is None else measured.collected.tzinfo
    return time.astimezone(zone).isoformat(timespec="seconds")


def _migration(logged: MigrationEvent, vm: VirtualMachine, at_once: float, measured: Measurements) -> PastMigration:
    return PastMigration(
        _local_text(logged.start, measured),
        vm.id,
        round(logged.seconds, 3),
        _memory_bytes(vm, logged.start, measured),
        logged.source,
        logged.target,
        logged.blackout_seconds,
        at_once,
    )


def _memory_bytes(vm: VirtualMachine, time: datetime, measured: Measurements) -> int:
    """Return the memory that a VM had. With Dynamic Memory, it has less on a patch night than during office hours."""
    settings = vm.memory.settings
    if not settings.dynamic:
        return vm.memory_bytes
    usual = measured.usual_at("VM.Memory.Assigned", vm.guid, time)
    if not usual:
        return vm.memory_bytes
    return min(max(round(usual / MIB) * MIB, settings.least_bytes), settings.most_bytes)


def _at_once(logged: Sequence[MigrationEvent]) -> list[float]:
    """Return for each migration the average number of migrations that left its source meanwhile, itself included."""
    starts, ends = np.array([(past.start.timestamp(), past.end.timestamp()) for past in logged]).T
    sources = np.array([-1 if past.source is None else past.source for past in logged])
    overlaps = np.maximum(np.minimum.outer(ends, ends) - np.maximum.outer(starts, starts), 0.0)
    together = (overlaps * np.equal.outer(sources, sources)).sum(axis=1) / (ends - starts)
    return [round(count, 2) for count in together.tolist()]
