"""A cluster that is followed has the same past and the same risks as a report on its recording."""

from pathlib import Path

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.exchange.recording.risk_file import risks_path, save_risks
from hvgui.exchange.recording.samples import HOUR_MS
from hvgui.lab.daily.morning import morning_of
from hvgui.lab.health.check import first_look
from hvgui.real_cluster.following.moment_lab import record_for_lab
from hvgui.real_cluster.following.session import FollowedSession
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.health.report import HealthFinding, HealthReport
from hvgui.requests.health.risks import accept
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.real_cluster.mornings import LoggedSource, few_vms

pytestmark = pytest.mark.slow


def left_off(report: HealthReport) -> list[tuple[str, bool]]:
    return [(finding.title, finding.is_accepted) for finding in report.findings if finding.kind == "vm-off"]


def test_follower_report_and_next_session_agree_and_a_lab_has_no_past(tmp_path: Path) -> None:
    simulated = SimulatedCluster(few_vms(4))
    recording = tmp_path / "office.hvrec"

    def look(session: FollowedSession) -> HealthReport:
        session.source.read(5)
        session.work()
        return first_look(Cluster(session.follower.last.record), session.live.now_ns())

    session = FollowedSession(LoggedSource(simulated), recording)
    try:
        session.work()
        simulated.apply(TurnOffVm(next(vm.id for vm in simulated.world.cluster.vms.values() if vm.name == "SQL01")))
        assert left_off(look(session)) == []
        simulated.set_clock(simulated.now_ms + 3 * HOUR_MS)
        report = look(session)
        assert left_off(report) == [("SQL01 has been off for 3 hours", False)]
        lab = Cluster(record_for_lab(session.follower.last.record, session.live.now_ns()))
        assert left_off(first_look(lab, session.live.now_ns())) == []

        # Another program accepts it, while this one holds the recording.
        finding: HealthFinding = report.finding("vm-off:sql01")
        save_risks(recording, session.name, accept(finding, "").risks_after(AcceptedRisks()))
        accepted = [("SQL01 has been off for 3 hours", True)]
        assert left_off(look(session)) == accepted
        assert left_off(morning_of(str(recording), lambda _: None).health) == accepted
    finally:
        session.close()

    session = FollowedSession(LoggedSource(simulated), recording)
    try:
        session.work()
        assert left_off(look(session)) == accepted
        risks_path(recording).write_text("{damaged")
        assert left_off(look(session)) == [("SQL01 has been off for 3 hours", False)]
    finally:
        session.close()
