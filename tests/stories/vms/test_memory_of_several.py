"""Dynamic Memory for several VMs on a full node: each keeps its row, and its own cure."""

from itertools import pairwise

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QScrollBar

from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB, MIB
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import vm_ref
from tests.harness.engine.engine_world import guest, lab_record
from tests.harness.window.newcomer import Newcomer

pytestmark = pytest.mark.slow


def _guest(number, node, gigabytes):
    vm = guest(number, node, gigabytes)
    return replace(vm, guest=replace(vm.guest, system="Windows Server 2022"))


def _open(qtbot, furnished, on_node2_gb=30):
    """NODE1 has 6 GB free beside four VMs of 4 GB and one of 8 GB. NODE2 has 30 GB for VMs."""
    guests = (*(_guest(number, 0, 4) for number in range(4)), _guest(4, 0, 8), _guest(5, 1, on_node2_gb))
    user = Newcomer(qtbot, furnished(lab_record(*guests, profile=PROFILES["2022"])))
    user.app.window.services.run_command("vm.memory", refs=tuple(vm_ref(vm) for vm in range(5)))
    dialog = user.sees(JobDialog)
    _settle(user, dialog)
    return user, dialog


def _settle(user, dialog):
    user.until(lambda: not dialog.job.draft.is_checking and not dialog.job.forecast.is_coming)
    dialog.redraw()
    return sorted(dialog.rows.table.rows(), key=lambda row: row.name)


def _sizes_gb(requests):
    return {request.vm: request.settings.startup_bytes // GIB for request in requests}


def test_vm_without_room_keeps_its_row_and_its_cure_changes_no_other(qtbot, furnished):
    user, dialog = _open(qtbot, furnished)
    startup = dialog.form.startup.control
    assert (startup.text(), startup.placeholderText()) == ("", "Differs")

    qtbot.keyClicks(startup, "8")
    rows = _settle(user, dialog)
    assert (dialog.brief().rating, dialog.job.verb) == (Rating.WARNING, "&Apply to 1 VM")
    assert [bool(row.reason) for row in rows] == [False, True, True, True, False]
    assert rows[1].reason == "It needs 4 GB more. NODE1 has 6 GB free, but VM00 takes 4 GB."
    assert not [bar for bar in dialog.findChildren(QScrollBar) if bar.isVisible() and bar.maximum()]

    assert rows[1].cure.label == "Use 6 GB"
    rows[1].cure.apply()
    rows = _settle(user, dialog)
    assert _sizes_gb(dialog.job.draft.requests) == {0: 8, 1: 6}
    assert startup.text() == ""
    assert [row.cure for row in rows] == [None] * 5

    dialog.accept()
    user.until(lambda: dialog.job.phase is JobPhase.DONE)
    assert [user.cluster.vms[vm].assigned_bytes // GIB for vm in range(5)] == [8, 6, 4, 4, 8]
    assert [bool(row.reason) for row in _settle(user, dialog)] == [False, False, True, True, False]


def test_unticked_vm_gives_its_room_to_the_next_and_no_longer_makes_a_field_differ(qtbot, furnished):
    user, dialog = _open(qtbot, furnished)
    table = dialog.rows.table
    table.select(4)
    qtbot.keyClick(table.view, Qt.Key.Key_Space)
    assert dialog.form.startup.control.text() == "4 GB"

    dialog.form.startup.value = 8 * GIB
    dialog.form.steering.tick([0], is_ticked=False)
    rows = _settle(user, dialog)
    assert _sizes_gb(dialog.job.draft.requests) == {1: 8}
    assert rows[0].reason == "Keeps its settings"

    dialog.form.steering.tick(range(5), is_ticked=False)
    _settle(user, dialog)
    assert not dialog.buttons.main.isEnabled()
    assert not dialog.brief().rating.is_trouble


def test_clearing_a_field_lets_each_vm_keep_its_value(qtbot, furnished):
    user, dialog = _open(qtbot, furnished)
    startup = dialog.form.startup.control
    qtbot.keyClicks(startup, "5")
    assert len(dialog.job.draft.requests) == 5

    qtbot.keyClick(startup, Qt.Key.Key_Backspace)
    _settle(user, dialog)
    assert (dialog.job.draft.requests, dialog.job.draft.input_error, startup.text()) == ((), "", "")


def test_mistake_in_the_form_has_its_cure_on_the_card_alone(qtbot, furnished):
    user, dialog = _open(qtbot, furnished, on_node2_gb=2)
    dialog.form.steering.tick([4], is_ticked=False)
    dialog.form.startup.value = 4 * GIB + 101 * MIB
    assert [row.cure for row in _settle(user, dialog)] == [None] * 5

    user.presses("Round up")
    _settle(user, dialog)
    assert [request.settings.startup_bytes for request in dialog.job.draft.requests] == [4 * GIB + 102 * MIB] * 4


def test_rows_can_still_be_steered_when_no_vm_has_room(qtbot, furnished):
    user, dialog = _open(qtbot, furnished)
    dialog.form.startup.value = 20 * GIB
    rows = _settle(user, dialog)
    assert dialog.brief().rating is Rating.BAD
    assert dialog.stage.room.isVisible()
    assert dialog.rows.table.isVisible()
    # The largest VM can't grow beside the others, and a size that all reach would shrink it.
    assert dialog.refusal.cures == []
    assert [row.cure.label for row in rows] == ["Use 10 GB"] * 4 + ["Use 14 GB"]


def test_restarts_take_turns_in_their_lanes(qtbot, furnished):
    user, dialog = _open(qtbot, furnished)
    dialog.form.dynamic.control.click()
    rows = _settle(user, dialog)
    assert dialog.job.verb == "&Restart 5 VMs and apply"
    lanes = [row.stretches for row in rows]
    assert all(earlier[-1].end_ns <= later[0].start_ns for earlier, later in pairwise(lanes))
    assert len({row.takes for row in rows}) == 1


def test_restart_that_waits_is_canceled_in_its_row(qtbot, furnished):
    user, dialog = _open(qtbot, furnished)
    assert not dialog.form.trial.isVisible()
    dialog.form.dynamic.control.click()
    _settle(user, dialog)
    job = dialog.job
    last = job.draft.requests[-1]
    job.send()
    user.until(lambda: job.phase is JobPhase.RUNNING)
    dialog.redraw()
    dialog.rows.table.view.cancel_pressed.emit(dialog.rows.table.model.keys.index(last.vm))
    user.until(lambda: job.canceled_rows)
    user.skips_to_end_of(dialog)

    assert not user.cluster.vms[last.vm].memory.settings.dynamic
    assert last not in [command.request for command in job.sent_commands]
    assert dialog.brief().sentence == f"{len(job.parts) - 1} of {len(job.parts)} have succeeded."
