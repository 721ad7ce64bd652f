"""Does a failed query, or a second fault, ever turn an answer into a yes?

Run by hand: `python tests/bench/searches/wrong_yes.py` tries each bad value with each failed query and with each other
bad value. `--sample 5000 --seed 1` draws some of these cases.
"""

import argparse
import random
import sys
import time

from tests.bench.measuring import say
from tests.harness.inventories.fault_product import all_cases, wrong_yes


def main() -> int:
    """Try the cases. Return 1 if one gets a wrong yes."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sample", type=int)
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args()
    cases = all_cases()
    total = len(cases)
    if options.sample:
        cases = random.Random(options.seed).sample(cases, min(options.sample, total))
    began = time.process_time()
    wrong = 0
    for case in cases:
        if questions := wrong_yes(case):
            wrong += 1
            say(f"{case}: {', '.join(sorted(question.value for question in questions))}")
    say(f"{len(cases):,} of {total:,} cases in {time.process_time() - began:.0f} s, {wrong} went wrong")
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
