"""The Health report shows every part of a health check in its order, and keeps names as text."""

from datetime import date
from pathlib import Path

from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.exchange.reports.health_report import health_html
from hvgui.lab.health.check import first_look
from hvgui.requests.health.report import (
    HealthCard,
    HealthFinding,
    HealthFix,
    HealthReport,
    HealthSince,
    RealFinding,
    SinceLine,
)
from tests.harness.clusters.ailing_cluster import ailing_inventory
from tests.harness.clusters.small_cluster import small_record
from tests.harness.files.html_page import HtmlPage

NAME = "<i>x</i> & {{ 1 }}"


def _html(report: HealthReport, cluster: Cluster) -> str:
    return "".join(health_html(report, cluster, created=date(2026, 12, 26)))


def test_every_part_is_shown_in_order_and_stays_text() -> None:
    def text(what: str) -> str:
        return f"{NAME} {what}"

    finding = HealthFinding("a", HealthSeverity.CRITICAL, text("title"), text("harm"), (), HealthFix(text("fix")))
    findings = (replace(finding, details=(text("detail"),)), replace(finding, accepted=text("note\non two lines")))
    since = HealthSince(
        "", "Since May", (SinceLine("vms", text("line")),), (text("new"),), (text("gone"),), (text("change"),)
    )
    cards = (HealthCard("node", "If a node fails", Rating.BAD, text("answer")),)
    report = HealthReport(NAME, 0, findings, cards, is_complete=True, assumed=(text("assumed"),), since=since)
    record = small_record()
    page = HtmlPage(
        _html(report, Cluster(replace(record, nodes=(replace(record.nodes[0], name=text("node")), record.nodes[1]))))
    )
    parts = (
        "answer",
        "title",
        "harm",
        "detail",
        "fix",
        "note on two lines",
        "line",
        "new",
        "gone",
        "assumed",
        "node",
        "change",
    )
    places = [page.text.index(part) for part in (f"{NAME}, 26 December 2026", report.verdict, *map(text, parts))]
    assert places == sorted(places)
    assert page.text.index(text("fix")) < page.text.index("Accepted risks") < page.text.index(text("note"))
    assert "i" not in page.tags
    assert {link.removeprefix("#") for link in page.links} <= set(page.ids)


def test_healthy_cluster_has_its_answer_and_what_was_checked() -> None:
    report = HealthReport("TEST", 0, (), (), is_complete=True, checked=("free space",))
    shown = HtmlPage(_html(report, Cluster(small_record()))).text
    assert all(text in shown for text in (report.verdict, "free space", "simulated cluster"))
    assert not any(text in shown for text in ("Fix first", "Accepted risks", "All changes"))


def test_guessed_inputs_are_marked(tmp_path: Path) -> None:
    cluster = Lab.inventory(ailing_inventory(tmp_path / "read.json")).world.cluster
    html = _html(HealthReport("TEST", 0, (), (), is_complete=True), cluster)
    assert '<span>Node memory</span> <span><span class="good">read</span>' in html
    assert '<span class="warning">assumed</span>' in html


def test_lab_with_fixes_is_not_taken_for_the_real_cluster(tmp_path: Path) -> None:
    cluster = Lab.inventory(ailing_inventory(tmp_path / "read.json")).world.cluster
    report = first_look(cluster)
    unchanged = HtmlPage(_html(report, cluster)).text
    assert f"In the lab, {report.verdict}" in unchanged and "only in the lab" not in unchanged
    assert "In the lab" not in "".join(health_html(report, cluster, is_as_read=True))

    real = tuple(RealFinding(finding.key, finding.severity, finding.title) for finding in report.findings)
    html = _html(replace(report, findings=(), is_complete=True, only_in_lab=real), cluster)
    shown = HtmlPage(html).text
    parts = ("not in the real cluster", "Fixed only in the lab", *(finding.title for finding in report.findings))
    places = [shown.index(part) for part in parts]
    assert len(places) > 2 and places == sorted(places)
    assert "good answer" not in html
