"""Compares the accounts of seeded nights with their truth.

Run by hand: `python tests/bench/searches/incident_nights.py [--nights 300]`.
tests/harness/answers/seeded_nights.py has the failures.
"""

import argparse
import sys
import tempfile
from collections import Counter
from pathlib import Path

from tests.bench.measuring import say
from tests.harness.answers.nights_from_logs import HANDICAPS, faults_from_logs, has_known_cause, told_by_logs
from tests.harness.answers.recorded_nights import recording_mistakes
from tests.harness.answers.seeded_nights import SeededNight


def compare_logs(seeds: range) -> set[int]:
    """Print the share of unknown causes, and return the seeds that went wrong."""
    wrong_seeds = set()
    unknown = {handicap: Counter() for handicap in HANDICAPS}
    for seed in seeds:
        night = SeededNight(seed).run()
        for handicap in HANDICAPS:
            happened = told_by_logs(night, handicap)
            if not has_known_cause(happened):
                unknown[handicap][night.kind] += 1
            for fault in faults_from_logs(night, happened, handicap):
                wrong_seeds.add(seed)
                say(f"seed {seed} ({night.kind}; {handicap}): {fault}")
    for handicap, counts in unknown.items():
        kinds = ", ".join(f"{kind} {count}" for kind, count in counts.most_common())
        say(f"{handicap}: cause unknown in {counts.total() / len(seeds):.0%} ({kinds or 'none'})")
    return wrong_seeds


def compare_recordings(seeds: range) -> set[int]:
    """Return the seeds whose recording has another VM than the truth, or a time that is off by over two readings."""
    wrong_seeds = set()
    with tempfile.TemporaryDirectory() as folder:
        for seed in seeds:
            for mistake in recording_mistakes(seed, Path(folder)):
                wrong_seeds.add(seed)
                say(mistake)
    say(f"recordings: {len(seeds) - len(wrong_seeds)} of {len(seeds)} have the true VMs and times")
    return wrong_seeds


def main() -> int:
    """Return 1 if an account was wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--nights", type=int, default=300)
    parser.add_argument("--first", type=int, default=0)
    options = parser.parse_args()
    seeds = range(options.first, options.first + options.nights)
    wrong_seeds = compare_logs(seeds) | compare_recordings(seeds)
    say(f"{len(seeds)} nights, {len(wrong_seeds)} went wrong")
    return int(bool(wrong_seeds))


if __name__ == "__main__":
    sys.exit(main())
