"""User actions for GUI stories: select an object, run a command, find the dialog, click a button."""

from typing import Any

from PySide6.QtCore import Qt
from PySide6.QtGui import QAction
from PySide6.QtWidgets import QLabel, QPushButton, QWidget
from pytestqt.qtbot import QtBot

from hvgui.cluster.cluster import Cluster
from hvgui.gui.jobs.dialogs.dialog import JobDialog
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.objects import Ref
from hvgui.gui.settings.page import SettingsPage
from hvgui.gui.settings.window import SettingsWindow
from hvgui.gui.shell.application import Application
from hvgui.gui.shell.panes.lab_panes import LabPanes
from hvgui.gui.widgets.answer_view import AnswerView
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.question import QuestionDialog
from tests.harness.window.lockstep import LockstepBot, finish_deferred_work


def cluster_of(app: Application) -> Cluster:
    """Return the cluster that the window shows."""
    assert app.bridge is not None
    return app.bridge.cluster


def select_object(app: Application, ref: Ref) -> None:
    """Select an object in the tree, and update the commands immediately."""
    assert app.window.panes is not None
    app.window.panes.reveal(ref)
    app.window.context.refs = (ref,)
    app.window.registry.refresh()
    finish_deferred_work()


def reveal(panes: LabPanes, ref: Ref) -> None:
    """Go to an object as a link does, and let its page be built."""
    panes.reveal(ref)
    finish_deferred_work()


def trigger(action: QAction) -> None:
    """Select an entry of a menu, which must be enabled, and let its dialog be built."""
    finish_deferred_work()
    assert action.isEnabled(), action.toolTip()
    action.trigger()
    finish_deferred_work()


def run_command(app: Application, command: str) -> None:
    """Run a command, which must be enabled. `command#page` opens its dialog at a page."""
    command, _, page = command.partition("#")
    action = app.window.registry.actions[command]
    if not page:
        trigger(action)
        return
    finish_deferred_work()
    assert action.isEnabled(), action.toolTip()
    app.window.registry.give(action.command, page)
    finish_deferred_work()


def visible_widget[W: QWidget](app: Application, kind: type[W]) -> W:
    """Return the newest visible window or widget of this type."""
    finish_deferred_work()
    found = [one for one in app.window.findChildren(kind) if one.isVisible()]
    assert found, f"no {kind.__name__} is visible"
    return found[-1]


def visible_page(app: Application, name: str) -> FormPage:
    """Return the visible form with this name."""
    finish_deferred_work()
    found = [one for one in app.window.findChildren(FormPage, name) if one.isVisible()]
    assert found, f"no page '{name}' is visible"
    return found[-1]


def label_text(page: QWidget, name: str) -> str:
    """Return the text of a line in a form."""
    finish_deferred_work()
    label = page.findChild(QLabel, name) or page.window().findChild(QLabel, name)
    assert label is not None, f"there is no line '{name}'"
    answer = label.parentWidget().parentWidget()
    if isinstance(answer, AnswerView) and label is answer.banner.words:
        # An answer of several sentences goes on in its quiet line.
        assert answer.brief.sentence.startswith(label.text())
        return answer.brief.sentence
    return label.text()


def main_button(page: QWidget) -> QPushButton:
    """Return the main button of a form, once its answer has a color."""
    wait_for_color(page.window())
    finish_deferred_work()
    button = page.window().findChild(QPushButton, "apply")
    assert button is not None
    return button


def wait_for_color(dialog: QWidget) -> None:
    """Wait until a job's dialog has its whole answer. An earlier press would only start a job that turns green."""
    finish_deferred_work()
    if isinstance(dialog, JobDialog) and _awaits_answer(dialog):
        LockstepBot(None).waitUntil(lambda: not _awaits_answer(dialog))


def _awaits_answer(dialog: JobDialog) -> bool:
    job = dialog.job
    return job.phase is JobPhase.DRAFTING and (job.draft.is_checking or job.forecast.is_coming)


def is_accepted(dialog: Any) -> bool:
    """Return whether a dialog's checks allow its main button. That of a job is also enabled while they run."""
    is_checking = (
        isinstance(dialog, JobDialog) and dialog.job.phase is JobPhase.DRAFTING and dialog.job.draft.is_checking
    )
    return dialog.buttons.main.isEnabled() and not is_checking


def press_main(dialog: Any) -> None:
    """Read the answer of a dialog, and then press its main button."""
    wait_for_color(dialog)
    dialog.buttons.main.click()


def press(qtbot: QtBot, holder: QWidget, name: str = "apply") -> None:
    """Click a button, which must be enabled."""
    if name == "apply":
        wait_for_color(holder.window())
    finish_deferred_work()
    found = holder.findChildren(QPushButton, name) or holder.window().findChildren(QPushButton, name)
    assert found
    button = min(found, key=QPushButton.isHidden)  # One that was replaced is hidden until it's deleted.
    assert button.isEnabled(), button.toolTip()
    qtbot.mouseClick(button, Qt.MouseButton.LeftButton)


def send_job(qtbot: QtBot, app: Application) -> None:
    """Press the main button of the job that is open, and leave it to the background."""
    dialog = visible_widget(app, JobDialog)
    qtbot.waitUntil(lambda: is_accepted(dialog))
    press_main(dialog)
    dialog.close()


def answer_text(holder: QWidget) -> str:
    """Return the answer of a dialog: its sentence, and then its remarks, a line each."""
    finish_deferred_work()
    return holder.window().findChild(AnswerView).text


def open_settings(app: Application, page: str, *refs: Ref) -> SettingsPage[Any]:
    """Open the Settings of objects, and return one of its pages."""
    app.window.services.open_settings(refs, page)
    finish_deferred_work()
    windows = app.window.findChildren(SettingsWindow)
    shown = [window for window in windows if window.isVisible() and window.subject.refs == refs]
    return shown[-1].pages[page]


def visible_question(app: Application, name: str) -> QuestionDialog:
    """Return the visible question with this name."""
    question = visible_widget(app, QuestionDialog)
    assert question.objectName() == name
    return question
