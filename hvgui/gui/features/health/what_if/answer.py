"""The answer for one case: how bad it is, its headline and quiet line, and its remarks.

The outcome has the color. The failure of nodes or of a place has a verdict, whose words are shown as they are.
"""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import (
    NO_SUBJECT,
    Brief,
    Detail,
    Remark,
    as_sentence,
    remark_on,
    rests_on,
    said_once,
    sentences_of,
)
from hvgui.cluster.results.harm_answer import led_by_harm
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import FailureVerdict, ReasonCode, VerdictValue
from hvgui.cluster.results.what_if import VmFate, WhatIfKind, WhatIfOutcome, WhatIfReport
from hvgui.cluster.rules.knowledge.gaps import gap_remedy, gap_subject
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names
from hvgui.exchange.reports.what_if_report import case_clause, fate_sentences, repair_text
from hvgui.gui.features.health.what_if.figures import case_figures
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.style.translate import counted, tr
from hvgui.requests.core.problems import capitalized, vm_names
from hvgui.requests.core.request import node_name
from hvgui.requests.failover_rules.reason_text import volumes_go_offline
from hvgui.requests.verdicts.failure_text import (
    PEAK_NOT_MEASURED,
    failure_headline,
    failure_reason,
    failure_sentence,
    reason_sentence,
)

_MAX_VM_REMARKS = 3
"""Remarks on single VMs. The list of VMs has the rest."""
_COVERED_BY_VERDICT = (Aspect.PROCESSORS, Aspect.RULES, Aspect.NETWORK)
_BY_HARM, _BY_REASONS = 0, 1
"""The two ways to sort cases of one rank. A verdict with reasons is worse, so the two are never compared further."""


def badness_of(outcome: WhatIfOutcome) -> tuple[float, ...]:
    """Return the key by which the worst case is the greatest. Verdicts keep the order that they have elsewhere."""
    verdict = outcome.verdict
    rank = outcome.value.rank
    # The failure of one node comes before that of two which ends no worse, because it's more likely.
    is_single = len(outcome.case.nodes) == 1 and not outcome.case.kind.is_place
    if verdict is not None and verdict.reasons:
        return rank, is_single, _BY_REASONS, *verdict.badness
    harmed = len(outcome.stays_down) + len(outcome.left_behind) + len(outcome.offline_volumes)
    load = 0.0
    if verdict is None:
        load = max((trouble.amount for trouble in outcome.troubles), default=0.0)
    seconds = outcome.repair_seconds or outcome.longest_down_seconds
    return rank, is_single, _BY_HARM, harmed, load, seconds


def only_low_on_memory(outcome: WhatIfOutcome) -> set[NodeId | None]:
    """Return the overloaded nodes whose processors aren't the problem."""
    busy = outcome.nodes_short_of(Aspect.PROCESSORS)
    if outcome.verdict and (overload := outcome.verdict.reason(ReasonCode.OVERLOADED, ReasonCode.PROCESSORS_SHORT)):
        busy.update(overload.nodes)
    return outcome.nodes_short_of(Aspect.MEMORY) - busy


def case_brief(outcome: WhatIfOutcome, cluster: Cluster, report: WhatIfReport | None = None) -> Brief:
    """Return the answer. Its remarks have their own colors, and never change that of the verdict."""
    rating = outcome.rating
    caveats = sorted(outcome.harm.caveats, key=lambda caveat: not caveat.rating.is_trouble)
    reasons = (*_further_reasons(outcome, cluster, rating), *_troubles(outcome), *caveats, *_notes(outcome))
    remarks = list(said_once(reasons))
    if outcome.verdict is not None:
        headline, quiet_line = _words_of_verdict(outcome, outcome.verdict, cluster, report)
    else:
        headline, quiet_line = _words_of_trial(outcome, cluster)
    if not quiet_line and remarks:
        quiet_line = remarks.pop(0).text
    if report is not None and not report.is_complete:
        remarks.insert(0, Remark.note(tr("You canceled the simulation. Other cases may end worse.")))
    return Brief(headline, rating, tuple(remarks), outcome=quiet_line, figures=case_figures(outcome, cluster, rating))


def report_details(report: WhatIfReport, cluster: Cluster) -> tuple[Detail, ...]:
    """Return the links below the answer: what all cases together show, and the assumptions."""
    has_failures = any(outcome.case.kind not in (WhatIfKind.DRAIN, WhatIfKind.LOAD) for outcome in report.outcomes)
    conclusion = sentences_of(report.conclusion) if has_failures else ()
    details = (Detail("Summary", (*conclusion, *report.main_warnings)), rests_on(report.assessment))
    return tuple(detail for detail in with_guesses(Brief("", details=details), cluster).details if detail.lines)


def case_sentence(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    """Return what a case does, with its worst consequence."""
    if outcome.verdict is not None:
        return failure_sentence(cluster, outcome.verdict)
    headline, reason = _words_of_trial(outcome, cluster)
    if outcome.value is VerdictValue.UNKNOWN:
        return f"{headline}. {reason}"
    return f"{headline}."


def _words_of_verdict(
    outcome: WhatIfOutcome, verdict: FailureVerdict, cluster: Cluster, report: WhatIfReport | None
) -> tuple[str, str]:
    """Return the headline and the quiet line for the failure of nodes or of a place."""
    # The headline counts the same VMs as the figure, although a verdict leaves out those that aren't clustered.
    headline = failure_headline(cluster, replace(verdict, offline=outcome.offline or verdict.offline))
    quiet_line = failure_reason(cluster, verdict)
    if verdict.reasons and not (verdict.has_only_known_fault and outcome.harm.risks):
        return headline, quiet_line
    clause = case_clause(outcome.case, cluster)
    if outcome.fates:
        headline = tr("If {case}, {consequence}", case=clause, consequence=_affected_vms_restart(outcome))
    else:
        headline = tr("If {case}, no VM has to restart", case=clause)
        quiet_line = tr("The cluster keeps quorum.")
    if outcome.harm.risks:
        return tr("{promise} if nothing prevents it", promise=headline), outcome.harm.risks[0].text
    is_single = outcome.case.kind is WhatIfKind.CRASH and len(outcome.case.nodes) == 1
    statement = report.node_failure if is_single and report and report.is_complete else None
    if statement is None or statement.reasons:
        return headline, quiet_line
    # This is what the overview says, with its reservation if the peak load wasn't measured.
    if statement.at_present_load:
        return statement.title, f"{headline}. {PEAK_NOT_MEASURED}"
    return statement.title, f"{headline}."


def _words_of_trial(outcome: WhatIfOutcome, cluster: Cluster) -> tuple[str, str]:
    """Return the headline of a case without a verdict, and its reason if that isn't among the remarks."""
    clause = case_clause(outcome.case, cluster)
    if outcome.refused and outcome.harm.fails:
        return tr("{node} can't be drained", node=node_name(cluster, outcome.case.nodes[0])), outcome.refused
    if outcome.refused:
        return tr("The lab can't simulate that {case}", case=clause), outcome.refused
    if outcome.value is VerdictValue.UNKNOWN:
        return tr("It isn't known what happens if {case}", case=clause), as_sentence(capitalized(outcome.doubt))
    harm = _harm(outcome, cluster) or _price_of_drain(outcome, cluster)
    consequence = harm or _price(outcome, cluster) or _good_end(outcome)
    return tr("If {case}, {consequence}", case=clause, consequence=consequence), _reason_of_trial(outcome)


def _reason_of_trial(outcome: WhatIfOutcome) -> str:
    if outcome.harm.fails:
        return tr("The node won't be empty. Trying it shows why.")
    if outcome.case.kind is not WhatIfKind.LOAD:
        return ""
    if outcome.left_behind:
        return outcome.left_behind[0].why
    return "" if outcome.troubles else tr("No node becomes overloaded.")


def _harm(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    if not outcome.has_quorum:
        return tr("the cluster stops because it loses quorum")
    if outcome.offline_volumes:
        return volumes_go_offline(cluster, outcome.offline_volumes)
    if outcome.cut_off and not outcome.clustered_down:
        return _about_vms(cluster, outcome.cut_off, "{names} loses its network", "{names} lose their network")
    return _about_vms(
        cluster, outcome.clustered_down or outcome.stays_down, "{names} stays offline", "{names} stay offline"
    )


def _price(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    if outcome.left_behind and outcome.case.kind is WhatIfKind.LOAD:
        singular = "{names} doesn't get enough processor time"
        plural = "{names} don't get enough processor time"
        return _about_vms(cluster, outcome.left_behind, singular, plural)
    if not outcome.has_room_for_repair:
        return tr("all volumes stay online, but there is no room to rebuild the drive")
    troubled = outcome.nodes_short_of(Aspect.PROCESSORS)
    if nodes := [node for node in outcome.overloaded if node in troubled]:
        return _are_overloaded(cluster, nodes)
    if outcome.troubles:
        return tr("all VMs keep running, but there is a new problem")
    return ""


def _price_of_drain(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    harm = outcome.harm
    if harm.fails:
        return _about_vms(cluster, outcome.left_behind, "{names} can't move", "{names} can't move")
    if harm.vms:
        headline = led_by_harm(Brief("", Rating.GOOD), harm).sentence
        return headline.replace("Clients of", "the clients of", 1)
    return tr("a known fault puts it at risk") if harm.risks else ""


def _good_end(outcome: WhatIfOutcome) -> str:
    if outcome.case.kind is WhatIfKind.LOAD:
        return tr("every VM still gets enough processor time")
    if outcome.case.kind is WhatIfKind.DRAIN:
        if outcome.back_count:
            return tr("its VMs move to other nodes unnoticed")
        return tr("no VM has to move")
    if outcome.fates:
        return tr("all volumes stay online, and {restart}", restart=_affected_vms_restart(outcome))
    return tr("all volumes stay online")


def _affected_vms_restart(outcome: WhatIfOutcome) -> str:
    return counted(len(outcome.fates), "the affected VM restarts", "the {count} affected VMs restart")


def _are_overloaded(cluster: Cluster, nodes: Sequence[NodeId]) -> str:
    names = list_names([node_name(cluster, node) for node in nodes])
    return counted(len(nodes), "{names} is overloaded", "{names} are overloaded", names=names)


def _about_vms(cluster: Cluster, fates: Sequence[VmFate], singular: str, plural: str) -> str:
    if fates:
        return counted(len(fates), singular, plural, names=vm_names(cluster, [fate.vm for fate in fates]))
    return ""


def _further_reasons(outcome: WhatIfOutcome, cluster: Cluster, rating: Rating) -> Iterator[Remark]:
    """Yield what the sentence leaves out: how to settle a doubt, other reasons, and why VMs stay offline."""
    verdict = outcome.verdict
    if verdict is not None and verdict.reasons:
        if (gap := verdict.reasons[0].gap) is not None:
            yield Remark(Rating.UNKNOWN, gap_remedy(cluster, gap), "not-read", gap_subject(cluster, gap))
        for reason in verdict.reasons[1:]:
            if reason.code is not ReasonCode.KNOWN_FAULT:  # The caveats have those.
                yield Remark(
                    reason.code.verdict.rating, reason_sentence(cluster, reason), reason.code.value, NO_SUBJECT
                )
    elif outcome.doubt and outcome.value is not VerdictValue.UNKNOWN:
        yield Remark(
            Rating.UNKNOWN,
            tr("The result isn't certain, because {doubt}.", doubt=outcome.doubt),
            "not-certain",
            THE_CLUSTER,
        )
    elif outcome.doubt:
        harm = _harm(outcome, cluster) or _price(outcome, cluster)
        if harm:
            yield Remark(
                Rating.WARNING,
                tr("With the values that the lab assumes, {harm}.", harm=harm),
                "harm-if-assumed",
                THE_CLUSTER,
            )
    if outcome.has_quorum and not outcome.is_survived:
        yield from _other_consequences(outcome, cluster, rating)


def _other_consequences(outcome: WhatIfOutcome, cluster: Cluster, rating: Rating) -> Iterator[Remark]:
    """Yield what else the picture shows, because a negative verdict only names its main reason."""
    if outcome.verdict is None or outcome.verdict.reason(ReasonCode.NO_HOST, ReasonCode.NO_MEMORY):
        sentences, _ = fate_sentences(replace(outcome, fates=outcome.clustered_down), cluster, _MAX_VM_REMARKS)
        yield from (Remark(rating, sentence, "interrupted", NO_SUBJECT) for sentence in sentences)
    if unclustered := [fate for fate in outcome.stays_down if not fate.is_clustered]:
        singular = "{names} isn't clustered, so it stays offline."
        plural = "{names} aren't clustered, so they stay offline."
        yield Remark(Rating.WARNING, _about_vms(cluster, unclustered, singular, plural), "not-clustered", THE_CLUSTER)
    low_on_memory = only_low_on_memory(outcome)
    if overloaded := [node for node in outcome.overloaded if node not in low_on_memory]:
        yield Remark(Rating.WARNING, f"{_are_overloaded(cluster, overloaded)}.", "overloaded", THE_CLUSTER)


def _troubles(outcome: WhatIfOutcome) -> Iterator[Remark]:
    """Yield the worst trouble of each kind that the verdict doesn't tell."""
    if not outcome.is_survived:
        return
    for aspect in Aspect:
        troubles = outcome.troubles_about(aspect)
        is_in_verdict = outcome.verdict is not None and aspect in _COVERED_BY_VERDICT
        if is_in_verdict or not troubles:
            continue
        worst = max(troubles, key=lambda trouble: trouble.amount)
        others = len(troubles) - 1
        more = counted(others, "There is {count} more problem like this.", "There are {count} more problems like this.")
        yield remark_on(worst, f"{worst.forecast} {more}" if others else worst.forecast)


def _notes(outcome: WhatIfOutcome) -> Iterator[Remark]:
    """Yield how long a drain interrupts the VMs, and how long the pool needs."""
    if outcome.case.kind is WhatIfKind.DRAIN and outcome.back_count:
        span = outcome.longest_downtime_text
        yield Remark.note(tr("The longest pause of a VM is {span}.", span=span))
    if outcome.case.drive is not None and outcome.is_survived:
        yield Remark.note(repair_text(outcome))
