"""The lab and a script reckon the same space for the merges that follow a deletion, in any tree of checkpoints."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot, by_id, files
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.core.library import definitions_for
from hvgui.requests.checks.disks.merging import max_merge_bytes
from hvgui.requests.core.problems import blockers
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.snapshots import DeleteSnapshot
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.runbooks.runbook_labs import OFF, record_of, rehearsed

_TREE = {1: (0, 40), 2: (1, 1), 3: (2, 2), 4: (2, 4), 5: (3, 8)}
"""The parent and the GB of each file. 4 is on another branch, and 5 is the VM's current state."""
_READS_THE_TREE = """
function Get-VHD($Path) { $question.given.files[$Path] }
function Get-VMSnapshot { $question.given.checkpoints }
function Get-VMHardDiskDrive { @{ Path = $question.given.now } }
function Assert-Space($Bytes) { [long] ($Bytes | Measure-Object -Sum).Sum }
"""


def _path(number: int) -> str:
    return f"C:\\ClusterStorage\\Volume1\\{number}.{'vhdx' if number == 1 else 'avhdx'}"


def _cluster(size_gb: int = 100, free_gb: int = 50, hidden: int = 0) -> Cluster:
    cluster = Cluster(record_of())
    vm = cluster.vms[OFF]
    tree = []
    for number, (parent, file_gb) in _TREE.items():
        disk = VirtualDisk(str(number), size_gb * GIB, file_bytes=file_gb * GIB, path=_path(number), volume=VOLUME1)
        if parent:
            disk = replace(disk, kind=DiskKind.DIFFERENCING, parent=_path(parent))
        tree.append(Snapshot(number, str(number), 0, (disk,), 1, vm.memory, parent, is_deleted=number == hidden))
    now = tree.pop()
    cluster.put(replace(vm, snapshots=tuple(tree), disks=now.disks, current_snapshot=now.parent))
    volume = cluster.volumes[VOLUME1]
    cluster.put(replace(volume, used_bytes=volume.size_bytes - free_gb * GIB))
    return cluster


@pytest.mark.parametrize(
    ("number", "subtree", "changes", "needed_gb"),
    [
        (0, False, {}, 11),
        (0, False, {"size_gb": 40}, 10),
        (1, False, {}, 1),
        (1, False, {"size_gb": 40}, 0),
        (2, False, {}, 0),
        (2, True, {}, 10),
        (3, False, {}, 8),
        (4, False, {}, 0),
        (4, False, {"hidden": 2}, 2),
        (1, False, {"hidden": 2}, 1),
    ],
)
def test_only_the_files_that_are_merged_count(
    number: int, subtree: bool, changes: dict[str, int], needed_gb: int, real: MockCluster
) -> None:
    cluster = _cluster(**changes)
    vm = cluster.vms[OFF]
    deleted = DeleteSnapshot(OFF, number, subtree).deleted_ids(vm) if number else by_id(vm.snapshots)
    assert max_merge_bytes(cluster, vm, deleted).total() == needed_gb * GIB
    given = {
        "now": vm.disks[0].path,
        "files": {
            path: {"Size": file.size_bytes, "FileSize": file.file_bytes, "ParentPath": file.parent}
            for path, file in files(vm.snapshots, vm.disks).items()
        },
        "checkpoints": [
            {"Id": kept.id, "ParentSnapshotId": kept.parent, "HardDrives": [{"Path": _path(kept.id)}]}
            for kept in vm.snapshots
            if not kept.is_deleted
        ],
    }
    guard = f"Assert-SpaceToMerge @{{}} -Subtree:${subtree}"
    if number:
        guard += f" -Checkpoint @{{ Id = {number} }}"
    lines = ("& {", *definitions_for(guard, has_modules=True), _READS_THE_TREE, guard, "}")
    assert real.do("\n".join(lines), given) == needed_gb * GIB


@pytest.mark.parametrize("deletion", [DeleteVm(OFF), DeleteVm(OFF, True), DeleteSnapshot(OFF, 1, subtree=True)])
@pytest.mark.parametrize("free_gb", [10, 11])
def test_lab_warns_of_all_merges_together_and_does_not_refuse(
    deletion: DeleteVm | DeleteSnapshot, free_gb: int
) -> None:
    problems = deletion.check(_cluster(free_gb=free_gb))
    assert not blockers(problems)
    assert any(problem.code == "merge-needs-room" for problem in problems) == (free_gb < 11)


def test_runbook_does_not_call_the_merge_of_a_deleted_vm_quick() -> None:
    assert rehearsed(record_of(), DeleteVm(OFF)).runbook.steps[0].duration == "under 1 s"
    assert rehearsed(_cluster().record(), DeleteVm(OFF)).runbook.steps[0].duration == "unknown time"


def test_file_of_a_real_checkpoint_without_a_size_does_not_pass() -> None:
    cluster = _cluster()
    vm = cluster.vms[OFF]
    vm = replace(vm, snapshots=tuple(replace(taken, created="2026-12-01T10:00") for taken in vm.snapshots))
    for file_bytes in (GIB, 0):
        cluster.put(replace(vm, disks=(replace(vm.disks[0], file_bytes=file_bytes),)))
        assert any(problem.code == "not-read" for problem in DeleteVm(OFF).check(cluster)) == (not file_bytes)


def test_merge_that_may_not_fit_comes_before_the_note_on_kept_files() -> None:
    problems = DeleteVm(OFF).check(_cluster(free_gb=10))
    assert [problem.code for problem in problems] == ["merge-needs-room", "files-stay"]
