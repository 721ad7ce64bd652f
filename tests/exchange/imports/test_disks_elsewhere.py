"""An export whose disks aren't where Hyper-V puts them: they are taken from where they are, or it's refused."""

import re
import shutil
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cli import main
from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.imports.found_vms import ImportRefusedError
from hvgui.exchange.imports.plan import ImportChoices, plan_import
from hvgui.exchange.imports.scanning import scan_for_vms
from hvgui.requests.vms.import_and_clone import ImportVm
from tests.harness.files.import_folders import hyper_v_export
from tests.harness.request_cases.import_labs import NEW_ID, vm_named
from tests.harness.runbooks.runbook_labs import record_of

USUAL = "Virtual Hard Disks"


@pytest.fixture
def cluster() -> Cluster:
    return Cluster(record_of("2016"))


@pytest.fixture
def export(tmp_path: Path) -> Path:
    return hyper_v_export(tmp_path / "SQL01", snapshots=False)


def move(export: Path, folder: str, *names: str) -> None:
    (export / folder).mkdir(parents=True, exist_ok=True)
    for name in names or ("System.vhd", "data.vhd"):
        (export / USUAL / name).rename(export / folder / name)


def import_of(export: Path, cluster: Cluster, guid: str = NEW_ID, *, in_place: bool = False) -> ImportVm:
    choices = ImportChoices(node=NodeId(0), guid=guid, in_place=in_place)
    return plan_import(scan_for_vms(export).machines[0], choices, cluster).request


def test_hyper_v_is_given_the_copies_as_source_and_destination(export: Path, cluster: Cluster) -> None:
    script = import_of(export, cluster).statements(cluster)
    assert re.search(r"-VhdDestinationPath ('[^']+') -VhdSourcePath \1", script)


@pytest.mark.parametrize(("folder", "written"), [("VHD", r"\VHD"), ("C/Anna's", r"\C\Anna''s"), (".", "\\")])
def test_disks_in_one_other_folder_are_taken_from_there(
    folder: str, written: str, export: Path, cluster: Cluster
) -> None:
    move(export, folder)
    request = import_of(export, cluster)
    assert request.machine.disks[0].size_bytes == 20 * GIB
    assert f"-ArgumentList ($ExportFolder.TrimEnd('\\') + '{written}')" in request.statements(cluster)


def test_disk_that_is_there_twice_is_refused(export: Path, cluster: Cluster) -> None:
    move(export, "Monday")
    shutil.copytree(export / "Monday", export / "Tuesday")
    with pytest.raises(ImportRefusedError, match="is missing"):
        import_of(export, cluster)


def test_disks_in_several_folders_are_refused(export: Path, cluster: Cluster) -> None:
    move(export, "VHD", "data.vhd")
    with pytest.raises(ImportRefusedError, match="in several folders: VHD and Virtual Hard Disks"):
        import_of(export, cluster)


def test_disk_that_is_missing_beside_another_is_refused(export: Path, cluster: Cluster) -> None:
    move(export, "VHD")
    (export / "VHD" / "data.vhd").unlink()
    with pytest.raises(ImportRefusedError, match=r"data\.vhd of SQL01 is missing"):
        import_of(export, cluster)


def test_registering_with_disks_elsewhere_is_left_to_a_person(export: Path, cluster: Cluster) -> None:
    move(export, "VHD")
    request = import_of(export, cluster, guid="", in_place=True)
    assert "disks-elsewhere" in [problem.code for problem in request.check(cluster)]
    assert "Compare-VM" not in request.statements(cluster)


def test_script_demands_the_disks_of_a_configuration_that_came_alone(export: Path, cluster: Cluster) -> None:
    shutil.rmtree(export / USUAL)
    request = import_of(export, cluster)
    assert "disks-not-seen" in [problem.code for problem in request.check(cluster)]
    script = request.statements(cluster)
    assert script.index("The export lacks data.vhd") < script.index(
        f"-ArgumentList ($ExportFolder.TrimEnd('\\') + '\\{USUAL}')"
    )


@pytest.mark.slow
def test_folder_can_be_entered_on_the_command_line_and_in_a_scenario(export: Path, tmp_path: Path) -> None:
    lab = Lab.sample("small-business")
    lab.save(tmp_path / "lab.hvlab")
    assert main(["import", str(export), str(tmp_path / "lab.hvlab"), "--to-folder", "Guests"]) != 0
    assert main(["import", str(export), str(tmp_path / "lab.hvlab"), "--name", "A", "--to-folder", r"E:\Guests"]) == 0
    lab = Lab.load(tmp_path / "lab.hvlab")
    lab.ask("import-vm", folder=str(export), name="B", to_folder=r"E:\Guests")
    lab.run_until_idle()
    for name in ("A", "B"):
        assert vm_named(lab.world.cluster, name).disks[0].path == rf"E:\Guests\{name}\system.vhd"
