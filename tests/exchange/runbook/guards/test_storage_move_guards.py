"""The script of a storage migration sends nothing that could go wrong, and checks the role afterward."""

import pytest

from hvgui.cluster.records.storage import Controller
from hvgui.exchange.runbook.steps.role_refresh import REFRESH
from hvgui.requests.failover.high_availability import RefreshRole
from hvgui.requests.migration.storage_migration import MoveStorage
from tests.harness.engine.storage_labs import VOLUME2
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.runbooks.runbook_labs import RUNS, record_of, rehearsed

pytestmark = pytest.mark.slow

_WHOLE = MoveStorage(RUNS, VOLUME2)
_ONE_DISK = MoveStorage(RUNS, VOLUME2, only=((Controller.IDE, 0, 0),))
_VM = f"$Real.vms[{RUNS}]"
_NODE = f"$Real.nodes[{_VM}.ComputerName]"
_FOLDER = f"C:\\ClusterStorage\\Volume2\\{record_of().vms[RUNS].name}"
_NAME = f"({_VM}.drives[0].file -replace '.*\\\\')"
_OTHER_MOVE = f"$Real.quirks.storageMoves = @(@{{ node = {_VM}.ComputerName; vm = 'other' }})"
_TARGET = "$Real.disks.Values.Where({ $_.SharedVolumeInfo[0].FriendlyVolumeName -like '*Volume2' })[0]"


def _run(real: MockCluster, request: MoveStorage | RefreshRole, first: str = "", **quirks: object) -> Run:
    rehearsal = rehearsed(record_of(), request)
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, **quirks)
    real.do(first, _FOLDER)
    return real.run(**rehearsal.answers)


@pytest.mark.parametrize("move", [_WHOLE, _ONE_DISK], ids=["whole", "one disk"])
@pytest.mark.parametrize(
    ("surprise", "reason"),
    [
        (f"{_VM}.backingUp = $true", "is being backed up"),
        (f"{_VM}.drives[0].SupportPersistentReservations = $true", "has a shared disk at IDE 0:0"),
        (f"{_VM}.drives[0].DiskNumber = 3", "has a pass-through disk at IDE 0:0"),
        (
            "'', 'Virtual Hard Disks\\' | ForEach-Object "
            f"{{ $Real.files.shared[$question.given + '\\' + $_ + {_NAME}] = 'disk' }}",
            "already exists",
        ),
        (f"{_OTHER_MOVE}; {_NODE}.settings.MaximumStorageMigrations = 1", "at its limit of 1 storage migrations"),
        (f"{_OTHER_MOVE}; $Real.quirks.storageMoves[0].vm = {_VM}.Id", "are already being moved"),
        (f"$part = {_TARGET}.SharedVolumeInfo[0].Partition; $part.FreeSpace = $part.Size / 50", "must stay free"),
    ],
    ids=["backup", "shared", "pass-through", "same name", "limit", "own move", "room"],
)
def test_nothing_is_sent_that_could_go_wrong(move: MoveStorage, surprise: str, reason: str, real: MockCluster) -> None:
    run = _run(real, move, surprise)
    assert (run.code, run.commands) == (1, [])
    assert reason in run.said


def test_two_files_of_one_name_stop_a_whole_move(real: MockCluster) -> None:
    run = _run(real, _WHOLE, f"{_VM}.drives[1].file = 'C:\\ClusterStorage\\Volume1\\Other\\' + {_NAME}")
    assert (run.commands, "has two files named" in run.said) == ([], True)


def test_a_move_below_the_limit_goes_ahead(real: MockCluster) -> None:
    run = _run(real, _WHOLE, f"{_OTHER_MOVE}; {_NODE}.settings.MaximumStorageMigrations = 2")
    assert (run.code, run.commands) == (0, ["Move-VMStorage", REFRESH]), run.said


@pytest.mark.parametrize(("move", "reason"), [(_WHOLE, "expects its configuration"), (_ONE_DISK, "that it needs")])
def test_a_role_that_has_kept_the_old_paths_fails_the_step(move: MoveStorage, reason: str, real: MockCluster) -> None:
    only_on_volume1 = f"{_VM}.drives[1].file = 'C:\\ClusterStorage\\Volume1\\data.vhdx'"
    run = _run(real, move, only_on_volume1 if move.only else "", keepsRole=True, ignores=REFRESH)
    assert (run.code, run.commands) == (1, ["Move-VMStorage", REFRESH])
    assert reason in run.said


def test_a_refresh_is_checked(real: MockCluster) -> None:
    stale = f"$Real.staleRoles = @{{ {_VM}.Id = @('C:\\Old') }}"
    assert _run(real, RefreshRole(RUNS), stale).code == 0
    assert _run(real, RefreshRole(RUNS), stale, ignores="Update-ClusterVirtualMachineConfiguration").code == 1
