"""Words that the dialogs of all jobs share."""

from hvgui.cluster.values.units import format_seconds
from hvgui.gui.style.translate import tr


def select_a_vm() -> str:
    """Return why the main button is disabled while all rows of several VMs are cleared."""
    return tr("Select at least one VM.")


def solve_first() -> str:
    """Return the reason for disabling the main button when the answer already explains the problem."""
    return tr("Fix the problem above first.")


def format_time_left(seconds: float) -> str:
    """Return a duration for a countdown: whole seconds, and at least one."""
    whole_seconds = max(1, round(seconds))
    if whole_seconds < 60:
        return tr("{count} s", count=whole_seconds)
    return format_seconds(whole_seconds)
