"""Takes over what the alerts of hvgui 0.16 have kept beside a recording, so that nothing is told twice."""

import msgspec
from msgspec.structs import replace

from hvgui.cluster.results.severity import HealthSeverity
from hvgui.lab.attention.told import Awareness, Told, ToldFinding, ToldIncident


class _OpenOutage(msgspec.Struct):
    told: ToldIncident
    title: str
    nodes: tuple[str, ...]
    vms: tuple[str, ...]


class _OpenTroubles(msgspec.Struct):
    outages: list[_OpenOutage] = []
    findings: dict[str, ToldFinding] = {}
    is_lost: bool = False


class EarlierAlerted(msgspec.Struct):
    """The entry `alerted` of such a file."""

    since_ms: int | None = None
    outages: list[ToldIncident] = []
    critical_keys: frozenset[str] | None = None
    troubles: _OpenTroubles = msgspec.field(default_factory=_OpenTroubles)

    def as_told(self) -> Told:
        """Return what the file's reader knows. The findings get their objects with the next look."""
        incidents = [replace(told, is_over=True) for told in self.outages]
        for outage in self.troubles.outages:
            subjects = outage.told.subjects.union(map(str.casefold, outage.nodes))
            told = replace(outage.told, subjects=subjects, title=outage.title, nodes=outage.nodes, vms=outage.vms)
            incidents.append(replace(told, is_over=False))
        findings = None
        if self.critical_keys is not None:
            found = ToldFinding(HealthSeverity.CRITICAL, "", awareness=Awareness.FOUND)
            findings = dict.fromkeys(self.critical_keys, found) | self.troubles.findings
        return Told(self.since_ms, findings=findings, incidents=tuple(incidents), was_unread=self.troubles.is_lost)
