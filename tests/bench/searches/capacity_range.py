"""Measures how often the true date is outside Capacity's range, and how wide that is, for each kind of history.

It needs only `trend_of` and `CapacityResource`, so PYTHONPATH can name the checkout of an earlier release.
"""

import argparse
from statistics import median

from tests.bench.measuring import say
from tests.harness.answers.growth_histories import FRESH, KINDS, TUNING, runway_and_truth


def main() -> None:
    """Print a line for each kind."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--histories", type=int, default=500, help="of each kind")
    parser.add_argument("--tuning", action="store_true", help="take those that the method was tuned on")
    parser.add_argument("--monthly", action="store_true", help="keep only a reading about every 30 days")
    arguments = parser.parse_args()
    first, drawn_from = (0, TUNING) if arguments.tuning else (300_000, FRESH)
    for kind in KINDS:
        seeds = range(first, first + arguments.histories)
        cases = [runway_and_truth(kind, seed, drawn_from, is_monthly=arguments.monthly) for seed in seeds]
        before = sum(days < runway.earliest_days for runway, days in cases)
        # The truth is the first whole day at the limit.
        after = sum(days - 1 > runway.latest_days for runway, days in cases)
        earliest = median(runway.earliest_days / days for runway, days in cases)
        likely = median(runway.days / days for runway, days in cases)
        latest = median(runway.latest_days / days for runway, days in cases)
        say(
            f"{kind:12} of {len(cases)}: {before:3} before the range, {after:3} after it; "
            f"median range {earliest:.2f} to {latest:.2f} times the true time, most likely {likely:.2f}"
        )


if __name__ == "__main__":
    main()
