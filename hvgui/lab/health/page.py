"""Checks a cluster and writes its Health report, both of the same moment."""

from hvgui.engine.saving import saved_world
from hvgui.exchange.reports.health_report import health_html
from hvgui.lab.health.check import Progress, check_health


def health_page_from_state(data: bytes, on_progress: Progress) -> str:
    """Return the HTML for a saved state. This runs in a separate process."""
    world = saved_world.restore(data)
    return "".join(health_html(check_health(world, on_progress), world.cluster))
