"""Findings on Hyper-V Replica: replications that have stopped or lag, missing disks, certificates, and room."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Question
from hvgui.cluster.records.protection import Replication, ReplicationHealth, ReplicationRole, ReplicationState
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.severity import Urgency
from hvgui.cluster.rules.health.error_keys import build_replications_key
from hvgui.cluster.rules.knowledge.gaps import doubts
from hvgui.cluster.rules.vms.protection import DAY_SECONDS, STATE_CLAUSES, age_text, is_lagging, unreplicated_disks
from hvgui.cluster.values.names import list_names, plural
from hvgui.lab.findings.waiting_replicas import waiting_replicas
from hvgui.requests.findings.parts import CRITICAL, INFO, WARNING, of_vm, on_vm, one_if_many
from hvgui.requests.findings.replica_certificates import certificate_findings, host_names
from hvgui.requests.health.report import HealthFinding, HealthFix

_FIND_THE_CAUSE = "Find the cause under Replication > View Replication Health"
_ADVICE_IF_STOPPED: dict[ReplicationState | None, str] = {
    ReplicationState.NOT_STARTED: "Start the first copy with Start-VMInitialReplication on the primary VM.",
    ReplicationState.FAILED_OVER: "Complete the failover, and reverse the replication.",
    ReplicationState.PAUSED: "Resume it with Resume-VMReplication.",
    ReplicationState.FAILED: f"{_FIND_THE_CAUSE}, and resume it with Resume-VMReplication.",
    ReplicationState.NEEDS_RESYNC: "Run Resume-VMReplication -Resynchronize on the primary VM.",
}
_STOPPED_BY_HAND = (ReplicationState.NOT_STARTED, ReplicationState.FAILED_OVER, ReplicationState.PAUSED)


def _replicated_vms(cluster: Cluster) -> list[tuple[VirtualMachine, Replication]]:
    """Return the VMs with their replications. A test replica is a copy to try out, and protects nothing."""
    replicated = []
    for vm in cluster.vms.values():
        replication = vm.protection.replication
        if replication is not None and replication.role is not ReplicationRole.TEST_REPLICA:
            replicated.append((vm, replication))
    return replicated


def replication_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    """Return the findings on the VMs that are replicated, and on the replicas that wait here."""
    replicated = _replicated_vms(cluster)
    outdated = one_if_many(
        (_outdated_replica_finding(vm, replication) for vm, replication in replicated),
        "The replicas of {vms} aren't up to date",
        "A disaster loses what has changed since. So many often have one cause, such as the link or the other site.",
        f"{_FIND_THE_CAUSE}, and resume each replication.",
    )
    yield from _join_by_cause(cluster, outdated)
    yield from one_if_many(
        [_unreplicated_disks_finding(vm) for vm, _ in replicated if unreplicated_disks(vm)],
        "The replicas of {vms} lack disks",
        "A disaster loses the data on these disks, although the replications look healthy.",
        "Add the disks with Set-VMReplication -ReplicatedDisks, or accept the risk if they only hold paging files.",
    )
    yield from certificate_findings(cluster, cluster.vms.values())
    yield from _replica_room_findings(cluster)


def _join_by_cause(cluster: Cluster, findings: Sequence[HealthFinding]) -> Iterator[HealthFinding]:
    """Yield one finding for the replications that have the same trouble with the same other end."""
    by_trouble = defaultdict(list)
    for finding in findings:
        vm, *other_vms = finding.vms
        replication = cluster.vms[vm].protection.replication
        if other_vms or replication is None or not replication.partner or replication.state in _STOPPED_BY_HAND:
            yield finding
        else:
            by_trouble[replication.partner.casefold(), replication.state, finding.severity].append(finding)
    for alike in by_trouble.values():
        yield _join_findings(alike) if len(alike) > 1 else alike[0]


def _join_findings(findings: Sequence[HealthFinding]) -> HealthFinding:
    vms = tuple(finding.objects[0] for finding in findings)
    names = [vm.name for vm in vms]
    details = [finding.sentence for finding in findings]
    details += dict.fromkeys(line for finding in findings for line in finding.details)
    return replace(
        findings[0],
        key=build_replications_key(names),
        title=f"The replications of {list_names(names)} aren't healthy",
        consequence="A disaster can lose their latest changes. They have the same other end, so one cause is likely.",
        objects=vms,
        vms_affected=len(vms),
        details=tuple(details),
    )


def _outdated_replica_texts(vm: VirtualMachine, replication: Replication, *, lags: bool) -> tuple[str, str]:
    """Return the title and the consequence of the finding on a replica that isn't up to date."""
    state = replication.state
    health = replication.health
    health_sentence = "Its health wasn't read."
    if health:
        health_sentence = f"Hyper-V rates its health as {health.value}."
    if lags and replication.age_seconds is not None:
        replica = f"The replica {vm.name}" if replication.is_copy else f"{vm.name}'s replica"
        title = f"{replica} is {age_text(replication.age_seconds)} old"
        if state and state is not ReplicationState.REPLICATING:
            return title, f"The replication {STATE_CLAUSES[state]}. A disaster loses all changes since."
        if health is ReplicationHealth.NORMAL:
            return title, "Hyper-V rates its health as Normal, but a disaster loses all changes since."
        return title, f"{health_sentence} A disaster loses all changes since."
    if state is not None and state in _ADVICE_IF_STOPPED:
        title = f"The replication of {vm.name} {STATE_CLAUSES[state]}"
        if state in (ReplicationState.NOT_STARTED, ReplicationState.FAILED_OVER):
            return title, "No replica could take over in a disaster."
        return title, "Its replica gets no changes."
    return f"The replication of {vm.name} isn't healthy", health_sentence


def _outdated_replica_finding(vm: VirtualMachine, replication: Replication) -> HealthFinding | None:
    state = replication.state
    health = replication.health
    age_seconds = replication.age_seconds
    lags = is_lagging(vm, replication)
    is_stopped = state in _ADVICE_IF_STOPPED
    if not (is_stopped or lags or health in (ReplicationHealth.WARNING, ReplicationHealth.CRITICAL)):
        return None
    title, consequence = _outdated_replica_texts(vm, replication, lags=lags)
    is_long = lags and (age_seconds or 0) >= DAY_SECONDS and health is not ReplicationHealth.NORMAL
    is_critical = is_long or state is ReplicationState.FAILED or health is ReplicationHealth.CRITICAL
    # Hyper-V keeps warning of missed cycles after the replica has caught up.
    has_caught_up = age_seconds is not None and not lags and not is_stopped
    details = [f"The other end is {replication.partner}."] if replication.partner else []
    if is_stopped and not replication.is_copy and state is not ReplicationState.FAILED_OVER:
        details.append("Meanwhile, its change logs (.hrl files) can fill its volume.")
    advice = _ADVICE_IF_STOPPED.get(state, f"{_FIND_THE_CAUSE}.")
    milder = INFO if has_caught_up else WARNING
    finding = on_vm("replication", vm, CRITICAL if is_critical else milder, title, consequence, advice)
    return replace(finding, details=tuple(details))


def _unreplicated_disks_finding(vm: VirtualMachine) -> HealthFinding:
    names = [disk.name for disk in unreplicated_disks(vm)]
    them = plural(len(names), "it", "them")
    return on_vm(
        "unreplicated-disk",
        vm,
        WARNING,
        f"{vm.name}'s replica lacks {list_names(names, 2)}",
        f"A disaster loses the data on {them}. Disks that are added later aren't replicated by themselves.",
        f"Add {them} with Set-VMReplication -ReplicatedDisks, or accept the risk for a paging disk.",
    )


def _replica_room_findings(cluster: Cluster) -> Iterator[HealthFinding]:
    waiting = waiting_replicas(cluster)
    if waiting.without_room and not doubts(cluster, Question.FAILOVER):
        yield HealthFinding(
            "replicas-dont-fit",
            WARNING,
            f"{waiting.who_cannot_start} in a disaster",
            waiting.shortage,
            tuple(map(of_vm, waiting.without_room)),
            HealthFix("Add memory, or decide which VMs to shut down before the replicas start."),
            Urgency.ON_FAILURE,
            len(waiting.without_room),
        )


def replication_coverage(cluster: Cluster) -> tuple[list[str], list[str]]:
    """Return what was checked of Hyper-V Replica in an imported cluster, and what wasn't."""
    replicated = _replicated_vms(cluster)
    vms = [vm for vm in cluster.vms.values() if not vm.is_template]
    unread = [vm for vm in vms if vm.protection.replication is None and not vm.protection.is_unreplicated]
    if not replicated and len(unread) == len(vms):
        return [], ["Hyper-V Replica"]
    names_by_phrase = {"the replication of {}": [vm.name for vm in unread]} if unread else {}
    for vm, replication in replicated:
        for phrase in _unread_parts(cluster, vm, replication):
            names_by_phrase.setdefault(phrase, []).append(vm.name)
    not_checked = [phrase.format(list_names(names)) for phrase, names in names_by_phrase.items()]
    checked = [] if not_checked else ["Hyper-V Replica"]
    if replicated:
        not_checked.append("test failovers and the certificates of replica servers")
    return checked, not_checked


def _unread_parts(cluster: Cluster, vm: VirtualMachine, replication: Replication) -> Iterator[str]:
    """Yield what the findings on a replication rest on and wasn't read, as phrases with a place for names."""
    has_no_age = replication.state in (ReplicationState.NOT_STARTED, ReplicationState.FIRST_COPY)
    if replication.state is None:
        yield "the replication state of {}"
    if replication.age_seconds is None and not has_no_age:
        yield "the age of the replica of {}"
    if replication.is_copy:
        return
    if replication.unreplicated is None:
        yield "whether all disks of {} are replicated"
    read = {copy.node_name for copy in replication.certificates}
    if replication.thumbprint and not read.issuperset(host_names(cluster, vm)):
        yield "the replication certificates of {}"
