"""A user asks how many more VMs fit and for how long, compares options, and tries one in the lab."""

from collections.abc import Callable
from concurrent.futures import Future
from pathlib import Path

import pytest
from msgspec.structs import replace
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QApplication, QFileDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.capacity import CapacityQuestion, NewVmSize, SpareFor
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.capacity.options_table import NIGHT_COLUMN
from hvgui.gui.features.new_lab.readings_dialog import ReadingsPage
from hvgui.gui.model.objects import Kind, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.help.context_help import topic_of_page
from hvgui.lab.running.session import Session
from hvgui.requests.capacity_options import CapacityOption, NewVmsOption
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.inventories.measured_inventories import imported, inventory, vm
from tests.harness.window.page_checks import small_picture
from tests.harness.window.screens import LAPTOP
from tests.harness.window.user_actions import (
    cluster_of,
    main_button,
    press,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow


def test_room_growth_options_and_a_replacement_that_is_undone(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    def until(is_done: Callable[[], object]) -> None:
        qtbot.waitUntil(lambda: bool(is_done()))

    def members() -> list[str]:
        return [node.name for node in cluster_of(app).nodes.values() if node.is_member]

    app = furnished(small_record(tuple(small_vm(number, number % 3) for number in range(6)), nodes=3))
    assert app.window.panes is not None
    details, old = app.window.panes.details, members()
    page = details.capacity.page
    answers, options, chart = page.answers, page.options, page.chart_panel.chart
    answers.ask_again()
    assert not answers.is_busy, "nothing is calculated while the tab is hidden"

    select_object(app, vm_ref(2))
    run_command(app, "vm.more-like")
    assert details.tabs.currentIndex() == 2
    assert topic_of_page(details.tabs.currentWidget(), Kind.CLUSTER) == "capacity"
    until(lambda: page.brief.figures)
    assert page.brief.figures_text.endswith("8 more VMs like VM02")
    assert page.chart_panel.buttons["memory"].text().endswith(" % of limit"), "there is no date without history"
    assert {bar.resource.kind for bar in page.chart_panel.bars.bars} >= {"memory", "cpu", "storage", "volume"}
    assert page.chart_panel.bars.isVisible() and not chart.isVisible()
    until(lambda: options.table.isColumnHidden(1) and options.table.isColumnHidden(2))
    assert not page.chart_panel.add_readings.isVisible(), "only a real cluster has readings"
    assert page.size() == details.capacity.size()

    press(qtbot, page, "change question")
    form = visible_page(app, "capacity question")
    assert form["like"].value == 2
    form["growth basis"].value = True
    main_button(form).click()
    assert (page.brief.sentence, page.brief.figures, options.table.links) == ("Calculating...", (), [])
    press(qtbot, page, "cancel capacity")
    assert (answers.is_busy, options.save.toolTip()) == (False, "The calculation was canceled.")
    press(qtbot, page, "calculate capacity")
    until(lambda: "10 % growth a year" in page.brief.summary)
    until(options.table.topLevelItemCount)
    assert options.table.topLevelItem(0).text(3).endswith("8 (memory)")
    assert chart.isVisible() and not options.table.isColumnHidden(1)

    press(qtbot, page, "change question")
    form = visible_page(app, "capacity question")
    form["like"].value = "size"
    form["vm memory"].value = 900_000 * GIB
    form.recheck()
    assert not main_button(form).isEnabled()
    form["vm memory"].value, form["vcpus"].value, form["disks"].value = 8 * GIB, 1, GIB
    form.recheck()
    main_button(form).click()
    assert answers.question == CapacityQuestion(NewVmSize(8 * GIB, 1, GIB), growth_percent=10)
    until(lambda: page.brief.figures_text.endswith("more VMs of 8 GB"))

    press(qtbot, page, "add option")
    form = visible_page(app, "capacity option")
    form["kind"].value, form["nodes"].value = "model", 2
    main_button(form).click()
    until(lambda: answers.options)
    assert options.option is not None and options.option.title.startswith("2 new nodes instead")
    assert not options.option.refused
    assert chart.option is not None and chart.resource is not None and chart.option.limit != chart.resource.limit
    qtbot.keyClick(options.table, Qt.Key.Key_Home)
    assert (chart.option, options.table.links[0].isEnabled()) == (None, False)

    until(options.save.isEnabled)
    press(qtbot, page, "save capacity report")
    dialog = visible_widget(app, QFileDialog)
    dialog.fileSelected.emit(str(tmp_path / "budget.html"))
    dialog.reject()
    assert "2 new nodes instead" in (tmp_path / "budget.html").read_text(encoding="utf-8")

    qtbot.keyClick(options.table.links[-1], Qt.Key.Key_Return)
    until(lambda: not page.applying and members() == ["NODE4", "NODE5"])
    assert all(vm.state.holds_memory for vm in cluster_of(app).vms.values())
    until(app.window.registry.actions["edit.undo"].isEnabled)
    run_command(app, "edit.undo")
    until(lambda: members() == old and len(cluster_of(app).nodes) == len(old))
    details.open_tab("health")
    assert not answers.is_busy
    cards = details.health.page.cards
    until(lambda: len(cards.cards) == 4)
    cards.cards[3].click()
    assert details.tabs.currentWidget() is details.capacity


def test_trying_an_option_keeps_the_vm_that_the_room_is_counted_in(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(small_record((small_vm(0, 0),), nodes=2))
    assert app.window.panes is not None
    run_command(app, "cluster.capacity")
    page = app.window.panes.details.capacity.page
    # The two new VMs will have the most common size.
    page.answers.set_wishes((NewVmsOption(2, NewVmSize(GIB, 1, GIB)),))
    qtbot.waitUntil(lambda: bool(page.options.table.links))
    page.options.table.links[-1].click()
    qtbot.waitUntil(lambda: len(cluster_of(app).vms) == 3 and not page.applying and not page.answers.is_outdated)
    assert page.brief.figures_text.endswith("like VM00")


def test_too_little_history_leads_to_the_readings(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    app = furnished(imported(inventory(vm(0)), tmp_path).record)
    assert app.window.panes is not None
    run_command(app, "cluster.capacity")
    page = app.window.panes.details.capacity.page
    qtbot.waitUntil(page.chart_panel.add_readings.isVisible)
    press(qtbot, page, "add readings")
    visible_widget(app, ReadingsPage).window().close()


@pytest.fixture
def nights(monkeypatch: pytest.MonkeyPatch) -> list[tuple[CapacityOption, Future[CapacityOption]]]:
    """The patch nights that the page has asked for. The story delivers them."""
    asked: list[tuple[CapacityOption, Future[CapacityOption]]] = []

    def ask(_session: Session, _question: CapacityQuestion, row: CapacityOption) -> Future[CapacityOption]:
        asked.append((row, Future()))
        return asked[-1][1]

    monkeypatch.setattr(Session, "finished_option", ask)
    return asked


def _three_nodes() -> ClusterRecord:
    return small_record(tuple(small_vm(number, number % 3) for number in range(6)), nodes=3)


def test_rows_come_first_and_their_nights_only_while_they_are_wanted(
    qtbot: QtBot,
    furnished: Callable[[ClusterRecord], Application],
    nights: list[tuple[CapacityOption, Future[CapacityOption]]],
) -> None:
    app = furnished(_three_nodes())
    details = app.window.panes.details
    run_command(app, "cluster.capacity")
    page = details.capacity.page
    table = page.options.table

    def cells() -> list[str]:
        return [table.topLevelItem(row).text(NIGHT_COLUMN) for row in range(2)]

    qtbot.waitUntil(lambda: len(nights) == 1)
    assert cells() == ["calculating...", "calculating..."]
    assert table.links[1].isEnabled() and not page.options.save.isEnabled()
    table.links[1].setFocus()
    row, night = nights[0]
    night.set_result(replace(row, is_night_pending=False, night_seconds=600.0))
    qtbot.waitUntil(lambda: len(nights) == 2)
    assert cells() == ["10 min", "calculating..."]
    assert app.window.focusWidget() is table.links[1]

    details.open_tab("health")
    assert nights[1][1].cancelled()
    details.open_tab("capacity")
    qtbot.waitUntil(lambda: len(nights) == 3)
    assert (nights[2][0], cells()[0]) == (nights[1][0], "10 min"), "it goes on where it stopped"

    page.answers.choose(spare_for=SpareFor.TWO_NODES)
    assert nights[2][1].cancelled()
    qtbot.waitUntil(lambda: len(nights) == 4)
    assert cells() == ["calculating...", "calculating..."]
    press(qtbot, page, "cancel capacity")
    assert nights[3][1].cancelled()
    assert cells() == ["not calculated", "not calculated"]


@pytest.mark.usefixtures("each_font", "nights")
def test_page_fits_a_laptop_and_tab_reaches_all_of_it(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(_three_nodes())
    # The title bar and Try this take their share.
    app.window.resize(LAPTOP.width(), LAPTOP.height() - 30 - 40)
    run_command(app, "cluster.capacity")
    page = app.window.panes.details.capacity.page
    panel, table = page.chart_panel, page.options.table
    page.answers.choose(growth_percent=30.0)
    qtbot.waitUntil(lambda: bool(table.links))
    bars = (page.scroll_area.verticalScrollBar(), page.scroll_area.horizontalScrollBar(), table.horizontalScrollBar())
    for key, picture in (("details", panel.details), ("memory", panel.chart)):
        panel.buttons[key].click()
        QApplication.processEvents()
        qtbot.waitUntil(lambda: not any(bar.maximum() for bar in bars))
        assert picture.isVisible() and picture.height() >= 200
    assert list(small_picture(page)) == []
    qtbot.waitUntil(lambda: len(page.banner.figure_row.shown) == 2)
    qtbot.waitUntil(lambda: table.geometry().bottom() < page.options.add.y())
    qtbot.waitUntil(lambda: table.viewport().height() % table.sizeHintForRow(0) == 0)

    wanted = [panel.chosen_button, panel.chart, table, *table.links[1:], page.options.cancel, page.options.add]
    page.banner.remedy_button.setFocus()
    reached = []
    for _ in range(len(wanted) + len(panel.buttons)):
        qtbot.keyClick(app.window.focusWidget(), Qt.Key.Key_Tab)
        reached.append(app.window.focusWidget())
    assert [widget for widget in reached if widget in wanted] == wanted
