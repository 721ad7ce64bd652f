"""Health's mark New on a followed cluster."""

from pathlib import Path

from hvgui import Lab
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.lab.attention.by_object import look_of
from hvgui.lab.attention.news import Present, news_for
from hvgui.lab.attention.told import HOUR_MS, OF_REPORTS, Told
from hvgui.lab.daily.told import TERMINAL, reported_path, save_kept
from hvgui.real_cluster.following.new_marks import NewMarks
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthReport


def report_of(keys: str) -> HealthReport:
    findings = tuple(HealthFinding(key, HealthSeverity.WARNING, key, "", (), HealthFix("")) for key in keys)
    return HealthReport("C", 0, findings, (), is_complete=False)


def test_mark_lasts_for_a_day_and_begins_with_the_last_report(tmp_path: Path) -> None:
    cluster = Lab.new(nodes=2, vms=1).world.cluster
    told = Told()
    for hour, keys in ((0, "a"), (24, "ab")):
        told = news_for(OF_REPORTS, told, Present(hour * HOUR_MS, look=look_of(cluster, report_of(keys).findings))).told
    save_kept(reported_path(tmp_path / "c.hvrec"), {TERMINAL: told})

    for recording, expected in ((tmp_path / "c.hvrec", ["b", "bc", "c"]), (None, ["", "c", "c"])):
        marks = NewMarks(recording)
        shown = []
        for hour, keys in ((27, "ab"), (30, "abc"), (49, "abc")):
            marks.note_look(cluster, report_of(keys), hour * HOUR_MS)
            shown.append("".join(found.key for found in marks.marked(report_of(keys)).findings if found.is_new))
        assert shown == expected
