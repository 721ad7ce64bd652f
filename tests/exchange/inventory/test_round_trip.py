"""Writing a cluster as an inventory and reading it back preserves everything that inventories contain."""

from datetime import UTC, datetime
from pathlib import Path

import msgspec
import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.nodes import Installation, InstallationOption, NodeState
from hvgui.cluster.records.storage import Controller, DiskKind, Lun, LunUse, VirtualDisk, VolumeState
from hvgui.cluster.records.vm_settings import (
    AutomaticActions,
    DeviceKind,
    DvdImage,
    HostDevice,
    IntegrationService,
    StartAction,
    StopAction,
)
from hvgui.cluster.records.vms import Priority, VirtualMachine, VmState
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.ids import LunId, NodeId, SanId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.samples import sample
from hvgui.exchange.inventory.reading import read_inventory
from tests.harness.clusters.first_lab import first_lab
from tests.harness.inventories.written_inventory import write_inventory


def round_trip(record: ClusterRecord, folder: Path) -> ClusterRecord:
    write_inventory(record, folder / "inventory.json")
    imported = read_inventory(folder / "inventory.json")
    assert not [finding for finding in imported.findings if finding.severity > Level.INFORMATION]
    assert inconsistencies(imported.record) == ()
    return imported.record


def as_inventoried(vm: VirtualMachine) -> tuple[object, ...]:
    """The properties of a VM that an inventory contains."""
    settings = vm.memory.settings
    return (
        *(vm.id, vm.name, vm.guid, vm.owner, vm.state, vm.vcpus, vm.assigned_bytes, vm.generation, vm.notes),
        *(settings.startup_bytes, settings.dynamic, settings.maximum_bytes if settings.dynamic else 0),
        *(
            vm.disks,
            vm.adapters,
            vm.guest,
            vm.priority if vm.highly_available else None,
            vm.preferred_owners,
            vm.possible_owners,
        ),
        *(vm.highly_available, vm.processor_compatibility),
    )


@pytest.mark.slow
@pytest.mark.parametrize("name", ["article-lab", "small-business", "r2-maximum"])
def test_sample_round_trips_with_the_same_nodes_vms_volumes_and_networks(name: str, tmp_path: Path) -> None:
    before = sample(name)
    after = round_trip(before, tmp_path)
    assert (after.name, after.domain) == (before.name, before.domain)
    assert [as_inventoried(vm) for vm in after.vms] == [as_inventoried(vm) for vm in before.vms]
    assert [
        (node.id, node.name, node.state, node.memory_bytes, node.processor.logical, node.domain) for node in after.nodes
    ] == [
        (node.id, node.name, node.state, node.memory_bytes, node.processor.logical, node.domain)
        for node in before.nodes
    ]
    assert [(one.name, one.coordinator, one.size_bytes, one.used_bytes, one.state) for one in after.volumes] == [
        (one.name, one.coordinator, one.size_bytes, one.used_bytes, one.state) for one in before.volumes
    ]
    assert after.networks == before.networks
    assert after.links == before.links
    assert sum(lun.use is LunUse.WITNESS for lun in after.luns) == sum(lun.use is LunUse.WITNESS for lun in before.luns)


@pytest.mark.slow
def test_every_detectable_profile_round_trips(tmp_path: Path) -> None:
    assert round_trip(sample("r2-maximum"), tmp_path).profile.name == "2008 R2 SP1"
    largest = sample("todays-maximum")
    assert round_trip(msgspec.structs.replace(largest, vms=largest.vms[::16]), tmp_path).profile.name == "2022"


def test_faults_round_trip(tmp_path: Path) -> None:
    """A paused node, a redirected volume, a failed link, a pass-through disk, a dedicated LUN and a saved VM."""
    before = sample("small-business")
    replace = msgspec.structs.replace
    own_lun, passed = LunId(len(before.luns)), LunId(len(before.luns) + 1)
    plain = VirtualDisk("e.vhd", GIB, DiskKind.FIXED, GIB, "E:\\VM\\e.vhd", Controller.SCSI, 0, 5, lun=own_lun)
    raw = VirtualDisk("Disk 7", 10 * GIB, DiskKind.PHYSICAL, 0, "", Controller.SCSI, 0, 6, lun=passed)
    vms = list(before.vms)
    vms[0] = replace(vms[0], disks=(*vms[0].disks, plain, raw))
    vms[1] = replace(vms[1], state=VmState.SAVED, assigned_bytes=0)
    vms[2] = replace(vms[2], name=vms[1].name, processor_compatibility=True, minimum_features=True)
    troubled = replace(
        before,
        nodes=(replace(before.nodes[0], state=NodeState.PAUSED), *before.nodes[1:]),
        volumes=(replace(before.volumes[0], state=VolumeState.REDIRECTED), *before.volumes[1:]),
        links=(replace(before.links[0], up=False), *before.links[1:]),
        luns=(
            *before.luns,
            Lun(own_lun, "Cluster Disk 9", SanId(0), 50 * GIB, LunUse.VM, NodeId(0)),
            Lun(passed, "Raw", SanId(0), 10 * GIB, LunUse.VM, NodeId(0)),
        ),
        vms=tuple(vms),
    )
    assert inconsistencies(troubled) == ()
    after = round_trip(troubled, tmp_path)
    assert after.nodes[0].state is NodeState.PAUSED
    assert after.volumes[0].state is VolumeState.REDIRECTED
    assert [link.up for link in after.links].count(False) == 1
    assert after.vms[1].state is VmState.SAVED
    assert after.vms[2].processor_compatibility and after.vms[2].minimum_features
    assert after.vms[2].name == after.vms[1].name
    first = after.vms[0].disks
    assert after.luns[first[-2].lun or 0].name == "Cluster Disk 9"
    assert after.luns[first[-2].lun or 0].use is LunUse.VM
    assert first[-1].kind is DiskKind.PHYSICAL
    assert after.luns[first[-1].lun or 0].size_bytes == 10 * GIB


def test_collection_time_is_kept(tmp_path: Path) -> None:
    moment = datetime(2026, 3, 1, 12, 30, tzinfo=UTC)
    write_inventory(first_lab(), tmp_path / "one.json", moment)
    assert read_inventory(tmp_path / "one.json").collected == moment


def test_node_installations_round_trip(tmp_path: Path) -> None:
    installed = Installation(
        "Windows Server 2019 Datacenter", "Service Pack 1", InstallationOption.CORE, updates=("KB1", "KB22")
    )
    before = sample("small-business")
    first, *others = before.nodes
    nodes = (msgspec.structs.replace(first, installation=installed, system_drive="D:"), *others)
    after = round_trip(msgspec.structs.replace(before, nodes=nodes), tmp_path)
    assert after.nodes[0].installation == installed
    assert after.nodes[0].system_drive == "D:"
    named_alike = Installation(installed.system, installed.service_pack)
    assert after.nodes[1].installation == named_alike, "only the name that it lacks is that of its neighbor"


@pytest.mark.slow
def test_gpus_of_nodes_and_vms_round_trip(tmp_path: Path) -> None:
    before, replace = sample("todays-business"), msgspec.structs.replace
    node = replace(before.nodes[0], gpu_count=2, gpu_name="NVIDIA A2", gpu_partitions=4)
    devices = (HostDevice(DeviceKind.PARTITION, "GPU"),)
    record = replace(
        before, nodes=(node, *before.nodes[1:]), vms=(replace(before.vms[0], devices=devices), *before.vms[1:])
    )
    after = round_trip(record, tmp_path)
    assert (after.nodes[0].gpu_count, after.nodes[0].gpu_name, after.nodes[0].gpu_partitions) == (2, "NVIDIA A2", 4)
    assert (after.nodes[1].gpu_count, after.vms[0].devices, after.vms[1].devices) == (0, devices, ())


def test_vm_settings_round_trip(tmp_path: Path) -> None:
    before, replace = sample("small-business"), msgspec.structs.replace
    alone, clustered = (replace(vm, id=vm.id) for vm in before.vms[:2])
    alone = replace(
        alone,
        highly_available=False,
        priority=Priority.MEDIUM,
        dvd=DvdImage("D:\\ISO\\setup.iso", alone.owner),
        automatic=AutomaticActions(StartAction.ALWAYS, 30.0, StopAction.SHUT_DOWN),
    )
    clustered = replace(clustered, dvd=DvdImage("\\\\files\\iso\\setup.iso"), services_off=(IntegrationService.TIME,))
    after = round_trip(replace(before, vms=(alone, clustered, *before.vms[2:])), tmp_path)
    assert [(vm.dvd, vm.automatic, vm.services_off) for vm in after.vms[:3]] == [
        (vm.dvd, vm.automatic, vm.services_off) for vm in (alone, clustered, before.vms[2])
    ]


def test_a_shared_disk_stays_shared(tmp_path: Path) -> None:
    """`SupportPersistentReservations` of Get-VMHardDiskDrive."""
    record = sample("small-business")
    volume = record.volumes[0]
    path = f"{volume.path}\\quorum.vhdx"
    disk = VirtualDisk("quorum.vhdx", GIB, DiskKind.FIXED, GIB, path, Controller.SCSI, 3, volume=volume.id, shared=True)
    vms = tuple(replace(vm, disks=(*vm.disks, disk)) for vm in record.vms[:2])
    after = round_trip(replace(record, vms=(*vms, *record.vms[2:])), tmp_path)
    assert [vm.disks[-1] for vm in after.vms[:2]] == [disk, disk]
