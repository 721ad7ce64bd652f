"""No tab shows a stand-in as a fact: see `two_worlds`."""

from collections.abc import Collection, Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from unittest import mock

import pytest
from PySide6.QtWidgets import QAbstractButton, QApplication, QTabWidget, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.features.migration.comparison import MigrationComparison
from hvgui.gui.measurements.history import last_migration
from hvgui.gui.model import objects
from hvgui.gui.model.labels.vms import ref_name
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.compare_window import show_migrations
from hvgui.lab.workers.pacing import DutyCycle
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from tests.harness.inventories.two_worlds import (
    ENTERED_SPEED,
    PARTIAL_INVENTORIES,
    SWEPT_INVENTORIES,
    Json,
    Shown,
    in_both_worlds,
    measured_loads,
    under_note,
    unmarked_differences,
)
from tests.harness.window.every_dialog import every_object
from tests.harness.window.lockstep import LockstepBot
from tests.harness.window.shown_things import shown_in, window_on
from tests.harness.window.user_actions import cluster_of, select_object

pytestmark = pytest.mark.slow

_PARTLY_READ = ("WEB", "ELM", "Spare")
_FIVE_MINUTES_NS = 300 * 10**9


def _objects(cluster: Cluster) -> Iterator[Ref]:
    """Yield some of each kind that has tabs: those that the inventories lack something of, or else the first two."""
    refs = [ref for ref in every_object(cluster) if objects.exists(cluster, ref)]
    for kind in PAGES:
        alike = [ref for ref in refs if ref.kind is kind]
        partly_read = [ref for ref in alike if ref_name(cluster, ref).startswith(_PARTLY_READ)]
        yield from partly_read or alike[:2]


def _pages(tab: QWidget) -> Iterator[str]:
    """Show each page of a tab. Those of Health and Capacity are selected with buttons that exclude each other."""
    buttons = [button for button in tab.findChildren(QAbstractButton) if button.isVisible() and button.isCheckable()]
    choices = [button for button in buttons if button.autoExclusive() or button.group() is not None]
    for button in choices:
        button.click()
        yield button.objectName() or button.text()
    if not choices:
        yield ""


def _in_tabs(qtbot: LockstepBot, app: Application, ref: Ref) -> Iterator[Shown]:
    select_object(app, ref)
    tabs = app.window.findChild(QTabWidget, "details tabs")
    name = f"{ref.kind.name} {ref_name(cluster_of(app), ref)}"
    for number in range(tabs.count()):
        tabs.setCurrentIndex(number)
        qtbot.wait_for_answers()
        for page in _pages(tabs.currentWidget()):
            qtbot.wait_for_answers()
            yield from under_note(shown_in(tabs.currentWidget(), f"{name} > {tabs.tabText(number)} > {page}"))
    above_tab: list[Shown] = []

    def has_answer() -> bool:
        # The trial behind a node's status line can begin after the other answers have come.
        above_tab[:] = shown_in(app.window.panes.page, name, without=tabs.currentWidget())
        return not any("Checking failover" in shown.text for shown in above_tab)

    qtbot.waitUntil(has_answer)
    yield from above_tab


def _faults(
    qtbot: LockstepBot,
    application: QApplication,
    inventory: Json,
    folder: Path,
    kinds: Collection[Kind],
    keeping: Collection[str] = (),
    entered: Request | None = None,
) -> list[str]:
    def look(path: Path) -> list[Shown]:
        with window_on(qtbot, application, path, entered) as app:
            refs = [ref for ref in _objects(cluster_of(app)) if ref.kind in kinds]
            select_object(app, refs[-1])  # The second window opens there. Both then have the same way back.
            in_tabs = [shown for ref in refs for shown in _in_tabs(qtbot, app, ref)]
            return in_tabs + shown_in(app.window, "window", without=app.window.panes.page)

    # Workers in this process start at once, and have the other stand-ins.
    with (
        mock.patch.object(ProcessPoolExecutor, "__init__", side_effect=OSError("not in this test")),
        mock.patch.object(DutyCycle, "__call__", lambda _: None),
    ):
        first, second = in_both_worlds(inventory, folder, look, keeping=keeping)
    assert set(first) != set(second)
    return unmarked_differences(first, second)


@pytest.mark.parametrize("name", SWEPT_INVENTORIES)
def test_every_tab_marks_what_rests_on_a_stand_in(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path, name: str
) -> None:
    # What guests with static memory use of it is never marked, and there it moves a long patch night by a minute.
    keeping = ("demand_share",) if name == "old collector" else ()
    faults = _faults(qtbot, styled_application, PARTIAL_INVENTORIES[name](), tmp_path, PAGES, keeping)
    assert not faults, "\n".join(faults)


def test_tabs_mark_what_stays_made_up_after_the_speed_of_storage_is_entered(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    kinds = (Kind.VM, Kind.VOLUME, Kind.LUN, Kind.SAN, Kind.LINK)
    faults = _faults(qtbot, styled_application, measured_loads(), tmp_path, kinds, entered=ENTERED_SPEED)
    assert not faults, "\n".join(faults)


def test_tabs_of_a_pool_mark_the_drives_that_were_made_up(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    faults = _faults(qtbot, styled_application, PARTIAL_INVENTORIES["pool"](), tmp_path, (Kind.POOL, Kind.NODE))
    assert not faults, "\n".join(faults)


def test_result_of_a_migration_marks_what_rests_on_assumed_memory(
    qtbot: LockstepBot, styled_application: QApplication, tmp_path: Path
) -> None:
    def look(inventory: Path) -> list[Shown]:
        with window_on(qtbot, styled_application, inventory) as app:
            cluster = cluster_of(app)
            web = next(vm.id for vm in cluster.vms.values() if vm.name == "WEB")
            yew = next(node.id for node in cluster.nodes.values() if node.name == "YEW")
            select_object(app, objects.vm_ref(web))
            app.window.context.submit((LiveMigrate(web, yew),))
            qtbot.waitUntil(lambda: bool(cluster_of(app).tasks))
            app.bridge.skip_to(_FIVE_MINUTES_NS)
            qtbot.waitUntil(lambda: app.bridge.time_ns >= _FIVE_MINUTES_NS)
            assert cluster_of(app).vms[web].owner == yew
            qtbot.wait_for_answers()
            panes = app.window.panes
            above_tab = shown_in(panes.page, "page", without=panes.details.tabs.currentWidget())
            window = show_migrations(app.window.context, web, ended=last_migration(app.bridge, web))
            qtbot.waitUntil(lambda: isinstance(window.page, MigrationComparison))
            compared = shown_in(window.page.sides[0].figures, "compare")
            window.close()
            return above_tab + shown_in(panes.tasks, "tasks") + compared

    first, second = in_both_worlds(PARTIAL_INVENTORIES["vm sizes"](), tmp_path, look)
    assert any("WEB moved to YEW" in shown.text for shown in first)
    faults = unmarked_differences(first, second)
    assert not faults, "\n".join(faults)
