"""What a reading makes of a boot order, and when the real step that changes it is refused or warns."""

import json
import re
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vm_settings import StartDevice, TpmGuardian
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.rules.vms.boot_order import boot_order_of
from hvgui.exchange.inventory.reading import read_inventory
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.exchange.runbook.guards.drift_guards import drift_guards
from hvgui.real_cluster.steps.confirmation.allowed import objections
from hvgui.real_cluster.steps.kinds.row_texts import warn_of_bitlocker
from hvgui.requests.vms.settings import SetStartOrder
from tests.harness.real_cluster.scripted_cluster import small_record

DVD, DISK, NETWORK, FLOPPY = StartDevice
DVD_DRIVE = {"ControllerType": "SCSI", "ControllerNumber": 0, "ControllerLocation": 9}
RECORD = replace(small_record(), vms=(replace(small_record().vms[0], state=VmState.OFF, assigned_bytes=0),))


def read(entries, generation: int = 2) -> Cluster:
    inventory = inventory_of(RECORD)
    inventory["vms"][0].update(BootOrder=entries, Generation=generation, DvdDrives=[DVD_DRIVE])
    return Cluster(read_inventory(Path("boot.json"), content=json.dumps(inventory).encode()).record)


@pytest.mark.parametrize(
    ("generation", "entries", "order"),
    [
        (1, ["IDE", "CD", "LegacyNetworkAdapter", "Floppy"], (DISK, DVD, NETWORK, FLOPPY)),
        (2, ["File", "DvdDrive", "Network", "HardDiskDrive"], (DISK, DVD, NETWORK)),
        (2, ["Network", "HardDiskDrive"], (NETWORK, DISK)),
        (2, [], None),
        (2, None, None),
        (2, ["File", "Tape"], None),
        (2, ["File", "Floppy"], None),
        (1, ["IDE"], None),
    ],
)
def test_order_is_that_of_the_first_entry_of_each_kind_or_else_unread(generation, entries, order) -> None:
    vm = read(entries, generation).vms[0]
    assert (boot_order_of(vm) if vm.reported.is_boot_order_read else None) == order


@pytest.mark.parametrize(
    ("entries", "codes"),
    [
        pytest.param(["File", "DvdDrive", "Network"], [], id="another order"),
        pytest.param([], ["unread"], id="not read"),
        pytest.param(["File", "Network"], ["same-order"], id="the DVD drive has no entry"),
    ],
)
def test_step_needs_an_order_that_was_read_and_that_it_changes(entries, codes) -> None:
    cluster = read(entries)
    request = SetStartOrder(0, (DVD, DISK, NETWORK))
    assert [problem.code for problem in objections(request, cluster)] == codes
    assert any("Assert-BootOrder" in guard.line for guard in drift_guards(request, cluster)) == bool(entries)


@pytest.mark.parametrize(("order", "warns"), [((DVD, DISK, NETWORK), True), ((DISK, NETWORK, DVD), False)])
def test_device_before_the_disk_of_a_vm_with_a_tpm_is_warned_of(order, *, warns: bool) -> None:
    cluster = read(["File", "DvdDrive", "Network"])
    vm = replace(cluster.vms[0], tpm_guardians=(TpmGuardian("A", "B"),))
    assert bool(list(warn_of_bitlocker(SetStartOrder(0, order), cluster, vm))) == warns


def test_tpm_whose_guardians_were_not_read_is_warned_of_too() -> None:
    cluster = read(["File", "DvdDrive", "Network"])
    vm = replace(cluster.vms[0], reported=replace(cluster.vms[0].reported, has_tpm=True))
    assert list(warn_of_bitlocker(SetStartOrder(0, (DVD, DISK, NETWORK)), cluster, vm))


def test_each_entry_that_is_no_dvd_drive_or_adapter_goes_with_the_disks() -> None:
    """`test_guards.py` runs these lines. An entry that they leave out, such as the guest's loader, is deleted."""
    script = SetStartOrder(0, (NETWORK, DISK, DVD)).powershell(read(["File", "DvdDrive", "Network"]))
    filters = dict(re.findall(r"\$(\w+) = @\(\$entries \| Where-Object \{ (.*) \}\)", script))
    assert filters["disks"] == f"-not ({filters['dvds']} -or {filters['networks']})"
    assert "-BootOrder ($networks + $disks + $dvds)" in script
