"""What Copy result says of the settings, and what it leaves out."""

from pathlib import Path

from PySide6.QtGui import QImage, QPainter
from PySide6.QtWidgets import QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.results.brief import Brief
from hvgui.cluster.values.assumed_marker import MARK
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.copying.chosen_settings import list_chosen_settings
from hvgui.gui.jobs.copying.copy_result import CopyResultButton, ResultCaption, result_sheet, result_text
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.inventories.barely_read import barely_read_record

CAPTION = ResultCaption("Title", "Origin", ())


def test_settings_name_the_vm_and_keep_all_digits() -> None:
    cluster = Cluster(sample("small-business"))
    vm = next(iter(cluster.vms.values()))
    volume = next(iter(cluster.volumes.values()))
    requests = (
        SetMemory(vm.id, MemorySettings(2 * GIB, 512 * MIB, 3002 * MIB, dynamic=True, buffer_percent=35)),
        AddDisks(vm.id, (NewDisk(DiskKind.FIXED, "Logs", 1500 * GIB, volume.id),)),
    )
    memory, disk = list_chosen_settings(cluster, requests)
    assert all(words in memory for words in (vm.name, "minimum 512 MB", "maximum 3,002 MB", "35 %"))
    assert all(words in disk for words in (vm.name, "Logs", "fixed", "1,500 GB", volume.name))
    assert MARK not in memory


def test_unread_setting_is_marked_unless_it_was_entered(tmp_path: Path) -> None:
    cluster = Cluster(barely_read_record(tmp_path))
    vm = next(iter(cluster.vms.values()))
    requests = [SetMemory(vm.id, vm.memory.settings, entered) for entered in ((), ("memory.weight",))]
    untouched, entered = list_chosen_settings(cluster, requests)
    assert untouched.count(MARK) == entered.count(MARK) + 1


def test_name_at_the_start_of_a_line_stays_text(qtbot: QtBot) -> None:
    answer = AnswerView(None, "answer")
    qtbot.addWidget(answer)
    answer.show_brief(Brief("=1+1 moved to A-1\t@B."))
    assert result_text(CAPTION, answer).splitlines()[-1] == "'=1+1 moved to A-1\t'@B."


def test_picture_has_no_buttons_but_names_the_chosen_view(qtbot: QtBot) -> None:
    graphs = QWidget()
    graphs.setMinimumSize(200, 60)
    button = QPushButton("Network", graphs, checkable=True)
    answer = AnswerView(None, "answer", graphs)
    qtbot.addWidget(answer)
    answer.show()

    def take_picture() -> QImage:
        sheet = result_sheet(CAPTION, answer)
        image = QImage(sheet.size, QImage.Format.Format_RGB32)
        with QPainter(image) as painter:
            sheet.paint(painter)
        return image

    with_button = take_picture()
    button.setChecked(True)
    assert take_picture() != with_button
    button.hide()
    assert take_picture() == with_button


def test_nothing_is_copied_until_the_answer_has_come(qtbot: QtBot) -> None:
    answer = AnswerView(None, "answer")
    qtbot.addWidget(answer)
    button = CopyResultButton(answer, lambda: CAPTION, answer)
    answer.show_waiting("Calculating...")
    button.disable_for("")
    assert not button.isEnabled()
    answer.show_brief(Brief("It isn't known."))
    assert button.isEnabled()
    button.disable_for("That isn't a size.")
    answer.show_brief(Brief("It works."))
    assert not button.isEnabled()
