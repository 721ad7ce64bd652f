"""The forecast of a watched night's end."""

from hvgui.cluster.results.watched_night import LastNode, Turn, WatchedNight
from hvgui.cluster.results.watched_night_times import outlook_of
from tests.harness.real_cluster.patch_night import made_up_plan

MINUTE_MS = 60_000
START_MS = 1_000 * MINUTE_MS


def at(minute: int) -> int:
    return START_MS + minute * MINUTE_MS


def test_end_is_forecast_at_the_pace_of_the_nodes_that_are_done() -> None:
    night = WatchedNight.of(made_up_plan(("A", "B", "C"), START_MS))
    assert outlook_of(night, START_MS).end_ms == night.plan.end_ms == at(66)
    # The updates took 20 minutes instead of 10, and A waited 3 for its resume. So a node takes 35 instead of 22.
    moments = {
        "began": 0,
        "drained": 2,
        "left": 22,
        "booted": 25,
        "back": 30,
        "resumed": 33,
        "returned": 35,
        "done": 35,
    }
    night = night.after(Turn(at(35), "A", restarts=1, **{f"{name}_ms": at(minute) for name, minute in moments.items()}))
    assert outlook_of(night, at(35)).end_ms == at(105)
    # B has 15 of its 20 minutes of updates left, and then 8 and 2.
    night = night.after(Turn(at(37), "B", began_ms=at(35), drained_ms=at(37))).after(LastNode(at(40), "B"))
    assert outlook_of(night, at(42)).end_ms == at(67)
