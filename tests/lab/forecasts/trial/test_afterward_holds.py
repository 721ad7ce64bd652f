"""Holds the rule on what a job leaves behind to what then happens in the lab, with and without the job.

`tests/bench/searches/afterward.py` counts the same for many more seeds.
"""

import pytest

from hvgui.cluster.results.afterward import StandingQuestion
from tests.harness.answers.afterward_law import Agreement, compare_with_lab
from tests.harness.answers.tight_cases import KINDS
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.slow

_CASES = [
    pytest.param(kind, seed, id=f"{kind}-{seed}")
    for kind in KINDS
    for seed in range(short_or_long(1, 10) if kind.endswith("series") else short_or_long(3, 40))
]


@pytest.mark.parametrize(("kind", "seed"), _CASES)
def test_job_warns_exactly_if_it_then_does_harm(kind: str, seed: int) -> None:
    comparisons = compare_with_lab(kind, seed)

    assert [comparison for comparison in comparisons if comparison.agreement.is_wrong] == []


@pytest.mark.parametrize(
    ("kind", "seed", "question"),
    [
        ("memory", 0, StandingQuestion.MEMORY),
        ("failover", 1, StandingQuestion.FAILOVER),
        ("flawed", 9, StandingQuestion.FAILOVER),
        ("sites", 3, StandingQuestion.SITE),
        ("processors", 11, StandingQuestion.PROCESSORS),
        ("storage", 6, StandingQuestion.STORAGE),
        ("bottlenecks", 5, StandingQuestion.STORAGE),
        ("space", 0, StandingQuestion.SPACE),
        ("processors-series", 0, StandingQuestion.PROCESSORS),
    ],
)
def test_random_cases_include_each_kind_of_harm(kind: str, seed: int, question: StandingQuestion) -> None:
    comparisons = compare_with_lab(kind, seed)
    agreements = {(comparison.question, comparison.agreement) for comparison in comparisons}

    assert (question, Agreement.HARM_AFTER_AMBER) in agreements
    assert [comparison for comparison in comparisons if comparison.agreement.is_wrong] == []
