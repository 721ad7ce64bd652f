"""Lists the VMs that were stopped outside any failure, unless Windows' logs already have that stop."""

from collections.abc import Iterator, Sequence

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.incident import (
    IncidentAccount,
    IncidentKind,
    IncidentPart,
    IncidentPartKind,
    SpanState,
    StateSpan,
    Symptom,
)
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.lab.incidents.from_readings.courses import ReadVmStop, read_at
from hvgui.lab.incidents.from_readings.vm_outages import is_interruption
from hvgui.lab.incidents.from_readings.watch import NS_PER_MS, ReadingsWatch

_ONE_SITTING_NS = 30 * MINUTE_NS
_SAME_STOP_NS = 5 * MINUTE_NS
"""A shutdown is only logged when it's done."""


def read_vm_stops(watch: ReadingsWatch, logged: Sequence[IncidentAccount]) -> Iterator[IncidentAccount]:
    """Yield the VMs that were turned off in one sitting as one account."""
    logged_ns: dict[str, list[int]] = {}
    for account in logged:
        spans_by_name = [(vm.name, vm.spans) for vm in account.vms]
        if account.has_vm_stops:
            spans_by_name = [(part.name, part.spans) for part in account.parts]
        for name, spans in spans_by_name:
            logged_ns.setdefault(name, []).extend(span.began_ns for span in spans)
    sittings: list[list[ReadVmStop]] = []
    for stop in sorted(_plain_stops(watch), key=lambda stop: stop.began_ns):
        from_ns = (stop.last_running_ns or stop.began_ns) - _SAME_STOP_NS
        until_ns = stop.began_ns + _SAME_STOP_NS
        if any(from_ns <= time_ns <= until_ns for time_ns in logged_ns.get(_name(stop), ())):
            continue
        if not sittings or stop.began_ns - sittings[-1][-1].began_ns > _ONE_SITTING_NS:
            sittings.append([])
        sittings[-1].append(stop)
    for sitting in sittings:
        yield _account(sitting, watch.zero_ms)


def _plain_stops(watch: ReadingsWatch) -> Iterator[ReadVmStop]:
    beside_absences = (course for course in watch.vms.courses() if not is_interruption(course))
    for course in (*watch.vms.plain_stops(), *beside_absences):
        if VmState.OFF in course.seen_states:
            yield course


def _name(stop: ReadVmStop) -> str:
    return stop.before.vm_name or stop.before.vm


def _account(sitting: list[ReadVmStop], zero_ms: int) -> IncidentAccount:
    by_vm: dict[str, list[ReadVmStop]] = {}
    for stop in sitting:
        by_vm.setdefault(stop.before.vm, []).append(stop)
    first = sitting[0]
    return IncidentAccount(
        key=f"stops-{zero_ms + first.began_ns // NS_PER_MS}",
        kind=IncidentKind.CHANGES,
        began_ns=first.began_ns,
        ended_ns=sitting[-1].began_ns,
        parts=tuple(map(_part, by_vm.values())),
        evidence=tuple(read_at(stop.began_ns, f"{_name(stop)} was no longer running.") for stop in sitting),
        began_earlier=first.began_earlier,
    )


def _part(stops: list[ReadVmStop]) -> IncidentPart:
    return IncidentPart(
        kind=IncidentPartKind.VM,
        name=_name(stops[0]),
        symptom=Symptom.STOPPED,
        spans=tuple(map(_span, stops)),
        times=len(stops),
        last_failed_ns=stops[-1].began_ns,
    )


def _span(stop: ReadVmStop) -> StateSpan:
    if stop.is_gone:
        return StateSpan(SpanState.DOWN, stop.began_ns, None)
    return StateSpan(SpanState.DOWN, stop.began_ns, stop.ended_ns)
