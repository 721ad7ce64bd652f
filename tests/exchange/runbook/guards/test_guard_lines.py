"""Which checks a runbook makes before and after each change, line by line. No PowerShell is needed.

`test_steps.py` runs such lines, and shows that they work. This shows that none is missing, added or different. The long
ones are in guard_lines.txt: after a deliberate change, run this file as a script, and read the difference.
"""

from collections.abc import Callable, Iterable
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

import hvgui.exchange.runbook.steps.request_steps  # noqa: F401  registers the checks of all subjects
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.failover import (
    AffinityKind,
    AffinityRule,
    AffinityRules,
    GroupSet,
    GroupSets,
    StartupSetting,
)
from hvgui.cluster.records.network import SwitchKind, VirtualSwitch
from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import Controller, DetachedDisk, DiskKind, Lun, LunUse, VirtualDisk, VolumeState
from hvgui.cluster.records.storage_pool import DriveState, RepairSpeed, Resiliency
from hvgui.cluster.records.vm_settings import (
    AutomaticActions,
    CheckpointType,
    DeviceKind,
    DvdImage,
    GuestMemory,
    HostDevice,
    IntegrationService,
    MemorySettings,
    MoveType,
    NetworkAdapter,
    Scheduling,
    StartAction,
    StopAction,
    start_order_of,
)
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.exchange.runbook.core.guard import lines_of
from hvgui.exchange.runbook.guards import common_guards, request_guards, vm_guards
from hvgui.exchange.runbook.guards.drain_guards import others_have_room
from hvgui.exchange.runbook.guards.name_guards import new_name_is_free
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule
from hvgui.requests.failover.failover_policy import RemoveGroupSet, SetGroupSet
from hvgui.requests.failover.fault_domains import SetFaultDomain
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.maintenance import UpdateFunctionalLevel
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.storage import shared_volumes as volumes
from hvgui.requests.storage.disks import DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume
from hvgui.requests.storage.pool import AddDrives, CreateVolume, SetRepairSpeed
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.gpus import SetGpus
from hvgui.requests.vms.import_and_clone import CloneVm, ImportVm
from hvgui.requests.vms.lifecycle import ResetVm, SaveVm
from hvgui.requests.vms.settings import RenameVm, SetNotes
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm
from tests.harness.clusters.changed_clusters import (
    NODE1,
    NODE2,
    NODE3,
    change,
    change_drives,
    change_nodes,
    cluster_of,
    vm_on,
)
from tests.harness.clusters.small_cluster import CLIENTS, MIGRATION
from tests.harness.engine.pool_labs import pool_record

RECORDED = Path(__file__).with_name("guard_lines.txt")
OLD = "2008 R2 SP1"
SYSTEM = VirtualDisk("a.vhdx", GIB, path="C:\\ClusterStorage\\Volume1\\A\\a.vhdx", volume=0)
LOCAL = VirtualDisk("b.vhdx", GIB, path="D:\\B\\b.vhdx", controller=Controller.SCSI, local_node=NODE2)
ON_LUN = VirtualDisk("c.vhdx", GIB, path="E:\\C\\c.vhdx", controller_location=1, lun=1)
SHARED = replace(SYSTEM, path="C:\\ClusterStorage\\Volume1\\s.vhdx", controller_number=1, shared=True)
VM = vm_on(NODE1, disks=(SYSTEM,))
ALONE = replace(VM, highly_available=False)
SPARE, WITNESS = Lun(1, "Spare", 0, GIB, owner=NODE1), Lun(2, "Witness", 0, GIB, LunUse.WITNESS, NODE1)
NOTES = SetNotes(0, "")
"""A request that has no checks of its own."""


def lab(*vms: VirtualMachine, release: str = "2025", **changes: Any) -> Cluster:
    return cluster_of(*vms, nodes=2, release=release, luns=(*cluster_of().luns.values(), SPARE, WITNESS), **changes)


def pool() -> Cluster:
    return Cluster(pool_record(2))


# The checks that steps are put together from


def test_checks_of_nodes() -> None:
    cluster = change_nodes(cluster_of(nodes=4), 3, state=NodeState.PAUSED)
    assert common_guards.node_is(cluster, NODE2, "Up") == "Assert-Node 'NODE2' Up"
    assert common_guards.script_runs_elsewhere(cluster, NODE2) == "Assert-Elsewhere 'NODE2'"
    sizes = [common_guards.has_memory(cluster, NODE2, size_bytes) for size_bytes in (MIB, MIB + 1)]
    assert sizes == ["Assert-Memory 'NODE2' 1", "Assert-Memory 'NODE2' 2"]
    assert list(lines_of(others_have_room(cluster, (NODE1,), 0))) == [
        "Assert-Node 'NODE1' 'Up', 'Paused'",
        "Assert-Node 'NODE2', 'NODE3' Up",
        "Assert-Room -For 'NODE1' -On 'NODE2', 'NODE3'",
    ]
    *_, room = lines_of(others_have_room(cluster, (NODE1, NODE2), GIB))
    assert room == "Assert-Room -For 'NODE1', 'NODE2' -On 'NODE3' -StayingMegabytes 1024"
    assert len(list(others_have_room(cluster, (NODE1, NODE2, NODE3), 0))) == 1


def test_drained_node_may_keep_the_vms_that_stayed_in_the_rehearsal() -> None:
    cluster = lab(replace(VM, possible_owners=(NODE1,), role="Role"), vm_on(NODE1, 1, highly_available=False))
    drained = [common_guards.is_drained(cluster, node) for node in (NODE1, NODE2)]
    assert drained == ["Assert-Drained 'NODE1' -Except 'Role'", "Assert-Drained 'NODE2'"]
    assert common_guards.has_no_unclustered_vms(cluster, NODE1) == ("Assert-NoLocalVM 'NODE1' -Except 'VM01'",)
    assert common_guards.has_no_unclustered_vms(cluster, NODE2) == ("Assert-NoLocalVM 'NODE2'",)
    assert common_guards.has_no_unclustered_vms(lab(release=OLD), NODE1) == ()


def test_checks_of_roles_and_names() -> None:
    cluster = lab(VM, vm_on(NODE1, 1, state=VmState.SAVED))
    assert [common_guards.vm_is(cluster, vm) for vm in (0, 1)] == [
        "Assert-Role 'VM00' Online",
        "Assert-Role 'VM01' Offline",
    ]
    assert common_guards.vm_is(cluster, 1, "Online", NODE1) == "Assert-Role 'VM01' Online -On 'NODE1'"
    free = "Assert-Value 'The number of VMs named A' (Get-VMCount 'A' -On 'NODE1') 0"
    assert lines_of(new_name_is_free(RenameVm(1, "A"), cluster)) == (free,)
    assert lines_of(new_name_is_free(RenameVm(0, "A"), lab(VM, release=OLD))) == ()


@pytest.mark.parametrize(
    ("changes", "usual", "direct"),
    [
        ({}, "Assert-Storage", "Assert-Storage -Direct"),
        ({"state": VolumeState.REDIRECTED}, "Assert-Storage", "Assert-Storage -Direct -Except 'LUN1'"),
        ({"state": VolumeState.OFFLINE}, "Assert-Storage -Except 'LUN1'", "Assert-Storage -Direct -Except 'LUN1'"),
        ({"share": "\\\\files\\vms"}, "", ""),
    ],
)
def test_volumes_must_be_as_good_as_in_the_lab(changes: dict[str, Any], usual: str, direct: str) -> None:
    cluster = change(lab(VM), lab().volumes[0], **changes)
    assert common_guards.has_storage(cluster) == (usual,) * bool(usual)
    assert common_guards.is_healthy(cluster, [0]) == (
        "Assert-StillOnline 'VM00'",
        "Assert-Witness -Required",
        *[direct] * bool(direct),
    )
    assert (common_guards.is_healthy(cluster, [])[0], common_guards.offline_disks(cluster)) == (
        "Assert-StillOnline",
        "",
    )


@pytest.mark.parametrize(
    ("release", "model", "is_required"),
    [("2025", QuorumModel.NODE_MAJORITY, False), (OLD, None, False), (OLD, QuorumModel.NODE_AND_DISK, True)],
)
def test_witness_is_required_if_the_lab_counts_on_it(release: str, model: QuorumModel, is_required: bool) -> None:
    found = common_guards.has_witness(lab(release=release, quorum=QuorumSettings(model)))
    assert found == "Assert-Witness" + " -Required" * is_required


def test_checks_of_the_pool() -> None:
    cluster, paused = pool(), ("Wait-Pool -Paused", "Assert-OtherDrives 'NODE1'")
    assert (
        common_guards.pool_can_spare(cluster, NODE1, is_paused=False)
        == common_guards.pool_is_repaired(cluster)
        == ("Wait-Pool",)
    )
    assert common_guards.pool_can_spare(cluster, NODE1, is_paused=True) == paused
    assert common_guards.pool_can_spare(lab(), NODE1, is_paused=True) == paused[:1]
    assert (
        common_guards.pool_can_spare(change(pool(), pool().pool, in_maintenance=(NODE1,)), NODE1, is_paused=False)
        == paused
    )
    assert common_guards.pool_is_repaired(lab(release=OLD)) == ()
    change(cluster, cluster.volumes[1], state=VolumeState.OFFLINE)
    assert common_guards.pool_is_repaired(cluster) == ("Wait-Pool -Offline 'Cluster Virtual Disk (Volume2)'",)
    assert common_guards.storage_maintenance_is(cluster, NODE2, "On") == (
        "Assert-Value 'The storage maintenance mode of NODE2' (Get-StorageMaintenance 'NODE2') 'On'"
    )


@pytest.mark.parametrize(
    ("value", "written"), [("It's", "'It''s'"), (1, "1"), (True, "$true"), (["a", "b"], "@('a', 'b')")]
)
def test_values_are_written_as_powershell(value: common_guards.Expected, written: str) -> None:
    assert common_guards.value_is("What", "$it", value) == f"Assert-Value 'What' $it {written}"


def test_properties_that_commands_set_are_read_back() -> None:
    commands = [f"(Get-Cluster).{change}" for change in ("Name = 'B'", "EnableSharedVolumes = 'Enabled'", "Delay = 5")]
    assert list(request_guards.cluster_property_guards(commands)) == [
        "Assert-Value 'EnableSharedVolumes' (Get-Cluster).EnableSharedVolumes @('Enabled', 'Enabled/NoticeRead')"
        " -OneOf",
        "Assert-Value 'Delay' (Get-Cluster).Delay 5",
    ]


# The checks of requests


def around(request: Request, before: Cluster, *changed: Any) -> list[str]:
    """Return the checks before and after a request that changes these records of the cluster."""
    after = before.fork()
    for record in changed:
        after.put(record)
    return [
        *lines_of(request_guards.preconditions(request, before)),
        "...",
        *request_guards.cluster_result_guards(request, before, after),
    ]


def on_vm(request: Request, old: VirtualMachine | None, new: VirtualMachine | None, release: str = "2025") -> list[str]:
    """Return the checks before and after a request that creates, changes or deletes the first VM."""
    other = vm_on(NODE2, 1, disks=(SHARED,), name="Other")
    before, after = (lab(*filter(None, (vm, other)), release=release) for vm in (old, new))
    return [
        *lines_of(request_guards.preconditions(request, before)),
        "...",
        *vm_guards.vm_result_guards(request, old, before, 0, after),
    ]


def changing(release: str = "2025", old: VirtualMachine = VM, **changes: Any) -> list[str]:
    return on_vm(NOTES, old, replace(old, **changes), release)


def checkpoints(*names: str) -> VirtualMachine:
    taken = (Snapshot(number, name, 0, (SYSTEM,), 2, VM.memory, number - 1) for number, name in enumerate(names, 1))
    newest = replace(SYSTEM, path=f"{SYSTEM.path}.avhdx", parent=SYSTEM.path)
    return replace(VM, snapshots=tuple(taken), current_snapshot=len(names), disks=(newest,))


@pytest.mark.parametrize(
    ("disk", "is_file"),
    [(SYSTEM, True), (ON_LUN, False), (replace(SYSTEM, path=""), False)],
    ids=["file", "on a LUN", "without a path"],
)
def test_only_files_outside_of_dedicated_luns_are_checked(disk: VirtualDisk, is_file: bool) -> None:
    """The drive letter of a LUN isn't known."""
    vm = replace(VM, disks=(disk,))
    deleted, added = on_vm(DeleteVm(0, delete_files=True), vm, None), on_vm(NOTES, replace(VM, disks=()), vm)
    detached = around(DeleteDetachedDisk(disk.key), lab(detached_disks=(DetachedDisk(disk),)))
    for lines, words in (
        (detached, "Assert-Unused"),
        (deleted, "existence"),
        (added, "Assert-Below"),
        (detached, "exist"),
    ):
        assert any(words in line for line in lines) is is_file


def test_nothing_is_checked_where_nothing_can_differ() -> None:
    share = change(lab(VM), lab().volumes[0], share="\\\\files\\vms")
    off = change_nodes(lab(), NODE2, state=NodeState.DOWN)
    cases = {
        "unchanged": changing(),
        "never there": on_vm(NOTES, None, None),
        "the role tells": on_vm(MoveVm(0, NODE2), VM, vm_on(NODE2, disks=(SYSTEM,), state=VmState.OFF)),
        "state in between": changing(state=VmState.STARTING),
        "2008 R2 has no module": changing(OLD, vcpus=4, move_type=MoveType.QUICK),
        "checkpoint on 2008 R2": on_vm(RevertVm(0), checkpoints("A"), checkpoints("A"), OLD),
        "disk on 2008 R2": on_vm(RemoveDisk(0, SYSTEM.slot, delete_file=True), VM, VM, OLD),
        "size on 2008 R2": on_vm(ExpandDisk(0, SYSTEM.slot, TIB), VM, VM, OLD),
        "no such disk": on_vm(ExpandDisk(0, LOCAL.slot, TIB), VM, VM),
        "no such checkpoint": on_vm(DeleteSnapshot(0, 9), VM, VM),
        "settings of 2016": changing("2012 R2", checkpoints=CheckpointType.DISABLED, storage_pause_seconds=60.0),
        "switch on 2008 R2": around(SetSwitch("Clients", network=MIGRATION), lab(release=OLD), TEAM),
        "no such switch": around(SetSwitch("Gone", network=MIGRATION), lab()),
        "no such file": around(DeleteDetachedDisk(SYSTEM.key), lab()),
        "no pool for a volume": around(CreateVolume("A", TIB), lab()),
        "no pool for a speed": around(SetRepairSpeed(RepairSpeed.HIGH), lab()),
        "share offline": around(volumes.TakeVolumeOffline(0), share),
        "share extended": around(ExtendVolume(0, 2 * TIB), share),
        "LUN without a volume": around(ExtendLun(1, TIB), lab()),
        "memory of a node that is off": around(AddNodeMemory(NODE2, TIB), off),
        "memory on 2008 R2": around(AddNodeMemory(NODE2, TIB), lab(release=OLD)),
        "whole GPUs": around(SetGpus(NODE1), lab()),
        "no migration settings": around(SetMigrationSettings(), lab()),
    }
    checked = {name: [line for line in lines if "Assert-Value" in line] for name, lines in cases.items()}
    (replication,) = checked.pop("no such checkpoint")
    assert "ReplicationMode" in replication
    assert {name: lines for name, lines in checked.items() if lines} == {}
    waits = {"the role tells", "no such disk", "no such checkpoint"}  # for merges
    assert {name for name, lines in cases.items() if lines != ["..."]} == waits


TEAM = VirtualSwitch("VMs", network=MIGRATION, nodes=(NODE2,), team=("A", "B"), host_vlan=5)
RULE = AffinityRule("Near", AffinityKind.SAME_NODE, (0,), (0,))
SETS = (GroupSet("Base", (1,)), GroupSet("Web", (0,), ("Base",), StartupSetting.ONLINE, 2, 59.6, is_global=True))
ADAPTERS = (
    NetworkAdapter("A", "", CLIENTS, vlan=7, protected=False, static_mac=True),
    NetworkAdapter("B", "", None),
    NetworkAdapter("C", "", MIGRATION),
)
ALL_DISKS = replace(VM, disks=(SYSTEM, LOCAL, ON_LUN, SHARED, replace(SYSTEM, path="", controller_location=3)))
NEW = replace(VM, owner=NODE2, state=VmState.OFF, assigned_bytes=0, adapters=ADAPTERS)
NEW_ALONE = replace(NEW, highly_available=False)
CARD, PART = HostDevice(DeviceKind.ASSIGNED, "Card"), HostDevice(DeviceKind.PARTITION, "GPU")

CASES: dict[str, Callable[[], Iterable[str]]] = {
    "save": lambda: on_vm(SaveVm(0), VM, VM),
    "reset": lambda: on_vm(ResetVm(0), ALONE, ALONE),
    "reset on 2008 R2": lambda: on_vm(ResetVm(0), VM, VM, OLD),
    "state that follows from another request": lambda: changing(old=ALONE, state=VmState.PAUSED),
    "migration of an unclustered VM": lambda: on_vm(
        LiveMigrate(0, NODE2), ALONE, replace(ALONE, owner=NODE2, state=VmState.OFF)
    ),
    "rename": lambda: on_vm(RenameVm(0, "Mail"), VM, replace(VM, name="Mail", notes="Notes", disks=(SYSTEM,))),
    "rename on 2008 R2": lambda: on_vm(RenameVm(0, "Mail"), ALONE, replace(ALONE, name="Mail"), OLD),
    "processors": lambda: changing(vcpus=4, scheduling=Scheduling(200, 10, 90), processor_compatibility=True),
    "fewest features": lambda: changing(old=replace(VM, processor_compatibility=True), minimum_features=True),
    "compatibility on 2022": lambda: changing("2022", processor_compatibility=True),
    "Dynamic Memory": lambda: changing(memory=GuestMemory(MemorySettings(2 * GIB, GIB, 8 * GIB, True, 30, 7000))),
    "adapters": lambda: changing(adapters=ADAPTERS, scsi_controllers=2),
    "services and actions": lambda: changing(
        services_off=(IntegrationService.TIME,),
        automatic=AutomaticActions(StartAction.ALWAYS, 29.6, StopAction.SHUT_DOWN),
        dvd=DvdImage("D:\\a.iso"),
        start_order=start_order_of(1, ())[::-1],
        checkpoints=CheckpointType.STANDARD,
        version=9.0,
    ),
    "disc ejected, version raised": lambda: changing(
        old=replace(VM, dvd=DvdImage("a"), version=9.0), dvd=None, version=0.0
    ),
    "second generation": lambda: changing(generation=2),
    "pause without storage": lambda: changing(storage_pause_seconds=3600.0),
    "no pause without storage": lambda: changing(storage_pause_seconds=0.0),
    "devices": lambda: changing(devices=(CARD, PART, PART)),
    "only a partition": lambda: changing(devices=(PART,)),
    "disks": lambda: changing(disks=(*ALL_DISKS.disks, replace(LOCAL, kind=DiskKind.PHYSICAL, controller_location=5))),
    "role": lambda: changing(
        role="Role", anti_affinity=("web",), move_type=MoveType.QUICK, preferred_owners=(1, 0), possible_owners=(1,)
    ),
    "made highly available on 2008 R2": lambda: changing(OLD, ALONE, highly_available=True),
    "new VM": lambda: on_vm(NewVm("VM00", "", NODE2, then_start=True), None, NEW),
    "new VM on 2008 R2": lambda: on_vm(NewVm("VM00", "", NODE2), None, NEW, OLD),
    "clone": lambda: on_vm(CloneVm(1, "VM00", ""), None, NEW_ALONE),
    "clone onto a LUN": lambda: on_vm(CloneVm(1, "VM00", ""), None, replace(NEW_ALONE, disks=(SYSTEM, ON_LUN))),
    "import in place": lambda: on_vm(ImportVm(NEW_ALONE, copies=False), None, NEW_ALONE),
    "delete with files": lambda: on_vm(DeleteVm(0, delete_files=True), ALL_DISKS, None),
    "delete with checkpoints": lambda: on_vm(DeleteVm(0, delete_files=True), checkpoints("A"), None),
    "delete one of two with a name": lambda: on_vm(DeleteVm(0), replace(ALONE, name="OTHER"), None),
    "delete without disks": lambda: on_vm(DeleteVm(0, delete_files=True), replace(ALONE, disks=()), None),
    "delete on 2008 R2": lambda: on_vm(DeleteVm(0), VM, None, OLD),
    "remove a disk": lambda: on_vm(RemoveDisk(0, SYSTEM.slot), VM, replace(VM, disks=())),
    "remove a disk and its file": lambda: on_vm(RemoveDisk(0, LOCAL.slot, delete_file=True), ALL_DISKS, ALL_DISKS),
    "expand a disk": lambda: on_vm(ExpandDisk(0, SYSTEM.slot, TIB), ALONE, ALONE),
    "delete a checkpoint": lambda: on_vm(DeleteSnapshot(0, 2), checkpoints("A", "a"), checkpoints("A")),
    "apply a checkpoint": lambda: on_vm(ApplySnapshot(0, 1), checkpoints("A"), replace(checkpoints("A", "B"), vcpus=4)),
    "revert": lambda: on_vm(RevertVm(0), ALONE, ALONE),
    "delete a detached disk": lambda: around(DeleteDetachedDisk(LOCAL.key), lab(detached_disks=(DetachedDisk(LOCAL),))),
    "move available storage": lambda: around(volumes.MoveLun(1, NODE2), lab()),
    "move the witness": lambda: around(volumes.MoveLun(2, NODE2), lab()),
    "add a shared volume": lambda: around(volumes.AddSharedVolume(1), lab()),
    "move a coordinator": lambda: around(volumes.MoveCoordinator(0, NODE2), lab()),
    **{
        kind.__name__: lambda kind=kind: around(kind(0), lab(VM, vm_on(NODE1, 1, highly_available=False)))
        for kind in (
            *(volumes.TurnOnRedirectedAccess, volumes.TurnOffRedirectedAccess),
            *(volumes.TurnOnMaintenance, volumes.TurnOffMaintenance),
            *(volumes.TakeVolumeOffline, volumes.BringVolumeOnline, volumes.RemoveSharedVolume),
        )
    },
    "extend a volume": lambda: around(ExtendVolume(0, 2 * TIB), lab()),
    "create a volume": lambda: around(CreateVolume(" Data ", TIB, Resiliency.NESTED_PARITY), pool()),
    "create a usual volume": lambda: around(CreateVolume("Data", TIB), pool())[3:4],
    "add drives": lambda: around(
        AddDrives(nodes=(NODE2,)), change_drives(pool(), (NODE2, 1), state=DriveState.RETIRED)
    ),
    "repair speed": lambda: around(SetRepairSpeed(RepairSpeed.HIGH), pool()),
    "much more memory": lambda: around(AddNodeMemory(NODE2, 64 * GIB), lab()),
    "a little more memory": lambda: around(AddNodeMemory(NODE2, 34 * GIB), lab()),
    "fault domains": lambda: around(SetFaultDomain(NODE2, "North", "", "Box"), lab()),
    "GPU partitions": lambda: around(SetGpus(NODE2, 2, partitions=4), lab()),
    "functional level": lambda: around(UpdateFunctionalLevel(), lab()),
    "add a rule": lambda: around(AddAffinityRule("NEAR", RULE.kind, (0,)), lab(VM), AffinityRules((RULE,))),
    "remove a rule": lambda: around(RemoveAffinityRule("Far"), lab(VM), AffinityRules((RULE,))),
    "group set": lambda: around(SetGroupSet("Web", (0,)), lab(VM, vm_on(NODE1, 1)), GroupSets(SETS)),
    "usual group set": lambda: around(SetGroupSet("Base", (1,)), lab(vm_on(NODE1, 1)), GroupSets(SETS[:1])),
    "remove a group set": lambda: around(RemoveGroupSet("Web"), lab()),
    "add a switch": lambda: around(AddSwitch("VMs"), lab(), TEAM),
    "add a private switch": lambda: around(
        AddSwitch("VMs"), change_nodes(lab(), NODE1, state=NodeState.DOWN), VirtualSwitch("VMs", SwitchKind.PRIVATE)
    ),
    "another team": lambda: around(SetSwitch("VMs", team=("A", "C")), lab(switches=(TEAM,))),
    "another name and network": lambda: around(
        SetSwitch("VMs", "New", network=CLIENTS),
        lab(switches=(TEAM,)),
        replace(TEAM, nodes=()),
        replace(TEAM, name="New", host_shares=False),
    ),
    "another VLAN": lambda: around(SetSwitch("VMs", host_vlan=6), lab(switches=(TEAM,)), replace(TEAM, host_vlan=6)),
    "made internal": lambda: around(
        SetSwitch("VMs", kind=SwitchKind.INTERNAL), lab(switches=(TEAM,)), replace(TEAM, kind=SwitchKind.INTERNAL)
    ),
    "remove a switch": lambda: around(RemoveSwitch("VMs"), lab(switches=(TEAM,)), replace(TEAM, nodes=())),
    "any disk witness": lambda: around(SetQuorum(QuorumModel.NODE_AND_DISK), lab()),
    "disk only": lambda: around(SetQuorum(QuorumModel.DISK_ONLY, 1), lab()),
    "share witness": lambda: around(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\w"), lab()),
    "cloud witness": lambda: around(SetQuorum(QuorumModel.NODE_AND_CLOUD, cloud_account="contoso"), lab()),
    "no witness": lambda: around(SetQuorum(QuorumModel.NODE_MAJORITY), lab()),
    "migration settings": lambda: around(
        SetMigrationSettings(Transport.SMB, 4, None, 0.25, 3001, (MIGRATION,)),
        change_nodes(lab(release="2019"), NODE1, is_member=False),
    ),
    "no SMB limit": lambda: around(SetMigrationSettings(smb_limit_share=0.0), lab(release="2019"))[:2],
}


@pytest.fixture(scope="module")
def recorded() -> dict[str, list[str]]:
    blocks = (block.splitlines() for block in RECORDED.read_text(encoding="utf-8").split("\n\n"))
    return {name.removeprefix("# "): lines for name, *lines in blocks}


@pytest.mark.parametrize("name", CASES)
def test_checks_before_and_after(name: str, recorded: dict[str, list[str]]) -> None:
    assert list(CASES[name]()) == recorded[name]


if __name__ == "__main__":
    text = "\n\n".join("\n".join((f"# {name}", *lines())) for name, lines in CASES.items())
    RECORDED.write_text(f"{text}\n", encoding="utf-8", newline="\n")
