"""Finds what Windows' logs say about each incident of the readings.

The two may gather failures differently. So each part and each VM is matched by itself, and only what is left of a
logged incident goes with its first match.
"""

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass, field

from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    StateSpan,
    VmOutage,
)
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.lab.incidents.from_readings.outages import TOGETHER_NS

_SAME_FAILURE_NS = 300 * NANOSECONDS
"""A restart is requested, and an isolation ends, some minutes from when a reading misses the node."""
_Subject = IncidentPart | VmOutage
_Name = tuple[object, str]


@dataclass(eq=False)
class MatchedAccount:
    """An incident of the readings, with what the logs add."""

    read: IncidentAccount
    logged: list[IncidentAccount] = field(default_factory=list)
    parts: list[IncidentPart] = field(default_factory=list)
    vms: list[VmOutage] = field(default_factory=list)


def matched(
    read: Sequence[IncidentAccount], logged: Sequence[IncidentAccount]
) -> tuple[list[MatchedAccount], list[IncidentAccount]]:
    """Return all read incidents, and the logged ones that no reading has seen."""
    matches = [MatchedAccount(account) for account in read]
    index = _ReadSubjects(matches)
    unseen = []
    for account in logged:
        if account.kind in (IncidentKind.PROBLEM, IncidentKind.CHANGES):
            unseen.append(account)  # The readings have no such outage or drain.
            continue
        part_matches = [index.match_of(part, account) for part in account.parts]
        vm_matches = [index.match_of(vm, account) for vm in account.vms]
        outside_drains = [match for match in vm_matches if match and match.read.kind is not IncidentKind.DRAIN]
        main = next(filter(None, (*part_matches, *outside_drains)), None) or _simultaneous(matches, account)
        if main is None:
            unseen.append(account)
            continue
        for match in {main, *filter(None, part_matches)}:
            match.logged.append(account)
        for part, match_of_part in zip(account.parts, part_matches, strict=True):
            (match_of_part or main).parts.append(part)
        for vm, match_of_vm in zip(account.vms, vm_matches, strict=True):
            (match_of_vm or main).vms.append(vm)
    return matches, unseen


def name_of(subject: _Subject) -> _Name:
    """Return a key that is equal for the same part or VM in the readings and in the logs."""
    if isinstance(subject, VmOutage):
        if subject.vm is None:
            return None, subject.name.casefold()
        return subject.vm, ""
    if subject.kind is IncidentPartKind.WITNESS:
        return subject.kind, ""
    return subject.kind, subject.name.casefold()


class _ReadSubjects:
    """Each part and VM of the readings, with the beginnings of its states in the order of time."""

    def __init__(self, matches: Sequence[MatchedAccount]) -> None:
        self._beginnings: dict[tuple[bool, _Name], list[tuple[int, MatchedAccount]]] = {}
        for match in matches:
            subjects: list[_Subject] = [*match.read.parts, *match.read.vms]
            for subject in subjects:
                key = _index_key(subject, match.read)
                self._beginnings.setdefault(key, []).append((subject.spans[0].began_ns, match))
        for beginnings in self._beginnings.values():
            beginnings.sort(key=_began_ns)

    def match_of(self, subject: _Subject, logged: IncidentAccount) -> MatchedAccount | None:
        """Return the incident of the readings that has the same failure of a logged part or VM, if there is one."""
        beginnings = self._beginnings.get(_index_key(subject, logged), [])
        began_ns, ended_ns = _time_of(subject.spans, logged)
        position = bisect_left(beginnings, began_ns, key=_began_ns)
        neighbors = beginnings[max(0, position - 1) : position + 1]
        for read_ns, match in sorted(neighbors, key=lambda neighbor: abs(neighbor[0] - began_ns)):
            was_over = ended_ns is not None and ended_ns < read_ns - TOGETHER_NS
            if was_over:
                continue
            if abs(read_ns - began_ns) <= _SAME_FAILURE_NS:
                return match
            if began_ns < read_ns and (match.read.began_earlier or ended_ns is not None):
                return match
        return None


def _index_key(subject: _Subject, account: IncidentAccount) -> tuple[bool, _Name]:
    # The drain of a node isn't the restart that follows it. But a VM's stop is the same in either.
    is_drained_node = isinstance(subject, IncidentPart) and account.kind is IncidentKind.DRAIN
    return is_drained_node, name_of(subject)


def _began_ns(beginning: tuple[int, MatchedAccount]) -> int:
    return beginning[0]


def _time_of(spans: Sequence[StateSpan], account: IncidentAccount) -> tuple[int, int | None]:
    if not spans:
        return account.began_ns, account.ended_ns
    return spans[0].began_ns, spans[-1].ended_ns


def _simultaneous(matches: Sequence[MatchedAccount], logged: IncidentAccount) -> MatchedAccount | None:
    # The logs may only name a volume or a network, and the readings only the VMs that it has stopped.
    if logged.kind is not IncidentKind.OUTAGE or logged.is_only_of_roles:
        return None
    for match in matches:
        if match.read.kind is IncidentKind.OUTAGE and abs(match.read.began_ns - logged.began_ns) <= TOGETHER_NS:
            return match
    return None
