"""Counts how often the warnings on what a job leaves behind agree with what then happens in a tight lab."""

from __future__ import annotations

import argparse
from collections import Counter

from hvgui.cluster.results.afterward import StandingQuestion
from tests.bench.measuring import say
from tests.harness.answers.left_behind import Agreement, compare_with_lab


def main() -> None:
    """Print a line for each exception, and then the counts for each question."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=300)
    parser.add_argument("--first-seed", type=int, default=1_000, help="the tests use the first 300")
    arguments = parser.parse_args()
    counts: Counter[tuple[StandingQuestion, Agreement]] = Counter()
    accepted_count = 0
    for seed in range(arguments.first_seed, arguments.first_seed + arguments.jobs):
        agreements = compare_with_lab(seed)
        accepted_count += bool(agreements)
        counts.update(agreements.items())
        for question, agreement in agreements.items():
            if agreement not in (Agreement.NO_HARM_AFTER_GREEN, Agreement.HARM_AFTER_AMBER):
                say(f"seed {seed}, {question.name.lower()}: {agreement.value}")
    say(f"{accepted_count} of {arguments.jobs} jobs were accepted.")
    for question in StandingQuestion:
        for agreement in Agreement:
            say(f"{question.name.lower():9} {counts[question, agreement]:4}  {agreement.value}")


if __name__ == "__main__":
    main()
