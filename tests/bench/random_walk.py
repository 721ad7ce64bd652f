"""A long walk at random through the window: does anything raise an exception?

Run by hand: `python tests/bench/random_walk.py`, also with `--actions 20000` and `--seed 0`. The actions are divided
into walks (`window_walk`) through labs with 0, 1, 2 and 80 VMs. Each walk has the next seed, and the seed selects its
lab, so `--seed N --actions 250` takes one of them again.
"""

from __future__ import annotations

import argparse
import faulthandler
import os
import site
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

site.addsitedir(str(Path(__file__).resolve().parents[1] / "harness"))
os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")

from measuring import say
from PySide6.QtCore import QEvent, qInstallMessageHandler
from PySide6.QtWidgets import QApplication

from hvgui.gui.shell.application import Application, prepare
from hvgui.gui.shell.menus.all_commands import COMMANDS
from strictness.isolation import PrivateHome
from window_walk import LABS, Walk

_ACTIONS_PER_WALK = 250


def take_walk(seed: int, actions: int, application: QApplication) -> Walk:
    """Walk through one lab in a new window."""
    app = Application(application)
    with tempfile.TemporaryDirectory() as folder:
        walk = Walk(app, seed, Path(folder))
        walk.run(LABS[seed % len(LABS)], actions)
        app.window.close()
        app.close()
    app.window.deleteLater()
    app.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    return walk


def main() -> int:
    """Walk until the actions are used up. Return 1 if something went wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--actions", type=int, default=20_000)
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args()
    faulthandler.enable()
    home = PrivateHome()
    application = QApplication.instance() or QApplication([])
    prepare(application)
    qInstallMessageHandler(lambda _kind, _context, text: None if text.startswith("This plugin") else say(f"Qt: {text}"))
    began = time.perf_counter()
    counts = Counter[str]()
    seen: set[tuple[str, str]] = set()
    seed = options.seed
    wrong = 0
    while counts["actions"] < options.actions:
        walk = take_walk(seed, min(_ACTIONS_PER_WALK, options.actions - counts["actions"]), application)
        home.empty()
        counts += walk.counts
        seen |= walk.seen
        wrong += bool(walk.faults)
        say(f"seed {seed}, {LABS[seed % len(LABS)]}: {walk.counts['actions']} actions")
        for fault in walk.faults:
            say(f"FAULT {fault}")
        if not walk.counts["actions"]:
            break
        seed += 1
    home.remove()
    kinds = Counter(kind for kind, _ in seen)
    say(f"{kinds['command']} of {len(COMMANDS)} commands, {kinds['tab']} tabs, {kinds['dialog']} dialogs")
    say(f"{counts['jobs']:,} jobs and {counts['failures']:,} node failures in the background")
    say(f"{counts['actions']:,} actions in {time.perf_counter() - began:.0f} s: {wrong} went wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
