"""The confirmation of a series counts the steps of each rehearsal that the user waits for."""

from concurrent.futures import Future
from unittest.mock import Mock

from PySide6.QtCore import QTimer
from PySide6.QtWidgets import QWidget

from hvgui.gui.model.bridge import WantedStep
from hvgui.gui.shell.following.confirm_step import ConfirmStep
from hvgui.real_cluster.steps.confirmation.proposal import RehearsalProgress
from hvgui.real_cluster.steps.gate import ChangeGate
from hvgui.requests.migration.storage_migration import MoveStorage


def test_steps_are_counted_before_the_confirmation_and_again_while_sending(qtbot, office_bridge) -> None:
    gate = Mock(ChangeGate, user="admin", steps=())
    gate.prepare.return_value, gate.send.return_value = Future(), Future()
    gate.rehearsal_of.return_value = RehearsalProgress(2, ())
    parent = QWidget()
    qtbot.addWidget(parent)
    dialog = ConfirmStep(parent, office_bridge, gate, WantedStep(MoveStorage(0, 1), companions=(MoveStorage(1, 1),)))
    timer = dialog.findChild(QTimer, "show progress of a rehearsal")

    def end_wait() -> None:
        assert timer.isActive()
        timer.stop()
        timer.timeout.emit()

    end_wait()
    assert "Rehearsing step 1 of 2..." in dialog.answer.text

    timer.stop()  # It has run out by the time that the user confirms.
    dialog.proposal = Mock(every_step=())
    dialog.accept()
    gate.rehearsal_of.return_value = RehearsalProgress(2, (), done_count=1)
    end_wait()
    assert dialog.buttons.reason.text() == "Rehearsing step 2 of 2..."
    assert not dialog.buttons.main.isEnabled()
