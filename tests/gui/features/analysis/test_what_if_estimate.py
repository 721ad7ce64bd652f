"""The estimated duration of a study, checked against recorded timings. No test here reads a clock."""

from __future__ import annotations

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.exchange.building.samples import sample
from hvgui.gui.features.analysis.what_if.form import (
    FailureChoice,
    expected_seconds,
    known_paces,
    measured_paces,
    work_seconds,
)

CRASH, DRAIN, LOAD = WhatIfKind.CRASH, WhatIfKind.DRAIN, WhatIfKind.LOAD
RECORDED = {
    "small-business": {(CRASH, 1): 0.015, (CRASH, 2): 0.006, (DRAIN, 1): 0.077, (LOAD, 0): 0.012},
    "r2-maximum": {(CRASH, 1): 0.058, (CRASH, 2): 0.087, (DRAIN, 1): 1.453, (LOAD, 0): 0.059},
    "todays-maximum": {(CRASH, 1): 0.266, (CRASH, 2): 0.377, (DRAIN, 1): 1.681, (LOAD, 0): 0.572},
}
"""Mean processor time of a trial in seconds, by kind and number of nodes involved."""


def took(case: WhatIfCase, name: str, slower: float = 1.0) -> float:
    return RECORDED[name][(case.kind, len(case.nodes))] * slower


def is_near(estimate: float, seconds: float, factor: float) -> bool:
    """Whether they are within that factor, or both so short that the window just says "a few seconds"."""
    return max(estimate, seconds) < 5.0 or seconds / factor < estimate < seconds * factor


@pytest.mark.parametrize("name", RECORDED)
def test_initial_estimate_is_within_a_factor_of_1_5(name: str) -> None:
    cluster = Cluster(sample(name))
    cases = FailureChoice().cases(cluster)
    whole = sum(took(case, name) for case in cases)
    foretold = expected_seconds(cases, cluster, {}, workers=1) - expected_seconds((), cluster, {}, workers=1)
    assert is_near(foretold, whole, 1.5)
    assert expected_seconds(cases, cluster, {}, workers=4) < expected_seconds(cases, cluster, {}, workers=1)


@pytest.mark.parametrize("name", RECORDED)
def test_measured_trials_correct_the_estimate_on_a_slow_machine(name: str) -> None:
    cluster = Cluster(sample(name))
    cases = FailureChoice().cases(cluster)
    crashes = [case for case in cases if case.kind is CRASH]
    left = [case for case in cases if case.kind is not CRASH]
    measured = measured_paces([(case, took(case, name, 4.0)) for case in crashes], cluster)
    assert set(measured) == {CRASH}
    rest = sum(took(case, name, 4.0) for case in left)
    # Drains come last and take longest, so the mean of the earlier crashes doesn't predict them.
    assert is_near(work_seconds(left, cluster, known_paces(measured, {})), rest, 2.5)
    known = known_paces({}, measured_paces([(case, took(case, name, 4.0)) for case in cases], cluster))
    whole = sum(took(case, name, 4.0) for case in cases)
    assert work_seconds(cases, cluster, known) == pytest.approx(whole)


def test_new_measurements_outweigh_remembered_ones() -> None:
    assert known_paces({CRASH: 2.0}, {CRASH: 9.0, DRAIN: 4.0}) == {CRASH: 2.0, DRAIN: 4.0, LOAD: 3.0}
    assert known_paces({}, {}) == {CRASH: 1.0, DRAIN: 1.0, LOAD: 1.0}
