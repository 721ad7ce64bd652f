"""Lets a volume whose size is only assumed take the files of a request, because a guess never refuses."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.records.sources import Input
from hvgui.cluster.rules.sources import note_new_assumption, origin_of
from hvgui.cluster.values.units import format_bytes
from hvgui.requests.checks.assumptions import AssumedSpaceWarning
from hvgui.requests.core.problems import Problem

if TYPE_CHECKING:
    from hvgui.engine.state.world import World


def assume_more(world: World, warnings: Iterable[Problem]) -> None:
    """Enlarge each volume that a warning found too small. Its size stays an assumption."""
    cluster = world.cluster
    for problem in warnings:
        if not isinstance(problem, AssumedSpaceWarning):
            continue
        volume = cluster.volumes[problem.volume]
        origin = origin_of(cluster, Input.VOLUME_SIZE, volume)
        larger = replace(volume, size_bytes=max(volume.size_bytes, volume.used_bytes) + problem.needed_bytes)
        lun = cluster.luns[volume.lun]
        cluster.put(replace(lun, size_bytes=lun.size_bytes + larger.size_bytes - volume.size_bytes))
        cluster.put(larger)
        if origin is not None:
            note_new_assumption(cluster, Input.VOLUME_SIZE, larger)
        world.pending.storage_changed(volume.lun)
        text = f"The size of {volume.name} wasn't read. The lab now assumes {format_bytes(larger.size_bytes)}"
        world.log_event("size-assumed", text)
