"""The script of a storage migration leaves each file where the lab has it, and a volume's guards know all of them."""

import pytest

from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vm_settings import FOLDER_PROPERTIES, FileUse
from hvgui.cluster.rules.storage.vm_folders import folders_of
from hvgui.requests.core.request import Request
from hvgui.requests.migration.moved_parts import VmPart
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import DeleteDetachedDisk, RemoveDisk
from hvgui.requests.storage.shared_volumes import RemoveSharedVolume, TakeVolumeOffline
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import differences
from tests.harness.runbooks.runbook_labs import OFF, RUNS, Rehearsed, lab_after, record_of, rehearsed

pytestmark = pytest.mark.slow

_SYSTEM = (Controller.IDE, 0, 0)
_DATA = (Controller.SCSI, 0, 0)
_VOLUME2 = "C:\\ClusterStorage\\Volume2"
_ALL_ON_VOLUME1 = (MoveStorage(RUNS, VOLUME1), MoveStorage(OFF, VOLUME1))


def _run(real: MockCluster, rehearsal: Rehearsed, first: str = "") -> Run:
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    if first:
        real.do(first)
    return real.run(**rehearsal.answers)


@pytest.mark.parametrize("given", [(), (TakeSnapshot(RUNS, "first"), TakeSnapshot(RUNS, "second"))])
@pytest.mark.parametrize(
    "only", [(), (_SYSTEM,), (FileUse.CONFIGURATION,), (FileUse.SMART_PAGING, _SYSTEM), (FileUse.CHECKPOINTS, _DATA)]
)
def test_each_file_ends_where_the_lab_has_it(
    only: tuple[VmPart, ...], given: tuple[Request, ...], real: MockCluster
) -> None:
    move = MoveStorage(RUNS, VOLUME2, only=only)
    rehearsal = rehearsed(record_of(), move, given=given)
    run = _run(real, rehearsal)
    assert run.code == 0, run.said
    state = real.state()
    assert not differences(state, rehearsal.after)
    mock_vm = state["vms"][RUNS]
    assert [drive["file"] for drive in mock_vm["drives"]] == [
        drive["file"] for drive in rehearsal.after["vms"][RUNS]["drives"]
    ]
    for folder in folders_of(lab_after(record_of(), (*given, move)).world.cluster.vms[RUNS]):
        assert (mock_vm[FOLDER_PROPERTIES[folder.use]] or mock_vm["ConfigurationLocation"]) == folder.path


def test_disk_that_has_moved_with_its_vm_can_be_deleted_later(real: MockCluster) -> None:
    move = MoveStorage(OFF, VOLUME1)
    key = lab_after(record_of(), (move,)).world.cluster.vms[OFF].disks[1].key
    rehearsal = rehearsed(record_of(), move, RemoveDisk(OFF, _DATA), DeleteDetachedDisk(key))
    run = _run(real, rehearsal)
    assert run.code == 0, run.said
    assert not differences(real.state(), rehearsal.after)


@pytest.mark.parametrize("request_type", [RemoveSharedVolume, TakeVolumeOffline])
@pytest.mark.parametrize(
    "surprise",
    [
        f"$Real.vms[0].ConfigurationLocation = '{_VOLUME2}'",
        f"$Real.parents[$Real.vms[0].drives[0].file] = '{_VOLUME2}\\base.vhdx'",
    ],
)
def test_volume_stays_if_a_vm_needs_a_file_that_the_lab_had_elsewhere(
    request_type: type[RemoveSharedVolume | TakeVolumeOffline], surprise: str, real: MockCluster
) -> None:
    rehearsal = rehearsed(record_of(), request_type(VOLUME2), given=_ALL_ON_VOLUME1)
    assert _run(real, rehearsal).code == 0
    run = _run(real, rehearsal, surprise)
    assert (run.code, list(run.commands)) == (1, [])
    assert f"uses {_VOLUME2}" in run.said
