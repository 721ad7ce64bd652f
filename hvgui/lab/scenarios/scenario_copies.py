"""Reads requests on copies and templates from a scenario."""

from __future__ import annotations

import uuid

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import LunId, NodeId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.records import ClusterRecord
from hvgui.exchange.imports.found import FoundMachine, ImportRefusedError
from hvgui.exchange.imports.looking import look_into
from hvgui.exchange.imports.plan import ImportChoices, planned
from hvgui.lab.scenarios.scenario_fields import read_field
from hvgui.lab.scenarios.scenario_names import the_one
from hvgui.lab.scenarios.scenario_resources import Reader
from hvgui.lab.scenarios.scenario_table import Table
from hvgui.requests.cloning import CloneVm, cloned
from hvgui.requests.imports import ImportVm
from hvgui.requests.machine_checks import next_id
from hvgui.requests.new_vm import NewVm, new_machine
from hvgui.requests.templates import RenameVm


def _guid(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> str:
    """Return the given ID, or derive one from the names, so that the same scenario creates the same VM."""
    written = table.text("guid")
    if written is not None:
        return written
    original = uuid.uuid5(uuid.NAMESPACE_OID, vm.guid if vm is not None else record.name)
    return str(uuid.uuid5(original, table.text("name") or ""))


def _machine(table: Table, record: ClusterRecord, vm: VirtualMachine | None) -> VirtualMachine:
    """Read the VM in `folder`, next to the scenario, as it would be imported into the initial cluster."""
    folder = table.needed("folder", table.text("folder"))
    found = _found(table, folder)
    volume = table.text("volume")
    choices = ImportChoices(
        node=read_field(table, "node", NodeId, record) or record.nodes[0].id,
        guid="" if table.flag("restore") else str(uuid.uuid5(uuid.NAMESPACE_OID, f"{folder} {table.text('name')}")),
        volume=None if volume is None else the_one(table, "volume", volume, "volume", record.volumes).id,
        lun=read_field(table, "lun", LunId, record),
        name=table.text("name") or "",
        generalised=bool(table.flag("generalised")),
    )
    try:
        return planned(found, choices, Cluster(record)).request.machine
    except ImportRefusedError as error:
        raise table.error(str(error), "folder") from None


def _found(table: Table, folder: str) -> FoundMachine:
    try:
        found = look_into(table.path.parent / folder)
    except ImportRefusedError as error:
        raise table.error(str(error), "folder") from None
    if len(found.machines) != 1:
        raise table.error(
            f"there are {len(found.machines)} virtual machines in {folder}. Use the folder of a single one.", "folder"
        )
    return found.machines[0]


def with_machine_of(record: ClusterRecord, request: object) -> ClusterRecord:
    """Return the cluster with the VM that a request creates or renames, so that later requests can name it."""
    if isinstance(request, RenameVm):
        renamed = (replace(vm, name=request.name) if vm.id == request.vm else vm for vm in record.vms)
        return replace(record, vms=tuple(renamed))
    if not isinstance(request, ImportVm | CloneVm | NewVm):
        return record
    cluster = Cluster(record)
    if isinstance(request, CloneVm | NewVm) and request.volume is not None and request.volume not in cluster.volumes:
        # An `add-csv` will have made the volume by then. To name the VM, any other place will do.
        request = replace(request, volume=None)
    match request:
        case ImportVm():
            machine = request.machine
        case CloneVm():
            machine = cloned(cluster, request)
        case NewVm():
            machine = new_machine(cluster, request)
    if any(vm.name == machine.name for vm in record.vms):
        return record
    return replace(record, vms=(*record.vms, replace(machine, id=next_id(cluster))))


COPY_READERS: dict[str, Reader] = {"guid": _guid, "machine": _machine}
