"""The guard that no other VM builds on a disk of a VM that starts from off. Its first write would ruin those VMs."""

from __future__ import annotations

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.plan import RunbookStep
from hvgui.exchange.runbook.vm_guards import vm_lookup
from hvgui.requests.checks.disks.needed_files import children_of, user_names
from hvgui.requests.core.powershell import is_2012, quoted_list
from hvgui.requests.core.request import Request

_GUARD = "Assert-NoChildDisk"


def child_disk_guards(request: Request, cluster: Cluster) -> Iterator[str]:
    """Yield the guard for each VM that a request starts from off."""
    for vm in _checked_vms(request, cluster):
        # The function runs the lookup, so that a VM that can't be read doesn't stop the script.
        yield f"{_GUARD} {{ {vm_lookup(cluster, vm)} }}"


def child_disk_obstacles(request: Request, cluster: Cluster) -> Iterator[str]:
    """Yield a warning for each of these guards that would find what the lab knows."""
    for vm in _checked_vms(request, cluster):
        if children := _all_children(cluster, vm):
            yield f"The script stops if it finds that {user_names(cluster, children, vm)} would be ruined."


def accepting_known_children(step: RunbookStep, request: Request, cluster: Cluster) -> RunbookStep:
    """Return a step that only stops for other children than those whose loss its confirmation names."""
    children = (child for vm in _checked_vms(request, cluster) for child in _all_children(cluster, vm))
    accepted_ids = quoted_list(dict.fromkeys(child.guid for child in children))
    if not accepted_ids:
        return step
    obstacles = set(child_disk_obstacles(request, cluster))
    return replace(
        step,
        before=tuple(f"{line} -Accepted {accepted_ids}" if line.startswith(_GUARD) else line for line in step.before),
        remarks=tuple(remark for remark in step.remarks if remark not in obstacles),
        warnings=tuple(warning for warning in step.warnings if warning not in obstacles),
    )


def _checked_vms(request: Request, cluster: Cluster) -> list[VirtualMachine]:
    """The guard needs the Hyper-V module."""
    return list(request.started_from_off(cluster)) if is_2012(cluster) else []


def _all_children(cluster: Cluster, vm: VirtualMachine) -> list[VirtualMachine]:
    return list({child.id: child for disk in vm.disks for child in children_of(cluster, vm, disk)}.values())
