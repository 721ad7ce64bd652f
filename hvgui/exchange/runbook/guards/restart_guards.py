"""The guards before drained nodes are restarted, with what each would say of a cluster.

A runbook runs their lines. A patch night leaves the restart to a person, and asks for their obstacles instead.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import chain
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.labels import label
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage import VolumeState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.runbook.core.guard import Guard, Obstacle, WayPast
from hvgui.exchange.runbook.guards import common_guards, drain_guards
from hvgui.requests.core.powershell import is_2012, quoted, quoted_list
from hvgui.requests.core.request import node_name


class RestartGuards(NamedTuple):
    """The guards of a restart by their subjects, in the order of a script. A cluster may need none on a subject."""

    node_states: tuple[Guard, ...]
    clustered_vms: tuple[Guard, ...]
    roles: tuple[Guard, ...]
    witness: tuple[Guard, ...]
    volumes: tuple[Guard, ...]
    storage_jobs: tuple[Guard, ...]
    drives: tuple[Guard, ...]
    unclustered_vms: tuple[Guard, ...]

    @property
    def in_order(self) -> tuple[Guard, ...]:
        """Return all guards."""
        return tuple(chain.from_iterable(self))


def restart_guards(
    cluster: Cluster, nodes: Sequence[NodeId], stopped: Collection[VmId], were_online: Collection[VmId] = ()
) -> RestartGuards:
    """Return the guards that the cluster can do without drained nodes.

    `stopped` has the VMs that may be off. `were_online` has those that have run earlier, which a script notes itself.
    """
    return RestartGuards(
        (_are_paused(cluster, nodes),),
        tuple(_is_drained(cluster, node) for node in nodes),
        (_are_still_online(cluster, stopped, were_online),),
        (drain_guards.has_witness(cluster),),
        tuple(_others_reach_volumes(cluster, nodes)),
        tuple(_no_storage_job_runs(cluster)),
        tuple(_others_have_their_drives(cluster, node, nodes) for node in nodes if node in cluster.pool.nodes),
        tuple(guard for node in nodes for guard in _has_no_unclustered_vms(cluster, node)),
    )


# The nodes themselves


def _are_paused(cluster: Cluster, nodes: Sequence[NodeId]) -> Guard:
    obstacles = (
        Obstacle("not-paused", f"{node.name} is {node.state_text}, not paused.", "Drain it first.", node.name)
        for node in (cluster.nodes[node_id] for node_id in nodes)
        if node.state is not NodeState.PAUSED
    )
    return Guard(f"Assert-Node {quoted_list(node_name(cluster, node) for node in nodes)} Paused", tuple(obstacles))


def _is_drained(cluster: Cluster, node: NodeId) -> Guard:
    clustered = (vm for vm in cluster.vms_owned_by(node) if vm.highly_available)
    return Guard(common_guards.is_drained(cluster, node), _still_running(cluster, clustered))


def _has_no_unclustered_vms(cluster: Cluster, node: NodeId) -> Iterator[Guard]:
    unclustered = [vm for vm in cluster.vms_owned_by(node) if not vm.highly_available]
    for line in common_guards.has_no_unclustered_vms(cluster, node):
        yield Guard(line, _still_running(cluster, unclustered))


def _still_running(cluster: Cluster, vms: Iterable[VirtualMachine]) -> tuple[Obstacle, ...]:
    """These include the VMs that a line excepts because its rehearsal has stopped them: nobody has done that here."""
    obstacles = []
    for vm in vms:
        if vm.state.holds_memory:
            text = f"{vm.name} still runs on {node_name(cluster, vm.owner)}."
            obstacles.append(Obstacle("still-running", text, "Move it or shut it down.", vm.name))
    return tuple(obstacles)


# The rest of the cluster


def _are_still_online(cluster: Cluster, stopped: Collection[VmId], were_online: Collection[VmId]) -> Guard:
    """Somebody may have stopped a VM on purpose, so this can be accepted."""
    obstacles = []
    for vm in (cluster.vms[vm_id] for vm_id in were_online if vm_id not in stopped):
        if vm.highly_available and common_guards.state_of(vm) != "Online":
            text = f"{vm.name} was online, and is {'failed' if vm.is_failed else label(vm.state)} now."
            obstacles.append(_acceptable("role-offline", text, "Find out why before you go on.", vm.name))
    return Guard(common_guards.are_still_online(cluster, stopped), tuple(obstacles))


def _others_reach_volumes(cluster: Cluster, nodes: Sequence[NodeId]) -> Iterator[Guard]:
    """A restart may cure the lost path of its own node, so that only warns."""
    drained = f" -Drained {quoted_list(node_name(cluster, node) for node in nodes)}" if is_2012(cluster) else ""
    volumes = [volume for volume in cluster.volumes.values() if volume.state is not VolumeState.OFFLINE]
    obstacles = (*drain_guards.lost_paths(cluster, volumes, drained=nodes), *_troubled_volumes(cluster))
    for line in common_guards.has_storage(cluster, is_direct=True):
        yield Guard(line + drained, obstacles)


def _troubled_volumes(cluster: Cluster) -> Iterator[Obstacle]:
    """A line excepts the volumes that its lab has in these states, which only its user can have meant."""
    for volume in cluster.volumes.values():
        if not volume.share and volume.state is not VolumeState.DIRECT:
            text = f"The state of {volume.name} is '{label(volume.state)}'."
            yield _acceptable("volume-state", text, "Find out why before you go on.", volume.name)


def _no_storage_job_runs(cluster: Cluster) -> Iterator[Guard]:
    """The repairs that wait for a paused node are suspended, and don't count."""
    obstacles = list(drain_guards.rebalance_obstacles(cluster))
    if cluster.pool.is_repairing:
        remedy = "Wait until that has finished."
        obstacles.append(Obstacle("pool-busy", "The pool is being repaired.", remedy, way_past=WayPast.WAITING))
    for line in common_guards.pool_is_repaired(cluster, is_paused=True):
        yield Guard(line, tuple(obstacles))


def _others_have_their_drives(cluster: Cluster, node: NodeId, drained: Collection[NodeId]) -> Guard:
    obstacles = list(drain_guards.drive_obstacles(cluster, drained=drained))
    for other in cluster.pool.in_maintenance:
        if other not in drained:
            name = node_name(cluster, other)
            text = f"Drives of {name} are in maintenance mode."
            obstacles.append(Obstacle("drives-suspended", text, "End that first, and wait for the repair.", name))
    return Guard(f"Assert-OtherDrives {quoted(node_name(cluster, node))}", tuple(obstacles))


def _acceptable(code: str, text: str, remedy: str, name: str) -> Obstacle:
    """Return an obstacle that a runbook gets past with `-Ignore`."""
    return Obstacle(code, text, remedy, name, way_past=WayPast.CHECK_BOX, object_id=name)
