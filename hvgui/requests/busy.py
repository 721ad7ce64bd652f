"""The refusal of a request because another task uses the VM."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.ids import TaskId
from hvgui.cluster.labels import label
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.tasks import TaskKind
from hvgui.requests.problems import Problem


def held_by(cluster: Cluster, vm: VirtualMachine) -> TaskId | None:
    """Return the task that uses a VM, so that other requests have to wait. None: the VM is free.

    Merging the files of deleted snapshots yields to any request, and continues afterwards.
    """
    task = cluster.tasks.get(vm.task) if vm.task is not None else None
    return None if task is not None and task.kind is TaskKind.MERGE else vm.task


def busy_problem(cluster: Cluster, vm: VirtualMachine, task_id: TaskId) -> Problem:
    """Return the problem that a task uses the VM, with what to do: cancel the task, if that is possible, or wait for
    it."""
    task = cluster.tasks.get(task_id)
    doing = "another operation" if task is None else label(task.phase)
    cancel = ", or cancel the operation" if task is not None and task.can_cancel else ""
    return Problem("busy", f"{vm.name} is busy ({doing}).", f"Wait until the operation has finished{cancel}.")
