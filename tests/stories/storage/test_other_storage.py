"""A user tries a job on storage at another speed. The lab only changes when they say so."""

import pytest
from PySide6.QtCore import Qt

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.experiment.writing.view import WritingExperimentView
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.objects import vm_ref
from hvgui.lab.batch.cluster_source import load_cluster
from hvgui.lab.forecasts.experiments.conditions import Notice
from tests.harness.engine.tight_lab import tight_record
from tests.harness.inventories.barely_read import barely_read_record
from tests.harness.window.newcomer import Newcomer

pytestmark = pytest.mark.slow


def _open_experiment(user: Newcomer, command: str, *names: str):
    user.app.window.services.run_command(command, refs=tuple(vm_ref(user.vm(name).id) for name in names))
    dialog = user.sees(JobDialog)
    if command == "vm.add-disk":
        user.until(lambda: dialog.job.forecast.is_current)
        assert dialog.experiment.try_button.isHidden(), "a dynamically expanding disk has nothing to write"
        dialog.page["disk kind"].value = DiskKind.FIXED
        dialog.page["disk size"].value = 40 * GIB
    user.until(lambda: dialog.job.forecast.is_current and dialog.experiment.try_button.isEnabled())
    user.presses("Try other conditions")
    view = user.sees(WritingExperimentView)
    _wait_for_answer(user, view)
    return dialog, view


def _wait_for_answer(user: Newcomer, view: WritingExperimentView) -> None:
    user.until(
        lambda: view.experiment.is_current and not view.experiment.is_busy and view._drawn is view.experiment.shown
    )


@pytest.mark.parametrize(
    ("command", "names"),
    [
        ("vm.add-disk", ["FILE0001"]),
        ("vm.add-disk", ["WEB0001", "WEB0002"]),
        ("file.import-vm", ["WEB0001"]),
        ("vm.move-storage", ["APP0001", "WEB0002"]),
    ],
)
def test_answer_of_the_slider_is_that_of_the_form_after_use(qtbot, furnished, command: str, names: list[str]) -> None:
    user = Newcomer(qtbot, furnished(tight_record("4TiB")))
    dialog, view = _open_experiment(user, command, *names)
    track = view.speed.slider.track
    assert (track.notices[0], track.notices[-1]) == (Notice.YES, Notice.NO)
    assert "Other VMs may be slow below about" in view.speed.slider.accessibleDescription()

    qtbot.keyClick(view.speed.slider, Qt.Key.Key_PageUp)
    _wait_for_answer(user, view)
    tried = view.answer.brief
    fast, real = view.graphs.latency.curves[:2]
    assert fast.forecast[1].max() < real.measured[1].max() / 5
    assert user.cluster.sans[0].bytes_per_second == 400e6

    user.presses("Use in this lab")
    user.until(lambda: user.cluster.sans[0].bytes_per_second == 4e9 and not dialog.job.forecast.is_coming)
    ordinary = dialog.brief()
    assert ordinary.rating is tried.rating
    assert ordinary.figures[0].value == tried.figures[0].value


def test_assumed_speed_gets_the_time_alone_and_a_link_to_the_real_one(qtbot, furnished, tmp_path) -> None:
    user = Newcomer(qtbot, furnished(barely_read_record(tmp_path)))
    vm = next(vm for vm in user.cluster.vms.values() if vm.is_running)
    _, view = _open_experiment(user, "vm.add-disk", vm.name)

    view.set_value(view.scale, 100e6)
    _wait_for_answer(user, view)

    assert view.answer.brief.rating is not Rating.GOOD
    assert len(view.answer.brief.figures) == 1
    assert view.answer.brief.sentence == f"It would take {format_time_left(view._drawn.preview.duration_seconds)}"
    assert not any(view.speed.slider.track.notices[:3])
    assert (view.graphs.latency.isVisible(), view.use.isVisible(), view.enter_link.isVisible()) == (False, False, True)


@pytest.mark.parametrize("command", ["vm.add-disk", "vm.move-storage"])
def test_time_follows_the_slider_on_a_pool_whose_file_system_was_not_read(qtbot, furnished, command: str) -> None:
    user = Newcomer(qtbot, furnished(load_cluster("inherited-cluster").cluster.record()))
    _, view = _open_experiment(user, command, "APP6")

    view.set_value(view.scale, 200e6)
    _wait_for_answer(user, view)

    seconds = view._drawn.preview.duration_seconds
    assert seconds > 40 * GIB / 200e6
    assert view.answer.brief.sentence == f"It would take {format_time_left(seconds)}"
    assert ("NTFS" in view.answer.brief.outcome) == (command == "vm.add-disk")
    assert view.enter_link.isVisible()
