"""Rates the outcome of a simulated failure.

A trial only shows what happens at the present load. The verdict also considers the usual peak load, and facts that an
import couldn't read.
"""

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGap, Question
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    OF_LOAD,
    OF_MEMORY_LOAD,
    Reason,
    ReasonCode,
)
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome
from hvgui.cluster.rules.knowledge.gaps import doubts, doubts_on_moving, gap_clause
from hvgui.cluster.rules.storage.storage_access import offline_pool_luns
from hvgui.lab.failures.verdicts import verdict_of_trial
from hvgui.requests.core.problems import capitalized
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.failures import FailureVerdicts

QUESTIONS_OF_KINDS = {
    WhatIfKind.LOAD: (Question.FAILOVER,),
    WhatIfKind.DRIVE: (Question.STORAGE,),
    WhatIfKind.NODE_AND_DRIVE: (Question.STORAGE, Question.FAILOVER, Question.QUORUM),
}
"""For the cases without a verdict, other than drains: the questions for which missing facts make them uncertain."""


def with_verdict(verdicts: FailureVerdicts, outcome: WhatIfOutcome) -> WhatIfOutcome:
    """Return an outcome with its verdict, if it's a failure that gets one.

    The trial had the load of one moment. Where all VMs restart, the verdict's load at the usual peak replaces that.
    """
    failure = outcome.case.failure
    if failure is None:
        if outcome.case.drive is not None and not outcome.refused:
            offline = {*outcome.offline_volumes, *offline_pool_luns(verdicts.cluster)}
            outcome = replace(outcome, offline_volumes=tuple(sorted(offline)))
        gaps = _doubts_on(verdicts.cluster, outcome.case)
        if gaps:
            return replace(outcome, doubt=gap_clause(verdicts.cluster, gaps[0]))
        return outcome
    if outcome.verdict is not None:
        return outcome
    verdict = verdict_of_trial(verdicts, outcome, verdicts.loss_of(failure))
    if not outcome.is_survived:
        return replace(outcome, verdict=verdict)
    # Replace the trial's processor overloads with those at the peak. Nodes that are low on memory stay overloaded.
    troubles = [trouble for trouble in outcome.troubles if trouble.aspect is not Aspect.PROCESSORS]
    low_on_memory = outcome.nodes_short_of(Aspect.MEMORY)
    busy_now = outcome.nodes_short_of(Aspect.PROCESSORS)
    overloaded = set(outcome.overloaded) - (busy_now - low_on_memory)
    if load := verdict.reason(*OF_LOAD):
        troubles.insert(0, _load_statement(verdicts.cluster, load))
        overloaded.update(load.nodes)
    return replace(outcome, verdict=verdict, troubles=tuple(troubles), overloaded=tuple(sorted(overloaded)))


def _doubts_on(cluster: Cluster, case: WhatIfCase) -> tuple[FactGap, ...]:
    """Return the doubts on a case that gets no verdict. Those on a drain are the same as in its own forecast."""
    if case.kind is WhatIfKind.DRAIN:
        leaving = {vm for node in case.nodes for vm in cluster.vms_on(node)}
        return doubts_on_moving(cluster, leaving)
    return doubts(cluster, *QUESTIONS_OF_KINDS.get(case.kind, ()))


def _load_statement(cluster: Cluster, load: Reason) -> Statement:
    sentence = f"{reason_clause(cluster, load)}."
    aspect = Aspect.MEMORY if load.code in OF_MEMORY_LOAD else Aspect.PROCESSORS
    if load.code is not ReasonCode.OVERLOADED:
        sentence = capitalized(sentence)
        return Statement(
            aspect,
            load.code.verdict.rating,
            "The other nodes are overloaded",
            sentence,
            sentence,
            subject=WHOLE_CLUSTER,
            amount=load.share,
        )
    node = cluster.nodes[load.nodes[0]]
    return Statement(
        aspect, Rating.WARNING, f"{node.name} is overloaded", sentence, sentence, node.name, load.share, node.id
    )
