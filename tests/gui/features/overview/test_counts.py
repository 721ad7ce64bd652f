"""The numbers on the overview agree with those elsewhere."""

from __future__ import annotations

from hvgui.cluster.results.assessment import Aspect
from hvgui.gui.features.overview.verdicts import ClusterVerdict, more_text, not_shown, with_findings
from hvgui.gui.model.labels.states import part_of
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthReport, HealthSeverity

_GB = 2**30


def test_shown_and_further_findings_add_up_to_those_of_health() -> None:
    findings = tuple(HealthFinding(level.value, level, level.value, "", (), HealthFix("")) for level in HealthSeverity)
    report = HealthReport("TEST", 0, findings, (), is_complete=True)
    assessed = (
        ClusterVerdict("warning", "No N-1 capacity", "", aspect=Aspect.N_MINUS_1),
        ClusterVerdict("good", "3 of 3 votes", "", aspect=Aspect.QUORUM),
    )
    verdicts = with_findings(assessed, report)
    assert more_text(verdicts, 1, report) == "2 more findings"
    assert more_text(verdicts, 0, report) == "3 findings", "none is shown that they would be more than"
    listed = [verdict.text for verdict in not_shown(verdicts, 1, report)]
    assert listed == ["warning", "info", "No N-1 capacity", "3 of 3 votes"]
    assert more_text(assessed, 1, None) == "1 more"


def test_size_just_below_the_next_unit_has_the_unit_of_its_part() -> None:
    assert part_of(980 * _GB, 1000 * _GB) == "980 of 1000 GB"
    assert part_of(512 * _GB, 10240 * _GB) == "512 GB of 10 TB"
