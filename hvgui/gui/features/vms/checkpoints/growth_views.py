"""The graphs of a checkpoint's whole life: how it can grow in a week, and what was written since it was taken."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

import numpy as np

from hvgui.cluster.records.snapshots import files
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.unread_sizes import max_unread_bytes
from hvgui.cluster.rules.volume_space import StoragePlace, known_room, vm_space
from hvgui.cluster.values.units import format_percent, in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.live_chart import Curve, LimitLine
from hvgui.gui.graphs.plot import EMPTY_LINE
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.views import GraphView, plain_curve
from hvgui.gui.style.translate import tr

_DAY_SECONDS = 86_400.0
_DAYS = 7.0
_DAILY_SHARES = (0.01, 0.1)
"""How much of its data a quiet and a busy VM might change in a day. These are our own examples."""
_MAX_LIMIT_FACTOR = 4.0
"""The volume's end stays out of view if it's so many times higher than the band, which would become flat."""
_MARGIN_SHARE = 0.2


def week_views(job: Job[Any], vms: Sequence[VirtualMachine], place: StoragePlace, title: str) -> list[GraphView]:
    """Return examples for the size of the VMs' checkpoints in a place, unless that of their disks isn't known."""
    spaces = [vm_space(job.cluster, vm, place) for vm in vms]
    unread_bytes = sum(max_unread_bytes(job.cluster, vm) for vm in vms if place.holds_any(job.cluster, vm.disks))
    data_bytes = sum(space.disk_bytes for space in spaces) + unread_bytes
    if not data_bytes:
        return []
    now_bytes = float(sum(space.checkpoint_bytes for space in spaces))
    now = job.now_seconds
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


def lost_changes_view(job: Job[Any], vm: VirtualMachine, taken_seconds: float, lost_bytes: float) -> GraphView:
    """Return what a VM has written since its last checkpoint, until that is discarded. NaN: it isn't known."""
    margin_seconds = _MARGIN_SHARE * (job.start_seconds - taken_seconds)
    span = (taken_seconds, job.start_seconds + margin_seconds)
    times = [taken_seconds, job.start_seconds]
    sizes = [0.0, lost_bytes]
    forecast = EMPTY_LINE
    if job.phase is JobPhase.DONE:
        times += [in_seconds(job.ended_ns or 0)] * 2
        sizes += [lost_bytes, 0.0]
    elif not job.phase.is_over and not job.draft.obstacle:
        forecast = np.array([job.now_seconds, job.now_seconds, span[1]]), np.array([lost_bytes, 0.0, 0.0])
    curve = plain_curve((np.array(times), np.array(sizes)), forecast, name="Changes")
    title = tr("Since the snapshot")
    note = tr("Only the size of the changes is known, and not when they were written.")
    if np.isnan(lost_bytes):
        data_bytes = sum(file.file_bytes for file in files(vm.snapshots, vm.disks).values())
        data_bytes += max_unread_bytes(job.cluster, vm)
        days = (job.start_seconds - taken_seconds) / _DAY_SECONDS
        ends_bytes = (min(1.0, days * share) * data_bytes for share in _DAILY_SHARES)
        edges = tuple((np.array(times[:2]), np.array([0.0, end_bytes])) for end_bytes in ends_bytes)
        note = tr("How much {vm} has written wasn't read.", vm=vm.name)
        if data_bytes:
            curve = replace(curve, edges=edges, edge_labels=_example_labels())
            note += " " + tr("The lines are examples.")
    return GraphView("changes", title, Quantity.BYTES, lambda: [curve], span=lambda: span, note=note, is_measured=False)
