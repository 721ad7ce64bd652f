"""The keys of the findings on VMs' logged errors, and the accepted risks that cover them.

A key has the error: `merge-failed:0x80070020`. If the finding can be dismissed, the minute of its newest event follows,
and accepting it covers the same error up to that minute. A stored risk also counts if its key has a VM in place of
the error, or is only the kind of a finding that can't be dismissed.

Replications that share a finding have all their VMs in its key, and each stays accepted when the group changes.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable
from datetime import UTC, datetime, timedelta

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.accepted_risks import AcceptedRisk
from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.rules.health.catalogue import RULE_OF_STATE, severity_of_fault
from hvgui.cluster.values.windows_errors import code_text, normalize_code

_FORMER_KINDS = (BadState.START_ERRORS.finding_kind, BadState.VM_ERRORS.finding_kind)
_OF_REPLICATIONS = "replication:"
_BETWEEN_NAMES = " | "
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
_MAX_UNIX_SECONDS = 10**11
"""A damaged inventory can have any number, and dates end with the year 9999."""


def format_key_minute(unix_seconds: int) -> str:
    """Return a moment as keys have it, in UTC: `20260302-0800`."""
    moment = _EPOCH + timedelta(seconds=min(unix_seconds, _MAX_UNIX_SECONDS))
    return f"{moment:%Y%m%d-%H%M}"


def build_replications_key(vm_names: Iterable[str]) -> str:
    """Return the key of the finding that the replications of these VMs share."""
    return _OF_REPLICATIONS + _BETWEEN_NAMES.join(sorted(name.casefold() for name in vm_names))


def build_error_key(cluster: Cluster, fault: ReportedFault) -> str:
    """Return the key of the finding that a logged error belongs to."""
    kind = fault.kind.finding_kind
    if not RULE_OF_STATE[fault.kind].can_be_dismissed:
        return _name_cause(fault) if fault.event_id else kind
    if not fault.event_id:
        # The lab's stored readings have this key too.
        return f"{kind}:{_name_vm(cluster, fault)} {fault.part}"
    cause = _name_cause(fault)
    minute = _find_newest_minutes(cluster).get(cause, fault.part)
    return f"{cause} {minute}"


def is_dismissed(cluster: Cluster, fault: ReportedFault) -> bool:
    """Return whether the user has ended what jobs say about a logged error."""
    risks = cluster.accepted_risks
    if not risks.risks or not RULE_OF_STATE[fault.kind].can_be_dismissed:
        return False
    severity = severity_of_fault(cluster, fault).value
    return any(risks.covers(risk.key, severity) for risk in _find_risks_of_fault(cluster, fault))


def find_accepted_note(cluster: Cluster, key: str, severity: str, objects: Collection[str] = ()) -> str | None:
    """Return the note with which any finding was accepted, also under earlier keys. None: the finding is open."""
    risks = cluster.accepted_risks
    note = risks.note_for(key, severity, objects)
    if note is not None:
        return note
    earlier = find_earlier_risks(cluster, key)
    if not earlier or not all(risks.covers(risk.key, severity) for risk in earlier):
        return None
    notes = dict.fromkeys(risk.note for risk in earlier if risk.note)
    return " ".join(notes)


def find_earlier_risks(cluster: Cluster, key: str) -> list[AcceptedRisk]:
    """Return the risks that together cover all errors of a finding. Empty: one of its errors isn't covered."""
    if not cluster.accepted_risks.risks:
        return []
    risks_by_part = _find_risks_of_parts(cluster, key)
    if not all(risks_by_part):
        return []
    return list(dict.fromkeys(risk for risks in risks_by_part for risk in risks))


def _find_risks_of_parts(cluster: Cluster, key: str) -> list[list[AcceptedRisk]]:
    if vm_names := _list_replicated_vms(key):
        return [_find_risks_of_replication(cluster, name) for name in vm_names]
    if key == BadState.FAILURE_NOT_OVER.finding_kind:
        failures = (fault for fault in cluster.gaps.faults if fault.kind is BadState.FAILURE_NOT_OVER)
        return [_find_risks_of_failure(cluster, failure) for failure in failures]
    faults = _group_by_key(cluster).get(key, ())
    return [_find_risks_of_fault(cluster, fault) for fault in faults if fault.vm in cluster.vms]


def _list_replicated_vms(key: str) -> list[str]:
    if not key.startswith(_OF_REPLICATIONS):
        return []
    return key.removeprefix(_OF_REPLICATIONS).split(_BETWEEN_NAMES)


def _find_risks_of_replication(cluster: Cluster, vm_name: str) -> list[AcceptedRisk]:
    return [risk for risk in cluster.accepted_risks.risks if vm_name in _list_replicated_vms(risk.key)]


def _find_risks_of_failure(cluster: Cluster, failure: ReportedFault) -> list[AcceptedRisk]:
    """Return the risks on a failure of one VM, such as its guest's crash. They may be stored as one of its errors."""
    if not failure.amount:
        return []
    subjects = [f"{kind}:{failure.name.casefold()}" for kind in _FORMER_KINDS]
    return _find_risks_since(cluster, subjects, format_key_minute(failure.amount))


def _find_risks_of_fault(cluster: Cluster, fault: ReportedFault) -> list[AcceptedRisk]:
    risks = cluster.accepted_risks.risks
    if not RULE_OF_STATE[fault.kind].can_be_dismissed:
        return [risk for risk in risks if risk.key == fault.kind.finding_kind]
    subjects = [f"{kind}:{_name_vm(cluster, fault)}" for kind in _FORMER_KINDS]
    subjects.append(_name_cause(fault))
    return _find_risks_since(cluster, subjects, fault.part)


def _find_risks_since(cluster: Cluster, subjects: list[str], error_minute: str) -> list[AcceptedRisk]:
    covering = []
    for risk in cluster.accepted_risks.risks:
        subject, _, minute = risk.key.rpartition(" ")
        if subject in subjects and minute >= error_minute:
            covering.append(risk)
    return covering


def _name_vm(cluster: Cluster, fault: ReportedFault) -> str:
    return "" if fault.vm is None else cluster.vms[fault.vm].name.casefold()


def _name_cause(fault: ReportedFault) -> str:
    """Return how a key begins. One failure logs several events, so an ID only counts where nothing else places it."""
    kind = fault.kind.finding_kind
    code = code_text(normalize_code(fault.amount)).casefold() if fault.amount else "no code"
    is_known_by_event = fault.kind is BadState.VM_ERRORS and not fault.amount
    if is_known_by_event or fault.kind is BadState.VM_REMARKS:
        return f"{kind}:{fault.event_id} {code}"
    return f"{kind}:{code}"


def _list_errors(cluster: Cluster) -> list[ReportedFault]:
    return [fault for fault in cluster.gaps.faults if fault.event_id and fault.kind in RULE_OF_STATE]


@remembered
def _find_newest_minutes(cluster: Cluster) -> dict[str, str]:
    oldest_first = sorted(_list_errors(cluster), key=lambda fault: fault.part)
    return {_name_cause(fault): fault.part for fault in oldest_first}


@remembered
def _group_by_key(cluster: Cluster) -> dict[str, list[ReportedFault]]:
    faults_by_key = defaultdict(list)
    for fault in _list_errors(cluster):
        faults_by_key[build_error_key(cluster, fault)].append(fault)
    return faults_by_key
