"""Tries on copies of the lab what would spare a migration's clients: another type, network, transport or hour."""

import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import numpy as np
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.rules.live_migration import transport_of
from hvgui.cluster.values.calendar import format_time_of_day
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.physics.guest_load import Curves, Use
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Unwatched, World
from hvgui.lab.forecasts.deadlines import deadline_check
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.lab.forecasts.reduced_world import reduced_state
from hvgui.requests.conditions.condition import Fix
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings

Migrations = tuple[LiveMigrate | QuickMigrate | MoveVm, ...]

_TRANSPORTS = {Transport.SMB: "SMB", Transport.COMPRESSION: "compression", Transport.TCP_IP: "TCP/IP"}
_HOUR_SECONDS = 3_600
_HOURS_AHEAD = 24
_QUIETER_SHARE = 0.8
"""An hour is only tried if the guests have less than this share of their present load then."""
_WORTHWHILE_SHARE = 0.6
"""If clients notice all the same, a remedy has to cut the blackout to this share."""
_VIDEO_RECOVERY_SECONDS = 30.0
_MAX_WORK_SECONDS = 20.0


@dataclass(frozen=True, kw_only=True)
class MigrationRemedy(Fix):
    """A change that spares a migration's clients, with the result of trying it."""

    circumstance: str
    """How a sentence about it begins: `Over SMB`, `At 02:00`."""
    start_ns: int | None
    """When to migrate instead of now."""
    blackout_seconds: float
    """The longest blackout with the remedy."""


@dataclass(frozen=True)
class _Alternative:
    """Another way to migrate. `first`: requests to make before the migrations. `start_ns`: when, instead of now."""

    label: str
    circumstance: str
    migrations: Migrations
    first: tuple[Request, ...] = ()
    start_ns: int | None = None


@dataclass(frozen=True, order=True)
class _Harm:
    """What clients notice of migrations. Instances compare by the count first, and less is better."""

    noticed_count: int
    blackout_seconds: float


def best_remedy(
    world: World, migrations: Migrations, pause: Callable[[], None] = lambda: None
) -> MigrationRemedy | None:
    """Return the least change after which no client notices, or else the one that helps most. None: none helps."""
    is_late = deadline_check(time.thread_time() + _MAX_WORK_SECONDS, pause, time.thread_time)

    # Only the nodes that take part matter, so the work doesn't grow with the cluster.
    world = saved_world.restore(reduced_state(world, migrations))
    original_harm = _harm_of(world, _Alternative("", "", migrations), is_late)
    if original_harm is None or not original_harm.noticed_count:
        return None
    best = None
    least_harm = _Harm(original_harm.noticed_count, _WORTHWHILE_SHARE * original_harm.blackout_seconds)
    for alternative in _alternatives(world, migrations):
        harm = _harm_of(world, alternative, is_late)
        if harm is not None and harm < least_harm:
            best = alternative
            least_harm = harm
        if not least_harm.noticed_count:
            break
    if best is None:
        return None
    return _as_remedy(best, least_harm, migrations)


def _as_remedy(alternative: _Alternative, harm: _Harm, original: Migrations) -> MigrationRemedy:
    instead = None
    if alternative.migrations != original:
        instead = alternative.migrations[0]
    return MigrationRemedy(
        label=alternative.label,
        first=alternative.first,
        instead=instead,
        circumstance=alternative.circumstance,
        start_ns=alternative.start_ns,
        blackout_seconds=harm.blackout_seconds,
    )


def _harm_of(world: World, alternative: _Alternative, is_late: Callable[[], bool]) -> _Harm | None:
    """Return what clients would notice, or None unless all migrations succeed in time."""
    copy = world.fork()
    if alternative.start_ns is not None:
        run.advance_to(copy, alternative.start_ns, Unwatched(), is_late)
    if is_late():
        return None
    requests = (*alternative.first, *alternative.migrations)
    question = PreviewQuestion(requests, (), min_seconds=0.0, seconds_after=_VIDEO_RECOVERY_SECONDS)
    final_tasks = {task.vm: task for task in preview(copy, question).tasks}
    moved = [task for task in final_tasks.values() if task.state is TaskState.SUCCEEDED]
    if len(moved) < len(alternative.migrations):
        return None
    blackouts = [task.result.blackout_seconds for task in moved if task.result is not None]
    return _Harm(sum(map(is_noticed, moved)), max(blackouts, default=0.0))


def _alternatives(world: World, migrations: Migrations) -> Iterator[_Alternative]:
    """Yield what can be tried, with the least change first."""
    cluster = world.cluster
    live = tuple(request for request in migrations if isinstance(request, LiveMigrate))
    if not live:
        yield _Alternative("Use live migration", "With live migration", tuple(map(_as_live, migrations)))
        return
    known_problems = _problem_codes(cluster, live)
    for network in cluster.networks.values():
        rerouted = tuple(replace(request, network=network.id) for request in live)
        if _problem_codes(cluster, rerouted) <= known_problems:
            yield _Alternative(f"Use network {network.name}", f"Over the network {network.name}", rerouted)
    for transport, name in _TRANSPORTS.items():
        setting = SetMigrationSettings(transport=transport)
        if transport is not transport_of(cluster) and not setting.refusals(cluster):
            yield _Alternative(f"Switch to {name}", f"With {name} for all migrations", live, first=(setting,))
    start_ns = _quietest_hour_ns(world, live)
    if start_ns is not None:
        hour = format_time_of_day(start_ns)
        yield _Alternative(f"Wait until {hour}", f"At {hour}", live, start_ns=start_ns)


def _as_live(request: LiveMigrate | QuickMigrate | MoveVm) -> LiveMigrate:
    return LiveMigrate(request.vm, request.to, queue=True, ignore_affinity_rules=request.ignore_affinity_rules)


def _problem_codes(cluster: Cluster, migrations: Migrations) -> set[str]:
    return {problem.code for request in migrations for problem in request.check(cluster)}


def _quietest_hour_ns(world: World, migrations: Migrations) -> int | None:
    """Return the full hour within a day at which the guests have the least to do, and so change the least memory."""
    vms = [world.cluster.vms[request.vm] for request in migrations]
    # Bursts and noise would only make the choice random.
    curves = Curves(Use.CPU, [replace(vm.load.cpu, noise=0.0, burst_share=0.0) for vm in vms])
    this_hour_seconds = world.now_ns // NANOSECONDS // _HOUR_SECONDS * _HOUR_SECONDS
    shares = curves.values(0, this_hour_seconds, _HOURS_AHEAD, _HOUR_SECONDS)
    loads = (shares * np.array([vm.vcpus for vm in vms])).sum(axis=1).round(6)
    hours_from_now = int(loads.argmin())
    if loads[hours_from_now] >= _QUIETER_SHARE * loads[0]:
        return None
    return (this_hour_seconds + hours_from_now * _HOUR_SECONDS) * NANOSECONDS
