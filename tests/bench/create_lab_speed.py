"""How Create lab follows changes to 64 nodes with nearly 8,000 VMs: `python tests/bench/create_lab_speed.py`.

Prints the window's longest pause, and its ratio to the work for one preview. Both are in processor time.
"""

import os
import sys
import time

os.environ.setdefault("QT_QPA_PLATFORM", "offscreen")

from PySide6.QtWidgets import QApplication

from hvgui.cluster.values.units import GIB
from hvgui.gui.features.new_lab.create_lab.dialog import CreateLabDialog
from hvgui.lab.health.planned_lab import preview_lab
from tests.bench.measuring import say, sized


def longest_pause_seconds(dialog: CreateLabDialog, vms: int) -> float:
    """Enter a number of VMs, and wait until their lab has been drawn."""
    began = time.thread_time()
    dialog.form.basics.vms.value = vms
    pauses = [time.thread_time() - began]
    frames_left = 10
    while frames_left:
        assert dialog.buttons.main.isEnabled(), dialog.answer.text
        began = time.thread_time()
        QApplication.processEvents()
        pauses.append(time.thread_time() - began)
        time.sleep(0.01)
        frames_left -= dialog.preview is not None
    return max(pauses)


def main() -> None:
    """Prints the figures."""
    application = QApplication(sys.argv[:1])
    dialog = CreateLabDialog(None)
    dialog.build()
    dialog.show()
    application.processEvents()
    dialog.form.basics.nodes.value = sized(64, 2)
    dialog.form.basics.memory.value = 768 * GIB
    pause_seconds = max(longest_pause_seconds(dialog, vms) for vms in (sized(8000, 8), sized(7000, 7)))
    began = time.thread_time()
    preview_lab(dialog.form.plan)
    work_seconds = max(time.thread_time() - began, 0.001)
    dialog.close()
    ratio = pause_seconds / work_seconds
    say(f"longest pause {1000 * pause_seconds:.0f} ms, {ratio:.2f} of a preview's {work_seconds:.2f} s")


if __name__ == "__main__":
    main()
