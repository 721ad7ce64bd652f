"""The main dialogs say what they only assume, in a lab whose inventory doesn't say whether one VM runs."""

import pytest

from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import NodeId
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.widgets.host_rating import TargetList
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.inventories.less_knowledge import OMISSIONS
from tests.harness.window.migrate_dialog import open_migrate_dialog
from tests.harness.window.user_actions import cluster_of, label_text, run_command, select_object, visible_widget

pytestmark = pytest.mark.slow


@pytest.fixture
def app(furnished, tmp_path):
    inventory = drawn_inventory(0, node_count=2, flaws=())
    inventory["vms"][0]["MemoryStartup"] = 40 * 2**30
    OMISSIONS["without the state of one VM"](inventory)
    return furnished(lab_of(inventory, tmp_path).world.cluster.record())


def _open(app, node, command, kind):
    select_object(app, vm_ref(min(cluster_of(app).vms_on(NodeId(node)))))
    run_command(app, command)
    return visible_widget(app, kind)


def _reads(qtbot, dialog, words):
    qtbot.waitUntil(lambda: words in str(dialog.answer.brief) + label_text(dialog, "verdict"))


def test_answer_names_what_is_assumed(qtbot, app):
    memory = _open(app, 0, "vm.memory", DynamicMemoryDialog)
    _reads(qtbot, memory, "Its state wasn't read, so it may be running.")
    memory.close()

    add_disk = _open(app, 1, "vm.add-disk", AddDiskDialog)
    _reads(qtbot, add_disk, "The guest is assumed to run Windows.")


def test_migrate_promises_no_free_memory_on_its_node(qtbot, app):
    targets = _open(app, 1, "vm.live-migrate-ask", MigrateDialog).findChild(TargetList)
    qtbot.waitUntil(lambda: bool(targets.rows))
    assert [(row.free, row.note) for row in targets.rows] == [("not read", "May not be able to host it")]


def test_migrate_reports_an_unknown_processor_once_for_several_vms(qtbot, furnished, tmp_path):
    inventory = drawn_inventory(0, node_count=2, flaws=())
    del inventory["hosts"][1]["Processors"]
    app = furnished(lab_of(inventory, tmp_path).world.cluster.record())
    vms = tuple(sorted(cluster_of(app).vms_on(NodeId(0))))[:2]
    dialog = open_migrate_dialog(app.window, app.bridge, vms, TaskKind.LIVE_MIGRATION, NodeId(1))
    qtbot.waitUntil(lambda: "This also applies to 1 more VM." in str(dialog.answer.brief))
    assert f"features that {cluster_of(app).vms[vms[1]].name} uses" not in str(dialog.answer.brief)
