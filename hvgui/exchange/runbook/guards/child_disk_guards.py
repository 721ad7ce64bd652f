"""The guard that no other VM builds on a disk of a VM that starts from off. Its first write would ruin those VMs."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.file_users import real_path
from hvgui.exchange.runbook.core.guard import Guard, Obstacle, WayPast
from hvgui.exchange.runbook.guards.vm_guards import vm_lookup
from hvgui.requests.checks.disks.needed_files import children_of, user_names
from hvgui.requests.core.powershell import has_id, is_2012, quoted, quoted_list
from hvgui.requests.core.request import Request


def child_disk_guards(request: Request, cluster: Cluster) -> Iterator[Guard]:
    """Yield the guard for each VM that a request starts from off. It needs the Hyper-V module."""
    if not is_2012(cluster):
        return
    for vm in request.started_from_off(cluster):
        children = list({child.id: child for disk in vm.disks for child in children_of(cluster, vm, disk)}.values())
        line = f"Assert-NoChildDisk {_starting_vm(cluster, vm)}"
        # The search can't see a VM whose role is stopped, now or by then.
        if known := quoted_list(child.guid for child in children if child.highly_available and has_id(cluster, child)):
            line += f" -KnownChildren {known}"
        yield Guard(line, tuple(_ruined_children(cluster, vm, children)))


def _starting_vm(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return a lookup that the function runs itself, so that a VM that can't be read doesn't stop the script."""
    if not vm.is_unlisted:
        return f"{{ {vm_lookup(cluster, vm)} }}"
    written = quoted_list(
        real_path(vm, disk) for disk in vm.disks if disk.kind is not DiskKind.PHYSICAL and not disk.shared
    )
    node = quoted(cluster.nodes[vm.owner].name)
    return (
        f"{{ @{{ Id = {quoted(vm.guid)}; Name = {quoted(vm.name)}; ComputerName = {node} }} }} -LastKnown @({written})"
    )


def _ruined_children(cluster: Cluster, vm: VirtualMachine, children: Sequence[VirtualMachine]) -> Iterator[Obstacle]:
    for child in children:
        yield Obstacle(
            "ruined-vm",
            f"Starting {vm.name} ruins {child.name}.",
            subject=child.name,
            way_past=WayPast.STATED_LOSS,
            object_id=child.guid,
            runbook_warning=f"The script stops if it finds that {user_names(cluster, children, vm)} would be ruined.",
        )
