"""A load balancing plan: live migrations in a feasible order, and their result."""

import enum

import msgspec

from hvgui.cluster.records.balancing import Policy
from hvgui.cluster.records.tasks import Task, TaskState
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.harm import NO_HARM, Harm
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import in_seconds


class LoadBasis(enum.Enum):
    """Which loads a plan is based on."""

    USUAL = "usual"
    """The guests' average demand."""
    NOW = "now"
    """The guests' demand in the current second."""


class PlannedMove(msgspec.Struct, frozen=True, gc=False):
    """One live migration of a plan, with its forecast."""

    vm: VmId
    source: NodeId
    target: NodeId
    round: int
    """From 1. The moves of a round run at the same time; a round begins when the one before has ended."""
    seconds: float
    blackout_seconds: float
    memory_bytes: int
    on_the_way: bool = False
    """Whether the move only makes room, so that the VM moves again in a later round."""
    task: Task | None = None
    """How the move ended when the plan was tried on a copy of the lab. None: its times are the planner's estimate."""

    def as_tried(self, task: Task) -> PlannedMove:
        """Return the move with the times of its simulated task, if that has succeeded."""
        if task.state is not TaskState.SUCCEEDED or task.result is None or task.ended_ns is None:
            return self
        seconds = in_seconds(task.ended_ns - task.asked_ns)
        return msgspec.structs.replace(self, seconds=seconds, blackout_seconds=task.result.blackout_seconds, task=task)


class LeftOut(msgspec.Struct, frozen=True):
    """A live migration that would improve the balance, but isn't possible.

    It also stands for a VM that stays on a node that was to be emptied or relieved. Then `target` is that node, too.
    """

    vm: VmId
    source: NodeId
    target: NodeId
    reason: str


class NodeBalance(msgspec.Struct, frozen=True, gc=False):
    """The load of a node before and after the plan. Shares are 0..1."""

    node: NodeId
    vms_before: int
    vms_after: int
    memory_before: float
    """Share of the node's physical memory that is in use, without the root's reserve."""
    memory_after: float
    processor_before: float
    """The processor demand of its VMs, as a share of its logical processors."""
    processor_after: float
    covered_before: bool
    """Whether the others have room for its VMs if it fails."""
    covered_after: bool


class BalancePlan(msgspec.Struct, frozen=True):
    """A plan for the whole cluster."""

    policy: Policy
    moves: tuple[PlannedMove, ...]
    """In the order in which they begin."""
    left_out: tuple[LeftOut, ...]
    score_before: float
    """The cluster score of Ganeti's hbal: 0 is a perfect balance."""
    score_after: float
    nodes: tuple[NodeBalance, ...]
    seconds: float
    """All rounds, one after the other."""
    emptied: tuple[NodeId, ...] = ()
    """Nodes that have no VMs left and can be turned off."""
    assessment: Assessment = Assessment()
    """The load, the rules and N-1 capacity of the cluster after the plan."""
    doubt: str = ""
    """Why N-1 capacity is unknown, as a clause. No node counts as covered then."""
    harm: Harm = NO_HARM
    """What happens to VMs when the plan is tried, and in the minutes after it."""

    @property
    def rounds(self) -> int:
        """Return the number of rounds."""
        return max((move.round for move in self.moves), default=0)

    def round_of(self, number: int) -> tuple[PlannedMove, ...]:
        """Return the live migrations of one round, which run at the same time."""
        return tuple(move for move in self.moves if move.round == number)
