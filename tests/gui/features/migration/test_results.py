"""The text of forecasts, and how results are compared with them."""

import msgspec
import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import MigrationResult, TaskKind, TaskState
from hvgui.cluster.results.assessment import Aspect, Assessment, Statement
from hvgui.cluster.results.harm import NO_HARM
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.features.migration.migrate.figures import (
    compare,
    judged_on,
    span_text,
)
from hvgui.gui.features.migration.migrate.sentences import (
    Headcount,
    brief_after,
    brief_before,
    several_after,
    several_before,
)
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.lab.messages.frames import Span
from hvgui.requests.core.problems import warning
from tests.harness.window.scripted_session import Script, forecast_of, live_task, streaming_record

LIVE, QUICK = TaskKind.LIVE_MIGRATION, TaskKind.QUICK_MIGRATION
OUTRUN_TASK = msgspec.structs.replace(live_task(), result=MigrationResult(43.0, 2, 9.3, 10**9, converged=False))


def test_range_is_omitted_when_both_ends_look_the_same() -> None:
    assert span_text(Span(39.0, 37.0, 41.0), format_seconds) == "37 s – 41 s"
    assert span_text(Span(39.0, 38.9, 39.1), format_seconds) == "39 s"
    assert span_text(None, format_seconds) == "–"


@pytest.mark.parametrize(
    ("changes", "kind", "sentence", "tone"),
    [
        ({}, LIVE, "Clients won't notice: ≈ 120 ms blackout", "good"),
        ({"blackout_seconds": Span(0.4, 0.3, 2.5)}, LIVE, "Clients won't notice: 0.3 to 2.5 s blackout", "good"),
        (
            {"converges": False, "blackout_seconds": Span(9.3, 9.0, 9.6), "tasks": (OUTRUN_TASK,)},
            LIVE,
            "Clients will notice: ≈ 9.3 s blackout\n"
            "The blackout is long because the guest changes its memory faster than the passes can send it.",
            "warning",
        ),
        ({"converges": False}, LIVE, "Clients won't notice: ≈ 120 ms blackout", "good"),
        (
            {"connections_lost": 4, "blackout_seconds": Span(40.0, 40.0, 40.0)},
            QUICK,
            "Clients will lose their connections: 40 s blackout\n4 connections will be lost.",
            "warning",
        ),
        (
            {"blackout_seconds": Span(3.0, 3.0, 3.0)},
            QUICK,
            "Clients will notice: 3.0 s blackout",
            "warning",
        ),
        (
            {"result": "failed", "message": "NODE2 crashed."},
            LIVE,
            'Will fail. The forecast ends with "NODE2 crashed."',
            "bad",
        ),
        (
            {"blackout_seconds": Span(0.8, 0.8, 0.8)},
            QUICK,
            "Clients won't notice: 800 ms blackout",
            "good",
        ),
    ],
)
def test_answer_is_in_the_future_tense(changes: dict[str, object], kind: TaskKind, sentence: str, tone: str) -> None:
    brief = brief_before(forecast_of(live_task(), **changes), kind, "VM", "N")
    said = brief.text.replace("\nVM moves to N.", f": {brief.figures_text.removeprefix('43 s in all, ')}")
    assert (said, brief.rating.value) == (sentence, tone)


@pytest.mark.parametrize(("seconds", "time"), [(67.0, "1 min 07 s"), (4.2, "4 s"), (21.4, "21 s")])
def test_rough_blackout_is_no_longer_than_the_whole_move(seconds: float, time: str) -> None:
    span = Span(seconds, seconds, seconds)
    forecast = forecast_of(live_task(), connections_lost=4, blackout_seconds=span, duration_seconds=span)
    brief = brief_before(forecast, TaskKind.MOVE, "VM", "N", is_real=True, is_counted=False)
    assert brief.figures_text == f"{time} in all, ≈ {time} blackout (boot assumed)"
    assert (brief.sentence, brief.remarks) == ("Clients will lose their connections", ())


def test_anti_affinity_is_warned_about_once() -> None:
    together = Statement(Aspect.RULES, Rating.WARNING, "", "", "A and B will run together.", subject="class c")
    rule = Statement(Aspect.RULES, Rating.WARNING, "", "", "A rule will be broken.", subject="rule r")
    problem, worse = (
        warning("anti-affinity", "A belongs apart from B.", "Select another node.", subject="class c"),
        Assessment((together, rule)),
    )
    assert [remark.text for remark in remarks_of((problem,), worse)] == [str(problem), rule.forecast]
    assert len(list(remarks_of((), worse))) == 2


@pytest.mark.parametrize("loss", [{"connections_lost": 120}, {"streams_stalled": 1}, {"blackout_seconds": 9.0}])
def test_loss_is_never_good_even_when_it_was_forecast(loss: dict[str, object]) -> None:
    fine = Script(live_task()).ended_task()
    task = msgspec.structs.replace(fine, result=msgspec.structs.replace(fine.result, **loss))
    assert brief_before(judged_on(Cluster(streaming_record()), None, task), LIVE, "VM", "N").rating.value == "warning"
    assert brief_after(task, "VM", "N").rating.value == "warning"
    assert several_after((fine, task), Headcount(2, 2), str).rating.value == "warning"
    assert several_after((fine, fine), Headcount(2, 2), str).rating.value == "good"
    assert several_after((fine, fine), Headcount(3, 2), str).rating.value == "warning"


def test_clients_do_not_notice_a_short_pause_at_the_limit_of_passes() -> None:
    fine = Script(live_task()).ended_task()
    task = msgspec.structs.replace(fine, result=msgspec.structs.replace(fine.result, converged=False))
    for brief in (brief_after(task, "VM", "N"), several_after((fine, task), Headcount(2, 2), str)):
        assert brief.rating.value == "good"
        assert "Clients didn't notice" in brief.text


def test_loss_in_another_run_of_the_forecast_still_warns() -> None:
    forecast = judged_on(
        Cluster(streaming_record()), forecast_of(live_task(), connections_lost=3), Script(live_task()).ended_task()
    )
    assert brief_before(forecast, LIVE, "VM", "N").rating.value == "warning"


def test_result_that_matches_the_forecast_is_within_range_on_every_line() -> None:
    lines = compare(forecast_of(live_task()), Script(live_task()).ended_task(), LIVE, has_video=True)
    assert [line.name for line in lines] == [
        "Duration",
        "Passes",
        "Blackout",
        "Data sent",
        "Video stall",
        "Connections",
    ]
    assert all(line.inside for line in lines)


def test_longer_blackout_and_stall_are_out_of_range() -> None:
    ended = Script(live_task()).ended_task()
    result = msgspec.structs.replace(ended.result, blackout_seconds=2.1, streams_stalled=1, stall_seconds=0.1)
    lines = {
        line.name: line
        for line in compare(
            forecast_of(live_task()), msgspec.structs.replace(ended, result=result), LIVE, has_video=True
        )
    }
    assert lines["Blackout"].inside is False
    assert lines["Blackout"].happened == "2.1 s"
    assert lines["Video stall"].inside is False
    assert lines["Duration"].inside is True


def test_without_a_forecast_nothing_is_judged() -> None:
    assert {line.inside for line in compare(None, Script(live_task()).ended_task(), LIVE, has_video=True)} == {None}


def test_failed_migration_has_nothing_to_compare() -> None:
    failed = msgspec.structs.replace(
        live_task(), state=TaskState.FAILED, result=MigrationResult(1.0, 0, 0.0, 0, converged=False)
    )
    assert {line.happened for line in compare(forecast_of(live_task()), failed, LIVE, has_video=True)} == {""}


def test_vms_that_are_on_the_target_already_are_counted() -> None:
    task = msgspec.structs.replace(live_task(), state=TaskState.SUCCEEDED)
    brief = several_before((task,), Headcount(3, 1, already_there=2), NO_HARM)
    assert brief.outcome == "2 VMs are already on that node."


def test_vms_that_are_off_have_no_clients_and_no_blackout() -> None:
    moved = Script(live_task()).ended_task()
    result = msgspec.structs.replace(moved.result, blackout_seconds=0.0)
    tasks = [msgspec.structs.replace(moved, kind=TaskKind.MOVE, result=result)] * 2
    for brief in (several_before(tasks, Headcount(2, 2), NO_HARM), several_after(tasks, Headcount(2, 2), str)):
        assert brief.rating.value == "good"
        assert "lients" not in brief.text
        assert [figure.label for figure in brief.figures] == ["in all"]
