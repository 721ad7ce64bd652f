"""A small cluster behind a bridge, without an engine, for the tests of the window's parts."""

import math
from collections.abc import Iterator

import pytest
from PySide6.QtWidgets import QApplication
from pytestqt.qtbot import QtBot

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.building.samples import sample
from hvgui.gui.jobs.listing.open_jobs import open_jobs_of
from hvgui.gui.model import cluster_view, health
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.scheduling import slices
from hvgui.gui.model.scheduling.pacing import Pacing
from hvgui.gui.shell.main_window import MainWindow
from hvgui.gui.shell.menus.all_commands import JOB_KINDS
from hvgui.gui.style.theme import Theme
from tests.harness.window.mock_session import MockSession


@pytest.fixture
def usual_patches() -> Iterator[pytest.MonkeyPatch]:
    """For what all these tests patch alike. `monkeypatch` would keep them from sharing `kept_results`."""
    with pytest.MonkeyPatch.context() as patches:
        yield patches


@pytest.fixture(autouse=True)
def _without_pacing(usual_patches: pytest.MonkeyPatch) -> None:
    """Dialogs are there when their command returns, however long that takes. `test_pacing.py` tests the steps."""
    usual_patches.setattr(Pacing, "is_on", False)


@pytest.fixture(autouse=True)
def _at_any_speed(usual_patches: pytest.MonkeyPatch) -> None:
    """No work counts as slow, so a slice has the same steps and a view the same answers on every machine."""
    usual_patches.setattr(slices, "_FIRST_SECONDS", math.inf)
    usual_patches.setattr(slices, "_MAX_SECONDS", math.inf)
    usual_patches.setattr(cluster_view, "_SLOW_SECONDS", math.inf)
    usual_patches.setattr(health, "_PAUSE_FACTOR", 0)


@pytest.fixture
def office() -> ClusterRecord:
    """The small business: 3 nodes, 25 VMs."""
    return sample("small-business")


@pytest.fixture
def mock_session(office: ClusterRecord) -> MockSession:
    return MockSession(office)


@pytest.fixture
def office_bridge(qapp: object, mock_session: MockSession) -> Iterator[Bridge]:
    """Ticks only when the test calls `tick`."""
    bridge = Bridge(mock_session)  # type: ignore[arg-type]  # same interface, see above
    open_jobs_of(bridge).kinds = JOB_KINDS
    yield bridge
    bridge.stop()


@pytest.fixture
def office_facts(office_bridge: Bridge) -> ClusterView:
    """Reports changes only when the test calls `flush`."""
    return ClusterView(office_bridge)


@pytest.fixture
def window(qtbot: QtBot, qapp: QApplication, office_bridge: Bridge) -> MainWindow:
    """The main window on the small business, without an engine."""
    theme = Theme(qapp)
    theme.apply("light")
    made = MainWindow(theme)
    qtbot.addWidget(made)
    made.show_lab(office_bridge)
    made.show()
    return made
