"""Counts how often the warnings on what a job leaves behind agree with what then happens in a tight lab."""

import argparse
from collections import Counter
from itertools import cycle, islice

from hvgui.cluster.results.afterward import StandingQuestion
from tests.bench.measuring import say
from tests.harness.answers.afterward_law import QUESTIONS, Agreement, compare_with_lab
from tests.harness.answers.tight_cases import KINDS


def main() -> None:
    """Print a line for each exception and each wrong answer, and then the counts for each question."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jobs", type=int, default=300, help="the number of cases; a series counts as one")
    parser.add_argument("--first-seed", type=int, default=1_000, help="the tests use the first 40")
    parser.add_argument("--kinds", nargs="+", choices=KINDS, default=list(KINDS), help="they take turns")
    arguments = parser.parse_args()
    counts: Counter[tuple[StandingQuestion, Agreement]] = Counter()
    accepted_count = 0
    for seed, kind in enumerate(islice(cycle(arguments.kinds), arguments.jobs), start=arguments.first_seed):
        comparisons = compare_with_lab(kind, seed)
        accepted_count += len(comparisons) // len(QUESTIONS)
        for job, question, agreement, evidence in comparisons:
            counts[question, agreement] += 1
            if agreement.is_wrong or agreement.is_exception:
                say(f"{kind} {seed}, {question.name.lower()}: {agreement.value}")
            if agreement.is_wrong:
                say(f"    {job.request} {job.values}: {evidence}")
    say(f"{accepted_count} jobs of {arguments.jobs} cases were accepted.")
    for question in QUESTIONS:
        for agreement in Agreement:
            if count := counts[question, agreement]:
                say(f"{question.name.lower():10} {count:4}  {agreement.value}")


if __name__ == "__main__":
    main()
