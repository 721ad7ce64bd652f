"""A new VM's guest takes space, and Linux gets its drivers, its Secure Boot template and its block size."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.storage.guest_disks import guest_problems
from hvgui.requests.vms.new_vm_settings import TOO_SMALL_FOR_GUEST
from hvgui.simulation.named_requests import requests_named
from tests.harness.inventories.one_host import desktop, host_record

OVF = """<Envelope xmlns="http://schemas.dmtf.org/ovf/envelope/1" xmlns:ovf="http://schemas.dmtf.org/ovf/envelope/1">
<VirtualSystem ovf:id="SHOP">
<OperatingSystemSection ovf:id="1"><Description>Debian 12</Description></OperatingSystemSection>
<VirtualHardwareSection/></VirtualSystem></Envelope>"""
SHOP = {"name": "SHOP", "node": "NODE1", "volume": "Volume1", "then_start": True}


def lab_of(profile: str) -> Lab:
    return Lab.new(nodes=2, vms=1, memory="64 GB", platform=profile)


@pytest.mark.parametrize("from_file", [False, True])
@pytest.mark.parametrize(("profile", "has_drivers"), [("2008 R2", False), ("2012 R2", True), ("2025", True)])
def test_linux_has_its_drivers_from_2012_r2_on(
    profile: str, has_drivers: bool, from_file: bool, tmp_path: Path
) -> None:
    lab = lab_of(profile)
    if from_file:
        (tmp_path / "shop.ovf").write_text(OVF, encoding="utf-8")
        lab.ask("import-vm", folder=tmp_path / "shop.ovf", **SHOP)
    else:
        lab.ask("new-vm", system="Linux", **SHOP)
    lab.run_until_idle()
    assert lab.vms["SHOP"].guest.integration_components is has_drivers
    lab.ask("install-integration-services", vm="SHOP")
    assert lab.vms["SHOP"].guest.components_at_restart is not has_drivers


@pytest.mark.parametrize(
    ("profile", "values", "firmware", "has_small_blocks"),
    [
        ("2016", {}, ["-SecureBootTemplate MicrosoftUEFICertificateAuthority"], True),
        ("2012 R2", {"fixed": True}, ["-EnableSecureBoot Off"], False),
        ("2025", {"generation": 1}, [], True),
        ("2025", {"system": "Windows 11"}, [], False),
    ],
)
def test_script_prepares_for_linux_before_the_start(profile, values, firmware, has_small_blocks) -> None:
    cluster = lab_of(profile).world.cluster
    (request,) = requests_named(cluster, "new-vm", {**SHOP, "system": "Linux", "generation": 2, **values})
    before_start = request.statements(cluster).partition("Start-VM")[0]
    lines = [line for line in before_start.splitlines() if "SecureBoot" in line]
    assert [line.partition("Set-VMFirmware ")[2] for line in lines] == firmware
    assert (f"-BlockSizeBytes {MIB}" in before_start) is has_small_blocks


def test_program_gets_an_empty_disk_unless_it_asks_for_a_guest() -> None:
    lab = lab_of("2022")
    values = {**SHOP, "then_start": False}
    lab.ask("new-vm", **values)
    assert lab.vms["SHOP"].disks[0].file_bytes < MIB
    values["name"] = "FULL"
    with pytest.raises(RefusedError, match="doesn't fit"):
        lab.ask("new-vm", installed="61 GB", **values)
    used_bytes = lab.volumes["Volume1"].used_bytes
    lab.ask("new-vm", installed="20 GB", **values)
    assert lab.volumes["Volume1"].used_bytes - used_bytes == 20 * GIB


@pytest.mark.parametrize(
    ("changes", "need"),
    [
        ({}, ""),
        ({"size_bytes": 0}, ""),
        ({"memory_bytes": 2 * GIB, "system": "Linux"}, ""),
        ({"memory_bytes": 2 * GIB}, "4 GB of memory"),
        ({"size_bytes": 60 * GIB}, "a disk of 64 GB"),
        ({"vcpus": 1}, "2 processors"),
    ],
)
def test_vm_that_is_too_small_for_windows_11_gets_a_warning(changes, need) -> None:
    cluster = lab_of("2025").world.cluster
    (request,) = requests_named(cluster, "new-vm", {**SHOP, "system": "Windows 11", "generation": 2})
    request = replace(request, **{"memory_bytes": 4 * GIB, "size_bytes": 64 * GIB, "vcpus": 2, **changes})
    said = [str(problem) for problem in request.check(cluster) if problem.code == TOO_SMALL_FOR_GUEST]
    assert not request.refusals(cluster)
    assert [text.partition("at least ")[2] for text in said] == ([f"{need}."] if need else [])


@pytest.mark.parametrize(("then_start", "left"), [(True, "5 GB"), (False, "9 GB")])
def test_nearly_full_system_drive_gives_one_warning(then_start: bool, left: str) -> None:
    inventory = desktop()
    (host,) = inventory["hosts"]
    host["Drives"][0]["FreeSpace"] = 9 * GIB
    host["VMHost"].update(VirtualMachinePath="C:\\VMs", VirtualHardDiskPath="C:\\VMs")
    host["SystemVolume"] = [{"FreeSpace": 9 * GIB}]
    cluster = Cluster(host_record(inventory))
    values = {"name": "SHOP", "node": host["ComputerName"], "then_start": then_start}
    (request,) = requests_named(cluster, "new-vm", values)
    request = replace(request, memory_bytes=4 * GIB, size_bytes=64 * GIB)
    (said,) = (problem.message for problem in request.check(cluster) if problem.code == "little-room")
    assert f"would have {left} left" in said


def test_guest_that_is_starting_is_waited_for() -> None:
    vm = replace(host_record().vms[0], state=VmState.STARTING)
    assert [problem.remedy for problem in guest_problems(vm)] == ["Wait until it's running."]
