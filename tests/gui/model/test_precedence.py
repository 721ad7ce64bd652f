"""What the user has asked for goes before the questions and imports of the window itself."""

from concurrent.futures import Future

import pytest
import shiboken6
from PySide6.QtCore import QObject, QTimer

from hvgui.gui.model.health import Depth
from hvgui.gui.model.live_query import MAX_TIMES_GIVING_WAY, LiveQuery
from hvgui.gui.model.objects import vm_ref
from hvgui.gui.model.scheduling import precedence, slices
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.model.scheduling.precedence import is_user_waiting
from hvgui.gui.shell import preloader


class Asker(QObject):
    def __init__(self, bridge, *, is_background=False):
        super().__init__(bridge)
        self.bridge = bridge
        self.sent = []
        self.query = LiveQuery("test", bridge, self, self._send, debounce_ms=0, is_background=is_background)
        self.query.watch(is_wanted=True)

    def _send(self):
        self.sent.append(Future())
        return self.sent[-1]

    def answer(self):
        self.sent[-1].set_result("answer")
        self.bridge.tick()

    def end_wait(self):
        timer = self.query.findChild(QTimer)
        assert timer.isActive()
        timer.stop()
        timer.timeout.emit()


@pytest.fixture
def bridge(office_bridge, monkeypatch):
    monkeypatch.setattr(Pacing, "is_on", True)
    monkeypatch.setattr(precedence, "_ALL", type(precedence._ALL)())
    return office_bridge


def test_background_question_waits_for_the_users_answer(bridge):
    user = Asker(bridge)
    badge = Asker(bridge, is_background=True)
    badge.end_wait()
    assert badge.sent == []
    assert badge.query.is_busy

    user.answer()
    badge.end_wait()
    badge.answer()
    assert badge.query.is_current


def test_background_question_that_is_running_is_taken_back_and_asked_again(bridge):
    badge = Asker(bridge, is_background=True)
    user = Asker(bridge)
    assert badge.sent[0].cancelled()

    user.answer()
    badge.end_wait()
    badge.answer()
    assert badge.query.is_current


def test_users_questions_leave_each_other_alone(bridge):
    first, second = Asker(bridge), Asker(bridge)
    assert [one.sent[0].cancelled() for one in (first, second)] == [False, False]


def test_renewal_of_an_answer_that_is_on_screen_holds_nothing_up(bridge):
    user = Asker(bridge)
    user.answer()
    badge = Asker(bridge, is_background=True)
    user.query.refresh_in(0)
    user.end_wait()
    assert user.query.is_sent
    assert not badge.sent[0].cancelled()
    assert not is_user_waiting()


def test_long_answer_does_not_leave_the_background_stale(bridge):
    user = Asker(bridge)
    badge = Asker(bridge, is_background=True)
    for _ in range(MAX_TIMES_GIVING_WAY):
        badge.end_wait()
    user.query.ask()
    assert [future.cancelled() for future in badge.sent] == [False]

    badge.answer()
    badge.query.ask()
    assert len(badge.sent) == 1, "with an answer, it has time again"
    badge.query.cancel()


@pytest.mark.parametrize(("gives_way", "turns"), [(False, 1), (True, slices._MAX_RESTS + 1)])
def test_slices_that_give_way_rest_while_the_user_waits_but_not_forever(bridge, gives_way, turns):
    user = Asker(bridge)
    work = slices.Slices("test", bridge, gives_way=gives_way)
    work.begin(iter(()), at_once=False)
    for _ in range(turns):
        assert work.is_busy
        work._run_next_slice()
    assert not work.is_busy
    user.answer()


def test_question_of_a_deleted_dialog_holds_nothing_up(bridge):
    user = Asker(bridge)
    query = user.query
    assert is_user_waiting()
    shiboken6.delete(user)
    assert query.is_sent
    assert not is_user_waiting()


def test_preloading_goes_on_with_graphs_only_while_the_user_waits(bridge, monkeypatch):
    done = []

    def steps(*names):
        for name in names:
            done.append(name)
            yield

    loader = preloader.Preloader(bridge)
    monkeypatch.setattr(loader, "_importing_graphs", lambda: steps("graphs"))
    monkeypatch.setattr(preloader, "_importing_all", lambda _: steps("dialogs"))
    monkeypatch.setattr(preloader, "_drawing_command_icons", steps)
    work = loader._steps(steps("tab 1", "tab 2"), steps("last"))
    next(work)
    user = Asker(bridge)
    for _ in range(10):
        next(work)
    assert done == ["tab 1", "graphs"]

    user.answer()
    list(work)
    assert done == ["tab 1", "graphs", "tab 2", "dialogs", "last"]


def test_summary_of_a_vm_asks_in_the_background(window):
    window.panes.reveal(vm_ref(1))
    queries = {query.findChild(QTimer).objectName(): query for query in window.findChildren(LiveQuery)}
    assert queries["ask about a failure"].is_background


@pytest.mark.parametrize(("depth", "is_background"), [(Depth.FIRST_LOOK, True), (Depth.COMPLETE, False)])
def test_health_is_background_work_unless_its_page_is_shown(window, depth, is_background):
    health = window.panes.cluster_view.health
    health.watch(Depth.NONE)
    health.watch(depth)
    assert health._look.is_background is is_background
    health.stop()


def test_graphs_that_the_start_page_has_loaded_are_not_waited_for_again(bridge, monkeypatch):
    monkeypatch.setattr(Pacing, "is_preloading", False)
    monkeypatch.setattr(preloader, "QtCore", object)
    monkeypatch.setattr(preloader, "QtGui", object)
    monkeypatch.setattr(preloader, "QtWidgets", object)
    loader = preloader.Preloader(bridge)
    loader._is_needed = True
    loader.start_before_lab()
    assert Pacing.is_preloading
    loader._slices.finish()
    loader.pause()

    loader.start()
    assert not Pacing.is_preloading
    loader.stop()
    loader.start_before_lab()
    assert not loader._slices.is_busy, "a lab is being opened, or is open"
