"""The tables in which the checks of a step are registered, by the type of its request.

A check is a line of PowerShell that only reads, and throws if it fails.
"""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.runbook.by_request import ByRequest

NEEDS = ByRequest[[Cluster], str]()
"""Checks before a step, from 2012 on."""
VM_STATE_NEEDS = ByRequest[[Cluster, VirtualMachine], str]()
"""Checks and waits on a VM, which is in `$vm`, that only make sense right before the step. From 2012 on."""
VM_NEEDS = ByRequest[[Cluster, VirtualMachine], str]()
"""Checks on the VM in `$vm` that hold whether it's on or off. They're also made before it's shut down for the step."""
RESULTS = ByRequest[[Cluster, Cluster], str]()
"""Checks after a step, from the cluster before and after it. Settings of VMs are compared without an entry."""
VM_RESULTS = ByRequest[[Cluster, VirtualMachine], str]()
"""Checks after a step on a VM that is still there, in `$vm`. They get the cluster before it and the VM afterward."""
LEFT_BEHIND = ByRequest[[Cluster], str]()
"""Lines of `checks.left_if`, which name what a step has left behind when it fails. They get the cluster before it."""
