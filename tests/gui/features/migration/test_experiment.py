"""The experiment of Migrate with answers that the test hands in itself, and the sentences below its sliders."""

from concurrent.futures import Future
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.results.metrics import SpeedLimit
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.gui.features.migration.migrate.experiment.scales import LINK_SPEEDS, MEMORY_WRITES, SCALES
from hvgui.gui.features.migration.migrate.experiment.track_sentences import describe_track
from hvgui.gui.graphs.painted.pass_chart import PassBar, pair_bars
from hvgui.gui.jobs.experiment.experiment import Experiment
from hvgui.gui.jobs.experiment.tracks import Track
from hvgui.lab.forecasts.experiments.conditions import Notice
from hvgui.lab.forecasts.experiments.migration_experiment import (
    MigrationConditions,
    MigrationRoute,
    TrialResult,
)
from hvgui.requests.migration.live_migration import LiveMigrate

REAL = MigrationConditions(25 * GIGABIT, 140e6)
ROUTE = MigrationRoute(LiveMigrate(VmId(0), NodeId(1), NetworkId(0)), NodeId(0), (NetworkId(0),), REAL)
NOTICES = {"n": Notice.NO, "m": Notice.MAYBE, "y": Notice.YES, "?": Notice.UNKNOWN}


def at_speed(gigabits: float) -> MigrationConditions:
    return replace(REAL, link_bytes_per_second=gigabits * GIGABIT)


class HeldAnswers:
    """Stands in for the workers. Nothing is answered until the test says so."""

    def __init__(self, bridge) -> None:
        self.deliver = bridge.tick
        self.forecasts: list[tuple[MigrationConditions, Future]] = []
        self.trials: list[tuple[list[MigrationConditions], Future]] = []
        started = Future()
        started.set_result(b"state")
        bridge.session.experiment_start = lambda _route: started
        bridge.session.experiment_forecast = lambda _start, _route, asked, **_: self._hold(self.forecasts, asked)
        bridge.session.experiment_trials = lambda _start, _route, asked: self._hold(self.trials, asked)
        self.experiment = Experiment(bridge, ROUTE, SCALES, bridge)
        self.deliver()
        self.answer_forecast()

    def _hold(self, questions: list, asked: object) -> Future:
        questions.append((asked, Future()))
        return questions[-1][1]

    def answer_forecast(self) -> None:
        conditions, answer = self.forecasts[-1]
        forecast = SimpleNamespace(is_sketch=False, trial=TrialResult(conditions, Notice.NO, None))
        answer.set_result(forecast)
        self.deliver()
        assert self.experiment.shown is forecast


@pytest.fixture
def held(office_bridge, monkeypatch):
    # A slow machine mustn't use up the experiment's patience.
    monkeypatch.setattr("hvgui.gui.jobs.experiment.experiment._PATIENCE_MS", 3_600_000)
    answers = HeldAnswers(office_bridge)
    yield answers
    answers.experiment.stop()


def test_dragging_never_waits_and_leaves_out_the_values_that_it_has_passed(held: HeldAnswers) -> None:
    experiment = held.experiment
    for gigabits in (20, 15, 10, 8):
        experiment.set_conditions(at_speed(gigabits))
        assert experiment.track(LINK_SPEEDS).value == gigabits * GIGABIT

    held.answer_forecast()
    assert not experiment.is_current
    held.answer_forecast()

    assert experiment.is_current
    assert [asked for asked, _ in held.forecasts] == [REAL, at_speed(20), at_speed(8)]


def test_older_forecast_never_replaces_a_newer_one(held: HeldAnswers) -> None:
    experiment = held.experiment
    experiment.set_conditions(at_speed(1))
    _, older = held.forecasts[-1]
    older.set_running_or_notify_cancel()  # It's too late to cancel it.
    experiment.set_conditions(REAL)

    older.set_result(SimpleNamespace(is_sketch=False, trial=TrialResult(at_speed(1), Notice.YES, None)))
    asked, trials = held.trials[-1]
    trials.set_result((TrialResult(asked[0], Notice.NO, None),))
    held.deliver()
    assert held.trials[-1][1] is not trials

    assert experiment.shown.trial.conditions == REAL


def test_slow_forecast_of_a_passed_value_gives_way_and_the_answer_says_that_it_is_behind(held: HeldAnswers) -> None:
    experiment = held.experiment
    experiment.set_conditions(at_speed(0.1))
    experiment.set_conditions(at_speed(5))

    experiment._lose_patience()

    assert experiment.is_overdue
    assert held.forecasts[-2][1].cancelled()
    held.answer_forecast()
    assert experiment.is_current
    assert not experiment.is_overdue


def test_track_only_has_trials_at_the_other_sliders_value(held: HeldAnswers) -> None:
    experiment = held.experiment
    asked, trials = held.trials[-1]
    trials.set_result(tuple(TrialResult(conditions, Notice.NO, None) for conditions in asked))
    held.deliver()
    assert not experiment.is_busy
    assert experiment.track(MEMORY_WRITES).is_complete

    experiment.set_conditions(at_speed(1))

    assert experiment.track(LINK_SPEEDS).is_complete
    assert experiment.track(MEMORY_WRITES).notices.count(Notice.NO) == 1


def test_tracks_forget_their_trials_when_the_migration_changes(held: HeldAnswers) -> None:
    asked, trials = held.trials[-1]
    trials.set_result(tuple(TrialResult(conditions, Notice.NO, None) for conditions in asked))
    held.deliver()

    held.experiment.set_route(replace(ROUTE, migration=replace(ROUTE.migration, to=NodeId(2))))

    assert Notice.NO not in held.experiment.track(LINK_SPEEDS).notices


@pytest.mark.parametrize("is_dragging", [False, True])
def test_closing_stops_all_calculations(held: HeldAnswers, office_bridge, *, is_dragging: bool) -> None:
    if is_dragging:
        held.experiment.set_conditions(at_speed(1))

    held.experiment.stop()
    office_bridge.world_replaced.emit(None)

    assert all(answer.done() for _, answer in (*held.forecasts, *held.trials))
    assert held.trials[-1][1].cancelled()
    assert not held.experiment.is_busy


def test_failed_forecast_is_reported_and_the_next_value_is_tried_again(held: HeldAnswers) -> None:
    experiment = held.experiment
    experiment.set_conditions(at_speed(1))
    held.forecasts[-1][1].set_exception(ValueError("the worker has crashed"))
    held.deliver()
    assert "the worker has crashed" in experiment.failure

    experiment.set_conditions(at_speed(2))
    held.answer_forecast()

    assert experiment.is_current
    assert not experiment.failure


def track_of(scale, notices: str, limited_count: int = 0) -> Track:
    stops = tuple(scale.low * 10**decade for decade in range(len(notices)))
    limits = [SpeedLimit.LINK] * (len(stops) - limited_count) + [SpeedLimit.COMPRESSION] * limited_count
    trials = zip(stops, notices, limits, strict=True)
    results = tuple(TrialResult(scale.change(REAL, stop), NOTICES[notice], limit) for stop, notice, limit in trials)
    return Track(scale, stops[0], stops[0], stops, results)


@pytest.mark.parametrize(
    ("scale", "notices", "sentence"),
    [
        (LINK_SPEEDS, "yynn", "Clients would notice below about 10 Gbit/s."),
        (LINK_SPEEDS, "ymnn", "Clients might notice below about 10 Gbit/s."),
        (LINK_SPEEDS, "nnnn", "With these memory writes, clients wouldn't notice at any of these speeds."),
        (LINK_SPEEDS, "yyyy", "Clients would notice at all of these speeds."),
        (LINK_SPEEDS, "?yyy", "Clients might notice at all of these speeds."),
        (LINK_SPEEDS, "????", "It isn't known at which speeds clients would notice."),
        (LINK_SPEEDS, "ynyn", "Clients would notice below about 100 Gbit/s. They are also spared at 1 Gbit/s."),
        (LINK_SPEEDS, "ynyy", "Clients are only spared at some speeds, such as 1 Gbit/s."),
        (MEMORY_WRITES, "nnyy", "At this speed, clients notice from about 100 MB/s."),
        (MEMORY_WRITES, "nnnn", "At this speed, clients wouldn't notice at any of these rates."),
    ],
)
def test_sentence_names_where_clients_notice(scale, notices: str, sentence: str) -> None:
    assert describe_track(track_of(scale, notices)) == sentence


def test_sentence_names_what_else_limits_the_speed() -> None:
    sentences = describe_track(track_of(LINK_SPEEDS, "yynn", 2))

    assert sentences.endswith("From 10 Gbit/s, the processors can't compress any faster (estimated).")


@pytest.mark.parametrize("real", [0.0, 5e5, 1.234e8, 1.0001e9, 5e10])
def test_any_real_value_is_a_stop_on_the_track(real: float) -> None:
    stops = MEMORY_WRITES.list_stops(real)
    track = Track(MEMORY_WRITES, real, real, stops, (None,) * len(stops))

    assert real in stops
    assert len({MEMORY_WRITES.format(stop) for stop in stops}) == len(stops)
    assert all(0.0 <= track.share_of(stop) <= 1.0 for stop in stops)


def test_forecasts_with_different_numbers_of_passes_pair_their_blackouts() -> None:
    def bars(*sizes: float) -> tuple[PassBar, ...]:
        passes = (PassBar("", size, 1.0, number=number) for number, size in enumerate(sizes[:-1], 1))
        return (*passes, PassBar("", sizes[-1], 1.0, is_pause=True))

    paired = pair_bars(bars(16, 1), bars(16, 8, 4, 2))

    assert [(bar.to_send_bytes, bar.reference_bytes) for bar in paired] == [(16, 16), (0, 8), (0, 4), (1, 2)]
    assert [bar.is_missing for bar in paired] == [False, True, True, False]
    assert [bar.reference_bytes for bar in pair_bars(bars(16, 8, 2), bars(16, 1))] == [16, 0, 1]
