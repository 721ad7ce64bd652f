"""The answer of a what-if analysis in few words: one sentence, the worst findings, and the reasoning behind a link."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import Brief, Detail, Remark, brief_of, rests_on, sentences_of
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    VerdictValue,
)
from hvgui.cluster.results.what_if import WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.rules.gaps import gap_remedy
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.reports.what_if_report import repair_text
from hvgui.gui.features.analysis.what_if.outcomes import case_text
from hvgui.gui.features.analysis.what_if.results import verdict_of
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.problems import vm_names
from hvgui.requests.failover_rules.reason_text import volumes_go_offline
from hvgui.requests.verdicts.failure_text import (
    failure_sentence,
    if_they_fail,
)
from hvgui.requests.verdicts.failures import worst_of

_MAX_ALONE = 3
"""Failures of one node or drive that get a finding each. Of every other kind, the worst stands for all."""


def analysis_brief(report: WhatIfReport, cluster: Cluster, whole: int) -> Brief:
    """Return the answer. `whole`: the number of scenarios that were requested."""
    verdict, tone = verdict_of(report)
    example = main_outcome(report)
    failed = [outcome for outcome in _worst_first(report) if not outcome.is_survived and outcome is not example]
    remarks = [
        *_canceled(report, whole),
        *_failures([outcome for outcome in failed if _is_alone(outcome)], cluster, Rating.BAD, _MAX_ALONE),
        *_beyond_the_trials(report, cluster),
        *_unclustered(report, cluster),
        *_failures([outcome for outcome in failed if outcome.case.kind.is_place], cluster, Rating.WARNING),
        *_without_repair(report),
        *_warnings(report),
        *_pool_doubt(report),
    ]
    if example is None or _is_alone(example) or example.case.kind.is_place:
        double = [outcome for outcome in failed if not _is_alone(outcome) and not outcome.case.kind.is_place]
        remarks += _failures(double, cluster, Rating.WARNING)
    details = (Detail("Why?", sentences_of(report.conclusion)), rests_on(report.assessment))
    brief = brief_of(_sentence(report, verdict, example, cluster), Rating(tone), remarks, details)
    # The remarks have their own colors. That of the sentence is the verdict's, as in every other place.
    brief = with_guesses(brief, cluster)
    is_open = not report.is_complete and Rating(tone) is Rating.GOOD
    return replace(brief, rating=Rating(tone)) if report.has_single_failures and not is_open else brief


def main_outcome(report: WhatIfReport) -> WhatIfOutcome | None:
    """Return the scenario that the sentence is about: the worst of the smallest failures that aren't sustained."""
    if (stated := report.node_failure) and report.has_single_failures and stated.reasons:
        return report.of_nodes(WhatIfKind.CRASH, stated.worst.nodes)
    failed = [outcome for outcome in _worst_first(report) if not outcome.is_survived]
    crashes = [outcome for outcome in failed if outcome.case.kind is WhatIfKind.CRASH]
    if not any(outcome.case.kind is WhatIfKind.CRASH for outcome in report.outcomes):
        return next(iter(failed), None)
    # A larger failure doesn't explain a verdict that is about a smaller one.
    return None if report.has_single_failures else next(iter(crashes), None)


def _worst_first(report: WhatIfReport) -> list[WhatIfOutcome]:
    def order(outcome: WhatIfOutcome) -> tuple[bool, int, bool, int]:
        size = len(outcome.case.nodes) if outcome.case.kind is WhatIfKind.CRASH else 0
        return not _is_alone(outcome), size, outcome.has_quorum, -len(outcome.stays_down)

    losses = (found for found in report.outcomes if found.case.kind.is_loss or found.case.kind is WhatIfKind.DRIVE)
    return sorted(losses, key=order)


def _is_alone(outcome: WhatIfOutcome) -> bool:
    return outcome.case.kind in (WhatIfKind.CRASH, WhatIfKind.DRIVE) and len(outcome.case.nodes) == 1


def _sentence(report: WhatIfReport, verdict: str, example: WhatIfOutcome | None, cluster: Cluster) -> str:
    stated = report.node_failure if report.has_single_failures else None
    if stated is not None and stated.value is VerdictValue.UNKNOWN:
        return f"{verdict}: {stated.reasons[0].text}."
    if example is not None and not example.is_survived:
        return tr("{verdict}: if {case}.", verdict=verdict, case=_case_and_damage(example, cluster))
    if stated is not None and stated.reasons:
        return f"{verdict}: {if_they_fail(cluster, stated.worst)}, {stated.reasons[0].text}."
    crashes = (found for found in report.outcomes if found.case.kind is WhatIfKind.CRASH)
    sustained = [found for found in crashes if len(found.case.nodes) <= report.survives]
    longest_seconds = max((found.longest_down_seconds for found in sustained), default=0.0)
    if not longest_seconds:
        return f"{verdict}."
    words = "{verdict}: after a failure, clustered VMs run again within {span}."
    return tr(words, verdict=verdict, span=format_seconds(longest_seconds))


def _case_and_damage(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    """Return `HV04 fails, APP07 stays offline`."""
    case = case_text(outcome.case, cluster)
    if outcome.case.kind.is_place or outcome.case.kind is WhatIfKind.DRIVE:
        case = case[:1].lower() + case[1:]
    return f"{case}, {_damage(outcome, cluster)}"


def _damage(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    if outcome.refused:
        return tr("the result is unknown, because that can't be simulated")
    if not outcome.has_quorum:
        return tr("the cluster stops because it loses quorum")
    if outcome.offline_volumes:
        return volumes_go_offline(cluster, outcome.offline_volumes)
    if down := [fate.vm for fate in outcome.clustered_down]:
        return counted(len(down), "{names} stays offline", "{names} stay offline", names=vm_names(cluster, down))
    cut_off = [fate.vm for fate in outcome.cut_off]
    one, many = "{names} restarts without its network", "{names} restart without their network"
    return counted(len(cut_off), one, many, names=vm_names(cluster, cut_off))


def _failures(failed: Sequence[WhatIfOutcome], cluster: Cluster, rating: Rating, most: int = 1) -> Iterator[Remark]:
    texts = [tr("If {case}.", case=_case_and_damage(outcome, cluster)) for outcome in failed[:most]]
    if rest := len(failed) - len(texts):
        one, many = "{count} similar scenario also ends badly.", "{count} similar scenarios also end badly."
        texts[-1] += f" {counted(rest, one, many)}"
    return (Remark(rating, text) for text in texts)


def _canceled(report: WhatIfReport, whole: int) -> Iterator[Remark]:
    if not report.is_complete:
        words = "Canceled after {tried} of {whole} scenarios. The others may end worse."
        yield Remark(Rating.WARNING, tr(words, tried=f"{len(report.outcomes):,}", whole=f"{whole:,}"))


def _beyond_the_trials(report: WhatIfReport, cluster: Cluster) -> Iterator[Remark]:
    """Return what settles an unknown verdict, or why the load allows no further node to fail."""
    outcomes = (outcome for outcome in report.outcomes if outcome.is_survived and not outcome.is_sustained)
    verdicts = [outcome.verdict for outcome in outcomes if outcome.verdict and not outcome.case.kind.is_place]
    if not verdicts:
        return
    worst = worst_of(verdicts)
    if (gap := worst.reasons[0].gap) is not None:
        yield Remark(Rating.UNKNOWN, gap_remedy(cluster, gap))
    elif len(worst.failure.nodes) > 1:
        yield Remark(Rating.WARNING, failure_sentence(cluster, worst))


def _unclustered(report: WhatIfReport, cluster: Cluster) -> Iterator[Remark]:
    vms = sorted({fate.vm for outcome in report.outcomes for fate in outcome.stays_down if not fate.is_clustered})
    if vms:
        one = "{names} isn't clustered, and stays offline if its node fails."
        many = "{names} aren't clustered, and stay offline if their nodes fail."
        yield Remark(Rating.WARNING, counted(len(vms), one, many, names=vm_names(cluster, vms)))


def _without_repair(report: WhatIfReport) -> Iterator[Remark]:
    drives = (outcome for outcome in report.outcomes if outcome.case.kind is WhatIfKind.DRIVE)
    if (found := next((outcome for outcome in drives if not outcome.has_room_for_repair), None)) is not None:
        yield Remark(Rating.WARNING, repair_text(found))


def _warnings(report: WhatIfReport) -> Iterator[Remark]:
    ratings = {statement.sentence: statement.rating for statement in report.assessment.statements}
    return (Remark(ratings.get(sentence, Rating.WARNING), sentence) for sentence in report.main_warnings)


def _pool_doubt(report: WhatIfReport) -> Iterator[Remark]:
    return (Remark(statement.rating, statement.sentence) for statement in report.assessment.about(Aspect.POOL))
