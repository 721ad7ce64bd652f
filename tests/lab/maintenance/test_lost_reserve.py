"""A night that leaves VMs elsewhere says so if a failure then leaves more of them down."""

from types import SimpleNamespace

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.results.maintenance_plan import (
    FindingKind,
    MaintenanceChoices,
    NightFinding,
    SimulatedNight,
    VmNight,
)
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import VmId
from hvgui.lab.maintenance.choices import filled_in
from hvgui.lab.maintenance.findings_on_placement import PlacementFindings
from tests.harness.clusters.changed_clusters import NODE1, NODE2, cluster_of, vm_on


def with_pinned(*nodes: int) -> Cluster:
    """Return a cluster with a VM for each of these nodes, which is its only possible owner."""
    return cluster_of(*(vm_on(node, number, 1, possible_owners=(node,)) for number, node in enumerate(nodes)))


def findings_of(before: Cluster, after: Cluster, *, last_node=NODE2, stopped: str = "") -> list[NightFinding]:
    vms = (VmNight(VmId(0), "VM00", NODE1, NODE1), VmNight(VmId(1), "VM01", NODE1, last_node))
    choices = filled_in(before, 0, MaintenanceChoices(moves_back=False))
    night = SimulatedNight(1, 0, 1, stopped, vms=vms)
    return list(PlacementFindings(choices, night, SimpleNamespace(before=before), after).lost_reserve())


@pytest.mark.parametrize("before", [(), (0, 0, 0, 1)])
def test_added_vm_is_told_once_even_if_the_verdict_was_a_no(before: tuple[int, ...]) -> None:
    (finding,) = findings_of(with_pinned(*before), with_pinned(*before, 1))

    assert (finding.kind, finding.rating) == (FindingKind.RULE, Rating.WARNING)
    assert finding.text.startswith("Afterward, ")


def test_verdict_that_stays_as_it_was_is_no_finding() -> None:
    assert findings_of(with_pinned(0, 1), with_pinned(0, 1)) == []


def test_night_that_stops_or_moves_all_back_has_lost_no_reserve() -> None:
    assert findings_of(with_pinned(), with_pinned(1), stopped="A drain has failed.") == []
    assert findings_of(with_pinned(), with_pinned(1), last_node=NODE1) == []
