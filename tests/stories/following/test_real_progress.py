"""Halfway through a real step, its dialog tells how far it is or in which phase, and who waits."""

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind, LunUse
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.values.units import GIB
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.export.writing import export_vm
from hvgui.gui.jobs.listing.running import running_jobs
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.step_list import StepState
from hvgui.lab.drafts.disk_places import ranked_places
from hvgui.requests.storage.disks import AddDisks, NewDisk
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.stories.following.test_carrying_out import Administrator

pytestmark = pytest.mark.slow


@pytest.fixture
def admin(qtbot, follow):
    admin = Administrator(qtbot, follow, small_record(), None, is_practice=True)
    admin.allow()
    return admin


def _figure_labels(dialog):
    dialog.redraw()
    return [figure.label for figure in dialog.brief().figures]


def test_new_disk_has_a_percentage_until_another_one_begins_on_its_node(admin):
    followed = admin.followed
    dialog = admin.open_dialog(vm_ref(followed.vm("TEST")), "vm.add-disk")
    assert not dialog.page["disk source"].isVisible()
    dialog.page["disk kind"].value = DiskKind.FIXED
    dialog.page["disk size"].value = 100 * GIB
    admin.press_real(dialog)
    admin.send()
    followed.read(30)
    assert _figure_labels(dialog) == ["done", "left"]
    assert "and 6 more VMs wait" in dialog.answer.text
    (chip,) = running_jobs(followed.panes.cluster_view)
    assert 0.2 < chip.done_share == dialog.form.steps.steps[0].done_share < 0.6
    graph = dialog.graphs.graph
    assert ([band.label for band in graph.chart.drawing.bands], graph.limit.isVisible()) == (["Write"], False)
    assert graph.lower_chart.curve("Measured").measured[1][-1] == dialog.job.neighbor_wait.line()[1][-1]
    measured, forecast = graph.chart.curves
    assert measured.measured[1][-1] == pytest.approx(chip.done_share * 100 * GIB, rel=0.01)
    assert np.ptp(forecast.forecast[0]) == pytest.approx(followed.bridge.steps[0].sent.forecast_seconds)
    assert not forecast.edges, "the measured speed has replaced the range of the guess"

    truth = followed.simulated.world.cluster
    other = min(truth.vms_on(followed.node("HV03", simulated=True)))
    followed.simulated.apply(AddDisks(other, (NewDisk(DiskKind.FIXED, "other", 20 * GIB, 0),)))
    followed.read()
    assert _figure_labels(dialog) == ["elapsed"]
    assert not dialog.form.steps.steps[0].done_share
    assert (graph.chart.isHidden(), [row.name for row in graph.rows.rows]) == (True, ["Write"])
    admin.settle()
    assert dialog.job.phase is JobPhase.DONE
    dialog.redraw()
    assert not dialog.form.try_drive.isVisible(), "a real guest isn't made to write"


def test_copy_offers_what_can_be_sent_and_only_its_export_has_a_percentage(admin):
    dialog = admin.open_dialog(vm_ref(admin.followed.vm("TEST")), "file.import-vm")
    form = dialog.form
    assert not any(field.isVisible() for field in (form.generalised, form.connect_anyway, form.then_start, form.count))
    assert dialog.remedy_for(Brief("", code="not-generalised")) is None
    admin.press_real(dialog)
    admin.send()
    labels_by_step = {}
    for _ in range(60):
        admin.followed.read(3)
        if not dialog.job.phase.is_active:
            break
        labels = _figure_labels(dialog)
        labels_by_step[[step.state for step in dialog.steps.steps].index(StepState.CURRENT)] = labels
    assert labels_by_step == {0: ["exported", "left to export"], 1: ["elapsed"], 2: ["elapsed"]}
    assert [phase.stage.value for phase in dialog.job.list_measured_phases()] == ["Export", "Import", "Set up"]
    assert dialog.job.phase is JobPhase.DONE


def test_forms_offer_no_lun_no_drive_of_another_node_and_one_vm_of_an_export(qtbot, follow, tmp_path):
    record = small_record()
    *others, test = record.vms
    disk = replace(test.disks[0], volume=None, local_node=test.owner, path="D:\\VMs\\TEST.vhdx")
    test = replace(test, disks=(disk,), highly_available=False)
    spare = replace(record.luns[-1], id=len(record.luns), name="SPARE", use=LunUse.AVAILABLE, owner=test.owner)
    record = replace(record, vms=(*others, test), luns=(*record.luns, spare))
    admin = Administrator(qtbot, follow, record, None, is_practice=True)
    admin.allow()
    vm = admin.followed.bridge.cluster.vms[admin.followed.vm("TEST")]
    dialog = admin.open_dialog(vm_ref(vm.id), "vm.add-disk")
    assert any(option.place.lun is not None for option in ranked_places(dialog.job.cluster, vm, GIB))
    assert all(option.place.lun is None for option in dialog.form.volumes.options)
    dialog.reject()

    dialog = admin.open_dialog(vm_ref(vm.id), "file.import-vm")
    form = dialog.form
    form.node.value = admin.followed.node("HV01")
    form.place.value = next(option.place for option in form.volumes.options if option.place.is_local)
    form.plan_now()
    assert (form.plan.copies[0].vm.owner, form.node.control.isEnabled()) == (vm.owner, False)
    qtbot.waitUntil(lambda: dialog.buttons.real_step.isEnabled() and not dialog.job.draft.is_checking)

    exports = tmp_path / "exports"
    exports.mkdir()
    for original in others[3:5]:
        export_vm(plan_export(Cluster(record), original.id, configuration_only=True), exports)
    form.source.open(exports)
    qtbot.waitUntil(lambda: form.source.scan is not None)
    first, second = form.source.scan.machines
    assert form.source.sources == (first,)
    form.source.contents.topLevelItem(1).setCheckState(0, Qt.CheckState.Checked)
    assert form.source.sources == (second,)
