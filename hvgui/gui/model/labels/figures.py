"""Marks the figures of the present that rest on a stand-in. See `cluster/rules/knowledge/assumed_figures.py`."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.rules.knowledge.assumed_figures import rests_on_stand_in
from hvgui.cluster.rules.measurements.time_ranges import copies_stand_in
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.gui.model.terms import is_simulated


def is_sample_assumed(cluster: Cluster, record: object, *inputs: Input) -> bool:
    """Return whether the present load or memory in use of an object rests on a stand-in.

    A followed cluster measures all of that but the size of a node, and what a desktop keeps if its counters fail.
    """
    if not is_simulated():
        inputs = tuple(what for what in inputs if what in (Input.NODE_MEMORY, Input.HOST_RESERVE))
    return rests_on_stand_in(cluster, record, *inputs)


def is_latency_assumed(cluster: Cluster) -> bool:
    """Return whether the latency of disks is made up. No inventory has it, and an entered speed doesn't tell it."""
    return is_simulated() and is_imported(cluster)


def is_task_assumed(cluster: Cluster, task: Task | Operation) -> bool:
    """Return whether the sizes and times of a task rest on a stand-in. Those of a real task are measured."""
    return is_simulated() and isinstance(task, Task) and is_imported(cluster) and copies_stand_in(cluster, task)


def has_assumed_link(cluster: Cluster, task: Task) -> bool:
    """Return whether a migration runs over a link whose speed wasn't read."""
    if task.network is None:
        return False
    links = [cluster.links.get((node, task.network)) for node in (task.source, task.target)]
    return any(link is not None and rests_on_stand_in(cluster, link, Input.LINK_SPEED) for link in links)


def is_move_assumed(cluster: Cluster, task: Task) -> bool:
    """Return whether the times of a simulated migration rest on a stand-in for its VM's memory or its links' speed."""
    if not is_simulated() or not is_imported(cluster):
        return False
    vm = cluster.vms.get(task.vm)
    has_assumed_memory = vm is not None and rests_on_stand_in(cluster, vm, Input.VM_MEMORY)
    return has_assumed_memory or has_assumed_link(cluster, task)
