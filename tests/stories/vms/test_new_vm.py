"""Creating a virtual machine in the window, with a reason for every invalid choice."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DetachedDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.vms.import_export.new_vm_form import NewVmForm
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import cluster_of, main_button, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow

SAMPLE = "small-business"


def _named(cluster: Cluster, name: str) -> VirtualMachine | None:
    return next((vm for vm in cluster.vms.values() if vm.name == name), None)


def test_name_and_enter_are_enough(qtbot: QtBot, app: Application) -> None:
    select_object(app, Ref(Kind.SERVICES))
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    assert page.name.control.hasFocus() or not page.window().isActiveWindow()
    page.name.value = "PAYROLL"
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    qtbot.keyClick(page.name.control, Qt.Key.Key_Return)
    qtbot.waitUntil(lambda: _named(cluster_of(app), "PAYROLL") is not None)
    vm = _named(cluster_of(app), "PAYROLL")
    assert vm is not None
    assert vm.highly_available
    assert vm.disks[0].file_bytes == 27 * GIB, "its guest is installed"
    assert vm.task is not None, "it starts as soon as time passes"
    qtbot.waitUntil(lambda: app.window.context.refs == (vm_ref(vm.id),))


def test_answer_names_the_vm_that_is_starting(qtbot: QtBot, app: Application, monkeypatch: pytest.MonkeyPatch) -> None:
    # The task can reach the window before its VM does, and then has no name.
    monkeypatch.setattr(app.window.context.required_bridge.task_log, "vm_name_of", lambda _task: "")
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    dialog = page.window()
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    main_button(page).click()
    qtbot.waitUntil(lambda: dialog.brief().sentence.endswith(" is starting"))
    assert dialog.brief().sentence == f"{dialog.job.created_vm.name} is starting"


def test_refused_vm_shows_what_is_lacking_and_its_field_is_marked(qtbot: QtBot, app: Application) -> None:
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    dialog = page.window()
    page.memory.value = 60 * GIB
    qtbot.waitUntil(lambda: bool(dialog.job.draft.obstacle))
    dialog.redraw()
    assert "lacking" in dialog.picture.memory_bar.caption.text()
    assert page.memory.control.property("tone") == "bad"
    page.memory.value = GIB
    qtbot.waitUntil(lambda: not dialog.job.draft.obstacle)
    assert not page.memory.control.property("tone")


def test_generation_2_is_proposed_while_the_guest_can_start_in_it(
    furnished: Callable[[ClusterRecord], Application],
) -> None:
    app = furnished(sample("todays-business"))
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    proposed = [page.generation.value]
    for system in ("Windows 7", "Windows 11"):
        page.system.value = system
        proposed.append(page.generation.value)
    assert proposed == [2, 1, 2]
    page.generation.value = 1
    page.system.value = "Linux"
    assert page.generation.value == 1
    page.window().close()


def test_form_follows_the_disk_that_the_vm_starts_from(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    record = sample("medium-business-6")
    *kept, deleted = record.vms
    left = DetachedDisk(deleted.disks[0], deleted.name)
    app = furnished(replace(record, vms=tuple(kept), detached_disks=(left, *record.detached_disks)))
    user = Newcomer(qtbot, app)
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    assert [(choice.title, bool(choice.reason)) for choice in page.start.control.choices] == [
        ("A new disk", False),
        ("Differencing disk on Base2022.vhdx", False),
        ("Existing disk Base2022.vhdx", True),
        ("Existing disk TEST12.vhdx", False),
        ("Differencing disk on TEST12.vhdx", False),
    ]
    user.types("Disk", "80")
    user.chooses("Start from", "Differencing disk on Base2022")
    assert (page.disk.value, page.disk.isEnabled(), page.generation.value) == (60 * GIB, False, 1)
    user.chooses("Start from", "A new disk")
    assert (page.disk.value, page.disk.isEnabled(), page.generation.value) == (80 * GIB, True, 2)

    page.start.control.setCurrentIndex(3)
    assert (page.place.isEnabled(), page.generation.value) == (False, 1)
    dialog = page.window()
    user.reads_forecast(dialog)
    assert dialog.answer.brief.rating is Rating.GOOD
    user.presses("Create")
    user.skips_to_end_of(dialog)
    assert user.vm("VM01").disks[0].path == left.disk.path
    user.presses("Create another")
    user.until(lambda: not page.draft.obstacle and not page.draft.is_checking)
    assert (page.start.control.currentText(), page.start.control.count()) == ("A new disk", 3)


def test_new_vm_is_proposed_for_the_selected_node_and_shows_errors(qtbot: QtBot, app: Application) -> None:
    node = list(cluster_of(app).nodes)[1]
    select_object(app, node_ref(node))
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    assert page.request().node == node
    page.name.value = "SQL01"
    qtbot.waitUntil(lambda: not main_button(page).isEnabled() and "SQL01" in page.window().answer.text)
    page.name.value, page.disk.value = "OWN", 0
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    assert not page.place.isEnabled()
    assert page.request().size_bytes == 0


def test_new_vm_is_installed_from_a_disc_and_shows_free_resources(qtbot: QtBot, app: Application) -> None:
    select_object(app, Ref(Kind.SERVICES))
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    assert "new 2 GB" in page.window().picture.memory_bar.caption.text()
    assert page.window().picture.space_bar.isVisible()
    assert page.volumes.chosen_option.needed_bytes > 2 * GIB, "its memory file counts"
    page.more.set_open(True)
    page.disc.value = "setup"
    qtbot.waitUntil(lambda: "isn't complete" in page.window().answer.text)
    page.disc.value = f"{next(iter(cluster_of(app).volumes.values())).path}\\setup.iso"
    page.name.value = "FROMDISC"
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    main_button(page).click()
    qtbot.waitUntil(lambda: _named(cluster_of(app), "FROMDISC") is not None)
    vm = _named(cluster_of(app), "FROMDISC")
    assert vm is not None
    assert vm.dvd is not None
    assert (vm.dvd.file_name, vm.dvd.node) == ("setup.iso", None)


def test_empty_lab_leads_to_a_vm_that_is_alive(qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]) -> None:
    user = Newcomer(qtbot, furnished(replace(sample("todays-business"), vms=())))
    user.clicks("status new-vm.create")
    page = user.sees(NewVmForm)
    page.workload.value = "database server"
    assert page.memory.value == 8 * GIB
    user.reads(lambda: page.window().answer.text, "VM01 will run on", "120 clients")
    banner = page.window().answer.banner
    assert banner.height() - banner.afterward.height() < 90
    main_button(page).click()
    user.until(lambda: user.cluster.vms)
    page.window().close()
    user.skips_to_next(5)
    vm = user.vm("VM01")
    assert user.bridge.latest.vm_iops[vm.id] > 100
    assert vm.clients.connections == 120
    assert vm.memory.regions, "a migration has changed pages to copy"
    assert vm.memory.settings.dynamic
    select_object(user.app, Ref(Kind.CLUSTER))
    user.until(user.app.window.panes.page.status_line.item_row.isVisible)


def test_disk_that_nearly_fills_its_volume_is_not_green(qtbot: QtBot, app: Application) -> None:
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    page.workload.value = "test server"
    page.then_start.value = False
    page.is_fixed.value = True
    page.disk.value = min(2000, page.volumes.chosen_option.left_bytes // GIB - 20) * GIB
    qtbot.waitUntil(lambda: page.window().answer.brief.rating is not Rating.UNKNOWN)
    assert page.window().answer.brief.rating.is_trouble
    assert page.volumes.chosen_option.name in page.window().answer.brief.sentence
    page.window().close()


def test_proposed_sizes_suit_the_guest_and_entered_ones_stay(app: Application) -> None:
    run_command(app, "new-vm.create")
    page = visible_widget(app, NewVmForm)
    page.system.value = "Windows 11"
    assert (page.memory.value, page.disk.value) == (4 * GIB, 64 * GIB)
    page.disk.value = 80 * GIB
    page.system.value = "Linux"
    assert (page.memory.value, page.disk.value) == (2 * GIB, 80 * GIB)
