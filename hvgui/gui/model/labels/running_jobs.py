"""How long a job still takes. Every place in the window gets that from here."""

from typing import TYPE_CHECKING

from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import in_seconds
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.figures import is_task_assumed
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.vms import rough_time_left
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView

PLAN_REQUESTS = ("patch-nodes", "upgrade-nodes")
"""The operations that take one node after the other."""


def seconds_left(view: ClusterView, task: Task | Operation) -> float | None:
    """Return the time until the whole job has ended, or None if it has, or if that isn't known."""
    if task.state.has_ended:
        return None
    clock = job_clock_of(view.bridge)
    end_ns = clock.end_ns([task.id])
    if end_ns is not None:
        return in_seconds(end_ns - view.time_ns)
    # A real job, or one that ends beyond the forecast, has only its present speed to go by.
    progress = view.progress.get(task.id)
    if progress is None or clock.is_calculating(task.id):
        return None
    return progress.seconds_left_high


def time_left_text(view: ClusterView, task: Task | Operation) -> str:
    """Return `About 10 s left`, a range for a real job, or an empty string."""
    if view.bridge.following is not None and not task.state.has_ended:
        return rough_time_left(view.progress.get(task.id))
    seconds = seconds_left(view, task)
    if seconds is None:
        return ""
    return marked(tr("About {span} left", span=format_time_left(seconds)), is_task_assumed(view.cluster, task))


def share_of_time(view: ClusterView, began_ns: int, left_seconds: float | None) -> float:
    """Return how much of a job's time has passed, or 0 if that isn't known."""
    passed_seconds = max(0.0, in_seconds(view.time_ns - began_ns))
    if left_seconds is None or not passed_seconds:
        return 0.0
    return passed_seconds / (passed_seconds + left_seconds)
