"""Paths and names of earlier releases that lead elsewhere, so that programs written for them keep working.

`MODULES` has the modules that have moved, `NAMES` the individual names that have moved or were renamed, and
`hvgui.old_calls` the functions that take other arguments. Nothing else in hvgui uses or knows the old names.
"""

from __future__ import annotations

import importlib
import sys
from collections.abc import Callable, Sequence
from functools import partial
from importlib.machinery import ModuleSpec
from types import ModuleType
from typing import TYPE_CHECKING, Any, cast

from hvgui.old_calls import CALLS, SAME_NAMES, VALUES, SameName, now

if TYPE_CHECKING:
    from importlib.abc import Loader

MODULES = {
    "engine.agenda": "engine.state.agenda",
    "engine.asked": "engine.requests",
    "engine.beginnings": "engine.requests",
    "engine.chaos": "engine.upkeep.chaos",
    "engine.chaos_clock": "engine.upkeep.chaos",
    "engine.checkpoint": "engine.saving.checkpoint",
    "engine.checkpoint_checks": "engine.saving.checkpoint_checks",
    "engine.checkpoint_formats": "engine.saving.checkpoint_formats",
    "engine.cluster_beginnings": "engine.requests",
    "engine.drains": "engine.upkeep.drains",
    "engine.due": "engine.state.agenda",
    "engine.ended_tasks": "engine.state.ended_tasks",
    "engine.failback": "engine.upkeep.failback",
    "engine.failback_looks": "engine.cluster_service.failback_looks",
    "engine.failover": "engine.cluster_service.failover",
    "engine.flows": "engine.state.flows",
    "engine.guests": "engine.state.guests",
    "engine.host_restarts": "engine.procedures.host_restarts",
    "engine.lifecycle_beginnings": "engine.procedures.lifecycle_requests",
    "engine.link_rows": "engine.state.link_rows",
    "engine.load_columns": "engine.state.load_columns",
    "engine.load_watch": "engine.upkeep.load_watch",
    "engine.machine_beginnings": "engine.requests",
    "engine.maintenance": "engine.procedures.maintenance",
    "engine.membership": "engine.cluster_service.membership",
    "engine.memory_columns": "engine.state.memory_columns",
    "engine.narrowing": "engine.saving.narrowing",
    "engine.observe": "engine.figures.observe",
    "engine.operations": "engine.state.operations",
    "engine.outlook": "engine.figures.outlook",
    "engine.ownership": "engine.state.ownership",
    "engine.power_choice": "engine.upkeep.power_choice",
    "engine.power_marks": "engine.state.power_marks",
    "engine.power_needs": "engine.upkeep.power_needs",
    "engine.power_saving": "engine.upkeep.power_saving",
    "engine.procedures.course": "engine.state.course",
    "engine.procedures.failover": "engine.cluster_service.failover_procedure",
    "engine.procedures.handovers": "engine.storage.handovers",
    "engine.procedures.procedure": "engine.state.procedure",
    "engine.procedures.saved_state": "engine.storage.saved_state",
    "engine.progress": "engine.figures.progress",
    "engine.randomness": "engine.physics.randomness",
    "engine.recovery": "engine.state.recovery",
    "engine.redirection": "engine.storage.redirection",
    "engine.register": "engine.state.register",
    "engine.resource_beginnings": "engine.procedures.resources",
    "engine.servers": "engine.procedures.servers",
    "engine.silence": "engine.cluster_service.silence",
    "engine.sink": "engine.state.sink",
    "engine.snapshot_beginnings": "engine.requests",
    "engine.storage_beginnings": "engine.requests",
    "engine.storage_growth": "engine.storage.growth",
    "engine.storage_io": "engine.storage.io",
    "engine.storage_layout": "engine.storage.layout",
    "engine.storage_watch": "engine.storage.watch",
    "engine.streams": "engine.state.streams",
    "engine.under_way": "engine.state.under_way",
    "engine.watch_checkpoint": "engine.saving.watch_checkpoint",
    "engine.watch_figures": "engine.upkeep.watch_figures",
    "engine.world": "engine.state.world",
    "lab.answers": "lab.messages.answers",
    "lab.balancing.execution": "lab.batch.balance_moves",
    "lab.branch_comparison": "lab.past.branch_comparison",
    "lab.checkpoint_thinning": "lab.file.checkpoint_thinning",
    "lab.chronicle": "lab.past.chronicle",
    "lab.crash_report": "lab.running.crash_report",
    "lab.drain_forecast": "lab.forecasts.drain_forecast",
    "lab.engine_loop": "lab.running.engine_loop",
    "lab.errors": "lab.messages.errors",
    "lab.figure_thinning": "lab.file.figure_thinning",
    "lab.figures": "lab.file.figures",
    "lab.finished_tasks": "lab.file.finished_tasks",
    "lab.forecast": "lab.forecasts.forecast",
    "lab.forecast_course": "lab.forecasts.forecast_course",
    "lab.forecast_together": "lab.forecasts.forecast_together",
    "lab.forecast_words": "lab.forecasts.forecast_words",
    "lab.forecasters": "lab.forecasts.forecasters",
    "lab.frames": "lab.messages.frames",
    "lab.history": "lab.file.history",
    "lab.journeys": "lab.workers.journeys",
    "lab.keeper": "lab.file.keeper",
    "lab.lab_address": "lab.file.lab_address",
    "lab.lab_branches": "lab.file.lab_branches",
    "lab.lab_claim": "lab.file.lab_claim",
    "lab.lab_connection": "lab.file.lab_connection",
    "lab.lab_drafts": "lab.file.lab_drafts",
    "lab.lab_file": "lab.file.lab_file",
    "lab.lab_lock": "lab.file.lab_lock",
    "lab.lab_migration": "lab.file.lab_migration",
    "lab.lab_reading": "lab.file.lab_reading",
    "lab.lab_schema": "lab.file.lab_schema",
    "lab.lab_writer": "lab.file.lab_writer",
    "lab.lines": "lab.file.lines",
    "lab.lived_by": "lab.file.lived_by",
    "lab.log_marks": "lab.file.log_marks",
    "lab.long_questions": "lab.running.long_questions",
    "lab.measured": "lab.measurements.measured",
    "lab.measured_comparison": "lab.measurements.measured_comparison",
    "lab.measured_model": "lab.measurements.measured_model",
    "lab.memory_course": "lab.forecasts.memory_course",
    "lab.moment_requests": "lab.scenarios.moment_requests",
    "lab.moments": "lab.file.moments",
    "lab.network_drives": "lab.file.network_drives",
    "lab.new_lab_file": "lab.file.new_lab_file",
    "lab.newest_only": "lab.workers.newest_only",
    "lab.older_rows": "lab.file.older_rows",
    "lab.outbox": "lab.running.outbox",
    "lab.pacing": "lab.workers.pacing",
    "lab.packed_world": "lab.file.packed_world",
    "lab.past_questions": "lab.past.past_questions",
    "lab.present_cluster": "lab.batch.present_cluster",
    "lab.refusals": "lab.messages.refusals",
    "lab.rehearsal": "lab.batch.rehearsal",
    "lab.replay": "lab.file.replay",
    "lab.request_outcome": "lab.batch.request_outcome",
    "lab.resumption": "lab.file.resumption",
    "lab.row_checks": "lab.file.row_checks",
    "lab.salvage": "lab.file.salvage",
    "lab.scenario": "lab.scenarios.scenario",
    "lab.scenario_balance": "lab.scenarios.scenario_balance",
    "lab.scenario_cluster": "lab.scenarios.scenario_cluster",
    "lab.scenario_copies": "lab.scenarios.scenario_copies",
    "lab.scenario_failover": "lab.scenarios.scenario_failover",
    "lab.scenario_failover_policy": "lab.scenarios.scenario_failover",
    "lab.scenario_guests": "lab.scenarios.scenario_guests",
    "lab.scenario_installation": "lab.scenarios.scenario_cluster",
    "lab.scenario_names": "lab.scenarios.scenario_names",
    "lab.scenario_profile": "lab.scenarios.scenario_profile",
    "lab.scenario_requests": "lab.scenarios.scenario_requests",
    "lab.scenario_resources": "lab.scenarios.scenario_resources",
    "lab.scenario_servers": "lab.scenarios.scenario_servers",
    "lab.scenario_snapshots": "lab.scenarios.scenario_snapshots",
    "lab.scenario_storage": "lab.scenarios.scenario_storage",
    "lab.scenario_table": "lab.scenarios.scenario_table",
    "lab.scenario_vms": "lab.scenarios.scenario_vms",
    "lab.session": "lab.running.session",
    "lab.snapshot_outlook": "lab.forecasts.snapshot_outlook",
    "lab.state_comparison": "lab.file.state_comparison",
    "lab.storage_variants": "lab.forecasts.storage_variants",
    "lab.telling": "lab.running.telling",
    "lab.time_travel": "lab.running.time_travel",
    "lab.unattended": "lab.batch.unattended",
    "lab.verification": "lab.batch.verification",
    "lab.vm_history": "lab.file.vm_history",
    "lab.wall_time": "lab.file.wall_time",
    "lab.whereabouts": "lab.batch.whereabouts",
    "lab.worker_process": "lab.workers.worker_process",
    "lab.write_failure": "lab.file.write_failure",
}
"""The current path of each module of the first release, both without `hvgui.`."""

NAMES = {
    "engine.agenda:ChaosDue": "engine.upkeep.chaos:ChaosDue",
    "engine.agenda:DiskDue": "engine.storage.watch:DiskDue",
    "engine.agenda:FailbackDue": "engine.cluster_service.failback_looks:FailbackDue",
    "engine.agenda:HangDue": "engine.procedures.service_faults:HangDue",
    "engine.agenda:HeartbeatsLost": "engine.cluster_service.membership:HeartbeatsLost",
    "engine.agenda:LunDue": "engine.storage.handovers:LunDue",
    "engine.agenda:MendDue": "engine.upkeep.chaos:MendDue",
    "engine.agenda:NodeDue": "engine.cluster_service.membership:NodeDue",
    "engine.agenda:PatchedDue": "engine.procedures.maintenance:PatchedDue",
    "engine.agenda:ProcedureDue": "engine.state.procedure:ProcedureDue",
    "engine.agenda:RecoveryDue": "engine.state.recovery:RecoveryDue",
    "engine.agenda:SilenceDue": "engine.cluster_service.membership:SilenceDue",
    "engine.agenda:StreamDue": "engine.state.streams:StreamDue",
    "engine.agenda:VolumeDue": "engine.storage.handovers:VolumeDue",
    "engine.balancing.placement:Step": "BalancingMove",
    "engine.balancing.score:Measure": "BalancedColumns",
    "engine.balancing.table:Table": "PossibleMoves",
    "engine.chaos_clock:come": "_come",
    "engine.membership:break_off": "engine.cluster_service.losses:break_off",
    "engine.membership:hand_over_votes": "engine.cluster_service.votes:hand_over_votes",
    "engine.membership:lose_vms": "engine.cluster_service.losses:lose_vms",
    "engine.physics.dirty_set:Span": "DirtySpan",
    "engine.physics.dirtying:Writer": "WrittenRegion",
    "engine.physics.migration_time:Guests": "GuestMemoryColumns",
    "engine.physics.storage:Layout": "StorageLayout",
    "engine.power_choice:Choice": "NodeToEmpty",
    "engine.procedures.inside_guests:METADATA_BYTES": "cluster.guest_disks:METADATA_BYTES",
    "engine.procedures.network_faults:HANG_SECONDS": "engine.procedures.service_faults:HANG_SECONDS",
    "engine.randomness:Stream": "RandomStream",
    "engine.storage_watch:CRITICAL_FREE_BYTES": "requests.storage_room:CRITICAL_FREE_BYTES",
    "exchange.imports.ovf:MOST_MACHINES": "exchange.imports.ovf_document:MOST_SYSTEMS",
    "exchange.inventory_storage:Place": "FileLocation",
    "lab.forecast:Run": "ForecastRun",
    "lab.forecast_course:Course": "ForecastCourse",
    "lab.frames:Comparison": "BranchComparison",
    "lab.frames:Figures": "FigureHistory",
    "lab.lab_file:BUSY_SECONDS": "lab.file.lab_connection:BUSY_SECONDS",
    "lab.lab_reading:Command": "LoggedRequest",
    "lab.lab_reading:Facts": "LabDescription",
    "lab.lines:Place": "LineMoment",
    "lab.scenario_cluster:ROLES": "exchange.new_lab_command:ROLES",
    "lab.scenario_table:Source": "ScenarioText",
    "lab.session:SUFFIX": "lab.running.session_file:SUFFIX",
    "lab.validation.running:CalledOffError": "ValidationCalledOffError",
    "lab.what_if.studies:CalledOffError": "StudyCalledOffError",
}
"""What each `module:name` is called today. Without a module, it's in the same one."""

_WITH_OLD_NAMES = {key.partition(":")[0] for key in (*NAMES, *CALLS, *VALUES, *SAME_NAMES)}


def _old_name(old: str, name: str) -> Any:
    """Return the object that an old name in a module refers to. Raises AttributeError if there was no such name."""
    key = f"{old}:{name}"
    if key in NAMES:
        return now(NAMES[key] if ":" in NAMES[key] else f"{MODULES.get(old, old)}:{NAMES[key]}")
    if key in CALLS:
        return CALLS[key]
    if key in VALUES:
        return VALUES[key]()
    raise AttributeError(f"module 'hvgui.{old}' has no attribute '{name}'")


def _either_function(present: Any, same: SameName) -> Callable[..., Any]:
    """Return a function that accepts both the old and the current arguments."""

    def either(*values: Any, **named: Any) -> Any:
        return (same.adapter if same.is_old(values, named) else present)(*values, **named)

    for name in ("__module__", "__name__", "__qualname__", "__doc__"):
        setattr(either, name, getattr(present or same.adapter, name))
    return either


def _either_class(present: Any, same: SameName) -> Any:
    """Return a class that stands in for another one and accepts both the old and the current arguments."""
    either = _either_function(present, same)
    inspect = importlib.import_module("inspect")
    standing_for = {
        "__call__": lambda _, *values, **named: either(*values, **named),
        "__signature__": inspect.signature(either),
        "__instancecheck__": lambda _, one: isinstance(one, present),
        "__subclasscheck__": lambda _, one: issubclass(one, present),
    }
    try:
        kind = type("StandingFor", (type(present),), standing_for)
    except TypeError:  # older versions of msgspec don't allow it; they get today's arguments only
        return present
    return kind(present.__name__, (present,), {"__module__": present.__module__, "__doc__": present.__doc__})


def _add_same_names(module: ModuleType, old: str) -> None:
    for key, same in SAME_NAMES.items():
        if key.startswith(f"{old}:"):
            owner, _, name = key.partition(":")[2].rpartition(".")
            holder = getattr(module, owner) if owner else module
            present = getattr(holder, name, None)
            setattr(holder, name, (_either_class if isinstance(present, type) else _either_function)(present, same))


class _OldModule(ModuleType):
    """A module at its old path that has old names. All others are those of the module at the new path."""

    def __getattr__(self, name: str) -> Any:
        old = self.__name__.removeprefix("hvgui.")
        try:
            return _old_name(old, name)
        except AttributeError:
            present = importlib.import_module(f"hvgui.{MODULES[old]}")
            if name == "__all__":  # for `import *`
                gone = (key.partition(":")[2] for key in (*NAMES, *CALLS, *VALUES) if key.startswith(f"{old}:"))
                return [*(one for one in vars(present) if not one.startswith("_")), *gone]
            return getattr(present, name)


class OldPaths:
    """Imports a module by its old path, and adds the old names to a module that hasn't moved.

    It has the methods of a finder and of a loader. Their base classes in `importlib.abc` would take longer to import
    than the rest of this package's `__init__`.
    """

    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Find a module. Python calls this first for every import."""
        package, _, old = fullname.partition(".")
        if package != "hvgui" or (old not in MODULES and old not in _WITH_OLD_NAMES):
            return None
        others = (finder for finder in sys.meta_path if finder is not self and hasattr(finder, "find_spec"))
        specs = (finder.find_spec(fullname, path, target) for finder in others)
        spec = next((one for one in specs if one is not None), None)
        if spec is None:
            return ModuleSpec(fullname, cast("Loader", self)) if old in MODULES else None
        spec.loader_state, spec.loader = spec.loader, cast("Loader", self)
        return spec

    def create_module(self, spec: ModuleSpec) -> None:
        """Let Python create an empty module, which `exec_module` fills or replaces."""

    def exec_module(self, module: ModuleType) -> None:
        """Load a module as usual and add its old names, or put the one from the new path into its place."""
        old, spec = module.__name__.removeprefix("hvgui."), module.__spec__
        if spec is not None and spec.loader_state is not None:
            loader = module.__loader__ = spec.loader = spec.loader_state
            spec.loader_state = None
            loader.exec_module(module)
            vars(module)["__getattr__"] = partial(_old_name, old)
        elif old in _WITH_OLD_NAMES:
            module.__class__ = _OldModule
        else:
            sys.modules[module.__name__] = importlib.import_module(f"hvgui.{MODULES[old]}")
        _add_same_names(module, old)


def keep_old_paths() -> None:
    """Make old paths and names resolve to their current locations."""
    if not any(isinstance(finder, OldPaths) for finder in sys.meta_path):
        sys.meta_path.insert(0, OldPaths())
