"""An accepted risk only hides its finding until that gets worse."""

from itertools import product

from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks
from hvgui.cluster.results.severity import HealthSeverity


def test_finding_is_open_again_when_it_gets_worse() -> None:
    for accepted, present in product(HealthSeverity, repeat=2):
        risks = AcceptedRisks((AcceptedRisk("no-witness", severity=accepted.value),))
        is_open = not risks.covers("no-witness", present.value)
        assert is_open == present.is_worse_than(accepted), (accepted, present)


def test_risk_with_an_unknown_severity_hides_nothing() -> None:
    risks = AcceptedRisks((AcceptedRisk("no-witness", severity="damaged"),))
    assert not risks.covers("no-witness", HealthSeverity.INFO.value)
