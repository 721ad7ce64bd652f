"""Fills the gaps of a new inventory, such as a node that didn't answer, from an earlier lab of the same cluster."""

from datetime import datetime
from pathlib import Path

import msgspec

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import GapCause, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.merging.entries import entries_in, node_key, vm_key
from hvgui.exchange.inventory.merging.merge import merged_inventory
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.lab.messages.cluster_as_read import record_as_read


def with_parts_of_lab(imported: ImportedInventory, path: Path, lab: ClusterRecord) -> ImportedInventory:
    """Return `imported`, which was read from `path`, with its unread parts filled in from the earlier `lab`.

    The parts come from the cluster as the lab first imported it, without what was rehearsed since. If the lab can't
    supply them, `imported` is returned unchanged.
    """
    new_record = imported.record
    is_same_cluster = lab.readings.is_of(new_record.name, new_record.domain)
    if not is_same_cluster or not _has_unread_parts(new_record):
        return imported
    lab_reading = lab.readings.own
    if lab_reading is None or lab_reading.date is None:
        return imported
    old_record = record_as_read(lab.readings.as_read)
    if old_record is None:
        return imported
    new_reading = new_record.readings.by_date[0]
    if new_reading.order < lab_reading.order:
        return imported  # The lab was read later than the file, so it isn't an earlier one.
    try:
        old_inventory = _inventory_without_guesses(old_record, lab_reading.date)
        return read_inventory(path, content=merged_inventory(old_inventory, path.read_bytes()))
    except OSError, InventoryError:
        return imported  # The file is gone, or the old parts contradict the new ones. The gaps stay.


def _has_unread_parts(record: ClusterRecord) -> bool:
    """Return whether a query of the collector failed, or a whole node wasn't read."""
    return any(gap.cause is GapCause.FAILED or gap.topic is Topic.NODE for gap in record.gaps.gaps)


def _inventory_without_guesses(record: ClusterRecord, collected: datetime) -> bytes:
    """Return a cluster as an inventory in JSON, without the nodes and VMs whose memory its import had to assume."""
    cluster = Cluster(record)
    assumed_nodes = {
        short_name(node.name) for node in record.nodes if source_of(cluster, Topic.NODE_MEMORY, node).is_stand_in
    }
    assumed_vms = {vm.guid.lower() for vm in record.vms if source_of(cluster, Input.VM_MEMORY, vm).is_guess}
    inventory = inventory_of(record, collected)
    inventory["hosts"] = [host for host in entries_in(inventory, "hosts") if node_key(host) not in assumed_nodes]
    inventory["vms"] = [vm for vm in entries_in(inventory, "vms") if vm_key(vm) not in assumed_vms]
    return msgspec.json.encode(inventory)
