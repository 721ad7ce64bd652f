"""Selecting a thousand VMs blocks the window no longer than selecting one, because the checks run in slices.

The tests count request checks per turn of the event loop, so they don't depend on the speed of the machine.
"""

import random
import sys
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any
from unittest.mock import patch

import pytest
from msgspec.structs import replace
from PySide6.QtCore import QAbstractEventDispatcher, QEvent, QObject, QPoint
from PySide6.QtWidgets import QApplication, QDialog, QLineEdit
from pytestqt.qtbot import QtBot
from shiboken6 import isValid

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.release_change import on_release
from hvgui.cluster.rules.storage.volume_space import growth_ahead
from hvgui.cluster.values.ids import VmId
from hvgui.exchange.building.samples import sample
from hvgui.gui.commands import availability
from hvgui.gui.commands.availability import FEW, availability_of
from hvgui.gui.features.migration.migrate import form as migrate_form
from hvgui.gui.features.migration.migrate import planner as migrate_planner
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.objects import Kind, Ref, vm_ref
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.all_commands import BY_ID, COMMANDS
from hvgui.gui.shell.menus.command_palette import CommandPalette
from hvgui.gui.style.theme import Theme
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disks import disk_plan
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import PauseVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.window.mock_session import MockSession

pytestmark = pytest.mark.slow

MAX_CHECKS = 1_000
"""Per turn of the event loop, which may run a slice of several jobs."""
_MAX_CALLS_PER_VM = {
    "all VMs": 6,
    "select all": 7,
    "palette": 0.5,
    "load": 2,
    "settings": 8,
    "failover settings": 18,
    "migrate": 5,  # One of them gives the key by which it sorts the names.
    "cluster": 3,
}
"""Calls of Python functions that each further VM may add to a click. 8,000 VMs with one call each take about 2 ms."""
_AT_REST = (VmState.OFF, VmState.SAVED, VmState.PAUSED)


class Turns(QObject):
    """Counts checks, and keeps the highest number of them between two turns of the event loop."""

    def __init__(self) -> None:
        super().__init__()
        self.checks = self.most = self.turns = 0
        # Not a zero-interval timer, which would keep the event loop busy.
        self.loop = QAbstractEventDispatcher.instance()
        self.loop.awake.connect(self.beat)

    def beat(self) -> None:
        self.most, self.checks, self.turns = max(self.most, self.checks), 0, self.turns + 1

    def counting(self, check: Callable[..., Any]) -> Callable[..., Any]:
        def counted(request: Request, cluster: Cluster) -> Any:
            self.checks += 1
            return check(request, cluster)

        return counted


@pytest.fixture(autouse=True)
def _with_short_rests(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each slice still has its own turn of the event loop, but nobody needs time to click between two."""
    for module in (availability, migrate_planner, migrate_form):
        monkeypatch.setattr(module, "_DELAY_MS", 1)


@pytest.fixture
def turns(monkeypatch: pytest.MonkeyPatch, qapp: QApplication) -> Iterator[Turns]:
    made = Turns()
    kinds = {base for kind in REQUEST_TYPES.values() for base in kind.__mro__ if "check" in vars(base)}
    for kind in kinds - {Request}:
        monkeypatch.setattr(kind, "check", made.counting(vars(kind)["check"]))
    yield made
    made.loop.awake.disconnect(made.beat)


@pytest.fixture
def session() -> MockSession:
    """16 nodes and 1,000 VMs, some of them not running, on the release with the most commands."""
    draw, record = random.Random(7), on_release(sample("r2-maximum"), PROFILES["2025"])
    vms = (replace(vm, state=draw.choice(_AT_REST)) if draw.random() < 0.02 else vm for vm in record.vms)
    return MockSession(replace(record, vms=tuple(vms)))


@pytest.fixture
def window(qtbot: QtBot, qapp: QApplication, session: MockSession) -> Iterator[MainWindow]:
    bridge = Bridge(session)  # type: ignore[arg-type]  # the same interface
    theme = Theme(qapp)
    theme.apply("light")
    made = MainWindow(theme)
    qtbot.addWidget(made)
    made.show_lab(bridge)
    made.show()
    assert made.panes is not None
    made.panes.reveal(Ref(Kind.SERVICES))
    yield made
    bridge.stop()


def settle(qtbot: QtBot, window: MainWindow) -> None:
    """Wait until all sliced work has finished."""
    bridge = window.context.bridge
    assert bridge is not None

    # Searching the window takes longer than a slice, so it isn't done in every turn.
    while busy := [one for part in (window, bridge) for one in part.findChildren(Slices) if one.is_busy]:
        qtbot.waitUntil(lambda: not any(isValid(one) and one.is_busy for one in busy))


def choose_all(window: MainWindow) -> None:
    assert window.panes is not None
    window.panes.details.tables["vms"].selectAll()
    assert len(window.context.vms()) == 1000


def test_select_all_and_its_menus_run_few_checks_per_turn(qtbot: QtBot, window: MainWindow, turns: Turns) -> None:
    settle(qtbot, window)
    turns.most = 0
    choose_all(window)
    settle(qtbot, window)
    assert 0 < turns.most <= MAX_CHECKS
    for act in (
        lambda: window.controls._show_menu(QPoint(9, 9)),
        window.services.show_palette,
        window.registry.refresh,
    ):
        act()
        turns.beat()
        settle(qtbot, window)
        popup = QApplication.activePopupWidget()
        if popup is not None:
            popup.close()
    assert turns.most <= MAX_CHECKS


def test_dialogs_on_all_vms_run_few_checks_per_turn(qtbot: QtBot, window: MainWindow, turns: Turns) -> None:
    choose_all(window)
    settle(qtbot, window)
    turns.most = 0
    for command in ("vm.settings#load", "vm.settings#clients", "vm.settings#failover", "vm.turn-off", "vm.delete"):
        window.registry.give(BY_ID[command.partition("#")[0]], command.partition("#")[2])
        turns.beat()
        settle(qtbot, window)
        (dialog,) = (one for one in window.findChildren(QDialog) if one.isVisible())
        dialog.reject()
    assert 0 < turns.most <= MAX_CHECKS


def test_migrate_dialog_on_all_vms_plans_in_slices(qtbot: QtBot, window: MainWindow, turns: Turns) -> None:
    choose_all(window)
    settle(qtbot, window)
    turns.most = 0
    window.services.ask_migration(window.context.vms(), TaskKind.LIVE_MIGRATION, None)
    turns.beat()
    dialog = window.findChild(MigrateDialog)
    assert dialog is not None
    assert dialog.job.draft.is_checking, "nothing is planned yet"
    settle(qtbot, window)
    assert turns.most <= MAX_CHECKS
    assert len(dialog.job.draft.plans) > 900
    assert len(dialog.job.draft.requests) > 100, "the others only fit once these have left"
    assert dialog.buttons.main.isEnabled()
    dialog.close()


def test_command_on_all_vms_is_sent_to_each_eligible_one(
    qtbot: QtBot, window: MainWindow, turns: Turns, session: MockSession
) -> None:
    choose_all(window)
    settle(qtbot, window)
    turns.most = 0
    running = [vm.id for vm in session.cluster.vms.values() if vm.state is VmState.RUNNING]
    window.registry.give(BY_ID["vm.pause"])
    settle(qtbot, window)
    dialog = window.findChild(QDialog, "confirm")
    assert dialog is not None, "some can't be paused, and that is said first"
    dialog.accept()
    settle(qtbot, window)
    assert sorted(request.vm for request in session.submitted if isinstance(request, PauseVm)) == running
    assert turns.most <= MAX_CHECKS


@pytest.mark.parametrize("seed", range(3))
def test_availability_matches_checking_every_vm(qtbot: QtBot, window: MainWindow, seed: int) -> None:
    """Checking a few VMs at once, many in slices, or again after a change gives the same verdicts as
    checking each one.
    """
    draw, cluster = random.Random(seed), window.context.cluster
    at_rest = [vm for vm in cluster.vms.values() if vm.state in _AT_REST]
    running = [vm for vm in cluster.vms.values() if vm.state is VmState.RUNNING]
    chosen = draw.sample(running, draw.choice((1, 5, FEW, 300, 900))) + draw.sample(at_rest, draw.choice((0, 0, 1)))
    window.context.refs = tuple(vm_ref(vm.id) for vm in chosen)
    for _ in range(3):
        window.registry.refresh()
        settle(qtbot, window)
        assert _availabilities(window) == {one.id: availability_of(one, window.context).enabled for one in COMMANDS}
        changed = draw.choice(chosen)
        cluster.put(replace(cluster.vms[changed.id], state=draw.choice(_AT_REST)))
        window.registry.checker.look_at({changed.id})


def _availabilities(window: MainWindow) -> dict[str, bool]:
    return {one.id: window.registry.checker.availability(one).enabled for one in COMMANDS}


def test_change_is_noticed_while_other_vms_keep_changing(
    qtbot: QtBot, window: MainWindow, session: MockSession
) -> None:
    running = tuple(vm_ref(vm.id) for vm in session.cluster.vms.values() if vm.state is VmState.RUNNING)
    window.context.refs = running
    window.registry.refresh()
    settle(qtbot, window)
    assert not window.registry.actions["vm.start"].isEnabled()
    assert "(979 more" in window.registry.actions["vm.start"].toolTip()
    cluster, last = window.context.cluster, cluster_vm(window, running[-1].vm)
    cluster.put(replace(last, state=VmState.OFF))
    window.registry.checker.look_at({last.id})
    window.registry.refresh()
    assert window.registry.actions["vm.start"].isEnabled(), "whoever has changed is asked first"


def cluster_vm(window: MainWindow, vm: VmId) -> VirtualMachine:
    return window.context.cluster.vms[vm]


def _calls(act: Callable[[], object]) -> int:
    """Count the calls of Python functions during a click."""
    count = 0

    def note(_frame: object, event: str, _value: object) -> None:
        nonlocal count
        count += event == "call"

    before = sys.getprofile()
    sys.setprofile(note)
    try:
        act()
    finally:
        sys.setprofile(before)
    return count


def _calls_per_click(qtbot: QtBot, qapp: QApplication, record: ClusterRecord) -> dict[str, int]:
    bridge = Bridge(MockSession(record))  # type: ignore[arg-type]  # the same interface
    window = MainWindow(Theme(qapp))
    qtbot.addWidget(window)
    window.show_lab(bridge)
    window.show()
    panes, registry = window.panes, window.registry
    clicks = {
        "all VMs": lambda: panes.reveal(Ref(Kind.SERVICES)),
        "select all": lambda: panes.details.tables["vms"].selectAll(),
        "palette": window.services.show_palette,
        "load": partial(registry.give, BY_ID["vm.settings"], "load"),
        "settings": partial(registry.give, BY_ID["vm.settings"], "clients"),
        "failover settings": partial(registry.give, BY_ID["vm.settings"], "failover"),
        "migrate": lambda: window.services.ask_migration(window.context.vms(), TaskKind.LIVE_MIGRATION, None),
        "cluster": lambda: panes.reveal(Ref(Kind.CLUSTER)),
    }
    counts = {}
    for name, click in clicks.items():
        counts[name] = _calls(click)
        for opened in (*window.findChildren(QDialog), *window.findChildren(CommandPalette)):
            opened.close()
        QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
    window.close()
    window.drop_lab()
    bridge.stop()
    return counts


def test_clicks_make_few_calls_for_each_further_vm(qtbot: QtBot, qapp: QApplication) -> None:
    record = on_release(sample("r2-maximum"), PROFILES["2025"])
    # The first round also imports the dialogs and fills caches.
    _, large, small = (_calls_per_click(qtbot, qapp, replace(record, vms=record.vms[:n])) for n in (500, 1000, 500))
    per_vm = {name: round((large[name] - small[name]) / 500, 1) for name in large}
    assert {name: calls for name, calls in per_vm.items() if calls > _MAX_CALLS_PER_VM[name]} == {}


def test_palette_of_a_large_cluster_gets_its_choices_in_steps(qtbot: QtBot, window: MainWindow) -> None:
    window.services.show_palette()
    palette = window.findChild(CommandPalette)
    assert not any(getattr(palette._model.entry(row), "choice", None) for row in range(palette._model.rowCount()))
    qtbot.keyClicks(palette.findChild(QLineEdit), "high contrast")
    settle(qtbot, window)
    assert palette._model.entry(0).title == "View: Theme: High contrast"
    palette.close()


def test_dialogs_of_many_vms_are_complete_after_their_steps(qtbot: QtBot, window: MainWindow) -> None:
    choose_all(window)
    window.services.ask_migration(window.context.vms(), TaskKind.LIVE_MIGRATION, None)
    dialog = window.findChild(QDialog, "migrate dialog")
    qtbot.waitUntil(lambda: dialog.several_vms.table.model.rowCount() == 1000)
    assert dialog.several_vms.table.current_key == dialog.job.shown_vm
    dialog.close()
    window.registry.give(BY_ID["vm.settings"], "failover")
    settings, cluster = window.findChild(QDialog, "settings dialog"), window.context.cluster
    settle(qtbot, window)
    for name in settings.listed:
        lines = {settings._class_of(name).summary(cluster, vm) for vm in cluster.vms.values()}
        assert settings._summaries[name] == (lines.pop() if len(lines) == 1 else "Different values")
    settings.close()


def test_powershell_of_many_vms_is_only_written_when_it_is_copied(qtbot: QtBot, window: MainWindow) -> None:
    table = window.panes.details.tables["vms"]
    table.choose(vm_ref(vm.id) for vm in window.context.cluster.vms.values() if vm.is_running and vm.id < 200)
    window.registry.give(BY_ID["vm.memory"])
    dialog = window.findChild(JobDialog)
    with patch.object(SetMemory, "statements", autospec=True, side_effect=SetMemory.statements) as written:
        dialog.form.dynamic.control.click()
        settle(qtbot, window)
    assert written.call_count < 10
    assert dialog.buttons.powershell.commands.count("Set-VMMemory") >= len(dialog.job.draft.requests) > 50
    dialog.close()


def test_key_in_add_disk_goes_through_the_disks_of_the_volume_once(window: MainWindow) -> None:
    window.panes.reveal(vm_ref(VmId(0)))
    window.registry.give(BY_ID["vm.add-disk"])
    dialog = window.findChild(JobDialog)
    with patch.object(disk_plan, "growth_ahead", wraps=growth_ahead) as added_up:
        dialog.form.recheck()
    assert added_up.call_count == 1
    dialog.close()


def test_neighboring_rows_are_selected_as_one_range(window: MainWindow) -> None:
    table = window.panes.details.tables["vms"]
    rows = (*table.model().rows[:400], *table.model().rows[401:])
    table.choose(reversed(rows))
    assert table.chosen_rows() == rows
    assert table.selectionModel().selection().count() == 2
