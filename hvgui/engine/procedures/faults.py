"""Simulates failures of links and nodes, and ends them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster import hearing
from hvgui.cluster.cluster import LinkKey
from hvgui.cluster.events import Level
from hvgui.cluster.ids import NodeId
from hvgui.cluster.machines import VmState
from hvgui.cluster.networks import Link
from hvgui.cluster.nodes import DrainState, NodeState, ServiceState
from hvgui.cluster.switch_lookup import lost_networks
from hvgui.cluster.units import format_link_speed, nanoseconds
from hvgui.cluster.vm_settings import StartAction
from hvgui.engine.cluster_service import losses
from hvgui.engine.cluster_service.membership import NodeDue
from hvgui.engine.state import power_marks, register
from hvgui.engine.state.agenda import Class
from hvgui.engine.state.handlers import handles
from hvgui.engine.storage import volume_events
from hvgui.requests.faults import CrashNode, CutLink, PowerOnNode, RestoreLink, SetLinkSpeed

if TYPE_CHECKING:
    from hvgui.engine.state.world import World

NODE_BOOT_SECONDS = 180.0
"""From the power button to a node that has joined its cluster: a server of 2009 checks its memory first."""


def cut_link(world: World, key: LinkKey) -> None:
    """Fail a link. The procedures that use it are told, oldest first."""
    _set_link(world, replace(world.cluster.links[key], up=False))
    world.tell("link-cut", f"The link from {_place(world, key)} is down", Level.ERROR, node=key[0])
    if any(lost_networks(world.cluster, world.cluster.vms[vm], key[0]) for vm in world.cluster.vms_on(key[0])):
        world.unplugged[key[0]] = None
    for san in world.cluster.sans.values():
        if san.network == key[1]:
            volume_events.tell_redirected(world, key[0], volume_events.volumes_on(world.cluster, san.id))
    for task in sorted(task.id for task in world.cluster.tasks_on(key[0])):
        procedure = world.procedures.get(task)
        if procedure is not None:
            procedure.link_lost(world, key)


def restore_link(world: World, key: LinkKey) -> None:
    """Restore a link."""
    _set_link(world, replace(world.cluster.links[key], up=True))
    world.tell("link-restored", f"The link from {_place(world, key)} is up", node=key[0])
    world.freed[key[0]] = None


def set_link_speed(world: World, key: LinkKey, bytes_per_second: float) -> None:
    """Change the speed of a link."""
    _set_link(world, replace(world.cluster.links[key], bytes_per_second=bytes_per_second))
    text = f"The speed of the link from {_place(world, key)} was set to {format_link_speed(bytes_per_second)}"
    world.tell("link-speed", text, node=key[0])


def _set_link(world: World, link: Link) -> None:
    world.cluster.put(link)
    world.regroup = True
    if world.stopped or world.redirected or world.layout is None or world.layout.is_redirected:
        # The path to a coordinator may have been lost or restored with the link.
        world.storage_changed.update(dict.fromkeys(volume.lun for volume in world.cluster.volumes.values()))
    for san in world.cluster.sans.values():
        if san.network == link.network:
            # iSCSI uses this link, so access to disks is lost or restored with it.
            world.layout = None
            world.storage_changed.update(
                dict.fromkeys(lun.id for lun in world.cluster.luns.values() if lun.san == san.id)
            )
    for row in (world.rows.up(link.key), world.rows.down(link.key)):
        if row is not None:
            world.flows.sharing.set_capacity(row, link.goodput_bytes_per_second)


def _place(world: World, key: LinkKey) -> str:
    return f"{world.cluster.nodes[key[0]].name} to {world.cluster.networks[key[1]].name}"


def crash_node(world: World, node: NodeId) -> None:
    """Fail a node with all VMs on it. The other nodes notice it when they have missed enough heartbeats."""
    cluster = world.cluster
    record = cluster.nodes[node]
    world.joining.pop(node, None)
    world.hung.pop(node, None)
    world.drains.pop(node, None)
    was_in = hearing.is_alive(cluster, node)
    unnoticed = was_in or record.is_unnoticed
    cluster.put(
        replace(
            record, state=NodeState.DOWN, service=ServiceState.RUNNING, is_unnoticed=unnoticed, drain=DrainState.NONE
        )
    )
    world.tell("node-down", f"{record.name} has failed", Level.ERROR, node=node)
    losses.break_off(world, node)
    losses.lose_vms(world, node)
    world.regroup = True


def power_on_node(world: World, node: NodeId) -> None:
    """Start a node. It joins the cluster when it has started."""
    power_marks.count(world, node)
    record = world.cluster.nodes[node]
    if record.virtualisation_at_start is not None:
        virtualises = record.virtualisation_at_start
        record = replace(record, hardware_virtualisation=virtualises, virtualisation_at_start=None)
    world.cluster.put(replace(record, state=NodeState.JOINING))
    world.joining[node] = world.now_ns
    world.tell("node-boots", f"{world.cluster.nodes[node].name} is starting", node=node)
    due = world.now_ns + nanoseconds(NODE_BOOT_SECONDS)
    world.agenda.add(due, Class.NODE, NodeDue(node, world.now_ns))
    for vm in [world.cluster.vms[one] for one in world.cluster.vms_on(node)]:
        rests = vm.state in (VmState.OFF, VmState.SAVED) and vm.task is None and vm.can_run
        if rests and not vm.highly_available and vm.automatic.start is StartAction.ALWAYS:
            register.start_again(world, vm.id)


handles(CutLink)(lambda world, one: cut_link(world, (one.node, one.network)))
handles(RestoreLink)(lambda world, one: restore_link(world, (one.node, one.network)))
handles(SetLinkSpeed)(lambda world, one: set_link_speed(world, (one.node, one.network), one.bytes_per_second))
handles(CrashNode)(lambda world, one: crash_node(world, one.node))


@handles(PowerOnNode)
def _power_on(world: World, request: PowerOnNode) -> None:
    power_marks.keep_on(world, request.node)
    power_on_node(world, request.node)
