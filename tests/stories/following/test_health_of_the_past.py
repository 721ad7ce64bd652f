"""Health on a followed cluster: a VM that stays off, accepted risks, and Changes."""

import pytest
from PySide6.QtCore import QDate

from hvgui.cluster.results.severity import HealthSeverity
from hvgui.exchange.recording.risk_file import load_risks
from hvgui.exchange.recording.samples import HOUR_MS
from hvgui.gui.features.health.parts import HealthPart
from hvgui.gui.model.objects import Kind, Ref
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import StartVm, TurnOffVm
from tests.harness.real_cluster.mornings import few_vms
from tests.harness.window.user_actions import select_object, visible_question

pytestmark = pytest.mark.slow


def health_page(followed):
    select_object(followed.app, Ref(Kind.CLUSTER))
    followed.panes.details.open_tab("health")
    return followed.panes.details.health.page


def turn_off_for_hours(followed, name: str, hours: int) -> None:
    followed.simulated.apply(TurnOffVm(followed.vm(name, simulated=True)))
    followed.read(10)
    followed.simulated.set_clock(followed.simulated.now_ms + hours * HOUR_MS)
    followed.read(5)
    followed.panes.cluster_view.health.check_again()


def finding_of(qtbot, page, key: str, *, is_accepted: bool):
    def shown():
        findings = (finding for group in page.list.groups for finding in group.findings)
        return next((found for found in findings if (found.key, found.is_accepted) == (key, is_accepted)), None)

    qtbot.waitUntil(lambda: shown() is not None)
    return shown()


def test_vm_that_is_meant_to_be_off_is_quiet_until_it_has_run_again(qtbot, follow) -> None:
    followed = follow(few_vms(6))
    page = health_page(followed)
    turn_off_for_hours(followed, "SQL01", 3)
    finding = finding_of(qtbot, page, "vm-off:sql01", is_accepted=False)
    assert (finding.title, finding.severity) == ("SQL01 has been off for 3 hours", HealthSeverity.CRITICAL)
    row = page.list.rows[finding.key]
    assert row.meant.isVisible()
    row.meant.click()
    finding_of(qtbot, page, finding.key, is_accepted=True)

    followed.simulated.apply(StartVm(followed.vm("SQL01", simulated=True)))
    followed.read(120, every=30)
    turn_off_for_hours(followed, "SQL01", 2)
    assert finding_of(qtbot, page, finding.key, is_accepted=False).title == "SQL01 has been off for 2 hours"


def test_risk_is_accepted_beside_the_recording_and_reopened(qtbot, follow) -> None:
    followed = follow(few_vms(6))
    page = health_page(followed)
    qtbot.waitUntil(lambda: bool(page.list.rows))
    key = next(iter(page.list.rows))
    page.select(key)
    _, accept, _, _ = page.list.rows[key].details.links
    accept.click()
    question = visible_question(followed.app, "accept risk")
    question.field.control.setText("Until May")
    question.buttons.main.click()
    assert finding_of(qtbot, page, key, is_accepted=True).accepted == "Until May"
    status = followed.session.following
    assert [risk.note for risk in load_risks(status.recording, status.cluster).risks] == ["Until May"]
    assert not followed.rehearsals
    assert not followed.applied

    page.select(key)
    _, _, reopen, _ = page.list.rows[key].details.links
    reopen.click()
    finding_of(qtbot, page, key, is_accepted=False)
    assert not load_risks(status.recording, status.cluster).risks


def test_changes_list_a_deleted_vm_until_the_moment_is_later(qtbot, follow) -> None:
    followed = follow(few_vms(10))
    page = health_page(followed)
    page.switch.buttons[HealthPart.CHANGES].click()
    panel = page.changes
    qtbot.waitUntil(lambda: "No change was seen" in panel.banner.words.text())
    assert "goes no further back" in panel.banner.outcome.text()

    vm = followed.vm("FILE01", simulated=True)
    followed.simulated.apply(TurnOffVm(vm))
    followed.read(10)
    followed.simulated.apply(DeleteVm(vm, delete_files=True))
    followed.read(60, every=20)
    qtbot.waitUntil(lambda: [change.sentence for change in panel.model.rows] == ["FILE01 was deleted."])
    panel.moment.setDate(QDate(2099, 1, 1))
    qtbot.waitUntil(lambda: "yet to come" in panel.banner.words.text())
    assert (panel.since.currentText(), panel.model.rows) == ("Another moment", ())
