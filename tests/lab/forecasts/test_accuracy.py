"""Every kind of forecast matches what then happens in the full simulation of a busy small company."""

from collections.abc import Callable
from functools import cache

import pytest

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, NANOSECONDS, in_seconds
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder, Silent, World
from hvgui.exchange.building.samples import sample
from hvgui.lab.forecasts.forecast import forecast_of
from hvgui.lab.forecasts.nodes.cluster_wide import affects_whole_cluster, is_over
from hvgui.lab.forecasts.reduced_world import Asked, reduced_state
from hvgui.lab.messages.frames import Span
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import CrashNode, HangClusterService
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm, cloned
from hvgui.requests.vms.lifecycle import SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, TakeSnapshot

SQL, CRM = VmId(2), VmId(16)
HERE, THERE = NodeId(0), NodeId(1)
DAY_NS = 86_400 * NANOSECONDS


@cache
def company(*before: Request) -> World:
    """The company after half a minute, and five minutes after each of these. Tests must not modify it."""
    world = new_world(sample("small-business"), 1)
    run.advance_to(world, 30 * NANOSECONDS, Silent())
    for request in before:
        assert run.apply(world, request, Silent()).accepted
        run.advance_to(world, world.now_ns + 300 * NANOSECONDS, Silent())
    return world


def clone(number: int = 0) -> CloneVm:
    guid = f"00000000-0000-0000-0000-0000000000{number:02x}"
    return CloneVm(vm=CRM, name=f"COPY{number}", guid=guid, to=NodeId(number % 3))


def imported() -> Request:
    return ImportVm(machine=cloned(company(TurnOffVm(CRM)).cluster, clone()))


def fixed_disk() -> Request:
    place = company().cluster.vms[SQL].disks[0].volume
    return AddDisks(SQL, (NewDisk(DiskKind.FIXED, "data", 100 * GIB, volume=place),))


def what_happens(world: World, asked: Asked) -> float:
    """Run the request on a copy, and return how many seconds it took."""
    world, told = world.fork(), Recorder()
    requests = asked if isinstance(asked, tuple) else (asked,)
    outcomes = [run.apply(world, request, told) for request in requests]
    assert all(outcome.accepted for outcome in outcomes)
    tasks = {outcome.task for outcome in outcomes} - {None}
    began_ns, first = world.now_ns, requests[0]

    def over() -> bool:
        if isinstance(first, DrainNode | StopClusterService):
            return first.node not in world.drains
        if affects_whole_cluster(first):
            return is_over(world, first)
        return tasks <= {task.id for task in told.tasks}

    run.advance_to(world, began_ns + DAY_NS, told, over)
    return in_seconds(world.now_ns - began_ns)


def holds(span: Span | None, seconds: float) -> bool:
    """Return whether the value is within the forecast range, and the range is narrow enough."""
    return span is not None and span.low <= seconds <= span.high <= 1.2 * span.low


OFF = (TurnOffVm(CRM),)
KINDS: dict[str, tuple[tuple[Request, ...], Callable[[], Asked]]] = {
    "clone": (OFF, clone),
    "five clones": (OFF, lambda: tuple(clone(number) for number in range(5))),
    "clone beside another": ((*OFF, clone()), lambda: clone(1)),
    "import": (OFF, imported),
    "fixed disk": ((), fixed_disk),
    "live migration": ((), lambda: LiveMigrate(SQL, THERE)),
    "live migration beside a clone": ((*OFF, clone()), lambda: LiveMigrate(SQL, THERE)),
    "quick migration": ((), lambda: QuickMigrate(SQL, THERE)),
    "move": ((), lambda: MoveVm(SQL, THERE)),
    "start": (OFF, lambda: StartVm(CRM)),
    "shut down": ((), lambda: ShutDownVm(SQL)),
    "save": ((), lambda: SaveVm(SQL)),
    "take a snapshot": ((), lambda: TakeSnapshot(SQL)),
    "apply a snapshot": ((TakeSnapshot(SQL),), lambda: ApplySnapshot(SQL, _snapshot(), takes_first=True)),
    "drain": ((), lambda: DrainNode(node=HERE)),
    "stop the cluster service": ((), lambda: StopClusterService(node=HERE)),
    "rolling maintenance": ((), PatchNodes),
    "crash": ((), lambda: CrashNode(HERE)),
    "hanging service": ((), lambda: HangClusterService(HERE)),
}


def _snapshot() -> int:
    return company(TakeSnapshot(SQL)).cluster.vms[SQL].snapshots[0].id


@pytest.mark.slow(but=["import"])
@pytest.mark.parametrize("kind", KINDS)
def test_duration_matches_the_forecast(kind: str) -> None:
    before, asked = KINDS[kind]
    world, request = company(*before), asked()
    foretold = forecast_of(reduced_state(world, request), request)
    happened = what_happens(world, request)
    assert happened > 10.0
    assert holds(foretold.duration_seconds, happened), (foretold.message, happened)


@pytest.mark.parametrize("is_off", [False, True])
def test_merge_duration_matches_the_forecast(is_off: bool) -> None:
    before = (TakeSnapshot(SQL), TurnOffVm(SQL)) if is_off else (TakeSnapshot(SQL),)
    world, request = company(*before), DeleteSnapshot(SQL, _snapshot())
    foretold = forecast_of(reduced_state(world, request), request).snapshots
    assert foretold is not None
    assert foretold.merge_seconds is not None
    world, told = world.fork(), Recorder()
    assert run.apply(world, request, told).accepted
    if foretold.merge_waits:
        assert run.apply(world, TurnOffVm(SQL), told).accepted
    began_ns = world.now_ns
    run.advance_to(world, began_ns + DAY_NS, told, lambda: bool(told.tasks))
    assert in_seconds(world.now_ns - began_ns) == pytest.approx(foretold.merge_seconds, rel=0.05, abs=0.5)


@pytest.mark.slow
def test_five_clones_take_five_times_as_long_as_one() -> None:
    """The clones share the storage, so the forecast for one doesn't apply to all five."""
    world = company(*OFF)
    one, five = (clone(), tuple(clone(number) for number in range(5)))
    spans = [forecast_of(reduced_state(world, asked), asked).duration_seconds for asked in (one, five)]
    assert spans[0] is not None
    assert spans[1] is not None
    assert spans[1].middle == pytest.approx(5 * spans[0].middle, rel=0.05)


def test_first_refusal_of_several_requests_is_reported() -> None:
    world, twice = company(*OFF), (clone(1), clone(1))
    foretold = forecast_of(reduced_state(world, twice), twice)
    assert foretold.result == "refused"
    assert "COPY1" in foretold.message
