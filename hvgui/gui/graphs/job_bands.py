"""Marks in a graph when jobs ran on a followed cluster, so that their traffic can be told from the usual."""

from collections.abc import Iterable

from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.plotting.plot import ShadedBand
from hvgui.lab.messages.measured_work import MeasuredJob

_MAX_BANDS = 8


def job_bands(jobs: Iterable[MeasuredJob], now_ns: int) -> tuple[ShadedBand, ...]:
    """Return an area with its title for each of the latest jobs."""
    return tuple(
        ShadedBand(in_seconds(job.task.asked_ns), in_seconds(job.task.ended_ns or now_ns), ColorRole.STEP, job.title)
        for job in list(jobs)[-_MAX_BANDS:]
    )
