"""How much space a move, a start and a failover need, to the byte."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage_pool import SLAB_BYTES, PoolVolume, Resiliency
from hvgui.cluster.records.vm_settings import StopAction
from hvgui.cluster.records.vms import ReadFault, VirtualMachine, VmState, memory_file_bytes
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId, VolumeId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.requests.checks.memory.memory_files import (
    first_without_room,
    start_room_problems,
    vms_near_the_limit,
    with_file_for_boot,
)
from hvgui.requests.checks.storage.space_checks import (
    reserve_warnings,
    shortage,
    unread_file_size_warnings,
    unread_memory_file_warnings,
    unread_space_warnings,
)
from hvgui.requests.checks.storage.storage_checks import CRITICAL_FREE_BYTES
from hvgui.requests.migration.storage_migration import MoveStorage, relocation
from tests.harness.clusters.small_cluster import small_vm
from tests.harness.clusters.space_labs import cluster_with
from tests.harness.engine.memory_labs import dynamic_guest
from tests.harness.engine.storage_labs import OWN, VOLUME1, VOLUME2, disk
from tests.harness.inventories.places_with_space import inventory_with, lab_from, place_of_app

APP = VmId(0)
MOVE = MoveStorage(APP, volume=VOLUME2)


def cluster_with_free(free_bytes: int, *vms: VirtualMachine) -> Cluster:
    """Return a cluster in which each volume has this much free space."""
    cluster = cluster_with(*vms)
    for volume in list(cluster.volumes.values()):
        cluster.put(replace(volume, used_bytes=volume.size_bytes - free_bytes))
    return cluster


def drop_memory_file(vm: VirtualMachine) -> VirtualMachine:
    return replace(vm, automatic=replace(vm.automatic, stop=StopAction.SHUT_DOWN))


# Move storage


def large_vm(state: VmState, checkpoints_gib: tuple[int, ...] = (), first_on: VolumeId = VOLUME1) -> VirtualMachine:
    """Return a VM with 64 GB of memory, two files of 10 GB, and checkpoints that have saved so much memory."""
    vm = small_vm(state=state, gigabytes=64)
    disks = (replace(disk(0, first_on), file_bytes=10 * GIB), replace(disk(1), file_bytes=10 * GIB))
    checkpoints = tuple(
        Snapshot(number, f"Day {number}", 0, disks, vm.vcpus, vm.memory, memory_bytes=size_gib * GIB)
        for number, size_gib in enumerate(checkpoints_gib, start=1)
    )
    return replace(vm, disks=disks, snapshots=checkpoints)


@pytest.mark.parametrize(
    ("vm", "needed_gib"),
    [
        pytest.param(large_vm(VmState.OFF), 20, id="only disks"),
        pytest.param(large_vm(VmState.RUNNING), 20 + 64, id="memory file"),
        pytest.param(drop_memory_file(large_vm(VmState.RUNNING)), 20, id="no memory file"),
        pytest.param(large_vm(VmState.RUNNING, first_on=VOLUME2), 20, id="memory file already there"),
        pytest.param(large_vm(VmState.OFF, (8, 16)), 20 + 8 + 16, id="checkpoints"),
    ],
)
def test_move_needs_room_for_disks_memory_file_and_checkpoints(vm: VirtualMachine, needed_gib: int) -> None:
    assert not MOVE.refusals(cluster_with_free(needed_gib * GIB, vm))
    (refusal,) = MOVE.refusals(cluster_with_free(needed_gib * GIB - 1, vm))
    assert (refusal.code, refusal.needed_bytes, refusal.missing_bytes) == ("no-room", needed_gib * GIB, 1)


def test_move_books_the_memory_of_checkpoints_once() -> None:
    vm = large_vm(VmState.OFF, (8, 16))
    assert relocation(cluster_with(vm), vm, MOVE).bytes_by_volume == ((VOLUME2, 44 * GIB),)


def test_refused_move_names_what_is_needed_free_and_already_there() -> None:
    (refusal,) = MOVE.refusals(cluster_with_free(15 * GIB, large_vm(VmState.OFF, first_on=VOLUME2)))
    assert refusal.message == (
        "The files of VM00 need 20 GB, and Volume2 has 15 GB of free space. "
        "The 10 GB that are already there are copied too."
    )


# Any write


def test_earlier_writes_and_the_reserve_of_a_system_drive_are_not_free(tmp_path: Path) -> None:
    lab = lab_from(inventory_with("system drive", 50 * GIB), tmp_path)
    lack = shortage(lab.world.cluster, place_of_app(lab), 36 * GIB, taken_bytes=5 * GIB)
    assert lack.refusal("", "").free_bytes == (50 - 5 - 10) * GIB


def test_low_system_drive_only_warns_of_a_request_that_writes(tmp_path: Path) -> None:
    lab = lab_from(inventory_with("system drive", 5 * GIB), tmp_path)
    cluster, place = lab.world.cluster, place_of_app(lab)
    assert [problem.code for problem in reserve_warnings(cluster, place, 5 * GIB)] == ["little-room"]
    assert not list(reserve_warnings(cluster, place, 0))


@pytest.mark.parametrize(("place", "gap_volumes"), [("volume", [(VOLUME2,)]), ("drive", [])])
def test_unread_space_warns_of_a_memory_file_that_has_to_grow(place: str, gap_volumes: list, tmp_path: Path) -> None:
    cluster = lab_from(inventory_with(place, None, AutomaticStopAction="Save"), tmp_path).world.cluster
    running = cluster.vms[APP]
    assert not list(unread_memory_file_warnings(cluster, running))
    (warning,) = unread_memory_file_warnings(cluster, replace(running, state=VmState.OFF, assigned_bytes=0))
    assert [gap.volumes for gap in warning.gaps] == gap_volumes


def test_write_beyond_an_assumed_size_says_that_the_size_is_unread(tmp_path: Path) -> None:
    cluster = lab_from(inventory_with("volume", None), tmp_path).world.cluster
    (large,) = unread_space_warnings(cluster, StoragePlace(VOLUME2), 60 * TIB, "it fits")
    (small,) = unread_space_warnings(cluster, StoragePlace(VOLUME2), GIB, "it fits")
    assert large.message.startswith("The size of Volume2")
    assert small.message.startswith("The free space of Volume2")


@pytest.mark.parametrize(("unread", "amount"), [(["FileSize"], "up to 200 GB"), (["FileSize", "Size"], "more space")])
def test_unread_file_can_be_as_large_as_its_disk(unread: list[str], amount: str, tmp_path: Path) -> None:
    content = inventory_with("volume", 500 * GIB)
    for key in unread:
        del content["vms"][0]["HardDrives"][0][key]
    cluster = lab_from(content, tmp_path).world.cluster
    (warning,) = unread_file_size_warnings(cluster, cluster.vms[APP], "the move")
    assert amount in warning.message


# Starts and failovers


def shrunk_vm(number: int, owner: int = 0, growth_bytes: int = 3 * GIB, volume: VolumeId = VOLUME1) -> VirtualMachine:
    """Return a running VM whose memory file grows by so much at a restart."""
    vm = dynamic_guest(number, startup_mib=8192, owner=owner)
    return replace(vm, assigned_bytes=8 * GIB - growth_bytes, disks=(disk(number, volume),))


def test_memory_files_on_one_volume_add_up() -> None:
    need_nothing = (drop_memory_file(shrunk_vm(0)), replace(shrunk_vm(1), disks=()))
    vms = (*need_nothing, shrunk_vm(2), shrunk_vm(3, volume=VOLUME2), shrunk_vm(4))
    assert first_without_room(cluster_with_free(6 * GIB, *vms), vms) is None
    refused, refusal = first_without_room(cluster_with_free(6 * GIB - 1, *vms), vms)
    assert (refused.id, refusal.needed_bytes, refusal.missing_bytes) == (4, 6 * GIB, 1)


def test_file_that_will_shrink_makes_no_room_for_another_start() -> None:
    vms = (shrunk_vm(0, growth_bytes=-3 * GIB), shrunk_vm(1))
    refused, _ = first_without_room(cluster_with_free(2 * GIB, *vms), vms)
    assert refused.id == 1


def test_vm_without_disks_starts_without_space() -> None:
    vm = replace(small_vm(state=VmState.OFF), disks=())
    assert start_room_problems(cluster_with_free(0, vm), vm) == ()


def test_vm_that_a_full_volume_has_paused_needs_a_margin_to_start() -> None:
    vm = replace(small_vm(state=VmState.OFF), read_fault=ReadFault.NO_ROOM)
    needed_bytes = 4 * GIB + CRITICAL_FREE_BYTES
    assert start_room_problems(cluster_with_free(needed_bytes, vm), vm) == ()
    (refusal,) = start_room_problems(cluster_with_free(needed_bytes - 1, vm), vm)
    assert refusal.needed_bytes == needed_bytes


@pytest.mark.parametrize(("release", "helps"), [("2008 R2 SP1", False), ("2012 R2", True)])
def test_another_stop_action_is_only_advised_where_it_saves_the_file(release: str, helps: bool) -> None:
    vm = small_vm(state=VmState.OFF)
    cluster = cluster_with_free(GIB, vm)
    cluster.put(PROFILES[release])
    (refusal,) = start_room_problems(cluster, vm)
    assert ("stop action" in refusal.remedy) is helps


def test_failed_vm_takes_its_space_when_its_restart_begins() -> None:
    failed = replace(small_vm(state=VmState.CRITICAL), left_file_bytes=GIB)
    cluster = cluster_with(failed)
    assert memory_file_bytes(cluster.profile, with_file_for_boot(cluster, failed)) == 4 * GIB


@pytest.mark.parametrize(("failed_nodes", "needed_gib"), [(1, 6), (2, 9)])
def test_failover_needs_room_for_the_nodes_whose_files_grow_most(failed_nodes: int, needed_gib: int) -> None:
    vms = (
        drop_memory_file(shrunk_vm(0)),
        small_vm(1),
        small_vm(2, state=VmState.OFF),
        replace(shrunk_vm(3), disks=(disk(3, lun=OWN),)),
        shrunk_vm(4),
        shrunk_vm(5),
        shrunk_vm(6, owner=1),
    )
    assert vms_near_the_limit(cluster_with_free(needed_gib * GIB), vms, failed_nodes) == set()
    assert vms_near_the_limit(cluster_with_free(needed_gib * GIB - 1), vms, failed_nodes) == {4, 5, 6}


def test_memory_files_on_thin_volumes_compete_for_their_pool() -> None:
    room_bytes = SLAB_BYTES // 2
    vms = (shrunk_vm(0, growth_bytes=room_bytes), shrunk_vm(1, growth_bytes=room_bytes, volume=VOLUME2))
    cluster = cluster_with_free(room_bytes, *vms)
    assert vms_near_the_limit(cluster, vms, 1) == set()
    volumes = cluster.volumes.values()
    thin = tuple(PoolVolume(volume.lun, Resiliency.FOUR_COPIES, 0, thin_factor=4.0) for volume in volumes)
    cluster.put(replace(cluster.pool, volumes=thin))
    assert vms_near_the_limit(cluster, vms[:1], 1) == set()
    assert vms_near_the_limit(cluster, vms, 1) == {0, 1}
