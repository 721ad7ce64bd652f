"""The base of requests on one VM that no task is using."""

from __future__ import annotations

from collections.abc import Iterable
from typing import ClassVar

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.requests.busy import busy_problem, held_by
from hvgui.requests.problems import Problem
from hvgui.requests.request import Request, vm_name


class FreeVmRequest(Request, frozen=True):
    """Requires that the VM exists and no task uses it. Subclasses add their own conditions."""

    vm: VmId

    leaves_files: ClassVar[bool] = False
    """Whether snapshot files may keep merging during this request, because it touches no disk and starts no task."""

    def check(self, cluster: Cluster) -> tuple[Problem, ...]:
        vm = cluster.vms.get(self.vm)
        if vm is None:
            return (Problem("no-such-vm", f"{vm_name(cluster, self.vm)} wasn't found in this cluster."),)
        holder = held_by(cluster, vm)
        if holder is not None:
            return (busy_problem(cluster, vm, holder),)
        return tuple(self.problems_of(cluster, vm))

    def problems_of(self, cluster: Cluster, vm: VirtualMachine) -> Iterable[Problem]:
        """Return the problems that only this request has."""
        raise NotImplementedError
