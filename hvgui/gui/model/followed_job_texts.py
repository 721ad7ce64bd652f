"""What the four dialogs say about a followed cluster: nodes that don't answer, and jobs in progress."""

from collections.abc import Iterable
from typing import TYPE_CHECKING

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_percent
from hvgui.gui.style.translate import tr

if TYPE_CHECKING:
    from hvgui.exchange.recording.events import FixedForecast
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.measured_work import MeasuredJob

_AS_FORECAST_SHARE = 0.02


def silence_text(cluster: Cluster, nodes: Iterable[NodeId | None]) -> str:
    """Return why a forecast that involves these nodes can't be trusted, or an empty string if they all answer."""
    known = (cluster.nodes[node] for node in nodes if node is not None and node in cluster.nodes)
    silent = next((node for node in known if node.unanswered_since_ns is not None), None)
    if silent is None:
        return ""
    template = "{node} doesn't answer, so nothing is measured there, and the forecast rests on its last answer."
    return tr(template, node=silent.name)


def jobs_of(bridge: Bridge, vm: VmId) -> list[MeasuredJob]:
    """Return the jobs on a VM, oldest first. A lab has none."""
    return [job for job in bridge.session.measured_work.jobs if job.task.vm == vm]


def running_job_text(jobs: Iterable[MeasuredJob]) -> str:
    """Describe the first of these jobs that is in progress. Empty if none is."""
    job = next((job for job in jobs if not job.task.state.has_ended), None)
    return "" if job is None else f"{job.title}. {job.task.message}"


def compared_with_forecast(seconds: float, forecast: FixedForecast | None, *, is_over: bool) -> str:
    """Return a sentence on how a duration differs from its forecast. Empty without one."""
    if forecast is None or forecast.seconds <= 0.0:
        return ""
    share = seconds / forecast.seconds - 1.0
    if abs(share) < _AS_FORECAST_SHARE:
        during = "It runs as forecast."
        afterward = "That was as forecast."
    elif share > 0:
        during = "It runs {share} slower than the forecast."
        afterward = "That was {share} slower than the forecast."
    else:
        during = "It runs {share} faster than the forecast."
        afterward = "That was {share} faster than the forecast."
    return tr(afterward if is_over else during, share=format_percent(abs(share)))
