"""Gives the look of any object that has a state."""

from collections.abc import Callable, Collection, Iterable

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId, VolumeId
from hvgui.gui.model.labels.network import switch_of
from hvgui.gui.model.looks.look import Look
from hvgui.gui.model.looks.networks import link_look, network_look, switch_look
from hvgui.gui.model.looks.nodes import node_look
from hvgui.gui.model.looks.storage import (
    disk_look,
    drive_look,
    local_drive_look,
    lun_look,
    pool_look,
    san_look,
    volume_look,
)
from hvgui.gui.model.looks.vms import running_look, simply_runs, vm_look
from hvgui.gui.model.objects import Kind, Ref, local_drive_at

_LOOK_OF_KIND: dict[Kind, Callable[[Cluster, Ref], Look]] = {
    Kind.VM: lambda cluster, ref: vm_look(cluster, cluster.vms[ref.vm]),
    Kind.NODE: lambda cluster, ref: node_look(cluster, cluster.nodes[ref.node]),
    Kind.VOLUME: lambda cluster, ref: volume_look(cluster, cluster.volumes[VolumeId(ref.number)]),
    Kind.LUN: lambda cluster, ref: lun_look(cluster, cluster.luns[LunId(ref.number)]),
    Kind.SAN: lambda cluster, ref: san_look(cluster.sans[SanId(ref.number)]),
    Kind.POOL: lambda cluster, _: pool_look(cluster),
    Kind.DRIVE: lambda cluster, ref: drive_look(cluster, ref.drive),
    Kind.LOCAL_DRIVE: lambda cluster, ref: local_drive_look(local_drive_at(cluster, ref)),
    Kind.DISK: lambda cluster, ref: disk_look(cluster, *ref.disk),
    Kind.NETWORK: lambda cluster, ref: network_look(cluster, cluster.networks[ref.network]),
    Kind.LINK: lambda cluster, ref: link_look(cluster, cluster.links[ref.link]),
    Kind.SWITCH: lambda cluster, ref: switch_look(cluster, switch_of(cluster, ref)),
}
KINDS_WITH_LOOK = frozenset(_LOOK_OF_KIND)
"""The other kinds are groups, tasks and files."""


def look_of(cluster: Cluster, ref: Ref) -> Look:
    """Return an object's state, icon and rating. Raises LookupError if it's gone, or of a kind without a state."""
    return _LOOK_OF_KIND[ref.kind](cluster, ref)


def vm_looks_on(cluster: Cluster, node: NodeId) -> Callable[[VirtualMachine], Look]:
    """Return `look_of` for the VMs of one node, which is quicker for many. It's valid until the cluster changes."""
    running = running_look(cluster, node)

    def look_of_vm(vm: VirtualMachine) -> Look:
        if running is not None and simply_runs(vm):
            return running
        return vm_look(cluster, vm)

    return look_of_vm


def list_state_texts(
    cluster: Cluster,
    vms: Iterable[VirtualMachine],
    starving: Collection[VmId],
    text_of: Callable[[VirtualMachine], str],
) -> list[str]:
    """Return a text on the state of each VM. It's worked out once for the thousands that simply run."""
    calm_nodes = {node for node in cluster.nodes if running_look(cluster, node) is not None}
    usual_text = None
    texts = []
    for vm in vms:
        has_trouble = vm.lacks_room or vm.id in starving or vm.owner not in calm_nodes
        if has_trouble or not simply_runs(vm):
            texts.append(text_of(vm))
            continue
        if usual_text is None:
            usual_text = text_of(vm)
        texts.append(usual_text)
    return texts
