"""Turns each group of failures in the logs into the `IncidentAccount` that the window and reports show."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from contextlib import suppress
from datetime import datetime, tzinfo
from functools import reduce
from itertools import pairwise

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import (
    OF_ROLES,
    BlindSpot,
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
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.values.windows_errors import best_code, error_meaning
from hvgui.lab.incidents.from_logs import end_times
from hvgui.lab.incidents.from_logs.all_events import logged_events
from hvgui.lab.incidents.from_logs.coverage import NEEDED_LOGS, UnreadSpan
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS, LogEntry, entries_between, node_key
from hvgui.lab.incidents.from_logs.event_schemas import EventMeaning
from hvgui.lab.incidents.from_logs.evidence import EvidenceWriter
from hvgui.lab.incidents.from_logs.failures import (
    BY_BEGINNING,
    LoggedFailure,
    LoggedInterruption,
    LoggedState,
    LoggedVm,
)
from hvgui.lab.incidents.from_logs.interruptions import RECOVERY_MS
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs, read_ms
from hvgui.lab.incidents.from_logs.quarantines import planned_quarantine_seconds
from hvgui.lab.incidents.from_logs.vm_names import LoggedVms
from hvgui.lab.incidents.from_logs.wording import error_code, logged_reason

_NS_PER_MS = 1_000_000
_PARTITIONED = 1129
_SURROUNDINGS = (
    *(
        EventMeaning.CONTEXT,
        EventMeaning.JOINED,
        EventMeaning.SERVICE_STOPPED,
        EventMeaning.NOT_ISOLATED,
        EventMeaning.MONITORED,
        EventMeaning.RESOURCE_FAILED,
    ),
    *(
        EventMeaning.VOLUME_PAUSED,
        EventMeaning.VOLUME_LOST,
        EventMeaning.WITNESS_FAILED,
        EventMeaning.NETWORK_FAILED,
        EventMeaning.REDIRECTED,
    ),
    *(
        EventMeaning.DIRECT,
        EventMeaning.ROLE_FAILED,
        EventMeaning.ROLE_GIVEN_UP,
        EventMeaning.KEPT_IN_QUARANTINE,
        EventMeaning.ERROR_TEXT,
    ),
)
"""Events that no failure has cited become evidence of an outage or maintenance of their time."""
_REPEATED = (
    *(EventMeaning.RESOURCE_FAILED, EventMeaning.MIGRATION_FAILED, EventMeaning.MERGE_FAILED, EventMeaning.NAME_FAILED),
    *(EventMeaning.GUEST_CRASHED, EventMeaning.WATCHDOG_RESET),
)
"""Each of these events stands for one more failure of the same part."""
_COUNTED = (IncidentPartKind.VM, IncidentPartKind.RESOURCE)
"""The kinds of parts for which an account says how often they have failed."""


class LogAccountWriter:
    """Writes the accounts of all incidents in one set of logs."""

    def __init__(self, logs: JoinedLogs, vms: LoggedVms, zero_ms: int, cluster: Cluster | None) -> None:
        self._logs = logs
        self._zero_ms = zero_ms
        self.events = logged_events(logs, vms, cluster, self.in_ns)
        self.evidence = EvidenceWriter(self.events)
        self._surroundings: list[LogEntry] = []
        self._zone: tzinfo | None = None
        self._key_counts: dict[str, int] = {}
        self._nodes: dict[str, Node] = {}
        self._every_vm: set[LoggedVm] = set()
        """Empty: it isn't known which VMs the cluster has."""
        if cluster is not None:
            if not any(gap.topic in (Topic.NODE, Topic.VMS) for gap in open_gaps(cluster)):
                self._every_vm = vms.every_vm()
            self._nodes = {node_key(node.name): node for node in cluster.nodes.values()}
            with suppress(ValueError):  # A made-up cluster was never read.
                self._zone = datetime.fromisoformat(cluster.collected).tzinfo

    def in_ns(self, time_ms: int) -> int:
        """Return a moment on the clock of the account."""
        return (time_ms - self._zero_ms) * _NS_PER_MS

    def blind_spots(self, unread: Iterable[UnreadSpan]) -> tuple[BlindSpot, ...]:
        """Return the blind spots for times that weren't read."""
        return tuple(map(self._blind_spot, unread))

    def _blind_spot(self, span: UnreadSpan) -> BlindSpot:
        logs: tuple[WindowsLog, ...] = ()
        if not span.logs.issuperset(NEEDED_LOGS):
            logs = tuple(log for log in WindowsLog if log in span.logs)
        return BlindSpot(
            kind=span.kind,
            began_ns=self.in_ns(span.from_ms),
            ended_ns=self.in_ns(span.until_ms),
            node=self._name(span.node),
            logs=logs,
        )

    def accounts(self, gathered: Sequence[tuple[IncidentKind, list[LoggedFailure]]]) -> list[IncidentAccount]:
        """Return an account for each group of failures."""
        claimed: set[LogEntry] = set()
        for _, failures in gathered:
            for failure in failures:
                claimed.update(failure.first_signs, failure.evidence)
        # What belongs to one incident says nothing about another one of that time.
        self._surroundings = [entry for entry in self._logs.of(*_SURROUNDINGS) if entry not in claimed]
        # A guest in a crash loop has thousands of small accounts: `tests/bench/event_floods.py` times them.
        return [self._account(kind, failures) for kind, failures in gathered]

    def _account(self, kind: IncidentKind, failures: list[LoggedFailure]) -> IncidentAccount:
        interruptions = [interruption for failure in failures for interruption in failure.interruptions]
        interruptions.sort(key=BY_BEGINNING)
        began_ms = min(map(BY_BEGINNING, [*failures, *interruptions]))
        last_ms = end_times.last_known_ms(kind, failures, interruptions)
        cut_off = {failure.name for failure in failures if failure.cause is IncidentCause.CUT_OFF}
        account = IncidentAccount(
            key=self._key(failures[0]),
            kind=kind,
            began_ns=self.in_ns(began_ms),
            ended_ns=self.in_ns(last_ms),
            is_end_known=kind is IncidentKind.CHANGES or end_times.is_end_known(failures),
            parts=self._parts(failures, last_ms),
            evidence=self.evidence.lines(self._entries(kind, failures, began_ms, last_ms), cut_off),
        )
        if kind in (IncidentKind.PROBLEM, IncidentKind.CHANGES):
            return account
        has_all_vms = all(self._has_all_vms(failure, last_ms) for failure in failures)
        account = replace(
            account,
            vms=self._vm_outages(interruptions, last_ms),
            roles=self._vm_outages([role for failure in failures for role in failure.roles], last_ms),
            has_all_vms=has_all_vms or self._names_every_vm(interruptions, began_ms, last_ms),
            lost_quorum=any(failure.lost_quorum for failure in failures),
            stopped_seconds=end_times.stopped_seconds(failures),
            blind_spots=self.blind_spots(self._logs.coverage.unread(self._logs.node_names, began_ms, last_ms)),
            began_earlier=not failures[0].has_known_beginning and began_ms == failures[0].noticed_ms,
        )
        if self._may_go_on(failures, interruptions, last_ms):
            return replace(account, ended_ns=None)
        if kind is IncidentKind.MAINTENANCE:
            return replace(account, ending=end_times.maintenance_ending(failures))
        return account

    def _key(self, failure: LoggedFailure) -> str:
        """Return an incident's key. It comes from the sign that was read first, which later logs can't change."""
        sign = failure.first_signs[0]
        if len(failure.first_signs) > 1:
            sign = min(failure.first_signs, key=lambda entry: (read_ms(entry.excerpt), entry.node))
        minute = (sign.event.time_ms - (sign.excerpt.clock_ahead_ms or 0)) // MINUTE_MS
        key = f"logs-{failure.kind.value}-{minute}"
        count = self._key_counts[key] = self._key_counts.get(key, 0) + 1
        return f"{key}-{count}"

    def _name(self, node: str) -> str:
        return self._logs.node_names.get(node, node)

    def _may_go_on(self, failures: list[LoggedFailure], interruptions: list[LoggedInterruption], last_ms: int) -> bool:
        """Return whether an incident may still have been in progress when the logs were read."""
        recoveries = [interruption.recovery for interruption in interruptions]
        if VmRecovery.WAITING in recoveries or any(map(end_times.is_given_up, failures)):
            return True
        if self._logs.coverage.until_ms - last_ms > RECOVERY_MS:
            return False
        if interruptions and all(interruption.ended_ms is not None for interruption in interruptions):
            return False
        return any(failure.kind is IncidentPartKind.NODE and failure.ended_ms is None for failure in failures)

    def _entries(
        self, kind: IncidentKind, failures: list[LoggedFailure], began_ms: int, last_ms: int
    ) -> list[LogEntry]:
        entries = [entry for failure in failures for entry in (*failure.first_signs, *failure.evidence)]
        if kind in (IncidentKind.OUTAGE, IncidentKind.MAINTENANCE) and not failures[0].is_of_guest:
            until_ms = max(last_ms, *(failure.ended_ms or 0 for failure in failures))
            until_ms = min(until_ms, max(failure.noticed_ms for failure in failures) + RECOVERY_MS)
            entries += entries_between(self._surroundings, began_ms - MINUTE_MS, until_ms + 5 * SECOND_MS)
        return entries

    def _has_all_vms(self, failure: LoggedFailure, last_ms: int) -> bool:
        """Return whether the logs would show every VM that a failure has interrupted."""
        if failure.is_of_guest or failure.kind in OF_ROLES:
            return True
        if failure.lost_quorum and not failure.is_reported and not failure.interruptions:
            return False  # Its VMs may have lost their volumes, whether or not they were stopped.
        if failure.kind in (IncidentPartKind.VOLUME, IncidentPartKind.NETWORK) and not failure.interruptions:
            return False  # A guest can stall, or lose its clients, without any event.
        nodes = list(self._logs.node_names)
        if failure.is_orderly or failure.was_alive:
            nodes = [failure.name]
        elif failure.kind is IncidentPartKind.NODE and (failure.has_unexplained_start or not failure.names_its_vms):
            return False
        return all(self._logs.coverage.covers(node, WindowsLog.WORKER, failure.began_ms, last_ms) for node in nodes)

    def _names_every_vm(self, interruptions: list[LoggedInterruption], began_ms: int, last_ms: int) -> bool:
        """Return whether no VM is left that could have been interrupted without an event."""
        if not self._every_vm or not self._every_vm <= {interruption.vm for interruption in interruptions}:
            return False
        coverage = self._logs.coverage
        return all(coverage.covers(node, WindowsLog.WORKER, began_ms, last_ms) for node in self._logs.node_names)

    def _parts(self, failures: list[LoggedFailure], last_ms: int) -> tuple[IncidentPart, ...]:
        repeats: dict[tuple[IncidentPartKind, str, str], list[IncidentPart]] = {}
        for failure in failures:
            if failure.is_effect and repeats:
                continue
            part = self._part(failure, last_ms)
            repeats.setdefault((part.kind, part.name, part.reached_from), []).append(part)
        return tuple(map(_as_one_part, repeats.values()))

    def _part(self, failure: LoggedFailure, last_ms: int) -> IncidentPart:
        part = IncidentPart(
            kind=failure.kind,
            name=failure.name,
            cause=failure.cause,
            spans=self._spans(failure.states, failure.ended_ms),
            stop_code=failure.stop_code,
            requested_by=failure.requested_by,
            reached_from=failure.reached_from,
            is_partitioned=failure.first_signs[0].event.number == _PARTITIONED,
            symptom=failure.symptom,
            role=failure.role,
        )
        if not failure.states:
            part = replace(part, failed_ns=self.in_ns(failure.began_ms))
        if failure.kind in _COUNTED:
            part = self._with_attempts(part, failure)
        if failure.quarantine is not None:
            part = replace(part, planned_quarantine_seconds=planned_quarantine_seconds(failure.quarantine, self._zone))
        return self._with_last_state(part, failure, last_ms)

    def _with_last_state(self, part: IncidentPart, failure: LoggedFailure, last_ms: int) -> IncidentPart:
        """Return a part whose last span says no more about its return than the logs do, and a node with its name."""
        if failure.kind is IncidentPartKind.WITNESS:
            # No event tells when it was back.
            unknown = LoggedState(failure.first_signs[-1].time_ms, SpanState.UNKNOWN)
            return replace(part, spans=self._spans([*failure.states, unknown], None))
        if failure.kind is IncidentPartKind.VOLUME and failure.symptom is None:
            return replace(part, spans=self._spans(failure.states, max(last_ms, failure.ended_ms or 0)))
        is_still_down = self._is_still_off(failure)
        if failure.kind is IncidentPartKind.NODE:
            part = replace(part, name=self._name(failure.name))
            if failure.name in self._nodes:
                part = replace(part, node=self._nodes[failure.name].id)
                is_still_down = not self._nodes[failure.name].is_up
        if failure.states and failure.ended_ms is None and not is_still_down:
            # Its return may be in a log that wasn't read.
            # The last state that is known must take some time, or it would be left out.
            unknown = LoggedState(max(last_ms, failure.states[-1].since_ms + 1), SpanState.UNKNOWN)
            part = replace(part, spans=self._spans([*failure.states, unknown], None))
        return part

    def _with_attempts(self, part: IncidentPart, failure: LoggedFailure) -> IncidentPart:
        attempts = _attempts(failure)
        if len(attempts) > 1:
            part = replace(part, times=len(attempts), last_failed_ns=self.in_ns(attempts[-1].time_ms))
        if failure.is_of_guest:
            return part
        # A flood repeats a few events.
        events = {entry.content: entry.event for entry in failure.evidence}
        code = best_code(map(error_code, events.values()))
        if error_meaning(code):
            return replace(part, error_code=code)
        return replace(part, error_code=code, reason=logged_reason(events.values()))

    def _is_still_off(self, stop: LoggedFailure) -> bool:
        """Return whether a VM that was stopped didn't run when the cluster was read, and wasn't started before."""
        vm = stop.vm
        if vm is None or vm.record is None or vm.record.is_running or vm.stop is None:
            return False
        return vm.stop.time_ms <= stop.last_sign_ms

    def _vm_outages(self, interruptions: list[LoggedInterruption], last_ms: int) -> tuple[VmOutage, ...]:
        by_vm: dict[LoggedVm, list[LoggedInterruption]] = {}
        for interruption in interruptions:
            by_vm.setdefault(interruption.vm, []).append(interruption)
        return tuple([self._vm_outage(vm, own_interruptions, last_ms) for vm, own_interruptions in by_vm.items()])

    def _vm_outage(self, vm: LoggedVm, interruptions: list[LoggedInterruption], last_ms: int) -> VmOutage:
        recovery = interruptions[-1].recovery
        spans: list[StateSpan] = []
        is_exact = True
        for interruption in interruptions:
            spans += self._vm_spans(interruption, last_ms)
            is_exact &= interruption.is_exact
            if recovery is VmRecovery.RESUMED and interruption.recovery is VmRecovery.RESTARTED:
                recovery = VmRecovery.RESTARTED
        outage = VmOutage(
            name=vm.name,
            recovery=recovery,
            down_seconds=_down_seconds(interruptions),
            is_estimate=not is_exact,
            spans=_in_sequence(spans),
            ran_on=self._name(interruptions[0].ran_on),
            came_back_on=self._name(interruptions[-1].came_back_on),
        )
        if vm.record is None:
            return outage
        return replace(outage, priority=vm.record.priority, vm=vm.record.id)

    def _vm_spans(self, interruption: LoggedInterruption, last_ms: int) -> tuple[StateSpan, ...]:
        if interruption.recovery is VmRecovery.UNKNOWN:
            unknown = LoggedState(interruption.states[-1].since_ms, SpanState.UNKNOWN)
            return self._spans([*interruption.states[:-1], unknown], last_ms)
        return self._spans(interruption.states, interruption.ended_ms)

    def _spans(self, states: list[LoggedState], ended_ms: int | None) -> tuple[StateSpan, ...]:
        spans = [StateSpan(state, self.in_ns(since_ms), None) for since_ms, state in states]
        if spans and ended_ms is not None:
            spans[-1] = replace(spans[-1], ended_ns=max(spans[-1].began_ns, self.in_ns(ended_ms)))
        return _in_sequence(spans)


def _down_seconds(interruptions: list[LoggedInterruption]) -> float | None:
    """Return how long interruptions took together. None: that isn't known of one of them."""
    down_ms = 0
    for interruption in interruptions:
        if not interruption.is_timed:
            return None
        down_ms += (interruption.ended_ms or 0) - interruption.began_ms
    return down_ms / SECOND_MS


def _in_sequence(spans: list[StateSpan]) -> tuple[StateSpan, ...]:
    """End each span where the next one begins at the latest, and leave out those that take no time."""
    if len(spans) < 2:
        return tuple(spans)
    ended = []
    for span, following in pairwise(spans):
        if span.ended_ns is None or span.ended_ns > following.began_ns:
            ended.append(replace(span, ended_ns=following.began_ns))
        else:
            ended.append(span)
    ended.append(spans[-1])
    lasting = tuple(span for span in ended if span.ended_ns is None or span.ended_ns > span.began_ns)
    return lasting or (spans[-1],)


def _attempts(failure: LoggedFailure) -> list[LogEntry]:
    """Return an entry for each time that a part has failed. One failure can be logged under several IDs and names."""
    alike = defaultdict(list)
    for entry in failure.evidence:
        is_other_resource = failure.kind is IncidentPartKind.RESOURCE and entry.event.fields[:1] != (failure.name,)
        if entry.sign in _REPEATED and not is_other_resource:
            alike[entry.event.number, entry.event.fields[0]].append(entry)
    return max(alike.values(), key=len, default=[])


def _as_one_part(repeats: list[IncidentPart]) -> IncidentPart:
    """Return a part that may have failed repeatedly. It's listed once, with its first cause."""
    spans = [span for part in repeats for span in part.spans]
    return replace(reduce(_with_repeat, repeats), spans=_in_sequence(spans))


def _with_repeat(first: IncidentPart, later: IncidentPart) -> IncidentPart:
    planned_seconds = first.planned_quarantine_seconds or later.planned_quarantine_seconds
    part = replace(first, planned_quarantine_seconds=planned_seconds, reason=first.reason or later.reason)
    if part.kind not in _COUNTED:
        return part
    last_failed_ns = later.last_failed_ns or later.failed_ns
    if last_failed_ns is None and later.spans:
        last_failed_ns = later.spans[0].began_ns
    return replace(part, times=first.times + later.times, last_failed_ns=last_failed_ns)
