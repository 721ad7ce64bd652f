"""Damaged, foreign, newer or malicious files get one error message and stay unchanged."""

import contextlib
import random
import sqlite3
import sys
import zlib
from collections.abc import Callable
from pathlib import Path

import msgspec
import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.exchange.files.permissions import Privacy
from hvgui.lab.file.lab_file import LabFile
from hvgui.lab.file.reading import read_lab, restore_world
from hvgui.lab.file.schema import MAX_WORLD_BYTES, VERSION, checksum
from hvgui.lab.messages.errors import DamagedLabError, ForeignFileError, LabError, NewerLabError
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm


@pytest.fixture
def path(tmp_path: Path, record: ClusterRecord) -> Path:
    """A lab with a command and some time after its saved state."""
    path = tmp_path / "lab.hvlab"
    file = LabFile.create(path, name="Lab", seed=1, privacy=Privacy.USUAL)
    file.add_saved_state(0, saved_world.snapshot(new_world(record, seed=1)))
    file.add_command(10**9, LiveMigrate(VmId(0), NodeId(1)), "Live migrate")
    file.reach(5 * 10**9)
    file.commit()
    file.close()
    return path


def change(path: Path, *statements: str, sealed: bool = True) -> None:
    """Modify a lab file directly, optionally with valid checksums."""
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        for statement in statements:
            connection.execute(statement)
        if sealed:
            with contextlib.suppress(sqlite3.OperationalError):
                seal(connection)
        connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")


def seal(connection: sqlite3.Connection) -> None:
    """Recalculate the checksums of all rows."""
    connection.create_function("sealed", -1, lambda *cells: checksum(cells))
    for table, columns in (
        ("command", "number, branch, time_ns, wall, title, request"),
        ("event", "branch, serial, time_ns, level, code, message, vm, node, task"),
    ):
        connection.execute(f"UPDATE {table} SET checksum = sealed({columns})")  # noqa: S608 - our own words


@pytest.mark.parametrize(
    ("statement", "row"),
    [
        ("UPDATE command SET time_ns = time_ns + 1", "command 1"),
        ("UPDATE command SET title = 'Something else'", "command 1"),
        ("UPDATE command SET request = CAST(x'82' || substr(request, 2) AS BLOB)", "command 1"),
        ("UPDATE event SET message = 'All is well'", "event 1"),
    ],
)
def test_changed_character_is_detected(path: Path, statement: str, row: str) -> None:
    change(path, "INSERT INTO event VALUES (1, 1, 0, 0, 'x', 'y', NULL, NULL, NULL, '', 0)")
    change(path, statement, sealed=False)
    sentence = refusal(path)
    assert row in sentence
    assert "checksum" in sentence or "damaged" in sentence


def is_open_here(path: Path) -> bool:
    """Return whether this process has a file open, if the system can tell."""
    handles = Path("/proc/self/fd")
    if sys.platform != "linux":
        return False
    return path in [handle.readlink() for handle in handles.iterdir() if handle.exists()]


def refusal(path: Path) -> str:
    """Return the error message for a file, and check that the file and its folder are unchanged."""
    before, files = path.read_bytes(), sorted(path.parent.iterdir())
    with pytest.raises(LabError) as refused:
        Session.open(path)
    assert not is_open_here(path), "as long as the error is held, its frames keep open what was not closed"
    assert path.read_bytes() == before
    assert sorted(path.parent.iterdir()) == files
    sentence = str(refused.value)
    assert str(path) in sentence
    assert "\n" not in sentence
    return sentence


def test_unmodified_file_opens(path: Path) -> None:
    session = Session.open(path)
    assert session.opening().time_ns == 5 * 10**9
    assert not session.is_read_only
    session.close()


def test_missing_file(tmp_path: Path) -> None:
    with pytest.raises(LabError, match="doesn't exist"):
        Session.open(tmp_path / "nothing.hvlab")
    assert list(tmp_path.iterdir()) == []


@pytest.mark.parametrize("content", [b"", b"hello", b"SQLite format 3\x00", b"PK\x03\x04" + bytes(200)])
def test_wrong_file_type(tmp_path: Path, content: bytes) -> None:
    path = tmp_path / "odd.hvlab"
    path.write_bytes(content)
    assert "isn't an hvgui lab" in refusal(path)


def test_folder_is_refused(tmp_path: Path) -> None:
    (tmp_path / "folder.hvlab").mkdir()
    with pytest.raises(LabError, match="Can't read"):
        Session.open(tmp_path / "folder.hvlab")


def test_another_programs_database(tmp_path: Path) -> None:
    path = tmp_path / "other.db"
    with contextlib.closing(sqlite3.connect(path)) as connection:
        connection.execute("CREATE TABLE song (title TEXT)")
    assert "another program" in refusal(path)


def test_error_names_the_newer_version(path: Path) -> None:
    change(path, f"PRAGMA user_version = {VERSION + 1}")
    sentence = refusal(path)
    assert "newer version of hvgui" in sentence
    assert str(VERSION + 1) in sentence


@pytest.mark.parametrize(
    "statement",
    [
        "CREATE VIEW spy AS SELECT * FROM command",
        "CREATE TRIGGER bomb AFTER INSERT ON command BEGIN DELETE FROM command; END",
        "CREATE TABLE more (x)",
        "CREATE TABLE branch2 AS SELECT * FROM branch",
        "DROP TABLE sample",
        "ALTER TABLE event ADD COLUMN extra TEXT DEFAULT (hex(zeroblob(10)))",
        "CREATE INDEX odd ON event (hex(message))",
        "CREATE VIRTUAL TABLE search USING fts5(text)",
    ],
)
def test_foreign_tables(path: Path, statement: str) -> None:
    change(path, statement)
    assert "doesn't have the structure of an hvgui lab" in refusal(path)


@pytest.mark.parametrize(
    ("name", "damaged"),
    [(b"tablecommand", b"tablecom\xff\xfe(("), (b"CREATE TABLE command", b"CREAT\xff TABLE command")],
)
def test_damaged_name_leaves_no_file_open(path: Path, name: bytes, damaged: bytes) -> None:
    """SQLite's message contains the name, which isn't UTF-8, so Python can't decode it."""
    change(path, "PRAGMA journal_mode = DELETE")
    data = path.read_bytes()
    assert name in data
    path.write_bytes(data.replace(name, damaged))
    assert "is damaged: it contains names that can't be read" in refusal(path)


@pytest.mark.slow(but=["DELETE FROM branch-branch 1 is missing"])
@pytest.mark.parametrize(
    ("statement", "reason"),
    [
        ("DELETE FROM checkpoint", "doesn't contain a saved cluster state"),
        ("DELETE FROM branch", "branch 1 is missing"),
        ("UPDATE lab SET value = 'x' WHERE key = 'branch'", "damaged"),
        ("UPDATE lab SET value = '7' WHERE key = 'branch'", "branch 7 is missing"),
        ("UPDATE branch SET parent = 1", "is older than its parent"),
        ("UPDATE checkpoint SET world = zeroblob(100)", "damaged"),
        ("UPDATE checkpoint SET world = 5", "damaged"),
        ("UPDATE checkpoint SET world = 'text'", "damaged"),
        ("UPDATE checkpoint SET size_bytes = size_bytes + 1", "size"),
        ("UPDATE checkpoint SET size_bytes = 99999999999999", "invalid size"),
        ("UPDATE checkpoint SET time_ns = 7", "doesn't match the recorded moment"),
        ("UPDATE command SET request = x'80'", "damaged"),
        ("UPDATE command SET request = 'pause'", "damaged"),
        ("UPDATE command SET request = zeroblob(20000000)", "has 20000000 bytes"),
        ("UPDATE command SET time_ns = -1", "is earlier than the one before it"),
        ("UPDATE command SET time_ns = 'soon'", "damaged"),
        ("UPDATE branch SET reached_ns = 'late'", "damaged"),
        ("INSERT INTO event VALUES (1, 1, 0, 99, 'x', 'y', NULL, NULL, NULL, '', 0)", "damaged"),
        (
            "INSERT INTO event SELECT 1, value, 0, 99, 'x', 'y', NULL, NULL, NULL, '', 0 FROM json_each('[1, 2, 3]')",
            "damaged",
        ),
        ("INSERT INTO event VALUES (1, 1, 0, 0, x'00', 'y', NULL, NULL, NULL, '', 0)", "damaged"),
    ],
)
def test_invalid_contents(path: Path, statement: str, reason: str) -> None:
    change(path, statement)
    assert reason in refusal(path)


def test_impossible_command(path: Path) -> None:
    request = msgspec.msgpack.encode(PauseVm(VmId(99))).hex()
    change(path, f"UPDATE command SET request = x'{request}'")  # noqa: S608 - our own bytes
    assert "can't have been accepted" in refusal(path)


@pytest.mark.slow
def test_decompression_bomb_checkpoint(path: Path) -> None:
    bomb = zlib.compress(bytes(50_000_000), 9)
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("UPDATE checkpoint SET world = ?, size_bytes = 1000", (bomb,))
        connection.execute("PRAGMA wal_checkpoint(TRUNCATE)")
    assert "size" in refusal(path)
    assert MAX_WORLD_BYTES < 2**30


def test_inconsistent_world(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A well-typed but inconsistent saved state also gives one error message."""

    def stumble(*_: object) -> bool:
        raise IndexError("row 7 of 3")

    monkeypatch.setattr(run, "advance_to", stumble)
    assert "row 7 of 3" in refusal(path)


def test_million_year_replay_is_refused(path: Path) -> None:
    change(
        path, "UPDATE branch SET reached_ns = 9000000000000000000", "UPDATE command SET time_ns = 8000000000000000000"
    )
    moments = iter(range(10_000))
    with pytest.raises(LabError, match="takes longer than"):
        restore_world(read_lab(path), path, clock=lambda: float(next(moments)))


def test_excess_time_after_the_last_command_is_cut_short(path: Path) -> None:
    change(path, "UPDATE branch SET reached_ns = 9000000000000000000")
    moments = iter(range(10_000))
    world = restore_world(read_lab(path), path, clock=lambda: float(next(moments)))
    assert world.last_task == 0, "the command was applied"


def test_each_kind_of_problem_has_its_own_error(path: Path, tmp_path: Path) -> None:
    """Recovery is offered based on the error's type, not its text."""
    foreign = tmp_path / "foreign.hvlab"
    foreign.write_bytes(b"PK" + bytes(200))
    change(path, "CREATE VIEW trap AS SELECT 1")
    for strange in (foreign, path):
        with pytest.raises(ForeignFileError):
            read_lab(strange)
    change(path, "DROP VIEW trap", "PRAGMA user_version = 99")
    with pytest.raises(NewerLabError):
        read_lab(path)
    change(path, f"PRAGMA user_version = {VERSION}", "UPDATE command SET request = x'00'")
    with pytest.raises(DamagedLabError):
        read_lab(path)
    change(path, "DELETE FROM command", "UPDATE checkpoint SET time_ns = 7")
    with pytest.raises(DamagedLabError):
        restore_world(read_lab(path), path)


def _flip(data: bytearray, dice: random.Random) -> None:
    for _ in range(dice.randrange(1, 30)):
        data[dice.randrange(len(data))] ^= 1 << dice.randrange(8)


def _cut(data: bytearray, dice: random.Random) -> None:
    del data[dice.randrange(100, len(data)) :]


def _swap_pages(data: bytearray, dice: random.Random) -> None:
    one, other = (4096 * dice.randrange(len(data) // 4096) for _ in range(2))
    data[one : one + 4096], data[other : other + 4096] = data[other : other + 4096], data[one : one + 4096]


def _overwrite(data: bytearray, dice: random.Random) -> None:
    start = dice.randrange(len(data))
    length = min(dice.randrange(1, 5000), len(data) - start)
    data[start : start + length] = dice.randbytes(length)


@pytest.mark.slow(but=["_cut"])
@pytest.mark.parametrize("harm", [_flip, _cut, _swap_pages, _overwrite])
def test_randomly_damaged_file(path: Path, harm: Callable[[bytearray, random.Random], None]) -> None:
    """The lab is read or refused with a message, and the file isn't modified."""
    whole = path.read_bytes()
    for seed in range(60):
        data = bytearray(whole)
        harm(data, random.Random(seed))
        path.write_bytes(data)
        with contextlib.suppress(LabError):
            restore_world(read_lab(path), path)
        assert path.read_bytes() == data
    assert [file.name for file in path.parent.iterdir()] == [path.name]
