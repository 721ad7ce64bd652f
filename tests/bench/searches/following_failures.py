"""Follows simulations through random failures: `python tests/bench/searches/following_failures.py [--runs 200]`.

tests/harness/real_cluster/followed_failures.py says what is compared with their truth.
"""

import argparse
import sys
import tempfile
from pathlib import Path

from tests.bench.measuring import say
from tests.harness.real_cluster.followed_failures import follow_failures


def main() -> int:
    """Return 1 if a run has shown something wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=200)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--readings", type=int, default=60)
    options = parser.parse_args()
    wrong_count = 0
    for seed in range(options.first, options.first + options.runs):
        with tempfile.TemporaryDirectory() as folder:
            try:
                follow_failures(seed, options.readings, Path(folder))
            except AssertionError as error:
                wrong_count += 1
                say(f"seed {seed}: {error}")
    say(f"{options.runs} runs, {wrong_count} went wrong")
    return int(wrong_count > 0)


if __name__ == "__main__":
    sys.exit(main())
