"""A host whose first VM has changed since its checkpoints, and proposals for it without a session."""

import copy
import uuid
from typing import Any

from hvgui.cluster.values.units import GIB
from hvgui.engine.saving import saved_world
from hvgui.real_cluster.following.moment_lab import world_of_moment
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal, proposal_from_state
from hvgui.requests.core.request import Request
from tests.harness.inventories.one_host import host_record, server

Table = dict[str, Any]


def add_checkpoint(vm: Table, name: str, **properties: Any) -> None:
    """Base a VM of an inventory on a new checkpoint that has its present settings, except for these."""
    guid = str(uuid.uuid5(uuid.NAMESPACE_OID, vm["Id"] + name))
    settings = ("HardDrives", "NetworkAdapters", "ProcessorCount", "ParentSnapshotId", "DynamicMemoryEnabled")
    sizes = ("MemoryStartup", "MemoryMinimum", "MemoryMaximum")
    checkpoint = {key: copy.deepcopy(vm.get(key)) for key in (*settings, *sizes)}
    checkpoint |= {"Name": name, "Id": guid, "State": "Off", "SnapshotType": "Standard"}
    checkpoint["CreationTime"] = f"2026-03-0{len(vm['Checkpoints']) + 1}T08:00:00Z"
    for adapter in checkpoint["NetworkAdapters"]:
        adapter["Id"] = adapter["Id"].replace(vm["Id"], guid)
    vm["Checkpoints"].append(checkpoint | properties)
    vm["ParentSnapshotId"] = guid
    for drive in vm["HardDrives"]:
        parent = drive["Path"]
        stem = parent.removesuffix(".vhdx").partition("_")[0]
        drive |= {"Path": f"{stem}_{guid}.avhdx", "VhdType": "Differencing", "FileSize": 8 * GIB}
        drive |= {"ParentPath": parent, "ParentPaths": [parent, *drive.get("ParentPaths", ())]}


def make_host(**of_first_checkpoint: Any) -> Table:
    """Return the inventory. VM 0 got a disk between its two checkpoints, and VM 1 has an automatic checkpoint."""
    inventory = server()
    for vm in inventory["vms"]:
        vm["NetworkAdapters"][0]["Id"] = f"Microsoft:{vm['Id']}\\{uuid.UUID(int=1)}"
    first, second = inventory["vms"][:2]
    disk = first["HardDrives"][0]
    added = disk | {"Path": disk["Path"].rpartition("\\")[0] + "\\ledger.vhdx", "ControllerLocation": 7}
    add_checkpoint(first, "A", **of_first_checkpoint)
    first["HardDrives"].append(added)
    add_checkpoint(first, "B")
    second["AutomaticCheckpointsEnabled"] = True
    add_checkpoint(second, "Morning", IsAutomaticCheckpoint=True)
    return inventory


def propose(inventory: Table, *requests: Request) -> StepProposal:
    """Rehearse requests on an inventory."""
    state = saved_world.snapshot(world_of_moment(host_record(inventory), 0))
    return proposal_from_state(state, lambda _: None, requests, {})
