"""Health's mark New on a followed cluster: what has been news within the last day."""

from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.exchange.recording.samples import DAY_MS
from hvgui.lab.attention.by_object import look_of
from hvgui.lab.attention.news import Present, news_for
from hvgui.lab.attention.told import OF_HEALTH, Told
from hvgui.lab.daily.told import TERMINAL, load_readers
from hvgui.requests.health.report import HealthReport


class NewMarks:
    """Begins with what the recording's last report has told, so that the window marks what the mail had as new."""

    def __init__(self, recording: Path | None) -> None:
        readers = {} if recording is None else load_readers(recording)
        self._told = readers.get(TERMINAL, Told())
        self._keys: set[str] = set()

    def note_look(self, cluster: Cluster, report: HealthReport, now_ms: int) -> None:
        """Take a first look at the present."""
        # Half of the settings would give half of the findings. A look at a deleted VM is followed by another one.
        if cluster.gaps.is_partial or any(vm not in cluster.vms for finding in report.findings for vm in finding.vms):
            return
        self._told = news_for(OF_HEALTH, self._told, Present(now_ms, look=look_of(cluster, report.findings))).told
        known = (self._told.findings or {}).values()
        self._keys = {told.key for told in known if told.news_ms is not None and now_ms - told.news_ms < DAY_MS}

    def marked(self, report: HealthReport) -> HealthReport:
        """Return a report on the present with its marks."""
        findings = (replace(finding, is_new=finding.key in self._keys) for finding in report.findings)
        return replace(report, findings=tuple(findings))
