"""Turns the failures of one incident into its account."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable
from itertools import pairwise

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.windows_events import WindowsLog
from hvgui.cluster.results.incident import (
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
    WorkEnding,
)
from hvgui.lab.incidents.from_logs.coverage import UnreadSpan
from hvgui.lab.incidents.from_logs.entries import MINUTE_MS, SECOND_MS, LogEntry, entries_between, node_key
from hvgui.lab.incidents.from_logs.evidence import evidence_lines
from hvgui.lab.incidents.from_logs.failures import BY_BEGINNING, LoggedFailure, LoggedInterruption, StateChanges
from hvgui.lab.incidents.from_logs.forms import Sign
from hvgui.lab.incidents.from_logs.interruptions import RECOVERY_MS
from hvgui.lab.incidents.from_logs.joined_logs import JoinedLogs, read_ms

_NS_PER_MS = 1_000_000
_PARTITIONED = 1129
_SURROUNDINGS = (
    *(Sign.CONTEXT, Sign.JOINED, Sign.SERVICE_STOPPED, Sign.NOT_ISOLATED, Sign.MONITORED, Sign.RESOURCE_FAILED),
    *(Sign.VOLUME_PAUSED, Sign.VOLUME_LOST, Sign.WITNESS_FAILED, Sign.NETWORK_FAILED, Sign.MIGRATION_FAILED),
)


class LogAccountWriter:
    """Has what the accounts of one set of logs share."""

    def __init__(self, logs: JoinedLogs, zero_ms: int, cluster: Cluster | None) -> None:
        self._logs = logs
        self._zero_ms = zero_ms
        self._surroundings = logs.of(*_SURROUNDINGS)
        self._key_counts: Counter[str] = Counter()
        self._nodes: dict[str, Node] = {}
        if cluster is not None:
            self._nodes = {node_key(node.name): node for node in cluster.nodes.values()}

    def in_ns(self, time_ms: int) -> int:
        """Return a moment on the clock of the account."""
        return (time_ms - self._zero_ms) * _NS_PER_MS

    def blind_spots(self, unread: Iterable[UnreadSpan]) -> tuple[BlindSpot, ...]:
        """Return unread times as an account has them."""
        return tuple(
            BlindSpot(kind=kind, began_ns=self.in_ns(from_ms), ended_ns=self.in_ns(until_ms), node=self._name(node))
            for from_ms, until_ms, node, kind in unread
        )

    def account(self, kind: IncidentKind, failures: list[LoggedFailure]) -> IncidentAccount:
        """Return the account of failures that belong together."""
        hits = sorted((hit for failure in failures for hit in failure.interruptions), key=BY_BEGINNING)
        began_ms = min([failure.began_ms for failure in failures] + [hit.began_ms for hit in hits])
        last_ms = _last_known_ms(kind, failures, hits)
        unread = self._logs.coverage.unread(self._logs.node_names, began_ms, last_ms)
        entries = self._evidence(failures, began_ms, last_ms)
        cut_off = {failure.name for failure in failures if failure.cause is IncidentCause.CUT_OFF}
        account = IncidentAccount(
            key=self._key(failures[0]),
            kind=kind,
            began_ns=self.in_ns(began_ms),
            ended_ns=self.in_ns(last_ms),
            parts=self._parts(failures, last_ms),
            vms=self._vms(hits, last_ms),
            has_all_vms=all(self._has_all_vms(failure, last_ms) for failure in failures),
            lost_quorum=any(failure.lost_quorum for failure in failures),
            evidence=evidence_lines(entries, self._logs.node_names, self.in_ns, cut_off),
            blind_spots=self.blind_spots(unread),
            began_earlier=not failures[0].has_known_beginning and began_ms == failures[0].noticed_ms,
        )
        if self._may_go_on(failures, hits, last_ms):
            return replace(account, ended_ns=None)
        if kind is IncidentKind.MAINTENANCE:
            return replace(account, ending=_ending(failures))
        return account

    def _key(self, failure: LoggedFailure) -> str:
        """Logs that are read later may change the cause, the nodes and the clocks, but not the sign read first."""
        sign = min(failure.first_signs, key=lambda entry: (read_ms(entry.excerpt), entry.node))
        minute = (sign.event.time_ms - (sign.excerpt.clock_ahead_ms or 0)) // MINUTE_MS
        key = f"logs-{failure.kind.value}-{minute}"
        self._key_counts[key] += 1
        return f"{key}-{self._key_counts[key]}"

    def _name(self, node: str) -> str:
        return self._logs.node_names.get(node, node)

    def _may_go_on(self, failures: list[LoggedFailure], hits: list[LoggedInterruption], last_ms: int) -> bool:
        if any(hit.recovery is VmRecovery.WAITING for hit in hits):
            return True
        if self._logs.coverage.until_ms - last_ms > RECOVERY_MS:
            return False
        if hits and all(hit.ended_ms is not None for hit in hits):
            return False
        return any(failure.kind is IncidentPartKind.NODE and failure.ended_ms is None for failure in failures)

    def _evidence(self, failures: list[LoggedFailure], began_ms: int, last_ms: int) -> list[LogEntry]:
        entries = [entry for failure in failures for entry in (*failure.first_signs, *failure.evidence)]
        if failures[0].cause is not IncidentCause.GUEST_CRASH:
            until_ms = max(last_ms, *(failure.ended_ms or 0 for failure in failures))
            until_ms = min(until_ms, max(failure.noticed_ms for failure in failures) + RECOVERY_MS)
            entries += entries_between(self._surroundings, began_ms - MINUTE_MS, until_ms + 5 * SECOND_MS)
        return entries

    def _has_all_vms(self, failure: LoggedFailure, last_ms: int) -> bool:
        if failure.cause is IncidentCause.GUEST_CRASH:
            return True
        if failure.kind in (IncidentPartKind.VOLUME, IncidentPartKind.NETWORK) and not failure.interruptions:
            return False  # A guest can stall, or lose its clients, without any event.
        nodes = list(self._logs.node_names)
        if failure.is_orderly or failure.was_alive:
            nodes = [failure.name]
        elif failure.kind is IncidentPartKind.NODE and (failure.has_unexplained_start or not failure.names_its_vms):
            return False
        return all(self._logs.coverage.covers(node, WindowsLog.WORKER, failure.began_ms, last_ms) for node in nodes)

    def _parts(self, failures: list[LoggedFailure], last_ms: int) -> tuple[IncidentPart, ...]:
        """A part that fails repeatedly is listed once, with its first cause."""
        parts: dict[tuple[IncidentPartKind, str, str], IncidentPart] = {}
        for failure in failures:
            if failure.is_effect and parts:
                continue
            part = self._part(failure, last_ms)
            key = (part.kind, part.name, part.reached_from)
            if key in parts:
                part = replace(parts[key], spans=_in_sequence((*parts[key].spans, *part.spans)))
            parts[key] = part
        return tuple(parts.values())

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
        )
        if not failure.states:
            part = replace(part, failed_ns=self.in_ns(failure.began_ms))
        if failure.kind is IncidentPartKind.VOLUME:
            return replace(part, spans=self._spans(failure.states, max(last_ms, failure.ended_ms or 0)))
        is_still_down = False
        if failure.kind is IncidentPartKind.NODE:
            part = replace(part, name=self._name(failure.name))
            if failure.name in self._nodes:
                part = replace(part, node=self._nodes[failure.name].id)
                is_still_down = not self._nodes[failure.name].is_up
        if failure.states and failure.ended_ms is None and not is_still_down:
            # Its return may be in a log that wasn't read.
            unknown = (max(last_ms, failure.states[-1][0]), SpanState.UNKNOWN)
            part = replace(part, spans=self._spans([*failure.states, unknown], None))
        return part

    def _vms(self, hits: list[LoggedInterruption], last_ms: int) -> tuple[VmOutage, ...]:
        by_vm = defaultdict(list)
        for hit in hits:
            by_vm[hit.vm].append(hit)
        return tuple(self._vm(own_hits, last_ms) for own_hits in by_vm.values())

    def _vm(self, hits: list[LoggedInterruption], last_ms: int) -> VmOutage:
        vm = hits[0].vm
        down_seconds = None
        if all(hit.is_timed for hit in hits):
            down_seconds = sum((hit.ended_ms or 0) - hit.began_ms for hit in hits) / SECOND_MS
        recovery = hits[-1].recovery
        if recovery is VmRecovery.RESUMED and any(hit.recovery is VmRecovery.RESTARTED for hit in hits):
            recovery = VmRecovery.RESTARTED
        outage = VmOutage(
            name=vm.name,
            recovery=recovery,
            down_seconds=down_seconds,
            is_estimate=not all(hit.is_exact for hit in hits),
            spans=_in_sequence(tuple(span for hit in hits for span in self._vm_spans(hit, last_ms))),
            ran_on=self._name(hits[0].ran_on),
            came_back_on=self._name(hits[-1].came_back_on),
        )
        if vm.record is None:
            return outage
        return replace(outage, priority=vm.record.priority, vm=vm.record.id)

    def _vm_spans(self, hit: LoggedInterruption, last_ms: int) -> tuple[StateSpan, ...]:
        if hit.recovery is VmRecovery.UNKNOWN:
            return self._spans([*hit.states[:-1], (hit.states[-1][0], SpanState.UNKNOWN)], last_ms)
        return self._spans(hit.states, hit.ended_ms)

    def _spans(self, states: StateChanges, ended_ms: int | None) -> tuple[StateSpan, ...]:
        spans = [StateSpan(state, self.in_ns(since_ms), None) for since_ms, state in states]
        if spans and ended_ms is not None:
            spans[-1] = replace(spans[-1], ended_ns=max(spans[-1].began_ns, self.in_ns(ended_ms)))
        return _in_sequence(tuple(spans))


def _in_sequence(spans: tuple[StateSpan, ...]) -> tuple[StateSpan, ...]:
    """End each span where the next one begins at the latest, and leave out those that take no time."""
    ended = []
    for span, following in pairwise(spans):
        if span.ended_ns is None or span.ended_ns > following.began_ns:
            ended.append(replace(span, ended_ns=following.began_ns))
        else:
            ended.append(span)
    ended += spans[-1:]
    return tuple(span for span in ended if span.ended_ns is None or span.ended_ns > span.began_ns) or spans[-1:]


def _last_known_ms(kind: IncidentKind, failures: list[LoggedFailure], hits: list[LoggedInterruption]) -> int:
    """Return when the last VM was back. If that isn't known, the return of what had failed counts."""
    moments_ms = [failure.noticed_ms for failure in failures]
    moments_ms += [hit.ended_ms or hit.states[-1][0] for hit in hits]
    if kind is IncidentKind.MAINTENANCE or not hits or any(hit.ended_ms is None for hit in hits):
        moments_ms += [failure.ended_ms or failure.states[-1][0] for failure in failures if failure.states]
    return max(moments_ms)


def _ending(restarts: list[LoggedFailure]) -> WorkEnding:
    if any(restart.ended_ms is None for restart in restarts):
        return WorkEnding.UNKNOWN
    return WorkEnding.COMPLETED
