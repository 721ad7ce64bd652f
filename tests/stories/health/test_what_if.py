"""What if, below the first card of Health: choosing what fails, following the lab, canceling and saving."""

import csv
from collections.abc import Callable, Iterator
from concurrent.futures import Future
from pathlib import Path

import pytest
from PySide6.QtCore import QObject, Qt, QUrl, Slot
from PySide6.QtGui import QDesktopServices
from PySide6.QtWidgets import QFileDialog
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.building.generated import generate_cluster
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.failures.dialog import FailureDialog
from hvgui.gui.features.health.parts import HealthPart
from hvgui.gui.features.health.what_if.cases import CaseKind
from hvgui.gui.features.health.what_if.panel import WhatIfPanel
from hvgui.gui.model.objects import Kind, Ref, node_ref, vm_ref
from hvgui.gui.shell.application import Application
from hvgui.gui.widgets.worker_thread import FileWork
from hvgui.requests.health.report import HealthReport
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.answers.every_place import drawn_inventory, lab_of
from tests.harness.clusters.small_cluster import small_record, small_vm
from tests.harness.engine.pool_labs import pool_record
from tests.harness.inventories.less_knowledge import OMISSIONS
from tests.harness.window.cut_text import cut_texts
from tests.harness.window.user_actions import (
    cluster_of,
    press_main,
    run_command,
    select_object,
    trigger,
    visible_widget,
)

pytestmark = pytest.mark.slow

Furnish = Callable[[ClusterRecord], Application]


class Browser(QObject):
    """A mock for the browser that records the URLs it receives."""

    def __init__(self) -> None:
        super().__init__()
        self.opened: list[str] = []

    @Slot(QUrl)
    def open(self, url: QUrl) -> None:
        self.opened.append(url.toLocalFile())


@pytest.fixture
def browser(qapp: object) -> Iterator[Browser]:
    made = Browser()
    QDesktopServices.setUrlHandler("file", made, "open")
    yield made
    QDesktopServices.unsetUrlHandler("file")


def _open(app: Application, ref: Ref, command: str) -> WhatIfPanel:
    select_object(app, ref)
    run_command(app, command)
    return visible_widget(app, WhatIfPanel)


def _answer(qtbot: QtBot, panel: WhatIfPanel) -> str:
    """Wait for the last case, and return the headline and the quiet line."""
    qtbot.waitUntil(lambda: bool(panel.answer.brief.details) and not panel.run.is_busy)
    return panel.answer.brief.summary


def _choose(panel: WhatIfPanel, kind: CaseKind) -> None:
    panel.kind.choose(kind)
    panel.kind.activated.emit(panel.kind.currentIndex())


def test_first_card_opens_on_its_own_verdict_and_leads_to_each_vm(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(sample("small-business"))
    assert app.window.panes is not None
    run_command(app, "cluster.health")
    page = app.window.panes.details.health.page
    qtbot.waitUntil(lambda: bool(page.cards.cards))
    card = page.cards.cards[0]
    card.click()
    panel = visible_widget(app, WhatIfPanel)
    assert panel.next_step.text() == "Cancel the simulation"
    assert not card.isVisible() and not page.list.isVisible()
    assert _answer(qtbot, panel).startswith("If HV01 fails, a rule is broken. The VMs restart, but DC01 and DC02 run")
    assert panel.answer.brief.rating is card.card.rating
    assert panel.next_step.text() == "Simulate in the lab..."
    assert cut_texts(app.window) == []
    assert panel.shown is not None
    cards = panel.picture.nodes.cards.placed.picture.cards
    drawn = {tile.vm: card.node for card in cards for tile in card.tiles}
    assert (cards[0].state, cards[0].memory_percent) == ("Down", None)
    for survivor in cards[1:]:
        whole_bytes = app.bridge.cluster.nodes[survivor.node].memory_bytes
        free_bytes = survivor.capacity_bytes - sum(tile.size_bytes for tile in survivor.tiles)
        assert survivor.memory_percent == round(100 - 100 * free_bytes / whole_bytes)
    assert all(drawn[fate.vm] == fate.node != 0 for fate in panel.shown.fates)

    qtbot.keyClick(panel.case_box, Qt.Key.Key_Down)
    assert panel.answer.text.startswith(f"If {panel.case_box.currentText()}, ")
    assert panel.shown.case.nodes != (0,)
    panel.picture.switch.click()
    fate = panel.picture.table.rows[0]
    assert panel.picture.list.written()[1][1] == f"Restarts on {cluster_of(app).nodes[fate.node].name}"
    panel.picture.list.opened.emit(fate)
    assert app.window.panes.refs == (vm_ref(fate.vm),)

    app.window.panes.show_tab(Ref(Kind.CLUSTER), "health")
    assert panel.isVisible() and not panel.run.is_busy
    qtbot.keyClick(panel.kind, Qt.Key.Key_Escape)
    assert page.list.isVisible() and card.isVisible() and not panel.isVisible()


def test_one_row_of_controls_stands_above_a_large_picture_and_tab_reaches_all(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record((small_vm(0, 0), small_vm(1, 1)), 3))
    window = app.window
    window.resize(1366, 768)
    panel = _open(app, Ref(Kind.CLUSTER), "cluster.what-if")
    _choose(panel, CaseKind.ANY)  # It has the most controls.
    assert {card.remark for card in panel.picture.nodes.cards.placed.picture.cards} == {"As it is now"}
    _answer(qtbot, panel)
    qtbot.waitUntil(lambda: panel.picture.height() >= 300)
    sides = (panel.picture.nodes.before, panel.picture.nodes.after)
    row = (panel.kind, panel.controls.case_box, panel.controls.percent, *sides, panel.controls.more)
    middles = [control.mapTo(window, control.rect().center()).y() for control in row]
    assert max(middles) - min(middles) <= 2
    assert panel.banner.mapTo(window, panel.banner.rect().bottomLeft()).y() < min(middles)
    assert cut_texts(window) == []

    panel.picture.switch.click()
    panel.picture.nodes.before.click()
    assert panel.picture.nodes.isVisible() and panel.picture.nodes.before.isChecked()

    panel.kind.setFocus()
    reached = set()
    while window.focusWidget() not in reached:
        reached.add(window.focusWidget())
        window.focusNextChild()
    wanted = {*row, panel.next_step, panel.picture.nodes.cards, panel.picture.switch, *panel.answer.details.links}
    # Of two buttons that exclude each other, an arrow key leads to the one that isn't pressed.
    assert wanted - reached <= {panel.picture.nodes.after}

    qtbot.keyClick(panel.controls.more, Qt.Key.Key_Space)
    assert panel.controls.menu.isVisible() and panel.try_it.isEnabled() and panel.export.report.isEnabled()
    panel.controls.menu.close()

    window.resize(1024, 700)
    qtbot.waitUntil(panel.controls.before_entry.isVisible)
    assert panel.controls.before_entry.isChecked() and not panel.picture.nodes.before.isVisible()
    trigger(panel.controls.before_entry)
    assert panel.picture.nodes.cards.is_after and not panel.controls.before_entry.isChecked()


def test_cases_are_counted_as_unknown_if_a_vm_may_be_running(qtbot: QtBot, furnished: Furnish, tmp_path: Path) -> None:
    inventory = drawn_inventory(0, node_count=2, flaws=())
    OMISSIONS["without the state of one VM"](inventory)
    panel = _open(furnished(lab_of(inventory, tmp_path).world.cluster.record()), node_ref(0), "cluster.what-if")
    _answer(qtbot, panel)
    assert panel.answer.text.endswith("2 of 2 cases unknown")


def test_two_nodes_open_on_one_failing_and_follow_the_lab(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(small_record((small_vm(0, 0), small_vm(1, 1)), 2))
    panel = _open(app, node_ref(1), "cluster.what-if")
    _answer(qtbot, panel)
    assert [choice.title for choice in panel.case_box.choices] == ["NODE2 fails", "NODE1 fails"]
    assert panel.case_box.currentText() == "NODE2 fails"
    assert [choice.value for choice in panel.kind.choices if choice.reason] == [CaseKind.PLACE]

    panel.next_step.click()
    dialog = visible_widget(app, FailureDialog)
    assert dialog.job.draft.subject == (node_ref(1),)
    assert app.window.context.refs == (Ref(Kind.CLUSTER),)
    press_main(dialog)
    dialog.reject()
    qtbot.waitUntil(lambda: not cluster_of(app).nodes[NodeId(1)].is_up)
    qtbot.waitUntil(lambda: panel.case_box.count() == 1)
    assert _answer(qtbot, panel) == "If NODE1 fails, the cluster stops. The cluster loses quorum."

    app.window.context.submit((CrashNode(NodeId(0)),))
    qtbot.waitUntil(lambda: panel.answer.brief.outcome.startswith("No node is up"))
    assert not panel.try_it.isEnabled() and not panel.export.report.isEnabled() and not panel.next_step.isVisible()


def test_all_cases_of_kind_a_pool_are_listed_worst_first_and_saved(
    qtbot: QtBot, furnished: Furnish, browser: Browser, tmp_path: Path
) -> None:
    app = furnished(pool_record(3, Resiliency.TWO_WAY, 6))
    panel = _open(app, Ref(Kind.CLUSTER), "cluster.what-if")
    panel.percent.setValue(25)
    _choose(panel, CaseKind.ANY)
    assert "Volume1 and Volume2 go offline" in _answer(qtbot, panel)
    titles = [choice.title for choice in panel.case_box.choices]
    assert (len(titles), panel.case_box.currentIndex()) == (5 * 3 + 1, 0)
    assert {"Drive 1 of NODE2 fails", "NODE1 is drained", "The load rises by 25 %"} < set(titles)
    export = panel.export
    for action, name, file in (
        (export.picture, "save picture", "all.svg"),
        (export.table, "save table", "all.csv"),
        (export.report, "save report", "all.html"),
    ):
        trigger(action)
        dialog = panel.findChild(QFileDialog, name)
        assert dialog is not None
        dialog.fileSelected.emit(str(tmp_path / file))
        dialog.close()
        qtbot.waitUntil((tmp_path / file).is_file)
    assert "offline" in (tmp_path / "all.svg").read_text(encoding="utf-8")
    with (tmp_path / "all.csv").open(encoding="utf-8-sig", newline="") as table:
        lines = {line["case"]: line for line in csv.DictReader(table)}
    assert lines.keys() == set(titles)
    assert (lines["NODE1 and NODE2 fail"]["outcome"], lines["Drive 1 of NODE2 fails"]["outcome"]) == ("no", "yes")
    qtbot.waitUntil(lambda: not panel.findChildren(FileWork)[0].is_busy)
    trigger(export.view)
    qtbot.waitUntil(lambda: bool(browser.opened))
    assert Path(browser.opened[0]).read_bytes() == (tmp_path / "all.html").read_bytes()


def test_cancel_keeps_the_results_and_leaving_ends_the_work(qtbot: QtBot, furnished: Furnish) -> None:
    app = furnished(generate_cluster(40, 320, PROFILES["2022"]))
    panel = _open(app, Ref(Kind.CLUSTER), "cluster.what-if")
    _choose(panel, CaseKind.TWO_NODES)
    qtbot.waitUntil(lambda: panel.shown is not None)
    assert panel.answer.brief.figures[-1].value.endswith(" of 780")
    panel.next_step.click()
    _answer(qtbot, panel)
    assert panel.answer.brief.remarks[0].text == "You canceled the simulation. Other cases may end worse."
    assert 0 < len(panel.run.outcomes) < 780
    qtbot.keyClick(panel.case_box, Qt.Key.Key_End)
    assert panel.answer.brief.sentence == "You canceled the simulation before it reached this case"

    assert panel.next_step.text() == "Run again"
    panel.next_step.click()
    qtbot.waitUntil(lambda: bool(panel.run.outcomes))
    study = panel.run._study
    assert study is not None and not study.is_called_off
    run_command(app, "cluster.health")
    assert study.is_called_off and not panel.isVisible()
    run_command(app, "cluster.what-if")
    qtbot.waitUntil(lambda: bool(panel.run.cases))
    app.window.services.open_sample("article-lab")
    qtbot.waitUntil(lambda: app.window.findChild(WhatIfPanel) is None)


def test_check_of_the_hidden_findings_waits_for_what_if(
    qtbot: QtBot, furnished: Furnish, monkeypatch: pytest.MonkeyPatch
) -> None:
    app = furnished(small_record(tuple(small_vm(number, number % 3) for number in range(6)), nodes=3))
    checks: list[Future[HealthReport]] = []
    monkeypatch.setattr(app.session, "check_health", lambda: checks.append(Future()) or checks[-1])
    run_command(app, "cluster.health")
    qtbot.waitUntil(lambda: len(checks) == 1)
    page = app.window.panes.details.health.page

    page.open_what_if()
    assert [check.cancelled() for check in checks] == [True]
    _answer(qtbot, page.what_if)
    assert [check.cancelled() for check in checks] == [True, False]

    page.what_if.run.start()
    page.show_part(HealthPart.FINDINGS)
    assert [check.cancelled() for check in checks] == [True, True, False]
