"""Exports and import requests on the realistic inventory."""

from pathlib import Path
from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.export.writing import export_vm
from hvgui.exchange.imports.found_vms import FoundVm
from hvgui.exchange.imports.plan import ImportChoices, plan_import
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.requests.vms.import_and_clone import ImportVm
from tests.harness.powershell.mock_state import State, vm_state

NEW_ID = "11111111-2222-4333-8444-555555555555"
EXPORT_FOLDER = "C:\\ClusterStorage\\Volume2\\Exports\\Model"


def vm_named(cluster: Cluster, name: str) -> VirtualMachine:
    """Return the first VM with a name."""
    return next(vm for vm in cluster.vms.values() if vm.name == name)


def write_export(cluster: Cluster, name: str, folder: Path) -> Path:
    """Export the configuration of a VM, and return the export's folder."""
    return export_vm(plan_export(cluster, vm_named(cluster, name).id, configuration_only=True), folder)


def read_export(cluster: Cluster, name: str, folder: Path) -> FoundVm:
    """Return a VM as an import finds it in its export."""
    return scan_for_vms(write_export(cluster, name, folder)).machines[0]


def import_of(export: FoundVm, cluster: Cluster, **choices: Any) -> ImportVm:
    """Return the request that imports a generalized copy named COPY on OAK, unless `choices` say otherwise."""
    usual = {"node": vm_named(cluster, "ERP").owner, "guid": NEW_ID, "name": "COPY", "generalised": True}
    return plan_import(export, ImportChoices(**usual | choices), cluster).request


def put_export(state: State, cluster: Cluster, name: str) -> State:
    """Give the mock cluster an export of a VM in `EXPORT_FOLDER`, and return the exported VM."""
    vm = vm_named(cluster, name)
    exported = vm_state(cluster, vm)
    state["files"]["shared"][f"{EXPORT_FOLDER}\\Virtual Machines\\{vm.guid.upper()}.vmcx"] = exported
    for disk in vm.disks:
        state["files"]["shared"][f"{EXPORT_FOLDER}\\Virtual Hard Disks\\{disk.name}"] = "disk"
    return exported
