"""Saves a plan as a runbook or a report, and reads the transcript of a real night."""

from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

from PySide6.QtCore import QObject, Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.results.night_comparison import NightComparison
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.tones import Tone
from hvgui.exchange.export.plan import safe_file_name
from hvgui.exchange.files.cluster_privacy import privacy_of_cluster
from hvgui.exchange.reports.maintenance_report import maintenance_report
from hvgui.exchange.runbook.transcript import RealNight, TranscriptError, read_night
from hvgui.gui.features.nodes.maintenance.planner import NightPlanner
from hvgui.gui.model.labels.validation import view_report
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.file_dialogs import ask_files, ask_new_file, last_folder, save_at, writing_text
from hvgui.gui.widgets.form_dialog import FormDialog
from hvgui.gui.widgets.runbook_dialog import RunbookPage
from hvgui.gui.widgets.worker_thread import BackgroundWork, error_sentence
from hvgui.lab.batch.runbook import runbook_of_plan
from hvgui.lab.health.lab_caveat import lab_caveat
from hvgui.lab.maintenance.choices import requests_of
from hvgui.lab.maintenance.last_night import without_night
from hvgui.lab.maintenance.night_harm import judge_plan

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class PlanFiles(QObject):
    """Saves and reads the files of a plan. It only saves a forecast that still applies."""

    changed = Signal()
    """Emitted when `message` or `is_saving` has changed."""
    night_read = Signal(object)
    """Emitted with the RealNight of a transcript."""

    def __init__(self, bridge: Bridge, planner: NightPlanner, dialog: QWidget) -> None:
        super().__init__(dialog)
        self._bridge = bridge
        self._planner = planner
        self._dialog = dialog
        self.message = ""
        """The result of the last save or read, for the dialog's hint line."""
        self.has_failed = False
        self.report: Path | None = None
        """The report, while the message says that it was saved."""
        self.real_night: RealNight | None = None
        """The night from the transcript that was read. The report includes it."""
        self._report_path = ""
        self._last_night = LiveQuery("last night for the report", bridge, self)
        self._last_night.answered.connect(self._on_last_night)
        self._last_night.failed.connect(self._on_last_night_failed)
        self.reading = BackgroundWork(self, "read transcript")
        self.reading.succeeded.connect(self.night_read)
        self.reading.raised.connect(self._on_unreadable)

    @property
    def is_saving(self) -> bool:
        """Whether a report waits for the rehearsal of the last patch night."""
        return self._last_night.is_busy

    def show_message(self, message: str, *, has_failed: bool = False, report: Path | None = None) -> None:
        """Replace the message."""
        self.message = message
        self.has_failed = has_failed
        self.report = report
        self.changed.emit()

    def save_runbook(self, reminder: str) -> None:
        """Open the dialog that saves the plan as a script. `reminder`: what has to be done before it."""
        bridge = self._bridge
        bridge.tick()  # What the lab has just done may have outdated the forecast.
        forecast = self._planner.forecast
        planning = self._planner.planning
        if forecast is None or planning is None or planning.state is None or planning.cluster is None:
            return
        read = partial(
            runbook_of_plan,
            planning.state,
            forecast.start_ns,
            requests_of(planning.cluster, forecast.choices),
            title=bridge.name,
            lab=bridge.session.path.name,
            end_ns=forecast.end_ns,
        )
        about = tr("Saves this plan as a script for the real cluster, with a printable list of its steps.")
        page = RunbookPage(bridge, forecast.cluster, read, f"{about} {reminder}".rstrip(), last_folder())
        FormDialog(page, self._dialog).open()

    def ask_for_report(self) -> None:
        """Ask for a file, and save the report there."""
        name = safe_file_name(tr("Maintenance plan {cluster}", cluster=self._bridge.cluster.name))
        proposed = str(last_folder() / f"{name}.html")
        ask_new_file(self._dialog, tr("Save report"), (tr("Web page (*.html)"),), self.save_report, proposed=proposed)

    def save_report(self, path: str) -> None:
        """Save the report of the present plan. It includes the last patch night, which is rehearsed first."""
        no_night = without_night(self._bridge.cluster)
        if no_night is not None:
            self._write_report(path, no_night)
            return
        self._report_path = path
        self._last_night.ask_once(self._bridge.session.compare_last_night, at_once=True)
        if self.is_saving:
            self.show_message(tr("Rehearsing the last patch night for the report..."))

    def _on_last_night(self, last_night: NightComparison | None) -> None:
        self._write_report(self._report_path, last_night)
        self.changed.emit()

    def _on_last_night_failed(self) -> None:
        self._on_last_night(None)

    def _write_report(self, path: str, last_night: NightComparison | None) -> None:
        self._bridge.tick()
        forecast = self._planner.forecast
        planning = self._planner.planning
        if forecast is None or planning is None or planning.cluster is None:
            self.show_message(tr("The report wasn't saved because the plan has changed."), has_failed=True)
            return
        page = maintenance_report(
            forecast,
            planning.cluster,
            rating=judge_plan(forecast, planning.cluster).rating,
            lab_name=self._bridge.name,
            night=self.real_night,
            last_night=last_night,
            caveat=lab_caveat(planning.cluster),
        )
        write = writing_text((page,), privacy_of_cluster(planning.cluster))
        save_at(path, write, partial(self._on_saved, Path(path)))

    def _on_saved(self, path: Path, sentence: str, tone: Tone) -> None:
        if tone is Rating.BAD:
            self.show_message(sentence, has_failed=True)
        else:
            self.show_message(tr("Saved as {file}.", file=path.name), report=path)

    def view_report(self) -> None:
        """Open the report in the browser."""
        if self.report is not None and (why_not := view_report(self.report)):
            self.show_message(why_not, has_failed=True)

    def ask_for_transcript(self) -> None:
        """Ask for the transcripts of one night, and read them."""
        kinds = (tr("Transcript of a runbook (*.txt)"),)
        ask_files(self._dialog, tr("Compare with transcript"), kinds, self.read_transcript)

    def read_transcript(self, paths: list[str]) -> None:
        """Read the transcripts of one night in the background."""
        self.reading.begin_work(lambda _: read_night(*map(Path, paths)))
        self.show_message(tr("Reading the transcript..."))

    def _on_unreadable(self, error: BaseException) -> None:
        self.show_message(str(error) if isinstance(error, TranscriptError) else error_sentence(error), has_failed=True)
