"""Virtual switches in an inventory: which nodes have them, which networks they connect to, and the VLANs
of adapters.
"""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import SwitchKind, VirtualSwitch
from hvgui.cluster.records.vm_settings import NetworkAdapter
from hvgui.engine.new_world import new_world
from hvgui.engine.run import apply
from hvgui.engine.state.world import Recorder
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.requests.network.switches import SetSwitch
from tests.harness.engine.engine_world import CLIENTS, NODE1, NODE2, guest, lab_record
from tests.harness.inventories.written_inventory import write_inventory

LAB = VirtualSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE1,))
TEAM = VirtualSwitch("VMs", network=CLIENTS, nodes=(NODE2,), team=("NIC 1", "NIC 2"), host_vlan=30)


def _renamed() -> ClusterRecord:
    """Rename the switch of the client network."""
    world = new_world(lab_record(guest(), guest(1, 1)), seed=1)
    assert apply(world, SetSwitch("Clients", name="vSwitch1", host_vlan=7), Recorder()).accepted
    return world.cluster.record()


def _tagged() -> ClusterRecord:
    adapters = (
        replace(guest().adapters[0], vlan=20),
        NetworkAdapter("Second", "00-15-5D-00-00-99", None, switch="Lab", vlan=4094),
    )
    return replace(lab_record(replace(guest(), adapters=adapters)), switches=(LAB, TEAM))


@pytest.mark.parametrize("record", [_renamed(), _tagged(), lab_record(guest())], ids=["renamed", "tagged", "plain"])
def test_switches_round_trip(record: ClusterRecord, tmp_path: Path) -> None:
    write_inventory(record, tmp_path / "one.json")
    read = read_inventory(tmp_path / "one.json").record
    assert {one.name: one for one in read.switches} == {one.name: one for one in record.switches}
    assert [vm.adapters for vm in read.vms] == [vm.adapters for vm in record.vms]


def test_host_that_lists_no_switches_is_assumed_to_have_them(tmp_path: Path) -> None:
    values = inventory_of(replace(lab_record(guest()), switches=(LAB,)))
    hosts = values["hosts"]
    assert isinstance(hosts, list)
    assert isinstance(hosts[1], dict)
    del hosts[1]["Switches"]
    (tmp_path / "one.json").write_text(json.dumps(values))
    read = read_inventory(tmp_path / "one.json").record
    assert read.switches == (replace(LAB, nodes=None),)


def test_inventory_without_switches_is_read_as_before(tmp_path: Path) -> None:
    values = inventory_of(lab_record(guest()))
    hosts = values["hosts"]
    assert isinstance(hosts, list)
    for host in hosts:
        assert isinstance(host, dict)
        del host["Switches"]
    (tmp_path / "one.json").write_text(json.dumps(values))
    read = read_inventory(tmp_path / "one.json").record
    assert read.switches == ()
    assert read.vms[0].adapters == guest().adapters
    assert Cluster(read).switches == {}
