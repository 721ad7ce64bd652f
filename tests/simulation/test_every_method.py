"""Every method of `Lab` on every platform, in an order that the seed decides: it works, or it says why it can't."""

import contextlib
import inspect
import os
import random
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab, RefusedError, WrongRequestError
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.rules.consistency import inconsistencies
from hvgui.lab.batch.verification import verify
from tests.harness.inventories.written_inventory import write_inventory
from tests.harness.long_form import short_or_long

pytestmark = pytest.mark.slow

SEED = int(os.environ.get("HVGUI_TEST_SEED", "1"))
MAKERS = {"new", "sample", "open", "inventory", "load"}
SLOW = {"what_if", "validate", "balance", "balance_plan", "save", "run_until", "plan_maintenance", "rehearse"}
SLOW |= {"health", "capacity", "try_fix", "fix", "accept_risk", "reopen_finding"}
SHORT_PLAN = {"start": "01:00", "end": "04:00", "seeds": 1}


def arguments(lab: Lab, chance: random.Random, folder: Path) -> dict[str, Callable[[], Any]]:
    """A value for each parameter that has no default, by its name."""
    return {
        "vm": lambda: chance.choice(lab.vms),
        "node": lambda: chance.choice(lab.nodes),
        "to": lambda: chance.choice(lab.nodes).name,
        "network": lambda: chance.choice(lab.networks).name,
        "san": lambda: lab.sans[0].name,
        "name": lambda: f"N{chance.randrange(1000)}",
        "snapshot": lambda: next((one.name for vm in lab.vms for one in vm.snapshots), "none"),
        "drive": lambda: chance.randint(1, 6),
        "series": lambda: "Volume.Size.Total",
        "files": list,
        "finding": lambda: "no-witness",
        "size": lambda: "100 GB",
        "memory": lambda: chance.choice(("32 GB", "128 GB")),
        "volume": lambda: next((volume.name for volume in lab.volumes), "none"),
        "lun": lambda: chance.choice(list(lab.world.cluster.luns.values())).name,
        "slot": lambda: chance.choice(("IDE 0:0", "SCSI 0:0")),
        "speed": lambda: "10 Gbit/s",
        "request": lambda: chance.choice(("save", "start", "shut-down", "reset")),
        "clock": lambda: "{:02}:{:02}:{:02}".format(*_clock(int(lab.now_seconds) + 5)),
        "path": lambda: folder / "saved.hvlab",
        "task": lambda: lab.tasks[0].id,
        "plan": lambda: lab.plan_maintenance(**SHORT_PLAN),
    }


def _clock(seconds: int) -> tuple[int, int, int]:
    return seconds // 3600, seconds // 60 % 60, seconds % 60


def call(lab: Lab, name: str, chance: random.Random, folder: Path) -> None:
    found = getattr(lab, name)
    if inspect.ismethod(found):
        known = arguments(lab, chance, folder)
        parameters = inspect.signature(found).parameters.values()
        given = {one.name: known[one.name]() for one in parameters if one.default is one.empty and one.name in known}
        if "request" in given:
            given["vm"] = known["vm"]()
        given |= {"run": {"seconds": 3.0}, "what_if": {"crashes_only": True}}.get(name, {})
        given |= SHORT_PLAN if name == "plan_maintenance" else {}
        with contextlib.suppress(RefusedError, WrongRequestError):
            found = found(**given)
    assert repr(found)


@pytest.mark.parametrize("platform", PROFILES)
def test_every_method_works_or_says_why_not(platform: str, tmp_path: Path) -> None:
    chance = random.Random(f"{SEED} {platform}")
    first = Lab.new(nodes=3, vms=3, platform=platform, memory="64 GB")
    first.turn_off(first.vms[0])
    first.save_state(first.vms[1])
    first.run_until_idle()
    names = sorted(name for name in dir(Lab) if not name.startswith("_") and name not in MAKERS)
    for name in names:
        for _ in range(1 if name in SLOW else short_or_long(1, 3)):
            lab = first.fork()
            # Alone, and in the middle of whatever two others have begun.
            for before in chance.sample(sorted(set(names) - SLOW - {"run_until_idle"}), chance.choice((0, 2))):
                call(lab, before, chance, tmp_path)
            call(lab, name, chance, tmp_path)
            assert inconsistencies(lab.world.cluster.record()) == ()
    assert verify(tmp_path / "saved.hvlab").agrees
    write_inventory(first.world.cluster.record(), tmp_path / "inventory.json")
    for made in (Lab.open(tmp_path / "saved.hvlab"), Lab.inventory(tmp_path / "inventory.json")):
        assert len(made.nodes) == 3
