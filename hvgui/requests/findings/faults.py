"""Builds the findings on faults that were read from a real cluster, and finds those that endanger a request.

What differs between kinds of fault is in their `FaultRule`, in the catalogue of `cluster/rules/health`.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.gaps import BadState, EndangeredJob, ReportedFault
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.cluster.rules.health.catalogue import CHECK_OF_KIND, RULE_OF_STATE, severity_of_fault, still_applies
from hvgui.cluster.rules.health.check import JOB_OF_ACTION, FaultRule, FindingScope, volume_of
from hvgui.cluster.rules.health.error_keys import build_error_key, is_dismissed
from hvgui.cluster.rules.health.logged_causes import (
    endangers_all_file_jobs,
    find_common_cause,
    name_error,
    quote_windows,
)
from hvgui.cluster.rules.knowledge.gaps import open_faults
from hvgui.cluster.rules.storage.node_drives import with_present_drives
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import count_of, list_names, plural
from hvgui.requests.findings.networks import uses_network
from hvgui.requests.findings.parts import key_of, of_cluster, of_network, of_node, of_pool, of_vms, of_volume
from hvgui.requests.health.report import HealthFinding, HealthFix

_MAX_DETAILS = 20
_SYSTEM_DRIVE = CHECK_OF_KIND[BadState.SYSTEM_DRIVE_FULL.finding_kind]


def open_fault_findings(cluster: Cluster, *, are_grouped: bool) -> Iterator[HealthFinding]:
    """Yield the findings that faults share, or those of single faults. Health lists them in different places."""
    kinds = {kind for kind, rule in RULE_OF_STATE.items() if (rule.each is not FindingScope.FAULT) == are_grouped}
    for cause in _by_cause(cluster, (fault for fault in open_faults(cluster) if fault.kind in kinds)):
        finding = _finding(cluster, cause)
        # Only Health quotes Windows: warnings reach problem reports, where the names in its words couldn't be replaced.
        if quote := quote_windows(cause):
            finding = replace(finding, consequence=f"{finding.consequence} {quote}")
        yield finding


def findings_on(cluster: Cluster, faults: Iterable[ReportedFault]) -> Iterator[HealthFinding]:
    """Yield one finding for each cause among those of these faults that still apply."""
    return (_finding(cluster, cause) for cause in _by_cause(cluster, faults))


def _by_cause(cluster: Cluster, faults: Iterable[ReportedFault]) -> list[list[ReportedFault]]:
    """Return the faults that still apply, with those of one finding together. Single ones come first."""
    single = []
    grouped = defaultdict(list)
    for fault in faults:
        rule = RULE_OF_STATE.get(fault.kind)
        if rule is None or not still_applies(cluster, fault):
            continue
        if rule.each is FindingScope.FAULT:
            single.append([fault])
        else:
            grouped[fault.kind, _build_key(cluster, rule, fault)].append(fault)
    causes = (*single, *grouped.values())
    return [cause for cause in causes if len(cause) > 1 or not RULE_OF_STATE[cause[0].kind].is_between_vms]


def _build_key(cluster: Cluster, rule: FaultRule, fault: ReportedFault) -> str:
    if rule.each is FindingScope.ERROR:
        return build_error_key(cluster, fault)
    name = _cause_name(cluster, rule, fault)
    return key_of(fault.kind.finding_kind, name) if name else fault.kind.finding_kind


def _cause_name(cluster: Cluster, rule: FaultRule, fault: ReportedFault) -> str:
    """Return how the key of a fault's finding ends. Accepted risks are stored by key, so that must never change."""
    if rule.each is FindingScope.CLUSTER:
        return ""
    if rule.each is FindingScope.PART:
        return fault.part.casefold()
    if rule.each is FindingScope.FAULT and fault.vm is not None:
        return cluster.vms[fault.vm].name
    return fault.name.casefold()


def _finding(cluster: Cluster, faults: Sequence[ReportedFault]) -> HealthFinding:
    """Return the finding on faults with one cause."""
    first = faults[0]
    rule = RULE_OF_STATE[first.kind]
    names = {fault.name for fault in faults}
    parts = list(dict.fromkeys(fault.part for fault in faults))
    nodes = [node for node in cluster.nodes.values() if node.name in names]
    vms = of_vms(cluster, (fault.vm for fault in faults if fault.vm is not None))
    objects = [*map(of_node, nodes), *vms]
    who = [thing.name for thing in objects] or [first.name]
    reach = ""
    if rule.each is FindingScope.ERROR and nodes:
        who = [vm.name for vm in vms]
        reach = f" Other VMs can meet the same cause on {list_names([node.name for node in nodes])}."
    if rule.is_of_volume:
        objects += (of_volume(volume) for volume in cluster.volumes.values() if volume.name in parts)
    network_names = set(map(rule.network_name, faults))
    objects += (of_network(network) for network in cluster.networks.values() if network.name in network_names)
    if first.kind.is_of_pool and cluster.has_pool:
        objects = [of_pool(cluster)]
    vms_affected = len(vms)
    if rule.exposes_vms:
        vms_affected += sum(cluster.vms[vm].is_running for node in nodes for vm in cluster.vms_on(node.id))
    words = _words(cluster, rule, faults, who, parts)
    details = [line for fault in faults for line in rule.details(cluster, fault)] if rule.details else []
    title, consequence, advice = _texts(cluster, rule)
    return HealthFinding(
        _build_key(cluster, rule, first),
        min((severity_of_fault(cluster, fault) for fault in faults), key=lambda severity: severity.place),
        title.format_map(words),
        consequence.format_map(words).rstrip() + reach,
        tuple(objects) or (of_cluster(cluster),),
        HealthFix(advice.format_map(words)),
        rule.urgency,
        vms_affected,
        details=tuple(details[:_MAX_DETAILS]),
        explains=rule.explains,
        endangers_instead=_find_other_actions(rule, faults),
    )


def _find_other_actions(rule: FaultRule, faults: Sequence[ReportedFault]) -> tuple[RequestAction, ...] | None:
    """Return the actions that some faults endanger. None: those of their check."""
    if all(map(rule.is_harmless, faults)):
        return ()
    if any(map(endangers_all_file_jobs, faults)):
        return tuple(dict.fromkeys(action for fault in faults for action in _list_endangered_actions(fault)))
    return None


def _list_endangered_actions(fault: ReportedFault) -> tuple[RequestAction, ...]:
    kind = fault.kind.finding_kind
    of_check = CHECK_OF_KIND[kind].endangered_by(kind)
    return (*of_check, *JOB_OF_ACTION) if endangers_all_file_jobs(fault) else of_check


def _texts(cluster: Cluster, rule: FaultRule) -> list[str]:
    """Return the title, the consequence and the advice of a rule, before their values are filled in."""
    usual = [rule.title, rule.consequence, rule.advice]
    if not cluster.is_standalone:
        return usual
    return [own or text for own, text in zip(rule.on_host, usual, strict=True)]


def _words(
    cluster: Cluster, rule: FaultRule, faults: Sequence[ReportedFault], who: list[str], parts: list[str]
) -> dict[str, object]:
    """Return the values for the texts of a finding."""
    fault = min(faults, key=lambda fault: fault.amount) if rule.unit else faults[0]
    events = cluster.wording("Cluster Events", on_host="Events")
    cause = find_common_cause(faults)
    return {
        "cluster": cluster.noun,
        "events": events,
        "cure": cause.cure if cause else f"Read what Windows says under What happened in {events}.",
        "error": name_error(faults),
        "who": list_names(who),
        "has": plural(len(who), "has", "have"),
        "is": plural(len(who), "is", "are"),
        "parts": list_names(parts),
        "fault": fault,
        "count": count_of(fault.amount, rule.unit),
        "value": rule.value and rule.value(faults),
    }


# The faults that endanger a request


class _FaultIndex(NamedTuple):
    """The faults that endanger one action. A group is one fault of a VM, or those of VMs that have the same part."""

    groups_of_vm: dict[VmId, list[Hashable]]
    faults_of_group: dict[Hashable, list[ReportedFault]]
    caused_by_nodes: list[ReportedFault]
    """The faults of VMs that can strike other VMs too."""
    others: list[ReportedFault]


def fault_findings(cluster: Cluster, effect: Effect) -> Iterator[HealthFinding]:
    """Yield the findings on the faults that endanger an effect. Other VMs are only named for a shared cause."""
    groups_of_vm, faults_of_group, caused_by_nodes, others = _endangering_faults(cluster, effect.action)
    if groups_of_vm:
        groups = dict.fromkeys(group for vm in effect.vms for group in groups_of_vm.get(vm.id, ()))
        job = EndangeredJob.MERGE if effect.is_merge else JOB_OF_ACTION.get(effect.action)
        own_faults = (fault for group in groups for fault in faults_of_group[group])
        faults = [fault for fault in own_faults if job not in fault.spared_jobs]
        faults += (fault for fault in caused_by_nodes if fault not in groups and _concerns(cluster, fault, effect))
        lasting = (fault for fault in faults if fault.vm in cluster.vms and not is_dismissed(cluster, fault))
        yield from findings_on(cluster, lasting)
    if effect.action in _SYSTEM_DRIVE.endangers:
        others = with_present_drives(cluster, others)
    if concerning := {fault for fault in others if _concerns(cluster, fault, effect)}:
        for cause in _by_cause(cluster, others):
            if not concerning.isdisjoint(cause):
                finding = _finding(cluster, cause)
                yield replace(finding, consequence=RULE_OF_STATE[cause[0].kind].in_warning or finding.consequence)


@remembered
def _endangering_faults(cluster: Cluster, action: RequestAction) -> _FaultIndex:
    index = _FaultIndex(defaultdict(list), defaultdict(list), [], [])
    for fault in cluster.gaps.faults:
        if fault.kind not in RULE_OF_STATE or action not in _list_endangered_actions(fault):
            continue
        if fault.vm is None:
            index.others.append(fault)
            continue
        if fault.name and RULE_OF_STATE[fault.kind].each is FindingScope.ERROR:
            index.caused_by_nodes.append(fault)
        group = (fault.kind, fault.part) if RULE_OF_STATE[fault.kind].is_between_vms else fault
        index.groups_of_vm[fault.vm].append(group)
        index.faults_of_group[group].append(fault)
    return index


def _concerns(cluster: Cluster, fault: ReportedFault, effect: Effect) -> bool:
    rule = RULE_OF_STATE[fault.kind]
    if rule.is_harmless(fault) or not rule.concerns(cluster, fault, effect):
        return False
    if rule.is_of_volume:
        volume = volume_of(cluster, fault)
        return volume is not None and effect.uses_volume(volume.id, cluster)
    if name := rule.network_name(fault):
        named = (network for network in cluster.networks.values() if network.name == name)
        return any(uses_network(cluster, effect, network) for network in named)
    return True
