"""Many imperfect clusters through the window: does anything raise an exception?

Run by hand: `python tests/bench/searches/imperfect_clusters.py`, also with `--clusters 200` and `--first 0`. Each
cluster is drawn from its number (`imperfect_inventories`) and goes through the whole `window_tour`: every tab, every
command, the four central dialogs and Read again. That takes about 12 s for each. With `--shares 8`, it takes about 4 s:
each cluster is still opened, checked for every command and read again, but has only one of the four stories, and an
eighth of the tabs and dialogs.
"""

import argparse
import os
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "packaging" / "generators"))
os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")

from PySide6.QtCore import QEvent, qInstallMessageHandler
from PySide6.QtWidgets import QApplication

from hvgui.gui.shell.application import Application, prepare
from tests.bench.measuring import say
from tests.harness.inventories.imperfect_inventories import write_readings
from tests.harness.strictness.isolation import PrivateHome
from tests.harness.window.window_tour import Tour


def tour_of(seed: int, shares: int, application: QApplication) -> Tour:
    """Take one cluster through a new window."""
    app = Application(application)
    with tempfile.TemporaryDirectory() as folder:
        first, later = write_readings(seed, Path(folder))
        tour = Tour(app, seed, Path(folder))
        with tour.watching():
            if tour.open(first):
                tour.see_tabs(seed % shares, shares)
                tour.tell_stories(seed % shares, shares)
                tour.try_commands(seed % shares, shares)
                tour.read_again(later)
        app.window.close()
        app.close()
    app.window.deleteLater()
    app.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    return tour


def main() -> int:
    """Run them all. Return 1 if something went wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clusters", type=int, default=200)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--shares", type=int, default=1, help="give each cluster only one of N shares of the tour")
    options = parser.parse_args()
    home = PrivateHome()
    application = QApplication.instance() or QApplication([])
    prepare(application)
    qInstallMessageHandler(lambda _kind, _context, text: None if text.startswith("This plugin") else say(f"Qt: {text}"))
    began = time.perf_counter()
    wrong = 0
    counts = Counter[str]()
    for seed in range(options.first, options.first + options.clusters):
        tour = tour_of(seed, options.shares, application)
        home.empty()
        counts += tour.counts
        wrong += bool(tour.faults)
        counts_text = ", ".join(f"{count} {what}" for what, count in tour.counts.items())
        say(f"cluster {seed}: {counts_text}" + "".join(f"\nFAULT in {fault}" for fault in tour.faults))
    home.remove()
    say(", ".join(f"{count:,} {what}" for what, count in sorted(counts.items())))
    say(f"{options.clusters} clusters in {time.perf_counter() - began:.0f} s: {wrong} went wrong")
    return 1 if wrong else 0


if __name__ == "__main__":
    sys.exit(main())
