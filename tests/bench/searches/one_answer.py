"""Does every answer on the failure of a node agree with its simulation, on many generated clusters?

Run by hand: `python tests/bench/searches/one_answer.py`, also with `--clusters 2000` and `--first 0`. Each cluster is
drawn from its number (`tight_clusters`). Verdicts must agree. Where only the details differ (which VMs stay offline,
and where the others restart), that is counted. `every_place_agrees.py` compares the places that show a verdict with
each other.
"""

import argparse
import sys
import time
from collections import Counter

from tests.bench.measuring import say
from tests.harness.clusters.tight_clusters import disagreements, tight_cluster


def main() -> int:
    """Compare them all. Return 1 if a verdict differs."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--clusters", type=int, default=2000)
    parser.add_argument("--first", type=int, default=0)
    options = parser.parse_args()
    began = time.process_time()
    wrong = 0
    counts = Counter[str]()
    for seed in range(options.first, options.first + options.clusters):
        if faults := list(disagreements(tight_cluster(seed), counts)):
            wrong += 1
            say(f"cluster {seed}: {', '.join(faults)}")
    say(", ".join(f"{what}: {count:,}" for what, count in counts.items()))
    say(f"{options.clusters:,} clusters in {time.process_time() - began:.0f} s of processor time, {wrong} disagree")
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
