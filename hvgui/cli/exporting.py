"""`hvgui export`: exports a VM of a lab to a folder."""

from __future__ import annotations

import sys

from hvgui.cli.exits import WELL, BadInputError
from hvgui.cli.labs import record_of
from hvgui.cli.options import Options
from hvgui.cli.terminal import progress, say, say_json
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.one_line import one_line
from hvgui.cluster.units import format_bytes
from hvgui.exchange.export.plan import ExportPlan, plan_export
from hvgui.exchange.export.writing import export_vm, note_on_space
from hvgui.exchange.vhd.errors import VhdError


def export(options: Options) -> int:
    """Write the folder. Raises BadInputError."""
    if options.lab is None:
        raise BadInputError("enter the name of the lab.")
    cluster = Cluster(record_of(options.lab))
    vm = _meant(cluster, options.vm)
    try:
        plan = plan_export(
            cluster, vm.id, configuration_only=options.configuration_only, dynamic_disks=options.dynamic_disks
        )
        if note := note_on_space(plan, options.into):
            sys.stderr.write(f"hvgui: {note}\n")
        with progress(f"Exporting {vm.name}") as shown:
            folder = export_vm(plan, options.into, watch=lambda done, whole: shown.reached(done, whole, _far(done)))
    except VhdError as error:
        text = str(error)
        raise BadInputError(f"{text[:1].upper()}{text[1:]}.") from None
    if options.json:
        say_json(_for_programs(plan, str(folder)))
    else:
        disks = f"{len(plan.disks)} disk file{'s' if len(plan.disks) != 1 else ''}"
        size = "empty" if plan.disks and not plan.shown_bytes else f"{format_bytes(plan.shown_bytes)} in total"
        say(f"{vm.name} was exported to {folder}: {disks}, {size}.")
    return WELL


def _far(done: int) -> str:
    return format_bytes(done)


def _meant(cluster: Cluster, name: str) -> VirtualMachine:
    """Return the VM with this unique ID or name, ignoring case."""
    found = [vm for vm in cluster.vms.values() if vm.guid.lower() == name.lower()]
    found = found or [vm for vm in cluster.vms.values() if vm.name.casefold() == name.casefold()]
    if len(found) > 1:
        raise BadInputError(f"{len(found)} virtual machines are named {one_line(name)}. Use the unique ID instead.")
    if not found:
        some = ", ".join(sorted(vm.name for vm in cluster.vms.values())[:8])
        raise BadInputError(
            f"The virtual machine '{one_line(name)[:60]}' wasn't found in this lab. Available: {some or 'none'}."
        )
    return found[0]


def _for_programs(plan: ExportPlan, folder: str) -> dict[str, object]:
    return {
        "vm": plan.vm.name,
        "folder": folder,
        "configuration_only": plan.configuration_only,
        "shown_bytes": plan.shown_bytes,
        "disks": [
            {
                "file": one.place,
                "kind": one.disk.kind.value,
                "size_bytes": one.disk.size_bytes,
                "file_bytes": one.disk.file_bytes,
                "parent": one.parent,
            }
            for one in plan.disks
        ],
    }
