"""Operations: work on a node, a volume or a LUN that a request has started. Work on a single VM is a task instead.

Examples are a drain, a rolling restart of nodes, or a Cluster service that stops. The request is accepted immediately,
and its work finishes later. The latest finished operations are kept, so that every observer of the cluster sees their
results. So is work on a VM that took no time and therefore had no task, such as a revert.
"""

from __future__ import annotations

import msgspec
from msgspec.structs import replace

from hvgui.cluster.ids import LunId, NodeId, TaskId, VmId, VolumeId
from hvgui.cluster.tasks import TaskState

KEPT = 100
"""How many finished operations are kept."""


class Operation(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One operation. `subject` is the name of its object, which may not exist anymore."""

    id: TaskId
    """Operations and tasks share one sequence of IDs."""
    request: str
    """The name of the request that began it: `drain-node`."""
    subject: str
    asked_ns: int
    node: NodeId | None = None
    volume: VolumeId | None = None
    lun: LunId | None = None
    vm: VmId | None = None
    to: NodeId | None = None
    """The node that is to own the volume or LUN."""
    snapshot: int = 0
    state: TaskState = TaskState.RUNNING
    ended_ns: int | None = None
    message: str = ""
    """How it ended, in whole sentences."""


class Operations(msgspec.Struct, frozen=True, omit_defaults=True):
    """The cluster's operations, oldest first."""

    running: tuple[Operation, ...] = ()
    ended: tuple[Operation, ...] = ()

    def found(self, operation: TaskId) -> Operation | None:
        """Return the operation with this number. None: there is none, or it finished long ago."""
        return next((one for one in (*self.running, *self.ended) if one.id == operation), None)

    def begun(self, operation: Operation) -> Operations:
        """Return the operations with a new one."""
        return replace(self, running=(*self.running, operation))

    def with_end(self, operation: Operation) -> Operations:
        """Return the operations with one of them finished."""
        running = tuple(one for one in self.running if one.id != operation.id)
        return Operations(running, (*self.ended, operation)[-KEPT:])
