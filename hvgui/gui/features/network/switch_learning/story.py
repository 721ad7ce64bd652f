"""Decides which VM the Switch tab tells of, and how far the switch has followed its move."""

import enum
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import MachineRole
from hvgui.cluster.records.tasks import Phase, Task, TaskState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import ANNOUNCED_MOVES, NetworkOutages, SwitchRow, ports, switch_table
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId


class SwitchStage(enum.Enum):
    """What the switch knows about a VM."""

    RESTING = enum.auto()
    """The switch has the right port, and no migration has led there."""
    COPYING = enum.auto()
    """The VM still runs at the old port."""
    PAUSED = enum.auto()
    """The VM runs nowhere, and packets still go to the old port."""
    ANNOUNCING = enum.auto()
    """The VM runs at the new port, and its ARP packet is on the way."""
    LEARNED = enum.auto()


class NodePort(NamedTuple):
    """A node, and the port of the switch that it's plugged into."""

    node: NodeId
    port: int


class SwitchStory(NamedTuple):
    """One VM as the switch sees it."""

    vm: VirtualMachine
    mac: str
    stage: SwitchStage
    known: NodePort
    """Where the switch sends the VM's packets."""
    other: NodePort | None
    """The other end of the migration. Without a migration it's any other node, if there is one."""
    task: Task | None
    """None while it's resting."""
    client: str
    """The name of a client on the VM's network. Empty: the lab names none."""
    outage: str
    """Why the VM has no network where it runs, as a clause. Empty: it has."""

    @property
    def old_port(self) -> int | None:
        """The port that the switch has just replaced in its table."""
        if self.stage is SwitchStage.LEARNED and self.other is not None:
            return self.other.port
        return None


def tell_switch_story(cluster: Cluster, last_move: Task | None) -> SwitchStory | None:
    """Return the story of the VM that is migrating, or else of the one that moved last, or else of any VM.

    None: the switch knows no VM.
    """
    rows: dict[VmId, SwitchRow] = {}
    for row in switch_table(cluster):
        rows.setdefault(row.vm, row)
    if not rows:
        return None
    running = [task for task in cluster.tasks.values() if task.vm in rows and _is_migrating(task)]
    if running:
        task = max(running, key=lambda candidate: candidate.id)
        return _story_of_row(cluster, rows[task.vm], task)
    if last_move is not None and last_move.vm in rows:
        row = rows[last_move.vm]
        # After other moves the VM boots, perhaps with another MAC address, so no entry is corrected.
        is_announced = last_move.kind in ANNOUNCED_MOVES and last_move.target == row.node
        return _story_of_row(cluster, row, last_move if is_announced else None)
    with_video = (row for row in rows.values() if cluster.vms[row.vm].clients.video is not None)
    return _story_of_row(cluster, next(with_video, next(iter(rows.values()))), None)


def _is_migrating(task: Task) -> bool:
    return task.kind in ANNOUNCED_MOVES and task.state is TaskState.RUNNING


def _story_of_row(cluster: Cluster, row: SwitchRow, task: Task | None) -> SwitchStory:
    vm = cluster.vms[row.vm]
    network = next(adapter.network for adapter in vm.adapters if adapter.mac == row.mac)
    others = {node: port for (node, link), port in ports(cluster).items() if link == network and node != row.node}
    other = None
    if task is not None:
        other_node = task.source if task.state.has_ended else task.target
        if other_node in others:
            other = NodePort(other_node, others[other_node])
        else:
            task = None  # That node was removed, or isn't plugged in.
    if other is None and others:
        other = NodePort(*min(others.items()))
    outage = NetworkOutages(cluster).cause(vm, vm.owner)
    known = NodePort(row.node, row.port)
    return SwitchStory(vm, row.mac, _stage_of(task), known, other, task, _client_on(cluster, network), outage)


def _stage_of(task: Task | None) -> SwitchStage:
    if task is None:
        return SwitchStage.RESTING
    if task.state.has_ended:
        return SwitchStage.LEARNED
    if task.phase in (Phase.SETUP, Phase.COPYING):
        return SwitchStage.COPYING
    if task.phase is Phase.ARP:
        return SwitchStage.ANNOUNCING
    return SwitchStage.PAUSED


def _client_on(cluster: Cluster, network: NetworkId | None) -> str:
    for machine in cluster.surroundings.machines:
        if machine.role is MachineRole.CLIENT and machine.network == network:
            return machine.name
    return ""
