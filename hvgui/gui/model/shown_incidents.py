"""The account of incidents up to the moment that the window shows, of a lab or of a followed cluster."""

from collections import Counter
from functools import cached_property
from typing import TYPE_CHECKING

from msgspec.structs import replace

from hvgui.cluster.results.incident import (
    EvidenceSource,
    IncidentAccount,
    IncidentKind,
    VmOutage,
    VmRecovery,
    WhatHappened,
)
from hvgui.cluster.results.incident_text import effect_line, effect_text, incident_title
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import nanoseconds
from hvgui.lab.incidents.as_of import as_of
from hvgui.lab.incidents.from_events import account_of_incident, account_of_log
from hvgui.lab.incidents.imported_logs import logged_account, with_logged
from hvgui.lab.incidents.tracked_incidents import DrainIncident, Incident, Maintenance, Outage

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge

_SAME_TIME_NS = nanoseconds(30.0)
"""How far the events of a followed cluster can be from the moments of its account."""
_KINDS: dict[type[Incident], IncidentKind] = {Outage: IncidentKind.OUTAGE, DrainIncident: IncidentKind.DRAIN}


class CachedIncident:
    """An account with what views ask of it on every repaint, which takes a pass over all its VMs."""

    def __init__(self, account: IncidentAccount) -> None:
        self.account = account

    @cached_property
    def effect(self) -> str:
        """What became of the VMs, in sentences."""
        return effect_text(self.account)

    @cached_property
    def headline(self) -> str:
        """The title, and what became of the VMs in a few words."""
        return f"{incident_title(self.account)}. {effect_line(self.account)}"

    @cached_property
    def vms(self) -> dict[VmId, VmOutage]:
        """The VMs that were interrupted."""
        return {outage.vm: outage for outage in self.account.vms if outage.vm is not None}

    @cached_property
    def waiting(self) -> frozenset[VmId]:
        """The VMs that don't run again yet."""
        return frozenset(vm for vm, outage in self.vms.items() if outage.recovery is VmRecovery.WAITING)

    @cached_property
    def recoveries(self) -> Counter[VmRecovery]:
        """How many VMs had each fate."""
        return Counter(outage.recovery for outage in self.account.vms)


class ShownIncidents:
    """Caches a bridge's account of incidents, and recomputes it on the first request after a change."""

    def __init__(self, bridge: Bridge) -> None:
        self._bridge = bridge
        self._source: object = None
        self._stamp: object = None
        self._revision = 0
        self._happened: WhatHappened | None = None
        self._summaries: dict[str, CachedIncident] = {}

    def revision(self) -> int:
        """Return a number that increases whenever the account may have changed."""
        bridge = self._bridge
        source: object = bridge.incidents
        stamp: object = (bridge.incidents.revision, bridge.cluster.readings.packed_logs)
        if bridge.following is not None:
            source = bridge.following.what_happened
            stamp = bridge.is_in_past and bridge.time_ns
        if source is not self._source or stamp != self._stamp:
            self._source = source
            self._stamp = stamp
            self._happened = None
            self._summaries.clear()
            self._revision += 1
        return self._revision

    def what_happened(self) -> WhatHappened:
        """Return the account. Its incidents are the same objects until they change."""
        self.revision()
        if self._happened is None:
            self._happened = self._build_account()
        if self._happened.ended_ns < self._bridge.time_ns:
            self._happened = replace(self._happened, ended_ns=self._bridge.time_ns)
        return self._happened

    def has_windows_logs(self) -> bool:
        """Return whether any of Windows' logs were read. That doesn't work out the account."""
        following = self._bridge.following
        if following is None:
            return bool(self._bridge.cluster.readings.packed_logs)
        return following.what_happened is not None and EvidenceSource.WINDOWS_EVENT in following.what_happened.sources

    def of(self, incident: Incident) -> CachedIncident | None:
        """Return the account of what a group of events belongs to. None: it has none."""
        self.revision()
        if incident.key not in self._summaries and (account := self._account_of(incident)) is not None:
            self._summaries[incident.key] = CachedIncident(account)
        return self._summaries.get(incident.key)

    def _account_of(self, incident: Incident) -> IncidentAccount | None:
        bridge = self._bridge
        if not isinstance(incident, Outage | DrainIncident | Maintenance):
            return None
        if bridge.following is None:
            return account_of_incident(bridge.incidents, bridge.cluster, incident)
        # The events of a followed cluster only say what changed from one reading to the next. Its account knows more.
        accounts = reversed(self.what_happened().incidents)
        return next((account for account in accounts if _is_account_of(account, incident)), None)

    def _build_account(self) -> WhatHappened:
        bridge = self._bridge
        if bridge.following is None:
            simulated = account_of_log(bridge.incidents, bridge.cluster, bridge.time_ns)
            return with_logged(simulated, logged_account(bridge.cluster))
        present = bridge.following.what_happened
        if present is None:
            return WhatHappened(began_ns=bridge.time_ns, ended_ns=bridge.time_ns)
        if bridge.is_in_past:
            return as_of(present, bridge.time_ns)
        return present


def _is_account_of(account: IncidentAccount, incident: Incident) -> bool:
    if account.kind is not _KINDS.get(type(incident)):
        return False
    nodes = {incident.first.node}
    last_ns = incident.first.time_ns
    if isinstance(incident, Outage):
        nodes = {*incident.nodes}
        last_ns = incident.stirred_ns
    if account.began_ns > last_ns + _SAME_TIME_NS:
        return False
    ends_ns = [account.ended_ns, *(part.spans[-1].ended_ns for part in account.parts if part.spans)]
    if all(end_ns is not None and end_ns < incident.first.time_ns - _SAME_TIME_NS for end_ns in ends_ns):
        return False
    return any(part.node in nodes for part in account.parts) or any(vm.vm in incident.vms for vm in account.vms)
