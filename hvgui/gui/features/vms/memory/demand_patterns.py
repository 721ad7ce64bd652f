"""The demands that can be played on a guest, and the requests that begin and end that."""

from dataclasses import dataclass

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.vms.played_demand import with_usual_demand
from hvgui.requests.vms.memory_and_processors import SetLoad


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
    noise: float = 0.0

    def curve(self, now_seconds: float) -> LoadCurve:
        """Return the pattern as a curve that starts now."""
        return LoadCurve(
            self.kind,
            self.level,
            self.swing,
            self.period_seconds,
            peak_seconds=now_seconds,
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
        "Waves between 50 % and 150 % of the startup memory, every two minutes.",
        CurveKind.DAILY,
        level=1.0,
        swing=0.5,
        period_seconds=120.0,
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


def preset_of(vm: VirtualMachine) -> str:
    """Return the ID of the pattern that is played on a VM, or an empty string."""
    if vm.usual_demand is None:
        return ""
    curve = vm.load.memory
    for preset in PRESETS:
        if preset.kind is curve.kind and preset.period_seconds == curve.period_seconds:
            return preset.id
    return ""


def play_demand(vm: VirtualMachine, curve: LoadCurve) -> SetLoad:
    """Return the request for a demand that is only tried."""
    return SetLoad(vm.id, replace(vm.load, memory=curve), is_played=True)


def is_any_demand_played(cluster: Cluster) -> bool:
    """Return whether a guest doesn't have its usual demand."""
    return any(vm.usual_demand is not None for vm in cluster.vms.values())


def restore_usual_demands(cluster: Cluster) -> tuple[SetLoad, ...]:
    """Return the requests that give all guests their usual demand again."""
    played = (vm for vm in cluster.vms.values() if vm.usual_demand is not None)
    return tuple(SetLoad(vm.id, with_usual_demand(vm).load) for vm in played)


def steady_demand(vm: VirtualMachine, demand_bytes: float) -> LoadCurve:
    """Return the curve of a demand that doesn't change."""
    return LoadCurve(CurveKind.CONSTANT, demand_bytes / vm.memory.settings.startup_bytes)
