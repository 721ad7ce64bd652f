"""The ways in which the window writes a file. Each begins with a window that shows the source's lab."""

from collections.abc import Callable
from functools import cached_property
from pathlib import Path

import pytest
from PySide6.QtWidgets import QFileDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.results.watched_night import WatchedNight
from hvgui.gui.features.balancing.balance.dialog import BalanceDialog
from hvgui.gui.features.capacity.page import CapacityPage
from hvgui.gui.features.health.validation_panel import ValidationPanel
from hvgui.gui.features.health.what_if.panel import WhatIfPanel
from hvgui.gui.features.history.event_log import EventPane
from hvgui.gui.features.history.incidents.windows_events import WindowsEventList
from hvgui.gui.features.new_lab.import_cluster import ClusterReading, ReadClusterPage
from hvgui.gui.features.nodes.maintenance.dialog import MaintenanceDialog
from hvgui.gui.features.nodes.patch_night.dialog import NightDialog
from hvgui.gui.features.storage.vhd_dialogs import EditDiskPage, NewDiskPage
from hvgui.gui.graphs.exporting.graph_menu import save_and_report
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.following.anonymize_dialog import AnonymizePage
from hvgui.gui.shell.following.connection_check import ConnectionCheckWindow
from hvgui.gui.shell.following.self_test_dialog import SelfTestDialog
from hvgui.gui.shell.following.steps_window import StepsWindow
from hvgui.gui.widgets.file_page import FilePage
from hvgui.gui.widgets.form_dialog import FormDialog
from hvgui.gui.widgets.worker_thread import FileWork
from hvgui.real_cluster.steps.self_test.own_vms import Computer
from hvgui.real_cluster.steps.self_test.report import SelfTestReport
from hvgui.requests.vms.settings import SetNotes
from tests.harness.files.ways_of_writing import DISK_BYTES, OLD_RECORDING, Readers, Replaces, Source, Way, create_base
from tests.harness.real_cluster.checked_cluster import CheckedCluster
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.patch_night import made_up_plan
from tests.harness.window.user_actions import run_command, select_object, trigger, visible_page, visible_widget


class WindowSource(Source):
    """A source that can be shown in the window."""

    def __init__(self, request: pytest.FixtureRequest, folder: Path, *, is_real: bool) -> None:
        super().__init__(folder, is_real=is_real)
        self._fixture = request.getfixturevalue

    @property
    def qtbot(self) -> QtBot:
        return self._fixture("qtbot")

    @cached_property
    def app(self) -> Application:
        return self._fixture("furnished")(self.lab.world.cluster.record())

    @cached_property
    def followed(self) -> FollowedWindow:
        return self._fixture("follow")(self.lab.world.cluster.record())

    def choose(self, path: Path) -> None:
        """Answer the file dialog that is open."""
        dialog = visible_widget(self.app, QFileDialog)
        dialog.fileSelected.emit(str(path))
        dialog.close()

    def press(self, page: FilePage) -> None:
        """Press the main button of a page, wait for its work, and close it."""
        page.pressed()
        self.qtbot.waitUntil(lambda: not page.work.is_busy)
        page.window().close()

    def show(self, page: FilePage) -> FilePage:
        FormDialog(page, self.app.window).open()
        return page


def _health_report(source: WindowSource, path: Path) -> None:
    run_command(source.app, "cluster.status-report")
    page = visible_page(source.app, "health report")
    page.opens.value = False
    page.file.value = path
    source.press(page)


def _runbook(source: WindowSource, path: Path) -> None:
    bridge = source.app.bridge
    vm = next(iter(bridge.cluster.vms))
    notes = f"{bridge.cluster.vms[vm].notes}!"
    bridge.submit_all((SetNotes(vm, notes),))
    source.qtbot.waitUntil(lambda: bridge.cluster.vms[vm].notes == notes)
    run_command(source.app, "file.save-runbook")
    page = visible_page(source.app, "runbook")
    source.qtbot.waitUntil(lambda: page.steps is not None)
    page.file.value = path
    source.press(page)


def _balance(entry: str) -> Callable[[WindowSource, Path], None]:
    def save(source: WindowSource, path: Path) -> None:
        run_command(source.app, "cluster.balance")
        dialog = visible_widget(source.app, BalanceDialog)
        source.qtbot.waitUntil(lambda: not dialog.job.draft.is_checking)
        dialog.redraw()
        trigger(next(action for action in dialog.save_button.menu().actions() if action.text().startswith(entry)))
        source.choose(path)
        dialog.close()

    return save


def _what_if(entry: str) -> Callable[[WindowSource, Path], None]:
    def save(source: WindowSource, path: Path) -> None:
        select_object(source.app, Ref(Kind.CLUSTER))
        run_command(source.app, "cluster.what-if")
        panel = visible_widget(source.app, WhatIfPanel)
        action = getattr(panel.export, entry)
        source.qtbot.waitUntil(lambda: bool(panel.run.outcomes) and not panel.run.is_busy and action.isEnabled())
        trigger(action)
        source.choose(path)
        source.qtbot.waitUntil(lambda: not panel.findChild(FileWork).is_busy)

    return save


def _capacity(source: WindowSource, path: Path) -> None:
    run_command(source.app, "cluster.capacity")
    source.qtbot.waitUntil(lambda: source.app.window.findChild(CapacityPage) is not None)
    page = source.app.window.findChild(CapacityPage)
    source.qtbot.waitUntil(lambda: page.answers.report is not None)
    page.options.save_wanted.emit()
    source.choose(path)


def _validation(source: WindowSource, path: Path) -> None:
    run_command(source.app, "cluster.validate")
    panel = visible_widget(source.app, ValidationPanel)
    source.qtbot.waitUntil(lambda: panel.finished_run is not None and not panel.work.is_busy)
    # The window keeps the last report by itself.
    assert bool(panel.finished_run.path.stat().st_mode & 0o077) is not source.is_real
    panel.save_to(str(path))


def _plan(source: WindowSource, path: Path) -> None:
    run_command(source.app, "cluster.maintenance")
    source.qtbot.waitUntil(lambda: any(one.isVisible() for one in source.app.window.findChildren(MaintenanceDialog)))
    dialog = visible_widget(source.app, MaintenanceDialog)
    source.qtbot.waitUntil(dialog.save_report.isEnabled)
    dialog.files.save_report(str(path))
    source.qtbot.waitUntil(lambda: not dialog.files.is_saving)
    dialog.close()


def _incidents(source: WindowSource, path: Path) -> None:
    messages = []
    run_command(source.app, "cluster.incident-report")
    source.app.window.context.window.show_message = lambda text, *_: messages.append(text)
    source.choose(path)
    source.qtbot.waitUntil(lambda: any(path.name in message for message in messages))


def _list(source: WindowSource, path: Path) -> None:
    select_object(source.app, Ref(Kind.NODES))
    source.qtbot.waitUntil(source.app.window.registry.actions["view.export-list"].isEnabled)
    run_command(source.app, "view.export-list")
    source.choose(path)


def _events(source: WindowSource, path: Path) -> None:
    EventPane(source.app.bridge, source.app.window).export_to(str(path))


def _windows_events(source: WindowSource, path: Path) -> None:
    WindowsEventList(source.app.window.panes.cluster_view, source.app.window).export_to(str(path))


def _graph(source: WindowSource, path: Path) -> None:
    save_and_report(source.app.window.panes.area, str(path))


def _steps(source: WindowSource, path: Path) -> None:
    window = StepsWindow(source.followed.window.context)
    window.export(path)
    window.close()


def _night(source: WindowSource, path: Path) -> None:
    session = source.followed.session
    names = [node.name for node in source.lab.nodes]
    night = WatchedNight.of(made_up_plan(names, source.followed.simulated.now_ms))
    dialog = NightDialog(source.followed.window.context, session, night)
    dialog.open()
    dialog.save_report(str(path))
    dialog.close_at_once()


def _followed_events(source: WindowSource, path: Path) -> None:
    window = source.followed.window
    EventPane(window.context.bridge, window).export_to(str(path))


def _connection_check(source: WindowSource, path: Path) -> None:
    window = ConnectionCheckWindow(source.app.window, lambda told: CheckedCluster().check("PRACTICE", told))
    window.open()
    source.qtbot.waitUntil(window.save_button.isEnabled)
    window.save(path)
    window.close()


def _self_test(source: WindowSource, path: Path) -> None:
    run_command(source.app, "help.test-computer")
    dialog = visible_widget(source.app, SelfTestDialog)
    dialog.report = SelfTestReport(Computer(False, True, True, True, "10.0.26100", 0, 0, False))
    dialog.save(path)
    dialog.reject()


def _collector(source: WindowSource, path: Path) -> None:
    page = source.show(ReadClusterPage())
    page._save_collector()
    source.choose(path)
    page.window().close()


def _examples(source: WindowSource, path: Path) -> None:
    page = source.show(ReadClusterPage())
    page.copy_examples(str(path.parent))
    page.window().close()


def _inventory(source: WindowSource, path: Path, *, replaces_names: bool = False) -> None:
    ClusterReading(path, collected=source.inventory, replaces_names=replaces_names).work(lambda *_: None)


def _anonymized_recording(source: WindowSource, path: Path) -> None:
    page = source.show(AnonymizePage(OLD_RECORDING))
    page.file.value = path
    source.press(page)


def _new_disk(source: WindowSource, path: Path) -> None:
    page = source.show(NewDiskPage(".vhd"))
    page.file.value = path
    page.disk_size.value = DISK_BYTES
    source.press(page)


def _converted_disk(source: WindowSource, path: Path) -> None:
    page = source.show(EditDiskPage(".vhd"))
    page.file.value = source.disk
    page.action.value = "convert-dynamic"
    page.target.value = path
    source.press(page)


def _compacted_disk(source: WindowSource, path: Path) -> None:
    page = source.show(EditDiskPage(".vhd"))
    page.file.value = path
    source.press(page)


def _way(
    file: str,
    save: Callable[[WindowSource, Path], None],
    *functions: str,
    replaces: Replaces = Replaces.AS_ASKED,
    readers: Readers = Readers.BY_SOURCE,
) -> Way:
    functions = tuple(f"gui/{function}" for function in functions)
    original = create_base if replaces is Replaces.BY_EDITING else None
    return Way(file, lambda source, path, _: save(source, path), functions, replaces, readers, original)


_BALANCE = "features/balancing/balance/export.py"
_WHAT_IF = "features/health/what_if/export.py:StudyExport"
_IMPORT = "features/new_lab/import_cluster.py"
_DISKS = "features/storage/vhd_dialogs.py"
_NEW_AND_SHARED = {"replaces": Replaces.NEVER, "readers": Readers.EVERYBODY}

WINDOW_WAYS = {
    "health": _way("a.html", _health_report, "features/analysis/health_report_dialog.py:HealthReportPage.planned_work"),
    "runbook": _way("a.ps1", _runbook, "widgets/runbook_dialog.py:RunbookPage.planned_work"),
    "picture of a balance": _way("a.png", _balance("Save picture"), f"{_BALANCE}:save_cards"),
    "loads of a balance": _way("a.csv", _balance("Save loads"), f"{_BALANCE}:_write_rows"),
    "what-if report": _way("a.html", _what_if("report"), f"{_WHAT_IF}._write_report"),
    "what-if table": _way("a.csv", _what_if("table"), f"{_WHAT_IF}._ask_table"),
    "what-if picture": _way("a.svg", _what_if("picture"), f"{_WHAT_IF}._write_picture"),
    "capacity": _way("a.html", _capacity, "features/capacity/page.py:CapacityPage._ask_file"),
    "validation": _way(
        "a.html",
        _validation,
        "features/health/validation_panel.py:ValidationPanel.save_to",
        "widgets/validation_work.py:_validated",
    ),
    "plan": _way("a.html", _plan, "features/nodes/maintenance/files.py:PlanFiles._write_report"),
    "patch night": _way(
        "a.html", _night, "features/nodes/patch_night/dialog.py:NightDialog.save_report", readers=Readers.OWNER
    ),
    "incidents": _way("a.html", _incidents, "features/history/incidents/report.py:ask_report_file"),
    "list": _way("a.csv", _list, "shell/menus/window_commands.py:_export_list"),
    "events": _way("a.csv", _events, "features/history/event_log.py:EventPane.export_to"),
    "events of a followed cluster": _way("a.csv", _followed_events, readers=Readers.OWNER),
    "events of Windows": _way(
        "a.csv", _windows_events, "features/history/incidents/windows_events.py:WindowsEventList.export_to"
    ),
    "picture of graphs": _way("a.png", _graph, "graphs/exporting/graph_menu.py:save_and_report"),
    "values of graphs": _way("a.csv", _graph),
    "steps": _way("a.csv", _steps, "shell/following/steps_window.py:StepsWindow.export", readers=Readers.OWNER),
    "connection check": _way(
        "a.json",
        _connection_check,
        "shell/following/connection_check.py:ConnectionCheckWindow.save",
        readers=Readers.EVERYBODY,
    ),
    "self-test": _way(
        "a.json", _self_test, "shell/following/self_test_dialog.py:SelfTestDialog.save", readers=Readers.EVERYBODY
    ),
    "collector": _way("a.ps1", _collector, f"{_IMPORT}:ReadClusterPage._copy_collector", readers=Readers.EVERYBODY),
    "examples": _way("one-host.json", _examples, f"{_IMPORT}:ReadClusterPage.copy_examples", **_NEW_AND_SHARED),
    "inventory": _way(
        "a.json", _inventory, f"{_IMPORT}:ClusterReading.work", replaces=Replaces.NEVER, readers=Readers.OWNER
    ),
    "anonymized inventory": _way(
        "a.json",
        lambda source, path: _inventory(source, path, replaces_names=True),
        f"{_IMPORT}:ClusterReading._replace_names",
        **_NEW_AND_SHARED,
    ),
    "anonymized recording": _way(
        "a.hvrec", _anonymized_recording, "shell/following/anonymize_dialog.py:_save", **_NEW_AND_SHARED
    ),
    "new disk": _way("a.vhd", _new_disk, f"{_DISKS}:_creation", **_NEW_AND_SHARED),
    "converted disk": _way(
        "a.vhd", _converted_disk, f"{_DISKS}:EditDiskPage._work_on_new_file", replaces=Replaces.NEVER
    ),
    "compacted disk": _way(
        "a.vhd",
        _compacted_disk,
        f"{_DISKS}:EditDiskPage.planned_work",
        replaces=Replaces.BY_EDITING,
        readers=Readers.OWNER,
    ),
}
