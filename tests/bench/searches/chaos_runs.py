"""Runs many small clusters through random faults, and repairs them. Does every VM run again that wasn't stopped?

Run by hand: `python tests/bench/searches/chaos_runs.py --runs 10000`, or with `--weeks` for weeks instead of hours;
also `--first 0`, `--processes 2`. Each run uses its number as the seed for its cluster and its faults (`chaos_run`).
With `--compare`, the failures of each run are repeated without shortcuts, and must give the same bits.
"""

import argparse
import functools
import multiprocessing
import sys
import time
from collections import Counter

import msgspec

from hvgui.engine.state import guests
from tests.harness.engine.chaos_run import HOUR, WEEK, Outcome, RunSettings, run
from tests.harness.engine.random_guests import equal_curves_once

COUNTED_EVENTS = ("chaos", "node-removed", "quorum-lost", "failover-began", "failover-succeeded", "group-failed")


def _speed_up_plain_worlds() -> None:
    vars(guests)["Curves"] = equal_curves_once


def guarded_run(number: int, course: RunSettings, *, compares: bool) -> Outcome:
    """Return the outcome of a run. An exception counts as a fault."""
    has_pool = number % 4 == 3
    try:
        outcome = run(number, course, has_pool=has_pool)
        if compares:
            without_shortcuts = run(number, course, has_pool=has_pool, shortcuts=False)
            if without_shortcuts.fingerprint != outcome.fingerprint:
                return Outcome(number, ("it differs without shortcuts",), {}, 0, 0)
    except Exception as error:  # noqa: BLE001 - whatever it is, it is what the bench looks for
        return Outcome(number, (f"{type(error).__name__}: {error}",), {}, 0, 0)
    return outcome


def main() -> int:
    """Run them all. Return 1 if something went wrong."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=200)
    parser.add_argument("--first", type=int, default=0)
    parser.add_argument("--weeks", action="store_true", help="weeks with few faults instead of hours with many")
    parser.add_argument("--hours", type=float, help="the length of a run, instead of an hour or a week")
    parser.add_argument("--compare", action="store_true", help="repeat each run without shortcuts")
    parser.add_argument("--processes", type=int, default=multiprocessing.cpu_count())
    options = parser.parse_args()
    course = WEEK if options.weeks else HOUR
    course = msgspec.structs.replace(course, hours=options.hours or course.hours)
    began = time.perf_counter()
    wrong = 0
    ran = 0
    waiting = 0
    events = Counter[str]()
    numbers = range(options.first, options.first + options.runs)
    with multiprocessing.Pool(options.processes, _speed_up_plain_worlds if options.compare else None) as pool:
        one_run = functools.partial(guarded_run, course=course, compares=options.compare)
        for done, outcome in enumerate(pool.imap_unordered(one_run, numbers), 1):
            events.update(outcome.events)
            ran += outcome.ran
            waiting += outcome.waiting
            if outcome.wrong:
                wrong += 1
                sys.stdout.write(f"run {outcome.number}: {'; '.join(outcome.wrong[:3])}\n")
            if done % 100 == 0:
                sys.stdout.write(f"{done:,} runs: {wrong} went wrong\n")
            sys.stdout.flush()
    took = time.perf_counter() - began
    sys.stdout.write(f"{options.runs:,} runs of {course.hours:g} h in {took:.0f} s: {wrong} went wrong\n")
    sys.stdout.write(f"{ran:,} VMs were to run after the repair; {waiting} of them wait for room\n")
    sys.stdout.write(", ".join(f"{code} {events[code]:,}" for code in COUNTED_EVENTS) + "\n")
    return 1 if wrong else 0


if __name__ == "__main__":
    raise SystemExit(main())
