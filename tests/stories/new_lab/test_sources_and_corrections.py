"""A user sees where the figures of an imported cluster come from, and corrects them there."""

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QDialog, QLabel
from pytestqt.qtbot import QtBot

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.vm_settings import CurveKind
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.gui.details.properties import _processor_model, properties
from hvgui.gui.features.migration.migrate.dialog import MigrateDialog
from hvgui.gui.features.migration.past_migrations_dialog import AccuracyChart
from hvgui.gui.features.nodes.maintenance.saved_choices import remember_choices, remembered_choices
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.features.vms.week_picture import WeekPicture
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.failover import failover_rows
from hvgui.gui.model.labels.sources import marks_of
from hvgui.gui.model.objects import Kind, Ref, link_ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.source_tag import SourceTag
from hvgui.lab.importing.inventory import import_inventory
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.inventories.measured_inventory import measured_inventory, saved
from tests.harness.window.lockstep import finish_deferred_work
from tests.harness.window.user_actions import (
    answer_text,
    cluster_of,
    label_text,
    press,
    run_command,
    select_object,
    visible_page,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


@pytest.fixture
def own(furnished: Furnish, tmp_path: Path) -> Application:
    return furnished(import_inventory(saved(measured_inventory(24), tmp_path)).record)


def _tags(app: Application, ref: Ref | None = None, what: str = "") -> list[SourceTag]:
    assert app.window.panes is not None
    if ref is not None:
        select_object(app, ref)
        app.window.panes.details.open_tab("properties" if ref.kind is Kind.VM else "summary")
    finish_deferred_work()
    found = app.window.panes.details.summary.findChildren(SourceTag)
    return [tag for tag in found if not tag.isHidden() and tag.objectName().endswith(what)]


@pytest.mark.parametrize("is_read", [True, False])
def test_summary_marks_a_processor_and_possible_owners_that_were_not_read(tmp_path: Path, is_read: bool) -> None:
    inventory = drawn_inventory(0, node_count=3, flaws=())
    for host in () if is_read else inventory["hosts"]:
        del host["Processors"]
    for resource in inventory["resources"] if is_read else ():
        resource["PossibleOwners"] = [node["Name"] for node in inventory["nodes"]]
    cluster = lab_of(inventory, tmp_path).world.cluster
    rows = dict(failover_rows(SimpleNamespace(cluster=cluster), cluster.vms[0]))
    texts = (_processor_model(cluster, cluster.nodes[0]), rows["Possible owners"])
    assert [text.endswith("(assumed)") for text in texts] == [not is_read] * 2


def test_reserve_of_all_nodes_is_corrected_by_keyboard_and_undone(qtbot: QtBot, own: Application) -> None:
    assert label_text(own.window, "clock") == "Wed 25 Nov, 00:00:00"
    (tag,) = _tags(own, Ref(Kind.CLUSTER), "host reserve")
    assert (tag.text(), tag.property("tone")) == ("3 assumed", "warning")
    assert "384 MB plus 30 MB per GB" in tag.toolTip()
    qtbot.keyClick(tag, Qt.Key.Key_Return)
    page = visible_page(own, "node memory page")
    assert page.window().focusWidget() is page["host reserve"].control
    page["host reserve"].value = 127 * GIB
    assert "for virtual machines, but they use" in answer_text(page)
    page["host reserve"].value = 12 * GIB
    press(qtbot, page)
    qtbot.waitUntil(lambda: [tag.text() for tag in _tags(own, what="host reserve")] == ["3 entered"])
    assert {node.root_reserve_bytes for node in cluster_of(own).nodes.values()} == {12 * GIB}
    qtbot.waitUntil(own.window.registry.actions["edit.undo"].isEnabled)
    run_command(own, "edit.undo")
    qtbot.waitUntil(lambda: [tag.text() for tag in _tags(own, what="host reserve")] == ["3 assumed"])


def test_line_of_past_migrations_opens_their_chart(qtbot: QtBot, own: Application) -> None:
    (tag,) = _tags(own, Ref(Kind.CLUSTER), "migration speed")
    (line,) = (label for label in tag.window().findChildren(QLabel) if label.text().startswith("24 past migrations"))
    qtbot.mouseClick(line, Qt.MouseButton.LeftButton)
    visible_widget(own, AccuracyChart).window().close()


def test_every_tag_that_can_be_focused_opens_a_dialog(own: Application) -> None:
    link = next(iter(cluster_of(own).links))
    refs = (vm_ref(0), node_ref(0), link_ref(*link), Ref(Kind.VOLUME, 0), Ref(Kind.SAN, 0))
    opened = set()
    for ref in refs:
        for tag in {tag.objectName(): tag for tag in _tags(own, ref)}.values():
            tag.click()
            finish_deferred_work()
            dialogs = [dialog for dialog in own.window.findChildren(QDialog) if dialog.isVisible()]
            assert len(dialogs) == (tag.focusPolicy() is not Qt.FocusPolicy.NoFocus), tag.objectName()
            for dialog in dialogs:
                opened.add(tag.objectName())
                dialog.reject()
    assert len(opened) == 14, "all inputs but disk sizes, clients and those of the cluster"


def test_measured_week_is_scaled_replaced_and_brought_back(qtbot: QtBot, own: Application) -> None:
    measured = cluster_of(own).vms[VmId(0)].load

    def change(field: str, value: object) -> None:
        before = cluster_of(own).vms[VmId(0)].load
        _tags(own, vm_ref(0), "cpu load")[0].click()
        page = visible_page(own, "vm load")
        assert page.findChild(WeekPicture, "cpu week").toolTip().count("on Sat 21:00") == 1  # type: ignore[union-attr]
        page[field].value = value
        press(qtbot, page)
        qtbot.waitUntil(lambda: cluster_of(own).vms[VmId(0)].load != before)

    def sources() -> list[str]:
        return [_tags(own, what=what)[0].text() for what in ("cpu load", "disk load")]

    change("cpu shape", CurveKind.DAILY)
    assert cluster_of(own).vms[VmId(0)].load.cpu.period_seconds == 86_400
    qtbot.waitUntil(lambda: sources() == ["entered", "measured"])
    change("cpu shape", CurveKind.RECORDED)
    qtbot.waitUntil(lambda: sources() == ["measured", "measured"])
    assert cluster_of(own).vms[VmId(0)].load.cpu.period_seconds == 3_600
    change("cpu level", 0.07)
    load = cluster_of(own).vms[VmId(0)].load
    assert load.cpu.recorded == pytest.approx(measured.cpu.times(0.07 / measured.cpu.usual).recorded)
    assert load.disk_iops == measured.disk_iops


def test_copy_of_a_real_vm_shows_no_sid(qtbot: QtBot, own: Application) -> None:
    select_object(own, vm_ref(1))
    run_command(own, "file.import-vm")
    dialog = visible_widget(own, ImportDialog)
    qtbot.waitUntil(lambda: "Windows SID: Not read, then New at first start" in dialog.graphs.cards.summary())
    dialog.reject()


def test_migrate_dialog_leads_to_the_past_migrations_of_its_vm(qtbot: QtBot, own: Application) -> None:
    select_object(own, vm_ref(1))
    run_command(own, "vm.live-migrate-ask")
    dialog = visible_widget(own, MigrateDialog)
    qtbot.waitUntil(lambda: "Details" in dialog.answer.details.sections)
    assert not dialog.accuracy.isVisible()
    dialog.answer.details.links[0].click()
    assert dialog.accuracy.isVisible()
    assert dialog.accuracy.text() == cluster_of(own).past_migrations.summary
    press(qtbot, dialog, "accuracy")
    chart = visible_widget(own, AccuracyChart)
    assert (len(chart.migrations), [chart.migrations[row].vm for row in chart.marked]) == (24, [1] * 4)
    assert all(chart.rect().contains(chart.place_of(row).toRect()) for row in chart.items())
    assert "9 of 10" in chart.window().findChild(QLabel, "meaning").text()  # type: ignore[union-attr]
    qtbot.keyClick(chart, Qt.Key.Key_Right)
    assert ". Took " in chart.accessibleDescription()
    assert not chart.grab().isNull()
    chart.window().close()
    dialog.reject()


@pytest.mark.usefixtures("styled_application")
@pytest.mark.parametrize(("start", "later"), [("Sat 22:00", "Sat 12 Dec, 22:00"), ("22:00", "Mon 7 Dec, 22:00")])
def test_remembered_window_keeps_its_weekday_in_a_later_reading(tmp_path: Path, start: str, later: str) -> None:
    first, second = (
        Cluster(import_inventory(saved(measured_inventory() | read, tmp_path)).record)
        for read in ({}, {"collected": "2026-12-07T09:00:00+01:00"})
    )
    start_ns = first.calendar.parse(start, first.calendar.read_ns)
    remember_choices(first, MaintenanceChoices(start_ns=start_ns, end_ns=start_ns + 10**13))
    assert second.calendar.date_and_time(remembered_choices(second).start_ns or 0) == later


def test_lab_that_was_not_imported_only_names_a_reserve_from_the_formula(
    view_of: Callable[[ClusterRecord], ClusterView],
) -> None:
    lab = Lab.new(nodes=2, vms=2)
    lab.ask("correct-node-memory", node="NODE2", reserve="20 GB")
    view = view_of(lab.world.cluster.record())
    refs = (Ref(Kind.CLUSTER), vm_ref(0), node_ref(NodeId(0)), node_ref(NodeId(1)))
    values = (value for ref in refs for _, rows in properties(view, ref) for _, value in rows)
    assert [(mark.text, mark.refs) for value in values for mark in marks_of(value)] == [("assumed", (node_ref(0),))]
