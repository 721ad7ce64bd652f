"""The result of `Lab.incidents`: what happened in a lab, and in the logs of the cluster that it was imported from."""

from datetime import datetime
from typing import TYPE_CHECKING

import msgspec

from hvgui.cluster.results.incident import IncidentAccount, IncidentKind, VmOutage
from hvgui.cluster.results.incident_text import incident_sentence, incident_title, vm_line
from hvgui.cluster.values.units import nanoseconds
from hvgui.lab.messages.errors import LabError
from hvgui.simulation.arguments import as_string, python_value, wrong_argument
from hvgui.simulation.errors import WrongArgumentError
from hvgui.simulation.records import Records

if TYPE_CHECKING:
    from hvgui.lab.batch.dated_incidents import DatedIncidents

Since = str | float | datetime | None
_MAX_SECONDS = 200 * 365 * 86_400


class LabVmOutage(msgspec.Struct, frozen=True):
    """A VM that an incident has interrupted."""

    name: str
    down_seconds: float | None
    """None: that isn't known, or it doesn't run again yet."""
    is_estimate: bool
    recovery: str
    """`restarted`, `resumed`, `waiting`, `left-off` or `unknown`."""
    ran_on: str
    came_back_on: str


class LabIncident(msgspec.Struct, frozen=True):
    """An outage, another problem, a drain, a rolling maintenance, or changes."""

    kind: str
    title: str
    summary: str
    began: str
    """In ISO 8601 for an imported lab, and otherwise on the lab's clock."""
    ended: str | None
    """None: it's in progress, or its end isn't known."""
    cause: str
    nodes: tuple[str, ...]
    vms: Records[LabVmOutage]
    has_all_vms: bool
    """False: further VMs may have been interrupted."""
    evidence: tuple[str, ...]
    is_simulated: bool
    """False: it's from the logs or the recording that the lab was made from."""

    def __repr__(self) -> str:
        return self.summary


def incident_records(
    of_lab: DatedIncidents, recorded: DatedIncidents | None, since: Since, kind: str
) -> Records[LabIncident]:
    """Return the incidents of a kind that weren't over before a moment. A recording has a clock of its own."""
    kinds = [known.value for known in IncidentKind]
    if as_string("kind", kind) not in (*kinds, "all"):
        raise wrong_argument("kind", kind, f"one of {', '.join(kinds)} or all")
    incidents: list[LabIncident] = []
    for source in filter(None, (recorded, of_lab)):
        happened = source.happened
        if since is not None:
            happened = happened.since(_since_ns(since, source, of_lab))
        wanted = (account for account in happened.incidents if kind in (account.kind.value, "all"))
        incidents += (_lab_incident(source, account) for account in wanted)
    columns = {
        "began": lambda incident: incident.began,
        "what happened": lambda incident: incident.title,
        "VMs": lambda incident: len(incident.vms),
    }
    return Records("incident", incidents, columns)


def _since_ns(since: object, source: DatedIncidents, of_lab: DatedIncidents) -> int:
    """Return the argument `since` on the clock of `source`. A number means seconds on the lab's own clock."""
    moment = python_value(since)
    if isinstance(moment, int | float) and not isinstance(moment, bool) and abs(moment) < _MAX_SECONDS:
        if source is of_lab:
            return nanoseconds(moment)
        moment = of_lab.moment(nanoseconds(moment))
    if isinstance(moment, datetime):
        moment = moment.isoformat()
    if not isinstance(moment, str):
        raise wrong_argument("since", since, 'a time such as "22:00" or "12h", or seconds on the lab\'s clock')
    try:
        return source.parse_time(moment)
    except LabError as error:
        raise WrongArgumentError(str(error)) from None


def _lab_incident(source: DatedIncidents, account: IncidentAccount) -> LabIncident:
    vm_columns = {"name": lambda vm: vm.name, "ran on": lambda vm: vm.ran_on, "result": vm_line}
    return LabIncident(
        kind=account.kind.value,
        title=incident_title(account),
        summary=incident_sentence(account, source.clock.dated),
        began=source.iso(account.began_ns) or "",
        ended=source.iso(account.known_end_ns),
        cause=account.cause.value,
        nodes=account.nodes,
        vms=Records("VM", account.vms, vm_columns, _lab_vm_outage),
        has_all_vms=account.lists_every_interruption,
        is_simulated=account.is_simulated,
        evidence=tuple(f"{source.clock.exact(line.time_ns)} {line.sentence}" for line in account.evidence),
    )


def _lab_vm_outage(vm: VmOutage) -> LabVmOutage:
    return LabVmOutage(vm.name, vm.down_seconds, vm.is_estimate, vm.recovery.value, vm.ran_on, vm.came_back_on)
