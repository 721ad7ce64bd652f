"""All kinds of real steps. A request that has none stays a runbook."""

from typing import Any

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.recording.step_records import StepGoal
from hvgui.real_cluster.steps.kinds.copying import CopyStep
from hvgui.real_cluster.steps.kinds.creating import NewVmStep
from hvgui.real_cluster.steps.kinds.deleting import DeleteVmStep
from hvgui.real_cluster.steps.kinds.drain_and_resume import DrainStep, ResumeStep
from hvgui.real_cluster.steps.kinds.importing import ImportStep
from hvgui.real_cluster.steps.kinds.kind import KindOfStep
from hvgui.real_cluster.steps.kinds.migration import CancelMigrationStep, MigrateStep
from hvgui.real_cluster.steps.kinds.moving_storage import CancelStorageMoveStep, MoveStorageStep, RefreshRoleStep
from hvgui.real_cluster.steps.kinds.vm_rows import ROWS
from hvgui.real_cluster.steps.kinds.vm_step import VmStep
from hvgui.requests.core.powershell import NOTHING
from hvgui.requests.core.request import Request

_KINDS: tuple[KindOfStep[Any], ...] = (
    MigrateStep(),
    CancelMigrationStep(),
    DrainStep(),
    ResumeStep(),
    ImportStep(),
    CopyStep(),
    NewVmStep(),
    MoveStorageStep(),
    CancelStorageMoveStep(),
    RefreshRoleStep(),
    DeleteVmStep(),
    *map(VmStep, ROWS),
)
_REQUEST_TYPES = frozenset(kind.request_type for kind in _KINDS)
_BY_RECORD = {kind.recorded_as: kind for kind in _KINDS}


def is_real_step(request: Request) -> bool:
    """Return whether there is a kind of step for a request."""
    return type(request) in _REQUEST_TYPES


def has_row(request: Request) -> bool:
    """Return whether the general step carries out a request."""
    return is_real_step(request) and isinstance(kind_for(request), VmStep)


def is_sent_in_turn(request: Request) -> bool:
    """Return whether the step of a request can be one of several that follow one another."""
    return is_real_step(request) and kind_for(request).is_sent_in_turn


def kind_for(request: Request) -> KindOfStep[Any]:
    """Return the kind of step that carries out a request."""
    return next(kind for kind in _KINDS if kind.request_type is type(request) and kind.applies_to(request))


def kind_of(goal: StepGoal) -> KindOfStep[Any]:
    """Return the kind of a step that was proposed or recorded."""
    return _BY_RECORD[goal.kind]


def changes_nothing(request: Request, cluster: Cluster) -> bool:
    """Return whether a request has no command to send, because everything is already as it asks."""
    return request.statements(cluster) == NOTHING
