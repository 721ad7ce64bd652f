"""What the failure of a drive shows: the pool's drives, and the data that lacks a copy until it's rebuilt."""

from dataclasses import replace
from functools import partial

import numpy as np

from hvgui.cluster.results.rating import Rating
from hvgui.gui.features.failures.job import FailureJob
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.jobs.graphs.views import GraphView, forecast_line, plain_curve, work_span
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.space.drive_cards import NodeDrives, cards_of
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import UnprotectedBytes


def marked_drives(job: FailureJob, view: ClusterView) -> tuple[NodeDrives, ...]:
    """Return the pool's cards. In a draft, the drives that will fail are crossed out."""
    cards = cards_of(view)
    if job.phase is not JobPhase.DRAFTING or job.draft.obstacle:
        return cards
    marked = []
    for card in cards:
        slots = list(card.slots)
        for number, slot in enumerate(slots):
            if slot.ref in job.draft.subject:
                slots[number] = replace(slot, tone=Rating.BAD)
        if tuple(slots) != card.slots:
            marked.append(replace(card, slots=tuple(slots), note=(tr("Loses a drive"), Rating.BAD)))
        else:
            marked.append(card)
    return tuple(marked)


def repair_view(job: FailureJob) -> GraphView:
    """Return the graph of the repair."""
    return GraphView(
        "repair",
        tr("Data that lacks a copy"),
        Quantity.BYTES,
        partial(_curves, job),
        span=partial(work_span, job),
        note=tr("The time is an estimate, at the speed with which the copying begins."),
    )


def _curves(job: FailureJob) -> list[Curve]:
    times, values = job.unprotected_line.line(job.times.now_seconds)
    if job.phase is JobPhase.DRAFTING:
        times = np.array([work_span(job)[0], job.times.now_seconds])
        values = np.full(2, job.unprotected_bytes)
    return [plain_curve((times, values), forecast_line(job, UnprotectedBytes()), name="Left")]
