"""Simulates the same failure on every release of Windows Server, beginning with the state that is shown."""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from hvgui.cluster.chaos import Chaos
from hvgui.cluster.load_watch import LoadWatch
from hvgui.cluster.profiles import PROFILES, TEST_LAB, Profile
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.release_change import on_release
from hvgui.cluster.release_courses import Mishap, MishapQuestion, ReleaseCourse
from hvgui.cluster.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.saving import checkpoint
from hvgui.engine.settling import new_world
from hvgui.engine.state.sink import Recorder
from hvgui.engine.state.world import World
from hvgui.lab.forecasts.interruptions import InterruptionWatch
from hvgui.lab.messages.errors import LabError
from hvgui.requests.faults import CrashNode
from hvgui.requests.network_faults import HealNetwork, PartitionNetwork
from hvgui.requests.node_service import DrainNode
from hvgui.requests.problems import blockers
from hvgui.requests.request import Request
from hvgui.requests.storage_faults import FailSan, RestoreSan

CUT_OFF_SECONDS, WITHOUT_STORAGE_SECONDS = 60, 90
MOST_SECONDS = 1_800
"""How long to wait for VMs."""
_LEAST_SECONDS = 30


def compared_releases() -> tuple[Profile, ...]:
    """Return the releases that are compared."""
    return tuple(profile for profile in PROFILES.values() if profile.name != TEST_LAB)


def releases_from(data: bytes, tell: Callable[[float], None], question: MishapQuestion) -> tuple[ReleaseCourse, ...]:
    """Return the comparison for a saved state.

    This runs in a separate process. Raises LabError if the failure can't happen to this cluster, because no release
    would show an interruption then.
    """
    world = checkpoint.restore(data)
    why = _why_impossible(world, question)
    if why:
        raise LabError(why)
    record, releases = world.cluster.record(), compared_releases()
    found: list[ReleaseCourse] = []
    for profile in releases:
        tell(len(found) / len(releases))
        found.append(course_on(record, profile, question, world.seed))
    return tuple(found)


def course_on(record: ClusterRecord, profile: Profile, question: MishapQuestion, seed: int) -> ReleaseCourse:
    """Return what the failure does to the cluster if it runs this release."""
    # Nothing else may move VMs during the comparison.
    record = replace(on_release(record, profile), load_watch=LoadWatch(), chaos=Chaos())
    world = new_world(record, seed)
    watch = InterruptionWatch(world.cluster.record())
    told = _Watched(watch)
    begin, end, end_seconds = _requests(world, question)
    _ask(world, begin, told)
    run.advance_to(world, end_seconds * NANOSECONDS, told)
    _ask(world, end, told)
    least_ns = (end_seconds + _LEAST_SECONDS) * NANOSECONDS
    run.advance_to(
        world,
        MOST_SECONDS * NANOSECONDS,
        told,
        lambda: world.now_ns >= least_ns and watch.all_run and not world.cluster.tasks,
    )
    return ReleaseCourse(profile.title, watch.found(world))


class _Watched(Recorder):
    """Runs the interruption check every second."""

    def __init__(self, watch: InterruptionWatch) -> None:
        super().__init__()
        self._watch = watch

    def tick(self, world: World) -> None:
        self._watch.look(world)


def _why_impossible(world: World, question: MishapQuestion) -> str:
    begin, _, _ = _requests(world, question)
    refused = [found[0] for found in (blockers(one.check(world.cluster)) for one in begin) if found]
    if not begin:
        return "This cluster has no storage system that could fail."
    return str(refused[0]) if len(refused) == len(begin) else ""


def _requests(world: World, question: MishapQuestion) -> tuple[list[Request], list[Request], int]:
    """Return the requests that start and end the failure, and the seconds between them."""
    node, sans = question.node, world.cluster.sans
    if question.mishap is Mishap.NODE_FAILS:
        return [CrashNode(node)], [], 0
    if question.mishap is Mishap.NODE_DRAINED:
        return [DrainNode(node)], [], 0
    if question.mishap is Mishap.NODE_CUT_OFF:
        return [PartitionNetwork(((node,),))], [HealNetwork()], CUT_OFF_SECONDS
    return [FailSan(san) for san in sans], [RestoreSan(san) for san in sans], WITHOUT_STORAGE_SECONDS


def _ask(world: World, requests: list[Request], told: Recorder) -> None:
    for request in requests:
        if not blockers(request.check(world.cluster)):
            run.apply(world, request, told)
