"""The overview's status line shows and counts the same findings as Health."""

import pytest

from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.gui.features.health.tab import badge_of
from hvgui.gui.features.overview.status_items import StatusItem, assess, more_text, not_shown, with_findings
from hvgui.lab.health.check import first_look
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthReport
from hvgui.simulation import Lab


def test_shown_and_further_findings_add_up_to_those_of_health() -> None:
    findings = tuple(HealthFinding(level.value, level, level.value, "", (), HealthFix("")) for level in HealthSeverity)
    report = HealthReport("TEST", 0, findings, (), is_complete=True)
    assessed = (
        StatusItem(Rating.WARNING, "Can't sustain a node failure", "", aspect=Aspect.N_MINUS_1),
        StatusItem(Rating.GOOD, "3 of 3 votes", "", aspect=Aspect.QUORUM),
    )
    items = with_findings(assessed, report)
    assert more_text(items, 1, report) == "2 more findings"
    assert more_text(items, 0, report) == "3 findings", "none is shown that they would be more than"
    listed = [item.text for item in not_shown(items, 1, report)]
    assert listed == ["warning", "info", "Can't sustain a node failure", "3 of 3 votes"]
    assert more_text(assessed, 1, None) == "1 more"


@pytest.mark.slow
@pytest.mark.parametrize("request_name", ["", "crash-node", "drain-node"])
@pytest.mark.parametrize("name", ["article-lab", "small-business", "todays-business", "inherited-cluster"])
def test_trouble_in_the_line_is_the_top_of_fix_first_and_the_badge_counts_it(name: str, request_name: str) -> None:
    lab = Lab.load(name)
    if request_name:
        lab.ask(request_name, node=next(iter(lab.nodes)).name)
        lab.run(minutes=20)
    report = first_look(lab.world.cluster)
    line = with_findings(assess(lab.world.cluster, None), report, is_current=True)
    trouble = [item for item in line if item.tone in (Rating.BAD, Rating.WARNING) and item.tab != "health"]
    rows = [finding for finding in report.open_findings if finding.severity.rating.is_trouble]
    assert [(item.finding, item.tone) for item in trouble] == [
        (finding.key, finding.severity.rating) for finding in rows
    ]
    badge = badge_of(report)
    assert badge.number == sum(item.tone == badge.tone for item in trouble)
    lacks_capacity = report.node_failure is not None and report.node_failure.rating is Rating.BAD
    assert lacks_capacity == any(report.node_failure.title in item.text for item in trouble)
