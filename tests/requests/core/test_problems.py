"""A warning can't be made without its code and its object."""

import pytest

from hvgui.requests.core.needs import UnreadFact
from hvgui.requests.core.problems import (
    UNNAMED,
    KnownFault,
    Problem,
    Severity,
    WarningProblem,
    as_refusal,
    as_warning,
    warning,
)


@pytest.mark.parametrize("kind", [warning, WarningProblem, KnownFault, UnreadFact])
def test_warning_requires_its_subject(kind) -> None:
    with pytest.raises(TypeError, match="subject"):
        kind("little-room", "CSV1 is nearly full.")


@pytest.mark.parametrize(("code", "subject"), [("", "CSV1"), ("little-room", "")])
def test_code_and_subject_are_never_empty(code: str, subject: str) -> None:
    with pytest.raises(ValueError, match="a code and a subject"):
        WarningProblem(code, "CSV1 is nearly full.", subject=subject)


def test_form_without_a_name_is_still_warned() -> None:
    assert warning("large-volume", "It's too large.", subject="").subject == UNNAMED


def test_only_the_type_makes_a_problem_a_warning() -> None:
    refusal = Problem("network-down", "Clients is down on NODE2.", "Restore the link.")
    warned = as_warning(refusal, "SQL01")
    assert (refusal.severity, warned.severity) == (Severity.BLOCKER, Severity.WARNING)
    assert (warned.code, warned.subject, str(warned)) == (refusal.code, "SQL01", str(refusal))
    assert as_refusal(warned).severity is Severity.BLOCKER
