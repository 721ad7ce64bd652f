"""Every view, menu, question and tooltip shows names as they are written, even if they look like markup."""

from collections.abc import Callable, Iterator

import pytest
from msgspec.structs import replace
from PySide6.QtWidgets import (
    QAbstractItemView,
    QApplication,
    QFileDialog,
    QLineEdit,
    QMenu,
    QPushButton,
    QTabWidget,
    QWidget,
)
from pytestqt.qtbot import QtBot
from shiboken6 import isValid

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import Lun, LunUse
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VmId
from hvgui.cluster.values.units import TIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.commands.command import Command
from hvgui.gui.features.new_lab.import_table import TableDialog
from hvgui.gui.model.objects import Kind, Ref, disk_ref, link_ref, node_ref, vm_ref
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.menus.all_commands import BY_ID, COMMANDS
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.drawn_text import HARM, drawn_text, garbled_names, hints, with_markup_names
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.user_actions import cluster_of, select_object, trigger

pytestmark = pytest.mark.slow

_BRANCH = f"{HARM}branch"
_LEFT_OUT = {
    *("file.quit", "file.close", "file.start-over", "help.tour", "view.larger-text"),
    *("file.save-as", "file.create-lab", "help.about", "help.test-computer", "cluster.report"),
}
"""Commands that would end the story, show nothing of the cluster, or open the browser."""
_WRITTEN_OTHERWISE = ("P&Q<B>", "P&Q_b_")
"""An uppercase computer name, and a folder name, in which Windows doesn't allow angle brackets."""


@pytest.fixture
def app(furnished: Callable[[ClusterRecord], Application], qtbot: QtBot) -> Application:
    """The small business with names that look like markup, a spare LUN, a snapshot, a migration and a second branch."""
    record = sample("small-business")
    spare = Lun(LunId(90), "Spare", SanId(0), TIB, LunUse.AVAILABLE, NodeId(0))
    made = furnished(with_markup_names(replace(record, luns=(*record.luns, spare))))
    bridge = made.bridge
    assert bridge is not None
    off = next(vm.id for vm in bridge.cluster.vms.values() if vm.state is VmState.OFF)
    bridge.submit(TakeSnapshot(off, f"{HARM}snapshot"))
    qtbot.waitUntil(lambda: bool(bridge.cluster.vms[off].snapshots))
    bridge.session.set_speed(10.0)
    bridge.session.play()
    qtbot.waitUntil(lambda: bridge.time_ns > 10**9)
    bridge.session.pause()
    bridge.session.look_at(bridge.time_ns // 2)
    bridge.session.go_on_from_here(_BRANCH)
    qtbot.waitUntil(lambda: bridge.timeline is not None and bridge.timeline.branch_name == _BRANCH)
    bridge.submit(LiveMigrate(VmId(0), NodeId(1)))
    qtbot.waitUntil(lambda: bool(bridge.cluster.tasks))
    return made


def _objects(cluster: Cluster) -> Iterator[Ref]:
    """One object of each kind, plus a running VM and one that is off."""
    yield from (Ref(kind) for kind in Kind if kind < Kind.VM)
    for state in (VmState.RUNNING, VmState.OFF):
        vm = next(vm for vm in cluster.vms.values() if vm.state is state and vm.id != VmId(0))
        yield vm_ref(vm.id)
        yield disk_ref(vm.id, vm.disks[0].slot)
    yield from (node_ref(NodeId(0)), link_ref(0, 0), Ref(Kind.LUN, 90))
    yield from (Ref(kind, 0) for kind in (Kind.SAN, Kind.VOLUME, Kind.NETWORK, Kind.TASK))


def _show() -> None:
    finish_deferred_work()
    QApplication.processEvents()


def _wrong(widget: QWidget) -> set[str]:
    """The names that a window, its tabs or its tooltips don't show literally."""
    texts = [drawn_text(widget), widget.windowTitle(), *hints(widget)]
    for tabs in widget.findChildren(QTabWidget):
        for number in range(tabs.count()):
            if tabs.isVisible():
                tabs.setCurrentIndex(number)
                _show()
                texts += [drawn_text(tabs), *hints(tabs)]
    return {
        harm for text in texts for harm in garbled_names(text) if not any(one in harm for one in _WRITTEN_OTHERWISE)
    }


def _menus(menu: QMenu) -> Iterator[QMenu]:
    """A menu with its submenus, filled as if they were opened."""
    menu.aboutToShow.emit()
    menu.adjustSize()
    yield menu
    for action in menu.actions():
        submenu = action.menu()
        if isinstance(submenu, QMenu):
            yield from _menus(submenu)


def test_views_and_menus_show_names_as_they_are_written(app: Application) -> None:
    window = app.window
    window.resize(1500, 900)
    seen = ""
    for ref in _objects(cluster_of(app)):
        select_object(app, ref)
        _show()
        assert _wrong(window) == set(), ref
        seen += drawn_text(window)
        menu = window.registry.context_menu(window)
        for one in () if menu is None else _menus(menu):
            assert _wrong(one) == set(), (ref, one.objectName())
            seen += drawn_text(one)
        if menu is not None:
            menu.deleteLater()
    for action in window.menuBar().actions():
        top = action.menu()
        assert isinstance(top, QMenu)
        for one in _menus(top):
            assert _wrong(one) == set(), (action.text(), one.objectName())
            seen += drawn_text(one)
    seen += window.time_row.branch.toolTip()
    cluster = cluster_of(app)
    records = (cluster.nodes, cluster.vms, cluster.sans, cluster.luns, cluster.volumes, cluster.networks)
    names = [next(iter(kind.values())).name for kind in records]
    assert [name for name in (cluster.name, _BRANCH, f"{HARM}snapshot", *names) if name not in seen] == []


def _opened(command: Command, app: Application) -> list[QWidget]:
    """The windows that a command opens."""
    before = {id(one) for one in _windows()}
    trigger(app.window.registry.actions[command.id])
    _show()
    opened = [window for window in _windows() if id(window) not in before]
    for dialog in (window for window in opened if isinstance(window, QFileDialog)):
        # Whether its files are listed yet depends on timing.
        for view in dialog.findChildren(QAbstractItemView):
            view.hide()
    return opened


def _windows() -> list[QWidget]:
    return [one for one in QApplication.topLevelWidgets() if one.isVisible()]


def _pages(window: QWidget) -> Iterator[None]:
    """Yield once for each settings page and each wizard page that Next reaches, and once for any other window."""
    yield
    for name in window.listed if isinstance(window, SettingsWindow) else ():
        window.show_page(name)
        _show()
        yield
    while isinstance(window, TableDialog) and window.buttons.main.isEnabled():
        before = window.page
        window.buttons.main.click()
        _show()
        if not isValid(window) or not window.isVisible() or window.page is before:
            return
        yield


def test_dialogs_show_names_whole_and_as_written_and_no_field_raises_on_half_typed_text(app: Application) -> None:
    """One story for both, because opening all dialogs is what takes the time. An exception in a slot fails it."""
    left = [one for one in COMMANDS if one.id not in _LEFT_OUT and one.choices is None]
    left = [one for one in left if one.request is None or one.asks]
    opened, typed_into, cut = 0, _type_into(app.window, set()), []
    for ref in _objects(cluster_of(app)):
        select_object(app, ref)
        has_seen_settings = False
        for command in tuple(left):
            if not availability_of(command, app.window.context).enabled:
                continue
            left.remove(command)
            for window in _opened(command, app):
                opened += 1
                focus, acts = window.focusWidget(), window.findChild(QPushButton, "apply")
                assert focus is None or focus is not acts, f"{command.id}: a stray Space would act"
                if acts is not None and acts.isVisible() and acts.text():
                    is_harmful = " anyway" in acts.text()
                    assert acts.isDefault() != is_harmful, f"{command.id}: Enter presses the verb unless it's harmful"
                # Several commands open the settings of a VM, each at another page. Its other pages are seen once.
                is_repeat = has_seen_settings and isinstance(window, SettingsWindow)
                has_seen_settings |= isinstance(window, SettingsWindow)
                for _ in [None] if is_repeat else _pages(window):
                    assert _wrong(window) == set(), command.id
                    cut += [(command.id, text) for text in cut_texts(window)]
                if is_repeat:
                    window.close()
                else:
                    typed_into += _type_and_close(window)
            select_object(app, ref)
    typed_into += sum(map(_type_and_close, _opened(BY_ID["file.create-lab"], app)))
    assert opened > 50
    assert typed_into > 100
    assert cut == []


_HALF_TYPED = (
    "",
    "/",
    ".",
    "~nobody-",
    "\\\\",
    "-",
    "1e",
    "1e999",
    "nan",
    "0",
    "\u00b2",
    "9" * 30,
    "[(*",
    "{",
    "x" * 300,
)


def _type_and_close(window: QWidget) -> int:
    """Type into the fields of all pages, and return their number."""
    seen: set[QLineEdit] = set()
    typed_into = sum(_type_into(window, seen) for _ in _pages(window)) if isValid(window) else 0
    if isValid(window):
        window.close()
    return typed_into


def _type_into(window: QWidget, seen: set[QLineEdit]) -> int:
    """Type each text into each field, put back what was there, and return the number of fields."""
    lines = [one for one in window.findChildren(QLineEdit) if one not in seen and not one.isReadOnly()]
    seen.update(lines)
    for line in lines:
        for text in (*_HALF_TYPED, line.text() if isValid(line) else ""):
            if isValid(line):
                line.selectAll()
                line.insert(text)
    return len(lines)
