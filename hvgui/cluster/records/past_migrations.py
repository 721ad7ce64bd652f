"""The live migrations in the event logs of an imported cluster, and how well hvgui forecasts them."""

import msgspec

from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.ids import NodeId, VmId

MIN_TO_CALIBRATE = 10
"""Fewer migrations say too little about a cluster."""
WITHIN_QUANTILE = 0.9
"""The share of past migrations that the stated accuracy holds for."""


class PastMigration(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """One live migration of the real cluster. Its VM and nodes may have been removed from the lab since."""

    began: str
    """In ISO 8601, in the cluster's time zone."""
    vm: VmId
    seconds: float
    memory_bytes: int
    """What the VM has today, or usually has at that hour, because the events don't say what it had then."""
    source: NodeId | None = None
    target: NodeId | None = None
    blackout_seconds: float | None = None
    at_once: float = 1.0
    """The average number of migrations that left its source meanwhile, itself included."""
    forecast_seconds: float | None = None
    """What hvgui forecasts for it when it's calibrated on other migrations only. None: there is no forecast."""
    model_seconds: float | None = None
    """What hvgui forecasts for it without a calibration. It's only kept while there are too few migrations for one."""

    @property
    def expected_seconds(self) -> float | None:
        """Return the best forecast that there is for it."""
        return self.forecast_seconds or self.model_seconds


class UnfinishedMigration(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """A live migration of the real cluster for which no end was logged."""

    began: str
    """In ISO 8601, in the cluster's time zone."""
    vm: VmId
    source: NodeId | None = None
    target: NodeId | None = None


class PastMigrations(msgspec.Struct, frozen=True, omit_defaults=True, gc=False):
    """The past migrations, oldest first. The calibrated times themselves are those of the cluster's profile."""

    migrations: tuple[PastMigration, ...] = ()
    within_share: float | None = None
    """How far `WITHIN_QUANTILE` of the forecasts are from the real time, at most. None: hvgui isn't calibrated."""
    uncalibrated_within_share: float | None = None
    """The value of `within_share` for the forecasts that hvgui would make without calibration."""
    release: str = ""
    transport: Transport | None = None
    """What the cluster had when hvgui was calibrated. The accuracy says nothing about another release or transport."""
    write_factor: float = 1.0
    """By how much the calibration has changed the speed at which guests write to their memory."""
    unfinished: tuple[UnfinishedMigration, ...] = ()
    """Migrations without a logged end.

    They may have failed or been canceled, or their ends may be in a log that wasn't read.
    """
    failed: tuple[UnfinishedMigration, ...] = ()
    """The migrations with a logged error that the VM's own settings don't explain.

    Some are known only by that error.
    """

    @property
    def calibrated_count(self) -> int:
        """Return how many of the migrations the calibration rests on."""
        return sum(past.forecast_seconds is not None for past in self.migrations)

    @property
    def summary(self) -> str:
        """Return `212 past migrations: forecasts are within 12 % of the duration`, or why they aren't calibrated."""
        count = self.calibrated_count or len(self.migrations)
        counted = {0: "No past migrations", 1: "1 past migration"}.get(count, f"{count:,} past migrations")
        if self.within_share is not None:
            return f"{counted}: forecasts are within {max(1, round(100 * self.within_share))} % of the duration"
        needed = f", which takes {MIN_TO_CALIBRATE}" if 0 < count < MIN_TO_CALIBRATE else ""
        return f"{counted}: forecasts aren't calibrated{needed}"
