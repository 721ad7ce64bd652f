"""The history that graphs load from the lab file: one hour, and more where rows are far apart."""

from concurrent.futures import Future

import pytest
from pytestqt.qtbot import QtBot

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.gui.measurements.metric_history import LONGEST_SECONDS
from hvgui.gui.measurements.past_metrics import PastMetrics
from hvgui.gui.model.bridge import Bridge
from hvgui.lab.messages.frames import GRAPHED_SECONDS, FigureHistory, Timeline
from tests.harness.window.mock_session import MockSession

HOUR, DAY = 3_600, 86_400


@pytest.mark.parametrize(("age_seconds", "span_seconds"), [(0, HOUR), (2 * DAY, HOUR), (90 * DAY, 36 * HOUR)])
def test_distant_past_loads_enough_data_to_draw_a_line(
    qtbot: QtBot,
    office_bridge: Bridge,
    mock_session: MockSession,
    monkeypatch: pytest.MonkeyPatch,
    age_seconds: int,
    span_seconds: int,
) -> None:
    asked: list[tuple[int, int]] = []

    def figures(from_ns: int, to_ns: int) -> Future[FigureHistory]:
        asked.append((from_ns, to_ns))
        return Future()

    monkeypatch.setattr(mock_session, "figures", figures, raising=False)
    present_ns = 100 * DAY * NANOSECONDS
    office_bridge.time_ns = shown_ns = present_ns - age_seconds * NANOSECONDS
    office_bridge.timeline = Timeline(1, "main", present_ns, shown_ns if age_seconds else None)
    past = PastMetrics(office_bridge, office_bridge)
    past.ask()
    qtbot.waitUntil(lambda: bool(asked))
    assert asked == [(shown_ns - span_seconds * NANOSECONDS, shown_ns)]
    past.forget()


def test_skip_sends_samples_for_as_long_as_graphs_reach_back() -> None:
    assert GRAPHED_SECONDS == LONGEST_SECONDS
