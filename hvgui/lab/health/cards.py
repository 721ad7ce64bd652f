"""The cards of the health check: if a node fails, if a drive, the storage or a site fails, a patch night, growth."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from msgspec.structs import replace

from hvgui.cluster.results.assessment import Aspect, Rating
from hvgui.cluster.results.maintenance_plan import FindingKind
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.pool_health import Loss, outlook
from hvgui.cluster.rules.quorum import places
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.health.capacity import overloaded_after
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.growth import growth_card
from hvgui.lab.health.parts import CRITICAL, INFO, WARNING, about, count_of, of_cluster, of_vms, some_vms
from hvgui.lab.what_if.analysis import fault_domain_cases
from hvgui.requests.checks.drain_checks import not_clustered
from hvgui.requests.checks.storage_checks import vms_on_san
from hvgui.requests.failover_rules.n_minus_1 import memory_doubt, offline_then
from hvgui.requests.health.report import HealthCard, HealthFinding, HealthFix, Urgency

_NODE, _NIGHT = "If a node fails", "In a patch night"
_INTERRUPTING = (
    *("local-iso", "local-disk", "one-owner", "not-clustered", "missing-switch", "processors", "cannot-move"),
    *("saved-by-drains", "vm-too-large", "vms-unavailable"),
)
"""The kinds of findings that explain why their VMs are interrupted in a patch night."""


def cards_of(evidence: HealthEvidence) -> tuple[HealthCard, ...]:
    """Return the four cards."""
    cards = (_node_card(evidence), _storage_card(evidence), _night_card(evidence), growth_card(evidence))
    return tuple(_with_doubt(card, _doubt(evidence, card)) for card in cards)


def _doubt(evidence: HealthEvidence, card: HealthCard) -> str:
    """Return why the simulation behind a card may be better than the real cluster, or nothing."""
    if card.key == "drive":
        return ""
    if evidence.unread:
        return f"{list_names([node.name for node in evidence.unread], 3)} couldn't be read"
    if card.key in ("storage", "growth"):
        return ""
    if evidence.needs_witness_vm:
        return "The witness is on one of the VMs"
    if vms := [vm.id for vm in evidence.with_unshared_disk]:
        return f"{some_vms(evidence.cluster, vms)} may be unable to move"
    return "The memory of some VMs isn't known" if memory_doubt(evidence.cluster) else ""


def _with_doubt(card: HealthCard, doubt: str) -> HealthCard:
    """Keep trouble that was found, but promise nothing."""
    if not doubt:
        return card
    if card.rating.is_trouble:
        return replace(card, detail=doubt)
    return replace(card, rating=Rating.UNKNOWN, answer="Unknown", detail=doubt)


def _node_card(evidence: HealthEvidence) -> HealthCard:
    if not evidence.up:
        return HealthCard("node", _NODE, Rating.BAD, "No node is up")
    overloaded = {node for node, (aspect, _) in overloaded_after(evidence).items() if aspect is Aspect.PROCESSORS}
    verdicts = {node.id: _if_it_fails(evidence, node.id, node.id in overloaded) for node in evidence.up}
    worst = max(verdicts, key=lambda node: (verdicts[node][0].rank, verdicts[node][1]))
    rating, _, answer = verdicts[worst]
    if answer.endswith(("stay offline", "stays offline")) and rating is Rating.BAD:
        # The worst node alone would hide the VMs that the failure of another one leaves offline.
        every = {vm for node, found in verdicts.items() if found[0] is rating for vm in evidence.losses[node].offline}
        if evidence.losses[worst].offline and len(every) > len(evidence.losses[worst].offline):
            answer = f"{some_vms(evidence.cluster, sorted(every))} can stay offline"
    safe = sum(found[0] is Rating.GOOD for found in verdicts.values())
    detail = f"{safe:,} of {count_of(len(verdicts), 'node')} can fail safely"
    if rating is Rating.GOOD and evidence.spare.is_unsettled:
        rating, answer, detail = Rating.UNKNOWN, "Unknown", "VMs are waiting for a node"
    elif rating is Rating.GOOD and not evidence.is_complete:
        rating, detail = Rating.IN_PROGRESS, "Overload is being checked"
    elif rating is Rating.GOOD and evidence.crashes:
        worst = max(evidence.crashes, key=lambda node: evidence.crashes[node].longest_down_seconds)
        if seconds := evidence.crashes[worst].longest_down_seconds:
            detail = f"They are down for {about(seconds)}"
    return HealthCard("node", _NODE, rating, answer, detail, WhatIfCase(WhatIfKind.CRASH, (worst,)))


def _if_it_fails(evidence: HealthEvidence, node: NodeId, is_overloaded: bool) -> tuple[Rating, int, str]:
    """Return how bad the failure of a node is, a number that orders equally bad ones, and a few words."""
    cluster, result = evidence.cluster, evidence.losses[node]
    offline, stopped, waiting = list(result.offline), list(result.stopped), not_clustered(cluster, node)
    every = len(cluster.vms) + 1

    def stay(vms: list[VmId]) -> str:
        return f"{some_vms(cluster, vms)} {plural(len(vms), 'stays', 'stay')} offline"

    cases = (
        (cluster.nodes[node] in evidence.without_quorum, Rating.BAD, 2 * every, "The cluster stops"),
        (offline_then(cluster, (node,)), Rating.BAD, every, "Volumes go offline"),
        (result.answer == "no" and offline, Rating.BAD, len(offline), stay(offline)),
        (result.answer == "no", Rating.BAD, 1, "VMs stay offline"),
        (node in evidence.shortages, Rating.BAD, 0, "The rest is overloaded"),
        (stopped, Rating.WARNING, every + len(stopped), f"{some_vms(cluster, stopped)} must give way"),
        (waiting, Rating.WARNING, len(waiting), stay(waiting)),
        (is_overloaded, Rating.WARNING, 0, "A node is overloaded"),
        (result.answer == "unknown", Rating.UNKNOWN if evidence.is_complete else Rating.IN_PROGRESS, 0, "Unknown"),
    )
    return next((case[1:] for case in cases if case[0]), (Rating.GOOD, 0, "All VMs restart"))


def _storage_card(evidence: HealthEvidence) -> HealthCard:
    cluster = evidence.cluster
    if len({place.name for place in places(cluster) if place.kind == "site"}) > 1:
        return _site_card(evidence)
    if cluster.pool.exists:
        return _drive_card(evidence)
    question = "If the storage fails"
    if cluster.has_pool:
        return HealthCard("storage", question, Rating.UNKNOWN, "Unknown", "The pool's drives weren't read")
    using = {
        san.name: [vm for vm in vms_on_san(cluster, san.id) if cluster.vms[vm].is_running]
        for san in cluster.sans.values()
    }
    name = max(using, key=lambda name: len(using[name]), default="")
    if not using.get(name):
        return HealthCard("storage", question, Rating.UNKNOWN, "No VM uses shared storage")
    answer = f"{some_vms(cluster, using[name])} {plural(len(using[name]), 'stops', 'stop')}"
    return HealthCard("storage", question, Rating.UNKNOWN, answer, f"The redundancy of {name} isn't checked")


def _site_card(evidence: HealthEvidence) -> HealthCard:
    cluster, question = evidence.cluster, "If a site fails"
    cases = [case for case in fault_domain_cases(cluster) if case.kind is WhatIfKind.SITE]
    results = [(case, evidence.spare.without(case.nodes, case.sans, witness=case.witness)) for case in cases]
    stated = [found for found in evidence.assessment.about(Aspect.SITES) if found.subject == "site"]
    for case, result in results:
        if result.answer == "no":
            return HealthCard(
                "site", question, Rating.WARNING, "VMs stay offline", f"Without {case.place}, {result.why}", case
            )
    first = cases[0] if cases else None
    if stated or not cases or evidence.spare.is_unsettled:
        rating = stated[0].rating if stated else Rating.UNKNOWN
        return HealthCard(
            "site", question, rating, "The rest is overloaded" if rating.is_trouble else "Unknown", "", first
        )
    for case, result in results:
        if result.stopped:
            answer = f"{some_vms(cluster, list(result.stopped))} must give way"
            return HealthCard("site", question, Rating.WARNING, answer, f"If {case.place} fails", case)
    return HealthCard("site", question, Rating.GOOD, "Clustered VMs restart", "Any one site can fail", first)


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
    if cluster.pool_doubt:
        return HealthCard("drive", question, Rating.UNKNOWN, "Unknown", "The pool is assumed", case)
    if not has_room_for_repair(cluster.pool, one_more=True):
        return HealthCard("drive", question, Rating.WARNING, "Volumes stay degraded", "No room to rebuild it", case)
    seconds = trials[-1].repair_seconds if trials else None
    detail = f"Rebuilt in {about(seconds)}" if seconds else "There is room to rebuild it"
    return HealthCard("drive", question, Rating.GOOD, "All volumes stay online", detail, case)


def _night_card(evidence: HealthEvidence) -> HealthCard:
    cluster, tried = evidence.cluster, evidence.night
    if tried is None:
        return _night_card_without_night(evidence)
    night, vms = tried.night, [vm.vm for vm in tried.night.vms if vm.is_interrupted]
    is_overloaded = any(found.kind is FindingKind.OVERLOAD and found.rating.is_trouble for found in tried.findings)
    cases = (
        (night.stopped, Rating.BAD, "It can't be completed"),
        (night.offline_volumes, Rating.BAD, "Volumes go offline"),
        (vms, Rating.WARNING, f"{some_vms(cluster, vms)} {plural(len(vms), 'is', 'are')} interrupted"),
        (is_overloaded, Rating.WARNING, "A node is overloaded"),
    )
    rating, answer = next((case[1:] for case in cases if case[0]), (Rating.GOOD, "No VM is interrupted"))
    detail = "Plan maintenance shows why" if night.stopped else f"Takes {about(night.seconds)}"
    return HealthCard("patch-night", _NIGHT, rating, answer, detail)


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
        not kinds.isdisjoint(("node", "quorum", "single-node", "no-reserve", "no-spare-vote"))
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
