"""The size of an inventory with 500 VMs and a year of history, and the processor time to open it.

Run by hand: `python tests/bench/inventory_speed.py`. The cluster is made up: 16 nodes with a pool, 32 volumes, a sample
of the counters, a week for each VM, a year for each node and volume, and 1,000 past migrations. Each turn is a new
process, so the time includes loading the code that reads an inventory. The first one may also have to compile it,
which an installed hvgui doesn't.
"""

import json
import os
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "packaging" / "generators"))

from made_up.cluster import GIB, RELEASES, TIB, Cpu, Disk, Host, MadeUpCluster, Rhythm, Vm, Volume, guid_of
from made_up.measurements import history, migration_events, samples
from made_up.sections import inventory

from tests.bench.measuring import say, sized

VMS = sized(500, 8)
NODES = sized(16, 2)
TURNS = sized(4, 1)


def large_inventory() -> str:
    """Return the text of the inventory, with indentation."""
    chance = random.Random(1)
    cpu = Cpu("Intel(R) Xeon(R) Gold 6338 CPU @ 2.00GHz", "GenuineIntel", 32)
    hosts = [Host(f"HV{number:02}", cpu, TIB, RELEASES["2022"], drives=["OK"] * 12) for number in range(NODES)]
    volumes = [Volume(f"Volume{number}", 10 * TIB, GIB, 2 * GIB) for number in range(2 * NODES)]
    vms = [
        Vm(
            f"VM{number:03}",
            guid_of(number),
            hosts[number % NODES],
            chance.choice((2, 4, 8)),
            chance.choice((4, 8, 16, 32)) * GIB,
            [Disk(chance.choice(volumes), 400 * GIB, chance.randint(30, 200) * GIB) for _ in range(2)],
            chance.choice(list(Rhythm)),
            chance.uniform(0.05, 0.6),
            chance.uniform(20, 2_000),
            is_dynamic=True,
        )
        for number in range(VMS)
    ]
    now = datetime(2026, 10, 20, 10, 0, tzinfo=UTC)
    cluster = MadeUpCluster("LARGE", "lab.example", now, hosts, volumes, vms, 7_680_000_000_000, "share")
    events = migration_events(cluster, vms, [now - timedelta(days=days) for days in (40, 12)], VMS)
    measured = {"samples": samples(cluster), "history": history(cluster), "migrationEvents": events}
    return json.dumps(inventory(cluster) | measured, indent=2)


def open_in_window(path: str) -> None:
    """Print the processor time to open the lab, and that of all threads from the start page to the painted lab."""
    from PySide6.QtCore import QEventLoop, QTimer  # noqa: PLC0415  only in the process that is measured
    from PySide6.QtWidgets import QApplication  # noqa: PLC0415

    from hvgui.gui.shell import opening  # noqa: PLC0415
    from hvgui.gui.shell.application import Application, prepare  # noqa: PLC0415

    def until(condition: Callable[[], object]) -> None:
        while not condition():
            loop = QEventLoop()
            QTimer.singleShot(50, loop.quit)
            loop.exec()

    def timed_open_lab(*arguments: object) -> object:
        began = time.thread_time()
        opened = open_lab(*arguments)
        say(f"{time.thread_time() - began:.2f} s from the file to an open lab")
        return opened

    open_lab = opening.open_lab
    opening.open_lab = timed_open_lab
    application = QApplication([])
    prepare(application)
    app = Application(application)
    app.window.show_welcome()
    app.window.show()
    until(lambda: app.window.opening_page.first.cards[3].nodes)
    began = time.process_time()
    app.open_first(path)
    until(lambda: app.window.panes is not None)
    app.window.grab()
    cluster = app.bridge.cluster
    say(f"{time.process_time() - began:.2f} s to open {len(cluster.vms)} VMs and paint them")
    say(cluster.past_migrations.summary)
    app.window.close()
    app.close()


def main() -> None:
    """Write the inventory, and open it several times."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "large.json"
        path.write_text(large_inventory(), encoding="utf-8")
        say(f"{path.stat().st_size / 1e6:.1f} MB")
        private = {f"XDG_{name}_HOME": folder for name in ("CONFIG", "DATA", "STATE")}
        compiled = {"PYTHONDONTWRITEBYTECODE": "", "PYTHONPYCACHEPREFIX": sys.pycache_prefix or folder}
        environment = os.environ | private | compiled | {"QT_QPA_PLATFORM": "offscreen"}
        for _ in range(TURNS):
            subprocess.run([sys.executable, __file__, str(path)], env=environment, check=True, timeout=600)


if __name__ == "__main__":
    if sys.argv[1:]:
        open_in_window(sys.argv[1])
    else:
        main()
