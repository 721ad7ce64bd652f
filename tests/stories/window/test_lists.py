"""Every list fits a laptop, only has a status line if there is news, and works by keyboard."""

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QMenu

from hvgui.cluster.values.assumed_marker import with_short_marks
from hvgui.exchange.building.samples import sample
from hvgui.gui.details.object_tabs import PAGES
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.tables.list_cells import MARGIN
from hvgui.gui.tables.object_list import ObjectList
from hvgui.lab.importing.inventory import import_inventory
from hvgui.requests.nodes.failures import CrashNode
from hvgui.shipped import shipped_file
from tests.harness.window.every_dialog import every_object
from tests.harness.window.user_actions import cluster_of, label_text, select_object

pytestmark = pytest.mark.slow
ALL_LISTS = {kind.id for page in PAGES.values() for kind, _ in (*page.tables, *page.own_tables)}


def _lists(app):
    """Show each kind of list that the lab has."""
    details = app.window.panes.details
    cluster = cluster_of(app)
    seen = set()
    for ref in (*map(Ref, (Kind.SERVICES, Kind.SWITCHES)), *every_object(cluster)):
        page = PAGES.get(ref.kind)
        if page is None or not exists(cluster, ref):
            continue
        for kind, _ in (*page.tables, *page.own_tables):
            if kind.id not in seen:
                seen.add(kind.id)
                select_object(app, ref)
                details.open_tab(f"table {kind.id}")
                yield details.tables[kind.id]


def _cut_off(view: ObjectList):
    """Return the titles and the numbers that lack room."""
    model = view.model()
    found = []
    for number, column in enumerate(model.columns):
        if view.isColumnHidden(number):
            continue
        if view.header().title_width(number) > view.columnWidth(number):
            found.append(column.title)
        texts = [with_short_marks(model.index(row, number).data()) for row in range(model.rowCount())]
        room = view.columnWidth(number) - 2 * MARGIN
        found += [text for text in texts if column.numeric and view.fontMetrics().horizontalAdvance(text) >= room]
    return found


def _check_lists(qtbot, app):
    app.window.resize(1366, 700)
    names = set()
    for view in _lists(app):
        name = view.model().kind.id
        qtbot.waitUntil(lambda view=view: view.isVisible() and view.header().length() == view.viewport().width())
        assert _cut_off(view) == [], name
        names.add(name)
    assert app.window.width() == 1366
    return names


@pytest.mark.usefixtures("each_font")
def test_default_columns_of_every_list_fit_a_laptop(qtbot, furnished):
    assert _check_lists(qtbot, furnished(sample("hyperconverged"))) == ALL_LISTS


def test_lists_of_an_import_fit_with_their_marks(qtbot, furnished):
    record = import_inventory(shipped_file("samples/inherited-bad-night.json")).record
    assert {"vms", "nodes", "volumes"} <= _check_lists(qtbot, furnished(record))


def test_list_has_its_counts_in_the_subtitle_and_a_status_line_only_for_trouble(qtbot, furnished):
    app = furnished(sample("small-business"))
    page = app.window.panes.page
    for kind in (Kind.SERVICES, Kind.VOLUMES, Kind.STORAGE, Kind.NETWORKS, Kind.SWITCHES, Kind.NODES):
        select_object(app, Ref(kind))
        assert not page.status_line.isVisible(), kind
        assert label_text(page.header, "header line")[0].isdigit(), kind
    app.bridge.submit(CrashNode(0))
    qtbot.waitUntil(page.status_line.isVisible)
    qtbot.waitUntil(lambda: label_text(page.header, "header line").startswith("3 nodes: 2 up, 1 "))


def test_keyboard_selects_rows_and_the_menu_bar_chooses_columns(qtbot, furnished):
    app = furnished(sample("small-business"))
    select_object(app, Ref(Kind.SERVICES))
    view = app.window.panes.details.tables["vms"]
    qtbot.keyClick(view, Qt.Key.Key_Home)
    qtbot.keyClick(view, Qt.Key.Key_End)
    assert view.chosen_rows() == view.model().rows[-1:]
    *_, entry = BY_ID["view.sort"].choices(app.window.context)
    entry.run(app.window.context)
    menu = view.findChild(QMenu, "columns")
    menu.setActiveAction(next(action for action in menu.actions() if action.text() == "Uptime"))
    assert "Uptime" not in view.written()[0]
    qtbot.keyClick(menu, Qt.Key.Key_Return)
    assert "Uptime" in view.written()[0]


def test_export_list_in_the_header_follows_the_tab(qtbot, furnished):
    app = furnished(sample("small-business"))
    page = app.window.panes.page
    select_object(app, Ref(Kind.NODES))
    export = next(button for button in page.header.commands.buttons if button.command == "view.export-list")
    qtbot.waitUntil(export.isEnabled)
    page.details.tables["nodes"].setFocus()
    page.details.open_tab("balancing")
    assert not export.isEnabled()
    page.details.open_tab("table nodes")
    assert export.isEnabled()
