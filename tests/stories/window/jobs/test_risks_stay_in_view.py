"""What a real cluster's record says against a job is in its draft, in its result, and in the places beside them."""

import json
from collections.abc import Callable
from pathlib import Path

import pytest
from PySide6.QtCore import QPoint, Qt
from PySide6.QtWidgets import QLabel

from hvgui import Lab
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.results.brief import Brief, UnsimulatedFault, extended
from hvgui.cluster.results.maintenance_plan import FindingKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.what_if import WhatIfKind
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.gui.details.current_status import status_of
from hvgui.gui.features.health.what_if.answer import case_brief
from hvgui.gui.graphs.chart import Chart
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.widgets.host_rating import TargetList
from hvgui.requests.balancing.host_rating import MIN_STARS
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.answers.rated_hosts import rate_targets
from tests.harness.inventories.harbor_mornings import inventory_file
from tests.harness.window.migrate_dialog import is_judged, open_migrate_dialog
from tests.harness.window.user_actions import label_text, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

_RISKS = {"harbor": "", "never migrated": "may notice on the real cluster", "name can't sign in": "sign in"}


def _result_of(qtbot, app, dialog: JobDialog) -> Brief:
    dialog.job.send()
    qtbot.waitUntil(lambda: dialog.job.phase not in (JobPhase.DRAFTING, JobPhase.SENT))
    app.bridge.skip_to(dialog.job.expected_end_ns() + nanoseconds(5))
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.DONE)
    return dialog.brief()


def _assert_tells(result: Brief, risk: str) -> None:
    assert result.rating is (Rating.WARNING if risk else Rating.GOOD)
    assert risk in result.text
    assert not risk or "didn't notice" not in result.text


@pytest.mark.parametrize("morning", _RISKS)
def test_result_of_a_migration_keeps_the_risk_of_its_forecast(qtbot, furnished, morning, tmp_path):
    lab = Lab.load(inventory_file(morning, tmp_path))
    app = furnished(lab.world.cluster.record())
    vms = (lab.vms["SQL1"].id,)
    dialog = open_migrate_dialog(app.window, app.bridge, vms, TaskKind.LIVE_MIGRATION, lab.nodes["HV3"].id)
    qtbot.waitUntil(lambda: is_judged(dialog))
    forecast = dialog.brief()
    result = _result_of(qtbot, app, dialog)
    _assert_tells(result, _RISKS[morning])
    assert result.rating is forecast.rating
    assert status_of(app.window.panes.cluster_view, vm_ref(vms[0])).tone is forecast.rating
    dialog.close()


@pytest.mark.parametrize("morning", ["never migrated", "name can't sign in"])
@pytest.mark.parametrize("command", ["node.drain", "cluster.maintenance"])
def test_result_of_many_moves_keeps_the_risk_of_its_forecast(qtbot, furnished, command, morning, tmp_path):
    lab = Lab.load(inventory_file(morning, tmp_path))
    app = furnished(lab.world.cluster.record())
    select_object(app, node_ref(lab.nodes["HV1"].id))
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: dialog.job.harm() is not None and not dialog.job.why_not_send())
    _assert_tells(_result_of(qtbot, app, dialog), _RISKS[morning])
    dialog.close()


def _harbor_with(change: Callable[[dict], object], folder: Path, morning: str = "harbor") -> Lab:
    path = inventory_file(morning, folder)
    inventory = json.loads(path.read_text(encoding="utf-8"))
    change(inventory)
    path.write_text(json.dumps(inventory), encoding="utf-8")
    return Lab.load(path)


def _with_free_space(free_bytes: int, folder: Path, morning: str = "harbor") -> Lab:
    """The node that has so little on its system drive is HV3."""

    def change(inventory: dict) -> None:
        inventory["hosts"][2] |= {"SystemVolume": {"FreeSpace": free_bytes}, "Drives": None}

    return _harbor_with(change, folder, morning)


@pytest.mark.parametrize(("free_bytes", "is_at_risk"), [(GIB // 10, True), (3 * GIB, False)])
def test_node_with_an_exhausted_system_drive_is_no_good_target(free_bytes, is_at_risk, tmp_path):
    lab = _with_free_space(free_bytes, tmp_path)
    cluster, vm, node = lab.world.cluster, lab.vms["DC1"].id, lab.nodes["HV3"].id
    causes = [problem.code for problem in LiveMigrate(vm, node).check(cluster)]
    assert ("system-drive-full" in causes) is is_at_risk
    stars = {target.node: target.stars for target in rate_targets(cluster, vm)}
    assert (stars[node] == MIN_STARS) is is_at_risk


def test_fault_takes_back_the_promise_of_a_checkpoint(qtbot, furnished, tmp_path):
    def change(inventory: dict) -> None:
        vm = next(vm for vm in inventory["vms"] if vm["Name"] == "DC1")
        vm["LastSuccessfulBackupTime"] = None
        inventory["checkpointEvents"] = [{"Id": 3216, "TimeCreated": inventory["collected"], "VmIds": [vm["Id"]]}]

    lab = _harbor_with(change, tmp_path)
    app = furnished(lab.world.cluster.record())
    select_object(app, vm_ref(lab.vms["DC1"].id))
    run_command(app, "vm.snapshot")
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    assert dialog.brief().code == "checkpoint-errors"
    assert not [label.text() for label in dialog.page.findChildren(QLabel) if " will " in label.text()]
    assert _result_of(qtbot, app, dialog).rating is Rating.WARNING
    dialog.close()


def test_night_does_not_say_that_connections_last_through_a_guessed_blackout(tmp_path):
    findings = Lab.load(inventory_file("never migrated", tmp_path)).plan_maintenance(seeds=1).forecast.findings
    (finding,) = (finding for finding in findings if finding.kind is FindingKind.LONG_BLACKOUT)
    assert "It isn't known whether they keep their connections." in finding.text


def test_fault_does_not_make_the_figures_of_an_unread_node_certain(tmp_path):
    lab = _with_free_space(GIB // 10, tmp_path, "unread node")
    outcome = lab.what_if().of_nodes(WhatIfKind.DRAIN, (lab.nodes["HV4"].id,))
    brief = case_brief(outcome, lab.world.cluster)
    assert brief.rating is Rating.WARNING
    assert [figure.value.endswith("(assumed)") for figure in brief.figures] == [True, True]


def test_click_on_the_last_line_of_a_warning_marks_its_target(qtbot, furnished, tmp_path):
    lab = _with_free_space(GIB // 10, tmp_path)
    app = furnished(lab.world.cluster.record())
    dialog = open_migrate_dialog(app.window, app.bridge, (lab.vms["DC1"].id,), TaskKind.LIVE_MIGRATION, None)
    qtbot.waitUntil(lambda: is_judged(dialog))
    targets = dialog.findChild(TargetList)
    item = targets.topLevelItem([row.name for row in targets.rows].index("HV3"))
    place = targets.visualItemRect(item).bottomLeft() + QPoint(60, -2)
    qtbot.mouseClick(targets.viewport(), Qt.MouseButton.LeftButton, pos=place)
    assert targets.selectedItems() == [item]
    assert dialog.job.draft.requests[0].to == lab.nodes["HV3"].id
    dialog.close()


def test_unread_buffer_and_estimated_demand_are_marked(qtbot, furnished, tmp_path):
    def change(inventory: dict) -> None:
        inventory["samples"] = []
        for vm in inventory["vms"]:
            vm |= {"DynamicMemoryEnabled": True, "MemoryMinimum": GIB, "MemoryMaximum": 128 * GIB}
            for key in ("Memory", "MemoryDemand", "Metering", "Metered"):
                vm.pop(key, None)

    lab = _harbor_with(change, tmp_path)
    app = furnished(lab.world.cluster.record())
    select_object(app, vm_ref(lab.vms["DC1"].id))
    qtbot.waitUntil(lambda: "Memory (estimated)" in map(Chart.accessibleName, app.window.findChildren(Chart)))
    run_command(app, "vm.memory")
    dialog = visible_widget(app, JobDialog)
    assert "buffer and weight" in label_text(dialog.page, "not read")
    dialog.close()


def test_drain_of_an_unread_node_has_no_plain_time(qtbot, furnished, tmp_path):
    lab = Lab.load(inventory_file("unread node", tmp_path))
    app = furnished(lab.world.cluster.record())
    select_object(app, node_ref(lab.nodes["HV4"].id))
    run_command(app, "node.drain")
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: dialog.job.forecast.is_current)
    assert dialog.brief().figures[0].value.endswith("(assumed)")
    dialog.close()


def test_good_news_behind_a_fault_only_holds_on_a_condition():
    fault = UnsimulatedFault(Rating.WARNING, "HV1 is unstable.", "node-removed", "HV1")
    answer = extended(Brief("WEB will start", Rating.GOOD), [fault])
    assert answer.outcome == "Only if no fault interferes: WEB will start."
