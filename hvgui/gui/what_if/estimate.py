"""Estimates how long an analysis takes, from recorded times and those measured on this computer.

Draining takes much longer than a crash, because it is followed until the last VM has moved. So each kind of scenario
has its own factor compared to the recorded times.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.what_if import WhatIfCase, WhatIfKind
from hvgui.lab.what_if.studies import MOST_WORKERS

_BEGIN_SECONDS, _BEGIN_SECONDS_A_VM = 1.5, 2e-4
"""Time until the worker processes have started and received the lab."""
_LEAST_SECONDS = 0.004
_CRASH_SECONDS_A_VM, _LOAD_SECONDS_A_VM = 5e-5, 6e-5
"""Seconds per VM in the cluster (recorded with 2 to 64 nodes and 4 to 8,000 VMs, see the tests)."""
_DRAIN_SECONDS_A_VM = 0.018
"""Seconds per VM on a node."""

Paces = Mapping[WhatIfKind, float]
_PACED = (WhatIfKind.CRASH, WhatIfKind.DRAIN, WhatIfKind.LOAD)


def _pace_of(case: WhatIfCase) -> WhatIfKind:
    """Return the kind whose speed factor applies to a trial.

    Losing a site or rack counts as a crash of several nodes.
    """
    return WhatIfKind.CRASH if case.kind.is_loss else case.kind


def trial_seconds(case: WhatIfCase, cluster: Cluster) -> float:
    """Return the recorded time for such a scenario."""
    vms = len(cluster.vms)
    if case.kind is WhatIfKind.DRAIN:
        return _LEAST_SECONDS + _DRAIN_SECONDS_A_VM * vms / max(1, len(cluster.nodes))
    return _LEAST_SECONDS + vms * (_CRASH_SECONDS_A_VM if case.kind.is_loss else _LOAD_SECONDS_A_VM)


def work_seconds(cases: Iterable[WhatIfCase], cluster: Cluster, paces: Paces) -> float:
    """Return the total time of these scenarios on one processor."""
    return sum(trial_seconds(case, cluster) * paces.get(_pace_of(case), 1.0) for case in cases)


def expected_seconds(cases: Iterable[WhatIfCase], cluster: Cluster, paces: Paces, workers: int = 0) -> float:
    """Return the expected duration of an analysis. `workers` is 0 for the default number."""
    workers = workers or max(1, min(MOST_WORKERS, os.cpu_count() or 1))
    begin = _BEGIN_SECONDS + _BEGIN_SECONDS_A_VM * len(cluster.vms)
    return begin + work_seconds(cases, cluster, paces) / workers


def measured_paces(took: Iterable[tuple[WhatIfCase, float]], cluster: Cluster) -> dict[WhatIfKind, float]:
    """Return the factor for each kind of scenario from the measured times."""
    here: dict[WhatIfKind, float] = {}
    there: dict[WhatIfKind, float] = {}
    for case, seconds in took:
        kind = _pace_of(case)
        here[kind] = here.get(kind, 0.0) + seconds
        there[kind] = there.get(kind, 0.0) + trial_seconds(case, cluster)
    return {kind: here[kind] / there[kind] for kind in here}


def known_paces(measured: Paces, remembered: Paces) -> dict[WhatIfKind, float]:
    """Return measured factors, then remembered ones. For other kinds, the average of the known factors is used."""
    known = {**remembered, **measured}
    usual = sum(known.values()) / len(known) if known else 1.0
    return {kind: known.get(kind, usual) for kind in _PACED}
