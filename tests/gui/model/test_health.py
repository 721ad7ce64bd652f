"""How a first look updates the report that is shown, and when the complete check runs. No engine runs."""

from concurrent.futures import Future

import pytest
from msgspec.structs import replace
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.accepted_risks import AcceptedRisk, AcceptedRisks
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.health import Depth, HealthMonitor, renewed
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthReport


def _report(**consequences: str) -> HealthReport:
    findings = (
        HealthFinding(key, HealthSeverity.WARNING, key, consequence, (), HealthFix(""))
        for key, consequence in consequences.items()
    )
    return HealthReport("C", 0, tuple(findings), (), is_complete=False)


def test_a_first_look_changes_only_what_differs_from_the_look_before() -> None:
    before = _report(same="rough", worse="rough", fixed="rough")
    shown = _report(simulated="exact", same="exact", worse="exact", fixed="exact")
    now = _report(same="rough", worse="worse", new="new")
    found = renewed(shown, before, now, AcceptedRisks((AcceptedRisk("simulated", "fine"),))).findings
    assert [(one.key, one.consequence, one.accepted) for one in found] == [
        ("same", "exact", None),
        ("worse", "worse", None),
        ("new", "new", None),
        ("simulated", "exact", "fine"),
    ]


def test_simulated_finding_that_got_worse_stays_open_after_a_first_look() -> None:
    risks = AcceptedRisks((AcceptedRisk("simulated", "fine", HealthSeverity.INFO.value),))
    (finding,) = renewed(_report(simulated="exact"), _report(), _report(), risks).findings
    assert not finding.is_accepted


def test_the_complete_check_runs_only_on_screen_and_its_failure_is_told(
    qtbot: QtBot, office_bridge: Bridge, monkeypatch: pytest.MonkeyPatch
) -> None:
    checks: list[Future[HealthReport]] = []
    monkeypatch.setattr(office_bridge.session, "check_health", lambda: checks.append(Future()) or checks[-1])
    monitor = HealthMonitor(office_bridge, office_bridge)

    def look() -> None:
        qtbot.waitUntil(lambda: office_bridge.tick() or not monitor.is_outdated, timeout=30_000)

    monitor.watch(Depth.FIRST_LOOK)
    look()
    assert monitor.report is not None and not checks
    monitor.watch(Depth.COMPLETE)
    monitor.watch(Depth.NONE)
    monitor.watch(Depth.COMPLETE)
    assert [check.cancelled() for check in checks] == [True, False]
    checks[-1].set_exception(RuntimeError("a process has ended"))
    office_bridge.tick()
    assert (monitor.error, monitor.is_checking) == ("The check wasn't completed: a process has ended.", False)
    monitor.check_again()
    look()
    checks[-1].set_result(replace(monitor.report, is_complete=True))
    office_bridge.tick()
    assert (monitor.report.is_complete, monitor.error, monitor.is_checking) == (True, "", False)
    monitor.check_again()
    assert not monitor.report.is_complete
    monitor.stop()
