"""An RVTools export and a custom VM list are opened, reviewed, sized and turned into a lab."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from PySide6.QtCore import QEvent, Qt
from PySide6.QtWidgets import QApplication, QComboBox
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.values.units import GIB
from hvgui.exchange.tables.headings import ColumnMeaning
from hvgui.exchange.vhd.errors import StoppedError
from hvgui.gui.features.new_lab.import_table import TableDialog
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.opening import TableFound, WhatToOpen, open_lab
from hvgui.gui.shell.window_services import describes_vms
from hvgui.gui.widgets.worker_thread import Channel
from tests.harness.files.rvtools_export import rvtools_sheets
from tests.harness.files.workbook_writing import write_workbook
from tests.harness.window.user_actions import wait_for_color

pytestmark = pytest.mark.slow


@pytest.fixture
def app_without_lab(qtbot: QtBot, styled_application: QApplication) -> Iterator[Application]:
    """The whole program without a lab."""
    app = Application(styled_application)
    qtbot.addWidget(app.window)
    app.window.show_welcome()
    app.window.show()
    yield app
    app.window.close()
    app.close()
    app.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


def opened(qtbot: QtBot, app: Application, path: Path) -> TableDialog:
    app.window.services.open_path(str(path))
    qtbot.waitUntil(lambda: app.window.findChild(TableDialog) is not None)
    dialog = app.window.findChild(TableDialog)
    assert dialog is not None
    return dialog


def click_next(qtbot: QtBot, dialog: TableDialog) -> None:
    assert dialog.buttons.main.isEnabled(), dialog.answer.text
    wait_for_color(dialog)
    qtbot.mouseClick(dialog.buttons.main, Qt.MouseButton.LeftButton)


def test_rvtools_export_becomes_a_lab_of_new_nodes(qtbot: QtBot, app_without_lab: Application, tmp_path: Path) -> None:
    dialog = opened(qtbot, app_without_lab, write_workbook(tmp_path / "export.xlsx", rvtools_sheets(60, 2)))
    machines, target = dialog.machines, dialog.target
    assert dialog.page is machines  # an export names its columns itself
    group = machines.tree.topLevelItem(0)
    assert group is not None
    assert [group.child(row).isHidden() for row in (0, 7, 50)] == [False, True, True]  # on, off, a template
    machines.with_off.control.click()
    assert not group.child(7).isHidden()
    group.child(0).setCheckState(0, Qt.CheckState.Unchecked)
    click_next(qtbot, dialog)
    assert target.source.value == "hosts"
    assert "58 VMs on 2 nodes" in target.panel.figures.text()
    target.source.value = "new"
    target.count.value, target.memory.value = 3, 200 * GIB
    qtbot.waitUntil(lambda: "58 VMs on 3 nodes" in target.panel.figures.text())
    assert target.panel.n_minus_1.text() == "Can a node fail? No. See which VMs don't fit"
    qtbot.mouseClick(target.panel.n_minus_1, Qt.MouseButton.LeftButton)
    failed = target.panel.losses.topLevelItem(0)
    assert failed is not None
    assert failed.text(0) == "NODE1"
    assert failed.child(0).text(0).startswith("vm000")
    assert target.panel.take.text() == "&Use 4 nodes"
    target.memory.value = 512 * GIB
    qtbot.waitUntil(lambda: target.panel.n_minus_1.text() == "Can a node fail? Yes")
    click_next(qtbot, dialog)
    qtbot.waitUntil(lambda: app_without_lab.bridge is not None)
    assert app_without_lab.bridge is not None
    cluster = app_without_lab.bridge.cluster
    assert [node.name for node in cluster.nodes.values()] == ["NODE1", "NODE2", "NODE3"]
    assert len(cluster.vms) == 58


def test_pool_is_planned_and_the_number_of_nodes_follows_its_resiliency(
    qtbot: QtBot, app_without_lab: Application, tmp_path: Path
) -> None:
    dialog = opened(qtbot, app_without_lab, write_workbook(tmp_path / "export.xlsx", rvtools_sheets(20, 2)))
    target = dialog.target
    click_next(qtbot, dialog)
    target.source.value, target.kind.value = "new", "direct"
    qtbot.waitUntil(lambda: "Pool: 12 drives sold as 3.84 TB" in target.panel.figures.text())
    assert (target.storage.control.isVisible(), target.drives.control.isVisible()) == (False, True)
    assert not target.years.isVisible()
    target.growth.value, target.years.value = 20, 3
    assert (target.years.isVisible(), target.plan.growth) == (True, pytest.approx(1.2**3))
    target.growth.value = 0
    target.resiliency.value = Resiliency.DUAL_PARITY
    qtbot.waitUntil(lambda: "as dual parity" in target.panel.figures.text())
    assert (target.count.value, target.panel.n_minus_1.text()) == (4, "Can a node fail? Yes")
    target.count.value = 3
    qtbot.waitUntil(target.panel.take.isVisible)
    assert dialog.answer.text == "Dual parity requires at least 4 nodes, and the pool has 3."
    qtbot.mouseClick(target.panel.take, Qt.MouseButton.LeftButton)
    click_next(qtbot, dialog)
    qtbot.waitUntil(lambda: app_without_lab.bridge is not None)
    assert app_without_lab.bridge is not None
    pool = app_without_lab.bridge.cluster.pool
    assert (len(pool.drives), {one.resiliency for one in pool.volumes}) == (24, {Resiliency.DUAL_PARITY})


def test_columns_chosen_by_hand_are_remembered(qtbot: QtBot, app_without_lab: Application, tmp_path: Path) -> None:
    path = tmp_path / "servers.csv"
    path.write_text("Maschine;Kerne;Speicher GB\nA;2;4,5\nB;4;16\n")
    dialog = opened(qtbot, app_without_lab, path)
    columns = dialog.columns
    assert dialog.page is columns
    assert "no column with the names of the VMs" in dialog.answer.text
    columns.meanings[ColumnMeaning.NAME].value = "Maschine"
    columns.meanings[ColumnMeaning.VCPUS].value = "Kerne"
    columns.meanings[ColumnMeaning.MEMORY].value = "Speicher GB"
    assert "A: 2 processors, 4.5 GB of memory" in columns.reading.understood.text()
    click_next(qtbot, dialog)
    click_next(qtbot, dialog)
    click_next(qtbot, dialog)
    qtbot.waitUntil(lambda: app_without_lab.bridge is not None)
    again = opened(qtbot, app_without_lab, path)
    assert again.columns.columns[ColumnMeaning.MEMORY] == "Speicher GB"
    again.reject()


def test_questions_are_answered_and_the_number_of_nodes_is_proposed(
    qtbot: QtBot, app_without_lab: Application, tmp_path: Path
) -> None:
    path = tmp_path / "servers.csv"
    path.write_text("Name;CPUs;Memory;Owner\n" + "".join(f"V{number};2;204.800;Ann\n" for number in range(9)))
    dialog = opened(qtbot, app_without_lab, path)
    reading, target = dialog.columns.reading, dialog.target
    assert (dialog.answer.text, dialog.buttons.main.isEnabled()) == ("Answer the question about the numbers.", False)
    reading.questions["numbers"].value = "thousands"
    assert "V0: 2 processors, 200 GB of memory" in reading.understood.text()
    reading.questions["Memory"].value = "KB"
    assert "V0: 2 processors, 200 MB of memory" in reading.understood.text()
    reading.questions["Memory"].value = "MB"
    unused = reading.uses.topLevelItem(0)
    assert unused is not None
    assert (unused.text(0), unused.child(0).text(0)) == ("Not used (1)", "Owner")
    click_next(qtbot, dialog)
    click_next(qtbot, dialog)
    assert (target.count.value, target.panel.n_minus_1.text()) == (6, "Can a node fail? Yes")
    target.count.value = 5
    qtbot.waitUntil(target.panel.take.isVisible)
    assert target.panel.n_minus_1.text().startswith("Can a node fail? No")
    qtbot.mouseClick(target.panel.take, Qt.MouseButton.LeftButton)
    assert target.count.value == 6
    dialog.reject()


def test_sheets_are_selected_and_an_open_question_keeps_the_answer_unknown(
    qtbot: QtBot, app_without_lab: Application, tmp_path: Path
) -> None:
    headings = ("Name", "vCPU", "Memory GB", "Disk GB")
    sheets = {"North": [headings, ("web", 2, 40, 50), ("web", 2, 40, 50)], "South": [headings, ("sql", 8, 64, 900)]}
    dialog = opened(qtbot, app_without_lab, write_workbook(tmp_path / "sites.xlsx", sheets))
    reading, answer = dialog.columns.reading, dialog.target.panel
    assert dialog.answer.text.startswith("2 VMs with 10 virtual processors, 104 GB of memory")
    assert reading.understood.text().splitlines()[1].startswith("sql: 8 processors, 64 GB")
    south = reading.sheets.topLevelItem(1)
    assert south is not None
    south.setCheckState(0, Qt.CheckState.Unchecked)
    assert dialog.answer.text.startswith("1 VM with 2 virtual processors")
    click_next(qtbot, dialog)
    click_next(qtbot, dialog)
    assert answer.n_minus_1.text() == "Can a node fail? Unknown"
    assert "Are they the disks of one VM, or separate VMs?" in dialog.answer.text
    qtbot.mouseClick(answer.ask, Qt.MouseButton.LeftButton)
    assert dialog.page is dialog.columns
    reading.questions["same name"].value = "vms"
    assert not reading.waiting.isVisible()
    click_next(qtbot, dialog)
    click_next(qtbot, dialog)
    assert (answer.n_minus_1.text(), answer.ask.isVisible()) == ("Can a node fail? Yes", False)
    assert "2 VMs on 2 nodes" in answer.figures.text()
    dialog.target.host_reserve.value = 480 * GIB
    qtbot.waitUntil(lambda: "too large for a node" in answer.proposal.text())
    dialog.reject()


def test_answer_that_refuses_the_table_can_be_taken_back(
    qtbot: QtBot, app_without_lab: Application, tmp_path: Path
) -> None:
    (tmp_path / "a.csv").write_text("Name,Cores,RAM GB\nesx01,8,32\n")
    dialog = opened(qtbot, app_without_lab, tmp_path / "a.csv")
    dialog.columns.reading.questions["rows"].value = "hosts"
    assert ("is a list of hosts" in dialog.answer.text, dialog.buttons.main.isEnabled()) == (True, False)
    dialog.columns.reading.questions["rows"].value = "vms"
    assert dialog.buttons.main.isEnabled()
    dialog.reject()


def test_json_of_get_vm_is_a_table_when_a_cluster_is_to_be_planned() -> None:
    path = Path(__file__).parents[2] / "data" / "vm_lists" / "09-get-vm.json"
    assert isinstance(open_lab(WhatToOpen(path=path, as_table=True), lambda _: None), TableFound)


def test_only_descriptions_of_vms_are_imported_when_dropped(tmp_path: Path) -> None:
    (tmp_path / "RVTools_tabvInfo.csv").write_text("VM,Host\nA,B\nC,D\n")
    (tmp_path / "vm.txt").write_text("<Envelope/>")
    assert not describes_vms(str(tmp_path))
    assert not describes_vms(str(tmp_path / "RVTools_tabvInfo.csv"))
    assert not describes_vms(str(tmp_path / "missing"))
    assert describes_vms(str(tmp_path / "vm.txt"))


def test_reading_a_table_reports_its_sheets_and_can_be_canceled(tmp_path: Path) -> None:
    wish = WhatToOpen(path=write_workbook(tmp_path / "export.xlsx", rvtools_sheets(5, 1)))
    reading = Channel(1)
    assert isinstance(open_lab(wish, reading.report), TableFound)
    assert list(reading.news) == ["vDatastore"]
    reading.is_stopped = True
    with pytest.raises(StoppedError):
        open_lab(wish, reading.report)


def test_storage_is_not_called_enough_without_disks(qtbot: QtBot, app_without_lab: Application, tmp_path: Path) -> None:
    path = tmp_path / "servers.csv"
    path.write_text("Name,CPUs,Memory GB\nA,2,4\nB,2,8\n")
    dialog = opened(qtbot, app_without_lab, path)
    click_next(qtbot, dialog)
    click_next(qtbot, dialog)
    answer = dialog.target.panel
    dialog.target.storage.value = 1024 * GIB
    qtbot.waitUntil(lambda: "wasn't checked, because the table contains no disk sizes" in dialog.answer.text)
    assert "All VMs fit" not in dialog.answer.text
    assert "Storage: disk sizes aren't known" in answer.figures.text()
    dialog.reject()


def test_sizing_result_is_green_only_when_confirmed_and_storage_capacity_is_set(
    qtbot: QtBot, app_without_lab: Application, tmp_path: Path
) -> None:
    path = tmp_path / "servers.csv"
    path.write_text("Name,CPUs,Memory GB,Disk GB,Backup LUN GB\nA,2,4,50,900\nB,2,8,50,900\n")
    dialog = opened(qtbot, app_without_lab, path)
    verdict, question = dialog.target.answer.banner, dialog.columns.reading.questions["Backup LUN GB"].control
    assert isinstance(question, QComboBox)
    assert question.currentText() == "leave it out (assumed)"
    assert dialog.columns.listed is not None
    assert dialog.columns.listed.possible_disks == ("Backup LUN GB",)
    qtbot.keyClick(question, Qt.Key.Key_End)
    assert question.currentText() == "leave it out"
    click_next(qtbot, dialog)
    click_next(qtbot, dialog)
    assert "The storage wasn't checked, because its capacity isn't specified." in verdict.words.text()
    assert ("All VMs fit" in verdict.words.text(), verdict.property("tone")) == (False, "warning")
    dialog.target.storage.value = 200 * GIB
    qtbot.waitUntil(lambda: verdict.words.text() == "All VMs fit, even if any one node fails.")
    assert verdict.property("tone") == "good"
    dialog.reject()


def test_json_with_unknown_keys_opens_as_a_table(tmp_path: Path) -> None:
    path = tmp_path / "list.json"
    path.write_text('{"result": [{"Kennung": "build"}, {"Kennung": "db"}]}', encoding="utf-8")
    assert isinstance(open_lab(WhatToOpen(path=path), lambda _: None), TableFound)
