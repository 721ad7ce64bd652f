"""Prepares the last minutes of a measurement for the small graph on a card."""

import numpy as np

from hvgui.cluster.values.units import in_seconds
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.measurements.ring_buffers import GAP_SECONDS, Series, gap_moments, with_breaks
from hvgui.gui.model.bridge import Bridge

MIN_CARD_SECONDS = 10.0
MAX_CARD_SECONDS = 110.0
"""A large cluster keeps each second for two minutes."""


def recent_part(bridge: Bridge, times: Series, values: Series) -> tuple[Series, Series]:
    """Return the end of a line. That of a followed cluster breaks where nothing was read."""
    now_seconds = in_seconds(bridge.time_ns)
    is_recent = times >= now_seconds - MAX_CARD_SECONDS
    times = times[is_recent]
    values = values[is_recent]
    if bridge.following is None or not len(times):
        return times, values
    if now_seconds - times[-1] > 4 * GAP_SECONDS:
        times = np.append(times, now_seconds)
        values = np.append(values, np.nan)
    return with_breaks(times, values, gap_moments(times))


def latest_text(quantity: Quantity, values: Series) -> str:
    """Return the last value, or a dash if it isn't known."""
    if not len(values) or np.isnan(values[-1]):
        return "–"
    return quantity.text_of(float(values[-1]))


def roomy_top(values: Series) -> float:
    """Return the upper end of a graph whose quantity has no maximum."""
    return 1.4 * float(np.fmax.reduce(values, initial=0.0))


def card_points(times: Series, values: Series, min_span: float, top: float) -> list[tuple[float, float]]:
    """Return a line as shares of a card's width and height."""
    if not len(times):
        return []
    across = 1.0 - (times[-1] - times) / max(min_span, times[-1] - times[0])
    heights = np.minimum(1.0, values / max(top, 1e-9))
    return list(zip(across.tolist(), heights.tolist(), strict=True))
