"""Reads an inventory together with what an earlier lab had read of the parts that it lacks."""

from __future__ import annotations

from datetime import datetime
from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.gaps import is_memory_unread
from hvgui.cluster.rules.sources import origin_of
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.merging.entries import entries_in, node_key, vm_key
from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.messages.as_read import record_as_read


def with_parts_of_lab(imported: ImportedInventory, path: Path, lab: ClusterRecord) -> ImportedInventory:
    """Return an import whose unread parts are filled in from an earlier lab: as that read them, not as rehearsed."""
    newer = imported.record
    own = lab.readings.own
    if not any(gap.cause is GapCause.FAILED or gap.topic is Topic.NODE for gap in newer.gaps.gaps):
        return imported
    if own is None or own.date is None or not lab.readings.is_of(newer.name, newer.domain):
        return imported
    as_read = record_as_read(lab.readings.as_read)
    if as_read is None or newer.readings.by_date[0].order < own.order:
        return imported
    try:
        return read_inventory(path, content=merged_inventory(_what_was_read(as_read, own.date), path.read_bytes()))
    except (OSError, InventoryError):
        return imported  # The old parts contradict the new ones, which have their gaps instead.


def _what_was_read(record: ClusterRecord, collected: datetime) -> bytes:
    """Return the inventory of a cluster without the nodes and VMs that its import had to assume."""
    cluster = Cluster(record)
    assumed_nodes = {short_name(node.name) for node in record.nodes if is_memory_unread(cluster, node.id)}
    origins = {vm.guid.lower(): origin_of(cluster, Input.VM_MEMORY, vm) for vm in record.vms}
    assumed_vms = {guid for guid, origin in origins.items() if origin is not None and origin.source.is_guess}
    inventory = inventory_of(record, collected)
    inventory["hosts"] = [host for host in entries_in(inventory, "hosts") if node_key(host) not in assumed_nodes]
    inventory["vms"] = [vm for vm in entries_in(inventory, "vms") if vm_key(vm) not in assumed_vms]
    return msgspec.json.encode(inventory)
