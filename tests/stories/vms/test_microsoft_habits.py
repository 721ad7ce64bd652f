"""What administrators do by habit with a VM: Move, Configure role, and memory in MB."""

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QMenu

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.forms.vm_memory_field import VmMemoryField
from hvgui.gui.widgets.question import RequestQuestion
from tests.harness.window.user_actions import (
    cluster_of,
    is_accepted,
    run_command,
    select_object,
    trigger,
    visible_widget,
)

pytestmark = pytest.mark.slow


def _lab(furnished, change=lambda vm: vm):
    """Open the small business on the newest release, with a change to SQL01, and select that VM."""
    record = sample("small-business")
    vms = tuple(change(vm) if vm.name == "SQL01" else vm for vm in record.vms)
    app = furnished(replace(record, vms=vms, profile=PROFILES["2025"]))
    sql = next(vm for vm in cluster_of(app).vms.values() if vm.name == "SQL01")
    select_object(app, vm_ref(sql.id))
    return app, sql


def _submenu(app, name):
    menu = app.window.registry.context_menu(app.window).findChild(QMenu, f"menu {name}")
    return {action.text(): action for action in menu.actions() if action.text()}


def _type(qtbot, line, text):
    line.setFocus()
    line.selectAll()
    qtbot.keyClicks(line, text)
    qtbot.keyClick(line, Qt.Key.Key_Tab)


def test_move_says_which_entry_shuts_the_vm_down(furnished):
    app, _ = _lab(furnished)
    ways = ["Live migrate...", "Quick migrate...", "Move storage..."]
    assert list(_submenu(app, "move")) == [*ways, "Shut down and move..."]
    assert "Configure role" not in _submenu(app, "manage")
    off = next(vm for vm in cluster_of(app).vms.values() if vm.state is VmState.OFF)
    select_object(app, vm_ref(off.id))
    assert list(_submenu(app, "move")) == [*ways, "Move to another node..."]


def test_configure_role_makes_a_vm_highly_available(qtbot, furnished):
    app, sql = _lab(furnished, lambda vm: replace(vm, highly_available=False))
    trigger(_submenu(app, "manage")["Configure role"])
    visible_widget(app, RequestQuestion).buttons.main.click()
    qtbot.waitUntil(lambda: cluster_of(app).vms[sql.id].highly_available)
    assert "Configure role" not in _submenu(app, "manage")


@pytest.mark.parametrize("volumes", [(0, 1), (0, 0)])
def test_move_storage_says_when_it_gathers_disks(qtbot, furnished, volumes):
    def spread(vm):
        disks = (replace(disk, volume=volume) for disk, volume in zip(vm.disks, volumes, strict=False))
        return replace(vm, disks=tuple(disks))

    app, _ = _lab(furnished, spread)
    trigger(_submenu(app, "move")["Move storage..."])
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: bool(dialog.answer.brief.figures))
    says_so = "SQL01 has disks on Volume1 and Volume2. This gathers all of them on" in dialog.answer.text
    assert says_so is (volumes == (0, 1))


@pytest.mark.parametrize(("command", "name"), [("vm.memory", "startup"), ("new-vm.create", "new vm memory")])
def test_nothing_is_applied_until_the_unit_is_selected(qtbot, furnished, command, name):
    app, _ = _lab(furnished)
    run_command(app, command)
    dialog = visible_widget(app, JobDialog)
    line = dialog.findChild(VmMemoryField, name)
    _type(qtbot, line, "3072")
    qtbot.waitUntil(lambda: "Did you mean 3,072 MB?" in dialog.answer.text)
    assert not dialog.buttons.main.isEnabled()
    assert dialog.focusWidget() is line.question.megabytes
    qtbot.keyClick(line.question.megabytes, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: is_accepted(dialog))
    assert line.amount == 3 * GIB
    assert not cluster_of(app).tasks, "Enter only answers the question"


def test_simulated_demand_waits_for_its_unit(qtbot, furnished):
    app, sql = _lab(furnished)
    run_command(app, "vm.memory")
    line = visible_widget(app, JobDialog).findChild(VmMemoryField, "demand")
    _type(qtbot, line, "1024")
    line.editingFinished.emit()
    assert not app.bridge.pace.playing
    line.question.megabytes.click()
    level = GIB / sql.memory.settings.startup_bytes
    qtbot.waitUntil(lambda: cluster_of(app).vms[sql.id].load.memory.level == pytest.approx(level))
