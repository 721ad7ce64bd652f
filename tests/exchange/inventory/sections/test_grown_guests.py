"""A guest that Dynamic Memory has grown far above its startup memory is a VM like any other."""

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB
from hvgui.exchange.imports.found_vms import invalid_values

SOUND = Path(__file__).parents[3] / "data" / "inventories" / "sound.json"


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    content = json.loads(SOUND.read_text(encoding="utf-8"))
    content["vms"][0].update(Name="RDS", DynamicMemoryEnabled=True, MemoryMinimum=GIB, MemoryMaximum=32 * GIB)
    content["vms"][0].update(MemoryStartup=2 * GIB, MemoryAssigned=12 * GIB, MemoryDemand=10 * GIB)
    (tmp_path / "grown.json").write_text(json.dumps(content), encoding="utf-8")
    lab = Lab.inventory(tmp_path / "grown.json")
    assert sum(region.size_bytes for region in lab.world.cluster.vms[0].memory.regions) > 2 * GIB
    return lab


@pytest.mark.slow
def test_it_can_be_copied_and_the_copy_migrates(lab: Lab) -> None:
    lab.ask("clone-vm", vm="RDS", name="RDS2")
    lab.run_until_idle()
    lab.ask("start", vm="RDS2")
    lab.run_until_idle()
    other = next(node.name for node in lab.nodes if node.name != lab.node_of("RDS2").name)
    lab.ask("live-migrate", vm="RDS2", to=other)
    lab.run_until_idle()
    assert lab.node_of("RDS2").name == other


def test_its_export_is_valid(lab: Lab) -> None:
    off = replace(lab.world.cluster.vms[0], state=VmState.OFF, assigned_bytes=0)
    assert invalid_values(off) == ()
