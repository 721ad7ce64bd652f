"""Features of later releases in the window: storage migration, migration settings, affinity rules and devices."""

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.failover import AffinityKind
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import CheckpointType
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.gui.features.analysis.release_comparison import ReleaseComparison
from hvgui.gui.features.storage.disks.add_disk.form import AddDiskForm
from hvgui.gui.jobs.dialogs.request_dialog import RequestDialog
from hvgui.gui.model.objects import node_ref, vm_ref
from hvgui.gui.settings.vm_pages.checkpoints_page import SnapshotsPage
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.widgets.forms.lists import CheckList
from hvgui.lab.drafts.disk_entries import DiskSource
from hvgui.requests.vms.settings import SetCheckpointType
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.user_actions import (
    cluster_of,
    main_button,
    open_settings,
    run_command,
    select_object,
    send_job,
    trigger,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

SAMPLE = "todays-business"


def test_two_vms_share_a_disk(qtbot: QtBot, app: Application) -> None:
    select_object(app, vm_ref(VmId(0)))
    run_command(app, "vm.add-disk")
    page = visible_widget(app, AddDiskForm)
    page["shared disk"].value = True
    main_button(page).click()
    qtbot.waitUntil(lambda: cluster_of(app).vms[VmId(0)].disks[-1].shared)
    select_object(app, vm_ref(VmId(1)))
    run_command(app, "vm.add-disk")
    page = visible_widget(app, AddDiskForm)
    page["disk source"].value = DiskSource.EXISTING
    main_button(page).click()
    qtbot.waitUntil(lambda: cluster_of(app).vms[VmId(1)].disks[-1].shared)
    first, second = (cluster_of(app).vms[VmId(number)].disks[-1] for number in (0, 1))
    assert first.key == second.key
    assert first.name.endswith(".vhds")


def test_storage_moves_and_rules_are_set_from_the_menus(qtbot: QtBot, app: Application) -> None:
    cluster = cluster_of(app)
    vm = next(one for one in cluster.vms.values() if one.name == "WEB01")
    select_object(app, vm_ref(vm.id))
    run_command(app, "vm.move-storage")
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: bool(cluster_of(app).tasks))
    (task,) = cluster_of(app).tasks.values()
    assert (task.kind, task.vm) == (TaskKind.STORAGE_MIGRATION, vm.id)
    cancel = app.window.registry.actions["task.cancel"]
    qtbot.waitUntil(cancel.isEnabled)
    trigger(cancel)
    qtbot.waitUntil(lambda: not cluster_of(app).tasks)
    assert cluster_of(app).vms[vm.id].disks == vm.disks

    app.window.context.refs = tuple(vm_ref(one.id) for one in cluster.vms.values() if one.name in ("WEB01", "WEB02"))
    move = BY_ID["vm.move-storage"].run
    assert move is not None
    move(app.window.context)
    dialog = visible_widget(app, RequestDialog)
    qtbot.waitUntil(lambda: dialog.answer.text.startswith("The files of 2 VMs move to "))
    dialog.close()

    run_command(app, "cluster.settings#migration")
    page = visible_page(app, "migration settings")
    page.fields[0].value = Transport.SMB
    order = page.findChild(CheckList)
    assert order is not None
    assert [cluster.networks[NetworkId(one)].name for one in order.chosen()] == ["Live Migration", "Cluster", "Client"]
    order.show_ticks(order.chosen()[:2])
    order.down.click()
    main_button(page).click()
    qtbot.waitUntil(lambda: cluster_of(app).migration.transport is Transport.SMB)
    assert [cluster.networks[one].name for one in cluster_of(app).migration.networks] == ["Cluster", "Live Migration"]
    assert cluster_of(app).migration.simultaneous is None, "what nobody has changed stays"

    select_object(app, node_ref(NodeId(0)))
    run_command(app, "node.settings#gpus")
    page = visible_page(app, "node gpus")
    assert not main_button(page).isEnabled(), "nothing has been changed"
    page.fields[0].value = 2
    qtbot.waitUntil(lambda: main_button(page).isEnabled())
    main_button(page).click()
    qtbot.waitUntil(lambda: cluster_of(app).nodes[NodeId(0)].gpu_count == 2)

    app.window.context.refs = (vm_ref(vm.id), vm_ref(0))
    app.window.registry.refresh()
    run_command(app, "vm.settings#snapshots")
    settings = visible_widget(app, SettingsWindow)
    checkpoints = settings.pages["snapshots"]
    assert isinstance(checkpoints, SnapshotsPage)
    checkpoints.kind.field.value = CheckpointType.PRODUCTION_ONLY
    assert [type(one) for one in checkpoints.requests()] == [SetCheckpointType] * 2
    app.window.context.submit(tuple(checkpoints.requests()))
    qtbot.waitUntil(lambda: cluster_of(app).vms[vm.id].checkpoints is CheckpointType.PRODUCTION_ONLY)
    settings.close_for_good()

    page = open_settings(app, "affinity", vm_ref(0), vm_ref(1))
    page.picker.control.setCurrentText("New rule")
    finish_deferred_work()
    page["rule type"].value = AffinityKind.DIFFERENT_NODE
    main_button(page).click()
    qtbot.waitUntil(lambda: bool(cluster_of(app).affinity.rules))
    (rule,) = cluster_of(app).affinity.rules
    assert (rule.kind, set(rule.vms)) == (AffinityKind.DIFFERENT_NODE, {0, 1})

    select_object(app, node_ref(NodeId(0)))
    run_command(app, "cluster.compare#releases")
    releases = visible_widget(app, ReleaseComparison)
    qtbot.waitUntil(lambda: bool(releases.bars.bars))
    seconds = {one.label: one.value for one in releases.bars.bars}
    assert seconds["2012 R2"] < 60, "the node is missed, and its VMs boot"
    assert seconds["2025"] > 300, "it is isolated first"
    assert "5 min" in releases.bars.accessibleDescription()
