"""Fixtures that run the whole program on a lab that a story provides."""

import contextlib
import os
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import pyqtgraph  # noqa: F401  or the first story of a run would differ from the others by preloading it
import pytest
from PySide6.QtCore import QEvent
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.shell.application import Application, prepare
from hvgui.gui.shell.garbage_collector import GarbageCollector
from hvgui.lab.file.connection import LabWriter
from hvgui.lab.running.session import Session
from hvgui.lab.workers.pacing import DutyCycle
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.real_cluster.steps.senders import StepSender
from tests.harness.real_cluster.followed_window import FollowedWindow
from tests.harness.real_cluster.stepped_source import SteppedSource
from tests.harness.strictness.surroundings import OWN_FAMILY
from tests.harness.window.card_laws import watch_cards
from tests.harness.window.drawing_laws import watch_drawings
from tests.harness.window.fonts import OTHER_FONTS, installed_fonts
from tests.harness.window.label_laws import watch_labels
from tests.harness.window.lockstep import LockstepBot, keep_in_step
from tests.harness.window.mock_session import MockSession
from tests.harness.window.newcomer import Newcomer
from tests.harness.window.user_actions import trigger


@pytest.fixture
def usual_patches() -> Iterator[pytest.MonkeyPatch]:
    """For what all these tests patch alike. `monkeypatch` would keep them from sharing `kept_results`."""
    with pytest.MonkeyPatch.context() as patches:
        yield patches


@pytest.fixture(autouse=True)
def _in_lockstep(usual_patches: pytest.MonkeyPatch) -> Iterator[None]:
    yield from keep_in_step(usual_patches)


@pytest.fixture(autouse=True)
def _under_the_laws_of_cards(usual_patches: pytest.MonkeyPatch) -> Iterator[None]:
    yield from watch_cards(usual_patches)


@pytest.fixture(autouse=True)
def _under_the_law_of_drawings(usual_patches: pytest.MonkeyPatch) -> Iterator[None]:
    yield from watch_drawings(usual_patches)


@pytest.fixture(autouse=True)
def _under_the_law_of_labels(usual_patches: pytest.MonkeyPatch) -> Iterator[None]:
    yield from watch_labels(usual_patches)


@pytest.fixture
def qtbot(qapp: QApplication, request: pytest.FixtureRequest) -> QtBot:
    return LockstepBot(request)


@pytest.fixture(autouse=True)
def _without_settling(usual_patches: pytest.MonkeyPatch) -> None:
    """Opening a lab would run the garbage collector over all of pytest's objects.

    `strictness` does that occasionally.
    """
    usual_patches.setattr(GarbageCollector, "settle", lambda _: None)


@pytest.fixture(autouse=True)
def _without_waiting_for_the_disk(usual_patches: pytest.MonkeyPatch) -> None:
    """No story cuts the power. The tests of the lab file and of atomic writes cover that."""
    ask = LabWriter._pragma
    usual_patches.setattr(LabWriter, "_pragma", lambda writer, pragma: ask(writer, pragma.replace("= FULL", "= OFF")))
    usual_patches.setattr(os, "fsync", lambda _: None)


@pytest.fixture(autouse=True)
def _without_hyper_v(usual_patches: pytest.MonkeyPatch) -> None:
    """The start page is the same on a computer that has it."""
    usual_patches.setattr("hvgui.gui.shell.start_page.has_hyper_v", lambda: False)


@pytest.fixture
def forecasts_in_this_process(monkeypatch: pytest.MonkeyPatch) -> None:
    """Calculate on threads instead of in worker processes, and without rests."""
    monkeypatch.setattr(ProcessPoolExecutor, "__init__", _refuse_processes)
    monkeypatch.setattr(DutyCycle, "__call__", lambda _: None)


def _refuse_processes(*_arguments: object, **_options: object) -> None:
    raise OSError("not in this test")


@pytest.fixture(scope="session")
def styled_application(qapp: QApplication) -> QApplication:
    """The application with its style applied once, because that takes as long as the rest of the startup."""
    prepare(qapp)
    return qapp


@pytest.fixture(
    params=[
        pytest.param(None, id=OWN_FAMILY),
        *(pytest.param(fonts, id=fonts.family, marks=pytest.mark.slow) for fonts in OTHER_FONTS),
    ]
)
def each_font(request: pytest.FixtureRequest, styled_application: QApplication) -> Iterator[None]:
    """Repeats a story in the default and fixed fonts of common desktops."""
    with installed_fonts(request.param) if request.param else contextlib.nullcontext():
        yield


@pytest.fixture
def furnished(
    qtbot: QtBot, styled_application: QApplication, tmp_path: Path
) -> Iterator[Callable[[ClusterRecord], Application]]:
    """The whole program on a saved lab that contains a record, with its clock paused."""
    made: list[Application] = []

    def furnish(record: ClusterRecord) -> Application:
        path = tmp_path / "own.hvlab"
        Session.new(record, path=path).close()
        app = Application(styled_application)
        made.append(app)
        qtbot.addWidget(app.window)
        app.open_first(str(path))
        app.window.show()
        qtbot.waitUntil(lambda: app.window.panes is not None)
        return app

    yield furnish
    for app in made:
        app.window.close()
        app.close()
        app.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


@pytest.fixture
def view_of(styled_application: QApplication) -> Iterator[Callable[[ClusterRecord], ClusterView]]:
    """What the window knows of a record, without a window or an engine."""
    bridges: list[Bridge] = []

    def create_view(record: ClusterRecord) -> ClusterView:
        bridges.append(Bridge(MockSession(record)))
        return ClusterView(bridges[-1])

    yield create_view
    for bridge in bridges:
        bridge.stop()


@pytest.fixture
def follow(
    qtbot: QtBot, styled_application: QApplication, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> Iterator[Callable[..., FollowedWindow]]:
    """The whole program following a simulation of a record, which passes for a real cluster and is recorded."""
    made: list[FollowedWindow] = []

    def begin(
        record: ClusterRecord | SteppedSource, *, is_practice: bool = False, sender: StepSender | None = None
    ) -> FollowedWindow:
        is_record = isinstance(record, ClusterRecord)
        source = SteppedSource(SimulatedCluster(record), is_practice=is_practice) if is_record else record
        recording = tmp_path / f"{len(made)}.hvrec"
        made.append(FollowedWindow(qtbot, styled_application, monkeypatch, source, recording, sender))
        return made[-1]

    yield begin
    for followed in made:
        followed.close()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)


@pytest.fixture
def app(request: pytest.FixtureRequest, qtbot: QtBot, styled_application: QApplication) -> Iterator[Application]:
    """The whole program on the sample that the test file names as SAMPLE, with its clock paused."""
    made = Application(styled_application)
    qtbot.addWidget(made.window)
    made.open_first(request.module.SAMPLE)
    made.window.show()
    qtbot.waitUntil(lambda: made.window.panes is not None)
    qtbot.waitUntil(lambda: made.bridge is not None and made.bridge.pace.playing)
    trigger(made.window.registry.actions["time.play"])
    qtbot.waitUntil(lambda: made.bridge is not None and not made.bridge.pace.playing)
    yield made
    made.window.close()
    made.close()
    made.deleteLater()


@pytest.fixture
def newcomer(qtbot: QtBot, styled_application: QApplication) -> Iterator[Newcomer]:
    """A user in front of the start page."""
    made = Application(styled_application)
    qtbot.addWidget(made.window)
    made.open_first(None)
    made.window.show()
    made.window.resize(1280, 772)
    yield Newcomer(qtbot, made)
    made.theme.choose_text_percent(100)
    made.window.close()
    made.close()
    made.deleteLater()
    QApplication.sendPostedEvents(None, QEvent.Type.DeferredDelete.value)
