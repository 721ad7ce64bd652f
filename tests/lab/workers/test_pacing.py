"""Simulation speed: deadlines, pauses and the effective speed."""

import itertools
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import pytest
from hypothesis import given
from hypothesis import strategies as st

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.lab.workers.pacing import (
    FORGIVEN_SECONDS,
    GLANCE_SECONDS,
    Pacer,
    ProcessorShare,
    main_thread_clock,
    rest_seconds,
)


def test_real_time_speed_maps_one_second_to_one_second() -> None:
    pacer = Pacer()
    pacer.play(100.0, 5 * NANOSECONDS)
    assert pacer.due_ns(100.125, 5 * NANOSECONDS) == 5_125_000_000


def test_no_deadline_without_a_pace() -> None:
    pacer = Pacer()
    pacer.set_speed(AS_FAST_AS_POSSIBLE, 0.0, 0)
    pacer.play(0.0, 0)
    assert pacer.due_ns(1.0, 0) is None


def test_speed_change_applies_from_the_moment_it_is_set() -> None:
    pacer = Pacer()
    pacer.play(0.0, 0)
    pacer.set_speed(60.0, 1.0, NANOSECONDS)
    assert pacer.due_ns(1.125, NANOSECONDS) == pytest.approx(8.5 * NANOSECONDS, abs=1)


def test_time_lost_in_sleep_is_not_caught_up() -> None:
    pacer = Pacer()
    pacer.set_speed(10.0, 0.0, 0)
    pacer.play(0.0, 0)
    assert pacer.due_ns(3600.0, 0) == pytest.approx(10.0 * FORGIVEN_SECONDS * NANOSECONDS)


@pytest.mark.parametrize("speed", [0.0, -1.0, float("nan")])
def test_speed_must_be_positive(speed: float) -> None:
    with pytest.raises(ValueError, match="above 0"):
        Pacer().set_speed(speed, 0.0, 0)


def test_the_effective_speed_is_that_of_the_last_second() -> None:
    pacer = Pacer()
    pacer.play(0.0, 0)
    for tenth in range(1, 31):
        # Slow for two seconds, then fifty times real time.
        pacer.note(tenth / 10, round((min(tenth, 20) + 50 * max(0, tenth - 20)) * NANOSECONDS / 10))
    assert pacer.pace().effective_speed == pytest.approx(50.0)
    pacer.pause()
    assert pacer.pace().effective_speed == 0.0


@given(st.floats(0.0, 10.0))
def test_the_engine_never_works_more_than_a_quarter_of_the_time(worked_seconds: float) -> None:
    assert worked_seconds <= 0.2501 * (worked_seconds + rest_seconds(worked_seconds))


@pytest.mark.slow
@given(st.floats(0.001, 1e6), st.lists(st.floats(0.0, 2.0), min_size=1, max_size=20))
def test_deadlines_never_move_backward(speed: float, waits: list[float]) -> None:
    pacer = Pacer()
    pacer.set_speed(speed, 0.0, 0)
    pacer.play(0.0, 0)
    wall, reached = 0.0, 0
    for wait in waits:
        wall += wait
        due_ns = pacer.due_ns(wall, reached)
        assert due_ns is not None
        assert due_ns >= reached
        reached = due_ns


def test_engine_rests_only_briefly_while_the_main_thread_is_idle() -> None:
    share = ProcessorShare(lambda: 5.0)
    share.worked(0.004, 10.0, has_more=True)
    assert not share.may_work(10.0005)
    assert share.left(10.0) == pytest.approx(GLANCE_SECONDS)
    assert share.may_work(10.0 + 1.01 * GLANCE_SECONDS)


def test_engine_rests_while_the_main_thread_works() -> None:
    share = ProcessorShare(iter([5.0, 5.0005, 5.003, 5.0031]).__next__)
    share.worked(0.004, 10.0, has_more=True)
    assert [share.may_work(10.0 + moment) for moment in (0.0011, 0.002, 0.0042, 0.006, 0.0073)] == [
        False,
        False,
        False,
        False,
        True,
    ]


def test_busy_main_thread_gets_the_full_rest_period() -> None:
    readings = itertools.count()
    share = ProcessorShare(lambda: 0.01 * next(readings))
    share.worked(0.004, 10.0, has_more=True)
    assert not any(share.may_work(10.0 + 0.0005 * step) for step in range(24))
    assert share.may_work(10.0121)


@pytest.mark.parametrize(("others", "has_more"), [(None, True), (lambda: 5.0, False)])
def test_duty_cycle_is_a_quarter_without_a_backlog_or_main_thread_clock(
    others: Callable[[], float] | None, has_more: bool
) -> None:
    share = ProcessorShare(others)
    share.worked(0.004, 10.0, has_more=has_more)
    assert not share.may_work(10.0119)
    assert share.may_work(10.0121)


@pytest.mark.skipif(main_thread_clock() is None, reason="this system tells nobody another thread's processor time")
def test_the_main_threads_clock_is_read_from_another_thread() -> None:
    clock = main_thread_clock()
    assert clock is not None
    with ThreadPoolExecutor(1) as other:
        before = other.submit(clock).result()
        began = time.thread_time()
        while time.thread_time() - began < 0.02:
            pass
        assert other.submit(clock).result() - before >= 0.02
