"""A preview knows what its requests do to VMs, until five minutes after their end."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.results.harm import HarmKind
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.state.world import Silent
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.shutdown import ShutDownCluster, ShutDownNode
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import ShutDownVm, TurnOffVm
from hvgui.requests.vms.settings import SetNotes
from tests.harness.answers.harmed_labs import san_lab
from tests.harness.clusters.small_cluster import small_record, small_vm

FIRST = VmId(0)


def _harm(world, *requests):
    return preview(world, PreviewQuestion(requests, (), min_seconds=0.0, seconds_after=0.0)).harm


@pytest.mark.parametrize("request_", [ShutDownVm(FIRST), TurnOffVm(FIRST), ShutDownCluster()], ids=repr)
def test_stop_that_was_asked_for_is_no_harm(request_):
    assert _harm(new_world(small_record()), request_).vms == ()


def test_stop_that_was_asked_for_earlier_is_no_harm():
    world = new_world(small_record())
    run.apply(world, ShutDownVm(FIRST), Silent())
    assert _harm(world, SetNotes(FIRST, "Retired")).rating is Rating.GOOD


def test_vm_that_was_down_before_is_not_counted():
    world = new_world(small_record((replace(small_vm(0), highly_available=False), small_vm(1, 1)), nodes=3))
    run.apply(world, CrashNode(NodeId(0)), Silent())
    assert _harm(world, SetNotes(VmId(1), "Alive")).rating is Rating.GOOD


def test_quick_migration_interrupts_its_vm():
    (entry,) = _harm(new_world(small_record()), QuickMigrate(FIRST, NodeId(1))).vms
    assert (entry.kind, entry.is_lasting, entry.is_part_of_job) == (HarmKind.BLACKOUT, False, True)


def test_vm_that_is_not_clustered_stays_down_with_its_node():
    world = new_world(small_record((replace(small_vm(), highly_available=False),), nodes=3))
    (entry,) = _harm(world, ShutDownNode(NodeId(0))).vms
    assert (entry.is_lasting, entry.cause) == (True, "VM00 isn't clustered, so no other node restarts it.")


def test_copy_that_finds_no_memory_does_not_start():
    vm = replace(small_vm(gigabytes=20), disks=(replace(small_vm().disks[0], size_bytes=GIB),))
    world = new_world(small_record((vm, small_vm(1, 1, gigabytes=20))))
    run.apply(world, TurnOffVm(FIRST), Silent())
    (entry,) = _harm(world, CloneVm(FIRST, "COPY", small_vm(2).guid, to=NodeId(1), then_start=True)).vms
    assert (entry.name, entry.kind, entry.is_lasting) == ("COPY", HarmKind.NO_START, True)


def test_pause_after_the_end_of_the_job_counts():
    (entry,) = _harm(new_world(san_lab("tight", seed=0)), SetNotes(VmId(5), "The writer")).vms
    assert (entry.kind, entry.is_lasting, entry.full_volume) == (HarmKind.PAUSE, True, VolumeId(1))
