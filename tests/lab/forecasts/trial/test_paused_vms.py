"""The preview of a job that makes room says whether that is enough for the VMs that are paused there."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.results.harm import NO_HARM, Harm, HarmKind, VmHarm
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.units import GIB, MIB, TIB, nanoseconds
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.lab.forecasts.trial.paused_vms import PausedVmsTrial
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.vms.settings import SetNotes
from tests.harness.clusters.space_labs import cluster_with, guest_of
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2


def _paused_world(release="2022"):
    record = cluster_with(guest_of(0, 1023, growth=20.0 * MIB)).record()
    world = new_world(replace(record, profile=PROFILES[release]))
    run.advance_to(world, nanoseconds(130.0), Silent())
    assert world.cluster.vms[0].state is VmState.PAUSED_CRITICAL
    return world


def _harm(world, request, volume=VOLUME1):
    question = PreviewQuestion((request,), (), min_seconds=0.0, seconds_after=0.0, relieved=StoragePlace(volume))
    return preview(world, question).harm


@pytest.mark.parametrize("release", ["2012 R2", "2022"])
def test_vm_pauses_again_if_the_room_lasts_for_minutes(release):
    harm = _harm(_paused_world(release), ExtendVolume(VOLUME1, TIB + GIB))
    assert [(entry.vm, entry.kind) for entry in harm.vms] == [(0, HarmKind.PAUSE_AGAIN)]
    assert (harm.rating, harm.resumable) == (Rating.BAD, ())


@pytest.mark.parametrize(("release", "resumable"), [("2008 R2 SP1", ()), ("2012 R2", (0,)), ("2022", (0,))])
def test_enough_room_is_green_and_names_the_vms_that_wait_to_be_resumed(release, resumable):
    harm = _harm(_paused_world(release), ExtendVolume(VOLUME1, 2 * TIB))
    assert (harm.rating, harm.resumable) == (Rating.GOOD, resumable)


def test_vm_stays_paused_if_it_gets_no_room():
    (entry,) = _harm(_paused_world(), SetNotes(0, "Waits")).vms
    assert (entry.kind, entry.cause) == (HarmKind.STILL_PAUSED, "There is still no room on Volume1.")


def test_paused_vm_of_another_volume_is_not_counted():
    assert _harm(_paused_world(), ExtendVolume(VOLUME2, 2 * TIB), VOLUME2).rating is Rating.GOOD


@pytest.mark.parametrize("size_bytes", [TIB + GIB, 2 * TIB])
def test_paused_vm_of_another_volume_is_not_tried_when_it_has_room(size_bytes):
    world = _paused_world()
    assert run.apply(world, ExtendVolume(VOLUME1, size_bytes), Silent()).accepted
    harm = _harm(world, ExtendVolume(VOLUME2, 2 * TIB), VOLUME2)
    assert (harm.rating, harm.resumable) == (Rating.GOOD, ())


def _harm_of_any_job(world, request):
    question = PreviewQuestion((request,), (), min_seconds=0.0, seconds_after=0.0, helped=frozenset(world.cluster.vms))
    return preview(world, question).harm


def test_job_that_names_no_place_is_tried_the_same_way():
    for size_bytes in (TIB + GIB, 2 * TIB):
        request = ExtendVolume(VOLUME1, size_bytes)
        assert _harm_of_any_job(_paused_world(), request) == _harm(_paused_world(), request)


def test_job_that_names_no_place_is_not_blamed_for_vms_that_stay_paused():
    assert _harm_of_any_job(_paused_world(), ExtendVolume(VOLUME2, 2 * TIB)).rating is Rating.GOOD


def _tried(before, after, places=(), helped=(), harm=NO_HARM, *, is_late=False):
    trial = PausedVmsTrial(before.cluster, places, helped)
    trial.note_end(after)
    return trial.added_to(harm, lambda: is_late)


def _extended(world, size_bytes):
    later = world.fork()
    assert run.apply(later, ExtendVolume(VOLUME1, size_bytes), Silent()).accepted
    return later


def test_vm_that_gets_more_room_is_tried_although_nobody_names_it():
    world = _paused_world()
    after = _extended(world, 2 * TIB)
    assert _tried(world, after).resumable == (0,)
    assert after.cluster.vms[0].state is VmState.PAUSED_CRITICAL


def test_vm_that_got_its_room_earlier_is_only_tried_if_it_is_named():
    world = _extended(_paused_world(), 2 * TIB)
    assert _tried(world, world).resumable == ()
    assert _tried(world, world, helped=[0]).resumable == (0,)
    assert _tried(world, world, [StoragePlace(VOLUME1)]).resumable == (0,)


def test_paused_vms_add_to_the_other_harm_and_name_their_volume():
    world = _paused_world()
    other = Harm((VmHarm(7, "OTHER", HarmKind.STOP, 0, 5.0),), is_complete=False)
    harm = _tried(world, _extended(world, TIB + GIB), harm=other)
    assert [(entry.vm, entry.full_volume) for entry in harm.vms] == [(0, VOLUME1), (7, None)]
    assert not harm.is_complete


def test_trial_of_paused_vms_that_runs_out_of_time_is_not_complete():
    world = _paused_world()
    assert not _tried(world, _extended(world, 2 * TIB), is_late=True).is_complete


def test_room_of_a_vm_is_that_of_its_fullest_volume():
    world = _paused_world()
    vm = world.cluster.vms[0]
    roomy = replace(vm.disks[0], name="data", controller=Controller.SCSI, volume=VOLUME2)
    after = _extended(world, 2 * TIB)
    for cluster in (world.cluster, after.cluster):
        cluster.put(replace(cluster.vms[0], disks=(*vm.disks, roomy)))
        cluster.put(replace(cluster.volumes[VOLUME2], size_bytes=8 * TIB))
    assert _tried(world, after).resumable == (0,)


def test_vm_that_runs_on_a_full_volume_does_not_count_as_paused():
    world = _paused_world()
    world.cluster.put(replace(world.cluster.vms[0], state=VmState.RUNNING))
    assert _tried(world, world, [StoragePlace(VOLUME1)]) == NO_HARM


def test_vm_that_the_job_removes_is_not_tried():
    assert _tried(_paused_world(), new_world(cluster_with().record())) == NO_HARM
