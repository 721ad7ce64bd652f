"""Changes of memory on the realistic inventory that each break one condition of Dynamic Memory."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, DeviceKind, HostDevice, LoadCurve, ReportedMemoryStatus
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.vms.memory_and_processors import SetMemory

_Spoil = Callable[[Cluster, VirtualMachine], object]


def vm_named(cluster: Cluster, name: str) -> VirtualMachine:
    return next(vm for vm in cluster.vms.values() if vm.name == name)


def change_of(cluster: Cluster, name: str, **settings: Any) -> SetMemory:
    vm = vm_named(cluster, name)
    return SetMemory(vm.id, replace(vm.memory.settings, **settings))


@dataclass(frozen=True)
class MemoryCase:
    key: str
    vm: str
    settings: dict[str, Any]
    words: str
    spoil: _Spoil | None = None
    is_refused: bool = False
    fix: str = ""

    def __str__(self) -> str:
        return f"{self.key} {self.words}"

    def request_in(self, cluster: Cluster) -> SetMemory:
        """Spoil the cluster, and return the change."""
        if self.spoil is not None:
            self.spoil(cluster, vm_named(cluster, self.vm))
        return change_of(cluster, self.vm, **self.settings)


def _with(**values: Any) -> _Spoil:
    return lambda cluster, vm: cluster.put(replace(vm, **values))


def _without_spanning(cluster: Cluster, vm: VirtualMachine) -> None:
    cluster.put(replace(cluster.nodes[vm.owner], numa_spanning=False))


def _with_full_volumes(cluster: Cluster, _vm: VirtualMachine) -> None:
    for volume in list(cluster.volumes.values()):
        cluster.put(replace(volume, used_bytes=volume.size_bytes - 4 * GIB))


def _with_busy_days(cluster: Cluster, vm: VirtualMachine) -> None:
    settings = replace(vm.memory.settings, maximum_bytes=16 * GIB)
    wave = LoadCurve(CurveKind.DAILY, 11.0, 9.0).times(GIB / settings.startup_bytes)
    cluster.put(replace(vm, memory=replace(vm.memory, settings=settings), load=replace(vm.load, memory=wave)))


_SAVED = _with(state=VmState.SAVED, assigned_bytes=0, saved_bytes=8 * GIB)
_GPU = _with(devices=(HostDevice(DeviceKind.PARTITION, "NVIDIA A2"),))
_WIDER = {"maximum_bytes": 200 * GIB}
_DYNAMIC = {"dynamic": True, "minimum_bytes": 2 * GIB, "maximum_bytes": 200 * GIB}
_STATIC = "Use static memory"

CASES = (
    MemoryCase("Y1", "WEB", _WIDER, "it is saved", _SAVED, is_refused=True),
    MemoryCase("Y2", "ERP", {"startup_bytes": 9001 * MIB}, "multiples of 2 MB", fix="Round up"),
    MemoryCase("Y2", "WEB", {"maximum_bytes": 64 * MIB}, "its startup", is_refused=True, fix="Raise the maximum"),
    MemoryCase("Y3", "SPARE", _DYNAMIC, "GPU partition", _GPU, is_refused=True, fix=_STATIC),
    MemoryCase("Y4", "NESTED", {"startup_bytes": 10 * GIB}, "resizing its memory fails"),
    MemoryCase("Y4", "WEB", _WIDER, "doesn't follow the demand", _with(allows_nesting=True), fix=_STATIC),
    MemoryCase("Y5", "WEB", _WIDER, "doesn't answer", _with(memory_status=ReportedMemoryStatus.SILENT)),
    MemoryCase("Y6", "WIKI", {"maximum_bytes": 50_000 * MIB}, "multiple of 128 MB", fix="Round up"),
    MemoryCase("Y6", "WIKI", {"minimum_bytes": 128 * MIB}, "may end processes", fix="Keep 512 MB"),
    MemoryCase("Y8", "SPARE", _DYNAMIC | {"startup_bytes": 160 * GIB}, "virtual NUMA", fix=_STATIC),
    MemoryCase("Y8", "WEB", _WIDER, "NUMA spanning is off", _without_spanning, fix=_STATIC),
    MemoryCase("Y10", "SPARE", {"startup_bytes": 223 * GIB}, "to fail over"),
    MemoryCase("Y11", "WEB", _WIDER, "can only grow to", _with_full_volumes),
    MemoryCase("Y11", "ERP", {"startup_bytes": 16 * GIB}, "memory file", _with_full_volumes, is_refused=True),
    MemoryCase("Y12", "ERP", {"startup_bytes": 250 * GIB}, "OAK has", is_refused=True),
    MemoryCase(
        "Y13", "WEB", {"buffer_percent": 25}, "each afternoon", _with_busy_days, fix="Raise the maximum to 25 GB"
    ),
)
