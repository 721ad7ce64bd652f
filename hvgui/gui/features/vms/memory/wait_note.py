"""The note below the VM's graph that says how long its balloon waits, with the link that skips the wait."""

from typing import TYPE_CHECKING

from PySide6.QtCore import Qt
from PySide6.QtWidgets import QWidget

from hvgui.cluster.values.units import nanoseconds
from hvgui.gui.features.vms.memory.final_memory import BalloonWait, rough_time
from hvgui.gui.features.vms.memory.outlook import MemoryOutlook
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ElidedLabel, enable_unless, hbox, link_button

if TYPE_CHECKING:
    from hvgui.gui.graphs.live_chart import LiveChart
    from hvgui.gui.model.bridge import Bridge

_LEAD_SECONDS = 2.0
"""A skip ends this long before the balloon begins, so that the user sees all of it."""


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
    """Shares a row with the buttons below the graph, so that no graph changes its size when a wait begins."""

    def __init__(self, outlook: MemoryOutlook, chart: LiveChart) -> None:
        super().__init__()
        self._outlook = outlook
        self._chart = chart
        self._end_seconds: float | None = None
        self.label = ElidedLabel(name="balloon waits")
        self.label.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.skip = link_button(tr("Skip ahead"), "skip balloon wait", self._skip)
        self.setLayout(hbox((self.label, 1), self.skip, margins=0, spacing=8))
        self.hide()

    def show_wait(self, wait: BalloonWait | None) -> None:
        """Show a wait, or nothing."""
        self.setVisible(wait is not None)
        if wait is None:
            return
        self._end_seconds = wait.end_seconds
        self.label.show_message(self._describe(wait))
        self.skip.setVisible(wait.end_seconds is not None)
        enable_unless(self.skip, self._why_no_skip(), tr("Runs the whole lab ahead until the balloon begins."))

    def _describe(self, wait: BalloonWait) -> str:
        if wait.end_seconds is None:
            return tr("Taking memory back may take minutes")
        return tr("The balloon waits about {time}", time=rough_time(wait.end_seconds - self._outlook.now_seconds))

    def _why_no_skip(self) -> str:
        outlook = self._outlook
        if outlook.bridge.is_in_past:
            return tr("Return to the present first.")
        if outlook.trial:
            return tr("Release the slider first.")
        if outlook.is_hypothetical and outlook.shown_vm.surplus is None:
            return tr("Apply the settings first.")
        return ""

    def _skip(self) -> None:
        if self._end_seconds is not None:
            self._chart.setFocus()  # The link is about to disappear.
            skip_wait(self._outlook.bridge, self._end_seconds)
