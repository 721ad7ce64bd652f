"""Gives an acceptance without objects those that its finding has in its own lab, so that it hides no further ones.

Requests may leave them out, and labs of hvgui 0.16 have none.
"""

from functools import cached_property

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.accepted_risks import AcceptedRisks
from hvgui.engine.new_world import new_world
from hvgui.lab.health.check import check_health, first_look
from hvgui.requests.findings.parts import of_cluster
from hvgui.requests.health.report import HealthReport
from hvgui.requests.health.risks import AcceptRisk, object_key

_SEED = 1
_KINDS_OF_FORMER_KEYS = ("node", "pool")
"""These can't spread, and such a risk may also stand for a finding that was part of it until hvgui 0.6."""


def request_with_objects(request: AcceptRisk, cluster: Cluster) -> AcceptRisk:
    """Return a request that names its objects."""
    if request.objects or not request.accepted:
        return request
    earlier = cluster.accepted_risks.of(request.finding)
    return replace(request, objects=_Findings(cluster).objects_of(request.finding, earlier.objects if earlier else ()))


def risks_with_objects(cluster: Cluster) -> AcceptedRisks:
    """Return a lab's accepted risks, each with its objects."""
    findings = _Findings(cluster)
    risks = cluster.accepted_risks.risks
    return AcceptedRisks(tuple(replace(risk, objects=risk.objects or findings.objects_of(risk.key)) for risk in risks))


class _Findings:
    """Checks a cluster no further than the keys need."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster

    def objects_of(self, key: str, if_absent: tuple[str, ...] = ()) -> tuple[str, ...]:
        """Return the keys of a finding's objects. Empty: its own key names the only one that it can have."""
        cluster = self._cluster
        kind, _, name = key.partition(":")
        if kind in _KINDS_OF_FORMER_KEYS:
            return ()
        finding = self._first_look.finding(key)
        if finding is None and self._has_object(name):
            return if_absent
        finding = finding or self._complete_check.finding(key)
        objects = if_absent if finding is None else finding.object_keys
        # The cluster itself stands for no object in particular.
        return objects or (object_key(cluster, of_cluster(cluster)),)

    def _has_object(self, name: str) -> bool:
        cluster = self._cluster
        names = [vm.name for vm in cluster.vms.values()]
        names += (node.name for node in cluster.nodes.values())
        names += (volume.name for volume in cluster.volumes.values())
        return name in map(str.casefold, names)

    @cached_property
    def _first_look(self) -> HealthReport:
        return first_look(self._cluster)

    @cached_property
    def _complete_check(self) -> HealthReport:
        return check_health(new_world(self._cluster.record(), _SEED))
