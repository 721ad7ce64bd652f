"""A patch night says once when it waits for the user. The story of a whole turn is in `test_turns_on_a_phone`."""

from dataclasses import dataclass
from types import SimpleNamespace

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.real_cluster.steps.night import users_turn
from hvgui.real_cluster.steps.night.night_guidance import Guidance, Instruction, OfferedStep
from hvgui.requests.nodes.pause_and_drain import ResumeNode

RESUME = OfferedStep("HV04", ResumeNode(NodeId(3)))
WAIT = Guidance(Instruction("Wait until HV04 is back"), step=RESUME._replace(is_due=False))
RESTART = WAIT._replace(instruction=Instruction("Restart HV04", asks_for_restart=True))
DUE = Guidance(Instruction("Resume HV04"), step=RESUME)
CHECK = DUE._replace(instruction=Instruction("Check HV04", "An adapter is down.", Rating.WARNING))
CUT_OFF = DUE._replace(step=RESUME._replace(why_not="The cluster doesn't answer."))


@dataclass
class Look:
    guidance: Guidance
    night: SimpleNamespace


@pytest.mark.parametrize(
    ("polls", "subjects"),
    [
        ([(WAIT, 1), (DUE, 1), (WAIT, 1), (DUE, 1)], ["HV04 is back. Resume it"]),
        ([(WAIT, 0), (RESTART, 0), (RESTART, 0), (RESTART, 1)], ["Restart HV04"] * 2),
        ([(WAIT, 0), (DUE, 0)], ["Resume HV04"]),  # It has never been away.
        ([(WAIT, 1), (CHECK, 1)], ["Check HV04"]),
        ([(WAIT, 1), (CUT_OFF, 1)], []),
        ([(DUE, 1), (DUE, 1)], []),  # The user has just connected.
    ],
)
def test_each_turn_is_told_once(polls: list, subjects: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(users_turn, "guidance_of", lambda look: look.guidance)
    turns = users_turn.UsersTurns()
    told = []
    for guidance, restarts in polls:
        turn = SimpleNamespace(restarts=restarts, idle_drains_ms=())
        night = SimpleNamespace(plan=SimpleNamespace(time_ms=0), turn_of={"HV04": turn}.get)
        told.append(turns.due(Look(guidance, night)))
    assert [message.subject for message in told if message] == subjects
