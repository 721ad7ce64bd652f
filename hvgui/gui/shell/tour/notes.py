"""The line beside the buttons of a topic. Each reads the cluster, so it changes while the audience watches."""

from __future__ import annotations

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.switches import switch_table
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.shell.tour.needs import data_disk, node_named, vm_named
from hvgui.gui.style.translate import counted, tr


def _whereabouts(cluster: Cluster, vm: VirtualMachine) -> str:
    task = None if vm.task is None else cluster.tasks.get(vm.task)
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


def data_disk_state(cluster: Cluster) -> str:
    """Say whether the data disk is attached."""
    return tr("The data disk is removed." if data_disk(cluster) is None else "The data disk is attached.")


def logical_processors(cluster: Cluster) -> str:
    """Calculate the logical processors of both nodes."""
    return " ".join(
        tr(
            "{node}: {sockets} × {cores} × {threads} = {logical}.",
            node=node.name,
            sockets=node.processor.sockets,
            cores=node.processor.cores_per_socket,
            threads=node.processor.threads_per_core,
            logical=node.processor.logical,
        )
        for node in (node_named(cluster, "NODE1"), node_named(cluster, "NODE2"))
    )


def build_memory(cluster: Cluster) -> str:
    """Say how much memory BUILD01 has."""
    return tr("BUILD01 has {size} now.", size=format_bytes(vm_named(cluster, "BUILD01").assigned_bytes))


def linux_devices(cluster: Cluster) -> str:
    """Say which devices LINUX01 uses."""
    is_enlightened = vm_named(cluster, "LINUX01").guest.integration_components
    return tr("LINUX01 uses VMBus." if is_enlightened else "LINUX01 uses emulated devices.")


def switch_port(cluster: Cluster) -> str:
    """Say behind which port the switch knows FS01."""
    vm = vm_named(cluster, "FS01")
    row = next((row for row in switch_table(cluster) if row.vm == vm.id), None)
    if row is None:
        return file_server(cluster)
    port = tr("The switch sends its packets to port {port} ({node}).", port=row.port, node=cluster.nodes[row.node].name)
    return f"{file_server(cluster)} {port}"


def application_servers(cluster: Cluster) -> str:
    """Say where the two busy VMs are."""
    return " ".join(_whereabouts(cluster, vm_named(cluster, name)) for name in ("APP01", "APP02"))


def web_server(cluster: Cluster) -> str:
    """Say where WEB01 is, and whether it hides newer instructions."""
    vm = vm_named(cluster, "WEB01")
    setting = tr("Processor compatibility is on." if vm.processor_compatibility else "Processor compatibility is off.")
    return f"{_whereabouts(cluster, vm)} {setting}"


def shared_volumes(cluster: Cluster) -> str:
    """Say where the newest Cluster Shared Volume appears."""
    if not cluster.has_shared_volumes:
        return tr("They aren't enabled yet.")
    if not cluster.volumes:
        return tr("They are enabled, and have no storage yet.")
    volume = cluster.volumes[max(cluster.volumes)]
    return tr("Both nodes see {lun} as {path}.", lun=cluster.luns[volume.lun].name, path=volume.path)


def vendors(cluster: Cluster) -> str:
    """Name the processors of both nodes."""
    nodes = (node_named(cluster, "NODE1"), node_named(cluster, "NODE2"))
    return " ".join((*(f"{node.name}: {node.processor.vendor}." for node in nodes), file_server(cluster)))
