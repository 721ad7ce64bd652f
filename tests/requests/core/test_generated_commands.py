"""Every request's PowerShell parses, fits its release's cmdlets, and holds each name as one literal."""

import enum
import functools
from typing import Any

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vm_settings import DeviceKind, HostDevice, MemorySettings
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, VmId, VolumeId
from hvgui.cluster.values.names import as_file_name
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.core.plan import Runbook
from hvgui.exchange.runbook.script import runbook_script
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.requests.checks.disks.disk_plan import NewDisk, PassThroughDisk
from hvgui.requests.failover.failover_policy import SetFailoverPolicy, SetOwners
from hvgui.requests.failover.quorum import SetQuorum
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.network.adapters import SetAdapter
from hvgui.requests.network.switches import AddSwitch, SetSwitch
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.gpus import AssignDevice, ReleaseDevices
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from hvgui.requests.vms.settings import SetDvdDrive
from hvgui.requests.vms.snapshots import ApplySnapshot, TakeSnapshot
from tests.harness.clusters.small_cluster import MIGRATION, small_record
from tests.harness.powershell.checker import check_powershell, code, literals, unqualified_cmdlets
from tests.harness.request_cases.every_request import ONE_OF_EACH

NAMES = {
    "plain": ("SQL01", "SQL01"),
    "straight": ("Anna's PC", "Anna"),
    "typographic": ("Anna\u2019s PC", "Anna"),
    "brackets": ("a [1]", "[1]"),
    "variable": ("$x", "$x"),
    "quote": ('"; rm', "; rm"),
    "line break": ("first\nnext line", "next line"),
}
"""Names as they appear in inventories, each with the part that identifies it."""
_REMOVING = ("Remove-VMAssignableDevice", "Remove-VMGpuPartitionAdapter")
_VM, _ONE, _TWO, _VOLUME = VmId(0), NodeId(0), NodeId(1), VolumeId(0)
_FURTHER = (
    LiveMigrate(_VM, _TWO, network=MIGRATION),
    MoveVm(_VM, _TWO, then_start=True),
    ApplySnapshot(_VM, 2, takes_first=True),
    TakeSnapshot(_VM),
    DeleteVm(_VM, delete_files=True),
    RemoveDisk(_VM, (Controller.IDE, 0, 0), delete_file=True),
    AddDisks(
        _VM,
        (
            NewDisk(DiskKind.FIXED, "data", GIB, volume=_VOLUME),
            NewDisk(DiskKind.DIFFERENCING, "child", volume=_VOLUME, parent="C:\\parent.vhd"),
            PassThroughDisk(LunId(0)),
        ),
    ),
    CloneVm(_VM, "copy", "00000000-0000-0000-0000-00000000000c", to=_TWO, volume=_VOLUME, generalised=True),
    NewVm("new", "", _ONE, vcpus=2, volume=_VOLUME, is_fixed=True, iso="C:\\ISO\\a.iso", switch="VMs", then_start=True),
    NewVm("new", "", _ONE, size_bytes=0, generation=2, iso="C:\\ISO\\a.iso"),
    PatchNodes(),
    PatchNodes(install_seconds=60.0, at_once=2, unmovable=Unmovable.SAVE, protected=(_VM,)),
    PatchNodes(restarts=False, unmovable=Unmovable.SHUT_DOWN),
    SetOwners(_VM),
    SetFailoverPolicy(_VM),
    *(SetQuorum(model) for model in QuorumModel),
    AddSwitch("VMs", network=MIGRATION, host_vlan=5),
    SetSwitch("Clients", kind=SwitchKind.PRIVATE),
    SetSwitch("Clients", network=MIGRATION),
    SetSwitch("Clients", name="VMs"),
    SetAdapter(_VM, switch=""),
    SetAdapter(_VM, vlan=0),
    SetDvdDrive(_VM),
    SetMemory(_VM, MemorySettings(GIB)),
)
"""Other variants of the same requests."""
_KEPT = {"guid", "identity", "subnet", "address", "model", "letter", "file_system"}
"""Fields that hold no name."""


def with_name(record: Any, name: str) -> Any:
    """Return a record in which everything has the same name."""
    if isinstance(record, str) and not isinstance(record, enum.Enum):
        return name
    if isinstance(record, tuple):
        return tuple(with_name(one, name) for one in record)
    if not isinstance(record, msgspec.Struct):
        return record
    fields = (field for field in record.__struct_fields__ if field not in _KEPT)
    return replace(record, **{field: with_name(getattr(record, field), name) for field in fields})


@functools.cache
def clusters(name: str) -> tuple[Cluster, ...]:
    """The small cluster on every platform, with two snapshots of the same name."""
    record = small_record()
    vm = record.vms[0]
    snapshots = tuple(Snapshot(number, "before", number, vm.disks, vm.vcpus, vm.memory) for number in (1, 2))
    record = replace(record, domain="lab.example", vms=(replace(vm, snapshots=snapshots, current_snapshot=2),))
    there = with_name(record, name)
    return tuple(Cluster(replace(there, profile=profile)) for profile in PROFILES.values())


@functools.cache
def texts_of(name: str) -> frozenset[tuple[str, str]]:
    """Return each request's commands on each platform, with this name for every object."""
    requests = [with_name(one, name) for one in (*ONE_OF_EACH, *_FURTHER)]
    return frozenset(
        (request.statements(cluster), profile)
        for cluster, profile in zip(clusters(name), PROFILES, strict=True)
        for request in requests
    )


@pytest.mark.slow
@pytest.mark.parametrize(("name", "part"), NAMES.values(), ids=NAMES)
def test_every_request_binds_on_every_platform_with_any_names(name: str, part: str) -> None:
    texts = texts_of(name)
    for text, profile in texts:
        check_powershell(text, profile)
    for text in {text for text, _ in texts}:
        assert text.strip()
        assert part not in code(text), text
        assert all(name in one or as_file_name(name) in one for one in literals(text) if part in one), text


@pytest.mark.slow
@pytest.mark.parametrize("profile", ["2008 R2", "2012 R2", "2025"])
def test_a_runbook_of_every_request_binds(profile: str) -> None:
    name, part = NAMES["line break"]
    cluster = next(one for one in clusters(name) if one.profile.name == profile)
    steps = tuple(
        replace(step_of(with_name(one, name), cluster, is_placed=number % 2 == 0), number=number)
        for number, one in enumerate((*ONE_OF_EACH, *_FURTHER), start=1)
        if not one.purpose.is_only_simulated
    )
    has, old = cluster.profile.features.drain, not cluster.profile.features.balancing
    runbook = Runbook(name, name, profile, has, has and old, name, "2026-12-24", "", steps, (name,), (), ())
    text = runbook_script(runbook)
    check_powershell(text, profile)
    assert unqualified_cmdlets(text) == set()
    assert part not in code(text)
    as_compared = " ".join(name.split())  # The guard on notes disregards line breaks.
    assert all(name in one or one == as_compared for one in literals(text) if part in one and "?" not in one)


@pytest.mark.parametrize(
    ("profile", "share", "expected"),
    [
        ("2022", 0.25, "(Get-Cluster).SetSMBBandwidthLimit = 1"),
        ("2019", 0.25, "-Category LiveMigration -BytesPerSecond "),
        ("2019", 0.0, "Remove-SmbBandwidthLimit -CimSession "),
    ],
)
def test_up_to_2019_each_node_limits_its_migrations_over_smb(profile: str, share: float, expected: str) -> None:
    text = SetMigrationSettings(smb_limit_share=share).statements(Cluster(small_record(profile=PROFILES[profile])))
    assert expected in text
    assert ("SetSMBBandwidthLimit" in text) == (profile == "2022")


@pytest.mark.parametrize(
    ("is_clustered", "expected"),
    [(True, "Add-VMAssignableDevice -ResourcePoolName GpuChildPool"), (False, "-LocationPath $LocationPath")],
)
def test_a_clustered_vm_gets_its_device_from_a_pool_that_every_node_has(is_clustered: bool, expected: str) -> None:
    """A device at a fixed location of one host would prevent the VM from starting elsewhere."""
    vm = replace(small_record().vms[0], highly_available=is_clustered)
    lines = AssignDevice(vm.id).statements(Cluster(small_record((vm,), profile=PROFILES["2025"]))).splitlines()
    assert lines[0].endswith("Set-VM -AutomaticStopAction TurnOff")
    assert lines[-1].endswith(expected)
    assert any("OfflineAction = 3" in line for line in lines) == is_clustered


@pytest.mark.parametrize(("kind", "cmdlet"), list(zip(DeviceKind, _REMOVING, strict=True)))
def test_only_devices_that_a_vm_has_are_taken_away(kind: DeviceKind, cmdlet: str) -> None:
    """Windows Server 2016 lacks the cmdlets for partitions."""
    vm = replace(small_record().vms[0], devices=(HostDevice(kind, "GPU"),))
    text = ReleaseDevices(vm.id).statements(Cluster(small_record((vm,), profile=PROFILES["2016"])))
    assert [one for one in _REMOVING if one in text] == [cmdlet]
