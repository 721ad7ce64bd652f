"""Snapshots in the window: taking, applying, renaming and deleting them, the tree with Now, and pending merges."""

from collections.abc import Callable

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLabel, QTreeWidgetItem, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import Clients, VideoStream
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES, Profile
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import TaskId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.history.task_list import TaskModel
from hvgui.gui.features.vms.checkpoints.forms import ApplyForm
from hvgui.gui.features.vms.checkpoints.tab import SnapshotsTab
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.difference_table import DifferenceTable
from hvgui.requests.vms.lifecycle import TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetProcessors
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, TakeSnapshot
from tests.harness.engine.snapshot_labs import R2, machine, snapshot_lab
from tests.harness.engine.storage_labs import busy_guest, storage_record
from tests.harness.inventories.broken_chains import inventory_with
from tests.harness.inventories.collected_inventories import cluster_of
from tests.harness.window.lockstep import PATIENCE_SECONDS
from tests.harness.window.user_actions import (
    is_accepted,
    main_button,
    press,
    press_main,
    reveal,
    run_command,
    select_object,
    send_job,
    trigger,
    visible_page,
    visible_question,
    visible_widget,
)

pytestmark = pytest.mark.slow

VM = VmId(0)
Furnish = Callable[[ClusterRecord], Application]


def _bridge(app: Application) -> Bridge:
    assert app.bridge is not None
    return app.bridge


def _tab(app: Application) -> SnapshotsTab:
    panes = app.window.panes
    assert panes is not None
    reveal(panes, vm_ref(VM))
    panes.details.open_tab("snapshots")
    return panes.details.findChildren(SnapshotsTab)[0]


def _rows(tab: SnapshotsTab) -> list[str]:
    """The tree, each name indented by its depth."""

    def below(item: QTreeWidgetItem, depth: int) -> list[str]:
        found = ["  " * depth + item.text(0)]
        for row in range(item.childCount()):
            found += below(item.child(row), depth + 1)
        return found

    tops = [tab.tree.topLevelItem(row) for row in range(tab.tree.topLevelItemCount())]
    return [line for top in tops if top is not None for line in below(top, 0)]


def _take(qtbot: QtBot, app: Application, tab: SnapshotsTab, name: str) -> None:
    count = len(_bridge(app).cluster.vms[VM].snapshots)
    qtbot.mouseClick(tab.buttons["take"], Qt.MouseButton.LeftButton)
    page = visible_page(app, "name snapshot")
    page["snapshot name"].value = name
    send_job(qtbot, app)
    vms = _bridge(app).cluster.vms
    qtbot.waitUntil(lambda: len(vms[VM].snapshots) == count + 1 and vms[VM].task is None)
    qtbot.waitUntil(lambda: any(name in row for row in _rows(tab)))


def _choose(tab: SnapshotsTab, name: str) -> None:
    found = tab.tree.findItems(name, Qt.MatchFlag.MatchExactly | Qt.MatchFlag.MatchRecursive)
    tab.tree.setCurrentItem(found[0])


def test_a_tree_grows_branches_and_is_pruned(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest()))
    bridge = _bridge(app)
    bridge.session.set_speed(600.0)
    bridge.session.play()
    tab = _tab(app)
    vms = bridge.cluster.vms
    assert not tab.empty.isHidden()
    assert "no snapshot to return to" in tab.buttons["revert"].toolTip()
    _take(qtbot, app, tab, "clean")
    _take(qtbot, app, tab, "patched")
    assert _rows(tab) == ["clean", "  patched", "    Now"]
    files = tab.chain.texts()
    assert [row[:3] for row in files[1:4]] == [
        ["system0.vhd", "clean", "dynamically expanding"],
        ["system0_0001.avhd", "patched", "differencing"],
        ["system0_0002.avhd", "Now", "differencing"],
    ]
    # Revert, and continue in another branch.
    _choose(tab, "clean")
    qtbot.mouseClick(tab.buttons["apply"], Qt.MouseButton.LeftButton)
    dialog = visible_widget(app, ApplyForm)
    qtbot.waitUntil(lambda: "will return to its state in 'clean'" in _text(dialog))
    assert "will lose all changes since its last" in _text(dialog)
    picture = dialog.window().picture.chain
    assert [step.note for step in picture.steps] == ["Continues from here", "Will be lost"]
    dialog.takes_first.value = True
    qtbot.waitUntil(lambda: picture.steps[-1].note == "Kept in a new snapshot")
    dialog.takes_first.value = False
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: vms[VM].state is VmState.SAVED)
    qtbot.waitUntil(lambda: _rows(tab) == ["clean", "  patched", "  Now"])
    _choose(tab, "patched")
    qtbot.keyClick(tab, Qt.Key.Key_F2)
    rename = visible_question(app, "rename snapshot")
    rename.field.value = "July patches"
    rename.buttons.main.click()
    qtbot.waitUntil(lambda: "  July patches" in _rows(tab))
    qtbot.mouseClick(tab.buttons["settings"], Qt.MouseButton.LeftButton)
    settings = visible_page(app, "snapshot settings")
    said = [label.text() for label in settings.findChildren(QLabel)]
    assert said[said.index("Startup memory") + 1] == "2 GB"
    press(qtbot, settings, "cancel")
    # It is deleted immediately if nothing depends on it.
    _choose(tab, "July patches")
    qtbot.keyClick(tab, Qt.Key.Key_Delete)
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: _rows(tab) == ["clean", "  Now"])
    assert len(vms[VM].snapshots) == 1


def test_a_merge_waits_until_the_vm_is_off(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest(growth=5e6)))
    bridge = _bridge(app)
    bridge.session.set_speed(600.0)
    bridge.session.play()
    tab = _tab(app)
    vms = bridge.cluster.vms
    _take(qtbot, app, tab, "before")
    _choose(tab, "before")
    qtbot.mouseClick(tab.buttons["delete"], Qt.MouseButton.LeftButton)
    page = visible_page(app, "delete snapshot").window()
    qtbot.waitUntil(lambda: "Its files will be merged later" in page.answer.text)
    assert "Merging will copy" in _text(page)
    assert "keeps its current state, but can't return to 'before' anymore." in _text(page)
    assert [(step.title, step.tone) for step in page.picture.steps] == [("before", Rating.BAD), ("Current state", None)]
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: "Merge pending for 1 deleted snapshot" in tab.chain.total.text())
    assert _rows(tab) == ["before (deleted, merge pending)", "  Now"]
    _choose(tab, "before (deleted, merge pending)")
    assert not tab.buttons["apply"].isEnabled()
    assert "'before' has been deleted" in tab.buttons["apply"].toolTip()
    trigger(app.window.registry.actions["vm.shut-down"])
    qtbot.waitUntil(lambda: not vms[VM].snapshots)
    qtbot.waitUntil(lambda: not tab.empty.isHidden())
    assert vms[VM].disks[0].path.endswith("system0.vhd")


def test_revert_takes_a_snapshot_of_the_current_state_first(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest()))
    bridge = _bridge(app)
    vms = bridge.cluster.vms
    panes = app.window.panes
    assert panes is not None
    reveal(panes, vm_ref(VM))
    bridge.session.set_speed(600.0)
    bridge.session.play()
    trigger(app.window.registry.actions["vm.shut-down"])
    qtbot.waitUntil(lambda: vms[VM].state is VmState.OFF)
    tab = _tab(app)
    _take(qtbot, app, tab, "one")
    qtbot.waitUntil(app.window.registry.actions["vm.revert"].isEnabled)
    trigger(app.window.registry.actions["vm.revert"])
    dialog = visible_widget(app, ApplyForm)
    dialog.takes_first.value = False
    assert dialog.window().job.forecast.is_coming
    assert dialog.window().brief().rating is Rating.UNKNOWN
    qtbot.waitUntil(lambda: dialog.window().brief().rating is Rating.BAD)
    dialog.takes_first.value = True
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: len(vms[VM].snapshots) == 2 and vms[VM].current_snapshot == 1)
    qtbot.waitUntil(lambda: len(_rows(tab)) == 3 and _rows(tab)[-1] == "  Now")


def test_revert_shows_the_settings_that_go_back_until_it_is_sent(qtbot: QtBot, furnished: Furnish) -> None:
    vm = replace(busy_guest(), state=VmState.OFF, assigned_bytes=0, vcpus=1)
    app = furnished(storage_record(vm))
    bridge = _bridge(app)
    reveal(app.window.panes, vm_ref(VM))
    _take(qtbot, app, _tab(app), "one")
    bridge.submit_all([SetProcessors(VM, 2)])
    qtbot.waitUntil(lambda: bridge.cluster.vms[VM].vcpus == 2)
    qtbot.waitUntil(app.window.registry.actions["vm.revert"].isEnabled)
    trigger(app.window.registry.actions["vm.revert"])
    table = visible_widget(app, ApplyForm).window().findChild(DifferenceTable)
    qtbot.waitUntil(lambda: table.lines[1:] == ["Processors. Now: 2. Afterward: 1."])
    assert table.isVisible()
    press_main(table.window())
    qtbot.waitUntil(lambda: bridge.cluster.vms[VM].vcpus == 1 and table.isHidden())


def _text(page: QWidget) -> str:
    """Return what the dialog shows, and what its answer explains on request."""
    shown = [label.text() for label in page.window().findChildren(QLabel) if label.isVisible()]
    explained = [
        line for detail in page.window().answer.brief.details if detail.link == "Why?" for line in detail.lines
    ]
    return "\n".join((*shown, *explained))


@pytest.mark.parametrize("profile", [R2, PROFILES["2019"]], ids=["standard", "production"])
def test_dialogs_say_once_what_is_kept_and_who_is_affected(qtbot: QtBot, furnished: Furnish, profile: Profile) -> None:
    guest = replace(busy_guest(), clients=Clients(connections=120, video=VideoStream()))
    app = furnished(replace(storage_record(guest), profile=profile))
    bridge = _bridge(app)
    bridge.session.set_speed(600.0)
    select_object(app, vm_ref(VM))
    run_command(app, "vm.snapshot")
    page = visible_page(app, "name snapshot")
    qtbot.waitUntil(lambda: "space left" in page.window().answer.brief.figures_text)
    assert ("Its memory (2 GB) is saved" in _text(page)) == (profile is R2)
    assert ("without memory" in _text(page)) == (profile is not R2)
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: bool(bridge.cluster.vms[VM].snapshots))
    qtbot.waitUntil(app.window.registry.actions["vm.revert"].isEnabled)
    run_command(app, "vm.revert")
    page = visible_widget(app, ApplyForm)
    clients = "120 client connections will be lost, and its video stream will stop."
    qtbot.waitUntil(lambda: clients in _text(page))
    assert _text(page).count("Start it to continue") == 1
    assert (main_button(page).text(), main_button(page).isDefault()) == ("&Revert anyway", False)
    send_job(qtbot, app)
    assert app.window.panes is not None
    tasks = app.window.findChildren(TaskModel)[0]
    taking = "Take snapshot" if profile is R2 else "Take checkpoint"
    qtbot.waitUntil(lambda: [row[1] for row in tasks.written()] == ["Revert", taking])


def _played(app: Application, speed: float = 600.0) -> None:
    session = _bridge(app).session
    session.set_speed(speed)
    session.play()


def test_snapshots_of_a_running_vm_are_taken_applied_and_canceled(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest()))
    _played(app)
    tab, vms, tasks = _tab(app), _bridge(app).cluster.vms, _bridge(app).cluster.tasks
    _take(qtbot, app, tab, "clean")
    _choose(tab, "clean")
    # Slow down: saving the memory takes 17 seconds.
    _played(app, 2.0)
    qtbot.keyClick(tab, Qt.Key.Key_Return)
    dialog = visible_widget(app, ApplyForm)
    dialog.takes_first.value = True
    qtbot.waitUntil(lambda: "2 GB of memory will be saved" in _text(dialog))
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: vms[VM].task is not None)
    task = tasks[vms[VM].task]
    assert task.kind is TaskKind.APPLY_SNAPSHOT
    app.window.registry.refresh()
    trigger(app.window.registry.actions["task.cancel"])
    qtbot.waitUntil(lambda: vms[VM].task is None)
    assert (len(vms[VM].snapshots), vms[VM].state) == (1, VmState.RUNNING)
    # Once more, to the end.
    _choose(tab, "clean")
    qtbot.waitUntil(tab.buttons["apply"].isEnabled)
    qtbot.mouseClick(tab.buttons["apply"], Qt.MouseButton.LeftButton)
    visible_widget(app, ApplyForm).takes_first.value = True
    send_job(qtbot, app)
    _played(app)
    qtbot.waitUntil(lambda: vms[VM].state is VmState.SAVED)
    qtbot.waitUntil(lambda: len(_rows(tab)) == 3)
    assert _rows(tab)[0] == "clean"
    assert _rows(tab)[2] == "  Now"


def test_merge_yields_to_a_start_and_is_canceled_and_requested_again(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest(growth=20e6)))
    _played(app)
    tab, vms, registry = _tab(app), _bridge(app).cluster.vms, app.window.registry
    _take(qtbot, app, tab, "before")
    qtbot.waitUntil(lambda: vms[VM].disks[0].file_bytes > 4 * GIB)
    _bridge(app).session.submit(DeleteSnapshot(VM, 1)).result(PATIENCE_SECONDS)
    _played(app, 2.0)
    _bridge(app).session.submit(TurnOffVm(VM)).result(PATIENCE_SECONDS)
    qtbot.waitUntil(lambda: _merges(app))
    model = app.window.panes.tasks.model() if app.window.panes is not None else None
    assert model is not None
    texts = lambda: " ".join(str(model.index(0, column).data()) for column in range(model.columnCount()))  # noqa: E731
    qtbot.waitUntil(lambda: "Merging snapshots: " in texts() and " %" in texts())
    assert "Cancel" in texts()
    qtbot.waitUntil(registry.actions["vm.start"].isEnabled)
    trigger(registry.actions["vm.start"])
    qtbot.waitUntil(lambda: vms[VM].state is VmState.STARTING)
    assert vms[VM].snapshots
    _played(app)
    qtbot.waitUntil(lambda: vms[VM].state is VmState.RUNNING)
    _played(app, 2.0)
    _bridge(app).session.submit(TurnOffVm(VM)).result(PATIENCE_SECONDS)
    qtbot.waitUntil(lambda: _merges(app))
    registry.refresh()
    trigger(registry.actions["task.cancel"])
    qtbot.waitUntil(lambda: vms[VM].task is None)
    qtbot.waitUntil(lambda: "was canceled" in tab.chain.total.text())
    registry.refresh()
    trigger(registry.actions["vm.merge-snapshots"])
    send_job(qtbot, app)
    _played(app)
    qtbot.waitUntil(lambda: not vms[VM].snapshots)


def _merges(app: Application) -> bool:
    cluster = _bridge(app).cluster
    task = cluster.tasks.get(cluster.vms[VM].task or TaskId(-1))
    return task is not None and task.kind is TaskKind.MERGE


def _with_many_snapshots() -> ClusterRecord:
    """A VM that is off with 50 snapshots in ten branches."""
    lab = snapshot_lab()
    for branch in range(10):
        if branch:
            lab.ask(ApplySnapshot(VM, machine(lab).snapshots[branch * 3 - 1].id))
        for number in range(5):
            lab.ask(TakeSnapshot(VM, f"branch {branch}, {number}"))
    return lab.world.cluster.record()


def test_fifty_snapshots_in_ten_branches_show_chains_and_work_by_keyboard(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(_with_many_snapshots())
    app.window.resize(1280, 800)
    tab, vms = _tab(app), _bridge(app).cluster.vms
    assert len(_rows(tab)) == 51
    assert "has 50 snapshots" in tab.buttons["take"].toolTip()
    tree = tab.tree
    deepest = max(len(row) - len(row.lstrip()) for row in _rows(tab)) // 2
    assert tree.indentation() * deepest <= 200
    # The chain of the selected snapshot is highlighted.
    _choose(tab, "branch 1, 0")
    strong = [item.text(1) for item, _ in tab.chain._rows if item.font(0).bold()]
    assert strong == ["branch 0, 0", "branch 0, 1", "branch 0, 2", "branch 1, 0"]
    frees = {row[1]: row[5] for row in tab.chain.texts()}
    assert frees["branch 0, 2"] == "2 branches"
    assert frees["Now"] == ""
    assert tab.grab().toImage().width() > 0
    qtbot.keyClick(tab.tree, Qt.Key.Key_Delete)
    send_job(qtbot, app)
    _played(app)
    qtbot.waitUntil(lambda: len(shown(vms[VM].snapshots)) == 49)
    _choose(tab, "Now")
    assert "Select a snapshot on the Snapshots tab" in tab.buttons["apply"].toolTip()


def test_snapshots_of_several_vms_are_taken_at_once(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest(), busy_guest(1)))
    bridge, panes = _bridge(app), app.window.panes
    assert panes is not None
    bridge.session.set_speed(600.0)
    bridge.session.play()
    vms = bridge.cluster.vms
    reveal(panes, vm_ref(VM))
    app.window.context.refs = tuple(map(vm_ref, vms))
    app.window.registry.refresh()
    trigger(app.window.registry.actions["vm.snapshot"])
    page = visible_page(app, "name snapshot")
    page["snapshot name"].value = "before the patch"
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: all([one.name for one in vm.snapshots] == ["before the patch"] for vm in vms.values()))


def test_command_deletes_the_current_snapshot(qtbot: QtBot, furnished: Furnish) -> None:
    lab = snapshot_lab()
    lab.ask(TakeSnapshot(VM, "only"))
    app = furnished(lab.world.cluster.record())
    select_object(app, vm_ref(VM))
    run_command(app, "vm.merge-snapshots")
    send_job(qtbot, app)
    qtbot.waitUntil(lambda: not shown(_bridge(app).cluster.vms[VM].snapshots))


def test_the_planned_steps_are_ticked_off(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(storage_record(busy_guest()))
    qtbot.mouseClick(_tab(app).buttons["take"], Qt.MouseButton.LeftButton)
    dialog = visible_page(app, "name snapshot").window()
    job = dialog.job
    qtbot.waitUntil(lambda: is_accepted(dialog))
    titles = [step.title for step in job.steps()]
    press_main(dialog)
    qtbot.waitUntil(lambda: bool(job.running_tasks()))
    assert [step.state.name for step in job.steps()] == ["DONE", "DONE", "CURRENT"]
    _bridge(app).skip_to(600 * 10**9)
    qtbot.waitUntil(lambda: job.phase.is_over)
    assert [(step.title, step.state.name) for step in job.steps()] == [(title, "DONE") for title in titles]


def test_deleting_gives_no_figures_if_the_chain_is_unknown(qtbot, furnished, tmp_path) -> None:
    app = furnished(cluster_of(inventory_with("based on none"), tmp_path).record())
    tab = _tab(app)
    qtbot.waitUntil(lambda: bool(_rows(tab)))
    _choose(tab, _bridge(app).cluster.vms[VM].snapshots[-1].name)
    qtbot.mouseClick(tab.buttons["delete"], Qt.MouseButton.LeftButton)
    page = visible_page(app, "delete snapshot").window()
    qtbot.waitUntil(lambda: "How much is merged and freed isn't known." in page.answer.text)
    assert "no data to merge" not in page.answer.text
    assert "will free" not in page.answer.text
    page.close()


def test_checkpoint_of_a_vm_without_a_base_is_deleted_and_merged(qtbot: QtBot, furnished: Furnish, tmp_path) -> None:
    inventory = inventory_with("")
    entry = inventory["vms"][VM]
    root, branch, _ = entry["Checkpoints"]
    entry.update(Checkpoints=[branch | {"ParentSnapshotId": None}], ParentSnapshotId=None)
    for drive, kept in zip(entry["HardDrives"], root["HardDrives"], strict=True):
        drive.update(ParentPaths=[kept["Path"]], ParentFileSizes=[kept["FileSize"]])
    app = furnished(cluster_of(inventory, tmp_path).record())
    tab = _tab(app)
    qtbot.waitUntil(lambda: _rows(tab) == ["Earlier checkpoint (deleted, still needed)", "  Step 2", "  Now"])
    _choose(tab, "Step 2")
    qtbot.mouseClick(tab.buttons["delete"], Qt.MouseButton.LeftButton)
    send_job(qtbot, app)
    bridge = _bridge(app)
    bridge.session.set_speed(600.0)
    bridge.session.play()
    qtbot.waitUntil(lambda: not bridge.cluster.vms[VM].has_checkpoint_file)
