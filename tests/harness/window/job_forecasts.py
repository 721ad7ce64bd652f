"""Tells when a job of any kind has its forecast."""

from hvgui.gui.features.balancing.balance.job import BalanceJob
from hvgui.gui.features.failures.job import FailureJob
from hvgui.gui.features.nodes.maintenance.job import MaintenanceJob


def has_current_forecast(job) -> bool:
    """Return whether the forecast of the job's draft has arrived."""
    if isinstance(job, FailureJob):
        return job.trial_query.is_current
    if isinstance(job, BalanceJob | MaintenanceJob):
        return not job.draft.is_checking  # A plan comes with its forecast.
    return job.forecast.is_current
