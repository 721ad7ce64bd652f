"""Gives the records of a saved state of format 1 today's form. They are plain data, with the names of that time."""

from typing import Any

import numpy as np

from hvgui.cluster.values.windows_errors import code_in_text
from hvgui.engine.saving.format_1.unread_facts import record_unread_facts

_FAULTS_WITH_CODE = ("checkpoint errors", "merge failed", "migration failed", "start failed")


def convert_records(state: dict[str, Any]) -> None:
    """Convert a saved state of format 1 to format 2."""
    cluster = state["cluster"]
    record_unread_facts(state)
    _note_silence(cluster, state.get("missing", {}))
    _note_error_codes(cluster)
    _note_saved_memory(cluster)
    _raise_visible_memory(state)
    for procedure in state["procedures"]:
        _convert_clone(procedure)
        _convert_restart(procedure)


def _convert_restart(procedure: dict[str, Any]) -> None:
    """A restart with new memory had procedures of its own, with the fields of any restart's."""
    tags = {
        "shut-down-for-memory": "shut-down-for-restart",
        "merge-for-memory": "merge-for-restart",
        "start-with-memory": "start-after-shutdown",
    }
    procedure["type"] = tags.get(procedure["type"], procedure["type"])


def _note_silence(cluster: dict[str, Any], silent_since_ns: dict[int, int]) -> None:
    """At first, only the engine knew since when a node had missed its heartbeats."""
    for node in cluster["nodes"]:
        node["silent_since_ns"] = silent_since_ns.get(node["id"])


def _note_error_codes(cluster: dict[str, Any]) -> None:
    """Up to 0.10, a logged error mostly had its code only in its text."""
    for fault in cluster.get("gaps", {}).get("faults", ()):
        if fault["kind"] in _FAULTS_WITH_CODE and not fault.get("amount"):
            fault["amount"] = code_in_text(fault.get("state", ""))


def _note_saved_memory(cluster: dict[str, Any]) -> None:
    """At first, a saved VM had no size of its own for its saved state."""
    for vm in cluster["vms"]:
        if vm.get("state") == "saved" and not vm.get("saved_bytes"):
            vm["saved_bytes"] = _startup_bytes(vm)


def _raise_visible_memory(state: dict[str, Any]) -> None:
    """A guest that was read with less than its startup memory was stored as if it had never seen more."""
    if not state.get("memory_visible"):
        return
    visible = np.frombuffer(state["memory_visible"], dtype="<f8").copy()
    for vm in state["cluster"]["vms"]:
        if vm.get("assigned_bytes"):
            visible[vm["id"]] = max(visible[vm["id"]], vm["assigned_bytes"], _startup_bytes(vm))
    state["memory_visible"] = visible.tobytes()


def _startup_bytes(vm: dict[str, Any]) -> int:
    return int(vm["memory"]["settings"]["startup_bytes"])


def _convert_clone(procedure: dict[str, Any]) -> None:
    """Up to 0.11, a clone counted each byte twice, and read each file from the original in the same slot."""
    if procedure.pop("reads_too", False):
        procedure["gain"] = procedure.get("gain", 1.0) / 2.0
    originals = procedure.get("originals")
    if not originals or procedure.get("read_from"):
        return
    by_slot = {_slot(original): original for original in originals}
    procedure["read_from"] = [by_slot.get(_slot(file), originals[0]) for file in procedure["files"]]


def _slot(disk: dict[str, Any]) -> tuple[object, ...]:
    return disk.get("controller"), disk.get("controller_number"), disk.get("controller_location")
