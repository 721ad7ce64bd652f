"""The engine's work grows linearly with the cluster: three times the nodes and VMs take three times the work.

The tests count function calls, which are the same on every machine. `tests/bench/growth.py` measures seconds, for 8,000
VMs.
"""

import sys
from math import inf
from types import FrameType

import pytest

from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine.run import advance_to
from tests.harness.engine.mass_events import CASES, CaseRun, lab_of, run_case

pytestmark = pytest.mark.slow

NODES, VMS, TIMES = 4, 60, 3
MOST = 1.4
"""Relative to linear growth."""


def calls_of(case: str, nodes: int, vms: int) -> int:
    """The number of Python function calls while a case runs."""
    course, calls = CaseRun(lab_of(case, nodes, vms), limit_seconds=inf), 0

    def count(_frame: FrameType, event: str, _argument: object) -> None:
        nonlocal calls
        calls += event == "call"

    before = sys.getprofile()
    sys.setprofile(count)
    try:
        run_case(case, course)
    finally:
        sys.setprofile(before)
    return calls


@pytest.mark.parametrize("case", CASES)
def test_work_scales_linearly_with_cluster_size(case: str) -> None:
    small, large = calls_of(case, NODES, VMS), calls_of(case, TIMES * NODES, TIMES * VMS)
    assert large <= MOST * TIMES * small, f"{large / small:.1f} times the work for {TIMES} times the cluster"


@pytest.mark.parametrize("case", ["SAN repaired", "quorum repaired", "half of the nodes drained"])
def test_simultaneous_events_do_not_depend_on_time_slicing(case: str) -> None:
    """Its consequences are calculated once, even if the engine pauses in between."""
    whole, sliced = (CaseRun(lab_of(case, NODES, VMS), limit_seconds=inf) for _ in range(2))
    for seconds, requests in CASES[case](whole.world):
        until_ns = whole.world.now_ns + round(seconds * NANOSECONDS)
        assert advance_to(whole.world, until_ns, whole)
        while not advance_to(sliced.world, until_ns, sliced, lambda: True):
            pass
        whole.ask(requests)
        sliced.ask(requests)
    assert sliced.world.cluster.record() == whole.world.cluster.record()
    assert (sliced.events, sliced.world.last_task) == (whole.events, whole.world.last_task)
