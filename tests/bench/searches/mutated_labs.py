"""Opens damaged and hostile lab files by the thousand.

Run by hand: `python tests/bench/searches/mutated_labs.py [--files 10000] [--seed 1]`.

A healthy lab with branches, events and metrics is mutated: bits are flipped, the end is cut off, pages are swapped,
ranges are overwritten, or SQL changes its tables and rows, with or without valid checksums. So is the write-ahead log
that a killed session leaves, which may also be another lab's. A worker process with limited memory and time opens each
file, and salvages it if it's refused. The result must be a lab or a LabError. The exit code is 1 after any other error,
a crash or a timeout, if a file was left open, or if a refusal has changed it.
"""

import argparse
import contextlib
import hashlib
import logging
import multiprocessing
import random
import resource
import shutil
import signal
import sqlite3
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Callable, Sequence
from multiprocessing.connection import Connection
from pathlib import Path

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.building.samples import sample
from hvgui.lab.file.salvage import salvage
from hvgui.lab.file.schema import checksum
from hvgui.lab.messages.errors import LabError
from hvgui.lab.running.session import Session
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm

MAX_SECONDS = 30
MAX_BYTES = 1_500_000_000
PAGE = 4096
KILLED = "killed"
"""The folder beside the healthy lab with what a kill would have left of it."""


def healthy(path: Path) -> None:
    """Write a lab with commands, events, metrics, an undone command and a branch."""
    session = Session.new(sample("article-lab"), seed=3, path=path)
    session.start()
    session.set_speed(2_000.0)
    for request in (LiveMigrate(VmId(0), NodeId(1)), PauseVm(VmId(1)), ResumeVm(VmId(1))):
        session.submit(request).result()
        session.play()
        time.sleep(0.25)  # time for the lab to have a past; nothing is asserted of how much
        session.pause()
    session.look_at(30_000_000_000).result()
    session.go_on_from_here("what if").result()
    session.submit(PauseVm(VmId(3))).result()
    session.undo().result()
    killed = path.with_name(KILLED)
    killed.mkdir()
    for ending in ("", "-wal"):
        shutil.copyfile(f"{path}{ending}", killed / f"lab.hvlab{ending}")
    session.close()


def flip(data: bytearray, dice: random.Random) -> None:
    """Flip some bits."""
    for _ in range(dice.choice((1, 2, 8, 40))):
        data[dice.randrange(len(data))] ^= 1 << dice.randrange(8)


def flip_in_header(data: bytearray, dice: random.Random) -> None:
    """Flip some bits in SQLite's header."""
    for _ in range(dice.randrange(1, 5)):
        data[dice.randrange(16, 200)] ^= 1 << dice.randrange(8)


def cut(data: bytearray, dice: random.Random) -> None:
    """Cut off the end."""
    del data[dice.randrange(len(data)) :]


def swap_pages(data: bytearray, dice: random.Random) -> None:
    """Swap some pages."""
    for _ in range(dice.randrange(1, 4)):
        starts = [PAGE * dice.randrange(len(data) // PAGE) for _ in range(2)]
        first, second = (slice(start, start + PAGE) for start in starts)
        data[first], data[second] = data[second], data[first]


def overwrite(data: bytearray, dice: random.Random) -> None:
    """Overwrite a range."""
    start = dice.randrange(len(data))
    length = min(dice.randrange(1, 20_000), len(data) - start)
    data[start : start + length] = dice.choice((dice.randbytes(length), bytes(length), b"\xff" * length))


def insert(data: bytearray, dice: random.Random) -> None:
    """Insert random bytes."""
    place = dice.randrange(len(data))
    data[place:place] = dice.randbytes(dice.randrange(1, 500))


HARMS: Sequence[Callable[[bytearray, random.Random], None]] = (flip, flip_in_header, cut, swap_pages, overwrite, insert)
VALUES = (
    "NULL",
    "-1",
    "0",
    "9223372036854775807",
    "-9223372036854775808",
    "1e308",
    "'text'",
    "x''",
    "x'c1'",
    "zeroblob(3000000)",
    "hex(randomblob(200000))",
    "'; DROP TABLE command; --'",
)
TABLES = {
    "lab": ("key", "value"),
    "branch": ("number", "parent", "parent_command", "start_ns", "reached_ns", "undone", "name", "created"),
    "command": ("number", "branch", "time_ns", "wall", "title", "request"),
    "event": ("branch", "serial", "time_ns", "level", "code", "message", "vm", "node", "task"),
    "checkpoint": ("number", "branch", "time_ns", "command", "wall", "work_seconds", "size_bytes", "world"),
    "sample": ("branch", "step_seconds", "start_ns", "end_ns", "rows", "columns"),
}
SCHEMA = (
    "CREATE VIEW spy AS SELECT * FROM command",
    "CREATE TRIGGER bomb AFTER INSERT ON command BEGIN DELETE FROM command; END",
    "CREATE TABLE more (x)",
    "DROP TABLE event",
    "DROP INDEX command_of_branch",
    "ALTER TABLE branch RENAME COLUMN name TO title",
    "CREATE VIRTUAL TABLE search USING fts5(text)",
    "ALTER TABLE command RENAME TO commands; CREATE VIEW command AS SELECT * FROM commands",
    "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET sql = 'CREATE TABLE lab (key, value)' WHERE name = 'lab'",
    "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET rootpage = 2 WHERE rootpage = 3",
    "PRAGMA writable_schema = ON; UPDATE sqlite_schema SET rootpage = 99999 WHERE name = 'command'",
    "PRAGMA user_version = 3",
    "PRAGMA user_version = 1",
    "PRAGMA application_id = 7",
    "WITH RECURSIVE n(i) AS (SELECT 100 UNION ALL SELECT i + 1 FROM n WHERE i < 9000)"
    " INSERT INTO branch SELECT i, i - 1, 0, 0, 0, 0, 'b' || i, '' FROM n; UPDATE lab SET value = '9000'"
    " WHERE key = 'branch'",
)


def harmed(original: Path, path: Path, dice: random.Random) -> str:
    """Write a mutated copy of a lab, and return the kind of damage."""
    shutil.copyfile(original, path)
    if dice.random() < LOGS:
        return harmed_log(original, path, dice)
    if dice.random() < 0.6:
        harm = dice.choice(HARMS)
        data = bytearray(path.read_bytes())
        harm(data, dice)
        path.write_bytes(data)
        return harm.__name__
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        connection.execute("PRAGMA journal_mode = DELETE")
        if dice.random() < 0.3:
            with contextlib.suppress(sqlite3.Error):
                connection.executescript(dice.choice(SCHEMA))
            return "schema"
        for _ in range(dice.randrange(1, 4)):
            table = dice.choice(sorted(TABLES))
            column = dice.choice(TABLES[table])
            which = dice.choice(("", " WHERE rowid % 3 = 0", " WHERE rowid = 1")) if table in _ROWIDS else ""
            with contextlib.suppress(sqlite3.Error):
                connection.execute(f"UPDATE OR IGNORE {table} SET {column} = {dice.choice(VALUES)}{which}")  # noqa: S608 - our own words
        if dice.random() < 0.7:
            seal(connection)
            return "rows, sealed"
    return "rows"


LOGS = 0.2
"""The share of labs that have a log."""


def harmed_log(original: Path, path: Path, dice: random.Random) -> str:
    """Puts a log beside a lab: a damaged one, or its own beside another state of the lab."""
    killed = original.with_name(KILLED) / "lab.hvlab"
    data = bytearray(Path(f"{killed}-wal").read_bytes())
    kind = dice.choice(("log, damaged", "log, another's"))
    if kind == "log, damaged":
        shutil.copyfile(killed, path)
        dice.choice(HARMS)(data, dice)
    Path(f"{path}-wal").write_bytes(data)
    return kind


_ROWIDS = ("branch", "command", "checkpoint")


def seal(connection: sqlite3.Connection) -> None:
    """Make the checksums valid again."""
    connection.create_function("sealed", -1, lambda *cells: checksum(cells))
    for table in ("command", "event"):
        with contextlib.suppress(sqlite3.Error):
            connection.execute(f"UPDATE {table} SET checksum = sealed({', '.join(TABLES[table])})")  # noqa: S608 - our own words


def digest(folder: Path) -> str:
    """Return a hash of the names and contents of a folder's files."""
    hashed = hashlib.sha256()
    for path in sorted(folder.iterdir()):
        hashed.update(path.name.encode() + b"\0" + path.read_bytes())
    return hashed.hexdigest()


def opened(folder: Path) -> str:
    """Open the lab in a folder, salvage it if it's refused, and return the result."""
    path = folder / "lab.hvlab"
    before = digest(folder)
    result = "opens"
    try:
        session = Session.open(path)
    except LabError as error:
        if left_open(folder):
            return f"FAULT: left open: {error}"
        if "\n" in str(error) or str(path) not in str(error):
            return f"FAULT: no sentence: {error!r}"
        result = "refused"
        if digest(folder) != before:
            return f"FAULT: changed by a refusal: {error}"
        with tempfile.TemporaryDirectory() as other, contextlib.suppress(LabError):
            salvage(path, Path(other) / "saved.hvlab")
            Session.open(Path(other) / "saved.hvlab").close()
            result = "refused, salvaged"
        if digest(folder) != before:
            return "FAULT: changed by salvaging"
    else:
        session.close()
    return "FAULT: left open" if left_open(folder) else result


def left_open(folder: Path) -> bool:
    """Whether this process has a file of the folder open (as far as the system tells)."""
    handles = Path("/proc/self/fd")
    if not handles.exists():
        return False
    for handle in handles.iterdir():
        with contextlib.suppress(OSError):
            if handle.readlink().is_relative_to(folder):
                return True
    return False


def work(pipe: Connection) -> None:
    """Open each lab that comes through the pipe, with limited memory and time."""
    resource.setrlimit(resource.RLIMIT_AS, (MAX_BYTES, MAX_BYTES))
    logging.disable(logging.CRITICAL)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    while True:
        folder = pipe.recv()
        if folder is None:
            return
        signal.alarm(MAX_SECONDS)  # ends the process: that is how the other side sees it
        try:
            answer = opened(Path(folder))
        except BaseException as error:  # noqa: BLE001 - that there is none is what is looked for
            answer = f"FAULT: {error!r}"
        signal.alarm(0)
        pipe.send((answer, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss))


class Worker:
    """A process that opens files, and is restarted if one kills it."""

    def __init__(self) -> None:
        self._begin()

    def _begin(self) -> None:
        self._pipe, child_pipe = multiprocessing.Pipe()
        self._process = multiprocessing.get_context("spawn").Process(target=work, args=(child_pipe,), daemon=True)
        self._process.start()
        child_pipe.close()

    def open(self, folder: Path) -> tuple[str, int]:
        """Return the result for a file, and the peak memory so far in KB."""
        self._pipe.send(str(folder))
        try:
            answer, memory = self._pipe.recv()
        except EOFError:
            self._process.join()
            code = self._process.exitcode
            self._begin()
            return f"FAULT: the process ended with {code} (-14: out of time)", 0
        return answer, memory

    def close(self) -> None:
        """End the process."""
        self._pipe.send(None)
        self._process.join()


def main() -> int:
    """Mutates, opens, and prints the figures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--files", type=int, default=10_000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    counted: Counter[tuple[str, str]] = Counter()
    began = time.perf_counter()
    slowest = 0.0
    memory = 0
    faults = 0
    worker = Worker()
    with tempfile.TemporaryDirectory() as root:
        original = Path(root) / "original.hvlab"
        folder = Path(root) / "one"
        healthy(original)
        for number in range(options.files):
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir()
            kind = harmed(original, folder / "lab.hvlab", random.Random(options.seed * 1_000_003 + number))
            started = time.perf_counter()
            answer, used = worker.open(folder)
            slowest = max(slowest, time.perf_counter() - started)
            memory = max(memory, used)
            counted[kind, answer.split(":", 1)[0]] += 1
            if answer.startswith("FAULT"):
                faults += 1
                print(f"file {number} ({kind}): {answer}", flush=True)  # noqa: T201
            if number % 1_000 == 999:
                print(f"{number + 1:,} files, {faults} faults", flush=True)  # noqa: T201
        size = original.stat().st_size
    worker.close()
    for (kind, answer), count in sorted(counted.items()):
        print(f"{kind:16} {answer:20} {count:6,}")  # noqa: T201
    print(  # noqa: T201
        f"{options.files:,} files of {size / 1e3:.0f} KB, {faults} faults, slowest {slowest:.2f} s,"
        f" most memory {memory / 1e3:.0f} MB, {time.perf_counter() - began:.0f} s in all"
    )
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
