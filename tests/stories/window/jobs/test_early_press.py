"""A press that comes before a job's answer starts the job if that turns green, and otherwise says why it doesn't."""

from collections.abc import Callable
from concurrent.futures import Future

import pytest
from PySide6.QtCore import Qt
from PySide6.QtWidgets import QLineEdit

from hvgui.cluster.results.rating import Rating
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.storage.disks.add_disk.dialog import AddDiskDialog
from hvgui.gui.features.vms.import_vm.dialog import ImportDialog
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.requests.vms.lifecycle import PauseVm
from tests.harness.window.newcomer import Newcomer

pytestmark = pytest.mark.slow


@pytest.fixture
def user(qtbot, furnished) -> Newcomer:
    return Newcomer(qtbot, furnished(sample("todays-business")))


def open_import(user: Newcomer) -> ImportDialog:
    user.right_clicks("APP02", "Import with new ID...")
    dialog = user.sees(ImportDialog)
    user.reads_forecast(dialog)
    return dialog


def type_and_press(user: Newcomer, dialog: JobDialog, name: str, *, with_enter: bool = False) -> None:
    """Press the main button before the new name is checked."""
    field = user._labeled(QLineEdit, "Name")
    user.types("Name", name)
    assert dialog.job.draft.is_checking
    if with_enter:
        user.qtbot.keyClick(field, Qt.Key.Key_Return)
    else:
        user.qtbot.mouseClick(dialog.buttons.main, Qt.MouseButton.LeftButton)
    assert dialog.job.phase is JobPhase.DRAFTING
    assert hint_of(dialog).startswith("Checking... It starts")


def press_before_forecast(user: Newcomer, before: Callable[[], None] = lambda: None) -> AddDiskDialog:
    user.right_clicks("APP02", "Add disk...")
    dialog = user.sees(AddDiskDialog)
    user.reads_forecast(dialog)
    before()
    user.types("Size", "20 GB")
    assert dialog.job.forecast.is_coming
    dialog.buttons.main.click()
    return dialog


def hint_of(dialog: JobDialog) -> str:
    return dialog.buttons.reason.text()


@pytest.mark.parametrize("with_enter", [False, True])
def test_press_right_after_typing_starts_what_was_typed(user: Newcomer, with_enter: bool) -> None:
    dialog = open_import(user)
    type_and_press(user, dialog, "APP99", with_enter=with_enter)
    user.until(lambda: dialog.job.phase is not JobPhase.DRAFTING)
    assert "APP99" in repr(dialog.job.draft.requests)


def test_press_right_after_typing_says_why_the_checks_refuse_it(user: Newcomer) -> None:
    dialog = open_import(user)
    type_and_press(user, dialog, "WEB01")
    user.until(lambda: not dialog.job.draft.is_checking)
    assert dialog.job.why_not_send()
    assert hint_of(dialog) == f"Not started. {dialog.job.why_not_send()}"


def test_press_doesnt_start_what_is_typed_after_it(user: Newcomer) -> None:
    dialog = open_import(user)
    field = user._labeled(QLineEdit, "Name")
    type_and_press(user, dialog, "APP9")
    user.qtbot.keyClicks(field, "9")
    user.until(lambda: dialog.brief().rating is Rating.GOOD)
    assert dialog.job.phase is JobPhase.DRAFTING
    assert hint_of(dialog) == "Not started. The job has changed, so press again."


def test_press_says_that_the_draft_has_changed_before_its_forecast(user: Newcomer) -> None:
    dialog = press_before_forecast(user)
    user.types("Size", "30 GB")
    user.until(lambda: dialog.brief().rating is Rating.GOOD)
    assert dialog.job.phase is JobPhase.DRAFTING
    assert hint_of(dialog) == "Not started. The job has changed, so press again."


def test_press_outlasts_a_change_of_the_lab(user: Newcomer) -> None:
    dialog = press_before_forecast(user)
    user.bridge.submit(PauseVm(user.vm("WEB01").id))
    user.until(lambda: dialog.job.phase is not JobPhase.DRAFTING)


def test_press_says_that_it_was_not_carried_out_if_the_forecast_fails(user: Newcomer, monkeypatch) -> None:
    answer = Future()
    dialog = press_before_forecast(user, lambda: monkeypatch.setattr(user.bridge.session, "preview", lambda *_: answer))
    answer.set_exception(RuntimeError("the worker died"))
    user.until(lambda: bool(dialog.job.forecast.failure))
    assert (dialog.job.phase, dialog.brief().rating) == (JobPhase.DRAFTING, Rating.UNKNOWN)
    assert hint_of(dialog) == "Not started. Read the answer, and press again."


def test_window_says_that_closing_has_dropped_a_press(user: Newcomer, monkeypatch) -> None:
    dialog = press_before_forecast(user)
    messages: list[str] = []
    monkeypatch.setattr(dialog.context.window, "show_message", messages.append)
    dialog.close()
    assert [message.partition(",")[0] for message in messages] == ["Nothing was started"]
