"""What grows faster than the cluster? Times every fault, repair, drain, mass start and undo at three sizes.

Run by hand: `python tests/bench/growth.py [case ...] [--vms 100 1000 8000] [--limit 120]`. For each case, it prints the
processor time, and the longest single step, during which the engine takes no request. In brackets is how many times
longer it takes than linear growth from the previous size would give. A case is aborted at the limit, which is in
seconds of processor time.
"""

import argparse
import multiprocessing
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from hvgui.cluster.values.ids import VmId
from hvgui.lab.messages.frames import AS_FAST_AS_POSSIBLE
from hvgui.lab.running.session import Session
from hvgui.requests.storage.sans import FailSan
from hvgui.requests.vms.lifecycle import ShutDownVm
from tests.harness.engine.mass_events import CASES, SAN, CaseRun, TooLongError, lab_of, run_case

NODES = {100: 4, 1000: 16, 8000: 64}


class Spent(NamedTuple):
    """The processor time of a case, and that of its longest step."""

    seconds: float
    longest_seconds: float
    is_whole: bool
    """False: it was aborted."""


UNDO = "undo while a SAN fails"
"""This case measures how long the user waits, so it's the only one in elapsed time."""


def measured(job: tuple[str, int, float]) -> Spent:
    """Measure a case at one size."""
    case, vms, limit_seconds = job
    if case == UNDO:
        return _measure_undo(vms)
    course = CaseRun(lab_of(case, _nodes(vms), vms), limit_seconds)
    is_whole = True
    try:
        run_case(case, course)
    except TooLongError:
        is_whole = False
    return Spent(time.process_time() - course.began, course.longest_seconds, is_whole)


def _nodes(vms: int) -> int:
    return NODES.get(vms, max(2, vms // 100))


def _measure_undo(vms: int) -> Spent:
    """Let a SAN fail, run at full speed until the first VM is lost, and time the undo."""
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
        session = Session.new(lab_of(UNDO, _nodes(vms), vms), path=Path(folder) / "undo.hvlab")
        session.start()
        # The first undo has to start its worker process.
        session.submit(ShutDownVm(VmId(0))).result()
        assert session.undo().result().accepted
        session.submit(FailSan(SAN)).result()
        session.set_speed(AS_FAST_AS_POSSIBLE)
        session.play()
        while not any(event.code == "vm-lost" for frame in session.drain() for event in frame.events):
            time.sleep(0.002)
        began = time.monotonic()
        assert session.undo().result().accepted
        took = time.monotonic() - began
        session.close()
        return Spent(took, took, True)


def _cell_text(spent: Spent, before: Spent | None, growth: float) -> str:
    times = ""
    if before is not None and before.is_whole:
        times = f"({spent.seconds / (growth * before.seconds):.1f}x)"
    seconds = f"{'' if spent.is_whole else '> '}{spent.seconds:.2f} s"
    return f"{seconds:>10} {times:>8} {1000 * spent.longest_seconds:>7.0f} ms"


def main() -> None:
    """Measures the cases named, or all, each in a process of its own."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cases", nargs="*", metavar="case", help=f"of: {', '.join([*CASES, UNDO])}")
    parser.add_argument("--vms", type=int, nargs="+", default=list(NODES))
    parser.add_argument("--limit", type=float, default=120.0)
    options = parser.parse_args()
    sys.stdout.write(f"{'':32}" + "".join(f"{f'{vms:,} VMs':>31}" for vms in options.vms) + "\n")
    context = multiprocessing.get_context("spawn")
    for case in options.cases or [*CASES, UNDO]:
        sys.stdout.write(f"{case:32}")
        before: tuple[int, Spent] | None = None
        for vms in options.vms:
            # Not a pool's worker: those may have no children, and a session has some.
            with context.Pool(1) if case != UNDO else _InThisProcess() as pool:
                spent = pool.apply(measured, ((case, vms, options.limit),))
            growth = vms / before[0] if before else 1.0
            sys.stdout.write(f"{_cell_text(spent, before[1] if before else None, growth):>31}")
            sys.stdout.flush()
            before = (vms, spent)
        sys.stdout.write("\n")


class _InThisProcess:
    """Has the interface of a pool, but works in this process."""

    def __enter__(self) -> _InThisProcess:
        return self

    def __exit__(self, *_: object) -> None:
        pass

    def apply(self, work: Callable[[tuple[str, int, float]], Spent], job: tuple[tuple[str, int, float]]) -> Spent:
        return work(*job)


if __name__ == "__main__":
    main()
