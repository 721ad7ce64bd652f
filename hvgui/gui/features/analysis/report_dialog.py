"""Asks what to include in a report, computes the forecast, and opens the finished page in the browser."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.events import Event
from hvgui.cluster.results.what_if import WhatIfReport
from hvgui.exchange.files.atomic_write import write_text_atomically
from hvgui.exchange.reports.cluster_report import cluster_html
from hvgui.exchange.vhd.errors import StoppedError
from hvgui.exchange.vhd.writing import Watch
from hvgui.gui.model.labels.validation import view_report
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.background_work import FileJob
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.forms.fields import check_box
from hvgui.gui.widgets.forms.file_forms import WorkPage
from hvgui.lab.validation.running import report_path
from hvgui.lab.what_if.analysis import cases_of
from hvgui.requests.checks.assessment import cpu_shares_of

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.running.session import Session

_LOOK_SECONDS = 0.2
TaskLines = tuple[tuple[str, str, str], ...]
"""Name, task and result of each task."""


class ReportPage(WorkPage):
    """The report is saved beside the lab's validation reports and replaces the previous one."""

    def __init__(self, bridge: Bridge, events: Iterable[Event], tasks: TaskLines) -> None:
        self._bridge = bridge
        self._events, self._tasks = tuple(events), tasks
        validation = report_path(bridge.session.path)
        self.path = validation.with_name(f"{validation.stem} report.html")
        self.forecast = check_box(
            "forecast", tr("&Include a forecast of what happens if a node fails or is drained"), True
        )
        words = tr(
            "Creates one page with the cluster's state, warnings, tasks and forecasts, and opens it in your browser "
            "to read, print or save."
        )
        title = tr("Report on {cluster}", cluster=bridge.cluster.name)
        super().__init__(
            title, (Explanation(words), self.forecast), self._meant_work, name="report", verb=tr("Create report")
        )

    def _meant_work(self) -> FileJob:
        session, time_ns, path = self._bridge.session, self._bridge.time_ns, self.path
        cluster, forecasts = self._bridge.cluster.fork(), self.forecast.value
        cpu_shares = cpu_shares_of(cluster, self._bridge.latest)

        def work(watch: Watch) -> str:
            found = _forecast(session, cluster, watch) if forecasts else None
            pieces = cluster_html(cluster, time_ns, self._events, self._tasks, found, cpu_shares)
            write_text_atomically(pieces, path)
            return tr("The report was saved as {path}.", path=path)

        return work

    def _ended(self, sentence: str, went_well: bool) -> None:
        wrong = view_report(self.path) if went_well else ""
        super()._ended(wrong or sentence, went_well and not wrong)


def _forecast(session: Session, cluster: Cluster, watch: Watch) -> WhatIfReport:
    """Run on the worker thread. `watch` raises StoppedError when the user cancels."""
    study = session.study(cases_of(cluster, load=False))
    try:
        while True:
            watch(study.done, len(study.cases) + 1)
            try:
                return study.answer.result(_LOOK_SECONDS)
            except TimeoutError:
                continue
    except StoppedError:
        study.cancel()
        raise


def open_report(bridge: Bridge, events: Iterable[Event], tasks: TaskLines, parent: QWidget) -> PageDialog:
    """Open the dialog over the window."""
    dialog = PageDialog(ReportPage(bridge, events, tasks), parent)
    bridge.destroyed.connect(dialog.reject)
    dialog.open()
    return dialog
