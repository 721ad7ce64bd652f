"""The graph of how a checkpoint can grow in a week, for a VM whose writes weren't read."""

from collections.abc import Sequence
from typing import Any

import numpy as np

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.unread_sizes import max_unread_bytes
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room, vm_space
from hvgui.cluster.values.units import format_percent
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine
from hvgui.gui.jobs.graphs.views import GraphView
from hvgui.gui.jobs.job import Job
from hvgui.gui.style.translate import tr

_DAY_SECONDS = 86_400.0
_DAYS = 7.0
_DAILY_SHARES = (0.01, 0.1)
"""The share of its data that a quiet and a busy VM might change in a day. These are our own examples."""
_MAX_LIMIT_FACTOR = 4.0
"""The volume's end stays out of view if it's so many times higher than the band, which would become flat."""


def week_views(job: Job[Any], vms: Sequence[VirtualMachine], place: StoragePlace, title: str) -> list[GraphView]:
    """Return examples for the size of the VMs' checkpoints in a place, unless that of their disks isn't known."""
    spaces = [vm_space(job.cluster, vm, place) for vm in vms]
    unread_bytes = sum(max_unread_bytes(job.cluster, vm) for vm in vms if place.holds_any(job.cluster, vm.disks))
    data_bytes = sum(space.disk_bytes for space in spaces) + unread_bytes
    if not data_bytes:
        return []
    now_bytes = float(sum(space.checkpoint_bytes for space in spaces))
    now = job.times.now_seconds
    week = np.array([now, now + _DAYS * _DAY_SECONDS])
    span = (now - _DAY_SECONDS / 3, float(week[-1]))
    ends_bytes = [now_bytes + _DAYS * share * data_bytes for share in _DAILY_SHARES]
    name = place.name_in(job.cluster)
    curve = Curve(
        tr("Snapshots on {place}", place=name),
        ColorRole.MAIN,
        (np.array([span[0], now]), np.array([now_bytes, now_bytes])),
        edges=tuple((week, np.array([now_bytes, end_bytes])) for end_bytes in ends_bytes),
        edge_labels=_example_labels(),
    )
    limits = []
    if (room_bytes := known_room(job.cluster, place)) is not None:
        full_bytes = now_bytes + room_bytes
        is_near = full_bytes <= _MAX_LIMIT_FACTOR * max(ends_bytes)
        limits.append(LimitLine(full_bytes, tr("Then {place} would be full", place=name), ColorRole.SECOND, is_near))
    note = "How much {vm} writes wasn't read. The lines are examples."
    if unread_bytes:
        note = "How much {vm} writes wasn't read. The lines are examples, and assume that unread disks are full."
    view = GraphView(
        "week",
        title,
        Quantity.BYTES,
        lambda: [curve],
        span=lambda: span,
        note=tr(note, vm=vms[0].name),
        is_measured=False,
        limits=limits,
    )
    return [view]


def _example_labels() -> tuple[str, ...]:
    return tuple(tr("if {share} changes a day", share=format_percent(share)) for share in _DAILY_SHARES)
