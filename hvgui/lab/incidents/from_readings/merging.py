"""Makes one account of what the readings and the logs say about an incident.

Where they differ, the readings win. The logs add the cause, and whatever happened while the cluster didn't answer.
"""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentCause,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
    VmOutage,
    VmRecovery,
)
from hvgui.cluster.values.units import in_seconds
from hvgui.lab.incidents.from_readings.matching import MatchedAccount, name_of
from hvgui.lab.incidents.from_readings.outages import as_maintenance

_NODE_WAS_DEAD = (IncidentCause.CRASH, IncidentCause.UNCLEAN_END, IncidentCause.POWER_BUTTON)
_NODE_KEPT_RUNNING = (IncidentCause.CUT_OFF, IncidentCause.NETWORK, IncidentCause.CLUSTER_SERVICE)
_IS_BACK = (VmRecovery.RESTARTED, VmRecovery.RESUMED)


def merged_account(match: MatchedAccount) -> IncidentAccount:
    """Return the incident of the readings, completed. It keeps its key."""
    read = match.read
    if not match.logged and not match.vms:
        return read
    parts = _merged_parts(read, match.parts)
    evidence = [*read.evidence, *(line for logged in match.logged for line in logged.evidence)]
    account = replace(
        read,
        parts=parts,
        vms=_merged_vms(read, match.vms, parts),
        roles=tuple(role for logged in match.logged for role in logged.roles),
        lost_quorum=read.lost_quorum or any(logged.lost_quorum for logged in match.logged),
        stopped_seconds=next((logged.stopped_seconds for logged in match.logged if logged.stopped_seconds), None),
        evidence=tuple(sorted(dict.fromkeys(evidence), key=lambda line: line.time_ns)),
        blind_spots=tuple(dict.fromkeys(spot for logged in match.logged for spot in logged.blind_spots)),
    )
    is_dated = all(part.spans and part.spans[0].state is not SpanState.UNKNOWN for part in match.parts)
    if read.began_earlier and match.logged and is_dated:
        began_ns = min(read.began_ns, *(logged.began_ns for logged in match.logged))
        has_all_vms = all(logged.has_all_vms for logged in match.logged)
        account = replace(account, began_ns=began_ns, began_earlier=False, has_all_vms=has_all_vms)
    return _with_kind(_with_end(account), match.logged)


def unseen_account(logged: IncidentAccount, read_again_ns: int | None) -> IncidentAccount:
    """Return an incident that only the logs have. If they lack its end, the next reading shows that it's over."""
    account = replace(logged, vms=tuple(map(_seen_running, logged.vms)))
    if read_again_ns is None or account.is_only_of_roles:  # The readings don't have those roles.
        return account
    parts = []
    for part in account.parts:
        if part.kind is IncidentPartKind.NODE:
            parts.append(replace(part, spans=_over_by(part.spans, read_again_ns)))
        else:
            parts.append(part)
    if account.ended_ns is None:
        account = replace(account, ended_ns=read_again_ns, is_end_known=False)
    return replace(account, parts=tuple(parts))


def _over_by(spans: tuple[StateSpan, ...], time_ns: int) -> tuple[StateSpan, ...]:
    """Return spans whose open last one is ended at a time, as unknown, because it was over at some moment before."""
    if not spans or spans[-1].ended_ns is not None or spans[-1].began_ns > time_ns:
        return spans
    return (*spans[:-1], StateSpan(SpanState.UNKNOWN, spans[-1].began_ns, time_ns))


def _seen_running(vm: VmOutage) -> VmOutage:
    """Return a VM of the logs that the readings don't have as down. It isn't waiting, even if no log has its start."""
    if vm.recovery is VmRecovery.WAITING:
        return replace(vm, recovery=VmRecovery.UNKNOWN)
    return vm


def _with_end(account: IncidentAccount) -> IncidentAccount:
    """Return an outage that ends with its last VM. The logs may know that it was back long before the next reading."""
    if account.kind is not IncidentKind.OUTAGE or account.ended_ns is None or not account.vms:
        return account
    ends_ns = [vm.spans[-1].ended_ns or account.ended_ns for vm in account.vms if vm.spans]
    return replace(account, ended_ns=max(ends_ns, default=account.ended_ns))


def _with_kind(account: IncidentAccount, logged: Sequence[IncidentAccount]) -> IncidentAccount:
    """Return an incident as an outage or as maintenance, now that the logs have given its causes."""
    causes = {part.cause for part in account.parts if part.kind is IncidentPartKind.NODE}
    has_failed = not causes.isdisjoint((*_NODE_WAS_DEAD, *_NODE_KEPT_RUNNING))
    if account.kind is IncidentKind.MAINTENANCE and (has_failed or account.vms or account.lost_quorum):
        return replace(account, kind=IncidentKind.OUTAGE, ending=None)
    if account.kind is IncidentKind.OUTAGE and not account.vms and not account.lost_quorum:
        is_logged_as_work = {incident.kind for incident in logged} == {IncidentKind.MAINTENANCE}
        if is_logged_as_work or (causes == {IncidentCause.REQUESTED_RESTART} and account.has_all_vms):
            return as_maintenance(account)
    return account


def _merged_parts(read: IncidentAccount, logged_parts: Sequence[IncidentPart]) -> tuple[IncidentPart, ...]:
    unused = list(logged_parts)
    parts = []
    for part in read.parts:
        logged = next((logged for logged in unused if name_of(logged) == name_of(part)), None)
        if logged is None:
            parts.append(part)
        else:
            unused.remove(logged)
            parts.append(_merged_part(part, logged, began_earlier=read.began_earlier))
    # The logs know better what came first, because they aren't read in steps.
    if unused and unused[0] is logged_parts[0] and _began_ns(unused[0], read) <= read.began_ns:
        parts.insert(0, unused.pop(0))
    return (*parts, *unused)


def _began_ns(part: IncidentPart, account: IncidentAccount) -> int:
    if not part.spans:
        return account.began_ns
    return part.spans[0].began_ns


def _merged_part(read: IncidentPart, logged: IncidentPart, *, began_earlier: bool) -> IncidentPart:
    part = replace(logged, name=read.name, spans=read.spans)
    if logged.cause is IncidentCause.UNKNOWN:
        part = replace(part, cause=read.cause)
    has_ended = bool(logged.spans) and logged.spans[-1].ended_ns is not None
    if has_ended and read.spans[-1].state is SpanState.UNKNOWN:
        return replace(part, spans=logged.spans)
    if began_earlier:
        return replace(part, spans=_preceded(read.spans, logged.spans))
    return part


def _merged_vms(
    read: IncidentAccount, logged_vms: Sequence[VmOutage], parts: Sequence[IncidentPart]
) -> tuple[VmOutage, ...]:
    causes = {part.name: part.cause for part in parts if part.kind is IncidentPartKind.NODE}
    by_name = {name_of(vm): vm for vm in logged_vms}
    vms = [_merged_vm(vm, by_name.pop(name_of(vm), None), causes, read) for vm in read.vms]
    # The readings can miss a short pause, or take a stop for the user's. But they refute a mere suspicion.
    vms += [_seen_running(vm) for vm in by_name.values() if not read.has_all_vms or vm.recovery in _IS_BACK]
    return tuple(sorted(vms, key=lambda vm: vm.name))


def _merged_vm(
    read: VmOutage, logged: VmOutage | None, causes: Mapping[str, IncidentCause], account: IncidentAccount
) -> VmOutage:
    cause = causes.get(read.ran_on)
    was_unmonitored = read.spans[0].state is SpanState.UNKNOWN
    may_have_run = was_unmonitored and cause in _NODE_KEPT_RUNNING
    has_ended = read.spans[-1].ended_ns is not None
    vm = read
    if was_unmonitored and cause in _NODE_WAS_DEAD:
        vm = _on_dead_node(vm)
    elif may_have_run:
        vm = replace(vm, down_seconds=None)
    if logged is None or vm.down_seconds is not None:
        return vm
    if has_ended or account.began_earlier:
        vm = _with_logged_beginning(vm, logged)
    if has_ended and vm.down_seconds is None and logged.down_seconds is not None:
        return logged
    return vm


def _on_dead_node(vm: VmOutage) -> VmOutage:
    """Return a VM that couldn't be read at first, now that the logs show that its node had crashed by then."""
    first, *later = vm.spans
    if not later and first.ended_ns is not None and vm.down_seconds is None:
        return replace(vm, recovery=VmRecovery.RESTARTED)  # It has stopped, but nothing says for how long.
    if later and later[0].state is SpanState.DOWN:
        first = replace(later.pop(0), began_ns=first.began_ns)
    is_estimate = any(span.state is SpanState.UNKNOWN for span in later)
    return replace(vm, spans=(replace(first, state=SpanState.DOWN), *later), is_estimate=is_estimate)


def _with_logged_beginning(read: VmOutage, logged: VmOutage) -> VmOutage:
    vm = replace(read, spans=_preceded(read.spans, logged.spans), ran_on=logged.ran_on or read.ran_on)
    first, last = vm.spans[0], vm.spans[-1]
    is_dated = len(vm.spans) > len(read.spans) and SpanState.UNKNOWN not in (first.state, last.state)
    if is_dated and vm.recovery in _IS_BACK and last.ended_ns is not None:
        return replace(vm, down_seconds=in_seconds(last.ended_ns - first.began_ns), is_estimate=True)
    return vm


def _preceded(read: tuple[StateSpan, ...], logged: Sequence[StateSpan]) -> tuple[StateSpan, ...]:
    """Return the spans of the readings, after those of the logs up to the first reading."""
    earlier = [span for span in logged if span.began_ns < read[0].began_ns]
    if earlier:
        earlier[-1] = replace(earlier[-1], ended_ns=read[0].began_ns)
    return (*earlier, *read)
