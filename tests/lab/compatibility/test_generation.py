"""A reference night: any change to its events requires a higher engine generation."""

import hashlib

import pytest

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.values.ids import NodeId, VmId, VolumeId
from hvgui.cluster.values.units import GIB, NANOSECONDS
from hvgui.engine import run
from hvgui.engine.generation import GENERATION
from hvgui.engine.new_world import new_world
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.exchange.building.samples import sample
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.nodes.random_failures import StartChaos
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.import_and_clone import CloneVm
from tests.harness.clusters.first_lab import first_lab

pytestmark = pytest.mark.slow

KNOWN = {18: "b560018db4af248f"}
"""By generation, the digest of what happens in the night below."""


def _night(record: ClusterRecord, *requests: Request) -> list[str]:
    """Return the events of these requests, followed by random failures."""
    world, told = new_world(record, seed=3), Recorder()
    world.mixes_seeds = False  # as in a lab of 0.3
    world = saved_world.restore(saved_world.snapshot(world))
    for minute, request in enumerate((*requests, StartChaos(60.0, chaos_seed=3, mended_after_seconds=90.0))):
        run.advance_to(world, minute * 60 * NANOSECONDS, told)
        run.apply(world, request, told)
    run.advance_to(world, 2400 * NANOSECONDS, told)
    # To the thousandth of a second: another numpy may round the last digits otherwise.
    return [f"{event.time_ns // 1_000_000} {event.code} {event.vm} {event.node}" for event in told.events]


def test_changed_results_require_a_higher_generation() -> None:
    """If the engine was changed on purpose, raise GENERATION (once per release) and paste the new value here.

    The failure message has the value. Older labs then report that their past can't be replayed.
    """
    vms = [VmId(number) for number in range(3)]
    asked = (LiveMigrate(vms[0], NodeId(1)), QuickMigrate(vms[1], NodeId(1)), MoveVm(vms[2], NodeId(1)))
    happened = _night(sample("small-business"), *asked) + _night(first_lab(), asked[0])
    copy = CloneVm(vms[0], "COPY", "00000000-0000-4000-8000-000000000001", to=NodeId(1))
    disk = AddDisks(vms[1], (NewDisk(DiskKind.FIXED, "new", 20 * GIB, volume=VolumeId(0)),))
    happened += _night(sample("small-business"), copy, disk, MoveStorage(vms[2], VolumeId(1)))
    assert len(happened) > 100
    digest = hashlib.sha256("\n".join(happened).encode()).hexdigest()[:16]
    assert KNOWN.get(GENERATION) == digest, f"KNOWN = {{{GENERATION}: {digest!r}}}"
