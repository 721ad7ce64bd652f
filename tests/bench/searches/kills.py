"""Kills a busy session at random moments and opens its lab again: `python tests/bench/searches/kills.py [--kills 500]`.

In each round, a process runs the test lab, makes requests, undoes, redoes, shows the past, and creates and switches
branches. It prints the number of each accepted command, and is killed at a random moment. Then the lab is opened: every
acknowledged command has to be in the journal, and every branch has to replay to its stored states and events. Every few
rounds begin with a new lab. The exit code is 1 if anything was lost.
"""

import argparse
import contextlib
import os
import random
import signal
import sqlite3
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.building.samples import sample
from hvgui.lab.batch.verification import verify
from hvgui.lab.file.reading import read_lab
from hvgui.lab.running.session import Session
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.vms.lifecycle import PauseVm, ResumeVm, StartVm, TurnOffVm

ROOT = Path(__file__).parents[3]
ROUNDS_A_LAB = 20


def busy(path: Path, seed: int) -> None:
    """Make requests until the process is killed, and print the number of each accepted one."""
    dice = random.Random(seed)
    session = Session.open(path) if path.exists() else Session.new(sample("article-lab"), seed=seed, path=path)
    session.start()
    session.set_speed(100.0)
    requests: list[Request] = [kind(VmId(vm)) for kind in (PauseVm, ResumeVm, StartVm, TurnOffVm) for vm in (0, 1, 3)]
    requests += [
        kind(VmId(vm), NodeId(node)) for kind in (LiveMigrate, QuickMigrate) for vm in (0, 1, 3) for node in (0, 1)
    ]
    session.look_at(0).result()
    session.return_to_present().result()
    print("ready", flush=True)  # noqa: T201
    latest_ns, branches = 0, 1
    while True:
        session.play()
        for frame in session.drain():
            latest_ns = max(latest_ns, frame.time_ns)
            branches = len(frame.timeline.branches) if frame.timeline is not None else branches
        chance = dice.random()
        if chance < 0.85:
            receipt = session.submit(dice.choice(requests)).result()
            if receipt.accepted:
                print(receipt.command, flush=True)  # noqa: T201
        elif chance < 0.9:
            session.undo().result()
        elif chance < 0.93:
            session.redo().result()
        elif chance < 0.95 and branches < 12:
            session.look_at(dice.randrange(latest_ns + 1)).result()
            session.go_on_from_here().result()
        elif chance < 0.97:
            session.switch_to(dice.randrange(1, branches + 1)).result()
        else:
            session.look_at(dice.randrange(latest_ns + 1)).result()
            session.return_to_present().result()


def killed(path: Path, seed: int, dice: random.Random) -> list[int]:
    """Run one busy process and kill it. Return the numbers of the commands that were acknowledged."""
    with subprocess.Popen(
        [sys.executable, __file__, "--busy", str(path), "--seed", str(seed)],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        cwd=ROOT,
        env={**os.environ, "PYTHONPATH": str(ROOT)},
        text=True,
    ) as child:
        assert child.stdout is not None
        assert child.stdout.readline() == "ready\n"
        with contextlib.suppress(subprocess.TimeoutExpired):
            child.wait(dice.random() * 0.7)
        child.send_signal(signal.SIGKILL)
        lines = child.stdout.read().split("\n")[:-1]
    return [int(line) for line in lines]


def main() -> int:
    """Runs the rounds and prints the figures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--kills", type=int, default=500)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--busy", type=Path)
    options = parser.parse_args()
    if options.busy is not None:
        busy(options.busy, options.seed)

    dice = random.Random(options.seed)
    acknowledged = lost = differing = branches = 0
    slowest = 0.0
    began = time.perf_counter()
    with tempfile.TemporaryDirectory() as folder:
        seen: set[int] = set()
        path = Path(folder)
        for kill in range(options.kills):
            if kill % ROUNDS_A_LAB == 0:
                path = Path(folder) / f"{kill}.hvlab"
                seen = set()
            numbers = killed(path, options.seed * 100_003 + kill, dice)
            acknowledged += len(numbers)
            seen.update(numbers)
            started = time.perf_counter()
            read_lab(path)
            Session.open(path).close()
            slowest = max(slowest, time.perf_counter() - started)
            with contextlib.closing(sqlite3.connect(f"{path.as_uri()}?mode=ro", uri=True)) as connection:
                journal = {number for (number,) in connection.execute("SELECT number FROM command")}
            lost += len(seen - journal)
            verification = verify(path)
            branches += len(verification.branches)
            if not verification.agrees:
                differing += 1
                print(f"kill {kill}: {verification.difference}")  # noqa: T201
            if kill % 50 == 49:
                print(f"{kill + 1} kills, {acknowledged} acknowledged, {lost} lost, {differing} differ", flush=True)  # noqa: T201
    print(  # noqa: T201
        f"{options.kills} kills, {acknowledged} acknowledged requests, {lost} lost, {differing} labs that replay"
        f" differently, {branches / options.kills:.1f} branches a lab, slowest opening {slowest:.2f} s,"
        f" {time.perf_counter() - began:.0f} s in all"
    )
    return 1 if lost or differing else 0


if __name__ == "__main__":
    sys.exit(main())
