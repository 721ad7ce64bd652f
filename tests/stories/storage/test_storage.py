"""Storage tasks on the small business with the engine running.

Disks are hot-added and reattached, volumes are created, paths fail, a volume enters maintenance mode, and four
migrations are compared.
"""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QTreeWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.storage import Controller, DiskKind, LunUse, Slot, VolumeState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.storage.storage_access import volume_state
from hvgui.cluster.rules.vms.guests import guest_disks
from hvgui.cluster.values.ids import LunId, SanId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, TIB, format_seconds
from hvgui.gui.features.migration.storage_comparison import StorageComparison
from hvgui.gui.features.storage.disks.add_disk.form import AddDiskForm
from hvgui.gui.features.storage.disks.disk_management import DiskManagement
from hvgui.gui.features.storage.disks.partition_bars import DiskSelection
from hvgui.gui.model.objects import Kind, Ref, disk_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.lab.drafts.disk_entries import DiskSource
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.storage.sans import FailPath, RestorePath
from tests.harness.window.user_actions import (
    answer_text,
    main_button,
    press,
    run_command,
    select_object,
    trigger,
    visible_page,
    visible_question,
    visible_widget,
)

pytestmark = pytest.mark.slow

SAMPLE = "small-business"
"""The sample that the `app` fixture opens."""
FIRST_FREE: Slot = (Controller.SCSI, 0, 1)


def _sql(app: Application) -> VmId:
    assert app.bridge is not None
    return next(vm.id for vm in app.bridge.cluster.vms.values() if vm.name == "SQL01")


def _guest_menu(dialog: DiskManagement, chosen: DiskSelection, title: str) -> None:
    dialog.bars.choose(chosen)
    menu = dialog.menu_for(chosen)
    action = next(one for one in menu.actions() if one.text().startswith(title))
    assert action.isEnabled(), action.toolTip()
    trigger(action)
    menu.deleteLater()


def test_a_disk_is_added_used_removed_and_found_again(qtbot: QtBot, app: Application) -> None:
    assert app.bridge is not None
    cluster, vm = app.bridge.cluster, _sql(app)
    select_object(app, vm_ref(vm))
    run_command(app, "vm.add-disk")
    page = visible_widget(app, AddDiskForm)
    page["disk name"].value = "journal"
    page["disk size"].value = 20 * GIB
    page["format disk"].value = False
    press(qtbot, page)
    qtbot.waitUntil(lambda: len(cluster.vms[vm].disks) == 3)
    press(qtbot, page, "cancel")
    assert cluster.vms[vm].state is VmState.RUNNING
    assert cluster.vms[vm].disks[-1].slot == FIRST_FREE
    # In the guest, the disk is uninitialized at first, and then gets a volume.
    run_command(app, "vm.disk-management")
    management = visible_widget(app, DiskManagement)
    qtbot.waitUntil(lambda: management.bars.disk(2) is not None)
    _guest_menu(management, DiskSelection(2), "Initialize disk")
    press(qtbot, visible_question(app, "initialise disk"))
    qtbot.waitUntil(lambda: guest_disks(cluster.vms[vm])[2].contents.style is not None)
    qtbot.waitUntil(lambda: _shows(management, 2, initialised=True))
    _guest_menu(management, DiskSelection(2, 0), "New simple volume")
    volume = visible_page(app, "new volume")
    volume["volume label"].value, volume["access"].value = "Journal", "J"
    press(qtbot, volume)
    qtbot.waitUntil(lambda: _letters(app, vm) == ["C", "E", "J"])
    qtbot.waitUntil(lambda: management.volumes.topLevelItemCount() == 4)
    # Detach and reattach it.
    app.window.context.refs = (disk_ref(vm, FIRST_FREE),)
    app.window.registry.refresh()
    run_command(app, "disk.remove")
    press(qtbot, visible_question(app, "remove disk"))
    qtbot.waitUntil(lambda: len(cluster.detached_disks) == 1)
    assert _letters(app, vm) == ["C", "E"]
    app.window.context.refs = (vm_ref(vm),)
    app.window.registry.refresh()
    run_command(app, "vm.add-disk")
    page = visible_widget(app, AddDiskForm)
    page["disk source"].value = DiskSource.EXISTING
    page["disk slot"].value = (Controller.SCSI, 0, 9)
    press(qtbot, page)
    qtbot.waitUntil(lambda: _letters(app, vm) == ["C", "E", "J"])
    assert cluster.vms[vm].disks[-1].slot == (Controller.SCSI, 0, 9)
    management.close()


def _shows(management: DiskManagement, number: int, *, initialised: bool) -> bool:
    disk = management.bars.disk(number)
    return disk is not None and (disk.contents.style is not None) == initialised


def _letters(app: Application, vm: VmId) -> list[str]:
    assert app.bridge is not None
    disks = guest_disks(app.bridge.cluster.vms[vm])
    return sorted(part.letter for disk in disks for part in disk.contents.partitions if part.letter)


def test_a_new_lun_becomes_a_volume(qtbot: QtBot, app: Application) -> None:
    assert app.bridge is not None
    cluster = app.bridge.cluster
    select_object(app, Ref(Kind.STORAGE))
    run_command(app, "lun.create")
    page = visible_page(app, "new lun")
    page["lun name"].value, page["lun size"].value = "ARCHIVE", 2 * TIB
    press(qtbot, page)
    qtbot.waitUntil(lambda: len(cluster.luns) == 4)
    select_object(app, Ref(Kind.VOLUMES))
    run_command(app, "csv.add")
    storage = visible_page(app, "add storage")
    listed = storage.window().findChild(QTreeWidget)
    assert listed is not None
    first, last = listed.topLevelItem(0), listed.topLevelItem(3)
    assert first is not None
    assert last is not None
    assert (first.text(0), bool(first.flags() & Qt.ItemFlag.ItemIsEnabled)) == ("ARCHIVE", True)
    assert "already" in last.text(3)
    first.setCheckState(0, Qt.CheckState.Checked)
    press(qtbot, storage, "apply")
    qtbot.waitUntil(lambda: len(cluster.volumes) == 4)
    assert cluster.luns[LunId(3)].use is LunUse.SHARED_VOLUME
    panes = app.window.panes
    assert panes is not None
    qtbot.waitUntil(lambda: panes.model.index_of_ref(Ref(Kind.VOLUME, 3)).isValid())


def test_a_path_fails_and_the_volume_is_seen_as_redirected(qtbot: QtBot, app: Application) -> None:
    assert app.bridge is not None
    cluster = app.bridge.cluster
    volume = cluster.volumes[VolumeId(0)]
    node = next(one for one in cluster.nodes if one != volume.coordinator)
    app.bridge.submit(FailPath(node, SanId(0)))
    qtbot.waitUntil(lambda: (node, SanId(0)) in cluster.paths)
    qtbot.waitUntil(lambda: volume_state(cluster, volume) is VolumeState.REDIRECTED)
    panes = app.window.panes
    assert panes is not None
    index = panes.model.index_of_ref(Ref(Kind.VOLUME, 0))
    assert panes.model.index(index.row(), 1, index.parent()).data() == "Redirected"
    # Redirected traffic shows in the volume's metrics.
    app.bridge.session.play()
    app.window.time_row.speed_wanted.emit(60.0)
    qtbot.waitUntil(lambda: _redirected(app) > 0)
    select_object(app, Ref(Kind.VOLUME, 0))
    run_command(app, "volume.settings")
    page = visible_page(app, "volume settings")
    able = []
    for candidate in cluster.nodes:
        page["coordinator"].value = candidate
        able.append(main_button(page).isEnabled())
    assert able.count(True) == 1, "not there, and not without a path"
    page.window().close_for_good()
    app.bridge.submit(RestorePath(node, SanId(0)))
    select_object(app, Ref(Kind.SAN, 0))
    run_command(app, "san.settings#paths")
    page = visible_page(app, "storage paths")
    page["path speed"].value = 5e8
    press(qtbot, page)
    qtbot.waitUntil(lambda: [(one.up, one.bytes_per_second) for one in cluster.paths.values()] == [(True, 5e8)] * 3)


def _redirected(app: Application) -> float:
    assert app.bridge is not None
    sample = app.bridge.latest
    return 0.0 if sample is None else float(sample.volume_redirected_bytes_per_second.sum())


def test_maintenance_saves_the_vms_and_brings_the_volume_back(qtbot: QtBot, app: Application) -> None:
    assert app.bridge is not None
    cluster = app.bridge.cluster
    select_object(app, Ref(Kind.VOLUME, 2))
    run_command(app, "volume.settings")
    page = visible_page(app, "volume settings")
    page["volume state"].value = VolumeState.MAINTENANCE
    assert "saved" in answer_text(page)
    press(qtbot, page)
    app.window.time_row.speed_wanted.emit(600.0)
    qtbot.waitUntil(lambda: cluster.volumes[VolumeId(2)].state is VolumeState.MAINTENANCE)
    users = [cluster.vms[vm].state for vm in cluster.vms_on_volume(VolumeId(2))]
    assert set(users) <= {VmState.SAVED, VmState.OFF}
    assert VmState.SAVED in users
    run_command(app, "volume.settings")
    page = visible_page(app, "volume settings")
    page["volume state"].value = VolumeState.DIRECT
    press(qtbot, page)
    qtbot.waitUntil(lambda: cluster.volumes[VolumeId(2)].state is VolumeState.DIRECT)


def test_removing_a_disk_asks_about_its_file(qtbot: QtBot, app: Application) -> None:
    assert app.bridge is not None
    cluster, vm = app.bridge.cluster, _sql(app)
    data = next(disk for disk in cluster.vms[vm].disks if disk.controller is Controller.SCSI)
    used = cluster.volumes[data.volume].used_bytes if data.volume is not None else 0
    app.window.context.refs = (disk_ref(vm, data.slot),)
    app.window.registry.refresh()
    run_command(app, "disk.remove")
    page = visible_question(app, "remove disk")
    page.field.value = True
    assert "permanently deleted" in answer_text(page)
    press(qtbot, page)
    qtbot.waitUntil(lambda: len(cluster.vms[vm].disks) == 1)
    assert not cluster.detached_disks
    assert data.volume is not None
    assert cluster.volumes[data.volume].used_bytes == used - data.file_bytes
    assert data.kind is DiskKind.DYNAMIC


def test_four_migrations_show_the_benefit_of_a_shared_volume(qtbot: QtBot, app: Application) -> None:
    vm = _sql(app)
    select_object(app, vm_ref(vm))
    run_command(app, "cluster.compare#csv")
    dialog = visible_widget(app, StorageComparison)
    qtbot.waitUntil(lambda: bool(dialog.bars.bars))
    live, live_lun = (bar.value for bar in dialog.bars.bars)
    quick, quick_lun = (forecast.blackout_seconds.middle for forecast in dialog.forecasts[2:])
    assert f"{format_seconds(quick)} with CSV, blackout {format_seconds(quick_lun)} without" in dialog.quick.text()
    assert live_lun - live > 1.0, "the LUN's own way is part of the blackout"
    assert quick_lun - quick > 1.0
    assert quick > live
    assert {bar.full for bar in dialog.bars.bars} == {live_lun}, "one scale"
    assert dialog.answer.brief.sentence == "A shared volume shortens the blackout"
    assert [figure.value for figure in dialog.answer.brief.figures] == [format_seconds(live), format_seconds(live_lun)]
    bridge = app.bridge
    assert bridge is not None
    to = dialog.target.value
    bridge.submit(MoveVm(vm, to))
    bridge.session.set_speed(100.0)
    bridge.session.play()
    qtbot.waitUntil(lambda: bridge.cluster.vms[vm].owner == to)
    press(qtbot, dialog, "forecast again")
    dialog = visible_widget(app, StorageComparison)
    assert to not in [one.value for one in dialog.target.control.choices], "it is there already"
    dialog.window().close()
