"""Calibrates the times of live migrations on those that a real cluster has made.

Three things are fitted: the time to set a migration up, with the part that grows with the memory, how fast it copies,
and how fast guests change their memory, which Windows doesn't measure. A slower cluster gets a lower limit for one
stream. A faster one gets a higher limit and, once the network is the limit, more memory that is free to send (zero
pages). Everything else stays the model's, so that larger and busier VMs and slower networks still count. If the real
blackouts are longer than ours, ours get longer too. A long blackout that the log contradicts counts against a fit.

The accuracy is judged by cross-validation: each migration is forecast by a fit that hasn't seen it.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise, product
from math import inf
from statistics import median
from typing import NamedTuple

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.past_migrations import MIN_TO_CALIBRATE, WITHIN_QUANTILE, PastMigration, PastMigrations
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES, MigrationTimings, Transport
from hvgui.cluster.rules.knowledge.assumed_figures import vms_with_stand_in
from hvgui.cluster.rules.knowledge.sources import sources_with
from hvgui.cluster.rules.live_migration import (
    cores_to_compress,
    max_cores_to_compress,
    migration_timings,
    transport_of,
    uncompressed,
)
from hvgui.engine.physics.migration_time import Column, GuestMemoryColumns, Predicted, guests_of, predicted
from hvgui.requests.checks.migration.migration_networks import migration_bytes_per_second

_FOLDS = 5
"""For the cross-validation, the migrations are dealt into this many parts."""
_SETUP_SECONDS = (0.5, 1.0, 1.5, 2.0, 2.5, 3.0, 4.0, 5.0, 6.0, 7.0, 8.0, 10.0, 12.0, 15.0, 20.0, 30.0)
_SPEED_STEP = 1.06
"""The factor from one speed that is tried to the next."""
_SLOWEST_SHARE = 0.02
_ZERO_SHARES = tuple(step / 25 for step in range(1, 24))
_WRITE_FACTORS = (1.0, 3.0, 0.3, 0.05)
"""How many times as fast as usual the guests may change their memory."""
_WRITE_CHANGE_PENALTY = 0.004
"""By how much another write factor has to lower the average error. It shortens blackouts, so it needs evidence."""
_BLACKOUT_TOLERANCE_SECONDS = 1.0
_FALSE_BLACKOUT_WEIGHT = 0.25
"""Beside the error of a duration. A false long blackout in about one of thirty moves outweighs the penalty above."""
_RESERVE_FACTORS = (1.0, 0.5, 0.0)
"""Shares of the usual time to reserve memory, which rests on one old measurement. Slow copying explains more."""
_RESERVE_CHANGE_PENALTY = 0.002
"""Copying grows with the memory too, so the usual time stays unless another one fits better by this much."""
_DIGITS = 9
"""Fits that are equal to this many digits are equal on every computer. The one nearest to the default then wins."""


class _Candidate(NamedTuple):
    """One way in which the cluster may copy memory."""

    timings: MigrationTimings
    write_factor: float


class _Setup(NamedTuple):
    """One way in which the cluster may set migrations up."""

    seconds: float
    reserve_factor: float

    def applied_to(self, timings: MigrationTimings) -> MigrationTimings:
        """Return the usual timings with this setup."""
        rate = timings.reserve_bytes_per_second / self.reserve_factor if self.reserve_factor else 0.0
        return replace(timings, setup_seconds=self.seconds, reserve_bytes_per_second=rate)


def calibrated(record: ClusterRecord) -> ClusterRecord:
    """Return the cluster with the times that fit its past migrations best. Too few of them change no times.

    An earlier calibration is replaced, so a cluster that is followed can be calibrated after each migration.
    """
    cluster = Cluster(_uncalibrated(record))
    rates = {past: _link_rate(cluster, past) for past in record.past_migrations.migrations}
    # A VM whose size is made up, as on a node that wasn't read, would bend the fit for all the others.
    unread = vms_with_stand_in(cluster, Input.VM_MEMORY)
    usable = [past for past, rate in rates.items() if rate > 0.0 and past.vm not in unread]
    if not usable:
        return record
    model = _Model(cluster, usable, np.array([rates[past] for past in usable]))
    uncalibrated = model.forecast(_Candidate(cluster.profile.timings, 1.0)).seconds
    if len(usable) < MIN_TO_CALIBRATE:
        return _with_model_times(record, dict(zip(usable, np.round(uncalibrated, 3).tolist(), strict=True)))
    speeds = list(_speeds(cluster, float(model.link_rates.max())))
    fit = _Fit(model, [_Candidate(timings, factor) for timings in speeds for factor in _WRITE_FACTORS], usable)
    best, setup = fit.best()
    timings = _with_blackouts(setup.applied_to(best.timings), model.forecast(best), usable)
    unseen = fit.unseen_forecasts()
    forecasts = dict(zip(usable, np.round(unseen, 3).tolist(), strict=True))
    kept = (past for past, rate in rates.items() if rate > 0.0)
    fitted = replace(
        record,
        profile=replace(record.profile, timings=timings),
        vms=_vms_with_write_factor(record, best.write_factor),
        past_migrations=PastMigrations(
            tuple(replace(past, forecast_seconds=forecasts.get(past), model_seconds=None) for past in kept),
            _relative_error_bound(unseen, fit.real),
            _relative_error_bound(uncalibrated, fit.real),
            release=record.profile.name,
            transport=record.migration.transport or record.profile.transport,
            write_factor=best.write_factor,
            unfinished=record.past_migrations.unfinished,
            failed=record.past_migrations.failed,
        ),
    )
    basis = f"{len(usable):,} past migrations"
    origins = {(Input.MIGRATION_SPEED, 0): Origin(Source.MEASURED, basis)}
    origins |= {
        (Input.MEMORY_WRITES, vm.id): Origin(Source.ESTIMATED, f"from its load and {basis}") for vm in record.vms
    }
    return replace(fitted, sources=sources_with(fitted, origins))


def _with_model_times(record: ClusterRecord, seconds: dict[PastMigration, float]) -> ClusterRecord:
    """Return the cluster with the model's time for each migration, by which a slow route shows even in a few."""
    known = record.past_migrations
    migrations = tuple(replace(past, model_seconds=seconds.get(past)) for past in known.migrations)
    return replace(record, past_migrations=replace(known, migrations=migrations))


def _uncalibrated(record: ClusterRecord) -> ClusterRecord:
    if record.past_migrations.within_share is None:
        return record
    usual = PROFILES.get(record.profile.name, record.profile).timings
    return replace(record, profile=replace(record.profile, timings=usual), vms=_vms_with_write_factor(record, 1.0))


def _vms_with_write_factor(record: ClusterRecord, factor: float) -> tuple[VirtualMachine, ...]:
    """Return the VMs with another factor in place of that of an earlier calibration."""
    change = factor / record.past_migrations.write_factor
    if change == 1.0:
        return record.vms
    return tuple(_with_write_factor(vm, change) for vm in record.vms)


class _Fit:
    """Finds the best fit. It has the error of every candidate with every setup, summed for each fold."""

    def __init__(self, model: _Model, candidates: Sequence[_Candidate], migrations: Sequence[PastMigration]) -> None:
        self._candidates = candidates
        self.real = np.array([past.seconds for past in migrations])
        usual = candidates[0].timings
        usual_setup = np.array([usual.setup_seconds_of(past.memory_bytes) for past in migrations])
        reserving = usual_setup - usual.setup_seconds
        pairs = product(_RESERVE_FACTORS, (usual.setup_seconds, *_SETUP_SECONDS))
        self._setups = [_Setup(seconds, factor) for factor, seconds in pairs]
        self._setup_seconds = np.array([setup.seconds + setup.reserve_factor * reserving for setup in self._setups])
        """By setup and migration."""
        self._setup_penalties = np.array(
            [[_RESERVE_CHANGE_PENALTY * (setup.reserve_factor != 1)] for setup in self._setups]
        )
        # Candidates with the same share of zero pages can be forecast in one call.
        alike = groupby(candidates, key=lambda candidate: candidate.timings.least_zero_share)
        forecasts = [model.forecast(*group) for _, group in alike]
        seconds = np.concatenate([forecast.seconds for forecast in forecasts])
        blackouts = np.concatenate([forecast.blackout_seconds for forecast in forecasts])
        blackout_errors = _weigh_false_blackouts(blackouts.reshape(len(candidates), -1), migrations)
        self._copying = seconds.reshape(len(candidates), -1) - usual_setup
        """The seconds without the setup, by candidate and migration."""
        self._errors = np.array(
            list(map(self._summed_errors, candidates, self._copying, blackout_errors, strict=False))
        )
        """By candidate, setup time and fold."""

    def _summed_errors(self, candidate: _Candidate, copying: Column, blackout_errors: Column) -> Column:
        forecasts = copying + self._setup_seconds
        # Not squared, so that the few migrations that went badly don't bend the fit.
        errors = np.abs(forecasts - self.real) / (forecasts + self.real) + self._setup_penalties
        errors += blackout_errors
        if candidate.write_factor != 1.0:
            errors += _WRITE_CHANGE_PENALTY
        return np.array([errors[:, fold::_FOLDS].sum(axis=1) for fold in range(_FOLDS)]).T

    def _best_on(self, folds: Sequence[int]) -> tuple[int, int]:
        errors = np.round(self._errors[:, :, folds].sum(axis=2), _DIGITS)
        candidate, setup = divmod(int(errors.argmin()), len(self._setups))
        return candidate, setup

    def best(self) -> tuple[_Candidate, _Setup]:
        """Return the candidate and the setup that fit all migrations best."""
        candidate, setup = self._best_on(range(_FOLDS))
        return self._candidates[candidate], self._setups[setup]

    def unseen_forecasts(self) -> Column:
        """Return the forecast of each migration by the best fit to the other folds."""
        forecasts = np.zeros(len(self.real))
        for fold in range(_FOLDS):
            candidate, setup = self._best_on([other for other in range(_FOLDS) if other != fold])
            forecasts[fold::_FOLDS] = self._copying[candidate, fold::_FOLDS] + self._setup_seconds[setup, fold::_FOLDS]
        return forecasts


def _weigh_false_blackouts(simulated_seconds: Column, migrations: Sequence[PastMigration]) -> Column:
    """Return an error for each simulated blackout that is clearly longer than the logged one, and else 0.

    Durations alone hardly tell a fast network with busy guests from a slower one with quiet guests. Blackouts do.
    """
    logged_seconds = np.array([inf if past.blackout_seconds is None else past.blackout_seconds for past in migrations])
    excess_seconds = np.maximum(simulated_seconds - logged_seconds - _BLACKOUT_TOLERANCE_SECONDS, 0.0)
    excess_shares: Column = excess_seconds / (simulated_seconds + logged_seconds)
    return _FALSE_BLACKOUT_WEIGHT * excess_shares


def _with_blackouts(
    timings: MigrationTimings, simulated: Predicted, migrations: Sequence[PastMigration]
) -> MigrationTimings:
    """Return timings in which a part of the setup counts as blackout, if real blackouts were longer than simulated."""
    pairs = zip(migrations, simulated.blackout_seconds.tolist(), strict=True)
    excess_seconds = [past.blackout_seconds - seconds for past, seconds in pairs if past.blackout_seconds is not None]
    if len(excess_seconds) < MIN_TO_CALIBRATE:
        return timings
    moved_seconds = round(min(max(0.0, median(excess_seconds)), timings.setup_seconds), 3)
    return replace(
        timings,
        setup_seconds=round(timings.setup_seconds - moved_seconds, 3),
        resume_seconds=round(timings.resume_seconds + moved_seconds, 3),
    )


def _with_write_factor(vm: VirtualMachine, factor: float) -> VirtualMachine:
    """Return a VM that changes its memory so many times as fast."""
    regions = (replace(part, write_bytes_per_second=part.write_bytes_per_second * factor) for part in vm.memory.regions)
    return replace(vm, memory=replace(vm.memory, regions=tuple(regions)))


def _relative_error_bound(forecasts: Column, real: Column) -> float:
    return round(float(np.quantile(np.abs(forecasts - real) / real, WITHIN_QUANTILE, method="higher")), 4)


def _link_rate(cluster: Cluster, past: PastMigration) -> float:
    """Return a migration's share of today's network between its nodes, in bytes per second. 0: there is none."""
    vm = cluster.vms[past.vm]
    source = vm.owner if past.source is None else past.source
    # A node may be down today, or the events may not name the target. The other nodes are usually alike.
    others = [node for node in cluster.nodes if node != source]
    targets = others if past.target is None else [past.target, *others]
    for first, second in (*((source, target) for target in targets), *pairwise(others)):
        if rate := migration_bytes_per_second(cluster, replace(vm, owner=first), second):
            return rate / max(1.0, past.at_once)
    return 0.0


def _speeds(cluster: Cluster, fastest_link: float) -> Iterator[MigrationTimings]:
    """Return the timings to try: the release's own first, and then those that differ from it more and more."""
    usual = cluster.profile.timings
    is_smb = transport_of(cluster) is Transport.SMB
    usual_rate = min(migration_timings(cluster).stream_bytes_per_second or inf, fastest_link)

    def with_rate(rate: float) -> MigrationTimings:
        rate = float(round(rate))
        if is_smb:
            return replace(usual, smb_bytes_per_second=rate)
        # Compression keeps up, or else it would be the limit in place of the stream.
        cores = usual.compression_core_bytes_per_second * rate / usual_rate
        return replace(usual, stream_bytes_per_second=rate, compression_core_bytes_per_second=float(round(cores)))

    yield usual
    slower = faster = usual_rate
    while slower > _SLOWEST_SHARE * usual_rate or faster < fastest_link:
        slower = slower / _SPEED_STEP
        faster = faster * _SPEED_STEP
        if slower >= 1.0:
            yield with_rate(slower)
        if faster < fastest_link * _SPEED_STEP:
            yield with_rate(faster)
    fastest = usual if usual_rate == fastest_link else with_rate(fastest_link)
    yield from (replace(fastest, least_zero_share=share) for share in _ZERO_SHARES if share > usual.least_zero_share)


class _Model:
    """Forecasts the past migrations, as the engine would carry them out on today's cluster."""

    def __init__(self, cluster: Cluster, migrations: Sequence[PastMigration], link_rates: Column) -> None:
        self._cluster = cluster.fork()
        self._migrations = migrations
        self.link_rates = link_rates
        sources = (cluster.vms[past.vm].owner if past.source is None else past.source for past in migrations)
        self._cores = np.array([max_cores_to_compress(cluster, node) for node in sources])
        typical = cluster.vms[migrations[0].vm]
        self._compresses = cores_to_compress(cluster, typical, inf, float(link_rates.max())) > 0.0
        """Whether the nodes have enough processors for compression to be faster than their links."""

    def forecast(self, *candidates: _Candidate) -> Predicted:
        """Return the forecasts of all migrations, one candidate after the other. They have the same zero pages."""
        in_use = [self._in_use(candidate.timings) for candidate in candidates]
        memories = [self._cluster.vms[past.vm].memory for past in self._migrations]
        guests = guests_of(memories, [past.memory_bytes for past in self._migrations], in_use[0])
        rows = np.tile(np.arange(len(memories)), len(candidates))
        factors = np.repeat([candidate.write_factor for candidate in candidates], len(memories))
        rate = guests.rate[rows] * factors[:, np.newaxis]
        setup_seconds = np.array([in_use[0].setup_seconds_of(past.memory_bytes) for past in self._migrations])[rows]
        all_guests = GuestMemoryColumns(
            guests.first_bytes[rows], guests.size[rows], rate, guests.cyclic[rows], setup_seconds
        )
        speeds = np.concatenate([self._speeds(timings) for timings in in_use])
        unlimited = replace(in_use[0], stream_bytes_per_second=0.0)
        return predicted(all_guests, self._cluster.profile.pass_rule, unlimited, speeds)

    def _in_use(self, timings: MigrationTimings) -> MigrationTimings:
        """Return what the cluster's transport makes of the timings of a release."""
        self._cluster.put(replace(self._cluster.profile, timings=timings))
        in_use = migration_timings(self._cluster)
        return in_use if self._compresses else uncompressed(in_use)

    def _speeds(self, timings: MigrationTimings) -> Column:
        per_core = inf
        if timings.idle_compression > 1.0:
            per_core = timings.compression_core_bytes_per_second / timings.idle_compression
        speeds = np.minimum(self.link_rates, self._cores * per_core)
        return np.minimum(speeds, timings.stream_bytes_per_second or inf)
