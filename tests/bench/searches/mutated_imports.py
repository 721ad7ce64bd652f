"""Imports thousands of corrupted folders: `python tests/bench/searches/mutated_imports.py [--files 5000] [--seed 1]`.

`import_fuzzing` corrupts exports of hvgui and of Hyper-V, and an OVF folder: with flipped bits, false headers that have
valid checksums, absurd values, paths that leave the folder, XML entities, links, pipes and cycles. A worker process
with limited memory and time scans each folder and imports its VMs. The result must be an error message, or VMs that
the checks accept or refuse. The exit code is 1 after any other error, a crash, a timeout, or if anything was written.
"""

import argparse
import multiprocessing
import random
import resource
import shutil
import signal
import sys
import tempfile
import time
import traceback
from collections import Counter
from multiprocessing.connection import Connection
from pathlib import Path

from tests.harness.files.import_checks import check_import, state_of
from tests.harness.files.import_fuzzing import copy_folder, corrupt_folder, intact_folders

MAX_SECONDS = 30
MAX_BYTES = 2_000_000_000


def work(pipe: Connection) -> None:
    """Check each folder that comes through the pipe, with limited memory and time."""
    resource.setrlimit(resource.RLIMIT_AS, (MAX_BYTES, MAX_BYTES))
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    while True:
        folder = pipe.recv()
        if folder is None:
            return
        signal.alarm(MAX_SECONDS)  # ends the process: that is how the other side sees it
        try:
            answer = check_import(Path(folder))
        except BaseException as error:  # noqa: BLE001 - that there is none is what is looked for
            place = traceback.extract_tb(error.__traceback__)[-1]
            answer = f"FAULT: {error!r:.300} at {Path(place.filename).name}:{place.lineno}"
        signal.alarm(0)
        pipe.send((answer, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss))


class Worker:
    """A process that checks folders, and is restarted if one kills it."""

    def __init__(self) -> None:
        self._begin()

    def _begin(self) -> None:
        self._pipe, child_pipe = multiprocessing.Pipe()
        self._process = multiprocessing.get_context("spawn").Process(target=work, args=(child_pipe,), daemon=True)
        self._process.start()
        child_pipe.close()

    def look(self, folder: Path) -> tuple[str, int]:
        """Return the result for a folder, and the peak memory so far in KB."""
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
    """Corrupt and check the folders, and print the counts."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--files", type=int, default=5_000)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    counted: Counter[tuple[str, str]] = Counter()
    began = time.perf_counter()
    slowest = 0.0
    memory = 0
    faults = 0
    worker = Worker()
    with tempfile.TemporaryDirectory() as root:
        originals = intact_folders(Path(root) / "wholes")
        outside = originals[0].parents[1] / "outside"
        scratch = Path(root) / "one"
        for number in range(options.files):
            shutil.rmtree(scratch, ignore_errors=True)
            dice = random.Random(options.seed * 1_000_003 + number)
            original = dice.choice(originals)
            folder = copy_folder(original, scratch / original.name)
            kind = corrupt_folder(folder, outside, dice)
            before = state_of(scratch), state_of(outside)
            started = time.perf_counter()
            answer, used = worker.look(folder)
            slowest = max(slowest, time.perf_counter() - started)
            memory = max(memory, used)
            if (state_of(scratch), state_of(outside)) != before:
                answer = f"FAULT: something was written ({answer})"
            counted[kind, answer.split(":", 1)[0]] += 1
            if answer.startswith("FAULT"):
                faults += 1
                print(f"folder {number} ({kind}): {answer}", flush=True)  # noqa: T201
            if number % 1_000 == 999:
                print(f"{number + 1:,} folders, {faults} faults", flush=True)  # noqa: T201
    worker.close()
    for (kind, answer), count in sorted(counted.items()):
        print(f"{kind:16} {answer:24} {count:6,}")  # noqa: T201
    print(  # noqa: T201
        f"{options.files:,} folders, {faults} faults, slowest {slowest:.2f} s, most memory {memory / 1e3:.0f} MB,"
        f" {time.perf_counter() - began:.0f} s in all"
    )
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
