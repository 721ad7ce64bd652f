"""Gives a job's warnings on space the figures of the whole job, which the check of one request can't see."""

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import growth_at_start, memory_file_volume
from hvgui.cluster.results.afterward import AfterwardAnswer, days_by_place_name
from hvgui.cluster.rules.storage.volume_space import StoragePlace, memory_file_place, place_size, put_used_bytes
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import format_percent
from hvgui.engine.procedures.migration.storage_migration import StorageMigration
from hvgui.engine.procedures.vms.import_and_clone import ImportProcedure
from hvgui.engine.state.world import World
from hvgui.requests.checks.storage.joint_space import is_on_space, outgrown_together, space_topic, warnings_on_space
from hvgui.requests.checks.storage.volume_choice import SpaceConcern
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM, Problem
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage, unreserved_bytes
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm

_SHARE_CODES = (LITTLE_ROOM, FILLS_VOLUME)


class SpaceOfAll(NamedTuple):
    """What the check of a job's last request for a volume says on space, once the other requests have ended."""

    warnings: Sequence[Problem] = ()
    relieved: Collection[str] = ()
    """The names of the places that have more room by then, because a move copies files that are already there."""


def find_last_for_each_volume(requests: Sequence[Request]) -> list[Request]:
    """Return the requests whose checks see all that a job of several brings to their volumes."""
    if len(requests) < 2:
        return []
    return list({_target_volume(request): request for request in requests}.values())


def _target_volume(request: Request) -> VolumeId | None:
    if isinstance(request, ImportVm):
        return memory_file_volume(request.machine)
    return request.volume if isinstance(request, CloneVm | MoveStorage) else None


def check_beside_late_files(world: World, request: Request) -> SpaceOfAll:
    """Check a request as if the running imports and moves had their memory files, and had deleted their originals."""
    changes = Counter[StoragePlace]()
    for place, more_bytes in _list_late_changes(world):
        changes[place] += more_bytes
    if not changes:
        return SpaceOfAll()
    cluster = world.cluster.fork()
    for place, more_bytes in changes.items():
        put_used_bytes(cluster, place, more_bytes)
    warnings = [problem for problem in request.check(cluster) if is_on_space(problem)]
    return SpaceOfAll(warnings, {place.name_in(cluster) for place, more_bytes in changes.items() if more_bytes < 0})


def with_space_of_all(problems: Sequence[Problem], of_last: Sequence[Problem], space: SpaceOfAll) -> list[Problem]:
    """Return the problems with the warnings on `space` in place of those that only count a part of the job.

    `of_last`: those of the problems that the last request has had. Only there is a missing warning a good sign.
    """
    of_all = {space_topic(warning): warning for warning in space.warnings}
    doubted = (problem for problem in of_last if problem.code in _SHARE_CODES and problem.subject in space.relieved)
    gone = {space_topic(problem) for problem in doubted} - of_all.keys()
    kept = (problem for problem in problems if space_topic(problem) not in gone)
    replaced = (of_all.get(space_topic(problem), problem) for problem in kept)
    return list(dict.fromkeys((*replaced, *space.warnings)))


def with_days_of_trial(problems: Sequence[Problem], answers: Sequence[AfterwardAnswer]) -> list[Problem]:
    """Return the problems with the days of the row Afterward, which also count what the job's guests write."""
    days = days_by_place_name(answers)
    return [
        problem.with_days(days[problem.subject])
        if isinstance(problem, SpaceConcern) and problem.subject in days
        else problem
        for problem in problems
    ]


def with_passing_shares(problems: Sequence[Problem], before: Cluster, after: Cluster) -> list[Problem]:
    """Return the problems with the reason why a volume that some rows leave is less full afterward than they say.

    A check counts all that arrives, and nothing that leaves, because it can't know which move ends first.
    """
    return [_as_passing(problem, before, after) for problem in problems]


def _as_passing(problem: Problem, before: Cluster, after: Cluster) -> Problem:
    if not isinstance(problem, SpaceConcern) or problem.option.place.volume is None:
        return problem
    option = problem.option
    size = place_size(after, option.place)
    if size is None or set(option.place.vms_in(before)) <= set(option.place.vms_in(after)):
        return problem
    peak = f"{option.name} can be up to {format_percent(option.share_after)} full until other VMs have left it"
    return replace(problem, message=f"{peak}, and {format_percent(size.used_share)} afterward.")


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


def with_sums_of_all(problems: Sequence[Problem], before: Cluster, after: Cluster) -> list[Problem]:
    """Return the problems of several rows with one warning of a kind on each place, which counts them all."""
    of_all = warnings_on_space((*problems, *outgrown_together(before, after)))
    kept = (of_all[space_topic(problem)] if is_on_space(problem) else problem for problem in problems)
    return list(dict.fromkeys((*kept, *of_all.values())))
