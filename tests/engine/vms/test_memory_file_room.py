"""Guests with Dynamic Memory share the room for their memory files."""

from unittest import mock

from msgspec.structs import replace

from hvgui.cluster.values.units import MIB, NANOSECONDS
from hvgui.engine import dynamic_memory
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to
from hvgui.engine.state.world import Silent
from hvgui.requests.checks.storage.storage_checks import memory_file_room
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.memory_labs import TODAY, dynamic_guest


def test_last_room_is_given_once_and_a_full_volume_is_read_once_a_second() -> None:
    world = new_world(small_record(tuple(dynamic_guest(vm, 3000) for vm in range(5)), 2, TODAY), shortcuts=False)
    cluster = world.cluster
    _, room_bytes = memory_file_room(cluster, cluster.vms[0])
    volume = cluster.volumes[0]
    cluster.put(replace(volume, used_bytes=volume.used_bytes + room_bytes - 100 * MIB))
    before_bytes = cluster.assigned_bytes_on(0)
    advance_to(world, 2 * NANOSECONDS, Silent())
    assert cluster.assigned_bytes_on(0) - before_bytes == 100 * MIB
    assert len(world.without_file_room) == 5
    with mock.patch.object(dynamic_memory, "memory_file_room", wraps=memory_file_room) as reading:
        advance_to(world, 5 * NANOSECONDS, Silent())
    assert reading.call_count == 3
