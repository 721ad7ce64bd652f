"""Times a frame of each panel of graphs, and adding samples to their history. Run by hand:

    python tests/bench/graph_speed.py [--seconds 3] [--vms 8000] [--nodes 64]

Prints for each panel the mean and the longest time of a refresh with its repaint, and the share of the main thread
that 15 refreshes a second take. For the history, it prints the time to add one sample, and sixty.
"""

import argparse
import os
import time
from collections.abc import Callable

os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")

from PySide6.QtWidgets import QApplication

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.graphs.pages.graph_panel import REFRESH_MS, GraphPanel
from hvgui.gui.graphs.pages.metric_panels import NodePanel, VmPanel
from hvgui.gui.measurements.history import history_of
from hvgui.gui.measurements.metric_history import MetricHistory
from hvgui.gui.model.bridge import Bridge
from hvgui.lab.messages.frames import Frame, Pace
from tests.bench.measuring import sized
from tests.harness.window.scripted_session import Script, ScriptedSession, live_task, play, sample


def timed(work: Callable[[], object], seconds: float) -> tuple[float, float]:
    """Repeat a call for some seconds, and return its mean and its longest time in milliseconds."""
    spans = []
    end = time.perf_counter() + seconds
    while not spans or time.perf_counter() < end:
        begin = time.perf_counter()
        work()
        spans.append((time.perf_counter() - begin) * 1000)
    return sum(spans) / len(spans), max(spans)


def redraw(panel: GraphPanel) -> Callable[[], None]:
    """Return a function that refreshes and repaints the panel."""

    def once() -> None:
        panel.refresh()
        panel.repaint()
        QApplication.processEvents()

    return once


def panels(seconds: float) -> None:
    """Time each panel at 1000 x 700 pixels, with an hour of history."""
    session = ScriptedSession()
    past = sized(3600, 5)
    bridge = Bridge(session)
    history_of(bridge)
    play(bridge, session, (Frame(n * NANOSECONDS, Pace(), samples=(sample(n * NANOSECONDS),)) for n in range(past)))
    play(bridge, session, Script(live_task(), begin_ns=past * NANOSECONDS, frames_a_second=sized(30, 1)).frames())
    panel_by_name = {
        "node": NodePanel(bridge, NodeId(0)),
        "VM": VmPanel(bridge, VmId(0)),
    }
    for name, panel in panel_by_name.items():
        panel.resize(1000, 700)
        panel.show()
        for _ in range(sized(20, 2)):
            QApplication.processEvents()
        mean, most = timed(redraw(panel), seconds)
        share = mean / REFRESH_MS
        print(f"{name:10} panel: {mean:6.2f} ms a frame, at most {most:6.2f} ms; {share:.1%} of the main thread")  # noqa: T201
        panel.hide()
    bridge.stop()


def feeding(vms: int, nodes: int, seconds: float) -> None:
    """Time adding samples to the history."""
    history = MetricHistory(4, vms)
    first = sample(0, nodes, vms)
    columns = (first.vm_cpu_share, first.vm_cpu_wanted_share, first.vm_memory_bytes, first.vm_memory_demand_bytes)
    moment = [0.0]

    def second() -> None:
        moment[0] += 1.0
        history.add(moment[0], columns)

    mean, _ = timed(second, seconds)
    print(f"history of {vms:,} VMs: {mean:.3f} ms a simulated second, {60 * mean:.1f} ms for the most that a frame has")  # noqa: T201
    held = sum(tier.ring._blocks.nbytes for tier in history._tiers) / 1e6
    print(f"history of {vms:,} VMs holds {held:.0f} MB once full")  # noqa: T201


def main() -> None:
    """Measure the panels and the history."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--seconds", type=float, default=3.0, help="how long each figure is measured")
    parser.add_argument("--vms", type=int, default=8000)
    parser.add_argument("--nodes", type=int, default=64)
    given = parser.parse_args()
    application = QApplication([])
    panels(given.seconds)
    feeding(given.vms, given.nodes, given.seconds)
    application.quit()


if __name__ == "__main__":
    main()
