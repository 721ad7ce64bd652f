"""Runs a validation in the background on a copy of the cluster, and reports each result."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from PySide6.QtCore import QObject, Signal

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.validation import ValidationReport, ValidationResult
from hvgui.gui.kit.background_work import BackgroundWork, Channel
from hvgui.gui.look.translate import tr
from hvgui.lab.validation.kept_reports import keep_report
from hvgui.lab.validation.running import Paced, Plan, validate
from hvgui.lab.validation.table import ValidationTest


@dataclass(frozen=True)
class Done:
    """A finished validation and the path of its report."""

    report: ValidationReport
    path: Path | None
    not_kept: str = ""
    """Why the report couldn't be saved."""


class _Telling(Paced):
    """Reports progress from the thread. A canceled validation still creates a report on the completed tests."""

    def __init__(self, channel: Channel) -> None:
        super().__init__(lambda: channel.is_stopped)
        self._channel = channel

    def begins(self, test: ValidationTest, number: int) -> None:
        self._channel.news.append(test)

    def ended(self, result: ValidationResult) -> None:
        self._channel.news.append(result)

    def rest(self) -> None:
        """Write the report. This can't be canceled."""
        self._channel.is_stopped = False
        self.breathe()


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
        self.heard.connect(self._hear)
        self.succeeded.connect(self.ended)
        self.raised.connect(self._break)

    def begin(self, build: Callable[[], Cluster], plan: Plan, lab: Path | None) -> None:
        """Validate the copy that `build` returns on the thread, and save the report as the lab's latest."""
        self.begin_work(lambda channel: _validated(build(), plan, lab, _Telling(channel)))

    def _hear(self, told: ValidationTest | ValidationResult) -> None:
        (self.begun if isinstance(told, ValidationTest) else self.resulted).emit(told)

    def _break(self, error: BaseException) -> None:
        self.broke.emit(tr("The validation failed with an error: {why}.", why=str(error) or type(error).__name__))


def _validated(cluster: Cluster, plan: Plan, lab: Path | None, telling: _Telling) -> Done:
    report = validate(cluster, plan, telling)
    if lab is None:
        return Done(report, None)
    try:
        return Done(report, keep_report(report, lab, telling.rest))
    except OSError as error:
        return Done(report, None, error.strerror or str(error))
