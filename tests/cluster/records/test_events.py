"""Every event that the engine can log has an explanation, and no other event has one."""

import ast
from pathlib import Path

import pytest

import hvgui
from hvgui.cluster.records.events import EVENT_NUMBERS, Event, Level, event_help, help_for
from hvgui.cluster.records.settings import PlanState
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.rules.network.switches import SWITCH_LEARNED
from hvgui.cluster.rules.vms.memory_surplus import SURPLUS_TAKEN
from hvgui.real_cluster.following.narration import CHANGE_EVENTS, UNKNOWN_END

LOGGING_FUNCTIONS = {"log_event", "_log_step", "_put_and_log", "_set_state"}
ENDS = [state.value for state in TaskState if state.has_ended and state is not TaskState.UNKNOWN]


def codes_of_the_engine() -> set[str]:
    """Return the codes in the source, and those composed of a task's kind and result."""
    found = {f"{kind.value}-{end}" for kind in TaskKind for end in ENDS}
    found |= {f"maintenance-{state.value}" for state in PlanState if state not in (PlanState.NONE, PlanState.RUNNING)}
    found |= {f"{kind}-began" for kind in ("import-vm", "clone-vm", "new-vm")}
    for path in (Path(hvgui.__file__).parent / "engine").rglob("*.py"):
        for node in ast.walk(ast.parse(path.read_text(encoding="utf-8"))):
            if isinstance(node, ast.Call):
                name = node.func.attr if isinstance(node.func, ast.Attribute) else getattr(node.func, "id", "")
                if name in LOGGING_FUNCTIONS:
                    texts = [one.value for one in node.args if isinstance(one, ast.Constant)]
                    found |= {text for text in texts[:1] if isinstance(text, str) and " " not in text}
    return found


@pytest.mark.checklist
@pytest.mark.slow
def test_every_event_is_explained() -> None:
    told = codes_of_the_engine() | {code for code, _, _ in CHANGE_EVENTS.values()}
    told |= {UNKNOWN_END, SWITCH_LEARNED, SURPLUS_TAKEN}
    assert told - set(event_help()) == set(), "Explain these events in resources/events/events.toml."
    assert set(event_help()) - told == set(), "texts for events that nobody tells"


def test_titles_fit_into_a_row_and_texts_are_sentences() -> None:
    for code, text in event_help().items():
        assert len(text.title) <= 60, code
        assert not text.title.endswith("."), code
        assert text.cause.endswith("."), code
        assert not text.action or text.action.endswith("."), code


def test_each_number_has_its_log() -> None:
    assert set(EVENT_NUMBERS) <= set(event_help())
    for code in EVENT_NUMBERS:
        assert Event(1, 0, Level.ERROR, code, "").log, code
    assert Event(1, 0, Level.INFORMATION, "node-up", "").log == ""


def test_unknown_event_has_its_code_as_title() -> None:
    assert help_for("node-frozen").title == "Node frozen"
