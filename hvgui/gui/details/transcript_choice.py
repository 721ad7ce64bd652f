"""The part of a form that takes the times of jobs on storage from the transcripts of runbooks."""

from pathlib import Path

from msgspec.structs import replace
from PySide6.QtCore import Signal
from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import StorageJob, TimedJob
from hvgui.cluster.rules.storage.node_drives import drive_title
from hvgui.exchange.runbook.transcript import TranscriptError, read_timed_jobs
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import WrappedLabel, hbox, link_button, spring, vbox
from hvgui.gui.widgets.file_dialogs import ask_files
from hvgui.gui.widgets.worker_thread import BackgroundWork, error_sentence
from hvgui.requests.storage.correct_speed_and_space import EnterJobTime

_TITLES = {
    StorageJob.ZEROS: "Fixed disk on {volume}",
    StorageJob.IMPORT: "Import to {volume}",
    StorageJob.CLONE: "Copy to {volume}",
    StorageJob.MOVE: "Move to {volume}",
}


def timed_title(cluster: Cluster, request: EnterJobTime) -> str:
    """Return what a timed job did."""
    return tr(_TITLES[request.job], volume=request.place_name(cluster))


class TranscriptChoice(QWidget):
    """A link that asks for transcripts, with what they have. `requests` would enter that."""

    changed = Signal()

    def __init__(self, context: CommandContext) -> None:
        super().__init__()
        self.requests: list[EnterJobTime] = []
        self._context = context
        self.link = link_button(tr("Read a runbook's transcript..."), "read transcript", self._ask)
        self.found = WrappedLabel(parent=self, name="timed jobs")
        self.found.hide()
        self.setLayout(vbox(hbox(self.link, spring(0), margins=0), self.found, margins=0, spacing=4))
        self._reading = BackgroundWork(self, "read transcript")
        self._reading.succeeded.connect(self._on_read)
        self._reading.raised.connect(self._on_unreadable)

    def _ask(self) -> None:
        ask_files(self.window(), tr("Read a transcript"), (tr("Transcript of a runbook (*.txt)"),), self.read)

    def read(self, paths: list[str]) -> None:
        """Read transcripts in the background."""
        cluster_name = self._context.cluster.name
        self._reading.begin_work(lambda _: read_timed_jobs(map(Path, paths), cluster_name))

    def _on_read(self, jobs: list[TimedJob]) -> None:
        cluster = self._context.cluster
        volumes = {volume.name: volume.id for volume in cluster.volumes.values()}
        drives = {drive_title(cluster, drive): drive for drive in cluster.node_drives.values()}
        requests = []
        for job in jobs:
            route = job.route
            request = EnterJobTime(volumes.get(route.volume), route.job, job.size_bytes, job.seconds, route.source)
            if route.volume in volumes:
                requests.append(request)
            elif drive := drives.get(route.volume):
                requests.append(replace(request, drive=drive.name, node=drive.node))
        text = tr("Its jobs were on volumes or drives that this lab doesn't have.")
        if requests:
            one = "It has timed a job. Save it only if no other copy ran meanwhile."
            text = counted(
                len(requests), one, "It has timed {count} jobs. Save them only if no other copy ran meanwhile."
            )
        self._show(requests, text)

    def _on_unreadable(self, error: BaseException) -> None:
        self._show([], str(error) if isinstance(error, TranscriptError) else error_sentence(error))

    def _show(self, requests: list[EnterJobTime], text: str) -> None:
        self.requests = requests
        self.found.setText(text)
        self.found.show()
        self.changed.emit()
