"""Rolling maintenance: one node after the other is drained, restarted if necessary, and resumed."""

from __future__ import annotations

import enum

import msgspec

from hvgui.cluster.ids import NodeId, VmId


class PlanState(enum.Enum):
    """The state of a maintenance plan."""

    NONE = "none"
    """There has been no plan yet."""
    RUNNING = "running"
    COMPLETED = "completed"
    FAILED = "failed"
    CANCELLED = "cancelled"


class PlanStep(enum.Enum):
    """What the plan is doing with its present node."""

    DRAINING = "draining"
    RESTARTING = "restarting"
    """It is being patched and boots."""
    RETURNING = "returning"
    """It has been resumed, and its VMs move back."""


class MaintenancePlan(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The maintenance plan in progress, or the last one."""

    state: PlanState = PlanState.NONE
    nodes: tuple[NodeId, ...] = ()
    """The remaining nodes. The first is the current one."""
    done: tuple[NodeId, ...] = ()
    restarts: bool = True
    """Whether each node is restarted; else it is only drained and resumed."""
    offline_seconds: float = 300.0
    """How long a node is off for its patches before it boots."""
    step: PlanStep = PlanStep.DRAINING
    began_ns: int = 0
    step_since_ns: int = 0
    message: str = ""
    """Why it failed, as a sentence."""
    saved: tuple[VmId, ...] = ()
    """VMs that are not clustered and were saved for a restart of their node: they start again with it."""
    release: str = ""
    """The Windows Server release that each node gets meanwhile; empty: it keeps its own."""
    failback: bool = False
    """Whether the VMs of each node return to it before the next one is drained."""

    @property
    def present(self) -> NodeId | None:
        """Return the node that the plan is working on. None: no plan is in progress."""
        return self.nodes[0] if self.nodes and self.state is PlanState.RUNNING else None

    def called(self, nodes: str = "") -> str:
        """Return what the plan does, as the start of a sentence. `nodes`: their names, or their number."""
        of = f" of {nodes}" if nodes else ""
        return f"The upgrade{of} to Windows Server {self.release}" if self.release else f"Rolling maintenance{of}"
