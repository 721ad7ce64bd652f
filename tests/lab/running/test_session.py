"""The session with its thread, as the window uses it: opening, requests, playback, saving and closing."""

import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from pathlib import Path
from queue import SimpleQueue
from typing import Any

import platformdirs
import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import LoadWatch, WatchMode
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.lab.file.reading import read_lab
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE, Frame
from hvgui.lab.running.session import Session
from hvgui.requests.balancing.load_balancing import SetLoadWatch
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, TurnOffVm

PATIENCE_SECONDS = 60.0


class Watcher:
    """Drains a session as the window does, until the expected update arrives."""

    def __init__(self, session: Session) -> None:
        self.session = session
        self.cluster = Cluster(session.opening().record)
        self.frames: list[Frame] = []

    def until(self, seen: Callable[[Frame], Any]) -> Frame:
        give_up = time.monotonic() + PATIENCE_SECONDS
        pause = threading.Event()
        while time.monotonic() < give_up:
            for frame in self.session.drain():
                self.frames.append(frame)
                self.cluster.apply(frame.changes)
                if seen(frame):
                    return frame
            pause.wait(0.005)
        raise AssertionError(f"not seen in {len(self.frames)} frames")


@pytest.fixture
def path(tmp_path: Path) -> Path:
    return tmp_path / "lab.hvlab"


@pytest.fixture
def session(record: ClusterRecord, path: Path) -> Iterator[Session]:
    session = Session.new(record, seed=7, name="Story", path=path)
    yield session
    session.close()


def test_live_migration_from_request_to_completion(session: Session) -> None:
    watcher = Watcher(session)
    session.start()
    receipt = session.submit(LiveMigrate(VmId(0), NodeId(1))).result(PATIENCE_SECONDS)
    assert receipt.accepted
    assert receipt.command == 1
    session.skip_to(5 * 10**9)
    watcher.until(lambda frame: frame.time_ns == 5 * 10**9 and frame.migrations and frame.streams)
    session.set_speed(AS_FAST_AS_POSSIBLE)
    session.play()
    watcher.until(lambda frame: frame.pace.playing and not watcher.cluster.tasks)
    session.pause()
    watcher.until(lambda frame: not frame.pace.playing)
    ended = [task for frame in watcher.frames for task in frame.ended_tasks]
    assert [(task.id, task.state) for task in ended] == [(receipt.task, TaskState.SUCCEEDED)]
    assert watcher.cluster.vms[VmId(0)].owner == NodeId(1)
    assert any(frame.samples for frame in watcher.frames)


def test_lab_resumes_where_it_was_left(session: Session, path: Path) -> None:
    watcher = Watcher(session)
    session.start()
    session.submit(PauseVm(VmId(1))).result(PATIENCE_SECONDS)
    session.set_speed(100.0)
    session.play()
    watcher.until(lambda frame: frame.time_ns > 10 * 10**9)
    session.close()
    again = Session.open(path)
    opening = again.opening()
    assert opening.name == "Story"
    assert opening.time_ns > 10 * 10**9
    assert Cluster(opening.record).vms[VmId(1)].state is VmState.PAUSED
    assert [event.vm for event in opening.events] == [VmId(1)]
    again.start()
    assert again.submit(ResumeVm(VmId(1))).result(PATIENCE_SECONDS).command == 2
    again.close()


def test_acknowledged_request_is_written_immediately(session: Session, path: Path) -> None:
    """The file is read while the receipt is handed over, before the engine can do anything else."""
    written: list[int] = []
    answer = session.submit(TurnOffVm(VmId(1)))
    answer.add_done_callback(lambda _: written.extend(command.number for command in read_lab(path).commands))
    while not answer.done():
        session.work()
    assert written == [answer.result().command] == [1]


def test_lab_open_elsewhere_opens_read_only(session: Session, path: Path) -> None:
    session.start()
    session.submit(PauseVm(VmId(1))).result(PATIENCE_SECONDS)
    other = Session.open(path)
    assert other.is_read_only
    assert not session.is_read_only
    assert Cluster(other.opening().record).vms[VmId(1)].state is VmState.PAUSED
    other.start()
    receipt = other.submit(ResumeVm(VmId(1))).result(PATIENCE_SECONDS)
    assert not receipt.accepted
    assert receipt.problems[0].code == "read-only"
    other.close()
    assert read_lab(path).last_command == 1


def test_read_only_lab_can_be_saved_elsewhere_and_used(session: Session, path: Path, tmp_path: Path) -> None:
    session.start()
    other = Session.open(path)
    other.start()
    assert other.save_as(tmp_path / "mine.hvlab").result(PATIENCE_SECONDS) == tmp_path / "mine.hvlab"
    assert not other.is_read_only
    assert other.submit(PauseVm(VmId(1))).result(PATIENCE_SECONDS).accepted
    other.close()
    for kept, state in ((tmp_path / "mine.hvlab", VmState.PAUSED), (path, VmState.RUNNING)):
        reader = Session.open(kept)
        assert Cluster(reader.opening().record).vms[VmId(1)].state is state
        reader.close()


def test_saving_to_an_unwritable_path_is_reported(session: Session, path: Path, tmp_path: Path) -> None:
    session.start()
    (tmp_path / "file").write_text("not a folder")
    with pytest.raises(LabError, match="Can't save the lab"):
        session.save_as(tmp_path / "file" / "lab.hvlab").result(PATIENCE_SECONDS)
    assert session.path == path
    assert session.submit(PauseVm(VmId(1))).result(PATIENCE_SECONDS).accepted


def test_without_a_path_the_lab_is_kept_in_the_data_folder(record: ClusterRecord) -> None:
    session = Session.new(record)
    assert session.path.parent == platformdirs.user_data_path("hvgui") / "labs"
    assert session.name == record.name
    session.close()
    assert read_lab(session.path).reached_ns == 0


def test_metrics_are_available_from_the_start(session: Session) -> None:
    watcher = Watcher(session)
    session.start()
    frame = watcher.until(lambda frame: frame.samples)
    assert frame.time_ns == 0
    assert (frame.samples[0].node_memory_bytes > 0).all()


def test_time_does_not_advance_while_paused(session: Session) -> None:
    session.start()
    session.submit(PauseVm(VmId(1))).result(PATIENCE_SECONDS)
    frames = session.drain()
    assert [frame.time_ns for frame in frames] == [0]
    session.submit(ResumeVm(VmId(1))).result(PATIENCE_SECONDS)
    assert all(frame.time_ns == 0 for frame in session.drain())


def test_a_speed_must_be_above_zero(session: Session) -> None:
    with pytest.raises(ValueError, match="above 0"):
        session.set_speed(0.0)


def test_step_goes_to_the_next_event_and_pauses(session: Session) -> None:
    watcher = Watcher(session)
    session.start()
    session.submit(LiveMigrate(VmId(0), NodeId(1))).result(PATIENCE_SECONDS)
    session.step()
    frame = watcher.until(lambda frame: frame.time_ns > 0)
    assert not frame.pace.playing


def test_closing_leaves_no_thread_and_answers_all_requests(record: ClusterRecord, path: Path) -> None:
    before = set(threading.enumerate())
    session = Session.new(record, path=path)
    session.start()
    waiting: list[Future[Any]] = [session.submit(PauseVm(VmId(1))) for _ in range(50)]
    session.close()
    session.close()
    assert all(answer.done() for answer in waiting)
    assert set(threading.enumerate()) <= before
    assert session.submit(PauseVm(VmId(1))).cancelled()
    assert session.drain() is not None


def test_closing_before_the_start(record: ClusterRecord, path: Path) -> None:
    session = Session.new(record, path=path)
    session.close()
    session.start()
    assert read_lab(path).reached_ns == 0
    assert [file.name for file in path.parent.iterdir()] == [path.name]


def test_load_balancing_query_is_answered_while_the_engine_runs(session: Session) -> None:
    session.start()
    off = session.watch_figures().result(PATIENCE_SECONDS)
    assert off.filled.size == 0
    assert off.now.shape[0] == 4
    assert (
        session.submit(SetLoadWatch(LoadWatch(WatchMode.MANUAL, window_seconds=60))).result(PATIENCE_SECONDS).accepted
    )
    session.set_speed(AS_FAST_AS_POSSIBLE)
    session.play()
    Watcher(session).until(lambda frame: frame.time_ns > 70 * 10**9)
    seen = session.watch_figures().result(PATIENCE_SECONDS)
    assert (seen.filled == 30).all()
    assert seen.time_ns > 70 * 10**9


def test_arrangement_is_saved_with_the_lab_and_unaffected_by_undo(session: Session, path: Path, tmp_path: Path) -> None:
    session.start()
    session.submit(PauseVm(VmId(0))).result(PATIENCE_SECONDS)
    session.keep_arrangement("folders of Ann")
    session.undo().result(PATIENCE_SECONDS)
    assert session.arrangement == "folders of Ann"
    elsewhere = session.save_as(tmp_path / "elsewhere.hvlab").result(PATIENCE_SECONDS)
    session.keep_arrangement("folders of Bob")
    session.close()
    found = {}
    for kept in (path, elsewhere):
        again = Session.open(kept)
        found[kept.name] = again.arrangement
        again.close()
    assert found == {"lab.hvlab": "folders of Ann", "elsewhere.hvlab": "folders of Bob"}


def test_arrangement_of_a_read_only_lab_is_kept_on_save_as(session: Session, path: Path, tmp_path: Path) -> None:
    other = Session.open(path)
    assert other.is_read_only
    other.start()
    other.keep_arrangement("mine")
    other.save_as(tmp_path / "mine.hvlab").result(PATIENCE_SECONDS)
    other.close()
    again = Session.open(tmp_path / "mine.hvlab")
    assert (again.arrangement, session.arrangement) == ("mine", "")
    again.close()


def test_arrangement_is_recovered_with_a_lab(session: Session, path: Path, tmp_path: Path) -> None:
    session.start()
    session.keep_arrangement("mine")
    session.close()
    Session.salvage(path, tmp_path / "recovered.hvlab")
    again = Session.open(tmp_path / "recovered.hvlab")
    assert again.arrangement == "mine"
    again.close()


def test_end_of_a_skip_is_announced_once_with_its_last_frame(session: Session) -> None:
    reached_ns: SimpleQueue[int] = SimpleQueue()
    session.on_skip_ended = lambda: reached_ns.put(session.drain()[-1].time_ns)
    session.start()
    for moment_ns in (300 * 10**9, 400 * 10**9):
        session.skip_to(moment_ns)
        assert reached_ns.get(timeout=PATIENCE_SECONDS) == moment_ns
