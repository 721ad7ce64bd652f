"""What a checkpoint does to its volume in a week, as examples, for a VM whose writes weren't read."""

from __future__ import annotations

from typing import Any

import numpy as np

from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.volume_space import StoragePlace, place_size
from hvgui.cluster.values.units import format_percent
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.graphs.plot import Line
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.views import GraphView
from hvgui.gui.style.translate import tr

_DAY_SECONDS = 86_400.0
_DAYS = 7.0
_DAILY_SHARES = (0.1, 0.01)
"""How much of its data a busy and a quiet VM might change in a day. These are our own examples."""


def week_views(job: Job[Any], vm: VirtualMachine, place: StoragePlace) -> list[GraphView]:
    """Return the view of the free space, unless that or the size of the VM's files isn't known."""
    size = place_size(job.cluster, place)
    data_bytes = sum(disk.file_bytes for disk in vm.disks if place.holds(disk))
    if size is None or not data_bytes:
        return []
    now = job.now_seconds
    span = (now - _DAY_SECONDS / 2, now + _DAYS * _DAY_SECONDS)
    free_bytes = float(size.room_bytes)

    def line_at(daily_share: float) -> Line:
        days = min(_DAYS, free_bytes / (daily_share * data_bytes))
        left_bytes = free_bytes - days * daily_share * data_bytes
        return np.array([now, now + days * _DAY_SECONDS]), np.array([free_bytes, left_bytes])

    curve = Curve(
        tr("Free"),
        ColorRole.MAIN,
        (np.array([span[0], now]), np.array([free_bytes, free_bytes])),
        edges=tuple(map(line_at, _DAILY_SHARES)),
        edge_labels=tuple(tr("{share} a day", share=format_percent(share)) for share in _DAILY_SHARES),
    )
    note = tr("How much {vm} writes wasn't read. These are examples for how much of its data it changes.", vm=vm.name)
    title = tr("The next week")
    return [GraphView("week", title, Quantity.BYTES, lambda: [curve], span=lambda: span, note=note, is_measured=False)]
