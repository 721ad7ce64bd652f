"""Undo, redo, viewing the past, and branches, tested without a thread."""

from collections.abc import Callable, Iterator
from concurrent.futures import Future
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent
from hvgui.lab.batch.verification import verify
from hvgui.lab.file.opening import last_saved_world
from hvgui.lab.file.reading import read_lab, restore_world
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, BranchComparison, Receipt, Timeline
from hvgui.lab.running.session import Session
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.nodes.servers import NewServer, RemoveServer
from hvgui.requests.storage.pool import FailDrive, ReplaceDrive
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetLoad
from tests.harness.engine.pool_labs import pool_record

Bench = Any


class Lab:
    """A lab without a thread that takes the same calls as a session."""

    def __init__(self, bench: Bench) -> None:
        self.bench = bench
        self.loop = bench.loop
        self.loop.post(self.loop.begin)
        self.turn()

    def turn(self) -> None:
        self.bench.clock.now += 1.0
        self.bench.turn()

    def submit(self, request: Request, undo_step: object = None) -> Receipt:
        answer: Future[Receipt] = Future()
        self.loop.post(partial(self.loop.submit, request, answer, undo_step))
        self.turn()
        return answer.result(0)

    def rehearse(self, seconds: float | None, *requests: Request) -> Future[Receipt]:
        answer: Future[Receipt] = Future()
        time_ns = None if seconds is None else round(seconds * NANOSECONDS)
        self.loop.post(partial(self.loop.rehearse, time_ns, requests, answer))
        return answer

    def awaited[T](self, answer: Future[T]) -> T:
        while not answer.done():
            self.turn()
        return answer.result(0)

    def ask[T](self, step: Callable[[Future[T]], None]) -> T:
        answer: Future[T] = Future()
        self.loop.post(partial(self.loop.past.ask, step, answer))
        while not answer.done():
            self.turn()
        self.turn()
        return answer.result(0)

    def undo(self) -> Receipt:
        return self.ask(self.loop.past.undo)

    def redo(self) -> Receipt:
        return self.ask(self.loop.past.redo)

    def look_at(self, seconds: float, branch: int | None = None) -> None:
        self.ask(partial(self.loop.past.look_at, round(seconds * NANOSECONDS), branch))

    def go_on(self, name: str = "") -> Receipt:
        return self.ask(partial(self.loop.past.go_on_from_here, name))

    def switch_to(self, branch: int) -> Receipt:
        return self.ask(partial(self.loop.past.switch_to, branch))

    def play_until(self, seconds: float) -> None:
        self.loop.set_speed(50.0)
        self.loop.play()
        self.bench.go_on_until(seconds)
        self.loop.pause()
        self.turn()

    @property
    def timeline(self) -> Timeline:
        return [frame.timeline for frame in self.bench.frames if frame.timeline is not None][-1]

    @property
    def mirror(self) -> Cluster:
        """Return the window's copy of the cluster, built from the updates since the lab was last opened."""
        frames = self.bench.frames
        begun = max(place for place, frame in enumerate(frames) if frame.opening is not None)
        cluster = Cluster(frames[begun].opening.record)
        for frame in frames[begun:]:
            cluster.apply(frame.changes)
        return cluster

    def bytes(self) -> bytes:
        return saved_world.snapshot(self.loop.world)


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "lab.hvlab"


@pytest.fixture
def lab(bench: Callable[..., Bench], path: Path) -> Lab:
    return Lab(bench(path=path))


@pytest.fixture(autouse=True)
def _agrees(request: pytest.FixtureRequest) -> Iterator[None]:
    """After every test, each branch replays to its saved states."""
    lab = request.getfixturevalue("lab") if "lab" in request.fixturenames else None
    yield
    if lab is not None:
        lab.loop.close()
        found = verify(request.getfixturevalue("path"))
        assert found.agrees, found.difference


def titles(timeline: Timeline) -> list[tuple[str, bool]]:
    return [(mark.title, mark.undone) for mark in timeline.commands]


def test_undo_restores_the_previous_world_and_redo_the_next(lab: Lab) -> None:
    lab.play_until(10)
    before = lab.bytes()
    assert lab.submit(PauseVm(VmId(1))).accepted
    title = PauseVm(VmId(1)).title(lab.loop.world.cluster)
    assert (lab.timeline.undo_title, lab.timeline.redo_title) == (title, None)
    lab.play_until(25)
    after = lab.bytes()
    assert lab.undo().accepted
    assert lab.bytes() == before
    assert lab.mirror.vms[VmId(1)].state is VmState.RUNNING
    assert (lab.timeline.undo_title, lab.timeline.redo_title) == (None, title)
    assert titles(lab.timeline) == [(title, True)]
    assert lab.redo().accepted
    assert lab.bytes() == after
    assert lab.mirror.vms[VmId(1)].state is VmState.PAUSED
    assert lab.redo().problems[0].code == "nothing-to-redo"


def test_undo_after_a_command_takes_back_all_later_ones(lab: Lab) -> None:
    def undo_after(command: int) -> Receipt:
        return lab.ask(partial(lab.loop.past.undo, after_command=command))

    at_start = lab.bytes()
    kept = lab.submit(PauseVm(VmId(0))).command
    lab.play_until(5)
    after_kept = lab.bytes()
    for request in (PauseVm(VmId(1)), ResumeVm(VmId(0))):
        assert lab.submit(request).accepted
    assert undo_after(kept).accepted
    assert lab.bytes() == after_kept
    assert undo_after(kept).problems[0].code == "nothing-to-undo"
    assert lab.submit(ResumeVm(VmId(0))).accepted
    assert undo_after(0).accepted
    assert lab.bytes() == at_start


def test_requests_of_one_step_are_undone_and_redone_as_a_whole(lab: Lab) -> None:
    worlds = [lab.bytes()]
    for requests in ((PauseVm(VmId(0)), PauseVm(VmId(1))), (PauseVm(VmId(0)), ResumeVm(VmId(0)), ResumeVm(VmId(1)))):
        step = object()
        # The second step begins with a request that is refused, and must not join the first.
        assert [lab.submit(request, step).accepted for request in requests][-2:] == [True, True]
        worlds.append(lab.bytes())
    title = f"{ResumeVm(VmId(0)).title(lab.loop.world.cluster)} and 1 more"
    assert lab.timeline.undo_title == title
    assert lab.undo().accepted
    assert (lab.bytes(), lab.timeline.redo_title) == (worlds[1], title)
    assert lab.undo().accepted
    assert (lab.bytes(), lab.timeline.undo_title) == (worlds[0], None)
    for world in worlds[1:]:
        assert lab.redo().accepted
        assert lab.bytes() == world
    assert (lab.timeline.undo_title, lab.timeline.redo_title) == (title, None)


@pytest.mark.slow
@pytest.mark.parametrize("speed", [None, 1.0, 700.0, AS_FAST_AS_POSSIBLE])
def test_a_rehearsal_has_the_times_and_placement_of_a_fork(lab: Lab, speed: float | None) -> None:
    random = Random(str(speed))
    start_seconds = random.uniform(100.0, 300.0)
    plan = PatchNodes(install_seconds=20.0, restart_seconds=30.0, spread=0.5, failback=random.random() < 0.7)
    requests = (PauseVm(VmId(1)), ResumeVm(VmId(1)), plan)
    lab.play_until(3)
    fork = lab.loop.world.fork()
    run.advance_to(fork, round(start_seconds * NANOSECONDS), Silent())
    for request in requests:
        assert run.apply(fork, request, Silent()).accepted
        run.advance_to(fork, fork.now_ns, Silent())
    while fork.cluster.maintenance.present is not None:
        run.advance_to(fork, fork.now_ns + 100 * NANOSECONDS, Silent())
    if speed is not None:
        lab.loop.set_speed(speed)
        lab.loop.play()
    assert lab.awaited(lab.rehearse(start_seconds, *requests)).accepted
    lab.loop.skip_to(fork.now_ns)
    while lab.loop.world.now_ns < fork.now_ns:
        lab.bench.turn()
    cluster = lab.loop.world.cluster
    assert cluster.maintenance == fork.cluster.maintenance
    assert cluster.maintenance.state is PlanState.COMPLETED
    assert [vm.owner for vm in cluster.vms.values()] == [vm.owner for vm in fork.cluster.vms.values()]
    assert lab.undo().accepted
    assert (lab.loop.world.now_ns, lab.timeline.undo_title) == (round(start_seconds * NANOSECONDS), None)


@pytest.mark.parametrize("ending", ["done", "refused", "paused", "other request"])
def test_stages_wait_for_each_other_and_are_one_undo_step(lab: Lab, ending: str) -> None:
    before, vm = lab.bytes(), VmId(1)
    node = lab.loop.world.cluster.vms[vm].owner
    last = ResumeVm(vm) if ending == "refused" else PauseVm(vm)
    answer: Future[Receipt] = Future()
    lab.loop.submit_stages(((DrainNode(node),), (last,)), answer)
    if ending == "paused":
        lab.loop.pause()
    elif ending == "other request":
        assert lab.submit(SetLoad(vm, lab.loop.world.cluster.vms[vm].load)).accepted
        assert lab.undo().accepted
    receipt = lab.awaited(answer)
    assert (receipt.accepted, receipt.command is not None) == (ending == "done", True)
    assert (lab.loop.world.cluster.vms[vm].owner != node) == (ending in ("done", "refused"))
    assert lab.undo().accepted
    assert (lab.bytes(), lab.timeline.undo_title) == (before, None)


def test_a_rehearsal_makes_all_of_its_requests_or_none(lab: Lab) -> None:
    before = lab.bytes()
    assert not lab.awaited(lab.rehearse(None, PauseVm(VmId(1)), PauseVm(VmId(1)))).accepted
    assert (lab.bytes(), lab.timeline.undo_title) == (before, None)
    lab.play_until(5)
    assert lab.awaited(lab.rehearse(1.0, PauseVm(VmId(1)))).problems[0].code == "too-late"


@pytest.mark.slow(but=["pause"])
@pytest.mark.parametrize("way", ["pause", "play", "step", "skip", "request", "undo"])
def test_whatever_ends_the_skip_cancels_a_rehearsal(lab: Lab, way: str) -> None:
    assert lab.submit(PauseVm(VmId(0))).accepted
    answer = lab.rehearse(30 * 86_400.0, PauseVm(VmId(1)))
    ways: dict[str, Callable[[], object]] = {
        "skip": partial(lab.loop.skip_to, NANOSECONDS),
        "request": partial(lab.loop.submit, ResumeVm(VmId(0)), Future()),
        "undo": partial(lab.loop.past.ask, lab.loop.past.undo, Future()),
    }
    lab.loop.post(ways.get(way) or getattr(lab.loop, way))
    assert lab.awaited(answer).problems[0].code == "rehearsal-canceled"
    lab.turn()
    assert lab.loop.world.cluster.vms[VmId(1)].state is VmState.RUNNING


def test_step_does_not_continue_after_an_undo(lab: Lab) -> None:
    lab.submit(PauseVm(VmId(0)))
    paused, step = lab.bytes(), object()
    lab.submit(PauseVm(VmId(1)), step)
    lab.undo()
    lab.submit(TurnOffVm(VmId(1)), step)
    lab.undo()
    assert lab.bytes() == paused


def test_step_is_undone_as_a_whole_after_reopening(lab: Lab, path: Path) -> None:
    step = object()
    for vm in (0, 1):
        lab.submit(PauseVm(VmId(vm)), step)
    lab.loop.close()
    session = Session.open(path)
    session.start()
    try:
        assert session.undo().result(30).accepted
        assert session.undo().result(30).problems[0].code == "nothing-to-undo"
    finally:
        session.close()


@pytest.mark.slow
def test_repeated_undo_and_redo_give_the_same_worlds(lab: Lab) -> None:
    worlds = []
    for number, request in enumerate((LiveMigrate(VmId(0), NodeId(1)), PauseVm(VmId(1)), ResumeVm(VmId(1)))):
        lab.play_until(4.0 * (number + 1))
        worlds.append(lab.bytes())
        assert lab.submit(request).accepted
    lab.play_until(60)
    worlds.append(lab.bytes())
    for world in reversed(worlds[:-1]):
        assert lab.undo().accepted
        assert lab.bytes() == world
    assert lab.undo().problems[0].code == "nothing-to-undo"
    for world in worlds[1:]:
        assert lab.redo().accepted
        assert lab.bytes() == world


def test_undone_steps_survive_the_session(lab: Lab, path: Path) -> None:
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.play_until(9)
    lab.undo()
    undone = lab.bytes()
    lab.loop.close()
    kept = read_lab(path)
    assert kept.undone == 1
    assert saved_world.snapshot(restore_world(kept, path)) == undone


def test_new_request_after_undo_moves_undone_steps_to_a_branch(lab: Lab, path: Path) -> None:
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.submit(TurnOffVm(VmId(0)))
    lab.play_until(20)
    end = lab.bytes()
    lab.undo()
    lab.undo()
    assert lab.submit(LiveMigrate(VmId(0), NodeId(1))).accepted
    timeline = lab.timeline
    assert timeline.branch_name == "main"
    assert [branch.name for branch in timeline.branches] == [
        "main",
        f"before undoing {PauseVm(VmId(1)).title(lab.loop.world.cluster)}",
    ]
    assert [(mark.branch, mark.on_line) for mark in timeline.commands] == [(2, False), (2, False), (1, True)]
    assert timeline.redo_title is None
    lab.play_until(12)
    here = lab.bytes()
    assert lab.switch_to(2).accepted
    assert lab.bytes() == end
    assert lab.switch_to(1).accepted
    assert lab.bytes() == here
    lab.loop.close()
    assert saved_world.snapshot(restore_world(read_lab(path), path)) == here


def test_advancing_time_after_undo_also_branches(lab: Lab) -> None:
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.undo()
    lab.play_until(8)
    assert len(lab.timeline.branches) == 2
    assert lab.redo().problems[0].code == "nothing-to-redo"
    assert lab.mirror.vms[VmId(1)].state is VmState.RUNNING


def test_past_is_read_only(lab: Lab) -> None:
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.play_until(20)
    present = lab.bytes()
    lab.look_at(3.5)
    assert lab.timeline.looking_at_ns == 3_500_000_000
    assert lab.mirror.vms[VmId(1)].state is VmState.RUNNING
    assert lab.bench.frames[-1].time_ns == 3_500_000_000
    assert lab.submit(PauseVm(VmId(1))).problems[0].code == "in-the-past"
    assert lab.undo().problems[0].code == "in-the-past"
    lab.loop.play()
    lab.turn()
    assert not lab.bench.frames[-1].pace.playing
    assert lab.bytes() == present
    lab.look_at(7)
    assert lab.mirror.vms[VmId(1)].state is VmState.PAUSED
    lab.ask(lab.loop.past.return_to_present)
    assert lab.timeline.looking_at_ns is None
    assert lab.mirror.record() == lab.loop.world.cluster.record()
    assert lab.submit(ResumeVm(VmId(1))).accepted


def test_moment_outside_the_timeline_is_clamped(lab: Lab) -> None:
    lab.play_until(5)
    lab.look_at(-3)
    assert lab.timeline.looking_at_ns == 0
    lab.look_at(500)
    assert lab.timeline.looking_at_ns is None, "that is the present"


@pytest.mark.slow
def test_branching_from_a_past_moment(lab: Lab, path: Path) -> None:
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.play_until(20)
    main = lab.bytes()
    lab.look_at(10)
    assert lab.go_on("What if").accepted
    assert (lab.timeline.branch, lab.timeline.branch_name, lab.timeline.looking_at_ns) == (2, "What if", None)
    assert lab.submit(LiveMigrate(VmId(0), NodeId(1))).command == 2
    lab.play_until(60)
    what_if = lab.bytes()
    assert lab.mirror.vms[VmId(0)].owner == NodeId(1)
    comparison: BranchComparison = lab.ask(partial(lab.loop.past.compare, (1, None, 2, None)))
    assert [mark.number for mark in comparison.only_in_second] == [2]
    assert comparison.only_in_first == ()
    assert (comparison.parted_ns, comparison.first_ns) == (10 * NANOSECONDS, lab.timeline.branches[0].last_ns)
    owner = next(one for one in comparison.differences if one.what == "owner node")
    assert (owner.kind, owner.id, owner.first, owner.second) == ("vm", 0, "NODE1", "NODE2")
    assert owner.sentence in comparison.sentences
    assert lab.switch_to(1).accepted
    assert lab.bytes() == main
    assert lab.switch_to(2).accepted
    assert lab.bytes() == what_if
    lab.loop.close()
    assert saved_world.snapshot(restore_world(read_lab(path), path)) == what_if


@pytest.mark.slow
def test_undo_reaches_past_the_start_of_a_branch(lab: Lab) -> None:
    """The command belongs to the parent. Both branches remain, and the current one keeps the name."""
    lab.play_until(5)
    before = lab.bytes()
    lab.submit(PauseVm(VmId(1)))
    lab.play_until(20)
    lab.look_at(10)
    lab.go_on("What if")
    lab.submit(TurnOffVm(VmId(0)))
    lab.undo()
    assert lab.undo().accepted
    assert lab.bytes() == before
    assert lab.timeline.branch_name == "What if"
    assert lab.submit(TurnOffVm(VmId(1))).accepted
    names = {branch.id: branch.name for branch in lab.timeline.branches}
    assert names[1] == "main"
    assert names[2].startswith("before undoing ")
    assert names[3] == "What if" == lab.timeline.branch_name
    assert lab.switch_to(2).accepted
    assert lab.mirror.vms[VmId(0)].state is VmState.OFF
    assert lab.mirror.vms[VmId(1)].state is VmState.PAUSED


def test_branches_of_undone_steps_stay_with_them(lab: Lab) -> None:
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.play_until(20)
    lab.look_at(15)
    lab.go_on("child")
    child = lab.bytes()
    lab.switch_to(1)
    lab.undo()
    lab.play_until(9)
    parents = {branch.name: branch.parent for branch in lab.timeline.branches}
    assert parents["child"] == 3
    lab.switch_to(2)
    assert lab.bytes() == child
    assert lab.mirror.vms[VmId(1)].state is VmState.PAUSED


def test_renaming_and_deleting_branches(lab: Lab, path: Path) -> None:
    lab.play_until(5)
    lab.look_at(2)
    lab.go_on("one")
    lab.submit(PauseVm(VmId(1)))
    past = lab.loop.past
    codes = [
        lab.ask(partial(past.delete_branch, 2)).problems[0].code,
        lab.ask(partial(past.delete_branch, 1)).problems[0].code,
        lab.ask(partial(past.delete_branch, 9)).problems[0].code,
        lab.ask(partial(past.rename_branch, 2, "main")).problems[0].code,
        lab.ask(partial(past.rename_branch, 2, "  ")).problems[0].code,
    ]
    assert codes == ["branch-in-use", "has-branches", "no-such-branch", "name-taken", "no-name"]
    assert lab.ask(partial(past.rename_branch, 2, "better")).accepted
    assert [branch.name for branch in lab.timeline.branches] == ["main", "better"]
    lab.switch_to(1)
    assert lab.ask(partial(past.delete_branch, 2)).accepted
    assert [branch.name for branch in lab.timeline.branches] == ["main"]
    assert lab.timeline.commands == ()
    with pytest.raises(LabError, match="Branch 2 wasn't found"):
        lab.look_at(1, 2)


def test_events_match_the_moment_shown(lab: Lab) -> None:
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.submit(PauseVm(VmId(0)))
    lab.undo()
    opening = [frame.opening for frame in lab.bench.frames if frame.opening is not None][-1]
    assert [event.vm for event in opening.events] == [VmId(1)]


def test_no_undo_without_a_file(bench: Callable[..., Bench]) -> None:
    lab = Lab(bench())
    lab.submit(PauseVm(VmId(1)))
    assert lab.undo().problems[0].code == "nothing-kept"
    with pytest.raises(LabError, match="The past of this lab isn't available"):
        lab.look_at(0)


@pytest.mark.slow
def test_branch_stores_no_state_from_before_its_start(lab: Lab, path: Path) -> None:
    """Reopening and leaving the branch at that point must not save a state from before its start."""
    lab.play_until(5)
    lab.submit(PauseVm(VmId(1)))
    lab.play_until(20)
    lab.look_at(10)
    lab.go_on("What if")
    lab.submit(TurnOffVm(VmId(0)))
    lab.undo()
    lab.undo()
    undone = lab.bytes()
    lab.loop.close()
    for _ in range(2):
        session = Session.open(path)
        assert session.opening().time_ns == lab.loop.world.now_ns
        session.close()
        assert verify(path).agrees
    assert saved_world.snapshot(restore_world(read_lab(path), path)) == undone


@pytest.mark.slow
def test_added_server_is_undone_redone_and_compared(lab: Lab) -> None:
    """Every branch replays bit for bit, whichever servers it has. See `_agrees`."""
    lab.play_until(65)
    before, new = lab.bytes(), NodeId(2)
    assert lab.submit(NewServer("NODE3")).accepted
    lab.play_until(100)
    assert lab.submit(AddNode(new)).accepted
    lab.play_until(130)
    assert lab.submit(LiveMigrate(VmId(0), new, None, True)).accepted
    lab.play_until(400)
    assert lab.loop.world.cluster.vms[VmId(0)].owner == new
    after = lab.bytes()
    for _ in range(3):
        lab.undo()
    assert lab.bytes() == before
    assert sorted(lab.mirror.nodes) == [0, 1]
    for _ in range(3):
        lab.redo()
    lab.play_until(400)
    assert lab.bytes() == after
    assert lab.mirror.record() == lab.loop.world.cluster.record()
    lab.look_at(60)
    assert lab.go_on("small").accepted
    lab.play_until(450)
    comparison: BranchComparison = lab.ask(partial(lab.loop.past.compare, (1, None, 2, None)))
    said = [one.sentence for one in comparison.differences if one.kind == "node" and one.name == "NODE3"]
    assert said == ["Node NODE3 exists only in main."]
    assert any("Create the server NODE3" in one for one in comparison.sentences)
    lab.switch_to(1)
    assert sorted(lab.mirror.nodes) == [0, 1, 2]


@pytest.mark.slow
def test_undo_restores_a_removed_server(lab: Lab) -> None:
    lab.play_until(30)
    assert lab.submit(NewServer("NODE3")).accepted
    assert lab.submit(AddNode(NodeId(2))).accepted
    lab.play_until(90)
    assert lab.submit(EvictNode(NodeId(2))).accepted
    lab.play_until(95)
    before = lab.bytes()
    assert lab.submit(RemoveServer(NodeId(2))).accepted
    lab.play_until(200)
    assert sorted(lab.loop.world.cluster.nodes) == [0, 1]
    lab.undo()
    assert lab.bytes() == before
    lab.redo()
    assert lab.mirror.record() == lab.loop.world.cluster.record()
    assert sorted(lab.mirror.nodes) == [0, 1]
    lab.undo()
    assert lab.mirror.nodes[NodeId(2)].name == "NODE3"


@pytest.mark.slow
def test_the_repairs_of_a_pool_are_undone_saved_and_replayed(bench: Callable[..., Bench], path: Path) -> None:
    lab = Lab(bench(pool_record(3, vms=3), path=path))
    lab.submit(FailDrive(NodeId(0), 1))
    lab.play_until(5.0)
    lab.submit(ReplaceDrive(NodeId(0), 1))
    lab.play_until(30.0)
    assert lab.loop.world.cluster.pool.is_repairing
    lab.undo()
    assert not lab.mirror.pool.is_repairing
    lab.redo()
    lab.play_until(60.0)
    pool = lab.loop.world.cluster.pool
    assert lab.mirror.pool == pool
    lab.loop.close()
    assert pool.is_repairing
    assert last_saved_world(path).cluster.pool == pool
    assert verify(path).agrees
