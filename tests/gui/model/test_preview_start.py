"""An edit starts from the moment of the last answer, but never from one that is outdated."""

from concurrent.futures import Future

import numpy as np
import pytest
from msgspec.structs import replace
from PySide6.QtCore import QTimer

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.gui.model.drift import DRIFT_MS
from hvgui.gui.model.job_forecast import JobForecast, SentForecast
from hvgui.lab.forecasts.preview import Preview, PreviewQuestion


class Dialog:
    """Asks in a running lab, and has its first answer."""

    def __init__(self, bridge, session) -> None:
        self.bridge, self.session = bridge, session
        self.starts, self.answers = [], []
        session.preview = self._preview
        session.play()
        bridge.tick()
        self.forecast = JobForecast(bridge, bridge, SentForecast.KEEP)
        self.timer = self.forecast.findChild(QTimer, "preview")
        self.edit()
        self.answer()

    def _preview(self, _question, start) -> Future:
        self.starts.append(start)
        self.answers.append(Future())
        return self.answers[-1]

    def edit(self) -> None:
        self.forecast.ask(PreviewQuestion((), (), min_seconds=len(self.starts)))
        self.timer.timeout.emit()

    def answer(self, *, is_sketch: bool = False) -> None:
        self.answers[-1].set_result(Preview(0, (), np.zeros(0), {}, is_sketch=is_sketch))
        self.bridge.tick()

    def let_pass(self, seconds: int) -> None:
        self.session.time_ns += seconds * 10**9
        self.session.say()
        self.bridge.tick()


@pytest.fixture
def dialog(office_bridge, mock_session):
    dialog = Dialog(office_bridge, mock_session)
    yield dialog
    dialog.forecast.ask(None)


def test_edit_and_its_verdict_start_from_the_moment_of_the_last_answer(dialog: Dialog) -> None:
    dialog.let_pass(2)
    dialog.edit()
    dialog.answer(is_sketch=True)
    dialog.answer()

    assert dialog.starts == [dialog.starts[0]] * 3
    volume = dialog.session.cluster.volumes[0]
    dialog.session.put(replace(volume, used_bytes=volume.size_bytes))
    dialog.bridge.tick()
    assert dialog.timer.isActive()
    assert dialog.timer.interval() == DRIFT_MS - 2000, "drift is followed as soon as without the edit"
    dialog.timer.timeout.emit()
    assert dialog.starts[3] is not dialog.starts[0]


CHANGES = {
    "drift is due": lambda dialog: dialog.let_pass(3),
    "request": lambda dialog: dialog.session.command("Crash NODE1"),
    "event": lambda dialog: dialog.session.say(events=(Event(1, 0, Level.INFORMATION, "test", "A node is down."),)),
    "task ends": lambda dialog: dialog.session.say(ended_tasks=(ENDED,)),
    "pause": lambda dialog: dialog.session.pause(),
    "renewal": lambda dialog: dialog.forecast.renew(),
}
ENDED = Task(1, TaskKind.SAVE, 0, 0, 0, TaskState.SUCCEEDED, Phase.SAVING, 0, 0, 0)


@pytest.mark.parametrize("change", CHANGES)
def test_edit_after_a_change_starts_from_the_present(dialog: Dialog, change: str) -> None:
    CHANGES[change](dialog)
    dialog.bridge.tick()
    dialog.edit()

    assert dialog.starts[-1] is not dialog.starts[0]


def test_answer_for_the_moment_before_a_change_is_not_started_from(dialog: Dialog) -> None:
    dialog.edit()
    CHANGES["task ends"](dialog)
    dialog.bridge.tick()
    dialog.answer(is_sketch=True)

    assert dialog.starts[-1] is not dialog.starts[0]


def test_followed_cluster_is_always_asked_as_it_is_now(dialog: Dialog) -> None:
    dialog.bridge.following = object()
    dialog.edit()

    assert dialog.starts[-1] is not dialog.starts[0]


def test_answer_that_arrives_after_the_last_frame_of_a_skip_is_renewed(dialog: Dialog) -> None:
    dialog.session.pause()
    dialog.edit()
    dialog.let_pass(3600)
    dialog.answer()

    assert dialog.timer.isActive()
