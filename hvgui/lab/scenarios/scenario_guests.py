"""Reads the memory, load and clients of a guest from a scenario."""

from __future__ import annotations

import msgspec

from hvgui.cluster.clients import Clients, VideoStream
from hvgui.cluster.load import CurveKind, Load, LoadCurve
from hvgui.cluster.memory import GuestMemory, MemoryRegion, MemorySettings, WritePattern
from hvgui.cluster.units import PAGE_BYTES, format_bytes
from hvgui.lab.scenarios.scenario_fields import with_written
from hvgui.lab.scenarios.scenario_table import Table

_PATTERNS = {pattern.value: pattern for pattern in WritePattern}


def read_memory(table: Table, before: GuestMemory | None) -> GuestMemory:
    """Return the memory from `memory`, `regions` and `zero_share` of a `[[vm]]`. Values that aren't given stay as they
    are."""
    settings = _settings(table, None if before is None else before.settings)
    zero_share = table.number("zero_share", 0.0, 1.0)
    written = table.tables("regions")
    if table.has("regions"):
        regions = tuple(_region(one) for one in written)
        _check_room(table, regions, settings.startup_bytes)
    else:
        regions = () if before is None else _resized(before, settings.startup_bytes)
    cold = zero_share if zero_share is not None else 0.0 if before is None else before.cold_zero_share
    return GuestMemory(settings, regions, cold)


def read_load(table: Table, before: Load) -> Load:
    """Return the load from a `load` table: `cpu` and `memory` as shares, `disk_iops`, and `network` as a rate. Each is
    a number or a curve."""
    inner = table.table("load")
    if inner is None:
        return before
    load = Load(
        cpu=_curve(inner, "cpu", before.cpu),
        memory=_curve(inner, "memory", before.memory),
        disk_iops=_curve(inner, "disk_iops", before.disk_iops),
        network_bytes_per_second=_curve(inner, "network", before.network_bytes_per_second),
        disk_growth_bytes_per_second=_curve(inner, "disk_growth", before.disk_growth_bytes_per_second),
    )
    inner.close()
    return load


def read_clients(table: Table, before: Clients) -> Clients:
    """Return the clients from `connections`, `guest_cluster` and `video`."""
    clients = with_written(table, before, "connections", "guest_cluster")
    return msgspec.structs.replace(clients, video=_video(table, before.video))


def _settings(table: Table, before: MemorySettings | None) -> MemorySettings:
    if not table.is_table("memory"):
        size = table.size("memory")
        if size is None:
            return table.needed("memory", before)
        return MemorySettings(_positive(table, "memory", size))
    inner = table.needed("memory", table.table("memory"))
    startup = inner.size("startup")
    if startup is None:
        startup = inner.needed("startup", None if before is None else before.startup_bytes)
    usual = MemorySettings(_positive(inner, "startup", startup))
    settings = with_written(inner, usual, *MemorySettings.__struct_fields__[1:])
    inner.close()
    return settings


def _positive(table: Table, key: str, size: int) -> int:
    """Read a memory size, in whole pages and at least 1 MB."""
    if size < 1024 * 1024:
        raise table.error(f"'{key}' is {format_bytes(size)}, but a virtual machine needs at least 1 MB.", key)
    return size // PAGE_BYTES * PAGE_BYTES


def _region(table: Table) -> MemoryRegion:
    region = MemoryRegion(
        name=table.needed("name", table.text("name")),
        size_bytes=table.needed("size", table.size("size")) // PAGE_BYTES * PAGE_BYTES,
        write_bytes_per_second=table.rate("write_rate") or 0.0,
        pattern=table.choice("pattern", _PATTERNS) or WritePattern.RANDOM,
        zero_share=table.number("zero_share", 0.0, 1.0) or 0.0,
    )
    table.close()
    return region


def _check_room(table: Table, regions: tuple[MemoryRegion, ...], memory_bytes: int) -> None:
    total = sum(region.size_bytes for region in regions)
    if total > memory_bytes:
        sizes = f"{format_bytes(total)} in total, but the virtual machine has {format_bytes(memory_bytes)}"
        raise table.error(f"the regions have {sizes}. Increase 'memory', or use smaller regions.", "regions")


def _resized(before: GuestMemory, memory_bytes: int) -> tuple[MemoryRegion, ...]:
    """Resize the regions to keep their share of the memory. Their write rates don't change."""
    ratio = memory_bytes / before.settings.startup_bytes
    if ratio == 1.0:
        return before.regions
    return tuple(
        msgspec.structs.replace(region, size_bytes=int(region.size_bytes * ratio) // PAGE_BYTES * PAGE_BYTES)
        for region in before.regions
    )


def _video(table: Table, before: VideoStream | None) -> VideoStream | None:
    if not table.has("video"):
        return before
    if not table.is_table("video"):
        return VideoStream() if table.flag("video") else None
    inner = table.needed("video", table.table("video"))
    video = with_written(inner, before or VideoStream(), bytes_per_second="rate", buffer_seconds="buffer")
    inner.close()
    if not (1.0 <= video.bytes_per_second <= 1e9 and 0.01 <= video.buffer_seconds <= 3600):
        raise table.error(
            "a video needs a 'rate' above 0 and up to 8 Gbit/s, and a 'buffer' between 10 ms and 1 h.", "video"
        )
    return video


def _curve(table: Table, key: str, before: LoadCurve) -> LoadCurve:
    if not table.is_table(key):
        level = _level(table, key, key)
        return before if level is None else LoadCurve(level=level)
    inner = table.needed(key, table.table(key))
    level, swing = _level(inner, "level", key) or 0.0, _level(inner, "swing", key) or 0.0
    usual = LoadCurve(level=level, swing=swing, peak_seconds=0.0)
    curve = with_written(inner, usual, "kind", "period_seconds", "peak_seconds", "burst_share", "noise", "recorded")
    if curve.period_seconds < 1.0:
        raise inner.error("'period' must be at least 1 s, because loads are updated once per second.", "period")
    if curve.kind is CurveKind.RECORDED and not curve.recorded:
        raise inner.error("a recorded pattern needs its values in 'recorded'.", "kind")
    inner.close()
    return curve


def _level(table: Table, key: str, quantity: str) -> float | None:
    if quantity in ("network", "disk_growth"):
        return table.rate(key)
    return table.number(key, 0.0, {"cpu": 1.0, "memory": 64.0}.get(quantity, 1e9))
