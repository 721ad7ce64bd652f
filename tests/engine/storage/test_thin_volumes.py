"""Thin volumes take space of the pool as they fill, until it's full."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab, RefusedError
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.cluster.values.units import GIB, TIB
from hvgui.exchange.inventory.writing import inventory_of
from hvgui.requests.storage.pool import CreateVolume
from tests.harness.powershell.checker import check_powershell

SCENARIO = """
profile = "2025"
[pool]
drives = 4
drive_size = "200 GB"
[[node]]
name = "ELM"
[[node]]
name = "OAK"
"""
VOLUME = """
[[pool.volume]]
name = "{0}"
size = "16 TB"
thin = true
[[vm]]
name = "ON-{0}"
node = "ELM"
memory = "2 GB"
volume = "{0}"
disk = "10 GB"
load = {{ disk_growth = "30 MB/s" }}
"""


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    path = tmp_path / "thin.toml"
    path.write_text(SCENARIO + VOLUME.format("A") + VOLUME.format("B"), encoding="utf-8")
    lab = Lab.load(path)
    for name in "AB":
        lab.ask(
            "add-disks", vm=f"ON-{name}", disks=[{"kind": "dynamic", "name": "data", "size": "1 TB", "volume": name}]
        )
    lab.run_until_idle()
    return lab


def told(lab: Lab) -> list[tuple[int, str]]:
    codes = ("pool-filling", "pool-full", "paused-critical")
    return [(event.time_ns, event.code) for event in lab.events if event.code in codes]


def space_titles(lab: Lab) -> list[str]:
    return [one.title for one in lab.assess().about(Aspect.POOL_SPACE)]


def test_pool_warns_and_then_runs_full_before_its_volumes(lab: Lab) -> None:
    at_once = lab.fork()
    assert not space_titles(lab)
    while not told(lab):
        lab.run(minutes=2)
    assert space_titles(lab) in (["The pool is 70 % full"], ["The pool is 71 % full"])
    lab.run(hours=4)
    at_once.run(hours=12)
    assert [code for _, code in told(lab)] == ["pool-filling", "pool-full", "paused-critical", "paused-critical"]
    assert told(at_once) == told(lab)
    found = lab.pool.capacity
    assert 0.98 * found.raw_bytes < 2 * sum(one.used_bytes for one in lab.volumes) <= found.footprint_bytes
    assert found.footprint_bytes <= found.raw_bytes
    assert space_titles(lab) == ["The pool is full"]
    assert "The pool is full" in [one.title for one in lab.health().findings]
    assert lab.validate("storage.pool-reserve").verdict.value == "Failed"
    assert not list(inconsistencies(lab.world.cluster.record()))
    lab.ask("turn-off", vm="ON-A")
    with pytest.raises(RefusedError, match="free space"):
        lab.ask("add-disks", vm="ON-A", disks=[{"kind": "fixed", "name": "more", "size": "10 GB", "volume": "A"}])


def test_files_deleted_on_one_thin_volume_make_room_on_another(lab: Lab) -> None:
    lab.run(hours=12)
    with pytest.raises(RefusedError, match="pool of A"):
        lab.ask("resume", vm="ON-A")
    lab.ask("turn-off", vm="ON-B")
    lab.ask("delete-vm", vm="ON-B", delete_files=True)
    lab.ask("resume", vm="ON-A")
    lab.run(minutes=5)
    assert lab.vms["ON-A"].is_running
    assert not space_titles(lab)


def test_thin_volume_stays_thin_in_an_inventory(lab: Lab, tmp_path: Path) -> None:
    path = tmp_path / "read.json"
    path.write_text(json.dumps(inventory_of(lab.world.cluster.record())), encoding="utf-8")
    assert Lab.load(path).pool.thin_volumes == lab.pool.thin_volumes != ()


def test_new_thin_volume_may_be_larger_than_the_pool_on_2025_only(lab: Lab) -> None:
    request, before = CreateVolume("Large", 60 * TIB, thin=True), lab.pool.capacity.footprint_bytes
    assert request.statements(lab.world.cluster).endswith("-ProvisioningType Thin")
    check_powershell(request.statements(lab.world.cluster), "2025")
    check_powershell(replace(request, resiliency=Resiliency.NESTED_PARITY).statements(lab.world.cluster), "2025")
    lab.ask(request)
    assert "larger than the pool" in str(lab.warnings[0])
    assert 0 < lab.pool.capacity.footprint_bytes - before < GIB
    with pytest.raises(RefusedError, match="Windows Server 2025"):
        Lab.new(nodes=2, vms=0, platform="2022", storage="direct").ask(request)
