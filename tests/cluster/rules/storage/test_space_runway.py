"""How long the space lasts: by hand, in the engine, and in every place that tells it."""

import json
import math
from datetime import timedelta
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.rules.storage.pool_capacity import unallocated_bytes
from hvgui.cluster.rules.storage.space_runway import days_until_last_byte, disk_in, runway_text, space_runway, stored_in
from hvgui.cluster.rules.storage.volume_space import StoragePlace, place_size
from hvgui.cluster.values.units import GIB
from hvgui.lab.capacity.report import capacity_report
from hvgui.requests.checks.storage.volume_choice import volume_option, volume_options
from tests.harness.answers.left_behind import filling_volume, lab_of, nodes_of, with_growing_disks, writing_vm
from tests.harness.inventories.measured_inventories import READ_AT
from tests.harness.inventories.places_with_space import inventory_with, place_of_app

GB_A_DAY = 86_400 * 1e6 / GIB
"""What 1 MB/s comes to."""


def place_in(lab) -> StoragePlace:
    return StoragePlace(lab.volumes["Volume1"].id)


def reserve_gb(lab) -> float:
    """Return the last 3 % of the volume, in which it's critically full."""
    return 0.03 * lab.volumes["Volume1"].size_bytes / GIB


def days_in(lab) -> float:
    return space_runway(lab.world.cluster, place_in(lab)).days


def test_disk_that_reaches_its_size_stops_filling_the_volume() -> None:
    lab = lab_of(nodes_of("AB") + writing_vm("SMALL", "A", 3) + writing_vm("LARGE", "A", 1))
    lab = with_growing_disks(lab, {"SMALL": 70, "LARGE": 2000}, free_gb=260)

    # SMALL adds its last 60 GB, and LARGE the other 200.
    assert days_in(lab) == pytest.approx((200 - reserve_gb(lab)) / GB_A_DAY)


def test_guest_that_is_off_writes_nothing() -> None:
    lab = filling_volume()
    lab.ask("turn-off", vm="LOG")

    assert days_in(lab) == math.inf


def test_disks_on_two_volumes_share_their_guests_rate() -> None:
    lab = filling_volume(free_gb=200)
    cluster = lab.world.cluster
    vm = cluster.vms[lab.vms["LOG"].id]
    elsewhere = disk_in(replace(vm.disks[0], path="D:\\more.vhdx"), StoragePlace(local_node=vm.owner))

    runway = space_runway(cluster, place_in(lab), planned=[replace(vm, disks=(*vm.disks, elsewhere))])

    assert runway.days == pytest.approx((200 - reserve_gb(lab)) / (GB_A_DAY / 2))


def test_history_tells_how_long_the_rest_lasts(tmp_path: Path) -> None:
    """Three readings show 10 GB more a day, and no guest of the lab writes."""
    files = []
    for days in (0, 10, 20):
        content = inventory_with("volume", (600 - 10 * days) * GIB)
        content["collected"] = (READ_AT + timedelta(days=days)).isoformat()
        files.append(tmp_path / f"{days}.json")
        files[-1].write_text(json.dumps(content), encoding="utf-8")
    lab = Lab.inventory(files[-1])
    lab.add_readings(files[:-1])

    runways = (space_runway(lab.world.cluster, place_of_app(lab), more_gb * GIB) for more_gb in (0, 300))

    # Of the 400 GB that are free, the last 30 are critical.
    assert [runway.days for runway in runways] == pytest.approx([37, 7], abs=0.5)


def test_thin_volume_is_full_when_the_guests_of_another_have_filled_the_pool() -> None:
    pool = '[pool]\ndrives = 4\ndrive_size = "500 GB"\n'
    for name, is_new in (("Volume1", "false"), ("Quiet", "true")):
        pool += f'[[pool.volume]]\nname = "{name}"\nsize = "8 TB"\nthin = true\nnew = {is_new}\n'
    lab = lab_of(nodes_of("AB", 64, "2025") + writing_vm("LOG", "A", 1, 'volume = "Volume1"') + pool)
    cluster = lab.world.cluster
    vm = cluster.vms[lab.vms["LOG"].id]
    disk = replace(vm.disks[0], kind=DiskKind.DYNAMIC, size_bytes=8_000 * GIB)

    runway = space_runway(cluster, StoragePlace(lab.volumes["Quiet"].id), planned=[replace(vm, disks=(disk,))])

    # A mirror writes everything twice.
    assert runway.days == pytest.approx(unallocated_bytes(cluster.pool) / GIB / (2 * GB_A_DAY), rel=0.01)


@pytest.mark.slow
def test_checkpoint_fills_a_volume_when_the_engine_does() -> None:
    vm = '[[vm]]\nname = "SQL"\nnode = "A"\nmemory = "2 GB"\ndisk = "500 GB"\nload = { disk_iops = 2 }\n'
    lab = with_growing_disks(lab_of(nodes_of("AB", profile="2022") + vm), {}, free_gb=40)
    lab.ask("take-snapshot", vm="SQL")
    lab.run_until_idle()
    days = days_in(lab)
    later = lab.fork()
    last_day = days_until_last_byte(lab.world.cluster, place_in(lab))

    lab.run(days=0.95 * days)
    assert place_size(lab.world.cluster, place_in(lab)).used_share < 0.97
    lab.run(days=0.1 * days)
    assert place_size(lab.world.cluster, place_in(lab)).used_share > 0.97

    later.run(days=0.95 * last_day)
    assert later.vms["SQL"].is_running
    later.run(days=0.1 * last_day)
    assert later.vms["SQL"].lacks_room


def test_disks_that_stop_growing_just_short_of_the_last_byte_still_end_the_space() -> None:
    lab = lab_of(nodes_of("AB") + writing_vm("LOG", "A", 1))
    lab = with_growing_disks(lab, {"LOG": 209}, free_gb=200)

    assert days_until_last_byte(lab.world.cluster, place_in(lab)) is None
    assert days_in(lab) == pytest.approx((200 - reserve_gb(lab)) / GB_A_DAY)


def test_space_never_lasts_longer_once_more_is_taken() -> None:
    lab = filling_volume(free_gb=200)

    days = [space_runway(lab.world.cluster, place_in(lab), more_gb * GIB).days for more_gb in range(0, 201, 2)]

    assert days == sorted(days, reverse=True)
    assert days[-1] == 0


def test_growth_that_dates_a_volume_counts_as_checked_and_is_on_its_card() -> None:
    health = filling_volume(free_gb=200).health()

    assert not [phrase for phrase in health.not_checked if "fill" in phrase]
    (card,) = (card for card in health.cards if card.key == "growth")
    assert "Volume1: about 2 days" in str(card)


@pytest.mark.slow
def test_list_of_volumes_job_health_and_capacity_agree() -> None:
    lab = filling_volume(free_gb=400)
    disks = [{"kind": "fixed", "name": "more", "size": "240 GB", "volume": "Volume1"}]
    option = volume_option(lab.world.cluster, place_in(lab), 240 * GIB)
    (answer,) = lab.forecast("add-disks", vm="APP", disks=disks).brief.afterward
    lab.ask("add-disks", vm="APP", disks=disks)
    lab.run_until_idle()

    (finding,) = (finding for finding in lab.health().findings if finding.key.startswith("volume-full"))
    (volume,) = (resource for resource in capacity_report(lab.world.cluster).resources if resource.kind == "volume")
    days = pytest.approx((160 - reserve_gb(lab)) / GB_A_DAY, rel=0.01)
    assert [option.days_left, answer.after, finding.days_left, volume.runway.days] == [days] * 4
    assert option.rating is answer.rating


def test_list_of_volumes_counts_what_an_arriving_guest_writes() -> None:
    lab = lab_of(nodes_of("AB") + writing_vm("APART", "A", 2, 'storage = "lun"') + writing_vm("APP", "B", 0))
    lab = with_growing_disks(lab, {"APART": 900}, free_gb=210)
    cluster = lab.world.cluster
    vm = cluster.vms[lab.vms["APART"].id]

    (option,) = volume_options(cluster, 10 * GIB, planned_in=lambda place: [stored_in(vm, place)])

    assert option.days_left == pytest.approx((200 - reserve_gb(lab)) / (2 * GB_A_DAY))


@pytest.mark.parametrize(
    ("days", "text"), [(0.0, "1 minute"), (0.02, "29 minutes"), (1 / 24, "1 hour"), (1.25, "30 hours"), (9.2, "9 days")]
)
def test_short_times_are_told_in_hours_and_minutes(days: float, text: str) -> None:
    assert runway_text(days) == text
