"""Only the judge rates a draft, so the window doesn't call what the judge is made of.

This reads the source. `card_laws.list_own_ratings` also looks at each card that a story shows.
"""

import ast
from pathlib import Path

import pytest

import hvgui

pytestmark = pytest.mark.slow

GUI = Path(hvgui.__file__).parent / "gui"
_RATING_FUNCTIONS = {"at_most_amber", "caveats_of_job", "rated", "with_afterward", "with_caveats", "with_color_of_harm"}
_OTHER_QUESTIONS = {
    "jobs/answers/rated_answer.py": "a job that was sent, and a simulated failure",
    "jobs/answers/sent_answer.py": "a job that was sent",
    "details/page_jobs.py": "a VM that waits for a job that was sent",
    "features/migration/comparison_side.py": "one VM under conditions that the lab doesn't have",
    "features/migration/migrate/experiment/answer.py": "the same",
}
"""The files that rate something else than a draft."""


def _imports_rating_function(path: Path) -> bool:
    source = path.read_text(encoding="utf-8")
    if not any(f"{name}(" in source for name in _RATING_FUNCTIONS):
        return False
    imports = (node for node in ast.parse(source).body if isinstance(node, ast.ImportFrom))
    return any(alias.name in _RATING_FUNCTIONS for node in imports for alias in node.names)


@pytest.mark.checklist
def test_only_other_questions_are_rated_in_the_window():
    rating = {path.relative_to(GUI).as_posix() for path in GUI.rglob("*.py") if _imports_rating_function(path)}
    assert rating == set(_OTHER_QUESTIONS), "Put the rule into a check or the trial, and let `judge` give the color."
