"""The four cards of the health check, and the findings from the patch night that one of them simulates.

The cards answer what happens if a node fails, if a drive, the storage or a site fails, in a patch night (rolling
maintenance of all nodes), and if the cluster keeps growing.
"""

from collections.abc import Collection, Iterator, Sequence
from functools import partial

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import PATH_STATES, FactGap, Question, Topic
from hvgui.cluster.records.sources import Input
from hvgui.cluster.results.brief import sentences_of
from hvgui.cluster.results.harm import HarmKind
from hvgui.cluster.results.maintenance_plan import FindingKind
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.results.verdict import (
    OF_RULE_ALONE,
    ReasonCode,
    VerdictValue,
)
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.rules.fault_domains import places
from hvgui.cluster.rules.knowledge.assumed_figures import (
    CPU_USAGE,
    MEMORY_IN_USE,
    MIGRATION_TIMES,
    are_times_assumed,
    rests_on_stand_in,
    with_mark,
)
from hvgui.cluster.rules.knowledge.capacity_needs import find_night_doubt
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause, open_faults
from hvgui.cluster.rules.knowledge.unread_sites import SITE_TOPICS
from hvgui.cluster.rules.quorum import members
from hvgui.cluster.rules.storage.pool_capacity import has_room_for_repair
from hvgui.cluster.rules.storage.pool_health import Loss, outlook
from hvgui.cluster.rules.storage.storage_access import offline_pool_luns
from hvgui.cluster.values.assumed_marker import marked, with_boot_mark
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.lab.health.growth import growth_card
from hvgui.lab.maintenance.night import Tried
from hvgui.lab.maintenance.night_harm import REDUNDANCY_KINDS, harm_of_night, likely_troubles
from hvgui.lab.what_if.analysis import fault_domain_cases
from hvgui.requests.checks.nodes.drain_checks import not_clustered
from hvgui.requests.checks.storage.storage_checks import vms_on_san
from hvgui.requests.core.problems import capitalized
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.findings.parts import CRITICAL, INFO, WARNING, about, of_cluster, of_vms, some_vms, vms_of
from hvgui.requests.health.report import HealthCard, HealthFinding, HealthFix
from hvgui.requests.verdicts.failure_text import (
    state_each_place,
)

_on_node = partial(HealthCard, "node", "If a node fails")
_on_storage = partial(HealthCard, "storage", "If the storage fails")
_on_site = partial(HealthCard, "site", "If a site fails")
_on_drive = partial(HealthCard, "drive", "If a drive fails")
_on_night = partial(HealthCard, "patch-night", "In a patch night")
_NIGHT_ANSWERS = {
    FindingKind.NO_QUORUM: "Quorum is lost",
    FindingKind.TOO_LONG: "It exceeds the window",
    FindingKind.RULE: "A rule is broken",
    FindingKind.NODE_STAYS_DOWN: "Each node must come back",
    FindingKind.OTHER_NODE_FAILS: "No other node may fail",
    FindingKind.NOTE: "Fix the faults first",
    FindingKind.ASSUMED: "It may exceed the window",
}
_INTERRUPTING_KINDS = (
    *("local-iso", "local-disk", "one-owner", "not-clustered", "missing-switch", "processors", "cannot-move"),
    *("saved-by-drains", "stopped-by-drains", "vm-too-large", "vms-unavailable", "no-restart", "share-on-node"),
    *("local-file", "bound-device", "no-tpm-certificates", "no-virtual-san", "protected-inner-switch"),
)
"""The kinds of findings that explain why their VMs are interrupted in a patch night."""
_NIGHT_SPOILING_KINDS = (
    *("node", "quorum", "single-node", "no-reserve", "no-spare-vote"),
    *("no-migration-network", "switch-not-external"),
)
"""The kinds of findings that explain whatever goes wrong in a patch night."""


def cards_of(evidence: HealthEvidence) -> tuple[HealthCard, ...]:
    """Return the four cards."""
    night = _with_doubt_on_night(evidence, _night_card(evidence))
    return _node_card(evidence), _storage_card(evidence), night, growth_card(evidence)


def _with_doubt_on_night(evidence: HealthEvidence, card: HealthCard) -> HealthCard:
    """Return the card with the fact that wasn't read. It keeps the night's time wherever Capacity gives one."""
    doubt = find_night_doubt(evidence.verdicts.doubts_on_drains())
    if doubt is None or card.rating is Rating.BAD:
        return card
    why = capitalized(gap_clause(evidence.cluster, doubt.gap))
    tried = evidence.night
    time = ""
    if tried is not None and not tried.night.stopped and not doubt.hides_time:
        time = _format_night_time(evidence.cluster, tried)
    if card.rating is Rating.WARNING:
        # As in Plan maintenance, known harm comes before what isn't known.
        return replace(card, detail=f"{time}. {why}" if time else why)
    # The fact leaves open whether VMs are interrupted, so the card promises nothing but the time.
    return replace(card, rating=Rating.UNKNOWN, answer=time or "Unknown", detail=why)


def _format_night_time(cluster: Cluster, tried: Tried) -> str:
    return marked(f"Takes {about(tried.night.seconds)}", are_times_assumed(cluster))


def _unknown_if_facts_lack(cluster: Cluster, card: HealthCard, gaps: Sequence[FactGap]) -> HealthCard:
    """Return the card with the answer Unknown if facts weren't read. As in a verdict, a bad answer holds anyway."""
    if not gaps or card.rating is Rating.BAD:
        return card
    return replace(card, rating=Rating.UNKNOWN, answer="Unknown", detail=capitalized(gap_clause(cluster, gaps[0])))


def _node_card(evidence: HealthEvidence) -> HealthCard:
    overall = evidence.node_failure
    verdicts = evidence.node_verdicts
    if not verdicts:
        return _on_node(overall.rating, overall.answer, sentence=overall.sentence)
    (node,) = overall.worst.nodes
    rating = overall.rating
    sentence = overall.sentence
    detail = f"{overall.harmless:,} of {count_of(overall.judged, 'node')} can fail safely"
    if overall.value is VerdictValue.YES:
        detail = "Any one node can fail safely"  # `3 of 3` would read as all at once.
        sentence = f"{overall.title}."
    if overall.value is VerdictValue.UNKNOWN:
        reason = verdicts[node].reasons[0]
        detail = capitalized(reason_clause(evidence.cluster, reason))
        if reason.code in OF_RULE_ALONE and not evidence.is_complete:
            rating = Rating.IN_PROGRESS
            detail = "The failures are being simulated"
        elif reason.code is ReasonCode.UNSETTLED:
            detail = "VMs are waiting for a node"
    elif verdicts[node].has_only_known_fault:
        detail = verdicts[node].reasons[0].name
        failing = evidence.cluster.nodes[node].name
        sentence = f"If {failing} fails, the other nodes have room for its VMs, but a restart is at risk: {detail}."
    elif overall.value is VerdictValue.YES and evidence.crashes:
        node = max(evidence.crashes, key=lambda node: evidence.crashes[node].longest_down_seconds)
        if seconds := evidence.crashes[node].longest_down_seconds:
            length = about(seconds).replace("about ", "≈ ")  # A card has room for some 30 characters.
            detail = with_boot_mark(f"Down {length}")
            sentence += f" Its VMs would be down for {about(seconds)}, with an estimated time for booting."
    elif overall.value is VerdictValue.NO and verdicts[node].offline:
        # The answer only names clustered VMs.
        detail += _unclustered_clause(evidence)
    return _on_node(rating, overall.answer, detail, WhatIfCase(WhatIfKind.CRASH, (node,)), sentence=sentence)


def _unclustered_clause(evidence: HealthEvidence) -> str:
    vms = [vm for node in evidence.up for vm in not_clustered(evidence.cluster, node.id)]
    if not vms:
        return ""
    verb = plural(len(vms), "doesn't", "don't")
    return f", and {some_vms(evidence.cluster, vms)} {verb} fail over"


def _storage_card(evidence: HealthEvidence) -> HealthCard:
    cluster = evidence.cluster
    if len({place.name for place in places(cluster) if place.kind == "site"}) > 1:
        return _site_card(evidence)
    if cluster.pool.exists:
        return _unknown_if_facts_lack(cluster, _drive_card(evidence), doubts(cluster, Question.STORAGE))
    if cluster.has_pool:
        return _on_storage(Rating.UNKNOWN, "Unknown", "The pool's drives weren't read")
    vms_by_san = {
        san.name: [vm for vm in vms_on_san(cluster, san.id) if cluster.vms[vm].is_running]
        for san in cluster.sans.values()
    }
    busiest_san = max(vms_by_san, key=lambda name: len(vms_by_san[name]), default="")
    vms = vms_by_san.get(busiest_san)
    unread = [gap for gap in doubts(cluster, Question.SPACE) if gap.topic in (Topic.NODE, Topic.VMS, Topic.VM_DISKS)]
    if not vms:
        return _unknown_if_facts_lack(cluster, _on_storage(Rating.UNKNOWN, "No VM uses shared storage"), unread)
    answer = f"{some_vms(cluster, vms)} {plural(len(vms), 'stops', 'stop')}"
    rating, detail = _san_redundancy(cluster)
    if unread:
        answer = "The VMs on it stop"
        detail = detail if rating.is_trouble else capitalized(gap_clause(cluster, unread[0]))
    return _on_storage(rating, answer, detail)


def _san_redundancy(cluster: Cluster) -> tuple[Rating, str]:
    """Return what is known of the paths to the SAN. It's never good, because Windows can't see inside the SAN."""
    up = cluster.up_nodes
    faulty = {fault.name for fault in open_faults(cluster) if fault.kind in PATH_STATES}
    if names := [node.name for node in up if node.name in faulty]:
        return Rating.WARNING, f"{list_names(names)} {plural(len(names), 'has', 'have')} too few paths to it"
    if up and all(max(node.paths_per_lun, default=0) > 1 for node in up):
        return Rating.UNKNOWN, "All nodes have redundant paths, but the SAN itself isn't checked"
    return Rating.UNKNOWN, "Its redundancy isn't checked"


def _site_card(evidence: HealthEvidence) -> HealthCard:
    cluster = evidence.cluster
    cases = {case.failure: case for case in fault_domain_cases(cluster) if case.kind is WhatIfKind.SITE}
    if not (verdicts := evidence.verdicts.of_each_place().get("site")):
        return _on_site(Rating.UNKNOWN, "Unknown")
    overall = state_each_place(cluster, verdicts)
    if overall.value is VerdictValue.YES:
        detail = overall.title
    elif overall.value is VerdictValue.UNKNOWN:
        detail = capitalized(overall.reasons[0].text)
    else:
        detail = f"Without {overall.worst.place}, {overall.reasons[0].text}"
    card = _on_site(overall.rating, overall.answer, detail, cases[overall.worst])
    if overall.value is not VerdictValue.UNKNOWN:
        return card
    topics = (reason.gap.topic for verdict in verdicts for reason in verdict.reasons if reason.gap is not None)
    return replace(card, to_enter=next((topic for topic in topics if topic in SITE_TOPICS), None))


def _drive_card(evidence: HealthEvidence) -> HealthCard:
    cluster = evidence.cluster
    # The worst trial comes last.
    trials = sorted(evidence.drive_failures, key=lambda trial: (not trial.is_survived, trial.repair_seconds or 0.0))
    case = trials[-1].case if trials else None
    if down := offline_pool_luns(cluster):
        answer = f"{count_of(len(down), 'volume')} {plural(len(down), 'is', 'are')} offline already"
        return _on_drive(Rating.BAD, answer, "", case)
    if lost := [lun for lun, outage in outlook(cluster, Loss.DRIVE).items() if outage is not None]:
        answer = f"{count_of(len(lost), 'volume')} {plural(len(lost), 'goes', 'go')} offline"
        return _on_drive(Rating.BAD, answer, "", case)
    if not has_room_for_repair(cluster.pool, one_more=True):
        return _on_drive(Rating.WARNING, "Volumes stay degraded", "No room to rebuild it", case)
    seconds = trials[-1].repair_seconds if trials else None
    detail = f"Rebuilt in {about(seconds)}" if seconds else "There is room to rebuild it"
    return _on_drive(Rating.GOOD, "All volumes stay online", detail, case)


def _night_card(evidence: HealthEvidence) -> HealthCard:
    tried = evidence.night
    if tried is None:
        return _night_card_without_night(evidence)
    if tried.night.stopped:
        return _card_of_stopped_night(evidence.cluster)
    rating, answer = _worst_of_night(evidence, tried)
    detail = _format_night_time(evidence.cluster, tried)
    kinds = {finding.kind for finding in tried.findings if finding.rating.is_trouble}
    notes = ["No vote to spare"] if evidence.without_quorum else []
    notes += [_NIGHT_ANSWERS[kind] for kind in REDUNDANCY_KINDS if kind in kinds]
    if notes and not rating.is_trouble:
        detail += f". {notes[0]}"
    return _on_night(rating, answer, detail)


def _card_of_stopped_night(cluster: Cluster) -> HealthCard:
    if not source_of(cluster, Topic.NODES).is_known:
        # The real cluster may have the node that the night lacks.
        return _on_night(Rating.UNKNOWN, "Unknown", "Not all nodes are known")
    detail = "The cluster has only one node" if len(members(cluster)) == 1 else "Plan maintenance shows why"
    return _on_night(Rating.BAD, "Patching stops early", detail)


def _worst_of_night(evidence: HealthEvidence, tried: Tried) -> tuple[Rating, str]:
    """Return the card's color, which is that of Plan maintenance, and its answer."""
    cluster = evidence.cluster
    if tried.night.offline_volumes:
        return Rating.BAD, "Volumes go offline"
    is_assumed = rests_on_stand_in(cluster, None, *MIGRATION_TIMES)
    harm = harm_of_night(tried.night, tried.findings)
    if vms := [entry.vm for entry in harm.vms]:
        worst_kind = harm.vms[0].kind
        are = "may be" if worst_kind is HarmKind.POSSIBLE_BLACKOUT else plural(len(vms), "is", "are")
        answer = f"{some_vms(cluster, vms)} {are} interrupted"
        if worst_kind is HarmKind.STOP:
            # VMs stop if they find no room, however long migrations take.
            is_assumed = rests_on_stand_in(cluster, None, Input.NODE_MEMORY)
        return harm.rating, marked(answer, is_assumed)
    troubles = likely_troubles(tried.findings)
    if not troubles:
        return Rating.UNKNOWN if is_assumed else Rating.GOOD, marked("No VM is interrupted", is_assumed)
    rating = worst_rating(harm.rating, Rating.WARNING)
    if any(finding.kind is FindingKind.OVERLOAD for finding in troubles):
        return rating, with_mark("A node is overloaded", cluster, None, *MEMORY_IN_USE, *CPU_USAGE)
    worst = max(troubles, key=lambda finding: (finding.rating.rank, finding.kind is FindingKind.NOTE))
    answer = _NIGHT_ANSWERS.get(worst.kind, "The plan has a warning")
    return rating, marked(answer, is_assumed and worst.kind is FindingKind.TOO_LONG)


def _night_card_without_night(evidence: HealthEvidence) -> HealthCard:
    cluster = evidence.cluster
    detail = "Plan maintenance simulates it" if evidence.is_complete else ""
    immovable_vms = [*evidence.bound, *(vm for node in evidence.up for vm in not_clustered(cluster, node.id))]
    if immovable_vms:
        return _on_night(Rating.WARNING, f"{some_vms(cluster, immovable_vms)} can't move", detail)
    if evidence.is_complete:
        return _on_night(Rating.UNKNOWN, "Not simulated", detail)
    return _on_night(Rating.IN_PROGRESS, "Being simulated")


def night_findings(evidence: HealthEvidence, others: Collection[HealthFinding]) -> Iterator[HealthFinding]:
    """Return what goes wrong in the simulated patch night for a cause that has no finding yet."""
    tried = evidence.night
    if tried is None:
        return
    kinds = {finding.kind for finding in others}
    has_storage_failure = any(finding.kind == "storage" and finding.severity is CRITICAL for finding in others)
    if not kinds.isdisjoint(_NIGHT_SPOILING_KINDS) or evidence.without_quorum or has_storage_failure:
        return
    fix = HealthFix("Try the ways out in Plan maintenance.")
    objects = (of_cluster(evidence.cluster),)
    are_nodes_known = source_of(evidence.cluster, Topic.NODES).is_known
    if (
        tried.night.stopped
        and are_nodes_known
        and kinds.isdisjoint(("drive-failed", "pool", "vm-too-large", "volume-full"))
    ):
        title = "A patch night can't be completed"
        yield HealthFinding(
            "patch-night:stops", WARNING, title, tried.night.stopped, objects, fix, Urgency.IN_MAINTENANCE
        )
    troubles = [finding for finding in tried.findings if finding.rating.is_trouble]
    overloads = [finding for finding in troubles if finding.kind is FindingKind.OVERLOAD]
    if overloads and "overload" not in kinds:
        title = "A patch night overloads a node"
        text = with_mark(overloads[0].text, evidence.cluster, None, *MEMORY_IN_USE, *CPU_USAGE)
        yield HealthFinding("patch-night:overload", INFO, title, text, objects, fix, Urgency.IN_MAINTENANCE)
    explained_vms = vms_of(finding for finding in others if finding.kind in _INTERRUPTING_KINDS)
    yield from _interruption_findings(evidence.cluster, tried, explained_vms, fix)


def _interruption_findings(
    cluster: Cluster, tried: Tried, explained_vms: Collection[int], fix: HealthFix
) -> Iterator[HealthFinding]:
    """Yield the finding on the VMs that the patch night interrupts for no known cause, if there are any."""
    # What clients only notice at one end of a guessed speed is no finding.
    vms = [vm.vm for vm in tried.night.vms if vm.is_interrupted and not vm.is_uncertain and vm.vm not in explained_vms]
    if not vms:
        return
    texts = (finding.text for finding in tried.findings if not set(vms).isdisjoint(finding.vms))
    is_assumed = are_times_assumed(cluster)
    details = [" ".join(marked(sentence, is_assumed) for sentence in sentences_of(text)) for text in texts]
    if any(vm.downtimes for vm in tried.night.vms if vm.vm in vms):
        severity = WARNING
        consequence = f"In every patch night, {plural(len(vms), 'it is', 'they are')} down for a while."
    else:
        severity = INFO
        consequence = "Clients notice the migrations of a patch night."
    yield HealthFinding(
        "patch-night:interrupts",
        severity,
        f"{some_vms(cluster, vms)} can't move unnoticed",
        consequence,
        of_vms(cluster, vms),
        fix,
        Urgency.IN_MAINTENANCE,
        len(vms),
        details=tuple(details[:5]),
    )
