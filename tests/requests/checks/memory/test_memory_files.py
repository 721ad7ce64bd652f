"""Every way to start a VM asks the same rule for the space of its memory file."""

from pathlib import Path
from random import Random

import pytest

from hvgui import Lab, RefusedError
from hvgui.cluster.values.units import GIB, MIB
from hvgui.requests.failover_rules.n_minus_1 import SpareCapacity
from tests.harness.inventories.read_in_full import Json, full_inventory, imported, vm_in

pytestmark = pytest.mark.slow

STARTUP_GIB = 8


def shrunk(free_bytes: int | None, **assigned_gib: int) -> Json:
    """Return a cluster in which these VMs are on ELM, have Dynamic Memory, and hold so much. None: no size was read."""
    inventory = full_inventory()
    vm_in(inventory, "BIG").update(MemoryStartup=GIB, MemoryAssigned=GIB, ProcessorCount=2, Processor={"Count": 2})
    vm_in(inventory, "DYN").update(DynamicMemoryEnabled=False)
    for name, size_gib in assigned_gib.items():
        # A guest whose driver is silent keeps its size while the cluster waits for the node.
        memory = {"MemoryStartup": STARTUP_GIB * GIB, "MemoryMinimum": GIB, "MemoryMaximum": 32 * GIB}
        vm_in(inventory, name).update(memory, State="Running", DynamicMemoryEnabled=True, MemoryAssigned=size_gib * GIB)
        vm_in(inventory, name).update(MemoryStatus="", MemoryDemand=0)
    for vm in inventory["vms"]:
        vm["HardDrives"][0].update(VhdType="Fixed", FileSize=30 * GIB)
    inventory["groups"][3]["State"] = "Online" if "IDLE" in assigned_gib else "Offline"
    volume = inventory["sharedVolumes"][0]["SharedVolumeInfo"][0]
    volume["Partition"] = {} if free_bytes is None else volume["Partition"] | {"FreeSpace": free_bytes}
    return inventory


def is_accepted(lab: Lab, request: str, **values: object) -> bool:
    try:
        lab.fork().ask(request, vm="WEB", **values)
    except RefusedError as error:
        assert "free for its memory file" in str(error)
        return False
    return True


def offline_after_crash(lab: Lab) -> set[str]:
    after = lab.fork()
    after.crash("ELM")
    after.run(minutes=10)
    return {vm.name for vm in after.vms if lab.vms[vm.name].is_running and not vm.is_running}


def offline_by_rule(lab: Lab) -> set[str]:
    spare = SpareCapacity(lab.world.cluster)
    node = (lab.nodes["ELM"].id,)
    offline = {spare.cluster.vms[vm].name for vm in spare.in_detail(node).offline}
    assert spare.without(node).answer == ("no" if offline else "yes")
    return offline


@pytest.mark.parametrize("seed", range(10))
def test_start_restart_failover_and_n_minus_1_agree(seed: int, tmp_path: Path) -> None:
    dice = Random(seed)
    assigned_gib = dice.randint(1, STARTUP_GIB - 2)
    fits = seed % 2 == 0
    spare_bytes = dice.randint(0, 500) * MIB if fits else -dice.randint(1, 500) * MIB
    lab = imported(shrunk((STARTUP_GIB - assigned_gib) * GIB + spare_bytes, WEB=assigned_gib), tmp_path)
    turned_off = lab.fork()
    turned_off.turn_off("WEB")
    answers = {
        "start": is_accepted(turned_off, "start"),
        "reset": is_accepted(lab, "reset"),
        "restart": is_accepted(lab, "restart-with-memory", memory={"minimum": "2 GB"}),
        "move": is_accepted(lab, "move", to="YEW"),
        "failover": not offline_after_crash(lab),
        "N-1": not offline_by_rule(lab),
    }
    assert answers == dict.fromkeys(answers, fits)


@pytest.mark.parametrize("seed", range(12))
def test_vms_that_restart_together_add_up(seed: int, tmp_path: Path) -> None:
    dice = Random(seed)
    sizes = {name: dice.choice((2, 3, 5, 12)) for name in ("BIG", "WEB", "IDLE")}
    free_gib = dice.randint(1, 12)
    lab = imported(shrunk(free_gib * GIB, **sizes), tmp_path)
    offline = offline_after_crash(lab)
    assert offline == offline_by_rule(lab)
    assert bool(offline) == (sum(STARTUP_GIB - size for size in sizes.values()) > free_gib)


def test_assumed_size_leaves_no_vm_offline(tmp_path: Path) -> None:
    lab = imported(shrunk(None, WEB=1, IDLE=1), tmp_path)
    assert offline_after_crash(lab) == offline_by_rule(lab) == set()


def test_vm_without_space_is_a_finding_and_starts_once_there_is_some(tmp_path: Path) -> None:
    lab = imported(shrunk(GIB, WEB=2), tmp_path)
    assert "There is too little space to restart every VM" in [finding.title for finding in lab.health().findings]
    lab.crash("ELM")
    lab.run(minutes=10)
    assert lab.vms["WEB"].pending == "WEB can't start because Volume1 has less than 6 GB free for its memory file."
    lab.extend_volume("Volume1", "21000 GB")
    lab.run(minutes=5)
    assert lab.vms["WEB"].is_running


def test_every_start_warns_of_an_iso_file_that_is_gone(tmp_path: Path) -> None:
    inventory = shrunk(100 * GIB, WEB=2)
    vm_in(inventory, "WEB")["DvdDrives"] = [{"Path": r"C:\ClusterStorage\Volume1\setup.iso", "Exists": False}]
    lab = imported(inventory, tmp_path)
    turned_off = lab.fork()
    turned_off.turn_off("WEB")
    starts: list[tuple[Lab, str, dict[str, object]]] = [
        (turned_off, "start", {"vm": "WEB"}),
        (lab.fork(), "reset", {"vm": "WEB"}),
        (lab.fork(), "restart-with-memory", {"vm": "WEB", "memory": {"startup": "6 GB"}}),
        (lab.fork(), "crash-node", {"node": "ELM"}),
    ]
    for copy, request, values in starts:
        copy.ask(request, **values)
        assert "missing-iso" in [problem.code for problem in copy.warnings], request
