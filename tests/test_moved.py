"""Programs that were written for the first release find everything at its old path."""

from __future__ import annotations

import importlib
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from hvgui import Lab
from hvgui.cluster.guest_disks import PartitionStyle
from hvgui.cluster.load_watch import LoadWatch, WatchMode
from hvgui.exchange.findings import Findings
from hvgui.exchange.powershell_json import PsObject
from hvgui.exchange.vhd.layout import VhdType
from hvgui.exchange.vhd.writing import create
from hvgui.lab.scenarios.scenario_table import ScenarioText, Table
from hvgui.moved import MODULES, NAMES
from hvgui.old_calls import CALLS, SAME_NAMES, VALUES
from hvgui.requests.faults import PauseNode


@pytest.mark.parametrize("old", MODULES)
def test_old_path_leads_to_the_module(old: str) -> None:
    before, present = importlib.import_module(f"hvgui.{old}"), importlib.import_module(f"hvgui.{MODULES[old]}")
    same = [name for name in vars(present) if name[0] != "_" and f"{old}:{name}" not in {*NAMES, *CALLS, *SAME_NAMES}]
    assert [name for name in same if getattr(before, name) is not getattr(present, name)] == []


def test_names_can_be_imported_from_old_paths() -> None:
    code = (
        "from hvgui.engine.world import World\n"
        "from hvgui.lab import session\n"
        "import hvgui.engine.checkpoint as checkpoint\n"
        "print(World.__module__, session.Session.__module__, checkpoint.restore.__module__)"
    )
    told = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout
    assert told.split() == ["hvgui.engine.state.world", "hvgui.lab.running.session", "hvgui.engine.saving.checkpoint"]


def test_unknown_path_is_not_found() -> None:
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("hvgui.engine.nonsense")


def old(key: str) -> Any:
    module, _, name = key.partition(":")
    return getattr(importlib.import_module(f"hvgui.{module}"), name)


def test_every_old_name_resolves() -> None:
    assert all(old(key) for key in (*NAMES, *CALLS, *VALUES))
    assert old("lab.frames:Comparison") is old("lab.messages.frames:BranchComparison")
    with pytest.raises(AttributeError, match="nonsense"):
        old("engine.physics.storage:nonsense")


def test_engine_steps_accept_their_old_arguments() -> None:
    lab = Lab.new(nodes=4, vms=4)
    world, cluster = lab.world, lab.world.cluster
    old("engine.chaos:mend")(world, PauseNode(0))
    assert lab.nodes[0].state.value == "paused"
    old("engine.load_watch:set_watch")(world, LoadWatch(WatchMode.AUTOMATIC))
    assert cluster.load_watch.mode is WatchMode.AUTOMATIC
    old("engine.maintenance:begin")(world, (1,), restarts=False, offline_seconds=5.0)
    old("engine.drains:go_on")(world)
    old("engine.maintenance:cancel")(world)
    assert cluster.maintenance.state.value == "cancelled"
    old("engine.procedures.network_faults:hang_service")(world, 2)
    assert [old("engine.due:counts")(world, old("engine.agenda:HangDue")(2, since)) for since in (0, 9)] == [
        True,
        False,
    ]
    old("engine.procedures.network_faults:hung_long_enough")(world, node=2)
    old("engine.membership:silence_due")(world, since_ns=0)
    assert not lab.nodes[2].is_up
    assert 2 in world.joining
    old("engine.membership:node_due")(world, 2)
    assert 2 not in world.joining
    old("engine.failback:due")(world)
    assert old("engine.recovery:due")(world, 99) is False
    world.guests.rebuild(0, cluster.nodes[0].processor)  # type: ignore[call-arg, arg-type, index]
    with pytest.raises(ValueError, match="99"):
        old("engine.checkpoint_checks:check_entries")((), cluster.record(), [99], [])
    with pytest.raises(ValueError, match="99"):
        waits = old("engine.checkpoint_checks:Waits")({99: 0}, {}, {}, (), ())
        old("engine.checkpoint_checks:check_storage")(cluster.record(), waits, (), {})


def test_unmoved_function_accepts_old_and_new_arguments() -> None:
    lab = Lab.new(nodes=2, vms=2)
    vm = lab.vms[0]
    old("engine.procedures.inside_guests:initialise")(lab.world, vm.id, vm.disks[0].slot, PartitionStyle.GPT)
    contents = lab.vms[0].disks[0].contents
    assert contents is not None and contents.style is PartitionStyle.GPT
    findings = Findings()
    root, profile = PsObject({}, "", findings), lab.world.cluster.profile
    quorum_of, with_votes = old("exchange.inventory_quorum:quorum_of"), old("exchange.inventory_quorum:with_votes")
    assert quorum_of(root, [], findings) == quorum_of(root, [], profile, findings)
    assert with_votes([lab.nodes[0]], root, profile, findings) == with_votes([lab.nodes[0]], root, profile)


def test_records_accept_old_and_new_argument_order(tmp_path: Path) -> None:
    table = old("exchange.sample_definition:VmTable")
    first = ("A", "web", "HV01", "4 GB", 2, "")
    assert table(*first, "80 GB") == table(*first, False, "80 GB")
    assert isinstance(table(*first), table)
    create(tmp_path / "a.vhd", VhdType.DYNAMIC, 2**24)
    with (tmp_path / "a.vhd").open("rb") as file:
        image = old("exchange.vhd.image:Image")(tmp_path / "a.vhd", file, old("exchange.vhd.image:read_footer")(file))
        assert (image.size_bytes, image.own_sectors(0)) == (2**24, None)
        assert list(old("exchange.vhd.parents:candidates")(tmp_path / "a.vhd", file, image.header)) == []


def test_old_readers_of_scenarios_read_the_same_keys() -> None:
    lab = Lab.new(nodes=2, vms=2)
    record = lab.world.cluster.record()
    values = {"preferred_owners": ["NODE2"], "start_delay": "5 s", "tip": 3, "system_drive": "d:", "memory_dump": False}
    table, vm = Table(values, "", ScenarioText(Path("a"), "")), record.vms[0]
    read = old("lab.scenario_failover_policy:read_failover")(table, vm, record.nodes)
    assert (read["preferred_owners"], read["start_delay_seconds"]) == ((1,), 5.0)
    readers = old("lab.scenario_failover_policy:POLICY_READERS")
    found = {name: reader(table, record, vm) for name, reader in readers.items()}
    assert (found["preferred"], found["start_delay_seconds"], found["priority"]) == ((1,), 5.0, vm.priority)
    assert old("lab.scenario_balance:BALANCE_READERS")["tip"](table, record, None) == 3
    node = old("lab.scenario_installation:read_setting_up")(table, record.nodes[0])
    assert (node.system_drive, node.installation.memory_dump) == ("D:", False)
