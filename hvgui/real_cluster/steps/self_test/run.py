"""One test from its beginning to its end: it creates the VM, tries each step, and removes everything again."""

import logging
import tempfile
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import NamedTuple

from hvgui.exchange.inventory.format.powershell_json import InventoryError
from hvgui.exchange.recording.step_records import RealStepKind
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.steps.self_test.followed_host import FollowedHost
from hvgui.real_cluster.steps.self_test.own_vms import Computer, OwnVms, SelfTestError
from hvgui.real_cluster.steps.self_test.past_results import keep_result
from hvgui.real_cluster.steps.self_test.planned_steps import COURSE, SelfTestStep
from hvgui.real_cluster.steps.self_test.report import CANCELED, SelfTestReport, StepOutcome, StepResult
from hvgui.real_cluster.steps.self_test.trial import StepRunner

_log = logging.getLogger(__name__)


class SelfTestProgress(NamedTuple):
    """What the test is doing now."""

    activity: str
    step: SelfTestStep | None = None
    awaited: str = ""
    """What the test waits for, such as `the forecast`. Empty: the activity has just begun."""


OnNews = Callable[[SelfTestProgress | StepResult], object]


class SelfTest:
    """A test on a computer that `inspect_computer` has accepted, and that the user has asked for."""

    def __init__(self, own: OwnVms, computer: Computer, on_news: OnNews, is_canceled: Callable[[], bool]) -> None:
        self._own = own
        self._on_news = on_news
        self._is_canceled = is_canceled
        self._report = SelfTestReport(computer)
        self._progress = SelfTestProgress("")

    def run(self) -> SelfTestReport:
        """Run the test. Whatever goes wrong is in the report, and the cleanup can't be canceled."""
        report = self._report
        began = time.monotonic()
        try:
            self._raise_if_canceled()
            self._begin("Creating the test's VM")
            self._own.create()
            with tempfile.TemporaryDirectory(prefix="hvgui-", ignore_cleanup_errors=True) as folder:
                self._follow_and_try(Path(folder) / "test.hvrec")
        except SelfTestError as error:
            report.stopped_by = error.code
            report.stop_message = str(error)
            report.stop_error_id = error.error_id
        except Exception as error:  # noqa: BLE001 - whatever it is, the report tells it
            report.stopped_by = type(error).__name__
            report.stop_message = str(error)
            if not isinstance(error, LabError | InventoryError):
                _log.exception("the test of this computer has failed")
                report.stop_message = f"Unexpected error: {error!r}."
        finally:
            self._remove()
        report.seconds = time.monotonic() - began
        return report

    def _begin(self, activity: str, step: SelfTestStep | None = None) -> None:
        self._progress = SelfTestProgress(activity, step)
        self._on_news(self._progress)

    def _announce_wait(self, awaited: str) -> None:
        self._on_news(self._progress._replace(awaited=awaited))

    def _raise_if_canceled(self) -> None:
        if self._is_canceled():
            raise SelfTestError(CANCELED, "The test was canceled.")

    def _follow_and_try(self, recording: Path) -> None:
        self._begin("Reading this computer")
        host = FollowedHost(self._own, recording, self._raise_if_canceled)
        host.on_wait = self._announce_wait
        try:
            host.connect()
            trial = StepRunner(self._own, host)
            for step in COURSE:
                if not step.is_left_out:
                    self._raise_if_canceled()
                    self._begin(step.title, step)
                self._add_result(host.name, trial.try_step(step))
        finally:
            if not host.close():
                self._report.left_behind.append("A step's script is still running, and may create more.")
            self._report.failed_queries = sorted(host.failed_queries)

    def _add_result(self, computer: str, result: StepResult) -> None:
        self._report.results.append(result)
        kind = result.step.kind
        if kind is not None:
            try:
                keep_rows_of_kind(computer, kind, self._report.results)
            except OSError as error:
                self._report.why_not_kept = f"The results can't be stored, so no step is off: {error}"
        self._on_news(result)

    def _remove(self) -> None:
        own = self._own
        try:
            self._begin("Removing the test's VMs and folder")
        finally:
            try:
                self._report.left_behind += own.remove()
            except Exception as error:  # noqa: BLE001 - whatever it is, the user has to learn what is left
                by_hand = f"Remove the folder {own.folder} and the VMs whose names begin with {own.name} by hand."
                self._report.left_behind.append(f"{by_hand} {error}")


def keep_rows_of_kind(computer: str, kind: RealStepKind, results: Iterable[StepResult]) -> None:
    """Turn a kind of step off if any of its rows went differently, and on once all have passed. Raises OSError."""
    rows = [step for step in COURSE if step.kind is kind]
    of_kind = [result for result in results if result.step.kind is kind]
    different = [result for result in of_kind if result.outcome is StepOutcome.DIFFERENT]
    outcomes = {result.outcome for result in of_kind if not result.is_left_out}
    if different:
        keep_result(computer, kind, _why_off(rows[0].title, different[0]))
    elif len(of_kind) == len(rows) and outcomes == {StepOutcome.AS_REHEARSED}:
        keep_result(computer, kind, "")


def _why_off(kind_title: str, result: StepResult) -> str:
    row = "it" if result.step.title == kind_title else f"'{result.step.title}'"
    return (
        f"{kind_title} is off on this computer, because {row} went differently in the test. "
        f"The lab expected: {result.expected}. Hyper-V did: {result.did}. "
        "It's on again when it passes Help > Test this computer."
    )
