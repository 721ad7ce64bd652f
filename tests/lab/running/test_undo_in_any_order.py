"""Any order of requests, undo, redo and branching keeps the lab consistent and replayable (a Hypothesis test)."""

import shutil
import tempfile
from collections.abc import Callable
from concurrent.futures import Future
from functools import partial
from pathlib import Path

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, precondition, rule

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import NetworkId, NodeId, TaskId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.batch.verification import verify
from hvgui.lab.file.autosave import Autosave
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.reading import read_lab, restore_world
from hvgui.lab.messages.frames import Receipt, Timeline
from hvgui.lab.running.engine_loop import EngineLoop
from hvgui.lab.running.outbox import Outbox
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import CancelMigration, LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.network.cluster_networks import CutLink, RestoreLink
from hvgui.requests.nodes.failures import CrashNode, PowerOnNode
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from tests.harness.clusters.first_lab import first_lab
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.slow

RECORD: ClusterRecord = first_lab()
VMS = st.integers(0, 3).map(VmId)
NODES = st.integers(0, 1).map(NodeId)
REQUESTS: st.SearchStrategy[Request] = st.one_of(
    st.builds(LiveMigrate, VMS, NODES, queue=st.booleans()),
    *(st.builds(kind, VMS, NODES) for kind in (QuickMigrate, MoveVm)),
    *(st.builds(kind, VMS) for kind in (PauseVm, ResumeVm, SaveVm, StartVm, ShutDownVm, TurnOffVm)),
    st.builds(CancelMigration, st.integers(0, 5).map(TaskId)),
    *(st.builds(kind, NODES, st.integers(0, 1).map(NetworkId)) for kind in (CutLink, RestoreLink)),
    *(st.builds(kind, NODES) for kind in (CrashNode, PowerOnNode)),
)
MAX_BRANCHES = 8


class Clock:
    """A clock that advances slightly with each reading."""

    now = 0.0

    def __call__(self) -> float:
        self.now += 1e-4
        return self.now


class AnyPast(RuleBasedStateMachine):
    """A lab, and the state of each branch when it was left."""

    @initialize()
    def begin(self) -> None:
        """Create a new lab."""
        self.folder = Path(tempfile.mkdtemp())
        self.path = self.folder / "lab.hvlab"
        self.clock, self.outbox = Clock(), Outbox()
        world = new_world(RECORD, seed=2)
        autosave = Autosave(LabFile.create(self.path, name="Lab", seed=2, privacy=Privacy.USUAL), None, self.clock)
        assert autosave.save_state(world)
        self.left: dict[int, bytes] = {}
        self.timeline = Timeline(1, "main", 0)
        self.run(world, autosave)

    def run(self, world: World, autosave: Autosave) -> None:
        self.loop = EngineLoop(world, autosave, self.outbox, self.clock, name="Lab")
        self.loop.begin()
        self.turn()

    def turn(self) -> None:
        self.clock.now += 1.0
        self.loop.turn()
        assert not self.loop.present.has_crashed
        for frame in self.outbox.drain():
            self.timeline = frame.timeline or self.timeline

    def ask[T](self, step: Callable[[Future[T]], None]) -> T:
        answer: Future[T] = Future()
        self.loop.post(partial(self.loop.past.ask, step, answer))
        while not answer.done():
            self.turn()
        self.turn()
        return answer.result(0)

    @property
    def bytes(self) -> bytes:
        return saved_world.snapshot(self.loop.world)

    @rule(request=REQUESTS)
    def request(self, request: Request) -> None:
        """Submit a request, which is accepted or refused."""
        answer: Future[Receipt] = Future()
        self.loop.post(partial(self.loop.submit, request, answer))
        self.turn()
        receipt = answer.result(0)
        assert receipt.accepted == (receipt.command is not None)

    @rule(seconds=st.sampled_from([0.3, 2.0, 17.0, 90.0]))
    def let_time_pass(self, seconds: float) -> None:
        """Advance time."""
        until_ns = self.loop.world.now_ns + round(seconds * NANOSECONDS)
        self.loop.post(partial(self.loop.set_speed, 40.0))
        self.loop.post(self.loop.play)
        while self.loop.world.now_ns < until_ns:
            self.turn()
        self.loop.post(self.loop.pause)
        self.turn()

    @rule()
    def undo(self) -> None:
        """Undo the last command, if there is one."""
        before_ns, title = self.loop.world.now_ns, self.timeline.undo_title
        receipt = self.ask(self.loop.past.undo)
        assert receipt.accepted == (title is not None)
        assert self.loop.world.now_ns <= before_ns
        assert self.timeline.redo_title == (title if receipt.accepted else self.timeline.redo_title)

    @rule()
    def redo(self) -> None:
        """Redo the next undone command, if there is one."""
        title = self.timeline.redo_title
        receipt = self.ask(self.loop.past.redo)
        assert receipt.accepted == (title is not None)
        if receipt.accepted:
            assert self.timeline.undo_title == title

    @rule()
    def undo_and_redo(self) -> None:
        """Undo followed by redo gives the same world."""
        before = self.bytes
        if self.ask(self.loop.past.undo).accepted:
            assert self.ask(self.loop.past.redo).accepted
            assert self.bytes == before

    @rule(share=st.floats(0.0, 1.2))
    def look_and_return(self, share: float) -> None:
        """View the past, which must not change the present."""
        before = self.bytes
        self.ask(partial(self.loop.past.look_at, round(share * self.loop.world.now_ns), None))
        shown = self.loop.past.viewed_world
        assert inconsistencies((shown or self.loop.world).cluster.record()) == ()
        self.ask(self.loop.past.return_to_present)
        assert self.bytes == before

    @precondition(lambda self: len(self.timeline.branches) < MAX_BRANCHES)
    @rule(share=st.floats(0.0, 0.99), data=st.data())
    def go_on_from_the_past(self, share: float, data: st.DataObject) -> None:
        """Create a branch from any moment of any branch. The previous branch must not change."""
        mark = data.draw(st.sampled_from(self.timeline.branches))
        self.left[self.timeline.branch] = self.bytes
        self.ask(partial(self.loop.past.look_at, round(share * mark.last_ns), mark.id))
        if self.loop.past.viewed_world is not None:
            assert self.ask(partial(self.loop.past.go_on_from_here, "")).accepted

    @rule(data=st.data())
    def switch(self, data: st.DataObject) -> None:
        """Switch to another branch, which continues where it was left."""
        mark = data.draw(st.sampled_from(self.timeline.branches))
        before = self.timeline.branch
        self.left[before] = self.bytes
        assert self.ask(partial(self.loop.past.switch_to, mark.id)).accepted
        assert self.timeline.branch == mark.id
        assert self.bytes == self.left.get(mark.id, self.bytes)

    @rule(data=st.data())
    def delete(self, data: st.DataObject) -> None:
        """Delete a branch, unless it is current or has children."""
        mark = data.draw(st.sampled_from(self.timeline.branches))
        has_children = any(other.parent == mark.id for other in self.timeline.branches)
        receipt = self.ask(partial(self.loop.past.delete_branch, mark.id))
        assert receipt.accepted == (mark.id != self.timeline.branch and not has_children)

    @rule()
    def close_and_open(self) -> None:
        """Close and reopen the lab, which must give the same world."""
        before, branch = self.bytes, self.timeline.branch
        self.loop.close()
        kept = read_lab(self.path)
        world = restore_world(kept, self.path)
        assert saved_world.snapshot(world) == before
        autosave = Autosave(LabFile.attach(self.path, branch=kept.branch), None, self.clock, kept_ns=-1)
        self.run(world, autosave)
        assert self.timeline.branch == branch

    @invariant()
    def the_cluster_can_be(self) -> None:
        """Each VM is on one node, memory fits the hosts, each disk is attached once, and IDs are unique."""
        if not hasattr(self, "loop"):
            return
        cluster = self.loop.world.cluster
        assert inconsistencies(cluster.record()) == ()
        assert all(cluster.free_bytes_on(node) >= 0 for node in cluster.nodes)

    @invariant()
    def a_state_survives_being_kept(self) -> None:
        """Saving and restoring gives an identical world."""
        if hasattr(self, "loop"):
            assert saved_world.snapshot(saved_world.restore(self.bytes)) == self.bytes

    @invariant()
    def the_timeline_is_in_order(self) -> None:
        """Numbers increase along the timeline, and undone commands come after all others."""
        if not hasattr(self, "loop"):
            return
        line = [mark for mark in self.timeline.commands if mark.on_line]
        moments = [mark.time_ns for mark in line]
        assert moments == sorted(moments)
        assert [mark.undone for mark in line] == sorted(mark.undone for mark in line)

    def teardown(self) -> None:
        """Check that every branch replays to its saved states."""
        if not hasattr(self, "loop"):
            return
        self.loop.close()
        found = verify(self.path)
        shutil.rmtree(self.folder)
        assert found.agrees, found.difference


TestAnyPast = AnyPast.TestCase
TestAnyPast.settings = settings(max_examples=short_or_long(5, 10), stateful_step_count=30, deadline=None)
