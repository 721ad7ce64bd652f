"""The labs of the random walk: made-up ones of extreme sizes, and imports of imperfect inventories."""

import json
import random
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.exchange.building.lab_plan import HYPERCONVERGED, LARGER, typical_vm_mix
from hvgui.exchange.building.new_lab import build_lab_cluster
from hvgui.lab.running.session import Session
from tests.harness.inventories.broken_chains import BROKEN_CHAINS, can_have_checkpoints, give_checkpoints
from tests.harness.inventories.collected_inventories import Json
from tests.harness.inventories.imperfect_inventories import imperfect_readings, lose_parts

_INVENTORIES = Path(__file__).resolve().parents[2] / "data" / "inventories"


class MadeUpLab(NamedTuple):
    """The shape of a sound lab."""

    vms: int
    volumes: int
    nodes: int = 2
    release: str = "2025"
    has_pool: bool = False

    def __str__(self) -> str:
        return f"{self.vms}-vms-{self.volumes}-volumes"

    def record(self) -> ClusterRecord:
        plan = HYPERCONVERGED if self.has_pool else LARGER
        machines = typical_vm_mix(self.vms)
        return build_lab_cluster(
            replace(plan, nodes=self.nodes, volumes=self.volumes, profile=self.release, machines=machines)
        )

    def write(self, folder: Path, _seed: int) -> Path:
        """Write the file that the walk opens."""
        path = folder / "walk.hvlab"
        Session.new(self.record(), path=path).close()
        return path


class ImportedLab(NamedTuple):
    """An inventory that each seed damages in another way."""

    name: str = ""
    """One of `tests/data/inventories`. Empty: the seed draws the cluster too."""

    def __str__(self) -> str:
        return f"imported-{self.name or 'drawn'}"

    def write(self, folder: Path, seed: int) -> Path:
        """Write the file that the walk opens."""
        chance = random.Random(seed)
        if self.name:
            inventory = json.loads((_INVENTORIES / f"{self.name}.json").read_bytes())
            inventory.setdefault("problems", [])
            _break_chains(inventory, chance)
            lose_parts(inventory, chance)
        else:
            inventory, _later = imperfect_readings(seed)
            _break_chains(inventory, chance)
        path = folder / "walk.json"
        path.write_text(json.dumps(inventory), encoding="utf-8")
        return path


def _break_chains(inventory: Json, chance: random.Random) -> None:
    """Give most VMs checkpoints with a flaw. The others stay free to move and to be copied."""
    for vm in filter(can_have_checkpoints, inventory.get("vms", ())):
        if chance.random() < 0.7:
            give_checkpoints(vm)
            chance.choice(list(BROKEN_CHAINS.values()))(vm)


WalkedLab = MadeUpLab | ImportedLab
LABS: tuple[WalkedLab, ...] = (
    MadeUpLab(vms=1, volumes=1),
    MadeUpLab(vms=80, volumes=4, nodes=4),
    MadeUpLab(vms=0, volumes=1),
    MadeUpLab(vms=2, volumes=3, nodes=3, has_pool=True),
    MadeUpLab(vms=2, volumes=1, release="2008 R2 SP1"),
    MadeUpLab(vms=1, volumes=3, release="2012 R2"),
    MadeUpLab(vms=80, volumes=1, nodes=4, release="2019"),
    MadeUpLab(vms=0, volumes=3, nodes=3, has_pool=True),
    ImportedLab("unsound"),
    ImportedLab("neglected-pool"),
    ImportedLab(),
)
