"""Holds the rule on what a job leaves behind to what then happens in the lab, with and without the job.

The guests' days are played in an hour, because the engine calculates every second while a node is short of memory.
`tests/bench/searches/afterward.py` counts the same for many more seeds.
"""

from __future__ import annotations

import pytest

from tests.harness.answers.left_behind import Agreement, compare_with_lab
from tests.harness.long_form import short_or_long


@pytest.mark.quick_cases("9", "12", "27")
@pytest.mark.parametrize("seed", range(short_or_long(48, 300)))
def test_job_warns_exactly_if_it_then_does_harm(seed: int) -> None:
    agreements = compare_with_lab(seed)

    assert Agreement.HARM_AFTER_GREEN not in agreements.values(), agreements
    assert Agreement.NO_HARM_AFTER_AMBER not in agreements.values(), agreements


@pytest.mark.thorough
@pytest.mark.parametrize(("seed", "code"), [(22, "ends-failover"), (7, "short-at-peak"), (12, "space-runs-out")])
def test_random_cases_include_each_kind_of_harm(seed: int, code: str) -> None:
    agreements = {question.value: agreement for question, agreement in compare_with_lab(seed).items()}

    assert agreements[code] is Agreement.HARM_AFTER_AMBER
