"""Which guests count for a link, and when they overload it."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import NetworkRole
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.vm_settings import Load, LoadCurve
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.severity import HealthSeverity, Urgency
from hvgui.cluster.rules.network import guest_links
from hvgui.cluster.rules.network.guest_links import find_overloaded_links
from hvgui.lab.findings.full_links import full_link_findings
from tests.harness.clusters.changed_clusters import NODE1, NODE2, change, cluster_of, vm_on
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION

CARRIED = cluster_of().links[NODE1, CLIENTS].goodput_bytes_per_second
"""About 118 MB/s, of a nominal 125."""


def sender(number: int, bytes_per_second: float, node: int = 0, **changes) -> VirtualMachine:
    return vm_on(node, number, 1, load=Load(network_bytes_per_second=LoadCurve(level=bytes_per_second)), **changes)


def senders_in(cluster: Cluster) -> list[list[int]]:
    return [[vm.id for vm in overload.senders] for overload in find_overloaded_links(cluster)]


@pytest.mark.parametrize(("more", "senders"), [(0.0, []), (1e3, [[0]])])
def test_link_is_overloaded_just_above_what_it_carries(more: float, senders: list) -> None:
    cluster = cluster_of(sender(0, CARRIED + more))
    assert senders_in(cluster) == senders

    change(cluster, cluster.links[NODE1, MIGRATION], bytes_per_second=1e6)
    assert senders_in(cluster) == senders


@pytest.mark.parametrize(("fast", "senders"), [(MIGRATION, [[0, 1]]), (CLIENTS, [])])
def test_only_the_speed_of_their_own_link_counts(fast, senders: list) -> None:
    cluster = cluster_of(sender(0, 100e6), sender(1, 50e6))

    assert senders_in(change(cluster, cluster.links[NODE1, fast], bytes_per_second=1250e6)) == senders


def test_senders_are_the_running_guests_with_traffic_and_the_busiest_is_first() -> None:
    silent = (sender(2, 0.0), sender(3, 90e6, state=VmState.PAUSED), sender(4, 90e6, without_adapters=True))

    (overload,) = find_overloaded_links(cluster_of(sender(0, 50e6), sender(1, 100e6), *silent, sender(5, 90e6, 1)))

    assert ([vm.id for vm in overload.senders], overload.peak_bytes_per_second) == ([1, 0], 150e6)


def test_link_that_is_down_is_not_overloaded_and_hides_no_other() -> None:
    cluster = cluster_of(sender(0, 200e6), sender(1, 200e6, 1), sender(2, 200e6, 2))

    assert senders_in(change(cluster, cluster.links[NODE1, CLIENTS], up=False)) == [[1], [2]]


def test_guests_use_the_first_network_that_is_open_to_clients() -> None:
    cluster = cluster_of(sender(0, 200e6))
    change(cluster, cluster.networks[CLIENTS], role=NetworkRole.CLUSTER_ONLY)
    change(cluster, cluster.networks[MIGRATION], role=NetworkRole.CLUSTER_AND_CLIENT)

    assert [overload.link.network for overload in find_overloaded_links(cluster)] == [MIGRATION]


def test_guessed_traffic_adds_nothing_but_its_guest_suffers_too(monkeypatch) -> None:
    monkeypatch.setattr(guest_links, "is_load_guessed", lambda _, load, vm: load is Input.NETWORK_LOAD and vm.id == 1)

    (overload,) = find_overloaded_links(cluster_of(sender(0, 200e6), sender(1, 50e6)))

    assert ([vm.id for vm in overload.senders], overload.peak_bytes_per_second) == ([0, 1], 200e6)


def test_emulated_adapter_is_not_the_busiest_for_what_it_cannot_send() -> None:
    old = sender(0, 500e6)
    old = replace(old, guest=replace(old.guest, integration_components=False))

    assert senders_in(cluster_of(old, sender(1, 110e6))) == [[1, 0]]


def test_each_overloaded_link_is_an_urgent_warning_on_its_vms() -> None:
    cluster = cluster_of(sender(0, 100e6), sender(1, 50e6), sender(2, 200e6, NODE2))

    first, second = full_link_findings(cluster)

    assert first.key != second.key
    assert (first.severity, first.urgency) == (HealthSeverity.WARNING, Urgency.NOW)
    assert [thing.name for thing in first.objects] == ["VM00", "VM01", "NODE1", "Clients"]
    assert first.title == "The link of NODE1 to Clients is overloaded"
