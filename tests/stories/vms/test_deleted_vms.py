"""VMs that are deleted while they are shown and come back with undo; duplicate guests and templates in the tree."""

import uuid
from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import Phase
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState, computer_name_of, sid_of
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.values.ids import VmId
from hvgui.gui.details.summary_tab import SummaryTab
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.panes.lab_panes import LabPanes
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.clusters.small_cluster import CLIENTS
from tests.harness.engine.storage_labs import busy_guest, storage_record
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.user_actions import open_settings, press, reveal, trigger

pytestmark = pytest.mark.slow

VM, OTHER = VmId(0), VmId(1)
Furnish = Callable[[ClusterRecord], Application]


def _bridge(app: Application) -> Bridge:
    assert app.bridge is not None
    return app.bridge


def _panes(app: Application) -> LabPanes:
    assert app.window.panes is not None
    return app.window.panes


def _off(number: int) -> VirtualMachine:
    return replace(busy_guest(number), state=VmState.OFF, assigned_bytes=0)


def _tab(app: Application, title: str) -> None:
    tabs = _panes(app).details.tabs
    names = [tabs.tabText(number) for number in range(tabs.count())]
    tabs.setCurrentIndex(names.index(title))


def _open_dialog(qtbot: QtBot, app: Application, command: str, name: str) -> QDialog:
    action = app.window.registry.actions[command]
    qtbot.waitUntil(action.isEnabled)
    trigger(action)
    found = [one for one in app.window.findChildren(QDialog, name) if one.isVisible()]
    assert found, name
    return found[-1]


def _delete(qtbot: QtBot, app: Application, vm: VmId = VM) -> None:
    _bridge(app).submit(DeleteVm(vm=vm))
    qtbot.waitUntil(lambda: vm not in _bridge(app).cluster.vms)


def _tree_text(app: Application, vm: VmId, column: int) -> str:
    model = _panes(app).model
    index = model.index_of_ref(vm_ref(vm))
    return str(model.data(index.siblingAtColumn(column), int(Qt.ItemDataRole.DisplayRole)))


@pytest.mark.parametrize(
    ("command", "name"),
    [
        ("vm.settings", "settings dialog"),
        ("vm.rename", "rename vm"),
        ("vm.snapshot", "name snapshot dialog"),
        ("vm.add-disk", "add disks dialog"),
        ("vm.export", "export vm dialog"),
    ],
)
def test_a_dialog_closes_with_its_vm_and_says_so(qtbot: QtBot, furnished: Furnish, command: str, name: str) -> None:
    app = furnished(on_release(storage_record(_off(0), _off(1)), PROFILES["2022"]))
    _panes(app).reveal(vm_ref(VM))
    dialog = _open_dialog(qtbot, app, command, name)
    gone: list[int] = []
    dialog.finished.connect(gone.append)
    _delete(qtbot, app)
    qtbot.waitUntil(lambda: gone == [0])
    assert "VM00 is no longer in the cluster" in app.window.notice.text
    assert app.window.context.refs == ()
    qtbot.waitUntil(lambda: _panes(app).details.ref.kind.name == "CLUSTER")


@pytest.mark.parametrize("tab", ["Summary", "Graphs", "Snapshots", "Disks", "Properties"])
def test_page_of_a_deleted_vm_closes_and_undo_restores_it(qtbot: QtBot, furnished: Furnish, tab: str) -> None:
    app = furnished(storage_record(_off(0), _off(1)))
    bridge, panes = _bridge(app), _panes(app)
    bridge.session.play()
    reveal(panes, vm_ref(VM))
    _tab(app, tab)
    qtbot.waitUntil(lambda: bridge.time_ns > 0)
    _delete(qtbot, app)
    # A command in that moment finds an empty selection, not a deleted VM.
    app.window.registry.refresh()
    assert not app.window.registry.actions["vm.start"].isEnabled()
    qtbot.waitUntil(lambda: not panes.model.index_of_ref(vm_ref(VM)).isValid())
    assert panes.details.ref.kind.name == "CLUSTER"
    undo = app.window.registry.actions["edit.undo"]
    qtbot.waitUntil(undo.isEnabled)
    trigger(undo)
    qtbot.waitUntil(lambda: VM in bridge.cluster.vms)
    qtbot.waitUntil(lambda: panes.model.index_of_ref(vm_ref(VM)).isValid())
    reveal(panes, vm_ref(VM))
    assert panes.details.ref == vm_ref(VM)
    app.window.registry.refresh()
    assert app.window.registry.actions["vm.start"].isEnabled()


def test_disk_management_closes_with_its_vm(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest(0), _off(1)))
    bridge = _bridge(app)
    bridge.session.set_speed(600.0)
    bridge.session.play()
    _panes(app).reveal(vm_ref(VM))
    dialog = _open_dialog(qtbot, app, "vm.disk-management", "disk management")
    gone: list[int] = []
    dialog.finished.connect(gone.append)
    trigger(app.window.registry.actions["vm.shut-down"])
    vms = bridge.cluster.vms
    qtbot.waitUntil(lambda: vms[VM].state is VmState.OFF and vms[VM].task is None)
    _delete(qtbot, app)
    qtbot.waitUntil(lambda: gone == [0])


def test_canceled_clone_disappears_while_selected(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0), _off(1)))
    bridge, panes = _bridge(app), _panes(app)
    bridge.session.play()
    bridge.submit(CloneVm(vm=VM, name="COPY", guid=str(uuid.UUID(int=7))))
    qtbot.waitUntil(lambda: VmId(2) in bridge.cluster.vms)
    qtbot.waitUntil(lambda: panes.model.index_of_ref(vm_ref(2)).isValid())
    reveal(panes, vm_ref(2))
    _tab(app, "Graphs")
    task = next(iter(bridge.cluster.tasks.values()))
    assert task.phase is Phase.COPYING_FILES
    row = panes.task_model.index(0, 2)
    qtbot.waitUntil(lambda: "Copying files, file 1" in str(row.data()))
    cancel = app.window.registry.actions["task.cancel"]
    qtbot.waitUntil(cancel.isEnabled)
    trigger(cancel)
    qtbot.waitUntil(lambda: VmId(2) not in bridge.cluster.vms)
    qtbot.waitUntil(lambda: panes.details.ref.kind.name == "CLUSTER")
    assert panes.task_model.index(0, 0).data() == "COPY"


def _twins() -> ClusterRecord:
    first, second = busy_guest(0), busy_guest(1, 1)
    guest = replace(first.guest, identity=first.guid, computer_name="VM00")
    adapter = NetworkAdapter("Network Adapter", "00-15-5D-00-00-F0", CLIENTS)
    return storage_record(replace(first, guest=guest), replace(second, guest=guest, adapters=(adapter,)), busy_guest(2))


def test_duplicate_guests_on_one_network_are_marked_until_one_stops(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_twins())
    bridge, panes = _bridge(app), _panes(app)
    bridge.session.set_speed(600.0)
    bridge.session.play()
    model = panes.model
    tip = str(model.data(model.index_of_ref(vm_ref(OTHER)), int(Qt.ItemDataRole.ToolTipRole)))
    assert "The computer name VM00 and the SID are also used by" in tip
    assert "Generalize the guest with Sysprep, or shut it down" in tip
    reveal(panes, vm_ref(OTHER))
    _tab(app, "Properties")
    finish_deferred_work()
    summary = panes.details.findChildren(SummaryTab)[0]
    said = {one.property("caption"): one.text() for one in summary._values}
    assert said["SID"] == sid_of(bridge.cluster.vms[VM])
    assert said["Computer name"] == computer_name_of(bridge.cluster.vms[VM]) == "VM00"
    assert said["Same installation as"].startswith("VM00 (conflict")
    told: set[VmId] = set()
    panes.cluster_view.refreshed.connect(lambda refresh: told.update(refresh.vms))
    trigger(app.window.registry.actions["vm.shut-down"])
    qtbot.waitUntil(lambda: bridge.cluster.vms[OTHER].state is VmState.OFF)
    # The other VM hasn't changed, but its row is repainted to remove its mark.
    qtbot.waitUntil(lambda: VM in told)
    index = model.index_of_ref(vm_ref(VM))
    assert "Computer name" not in str(model.data(index, int(Qt.ItemDataRole.ToolTipRole)))
    qtbot.waitUntil(lambda: any("run Sysprep before both run" in one.text() for one in summary._values))


def test_template_is_labeled_and_can_be_searched_for(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(_off(0), _off(1)))
    bridge, panes = _bridge(app), _panes(app)
    reveal(panes, vm_ref(VM))
    page = open_settings(app, "name", vm_ref(VM))
    page["template"].value = True
    press(qtbot, page)
    qtbot.waitUntil(lambda: bridge.cluster.vms[VM].is_template)
    qtbot.waitUntil(lambda: _tree_text(app, VM, 1) == "Template")
    start = app.window.registry.actions["vm.start"]
    qtbot.waitUntil(lambda: not start.isEnabled())
    assert "Can't start VM00 because it is a template" in start.toolTip()
    panes.inventory.line.setText("template")
    qtbot.waitUntil(lambda: panes.model.vms_shown == 1)
    assert _tree_text(app, VM, 0) == "VM00"


def test_checkpoint_count_is_that_of_the_shown_vm(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(on_release(storage_record(_off(0), _off(1)), PROFILES["2022"]))
    _bridge(app).submit(TakeSnapshot(VM))
    qtbot.waitUntil(lambda: bool(_bridge(app).cluster.vms[VM].snapshots))
    details = _panes(app).details
    for vm, title in ((VM, "Checkpoints (1)"), (OTHER, "Checkpoints")):
        details.show_ref(vm_ref(vm))
        assert title in [details.tabs.tabText(number) for number in range(details.tabs.count())]
