"""What is so now comes before what might happen, and what isn't known is no good news."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import Guess, TimeRange
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.widgets.uncertainty_note import without_wide_range
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.window.job_commands import open_job_dialog
from tests.harness.window.user_actions import select_object

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("vm", "trouble"),
    [
        (replace(small_vm(0, 0), vcpus=16, load=Load(cpu=LoadCurve(level=0.99))), "NODE1 is overloaded: "),
        (small_vm(0, 0, gigabytes=29), "NODE1 is low on memory: "),
    ],
    ids=["processors", "memory"],
)
def test_node_tells_its_overload_before_its_failure(qtbot, furnished, vm, trouble):
    app = furnished(small_record((vm,), nodes=3))
    app.bridge.skip_to(10 * NANOSECONDS)
    select_object(app, node_ref(0))
    line = app.window.panes.page.status_line
    qtbot.waitUntil(lambda: line.sentence.startswith(trouble) and "If NODE1 fails" in line.sentence)
    assert line.status.rating.is_trouble


@pytest.mark.parametrize("command", ["vm.add-disk", "file.import-vm", "new-vm.create"])
def test_growth_of_other_disks_is_only_a_note(qtbot, furnished, command):
    subject = guest_of(0, 3)  # A copy of over a minute would slow the others down.
    neighbors = [guest_of(1, 20), guest_of(2, 20)]
    neighbors = [replace(vm, disks=(replace(vm.disks[0], size_bytes=4_000 * GIB),)) for vm in neighbors]
    record = cluster_with(subject, *neighbors).record()
    app = furnished(replace(record, volumes=record.volumes[:1]))
    brief = open_job_dialog(qtbot, app, command, vm_ref(0)).answer.brief
    assert brief.rating is Rating.GOOD
    assert [remark.rating for remark in brief.remarks if remark.code == "overcommitted"] == [Rating.IN_PROGRESS]


@pytest.mark.parametrize(("high_seconds", "is_unknown"), [(20.0, False), (9_000.0, True)])
def test_unknown_time_is_said_and_colors_nothing(high_seconds, is_unknown):
    time_range = TimeRange(15.0, 10.0, high_seconds, Guess.STORAGE_SPEED, storage="SAN1")
    forecast = Brief(f"It will take {time_range.text}.", Rating.GOOD)
    brief = without_wide_range(forecast, time_range)
    assert (brief.rating, "an unknown time" in brief.sentence) == (Rating.GOOD, is_unknown)
