"""Menus are short and one level deep, and omit what the release lacks. Every command can still be found."""

from collections.abc import Callable, Iterator

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QLineEdit, QMenu
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, TaskId
from hvgui.exchange.building.samples import sample
from hvgui.gui.commands.command import FILE_MENU, VM_MENU, Command, MenuEntry
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, switch_ref, vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.all_commands import BY_ID, COMMANDS
from hvgui.gui.shell.menus.command_menus import OPPOSITES, ChoiceMenu, ReasonRow
from hvgui.gui.shell.menus.command_palette import CommandPalette, entries
from hvgui.gui.shell.menus.menu_layout import (
    CONTEXT_MENUS,
    HOST_MENU,
    LINE,
    MAX_ENTRIES,
    MENU_BAR,
    DuringJob,
    FirstOf,
    Layout,
    LayoutEntry,
    OnlyFor,
    PageEntry,
    Submenu,
)
from hvgui.gui.shell.menus.palette_model import Entry, PaletteModel
from hvgui.gui.style.plain_text import without_mnemonic
from hvgui.gui.style.translate import use_terms_of
from hvgui.gui.widgets.question import RequestQuestion
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.shipped import shipped_file
from tests.harness.window.mock_session import MockSession

_ELSEWHERE = {"view.menu", "file.save", "vm.show-snapshots"}  # two keys, and a tab
"""Commands that aren't in any menu because they are offered elsewhere."""
_CLUSTER, _VOLUME = Ref(Kind.CLUSTER), Ref(Kind.VOLUME, 0)


def commands_in(layout: Layout) -> Iterator[str]:
    for entry in layout:
        if isinstance(entry, Submenu):
            yield from commands_in(entry.entries)
        elif isinstance(entry, (FirstOf, DuringJob)):
            yield from entry.commands
        elif isinstance(entry, PageEntry | OnlyFor):
            yield entry.command
        elif entry != LINE:
            yield entry


@pytest.fixture
def office(request: pytest.FixtureRequest) -> ClusterRecord:
    """The small business on the newest release, or on the one that the test names."""
    return replace(sample("small-business"), profile=PROFILES[getattr(request, "param", "2025")])


def _vm(window: MainWindow, state: VmState = VmState.RUNNING) -> Ref:
    return next(vm_ref(vm.id) for vm in window.context.cluster.vms.values() if vm.state is state)


def _menu(window: MainWindow, *refs: Ref) -> QMenu:
    window.context.refs = refs
    menu = window.registry.context_menu(window)
    assert menu is not None
    return menu


def _entries(menu: QMenu) -> list[QAction]:
    return [one for one in menu.actions() if not one.isSeparator() and not isinstance(one, ReasonRow)]


def _outline(menu: QMenu) -> str:
    return " ".join(
        "/" if one.isSeparator() else f"[{one.text()}]" for one in menu.actions() if one.isSeparator() or one.text()
    )


def _ids(menu: QMenu) -> set[str]:
    return {action.objectName() for one in (menu, *menu.findChildren(QMenu)) for action in one.actions()}


_NOT_IN_A_LAB = ("file.allow-changes", "file.steps")
"""Only a followed cluster offers these, and it leaves out far more."""


def _with_submenus(layout: Layout) -> Iterator[Layout]:
    yield layout
    for entry in layout:
        if isinstance(entry, Submenu):
            assert entry.title != "More", "the button that opens the menu has this name"
            assert not any(isinstance(one, Submenu) for one in entry.entries)
            assert shipped_file(f"icons/{entry.icon}.svg").is_file()
            yield from _with_submenus(entry.entries)


def _entry_count(entry: LayoutEntry) -> int:
    if isinstance(entry, DuringJob):
        return len(entry.commands)
    return int(entry not in (LINE, *_NOT_IN_A_LAB))


def test_no_layout_but_file_has_more_than_14_entries_in_any_state() -> None:
    for layout in (*CONTEXT_MENUS.values(), *MENU_BAR.values()):
        for one in _with_submenus(layout):
            count = sum(map(_entry_count, one))
            assert count - (one is MENU_BAR[FILE_MENU]) <= MAX_ENTRIES == 14, one


def test_every_command_has_a_menu_location() -> None:
    layouts = (*CONTEXT_MENUS.values(), *MENU_BAR.values(), HOST_MENU)
    listed = {one for layout in layouts for one in commands_in(layout)}
    assert listed.isdisjoint(OPPOSITES), "opposites are one entry"
    assert listed | {back for back, forth in OPPOSITES.items() if forth in listed} == set(BY_ID) - _ELSEWHERE
    for kind, layout in CONTEXT_MENUS.items():
        assert all(BY_ID[one].is_global or kind in BY_ID[one].on for one in commands_in(layout)), kind


@pytest.mark.slow
def test_menus_of_the_main_objects_are_as_designed(window: MainWindow) -> None:
    assert _outline(_menu(window, _vm(window))) == (
        "[Live migrate...] [Add disk...] [Import with new ID...] [Dynamic Memory...] / "
        "[Power] [Checkpoint] [Storage] [Move] [Manage] / [Settings...]"
    ).replace("Checkpoint", window.registry.actions["vm.snapshot"].text())
    assert _outline(_menu(window, node_ref(0))) == (
        "[Drain...] [Resume and fail roles back...] [What if it fails] / "
        "[New virtual machine...] [Import with new ID...] / "
        "[Simulate] [Cluster service] [Manage] / [Settings...]"
    )
    assert _outline(_menu(window, _CLUSTER)) == (
        "[New virtual machine...] [Import with new ID...] [Add node...] / [Check health] [What if] "
        "[Plan maintenance...] [Cancel maintenance...] [Balance...] [Validate] / "
        "[Simulate] [Reports] [Manage] / [Settings...]"
    )
    assert _outline(_menu(window, Ref(Kind.EVENTS))) == "[Incident report...] [Export list...]"


def _vm_menus(window: MainWindow, *refs: Ref) -> list[list[str]]:
    """Return the entries of the context menu and of the menu bar's menu for some VMs."""
    context_menu = _menu(window, *refs)
    in_bar = next(action.menu() for action in window.menuBar().actions() if action.text() == VM_MENU)
    in_bar.aboutToShow.emit()
    return [[action.objectName() for action in _entries(menu)] for menu in (context_menu, in_bar)]


@pytest.mark.slow
def test_four_dialogs_come_first_and_a_running_job_below_them(window: MainWindow) -> None:
    four = ["vm.live-migrate-ask", "vm.add-disk", "file.import-vm", "vm.memory"]
    cluster = window.context.cluster
    running = _vm(window)
    off = _vm(window, VmState.OFF)
    for refs in ((running,), (off,), (running, off)):
        for listed in _vm_menus(window, *refs):
            assert listed[:4] == four
            assert {"vm.quick-migrate", "vm.show-job", "task.cancel"}.isdisjoint(listed)
    vm = cluster.vms[running.vm]
    target = NodeId((vm.owner + 1) % 3)
    task = Task(TaskId(0), TaskKind.LIVE_MIGRATION, vm.id, vm.owner, target, TaskState.RUNNING, Phase.COPYING, 0, 0)
    cluster.put(task)
    cluster.put(replace(vm, task=task.id))
    window.context.bridge.revision += 1
    for refs in ((running,), (off, running)):
        for listed in _vm_menus(window, *refs):
            assert listed[:6] == [*four, "vm.show-job", "task.cancel"]
    assert "task.cancel" not in _ids(_menu(window, off))


@pytest.mark.slow
def test_migrate_opens_for_a_vm_that_can_only_be_quick_migrated(window: MainWindow) -> None:
    cluster = window.context.cluster
    vm = cluster.vms[_vm(window).vm]
    for link in list(cluster.links.values()):
        if link.node == vm.owner:
            cluster.put(replace(link, up=False))
    target = NodeId((vm.owner + 1) % 3)
    assert blockers(LiveMigrate(vm.id, target).check(cluster))
    assert not blockers(QuickMigrate(vm.id, target).check(cluster))
    assert _entries(_menu(window, vm_ref(vm.id)))[0].isEnabled()


@pytest.mark.slow
def test_menus_have_one_level_and_a_reason_for_each_gray_entry(window: MainWindow) -> None:
    things = (Ref(kind, 0) for kind in (Kind.LUN, Kind.SAN, Kind.NETWORK, Kind.NODES, Kind.SERVICES, Kind.STORAGE))
    refs = (_vm(window), _vm(window, VmState.OFF), node_ref(0), _CLUSTER, _VOLUME, link_ref(0, 0), *things)
    for ref in (*refs, switch_ref("Client")):
        _check(_menu(window, ref))
    for action in window.menuBar().actions():
        action.menu().aboutToShow.emit()
        _check(action.menu())


def _check(menu: QMenu) -> None:
    submenus = [one.menu() for one in _entries(menu) if one.menu() is not None]
    assert not any(action.menu() for one in submenus for action in one.actions())
    for one in (menu, *submenus):
        assert one.sizeHint().height() <= 740, _outline(one)
        for gray in (action for action in _entries(one) if not action.isEnabled() and action.toolTip()):
            assert one.toolTipsVisible()
            assert gray.toolTip().rstrip(")").endswith("."), gray.text()


def _written_reasons(menu: QMenu) -> list[str]:
    return [row.reason for row in menu.findChildren(ReasonRow)]


@pytest.mark.slow
def test_obvious_reasons_are_only_tooltips(window: MainWindow) -> None:
    assert not any(
        "because it is off" in reason for reason in _written_reasons(_menu(window, _vm(window, VmState.OFF)))
    )
    assert "because it is off" in window.registry.actions["vm.live-migrate-ask"].toolTip()
    window.context.refs = (_CLUSTER,)
    for action in window.menuBar().actions():
        action.menu().aboutToShow.emit()
        assert [reason for reason in _written_reasons(action.menu()) if reason.startswith("Select")] == []
    assert "Select a virtual machine first." in window.registry.actions["vm.settings"].toolTip()


@pytest.mark.slow
def test_other_reasons_are_written_in_the_menu(window: MainWindow) -> None:
    assert any("Can't evict" in reason for reason in _written_reasons(_menu(window, node_ref(0))))


def _places(menu: QMenu) -> list[object]:
    """Return where each entry is, in the menu and its submenus. Opposites count as the same entry."""
    places: list[object] = []
    for action in _entries(menu):
        command = action.objectName().replace("node.pause", "node.drain")
        places.append((OPPOSITES.get(command, command), menu.actionGeometry(action).top()))
        if action.menu() is not None:
            places.append(_places(action.menu()))
    return places


@pytest.mark.slow
def test_entries_keep_their_places_in_every_state(window: MainWindow) -> None:
    cluster = window.context.cluster
    running, node = cluster.vms[_vm(window).vm], cluster.nodes[NodeId(0)]
    others = [Ref(kind, 0) for kind in (Kind.CLUSTER, Kind.NODES, Kind.VOLUME, Kind.LUN, Kind.SAN, Kind.NETWORK)]
    refs = (vm_ref(running.id), node_ref(node.id), *others)
    usual = [_places(_menu(window, ref)) for ref in refs]
    for record in (
        *(replace(running, state=state) for state in VmState),
        *(replace(node, state=state) for state in NodeState),
    ):
        cluster.put(record)
        window.context.bridge.revision += 1
        assert [_places(_menu(window, ref)) for ref in refs] == usual, record.state


@pytest.mark.slow
def test_opposites_are_one_entry_unless_several_objects_need_both(
    window: MainWindow, mock_session: MockSession
) -> None:
    running, off, pair = _vm(window), _vm(window, VmState.OFF), {"vm.start", "vm.shut-down"}
    assert _ids(_menu(window, running)) & pair == {"vm.shut-down"}
    assert _ids(_menu(window, off)) & pair == {"vm.start"}
    assert _ids(_menu(window, running, off)) & pair == pair
    window.context.cluster.put(replace(window.context.cluster.nodes[NodeId(0)], state=NodeState.PAUSED))
    menu = _menu(window, node_ref(0))
    assert _entries(menu)[0].objectName() == "node.resume"
    assert "node.drain" in _ids(menu), "a node that was only paused can still be drained"


@pytest.mark.slow
@pytest.mark.parametrize("office", ["2008 R2"], indirect=True)
def test_unsupported_commands_are_hidden_and_found_with_their_required_release(window: MainWindow) -> None:
    assert _ids(_menu(window, _vm(window))).isdisjoint({"vm.memory", "vm.move-storage", "vm.connect"})
    window.context.refs = (_CLUSTER,)
    model = PaletteModel(entries(window.registry), window.context.cluster_view)
    for typed, first in (("balloon", "2008 R2 SP1"), ("Affinity rules", "2022"), ("GPUs for VMs", "2016")):
        model.search(typed)
        assert model.entry(0).reason == f"Needs Windows Server {first} or later. This cluster runs 2008 R2."


@pytest.mark.slow
@pytest.mark.parametrize("office", ["2008 R2", "2025"], indirect=True)
def test_palette_finds_every_command_by_its_title(window: MainWindow) -> None:
    window.context.refs = (_CLUSTER,)
    model = PaletteModel(entries(window.registry), window.context.cluster_view)
    for command in COMMANDS:
        model.search(f"{without_mnemonic(command.menu)}: {command.named(window.context).rstrip('.')}")
        found = (model.entry(row) for row in range(model.rowCount()))
        is_found = any(isinstance(one, Entry) and one.command is command for one in found)
        assert is_found is not command.needs_host, command.id


@pytest.mark.slow
def test_shortcuts_work_before_any_menu_was_opened(window: MainWindow) -> None:
    assert {one.id for one in COMMANDS if one.shortcut} <= {action.objectName() for action in window.actions()}


@pytest.mark.slow
@pytest.mark.parametrize("office", ["2008 R2", "2025"], indirect=True)
def test_palette_finds_commands_by_the_words_of_other_releases_and_of_their_parts(
    window: MainWindow, request: pytest.FixtureRequest
) -> None:
    use_terms_of(window.context.cluster.profile)
    request.addfinalizer(lambda: use_terms_of(PROFILES["2008 R2"]))
    window.context.refs = (_vm(window),)
    model = PaletteModel(entries(window.registry), window.context.cluster_view)
    assert not any(model.entry(row).page or model.entry(row).is_missing for row in range(model.rowCount()))
    for typed, wanted in {
        "snapshot": "vm.snapshot",
        "checkpoint": "vm.snapshot",
        "merge snapshots": "vm.merge-snapshots",
        "delete checkpoint": "vm.merge-snapshots",
        "Heartbeat settings": "cluster.settings#heartbeats",
        "Replace processors": "node.settings#processors",
        "Change clients": "vm.settings#clients",
        "Balancing": "cluster.balance#automatic",
        "Compare releases": "cluster.compare#releases",
        "Optimize Cluster": "cluster.balance",
        "Install an unsigned driver": "node.settings#misconfiguration",
        "Cancel disk expansion": "task.cancel",
        "Turn on redirected access": "volume.redirect-on",
    }.items():
        model.search(typed)
        first = model.entry(0)
        assert first.command.id + (f"#{first.page.id}" if first.page else "") == wanted, typed


@pytest.mark.slow
def test_dark_mode_finds_only_the_dark_theme(window: MainWindow) -> None:
    model = PaletteModel(entries(window.registry), window.context.cluster_view)
    for typed in ("dark", "dark mode"):
        model.search(typed)
        found = [model.entry(row).title for row in range(model.rowCount())]
        assert [title for title in found if "Theme" in title] == ["View: Theme: Dark"]


@pytest.mark.slow
def test_palette_opens_a_dialog_at_the_page_that_was_found(qtbot: QtBot, window: MainWindow) -> None:
    window.context.refs = (_CLUSTER,)
    window.services.show_palette()
    line = window.findChild(QLineEdit, "palette line")
    for typed in ("remove quorum vote", window.context.cluster.nodes[NodeId(1)].name):
        line.setText(typed)
        qtbot.keyClick(line, Qt.Key.Key_Return)
    settings = window.findChild(SettingsWindow)
    assert list(settings.pages) == ["vote"]
    settings.window().close()


@pytest.mark.slow
def test_long_submenu_ends_with_an_entry_that_lists_all(window: MainWindow) -> None:
    nothing: Callable[[object], None] = lambda _: None  # noqa: E731
    many = Command("many", "Many", "&Node", choices=lambda _: tuple(MenuEntry(f"N{one}", nothing) for one in range(64)))
    menu = ChoiceMenu(many, window.registry, window)
    menu.fill()
    assert [one.text() for one in menu.actions()][-2:] == ["N12", "All 64..."]
    menu.actions()[-1].trigger()
    palette = window.findChild(CommandPalette)
    assert palette._model.rowCount() == 64
    palette.close()


def test_one_menu_of_the_bar_has_import() -> None:
    assert sum("file.import-vm" in commands_in(layout) for layout in MENU_BAR.values()) == 1


def test_nothing_below_simulate_leaves_the_lab_unchanged() -> None:
    submenus = (entry for layout in CONTEXT_MENUS.values() for entry in layout if isinstance(entry, Submenu))
    listed = {one for submenu in submenus if submenu.title == "Simulate" for one in commands_in(submenu.entries)}
    assert "failure.simulate" in listed
    assert [one for one in listed if not BY_ID[one].changes_lab] == []


@pytest.mark.slow
def test_redirected_access_asks_first_if_vms_would_lose_their_disks(window: MainWindow) -> None:
    cluster = window.context.cluster
    volume = cluster.volumes[_VOLUME.number]
    cut_off = next(vm.owner for vm in cluster.vms_stored_on(volume.id) if vm.owner != volume.coordinator)
    for link in list(cluster.links.values()):
        if link.node == cut_off:
            cluster.put(replace(link, up=False))
    window.context.refs = (_VOLUME,)
    window.registry.give(BY_ID["volume.redirect-on"])
    question = window.findChild(RequestQuestion)
    assert "will lose access to" in question.answer.text
    question.reject()
