"""Words that the dialogs of all jobs share."""

from hvgui.cluster.values.units import format_seconds
from hvgui.gui.style.translate import tr


def format_time_left(seconds: float) -> str:
    """Return a duration for a countdown: whole seconds, and at least one."""
    whole_seconds = max(1, round(seconds))
    if whole_seconds < 60:
        return tr("{count} s", count=whole_seconds)
    return format_seconds(whole_seconds)
