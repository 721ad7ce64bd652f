"""Checks a cluster and writes its Health report, both of the same moment."""

from __future__ import annotations

from pathlib import Path

from hvgui.exchange.reports.health_report import health_html
from hvgui.lab.health.check import Progress, check_health, world_to_check


def health_page_from_state(data: bytes, on_progress: Progress, lab_file: Path | None = None) -> str:
    """Return the HTML for a saved state. This runs in a separate process."""
    world = world_to_check(data, lab_file)
    return "".join(health_html(check_health(world, on_progress), world.cluster))
