"""Every request's step has the same effect on a cluster as the request had on the lab, and never reports
false success.
"""

from __future__ import annotations

import re
from typing import Any, NamedTuple

import pytest
from msgspec.structs import replace

from engine_world import MIGRATION, NODE1, NODE2, NODE3
from every_request import ONE_OF_EACH
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.balancing import (
    BalancerLevel,
    BalancerMode,
    LoadWatch,
    Tip,
    Tips,
    WatchedResource,
    WatchMode,
)
from hvgui.cluster.records.failover import AffinityKind, ResiliencyLevel, ResiliencySettings, StartupSetting
from hvgui.cluster.records.network import NetworkRole, SwitchKind
from hvgui.cluster.records.quorum import HeartbeatSettings, QuorumModel
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vm_settings import (
    CheckpointType,
    DeviceKind,
    IntegrationService,
    MemorySettings,
    MoveType,
    Scheduling,
    StartAction,
    StopAction,
    start_order_of,
)
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority, VmState
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.plan import BY_HAND
from hvgui.exchange.runbook.steps import CHOSEN_BY_CLUSTER, LEAVES_NO_TRACE, ONLY_SIMULATED, step_of
from hvgui.requests.balancing.load_balancing import ImplementTip, SetAutoBalancer, SetLoadWatch
from hvgui.requests.catalogue import REQUEST_TYPES
from hvgui.requests.checks.disk_plan import ExistingDisk, NewDisk, PassThroughDisk
from hvgui.requests.core.request import Request
from hvgui.requests.failover.affinity import AddAffinityRule, RemoveAffinityRule, SetAffinityRule, SetAntiAffinity
from hvgui.requests.failover.failover_policy import (
    RemoveGroupSet,
    SetFailoverPolicy,
    SetGroupSet,
    SetMoveType,
    SetOwners,
)
from hvgui.requests.failover.fault_domains import SetFaultDomain, SetPreferredSite
from hvgui.requests.failover.high_availability import MakeHighlyAvailable
from hvgui.requests.failover.quorum import SetHeartbeat, SetNodeVote, SetQuorum
from hvgui.requests.failover.resiliency import ClearQuarantine, SetResiliency, SetVmResiliency
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.network.cluster_networks import SetNetworkRole
from hvgui.requests.network.switches import AddSwitch, RemoveSwitch, SetSwitch
from hvgui.requests.nodes.maintenance import PatchNodes, UpdateFunctionalLevel, UpgradeNodes
from hvgui.requests.nodes.membership import AddNode, EvictNode, StartClusterService, StopClusterService
from hvgui.requests.nodes.pause_and_drain import DrainNode, PauseNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from hvgui.requests.storage.disks import AddController, AddDisks, DeleteDetachedDisk, RemoveController, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendLun, ExtendVolume
from hvgui.requests.storage.shared_volumes import (
    AddSharedVolume,
    BringVolumeOnline,
    CreateLun,
    EnableSharedVolumes,
    MoveCoordinator,
    MoveLun,
    RemoveSharedVolume,
    TakeVolumeOffline,
    TurnOffMaintenance,
    TurnOffRedirectedAccess,
    TurnOnMaintenance,
    TurnOnRedirectedAccess,
)
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.gpus import AssignDevice, ReleaseDevices, SetGpus
from hvgui.requests.vms.import_and_clone import CloneVm, Generalise, ImportVm, RecordExport
from hvgui.requests.vms.lifecycle import (
    DeleteSavedState,
    PauseVm,
    ResetVm,
    ResumeVm,
    SaveVm,
    ShutDownVm,
    StartVm,
    TurnOffVm,
)
from hvgui.requests.vms.memory_and_processors import ResizeVm, SetMemory, SetProcessors
from hvgui.requests.vms.settings import (
    RenameVm,
    SetAutomaticActions,
    SetCheckpointType,
    SetDvdDrive,
    SetIntegrationServices,
    SetNotes,
    SetStartOrder,
    UpdateVmVersion,
)
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RenameSnapshot, RevertVm, TakeSnapshot
from powershell_stand_ins import StandInCluster
from runbook_labs import ALONE, ALONE_OFF, LOOSE, OFF, RUNS, Rehearsed, machine, record_of, rehearsed
from stand_in_state import differences, vm_state
from storage_labs import SAN, SPARE, VOLUME1, VOLUME2

OLD = "2008 R2 SP1"
_DATA = (Controller.SCSI, 0, 0)
_ID = "00000000-0000-0000-0000-0000000000aa"
_RECORD = record_of()
_TIME = IntegrationService.TIME


class Case(NamedTuple):
    """A request, and the lab in which it is made."""

    request: Request
    given: tuple[Request, ...] = ()
    profile: str = "2025"
    changes: dict[str, Any] | None = None
    """Changes to the lab's record."""
    by_hand: str = ""
    """The administrator's manual work for a step that waits for it, as PowerShell on the stand-in's state."""


def _with(vm: VmId, **changes: Any) -> dict[str, Any]:
    return {"vms": tuple(replace(one, **changes) if one.id == vm else one for one in _RECORD.vms)}


def _with_nodes(*which: NodeId, **changes: Any) -> dict[str, Any]:
    return {"nodes": tuple(replace(one, **changes) if one.id in which else one for one in _RECORD.nodes)}


_GPUS = _with_nodes(NODE1, NODE2, NODE3, gpu_count=1, gpu_name="GPU")
_PARTS = _with_nodes(NODE1, NODE2, NODE3, gpu_count=1, gpu_name="GPU", gpu_partitions=4)
_TWO_CHECKPOINTS = (TakeSnapshot(RUNS, "same"), SetNotes(RUNS, "later"), TakeSnapshot(RUNS, "same"))
_STANDARD = (SetCheckpointType(RUNS, CheckpointType.STANDARD), TakeSnapshot(RUNS, "with memory"))
_RULE = AddAffinityRule("Apart [1]", AffinityKind.DIFFERENT_NODE, (RUNS, OFF))
_SETS = (SetGroupSet("Base", (OFF,)), SetGroupSet("Web", (RUNS,), after=("Base",)))
_FREE = RemoveSwitch("Migration")
_TEAM = AddSwitch("VMs", network=MIGRATION, team=("Team A", "Team B"))
_OUT = (DrainNode(NODE2), EvictNode(NODE2))
_UPGRADED = "foreach ($node in $Real.nodes.Values) { if (-not $node.isMember) { $node.BuildNumber = 26100 } }"
_IMPORTED = replace(machine(7, "Imported", 1, VmState.OFF), guid=_ID)
_TIP = Tip(1, 0, NODE1, next(iter(WatchedResource)), 0.9, 0.8, "", vm=RUNS, target=NODE2)
_WITNESS = SetQuorum(QuorumModel.NODE_AND_DISK, SPARE)

_EVERY_RELEASE = (
    Case(LiveMigrate(RUNS, NODE2)),
    Case(LiveMigrate(RUNS, NODE2, network=MIGRATION)),
    Case(QuickMigrate(RUNS, NODE2)),
    Case(MoveVm(RUNS, NODE2)),
    Case(MoveVm(OFF, NODE1, then_start=True)),
    Case(StartVm(OFF)),
    *(Case(kind(RUNS)) for kind in (ShutDownVm, TurnOffVm, SaveVm, PauseVm, ResetVm)),
    Case(ResumeVm(RUNS), (PauseVm(RUNS),)),
    Case(DeleteSavedState(RUNS), (SaveVm(RUNS),)),
    Case(DrainNode(NODE1)),
    Case(PatchNodes((NODE1,), offline_seconds=1.0)),
    Case(MoveLun(SPARE, NODE2)),
    Case(DeleteDetachedDisk((None, LOOSE.lower()))),
    Case(_WITNESS),
    Case(SetQuorum(QuorumModel.NODE_MAJORITY)),
    Case(SetOwners(RUNS, (NODE2, NODE1), (NODE1, NODE2))),
    Case(SetHeartbeat(HeartbeatSettings(500, 10))),
)
CASES = (
    *_EVERY_RELEASE,
    *(one._replace(profile=OLD) for one in _EVERY_RELEASE),
    # VMs
    Case(StartVm(ALONE_OFF)),
    Case(SetNotes(RUNS, "It's two\nlines; $x")),
    Case(SetMemory(OFF, MemorySettings(2 * GIB, GIB, 4 * GIB, dynamic=True, buffer_percent=30, weight=7000))),
    Case(SetProcessors(OFF, 4, Scheduling(200, 10, 90), compatibility=True, minimum_features=True)),
    Case(ResizeVm(RUNS, GIB // 2, 4)),
    Case(SetAdapter(RUNS, 0, "Migration", 20)),
    Case(SetAdapter(OFF, 1, ""), (AddAdapter(OFF, "Clients"),)),
    Case(AddAdapter(OFF, "Migration", 7, legacy=True)),
    Case(RemoveAdapter(OFF, 0)),
    Case(SetAdapter(OFF, 0, protected=False)),
    Case(SetAdapter(OFF, 0, static_mac=True)),
    Case(SetAdapter(OFF, 0, static_mac=False), (SetAdapter(OFF, 0, static_mac=True),)),
    Case(SetAutomaticActions(OFF, stop=StopAction.SHUT_DOWN)),
    Case(SetDvdDrive(RUNS, "\\\\files\\iso\\setup.iso")),
    Case(SetDvdDrive(RUNS), (SetDvdDrive(RUNS, "\\\\files\\iso\\setup.iso"),)),
    Case(
        SetIntegrationServices(RUNS, (_TIME,)),
        (SetIntegrationServices(RUNS, (IntegrationService.BACKUP,)),),
    ),
    Case(SetAutomaticActions(ALONE_OFF, StartAction.ALWAYS, 30.0, StopAction.SHUT_DOWN)),
    Case(SetStartOrder(OFF, start_order_of(1, ())[::-1])),
    Case(SetStartOrder(OFF, start_order_of(2, ())[::-1]), changes=_with(OFF, generation=2)),
    Case(SetCheckpointType(RUNS, CheckpointType.STANDARD)),
    Case(UpdateVmVersion(OFF), changes=_with(OFF, version=9.0)),
    Case(SetVmResiliency(RUNS, 600.0, 120.0)),
    Case(AssignDevice(OFF), changes=_GPUS),
    Case(AssignDevice(ALONE_OFF), changes=_GPUS),
    Case(AssignDevice(OFF, kind=DeviceKind.PARTITION), changes=_PARTS),
    Case(ReleaseDevices(ALONE_OFF), (AssignDevice(ALONE_OFF),), changes=_GPUS),
    Case(ReleaseDevices(OFF), (AssignDevice(OFF, kind=DeviceKind.PARTITION),), changes=_PARTS),
    Case(RenameVm(RUNS, "Mail")),
    Case(RenameVm(ALONE, "test01")),
    Case(ImplementTip(1), changes={"tips": Tips((_TIP,))}),
    # Checkpoints
    Case(TakeSnapshot(RUNS)),
    Case(ApplySnapshot(RUNS, 1, takes_first=True), _TWO_CHECKPOINTS),
    Case(RevertVm(RUNS), _STANDARD),
    Case(RevertVm(OFF), (TakeSnapshot(OFF),)),
    Case(RenameSnapshot(RUNS, 2, "other"), _TWO_CHECKPOINTS),
    Case(DeleteSnapshot(RUNS, 1), _TWO_CHECKPOINTS),
    Case(DeleteSnapshot(RUNS, 1, subtree=True), _TWO_CHECKPOINTS),
    # Disks, and creating and deleting VMs
    Case(AddDisks(RUNS, (NewDisk(DiskKind.DYNAMIC, "more", GIB, volume=VOLUME2),))),
    Case(AddDisks(RUNS, (ExistingDisk((None, LOOSE.lower())),))),
    Case(AddDisks(RUNS, (NewDisk(DiskKind.DYNAMIC, "more", GIB, volume=VOLUME1),), format=True)),
    Case(RemoveDisk(RUNS, _DATA)),
    Case(RemoveDisk(RUNS, _DATA, delete_file=True)),
    Case(AddController(OFF)),
    Case(RemoveController(OFF), (AddController(OFF),)),
    Case(MoveStorage(RUNS, VOLUME2)),
    Case(MoveStorage(ALONE, to=NODE2)),
    Case(NewVm("New [1]", _ID, NODE2, vcpus=2, size_bytes=GIB, volume=VOLUME2, then_start=True, switch="Clients")),
    Case(NewVm("New", _ID, NODE2, generation=2, size_bytes=GIB, iso="\\\\files\\iso\\setup.iso")),
    Case(CloneVm(OFF, "Copy [1]", _ID, to=NODE1), (SetOwners(OFF, (NODE1,)), TakeSnapshot(OFF))),
    Case(CloneVm(RUNS, "Copy", _ID, volume=VOLUME2, then_start=True)),
    Case(CloneVm(OFF, "Copy", _ID), (SetMoveType(OFF, MoveType.QUICK), SetVmResiliency(OFF, 600.0))),
    Case(RecordExport(RUNS, "/exports")),
    Case(RecordExport(OFF, "/exports", "before"), (TakeSnapshot(OFF, "before"),)),
    Case(AddDisks(OFF, (NewDisk(DiskKind.FIXED, "more", GIB, volume=VOLUME1, slot=(Controller.SCSI, 1, 0)),), 1)),
    Case(CloneVm(ALONE_OFF, "Copy", _ID), profile="2012 R2"),
    Case(ImportVm(_IMPORTED, then_start=True)),
    Case(ImportVm(replace(_IMPORTED, adapters=(replace(_IMPORTED.adapters[0], mac="", static_mac=True),)))),
    Case(DeleteVm(OFF)),
    Case(DeleteVm(OFF, delete_files=True), (TakeSnapshot(OFF),)),
    Case(DeleteVm(ALONE_OFF, delete_files=True)),
    # Roles
    Case(MakeHighlyAvailable(OFF), changes=_with(OFF, highly_available=False)),
    Case(MakeHighlyAvailable(RUNS), changes=_with(RUNS, highly_available=False, role="")),
    Case(SetFailoverPolicy(RUNS, FailoverPolicy(3, 2.0, Failback.BETWEEN_HOURS, 22, 4), ("dc",), 0.0, Priority.HIGH)),
    Case(SetMoveType(RUNS, MoveType.QUICK)),
    Case(SetMoveType(RUNS, MoveType.LIVE), (SetMoveType(RUNS, MoveType.QUICK),)),
    Case(_RULE),
    Case(AddAffinityRule("Near", AffinityKind.SAME_NODE, (RUNS,), (VOLUME1,))),
    Case(SetAffinityRule("Apart [1]", AffinityKind.SAME_NODE, (RUNS,), (VOLUME1,), enabled=False), (_RULE,)),
    Case(RemoveAffinityRule("Apart [1]"), (_RULE,)),
    Case(SetAntiAffinity(enforced=True)),
    Case(SetGroupSet("Web", (RUNS,), ("Base",), StartupSetting.ONLINE, 0, 60.0), _SETS[:1]),
    Case(SetGroupSet("Web", (RUNS, OFF)), _SETS),
    Case(RemoveGroupSet("Web"), _SETS),
    # Nodes
    Case(PauseNode(NODE2)),
    Case(ResumeNode(NODE2), (PauseNode(NODE2),)),
    Case(PatchNodes((NODE1, NODE2), restarts=False, offline_seconds=1.0)),
    Case(ResumeNode(NODE1, failback=True), (DrainNode(NODE1),)),
    Case(ResumeNode(NODE1, failback=True), (DrainNode(NODE1),), OLD),
    Case(ShutDownNode(NODE1)),
    Case(StopClusterService(NODE1)),
    Case(StartClusterService(NODE2), (StopClusterService(NODE2),)),
    Case(EvictNode(NODE2), _OUT[:1]),
    Case(AddNode(NODE2), _OUT),
    Case(UpgradeNodes((NODE1,), offline_seconds=1.0), profile="2022", by_hand=_UPGRADED),
    Case(UpdateFunctionalLevel(), (UpgradeNodes(offline_seconds=1.0),), "2022", {"vms": _RECORD.vms[:2]}),
    Case(ClearQuarantine(NODE2), changes=_with_nodes(NODE2, quarantined_until_ns=10**15)),
    Case(SetNodeVote(NODE3)),
    Case(SetGpus(NODE1, 1, "GPU", 4), changes=_GPUS),
    Case(SetFaultDomain(NODE1, "North", "Rack 1")),
    Case(SetPreferredSite("North"), (SetFaultDomain(NODE1, "North"),)),
    Case(SetPreferredSite("North", RUNS), (SetFaultDomain(NODE1, "North"),)),
    # The cluster
    Case(SetQuorum(QuorumModel.NODE_AND_SHARE, witness_share="\\\\other\\witness")),
    Case(SetQuorum(QuorumModel.NODE_AND_CLOUD, cloud_account="contoso")),
    Case(SetQuorum(QuorumModel.DISK_ONLY, SPARE), (_WITNESS,)),
    Case(SetResiliency(ResiliencySettings(ResiliencyLevel.SPECIAL_HEARTBEAT, 10.0, 5, 3600.0))),
    Case(SetAutoBalancer(BalancerMode.ON_JOIN, BalancerLevel.HIGH)),
    Case(SetMigrationSettings(Transport.SMB, 4, 3, 0.25, 3001, (MIGRATION,))),
    Case(SetMigrationSettings(simultaneous=4, smb_limit_share=0.25), profile="2019"),
    Case(SetMigrationSettings(smb_limit_share=0.0), (SetMigrationSettings(smb_limit_share=0.25),), "2019"),
    Case(SetNetworkRole(MIGRATION, NetworkRole.CLUSTER_ONLY)),
    # Switches
    Case(AddSwitch("Lab", SwitchKind.PRIVATE, nodes=(NODE1, NODE2))),
    Case(AddSwitch("VMs", network=MIGRATION, host_vlan=5), (_FREE,)),
    Case(_TEAM, (_FREE,)),
    Case(SetSwitch("VMs", team=("Team A", "Team C")), (_FREE, _TEAM)),
    Case(SetSwitch("Clients", name="VMs [1]", host_vlan=30)),
    Case(SetSwitch("Migration", kind=SwitchKind.PRIVATE)),
    Case(SetSwitch("Lab", kind=SwitchKind.EXTERNAL, network=MIGRATION), (_FREE, AddSwitch("Lab", SwitchKind.PRIVATE))),
    Case(_FREE),
    # Volumes
    Case(EnableSharedVolumes(), profile=OLD, changes={"vms": (), "volumes": (), "luns": (), "detached_disks": ()}),
    Case(AddSharedVolume(SPARE)),
    Case(RemoveSharedVolume(VOLUME2), changes={"vms": _RECORD.vms[:0]}),
    Case(MoveCoordinator(VOLUME1, NODE3)),
    Case(MoveLun(SPARE, NODE3), (_WITNESS,)),
    Case(TurnOnRedirectedAccess(VOLUME1)),
    Case(TurnOffRedirectedAccess(VOLUME1), (TurnOnRedirectedAccess(VOLUME1),)),
    Case(TurnOnMaintenance(VOLUME1)),
    Case(TurnOffMaintenance(VOLUME1), (TurnOnMaintenance(VOLUME1),)),
    Case(TakeVolumeOffline(VOLUME1)),
    Case(TakeVolumeOffline(VOLUME1), profile=OLD),
    Case(BringVolumeOnline(VOLUME1), (TakeVolumeOffline(VOLUME1),)),
)


def _name(case: Case) -> str:
    return f"{case.request.__struct_config__.tag}-{case.profile}"


def _begin(real: StandInCluster, found: Rehearsed, case: Case, **quirks: Any) -> None:
    state = found.before
    if isinstance(case.request, ImportVm):
        # The export was made elsewhere, and is stored on the node's local disk.
        exported = vm_state(found.cluster, replace(case.request.machine, name="Original"))
        exported["adapters"][0]["SwitchName"] = "Of another cluster"
        state = state | {"files": state["files"] | {"NODE2": {f"D:\\Export\\Virtual Machines\\{_ID}.vmcx": exported}}}
    real.begin(state, found.script, found.profile, byHand=case.by_hand, **quirks)


def _differences(real: StandInCluster, found: Rehearsed, case: Case) -> dict[str, Any]:
    wrong = differences(real.state(), found.after)
    free: tuple[str, ...] = ("D:\\Export\\",)
    if isinstance(case.request, (*CHOSEN_BY_CLUSTER, EvictNode, StartClusterService, AddNode, ResumeNode)):
        free += ("/ComputerName", "/OwnerNode")  # the cluster chooses; test_safety.py sees that a node is left
    if isinstance(case.request, UpgradeNodes | UpdateFunctionalLevel):
        free += ("/BuildNumber",)
    return {place: values for place, values in wrong.items() if not any(one in place for one in free)}


@pytest.mark.quick_cases("*-2025*", "*-2022*")
@pytest.mark.parametrize("case", CASES, ids=_name)
def test_step_does_what_the_lab_did_and_notices_each_command_without_effect(case: Case, real: StandInCluster) -> None:
    found = rehearsed(record_of(case.profile, **(case.changes or {})), case.request, given=case.given)
    assert found.runbook.steps, found.runbook.left_out
    assert differences(found.before, found.after) or isinstance(
        case.request, ResetVm | RevertVm | PatchNodes | RecordExport
    )
    _begin(real, found, case)
    run = real.run(**found.answers)
    assert run.code == 0, run.said
    assert _differences(real, found, case) == {}
    lines = [line for step in found.runbook.steps for line in step.run]
    sets_property = ["assignment"] * any(re.match(r"(\(.*\)|\$\w+)\.\w+ = ", line) for line in lines)
    for command in dict.fromkeys(one for one in (*run.commands, *sets_property) if one != "by hand"):
        _begin(real, found, case, ignores=command, skipsPreflight=True)
        deaf = real.run(**found.answers)
        assert command in (*deaf.commands, "assignment"), deaf.said
        if deaf.code == 0:
            assert _differences(real, found, case) == {}, f"{command} did nothing, and the script says: {deaf.said}"
            assert len(set(run.commands)) > 1 or command == "assignment", f"Nobody noticed that {command} did nothing."


@pytest.mark.parametrize("profile", ["2025", OLD])
def test_script_runs_exactly_as_it_is_written(profile: str, real: StandInCluster) -> None:
    """The other tests share the functions at its end."""
    case = Case(PatchNodes((NODE1,), offline_seconds=1.0), profile=profile)
    found = rehearsed(record_of(profile), case.request)
    real.begin(found.before, found.script, profile, verbatim=True)
    run = real.run()
    assert (run.code, run.commands.count("Restart-Computer")) == (0, 1), run.said
    assert _differences(real, found, case) == {}


def _manual() -> list[Request]:
    tested = {type(case.request) for case in CASES} | {ExpandDisk, ExtendVolume, ExtendLun}  # see test_growth.py
    return [one for one in ONE_OF_EACH if not isinstance(one, (*tested, *ONLY_SIMULATED, *LEAVES_NO_TRACE))]


def test_every_request_has_a_case_or_is_a_manual_step() -> None:
    assert {type(one) for one in ONE_OF_EACH} == set(REQUEST_TYPES.values())
    steps = {type(one).__name__: step_of(one, Cluster(_RECORD)) for one in _manual()}
    assert [name for name, step in steps.items() if not step.is_by_hand] == [], "Add a case for it above."
    assert all(step.run[-1] == BY_HAND and step.duration == "by hand" for step in steps.values())


@pytest.mark.parametrize(
    ("request_", "profile"),
    [
        (SetLoadWatch(LoadWatch(WatchMode.MANUAL)), "2025"),
        (AddDisks(RUNS, (PassThroughDisk(SPARE),)), "2025"),
        (CloneVm(OFF, "Copy", _ID, lun=SPARE), "2025"),
        (CreateLun(SAN, "NEW", GIB), "2025"),
        (SetMemory(OFF, MemorySettings(2 * GIB)), OLD),
    ],
    ids=lambda one: type(one).__name__,
)
def test_manual_step_waits_until_it_is_confirmed(request_: Request, profile: str, real: StandInCluster) -> None:
    found = rehearsed(record_of(profile), request_)
    assert found.runbook.steps[0].is_by_hand
    real.begin(found.before, found.script, profile, answer="")
    run = real.run()
    assert (run.code, set(run.commands)) == (1, {"by hand"})
    assert "wasn't confirmed" in run.said
    assert found.runbook.steps[0].run[0] in run.said


def test_manual_step_is_verified_where_the_cluster_allows(real: StandInCluster) -> None:
    found = rehearsed(_RECORD, Generalise(RUNS))
    real.begin(found.before, found.script, found.profile)
    assert "Step 1 failed: The state of" in real.run().said
    real.begin(found.before, found.script, found.profile, byHand="$Real.vms[0].State = 'Off'")
    assert real.run().code == 0
