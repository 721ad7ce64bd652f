"""The texts of verdicts on failures: a title, a short answer and a sentence, which all views share.

The `state_` functions put verdicts into words, as a `StatedVerdict`. The `_statement` functions do so for an
assessment. A "place" is a site, a rack or a chassis.
"""

from collections import Counter
from collections.abc import Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.assessment import WHOLE_CLUSTER, Aspect, Statement
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.verdict import (
    OF_DOWN_VMS,
    OF_RULE_ALONE,
    Failure,
    FailureVerdict,
    Reason,
    ReasonCode,
    StatedReason,
    StatedVerdict,
    VerdictValue,
)
from hvgui.cluster.rules.fault_domains import places
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import gap_remedy
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names, plural
from hvgui.requests.core.problems import by_priority, capitalized, vm_names
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.failover_rules.usual_peak import without_week
from hvgui.requests.verdicts.failures import worst_of

CANNOT_SUSTAIN_TITLE = "Can't sustain a node failure"
UNKNOWN_TITLE = "The effect of a node failure is unknown"
PEAK_NOT_MEASURED = "The peak load wasn't measured, and may be too high."
_ANSWERS = {
    ReasonCode.NO_NODE_UP: "No node is up",
    ReasonCode.QUORUM_LOST: "The cluster stops",
    ReasonCode.VOLUMES_OFFLINE: "Volumes go offline",
    ReasonCode.NO_NETWORK: "VMs lose their network",
    ReasonCode.PROCESSORS_SHORT: "The rest is overloaded",
    ReasonCode.MEMORY_SHORT: "The rest is overloaded",
    ReasonCode.OVERLOADED: "A node is overloaded",
    ReasonCode.LOW_ON_MEMORY: "The rest is low on memory",
    ReasonCode.RULE_BROKEN: "A rule is broken",
    ReasonCode.PARTNERS_DOWN: "Partners are down together",
    ReasonCode.KNOWN_FAULT: "A VM may not restart",
}
_PRICE_TITLES = {
    ReasonCode.VMS_STOPPED: "VMs are stopped",
    ReasonCode.NOT_CLUSTERED: "Unclustered VMs stop",
    ReasonCode.ALREADY_DOWN: "Failed VMs stay offline",
    ReasonCode.OVERLOADED: "Overloaded",
    ReasonCode.LOW_ON_MEMORY: "Low on memory",
    ReasonCode.RULE_BROKEN: "A rule is broken",
    ReasonCode.PARTNERS_DOWN: "Partners are down together",
    ReasonCode.KNOWN_FAULT: "A VM may not restart",
}
_PRICES_WITHOUT_RESTART = (ReasonCode.NOT_CLUSTERED, ReasonCode.ALREADY_DOWN, ReasonCode.KNOWN_FAULT)
_TITLE_SUFFIXES = {
    ReasonCode.PROCESSORS_SHORT: ": too few processors",
    ReasonCode.MEMORY_SHORT: ": too little memory",
    ReasonCode.NO_FAILOVER_LEFT: ": no failover left",
}
_AMOUNTS = {
    ReasonCode.VMS_STOPPED: 0.75,
    ReasonCode.NOT_CLUSTERED: 0.6,
    ReasonCode.ALREADY_DOWN: 0.55,
    ReasonCode.LOW_ON_MEMORY: 0.2,
    ReasonCode.RULE_BROKEN: 0.1,
    ReasonCode.KNOWN_FAULT: 0.05,
    ReasonCode.PARTNERS_DOWN: 0.0,
}
"""The `Statement.amount` of each price. All are below 1, the amount of one node that can't fail at all."""


def state_each_node(cluster: Cluster, verdicts: Sequence[FailureVerdict]) -> StatedVerdict:
    """Return whether any one node can fail, from the verdict on each."""
    worst = worst_of(verdicts)
    if not worst.reasons:
        return _any_node_can_fail(cluster, verdicts)
    reason = worst.reasons[0]
    alike = [verdict for verdict in verdicts if verdict.value is worst.value]
    if worst.value is VerdictValue.UNKNOWN:
        return _stated(cluster, verdicts, UNKNOWN_TITLE, f"{UNKNOWN_TITLE}: {_unknown_text(cluster, worst)}")
    if_it_fails = if_they_fail(cluster, worst.failure)
    if worst.value is VerdictValue.AT_A_PRICE:
        if_clause = if_it_fails if len(alike) == 1 else "if a node fails"
        return _stated(cluster, verdicts, f"{_PRICE_TITLES[reason.code]} {if_clause}", failure_sentence(cluster, worst))
    title = CANNOT_SUSTAIN_TITLE
    if len(alike) == 1 and worst.failure.nodes:
        title = f"Can't sustain a failure of {list_names(_failing_names(cluster, worst.failure))}"
        # The cause may be the VM's own, in a cluster with plenty of room.
        if reason.code in (ReasonCode.NO_HOST, ReasonCode.STAYS_DOWN):
            title = f"{_answer(cluster, [worst])} {if_it_fails}"
    sentence = f"The cluster can't sustain a node failure: {_consequence(cluster, worst)}."
    if others := [
        name for verdict in alike if verdict is not worst for name in _failing_names(cluster, verdict.failure)
    ]:
        sentence += f" It can't sustain the failure of {list_names(others, word='or')} either."
    return _stated(cluster, verdicts, title + _TITLE_SUFFIXES.get(reason.code, ""), sentence)


def state_failure(cluster: Cluster, verdict: FailureVerdict) -> StatedVerdict:
    """Return what one failure does."""
    answer = _answer(cluster, [verdict])
    title = f"I{if_they_fail(cluster, verdict.failure)[1:]}: {_after_colon(verdict, answer)}"
    return _stated(cluster, [verdict], title, failure_sentence(cluster, verdict))


def state_each_place(cluster: Cluster, verdicts: Sequence[FailureVerdict]) -> StatedVerdict:
    """Return whether any one site can fail, from the verdict on each. The same goes for racks and chassis."""
    worst = worst_of(verdicts)
    kind = worst.failure.place_kind
    if worst.value is VerdictValue.NO:
        names = list_names([verdict.failure.place for verdict in verdicts if verdict.value is worst.value], word="or")
        title = f"Not protected against the loss of a {kind}"
        sentence = f"The cluster can't sustain the loss of the {kind} {names}: {_without_place(cluster, worst)}."
        # Few clusters are built to lose a site or a rack. Only the trial of such a failure is red.
        return replace(_stated(cluster, verdicts, title, sentence), rating=Rating.WARNING)
    if worst.value is VerdictValue.UNKNOWN:
        title = f"Loss of a {kind} is unknown"
        sentence = (
            f"It isn't known whether the cluster can sustain the loss of a {kind}: {_unknown_text(cluster, worst)}"
        )
    elif worst.reasons:
        title = f"{_PRICE_TITLES[worst.reasons[0].code]} if a {kind} fails"
        sentence = failure_sentence(cluster, worst)
    else:
        title = f"Any one {kind} can fail"
        sentence = f"The cluster can sustain the loss of any {kind}."
    return _stated(cluster, verdicts, title, sentence)


def failure_sentence(cluster: Cluster, verdict: FailureVerdict) -> str:
    """Return what one failure does, with its worst reason."""
    if_clause = if_they_fail(cluster, verdict.failure)
    if verdict.value is VerdictValue.UNKNOWN:
        return f"It isn't known what happens {if_clause}: {reason_clause(cluster, verdict.reasons[0])}."
    if not verdict.reasons:
        return f"I{if_clause[1:]}, the cluster keeps quorum and the other nodes can host the VMs."
    if verdict.value is VerdictValue.NO or verdict.reasons[0].code in _PRICES_WITHOUT_RESTART:
        return f"I{if_clause[1:]}, {reason_clause(cluster, verdict.reasons[0])}."
    pronoun = "their" if len(_failing_names(cluster, verdict.failure)) > 1 else "its"
    return f"I{if_clause[1:]}, {pronoun} VMs restart, but {reason_clause(cluster, verdict.reasons[0])}."


def failure_headline(cluster: Cluster, verdict: FailureVerdict) -> str:
    """Return what one failure does in a few words, such as `If NODE1 fails, the cluster stops`."""
    if_clause = if_they_fail(cluster, verdict.failure)
    if verdict.value is VerdictValue.UNKNOWN:
        return f"It isn't known what happens {if_clause}"
    return f"I{if_clause[1:]}, {_after_colon(verdict, _answer(cluster, [verdict]))}"


def failure_reason(cluster: Cluster, verdict: FailureVerdict) -> str:
    """Return the sentence that explains `failure_headline`."""
    if not verdict.reasons:
        return "The cluster keeps quorum, and the other nodes can host the VMs."
    reason = verdict.reasons[0]
    if verdict.value is VerdictValue.AT_A_PRICE and reason.code not in _PRICES_WITHOUT_RESTART:
        return f"The VMs restart, but {reason_clause(cluster, reason)}."
    return reason_sentence(cluster, reason)


def reason_sentence(cluster: Cluster, reason: Reason) -> str:
    """Return a reason to stand alone. A name at its beginning keeps its spelling."""
    stated = _stated_reason(cluster, reason)
    if any(stated.text.startswith((f"{name} ", f"{name},")) for name in stated.objects):
        return f"{stated.text}."
    return f"{capitalized(stated.text)}."


def if_they_fail(cluster: Cluster, failure: Failure) -> str:
    """Return `if NODE1 and NODE2 fail`, or `if the site North fails`."""
    if failure.place:
        return f"if the {failure.place_kind} {failure.place} fails"
    names = _failing_names(cluster, failure) or ("a node",)
    return f"if {list_names(names)} {plural(len(names), 'fails', 'fail')}"


def node_statement(cluster: Cluster, verdicts: Sequence[FailureVerdict]) -> Statement:
    """Return whether any one node can fail, as a statement of the assessment."""
    worst = worst_of(verdicts)
    stated = state_each_node(cluster, verdicts)
    forecast = ""
    amount = 0.0
    if worst.value is VerdictValue.NO:
        forecast = f"The cluster won't sustain a node failure: {_consequence(cluster, worst)}."
        amount = sum(verdict.value is VerdictValue.NO for verdict in verdicts)
    elif worst.value is VerdictValue.AT_A_PRICE:
        forecast = f"The cluster will sustain a node failure, but {_consequence(cluster, worst)}."
        amount = _AMOUNTS.get(worst.reasons[0].code, min(worst.reasons[0].share, 2.0) / 4.0)
    return Statement(
        Aspect.N_MINUS_1, stated.rating, stated.title, stated.sentence, forecast, subject=WHOLE_CLUSTER, amount=amount
    )


def place_statement(cluster: Cluster, verdicts: Sequence[FailureVerdict]) -> Statement | None:
    """Return the statement on the places of one kind. None: the clustered VMs restart after the loss of each."""
    verdicts = [verdict for verdict in verdicts if not _has_all_nodes(cluster, verdict.failure)]
    if not verdicts:
        return None
    worst = worst_of(verdicts)
    stated = state_each_place(cluster, verdicts)
    if worst.value.answer == "yes":
        return None
    kind = worst.failure.place_kind
    forecast = ""
    lost = [verdict.failure.place for verdict in verdicts if verdict.value is VerdictValue.NO]
    if lost:
        loss = f"the loss of the {kind} {list_names(lost, word='or')}"
        forecast = f"The cluster won't be able to sustain {loss}: {_without_place(cluster, worst)}."
    return Statement(Aspect.SITES, stated.rating, stated.title, stated.sentence, forecast, kind, len(lost))


def _has_all_nodes(cluster: Cluster, failure: Failure) -> bool:
    """Return whether the failing site or rack has all nodes. Giving the only one a name doesn't add a risk."""
    members = cluster.member_nodes
    named = (place for place in places(cluster) if (place.kind, place.name) == (failure.place_kind, failure.place))
    return any(all(map(place.holds, members)) for place in named)


def _stated(cluster: Cluster, verdicts: Sequence[FailureVerdict], title: str, sentence: str) -> StatedVerdict:
    worst = worst_of(verdicts)
    load = worst.reason(ReasonCode.PROCESSORS_SHORT, ReasonCode.OVERLOADED)
    return StatedVerdict(
        value=worst.value,
        rating=worst.rating,
        title=title,
        answer=_answer(cluster, verdicts),
        sentence=sentence,
        reasons=tuple(_stated_reason(cluster, reason) for reason in worst.reasons),
        worst=worst.failure,
        failing=_failing_names(cluster, worst.failure) if worst.reasons else (),
        harmless=sum(not verdict.reasons for verdict in verdicts),
        judged=len(verdicts),
        load_share=load.share if load and worst.value is not VerdictValue.UNKNOWN else None,
    )


def _stated_reason(cluster: Cluster, reason: Reason) -> StatedReason:
    source = reason.gap or reason
    objects = (
        *(cluster.nodes[node].name for node in source.nodes if node in cluster.nodes),
        *(cluster.vms[vm].name for vm in source.vms if vm in cluster.vms),
        *(cluster.luns[lun].name for lun in reason.luns),
    )
    return StatedReason(reason.code.value, objects, reason_clause(cluster, reason))


def _any_node_can_fail(cluster: Cluster, verdicts: Sequence[FailureVerdict]) -> StatedVerdict:
    """Return the yes, with its reservation if the peaks of most VMs aren't known."""
    sentence = "If any one node fails, the cluster keeps quorum and the other nodes can host its clustered VMs."
    if _are_most_peaks_known(cluster) or not _can_load_decide(cluster):
        return _stated(cluster, verdicts, "Any one node can fail", sentence)
    stated = _stated(cluster, verdicts, "Any one node can fail at this load", f"{sentence} {PEAK_NOT_MEASURED}")
    return replace(stated, at_present_load=sentence)


def _are_most_peaks_known(cluster: Cluster) -> bool:
    """Rating the nodes for a VM asks this once for each node, so the VMs are only counted if that can matter."""
    unknown_count = len(without_week(cluster))
    return not unknown_count or 2 * unknown_count <= sum(bool(vm.assigned_bytes) for vm in cluster.vms.values())


def _can_load_decide(cluster: Cluster) -> bool:
    """Return False if the smallest node carries the VMs of the two fullest ones, with every processor at 100 %."""
    nodes = cluster.up_nodes
    if not nodes or any(source_of(cluster, Input.NODE_PROCESSORS, node).is_guess for node in nodes):
        return True
    vcpus = Counter[NodeId]()
    for vm in cluster.vms.values():
        if vm.assigned_bytes and vm.memory.settings.dynamic:
            return True  # Its demand for memory has a peak too.
        if vm.assigned_bytes:
            vcpus[vm.owner] += vm.vcpus
    smallest = min(cluster.logical_processors_of(node.id) for node in nodes)
    return sum(count for _, count in vcpus.most_common(2)) > smallest * cluster.load_watch.processors_limit


def _answer(cluster: Cluster, verdicts: Sequence[FailureVerdict]) -> str:
    """Return the worst outcome in a few words, such as `The cluster stops` or `SQL01 stays offline`."""
    worst = worst_of(verdicts)
    if not worst.reasons:
        return "All VMs restart"
    reason = worst.reasons[0]
    if worst.value is VerdictValue.UNKNOWN:
        return "Unknown"
    if reason.code in _ANSWERS:
        return _ANSWERS[reason.code]
    if reason.code is ReasonCode.VMS_STOPPED:
        return f"{_some_vms(cluster, reason.vms)} must give way"
    return _who_stays_offline(cluster, worst.offline or reason.vms, verdicts)


def _who_stays_offline(cluster: Cluster, offline: Sequence[VmId], verdicts: Sequence[FailureVerdict]) -> str:
    if not offline:
        return "VMs stay offline"
    # The worst failure alone would hide the VMs that another one leaves offline.
    down = (reason for verdict in verdicts for reason in verdict.reasons if reason.code in OF_DOWN_VMS)
    down_vms = (vm for reason in down for vm in reason.vms)
    all_offline = sorted({*offline, *down_vms, *(vm for verdict in verdicts for vm in verdict.offline)})
    if len(all_offline) > len(offline):
        return f"{_some_vms(cluster, all_offline)} can stay offline"
    return f"{_some_vms(cluster, offline)} {plural(len(offline), 'stays', 'stay')} offline"


def _after_colon(verdict: FailureVerdict, answer: str) -> str:
    """Return the short answer with a lowercase first letter, unless it begins with a name."""
    has_names = False
    if verdict.reasons and verdict.value is not VerdictValue.UNKNOWN:
        has_names = verdict.reasons[0].code not in _ANSWERS
    if has_names or answer[1].isupper():
        return answer
    return answer[0].lower() + answer[1:]


def _some_vms(cluster: Cluster, vms: Sequence[VmId]) -> str:
    """Return one or two names. More VMs are counted, after the first by priority if that matters more than others."""
    if len(vms) <= 2:
        return vm_names(cluster, vms)
    first, *_, last = (cluster.vms[vm] for vm in by_priority(cluster, vms))
    is_notable = first.priority is Priority.HIGH or first.priority > last.priority
    if is_notable:
        return f"{first.name} and {len(vms) - 1:,} more VMs"
    return f"{len(vms):,} VMs"


def _failing_names(cluster: Cluster, failure: Failure) -> tuple[str, ...]:
    if failure.place:
        return (failure.place,)
    return (*(cluster.nodes[node].name for node in failure.nodes), *(cluster.sans[san].name for san in failure.sans))


def _consequence(cluster: Cluster, verdict: FailureVerdict) -> str:
    clause = reason_clause(cluster, verdict.reasons[0])
    if _failing_names(cluster, verdict.failure):
        return f"{if_they_fail(cluster, verdict.failure)}, {clause}"
    return clause


def _without_place(cluster: Cluster, verdict: FailureVerdict) -> str:
    return f"without {verdict.failure.place}, {reason_clause(cluster, verdict.reasons[0])}"


def _unknown_text(cluster: Cluster, verdict: FailureVerdict) -> str:
    """Return why a verdict is unknown, and what settles it. This begins as a clause, and ends with a full stop."""
    reason = verdict.reasons[0]
    if reason.gap is not None:
        return f"{reason_clause(cluster, reason)}. {gap_remedy(cluster, reason.gap)}"
    if reason.code in OF_RULE_ALONE:
        return f"{_consequence(cluster, verdict)}. What if simulates it."
    return f"{reason_clause(cluster, reason)}."
