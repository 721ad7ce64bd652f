"""The guard that no other VM builds on a disk of a VM that starts from off. Its first write would ruin those VMs."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.core.guard import Guard, Obstacle, WayPast
from hvgui.exchange.runbook.guards.vm_guards import vm_lookup
from hvgui.requests.checks.disks.needed_files import children_of, user_names
from hvgui.requests.core.powershell import is_2012
from hvgui.requests.core.request import Request


def child_disk_guards(request: Request, cluster: Cluster) -> Iterator[Guard]:
    """Yield the guard for each VM that a request starts from off. It needs the Hyper-V module."""
    if not is_2012(cluster):
        return
    for vm in request.started_from_off(cluster):
        # The function runs the lookup, so that a VM that can't be read doesn't stop the script.
        yield Guard(f"Assert-NoChildDisk {{ {vm_lookup(cluster, vm)} }}", tuple(_ruined_children(cluster, vm)))


def _ruined_children(cluster: Cluster, vm: VirtualMachine) -> Iterator[Obstacle]:
    children = list({child.id: child for disk in vm.disks for child in children_of(cluster, vm, disk)}.values())
    for child in children:
        yield Obstacle(
            "ruined-vm",
            f"Starting {vm.name} ruins {child.name}.",
            subject=child.name,
            way_past=WayPast.STATED_LOSS,
            object_id=child.guid,
            runbook_warning=f"The script stops if it finds that {user_names(cluster, children, vm)} would be ruined.",
        )
