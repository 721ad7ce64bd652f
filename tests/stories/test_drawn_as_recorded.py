"""The four dialogs in a lab in which no two figures are alike, so that the law of drawings can tell them apart."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import Clients, MemoryRegion, MemorySettings, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.afterward import RowTopic
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.engine_world import NODE1, NODE2
from tests.harness.engine.storage_labs import busy_guest, storage_record
from tests.harness.window.drawing_laws import drawn_pairs, listed_pairs
from tests.harness.window.drawings.pairs import delay_ns_of
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import wait_for_color

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]


def uneven_lab(fast_node=NODE1):
    """VM00 has four different sizes of memory, and one node's links are ten times as fast as the other's."""
    vm = busy_guest(0, iops=200)
    settings = MemorySettings(dynamic=True, startup_bytes=2 * GIB, minimum_bytes=GIB, maximum_bytes=6 * GIB)
    memory = replace(vm.memory, settings=settings, regions=(MemoryRegion("hot", GIB // 4, 3e6),))
    vm = replace(vm, memory=memory, clients=Clients(video=VideoStream()))
    original = replace(busy_guest(2), state=VmState.OFF)
    original = replace(original, disks=(replace(original.disks[0], file_bytes=2 * GIB),))
    record = storage_record(vm, busy_guest(1, iops=500), original, nodes=2)
    links = [replace(link, bytes_per_second=GIGABIT * (10 if link.node == fast_node else 1)) for link in record.links]
    volumes = [replace(volume, size_bytes=900 * GIB) for volume in record.volumes]
    return replace(record, links=tuple(links), volumes=tuple(volumes))


def user_in(qtbot, furnished, record) -> Newcomer:
    user = Newcomer(qtbot, furnished(record))
    user.skips_to(3 * NANOSECONDS)
    return user


def compared(user: Newcomer, dialog: JobDialog) -> set[str]:
    """Return what the law has compared in the dialog as it is now. The fixture of all stories judges the result."""
    user.until(lambda: not dialog.job.draft.is_checking and not dialog.job.forecast.is_coming)
    dialog.redraw()
    return {pair.subject for pair in (*drawn_pairs(dialog), *listed_pairs(dialog))}


@pytest.mark.parametrize("fast_node", [NODE1, NODE2])
def test_migration_lists_its_network_and_draws_its_passes(qtbot, furnished, fast_node) -> None:
    user = user_in(qtbot, furnished, uneven_lab(fast_node))
    user.app.window.services.ask_migration((0,), TaskKind.LIVE_MIGRATION, NODE2)
    dialog = user.sees(JobDialog)
    lines = {"the memory left at the start", "an end of the setup or the blackout", "the height of Pass 1"}
    assert compared(user, dialog) >= {*lines, "the speed of a network", "a node's row"}
    assert compared(user, dialog) >= {"the memory before the start", "the figure 'in all'"}
    dialog.graphs.buttons[dialog.graphs.network].click()
    assert compared(user, dialog) >= {"the area below the network's line", "the line of the memory's changes"}
    assert dialog.graphs.network.curve("Memory changes").forecast[1].any(), "zeros are right in any unit"
    user.skips_to(user.app.bridge.time_ns + NANOSECONDS // 2)
    assert "the end of the memory's changes" in compared(user, dialog)
    assert delay_ns_of(dialog) > 0, "only a forecast that is older than the present has to be moved"
    dialog.graphs.buttons[dialog.graphs.buffer].click()
    assert compared(user, dialog) >= {"the dent in the buffer", "the moment of the dent"}
    dialog.graphs.buttons[dialog.graphs.memory].click()

    wait_for_color(dialog)

    dialog.accept()
    user.skips_to_end_of(dialog)

    assert compared(user, dialog) >= {*lines, "the bar of the blackout"}


def test_several_migrations_get_their_lanes_and_rows(qtbot, furnished) -> None:
    user = user_in(qtbot, furnished, uneven_lab())
    user.app.window.services.ask_migration((0, 1), TaskKind.LIVE_MIGRATION, NODE2)
    dialog = user.sees(JobDialog)
    lanes = {"the end of a lane's bar", "the names in a row", "the time in a row"}
    assert compared(user, dialog) >= {*lanes, "the size in a row"}
    assert "the memory left at the start" in compared(user, dialog)

    dialog.accept()
    user.skips_to_end_of(dialog)

    assert compared(user, dialog) >= {*lanes, "the blackout in a row"}


def test_migration_that_waits_for_memory_is_drawn_after_the_one_that_frees_it(qtbot, furnished) -> None:
    owners_and_sizes = ((0, 16), (1, 12), (1, 12), (2, 20))
    vms = tuple(small_vm(number, owner, gigabytes=size) for number, (owner, size) in enumerate(owners_and_sizes))
    user = user_in(qtbot, furnished, small_record(vms, nodes=3))
    user.app.window.services.ask_migration((0, 1), TaskKind.LIVE_MIGRATION, None)
    dialog = user.sees(JobDialog)
    assert "the end of a lane's bar" in compared(user, dialog)
    assert [request.vm for request in dialog.job.draft.second_round] == [0]

    dialog.several_vms.table.opened.emit(0)

    assert "an end of the setup or the blackout" in compared(user, dialog)
    assert dialog.graphs.memory.shown_span[1] >= dialog.graphs.memory.drawing.bands[-1].end_seconds


def test_several_copies_are_listed_as_the_lab_has_them(qtbot, furnished) -> None:
    user = user_in(qtbot, furnished, uneven_lab())
    user.right_clicks("VM02", "Import with new ID...")
    dialog = user.sees(JobDialog)
    dialog.form["copy count"].value = 2
    dialog.form["copy then start"].value = False
    assert compared(user, dialog) >= {"the time of a row", "the node of a row", "the Unique ID of the original"}
    assert compared(user, dialog) >= {"the node of a new VM", "the size of a new VM"}

    dialog.accept()
    user.skips_to_end_of(dialog)

    assert compared(user, dialog) >= {"the node of a new VM", "the status of a new VM"}


def test_import_onto_a_nearly_full_volume_counts_each_copy_and_its_memory_file(qtbot, furnished) -> None:
    record = uneven_lab()
    volumes = tuple(replace(volume, used_bytes=volume.size_bytes - 30 * GIB) for volume in record.volumes)
    user = user_in(qtbot, furnished, replace(record, volumes=volumes))
    user.right_clicks("VM02", "Import with new ID...")
    dialog = user.sees(JobDialog)
    figures = set()
    for will_start in (False, True):
        dialog.form["copy then start"].value = will_start
        assert "the figure 'space left'" in compared(user, dialog)
        figures.add(dialog.answer.brief.figures[-1].value)
    assert len(figures) == 2

    dialog.form["copy count"].value = 2
    assert "the figure 'space left'" in compared(user, dialog)
    assert dialog.answer.brief.figures[-1].value not in figures


def test_several_disks_get_their_rows_and_their_space(qtbot, furnished) -> None:
    user = user_in(qtbot, furnished, uneven_lab())
    user.app.window.services.run_command("vm.add-disk", refs=(vm_ref(0), vm_ref(1)))
    dialog = user.sees(JobDialog)
    dialog.form["disk kind"].value = DiskKind.FIXED
    dialog.form["disk size"].value = 2000 * GIB
    assert compared(user, dialog) >= {"whether a block overhangs", "the gray part of a volume"}
    dialog.form["disk size"].value = 70 * GIB
    assert compared(user, dialog) >= {"the phases", "the time of a row", "the place of a row"}

    dialog.banner.afterward.items[RowTopic.SPACE].click()
    assert "the space with the job" in compared(user, dialog)


def test_dynamic_memory_draws_its_limits_and_its_samples(qtbot, furnished) -> None:
    user = user_in(qtbot, furnished, uneven_lab())
    user.right_clicks("VM00", "Dynamic Memory...")
    dialog = user.sees(JobDialog)

    limits = {"the limit 'Minimum'", "the limit 'Maximum'"}
    assert compared(user, dialog) >= {*limits, "the line 'Assigned'", "the line 'Demand'", "the guest's demand"}
    assert compared(user, dialog) >= {"a VM's block", "the gray part of a node"}


@pytest.mark.parametrize("entry", ["Add disk...", "Import with new ID..."])
def test_storage_job_draws_its_stage_before_during_and_after(qtbot, furnished, entry: str) -> None:
    user = user_in(qtbot, furnished, uneven_lab())
    user.right_clicks("VM00" if entry == "Add disk..." else "VM02", entry)
    dialog = user.sees(JobDialog)
    if entry == "Add disk...":
        assert any(subject.startswith("the line '") for subject in compared(user, dialog))
        dialog.form["disk kind"].value = DiskKind.FIXED
        dialog.form["disk size"].value = 3 * GIB
        assert compared(user, dialog) >= {"the space for a disk", "a volume's card", "the figure 'in all'"}
        assert "the figure 'space left'" in compared(user, dialog)
    else:
        assert compared(user, dialog) >= {"the figure 'to copy'", "the figure 'copy time'"}
    latency = {"the limit 'Slow, 20 ms'", "the top of the latency's range"}
    assert compared(user, dialog) >= {*latency, "the phases", "the end of the forecast line", "the use of a volume"}

    wait_for_color(dialog)

    dialog.accept()
    user.until(lambda: dialog.job.phase is JobPhase.RUNNING)
    user.skips_to(user.app.bridge.time_ns + 10 * NANOSECONDS)
    assert "what is written" in compared(user, dialog)
    user.presses("Traffic")
    assert compared(user, dialog) >= {"the limit 'Limit of SAN'", "the line 'VMs'"}
    user.presses("Progress")

    user.skips_to_end_of(dialog)
    assert compared(user, dialog) >= {"the phases", "what a finished job has written"}
