"""The main story of each of the four dialogs, from the right-click to the result. Take these as examples for a story.

A story does what a user does, by the labels on screen. It asserts states, codes and numbers, but no sentences. Details
and special cases are in the folders of the subjects.
"""

from collections.abc import Callable

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vms import sid_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.vms.guests import guest_disks
from hvgui.cluster.values.units import GIB, nanoseconds
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.shell.application import Application
from tests.harness.window.live_dialogs import chart_of
from tests.harness.window.newcomer import Newcomer


@pytest.fixture
def user(qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]) -> Newcomer:
    """A user in a lab with four nodes and 80 VMs. Its clock is paused until a job starts it."""
    return Newcomer(qtbot, furnished(sample("todays-business")))


def test_live_migration_moves_a_running_vm_to_the_selected_node(user: Newcomer) -> None:
    before = user.vm("APP02")

    user.right_clicks("APP02", "Live migrate...")
    dialog = user.sees(MigrateDialog)
    user.selects("Target node", "HOST1")

    forecast = user.reads_forecast(dialog)
    assert dialog.answer.brief.rating is Rating.GOOD
    assert user.vm("APP02").owner == user.node("HOST4").id, "a forecast moves nothing"

    user.presses("Migrate")
    user.sees_moving(dialog.graphs.memory)
    assert dialog.job.phase is JobPhase.RUNNING
    user.skips_to_end_of(dialog)

    assert dialog.job.phase is JobPhase.DONE
    assert user.vm("APP02").owner == user.node("HOST1").id
    assert user.vm("APP02").is_running
    assert user.vm("APP02").assigned_bytes == before.assigned_bytes
    result = dialog.job.shown_task.result
    assert result.connections_lost == 0
    assert result.duration_seconds == pytest.approx(forecast.duration_seconds)


def test_add_disk_gives_a_running_vm_a_formatted_disk(user: Newcomer) -> None:
    old_disks = user.vm("SQL01").disks

    user.right_clicks("SQL01", "Add disk...")
    dialog = user.sees(AddDiskDialog)
    user.types("Size", "256 GB")
    user.turns_on("Format it in the guest")

    forecast = user.reads_forecast(dialog)
    assert dialog.answer.brief.rating is Rating.GOOD
    assert user.vm("SQL01").disks == old_disks, "a forecast adds nothing"

    user.presses("Add disk")
    user.sees_moving(chart_of(dialog))
    assert dialog.job.phase is JobPhase.RUNNING
    user.skips_to_end_of(dialog)

    assert dialog.job.phase is JobPhase.DONE
    assert user.vm("SQL01").is_running
    *kept, added = guest_disks(user.vm("SQL01"))
    assert len(kept) == len(old_disks)
    assert added.disk.size_bytes == 256 * GIB
    assert [partition.letter for partition in added.contents.partitions] == ["F"]
    assert user.vm("SQL01").disks[-1].slot == forecast.vms[0].disks[-1].slot


def test_import_with_new_id_starts_a_copy_beside_the_original(user: Newcomer) -> None:
    original = user.vm("PRINT01")

    user.right_clicks("PRINT01", "Import with new ID...")
    dialog = user.sees(ImportDialog)
    user.types("Name", "PRINT09")
    user.turns_on("Generalize the guest (Sysprep)")
    user.turns_on("Start it afterward")

    forecast = user.reads_forecast(dialog)
    assert dialog.answer.brief.rating is Rating.GOOD
    assert "PRINT09" not in user.vm_names(), "a forecast imports nothing"

    user.presses("Import")
    user.sees_moving(chart_of(dialog))
    assert dialog.job.phase is JobPhase.RUNNING
    user.skips_to_end_of(dialog)

    assert dialog.job.phase is JobPhase.DONE
    copy = user.vm("PRINT09")
    assert copy.is_running
    assert copy.guid != original.guid
    assert copy.adapters[0].mac != original.adapters[0].mac
    assert sid_of(copy) != sid_of(original)
    assert copy.owner == forecast.vms[-1].owner
    assert user.vm("PRINT01").is_running


def test_dynamic_memory_takes_back_what_a_vm_does_not_need(user: Newcomer) -> None:
    static_bytes = user.vm("WEB01").assigned_bytes

    user.right_clicks("WEB01", "Dynamic Memory...")
    dialog = user.sees(DynamicMemoryDialog)
    user.turns_on("Enable Dynamic Memory")
    user.types("Minimum", "3 GB")
    user.types("Maximum", "24 GB")

    user.reads_forecast(dialog)
    forecast_seconds, forecast_bytes = dialog.graphs.chart.curve("Assigned").forecast
    assert dialog.answer.brief.rating is Rating.WARNING, "the VM has to restart"
    assert not user.vm("WEB01").memory.settings.dynamic, "a forecast changes nothing"

    user.presses("Restart and apply")
    user.sees_moving(dialog.graphs.chart)
    assert dialog.job.phase is JobPhase.RUNNING
    user.skips_to_end_of(dialog)

    assert dialog.job.phase is JobPhase.DONE
    assert user.vm("WEB01").is_running
    settings = user.vm("WEB01").memory.settings
    assert settings.dynamic
    assert (settings.minimum_bytes, settings.maximum_bytes) == (3 * GIB, 24 * GIB)

    # The guest needs less than it starts with, so the balloon takes the rest.
    user.skips_to(nanoseconds(forecast_seconds[-1]))
    assigned_bytes = user.vm("WEB01").assigned_bytes
    assert assigned_bytes == forecast_bytes[-1] < static_bytes
    user.until(lambda: dialog.graphs.gauge.shares.balloon_bytes == static_bytes - assigned_bytes)
