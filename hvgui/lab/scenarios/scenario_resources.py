"""Reads requests on memory and processors from a scenario. Settings that aren't given stay as they are."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.machines import Scheduling, VirtualMachine
from hvgui.cluster.memory import MemorySettings
from hvgui.cluster.processor_models import PROCESSOR_MODELS
from hvgui.cluster.records import ClusterRecord
from hvgui.lab.scenarios.scenario_fields import with_written
from hvgui.lab.scenarios.scenario_table import Table

Reader = Callable[[Table, ClusterRecord, VirtualMachine | None], object]
"""Reads a request field that needs more than its type's default handling."""


def _settings(table: Table, _record: ClusterRecord, vm: VirtualMachine | None) -> MemorySettings | None:
    if vm is not None and table.has("memory") and not table.is_table("memory"):
        size = table.size("memory")
        return None if size is None else replace(vm.memory.settings, startup_bytes=size)
    inner = table.table("memory")
    if inner is None or vm is None:
        return None
    settings = with_written(inner, vm.memory.settings, *MemorySettings.__struct_fields__)
    inner.close()
    return settings


def read_scheduling(table: Table, before: Scheduling) -> Scheduling:
    """Return `processor_weight`, `processor_reserve` and `processor_limit` (percent)."""
    return with_written(
        table,
        before,
        weight="processor_weight",
        reserve_percent="processor_reserve",
        limit_percent="processor_limit",
    )


def _switch(table: Table, record: ClusterRecord, _vm: VirtualMachine | None) -> str | None:
    """Read the name of a virtual switch.

    Unknown names are allowed, because the switch may be added before the request.
    """
    text = table.text("switch")
    names = [*(switch.name for switch in record.switches), *(network.name for network in record.networks)]
    return text and next((name for name in names if name.casefold() == text.casefold()), text)


RESOURCE_READERS: dict[str, Reader] = {
    "settings": _settings,
    "switch": _switch,
    "scheduling": lambda table, _record, vm: read_scheduling(table, Scheduling() if vm is None else vm.scheduling),
    "model": lambda table, _record, _vm: table.choice("model", {key: key for key in PROCESSOR_MODELS}),
}
