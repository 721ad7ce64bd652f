"""Every value of an imported VM is checked: invalid values are reported, and valid ones aren't."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.snapshots import HeldSettings
from hvgui.cluster.records.storage import Controller, DiskContents, DiskKind, Partition, PartitionStyle
from hvgui.cluster.records.vm_settings import (
    Clients,
    GuestMemory,
    Load,
    LoadCurve,
    MemoryRegion,
    MemorySettings,
    NetworkAdapter,
    Scheduling,
    VideoStream,
)
from hvgui.cluster.records.vms import FailoverPolicy, VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB, MIB, TIB
from hvgui.exchange.building.samples import sample
from hvgui.exchange.imports.found_vms import invalid_values
from tests.harness.files.import_folders import VM, stopped_vm, world_with_snapshots

WHOLE = stopped_vm()
NAN, ENDLESS = float("nan"), float("inf")


def with_disk(**changes: object) -> VirtualMachine:
    return replace(WHOLE, disks=(replace(WHOLE.disks[0], **changes), WHOLE.disks[1]))


def with_memory(regions: tuple[MemoryRegion, ...] = (), zeros: float = 0.0, **changes: object) -> VirtualMachine:
    settings = replace(MemorySettings(GIB), **changes)
    return replace(WHOLE, memory=GuestMemory(settings, regions, zeros))


def with_snapshot(**changes: object) -> VirtualMachine:
    vm = world_with_snapshots().world.cluster.vms[VmId(VM)]
    return replace(vm, snapshots=(vm.snapshots[0], replace(vm.snapshots[1], **changes)))


def test_valid_values_are_accepted() -> None:
    assert invalid_values(WHOLE) == ()
    assert invalid_values(world_with_snapshots().world.cluster.vms[VM]) == ()
    for vm in sample("small-business").vms:
        assert invalid_values(replace(vm, state=VmState.OFF, assigned_bytes=0, saved_bytes=0)) == ()


@pytest.mark.parametrize(
    ("vm", "sentence"),
    [
        (replace(WHOLE, name=""), "invalid name"),
        (replace(WHOLE, name="two\nlines"), "invalid name"),
        (replace(WHOLE, name="x" * 101), "invalid name"),
        (replace(WHOLE, vcpus=0), "has 0 processors"),
        (replace(WHOLE, vcpus=10**30), "contains a number with 31 digits"),
        (replace(WHOLE, vcpus=10**300), "contains an infinite value"),
        (replace(WHOLE, state=VmState.RUNNING, saved_bytes=0), "is running"),
        (replace(WHOLE, state=VmState.OFF), "is off with 2 MB of saved memory"),
        (replace(WHOLE, saved_bytes=-1), "of saved memory"),
        (replace(WHOLE, assigned_bytes=GIB), "has memory assigned"),
        (replace(WHOLE, generation=3), "is a generation 3 VM, but only generations 1 and 2 exist"),
        (replace(WHOLE, scsi_controllers=5), "has 5 SCSI controllers"),
        (replace(WHOLE, notes="x" * 10_001), "a string of 10,001 characters"),
        (replace(WHOLE, clients=Clients(-1)), "has -1 connections"),
        (replace(WHOLE, clients=Clients(1, video=VideoStream(0.0))), "the video stream"),
        (replace(WHOLE, adapters=(NetworkAdapter("a\x07", "", None),)), "network adapter with an invalid name"),
        (replace(WHOLE, adapters=(NetworkAdapter("a", "", None),) * 69), "has 69 network adapters"),
        (replace(WHOLE, scheduling=Scheduling(weight=0)), "has invalid values:"),
        (replace(WHOLE, scheduling=Scheduling(limit_percent=0)), "has invalid values:"),
        (replace(WHOLE, load=Load(cpu=LoadCurve(level=NAN))), "an invalid number"),
        (replace(WHOLE, load=Load(disk_bytes_per_io=0)), "has an invalid load or processor weight"),
        (replace(WHOLE, load=Load(disk_read_share=2)), "has an invalid load or processor weight"),
        (replace(WHOLE, failover=FailoverPolicy(period_hours=0)), "invalid failover policy"),
        (replace(WHOLE, failover=FailoverPolicy(from_hour=24)), "invalid failover policy"),
        (
            replace(WHOLE, start_delay_seconds=-1.0),
            "has an invalid start delay or an invalid list of anti-affinity classes",
        ),
        (with_memory(startup_bytes=0), "0 B of memory"),
        (with_memory(startup_bytes=300 * TIB), "of memory"),
        (
            with_memory(minimum_bytes=2 * GIB, dynamic=True),
            "has startup memory that is less than its minimum or more than its maximum",
        ),
        (with_memory(buffer_percent=1), "has an invalid memory buffer or memory weight"),
        (with_memory(zeros=2.0), "percentage of zero pages"),
        (with_memory((MemoryRegion("hot", 2 * GIB),)), "larger than its memory"),
        (with_memory((MemoryRegion("hot", MIB, ENDLESS),)), "an invalid number"),
        (with_memory((MemoryRegion("hot", MIB, -1.0),)), "has an invalid value in the memory region 'hot'"),
        (with_disk(size_bytes=0), "with 0 bytes, but a disk must be 512 bytes to 64 TB"),
        (with_disk(size_bytes=65 * TIB), "512 bytes to 64 TB"),
        (with_disk(file_bytes=-1), "with a file of -1 bytes"),
        (with_disk(rewritten_bytes=65 * MIB), "with a file of"),
        (with_snapshot(held=HeldSettings(scsi_controllers=9)), "with invalid settings"),
        (with_disk(name=" "), "with an invalid name or path"),
        (with_disk(path="a\nb"), "with an invalid name or path"),
        (with_disk(path="x" * 1_001), "with an invalid name or path"),
        (with_disk(kind=DiskKind.PHYSICAL), "a pass-through disk"),
        (with_disk(controller_number=2), "at an invalid controller location"),
        (with_disk(path=WHOLE.disks[1].path), "has two disks that use the same file"),
        (
            with_disk(controller=Controller.SCSI, controller_location=3),
            "has two disks at the same controller location",
        ),
        (replace(WHOLE, disks=WHOLE.disks * 131), "has 262 disks"),
        (with_disk(contents=DiskContents(PartitionStyle.MBR, (Partition(9 * GIB),))), "that don't fit on the disk"),
        (with_disk(contents=DiskContents(PartitionStyle.MBR, (Partition(GIB, letter="ZZ"),))), "invalid drive letter"),
        (with_snapshot(id=1), "with an invalid parent"),
        (with_snapshot(parent=9), "with an invalid parent"),
        (with_snapshot(parent=2), "with an invalid parent"),
        (with_snapshot(name="\t"), "the name of a checkpoint (snapshot)"),
        (with_snapshot(vcpus=0), "with an invalid value"),
        (with_snapshot(memory_bytes=-1), "with an invalid value"),
        (replace(WHOLE, current_snapshot=1), "is based on a checkpoint (snapshot) that is missing"),
        (replace(WHOLE, last_snapshot=2**40), "is based on a checkpoint (snapshot) that is missing"),
    ],
)
def test_invalid_values_are_reported(vm: VirtualMachine, sentence: str) -> None:
    found = invalid_values(vm)
    assert any(sentence in text for text in found), found
    assert all(text.isprintable() for text in found)
