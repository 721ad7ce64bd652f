"""Replaying the journal gives an identical world, for any requests, timing and speed."""

import inspect
import time
from concurrent.futures import Future
from functools import partial

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NetworkId, NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.reading import LoggedRequest, replay, restore_world
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, Receipt
from hvgui.lab.running.engine_loop import EngineLoop
from hvgui.lab.running.outbox import Outbox
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink, SetLinkSpeed
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from tests.harness.clusters.first_lab import first_lab
from tests.harness.long_form import short_or_long

RECORD: ClusterRecord = first_lab()
VMS = st.sampled_from([VmId(0), VmId(1), VmId(2)])
NODES = st.sampled_from([NodeId(0), NodeId(1)])
NETWORKS = st.sampled_from([NetworkId(0), NetworkId(1)])
REQUESTS: st.SearchStrategy[Request] = st.one_of(
    st.builds(LiveMigrate, VMS, NODES, queue=st.booleans()),
    st.builds(LiveMigrate, VMS, NODES, queue=st.just(True)),
    st.builds(QuickMigrate, VMS, NODES),
    st.builds(MoveVm, VMS, NODES),
    st.builds(CancelMigration, st.integers(0, 5).map(TaskId)),
    *(st.builds(kind, VMS) for kind in (PauseVm, ResumeVm, SaveVm, StartVm, ShutDownVm, TurnOffVm)),
    st.builds(CutLink, NODES, NETWORKS),
    st.builds(RestoreLink, NODES, NETWORKS),
    st.builds(SetLinkSpeed, NODES, NETWORKS, st.sampled_from([12.5e6, 125e6, 1.25e9])),
    st.builds(CrashNode, NODES),
    st.builds(PowerOnNode, NODES),
)
MOVES = st.lists(
    st.tuples(
        st.floats(0.0, 40.0),
        st.sampled_from([7.7, 300.0, AS_FAST_AS_POSSIBLE]),
        st.booleans(),
        st.lists(REQUESTS, max_size=3),
    ),
    min_size=1,
    max_size=8,
)


class Hand:
    """A clock that advances slightly with each reading."""

    def __init__(self, seconds_a_reading: float) -> None:
        self.now, self.seconds_a_reading = 0.0, seconds_a_reading

    def __call__(self) -> float:
        self.now += self.seconds_a_reading
        return self.now


def turn(loop: EngineLoop, clock: Hand) -> bool:
    """Run one iteration and its pause. Returns False if time is paused."""
    rest = loop.turn()
    clock.now += rest or 0.0
    return rest is not None


@pytest.mark.slow
@settings(max_examples=short_or_long(15, 30))
@given(MOVES, st.sampled_from([2e-5, 7e-4, 3e-3]))
def test_replaying_the_journal_gives_the_same_world(
    moves: list[tuple[float, float, bool, list[Request]]], reading: float
) -> None:
    clock, journal = Hand(reading), list[LoggedRequest]()
    outbox = Outbox()
    loop = EngineLoop(new_world(RECORD, seed=11), Autosave(None, None, clock), outbox, clock)
    for seconds, speed, by_step, requests in moves:
        if by_step:
            loop.step()
            while turn(loop, clock):
                pass
        until_ns = loop.world.now_ns + round(seconds * NANOSECONDS)
        loop.set_speed(speed)
        loop.play()
        while loop.world.now_ns < until_ns:
            assert turn(loop, clock)
        for request in requests:
            answer: Future[Receipt] = Future()
            loop.post(partial(loop.submit, request, answer))
            at_ns = loop.world.now_ns
            clock.now += 1e-6
            loop._inbox.run_messages(clock(), must_wait=lambda: False)
            loop._requests.send_receipts()
            if answer.result(0).accepted:
                journal.append(LoggedRequest(len(journal) + 1, at_ns, request))
    assert not loop.present.has_crashed
    loop.pause()
    loop.turn()
    again = new_world(RECORD, seed=11)
    replay(again, journal, loop.world.now_ns)
    assert saved_world.snapshot(again) == saved_world.snapshot(loop.world)


@pytest.mark.slow
@settings(max_examples=40)
@given(MOVES, st.integers(0, 7))
def test_intermediate_checkpoint_changes_nothing(
    moves: list[tuple[float, float, bool, list[Request]]], kept_after: int
) -> None:
    """Opening a lab restores a saved state and replays the later commands."""
    journal: list[LoggedRequest] = []
    world, restored = new_world(RECORD, seed=3), new_world(RECORD, seed=3)
    for place, (seconds, _, _, requests) in enumerate(moves):
        until_ns = world.now_ns + round(seconds * NANOSECONDS)
        commands = []
        for request in requests:
            if not any(problem.severity.value == "blocker" for problem in request.check(world.cluster)):
                commands.append(LoggedRequest(len(journal) + len(commands), world.now_ns, request))
                replay(world, commands[-1:], world.now_ns)
        journal += commands
        replay(world, (), until_ns)
        replay(restored, commands, until_ns)
        if place == kept_after:
            restored = saved_world.restore(saved_world.snapshot(restored))
    assert saved_world.snapshot(restored) == saved_world.snapshot(world)


def test_busy_machine_does_not_cut_replay_short() -> None:
    """Only processor time counts toward the replay limit. test_hostile_files.py tests the limit with other clocks."""
    assert inspect.signature(restore_world).parameters["clock"].default is time.thread_time
