"""An export gives the same VM, whichever of its parts is selected."""

import pytest

from hvgui.exchange.imports.found_vms import ImportRefusedError
from hvgui.exchange.imports.scanning import scan_for_vms
from tests.harness.files.import_folders import exp_export, exported, hyper_v_export, world_with_snapshots


def _own_export(folder):
    return exported(world_with_snapshots().world.cluster, folder)


@pytest.mark.parametrize("write_export", [hyper_v_export, exp_export, _own_export])
def test_inner_folders_and_configuration_give_the_vm_of_the_export(tmp_path, write_export):
    export = write_export(tmp_path / "VM")
    whole = scan_for_vms(export).machines
    folders = [path for path in export.rglob("*") if path.is_dir()]
    assert len(folders) >= 3
    for path in (*folders, export / whole[0].file):
        assert scan_for_vms(path).machines == whole, path


def test_folder_of_exports_may_be_named_virtual_machines(tmp_path):
    shelf = tmp_path / "Virtual Machines"
    first = hyper_v_export(shelf / "first")
    exp_export(shelf / "second")
    assert len(scan_for_vms(shelf).machines) == 2
    assert len(scan_for_vms(first).machines) == 1


def test_unrelated_folder_in_an_export_has_no_vm(tmp_path):
    other = hyper_v_export(tmp_path) / "Letters"
    other.mkdir()
    with pytest.raises(ImportRefusedError):
        scan_for_vms(other)
