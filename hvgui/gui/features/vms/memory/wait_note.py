"""The note in the VM's graph that says why its balloon hasn't begun, with the link that skips the wait."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QObject
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.tones import Ink
from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.features.vms.memory.final_memory import BalloonWait
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, enable_unless, hbox, link_button, spring, vbox

if TYPE_CHECKING:
    from hvgui.gui.graphs.live_chart import LiveChart
    from hvgui.gui.model.bridge import Bridge

_LEAD_SECONDS = 2.0
"""A skip ends this long before the balloon begins, so that the user sees all of it."""
_GAP_PIXELS = 6


def skip_wait(bridge: Bridge, end_seconds: float) -> None:
    """Run the clock to the end of a balloon's wait, and let it go on from there."""
    bridge.session.play()
    end_ns = nanoseconds(end_seconds - _LEAD_SECONDS)
    if end_ns > bridge.time_ns:
        bridge.skip_to(end_ns)


def is_any_job_running(bridge: Bridge) -> bool:
    """Return whether a skip would also hurry something that the user may be watching."""
    cluster = bridge.cluster
    if cluster.tasks or cluster.operations.running or cluster.maintenance.present is not None:
        return True
    return any(job.phase.is_active for job in open_jobs_of(bridge).kept())


class WaitNote(QWidget):
    """Lies over the graph, so that no graph changes its size when a wait begins during a drag."""

    def __init__(self, outlook: MemoryOutlook, chart: LiveChart) -> None:
        super().__init__(chart)
        self._outlook = outlook
        self._chart = chart
        self._end_seconds: float | None = None
        self._levels: list[float] = []
        self.label = Label(tone=Ink.MUTED, name="balloon waits")
        self.skip = link_button(tr("Skip ahead"), "skip balloon wait", self._skip)
        self.label.setWordWrap(True)
        column = vbox(self.label, hbox(self.skip, spring()), spacing=0)
        column.setContentsMargins(_GAP_PIXELS, 2, _GAP_PIXELS, 2)
        self.setLayout(column)
        self.setAutoFillBackground(True)
        self.hide()

    def show_wait(self, wait: BalloonWait | None, levels: list[float]) -> None:
        """Show a wait, or nothing. `levels`: the sizes at which the graph has lines that the note shouldn't cover."""
        self.setVisible(wait is not None and self._chart.canvas is not None)
        if wait is None:
            return
        self._end_seconds = wait.end_seconds
        self.label.setText(self._describe(wait))
        self.skip.setVisible(wait.end_seconds is not None)
        enable_unless(self.skip, self._why_no_skip(), tr("Runs the whole lab ahead until the balloon begins."))
        self._levels = levels
        if self._chart.canvas is not None:
            self._chart.canvas.installEventFilter(self)
        self._place()

    def eventFilter(self, _watched: QObject, event: QEvent) -> bool:
        """Follow the graph's size, which also changes while the clock is paused."""
        if event.type() is QEvent.Type.Resize and self.isVisible():
            self._place()
        return False

    def _describe(self, wait: BalloonWait) -> str:
        outlook = self._outlook
        node = outlook.cluster.nodes[outlook.shown_vm.owner].name
        if wait.end_seconds is None:
            return tr("{node} has room, so taking memory back may take minutes", node=node)
        seconds = wait.end_seconds - outlook.now_seconds
        if seconds < 60:
            return tr("{node} has room, so the balloon waits about {count} s", node=node, count=max(1, round(seconds)))
        return tr("{node} has room, so the balloon waits about {count} min", node=node, count=round(seconds / 60))

    def _why_no_skip(self) -> str:
        outlook = self._outlook
        if outlook.bridge.is_in_past:
            return tr("Return to the present first.")
        if outlook.trial:
            return tr("Release the slider first.")
        if outlook.is_hypothetical and outlook.shown_vm.surplus is None:
            return tr("Apply the settings first.")
        return ""

    def _place(self) -> None:
        """Go into the widest gap between the lines, and begin at "now" if there is room."""
        chart = self._chart
        canvas = chart.canvas
        if canvas is None:
            return
        text_pixels = self.label.fontMetrics().horizontalAdvance(self.label.text())
        width = min(canvas.width(), text_pixels + 3 * _GAP_PIXELS)
        self.resize(width, self.heightForWidth(width))
        edges = sorted(max(0.0, chart.pixel_of(level)) for level in (0.0, *self._levels))
        top, bottom = max(zip([0.0, *edges], edges, strict=False), key=lambda gap: gap[1] - gap[0])
        start_seconds, end_seconds = chart.shown_span
        now_pixels = canvas.width() * (chart.now_seconds - start_seconds) / (end_seconds - start_seconds)
        left = max(0.0, min(now_pixels + _GAP_PIXELS, canvas.width() - self.width()))
        corner = canvas.mapTo(chart, canvas.rect().topLeft())
        self.move(corner.x() + round(left), corner.y() + max(0, round((top + bottom - self.height()) / 2)))
        self.raise_()

    def _skip(self) -> None:
        if self._end_seconds is not None:
            self._chart.setFocus()  # The link is about to disappear.
            skip_wait(self._outlook.bridge, self._end_seconds)
