"""A job repeats some findings of Validate under Health's keys, so that accepting one in Health reaches the job."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.effects import Effect, RequestAction
from hvgui.lab.health.check import findings_of
from hvgui.lab.health.evidence import HealthEvidence
from hvgui.requests.findings.request_warnings import _GENERAL_FINDERS, Finder
from tests.harness.clusters.validation_faults import FAULTS, healthy_record

pytestmark = pytest.mark.slow

_PREFIX = "validate:"
_FINDER_OF_TEST = {
    kind.removeprefix(_PREFIX): finder
    for finder, kinds in _GENERAL_FINDERS.items()
    for kind in kinds
    if kind.startswith(_PREFIX)
}


def _keys_of_job(finder: Finder, cluster: Cluster) -> set[str]:
    """Return the keys that a live migration of all VMs finds, over any network."""
    vms, nodes = tuple(cluster.vms.values()), tuple(cluster.nodes)
    effects = [Effect(RequestAction.LIVE_MIGRATE, vms, nodes, network=network) for network in cluster.networks]
    return {finding.key for effect in effects for finding in finder(cluster, effect)}


@pytest.mark.parametrize("test", _FINDER_OF_TEST)
def test_job_has_the_keys_of_health(test: str) -> None:
    compared: set[str] = set()
    for fault in FAULTS[test]:
        cluster = Cluster(fault.change(healthy_record()))
        keys = _keys_of_job(_FINDER_OF_TEST[test], cluster)
        if keys:
            assert keys <= {finding.key for finding in findings_of(HealthEvidence(cluster))}
        compared |= keys
    assert compared, "No fault produces the job's finding."
