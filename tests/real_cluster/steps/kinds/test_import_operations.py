"""The checks of the import step ask each node, not each VM, and still find a VM in the way."""

import contextlib

import pytest

from hvgui.real_cluster.steps.step_process import script_result
from tests.harness.powershell.mock_cluster import PWSH, MockCluster
from tests.harness.powershell.program import WHY_NOT
from tests.harness.real_cluster.counted_import import EXPORT_FOLDER, run_import

pytestmark = [pytest.mark.skipif(not PWSH, reason=WHY_NOT), pytest.mark.slow]


@pytest.fixture(scope="module")
def mocks(tmp_path_factory):
    with contextlib.closing(MockCluster(tmp_path_factory.mktemp("import"))) as cluster:
        yield cluster


def test_operations_do_not_grow_with_the_vms(mocks):
    few, many = (run_import(mocks, 2, vms) for vms in (4, 20))
    assert "hvgui-step finished" in many.output
    assert 0 < few.operations == many.operations


@pytest.mark.parametrize("is_wmi_silent", [False, True])
@pytest.mark.parametrize("folder", [EXPORT_FOLDER.lower(), "C:\\ClusterStorage\\Volume1\\COPY"])
def test_vm_with_a_disk_in_either_folder_keeps_the_step_unsent(mocks, folder, is_wmi_silent):
    path = f"{folder}\\other.vhdx"
    output = run_import(mocks, 2, 4, intruder_path=path, noSettingData=is_wmi_silent).output
    assert f"uses {path}. An export and a copy each need a folder that no VM uses." in script_result(output, 1).error
    assert "hvgui-step sending" not in output
