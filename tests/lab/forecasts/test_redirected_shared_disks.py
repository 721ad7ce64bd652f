"""A shared disk is redirected away from its volume's owner. That is a note, unless its VM then starves."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine import run
from hvgui.engine.metrics import metrics_sample
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Recorder
from hvgui.lab.forecasts.observed.guest_shares import FEWER_DISK_OPERATIONS
from hvgui.requests.core.problems import REDIRECTED_SHARED_DISK
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm

NEW_DISK = {"kind": "dynamic", "name": "data", "size": "10 GB", "shared": True, "vhd_set": True}


def guest_cluster(iops: int = 100, speed: str = "1 Gbit") -> Lab:
    """Return a lab in which SQLA, on the volume's owner A, does half of its operations on a shared disk."""
    vm = static_vm("SQLA", "A", 1, f'generation = 2\ndisk = "10 GB"\nload = {{ disk_iops = {iops} }}')
    lab = lab_of(nodes_of("AB", profile="2022").replace("10 Gbit", speed) + vm)
    lab.ask("add-disks", vm="SQLA", disks=[NEW_DISK | {"volume": lab.volumes[0].name}])
    lab.run_until_idle()
    # A guest doesn't use a disk that is known to be empty.
    (guest,) = lab.world.cluster.vms.values()
    lab.world.cluster.put(replace(guest, disks=tuple(replace(disk, contents=None) for disk in guest.disks)))
    return lab


def notes_in(forecast) -> list[str]:
    return [problem.message for problem in forecast.problems if problem.code == REDIRECTED_SHARED_DISK]


def redirected_share(lab: Lab) -> float:
    lab.run(minutes=1)
    sample = metrics_sample(lab.world)
    redirected = sample.volume_redirected_bytes_per_second.sum()
    return float(redirected / (redirected + sample.volume_direct_bytes_per_second.sum()))


def test_only_the_shared_disk_is_redirected_and_only_away_from_the_owner() -> None:
    lab = guest_cluster()
    assert redirected_share(lab) == 0.0

    lab.live_migrate("SQLA", "B")
    lab.run_until_idle()

    assert redirected_share(lab) == pytest.approx(0.5)
    sample = metrics_sample(lab.world)
    assert sum(sample.disks.of_guest(lab.vms["SQLA"].id).values()) == pytest.approx(sample.lun_bytes_per_second.sum())
    lab.ask("move-coordinator", volume=lab.volumes[0].name, to="B")
    assert redirected_share(lab) == 0.0


def test_migration_away_from_the_owner_is_green_with_a_note() -> None:
    lab = guest_cluster()

    away = lab.forecast("live-migrate", vm="SQLA", to="B")
    lab.live_migrate("SQLA", "B")
    lab.run_until_idle()

    assert away.brief.rating is Rating.GOOD
    assert notes_in(away) == ["data.vhds is a shared disk, so its traffic from B is redirected through A."]
    assert notes_in(lab.forecast("live-migrate", vm="SQLA", to="A")) == []


def test_moving_the_owner_or_adding_the_disk_elsewhere_has_the_note_too() -> None:
    lab = guest_cluster()
    volume = lab.volumes[0].name
    second = NEW_DISK | {"name": "log", "volume": volume}

    assert len(notes_in(lab.forecast("move-coordinator", volume=volume, to="B"))) == 1
    assert notes_in(lab.forecast("add-disks", vm="SQLA", disks=[second])) == []
    lab.ask("move-coordinator", volume=volume, to="B")
    lab.run(minutes=1)
    assert len(notes_in(lab.forecast("add-disks", vm="SQLA", disks=[second]))) == 1


def test_job_warns_if_the_guest_then_starves() -> None:
    """The link carries 12 MB/s, and the guest wants several times as much of its shared disk."""
    lab = guest_cluster(iops=8000, speed="100 Mbit")

    forecast = lab.forecast("move-coordinator", volume=lab.volumes[0].name, to="B")

    assert (forecast.brief.rating, forecast.brief.code) == (Rating.WARNING, FEWER_DISK_OPERATIONS)


def test_shortcuts_give_the_same_traffic() -> None:
    lab = guest_cluster(iops=8000, speed="100 Mbit")
    lab.ask("move-coordinator", volume=lab.volumes[0].name, to="B")
    state = saved_world.snapshot(lab.world)
    worlds = [saved_world.restore(state, shortcuts=shortcuts) for shortcuts in (True, False)]

    for world in worlds:
        run.advance_to(world, world.now_ns + nanoseconds(100), Recorder())

    fast, plain = (metrics_sample(world).vm_iops.tolist() for world in worlds)
    assert fast == plain
