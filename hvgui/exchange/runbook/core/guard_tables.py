"""The tables in which the guards of a step are registered, by the type of its request. See `guard.py`."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.core.guard import Declared
from hvgui.exchange.runbook.core.request_registry import RequestRegistry

NEEDS = RequestRegistry[[Cluster], Declared]()
"""The guards before a step. Like the next two tables, it's only used from Windows Server 2012 on."""
VM_STATE_NEEDS = RequestRegistry[[Cluster, VirtualMachine], Declared]()
"""The guards and waits on the VM in `$vm` that only make sense right before the step."""
VM_NEEDS = RequestRegistry[[Cluster, VirtualMachine], Declared]()
"""The guards on the VM in `$vm` that apply whether it's on or off. They also run before it's shut down for the step."""
RESULTS = RequestRegistry[[Cluster, Cluster], str]()
"""The guards after a step, given the cluster before and after it. Changed settings of VMs need no entry here."""
VM_RESULTS = RequestRegistry[[Cluster, VirtualMachine], str]()
"""The guards after a step on the VM in `$vm`, given the cluster before the step and the VM after it."""
LEFT_BEHIND = RequestRegistry[[Cluster], str]()
"""The `guards.left_if` lines that report what a failed step has left behind, given the cluster before it."""
