"""A lab from an inventory keeps the memory and the space that were read, although its clock begins at midnight."""

import json
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.values.units import GIB
from hvgui.exchange.building.sample_catalog import save_inherited_inventories

pytestmark = pytest.mark.slow

_ROUNDING_BYTES = GIB // 10


def _room_bytes(lab: Lab) -> list[int]:
    """Return the free memory of each node, and the free space of each volume."""
    cluster = lab.world.cluster
    space_bytes = (volume.size_bytes - volume.used_bytes for volume in cluster.volumes.values())
    return [*cluster.free_bytes().values(), *space_bytes]


def test_guests_keep_their_memory_although_the_clock_shows_midnight(tmp_path: Path) -> None:
    save_inherited_inventories(tmp_path)
    lab = Lab.load(tmp_path / "inherited-october.json")
    read_bytes = _room_bytes(lab)

    lab.run(minutes=1)

    assert _room_bytes(lab) == pytest.approx(read_bytes, abs=_ROUNDING_BYTES)


def test_guests_keep_their_memory_until_the_hour_of_the_reading_is_over() -> None:
    lab = Lab.sample("inherited-cluster")  # It was read at 10:35, and its terminal servers need half as much by night.
    read_bytes = _room_bytes(lab)

    lab.run_until("10:59")
    assert _room_bytes(lab) == pytest.approx(read_bytes, abs=_ROUNDING_BYTES)

    lab.run_until("23:00")
    assert _room_bytes(lab)[0] > read_bytes[0] + 10 * GIB


def test_guest_keeps_memory_that_its_demand_does_not_explain(tmp_path: Path) -> None:
    save_inherited_inventories(tmp_path)
    file = tmp_path / "inherited-october.json"
    inventory = json.loads(file.read_text(encoding="utf-8"))
    inventory["history"] = inventory["samples"] = []
    for vm in inventory["vms"]:
        vm["MemoryDemand"] = vm.get("MemoryDemand", 0) // 2
    file.write_text(json.dumps(inventory), encoding="utf-8")
    lab = Lab.load(file)
    read_bytes = _room_bytes(lab)

    lab.run(minutes=10)

    assert _room_bytes(lab) == pytest.approx(read_bytes, abs=_ROUNDING_BYTES)
