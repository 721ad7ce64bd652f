"""A world saved a few VMs at a time equals one saved all at once, although the simulation continues meanwhile."""

from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import NANOSECONDS
from hvgui.engine import run
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.building.samples import sample
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.vms.settings import SetNotes


def test_checkpoint_built_in_pieces_equals_the_whole() -> None:
    world = new_world(sample("small-business"), seed=2)
    vm = next(vm for vm in world.cluster.vms.values() if not LiveMigrate(vm.id, NodeId(2)).check(world.cluster))
    run.apply(world, LiveMigrate(VmId(vm.id), NodeId(2)), Silent())
    run.advance_to(world, 6 * NANOSECONDS, Silent())
    wanted = saved_world.snapshot(world)
    found = [b""]
    for piece in saved_world.in_pieces(world, vms_a_piece=4):
        run.advance_to(world, world.now_ns + NANOSECONDS, Silent())
        found.append(piece)
    assert len(found) > 4
    assert set(found[:-1]) == {b""}
    assert found[-1] == wanted


def test_remembered_bytes_follow_each_change_of_a_vm() -> None:
    world = new_world(sample("small-business"), seed=2)
    encoded_vms = saved_world.EncodedVms()
    for notes in ("first", "second"):
        run.apply(world, SetNotes(VmId(0), notes), Silent())
        run.advance_to(world, world.now_ns + 60 * NANOSECONDS, Silent())
        *_, data = saved_world.in_pieces(world, encoded_vms=encoded_vms)
        assert data == saved_world.snapshot(world)
