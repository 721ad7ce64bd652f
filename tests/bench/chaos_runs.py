"""Many small clusters through random faults, each repaired in the end: does anything ever go wrong that must not, and
does every VM run again that ran and that nobody stopped?

Run by hand: `python tests/bench/chaos_runs.py --runs 10000`, or with `--weeks` for weeks instead of hours; also
`--first 0`, `--processes 2`. Each run draws a cluster and a course of faults from its number (`chaos_run`).
With `--compare`, the failures of each run are repeated without shortcuts, and must give the same bits.
"""

from __future__ import annotations

import argparse
import functools
import multiprocessing
import site
import sys
import time
from collections import Counter
from pathlib import Path

import msgspec

site.addsitedir(str(Path(__file__).resolve().parents[1] / "harness"))

from chaos_run import HOUR, WEEK, Outcome, RunSettings, run
from hvgui.engine.state import guests
from random_guests import equal_curves_once

TOLD = ("chaos", "node-removed", "quorum-lost", "failover-began", "failover-succeeded", "group-failed")


def _speed_up_plain_worlds() -> None:
    vars(guests)["Curves"] = equal_curves_once


def guarded(number: int, course: RunSettings, *, compares: bool) -> Outcome:
    """A run, whatever comes of it."""
    try:
        outcome = run(number, course, has_pool=number % 4 == 3)
        if (
            compares
            and run(number, course, has_pool=number % 4 == 3, shortcuts=False).fingerprint != outcome.fingerprint
        ):
            return Outcome(number, ("it differs without shortcuts",), {}, 0, 0)
    except Exception as error:  # noqa: BLE001 - whatever it is, it is what the bench looks for
        return Outcome(number, (f"{type(error).__name__}: {error}",), {}, 0, 0)
    return outcome


def main() -> int:
    """Runs them all; 1 where something went wrong."""
    options = argparse.ArgumentParser(description=__doc__)
    options.add_argument("--runs", type=int, default=200)
    options.add_argument("--first", type=int, default=0)
    options.add_argument("--weeks", action="store_true", help="weeks with few faults instead of hours with many")
    options.add_argument("--hours", type=float, help="the length of a run, instead of an hour or a week")
    options.add_argument("--compare", action="store_true", help="repeat each run without shortcuts")
    options.add_argument("--processes", type=int, default=multiprocessing.cpu_count())
    asked = options.parse_args()
    course = WEEK if asked.weeks else HOUR
    course = msgspec.structs.replace(course, hours=asked.hours or course.hours)
    began, wrong, ran, waiting, events = time.perf_counter(), 0, 0, 0, Counter[str]()
    numbers = range(asked.first, asked.first + asked.runs)
    with multiprocessing.Pool(asked.processes, _speed_up_plain_worlds if asked.compare else None) as pool:
        one_run = functools.partial(guarded, course=course, compares=asked.compare)
        for done, one in enumerate(pool.imap_unordered(one_run, numbers), 1):
            events.update(one.events)
            ran, waiting = ran + one.ran, waiting + one.waiting
            if one.wrong:
                wrong += 1
                sys.stdout.write(f"run {one.number}: {'; '.join(one.wrong[:3])}\n")
            if done % 100 == 0:
                sys.stdout.write(f"{done:,} runs: {wrong} went wrong\n")
            sys.stdout.flush()
    took = time.perf_counter() - began
    sys.stdout.write(f"{asked.runs:,} runs of {course.hours:g} h in {took:.0f} s: {wrong} went wrong\n")
    sys.stdout.write(f"{ran:,} VMs were to run after the repair; {waiting} of them wait for room\n")
    sys.stdout.write(", ".join(f"{code} {events[code]:,}" for code in TOLD) + "\n")
    return 1 if wrong else 0


if __name__ == "__main__":
    raise SystemExit(main())
