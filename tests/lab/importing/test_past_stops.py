"""Since when a VM hasn't run, and how long its stops usually last, from polls, logs and steps."""

import pytest

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.records.windows_events import EventProvider, LogExcerpt, WindowsEvent, WindowsLog
from hvgui.exchange.recording.samples import HOUR_MS
from hvgui.exchange.recording.state_changes import StateChanges, VmSighting
from hvgui.exchange.recording.step_records import RealStepKind, SentStep, SequencePlace, StepCause, StepEnd, StepGoal
from hvgui.lab.importing.past_stops import PastStops

VM = "c487fee0-eb12-5787-bb89-71c9c716c275"
STATES = {"runs": VmState.RUNNING, "off": VmState.OFF, "saved": VmState.SAVED, "paused": VmState.PAUSED}
EVENTS = {"logged-start": 18500, "logged-stop": 18502, "logged-pause": 18516}


def stops_after(story: str) -> PastStops:
    """Play words such as `runs@1 off@2`, whose numbers are hours. Nothing is read between two polls."""
    stops = PastStops()
    polled_ms = 0
    for word in story.split():
        what, _, hour = word.partition("@")
        time_ms = int(hour) * HOUR_MS
        if what in EVENTS:
            event = WindowsEvent(0, time_ms, EventProvider.WORKER, EVENTS[what], ("SQL01", VM.upper()))
            stops.add_logs([LogExcerpt("HV01", WindowsLog.WORKER, 0, time_ms, (event,))])
        elif what in ("step", "restart-step"):
            place = SequencePlace(restarts_vm=what == "restart-step")
            goal = StepGoal(RealStepKind.SHUT_DOWN, "HV01", VM)
            stops.add_step(SentStep(time_ms, "1", "Shut down", "admin", goal, "", place=place, stops_vm=True))
        elif what == "step-failed":
            stops.add_step(StepEnd(time_ms, "1", StepCause.ERROR))
        else:
            sighting = VmSighting(VM, "SQL01", "HV01", STATES.get(what, VmState.OFF), is_last_known=what == "silent")
            stops.add_poll(StateChanges(time_ms, polled_ms or time_ms, None, True, None, (), (), (sighting,)))
            polled_ms = time_ms
    return stops


@pytest.mark.parametrize(
    ("story", "began_and_usual_hours"),
    [
        ("runs@1 off@2", (2, 0)),
        ("runs@1 saved@2 off@30", (2, 0)),
        ("runs@1 paused@2", (2, 0)),
        ("off@1 off@25", None),
        ("runs@1 off@2 runs@3", None),
        ("runs@1 silent@2", None),
        ("runs@1 off@2 silent@3 off@4", (2, 0)),
        ("runs@1 off@25 logged-stop@18", (18, 0)),
        ("logged-stop@5", (5, 0)),
        ("logged-pause@5 paused@9", (5, 0)),
        ("off@1 logged-start@3 logged-stop@4 off@25", (4, 0)),
        # A start is missing in the log, but a poll has seen the VM run since.
        ("runs@1 logged-stop@2 runs@10 off@20", (20, 0)),
        # One long stop is an accident, and two are a habit.
        ("runs@1 off@2 runs@62 off@100", (100, 0)),
        ("runs@1 off@2 runs@62 off@100 runs@158 off@200", (200, 58)),
        ("runs@1 step@2 off@3", None),
        ("runs@1 step@2 step-failed@2 off@3", (3, 0)),
        ("runs@1 restart-step@2 off@3", (3, 0)),
        ("runs@1 step@2 off@3 runs@4 off@5", (5, 0)),
    ],
)
def test_open_stop(story: str, began_and_usual_hours: tuple[int, int] | None) -> None:
    stop = stops_after(story).open_stop(VM)
    assert (stop and (stop.began_ms // HOUR_MS, stop.usual_ms // HOUR_MS)) == began_and_usual_hours


def test_only_a_log_makes_a_stop_between_distant_polls_exact_and_it_stays_the_same_stop() -> None:
    polled = stops_after("runs@1 off@25").open_stop(VM)
    logged = stops_after("runs@1 off@25 logged-stop@18").open_stop(VM)
    assert (polled.is_exact, logged.is_exact) == (False, True)
    assert polled.seen_ms == logged.seen_ms
