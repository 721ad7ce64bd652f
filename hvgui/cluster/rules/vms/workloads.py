"""Workloads: the memory, load and clients of each kind of VM.

The values are our own estimates, since no inventory contains them: how much memory is written and how often, how the
load varies over a day, and how many clients there are. A region's size is a share of the memory, and its write rate is
the number of full rewrites per second, so that a kind scales with the size of a VM.

The curves below count from nine in the morning, so a load that is highest at two in the afternoon peaks after 18,000
seconds. Most samples use them as they are, and so begin busy. All other VMs get them `by_the_clock`.
"""

import msgspec

from hvgui.cluster.records.vm_settings import CurveKind, Load, LoadCurve, MemoryRegion, WritePattern
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.values.units import PAGE_BYTES

MORNING_SECONDS = 9 * 3600
"""The time of day from which the curves count."""

AFTERNOON_SECONDS = 18_000.0
"""Two in the afternoon."""

NIGHT_SECONDS = 61_200.0
"""Two in the morning: backups and batch jobs."""

_MEMORY_NOISE = 0.03

_CYCLIC = WritePattern.CYCLIC


class RegionShape(msgspec.Struct, frozen=True):
    """A memory region of a VM of any size."""

    name: str
    share: float
    """The region's share of the VM's memory, 0..1."""
    rewrites_per_second: float = 0.0
    """The write rate, in region sizes per second."""
    pattern: WritePattern = WritePattern.RANDOM
    zero_share: float = 0.0


class Workload(msgspec.Struct, frozen=True):
    """One kind of VM. `memory_gib` and `vcpus` list typical sizes, the most common first."""

    name: str
    prefix: str
    """The prefix for the names of generated VMs."""
    memory_gib: tuple[int, ...]
    vcpus: tuple[int, ...]
    regions: tuple[RegionShape, ...]
    cold_zero_share: float
    cpu: LoadCurve
    memory: LoadCurve
    disk_iops: LoadCurve
    network_bytes_per_second: LoadCurve
    data_gib: tuple[int, ...] = ()
    """Sizes of the workload's data disk. Empty: it has only a system disk."""
    connections: int = 0
    priority: Priority = Priority.MEDIUM
    desktop: bool = False
    frequency: int = 1
    """The workload's frequency relative to the other kinds in a generated cluster."""
    disk_growth: LoadCurve = LoadCurve()
    """The rate at which its dynamic disks grow, in bytes per second."""

    @property
    def is_domain_controller(self) -> bool:
        """Whether such a VM is a controller of the cluster's domain."""
        return self.name == "domain controller"

    def load(self, shift_seconds: float = 0.0, factor: float = 1.0) -> Load:
        """Return the workload's load with shifted peaks and scaled processor use, for variety."""
        return Load(
            cpu=_shifted(self.cpu, shift_seconds, factor),
            memory=_smoothed(_shifted(self.memory, shift_seconds, 1.0)),
            disk_iops=_shifted(self.disk_iops, shift_seconds, factor),
            network_bytes_per_second=_shifted(self.network_bytes_per_second, shift_seconds, factor),
            disk_growth_bytes_per_second=_shifted(self.disk_growth, shift_seconds, factor),
        )


def by_the_clock(load: Load, first_second_of_day: float = 0.0) -> Load:
    """Return a workload's load for a simulation whose second 0 is this time of day. For a lab, that is midnight."""
    later_seconds = first_second_of_day - MORNING_SECONDS
    daily_curves = {}
    for name in load.__struct_fields__:
        curve = getattr(load, name)
        if isinstance(curve, LoadCurve) and curve.kind is CurveKind.DAILY:
            peak_seconds = (curve.peak_seconds - later_seconds) % curve.period_seconds
            daily_curves[name] = msgspec.structs.replace(curve, peak_seconds=peak_seconds)
    return msgspec.structs.replace(load, **daily_curves)


def region_of(shape: RegionShape, memory_bytes: int) -> MemoryRegion:
    """Return the region for a shape in a VM with this much memory, in whole pages."""
    size = max(1, round(memory_bytes * shape.share / PAGE_BYTES)) * PAGE_BYTES
    return MemoryRegion(shape.name, size, size * shape.rewrites_per_second, shape.pattern, shape.zero_share)


def regions_of(shapes: tuple[RegionShape, ...], memory_bytes: int) -> tuple[MemoryRegion, ...]:
    """Return the regions of a VM with this much memory."""
    return tuple(region_of(shape, memory_bytes) for shape in shapes)


def _shifted(curve: LoadCurve, seconds: float, factor: float) -> LoadCurve:
    return msgspec.structs.replace(
        curve, peak_seconds=curve.peak_seconds + seconds, level=curve.level * factor, swing=curve.swing * factor
    )


def _smoothed(curve: LoadCurve) -> LoadCurve:
    """Smooth a curve, because memory use doesn't fluctuate like processor use."""
    return msgspec.structs.replace(curve, noise=min(curve.noise, _MEMORY_NOISE))


def constant_load(level: float, noise: float = 0.1) -> LoadCurve:
    """Return a load that is the same all day, with some noise."""
    return LoadCurve(level=level, noise=noise)


def daily_load(level: float, swing: float, peak_seconds: float = AFTERNOON_SECONDS, noise: float = 0.15) -> LoadCurve:
    """Return a load that peaks in office hours or, with another peak time, at night."""
    return LoadCurve(CurveKind.DAILY, level, swing, peak_seconds=peak_seconds, noise=noise)


def bursty_load(level: float, swing: float, share: float = 0.15, span_seconds: float = 120.0) -> LoadCurve:
    """Return a low load with occasional bursts."""
    return LoadCurve(CurveKind.BURSTY, level, swing, period_seconds=span_seconds, burst_share=share, noise=0.1)


WORKLOADS: dict[str, Workload] = {
    workload.name: workload
    for workload in (
        Workload(
            "domain controller",
            "DC",
            (2, 4),
            (1, 2),
            (RegionShape("directory cache", 0.04, 0.10), RegionShape("services", 0.25, 0.002)),
            0.25,
            daily_load(0.06, 0.03),
            constant_load(0.55),
            daily_load(20, 10),
            daily_load(150e3, 80e3),
            connections=60,
            priority=Priority.HIGH,
        ),
        Workload(
            "file server",
            "FILE",
            (4, 8),
            (2, 4),
            (
                RegionShape("network and disk buffers", 0.02, 0.25, _CYCLIC),
                RegionShape("file cache", 0.30, 0.010, _CYCLIC),
                RegionShape("services", 0.15, 0.001),
            ),
            0.10,
            daily_load(0.12, 0.07),
            constant_load(0.75),
            daily_load(180, 120),
            daily_load(6e6, 5e6),
            (300, 500, 1000, 1500),
            connections=80,
            frequency=2,
            disk_growth=daily_load(60e3, 45e3),
        ),
        Workload(
            "web server",
            "WEB",
            (2, 4, 4),
            (1, 2, 2),
            (RegionShape("requests", 0.03, 0.30), RegionShape("heap", 0.20, 0.006)),
            0.30,
            daily_load(0.20, 0.14),
            daily_load(0.60, 0.10),
            daily_load(40, 25),
            daily_load(2.5e6, 2e6),
            connections=150,
            frequency=6,
        ),
        Workload(
            "application server",
            "APP",
            (4, 8),
            (2, 4),
            (RegionShape("young heap", 0.06, 0.25, _CYCLIC), RegionShape("old heap", 0.40, 0.004)),
            0.20,
            daily_load(0.25, 0.15),
            constant_load(0.70),
            daily_load(60, 30),
            daily_load(1.5e6, 1e6),
            (60, 100),
            connections=50,
            frequency=6,
        ),
        Workload(
            "database server",
            "SQL",
            (8, 16),
            (4,),
            (
                RegionShape("log and hot pages", 0.03, 0.20),
                RegionShape("buffer pool", 0.60, 0.003),
            ),
            0.05,
            daily_load(0.35, 0.20),
            constant_load(0.85, 0.03),
            daily_load(500, 300),
            daily_load(4e6, 3e6),
            (200, 400, 800),
            connections=120,
            priority=Priority.HIGH,
            frequency=2,
        ),
        Workload(
            "mail server",
            "MAIL",
            (8, 16),
            (4,),
            (RegionShape("store cache", 0.05, 0.12), RegionShape("indexes", 0.50, 0.003)),
            0.05,
            daily_load(0.25, 0.18),
            constant_load(0.85, 0.03),
            daily_load(300, 200),
            daily_load(3e6, 2.5e6),
            (500, 1000),
            connections=200,
            priority=Priority.HIGH,
            disk_growth=daily_load(40e3, 25e3),
        ),
        Workload(
            "terminal server",
            "RDS",
            (8, 16),
            (4,),
            (RegionShape("sessions", 0.08, 0.10), RegionShape("programs", 0.50, 0.004)),
            0.15,
            daily_load(0.40, 0.30),
            daily_load(0.70, 0.15),
            daily_load(150, 100),
            daily_load(1.2e6, 1e6),
            connections=40,
            frequency=2,
        ),
        Workload(
            "build server",
            "BUILD",
            (4, 8),
            (4,),
            (RegionShape("compilers", 0.10, 0.25, _CYCLIC), RegionShape("sources in cache", 0.40, 0.004)),
            0.20,
            bursty_load(0.05, 0.85, 0.3, 300.0),
            bursty_load(0.40, 0.40, 0.3, 300.0),
            bursty_load(20, 400, 0.3, 300.0),
            bursty_load(100e3, 8e6, 0.1, 300.0),
            (100, 200),
            connections=4,
            priority=Priority.LOW,
        ),
        Workload(
            "batch server",
            "BATCH",
            (4, 8),
            (2, 4),
            (RegionShape("rows", 0.12, 0.15, _CYCLIC), RegionShape("programs", 0.20, 0.001)),
            0.30,
            daily_load(0.22, 0.20, NIGHT_SECONDS),
            daily_load(0.55, 0.25, NIGHT_SECONDS),
            daily_load(200, 180, NIGHT_SECONDS),
            daily_load(2e6, 1.8e6, NIGHT_SECONDS),
            (100, 300),
            connections=6,
            priority=Priority.LOW,
            frequency=2,
        ),
        Workload(
            "print server",
            "PRINT",
            (2,),
            (1,),
            (RegionShape("spooler", 0.02, 0.15, _CYCLIC), RegionShape("services", 0.20, 0.001)),
            0.40,
            bursty_load(0.03, 0.30, 0.1, 60.0),
            constant_load(0.45),
            bursty_load(5, 80, 0.1, 60.0),
            bursty_load(20e3, 2e6, 0.1, 60.0),
            connections=25,
            priority=Priority.LOW,
        ),
        Workload(
            "desktop",
            "VDI",
            (2, 4),
            (1, 2),
            (RegionShape("documents", 0.03, 0.20), RegionShape("programs", 0.30, 0.003)),
            0.35,
            bursty_load(0.04, 0.45, 0.2, 90.0),
            daily_load(0.60, 0.15),
            bursty_load(5, 60, 0.2, 90.0),
            bursty_load(20e3, 800e3, 0.2, 90.0),
            connections=2,
            priority=Priority.LOW,
            desktop=True,
            frequency=8,
        ),
        Workload(
            "test server",
            "TEST",
            (2, 4),
            (1, 2),
            (RegionShape("services", 0.15, 0.002),),
            0.70,
            constant_load(0.02, 0.5),
            constant_load(0.35),
            constant_load(3),
            constant_load(10e3),
            priority=Priority.LOW,
            frequency=3,
        ),
    )
}
"""Every kind of VM by its name."""


def workload_named(name: str) -> Workload:
    """Return the workload with a name. Raises ValueError, which lists the valid names."""
    workload = WORKLOADS.get(name)
    if workload is None:
        raise ValueError(f"there is no virtual machine type '{name}'. Available: {', '.join(WORKLOADS)}")
    return workload
