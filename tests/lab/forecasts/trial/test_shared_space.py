"""The warning on space of several moves counts all that they leave on their target."""

from uuid import UUID

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import GIB
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.forecasts.trial.job_trial import JobTrial
from hvgui.requests.core.problems import FILLS_VOLUME, LITTLE_ROOM
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.vms.import_and_clone import CloneVm
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2


@pytest.mark.parametrize(
    ("present_gib", "code", "text"),
    [
        (831, LITTLE_ROOM, "85 % full, with 153 GB left"),  # Only the first memory file takes it past the limit.
        (860, LITTLE_ROOM, "88 % full, with 124 GB left"),
        (954, FILLS_VOLUME, "97 % full, with 30 GB left"),  # The first move alone has the milder warning.
    ],
)
def test_two_moves_have_one_warning_with_both_memory_files(present_gib, code, text):
    cluster = cluster_with(guest_of(0, 20), guest_of(1, 20), guest_of(2, present_gib, VOLUME2))
    assert cluster.volumes[VOLUME1].used_bytes > sum(cluster.vms[vm].disks[0].file_bytes for vm in (0, 1))
    moves = [MoveStorage(VmId(vm), VOLUME2) for vm in (0, 1)]
    trial = JobTrial(new_world(cluster.record(), 1), moves, Recorder())

    for move in moves:
        trial.apply(move)

    (warning,) = (problem for problem in trial.problems if problem.code in (LITTLE_ROOM, FILLS_VOLUME))
    assert warning.code == code
    assert text in warning.message.replace("\N{NO-BREAK SPACE}", " ")


@pytest.mark.slow
@pytest.mark.parametrize("other_count", [1, 2])
@pytest.mark.parametrize(("present_gib", "warns"), [(690, False), (760, True)])
def test_second_copy_of_a_file_that_stays_on_its_volume_does_not_last(present_gib, warns, other_count):
    split = guest_of(0, 20)
    stays = replace(guest_of(0, 100, VOLUME2).disks[0], name="stays", path="stays.vhdx", controller_location=1)
    others = [guest_of(vm, 5) for vm in range(2, 2 + other_count)]
    cluster = cluster_with(replace(split, disks=(*split.disks, stays)), guest_of(1, present_gib, VOLUME2), *others)
    moves = [MoveStorage(vm.id, VOLUME2) for vm in (split, *others)]
    trial = JobTrial(new_world(cluster.record(), 1), moves, Recorder())
    for move in moves:
        assert trial.apply(move).accepted

    warnings = [problem for problem in trial.problems if problem.code in (LITTLE_ROOM, FILLS_VOLUME)]
    trial.run_to_end(lambda: False)

    volume = trial.fork.cluster.volumes[VOLUME2]
    assert (volume.used_bytes / volume.size_bytes > 0.85) is warns
    assert [warning.option.left_bytes for warning in warnings] == [volume.size_bytes - volume.used_bytes] * warns


def _warned_left_bytes(trial):
    warnings = (problem for problem in trial.problems if problem.code in (LITTLE_ROOM, FILLS_VOLUME))
    return {warning.subject: warning.option.left_bytes for warning in warnings}


@pytest.mark.slow
@pytest.mark.parametrize("then_start", [False, True])
def test_copies_on_several_volumes_are_warned_of_with_what_each_volume_has_afterward(then_start):
    original = replace(guest_of(0, 20), state=VmState.OFF, assigned_bytes=0)
    cluster = cluster_with(original, guest_of(1, 860), guest_of(2, 860, VOLUME2))
    copies = [
        CloneVm(original.id, f"C{number}", str(UUID(int=number + 100)), volume=volume, then_start=then_start)
        for number, volume in enumerate((VOLUME1, VOLUME1, VOLUME2, VOLUME2))
    ]
    trial = JobTrial(new_world(cluster.record(), 1), copies, Recorder())
    for copy in copies:
        assert trial.apply(copy).accepted
    warned = _warned_left_bytes(trial)

    trial.run_to_end(lambda: False)

    after = trial.fork.cluster
    assert [vm.is_running for vm in after.vms.values()][-4:] == [then_start] * 4
    assert warned == {volume.name: volume.size_bytes - volume.used_bytes for volume in after.volumes.values()}


def test_moves_to_several_volumes_count_the_memory_files_on_each():
    movers = (guest_of(0, 20), guest_of(1, 20), guest_of(2, 20, VOLUME2))
    cluster = cluster_with(*movers, guest_of(3, 860, VOLUME2))
    moves = [MoveStorage(vm.id, volume) for vm, volume in zip(movers, (VOLUME2, VOLUME2, VOLUME1), strict=True)]
    trial = JobTrial(new_world(cluster.record(), 1), moves, Recorder())
    for move in moves:
        assert trial.apply(move).accepted

    # The third VM only leaves at the end of its move.
    assert _warned_left_bytes(trial) == {"Volume2": (1024 - 860 - 3 * 20) * GIB}
