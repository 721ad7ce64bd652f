"""A migration names checkpoints with memory, a guest cluster that evicts its member, and another subnet."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import Link, Network, VirtualSwitch
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NetworkId, NodeId, VmId
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.nodes.pause_and_drain import DrainNode
from tests.harness.clusters.small_cluster import CLIENTS, small_record, small_vm

EVICTED = "MAIL will be evicted from its guest cluster, whose heartbeat limit is assumed to be 5"


def mail_lab(folder: Path, vm_keys: str, hot_mb: int = 2200) -> Lab:
    """With 2,200 MB that it keeps rewriting, MAIL has a blackout of about 7 s on 1 Gbit/s."""
    nodes = "".join(f'[[node]]\nname = "{name}"\nmemory = "96 GB"\n' for name in ("N1", "N2"))
    region = f'{{ name = "hot", size = "{hot_mb} MB", write_rate = "400 MB/s", pattern = "random" }}'
    vm = f'[[vm]]\nname = "MAIL"\nnode = "N1"\nmemory = "4 GB"\nregions = [{region}]\n{vm_keys}\n'
    file = folder / "mail.toml"
    file.write_text(f'profile = "2012 R2"\n{nodes}{vm}', encoding="utf-8")
    return Lab.load(file)


@pytest.mark.parametrize(
    ("vm_keys", "hot_mb", "is_evicted"),
    [
        ("guest_cluster = true\nconnections = 200", 2200, True),
        ("guest_cluster = true\nconnections = 0", 2200, True),
        ("guest_cluster = true\nconnections = 200", 700, False),
        ("connections = 200", 2200, False),
    ],
)
def test_member_is_evicted_by_a_blackout_beyond_its_heartbeats(
    vm_keys: str, hot_mb: int, is_evicted: bool, tmp_path: Path
) -> None:
    forecast = mail_lab(tmp_path, vm_keys, hot_mb).forecast("live-migrate", vm="MAIL", to="N2")
    assert (forecast.blackout_seconds.middle > 5) is (hot_mb == 2200)
    assert (EVICTED in forecast.brief.text.replace("\xa0", " ")) is is_evicted


@pytest.mark.slow
def test_drain_and_quick_migration_evict_too_but_a_move_does_not(tmp_path: Path) -> None:
    lab = mail_lab(tmp_path, "guest_cluster = true")
    assert "evicted" in lab.forecast("drain-node", node="N1").brief.text
    assert "evicted" in lab.forecast("quick-migrate", vm="MAIL", to="N2").brief.text
    assert "evicted" not in lab.forecast("move", vm="MAIL", to="N2").brief.text


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "is_named"), [("standard", True), ("production", False)])
def test_only_checkpoints_with_memory_are_named_and_they_color_nothing(kind: str, is_named: bool) -> None:
    lab = Lab.new(nodes=2, vms=2, platform="2022")
    vm = lab.world.cluster.vms[VmId(0)]
    lab.ask("set-checkpoint-type", vm=vm.name, checkpoints=kind)
    for name in ("First", "Second"):
        lab.take_snapshot(vm.name, name)
        lab.run_until_idle()
    live = lab.forecast("live-migrate", vm=vm.name, to="NODE2").brief
    drain = lab.forecast("drain-node", node="NODE1").brief
    for brief in (live, drain):
        assert (f"{vm.name} has 2 checkpoints with memory" in brief.text) is is_named
        assert brief.rating is Rating.GOOD
    assert "with memory" not in lab.forecast("quick-migrate", vm=vm.name, to="NODE2").brief.text


BRANCH_NODES = (NodeId(2), NodeId(3))


def with_two_subnets(owner: int, address: str = "", vlan: int = 0) -> Cluster:
    """The switch SET is in 10.1.0.0 on the first two nodes, and in 10.2.0.0 on the other two."""
    vm = replace(small_vm(0, owner), adapters=(NetworkAdapter("Adapter", "", CLIENTS, switch="SET", vlan=vlan),))
    vm = replace(vm, reported=replace(vm.reported, addresses=(address,) if address else None))
    record = small_record((vm,), 4)
    branch = Network(NetworkId(len(record.networks)), "Branch", address="10.2.0.0")
    networks = (replace(one, address="10.1.0.0") if one.id == CLIENTS else one for one in record.networks)
    links = (link for link in record.links if link.network != CLIENTS or link.node not in BRANCH_NODES)
    branch_links = (Link(node, branch.id, adapter="vEthernet (SET)") for node in BRANCH_NODES)
    switches = (VirtualSwitch("SET", network=CLIENTS),)
    return Cluster(replace(record, networks=(*networks, branch), links=(*links, *branch_links), switches=switches))


@pytest.mark.parametrize(
    ("owner", "address", "vlan", "warned_targets"),
    [
        (0, "", 0, [2, 3]),
        (2, "", 0, [0, 1]),
        (2, "10.2.0.9", 0, [0, 1]),
        (2, "10.1.0.9", 0, [3]),  # The lab has moved it there, and it gets its network back on the first two.
        (2, "10.120.0.9", 120, [3]),  # The host's subnet says nothing about another VLAN.
    ],
)
def test_another_subnet_is_named_in_both_directions(
    owner: int, address: str, vlan: int, warned_targets: list[int]
) -> None:
    cluster = with_two_subnets(owner, address, vlan)
    problems = {to: LiveMigrate(VmId(0), to).check(cluster) for to in cluster.nodes if to != owner}
    warned = [to for to in problems if any("SET is in another subnet" in problem.message for problem in problems[to])]
    assert warned == warned_targets
    assert any("another subnet" in problem.message for problem in DrainNode(NodeId(owner)).check(cluster))


@pytest.mark.parametrize("host_shares", [True, False])
def test_imported_switch_without_an_address_of_the_host_is_in_no_known_subnet(host_shares: bool) -> None:
    record = with_two_subnets(0, "10.120.0.9", 120).record()
    switch = replace(record.switches[0], host_shares=host_shares)
    links = record.links if host_shares else tuple(replace(link, adapter="") for link in record.links)
    cluster = Cluster(replace(record, switches=(switch,), links=links, collected="2026-03-02T08:00:00Z"))

    problems = LiveMigrate(VmId(0), BRANCH_NODES[0]).check(cluster)

    assert (
        any("subnet" in problem.message or "isn't connected" in problem.message for problem in problems) == host_shares
    )
