"""The load of a guest over time. It only depends on the lab's clock, the VM's ID and the seed, so it's always the
same."""

from __future__ import annotations

import enum

import msgspec


class CurveKind(enum.Enum):
    """The patterns that a load can have."""

    CONSTANT = "constant"
    DAILY = "daily"
    BURSTY = "bursty"
    RAMP = "ramp"
    RECORDED = "recorded"


class LoadCurve(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One kind of load over time, as a share of the virtual processors or memory, in IOPS or in bytes/s.

    CONSTANT is `level`. DAILY swings around `level` by `swing`, once in `period_seconds`, highest at `peak_seconds`.
    BURSTY is `level`, and `level + swing` in a random share `burst_share` of the spans of `period_seconds`.
    RAMP goes from `level` to `level + swing` between `peak_seconds` and `peak_seconds + period_seconds`.
    RECORDED repeats `recorded`, a value every `period_seconds`. `noise` adds a random part of the level, redrawn every
    second; the result is never below 0.
    """

    kind: CurveKind = CurveKind.CONSTANT
    level: float = 0.0
    swing: float = 0.0
    period_seconds: float = 86_400.0
    peak_seconds: float = 50_400.0
    burst_share: float = 0.1
    noise: float = 0.0
    recorded: tuple[float, ...] = ()

    @property
    def usual(self) -> float:
        """Return the average load."""
        if self.kind is CurveKind.RECORDED and self.recorded:
            return sum(self.recorded) / len(self.recorded)
        if self.kind is CurveKind.BURSTY:
            return self.level + self.swing * self.burst_share
        return self.level

    @property
    def busiest(self) -> float:
        """Return the load in the busiest hour. Bursts count with their average, because many guests never burst at the
        same time."""
        if self.kind is CurveKind.RECORDED and self.recorded:
            return max(self.recorded)
        if self.kind in (CurveKind.DAILY, CurveKind.RAMP):
            return self.level + abs(self.swing)
        return self.usual

    def times(self, ratio: float) -> LoadCurve:
        """Return the same pattern with all its values multiplied."""
        recorded = tuple(value * ratio for value in self.recorded)
        return msgspec.structs.replace(self, level=self.level * ratio, swing=self.swing * ratio, recorded=recorded)


class Load(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The load that a guest puts on its node: processors, memory, disk and network."""

    cpu: LoadCurve = LoadCurve(level=0.1)
    """Share of the VM's virtual processors, 0..1."""
    memory: LoadCurve = LoadCurve(level=0.6)
    """Demand as a share of the VM's startup memory."""
    disk_iops: LoadCurve = LoadCurve()
    network_bytes_per_second: LoadCurve = LoadCurve()
    cpu_at_write_rates: float | None = None
    """The processor share at which the memory regions' write rates apply, if that isn't the mean of `cpu`.

    A busier guest writes more.
    """

    disk_bytes_per_io: float = 8_192.0
    disk_read_share: float = 0.7
    """The share of reads in the disk's operations."""
    disk_growth_bytes_per_second: LoadCurve = LoadCurve()
    """The rate at which new data is written. Dynamic and differencing disks grow by it."""

    @property
    def usual_cpu(self) -> float:
        """Return the usual processor load. The write rates of memory regions are given for it."""
        return self.cpu.usual if self.cpu_at_write_rates is None else self.cpu_at_write_rates

    def in_place_of(self, before: Load) -> Load:
        """Return this load for a guest that had another one before.

        The write rates of its memory still refer to the previous usual load.
        """
        if self.cpu_at_write_rates is not None or before.usual_cpu <= 0.0:
            return self
        return msgspec.structs.replace(self, cpu_at_write_rates=before.usual_cpu)
