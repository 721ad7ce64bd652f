"""Demands to try on a guest, and the usual ones that they replace."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import MIB
from hvgui.requests.vms.memory_and_processors import SetLoad

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

DemandShape = tuple[CurveKind, int, int]


@dataclass(frozen=True)
class Preset:
    """A demand pattern, relative to the startup memory."""

    id: str
    title: str
    explanation: str
    kind: CurveKind
    level: float
    swing: float = 0.0
    period_seconds: float = 86_400.0
    burst_share: float = 0.1
    noise: float = 0.0

    def curve(self, now_seconds: float) -> LoadCurve:
        """Return the pattern as a curve that starts now."""
        return LoadCurve(
            self.kind,
            self.level,
            self.swing,
            self.period_seconds,
            peak_seconds=now_seconds,
            burst_share=self.burst_share,
            noise=self.noise,
        )


PRESETS = (
    Preset(
        "database",
        "Database",
        "The cache fills from half to three times the startup memory within two minutes.",
        CurveKind.RAMP,
        level=0.5,
        swing=2.5,
        period_seconds=120.0,
    ),
    Preset(
        "web",
        "Web server",
        "60 % of the startup memory, with peaks of 150 % for 30 seconds out of every 90.",
        CurveKind.BURSTY,
        level=0.6,
        swing=0.9,
        period_seconds=30.0,
        burst_share=0.33,
        noise=0.01,
    ),
    Preset(
        "desktop",
        "Desktop",
        "Around 80 % of the startup memory, up and down over ten minutes.",
        CurveKind.DAILY,
        level=0.8,
        swing=0.5,
        period_seconds=600.0,
        noise=0.01,
    ),
    Preset(
        "batch",
        "Batch job",
        "Low demand, then a sudden increase to four times the startup memory.",
        CurveKind.RAMP,
        level=0.3,
        swing=3.7,
        period_seconds=5.0,
    ),
)
"""In the order of the list."""

PRESETS_BY_ID = {preset.id: preset for preset in PRESETS}


def shape_of(curve: LoadCurve, vm: VirtualMachine) -> DemandShape:
    """Identify a demand in MB, because its curve is rescaled when the startup memory changes."""
    megabytes = vm.memory.settings.startup_bytes / MIB
    return curve.kind, round(curve.level * megabytes), round(curve.swing * megabytes)


class UsualLoads(QObject):
    """Remembers what guests demanded before a trial, for as long as the lab is open."""

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self._before: dict[VmId, VirtualMachine] = {}
        self._tried: dict[VmId, set[DemandShape]] = {}

    def is_tried(self, vm: VirtualMachine) -> bool:
        """Return whether the VM's demand comes from a trial. It doesn't after Undo or a load set elsewhere."""
        return shape_of(vm.load.memory, vm) in self._tried.get(vm.id, ())

    def preset_of(self, vm: VirtualMachine) -> str:
        """Return the ID of the pattern that is being tried on a VM, or an empty string."""
        curve = vm.load.memory
        for preset in PRESETS:
            if preset.kind is curve.kind and preset.period_seconds == curve.period_seconds and self.is_tried(vm):
                return preset.id
        return ""

    def trying(self, vm: VirtualMachine, curve: LoadCurve) -> SetLoad:
        """Return the request for another demand, and remember the usual one."""
        if not self.is_tried(vm):
            self._before[vm.id] = vm
        usual = self._before[vm.id]
        tried = self._tried.setdefault(vm.id, set())
        tried.add(shape_of(curve, vm))
        tried.discard(shape_of(usual.load.memory, usual))
        return SetLoad(vm.id, replace(vm.load, memory=curve))

    def restoring(self, cluster: Cluster) -> tuple[SetLoad, ...]:
        """Return the requests that end all trials."""
        tried = (cluster.vms[vm] for vm in self._tried if vm in cluster.vms)
        return tuple(self._restored(vm) for vm in tried if self.is_tried(vm))

    def _restored(self, vm: VirtualMachine) -> SetLoad:
        before = self._before[vm.id]
        ratio = before.memory.settings.startup_bytes / vm.memory.settings.startup_bytes
        return SetLoad(vm.id, replace(vm.load, memory=before.load.memory.times(ratio)))


def usual_loads(bridge: Bridge) -> UsualLoads:
    """Return the usual loads of a lab."""
    return bridge.findChild(UsualLoads) or UsualLoads(bridge)


def steady_demand(vm: VirtualMachine, demand_bytes: float) -> LoadCurve:
    """Return the curve of a demand that doesn't change."""
    return LoadCurve(CurveKind.CONSTANT, demand_bytes / vm.memory.settings.startup_bytes)
