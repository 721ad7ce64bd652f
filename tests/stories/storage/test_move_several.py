"""Move storage for several VMs: their targets are planned together, and each keeps its row up to the result."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.table_rows import tick_only

pytestmark = pytest.mark.slow


def _open(qtbot, furnished, *vms):
    """Volume2 has 74 GB free, and is critically full with 43 GB more."""
    user = Newcomer(qtbot, furnished(cluster_with(*vms, guest_of(9, 950, VOLUME2)).record()))
    user.app.window.services.run_command("vm.move-storage", refs=tuple(vm_ref(vm.id) for vm in vms))
    return user, user.sees(JobDialog)


def _moving(user, dialog, *vms):
    job = dialog.job
    user.until(lambda: [move.vm for move in job.draft.requests] == list(vms) and not job.forecast.is_coming)
    dialog.redraw()
    return sorted(dialog.table.rows(), key=lambda row: row.name)


def test_most_vms_move_and_the_others_keep_their_rows(qtbot, furnished) -> None:
    saved = replace(guest_of(3, 10), state=VmState.SAVED, assigned_bytes=0)
    user, dialog = _open(qtbot, furnished, guest_of(0, 65), guest_of(1, 10), guest_of(2, 10), saved)
    rows = _moving(user, dialog, 1, 2)
    assert rows[0].reason.startswith("It needs 65 GB. Volume2 has 74 GB free, but VM01 and VM02 take 20 GB")
    assert "because it is saved" in rows[3].reason
    assert (dialog.brief().rating, dialog.job.verb) == (Rating.WARNING, "&Move 2 VMs")

    dialog.table.model.steering.pin(0, StoragePlace(VOLUME2))
    assert "VM00 takes 65 GB" in _moving(user, dialog, 0)[1].reason
    dialog.table.select(0)
    qtbot.keyClick(dialog.table.view, Qt.Key.Key_Space)
    assert _moving(user, dialog, 1, 2)[0].reason == "Stays on Volume1"

    dialog.accept()
    user.skips_to_end_of(dialog)
    dialog.redraw()
    assert set(user.cluster.vms_on_volume(VOLUME1)) == {0, 3}
    assert [row.rating for row in dialog.table.rows()[2:]] == [Rating.GOOD] * 2
    assert not dialog.form.steps.isVisible(), "The left side doesn't repeat the rows."


def test_table_stays_while_no_row_is_selected(qtbot, furnished) -> None:
    user, dialog = _open(qtbot, furnished, guest_of(0, 10), guest_of(1, 10))
    _moving(user, dialog, 0, 1)
    tick_only(dialog)
    assert len(_moving(user, dialog)) == 2
    assert dialog.table.isVisible()
    assert dialog.job.why_not_send() == dialog.brief().sentence == "Select at least one VM."


def test_rows_say_so_if_there_is_no_other_volume(qtbot, furnished) -> None:
    cluster = cluster_with(guest_of(0, 10), guest_of(1, 10))
    del cluster.volumes[VOLUME2]
    user = Newcomer(qtbot, furnished(cluster.record()))
    user.app.window.services.run_command("vm.move-storage", refs=(vm_ref(0), vm_ref(1)))
    dialog = user.sees(JobDialog)
    dialog.form.use_best_for_each()
    assert {row.reason for row in _moving(user, dialog)} == {"No other volume is known to have space."}
