"""A user reads a cluster with the real collector, migrates one of its VMs, and plans its maintenance."""

import sys
from collections.abc import Callable
from pathlib import Path

import pytest
from PySide6.QtWidgets import QApplication, QDialog, QPushButton
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.new_lab.import_cluster import ReadClusterPage
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.shell.application import Application
from tests.harness.clusters.small_cluster import small_record
from tests.harness.inventories.collector_runs import MEASURED_MOCKS, QUIET, needs_powershell
from tests.harness.powershell.program import POWERSHELL
from tests.harness.window.user_actions import cluster_of, press, press_main, run_command, select_object, visible_widget

pytestmark = [
    pytest.mark.slow,
    needs_powershell,
    pytest.mark.skipif(sys.platform == "win32", reason="the mock is a script of a Unix shell"),
]


@pytest.fixture(autouse=True)
def _windows_powershell(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A `powershell` that runs the script it's given in PowerShell 7, on the mocks."""
    program = tmp_path / "bin" / "powershell"
    program.parent.mkdir()
    lines = (
        "#!/bin/sh",
        'while [ "$1" != -File ]; do shift; done; export SCRIPT="$2"; shift 2',
        f'echo "$*" > "{tmp_path}/arguments"',
        f'exec "{POWERSHELL}" -NoProfile -NonInteractive -Command ". \'{MEASURED_MOCKS}\'; & \\$env:SCRIPT $*"',
    )
    program.write_text("\n".join(lines), encoding="utf-8")
    program.chmod(0o755)
    for name, value in {**QUIET, "PATH": f"{program.parent}:/usr/bin:/bin"}.items():
        monkeypatch.setenv(name, value)


def test_cluster_is_measured_and_then_a_vm_migrates_and_maintenance_is_planned(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    app = furnished(small_record())
    run_command(app, "file.read-cluster")
    page = visible_widget(app, ReadClusterPage)
    page.cluster.value, page.sample.value, page.kept.value = "PLANT", 1, tmp_path / "plant.json"
    press(qtbot, page.window())
    qtbot.waitUntil(lambda: app.bridge is not None and cluster_of(app).name == "PLANT")
    assert (tmp_path / "arguments").read_text(encoding="utf-8").endswith(" -SampleSeconds 1\n")
    qtbot.waitUntil(lambda: app.window.panes is not None)
    for findings in app.window.findChildren(QDialog):
        findings.close()
    assert app.bridge is not None
    cluster = cluster_of(app)
    kessel = next(vm for vm in cluster.vms.values() if vm.name == "Kessel")
    assert max(kessel.load.cpu.recorded) == 0.5
    assert {node.root_reserve_bytes for node in cluster.nodes.values()} == {12 * GIB}
    assert cluster.record().past_migrations.summary.startswith("12 past migrations: forecasts are within")

    select_object(app, vm_ref(kessel.id))
    before = {window for window in QApplication.topLevelWidgets() if window.isVisible()}
    run_command(app, "vm.live-migrate-ask")
    (dialog,) = {window for window in QApplication.topLevelWidgets() if window.isVisible()} - before
    migrate = dialog.findChild(QPushButton, "apply")
    assert migrate is not None
    qtbot.waitUntil(migrate.isEnabled)
    press_main(dialog)
    app.bridge.session.set_speed(200.0)
    app.bridge.session.play()
    qtbot.waitUntil(lambda: cluster.vms[kessel.id].owner != kessel.owner and not cluster.tasks)
    app.bridge.session.pause()
    assert cluster.vms[kessel.id].is_running
    dialog.close()

    select_object(app, Ref(Kind.CLUSTER))
    run_command(app, "cluster.maintenance")
    qtbot.waitUntil(lambda: any(one.isVisible() for one in app.window.findChildren(MaintenanceDialog)))
    window = visible_widget(app, MaintenanceDialog)
    qtbot.waitUntil(window.save_report.isEnabled)
    assert window.answer.brief.figures[0].label == "end"
    window.close()
