"""The tour in the two-node test lab: with its one button or a remote, backward, in any order, and after detours."""

import faulthandler
from collections.abc import Callable
from random import Random
from typing import NamedTuple

import numpy as np
import pytest
from PySide6.QtCore import QMargins, QPoint, QRect, QSize, Qt
from PySide6.QtWidgets import QApplication, QCheckBox, QLabel, QMenu, QScrollArea, QWidget

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.rules.vms.guests import MAX_EMULATED_IOPS
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.gui.cards.processor_picture import ProcessorPicture
from hvgui.gui.details.current_status import status_of
from hvgui.gui.features.balancing.automatic.page import AutomaticBalancingPage
from hvgui.gui.features.failures.dialog import FailureDialog
from hvgui.gui.features.health.validation_panel import ValidationPanel
from hvgui.gui.features.migration.comparison import MigrationComparison
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.migration.migrate.experiment.view import MigrationExperimentView
from hvgui.gui.features.migration.storage_comparison import StorageComparison
from hvgui.gui.features.network.map_tab import NetworkMapTab
from hvgui.gui.features.network.switch_learning.tab import SwitchTab
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.storage.disks.disk_management import DiskManagement
from hvgui.gui.features.storage.volume.tab import VolumeTab
from hvgui.gui.features.vms.access_path_picture import AccessPathPicture
from hvgui.gui.features.vms.import_export.export_dialog import ExportDialog
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.memory.dialog import DynamicMemoryDialog
from hvgui.gui.graphs.colors import ColorRole
from hvgui.gui.graphs.pages.metric_panels import VmPanel
from hvgui.gui.graphs.pages.node_memory import HostMemoryPanel
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.help.guide import GuideWindow
from hvgui.gui.shell.tour.chapters import CHAPTERS
from hvgui.gui.shell.tour.panel import TourPanel
from hvgui.gui.shell.tour.summary import TourSummary
from hvgui.gui.style.screen_fit import ScrolledWindow
from hvgui.gui.style.settings import recent_files, settings
from hvgui.gui.widgets.question import QuestionDialog
from hvgui.lab.drafts.disk_entries import DiskSource
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.vms.settings import RenameVm
from tests.harness.long_form import IS_LONG
from tests.harness.window.newcomer import CREEPING, Newcomer
from tests.harness.window.screens import LAPTOP, use_screen
from tests.harness.window.user_actions import run_command, select_object, trigger

LAB = "Two-node test lab"
NODE2 = NodeId(1)
_FRAME = QMargins(4, 36, 4, 4)

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("forecasts_in_this_process")]


class Sight(NamedTuple):
    """What the audience must see at the end of a step: a widget, words in its window or the tour, and a fact."""

    kind: type[QWidget]
    words: tuple[str, ...] = ()
    holds: Callable[[Newcomer, QWidget], object] = lambda _user, _widget: True


def _losses(dialog: MigrateDialog) -> tuple[int, int]:
    result = dialog.job.shown_task.result
    return result.streams_stalled, result.connections_lost


def _ports_of_file_server(tab: SwitchTab) -> list[str]:
    return [row.text(2) for row in tab.table.findItems("FS01", Qt.MatchFlag.MatchExactly, 1)]


def _has_running_copy(user: Newcomer, dialog: ImportDialog) -> bool:
    original, copy = user.vm("TEST01"), user.vm("TEST02")
    shows_both = dialog.guest_screen.isVisible() and dialog.original_screen.isVisible()
    return shows_both and original.is_running and copy.is_running and copy.guid != original.guid


def _warns_of_shared_network(_user: Newcomer, panel: ValidationPanel) -> object:
    return panel.results.tree.findItems("iSCSI traffic", Qt.MatchFlag.MatchContains | Qt.MatchFlag.MatchRecursive)


def _present_ways(picture: AccessPathPicture) -> list[bool]:
    return [way.is_present for way in picture.ways]


def _promises_three_times(_user: Newcomer, picture: AccessPathPicture) -> bool:
    """That is what the next step shows."""
    figures = picture.window().page.answer.brief.figures_text
    return _present_ways(picture) == [True, False] and any(f"{factor}× disks" in figures for factor in (2.9, 3.0, 3.1))


def _fills_window(picture: AccessPathPicture) -> bool:
    return picture.width() > 0.9 * picture.window().width()


def _is_on_fast_way(_user: Newcomer, picture: AccessPathPicture) -> bool:
    return _present_ways(picture) == [False, True] and _fills_window(picture)


def _reaches_beyond_node(_user: Newcomer, panel: HostMemoryPanel) -> bool:
    node = panel.claims.node
    assert list(panel.stack.hues) == ["APP01", "APP02", "FS01"]
    return (node.capacity_bytes, node.excess_bytes, panel.span_seconds) == (9 * GIB, 5 * GIB, 600.0)


def _take_turns(_user: Newcomer, panel: HostMemoryPanel) -> bool:
    """Each of the two VMs gains and loses gigabytes, while together they keep about the same."""
    curves = {curve.name: curve.measured[1] for curve in panel.stack.curves}
    assert list(curves) == ["APP01", "APP02", "FS01"]
    first, second = curves["APP01"], curves["APP02"]
    return min(np.ptp(first), np.ptp(second)) > 4 * GIB and np.ptp(first + second) < GIB


def _disk_iops(panel: VmPanel) -> np.ndarray:
    """Return what the guest got in the last ten minutes, if that is the large graph."""
    if not panel.disks.isVisible() or panel.disks.drawing is None or panel.span_seconds != 600.0:
        return np.zeros(1)
    return panel.disks.drawing.lines[0][1]


def _is_held_back(_user: Newcomer, panel: VmPanel) -> bool:
    iops = _disk_iops(panel)
    return iops[0] < 100 and iops[-1] == max(iops) == MAX_EMULATED_IOPS


def _rose_with_drivers(_user: Newcomer, panel: VmPanel) -> bool:
    iops = _disk_iops(panel)
    shows_restart = any(band.label.startswith("Restart, down for") for band in panel.disks.drawing.bands)
    return shows_restart and MAX_EMULATED_IOPS in iops and 2.8 < iops[-1] / MAX_EMULATED_IOPS < 3.2


def _states_one_size(_user: Newcomer, dialog: ExportDialog) -> bool:
    assert dialog.job.exported_folder.parent.name.startswith("hvgui-tour-")
    texts = (_texts(dialog), dialog.answer.brief.figures_text)
    assert "in all" not in dialog.answer.brief.figures_text, "Empty files say nothing about the time for 8 GB."
    return [station.holds for station in dialog.route.stations] == ["8 GB of files"] * 2 and " MB" not in str(texts)


def _is_still_a_draft(_user: Newcomer, dialog: ImportDialog) -> bool:
    return dialog.job.phase is JobPhase.DRAFTING


def _keeps_order_of_nodes(user: Newcomer, page: StorageComparison) -> bool:
    orders = [[node.name for node in picture.reach.nodes] for picture in (page.with_csv, page.without_csv)]
    return user.vm("FS01").owner == NODE2 and orders == [["NODE1", "NODE2"]] * 2


def _blackout_colors(tab: VolumeTab) -> list[ColorRole | None]:
    return [vm.blackout_color for vm in tab.reach_picture.vms]


def _drawn_vms(user: Newcomer, tab: VolumeTab) -> dict[str, str]:
    return {vm.name: user.cluster.nodes[vm.node].name for vm in tab.reach_picture.vms}


def _share_one_lun(user: Newcomer, tab: VolumeTab) -> bool:
    is_used_by_both = all(node.bytes_per_second for node in tab.reach_picture.reach.nodes)
    assert tab.reach_picture.inks.line > 1.4 * tab.fontMetrics().height()
    assert _blackout_colors(tab) == [None, ColorRole.MAIN]
    return is_used_by_both and _drawn_vms(user, tab) == {"MAIL01": "NODE1", "SHOP01": "NODE2"}


def _only_tries_100_megabit(user: Newcomer, view: MigrationExperimentView) -> bool:
    is_lab_unchanged = all(link.bytes_per_second == GIGABIT for link in user.cluster.links.values())
    return is_lab_unchanged and view.experiment.is_current and view.experiment.shown.task.result.connections_lost == 4


def _status_of(user: Newcomer) -> str:
    return user.app.window.panes.page.status_line.sentence


def _is_refused(_user: Newcomer, dialog: MigrateDialog) -> bool:
    return dialog.refusal.isVisible() and not dialog.buttons.main.isEnabled()


SIGHTS = {
    1: (
        Sight(AddDiskDialog, holds=lambda user, _: len(user.vm("FS01").disks) == 2),
        Sight(AddDiskDialog, ("FS01 is running, with 3 disks.",)),
        Sight(DiskManagement, ("The guest has 3 disks",)),
        Sight(DiskManagement, ("The guest has 2 disks",)),
        Sight(DiskManagement, ("recognized, not foreign",)),
    ),
    2: (Sight(AccessPathPicture, holds=_is_on_fast_way),),
    3: (
        Sight(ProcessorPicture, holds=lambda _, picture: "= 12" in picture.summary()),
        Sight(
            ProcessorPicture,
            holds=lambda user, picture: "= 48" in picture.summary() and "only 32 of its 48" in _status_of(user),
        ),
    ),
    4: (
        Sight(DynamicMemoryDialog, ("BUILD01",), lambda user, _: user.bridge.pace.wanted_speed == 10.0),
        Sight(HostMemoryPanel, ("Memory is overcommitted",), _reaches_beyond_node),
        Sight(HostMemoryPanel, holds=_take_turns),
    ),
    5: (
        Sight(ExportDialog, ("TEST01 as a set of files", "TEST01.vhd"), _states_one_size),
        Sight(ImportDialog, ("a new ID", "a new Windows SID"), _is_still_a_draft),
        Sight(ImportDialog, ("it runs beside TEST01",), holds=_has_running_copy),
    ),
    6: (
        Sight(VmPanel, ("LINUX01 uses emulated devices.",), _is_held_back),
        Sight(
            AccessPathPicture,
            holds=_promises_three_times,
        ),
        Sight(VmPanel, ("LINUX01 uses VMBus.",), _rose_with_drivers),
    ),
    7: (
        Sight(
            QMenu, holds=lambda user, menu: user.app.window.registry.actions["vm.live-migrate-ask"] in menu.actions()
        ),
        Sight(MigrateDialog, holds=lambda _, dialog: _losses(dialog) == (1, 4)),
        Sight(MigrateDialog, holds=lambda _, dialog: dialog.job.forecast.is_current),
        Sight(MigrateDialog, holds=lambda _, dialog: dialog.job.shown_task.result.passes >= 5),
        Sight(MigrationComparison, ("4 connections lost",)),
    ),
    8: (
        Sight(SwitchTab, ("The switch knows where FS01 is",), lambda _, tab: _ports_of_file_server(tab) == ["1 → 3"]),
        Sight(FailureDialog, ("FS01 is running on NODE1.", "They restarted on NODE1.")),
    ),
    9: (
        Sight(AutomaticBalancingPage),
        Sight(AutomaticBalancingPage, holds=lambda _, page: page.answer.brief.code == "balancer-moved"),
        Sight(
            AutomaticBalancingPage, ("System Center moved",), lambda _, page: page.chart.curves.average_seconds == 180
        ),
    ),
    10: (
        Sight(MigrateDialog, holds=_is_refused),
        Sight(JobDialog, holds=lambda user, _: user.vm("WEB01").processor_compatibility),
        Sight(MigrateDialog, ("WEB01 moved to NODE1",)),
        Sight(MigrateDialog, holds=_is_refused),
        Sight(MigrateDialog, holds=lambda user, _: user.vm("FS01").booted_vendor == "AMD"),
    ),
    11: (
        Sight(
            VolumeTab,
            ("Only NODE2 can", "this LUN had to move with it"),
            lambda _, tab: _blackout_colors(tab) == [ColorRole.SECOND],
        ),
        Sight(StorageComparison, ("shortens the blackout",), _keeps_order_of_nodes),
        Sight(
            VolumeTab,
            ("The coordinator manages",),
            lambda _, tab: "2 nodes can read and write" in tab.reach_picture.reach.sentence,
        ),
        Sight(VolumeTab, holds=lambda user, tab: _drawn_vms(user, tab) == {"MAIL01": "NODE1", "SHOP01": "NODE1"}),
        Sight(VolumeTab, ("SHOP01 moved to NODE2", "MAIL01 kept reading and writing"), _share_one_lun),
    ),
    12: (
        Sight(
            NetworkMapTab,
            ("2 Hyper-V nodes, a domain controller and an iSCSI target.",),
            lambda _, tab: list(tab.map.places.machines) == ["iSCSI target", "DC01", "CLIENT01"],
        ),
        Sight(ValidationPanel, holds=_warns_of_shared_network),
        Sight(MigrationExperimentView, holds=_only_tries_100_megabit),
        Sight(MigrateDialog, holds=lambda _, dialog: _losses(dialog) == (0, 0)),
    ),
}


@pytest.fixture
def user(newcomer: Newcomer, monkeypatch: pytest.MonkeyPatch) -> Newcomer:
    """A trainer whose window fills a screen of 1366x768, and shows the list of chapters."""
    use_screen(monkeypatch, LAPTOP)
    newcomer.app.window.setGeometry(QRect(QPoint(), LAPTOP).marginsRemoved(_FRAME))
    newcomer.opens("welcome article-lab", LAB)
    return newcomer


def _tour(user: Newcomer) -> TourPanel:
    return user.app.window.controls.tour


def _texts(*holders: QWidget) -> str:
    return "\n".join(label.text() for holder in holders for label in holder.findChildren(QLabel) if label.isVisible())


def _wait_for_button(user: Newcomer) -> None:
    user.until(lambda: _tour(user).button.text() != "One moment...")


def _press(user: Newcomer, label: str) -> None:
    """Click the one button. An open menu gets that click first, as on a real screen."""
    button = _tour(user).button
    assert button.text() == label, _tour(user).remark.text()
    assert button.sizeHint().width() <= button.width()
    receiver = QApplication.activePopupWidget() or button
    place = receiver.mapFromGlobal(_on_screen(button).center())
    user.qtbot.mouseClick(receiver, Qt.MouseButton.LeftButton, pos=place)
    _wait_for_button(user)


def _press_key(user: Newcomer, key: Qt.Key) -> None:
    """Press a key of a presenter's remote. It goes to whatever is in front."""
    front = QApplication.activePopupWidget() or _tour(user).presenter.stage.dialog or user.app.window
    if not isinstance(front, QMenu):
        front.activateWindow()
        user.until(front.isActiveWindow)
    user.qtbot.keyClick(front.focusWidget() or front, key)
    _wait_for_button(user)


def _choose(user: Newcomer, number: int) -> None:
    """Go to a chapter through the list."""
    if _tour(user).chooser.isHidden():
        user.clicks(f"tour chapter {number}")
    else:
        menu = _tour(user).chooser.menu()
        menu.aboutToShow.emit()
        trigger(menu.actions()[number - 1])
    _wait_for_button(user)


def _on_screen(widget: QWidget) -> QRect:
    return QRect(widget.mapToGlobal(QPoint()), widget.size())


def _assert_uncovered(user: Newcomer, subject: QWidget) -> None:
    """Dialogs and menus lie over the main window, so that one covers nothing."""
    screen = QRect(QPoint(), LAPTOP)
    windows = [window for window in QApplication.topLevelWidgets() if window.isVisible()]
    for shown in (subject, _tour(user)):
        # Qt itself keeps a menu on the screen, and knows nothing of the one that is made up here.
        assert isinstance(shown, QMenu) or screen.contains(_on_screen(shown.window()))
        assert not shown.window().findChildren(ScrolledWindow), "it only fits by scrolling"
        assert shown.isVisible() and _on_screen(shown.window()).contains(_on_screen(shown))
        others = (window for window in windows if window not in (shown.window(), user.app.window))
        assert [window for window in others if window.frameGeometry().intersects(_on_screen(shown))] == []
        areas = (area for area in shown.findChildren(QScrollArea) if area.isVisible())
        assert [area for area in areas if area.horizontalScrollBar().maximum()] == []
    assert not _tour(user).words.verticalScrollBar().maximum()
    assert QApplication.activeModalWidget() is None


def _watch_step(user: Newcomer, caption: str, sight: Sight) -> None:
    tour = _tour(user)
    assert caption in _texts(tour), tour.remark.text()
    subject = user.sees(sight.kind)
    if tour.presenter.is_playing:
        _assert_uncovered(user, subject)
        _press(user, "Skip to the result")
    user.reads(lambda: _texts(subject.window(), tour), *sight.words)
    user.until(lambda: sight.holds(user, subject))
    _assert_uncovered(user, subject)


def _watch_chapter(user: Newcomer, number: int) -> None:
    assert _tour(user).chooser.text() == f"Chapter {number} of 12"
    steps = CHAPTERS[number - 1].steps
    for step, sight in zip(steps, SIGHTS[number], strict=True):
        if step is not steps[0]:
            _press(user, step.title)
        _watch_step(user, step.caption, sight)


def _essentials(user: Newcomer) -> dict[str, object]:
    """Return all that the tour changes in the lab."""
    cluster = user.cluster
    essentials: dict[str, object] = {node.name: (node.is_up, node.processor) for node in cluster.nodes.values()}
    for vm in cluster.vms.values():
        settings_of_vm = (vm.processor_compatibility, vm.memory.settings, vm.load, vm.guest.integration_components)
        essentials[vm.name] = (vm.owner, vm.state, settings_of_vm, len(vm.disks), len(vm.snapshots))
    essentials["failovers"] = [len(vm.failed_over_ns) for vm in cluster.vms.values()]
    essentials["links"] = [link.bytes_per_second for link in cluster.links.values()]
    essentials["storage"] = (cluster.has_shared_volumes, len(cluster.volumes), len(cluster.luns))
    essentials["SANs"] = list(cluster.sans.values())
    essentials["load balancing"] = cluster.load_watch
    return essentials


def test_tour_goes_forward_backward_and_forward_again_and_leaves_nothing_behind(user: Newcomer) -> None:
    """The trainer clicks through the tour. A remote then goes back to its start, and on to the end."""
    faulthandler.cancel_dump_traceback_later()  # Three tours can outlast the watchdog. Each wait has its own limit.
    tour = _tour(user)
    as_opened = _essentials(user)
    assert user.app.window.things_to_try.isHidden()
    place_of_button = _on_screen(tour.button)
    first_time = []
    for number, chapter in enumerate(CHAPTERS, start=1):
        for step, sight in zip(chapter.steps, SIGHTS[number], strict=True):
            opening_label = "Start the tour" if number == 1 else "Next chapter"
            _press(user, opening_label if step is chapter.steps[0] else step.title)
            _watch_step(user, step.caption, sight)
            assert _on_screen(tour.button) == place_of_button
            assert tour.presenter.undone_of_user == []
            first_time.append((step, sight, _essentials(user)))
    _press(user, "Finish the tour")
    assert _essentials(user) == as_opened

    for key, steps in ((Qt.Key.Key_PageUp, first_time[::-1]), (Qt.Key.Key_PageDown, first_time[1:])):
        for step, sight, essentials in steps:
            _press_key(user, key)
            _watch_step(user, step.caption, sight)
            assert _essentials(user) == essentials, step.title
    _press_key(user, Qt.Key.Key_PageDown)
    assert _essentials(user) == as_opened

    user.until(lambda: len(user.bridge.timeline.branches) == 1)

    summary = user.sees(TourSummary)
    _assert_uncovered(user, summary)
    user.reads(lambda: _texts(summary), "What to try next", *(chapter.idea for chapter in CHAPTERS))
    _press_key(user, Qt.Key.Key_PageDown)
    assert tour.button.text() == "Start the tour"
    assert status_of(user.app.window.panes.cluster_view, Ref(Kind.CLUSTER)) is None
    assert (user.bridge.pace.playing, user.bridge.pace.wanted_speed) == (True, CREEPING)
    assert user.app.window.panes.inventory.isVisible()
    remembered = settings().allKeys()
    assert [key for key in remembered if "geometry" in key or key.startswith(("export/", "graphs/span"))] == []


def test_back_pressed_several_times_without_waiting_ends_on_the_right_step(user: Newcomer) -> None:
    tour = _tour(user)
    _choose(user, 2)
    for _ in range(3):
        tour.back.click()
    _wait_for_button(user)
    _watch_step(user, CHAPTERS[0].steps[2].caption, SIGHTS[1][2])
    assert user.bridge.pace.playing


def test_back_shows_only_the_result_and_keeps_a_branch_only_for_the_users_change(user: Newcomer) -> None:
    presenter = _tour(user).presenter
    _choose(user, 2)
    on_screen = []
    presenter.step_shown.connect(lambda: on_screen.append(presenter.stage.dialog.windowHandle().isVisible()))
    for _ in range(4):
        _press_key(user, Qt.Key.Key_PageUp)
    assert len(on_screen) > 4 and not any(on_screen)
    dialog = user.sees(AddDiskDialog)
    assert (dialog.job.phase, dialog.windowHandle().isVisible()) == (JobPhase.DONE, True)
    assert (len(user.bridge.timeline.branches), _tour(user).remark.text()) == (1, "")

    user.app.window.context.submit((RenameVm(user.vm("TEST01").id, "Mine"),))
    user.until(lambda: "Mine" in user.vm_names())
    title = user.bridge.timeline.undo_title
    _press_key(user, Qt.Key.Key_PageUp)
    assert title in _tour(user).remark.text()
    _press(user, "Add the disk")
    assert title not in _tour(user).remark.text()
    assert title in [mark.title for mark in user.bridge.timeline.commands if not mark.on_line]

    dialog = user.sees(AddDiskDialog)
    dialog.move(dialog.x(), -30)  # As a window manager does that adds the title bar late.
    user.until(lambda: dialog.frameGeometry().top() >= 0)


def test_summary_repeats_a_chapter_and_leads_to_the_next_things(user: Newcomer) -> None:
    tour = _tour(user)
    _choose(user, 12)
    while tour.presenter.chapter is not None:
        _press(user, tour.button.text())
    user.clicks("try guide")
    guide = user.sees(GuideWindow)
    user.until(guide.isActiveWindow)
    user.qtbot.keyClick(guide.focusWidget(), Qt.Key.Key_PageUp)
    assert tour.presenter.is_finished, "the guide keeps its keys"
    for name, dialog_type in (("try create lab", "CreateLabDialog"), ("try read cluster", "QDialog")):
        before = set(QApplication.topLevelWidgets())
        user.clicks(name)
        user.until(lambda before=before: any(top.isVisible() for top in set(QApplication.topLevelWidgets()) - before))
        for top in set(QApplication.topLevelWidgets()) - before:
            assert not top.isVisible() or top.inherits(dialog_type)
            top.close()
    user.clicks("repeat chapter 2")
    _wait_for_button(user)
    _watch_chapter(user, 2)


def test_work_outside_the_tour_is_not_undone(user: Newcomer) -> None:
    def rename(old: str, new: str) -> None:
        user.app.window.context.submit((RenameVm(user.vm(old).id, new),))
        user.until(lambda: new in user.vm_names())

    select_object(user.app, vm_ref(user.vm("TEST01").id))
    run_command(user.app, "vm.settings#processor")
    own_dialog = user.sees(SettingsWindow)
    user.until(own_dialog.isActiveWindow)
    user.qtbot.keyClick(own_dialog.focusWidget(), Qt.Key.Key_PageDown)
    assert _tour(user).presenter.chapter is None
    own_dialog.close()

    rename("TEST01", "Before")
    _choose(user, 2)
    rename("Before", "During")
    _choose(user, 3)
    assert "Before" in user.vm_names()
    user.clicks("close tour")
    rename("Before", "Closed")
    trigger(user.app.window.registry.actions["help.tour"])
    _choose(user, 2)
    assert "Closed" in user.vm_names()


def test_dialog_with_a_graph_fills_a_large_screen(user: Newcomer, monkeypatch: pytest.MonkeyPatch) -> None:
    screen = QRect(QPoint(), QSize(1920, 1040))
    use_screen(monkeypatch, screen.size())
    user.app.window.setGeometry(screen.marginsRemoved(_FRAME))
    _press(user, "Start the tour")
    dialog = _on_screen(user.sees(AddDiskDialog))
    assert screen.contains(dialog)
    assert not dialog.intersects(_on_screen(_tour(user)))
    assert dialog.width() > 1600 and dialog.height() > 950


@pytest.mark.parametrize("seed", range(4 if IS_LONG else 1))
def test_chapters_work_in_any_order(user: Newcomer, seed: int) -> None:
    """With the walk from the front, the reverse order has each chapter before and after each other one."""
    numbers = list(reversed(SIGHTS))
    if seed:
        Random(seed).shuffle(numbers)
    for number in numbers:
        _choose(user, number)
        _watch_chapter(user, number)


def test_step_goes_on_from_what_the_trainer_has_done_in_its_dialog(user: Newcomer) -> None:
    _press(user, "Start the tour")
    dialog = user.sees(AddDiskDialog)
    _assert_uncovered(user, dialog)
    user.clicks("apply", dialog)
    user.until(dialog.isActiveWindow)
    user.qtbot.keyClick(dialog, Qt.Key.Key_F8)
    _press(user, "Skip to the result")
    assert dialog.job.phase is JobPhase.DONE
    assert len(user.vm("FS01").disks) == 3


def test_graph_opens_with_a_whole_build_in_its_past(user: Newcomer) -> None:
    _choose(user, 4)
    chart = user.sees(DynamicMemoryDialog).graphs.chart
    seconds, assigned_bytes = chart.curve("Assigned").measured
    assert seconds[-1] - seconds[0] >= 0.9 * chart.seconds_before
    assert max(assigned_bytes) > 2 * min(assigned_bytes)


def test_export_can_be_repeated_and_is_deleted_with_the_tour(user: Newcomer) -> None:
    folders = []
    for _ in range(2):
        _choose(user, 5)
        folders.append(user.sees(ExportDialog).job.exported_folder)
        assert folders[-1].is_dir()
    run_command(user.app, "file.close")
    assert not any(folder.parent.exists() for folder in folders)


def test_button_leads_back_from_every_detour(user: Newcomer) -> None:
    tour = _tour(user)
    _press(user, "Start the tour")
    user.sees(AddDiskDialog).close()
    user.app.window.context.submit((CrashNode(NODE2),))
    user.skips_until(lambda: not user.node("NODE2").is_up)
    _press(user, "Add the disk")
    _press(user, "Power on NODE2")
    _watch_step(user, "SCSI controller", SIGHTS[1][1])

    user.app.window.context.past.look_at(0)
    user.until(lambda: user.bridge.is_in_past)
    _press(user, "Return to the present")
    user.until(tour.back.isEnabled)
    user.clicks("tour back")
    _wait_for_button(user)
    user.sees(AddDiskDialog).form["disk source"].value = DiskSource.WHOLE_LUN
    _press(user, "Add the disk")
    user.until(lambda: not tour.presenter.is_playing)
    _choose(user, 11)
    _press(user, "Skip to the result")
    _press(user, "Compare with and without")
    user.sees(StorageComparison)

    user.app.window.context.submit((RenameVm(user.vm("FS01").id, "Mine"),))
    user.until(lambda: "Mine" in user.vm_names())
    user.clicks("close tour")
    user.app.window.context.submit((RenameVm(user.vm("WEB01").id, "Mine too"),))
    user.until(lambda: "Mine too" in user.vm_names())
    trigger(user.app.window.registry.actions["help.tour"])
    _choose(user, 2)
    assert "This chapter needs FS01, which was removed or renamed." in tour.remark.text()
    _press(user, "Next chapter")
    changed = str(user.bridge.session.path)
    user.clicks("tour start over")
    user.opens("confirm start over", LAB)
    assert tour.button.text() == "Start the tour"
    assert recent_files()[1] == changed

    select_object(user.app, vm_ref(user.vm("TEST01").id))
    run_command(user.app, "vm.settings#processor")
    dialog = user.sees(SettingsWindow)
    _assert_uncovered(user, dialog)
    user.sees(QCheckBox, "compatibility").click()
    run_command(user.app, "file.close")
    assert (user.app.bridge is not None, dialog.isVisible()) == (True, True), "unsaved settings keep the lab open"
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
