"""Says when the time of taking or applying a real VM's checkpoint isn't known.

The model only times the memory that a new checkpoint writes. It has no time for the guest's part in a production
checkpoint, for stopping the VM, or for restoring it.
"""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.requests.checks.vms.automatic_checkpoints import is_saved_before_apply
from hvgui.requests.core.request import Request
from hvgui.requests.vms.snapshots import ApplySnapshot, RevertVm, TakeSnapshot, memory_to_keep


def is_checkpoint_time_unknown(cluster: Cluster, request: Request) -> bool:
    """Return whether the simulated time of a request says nothing about the real one."""
    if not isinstance(request, TakeSnapshot | ApplySnapshot | RevertVm) or not is_imported(cluster):
        return False
    vm = cluster.vms.get(request.vm)
    writes_memory = vm is not None and _takes_checkpoint(request) and memory_to_keep(vm, cluster) > 0
    return saves_vm_first(cluster, request) or not writes_memory


def saves_vm_first(cluster: Cluster, request: Request) -> bool:
    """Return whether a request's script saves a VM before it applies a checkpoint, which the model doesn't."""
    if not isinstance(request, ApplySnapshot | RevertVm) or request.vm not in cluster.vms:
        return False
    return is_saved_before_apply(cluster, cluster.vms[request.vm], takes_first=_takes_checkpoint(request))


def _takes_checkpoint(request: Request) -> bool:
    return isinstance(request, TakeSnapshot) or (isinstance(request, ApplySnapshot) and request.takes_first)
