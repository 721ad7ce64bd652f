"""The HTML report of a what-if analysis: the verdict, a matrix of node pairs and a table of all trials."""

import re
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import sentences_of
from hvgui.cluster.results.harm import NO_HARM
from hvgui.cluster.results.harm_answer import clients_sentences
from hvgui.cluster.results.verdict import VerdictValue
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind, WhatIfOutcome, WhatIfReport, outcomes_of
from hvgui.cluster.rules.knowledge.assumed_figures import (
    stand_in_note,
    vms_with_stand_in,
)
from hvgui.cluster.rules.storage.pool_health import drive_name
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked, with_boot_mark
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.exchange.reports.rendering import render
from hvgui.requests.checks.storage.pool_checks import rounded
from hvgui.requests.core.problems import capitalized, vm_names
from hvgui.requests.core.request import node_name, vm_name
from hvgui.requests.failover_rules.reason_text import volumes_go_offline

_MAX_NAMED_DRAINS = 4
_MAX_RISKS = 12
"""Known faults among the warnings. Each trial has all of its own."""
MAX_FATES = 200
"""Maximum VMs listed per trial. The rest are counted."""


class TrialRow(NamedTuple):
    """A trial as the reports show it."""

    title: str
    cells: tuple[str, ...]
    details: list[str]
    """Why the trial was refused, and why VMs stay offline or can't be moved."""


def what_if_html(report: WhatIfReport, cluster: Cluster, caveat: str = "") -> Iterator[str]:
    """Generate the HTML file in chunks. `cluster` is the one that was examined, and supplies the names."""
    answer, *reasons = sentences_of(report.conclusion) or ("",)
    return render(
        "what_if.html",
        caveat=caveat,
        stand_ins=stand_in_note(cluster),
        report=report,
        conclusion=answer,
        remarks=(*reasons, *report.warnings),
        room=_spare_capacity_text(report, cluster),
        pairs=pair_matrix(report, cluster),
        trials=trial_rows(cluster, report.outcomes),
    )


def case_title(outcome: WhatIfOutcome, cluster: Cluster) -> str:
    """Return a trial in words: `NODE1 and NODE2 fail`."""
    case = outcome.case
    if case.kind is WhatIfKind.LOAD:
        return f"{case.load_factor - 1.0:.0%} higher load"
    return title_of(case, cluster)


def case_clause(case: WhatIfCase, cluster: Cluster) -> str:
    """Return what follows "If": `NODE1 and NODE2 fail`, or `the site North fails`."""
    if case.kind is WhatIfKind.LOAD:
        return f"the load rises by {round((case.load_factor - 1.0) * 100)} %"
    if case.kind is WhatIfKind.DRAIN:
        return f"{node_name(cluster, case.nodes[0])} is drained"
    if case.kind.is_place:
        return f"the {case.kind.place_kind} {case.place} fails"
    are_several = len(case.nodes) > 1 or case.kind is WhatIfKind.NODE_AND_DRIVE
    return f"{failed_names(case, cluster)} {'fail' if are_several else 'fails'}"


def title_of(case: WhatIfCase, cluster: Cluster) -> str:
    """Return the case as a title. The name of a node keeps its spelling."""
    clause = case_clause(case, cluster)
    begins_with_node = case.kind in (WhatIfKind.CRASH, WhatIfKind.NODE_AND_DRIVE, WhatIfKind.DRAIN)
    return clause if begins_with_node else capitalized(clause)


def failed_names(case: WhatIfCase, cluster: Cluster) -> str:
    """Return the nodes and the drive that fail in a trial: `NODE1 and drive 3 of NODE2`."""
    names = []
    if case.kind.is_loss:
        names += [node_name(cluster, node) for node in case.nodes]
    if case.drive:
        names.append(drive_name(cluster, case.drive))
    return " and ".join(names)


def repair_text(outcome: WhatIfOutcome) -> str:
    """Return whether there is room to rebuild a failed drive, and how long that takes."""
    if not outcome.has_room_for_repair:
        return "The pool has no room to rebuild the drive, so its volumes stay degraded until it's replaced."
    if outcome.repair_seconds is None:
        return "The pool has room to rebuild the drive, but its volumes stay degraded while a node is away."
    time = format_seconds(rounded(outcome.repair_seconds))
    text = f"The pool has room to rebuild the drive, and is healthy again after an estimated {time}"
    if outcome.is_repair_speed_assumed:
        return f"{text}, at a speed that is only assumed."
    return f"{text}."


def pool_sentences(outcome: WhatIfOutcome, cluster: Cluster) -> list[str]:
    """Return what a trial does to the pool: the volumes that go offline, or else the repair of its drive."""
    if outcome.refused or not outcome.has_quorum:
        return []
    if outcome.offline_volumes:
        return [f"{volumes_go_offline(cluster, outcome.offline_volumes)}."]
    return [] if outcome.case.drive is None else [repair_text(outcome)]


def _incomplete_drains(cluster: Cluster, drains: Sequence[WhatIfOutcome]) -> Iterator[str]:
    """Yield sentences on the drains that are refused or don't empty their node."""
    incomplete = [drain for drain in drains if drain.left_behind or drain.refused]
    names = [cluster.nodes[drain.case.nodes[0]].name for drain in incomplete]
    refusals = {drain.refused for drain in incomplete}
    if len(incomplete) > 1 and len(refusals) == 1 and incomplete[0].refused:
        yield f"{list_names(names, _MAX_NAMED_DRAINS)} can't be drained. {incomplete[0].refused}"
        return
    for name, drain in zip(names[:_MAX_NAMED_DRAINS], incomplete, strict=False):
        if drain.refused:
            yield f"{name} can't be drained. {drain.refused}"
        else:
            vms = [fate.vm for fate in drain.left_behind]
            yield f"A drain won't empty {name}: {vm_names(cluster, vms)} will stay on it."
    if rest := names[_MAX_NAMED_DRAINS:]:
        yield f"A drain won't empty {list_names(rest, word='or')} either."


def _shortfalls(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> Iterator[str]:
    """Yield sentences on drains that are incomplete or interrupt clients, and on VMs that a higher load starves."""
    drains = outcomes_of(outcomes, WhatIfKind.DRAIN)
    yield from _incomplete_drains(cluster, drains)
    harm = NO_HARM.with_vms(entry for drain in drains for entry in drain.harm.vms)
    if harm.vms:
        yield clients_sentences(harm, is_real=is_imported(cluster), when=" a drain")
    # Most faults endanger several cases.
    subjects = {risk.text: outcome.case.kind for outcome in outcomes for risk in outcome.harm.risks}
    for text, kind in islice(subjects.items(), _MAX_RISKS):
        yield f"{'Drains' if kind is WhatIfKind.DRAIN else 'Restarts'} are at risk. {text}"
    for outcome in outcomes_of(outcomes, WhatIfKind.LOAD):
        if outcome.left_behind:
            starved = vm_names(cluster, [fate.vm for fate in outcome.left_behind])
            yield f"With {case_title(outcome, cluster)}, {starved} won't get enough processor time."


def _is_everyday_case(case: WhatIfCase) -> bool:
    return len(case.nodes) <= 1 and not case.kind.is_place and not case.drive


def trial_warnings(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> Iterator[str]:
    """Return a sentence for each kind of problem caused by the failure or drain of one node, or by higher load."""
    yield from _shortfalls(cluster, outcomes)
    everyday = [outcome for outcome in outcomes if _is_everyday_case(outcome.case)]
    all_troubles = [(trouble, outcome) for outcome in everyday for trouble in outcome.troubles]
    for aspect in Aspect:
        troubles = [(trouble, outcome) for trouble, outcome in all_troubles if trouble.aspect is aspect]
        if not troubles:
            continue
        trouble, worst = max(troubles, key=lambda pair: pair[0].amount)
        opening = "With" if worst.case.kind is WhatIfKind.LOAD else "If"
        sentence = f"{opening} {case_title(worst, cluster)}, {trouble.forecast}"
        other_count = len({outcome.case for _, outcome in troubles}) - 1
        if other_count == 1:
            sentence += " 1 other case has this problem."
        elif other_count:
            sentence += f" {other_count} other cases have this problem."
        yield sentence


def trial_rows(cluster: Cluster, outcomes: Sequence[WhatIfOutcome]) -> list[TrialRow]:
    """Return the rows of the table of trials."""
    return [
        TrialRow(case_title(outcome, cluster), trial_cells(outcome, cluster), _details(outcome, cluster))
        for outcome in outcomes
    ]


def _spare_capacity_text(report: WhatIfReport, cluster: Cluster) -> str:
    room = report.room
    if room is None:
        return ""
    name = vm_name(cluster, room.like)
    size = format_bytes(room.memory_bytes)
    if not room.is_known:
        return f"an unknown number of virtual machines like {name} ({size})"
    return f"{room.in_all} more virtual machines like {name} ({size}), {room.covered_text} of them with N-1 capacity"


def pair_matrix(report: WhatIfReport, cluster: Cluster) -> list[tuple[str, list[WhatIfOutcome | None]]]:
    """Return each node's name with the outcome of its failure together with each node, if any pair was tried."""
    crashes = {outcome.case.nodes: outcome for outcome in outcomes_of(report.outcomes, WhatIfKind.CRASH)}
    if all(len(failed) <= 1 for failed in crashes):
        return []
    nodes = sorted({node for outcome in report.outcomes for node in outcome.case.nodes})
    return [
        (node_name(cluster, first), [crashes.get(tuple(sorted({first, second}))) for second in nodes])
        for first in nodes
    ]


def has_assumed_figures(outcome: WhatIfOutcome, cluster: Cluster) -> bool:
    """Return whether the figures of a trial get the mark of assumed values."""
    if outcome.value is VerdictValue.UNKNOWN:
        reasons = () if outcome.verdict is None else outcome.verdict.reasons
        return bool(outcome.doubt) or any(reason.gap is not None for reason in reasons)
    # A known fault gives the answer its color, but makes no figure more certain.
    if outcome.case.kind is WhatIfKind.DRAIN and outcome.doubt:
        return True
    return not vms_with_stand_in(cluster, Input.VM_MEMORY).isdisjoint(fate.vm for fate in outcome.fates)


def trial_cells(outcome: WhatIfOutcome, cluster: Cluster) -> tuple[str, ...]:
    """Return a trial's VMs, those that stay offline, the longest downtime, clients, overloaded nodes and duration."""
    if outcome.refused:
        return ("refused", "", "", "", "", "")
    down = str(len(outcome.offline))
    if not outcome.has_quorum:
        down += ", no quorum"
    longest_downtime = duration = ""
    if outcome.is_anything_back:
        duration = outcome.duration_text
        has_boot = outcome.case.kind is not WhatIfKind.DRAIN and outcome.back_count > 0
        longest_downtime = with_boot_mark(outcome.longest_downtime_text, has_boot)
    if outcome.case.kind is WhatIfKind.DRAIN and outcome.back_count:
        duration = marked(duration, has_assumed_figures(outcome, cluster))
    overloaded = ", ".join(node_name(cluster, node) for node in outcome.overloaded)
    return str(len(outcome.fates)), down, longest_downtime, outcome.clients_text, overloaded, duration


def _details(outcome: WhatIfOutcome, cluster: Cluster) -> list[str]:
    lines = [outcome.refused] if outcome.refused else pool_sentences(outcome, cluster)
    if outcome.doubt:
        lines.append(f"The result isn't certain, because {outcome.doubt}.")
    lines += (caveat.text for caveat in outcome.harm.caveats)
    sentences, left_out = fate_sentences(outcome, cluster, MAX_FATES)
    lines += sentences
    if left_out:
        lines.append(f"and {left_out} more")
    return lines


def fate_sentences(outcome: WhatIfOutcome, cluster: Cluster, limit: int) -> tuple[list[str], int]:
    """Return up to `limit` sentences on why VMs stay offline or behind, and the number of VMs that they leave out.

    VMs with the same reason share a sentence, if its wording also fits a plural subject.
    """
    groups: dict[tuple[str, bool], list[str]] = {}
    for fate in (*outcome.stays_down, *outcome.left_behind):
        name = vm_name(cluster, fate.vm)
        why = fate.why or f"{name} stays offline."
        rest = why.removeprefix(f"{name} ")
        is_shared = rest != why and rest.startswith("can't ") and not re.search(r"\b[Ii]ts?\b", rest)
        groups.setdefault((rest if is_shared else why, is_shared), []).append(name)
    sentences: list[str] = []
    left_out = 0
    for (text, is_shared), names in groups.items():
        if len(sentences) >= limit:
            left_out += len(names)
        elif is_shared:
            sentences.append(f"{list_names(names, limit)} {text}")
        else:
            sentences.append(text)
    return sentences, left_out
