"""The line below the caption of a step. Each reads the cluster, so it changes while the audience watches."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.gui.shell.tour.prerequisites import vm_named
from hvgui.gui.style.translate import counted, tr


def _whereabouts(cluster: Cluster, vm: VirtualMachine) -> str:
    task = cluster.task_of(vm)
    if task is not None and task.target in cluster.nodes and task.target != vm.owner:
        return tr("{vm} is moving to {node}.", vm=vm.name, node=cluster.nodes[task.target].name)
    return tr("{vm} is {state} on {node}.", vm=vm.name, state=label(vm.state), node=cluster.nodes[vm.owner].name)


def file_server(cluster: Cluster) -> str:
    """Say where FS01 is."""
    return _whereabouts(cluster, vm_named(cluster, "FS01"))


def disks(cluster: Cluster) -> str:
    """Say how many disks FS01 has."""
    vm = vm_named(cluster, "FS01")
    singular = "FS01 is {state}, with {count} disk."
    plural = "FS01 is {state}, with {count} disks."
    return counted(len(vm.disks), singular, plural, state=label(vm.state))


def linux_devices(cluster: Cluster) -> str:
    """Say which devices LINUX01 uses."""
    is_enlightened = vm_named(cluster, "LINUX01").guest.integration_components
    return tr("LINUX01 uses VMBus." if is_enlightened else "LINUX01 uses emulated devices.")
