"""Joins the results of a what-if analysis with the assessment of the cluster."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.assessment import Aspect, Assessment
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.what_if import PLACE_KINDS, WhatIfKind, WhatIfOutcome
from hvgui.requests.assessing import FURTHER_OVERLOAD, n_minus_1_of, place_statements, with_statements
from hvgui.requests.spare_capacity import LossResult
from hvgui.requests.storage_names import vm_names

_MOST_TOLD = 3


def with_trials(cluster: Cluster, present: Assessment, outcomes: Sequence[WhatIfOutcome]) -> Assessment:
    """Return the assessment with the simulated answers where its own are missing or different."""
    alone = {
        cluster.nodes[one.case.nodes[0]].name: _result(cluster, one)
        for one in outcomes
        if one.case.kind is WhatIfKind.CRASH and len(one.case.nodes) == 1
    }
    are_all = len(alone) == sum(node.is_up for node in cluster.nodes.values())
    if alone:
        answer, statement = n_minus_1_of(alone)
        if answer != present.n_minus_1 and (answer == "no" or are_all):
            present = replace(with_statements(present.without(Aspect.N_MINUS_1), (statement,)), n_minus_1=answer)
    for kind in PLACE_KINDS:
        what = kind.value.removesuffix(" fails")
        results = [(one.case.place, _result(cluster, one)) for one in outcomes if one.case.kind is kind]
        known = [one for one in present.about(Aspect.SITES) if one.subject == what]
        if results and not any(one.rating.is_trouble for one in known):
            others = tuple(one for one in present.statements if one not in known)
            present = with_statements(replace(present, statements=others), place_statements(what, results))
    if are_all:
        present = replace(present, not_checked=tuple(one for one in present.not_checked if one != FURTHER_OVERLOAD))
    return present


def _result(cluster: Cluster, outcome: WhatIfOutcome) -> LossResult:
    if outcome.refused:
        return LossResult("unknown", "the lab refuses to simulate it")
    if not outcome.has_quorum:
        return LossResult("no", "the cluster loses quorum")
    down = [fate.vm for fate in outcome.clustered_down]
    return LossResult("no", f"no other node restarts {vm_names(cluster, down)}") if down else LossResult("yes")


def present_warnings(present: Assessment) -> Iterator[str]:
    """Return the cluster's current problems, except those that the conclusion of an analysis mentions."""
    troubles = present.without(Aspect.N_MINUS_1, Aspect.SITES, Aspect.POOL).troubles
    yield from (one.sentence for one in troubles[:_MOST_TOLD])
    if len(troubles) > _MOST_TOLD:
        yield f"The overview lists {len(troubles) - _MOST_TOLD:,} more."
