"""What was entered in the form, and the settings that this gives each VM. Anything else stays as the VM has it."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from msgspec.structs import asdict, replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB
from hvgui.requests.checks.memory.memory_warnings import LINUX_STEP_BYTES
from hvgui.requests.core.entered_values import assumed_keys
from hvgui.requests.vms.memory_and_processors import SetMemory

Values = Mapping[str, int]
"""By the names of the fields of `MemorySettings`."""

_SIZES = ("startup_bytes", "minimum_bytes", "maximum_bytes")
_OF_STATIC = ("dynamic", "startup_bytes")
_LOWEST_PROPOSED_BYTES = 512 * MIB


@dataclass(frozen=True)
class MemoryEdits:
    """The values that were entered in the form. It's immutable, so that a job can keep it after its form is gone."""

    for_all: Values = field(default_factory=dict)
    exceptions: Mapping[VmId, Values] = field(default_factory=dict)
    """What remedies have set for single VMs."""

    def with_value(self, name: str, value: int) -> MemoryEdits:
        """Return the edits with one more value for all VMs."""
        return MemoryEdits({**self.for_all, name: value}, self.without(name).exceptions)

    def without(self, name: str) -> MemoryEdits:
        """Return the edits with which each VM keeps its own value."""
        exceptions = {vm: _without(values, name) for vm, values in self.exceptions.items()}
        return MemoryEdits(_without(self.for_all, name), exceptions)

    def changed_by(self, cluster: Cluster, remedy: SetMemory) -> dict[str, int]:
        """Return the values in which a remedy differs from what its VM is to have so far."""
        old_values = _values_of(self.settings_for(cluster, remedy.vm))
        values = _values_of(remedy.settings)
        used = values if remedy.settings.dynamic else _OF_STATIC
        return {name: values[name] for name in used if values[name] != old_values[name]}

    def with_remedy_for_all(self, cluster: Cluster, remedy: SetMemory) -> MemoryEdits:
        """Return the edits as if the user had entered a remedy's values in the form."""
        edits = self
        for name, value in self.changed_by(cluster, remedy).items():
            edits = edits.with_value(name, value)
        return edits

    def with_remedy_for_one(self, cluster: Cluster, remedy: SetMemory) -> MemoryEdits:
        """Return the edits that give a remedy's settings to its VM, and leave all others as they are."""
        exception = {**self.exceptions.get(remedy.vm, {}), **self.changed_by(cluster, remedy)}
        return MemoryEdits(self.for_all, {**self.exceptions, remedy.vm: exception})

    def growth_bytes(self, vm: VirtualMachine) -> int:
        """Return how much more memory the entered startup size takes of a running VM's node."""
        if not vm.assigned_bytes:
            return 0
        return max(0, self._entered_for(vm.id).get("startup_bytes", 0) - vm.assigned_bytes)

    def _entered_for(self, vm: VmId) -> dict[str, int]:
        return {**self.for_all, **self.exceptions.get(vm, {})}

    def confirmed_for(self, cluster: Cluster, vm: VmId) -> tuple[str, ...]:
        """Return the keys of the entered values that weren't read of a VM. They count even if they change nothing."""
        names = list(self._entered_for(vm))
        if not self._entered_for(vm).get("dynamic", cluster.vms[vm].memory.settings.dynamic):
            names = [name for name in names if name in _OF_STATIC]
        return assumed_keys(cluster, map(entered_key, names), cluster.vms[vm])

    def shown_values(self, cluster: Cluster, vm: VmId) -> dict[str, int]:
        """Return what the form shows for a VM. Entered values stay even while static memory doesn't use them."""
        return _values_of(self.settings_for(cluster, vm)) | self._entered_for(vm)

    def distinct_values(self, cluster: Cluster, vms: Iterable[VmId]) -> dict[str, set[int]]:
        """Return the values that VMs are to have. Beside Dynamic Memory, unused limits of static memory don't count."""
        shown = [self.shown_values(cluster, vm) for vm in self.examples_of(cluster, vms)]
        dynamic = [values for values in shown if values["dynamic"]] or shown
        names = shown[0] if shown else ()
        return {name: {values[name] for values in (shown if name in _OF_STATIC else dynamic)} for name in names}

    def examples_of(self, cluster: Cluster, vms: Iterable[VmId]) -> list[VmId]:
        """Return VMs that stand for all of these. Most VMs of a large selection have the same settings as another."""
        return list({vm if vm in self.exceptions else cluster.vms[vm].memory.settings: vm for vm in vms}.values())

    def settings_for(self, cluster: Cluster, vm: VmId) -> MemorySettings:
        """Return the settings that a VM is to have."""
        present = cluster.vms[vm].memory.settings
        values = self._entered_for(vm)
        for name in _SIZES:
            if values.get(name) == 0:
                values[name] = 1  # An entered 0 must be refused. In the record, it means "as the startup memory".
        is_dynamic = bool(values.pop("dynamic", present.dynamic))
        startup_bytes = values.pop("startup_bytes", present.startup_bytes)
        settings = replace(present, dynamic=is_dynamic, startup_bytes=startup_bytes)
        if not is_dynamic:
            return settings
        if not present.dynamic:
            settings = _with_proposed_limits(cluster, settings)
        settings = replace(settings, **values)
        if _values_of(settings) == _values_of(present):
            return present
        return settings


def entered_key(name: str) -> str:
    """Return the key in `ENTERABLE` for a field of `MemorySettings`."""
    return f"memory.{name.removesuffix('_bytes')}"


def _values_of(settings: MemorySettings) -> dict[str, int]:
    """Return settings by name, with a size for each limit."""
    values = asdict(settings)
    values["minimum_bytes"] = settings.minimum_bytes or settings.startup_bytes
    values["maximum_bytes"] = settings.maximum_bytes or settings.startup_bytes
    return values


def _without(values: Values, name: str) -> Values:
    return {other: value for other, value in values.items() if other != name}


def _with_proposed_limits(cluster: Cluster, settings: MemorySettings) -> MemorySettings:
    """Give a VM that has no limits yet room to move: from a quarter of its startup memory to twice that."""
    startup_bytes = settings.startup_bytes
    if not settings.maximum_bytes:
        double_bytes = min(2 * startup_bytes, cluster.profile.limits.memory_bytes_of(1))
        settings = replace(settings, maximum_bytes=max(startup_bytes, double_bytes))
    if not settings.minimum_bytes and cluster.profile.features.minimum_memory:
        quarter_bytes = startup_bytes // 4 // LINUX_STEP_BYTES * LINUX_STEP_BYTES
        minimum_bytes = max(_LOWEST_PROPOSED_BYTES, quarter_bytes)
        settings = replace(settings, minimum_bytes=min(startup_bytes, minimum_bytes))
    return settings
