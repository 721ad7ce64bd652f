"""The graph of each of the four dialogs stays large on a laptop's screen, and whole, with any findings."""

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QApplication, QPushButton

from hvgui.cluster.results.brief import NO_SUBJECT, Remark
from hvgui.cluster.results.rating import Rating
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.answer_card import divide_answer
from hvgui.gui.widgets.graph_dialog import SIZE
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.window.page_checks import MIN_PICTURE_PIXELS, height_in_sight
from tests.harness.window.screens import LAPTOP, assert_on_screen, use_screen
from tests.harness.window.user_actions import cluster_of, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

GRAPHS = {
    "vm.live-migrate-ask": lambda graphs: graphs,  # The passes and the graph below them are one picture.
    "vm.add-disk": lambda graphs: graphs.stage,  # So are the phases and the space on the volume.
    "file.import-vm": lambda graphs: graphs.graph,
    "vm.memory": lambda graphs: graphs.chart,
}
FINDING = "The size of a disk file of WEB02 wasn't read, so its copy can take up to 120 GB. Read the cluster again."
FINDING_COUNT = 12


def _settle():
    for _ in range(10):  # Wrapped text settles in several turns.
        QApplication.processEvents()


def _views(dialog):
    buttons = dialog.graphs.findChildren(QPushButton)
    return [button for button in buttons if button.isCheckable() and button.isVisible()]


@pytest.mark.parametrize("command", GRAPHS)
def test_graph_keeps_its_height_when_findings_need_more_room(qtbot, furnished, monkeypatch, tmp_path, command):
    use_screen(monkeypatch, LAPTOP)
    app = furnished(barely_read_record(tmp_path))
    vm = next(vm for vm in cluster_of(app).vms.values() if vm.name == "WEB02")
    select_object(app, vm_ref(vm.id))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    dialog.pictures.show_live_graph()
    qtbot.wait_for_answers()
    findings = dialog.answer.remarks
    graph = GRAPHS[command](dialog.graphs)

    def assert_nothing_is_cut():
        _settle()
        assert_on_screen(dialog, LAPTOP)
        assert height_in_sight(graph) >= MIN_PICTURE_PIXELS
        shown_rows = [row for row in findings.rows if row.isVisible()]
        for part in (dialog.graphs, *shown_rows):
            assert height_in_sight(part) == part.height()
        assert findings.more.isVisible()
        _, all_rows = divide_answer(dialog.answer.brief, dialog.answer.max_figures)
        assert findings.more.text().startswith(f"{len(all_rows) - len(shown_rows)} ")

    remarks = tuple(Remark(Rating.WARNING, f"{number}. {FINDING}", "", NO_SUBJECT) for number in range(FINDING_COUNT))
    brief = replace(dialog.brief(), rating=Rating.WARNING, remarks=remarks)
    monkeypatch.setattr(dialog, "brief", lambda: brief)
    dialog.redraw()
    qtbot.waitUntil(lambda: len(findings.rows) == 3)
    _settle()
    assert findings.rows[0].isVisible()
    for size in (dialog.size(), SIZE):
        dialog.resize(size)
        assert_nothing_is_cut()
        for view in _views(dialog):
            view.click()
            assert_nothing_is_cut()

    dialog.resize(dialog.opening_size)
    for view in _views(dialog)[:1]:
        view.click()
    findings.more.click()
    qtbot.waitUntil(lambda: len(findings.rows) == len(divide_answer(dialog.answer.brief, dialog.answer.max_figures)[1]))
    _settle()
    assert_on_screen(dialog, LAPTOP)
    assert height_in_sight(graph) >= MIN_PICTURE_PIXELS
    assert height_in_sight(findings.rows[0]) == findings.rows[0].height()
