"""Changing VM settings: on several pages, while the cluster is running, and for several VMs."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QPoint, QPointF, Qt
from PySide6.QtGui import QWheelEvent
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import (
    AutomaticActions,
    DeviceKind,
    NetworkAdapter,
    Scheduling,
    StartAction,
    StartDevice,
)
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.values.ids import NetworkId, VmId
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.requests.core.request import Request
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.network.adapters import AddAdapter
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.settings import RenameVm, SetNotes
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.engine.memory_labs import dynamic_guest, memory_record
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    label_text,
    main_button,
    press,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]
VM = VmId(0)


def _settings(app: Application, *vms: int) -> SettingsWindow:
    """Open the settings, as Alt+Return does."""
    select_object(app, vm_ref(vms[0]))
    app.window.context.refs = tuple(map(vm_ref, vms))
    app.window.registry.refresh()
    run_command(app, "vm.settings")
    return visible_widget(app, SettingsWindow)


def _page(window: SettingsWindow, name: str) -> SettingsPage:
    page = window.show_page(name)
    assert page is not None
    return page


def _ask(app: Application, request: Request) -> None:
    assert app.bridge is not None
    app.bridge.submit(request)


def test_changes_of_all_pages_are_kept_until_save(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0), dynamic_guest(1)]))
    window, vms = _settings(app, 0), cluster_of(app).vms
    assert not main_button(window).isEnabled()
    _page(window, "processor")["limit"].value = 35
    assert label_text(window, "limit note").startswith("Previously 100 %.")
    _page(window, "tags")["new tags"].value = "database, payroll"
    assert label_text(window, "problems") == "2 changes: processor limit, new tags"
    qtbot.waitUntil(lambda: window.answer.brief.rating is Rating.GOOD)
    assert "Set-VMProcessor" in window.review.powershell.commands
    assert [name for name in window.listed if window.rows.is_marked(name)] == ["processor", "tags"]
    assert vms[VM].scheduling.limit_percent == 100, "nothing is asked for before Save"
    press(qtbot, window)
    qtbot.waitUntil(lambda: vms[VM].tags == ("database", "payroll"))
    assert vms[VM].scheduling.limit_percent == 35
    qtbot.waitUntil(lambda: not app.window.findChildren(SettingsWindow))


def test_closing_with_changes_asks_first(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0)]))
    window = _settings(app, 0)
    _page(window, "processor")["weight"].value = 300
    press(qtbot, window, "cancel")
    question = visible_widget(app, QuestionDialog)
    assert question.sentence.text() == "Discard 1 unsaved change?"
    press(qtbot, question, "cancel")
    assert window.isVisible()
    assert window.changes == ("relative weight",)
    app.window.close()
    assert app.window.isVisible(), "closing the main window would lose them as well"
    qtbot.keyClick(visible_widget(app, QuestionDialog), Qt.Key.Key_Return)
    assert window.isVisible(), "Enter discards nothing"
    press(qtbot, window)
    qtbot.waitUntil(lambda: cluster_of(app).vms[VM].scheduling.weight == 300)
    window = _settings(app, 0)
    _page(window, "processor")["weight"].value = 400
    press(qtbot, window, "cancel")
    press(qtbot, visible_widget(app, QuestionDialog))
    qtbot.waitUntil(lambda: not app.window.findChildren(SettingsWindow))
    assert cluster_of(app).vms[VM].scheduling.weight == 300


def test_system_ends_the_program_without_a_question(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0)]))
    _page(_settings(app, 0), "processor")["weight"].value = 300
    app.end(15, None)
    qtbot.waitUntil(lambda: not app.window.isVisible())


def test_refusal_names_its_page_and_keeps_the_window_open(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0), dynamic_guest(1)]))
    window = _settings(app, 0)
    page = _page(window, "name")
    page["vm name"].value = "VM01"
    assert answer_text(window).startswith("Name and notes: A virtual machine named VM01 already exists")
    assert "A virtual machine named VM01 already exists" in label_text(page, "vm name note")
    assert not main_button(window).isEnabled()
    page["vm name"].value = "Mail"
    # Another request takes the name just before Save.
    _ask(app, RenameVm(VmId(1), "Mail"))
    press(qtbot, window)
    qtbot.waitUntil(lambda: "named Mail" in answer_text(window))
    assert answer_text(window).startswith("Name and notes:")
    assert window.isVisible()
    assert page["vm name"].value == "Mail"
    _ask(app, SetNotes(VM, "Somebody else's"))
    qtbot.waitUntil(lambda: page["vm notes"].value != "")
    assert "named Mail" in answer_text(window), "it can be read for as long as one needs"
    page["vm name"].value = "Post"
    assert label_text(window, "problems") == "1 change: name"


def test_fields_follow_the_cluster_unless_they_are_changed(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0)]))
    window = _settings(app, 0)
    page, vms = _page(window, "processor"), cluster_of(app).vms
    page["weight"].value = 300
    _ask(app, SetProcessors(VM, vms[VM].vcpus, Scheduling(200, 10, 90)))
    qtbot.waitUntil(lambda: page["reserve"].value == 10)
    assert (page["weight"].value, page["limit"].value) == (300, 90)
    assert label_text(page, "weight note").startswith("Previously 200.")
    assert window.changes == ("relative weight",)
    press(qtbot, window)
    qtbot.waitUntil(lambda: vms[VM].scheduling == Scheduling(300, 10, 90))


def test_vm_is_shut_down_changed_and_started_again(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([replace(dynamic_guest(0), clients=replace(small_vm(0).clients, connections=212))]))
    window, vms = _settings(app, 0), cluster_of(app).vms
    page = _page(window, "processor")
    assert not page["vcpus"].isEnabled()
    assert label_text(page, "fixed because") == "These settings can't be changed while the virtual machine is running."
    assert (
        label_text(page, "price of shutting down")
        == "This will take about 1 min. 212 clients will lose their connections."
    )
    press(qtbot, page, "shut down and change")
    assert app.bridge is not None
    app.bridge.session.set_speed(60.0)
    app.bridge.session.play()
    qtbot.waitUntil(page["vcpus"].isEnabled)
    assert vms[VM].state is VmState.OFF
    page["vcpus"].value = 3
    press(qtbot, window)
    qtbot.waitUntil(lambda: vms[VM].state is VmState.RUNNING)
    assert vms[VM].vcpus == 3


def test_several_vms_keep_their_unchanged_values(qtbot: QtBot, furnished: Furnish) -> None:
    first = replace(dynamic_guest(0), scheduling=Scheduling(100, 0, 100), tags=("web",))
    second = replace(dynamic_guest(1), scheduling=Scheduling(200, 0, 80), tags=("mail",))
    app = furnished(memory_record([first, second, dynamic_guest(2)]))
    window, vms = _settings(app, 0, 1), cluster_of(app).vms
    assert window.windowTitle() == "Settings - 2 virtual machines"
    page = _page(window, "processor")
    assert label_text(page, "weight note").startswith("Different values.")
    assert label_text(page, "reserve note").startswith("The share of")
    assert window.changes == ()
    page["limit"].value = 70
    name = _page(window, "name")
    name["vm notes"].value = "Moved in March"
    press(qtbot, window)
    qtbot.waitUntil(lambda: vms[VmId(1)].notes == "Moved in March")
    assert [vms[VmId(number)].scheduling for number in range(3)] == [
        Scheduling(100, 0, 70),
        Scheduling(200, 0, 70),
        Scheduling(),
    ]
    assert [vms[VmId(number)].tags for number in range(2)] == [("web",), ("mail",)]
    window = _settings(app, 0)
    _page(window, "tags")["new tags"].value = "web,"
    assert not main_button(window).isEnabled()
    press(qtbot, window, "cancel")
    assert not window.isVisible(), "that comes to the same"


def test_single_pages_have_their_own_commands(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0)]))
    select_object(app, vm_ref(0))
    for command, name in (
        ("vm.settings#memory", "vm memory"),
        ("vm.settings#processor", "vm processors"),
        ("vm.settings#failover", "vm properties"),
        ("vm.settings#name", "vm name and notes"),
    ):
        run_command(app, command)
        assert visible_page(app, name).isVisible()
    assert len(app.window.findChildren(SettingsWindow)) == 1, "one window per VM"


def _unclustered_vm(number: int, state: VmState = VmState.RUNNING) -> VirtualMachine:
    """A VM that isn't clustered."""
    return replace(small_vm(number, state=state), highly_available=False)


def test_disc_is_inserted_and_keeps_its_vm_on_the_node(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([small_vm(0)]))
    window, vms = _settings(app, 0), cluster_of(app).vms
    page = _page(window, "dvd")
    page["dvd image"].value = "setup"
    assert answer_text(window).startswith("DVD drive: The path of the image file isn't complete.")
    page["dvd image"].value = "C:\\ISO\\setup.iso"
    assert "can't live migrate" in label_text(page, "dvd reach")
    assert "can't migrate or fail over" in answer_text(page)
    press(qtbot, window)
    qtbot.waitUntil(lambda: vms[VM].dvd is not None)
    assert _settings(app, 0).rows.line("dvd") == "setup.iso"


def test_vm_without_the_shutdown_service_cant_be_shut_down(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([small_vm(0)]))
    window = _settings(app, 0)
    _page(window, "integration")["service shutdown"].value = False
    press(qtbot, window)
    shut_down = app.window.registry.actions["vm.shut-down"]
    qtbot.waitUntil(lambda: not shut_down.isEnabled())
    window = _settings(app, 0)
    assert window.rows.line("integration") == "4 of 5 turned on"
    page = _page(window, "processor")
    assert "its shutdown integration service is turned off" in label_text(page, "price of shutting down")


def test_automatic_actions_are_set_where_the_cluster_doesnt_decide(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([small_vm(0), _unclustered_vm(1)]))
    page = _page(_settings(app, 0), "automatic")
    assert "the cluster controls when it starts" in label_text(page, "cluster decides")
    assert not page["start action"].isEnabled()
    window = _settings(app, 1)
    page = _page(window, "automatic")
    page["start action"].value = StartAction.ALWAYS
    page["automatic delay"].value = 30.0
    press(qtbot, window)
    wanted = AutomaticActions(StartAction.ALWAYS, 30.0)
    qtbot.waitUntil(lambda: cluster_of(app).vms[VmId(1)].automatic == wanted)


def test_adapters_are_connected_added_and_removed(qtbot: QtBot, furnished: Furnish) -> None:
    first = NetworkAdapter("Network Adapter", "00-15-5D-00-00-01", NetworkId(0))
    app = furnished(memory_record([replace(small_vm(0, state=VmState.OFF), adapters=(first,))]))
    window, cluster = _settings(app, 0), cluster_of(app)
    page, client = _page(window, "adapters"), cluster.networks[NetworkId(0)].name
    page["vlan 0"].value = 20
    page["add adapter"].value = True
    page["new adapter switch"].value = client
    press(qtbot, window)
    qtbot.waitUntil(lambda: len(cluster.vms[VM].adapters) == 2)
    assert [one.vlan for one in cluster.vms[VM].adapters] == [20, 0]
    window = _settings(app, 0)
    page = _page(window, "adapters")
    page["remove adapter 0"].value = page["remove adapter 1"].value = True
    press(qtbot, window)
    qtbot.waitUntil(lambda: not cluster.vms[VM].adapters)


def test_disks_and_controllers_are_removed_on_save(qtbot: QtBot, furnished: Furnish) -> None:
    vm = small_vm(0, state=VmState.OFF)
    app = furnished(memory_record([vm]))
    window, vms = _settings(app, 0), cluster_of(app).vms
    page = _page(window, "disks")
    page["remove ide 0:0"].value = True
    page["scsi controllers"].value = 3
    assert label_text(window, "problems") == f"2 changes: {vm.disks[0].name} removed, SCSI controllers"
    press(qtbot, window)
    qtbot.waitUntil(lambda: vms[VM].scsi_controller_count == 3)
    assert vms[VM].disks == ()


def test_page_shows_changes_made_meanwhile(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([small_vm(0, state=VmState.OFF)]))
    window = _settings(app, 0)
    page = _page(window, "adapters")
    _ask(app, AddAdapter(VM))
    _ask(app, TakeSnapshot(VM, name="Before the update"))
    qtbot.waitUntil(lambda: "vlan 0" in {one.control.objectName() for one in page.fields})
    page = _page(window, "snapshots")
    qtbot.waitUntil(lambda: "Before the update" in label_text(page, "snapshot list"))
    assert window.rows.line("snapshots") == "1 checkpoint"


def test_start_order_is_changed_while_the_vm_is_off(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([small_vm(0, state=VmState.OFF)]))
    window, vms = _settings(app, 0), cluster_of(app).vms
    assert window.rows.line("start") == "DVD drive, then hard disk"
    page = _page(window, "start")
    press(qtbot, page, "start devices down")
    press(qtbot, window)
    qtbot.waitUntil(lambda: vms[VM].start_order[:2] == (StartDevice.HARD_DISK, StartDevice.DVD))


def test_wheel_over_a_field_scrolls_the_page(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([dynamic_guest(0)]))
    window = _settings(app, 0)
    page = _page(window, "failover")
    page["priority"].setFocus()
    for name in ("priority", "period"):
        control = page[name].control
        middle = QPointF(control.rect().center())
        turned, none = QPoint(0, -120), QPoint()
        buttons, keys = Qt.MouseButton.NoButton, Qt.KeyboardModifier.NoModifier
        event = QWheelEvent(
            middle, control.mapToGlobal(middle), none, turned, buttons, keys, Qt.ScrollPhase.NoScrollPhase, False
        )
        QApplication.sendEvent(control, event)
        assert not event.isAccepted(), "it goes on to the page"
    assert window.changes == ()


def test_only_the_vm_without_a_role_is_made_highly_available(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(memory_record([small_vm(0), _unclustered_vm(1)]))
    assert _page(_settings(app, 0), "failover")["highly available"].isHidden()
    page = _page(_settings(app, 0, 1), "failover")
    page["highly available"].value = True
    assert list(page.requests()) == [MakeHighlyAvailable(VmId(1))]
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster_of(app).vms[VmId(1)].highly_available)


def test_gpu_is_assigned_and_removed(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(on_release(memory_record([small_vm(0, state=VmState.OFF)]), PROFILES["2025"]))
    vms = cluster_of(app).vms
    page = _page(_settings(app, 0), "devices")
    assert not page["remove devices"].isEnabled()
    page["add device"].value = DeviceKind.ASSIGNED
    press(qtbot, page)
    qtbot.waitUntil(lambda: [device.kind for device in vms[VM].devices] == [DeviceKind.ASSIGNED])
    page = _page(_settings(app, 0), "devices")
    page["remove devices"].value = True
    press(qtbot, page)
    qtbot.waitUntil(lambda: not vms[VM].devices)


@pytest.mark.parametrize("ref", [Ref(Kind.NODE, 0), Ref(Kind.CLUSTER)])
def test_the_keys_for_settings_work_on_other_objects_too(qtbot: QtBot, furnished: Furnish, ref: Ref) -> None:
    app = furnished(memory_record([dynamic_guest(0)]))
    select_object(app, ref)
    qtbot.keyClick(app.window.panes.inventory.tree, Qt.Key.Key_Return, Qt.KeyboardModifier.AltModifier)
    assert visible_widget(app, SettingsWindow).subject.refs == (ref,)
