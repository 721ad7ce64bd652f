"""The clock of a followed cluster's window, which counts from a midnight as a lab's does."""

from datetime import date, datetime

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.vm_settings import CurveKind, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.recording.clock_history import ClockHistory
from hvgui.lab.messages.local_time import LocalTime

_NS_PER_MS = 1_000_000
_DAY_SECONDS = 86_400


class WindowClock:
    """Converts between the times of readings (Unix milliseconds) and the window's (nanoseconds since a midnight).

    It never jumps: it keeps the UTC offset that it was created with. `local_time` corrects for other offsets.
    """

    def __init__(self, first_ms: int, history: ClockHistory) -> None:
        self.history = history
        """The session replaces it when the computer's clock or the cluster's offset changes."""
        self._shift_ms = history.latest.shift_ms
        self._utc_offset_minutes = history.latest.utc_offset_minutes
        self.first_day = history.latest.moment(first_ms).date()
        self.midnight_ms = first_ms - (first_ms + self._shift_ms) % (1000 * _DAY_SECONDS)

    @property
    def local_time(self) -> LocalTime:
        """Return the corrections with which the window shows each moment in the local time that applied then."""
        shifts = []
        for from_ms, _, setting in self.history.spans():
            shifts.append((self.in_ns(from_ms), (setting.shift_ms - self._shift_ms) * _NS_PER_MS))
        return LocalTime(tuple(shifts), self._utc_offset_minutes)

    def in_ns(self, time_ms: int) -> int:
        """Return a reading's moment on this clock."""
        return max(0, time_ms - self.midnight_ms) * _NS_PER_MS

    def in_ms(self, time_ns: int) -> int:
        """Return a moment of this clock in the milliseconds that readings use."""
        return self.midnight_ms + time_ns // _NS_PER_MS

    def moment(self, time_ms: int) -> datetime:
        """Return the date and time that a reading's moment had then."""
        return self.history.moment(time_ms)


def with_first_day(record: ClusterRecord, day: date) -> ClusterRecord:
    """Return the cluster for a clock that begins on another day. Measured weeks of load stay on their weekdays."""
    days = (date.fromisoformat(record.first_day) - day).days if record.first_day else 0
    vms = record.vms
    nodes = record.nodes
    if days:
        vms = tuple(_with_rotated_loads(vm, days) for vm in vms)
        nodes = tuple(_with_rotated_own_load(node, days) for node in nodes)
    return replace(record, first_day=day.isoformat(), vms=vms, nodes=nodes)


def _with_rotated_own_load(node: Node, days: int) -> Node:
    first_hour = -days % 7 * 24
    return replace(node, own_load_by_hour=node.own_load_by_hour[first_hour:] + node.own_load_by_hour[:first_hour])


def _with_rotated_loads(vm: VirtualMachine, days: int) -> VirtualMachine:
    curves = {name: getattr(vm.load, name) for name in vm.load.__struct_fields__}
    recorded = {
        name: _rotated(curve, days)
        for name, curve in curves.items()
        if isinstance(curve, LoadCurve) and curve.kind is CurveKind.RECORDED and curve.recorded
    }
    return replace(vm, load=replace(vm.load, **recorded)) if recorded else vm


def _rotated(curve: LoadCurve, days: int) -> LoadCurve:
    first = -round(days * _DAY_SECONDS / curve.period_seconds) % len(curve.recorded)
    if curve.read_until_seconds:
        curve = replace(curve, read_until_seconds=max(0.0, curve.read_until_seconds + days * _DAY_SECONDS))
    return replace(curve, recorded=curve.recorded[first:] + curve.recorded[:first])
