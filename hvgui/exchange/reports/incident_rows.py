"""Selects the rows of an incident's chart: first what failed, and then the VMs by priority, similar ones in groups."""

from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.vms import Priority
from hvgui.cluster.results.incident import (
    BlindSpotKind,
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
from hvgui.cluster.results.incident_text import (
    cause_text,
    down_text,
    part_label,
    role_sentence,
    vm_line,
    vm_sentence,
)
from hvgui.cluster.results.recovery import ForecastStates, RecoveryForecast
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_seconds, in_seconds, nanoseconds

UNFOLDED_AT_ONCE = 50
_MAX_UNGROUPED = 6
_NAMED_VMS = 3
_MAX_ROWS = 16
"""The limit for the rows of failed parts, and for those of groups. The rest is behind a row that shows more."""
_SAME_MOMENT_NS = nanoseconds(60.0)
_SIMILAR_SECONDS = 120.0
_PRIORITY_WORDS = {
    Priority.HIGH: "of high priority",
    Priority.LOW: "of low priority",
    Priority.NO_AUTO_START: "without auto start",
}


class RowFold(NamedTuple):
    """What a click on a row does: it sets how many further rows of a list are shown."""

    key: str
    shown: int


class IncidentRow(NamedTuple):
    """One row of the chart: an object and its states. Without spans, it only has a bar if it has an `ending`."""

    key: str
    title: str
    tip: str
    spans: tuple[StateSpan, ...] = ()
    coming: tuple[StateSpan, ...] = ()
    """The forecast spans, which continue the one that hasn't ended."""
    ending: str = ""
    """The caption after the last span."""
    is_foreseen: bool = False
    """Whether the row's spans are a forecast themselves, as far as they lie ahead."""
    is_up_otherwise: bool = True
    """False: nothing is said about the time outside its spans."""
    down_label: str = ""
    """What is written in place of `Down`."""
    is_part: bool = False
    """Whether the row is a node, a volume or another part of the cluster, rather than a VM or a role."""
    is_member: bool = False
    """Whether the row is shown below its unfolded group."""
    fold: RowFold | None = None
    vm: VmId | None = None
    node: NodeId | None = None


def incident_rows(
    account: IncidentAccount, unfolded: Mapping[str, int], forecast: RecoveryForecast
) -> list[IncidentRow]:
    """Return the rows from top to bottom. `unfolded` has the folds that the user has clicked."""
    if account.kind is IncidentKind.CHANGES and not account.has_vm_stops:
        return []
    if account.kind is IncidentKind.GAP:
        return _first_rows(_gap_rows(account), "sources", unfolded)
    vm_names = {vm.name for vm in account.vms}
    parts = [
        _part_row(number, part, forecast)
        for number, part in enumerate(account.parts)
        if part.spans and not (part.kind is IncidentPartKind.VM and part.name in vm_names)
    ]
    rows = _first_rows(parts, "parts", unfolded)
    rows += _VmRows(account, unfolded, forecast).rows()
    rows += _first_rows([_role_row(role) for role in account.roles], "roles", unfolded)
    if not account.has_all_vms:
        rows.append(_unknown_vms_row(account))
    return rows


def by_priority(vms: Sequence[VmOutage]) -> list[VmOutage]:
    """Sort VMs in an order that stays the same while they come back."""
    return sorted(vms, key=lambda vm: (-_priority(vm), vm.name))


def _priority(vm: VmOutage) -> Priority:
    if vm.priority is None:
        return Priority.MEDIUM
    return vm.priority


def _first_rows(rows: list[IncidentRow], key: str, unfolded: Mapping[str, int]) -> list[IncidentRow]:
    limit = unfolded.get(key, _MAX_ROWS)
    if len(rows) <= limit:
        return rows
    return [*rows[:limit], _more_row(key, limit, len(rows) - limit)]


def _more_row(key: str, shown_count: int, hidden_count: int) -> IncidentRow:
    title = f"{hidden_count:,} not shown"
    return IncidentRow(f"more {key}", title, title, fold=RowFold(key, shown_count + UNFOLDED_AT_ONCE))


def _gap_rows(account: IncidentAccount) -> list[IncidentRow]:
    missing: dict[str, set[tuple[int, int]]] = {}
    for spot in account.blind_spots:
        if spot.kind is BlindSpotKind.NOT_FOLLOWED:
            title = "Polls"
        elif spot.node:
            title = f"Log of {spot.node}"
        else:
            title = "Logs"
        began_ns = max(spot.began_ns, account.began_ns)
        ended_ns = min(spot.ended_ns, account.ended_ns or spot.ended_ns)
        if began_ns < ended_ns:
            missing.setdefault(title, set()).add((began_ns, ended_ns))
    rows = []
    for title, times in missing.items():
        spans = tuple(StateSpan(SpanState.UNKNOWN, *time) for time in sorted(times))
        rows.append(IncidentRow(title, title, title, spans, is_up_otherwise=False))
    return rows


def _part_row(number: int, part: IncidentPart, forecast: RecoveryForecast) -> IncidentRow:
    title = tip = part_label(part)
    if part.cause is not IncidentCause.UNKNOWN:
        tip = f"{title}\n{cause_text(part)}"
    row = IncidentRow(f"part {number}", title, tip, part.spans, is_part=True, node=part.node)
    if part.is_partitioned:
        row = row._replace(down_label="Partitioned")
    last = part.spans[-1]
    if last.ended_ns is not None and last.state is not SpanState.MOVING:  # A drained node may stay paused.
        return row._replace(ending="Up")
    if last.ended_ns is None and part.kind is IncidentPartKind.NODE and part.node in forecast.nodes:
        return row._replace(coming=forecast.nodes[part.node].spans)
    return row


def _role_row(role: VmOutage) -> IncidentRow:
    row = IncidentRow(f"role {role.name}", role.name, role_sentence(role))
    if role.recovery is VmRecovery.RESTARTED:
        return row._replace(spans=role.spans, ending=vm_line(role))
    return row._replace(spans=(StateSpan(SpanState.UNKNOWN, role.spans[0].began_ns, None),))


def _unknown_vms_row(account: IncidentAccount) -> IncidentRow:
    title = "Other VMs" if account.vms else "VMs"
    tip = "The evidence doesn't name every VM that may have been interrupted."
    spans = (StateSpan(SpanState.UNKNOWN, account.began_ns, None),)
    return IncidentRow("unknown vms", title, tip, spans, is_up_otherwise=False)


def _with_network_losses(account: IncidentAccount) -> list[VmOutage]:
    """Return the interrupted VMs. The time without a network is in the same record as a VM's stops."""
    vms = list(account.vms)
    positions = {vm.vm: position for position, vm in enumerate(vms)}
    for loss in account.without_network or ():
        position = positions.setdefault(loss.vm, len(vms))
        if position == len(vms):
            vms.append(loss)
        else:
            vms[position] = _joined(vms[position], loss)
    return vms


def _joined(one: VmOutage, other: VmOutage) -> VmOutage:
    """Return two records of a VM as one, with the outcome of the later."""
    earlier, later = sorted((other, one), key=lambda vm: vm.spans[-1].began_ns)
    spans = tuple(sorted((*earlier.spans, *later.spans), key=lambda span: span.began_ns))
    if later.is_loss_of_network and later.down_seconds is not None:
        return replace(later, spans=spans, down_seconds=later.down_seconds + (earlier.down_seconds or 0.0))
    return replace(later, spans=spans)


class _Group(NamedTuple):
    """The VMs that share a row, which may be only one."""

    key: str
    members: list[VmOutage]
    slowest: VmOutage
    """The VM whose bar is drawn, because a group's bar must not look better than that of any member."""
    is_joined: bool = False
    """Whether the group stands for several rows that would have looked the same."""


class _VmRows:
    """Makes the rows of an incident's VMs: the most important ones singly, and the others in groups."""

    def __init__(self, account: IncidentAccount, unfolded: Mapping[str, int], forecast: RecoveryForecast) -> None:
        self._account = account
        self._unfolded = unfolded
        self._forecast = forecast

    def rows(self) -> Iterator[IncidentRow]:
        vms = by_priority(_with_network_losses(self._account))
        named_count = len(vms) if len(vms) <= _MAX_UNGROUPED else _NAMED_VMS
        named = [_Group(f"with {vm.vm} {vm.name} {self._stopped_ns(vm)}", [vm], vm) for vm in vms[:named_count]]
        others = [
            _Group(key, members, max(members, key=self._lateness)) for key, members in self._groups(vms[named_count:])
        ]
        groups = self._without_repeats([*named, *others])
        limit = named_count + self._unfolded.get("groups", _MAX_ROWS)
        for group in groups[:limit]:
            yield from self._group_rows(group)
        if len(groups) > limit:
            yield _more_row("groups", limit - named_count, sum(len(group.members) for group in groups[limit:]))

    def _without_repeats(self, groups: Sequence[_Group]) -> list[_Group]:
        """Join the groups whose bars are the same, in the place of the first."""
        by_bar: dict[object, list[_Group]] = {}
        for group in groups:
            by_bar.setdefault(self._bar_of(group.slowest), []).append(group)
        joined = []
        for first, *repeats in by_bar.values():
            members = [vm for group in (first, *repeats) for vm in group.members]
            slowest = max((group.slowest for group in (first, *repeats)), key=self._lateness)
            joined.append(_Group(first.key, members, slowest, is_joined=bool(repeats)))
        return joined

    def _bar_of(self, vm: VmOutage) -> object:
        """Return a value that is equal for VMs with the same fate, to the second."""
        course = self._forecast_of(vm)
        coming = () if course is None else course.spans
        return vm.recovery, vm.is_loss_of_network, _to_seconds(self._spans(vm)), _to_seconds(coming)

    def _groups(self, vms: Sequence[VmOutage]) -> Iterator[tuple[str, list[VmOutage]]]:
        """Yield groups of VMs with the same priority and outcome that stopped together and for a similar time."""
        alike: dict[tuple[object, ...], list[VmOutage]] = {}
        for vm in vms:
            first_state = vm.spans[0].state if vm.spans else None
            course = self._forecast_of(vm)
            is_expected_back = course is not None and bool(course.node)
            kind = (vm.recovery, first_state, vm.is_loss_of_network)
            fate = (*kind, vm.down_seconds is None, course is None, is_expected_back)
            alike.setdefault((_priority(vm), *fate), []).append(vm)
        for shared_traits, members in alike.items():
            groups = [group for wave in self._waves(members) for group in _by_downtime(wave)]
            for number, group in enumerate(groups):
                yield f"{shared_traits} {number}", group

    def _waves(self, vms: list[VmOutage]) -> list[list[VmOutage]]:
        waves: list[list[VmOutage]] = []
        for vm in sorted(vms, key=self._stopped_ns):
            if not waves or self._stopped_ns(vm) - self._stopped_ns(waves[-1][0]) > _SAME_MOMENT_NS:
                waves.append([])
            waves[-1].append(vm)
        return waves

    def _group_rows(self, group: _Group) -> Iterator[IncidentRow]:
        key = group.key
        members = group.members
        slowest = group.slowest
        if len(members) == 1:
            yield self._vm_row(members[0])
            return
        shown_count = self._unfolded.get(key, 0)
        title = f"{len(members):,} {_PRIORITY_WORDS.get(_priority(slowest), 'more')}"
        ending = self._group_ending(members, slowest)
        if group.is_joined:
            title = f"{members[0].name} and {len(members) - 1:,} more"
            ending = self._ending_on_one_node(group) or ending or vm_line(slowest)
        names = list_names([vm.name for vm in members], _MAX_UNGROUPED)
        yield self._vm_row(slowest)._replace(
            key=key,
            title=title,
            tip=f"{names}\nThe bar shows the slowest, {slowest.name}.",
            ending=ending,
            fold=RowFold(key, 0 if shown_count else UNFOLDED_AT_ONCE),
            vm=None,
        )
        for vm in members[:shown_count]:
            yield self._vm_row(vm)._replace(is_member=True)
        if 0 < shown_count < len(members):
            yield _more_row(key, shown_count, len(members) - shown_count)._replace(is_member=True)

    def _ending_on_one_node(self, group: _Group) -> str:
        """Return the caption that names the node on which all members restart. Empty: there is no such node."""
        course = self._forecast_of(group.slowest)
        if course is not None:
            expected = (self._forecast_of(vm) for vm in group.members)
            is_shared = all(other is not None and other.node == course.node for other in expected)
            return f"Expected on {course.node}" if is_shared and course.node else ""
        node = group.slowest.came_back_on
        is_shared = all(vm.came_back_on == node for vm in group.members)
        if is_shared and node and group.slowest.recovery is VmRecovery.RESTARTED:
            return f"On {node} after {down_text(group.members)}"
        return ""

    def _group_ending(self, members: list[VmOutage], slowest: VmOutage) -> str:
        if expected := self._expected_downtime(slowest):
            return f"Expected within {expected}"
        if slowest.down_seconds is None and slowest.least_down_seconds is None:
            return ""
        return f"After {down_text(members)}"

    def _vm_row(self, vm: VmOutage) -> IncidentRow:
        key = f"vm {vm.vm} {vm.name} {self._stopped_ns(vm)}"
        row = IncidentRow(key, vm.name, vm_sentence(vm), self._spans(vm), ending=vm_line(vm), vm=vm.vm)
        course = self._forecast_of(vm)
        if course is None:
            return row
        if not course.node:
            return row._replace(coming=course.spans)
        return row._replace(coming=course.spans, ending=f"Expected on {course.node}")

    def _spans(self, vm: VmOutage) -> tuple[StateSpan, ...]:
        """Return a VM's spans. The last one stays open unless the VM is known to be back, which its end would imply."""
        if not vm.spans:
            return (StateSpan(SpanState.UNKNOWN, self._account.began_ns, None),)
        if vm.recovery in (VmRecovery.RESTARTED, VmRecovery.RESUMED):
            return vm.spans
        *earlier, last = vm.spans
        if vm.recovery is not VmRecovery.UNKNOWN:
            return (*earlier, replace(last, ended_ns=None))
        if last.ended_ns is None or last.state is SpanState.UNKNOWN:
            return (*earlier, StateSpan(SpanState.UNKNOWN, last.began_ns, None))
        return (*vm.spans, StateSpan(SpanState.UNKNOWN, last.ended_ns, None))

    def _forecast_of(self, vm: VmOutage) -> ForecastStates | None:
        if vm.vm is None or vm.recovery is not VmRecovery.WAITING:
            return None
        return self._forecast.vms.get(vm.vm)

    def _expected_downtime(self, vm: VmOutage) -> str:
        course = self._forecast_of(vm)
        if course is None or course.spans[-1].ended_ns is None:
            return ""
        return format_seconds(in_seconds(course.spans[-1].ended_ns - self._stopped_ns(vm)))

    def _stopped_ns(self, vm: VmOutage) -> int:
        if not vm.spans:
            return self._account.began_ns
        return vm.spans[0].began_ns

    def _lateness(self, vm: VmOutage) -> tuple[bool, bool, int]:
        """Return a value that is greater for a VM that comes back later."""
        course = self._forecast_of(vm)
        last = self._spans(vm)[-1] if course is None else course.spans[-1]
        if last.ended_ns is None:
            return True, last.state is not SpanState.STARTING, last.began_ns
        return False, False, last.ended_ns


def _to_seconds(spans: Sequence[StateSpan]) -> tuple[tuple[SpanState, int, int | None], ...]:
    return tuple(
        (span.state, round(in_seconds(span.began_ns)), span.ended_ns and round(in_seconds(span.ended_ns)))
        for span in spans
    )


def _by_downtime(vms: list[VmOutage]) -> list[list[VmOutage]]:
    groups: list[list[VmOutage]] = []
    limit_seconds = 0.0
    for vm in sorted(vms, key=lambda vm: vm.down_seconds or 0.0):
        down_seconds = vm.down_seconds or 0.0
        if not groups or down_seconds > limit_seconds:
            groups.append([])
            limit_seconds = max(2 * down_seconds, down_seconds + _SIMILAR_SECONDS)
        groups[-1].append(vm)
    return groups
