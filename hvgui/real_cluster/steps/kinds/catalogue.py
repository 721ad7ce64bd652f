"""All kinds of real steps. A request that has none stays a runbook."""

from __future__ import annotations

from typing import Any

from hvgui.exchange.recording.step_records import StepGoal
from hvgui.real_cluster.steps.kinds.drain_and_resume import DrainStep, ResumeStep
from hvgui.real_cluster.steps.kinds.importing import ImportStep
from hvgui.real_cluster.steps.kinds.kind import KindOfStep
from hvgui.real_cluster.steps.kinds.migration import CancelMigrationStep, MigrateStep
from hvgui.real_cluster.steps.kinds.power import ShutDownStep, StartVmStep
from hvgui.real_cluster.steps.kinds.vm_changes import AddDiskStep, CheckpointStep, MemoryStep
from hvgui.requests.core.request import Request

_KINDS: tuple[KindOfStep[Any], ...] = (
    MigrateStep(),
    CancelMigrationStep(),
    StartVmStep(),
    ShutDownStep(),
    DrainStep(),
    ResumeStep(),
    MemoryStep(),
    CheckpointStep(),
    AddDiskStep(),
    ImportStep(),
)
_BY_REQUEST = {kind.request_type: kind for kind in _KINDS}
_BY_RECORD = {kind.recorded_as: kind for kind in _KINDS}


def is_real_step(request: Request) -> bool:
    """Return whether there is a kind of step for a request."""
    return type(request) in _BY_REQUEST


def kind_for(request: Request) -> KindOfStep[Any]:
    """Return the kind of step that carries out a request."""
    return _BY_REQUEST[type(request)]


def kind_of(goal: StepGoal) -> KindOfStep[Any]:
    """Return the kind of a step that was proposed or recorded."""
    return _BY_RECORD[goal.kind]
