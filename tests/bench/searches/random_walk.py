"""A long walk at random through the window: does anything raise an exception, crash or freeze?

Run by hand: `python tests/bench/searches/random_walk.py`, also with `--actions 20000` and `--seed 0`. The actions are
divided into walks (`window_walk`) through made-up labs with 0, 1, 2 and 80 VMs, and through imports of imperfect
inventories. Each walk has the next seed, and the seed selects its lab and its flaws, so `--seed N --actions 250` takes
one of them again. `--imported` leaves out the made-up labs.
"""

import argparse
import faulthandler
import itertools
import multiprocessing
import os
import sys
import tempfile
import time
from collections import Counter
from concurrent.futures.process import BrokenProcessPool, ProcessPoolExecutor
from pathlib import Path
from typing import NamedTuple

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "packaging" / "generators"))
os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")

from PySide6.QtCore import QEvent, qInstallMessageHandler
from PySide6.QtWidgets import QApplication

from hvgui.gui.shell.application import Application, prepare
from hvgui.gui.shell.menus.all_commands import COMMANDS
from tests.bench.measuring import say
from tests.harness.strictness.isolation import PrivateHome
from tests.harness.window.walked_labs import LABS, ImportedLab, WalkedLab
from tests.harness.window.window_walk import Walk, last_actions

_ACTIONS_PER_WALK = 250


class WalkResult(NamedTuple):
    """What a `Walk` has counted, seen and found."""

    counts: Counter[str]
    seen: set[tuple[str, str]]
    faults: list[str]


def take_walk(lab: WalkedLab, seed: int, actions: int, folder: Path) -> WalkResult:
    """Walk through one lab in a new window."""
    faulthandler.enable()
    application = QApplication([])
    prepare(application)
    qInstallMessageHandler(lambda _kind, _context, text: None if text.startswith("This plugin") else say(f"Qt: {text}"))
    app = Application(application)
    walk = Walk(app, seed, folder)
    walk.run(lab, actions)
    app.window.close()
    app.close()
    app.window.deleteLater()
    app.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    return WalkResult(walk.counts, walk.seen, walk.faults)


def walk_in_own_process(lab: WalkedLab, seed: int, actions: int) -> WalkResult:
    """A freeze or a crash ends only that process, and the other walks go on."""
    context = multiprocessing.get_context("spawn")
    with tempfile.TemporaryDirectory() as folder, ProcessPoolExecutor(1, context) as pool:
        try:
            return pool.submit(take_walk, lab, seed, actions, Path(folder)).result()
        except BrokenProcessPool:
            faults = ["The window froze or crashed where the stack above shows.", last_actions(Path(folder))]
            return WalkResult(Counter(actions=actions), set(), faults)


def main() -> int:
    """Walk until the actions are used up. Return 1 if something went wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--actions", type=int, default=20_000)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--imported", action="store_true")
    options = parser.parse_args()
    home = PrivateHome()
    began = time.perf_counter()
    counts = Counter[str]()
    seen: set[tuple[str, str]] = set()
    wrong = 0
    for seed in itertools.count(options.seed):
        lab = LABS[seed % len(LABS)]
        if options.imported and not isinstance(lab, ImportedLab):
            continue
        walk = walk_in_own_process(lab, seed, min(_ACTIONS_PER_WALK, options.actions - counts["actions"]))
        home.empty()
        counts += walk.counts
        seen |= walk.seen
        wrong += bool(walk.faults)
        say(f"seed {seed}, {lab}: {walk.counts['actions']} actions")
        for fault in walk.faults:
            say(f"FAULT {fault}")
        if not walk.counts["actions"] or counts["actions"] >= options.actions:
            break
    home.remove()
    kinds = Counter(kind for kind, _ in seen)
    say(f"{kinds['command']} of {len(COMMANDS)} commands, {kinds['tab']} tabs, {kinds['dialog']} dialogs")
    say(f"{counts['jobs']:,} jobs and {counts['failures']:,} node failures in the background")
    say(f"{counts['actions']:,} actions in {time.perf_counter() - began:.0f} s: {wrong} went wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
