"""The graph of each of the four dialogs stays large on a laptop's screen, however many findings there are."""

from __future__ import annotations

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QApplication

from barely_read import barely_read_record
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from page_checks import MIN_PICTURE_PIXELS, height_in_sight
from screens import LAPTOP, assert_on_screen, use_screen
from user_actions import cluster_of, run_command, select_object, visible_widget

GRAPHS = {
    "vm.live-migrate-ask": lambda graphs: graphs,  # The passes and the graph below them are one picture.
    "vm.add-disk": lambda graphs: graphs.graph.chart,
    "file.import-vm": lambda graphs: graphs.graph.chart,
    "vm.memory": lambda graphs: graphs.chart,
}
FINDING = "The size of a disk file of WEB02 wasn't read, so its copy can take up to 120 GB. Read the cluster again."
FINDING_COUNT = 12


@pytest.mark.quick_cases("file.import-vm")
@pytest.mark.parametrize("command", GRAPHS)
def test_graph_keeps_its_height_when_findings_need_more_room(qtbot, furnished, monkeypatch, tmp_path, command):
    use_screen(monkeypatch, LAPTOP)
    app = furnished(barely_read_record(tmp_path))
    vm = next(vm for vm in cluster_of(app).vms.values() if vm.name == "WEB02")
    select_object(app, vm_ref(vm.id))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    qtbot.wait_for_answers()
    findings = dialog.answer.findings

    def assert_room_for_both(row_count):
        qtbot.waitUntil(lambda: len(findings.rows) == row_count)
        for _ in range(10):  # Wrapped text settles in several turns.
            QApplication.processEvents()
        assert_on_screen(dialog, LAPTOP)
        assert height_in_sight(GRAPHS[command](dialog.graphs)) >= MIN_PICTURE_PIXELS
        assert height_in_sight(findings.rows[0]) == findings.rows[0].height()

    remarks = tuple(Remark(Rating.WARNING, f"{number}. {FINDING}") for number in range(FINDING_COUNT))
    brief = replace(dialog.brief(), remarks=remarks)
    monkeypatch.setattr(dialog, "brief", lambda: brief)
    dialog.redraw()
    assert_room_for_both(3)
    findings.more.click()
    assert_room_for_both(len(dialog.answer.brief.remarks))
