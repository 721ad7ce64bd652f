"""Names the shutdowns that hvgui has carried out itself. Neither a reading nor an event says who asked for one."""

from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.incident import IncidentAccount, IncidentPart, SpanState, Symptom
from hvgui.cluster.values.calendar import MINUTE_NS
from hvgui.exchange.recording.step_records import STOPPING_KINDS, SentStep, StepCause, StepEnd, StepRecord
from hvgui.lab.incidents.from_readings.watch import NS_PER_MS

_SLACK_NS = MINUTE_NS
"""A stop is dated by a node's clock, or by a reading next to it."""


class _Shutdown(NamedTuple):
    sent_ns: int
    confirmed_ns: int
    user: str


class SentShutdowns:
    """The shutdowns among the steps that a reading has confirmed. Another step may never have run."""

    def __init__(self, records: Iterable[StepRecord], cluster: Cluster, zero_ms: int) -> None:
        self._by_name: dict[str, list[_Shutdown]] = defaultdict(list)
        sent: dict[str, SentStep] = {}
        confirmed_ms: dict[str, int] = {}
        for record in records:
            if isinstance(record, SentStep) and record.goal.kind in STOPPING_KINDS:
                sent[record.id] = record
            elif isinstance(record, StepEnd) and record.cause is StepCause.CONFIRMED:
                confirmed_ms[record.id] = record.time_ms
        if not sent:
            return
        names = {vm.guid.lower(): vm.name for vm in cluster.vms.values()}
        for step in sent.values():
            name = names.get(step.goal.vm.lower())
            if name is not None and step.id in confirmed_ms:
                sent_ns = (step.time_ms - zero_ms) * NS_PER_MS
                confirmed_ns = (confirmed_ms[step.id] - zero_ms) * NS_PER_MS
                self._by_name[name].append(_Shutdown(sent_ns, confirmed_ns, step.user))

    def named_in(self, incident: IncidentAccount) -> IncidentAccount:
        """Return an incident in which the VMs that only hvgui has stopped have the user who asked for that."""
        if not self._by_name or not incident.has_vm_stops:
            return incident
        return replace(incident, parts=tuple(map(self._with_user, incident.parts)))

    def _with_user(self, part: IncidentPart) -> IncidentPart:
        if part.symptom not in (Symptom.SHUT_DOWN, Symptom.STOPPED):
            return part
        unused = list(self._by_name.get(part.name, ()))
        users = []
        for span in part.spans:
            if span.state is not SpanState.DOWN:
                continue
            shutdown = next((shutdown for shutdown in unused if _was_waiting(shutdown, span.began_ns)), None)
            if shutdown is None:
                return part
            unused.remove(shutdown)
            users.append(shutdown.user)
        return replace(part, requested_by=" and ".join(dict.fromkeys(users)))


def _was_waiting(shutdown: _Shutdown, time_ns: int) -> bool:
    return shutdown.sent_ns - _SLACK_NS <= time_ns <= shutdown.confirmed_ns + _SLACK_NS
