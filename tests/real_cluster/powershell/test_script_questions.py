"""A node whose logs were read in vain gets a rest."""

import pytest

from hvgui.real_cluster.powershell.protocol import Answer, Part, QueryFailure
from hvgui.real_cluster.powershell.script_questions import ScriptQuestions

MINUTE_MS = 60_000


@pytest.mark.parametrize("is_answered", [True, False], ids=["it fails", "it hangs"])
def test_node_spends_at_most_a_fifth_of_its_time_on_logs_that_fail(is_answered: bool) -> None:
    questions = ScriptQuestions()
    question = questions.ask("HV01", Part.EVENTS, 0)
    assert question is not None
    if is_answered:
        questions.match_answer(Answer(question.ask, failures={"Logs": QueryFailure()}), 10 * MINUTE_MS)
    else:
        questions.abandon(10 * MINUTE_MS)
    assert questions.ask("HV01", Part.EVENTS, 49 * MINUTE_MS, at_once=True) is None
    assert questions.ask("HV01", Part.STATES, 49 * MINUTE_MS) is not None
    assert questions.ask("HV01", Part.EVENTS, 50 * MINUTE_MS) is not None
