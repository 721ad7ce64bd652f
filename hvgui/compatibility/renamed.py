"""What has changed in classes and functions that a program can reach without an old module path or name.

Below the tables are the warning about an old name, and the descriptor that keeps one. Today's code imports this module,
so it must stay a leaf: `hook` loads the adapters, and with them the engine.
"""

from __future__ import annotations

import sys
import warnings
from operator import attrgetter
from types import FrameType, FunctionType
from typing import Any

OLD_MEMBERS: dict[str, dict[str, str]] = {
    "cluster.records.nodes:Node": {"state_words": "state_text"},
    "cluster.records.settings:MaintenancePlan": {"called": "title"},
    "engine.shortcuts.memory_forecast:FastMemory": {"outlook": "forecast"},
    "engine.shortcuts.memory_forecast:MemoryAhead": {"follow": "continue_from"},
    "engine.shortcuts.memory_forecast:MemoryRest": {"follow": "update_vm"},
    "engine.state.guests:Guests": {
        "burden": "own_processors",
        "follow": "update_vm",
        "follow_motion": "update_state",
        "follow_nodes": "update_nodes",
        "reach": "advance_to_second",
        "set_burden": "set_own_processors",
        "wanted_at": "curve_values_at",
    },
    "engine.state.load_columns:LoadColumns": {"take_all": "add_samples"},
    "engine.state.memory_columns:MemoryColumns": {
        "before": "last_demand",
        "hear": "record_demand",
        "is_dynamic": "any_can_change",
        "low": "minimum",
        "parts": "can_change",
    },
    "engine.state.world:World": {"tell": "log_event"},
    "engine.storage.transfers:FileWriting": {"way": "flow_links"},
    "lab.file.autosave:Autosave": {"checkpoint": "save_state"},
    "lab.file.lab_file:LabFile": {"add_checkpoint": "add_saved_state"},
    "lab.file.reading:RestorePoint": {"at_checkpoint": "at_saved_state"},
    "lab.validation.running:PacedProgress": {"breathe": "yield_control"},
    "lab.validation.running:ValidationProgress": {"breathe": "yield_control"},
    "lab.workers.progress:SharedProgress": {"tell": "report"},
    "requests.failover_rules.rooms:Rooms": {
        "free": "free_bytes",
        "given_up": "reclaimable_bytes",
        "is_homeless": "remember_refusals",
        "placed": "reread",
        "why_homeless": "known_refusals",
    },
    "requests.failover_rules.preemption:RoomMaking": {"follow": "update_reservations"},
    "requests.storage.guest_disks:PartitionRequest": {"called": "partition_text"},
    "requests.vms.snapshots:OneSnapshot": {"called": "snapshot_text"},
}
"""The new name of each renamed method or attribute, by today's `module:class`."""

_LAYOUT = property(lambda world: world.layouts.layout(world.cluster), lambda _world, _ignored: None)
_OF_PLAIN_STATE: dict[str, str | property] = {
    "balanced": "balanced_nodes",
    "cut_off": "disconnected_vms",
    "homeless": "without_host",
    "hung": "hung_nodes",
    "joining": "booting_nodes",
    "lossy": "lossy_nodes",
    "missing": "silent_nodes",
    "sets_looked_at_ns": "sets_check_ns",
    "stopped": "waiting_for_disk",
    "storage_changed": "pending.changed_luns",
    "suspects": "pending.changed_vms",
    "unplugged": "unplugged_nodes",
}
OLD_FIELDS: dict[str, dict[str, str | property]] = {
    "engine.state.world:PlainState": _OF_PLAIN_STATE,
    "engine.state.world:World": {
        **_OF_PLAIN_STATE,
        "drawn": "ended_with_passes",
        "ended": "ended_tasks",
        "finishing": "pending.is_half_done",
        "freed": "pending.freed_nodes",
        "hopeful": "pending.retry_placement",
        "last_layout": _LAYOUT,
        "layout": _LAYOUT,
        "lost": "failed_vms",
        "news": "undelivered_events",
        "regroup": "pending.check_membership",
        "short": "waiting_for_memory",
        "transfers_began": "pending.share_storage",
        "unplaced": "pending.retry_all_placements",
        "waiting": "queued_migrations",
    },
}
"""Where the renamed fields of a mutable record are now. With `TakesOldFields`, its constructor takes them too."""

OLD_KEYWORDS: dict[str, dict[str, str]] = {
    "engine.balancing.drain_and_fill:pack": {"tell": "on_progress"},
    "engine.balancing.planner:arranged": {"tell": "on_progress"},
    "engine.balancing.planner:plan": {"tell": "on_progress"},
    "engine.balancing.search:Descent.__init__": {"tell": "on_progress"},
    "exchange.files.atomic_write:write_text_atomically": {"breathe": "yield_control"},
    "exchange.inventory.sections.virtual_machines:with_checkpoints": {"one": "entry"},
    "lab.file.lab_file:superfluous_states": {"checkpoints": "states", "most_work_seconds": "max_work_seconds"},
    "lab.file.opening:continue_with_this_version": {"keeper": "autosave"},
    "lab.file.reading:replay": {"tell": "on_progress"},
    "lab.file.reading:restore_world": {"most_seconds": "max_seconds", "tell": "on_progress"},
    "lab.file.salvage:salvage": {"tell": "on_progress"},
    "lab.forecasts.balancing:plan_balance": {"tell": "on_progress"},
    "lab.forecasts.balancing:plan_balance_from_state": {"tell": "on_progress"},
    "lab.forecasts.comparisons:releases_from": {"tell": "on_progress"},
    "lab.forecasts.comparisons:side_by_side_from": {"tell": "on_progress"},
    "lab.running.engine_loop:EngineLoop.__init__": {"keeper": "autosave"},
    "lab.running.outbox:OutboxSink.__init__": {"keeper": "autosave"},
    "lab.running.questions:LongQuestions.__init__": {"forecasters": "pool"},
    "lab.running.questions:QuestionsOnCopies.__init__": {"forecasters": "pool"},
    "lab.running.session:Session.__init__": {"keeper": "autosave"},
    "lab.running.session:Session.salvage": {"tell": "on_progress"},
    "lab.validation.definitions:ValidatedCluster.__init__": {"breathe": "yield_control"},
    "lab.validation.running:save_report": {"breathe": "yield_control"},
    "lab.validation.running:write_report": {"breathe": "yield_control"},
    "lab.what_if.trial:remaining_capacity_from_state": {"tell": "on_progress"},
}
"""The renamed keyword arguments, by today's `module:function` or `module:class.method`."""

REMOVED_METHODS = (
    "engine.shortcuts.memory_forecast:MemoryAhead.look",
    "engine.state.guests:Guests.assignment",
    "engine.state.guests:Guests.forget_curves",
    "engine.state.guests:Guests.forget_values",
    "engine.state.guests:Guests.memory_curves",
    "engine.state.guests:Guests.memory_wanted_from",
    "engine.state.guests:Guests.rebuild",
    "engine.state.guests:Guests.wanted",
    "engine.state.load_columns:LoadColumns.take",
    "engine.state.memory_columns:MemoryColumns.follow",
    "exchange.vhd.image:Image.own_sectors",
    "requests.failover_rules.rooms:Rooms.unwilling",
)
"""The methods that today's classes have lost. Their adapters are in `old_calls.SAME_NAMES`."""

PART_OF_THE_API = ("Node.state_words",)
"""The old members that the API of 0.4 had too. They don't warn."""


def warn_of(what: str) -> None:
    """Warn at the line of the program that uses something old."""
    frame = sys._getframe()
    while frame.f_back and package_of(frame) in ("hvgui", "importlib"):
        frame = frame.f_back
    warnings.warn_explicit(
        f"{what} is internal to hvgui, and only kept for programs that were written for 0.1 to 0.3. "
        "Use the API instead: hvgui.Lab and hvgui.simulation.",
        DeprecationWarning,
        frame.f_code.co_filename,
        frame.f_lineno,
        frame.f_globals.get("__name__", "<string>"),
        frame.f_globals.setdefault("__warningregistry__", {}),
    )


def package_of(frame: FrameType) -> str:
    """Return the top-level package whose code a frame runs."""
    return str(frame.f_globals.get("__name__")).partition(".")[0]


class OldMember:
    """A method or attribute under its old name. It does nothing until it's used."""

    def __init__(self, kind: type, name: str, today: str | property) -> None:
        """`today`: the new name, which may be that of an attribute's attribute, or what takes its place."""
        self._title, self._today = f"{kind.__name__}.{name}", today

    def __get__(self, instance: object, kind: type) -> Any:
        if instance is not None:
            self._warn()
        if isinstance(self._today, property):
            return self if instance is None else self._today.__get__(instance, kind)
        # A program's own method has the new name too, and calls hvgui's with `super()` and the old name.
        own_kind = next(base for base in kind.__mro__ if base.__module__.startswith("hvgui."))
        if isinstance(method := getattr(own_kind, self._today, None), FunctionType):
            return method.__get__(instance, kind)
        return self if instance is None else attrgetter(self._today)(instance)

    def __set__(self, instance: object, value: object) -> None:
        self._warn()
        if isinstance(self._today, property):
            self._today.__set__(instance, value)
        else:
            holder, _, name = self._today.rpartition(".")
            setattr(attrgetter(holder)(instance) if holder else instance, name, value)

    def _warn(self) -> None:
        if self._title not in PART_OF_THE_API:
            warn_of(self._title)
