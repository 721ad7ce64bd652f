"""For tables of checks: a row names the problems that it expects, and every problem has to be fit for a user."""

import re
from collections.abc import Iterable
from typing import NamedTuple

from hvgui.cluster.values.units import format_compared_bytes
from hvgui.requests.core.lack_of_room import LackOfMemory
from hvgui.requests.core.problems import UNNAMED, Problem, Severity

_LEFTOVER = re.compile(r"\bNone\b|[{}]|  ")


class Told(NamedTuple):
    """A problem that a row expects."""

    code: str
    severity: Severity
    facts: tuple[str, ...]
    """The names and figures that its sentences must have."""
    has_remedy: bool


def refused(code: str, *facts: str, has_remedy: bool = True) -> Told:
    return Told(code, Severity.BLOCKER, facts, has_remedy)


def warned(code: str, *facts: str, has_remedy: bool = True) -> Told:
    return Told(code, Severity.WARNING, facts, has_remedy)


def assert_told(problems: Iterable[Problem], *expected: Told) -> None:
    """Check that there are exactly these problems, and that each says in whole sentences what is wrong."""
    problems = tuple(problems)
    found = [(problem.code, problem.severity) for problem in problems]
    assert found == [(told.code, told.severity) for told in expected], problems
    for problem, told in zip(problems, expected, strict=True):
        assert problem.message.endswith("."), problem
        assert problem.remedy.endswith(".") == told.has_remedy, problem
        assert not _LEFTOVER.search(str(problem)), problem
        assert problem.subject != UNNAMED, problem
        assert [fact for fact in told.facts if fact not in str(problem)] == [], problem
        if isinstance(problem, LackOfMemory):
            _assert_figures_are_told(problem)


def _assert_figures_are_told(lack: LackOfMemory) -> None:
    """A picture draws the figures, so they have to be those of the sentence. The nodes are those of `small_record`."""
    assert lack.missing_bytes > 0, lack
    facts = (f"NODE{lack.node + 1}", *format_compared_bytes(lack.needed_bytes, lack.free_bytes))
    assert all(fact in lack.message for fact in facts), lack
