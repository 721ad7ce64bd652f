"""The lab file: what is saved, write access, and what happens when it can't be written."""

import contextlib
import itertools
import sqlite3
import sys
from collections.abc import Callable, Iterable
from concurrent.futures import Future
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.metrics import MetricsSample
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import World
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.file import metric_chunks
from hvgui.lab.file.lab_file import MAX_WORK_SECONDS, MIN_GAP_NS, LabFile, SavedStateMark, superfluous_states
from hvgui.lab.file.locking import LabLock, lock_path
from hvgui.lab.file.reading import read_lab
from hvgui.lab.file.schema import APPLICATION_ID, VERSION
from hvgui.lab.messages.errors import LabError
from hvgui.lab.messages.frames import Receipt
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm

if TYPE_CHECKING:
    from tests.lab.conftest import Bench

PAUSE = PauseVm(VmId(1))


@pytest.fixture
def world(record: ClusterRecord) -> World:
    return new_world(record, seed=3)


@pytest.fixture
def path(tmp_path: Path, world: World) -> Path:
    """A lab file with only a saved state."""
    path = tmp_path / "lab.hvlab"
    file = LabFile.create(path, name="The lab", seed=3, privacy=Privacy.USUAL)
    file.add_saved_state(0, saved_world.snapshot(world))
    file.commit()
    file.close()
    return path


def test_header_identifies_the_file(path: Path) -> None:
    header = path.read_bytes()[:100]
    assert int.from_bytes(header[68:72], "big") == APPLICATION_ID
    assert int.from_bytes(header[60:64], "big") == VERSION


def test_commits_wait_for_the_disk(path: Path) -> None:
    file = LabFile.attach(path, branch=1)
    assert file.connection.execute("PRAGMA synchronous").fetchone() == (2,)
    assert file.connection.execute("PRAGMA journal_mode").fetchone() == ("wal",)
    file.close()


def test_only_committed_data_is_stored(path: Path) -> None:
    file = LabFile.attach(path, branch=1)
    assert file.add_command(5, PAUSE, "Words") == 1
    file.commit()
    assert file.add_command(6, ResumeVm(VmId(1)), "Words") == 2
    file.roll_back()
    assert file.add_command(7, LiveMigrate(VmId(0), NodeId(1)), "Words") == 2
    file.close()
    assert [(one.number, one.time_ns, one.request) for one in read_lab(path).commands] == [(1, 5, PAUSE)]


def test_reading_begins_at_the_newest_checkpoint(path: Path, world: World) -> None:
    file = LabFile.attach(path, branch=1)
    file.add_command(5, PAUSE, "Words")
    file.reach(9)
    file.add_saved_state(9, saved_world.snapshot(world))
    file.add_command(9, ResumeVm(VmId(1)), "Words")
    file.reach(12)
    file.commit()
    file.close()
    kept = read_lab(path)
    assert kept.checkpoint_ns == 9
    assert [one.number for one in kept.commands] == [2]
    assert kept.reached_ns == 12
    assert kept.name == "The lab"


def test_branch_shares_its_parents_past_up_to_the_fork(path: Path) -> None:
    file = LabFile.attach(path, branch=1)
    for moment in (10, 20, 30):
        file.add_command(moment, PAUSE, "Words")
    file.reach(40)
    file.add_branch(parent=1, parent_command=2, start_ns=25, name="what if")
    file.add_command(27, ResumeVm(VmId(1)), "Words")
    file.reach(28)
    file.commit()
    file.close()
    kept = read_lab(path)
    assert kept.branch == 2
    assert [(one.number, one.time_ns) for one in kept.commands] == [(1, 10), (2, 20), (4, 27)]
    assert kept.reached_ns == 28


def test_existing_path_is_left_alone(path: Path) -> None:
    before = path.read_bytes()
    with pytest.raises(LabError, match="already exists"):
        LabFile.create(path, name="Another", seed=1, privacy=Privacy.USUAL)
    assert path.read_bytes() == before


def test_lab_has_only_one_writer(path: Path) -> None:
    lock = LabLock.taken(path)
    assert lock is not None
    assert LabLock.taken(path) is None
    lock.release()
    lock.release()
    assert not lock_path(path).exists()
    again = LabLock.taken(path)
    assert again is not None
    again.release()


@pytest.mark.slow
def test_lab_continues_in_memory_when_the_disk_is_full(
    bench: Callable[..., Bench], tmp_path: Path, expect_log: Callable[[str], AbstractContextManager[list[str]]]
) -> None:
    """When the file can't grow, as on a full disk, the commit fails and earlier data is preserved."""
    path = tmp_path / "full.hvlab"
    one = bench(path=path)
    one.loop.play()
    one.go_on_until(2)
    file = one.autosave._file
    assert file is not None
    pages = file.connection.execute("PRAGMA page_count").fetchone()[0]
    file.connection.execute(f"PRAGMA max_page_count = {pages}")
    with expect_log("continues in memory"):
        one.loop.set_speed(10_000.0)
        one.go_on_until(8_000)
    (event,) = (event for frame in one.frames for event in frame.events if event.code == "lab-file")
    answer: Future[Receipt] = Future()
    one.loop.post(partial(one.loop.submit, PAUSE, answer))
    one.turn()
    assert answer.result(0).accepted
    assert answer.result(0).command is None
    assert [problem.code for problem in answer.result(0).problems] == ["not-kept"]
    assert "full" in event.message
    assert str(path) in event.message
    kept = read_lab(path)
    assert 1 * NANOSECONDS < kept.reached_ns < one.loop.world.now_ns
    assert not lock_path(path).exists()


def test_nothing_is_lost_when_the_first_of_two_writes_fails(
    bench: Callable[..., Bench], tmp_path: Path, expect_log: Callable[[str], AbstractContextManager[list[str]]]
) -> None:
    """If saving the state fails after the performance data, the history stays in memory."""
    one = bench(path=tmp_path / "full.hvlab")
    answer: Future[Receipt] = Future()
    one.loop.post(partial(one.loop.submit, PAUSE, answer))
    one.loop.set_speed(1_000.0)
    one.loop.play()
    one.go_on_until(300)
    assert answer.result(0).command == 1
    file = one.autosave.lab
    assert file is not None

    def judge(action: int, table: str | None, *_: str | None) -> int:
        return sqlite3.SQLITE_DENY if (action, table) == (sqlite3.SQLITE_INSERT, "sample") else sqlite3.SQLITE_OK

    file.connection.set_authorizer(judge)
    with expect_log("continues in memory"):
        one.autosave.save_state(one.loop.world)
    one.autosave.move_to(tmp_path / "saved.hvlab", one.loop.world, name="Saved", seed=7)
    one.loop.close()
    with contextlib.closing(sqlite3.connect(tmp_path / "saved.hvlab")) as saved:
        assert saved.execute("SELECT number, title FROM command").fetchall() == [(1, "Pause WEB01")]
    assert read_lab(tmp_path / "saved.hvlab").reached_ns == one.loop.world.now_ns


@pytest.mark.skipif(sys.platform == "win32", reason="Windows does not let an open file be deleted")
@pytest.mark.parametrize("replaced", [False, True])
def test_vanished_file_is_reported(
    bench: Callable[..., Bench],
    tmp_path: Path,
    expect_log: Callable[[str], AbstractContextManager[list[str]]],
    replaced: bool,
) -> None:
    path = tmp_path / "lab.hvlab"
    one = bench(path=path)
    path.unlink()
    if replaced:
        path.write_bytes(b"somebody else's")
    one.loop.play()
    with expect_log("continues in memory"):
        one.go_on_until(3)
    (event,) = (event for frame in one.frames for event in frame.events if event.code == "lab-file")
    assert str(path) in event.message
    one.autosave.move_to(tmp_path / "saved.hvlab", one.loop.world, name="Saved", seed=7)
    assert read_lab(tmp_path / "saved.hvlab").checkpoint_ns == one.loop.world.now_ns
    assert not replaced or path.read_bytes() == b"somebody else's"


def test_copy_of_a_running_lab_is_independent(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "old.hvlab")
    one.loop.play()
    one.go_on_until(5)
    one.autosave.move_to(tmp_path / "new.hvlab", one.loop.world, name="Lab", seed=7)
    moved_ns = one.loop.world.now_ns
    one.go_on_until(10)
    one.loop.close()
    assert read_lab(tmp_path / "old.hvlab").reached_ns == moved_ns
    assert read_lab(tmp_path / "new.hvlab").reached_ns == one.loop.world.now_ns
    assert sorted(file.name for file in tmp_path.iterdir()) == ["new.hvlab", "old.hvlab"]


def test_copy_replaces_the_old_file_only_when_complete(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "lab.hvlab")
    target = tmp_path / "taken.hvlab"
    target.write_bytes(b"something else")
    one.autosave.move_to(target, one.loop.world, name="Lab", seed=7)
    one.loop.close()
    assert read_lab(target).reached_ns == one.loop.world.now_ns


def test_a_lab_in_memory_can_be_saved(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench()
    one.loop.play()
    one.go_on_until(3)
    one.autosave.move_to(tmp_path / "saved.hvlab", one.loop.world, name="Saved", seed=7)
    one.loop.close()
    kept = read_lab(tmp_path / "saved.hvlab")
    assert kept.name == "Saved"
    assert kept.checkpoint_ns == one.loop.world.now_ns


def test_failed_save_keeps_the_old_file_in_use(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "lab.hvlab")
    blocked = tmp_path / "file"
    blocked.write_text("not a folder")
    with pytest.raises(LabError, match="Can't save"):
        one.autosave.move_to(blocked / "x.hvlab", one.loop.world, name="Lab", seed=7)
    one.loop.play()
    one.go_on_until(5)
    one.loop.close()
    assert read_lab(tmp_path / "lab.hvlab").reached_ns == one.loop.world.now_ns


@pytest.mark.slow
def test_events_are_restored_with_the_lab(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "lab.hvlab")
    answer: Future[Receipt] = Future()
    one.loop.post(partial(one.loop.submit, LiveMigrate(VmId(0), NodeId(1)), answer))
    one.loop.set_speed(10.0)
    one.loop.play()
    one.go_on_until(40)
    one.loop.close()
    assert list(read_lab(tmp_path / "lab.hvlab").events) == one.events()


def test_graph_history_is_restored(bench: Callable[..., Bench], tmp_path: Path) -> None:
    one = bench(path=tmp_path / "lab.hvlab")
    one.loop.set_speed(1_000.0)
    one.loop.play()
    one.go_on_until(120)
    one.loop.close()
    connection = sqlite3.connect(tmp_path / "lab.hvlab")
    chunks = connection.execute("SELECT start_ns, rows, columns FROM sample ORDER BY start_ns").fetchall()
    connection.close()
    figures = metric_chunks.join_node_chunks(
        metric_chunks.unpack_node_chunk(columns, rows) for _, rows, columns in chunks
    )
    assert figures.node_memory_bytes.shape == (len(figures.time_ns), 2)
    assert (figures.node_memory_bytes > 2**30).all()
    assert (figures.vms_memory_bytes > 2**30).all()
    due = np.arange(1, one.loop.world.now_ns // (metric_chunks.FINE_SECONDS * NANOSECONDS)) * metric_chunks.FINE_SECONDS
    assert set(due * NANOSECONDS) <= set(figures.time_ns), "whatever the speed, a row every thirty seconds"


@pytest.mark.slow
@given(st.integers(1, metric_chunks.CHUNK_ROWS), st.integers(1, 64))
def test_chunk_round_trips(rows: int, nodes: int) -> None:
    chunk = metric_chunks.NodeChunk()
    columns = np.random.default_rng(rows * 100 + nodes).random((rows, 8, nodes))
    for row in range(rows):
        chunk.add(MetricsSample((row + 1) * NANOSECONDS, *columns[row]))
    found = metric_chunks.join_node_chunks([metric_chunks.unpack_node_chunk(chunk.packed(), len(chunk))])
    np.testing.assert_allclose(found.node_sent_bytes_per_second, columns[:, 2, :], rtol=1e-6)
    np.testing.assert_allclose(found.vms_memory_bytes, columns[:, 6, :].sum(axis=1), rtol=1e-6)
    np.testing.assert_array_equal(found.time_ns, np.arange(1, rows + 1) * NANOSECONDS)


@pytest.mark.slow
@given(st.binary(max_size=200), st.integers(-1, 400))
def test_damaged_chunk_raises_value_error(data: bytes, rows: int) -> None:
    with pytest.raises(ValueError, match="a block of performance data"):
        metric_chunks.unpack_node_chunk(data, rows)


def thinned(moments: Iterable[tuple[int, float]]) -> list[SavedStateMark]:
    """Return the saved states that remain when thinning runs after each one is added."""
    kept: list[SavedStateMark] = []
    for number, (seconds, work_seconds) in enumerate(moments):
        kept.append(SavedStateMark(number, round(seconds * NANOSECONDS), work_seconds))
        gone = superfluous_states(kept)
        carried = dict(gone.values())
        kept = [one._replace(work_seconds=carried.get(one.number, one.work_seconds)) for one in kept]
        kept = [one for one in kept if one.number not in gone]
    return kept


@pytest.mark.slow
@given(st.lists(st.tuples(st.integers(0, 3_600), st.floats(0.0, 0.25)), min_size=1, max_size=300))
def test_thinned_checkpoints_stay_near_every_moment(gaps: list[tuple[int, float]]) -> None:
    """The first and the newest two are kept. Gaps in time and in work are bounded by age."""
    moments = list(itertools.accumulate(gap for gap, _ in gaps))
    kept = thinned(zip(moments, (work for _, work in gaps), strict=True))
    assert kept[0].number == 0
    assert [one.number for one in kept[-2:]] == [*range(len(gaps))][-2:]
    now_ns, longest = kept[-1].time_ns, max(gap for gap, _ in gaps) * NANOSECONDS
    for before, after in itertools.pairwise(kept):
        assert after.time_ns - before.time_ns <= max(MIN_GAP_NS, (now_ns - before.time_ns) // 16) + longest
        assert after.work_seconds < MAX_WORK_SECONDS
    assert sum(one.work_seconds for one in kept[1:]) == pytest.approx(sum(work for _, work in gaps[1:]))


@pytest.mark.slow
def test_week_of_checkpoints_is_thinned_to_a_few_hundred() -> None:
    """An idle week saved every minute keeps one state per minute for the last hour, and hours between the oldest."""
    kept = thinned((60.0 * number, 0.002) for number in range(7 * 24 * 60))
    assert 100 < len(kept) < 300
    assert len([one for one in kept if one.time_ns > kept[-1].time_ns - 3_600 * NANOSECONDS]) == 60


@pytest.mark.skipif(sys.platform == "win32", reason="folders are not made read-only like this on Windows")
def test_lab_creation_fails_when_the_file_cannot_be_created(tmp_path: Path) -> None:
    blocked = tmp_path / "file"
    blocked.write_text("not a folder")
    with pytest.raises(LabError, match="Can't write"):
        LabFile.create(blocked / "lab.hvlab", name="Lab", seed=1, privacy=Privacy.USUAL)
