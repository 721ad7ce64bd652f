"""A step checks the free space right before it writes, on whatever storage that is."""

import re

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Unmovable
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vm_settings import AutomaticActions, StopAction
from hvgui.cluster.rules.storage.node_drives import SYSTEM_DRIVE_RESERVE_BYTES
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.runbook.core.library import definitions_for
from hvgui.exchange.runbook.core.plan import code_of
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.requests.core.console import as_block
from hvgui.requests.core.powershell import quoted_list
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.maintenance import PatchNodes
from hvgui.requests.nodes.shutdown import ShutDownCluster
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.shared_volumes import TakeVolumeOffline
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.import_and_clone import RecordExport
from hvgui.requests.vms.lifecycle import SaveVm
from hvgui.requests.vms.settings import SetAutomaticActions
from hvgui.requests.vms.snapshots import DeleteSnapshot, TakeSnapshot
from tests.harness.engine.engine_world import NODE1, NODE2, NODE3
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import state_of
from tests.harness.runbooks.pasted_text import ANSWERS, copied, real_state
from tests.harness.runbooks.runbook_cases import CASES, OLD, Case, with_vm
from tests.harness.runbooks.runbook_labs import ALONE, ALONE_OFF, OFF, RUNS, lab_after, record_of

_WRITES = re.compile(r"\b(New-VHD|Export-VM\w*|Import-VM|Move-VM(Storage)?|Checkpoint-VM|Start-VM)\b(?!\w)")
_FIXED = tuple(
    replace(disk, kind=DiskKind.FIXED, file_bytes=disk.size_bytes) for disk in record_of().vms[ALONE_OFF].disks
)
_ON_LOCAL_DRIVES = (
    Case(ExpandDisk(ALONE_OFF, (Controller.IDE, 0, 0), 5 * GIB), changes=with_vm(ALONE_OFF, disks=_FIXED)),
    Case(TakeSnapshot(ALONE)),
    Case(DeleteSnapshot(ALONE, 1), (TakeSnapshot(ALONE),)),
)
_FILL_EVERYTHING = """
foreach ($drives in $Real.space.Values) { foreach ($root in @($drives.Keys)) { $drives[$root] = 0 } }
foreach ($disk in $Real.disks.Values) { $disk.SharedVolumeInfo[0].Partition.FreeSpace = 0 }
"""
_SPACE = {
    "NODE3": {
        "C:\\": SYSTEM_DRIVE_RESERVE_BYTES + 100 * MIB,
        "C:\\Mounts\\Fast\\": 200 * MIB,
        "D:\\": 300 * MIB,
        "C:\\Also D\\": "D:\\",
        "F:\\": None,
    },
    "NODE1": {"D:\\": 0, "E:\\": GIB},
    "\\\\files\\vms": 400 * MIB,
}


def _name(case: Case) -> str:
    return case.request.__struct_config__.tag


def _guards_and_commands(case: Case) -> tuple[Cluster, tuple[str, ...], str]:
    cluster = lab_after(case.record(), case.given).world.cluster
    step = step_of(case.request, cluster)
    return cluster, step.before, "\n".join(map(code_of, step.run))


@pytest.mark.slow
def test_every_step_that_writes_ends_its_guards_with_one_that_stops_it_on_full_storage(real: MockCluster) -> None:
    tried = set()
    for case in (*(case for case in CASES if case.profile != OLD), *_ON_LOCAL_DRIVES):
        cluster, guards, commands = _guards_and_commands(case)
        # A restart finds its memory file in place.
        writes = _WRITES.search(commands) and not re.match("(?s).*Stop-VM.*Start-VM", commands)
        # The mock has one file for all checkpoints of a disk. test_merge_space.py has whole trees.
        merges = "-IncludeAllChildSnapshots" in commands and case.given
        if not writes and not merges and case not in _ON_LOCAL_DRIVES:
            continue
        assert guards[-1].startswith("Assert-Space"), _name(case)
        text = copied(cluster, case.request)
        state = real_state(cluster, case.request)
        state["sizes"] |= dict.fromkeys(state["files"].get("NODE2", ()), MIB)
        real.begin(state, text, cluster.profile.name, answers=ANSWERS, diskType="Fixed")
        real.do(_FILL_EVERYTHING)
        (run,) = real.paste(text)
        assert run.commands == [], _name(case)
        assert re.search(r" lacks \d+ MB for the .*\. Free some space there first\.$", run.errors[0]), run.errors
        tried.add(_name(case))
    assert {"add-disks", "clone-vm", "import-vm", "move-storage", "new-vm", "record-export", "start"} <= tried
    assert {"delete-snapshot", "delete-vm"} <= tried


@pytest.mark.slow
@pytest.mark.parametrize(
    "case",
    [
        Case(request, (TakeSnapshot(OFF),))
        for request in (DeleteVm(OFF), DeleteSnapshot(OFF, 1), MoveStorage(OFF, VOLUME2))
    ],
    ids=_name,
)
def test_guard_measures_files_that_have_grown_since_the_reading(case: Case, real: MockCluster) -> None:
    cluster = lab_after(case.record(), case.given).world.cluster
    text = copied(cluster, case.request)
    for file_bytes, fits in ((8 * MIB, True), (400 * MIB, False)):
        real.begin(state_of(cluster), text, cluster.profile.name, fileBytes=file_bytes)
        real.do(_FILL_EVERYTHING.replace("= 0", "= 100MB"))
        real.do("$Real.disks.Values.SharedVolumeInfo.Partition | ForEach-Object { $_.Size = 1GB }")
        (run,) = real.paste(text)
        assert (bool(run.commands), " lacks " not in "".join(run.errors)) == (fits, fits), run.errors


_UNRESERVED = AutomaticActions(stop=StopAction.SHUT_DOWN)
_SAVING = (
    *(SaveVm(RUNS), QuickMigrate(RUNS, NODE2), TakeVolumeOffline(VOLUME1), ShutDownCluster()),
    SetAutomaticActions(RUNS, stop=StopAction.SAVE),
)


@pytest.mark.slow
@pytest.mark.parametrize(
    "case",
    [
        *(Case(request, changes=with_vm(RUNS, automatic=_UNRESERVED)) for request in _SAVING),
        Case(
            PatchNodes((NODE1,), unmovable=Unmovable.SAVE),
            changes=with_vm(RUNS, automatic=_UNRESERVED, possible_owners=(NODE1,)),
        ),
    ],
    ids=_name,
)
def test_whatever_saves_a_vm_checks_the_space_in_the_lab_and_in_its_script(case: Case, real: MockCluster) -> None:
    cluster = Cluster(case.record())
    text = copied(cluster, case.request)
    full = _on_full_volumes(cluster)
    assert _minds_space(case, full)
    assert not _minds_space(case, cluster)
    real.begin(state_of(full), text, cluster.profile.name)
    (run,) = real.paste(text)
    assert run.commands == []
    assert "lacks 1024 MB for the memory of" in run.errors[0]


@pytest.mark.slow
def test_lab_minds_full_volumes_wherever_the_commands_write_there() -> None:
    for case in CASES:
        cluster, guards, commands = _guards_and_commands(case)
        is_restart = re.match("(?s).*Stop-VM.*Start-VM", commands)
        # The folder of an export is only asked for when the script runs.
        if _WRITES.search(commands) and "Volume" in "".join(guards) and not is_restart:
            assert isinstance(case.request, RecordExport) or _minds_space(case, _on_full_volumes(cluster)), _name(case)


def _on_full_volumes(cluster: Cluster) -> Cluster:
    full = cluster.fork()
    for volume in cluster.volumes.values():
        full.put(replace(volume, used_bytes=volume.size_bytes))
    return full


def _minds_space(case: Case, cluster: Cluster) -> bool:
    return any(
        problem.code in ("no-room", "little-room", "fills-volume", "can-fill")
        for problem in case.request.check(cluster)
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("megabytes_by_path", "error"),
    [
        ({"C:\\VMs\\new\\a.vhdx": 100}, ""),
        ({"C:\\VMs": 101}, "C:\\ on NODE3 lacks 1 MB for it, because 10 GB must stay free on a system drive."),
        ({"c:/mounts/fast/new": 200}, ""),
        ({"C:\\Mounts\\Fast": 201}, "C:\\Mounts\\Fast\\ on NODE3 lacks 1 MB for it."),
        ({"C:\\Mounts\\Faster": 101}, "C:\\ on NODE3 lacks 1 MB"),
        ({"\\\\?\\D:\\a": 300, "C:\\a": 100}, ""),
        ({"D:\\a": 200, "C:\\Also D\\b": 101}, "D:\\ on NODE3 lacks 1 MB"),
        ({"\\\\?\\Volume{D}\\a": 301}, "D:\\ on NODE3 lacks 1 MB"),
        ({"\\\\files\\vms\\new\\a.vhdx": 400}, ""),
        ({"\\\\?\\UNC\\files\\vms": 401}, "\\\\files\\vms lacks 1 MB"),
        ({"C:\\ClusterStorage\\Volume1\\new": 1024}, ""),
        ({"C:\\ClusterStorage\\Volume1": 2**30}, "C:\\ClusterStorage\\Volume1 lacks "),
        ({"C:\\ClusterStorage\\Volume10\\a": 1}, "It isn't on a Cluster Shared Volume that is online."),
        ({"E:\\a": 1}, "Can't determine the free space for it at 'E:\\a'. It isn't on a drive of NODE3."),
        ({"F:\\a": 1}, "F:\\ on NODE3 doesn't report it."),
        ({"\\\\files\\gone\\a": 1}, "Can't determine the free space for it at '\\\\files\\gone\\a'."),
        ({"D:\\..\\a": 1}, "Can't determine"),
        ({"VMs": 1}, "Can't determine"),
        ({"": 1}, "Can't determine"),
    ],
)
def test_space_is_that_of_the_volume_which_holds_the_path(
    megabytes_by_path: dict[str, int], error: str, real: MockCluster
) -> None:
    cluster = Cluster(record_of())
    sizes = ", ".join(f"{megabytes}MB" for megabytes in megabytes_by_path.values())
    guard = (
        f"Assert-Space -On {cluster.nodes[NODE3].name} -Path {quoted_list(megabytes_by_path)} -Bytes {sizes} -For it"
    )
    text = as_block((*definitions_for(guard, has_modules=True), guard))
    real.begin(state_of(cluster) | {"space": _SPACE}, text, cluster.profile.name)
    (run,) = real.paste(text)
    assert len(run.errors) == bool(error), run.errors
    assert error in "".join(run.errors)
