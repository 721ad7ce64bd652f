"""How quick Drain, Balance and Plan maintenance are with 8,000 VMs, by hand: `python tests/bench/drain_speed.py`.

Aims: opening one of them holds the window for at most 50 ms, and a frame of a drain of 250 VMs takes less than 16 ms.
A frame is an update with its painting. The list and the picture have frames of their own, between those of the rest.
All are processor times of the main thread, so other load on the machine matters little.
The exit code is 1 if an aim is missed. With `drain`, the other two are left out.
"""

import statistics
import sys
import time
from collections.abc import Callable
from functools import partial

from PySide6.QtCore import QCoreApplication, QEvent

from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import Kind, Ref, node_ref
from hvgui.gui.moves.dialog import MovesDialog
from hvgui.gui.shell.menus.all_commands import BY_ID
from tests.bench.measuring import IS_TINY, say, sized
from tests.bench.selection_speed import Hands
from tests.bench.window_speed import Opened

_FRAME_MS = 16.0
_HELD_MS = 50.0
_DRAINED_VMS = sized(250, 1)
_FRAMES = sized(60, 2)
_SPEED = 2.0
_NEVER_MS = 10**8


def _open(hands: Hands, command: str, refs: tuple[Ref, ...]) -> JobDialog:
    hands.panes.reveal(refs[0])
    hands.window.context.refs = refs
    hands.does(command, partial(hands.window.registry.give, BY_ID[command]), seconds=sized(3.0, 0.0))
    return next(dialog for dialog in hands.window.findChildren(JobDialog) if dialog.isVisible())


def _nodes_to_drain(app: Opened) -> tuple[Ref, ...]:
    """Return as many nodes as have the VMs together. No node of the sample has so many alone."""
    cluster = app.bridge.cluster
    nodes = []
    for node in sorted(cluster.nodes, key=cluster.vm_count_on, reverse=True):
        if sum(map(cluster.vm_count_on, nodes)) < _DRAINED_VMS:
            nodes.append(node)
    return tuple(map(node_ref, nodes))


def _frame_ms(dialog: MovesDialog, draw: Callable[[], None]) -> float:
    began = time.thread_time()
    draw()
    QCoreApplication.sendPostedEvents(dialog, QEvent.Type.UpdateRequest)
    return 1000 * (time.thread_time() - began)


def _frames_ms(app: Opened, dialog: MovesDialog) -> dict[str, list[float]]:
    """Draw the dialog and its picture in turns, in place of their own timers."""
    dialog._redraw_timer.delay_ms = _NEVER_MS
    dialog.view.picture._draw_timer.blockSignals(True)
    drawers = {"answer and table": dialog.redraw, "picture": dialog.view.picture._draw}
    frames_ms: dict[str, list[float]] = {name: [] for name in drawers}
    for _ in range(_FRAMES):
        for name, draw in drawers.items():
            app.wait(0.05)
            frames_ms[name].append(_frame_ms(dialog, draw))
    return frames_ms


def _report(name: str, frames_ms: list[float]) -> float:
    """Return the 95th percentile."""
    slow_ms = sorted(frames_ms)[len(frames_ms) * 95 // 100]
    median_ms = statistics.median(frames_ms)
    say(f"a frame of the {name}: median {median_ms:.1f}, p95 {slow_ms:.1f}, worst {max(frames_ms):.1f} ms")
    return slow_ms


def main() -> int:
    """See the top of the file."""
    with Opened(sized("todays-maximum", "article-lab")) as app:
        app.wait(8.0)  # A user first looks at the lab, while the program loads the rest.
        hands = Hands(app, patience=sized(1.0, 0.0))
        for command in () if "drain" in sys.argv else ("cluster.balance", "cluster.maintenance"):
            _open(hands, command, (Ref(Kind.CLUSTER),)).close()
        dialog = _open(hands, "node.drain", _nodes_to_drain(app))
        dialog.resize(1130, 648)
        hands.wait_until(lambda: dialog.job.forecast.is_current)
        app.bridge.session.set_speed(_SPEED)
        hands.does("the drain begins", dialog.job.send, seconds=sized(3.0, 0.0))
        hands.wait_until(lambda: bool(dialog.job.operations))
        slow_ms = max(_report(name, frames_ms) for name, frames_ms in _frames_ms(app, dialog).items())
        moves = dialog.view.moves
        moved = sum(move.has_arrived for move in moves)
        say(f"{len(app.bridge.cluster.vms):,} VMs, of which {len(moves)} are drained and {moved} have moved")
        if len(sys.argv) > 2:
            dialog.grab().save(sys.argv[2])
    is_met = slow_ms < _FRAME_MS and 1000 * max(hands.holds.values()) <= _HELD_MS
    return 0 if is_met or IS_TINY else 1


if __name__ == "__main__":
    sys.exit(main())
