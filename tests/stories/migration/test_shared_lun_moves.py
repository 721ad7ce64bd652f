"""VMs that share a LUN move together, and the dialog warns about it. Shared volumes are enabled after their notice."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import QLabel
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import LunId, VmId
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application
from tests.harness.engine.storage_labs import OWN, busy_guest, storage_record
from tests.harness.window.migrate_dialog import open_migrate_dialog
from tests.harness.window.user_actions import (
    is_accepted,
    main_button,
    press,
    press_main,
    reveal,
    trigger,
    visible_question,
)

Furnish = Callable[[ClusterRecord], Application]


def _bridge(app: Application) -> Bridge:
    assert app.bridge is not None
    return app.bridge


def _migrate(app: Application, kind: TaskKind) -> MigrateDialog:
    dialog = open_migrate_dialog(app.window, _bridge(app), (VmId(0),), kind, None)
    assert isinstance(dialog, MigrateDialog)
    return dialog


def test_vms_that_share_a_lun_are_named_and_move_along(qtbot: QtBot, furnished: Furnish) -> None:
    made = furnished(storage_record(busy_guest(lun=OWN), busy_guest(1, lun=OWN), busy_guest(2)))
    dialog = _migrate(made, TaskKind.LIVE_MIGRATION)
    said = dialog.answer.text
    assert "OWN also contains disks of VM01" in said
    assert not dialog.buttons.main.isEnabled()
    dialog.reject()
    dialog = _migrate(made, TaskKind.QUICK_MIGRATION)
    said = "VM01 uses the same LUN and will also be moved. VM01 will be saved and restored"
    qtbot.waitUntil(lambda: said in dialog.answer.text)
    qtbot.waitUntil(lambda: is_accepted(dialog))
    press_main(dialog)
    bridge = _bridge(made)
    bridge.session.set_speed(600.0)
    bridge.session.play()
    qtbot.waitUntil(lambda: dialog.job.phase.is_over)
    vms, lun = bridge.cluster.vms, bridge.cluster.luns[OWN]
    qtbot.waitUntil(lambda: vms[VmId(1)].state is VmState.RUNNING)
    assert vms[VmId(0)].owner == vms[VmId(1)].owner == lun.owner != 0
    assert vms[VmId(2)].owner == 0
    dialog.reject()


def _without_volumes() -> ClusterRecord:
    record = storage_record(busy_guest(lun=OWN))
    luns = tuple(replace(lun, use=LunUse.AVAILABLE) if lun.use is LunUse.SHARED_VOLUME else lun for lun in record.luns)
    return replace(record, volumes=(), luns=luns, shared_volumes_enabled=False)


@pytest.mark.slow
def test_enabling_shared_volumes_requires_accepting_the_notice(qtbot: QtBot, furnished: Furnish) -> None:
    made = furnished(_without_volumes())
    registry, panes = made.window.registry, made.window.panes
    assert panes is not None
    assert not panes.model.index_of_ref(Ref(Kind.VOLUMES)).isValid()
    reveal(panes, Ref(Kind.CLUSTER))
    assert not registry.actions["csv.add"].isEnabled()
    trigger(registry.actions["csv.enable"])
    page = visible_question(made, "enable csv")
    assert not main_button(page).isEnabled()
    assert "can't disable Cluster Shared Volumes later" in " ".join(label.text() for label in page.findChildren(QLabel))
    page.field.value = True
    press(qtbot, page)
    bridge = _bridge(made)
    qtbot.waitUntil(lambda: bridge.cluster.shared_volumes_enabled)
    qtbot.waitUntil(lambda: panes.model.index_of_ref(Ref(Kind.VOLUMES)).isValid())
    reveal(panes, Ref(Kind.VOLUMES))
    qtbot.waitUntil(registry.actions["csv.add"].isEnabled)
    assert "already" in registry.actions["csv.enable"].toolTip()
    assert bridge.cluster.luns[LunId(0)].use is LunUse.AVAILABLE
