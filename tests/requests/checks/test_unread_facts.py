"""In the four dialogs, a fact that wasn't read neither passes nor refuses: a warning says what isn't known."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.memory_and_processors import SetMemory
from tests.harness.answers.told_problems import assert_told, refused, warned
from tests.harness.inventories.withheld_facts import cluster_of, sound_inventory

GUID = "00000000-0000-0000-0000-000000c0ffee"
TARGET_ID = 1


def _disk_at(controller_number, location):
    disk = NewDisk(DiskKind.DYNAMIC, "data", GIB, volume=0, slot=(Controller.SCSI, controller_number, location))
    return lambda vm: AddDisks(vm.id, (disk,))


def _migration(vm):
    return LiveMigrate(vm.id, TARGET_ID)


def _copy(vm):
    return CloneVm(vm.id, "COPY", GUID, to=TARGET_ID, generalised=True)


def _less_memory(vm):
    return SetMemory(vm.id, replace(vm.memory.settings, startup_bytes=3 * GIB))


def _check(request_for, inventory):
    cluster = cluster_of(inventory)
    vm = next(vm for vm in cluster.vms.values() if vm.name == "SHOP")
    # Every copy of a running VM has this warning.
    return [problem for problem in request_for(vm).check(cluster) if problem.code != "without-memory"]


CASES = {
    "controllers": (
        _disk_at(1, 0),
        "ScsiControllers",
        [refused("no-such-controller", "SHOP has no SCSI controller 1")],
        warned("not-known", "whether SHOP has a SCSI controller 1"),
    ),
    "DVD drives": (_disk_at(0, 1), "DvdDrives", [], warned("usual-dvd-place", "SHOP", "SCSI 0:1")),
    "disks beside a new one": (_disk_at(0, 1), "HardDrives", [], warned("not-read", "SHOP", "which locations")),
    "disks of a migration": (_migration, "HardDrives", [], warned("not-read", "SHOP", "whether FIR can reach")),
    "disks of a copy": (_copy, "HardDrives", [], warned("files-not-read", "SHOP", "how much space")),
    "processor of the target": (_migration, "Processors", [], warned("processor-unknown", "processor of FIR", "SHOP")),
    "memory of the target": (_migration, "VMHost", [], warned("not-read", "whether FIR has enough memory")),
    "demand": (_less_memory, "MemoryDemand", [], warned("memory-use-not-read", "SHOP")),
}


@pytest.mark.parametrize(("request_for", "key", "if_read", "if_unread"), CASES.values(), ids=CASES)
def test_missing_fact_is_named(request_for, key, if_read, if_unread):
    inventory = sound_inventory()
    vm, target = inventory["vms"][0], inventory["hosts"][TARGET_ID]
    vm["MemoryDemand"] = 2 * GIB
    assert_told(_check(request_for, inventory), *if_read)

    del (vm if key in vm else target)[key]

    assert_told(_check(request_for, inventory), if_unread)


@pytest.mark.parametrize(
    ("request_for", "code", "too_large"),
    [
        (_migration, "too-few-processors", {"ProcessorCount": 64, "Processor": {"Count": 64}}),
        (_copy, "node-too-small", {"MemoryStartup": 300 * GIB, "State": "Off", "MemoryAssigned": 0}),
    ],
)
def test_node_is_only_refused_as_too_small_if_its_size_was_read(request_for, code, too_large):
    inventory = sound_inventory()
    inventory["vms"][0] |= too_large
    assert_told((one for one in _check(request_for, inventory) if one.code == code), refused(code, "FIR"))

    for key in ("Processors", "VMHost", "NumaNodes"):
        del inventory["hosts"][TARGET_ID][key]

    assert_told((one for one in _check(request_for, inventory) if one.code == code), warned(code, "FIR", "n't read"))
