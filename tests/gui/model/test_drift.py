"""A change is answered at once, and drift only every few seconds."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.drift import DRIFT_SECONDS

_FLUSHES_A_SECOND = 5


class Running:
    """A lab whose clock runs, and what its view has emitted."""

    def __init__(self, view: ClusterView, session) -> None:
        self.view = view
        self.session = session
        self.refreshes = []
        self.measurements = 0
        view.refreshed.connect(self.refreshes.append)
        view.measured.connect(self._count)
        session.play()

    def _count(self) -> None:
        self.measurements += 1

    def edit(self, **changes) -> None:
        self.session.put(replace(next(iter(self.session.cluster.vms.values())), **changes))

    def flush(self) -> None:
        self.view.bridge.tick()
        self.view.flush()

    def drift_for(self, seconds: int) -> None:
        for _ in range(seconds):
            self.edit(assigned_bytes=next(iter(self.session.cluster.vms.values())).assigned_bytes + 2 * MIB)
            for _ in range(_FLUSHES_A_SECOND):
                self.session.time_ns += round(NANOSECONDS * self.session.pace.wanted_speed / _FLUSHES_A_SECOND)
                self.session.say()
                self.flush()

    def forget(self) -> None:
        self.refreshes.clear()
        self.measurements = 0


@pytest.fixture
def lab(office_facts, mock_session) -> Running:
    running = Running(office_facts, mock_session)
    running.drift_for(DRIFT_SECONDS + 1)
    running.forget()
    return running


def test_views_follow_drift_rarely_and_graphs_every_second(lab: Running) -> None:
    lab.drift_for(4 * DRIFT_SECONDS)
    assert [(refresh.drift, refresh.metrics, refresh.is_change) for refresh in lab.refreshes] == [
        (True, True, False)
    ] * 4
    assert lab.measurements >= 4 * (DRIFT_SECONDS - 1)


def test_change_is_passed_on_at_once_and_so_are_the_loads_after_it(lab: Running) -> None:
    lab.edit(name="OTHER")
    lab.flush()
    assert lab.refreshes[-1].is_change
    assert len(lab.refreshes[-1].renamed_vms) == 1
    lab.forget()
    lab.drift_for(2)
    assert sum(refresh.metrics for refresh in lab.refreshes) == 2


def test_pause_brings_what_was_withheld(lab: Running) -> None:
    lab.drift_for(1)
    assert not lab.refreshes
    lab.session.pause()
    lab.flush()
    assert (lab.refreshes[-1].drift, lab.refreshes[-1].metrics) == (True, True)
    lab.forget()
    lab.flush()
    assert not lab.refreshes


def test_fast_clock_shows_all_loads_but_checks_no_more_often(lab: Running) -> None:
    lab.session.set_speed(60.0)
    lab.session.play()
    lab.drift_for(2 * DRIFT_SECONDS)
    assert sum(refresh.metrics for refresh in lab.refreshes) == 2 * DRIFT_SECONDS
    assert sum(refresh.drift for refresh in lab.refreshes) == 2
