"""Check the connection, from the Connect dialog to the saved result."""

import json
from pathlib import Path

import pytest

from hvgui.gui.shell.following import connect_dialog
from hvgui.gui.shell.following.connect_dialog import ConnectPage
from hvgui.gui.shell.following.connection_check import ConnectionCheckWindow
from tests.harness.real_cluster.checked_cluster import CheckedCluster
from tests.harness.real_cluster.simulated_wmi import DENIED


def test_failure_is_explained_saved_and_gone_after_its_remedy(
    qtbot, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    cluster = CheckedCluster()
    cluster.wmi.failures["HV02", "Msvm_MigrationJob"] = DENIED | {"message": "<b>Accès refusé"}
    monkeypatch.setattr(connect_dialog, "find_powershell", lambda: "powershell")
    monkeypatch.setattr("hvgui.gui.shell.following.connect_dialog.check_connection", cluster.check)
    page = ConnectPage(print, "a;b", "")
    qtbot.addWidget(page)
    assert not page.check.isEnabled()
    assert "isn't a valid cluster name" in page.check.toolTip()
    page.name.setEditText("PRACTICE")
    page.check.click()
    window = page.findChild(ConnectionCheckWindow)
    assert not window.save_button.isEnabled()
    qtbot.waitUntil(window.save_button.isEnabled)
    assert window.list.currentItem().parent().text(0) == "HV02"
    assert window.list.itemBelow(window.list.currentItem()).text(0) == "Passed checks"
    assert "<b>Accès refusé (0x80041003).\nhvgui can't show migrations" in window.explanation.toPlainText()

    window.save(tmp_path / "check.json")
    checks = json.loads((tmp_path / "check.json").read_bytes())["checks"]
    assert [(check["node"], check["error"]) for check in checks if not check["ok"]] == [("node002", "0x80041003")]

    cluster.wmi.failures.clear()
    window.again_button.click()
    qtbot.waitUntil(window.save_button.isEnabled)
    assert window.banner.words.text().endswith("checks of PRACTICE passed.")
    window.close()


@pytest.mark.slow
def test_practice_cluster_is_checked_without_powershell(qtbot, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connect_dialog, "find_powershell", lambda: None)
    page = ConnectPage(print, "", "")
    qtbot.addWidget(page)
    page.check_practice.click()
    window = page.findChild(ConnectionCheckWindow)
    qtbot.waitUntil(window.save_button.isEnabled)
    assert window.banner.words.text().endswith("checks of PRACTICE (simulated) passed.")
    with_logs = [check.node for check in window.report.checks if check.name == "Events of incidents"]
    assert with_logs == ["HV01", "HV02", "HV03", "HV04"]
    for row, tone, words in ((1, "warning", "hvgui can follow"), (2, "bad", "hvgui can't follow")):
        window.variant.setCurrentIndex(row)
        qtbot.waitUntil(window.save_button.isEnabled)
        assert window.banner.property("tone") == tone
        assert window.banner.words.text().startswith(words)
    window.close()


def test_cancel_ends_the_script(qtbot) -> None:
    cluster = CheckedCluster()

    def check(on_progress):
        def wait_forever(text: str, done_share: float) -> None:
            while True:
                on_progress(text, done_share)

        return cluster.check(on_progress=wait_forever)

    window = ConnectionCheckWindow(None, check)
    qtbot.waitUntil(lambda: window.banner.words.text() == "Waiting for PRACTICE...")
    assert cluster.is_running
    window.buttons.cancel.click()
    assert not cluster.is_running
