"""A long list of findings still shows each kind of fault, and which findings are new."""

from types import SimpleNamespace
from typing import Any

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QLabel, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.severity import HealthSeverity
from hvgui.gui.features.health.finding_list import FixFirstPanel
from hvgui.lab.health.check import first_look
from hvgui.requests.health.report import HealthFinding, HealthFix, HealthObject, HealthReport
from tests.harness.clusters.small_cluster import small_record


def of_vm(kind: str, number: int) -> HealthFinding:
    vm, fix = HealthObject("vm", f"VM{number}", number), HealthFix("Fix it.")
    key = f"{kind}:{number}"
    return HealthFinding(key, HealthSeverity.CRITICAL, key, "", (vm,), fix, vms_affected=1, is_new=number == 1)


def test_checks_are_listed_in_full_before_during_and_after_a_check(qtbot: QtBot) -> None:
    monitor: Any = SimpleNamespace(report=None, error="", is_checking=False, is_outdated=False, fraction=None)
    fixes: Any = SimpleNamespace(in_effect=(), runbook_steps=0, skip_ahead=lambda: None)
    window = QWidget()
    qtbot.addWidget(window)
    panel = FixFirstPanel(monitor, fixes, window)
    panel.resize(400, 400)
    window.show()
    unfinished = HealthReport("TEST", 0, (), (), is_complete=False, checked=("a long phrase " * 9, "quorum"))

    def is_whole() -> bool:
        labels = [label for label in panel.checked.findChildren(QLabel) if label.isVisible() and label.text()]
        return len(labels) == 3 and all(label.height() >= label.heightForWidth(label.width()) for label in labels)

    for report in (None, unfinished, replace(unfinished, is_complete=True)):
        monitor.report = report
        panel.refresh()
        qtbot.waitUntil(is_whole)
        assert (panel.checked.heading.text() == "What was checked") is (report is not None and report.is_complete)


@pytest.mark.slow
def test_same_fault_on_further_vms_is_folded_and_new_ones_are_marked(qtbot: QtBot) -> None:
    findings = (*(of_vm("iso", number) for number in range(29)), of_vm("owner", 0))
    report = replace(first_look(Cluster(small_record())), findings=findings)
    monitor: Any = SimpleNamespace(report=report, error="", is_checking=False, is_outdated=False, fraction=None)
    fixes: Any = SimpleNamespace(in_effect=(), runbook_steps=0, skip_ahead=lambda: None)
    window = QWidget()
    qtbot.addWidget(window)
    panel = FixFirstPanel(monitor, fixes, window)
    window.show()
    panel.refresh()
    # A later check finds the same again.
    monitor.report = replace(report, findings=tuple(map(replace, findings)))
    panel.refresh()
    first, other = panel.rows.values()
    assert (first.followers.text(), other.finding.key) == ("28 more like this (1 new)", "owner:0")
    assert first.followers.isVisible() and not other.followers.isVisible()

    first.followers.click()
    assert [key for key, row in panel.rows.items() if row.new_mark.isVisible()] == ["iso:1"]
    assert panel.rows["iso:1"].accessibleName() == "Critical, new: iso:1"
    first.followers.click()
    assert list(panel.rows) == ["iso:0", "owner:0"]
    panel.select("iso:28")
    assert panel.rows["iso:28"].isVisible()
