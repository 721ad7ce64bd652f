"""The base of all procedures: work that takes time, which timers, transfers and failures move to its next step."""

from typing import TYPE_CHECKING, Any, ClassVar

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import LinkKey
from hvgui.cluster.records.storage import VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.network.switches import SWITCH_LEARNED, ports
from hvgui.cluster.values.ids import NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS, nanoseconds
from hvgui.engine.state import streams
from hvgui.engine.state.agenda import AgendaEntry, Class, handles
from hvgui.engine.state.in_progress import Before

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


class Procedure(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """Something that takes time. Each method is called when something happens, and does nothing by default.

    A method changes the world: it replaces the procedure's record with the next one, or ends its task.
    """

    task: TaskId
    vm: VmId
    source: NodeId
    target: NodeId
    started_ns: int
    stalls_before: Before = Before()
    """The stalls of the VM's stream when the procedure began."""
    stamp: int = 0
    """Counts the timers that were set, so that older ones can be ignored."""

    group: tuple[TaskId, ...] = ()
    """The tasks of the VMs that share a LUN with it and move with it."""
    ignores_rules: bool = False
    """Whether a user has allowed it to break affinity rules."""

    writes_elsewhere: ClassVar[bool] = False
    """Whether the procedure may write to a location that has none of the VM's disks."""

    @property
    def new_files(self) -> tuple[VirtualDisk, ...]:
        """Return the files being created that the VM doesn't use yet."""
        return ()

    def new_files_lost(self, world: World, cause: str) -> None:
        """Called when the location of the new files is repurposed."""
        self.storage_lost(world, cause)

    def elsewhere_lost(self, world: World) -> str:
        """Return why another location isn't accessible, as a sentence fragment. Empty: it is."""
        del world
        return ""

    def timer(self, world: World) -> None:
        """Called when the timer expires."""

    def flow_ended(self, world: World) -> None:
        """Called when the data has been sent."""

    def cancel(self, world: World) -> None:
        """Called when the task is canceled at a step that allows it."""

    def room_made(self, world: World) -> None:
        """Called when the memory that the procedure was waiting for is available."""

    def link_lost(self, world: World, key: LinkKey) -> None:
        """Called when a node's network link fails."""

    def node_lost(self, world: World, node: NodeId) -> None:
        """Called when the source or target fails. The procedure decides what happens to the VM there."""

    def storage_lost(self, world: World, cause: str) -> None:
        """Called when the owner loses access to one of the VM's disks.

        `cause` says why. If the VM is still running afterwards, it is paused.
        """

    def guest_gave_up(self, world: World) -> None:
        """Called when the VM fails from a disk timeout before the procedure has started working on it."""

    def storage_changed(self, world: World) -> None:
        """Called when the VM's disks are accessible, possibly over a different path."""

    @property
    def waits_to_start(self) -> bool:
        """Return whether the procedure's VM starts on the target once fewer others are starting there."""
        return False

    @property
    def waits_in_turn(self) -> bool:
        """Return whether the procedure's VM waits until the group sets that its own depends on have started."""
        return False

    def turn_to_start(self, world: World) -> None:
        """Called when the VM may start."""

    @property
    def waits_for_group(self) -> bool:
        """Return whether the procedure's VM is stopped and waits for others that share its LUN."""
        return False

    def group_ready(self, world: World) -> None:
        """Called when all VMs that share the LUN have stopped."""

    def group_broken(self, world: World, why: str) -> None:
        """Called when a VM that shares the LUN can't move."""

    def turned_off(self, world: World) -> None:
        """Called when the VM is turned off during the procedure."""


class ProcedureDue(AgendaEntry, frozen=True, gc=False, tag="procedure"):
    """A procedure's timer has expired."""

    task: TaskId
    stamp: int

    has_stamp: ClassVar[bool] = True

    def counts(self, world: World) -> bool:
        procedure = world.procedures.get(self.task)
        return procedure is not None and procedure.stamp == self.stamp


handles(ProcedureDue)(lambda world, entry: world.procedures[entry.task].timer(world))


def keep[P: Procedure](world: World, procedure: P) -> P:
    """Save the new state of a procedure."""
    world.procedures[procedure.task] = procedure
    return procedure


def keep_until[P: Procedure](world: World, procedure: P, seconds: float, order: Class = Class.STEP) -> P:
    """Save the new state of a procedure and set its timer, replacing any earlier timer."""
    world.procedures[procedure.task] = procedure = replace(procedure, stamp=procedure.stamp + 1)
    due_ns = world.now_ns + nanoseconds(seconds)
    world.agenda.add(due_ns, order, ProcedureDue(procedure.task, procedure.stamp))
    return procedure


def seconds_since(world: World, moment_ns: int) -> float:
    """Return the seconds since a moment."""
    return (world.now_ns - moment_ns) / NANOSECONDS


def announce_new_port(world: World, procedure: Procedure) -> None:
    """Log the ARP packet that a moved VM sends to update the switch's address table."""
    cluster = world.cluster
    if not cluster.surroundings.switch:
        return
    vm = cluster.vms[procedure.vm]
    plugged = ports(cluster)
    for adapter in vm.adapters:
        if adapter.network is None:
            continue
        before, after = ((node, adapter.network) for node in (procedure.source, procedure.target))
        if before not in plugged or after not in plugged:
            continue
        text = (
            f"{cluster.surroundings.switch}: an ARP packet of {vm.name} moved {adapter.mac} from port "
            f"{plugged[before]} to port {plugged[after]}"
        )
        world.log_event(SWITCH_LEARNED, text, vm=vm.id, node=procedure.target, task=procedure.task)


def procedure_fields(world: World, task: TaskId, vm: VirtualMachine, target: NodeId) -> dict[str, Any]:
    """Return the values that every procedure keeps from its beginning."""
    return {
        "task": task,
        "vm": vm.id,
        "source": vm.owner,
        "target": target,
        "started_ns": world.now_ns,
        "stalls_before": streams.stream_before(world, vm.id),
    }
