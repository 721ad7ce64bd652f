"""Gives a job's warnings on space the figures of the whole job, which the check of one request can't see."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from hvgui.cluster.records.vms import growth_at_start
from hvgui.cluster.results.afterward import AfterwardAnswer, days_by_place_name
from hvgui.cluster.rules.storage.volume_space import StoragePlace, memory_file_place, put_used_bytes
from hvgui.engine.procedures.migration.storage_migration import StorageMigration
from hvgui.engine.procedures.vms.import_and_clone import ImportProcedure
from hvgui.engine.state.world import World
from hvgui.requests.checks.storage.volume_choice import SpaceConcern
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM, Problem
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import unreserved_bytes

_SHARE_CODES = (LITTLE_ROOM, FILLS_VOLUME)
_SPACE_CODES = (*_SHARE_CODES, "overcommitted")


def check_beside_late_files(world: World, request: Request) -> list[Problem]:
    """Return a request's warnings on space once the running imports and moves have their memory files."""
    changes = list(_list_late_changes(world))
    if not changes:
        return []
    cluster = world.cluster.fork()
    for place, more_bytes in changes:
        put_used_bytes(cluster, place, more_bytes)
    return [problem for problem in request.check(cluster) if problem.code in _SPACE_CODES]


def with_space_of_all(problems: Sequence[Problem], on_space: Sequence[Problem]) -> list[Problem]:
    """Return the problems with the warnings `on_space` in place of those that only count a part of the job."""
    of_all = {_topic_of(warning): warning for warning in on_space}
    replaced = (of_all.get(_topic_of(problem), problem) for problem in problems)
    return list(dict.fromkeys((*replaced, *on_space)))


def with_days_of_trial(problems: Sequence[Problem], answers: Sequence[AfterwardAnswer]) -> list[Problem]:
    """Return the problems with the days of the row Afterward, which also count what the job's guests write."""
    days = days_by_place_name(answers)
    return [
        problem.with_days(days[problem.subject])
        if isinstance(problem, SpaceConcern) and problem.subject in days
        else problem
        for problem in problems
    ]


def _topic_of(problem: Problem) -> tuple[str, str]:
    """The code of a place that is nearly full changes with its share."""
    return LITTLE_ROOM if problem.code in _SHARE_CODES else problem.code, problem.subject


def _list_late_changes(world: World) -> Iterator[tuple[StoragePlace, int]]:
    cluster = world.cluster
    for work in world.procedures.values():
        if isinstance(work, StorageMigration):
            target = StoragePlace.of(cluster, work.going.first_file)
            yield target, unreserved_bytes(cluster, cluster.vms[work.vm], work.going)
        elif isinstance(work, ImportProcedure) and work.then_start:
            vm = cluster.vms[work.vm]
            if (place := memory_file_place(cluster, vm)) is not None:
                yield place, growth_at_start(cluster.profile, vm)
