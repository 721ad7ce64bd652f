"""The four dialogs and drains on a followed cluster: measurements, the forecasts beside them, and the ways to act."""

import re
from collections.abc import Callable

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtGui import QGuiApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.details.current_status import status_of
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.nodes.drain.dialog import DrainDialog
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.listing.running import running_jobs
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.widgets.graph_dialog import SIZE
from hvgui.lab.forecasts.judge import judge
from hvgui.lab.running.session import Session
from hvgui.real_cluster.practice.practice import practice_record
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.drawn_text import drawn_text
from tests.harness.window.live_dialogs import chart_of
from tests.harness.window.user_actions import is_accepted, press, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

Follow = Callable[..., FollowedWindow]
_ONLY_SIMULATED = re.compile(r"\bnan\b|S-1-5|clients|connections?\b|video|balloon|simulate|the clock", re.IGNORECASE)


@pytest.fixture(scope="module")
def record() -> ClusterRecord:
    return practice_record()


def _open(followed: FollowedWindow, vm: str, command: str) -> JobDialog:
    select_object(followed.app, vm_ref(followed.vm(vm)))
    run_command(followed.app, command)
    dialog = visible_widget(followed.app, JobDialog)
    dialog.resize(SIZE)
    return dialog


def _text(dialog: JobDialog) -> str:
    """Return what a dialog draws, which must fit, and must have nothing that only a simulation knows."""
    dialog.redraw()
    assert cut_texts(dialog) == []
    text = drawn_text(dialog).replace("|", " ").replace("\N{NO-BREAK SPACE}", " ")
    assert not _ONLY_SIMULATED.findall(text), text
    return text


def _migrate(followed: FollowedWindow, vm: str, node: str) -> None:
    request = LiveMigrate(followed.vm(vm, simulated=True), followed.node(node, simulated=True))
    assert followed.simulated.apply(request).accepted


def _open_task(followed: FollowedWindow, task: int) -> None:
    followed.panes.tasks.opened.emit(Ref(Kind.TASK, task))


def test_migration_by_somebody_else_replaces_the_form_and_keeps_its_forecast(
    qtbot: QtBot, follow: Follow, record: ClusterRecord
) -> None:
    followed = follow(record)
    dialog = _open(followed, "SQL01", "vm.live-migrate-ask")
    _migrate(followed, "SQL01", "HV03")
    followed.read(20, every=2)
    assert re.search(r"It runs \d+ % slower than the forecast\. +\d+ s left", _text(dialog))
    assert dialog.buttons.powershell.isHidden()
    forecast = dialog.graphs.network.curve("Forecast").forecast
    assert [(bar.to_send_bytes, bar.forecast_bytes > 0) for bar in dialog.graphs.passes.bars[:2]] == [
        (28 * GIB, True),
        (0, True),
    ]

    followed.read(60, every=2)
    assert re.search(r"SQL01 moved to HV03 .* slower than the forecast\. +\d+ s in all .* blackout", _text(dialog))
    assert np.array_equal(dialog.graphs.network.curve("Forecast").forecast, forecast)
    (job,) = followed.session.measured_work.jobs
    assert sum(step.seconds or 0 for step in dialog.page.steps.steps) == pytest.approx(job.outcome.seconds)
    assert re.fullmatch(r"Took \d+ s, blackout .*\. Forecast: \d+ s and .*\.", job.task.message)

    followed.controls.time.strip.go_to(job.task.asked_ns + 21 * 10**9)
    qtbot.waitUntil(lambda: followed.bridge.is_in_past)
    assert "SQL01 is moving from HV01 to HV03" in _text(dialog)
    assert np.array_equal(dialog.graphs.network.curve("Forecast").forecast, forecast)
    followed.controls.time.now.click()
    qtbot.waitUntil(lambda: not followed.bridge.is_in_past)
    press(qtbot, dialog, "again")
    assert "SQL01 runs on HV03" in _text(dialog)


def test_migration_without_counters_has_only_percentage_and_network_and_outlives_its_vm(
    follow: Follow, record: ClusterRecord, monkeypatch: pytest.MonkeyPatch
) -> None:
    followed = follow(record)
    listed = followed.simulated._jobs.listed
    monkeypatch.setattr(
        followed.simulated._jobs, "listed", lambda nodes: tuple(replace(job, counters=None) for job in listed(nodes))
    )
    _migrate(followed, "SQL01", "HV03")
    followed.read(20)
    dialog = _open(followed, "SQL01", "vm.show-job")
    assert re.search(r"\d+ % reported by Hyper-V.*Its passes weren't measured", _text(dialog))
    graphs = dialog.graphs
    assert [chart.isVisible() for chart in (graphs.passes, graphs.memory, graphs.network)] == [False, False, True]
    assert np.nanmax(graphs.network.curve("Measured").measured[1]) > 2e8

    followed.simulated.silence("HV01")
    followed.read(5)
    assert "HV01 doesn't answer, so it isn't known how far the migration has got." in _text(dialog)
    followed.simulated.answer_again("HV01")
    followed.read(60, every=10)
    dialog.close()
    vm = followed.vm("SQL01", simulated=True)
    for request in (TurnOffVm(vm), DeleteVm(vm)):
        assert followed.simulated.apply(request).accepted
        followed.read(10)
    _open_task(followed, followed.session.measured_work.jobs[0].task.id)
    assert "SQL01 has moved from HV01 to HV03" in _text(visible_widget(followed.app, MigrateDialog))


def test_drain_has_its_forecast_beside_the_vms_that_have_moved(
    qtbot: QtBot, follow: Follow, record: ClusterRecord
) -> None:
    followed = follow(record)
    node, band = followed.node("HV01"), followed.panes.page.status_line
    count = sum(followed.cluster.vms[vm].is_running for vm in followed.cluster.vms_on(node))
    select_object(followed.app, node_ref(node))
    followed.simulated.apply(DrainNode(followed.node("HV01", simulated=True)))
    followed.read(25)
    show, cancel = band.buttons
    assert cancel.text() == "Cancel drain"
    show.click()
    dialog = visible_widget(followed.app, DrainDialog)
    assert dialog.answer.text.startswith("Draining HV01\nThe time is that of the forecast.")
    assert re.match(r".* left, \d+ of \d+ moved", dialog.answer.brief.figures_text)
    assert dialog.view.table.isVisible()
    dialog.view.chart_button.click()
    chart = dialog.count_chart
    assert chart.isVisible()
    assert 0 < chart.curve("Measured").measured[1][-1] < chart.curve("Forecast").forecast[1][0] == count

    while followed.cluster.operations.running:
        followed.read(5)
    assert band.text.startswith("The drain of HV01 is complete.") and f"{count} of {count} moved" in band.text
    assert re.search(r"(?s)The drain of HV01 is complete.*That was .*forecast\.", _text(dialog))
    assert (chart.curve("Measured").measured[1][-1], len(dialog.view.moves)) == (0, count)
    _open_task(followed, followed.cluster.operations.ended[0].id)
    assert visible_widget(followed.app, DrainDialog) is dialog

    row = dialog.view.table.rows()[1]
    assert row.tip.startswith("The forecast was ")
    dialog.view.table.view.opened.emit(1)
    moved = _text(visible_widget(followed.app, MigrateDialog))
    assert f"{row.name} moved to " in moved and f"{row.takes} in all" in moved


def test_plan_to_balance_gets_the_color_of_its_trial(qtbot: QtBot, follow: Follow, record: ClusterRecord) -> None:
    followed = follow(record)
    followed.read(10)
    run_command(followed.app, "cluster.balance")
    dialog = visible_widget(followed.app, BalanceDialog)
    dialog.form.toggle_emptied(followed.node("HV01"))
    qtbot.waitUntil(lambda: dialog.job.draft.can_be_sent and not dialog.job.draft.is_checking)
    plan = dialog.job.draft.plan
    assert dialog.brief().rating is judge(plan.harm, plan.assessment).rating is not Rating.UNKNOWN
    dialog.close()


def test_chip_and_status_line_of_a_drain_have_one_progress(follow: Follow, record: ClusterRecord) -> None:
    followed = follow(record)
    select_object(followed.app, node_ref(followed.node("HV01")))
    followed.simulated.apply(DrainNode(followed.node("HV01", simulated=True)))
    followed.read(25)
    (chip,) = running_jobs(followed.panes.cluster_view)
    assert chip.done_share == followed.panes.page.status_line.status.done_share > 0


def _minimum_is_lowered(lab: ClusterRecord) -> bool:
    return any(vm.name == "RDS01" and vm.memory.settings.least_bytes == 8 * GIB for vm in lab.vms)


def test_each_dialog_copies_its_command_and_rehearses_it_without_touching_the_cluster(
    qtbot: QtBot, follow: Follow, record: ClusterRecord
) -> None:
    followed = follow(record)
    followed.read(10)
    before, disks = followed.simulated.world.cluster.record(), sum(len(vm.disks) for vm in record.vms)
    cases = (
        ("vm.live-migrate-ask", "Move-ClusterVirtualMachineRole", lambda lab: len(lab.tasks) == 1),
        ("vm.add-disk", "Add-VMHardDiskDrive", lambda lab: lab.tasks or sum(len(vm.disks) for vm in lab.vms) > disks),
        ("file.import-vm", "Import-VM", lambda lab: len(lab.vms) == len(record.vms) + 1),
        ("vm.memory", "Set-VMMemory", _minimum_is_lowered),
    )
    for number, (command, cmdlet, is_made) in enumerate(cases, start=1):
        dialog = _open(followed, "RDS01", command)
        if command == "vm.memory":
            dialog.form.minimum.value = 8 * GIB
        qtbot.waitUntil(lambda dialog=dialog: dialog.job.forecast.is_current and is_accepted(dialog))
        assert "Nothing is sent to PRACTICE." in _text(dialog)
        press(qtbot, dialog, "copy command")
        assert cmdlet in QGuiApplication.clipboard().text()
        press(qtbot, dialog)
        qtbot.waitUntil(lambda number=number: len(followed.rehearsals) == number)
        lab = Session.open(followed.rehearsals[-1])
        lab.close()
        assert is_made(lab.opening().record), command
        dialog.close()
    run_command(followed.app, "cluster.capacity")
    page = followed.panes.details.capacity.page
    qtbot.waitUntil(lambda: any(one.text.endswith("under Change the question.") for one in page.brief.remarks))
    assert followed.simulated.world.cluster.record() == before


def test_dialogs_show_a_job_of_somebody_else_and_nothing_current_of_a_silent_node(
    qtbot: QtBot, follow: Follow, record: ClusterRecord
) -> None:
    followed = follow(record)
    vm = followed.simulated.world.cluster.vms[followed.vm("RDS02", simulated=True)]
    followed.simulated.apply(AddDisks(vm.id, (NewDisk(DiskKind.FIXED, "logs", 40 * GIB, vm.disks[0].volume),)))
    followed.read(10)
    dialog = _open(followed, "RDS02", "vm.add-disk")
    assert "Adding a disk to RDS02" in _text(dialog)
    assert "%" not in dialog.answer.text, "A real node doesn't say whose disk a job creates."
    assert not dialog.buttons.main.isEnabled()
    assert [band.label for band in chart_of(dialog, "load").drawing.bands] == ["Adding a disk to RDS02"]
    dialog.close()
    status = status_of(followed.panes.cluster_view, vm_ref(followed.vm("RDS02")))
    assert status.icon == "clock", "It's no migration."
    assert [action.title for action in status.actions] == ["Show graph"], "hvgui can't cancel it."

    followed.simulated.silence("HV01")
    followed.read(40)
    for command in ("vm.live-migrate-ask", "vm.add-disk", "vm.memory"):
        dialog = _open(followed, "RDS01", command)
        qtbot.waitUntil(lambda dialog=dialog: "HV01 doesn't answer" in _text(dialog))
        assert "RDS01 runs on" not in _text(dialog)
        if command == "vm.memory":
            lines = [curve.measured[1] for curve in dialog.graphs.chart.curves if len(curve.measured[1])]
            assert lines
            assert all(np.isnan(values[-1]) for values in lines)
            assert dialog.graphs.node_bar.bars[0].free_bytes is None
        dialog.close()
