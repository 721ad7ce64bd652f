"""The law: after random requests on VMs, checkpoints and their files, the mocks are as the lab is."""

import os
import uuid
from collections.abc import Iterator
from random import Random

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.network import SwitchKind
from hvgui.cluster.records.snapshots import shown
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.disks.disk_plan import ExistingDisk, NewDisk
from hvgui.requests.checks.disks.image_checks import IMAGE_MOVES_ALONG
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.moved_parts import NEEDS_WHOLE_VM
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import AddAdapter, SetAdapter
from hvgui.requests.network.switches import AddSwitch
from hvgui.requests.storage.disks import AddDisks, DeleteDetachedDisk, RemoveDisk
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm
from hvgui.requests.vms.memory_restart import RestartWithMemory
from hvgui.requests.vms.settings import RenameVm, SetNotes
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import differences
from tests.harness.runbooks.runbook_labs import LOOSE, OFF, RUNS, Rehearsed, lab_after, record_of, rehearsed

pytestmark = pytest.mark.slow

SEEDS = range(300 if os.environ.get("HVGUI_TEST_LONG") else 30)
SWITCH = "Lab [DMZ]"
SWITCHES = (AddSwitch(SWITCH, SwitchKind.PRIVATE), AddSwitch("Lab D", SwitchKind.PRIVATE))
"""As a pattern, the first name only matches the second."""
FORK = (TakeSnapshot(OFF, "A"), TakeSnapshot(OFF, "B"), ApplySnapshot(OFF, 1), TakeSnapshot(OFF, "C"))
DELETED_ROOT = (*FORK, DeleteSnapshot(OFF, 1))
"""B and C keep the files of A from being merged."""
SYSTEM_DISK = record_of().vms[OFF].disks[0]
MOVE_SYSTEM_DISK = MoveStorage(OFF, VOLUME2, only=(SYSTEM_DISK.slot,))


def list_requests(dice: Random, cluster: Cluster, vm: VirtualMachine) -> Iterator[Request]:
    name = f"New [{dice.randrange(10_000)}]"
    guid = str(uuid.UUID(int=dice.getrandbits(128)))
    volume = dice.choice((VOLUME1, VOLUME2))
    yield from (StartVm(vm.id), ShutDownVm(vm.id), ShutDownVm(vm.id), RevertVm(vm.id))
    yield from (RenameVm(vm.id, name), SetNotes(vm.id, name), TakeSnapshot(vm.id, name), TakeSnapshot(vm.id, name))
    yield from (SetAdapter(vm.id, switch=SWITCH), AddAdapter(vm.id, SWITCH), MoveStorage(vm.id, volume))
    yield RestartWithMemory(vm.id, MemorySettings(dice.randint(1, 3) * GIB))
    yield DeleteVm(vm.id, delete_files=dice.random() < 0.5)
    yield AddDisks(vm.id, (NewDisk(DiskKind.DYNAMIC, name, GIB, volume),))
    for disk in vm.disks:
        yield MoveStorage(vm.id, volume, only=(disk.slot,))
        yield RemoveDisk(vm.id, disk.slot, delete_file=dice.random() < 0.5)
    for checkpoint in shown(vm.snapshots):
        yield ApplySnapshot(vm.id, checkpoint.id)
        yield DeleteSnapshot(vm.id, checkpoint.id, subtree=dice.random() < 0.3)
    if cluster.detached_disks:
        detached = dice.choice(list(cluster.detached_disks.values()))
        yield from (DeleteDetachedDisk(detached.key), AddDisks(vm.id, (ExistingDisk(detached.key),)))
        yield NewVm(name, guid, vm.owner, existing_disk=detached.disk.path, switch=SWITCH)
        yield NewVm(name, guid, vm.owner, image=detached.disk.path, volume=volume)


def is_foreseen(request: Request, cluster: Cluster, earlier: list[Request]) -> bool:
    """Return whether the lab accepts a request, and claims to know where its files are."""
    problems = request.check(cluster)
    # Nobody documents what becomes of a base image in a move, and the lab warns of that.
    if blockers(problems) or any(problem.code == IMAGE_MOVES_ALONG for problem in problems):
        return False
    # After a whole move, Hyper-V has the disks in a subfolder, where a script only looks in order to delete them.
    has_whole_move = any(isinstance(move, MoveStorage) and not move.only for move in earlier)
    attaches = isinstance(request, AddDisks) and isinstance(request.disks[0], ExistingDisk)
    return not (has_whole_move and (attaches or isinstance(request, NewVm)))


def draw_requests(dice: Random, given: tuple[Request, ...], count: int) -> list[Request]:
    """Return requests that the lab accepts one after the other. Most are on one VM, where they get in the way."""
    lab = lab_after(record_of(), given)
    requests: list[Request] = []
    while len(requests) < count:
        cluster = lab.world.cluster
        clustered = [vm for vm in cluster.vms.values() if vm.highly_available]
        if not clustered:
            break
        vm = cluster.vms[OFF] if OFF in cluster.vms and dice.random() < 0.8 else dice.choice(clustered)
        possible = [request for request in list_requests(dice, cluster, vm) if is_foreseen(request, cluster, requests)]
        request = dice.choice(possible)
        lab.ask(request)
        lab.until_quiet()
        requests.append(request)
    return requests


def assert_mocks_end_as_the_lab(real: MockCluster, rehearsal: Rehearsed) -> None:
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, skipsPreflight=True)
    run = real.run(**rehearsal.answers)
    titles = [step.title for step in rehearsal.runbook.steps]
    assert run.code == 0, (titles, run.said.splitlines()[-4:])
    assert differences(real.state(), rehearsal.after) == {}, titles


@pytest.mark.parametrize("seed", SEEDS)
def test_vms_settings_and_files_end_as_in_the_lab(real: MockCluster, seed: int) -> None:
    given = (*SWITCHES, *((), FORK, DELETED_ROOT)[seed % 3])
    requests = draw_requests(Random(seed), given, 8)
    assert_mocks_end_as_the_lab(real, rehearsed(record_of(), *requests, given=given))


@pytest.mark.parametrize(
    "last",
    [
        MOVE_SYSTEM_DISK,
        DeleteVm(OFF),
        SetAdapter(OFF, switch=SWITCH),
        AddAdapter(OFF, SWITCH),
        NewVm("NEW", str(uuid.UUID(int=7)), record_of().vms[RUNS].owner, volume=VOLUME1, switch=SWITCH),
    ],
    ids=lambda request: type(request).__name__,
)
def test_deleted_root_and_a_switch_with_brackets_make_no_difference(real: MockCluster, last: Request) -> None:
    assert_mocks_end_as_the_lab(real, rehearsed(record_of(), last, given=(*SWITCHES, *DELETED_ROOT)))


def test_deleted_vm_leaves_only_its_merged_disks() -> None:
    cluster = lab_after(record_of(), (*FORK, DeleteVm(OFF))).world.cluster
    own_paths = {disk.path for disk in record_of().vms[OFF].disks}
    assert {detached.disk.path for detached in cluster.detached_disks.values()} == {LOOSE, *own_paths}
    without_checkpoints = lab_after(record_of(), (DeleteVm(OFF),)).world.cluster
    assert cluster.volumes[VOLUME1].used_bytes - without_checkpoints.volumes[VOLUME1].used_bytes < GIB // 100


@pytest.mark.parametrize(
    ("profile", "given"),
    [
        ("2012 R2", ()),
        ("2025", (AddDisks(OFF, (NewDisk(DiskKind.DIFFERENCING, "child", GIB, VOLUME1, parent=LOOSE),)),)),
    ],
)
def test_disk_does_not_move_alone_where_a_file_would_stay(profile: str, given: tuple[Request, ...]) -> None:
    cluster = lab_after(record_of(profile), (*given, *DELETED_ROOT)).world.cluster
    assert [problem.code for problem in MOVE_SYSTEM_DISK.refusals(cluster)] == [NEEDS_WHOLE_VM]
    assert "RemoveSourceUnmanagedVhds" not in MOVE_SYSTEM_DISK.statements(cluster)


def test_script_moves_nothing_if_the_real_disk_has_a_base_image(real: MockCluster) -> None:
    rehearsal = rehearsed(record_of(), MOVE_SYSTEM_DISK, given=DELETED_ROOT)
    rehearsal.before["parents"][SYSTEM_DISK.path] = LOOSE
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile)
    run = real.run()
    assert (run.code, run.commands) == (1, [])
