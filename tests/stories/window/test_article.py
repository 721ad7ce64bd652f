"""The tour of the article in the two-node test lab: from the first topic to the last, and after a user's detours."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from random import Random

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QCheckBox, QDialog, QLabel, QMenu, QWidget

from hvgui.cluster.records.storage import LunUse
from hvgui.cluster.records.tasks import MigrationResult
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.details.current_status import status_of
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.features.failures.dialog import FailureDialog
from hvgui.gui.features.health.validation_panel import ValidationPanel
from hvgui.gui.features.migration.comparison import MigrationComparison
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.migration.storage_comparison import StorageComparison
from hvgui.gui.features.network.map_tab import NetworkMapTab
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.storage.disks.add_disk.entries import DiskSource
from hvgui.gui.features.storage.disks.disk_management import DiskManagement
from hvgui.gui.features.storage.volume.tab import VolumeTab
from hvgui.gui.features.vms.checkpoints.forms import ApplyForm
from hvgui.gui.features.vms.checkpoints.tab import SnapshotsTab
from hvgui.gui.features.vms.import_export.export_dialog import ExportDialog
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.features.vms.processor_comparison import ProcessorComparison
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.tour.strip import TourStrip
from hvgui.gui.shell.tour.topics import TOPICS
from hvgui.gui.space.reach import NodeRoute
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.settings import recent_files
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.requests.failover_rules.limits import has_no_failover_left
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.settings import RenameVm
from hvgui.shipped import shipped_file
from long_form import IS_LONG
from newcomer import CREEPING, Newcomer
from user_actions import run_command, select_object, trigger

LAB = "Two-node test lab"
NODE2 = NodeId(1)
_CHANGING_TOPICS = frozenset({2, 4, 6, 9, 10, 12, 14, 15, 17, 19, 21, 22})
"""Unless the tests are long, a shuffled tour takes half of these."""


def _tour(user: Newcomer) -> TourStrip:
    return user.app.window.controls.tour


def _texts(holder: QWidget) -> str:
    """The answer and the picture of a dialog's page are beside it."""
    if isinstance(holder.window(), QDialog):
        holder = holder.window()
    return "\n".join(label.text() for label in holder.findChildren(QLabel) if label.isVisible())


def _step(user: Newcomer, number: int, *expected: str) -> None:
    """Click a button of the topic, and accept the remedies that the strip is expected to offer."""
    tour, remedies = _tour(user), []
    user.clicks(f"tour step {number}")
    while True:
        user.until(lambda: tour.preparation is None or not tour.preparation.is_working)
        if tour.obstacle is None:
            assert tuple(remedies) == expected
            return
        assert tour.obstacle.remedy, tour.obstacle.sentence
        remedies.append(tour.remedy.text())
        user.clicks("tour remedy")


def _note(user: Newcomer, *words: str) -> None:
    user.reads(_tour(user).note.text, *words)


def _migrate(user: Newcomer) -> MigrationResult:
    """Click Migrate in the dialog that is open, and return the result."""
    dialog = user.sees(MigrateDialog)
    user.clicks("apply", dialog)
    user.until(lambda: dialog.job.shown_task is not None or dialog.job.phase.is_over)
    assert not dialog.job.parts[0].refusal
    user.skips_until(lambda: dialog.job.phase.is_over)
    assert dialog.job.phase is JobPhase.DONE
    return dialog.job.shown_task.result


def _shows(folder: Path) -> tuple[Callable[[Newcomer], None], ...]:
    """Return what a trainer does and sees in each topic."""
    return (
        *(_add_disk, _disk_management, _slat, _logical_processors, _dynamic_memory),
        lambda user: _import(user, folder),
        *(_linux, _live_and_quick, _failover, _quick_migration, _live_migration, _switch, _by_hand, _system_center),
        *(_processors, _with_and_without_csv, _enable_csv, _the_lab, _gigabit, _video, _snapshots, _intel_and_amd),
    )


def _essentials(user: Newcomer) -> dict[str, object]:
    """Return what every topic relies on."""
    cluster = user.cluster
    running = [vm for vm in cluster.vms.values() if vm.state.holds_memory]
    return {
        **{vm.name: (vm.owner, vm.state, vm.processor_compatibility, vm.load.cpu) for vm in running},
        **{node.name: (node.is_up, node.processor) for node in cluster.nodes.values()},
        "without a failover": [vm.name for vm in running if has_no_failover_left(cluster, vm)],
        "links": [link.bytes_per_second for link in cluster.links.values()],
        "load balancing": cluster.load_watch,
    }


@pytest.mark.thorough
@pytest.mark.parametrize("seed", [None, 1, 2, 3], ids=["in order", "shuffled 1", "shuffled 2", "shuffled 3"])
def test_every_topic_finds_the_same_lab_and_is_shown_without_a_remedy(
    newcomer: Newcomer, tmp_path: Path, seed: int | None
) -> None:
    user = newcomer
    user.opens("welcome article-lab", LAB)
    tour, as_opened = _tour(user), _essentials(user)
    assert not tour.back.isEnabled()
    assert user.app.window.things_to_try.isHidden()
    page = shipped_file("guide/7-about-hvgui/1-the-article.md").read_text(encoding="utf-8")
    topics = list(enumerate(zip(_shows(tmp_path), TOPICS, strict=True), start=1))
    if seed is not None:
        Random(seed).shuffle(topics)
        topics = topics if IS_LONG else [one for one in topics if one[0] in _CHANGING_TOPICS][seed % 2 :: 2]
    for number, (show, topic) in topics:
        if seed is not None:
            _choose(user, number)
        elif number > 1:
            user.clicks("tour next")
        assert tour.chooser.text() == f"{number} of 22: {topic.title}"
        assert f"| {number} | {topic.title} |" in page
        assert not [dialog for dialog in user.app.window.findChildren(QDialog) if dialog.isVisible()]
        user.until(lambda: tour.preparation is None and user.bridge.pace.wanted_speed == CREEPING)
        user.skips_to_next(10)
        assert _essentials(user) == as_opened, f"before topic {number}"
        assert status_of(user.app.window.panes.cluster_view, Ref(Kind.CLUSTER)) is None
        show(user)
        user.skips_until(lambda: not user.cluster.tasks)
        assert [step.title for step in topic.steps if step not in tour.done_steps] == []
    assert tour.forward.isEnabled() == (number < len(TOPICS))
    assert user.app.window.width() == 1280


def _add_disk(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(AddDiskDialog)
    assert not _tour(user).done_steps.issuperset(TOPICS[0].steps), "opening the dialog isn't enough"
    user.clicks("apply", dialog)
    user.skips_until(lambda: len(user.vm("FS01").disks) == 3)
    _note(user, "FS01 is running, with 3 disks.")


def _disk_management(user: Newcomer) -> None:
    _step(user, 1)
    last = len(user.vm("FS01").disks) - 1
    user.until(lambda: user.sees(DiskManagement).bars.disk(last) is not None)
    _step(user, 2)
    _note(user, "is removed")
    user.until(lambda: user.sees(DiskManagement).bars.disk(last) is None)
    _step(user, 3)
    management = user.sees(DiskManagement)
    user.reads(lambda: _texts(management), "recognized, not foreign")


def _slat(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(ProcessorComparison)
    user.until(lambda: dialog.bars.bars)
    with_slat, without = (bar.value for bar in dialog.bars.bars[:2])
    assert with_slat < without
    user.clicks("cancel", dialog.window())


def _logical_processors(user: Newcomer) -> None:
    _step(user, 1)
    _note(user, "NODE1: 1 × 4 × 2 = 8.")
    assert user.app.window.panes.details.summary.isVisible()
    _step(user, 2)
    page = user.sees(FormPage, "node processors")
    page["sockets"].value = 2
    user.clicks("apply", page.window())
    _note(user, "NODE2: 2 × 6 × 2 = 24.")


def _dynamic_memory(user: Newcomer) -> None:
    _step(user, 1)
    user.sees(DynamicMemoryDialog)
    user.until(lambda: user.bridge.pace.wanted_speed == 10.0)
    user.holds_clock()
    least = user.vm("BUILD01").memory.settings.least_bytes
    user.skips_until(lambda: user.vm("BUILD01").assigned_bytes > 2 * least)
    user.skips_until(lambda: user.vm("BUILD01").assigned_bytes == least)
    _note(user, "BUILD01 has 512 MB now.")


def _import(user: Newcomer, folder: Path) -> None:
    _step(user, 1)
    export = user.sees(ExportDialog)
    export.form.folder.value, export.form.configuration_only.value = folder, True
    user.clicks("apply", export.window())
    user.until(export.import_button.isVisible)
    user.clicks("cancel", export.window())
    _step(user, 2)
    dialog = user.sees(ImportDialog)
    user.reads(dialog.verdict.words.text, "TEST02 will run on")
    user.clicks("apply", dialog)
    user.skips_until(lambda: any(vm.name == "TEST02" and vm.is_running for vm in user.cluster.vms.values()))
    assert user.vm("TEST02").guid != user.vm("TEST01").guid


def _linux(user: Newcomer) -> None:
    for number, verdict, note in ((1, "uses emulated devices", "emulated"), (2, "is enlightened", "VMBus")):
        _step(user, number)
        dialog = user.sees(ProcessorComparison)
        user.reads(lambda dialog=dialog: _texts(dialog), verdict)
        _note(user, note)
        user.clicks("cancel", dialog.window())


def _live_and_quick(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(MigrationComparison)
    user.reads(lambda: _texts(dialog), "the video keeps playing", "4 connections lost")
    dialog.window().close()


def _failover(user: Newcomer) -> None:
    _step(user, 1)
    failure = user.sees(FailureDialog)
    failure.buttons.main.click()
    failure.buttons.cancel.click()
    assert user.app.window.panes.details.overview.isVisible()
    user.skips_until(lambda: user.vm("FS01").owner == NODE2 and user.vm("FS01").is_running)
    _note(user, "FS01 is running on NODE2.")
    _step(user, 2)
    _note(user, "FS01 is running on NODE1.")


def _quick_migration(user: Newcomer) -> None:
    _step(user, 1)
    assert _migrate(user).connections_lost == 4
    _note(user, "FS01 is running on NODE2.")


def _live_migration(user: Newcomer) -> None:
    _step(user, 1)
    assert _migrate(user).passes >= 5
    _note(user, "FS01 is running on NODE2.")


def _switch(user: Newcomer) -> None:
    _step(user, 1)
    table = user.sees(NetworkMapTab).table
    _note(user, "port 1 (NODE1)")
    _step(user, 2)
    user.until(lambda: user.bridge.pace.wanted_speed == 10.0)
    user.holds_clock()
    user.skips_until(lambda: user.vm("FS01").owner == NODE2 and user.vm("FS01").task is None)
    _note(user, "port 3 (NODE2)")
    user.until(lambda: [row.text(2) for row in table.findItems("FS01", Qt.MatchFlag.MatchExactly, 1)] == ["3"])


def _by_hand(user: Newcomer) -> None:
    _step(user, 1)
    menu = user.sees(QMenu, "context menu")
    offered = {without_mnemonic(action.text()).partition("\t")[0] for action in menu.actions() if action.isEnabled()}
    assert "Live migrate..." in offered
    menu.close()


def _system_center(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(BalanceDialog)
    user.reads(dialog.form.automatic.text, "Operations Manager", "Virtual Machine Manager")
    dialog.close()
    _step(user, 2)
    user.until(lambda: user.bridge.pace.wanted_speed == 10.0)
    user.holds_clock()
    assert user.app.window.panes.details.overview.isVisible()
    began_ns = user.bridge.time_ns
    user.skips_until(lambda: NODE2 in (user.vm("APP01").owner, user.vm("APP02").owner) and not user.cluster.tasks)
    assert user.bridge.time_ns - began_ns < 5 * 60 * NANOSECONDS
    _note(user, "is running on NODE2.")


def _processors(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(MigrateDialog)
    user.reads(lambda: _texts(dialog), "aes")
    assert not dialog.buttons.main.isEnabled()
    _step(user, 2)
    _migrate(user)
    _note(user, "WEB01 is running on NODE1. Processor compatibility is on.")


def _with_and_without_csv(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(StorageComparison)
    user.reads(lambda: _texts(dialog), "saves")
    assert [node.route for node in dialog.without_csv.reach.nodes] == [NodeRoute.DIRECT, NodeRoute.NOT_OWNER]
    dialog.window().close()
    target = next(node.name for node in user.cluster.nodes.values() if node.id != user.vm("FS01").owner)
    _step(user, 2)
    picture = user.sees(VolumeTab).reach_picture
    user.reads(lambda: picture.reach.sentence, f"Only {target} can")
    user.until(lambda: not user.cluster.tasks)


def _enable_csv(user: Newcomer) -> None:
    _step(user, 1)
    page = user.sees(QuestionDialog, "enable csv")
    page.field.value = True
    user.clicks("apply", page.window())
    _note(user, "They are enabled")
    _step(user, 2)
    assert user.app.window.panes.details.ref == Ref(Kind.VOLUMES)
    page = user.sees(FormPage, "add storage")
    page["luns to add"].value = (next(lun.id for lun in user.cluster.luns.values() if lun.use is LunUse.AVAILABLE),)
    user.clicks("apply", page.window())
    _note(user, "as C:\\ClusterStorage\\Volume1.")
    _step(user, 3)
    assert user.sees(VolumeTab).reach_picture.reach.sentence == "2 nodes can read and write it at once."


def _the_lab(user: Newcomer) -> None:
    _step(user, 1)
    assert list(user.sees(NetworkMapTab).map.places.machines) == ["iSCSI target", "DC01", "CLIENT01"]
    _step(user, 2)
    dialog = user.sees(ValidationPanel)
    user.until(lambda: dialog.finished_run is not None)
    assert dialog.results.tree.findItems("iSCSI traffic", Qt.MatchFlag.MatchContains | Qt.MatchFlag.MatchRecursive)


def _gigabit(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(MigrateDialog)
    user.reads(lambda: _texts(dialog), "4 connections will be lost")
    _step(user, 2)
    assert {link.bytes_per_second for link in user.cluster.links.values()} == {125e6}


def _video(user: Newcomer) -> None:
    for number, lost in ((1, (0, 0)), (2, (1, 4))):
        _step(user, number)
        result = _migrate(user)
        assert (result.streams_stalled, result.connections_lost) == lost


def _snapshots(user: Newcomer) -> None:
    _step(user, 1)
    user.clicks("apply", user.sees(FormPage, "name snapshot").window())
    user.skips_until(lambda: user.vm("WEB01").snapshots and user.vm("WEB01").task is None)
    tab = user.sees(SnapshotsTab)
    user.until(lambda: any(row[0].endswith(".avhd") for row in tab.chain.texts()))
    _step(user, 2)
    user.clicks("apply", user.sees(ApplyForm).window())
    user.skips_until(lambda: user.vm("WEB01").state is VmState.SAVED)


def _intel_and_amd(user: Newcomer) -> None:
    _step(user, 1)
    dialog = user.sees(MigrateDialog)
    user.reads(lambda: _texts(dialog), "Can't migrate between Intel and AMD")
    _step(user, 2)
    _migrate(user)
    _note(user, "NODE1: Intel. NODE2: AMD. FS01 is running on NODE2.")


def _choose(user: Newcomer, number: int) -> None:
    """Go to a topic through the list."""
    menu = _tour(user).chooser.menu()
    menu.aboutToShow.emit()
    trigger(menu.actions()[number - 1])


@pytest.mark.thorough
def test_topics_offer_what_they_need_after_a_detour_and_start_over_if_nothing_else_helps(newcomer: Newcomer) -> None:
    user = newcomer
    user.opens("welcome article-lab", LAB)
    user.skips_to_next(10)
    tour = _tour(user)
    for number in (22, 19):
        _choose(user, number)
        _step(user, 1)
    _choose(user, 15)
    _step(user, 2)
    user.app.window.context.submit((CrashNode(NODE2),))
    user.skips_until(lambda: not user.node("NODE2").is_up)
    _step(user, 1, "Power on NODE2", "Restart it that way")
    dialog = user.sees(MigrateDialog)
    user.reads(lambda: _texts(dialog), "aes")
    _choose(user, 9)
    for remedies in ([], ["Allow one more"]):
        _step(user, 1, *remedies)
        failure = user.sees(FailureDialog)
        failure.buttons.main.click()
        failure.buttons.cancel.click()
        user.skips_until(lambda: user.vm("FS01").owner == NODE2 and user.vm("FS01").is_running)
        _step(user, 2)
    _choose(user, 1)
    _step(user, 1)
    dialog = user.sees(AddDiskDialog)
    dialog.form["disk source"].value = DiskSource.WHOLE_LUN
    user.clicks("apply", dialog)
    user.skips_until(lambda: len(user.vm("FS01").disks) == 3)
    _choose(user, 16)
    _step(user, 1, "Remove that disk")
    _choose(user, 17)
    _step(user, 2, "Enable them")
    user.clicks("cancel", user.sees(FormPage, "add storage").window())

    user.app.window.context.submit((RenameVm(user.vm("FS01").id, "Mine"),))
    _choose(user, 11)
    _note(user, "This topic needs FS01, which was removed or renamed.")
    user.clicks("tour step 1")
    assert tour.remedy.text() == "Start over"
    user.until(lambda: user.bridge.timeline.commands)
    changed = str(user.bridge.session.path)
    user.clicks("tour remedy")
    user.opens("confirm start over", LAB)
    assert tour.chooser.text().startswith("11 of 22")
    _step(user, 1)
    assert recent_files()[1] == changed

    _choose(user, 1)
    select_object(user.app, vm_ref(user.vm("TEST01").id))
    run_command(user.app, "vm.settings#processor")
    settings = user.sees(SettingsWindow)
    user.sees(QCheckBox, "compatibility").click()
    run_command(user.app, "file.close")
    assert (user.app.bridge is not None, settings.isVisible()) == (True, True), "unsaved settings keep the lab open"
    user.sees(QuestionDialog).reject()
    user.sees(QCheckBox, "compatibility").click()
    run_command(user.app, "file.close")
    assert (user.app.bridge, tour.isVisible(), user.app.window.opening_page.isVisible()) == (None, False, True)
    user.app.window.services.open_path(changed)
    user.until(tour.isVisible)
    assert user.vm("Mine")
    user.clicks("close tour")
    assert tour.isHidden()
    trigger(user.app.window.registry.actions["help.tour"])
    assert tour.isVisible()


@pytest.mark.thorough
def test_tour_says_that_it_opens_another_lab(newcomer: Newcomer) -> None:
    window = newcomer.app.window
    window.services.open_sample("small-business")
    newcomer.until(lambda: window.panes is not None)
    name = newcomer.app.bridge.name
    trigger(window.registry.actions["help.tour"])
    question = window.findChild(QuestionDialog, "open tour")
    assert "Open the tour's lab" in question.sentence.text()
    assert "live migration" in question.note.text()
    assert newcomer.app.bridge.name == name
    question.buttons.main.click()
    newcomer.until(window.controls.tour.isVisible)
    assert newcomer.app.bridge.name == LAB


def test_no_topic_mentions_the_article() -> None:
    assert [topic.title for topic in TOPICS if "article" in f"{topic.title} {topic.sentence}".lower()] == []
