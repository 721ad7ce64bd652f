"""The cards of the health check: if a node fails, if a drive, the storage or a site fails, a patch night, growth."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import PATH_STATES, FactGap, Question, Topic
from hvgui.cluster.results.maintenance_plan import FindingKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    OF_RULE_ALONE,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.gaps import doubts, gap_clause, open_faults
from hvgui.cluster.rules.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.pool_health import Loss, outlook
from hvgui.cluster.rules.quorum import places
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.findings.growth import growth_card
from hvgui.lab.maintenance.night import Tried
from hvgui.lab.what_if.analysis import fault_domain_cases
from hvgui.requests.checks.drain_checks import not_clustered
from hvgui.requests.checks.storage_checks import vms_on_san
from hvgui.requests.core.problems import capitalized
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.findings.parts import CRITICAL, INFO, WARNING, about, count_of, of_cluster, of_vms, some_vms
from hvgui.requests.health.report import HealthCard, HealthFinding, HealthFix, Urgency
from hvgui.requests.verdicts.failure_text import (
    state_each_place,
)

_NODE, _NIGHT = "If a node fails", "In a patch night"
_NIGHT_TROUBLES = {
    FindingKind.NO_QUORUM: "Quorum is lost",
    FindingKind.TOO_LONG: "It exceeds the window",
    FindingKind.RULE: "A rule is broken",
    FindingKind.LONG_BLACKOUT: "Clients notice a blackout",
    FindingKind.NODE_STAYS_DOWN: "Each node must come back",
    FindingKind.OTHER_NODE_FAILS: "No other node may fail",
    FindingKind.NOTE: "Fix the faults first",
    FindingKind.ASSUMED: "It may exceed the window",
}
_INTERRUPTING = (
    *("local-iso", "local-disk", "one-owner", "not-clustered", "missing-switch", "processors", "cannot-move"),
    *("saved-by-drains", "vm-too-large", "vms-unavailable", "no-restart", "share-on-node"),
    *("local-file", "bound-device", "no-tpm-certificates", "no-virtual-san", "protected-inner-switch"),
)
"""The kinds of findings that explain why their VMs are interrupted in a patch night."""


def cards_of(evidence: HealthEvidence) -> tuple[HealthCard, ...]:
    """Return the four cards."""
    night = _with_doubt(evidence.cluster, _night_card(evidence), evidence.verdicts.doubts_on_drains())
    return _node_card(evidence), _storage_card(evidence), night, growth_card(evidence)


def _with_doubt(cluster: Cluster, card: HealthCard, gaps: Sequence[FactGap]) -> HealthCard:
    """As in a verdict, only a no is left standing by facts that weren't read."""
    if not gaps or card.rating is Rating.BAD:
        return card
    return replace(card, rating=Rating.UNKNOWN, answer="Unknown", detail=capitalized(gap_clause(cluster, gaps[0])))


def _node_card(evidence: HealthEvidence) -> HealthCard:
    stated, verdicts = evidence.node_failure, evidence.node_verdicts
    if not verdicts:
        return HealthCard("node", _NODE, stated.rating, stated.answer)
    (node,), rating = stated.worst.nodes, stated.rating
    detail = f"{stated.harmless:,} of {count_of(stated.judged, 'node')} can fail safely"
    if stated.value is VerdictValue.UNKNOWN:
        reason = verdicts[node].reasons[0]
        detail = capitalized(reason_clause(evidence.cluster, reason))
        if reason.code in OF_RULE_ALONE and not evidence.is_complete:
            rating, detail = Rating.IN_PROGRESS, "The failures are being simulated"
        elif reason.code is ReasonCode.UNSETTLED:
            detail = "VMs are waiting for a node"
    elif stated.value is VerdictValue.YES and evidence.crashes:
        node = max(evidence.crashes, key=lambda node: evidence.crashes[node].longest_down_seconds)
        if seconds := evidence.crashes[node].longest_down_seconds:
            detail = f"They are down for {about(seconds)}"
    return HealthCard("node", _NODE, rating, stated.answer, detail, WhatIfCase(WhatIfKind.CRASH, (node,)))


def _storage_card(evidence: HealthEvidence) -> HealthCard:
    cluster = evidence.cluster
    if len({place.name for place in places(cluster) if place.kind == "site"}) > 1:
        return _site_card(evidence)
    if cluster.pool.exists:
        return _with_doubt(cluster, _drive_card(evidence), doubts(cluster, Question.STORAGE))
    question = "If the storage fails"
    if cluster.has_pool:
        return HealthCard("storage", question, Rating.UNKNOWN, "Unknown", "The pool's drives weren't read")
    using = {
        san.name: [vm for vm in vms_on_san(cluster, san.id) if cluster.vms[vm].is_running]
        for san in cluster.sans.values()
    }
    name = max(using, key=lambda name: len(using[name]), default="")
    unread = [gap for gap in doubts(cluster, Question.SPACE) if gap.topic in (Topic.NODE, Topic.VMS, Topic.VM_DISKS)]
    if unread and not using.get(name):
        return HealthCard("storage", question, Rating.UNKNOWN, "Unknown", capitalized(gap_clause(cluster, unread[0])))
    if not using.get(name):
        return HealthCard("storage", question, Rating.UNKNOWN, "No VM uses shared storage")
    answer = f"{some_vms(cluster, using[name])} {plural(len(using[name]), 'stops', 'stop')}"
    rating, detail = _redundancy(cluster)
    if unread:
        answer = "The VMs on it stop"
        detail = detail if rating.is_trouble else capitalized(gap_clause(cluster, unread[0]))
    return HealthCard("storage", question, rating, answer, detail)


def _redundancy(cluster: Cluster) -> tuple[Rating, str]:
    """Return what is known of the paths to the SAN. Windows can't see inside it, so that is never a yes."""
    up = [node for node in cluster.nodes.values() if node.is_up]
    faulty = {fault.name for fault in open_faults(cluster) if fault.kind in PATH_STATES}
    if names := [node.name for node in up if node.name in faulty]:
        return Rating.WARNING, f"{list_names(names)} {plural(len(names), 'has', 'have')} too few paths to it"
    if up and all(max(node.paths_per_lun, default=0) > 1 for node in up):
        return Rating.UNKNOWN, "All nodes have redundant paths, but the SAN itself isn't checked"
    return Rating.UNKNOWN, "Its redundancy isn't checked"


def _site_card(evidence: HealthEvidence) -> HealthCard:
    cluster, question = evidence.cluster, "If a site fails"
    cases = {case.failure: case for case in fault_domain_cases(cluster) if case.kind is WhatIfKind.SITE}
    if not (verdicts := evidence.verdicts.of_each_place().get("site")):
        return HealthCard("site", question, Rating.UNKNOWN, "Unknown")
    stated = state_each_place(cluster, verdicts)
    if stated.value is VerdictValue.YES:
        detail = stated.title
    elif stated.value is VerdictValue.UNKNOWN:
        detail = capitalized(stated.reasons[0].text)
    else:
        detail = f"Without {stated.worst.place}, {stated.reasons[0].text}"
    return HealthCard("site", question, stated.rating, stated.answer, detail, cases[stated.worst])


def _drive_card(evidence: HealthEvidence) -> HealthCard:
    cluster, question = evidence.cluster, "If a drive fails"
    trials = sorted(evidence.drive_failures, key=lambda trial: (not trial.is_survived, trial.repair_seconds or 0.0))
    case = trials[-1].case if trials else None
    if down := [volume.lun for volume in cluster.pool.volumes if not cluster.luns[volume.lun].up]:
        answer = f"{count_of(len(down), 'volume')} {plural(len(down), 'is', 'are')} offline already"
        return HealthCard("drive", question, Rating.BAD, answer, "", case)
    if lost := [lun for lun, outage in outlook(cluster, Loss.DRIVE).items() if outage is not None]:
        answer = f"{count_of(len(lost), 'volume')} {plural(len(lost), 'goes', 'go')} offline"
        return HealthCard("drive", question, Rating.BAD, answer, "", case)
    if not has_room_for_repair(cluster.pool, one_more=True):
        return HealthCard("drive", question, Rating.WARNING, "Volumes stay degraded", "No room to rebuild it", case)
    seconds = trials[-1].repair_seconds if trials else None
    detail = f"Rebuilt in {about(seconds)}" if seconds else "There is room to rebuild it"
    return HealthCard("drive", question, Rating.GOOD, "All volumes stay online", detail, case)


def _night_card(evidence: HealthEvidence) -> HealthCard:
    tried = evidence.night
    if tried is None:
        return _night_card_without_night(evidence)
    if tried.night.stopped:
        return HealthCard("patch-night", _NIGHT, Rating.BAD, "It can't be completed", "Plan maintenance shows why")
    rating, answer = _worst_of_night(evidence, tried)
    return HealthCard("patch-night", _NIGHT, rating, answer, f"Takes {about(tried.night.seconds)}")


def _worst_of_night(evidence: HealthEvidence, tried: Tried) -> tuple[Rating, str]:
    """Return the card's color and answer. Whatever keeps the plan from being green does the same here."""
    if tried.night.offline_volumes:
        return Rating.BAD, "Volumes go offline"
    if vms := [vm.vm for vm in tried.night.vms if vm.is_interrupted]:
        return Rating.WARNING, f"{some_vms(evidence.cluster, vms)} {plural(len(vms), 'is', 'are')} interrupted"
    troubles = [finding for finding in tried.findings if finding.rating.is_trouble]
    kinds = {finding.kind for finding in troubles}
    if FindingKind.OVERLOAD in kinds:
        return Rating.WARNING, "A node is overloaded"
    if evidence.without_quorum:
        return Rating.WARNING, "No vote to spare"
    if troubles:
        worst = max(troubles, key=lambda finding: (finding.rating.rank, finding.kind is FindingKind.NOTE))
        return worst.rating, _NIGHT_TROUBLES.get(worst.kind, "The plan has a warning")
    return Rating.GOOD, "No VM is interrupted"


def _night_card_without_night(evidence: HealthEvidence) -> HealthCard:
    cluster, detail = evidence.cluster, "Plan maintenance simulates it" if evidence.is_complete else ""
    held = [*evidence.bound, *(vm for node in evidence.up for vm in not_clustered(cluster, node.id))]
    if held:
        return HealthCard("patch-night", _NIGHT, Rating.WARNING, f"{some_vms(cluster, held)} can't move", detail)
    if evidence.is_complete:
        return HealthCard("patch-night", _NIGHT, Rating.UNKNOWN, "Not simulated", detail)
    return HealthCard("patch-night", _NIGHT, Rating.IN_PROGRESS, "Being simulated")


def night_findings(evidence: HealthEvidence, others: Collection[HealthFinding]) -> Iterator[HealthFinding]:
    """Return what goes wrong in the simulated patch night for a cause that has no finding yet."""
    cluster, tried, fix = evidence.cluster, evidence.night, HealthFix("Try the ways out in Plan maintenance.")
    if tried is None:
        return
    kinds = {finding.kind for finding in others}
    if (
        not kinds.isdisjoint(("node", "quorum", "single-node", "no-reserve", "no-spare-vote", "no-migration-network"))
        or "switch-not-external" in kinds
        or evidence.without_quorum
        or any(finding.kind == "storage" and finding.severity is CRITICAL for finding in others)
    ):
        return
    if tried.night.stopped and kinds.isdisjoint(("drive-failed", "pool", "vm-too-large", "volume-full")):
        title, objects = "A patch night can't be completed", (of_cluster(cluster),)
        yield HealthFinding(
            "patch-night:stops", WARNING, title, tried.night.stopped, objects, fix, Urgency.IN_MAINTENANCE
        )
    overloads = [found for found in tried.findings if found.kind is FindingKind.OVERLOAD and found.rating.is_trouble]
    if overloads and "overload" not in kinds:
        title, objects = "A patch night overloads a node", (of_cluster(cluster),)
        yield HealthFinding(
            "patch-night:overload", INFO, title, overloads[0].text, objects, fix, Urgency.IN_MAINTENANCE
        )
    causes = (finding for finding in others if finding.kind in _INTERRUPTING)
    told = {thing.id for finding in causes for thing in finding.objects if thing.kind == "vm"}
    if vms := [vm.vm for vm in tried.night.vms if vm.is_interrupted and vm.vm not in told]:
        texts = [found.text for found in tried.findings if not set(vms).isdisjoint(found.vms)]
        is_down = any(vm.downtimes for vm in tried.night.vms if vm.vm in vms)
        yield HealthFinding(
            "patch-night:interrupts",
            WARNING if is_down else INFO,
            f"{some_vms(cluster, vms)} can't move unnoticed",
            f"In every patch night, {plural(len(vms), 'it is', 'they are')} down for a while."
            if is_down
            else "Clients notice the migrations of a patch night.",
            of_vms(cluster, vms),
            fix,
            Urgency.IN_MAINTENANCE,
            len(vms),
            details=tuple(texts[:5]),
        )
