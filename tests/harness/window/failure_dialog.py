"""User actions in the dialog for failures."""

from pytestqt.qtbot import QtBot

from hvgui.gui.features.failures.dialog import FailureDialog
from hvgui.gui.shell.application import Application
from tests.harness.window.user_actions import press_main, run_command, visible_widget


def open_failure(app: Application, page: str = "") -> FailureDialog:
    """Open the dialog for the selected objects."""
    run_command(app, f"failure.simulate#{page}")
    return visible_widget(app, FailureDialog)


def forecast_text(qtbot: QtBot, dialog: FailureDialog) -> str:
    """Wait for the forecast, and return the answer with all its remarks."""
    qtbot.waitUntil(lambda: dialog.job.trial_query.is_current)
    dialog.redraw()
    return dialog.answer.text


def simulate_failure(app: Application, page: str = "") -> None:
    """Let the selected objects fail, and close the dialog. That starts the clock."""
    dialog = open_failure(app, page)
    assert dialog.buttons.main.isEnabled(), dialog.answer.text
    press_main(dialog)
    dialog.reject()
