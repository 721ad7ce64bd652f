"""The tables in which the guards of a step are registered, by the type of its request. See `guard.py`."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.core.guard import Declared
from hvgui.exchange.runbook.core.request_registry import RequestRegistry

_MODULES = (
    "backup_guards",
    "vm_guards",
    "removal_guards",
    "file_guards",
    "memory_guards",
    "name_guards",
    "import_guards",
    "request_guards",
    "storage_move_guards",
    "add_disk_guards",
    "failure_leftovers",
    "partner_guards",
    "role_guards",
)
"""The order of the guards in a script. Those on the VM itself are quick, and come before any search for files."""

NEEDS = RequestRegistry[[Cluster], Declared](_MODULES)
"""The guards before a step. Like the next two tables, it's only used from Windows Server 2012 on."""
VM_STATE_NEEDS = RequestRegistry[[Cluster, VirtualMachine], Declared](_MODULES)
"""The guards and waits on the VM in `$vm` that only make sense right before the step."""
VM_NEEDS = RequestRegistry[[Cluster, VirtualMachine], Declared](_MODULES)
"""The guards on the VM in `$vm` that apply whether it's on or off. They also run before it's shut down for the step."""
RESULTS = RequestRegistry[[Cluster, Cluster], str](_MODULES)
"""The guards after a step, given the cluster before and after it. Changed settings of VMs need no entry here."""
VM_RESULTS = RequestRegistry[[Cluster, VirtualMachine], str](_MODULES)
"""The guards after a step on the VM in `$vm`, given the cluster before the step and the VM after it."""
LEFT_BEHIND = RequestRegistry[[Cluster], str](_MODULES)
"""The `left_if` lines that report what a failed step has left behind, given the cluster before it."""
