"""Runs the validation tests in the background."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.validation import ValidationReport, ValidationResult
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.files.permissions import Privacy
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.worker_thread import BackgroundWork, Channel
from hvgui.lab.validation.definitions import ValidationTest
from hvgui.lab.validation.running import PacedProgress, ValidationPlan, report_path, write_report
lazy from hvgui.lab.health.check import validate
lazy from hvgui.lab.health.lab_caveat import lab_caveat


@dataclass(frozen=True)
class FinishedValidation:
    """A finished validation and the path of its report."""

    report: ValidationReport
    privacy: Privacy
    """Who may read a file with the report."""
    path: Path | None
    not_kept: str = ""
    """Why the report couldn't be saved."""
    caveat: str = ""
    """Set if the real cluster has findings that the lab doesn't."""


class _ValidationProgress(PacedProgress):
    """Reports progress from the thread. A canceled validation still creates a report on the completed tests."""

    def __init__(self, channel: Channel) -> None:
        super().__init__(lambda: channel.is_stopped)
        self._channel = channel

    def begins(self, test: ValidationTest, number: int) -> None:
        self._channel.news.append(test)

    def ended(self, result: ValidationResult) -> None:
        self._channel.news.append(result)

    def yield_without_canceling(self) -> None:
        """Pause for the window while the report is written, which can't be canceled."""
        self._channel.is_stopped = False
        self.yield_control()


class ValidationWork(BackgroundWork):
    """Runs one validation at a time."""

    begun = Signal(object)
    """Emitted with the test that starts."""
    resulted = Signal(object)
    """Emitted with the result of a test."""
    ended = Signal(object)
    """Emitted with the finished validation."""
    broke = Signal(str)
    """Emitted with a sentence if an unexpected error occurred."""

    def __init__(self, parent: QObject) -> None:
        super().__init__(parent, "validation")
        self.progressed.connect(self._on_progress)
        self.succeeded.connect(self.ended)
        self.raised.connect(self._on_error)

    def begin(self, build: Callable[[], Cluster], plan: ValidationPlan, lab: Path | None) -> None:
        """Validate the copy that `build` returns on the thread, and save the report as the lab's latest."""
        self.begin_work(lambda channel: _validated(build(), plan, lab, _ValidationProgress(channel)))

    def _on_progress(self, news: ValidationTest | ValidationResult) -> None:
        if isinstance(news, ValidationTest):
            self.begun.emit(news)
        else:
            self.resulted.emit(news)

    def _on_error(self, error: BaseException) -> None:
        why = str(error).rstrip(".") or type(error).__name__
        self.broke.emit(tr("The validation failed with an error: {why}.", why=why))


def _validated(
    cluster: Cluster, plan: ValidationPlan, lab: Path | None, progress: _ValidationProgress
) -> FinishedValidation:
    report = validate(cluster, plan, progress)
    caveat = lab_caveat(cluster)
    privacy = privacy_of_cluster(cluster)
    if lab is None:
        return FinishedValidation(report, privacy, None, caveat=caveat)
    try:
        path = report_path(lab)
        write_report(report, path, privacy, progress.yield_without_canceling, caveat)
        return FinishedValidation(report, privacy, path, caveat=caveat)
    except OSError as error:
        return FinishedValidation(report, privacy, None, error.strerror or str(error), caveat)
