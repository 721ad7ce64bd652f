"""A user asks how many more VMs fit and for how long, compares options, and tries one in the lab."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QFileDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.results.capacity import NewVmSize
from hvgui.cluster.values.units import GIB
from hvgui.gui.features.new_lab.readings_dialog import ReadingsPage
from hvgui.gui.model.objects import Kind, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.help.context_help import topic_of_page
from hvgui.requests.capacity_options import NewVmsOption
from measured_inventories import imported, inventory, vm
from small_cluster import small_record, small_vm
from user_actions import cluster_of, main_button, press, run_command, select_object, visible_page, visible_widget


@pytest.mark.thorough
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
    until(page.room.count.text)
    assert (page.room.vms.currentText(), page.room.limit.text()) == ("VM02", "Memory is the limit")
    assert page.room.count.text().endswith("8")
    assert page.cards[0].answer.text() == "Unknown"
    assert not page.add_readings.isVisible(), "only a real cluster has readings"
    assert page.size() == details.capacity.size()
    assert page.rect().contains(options.geometry()) and not page.scroll_area.isAncestorOf(options), "always in view"

    page.chart_panel.basis.setCurrentIndex(1)
    assert (options.try_it.toolTip(), page.room.count.text()) == ("Calculating...", "")
    press(qtbot, page, "cancel capacity")
    assert (answers.is_busy, options.save.toolTip()) == (False, "The calculation was canceled.")
    press(qtbot, page, "calculate capacity")
    until(lambda: page.answer.text.startswith("At 10 % growth a year"))
    until(options.table.topLevelItemCount)
    assert options.table.topLevelItem(0).text(3).endswith("8 (memory)")

    press(qtbot, page, "enter size")
    form = visible_page(app, "new vm size")
    form["vm memory"].value = 900_000 * GIB
    form.recheck()
    assert not main_button(form).isEnabled()
    form["vm memory"].value, form["vcpus"].value, form["disks"].value = 8 * GIB, 1, GIB
    form.recheck()
    main_button(form).click()
    until(lambda: page.room.vms.currentText() == NewVmSize(8 * GIB, 1, GIB).text)

    press(qtbot, page, "add option")
    form = visible_page(app, "capacity option")
    form["kind"].value, form["nodes"].value = "model", 2
    main_button(form).click()
    until(lambda: answers.options)
    assert options.option is not None and options.option.title.startswith("2 new nodes instead")
    assert not options.option.refused
    assert chart.option is not None and chart.resource is not None and chart.option.limit != chart.resource.limit
    qtbot.keyClick(options.table, Qt.Key.Key_Home)
    assert (chart.option, options.try_it.toolTip()) == (None, "Select an option first.")

    press(qtbot, page, "save capacity report")
    dialog = visible_widget(app, QFileDialog)
    dialog.fileSelected.emit(str(tmp_path / "budget.html"))
    dialog.reject()
    assert "2 new nodes instead" in (tmp_path / "budget.html").read_text(encoding="utf-8")

    qtbot.keyClick(options.table, Qt.Key.Key_End)
    press(qtbot, page, "try option")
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


@pytest.mark.thorough
def test_trying_an_option_keeps_the_vm_that_the_room_is_counted_in(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application]
) -> None:
    app = furnished(small_record((small_vm(0, 0),), nodes=2))
    assert app.window.panes is not None
    run_command(app, "cluster.capacity")
    page = app.window.panes.details.capacity.page
    # The two new VMs will have the most common size.
    page.options.wish = NewVmsOption(2, NewVmSize(GIB, 1, GIB))
    page.answers.set_wishes((page.options.wish,))
    qtbot.waitUntil(page.options.try_it.isEnabled)
    press(qtbot, page, "try option")
    qtbot.waitUntil(lambda: len(cluster_of(app).vms) == 3 and not page.applying and not page.answers.is_outdated)
    assert page.room.vms.currentText() == "VM00"


@pytest.mark.thorough
def test_too_little_history_leads_to_the_readings(
    qtbot: QtBot, furnished: Callable[[ClusterRecord], Application], tmp_path: Path
) -> None:
    app = furnished(imported(inventory(vm(0)), tmp_path).record)
    assert app.window.panes is not None
    run_command(app, "cluster.capacity")
    page = app.window.panes.details.capacity.page
    qtbot.waitUntil(page.add_readings.isVisible)
    press(qtbot, page, "add readings")
    visible_widget(app, ReadingsPage).window().close()
