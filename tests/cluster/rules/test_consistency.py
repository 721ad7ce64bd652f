"""Impossible clusters are detected and explained, and valid ones are accepted."""

from collections.abc import Callable

import msgspec
import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.network import Link, Network
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import Controller, Lun, LunUse, San, VirtualDisk, Volume
from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vm_settings import GuestMemory, MemoryRegion, MemorySettings, NetworkAdapter
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import beyond_limits, inconsistencies
from hvgui.cluster.values.ids import LunId, NetworkId, NodeId, SanId, TaskId, VmId, VolumeId
from hvgui.cluster.values.units import GIB

replace = msgspec.structs.replace

VM = VirtualMachine(
    VmId(0),
    "VM1",
    "a1b2c3d4-0001-4000-8000-000000000001",
    NodeId(0),
    VmState.RUNNING,
    2,
    GuestMemory(MemorySettings(2 * GIB), (MemoryRegion("hot", GIB, 1e6),)),
    2 * GIB,
    disks=(VirtualDisk("a.vhd", GIB, path="C:\\ClusterStorage\\Volume1\\a.vhd", volume=VolumeId(0)),),
    adapters=(NetworkAdapter("Network Adapter", "00-15-5D-00-0B-00", NetworkId(0)),),
)
TASK = Task(
    TaskId(0), TaskKind.LIVE_MIGRATION, VmId(0), NodeId(0), NodeId(1), TaskState.RUNNING, Phase.COPYING, 0,
    reserved_bytes=2 * GIB,
)  # fmt: skip
SOUND = ClusterRecord(
    nodes=(Node(NodeId(0), "N1"), Node(NodeId(1), "N2")),
    vms=(VM,),
    sans=(San(SanId(0), "SAN", 1e8),),
    luns=(Lun(LunId(0), "LUN1", SanId(0), 100 * GIB, LunUse.SHARED_VOLUME, NodeId(0)),),
    volumes=(Volume(VolumeId(0), "Volume1", LunId(0), NodeId(0), 100 * GIB, GIB),),
    networks=(Network(NetworkId(0), "Client"),),
    links=(Link(NodeId(0), NetworkId(0)), Link(NodeId(1), NetworkId(0))),
    tasks=(TASK,),
)


def with_vm(**changes: object) -> ClusterRecord:
    return replace(SOUND, vms=(replace(VM, **changes),))


def twin(**changes: object) -> ClusterRecord:
    other = replace(VM, id=VmId(1), guid="b", disks=(), adapters=())
    return replace(SOUND, vms=(VM, replace(other, **changes)))


def disk(**changes: object) -> tuple[VirtualDisk, ...]:
    return (replace(VM.disks[0], **changes),)


BROKEN: dict[str, Callable[[], ClusterRecord]] = {
    "The IDs of the nodes aren't": lambda: replace(SOUND, nodes=(*SOUND.nodes, Node(NodeId(1), "N3"))),
    "The IDs of the networks don't": lambda: replace(SOUND, networks=(Network(NetworkId(3), "Client"),)),
    "The IDs of the VMs aren't": lambda: twin(id=VmId(0)),
    "2 virtual machines have the same ID a1b2c3d4": lambda: twin(guid=VM.guid.upper()),
    "has 2 links to network 0": lambda: replace(SOUND, links=(*SOUND.links, SOUND.links[0])),
    "one of them is missing": lambda: replace(SOUND, links=(Link(NodeId(7), NetworkId(0), adapter="x"),)),
    "negative speed or latency": lambda: replace(SOUND, links=(Link(NodeId(0), NetworkId(0), -1.0),)),
    "LUN1 is on SAN 4": lambda: replace(SOUND, luns=(replace(SOUND.luns[0], san=SanId(4)),)),
    "LUN1 is owned by node 9": lambda: replace(SOUND, luns=(replace(SOUND.luns[0], owner=NodeId(9)),)),
    "LUN1 names paths of node 9": lambda: replace(SOUND, luns=(replace(SOUND.luns[0], paths=(NodeId(9),)),)),
    "Volume1 is on LUN 0, which is": lambda: replace(SOUND, luns=(replace(SOUND.luns[0], use=LunUse.VM),)),
    "The coordinator of Volume1 is node 9": lambda: replace(
        SOUND, volumes=(replace(SOUND.volumes[0], coordinator=NodeId(9)),)
    ),
    "Volume1 uses": lambda: replace(SOUND, volumes=(replace(SOUND.volumes[0], used_bytes=101 * GIB),)),
    "2 volumes are on LUN 0": lambda: replace(
        SOUND, volumes=(*SOUND.volumes, Volume(VolumeId(1), "Volume2", LunId(0), NodeId(0), GIB))
    ),
    "2 volumes have the same name Volume1": lambda: replace(
        SOUND, volumes=(*SOUND.volumes, Volume(VolumeId(1), "Volume1", LunId(0), NodeId(0), GIB))
    ),
    "VM1 is on node 5": lambda: with_vm(owner=NodeId(5)),
    "VM1 prefers node 5": lambda: with_vm(preferred_owners=(NodeId(5),)),
    "VM1 may be owned by node 5": lambda: with_vm(possible_owners=(NodeId(5),)),
    "VM1 migrates over network 5": lambda: with_vm(migration_networks=(NetworkId(5),)),
    "VM1 belongs to task 5": lambda: with_vm(task=TaskId(5)),
    "connected to network 5": lambda: with_vm(adapters=(NetworkAdapter("a", "", NetworkId(5)),)),
    "has no processors or no memory": lambda: with_vm(vcpus=0),
    "VM1 is off, but uses": lambda: with_vm(state=VmState.OFF),
    "VM1 is running without memory": lambda: with_vm(assigned_bytes=0),
    "memory regions of VM1 are larger": lambda: with_vm(
        memory=GuestMemory(VM.memory.settings, (MemoryRegion("hot", 3 * GIB),))
    ),
    "has a value out of range": lambda: with_vm(
        memory=GuestMemory(VM.memory.settings, (MemoryRegion("hot", GIB, zero_share=1.5),))
    ),
    "2 disks of VM1 use IDE 0:0": lambda: with_vm(disks=(*disk(), *disk(path="b"))),
    "is stored in more than one place": lambda: with_vm(disks=disk(lun=LunId(0))),
    "is stored on a volume, LUN or node that is missing": lambda: with_vm(disks=disk(volume=VolumeId(8))),
    "has a negative size": lambda: with_vm(disks=disk(size_bytes=-1)),
    "2 disks use the same file": lambda: twin(disks=VM.disks),
    "2 network adapters have the same MAC address": lambda: twin(adapters=VM.adapters),
    "N1 has assigned 31 GB of memory, but has only 30 GB": lambda: with_vm(assigned_bytes=31 * GIB),
    "N2 has assigned 31 GB": lambda: replace(SOUND, tasks=(replace(TASK, reserved_bytes=31 * GIB),)),
    "2 tasks have the same ID 0": lambda: replace(SOUND, tasks=(TASK, TASK)),
    "Task 0 refers to a virtual machine or node": lambda: replace(SOUND, tasks=(replace(TASK, vm=VmId(4)),)),
    "Task 0 has ended, but is still active": lambda: replace(SOUND, tasks=(replace(TASK, state=TaskState.FAILED),)),
}


def test_valid_cluster_has_no_inconsistencies() -> None:
    assert inconsistencies(SOUND) == ()
    assert inconsistencies(ClusterRecord()) == ()


@pytest.mark.parametrize("sentence", BROKEN)
def test_each_contradiction_is_named(sentence: str) -> None:
    assert any(sentence in found for found in inconsistencies(BROKEN[sentence]()))


def test_two_nodes_may_hold_the_same_path_on_their_own_disks() -> None:
    mine = disk(path="D:\\a.vhd", volume=None, local_node=NodeId(0))
    record = twin(owner=NodeId(1), disks=disk(path="D:\\a.vhd", volume=None, local_node=NodeId(1)))
    assert inconsistencies(replace(record, vms=(replace(VM, disks=mine), record.vms[1]))) == ()


def test_unsupported_features_are_reported_but_not_inconsistent() -> None:
    big = with_vm(
        vcpus=8,
        memory=GuestMemory(MemorySettings(2 * GIB, maximum_bytes=128 * GIB, dynamic=True)),
        disks=disk(size_bytes=3000 * GIB, controller=Controller.IDE, controller_number=2),
    )
    article = replace(big, profile=PROFILES["R2 (article)"])
    assert inconsistencies(article) == ()
    found = "\n".join(beyond_limits(article))
    assert "8 exceed the maximum of 4" in found
    assert "The memory of VM1 exceeds the maximum of 64 GB" in found
    assert "a.vhd of VM1 exceeds the maximum of" in found
    assert "a.vhd of VM1 uses a location that its controller doesn't have" in found
    many = replace(SOUND, nodes=tuple(Node(NodeId(row), f"N{row}") for row in range(17)))
    assert beyond_limits(many) == ("2008 R2 SP1: nodes: 17 exceed the maximum of 16.",)
