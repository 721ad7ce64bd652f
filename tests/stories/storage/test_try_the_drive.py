"""The default Add disk: the volume's space before the click, and Try the new drive after it."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt

from hvgui import Lab
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import known_room
from hvgui.cluster.rules.vms.guests import is_linux
from hvgui.cluster.values.units import GIB, NANOSECONDS, format_bytes
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.job_dialogs import open_job
from hvgui.lab.batch.runbook import runbook_of
from hvgui.requests.vms.lifecycle import TurnOffVm
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.drawn_text import drawn_text
from tests.harness.window.live_dialogs import assert_in_view
from tests.harness.window.user_actions import cluster_of, press, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

SAMPLE = "small-business-2"
CREEPING = 0.001
"""The clock then only moves when the story skips."""


def _opens(qtbot, app, name="FILE01"):
    select_object(app, vm_ref(next(vm.id for vm in cluster_of(app).vms.values() if vm.name == name)))
    run_command(app, "vm.add-disk")
    dialog = visible_widget(app, AddDiskDialog)
    app.bridge.session.set_speed(CREEPING)
    qtbot.waitUntil(lambda: _is_judged(dialog.job))
    dialog.redraw()
    return dialog


def _is_judged(job):
    return job.forecast.is_current and not job.forecast.is_coming


def _finishes(qtbot, job):
    qtbot.waitUntil(lambda: job.phase is not JobPhase.DRAFTING and job.phase is not JobPhase.SENT)
    _skips(qtbot, job.bridge, 600)
    qtbot.waitUntil(lambda: job.phase.is_over)


def _skips(qtbot, bridge, seconds):
    end_ns = (bridge.time_ns // NANOSECONDS + seconds) * NANOSECONDS

    def has_arrived():
        bridge.session.skip_to(end_ns)  # Again and again, because a late request ends a skip early.
        return bridge.time_ns >= end_ns

    qtbot.waitUntil(has_arrived)


def _adds(qtbot, dialog):
    """Add the form's disk, and return the panel with its first forecast."""
    press(qtbot, dialog)
    qtbot.waitUntil(lambda: dialog.job.phase is JobPhase.RUNNING)
    _skips(qtbot, dialog.bridge, 10)
    panel = dialog.form.try_drive
    qtbot.waitUntil(lambda: panel.job is not None and _is_judged(panel.job))
    dialog.redraw()
    return panel


def _types(qtbot, panel, text):
    panel.size_field.selectAll()
    qtbot.keyClicks(panel.size_field, text)


def _writes(qtbot, panel, seconds):
    panel.button.click()
    qtbot.waitUntil(lambda: panel.job.phase is JobPhase.RUNNING)
    _skips(qtbot, panel.job.bridge, seconds)


def _reads(qtbot, dialog, words):
    def says():
        dialog.redraw()
        assert words in dialog.answer.text

    qtbot.waitUntil(says)


def _file_bytes(dialog):
    return dialog.job.vm.disks[-1].file_bytes


def test_traffic_stands_above_the_disk_on_its_volume(qtbot, furnished):
    dialog = _opens(qtbot, furnished(sample(SAMPLE)))
    picture = dialog.graphs.disk
    assert_in_view(qtbot, dialog, dialog.graphs.graph.chart, min_height=80)
    assert picture.isVisible()
    assert dialog.graphs.graph.chart.accessibleName() == "What FILE01 reads and writes"
    assert "It can grow to 100 GB" in drawn_text(picture)

    dialog.form["disk size"].value = 2000 * GIB
    dialog.redraw()
    missing_bytes = 2000 * GIB - known_room(dialog.job.cluster, dialog.job.place)
    assert f"{format_bytes(missing_bytes)} more than {picture.bar.name} has" in drawn_text(picture)


def test_write_is_forecast_drawn_stopped_and_undone(qtbot, furnished):
    app = furnished(sample(SAMPLE))
    dialog = _opens(qtbot, app)
    assert not dialog.form.try_drive.isVisible()
    panel = _adds(qtbot, dialog)
    stage = dialog.graphs.graph
    assert dialog.answer.brief.sentence == "The disk was added to FILE01"
    empty_bytes = _file_bytes(dialog)
    wanted_bytes = panel.job.wanted_bytes
    speed = wanted_bytes / panel.job.forecast.preview.duration_seconds

    _writes(qtbot, panel, 4)
    _reads(qtbot, dialog, "FILE01 writes to F:")
    assert empty_bytes < _file_bytes(dialog) < empty_bytes + wanted_bytes
    assert dialog.answer.brief.figures[0].value == format_bytes(_file_bytes(dialog))
    assert dialog.graphs.disk.bar.claims[0].filled_bytes == _file_bytes(dialog)
    assert stage.chart.curve("F:").measured[1][-1] == pytest.approx(speed, rel=0.1)
    assert_in_view(qtbot, dialog, stage.chart)

    assert panel.button.text() == "&Stop"
    panel.button.click()
    _reads(qtbot, dialog, "Writing to F: in FILE01 was stopped after")
    assert _file_bytes(dialog) > empty_bytes

    run_command(app, "edit.undo")
    qtbot.waitUntil(lambda: panel.job.phase is JobPhase.RUNNING)
    qtbot.waitUntil(app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    qtbot.waitUntil(lambda: panel.job.phase is JobPhase.DRAFTING)
    dialog.redraw()
    assert _file_bytes(dialog) == dialog.graphs.disk.bar.claims[0].filled_bytes == empty_bytes
    qtbot.waitUntil(app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    _reads(qtbot, dialog, "FILE01 gets another disk")
    assert not panel.isVisible()


def test_two_writes_add_up_also_after_reopening_and_are_no_steps(qtbot, furnished, tmp_path):
    app = furnished(sample(SAMPLE))
    dialog = _opens(qtbot, app)
    panel = _adds(qtbot, dialog)
    empty_bytes = dialog.job.vm.disks[-1].contents.used_bytes
    for size in ("2", "3"):
        _types(qtbot, panel, size)
        qtbot.keyClick(panel.size_field, Qt.Key.Key_Return)  # It comes before the answer, and waits for it.
        _finishes(qtbot, panel.job)
        _reads(qtbot, dialog, f"FILE01 has written {size} GB to F:")
    assert dialog.answer.brief.afterward, "how long the volume lasts now"
    disk = dialog.job.vm.disks[-1]
    assert disk.contents.used_bytes == empty_bytes + 5 * GIB
    app.window.close()
    app.close()
    reopened = Lab.open(tmp_path / "own.hvlab")
    assert reopened.vms["FILE01"].disks[-1] == disk
    assert [step.title for step in runbook_of(tmp_path / "own.hvlab").steps] == ["Add a disk to FILE01"]


def test_card_warns_before_a_write_fills_the_volume(qtbot, furnished):
    record = sample(SAMPLE)
    volumes = tuple(replace(volume, used_bytes=volume.size_bytes - 10 * GIB) for volume in record.volumes)
    dialog = _opens(qtbot, furnished(replace(record, volumes=volumes)))
    panel = _adds(qtbot, dialog)
    assert panel.job.wanted_bytes < 10 * GIB, "the proposal fits"
    _types(qtbot, panel, "30")
    _reads(qtbot, dialog, "9 VMs would pause within a minute")
    assert "hours" not in dialog.answer.text, "That is how long the volume lasts without the write."
    assert dialog.answer.brief.rating is Rating.BAD
    assert panel.button.text() == "&Write anyway"
    qtbot.keyClick(panel.size_field, Qt.Key.Key_Return)
    assert panel.job.phase is JobPhase.DRAFTING
    panel.button.click()
    _finishes(qtbot, panel.job)
    _reads(qtbot, dialog, "is full")
    assert dialog.job.vm.state is VmState.PAUSED_CRITICAL
    assert cut_texts(dialog) == []


def test_write_that_is_impossible_says_why(qtbot, furnished):
    app = furnished(sample(SAMPLE))
    dialog = _opens(qtbot, app)
    panel = _adds(qtbot, dialog)
    for text, words in (("100", "F: in FILE01 only has a little less than 100 GB free"), ("much", "much")):
        _types(qtbot, panel, text)
        _reads(qtbot, dialog, words)
        assert not panel.button.isEnabled()
        assert words in panel.button.toolTip()
    _types(qtbot, panel, "1")
    app.bridge.submit(TurnOffVm(dialog.job.vm.id))
    _reads(qtbot, dialog, "can't write because it is off")


def test_write_goes_on_without_its_dialog_and_opens_from_tasks(qtbot, furnished):
    app = furnished(sample(SAMPLE))
    dialog = _opens(qtbot, app)
    panel = _adds(qtbot, dialog)
    _writes(qtbot, panel, 2)
    job = panel.job
    assert open_job(app.window.context, job.task)
    assert not app.window.findChildren(RequestDialog), "the open dialog comes to the front"
    dialog.close()
    assert open_job(app.window.context, job.task)
    alone = visible_widget(app, RequestDialog)
    _reads(qtbot, alone, "FILE01 writes to F:")
    _finishes(qtbot, job)
    _reads(qtbot, alone, "FILE01 has written")
    assert cut_texts(alone) == []


def test_linux_guest_is_told_to_mount_by_uuid(qtbot, furnished):
    record = sample("todays-business")
    name = next(vm.name for vm in record.vms if is_linux(vm.guest) and vm.is_running)
    dialog = _opens(qtbot, furnished(record), name)
    _reads(qtbot, dialog, "Mount each new disk by its UUID.")
    assert dialog.answer.brief.rating is Rating.GOOD
    assert "mount it by its UUID" in dialog.buttons.powershell.commands
    _adds(qtbot, dialog)
    _reads(qtbot, dialog, "Mount it by its UUID.")
