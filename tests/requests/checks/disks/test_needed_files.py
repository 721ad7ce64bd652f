"""No request deletes, moves or rewrites a disk file that another VM needs, and the refusal names that VM."""

from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.rules.storage.file_users import other_users
from hvgui.cluster.values.windows_paths import comparable_path
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.shipped import shipped_file
from hvgui.simulation import RefusedError
from tests.harness.inventories.collector_runs import needs_powershell, run
from tests.harness.inventories.realistic_inventory import realistic_inventory, vm_entry, write_realistic_inventory

WAYS = ("same file", "other spelling", "parent", "grandparent")


def lab_in_which(user: str, way: str, owner: str, folder: Path) -> Lab:
    """Return a lab in which one VM needs the first disk of another. Both are off."""
    content = realistic_inventory()
    path = vm_entry(content, owner)["HardDrives"][0]["Path"]
    changes: dict[str, dict[str, Any]] = {
        "same file": {"Path": path},
        "other spelling": {"Path": path.upper()},
        "parent": {"VhdType": "Differencing", "ParentPath": path},
        "grandparent": {"VhdType": "Differencing", "ParentPaths": [f"{path}.between.vhdx", path]},
    }
    vm_entry(content, user)["HardDrives"][0].update(changes[way])
    lab = Lab.load(write_realistic_inventory(folder, content))
    lab.turn_off(user)
    lab.turn_off(owner)
    return lab


@pytest.mark.slow(but=["ERP-WIKI-same file"])
@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize(("user", "owner"), [("ERP", "WIKI"), ("WIKI", "ERP")])
def test_file_that_another_vm_needs_stays_as_it_is(user: str, way: str, owner: str, tmp_path: Path) -> None:
    lab = lab_in_which(user, way, owner, tmp_path)
    elsewhere = next(volume for volume in lab.volumes if volume.id != lab.vms[owner].disks[0].volume)
    requests: dict[str, dict[str, Any]] = {
        "delete-vm": {"delete_files": True},
        "remove-disk": {"slot": "SCSI 0:0", "delete_file": True},
        "expand-disk": {"slot": "SCSI 0:0", "size": "900 GB"},
        "move-storage": {"volume": elsewhere},
    }
    for request, values in requests.items():
        with pytest.raises(RefusedError, match=f"because {user} needs C:"):
            lab.ask(request, vm=owner, **values)
    lab.ask("delete-vm", vm=user)
    lab.ask("delete-vm", vm=owner, delete_files=True)


@pytest.mark.parametrize("way", WAYS)
def test_kept_file_can_be_deleted_once_no_vm_needs_it(way: str, tmp_path: Path) -> None:
    lab = lab_in_which("WIKI", way, "ERP", tmp_path)
    path = lab.vms["ERP"].disks[0].path
    child_path = lab.vms["WIKI"].disks[0].path
    lab.ask("delete-vm", vm="ERP")
    with pytest.raises(RefusedError, match="needed by WIKI" if way.endswith("parent") else "because WIKI needs"):
        lab.ask("delete-disk-file", path=path)
    lab.ask("remove-disk", vm="WIKI", slot="SCSI 0:0")
    if way in ("parent", "grandparent"):
        # The files that build on it are still there, and the child comes before its parent.
        with pytest.raises(RefusedError, match="depends on it"):
            lab.ask("delete-disk-file", path=path)
        lab.ask("delete-disk-file", path=child_path)
    if way == "grandparent":
        lab.ask("delete-disk-file", path=f"{path}.between.vhdx")
    lab.ask("delete-disk-file", path=path)


def test_checkpoint_file_that_another_vm_builds_on_is_neither_merged_nor_discarded(tmp_path: Path) -> None:
    lab = lab_in_which("WIKI", "parent", "FILES", tmp_path)
    for request, snapshot in (("delete-vm", None), ("delete-snapshot", 2), ("apply-snapshot", 1), ("revert", None)):
        with pytest.raises(RefusedError, match="because WIKI needs"):
            lab.ask(request, vm="FILES", snapshot=snapshot)


@pytest.mark.slow(but=["same file"])
@pytest.mark.parametrize("way", WAYS)
def test_written_inventory_still_tells_who_needs_a_file(way: str, tmp_path: Path) -> None:
    lab = lab_in_which("WIKI", way, "ERP", tmp_path)
    again = tmp_path / "again.json"
    again.write_bytes(SimulatedCluster(lab.world.cluster.record()).full_reading().inventory)
    read = Lab.load(again)
    erp = read.vms["ERP"]
    assert [vm.name for vm in other_users(read.world.cluster, erp.disks[0].key, erp.id)] == ["WIKI"]


def test_same_local_path_on_another_node_is_another_file(tmp_path: Path) -> None:
    content = realistic_inventory()
    for name in ("ERP", "SPARE"):
        vm_entry(content, name)["HardDrives"][0]["Path"] = "D:\\VMs\\system.vhdx"
    lab = Lab.load(write_realistic_inventory(tmp_path, content))
    lab.ask("delete-vm", vm="SPARE", delete_files=True)
    assert "SPARE" not in [vm.name for vm in lab.vms]


PLAIN_PATH = r"C:\ClusterStorage\Volume1\a.vhdx"
IS_SAME_FILE = {
    r"\\?\C:\ClusterStorage\Volume1\a.vhdx": True,
    r"\\OAK\c$\ClusterStorage\Volume1\a.vhdx": True,
    r"C:/ClusterStorage\\Volume1\.\a.vhdx": True,
    r"C:\ClusterStorage\Volume1\b\c\..\..\a.vhdx": True,
    r"C:\ClusterStorage\Volume1\..\a.vhdx": False,
    r"\\OAK\c\ClusterStorage\Volume1\a.vhdx": False,
}


def test_file_is_recognized_in_any_spelling() -> None:
    assert {path: comparable_path(path) == PLAIN_PATH.lower() for path in IS_SAME_FILE} == IS_SAME_FILE


@pytest.mark.slow(but=["parent"])
@pytest.mark.parametrize("way", ["parent", "grandparent"])
def test_start_warns_if_it_writes_to_the_parent_of_another_disk(way: str, tmp_path: Path) -> None:
    lab = lab_in_which("WIKI", way, "ERP", tmp_path)
    lab.ask("start", vm="WIKI")
    assert "damages" not in str(list(lab.warnings))
    lab.ask("start", vm="ERP")
    assert "Starting ERP damages the disks of WIKI" in str(list(lab.warnings))


@pytest.mark.slow(but=["parents"])
@pytest.mark.parametrize("unread", ["parents", "disks", ""])
def test_deletion_warns_if_the_files_of_another_vm_were_not_read(unread: str, tmp_path: Path) -> None:
    content = realistic_inventory()
    if unread == "parents":
        vm_entry(content, "WIKI")["HardDrives"][0]["VhdType"] = "Differencing"
    if unread == "disks":
        del vm_entry(content, "WIKI")["HardDrives"]
    lab = Lab.load(write_realistic_inventory(tmp_path, content))
    lab.turn_off("ERP")
    lab.ask("remove-disk", vm="ERP", slot="SCSI 0:0", delete_file=True)
    assert ("isn't known whether" in str(list(lab.warnings))) == bool(unread)
    lab.ask("delete-vm", vm="SPARE", delete_files=True)
    assert ("whether WIKI needs a disk of SPARE" in str(list(lab.warnings))) == bool(unread)


@pytest.mark.slow
@needs_powershell
def test_runbook_recognizes_the_same_spellings() -> None:
    lines = [". $env:FUNCTIONS"]
    for path in IS_SAME_FILE:
        lines += [f"Test-SameFile '{path}' '{PLAIN_PATH}'", f"Test-SameFile '{PLAIN_PATH}' 'D:\\other', '{path}'"]
    answers = run("; ".join(lines), FUNCTIONS=str(shipped_file("runbook/files.ps1"))).stdout.split()
    assert answers[::2] == answers[1::2] == list(map(str, IS_SAME_FILE.values()))


@pytest.mark.slow(but=["wiki."])
@pytest.mark.parametrize("name", ["wiki.", "WIKI ", ".."])
def test_copy_cannot_get_a_foreign_folder_by_the_end_of_its_name(name: str, tmp_path: Path) -> None:
    lab = Lab.load(write_realistic_inventory(tmp_path, realistic_inventory()))
    with pytest.raises(RefusedError, match="a folder of its own"):
        lab.ask("clone-vm", vm="ERP", name=name)
    lab.ask("clone-vm", vm="ERP", name="Contoso Inc.")
