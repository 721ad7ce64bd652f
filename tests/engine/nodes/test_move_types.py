"""A move type that stops a VM is known to everything that moves VMs by itself, or says what a drain will do."""

from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.records.vm_settings import MoveType
from tests.harness.inventories.dormant_faults import sound
from tests.harness.inventories.read_in_full import imported

STOPPING = {0: MoveType.TURN_OFF, 2: MoveType.SHUT_DOWN, 3: MoveType.FORCED_SHUTDOWN}
EMPTYING = ("drain-node", "stop-cluster-service", "shut-down-node")


def lab_with(move_type: object, folder: Path) -> tuple[Lab, str, str]:
    """Return a lab, the VM that has this `DefaultMoveType`, and its node."""
    inventory = sound()
    inventory["resources"][0]["DefaultMoveType"] = move_type
    lab = imported(inventory, folder)
    vm = next(vm for vm in lab.vms if vm.role_name == inventory["resources"][0]["OwnerGroup"])
    return lab, vm.name, lab.node_of(vm.name).name


def codes_of(lab: Lab) -> set[str]:
    """Return the codes of the last request's warnings, without the one that this cluster always has."""
    return {warning.code for warning in lab.warnings} - {"no-time-sync"}


def moves_of(lab: Lab, vm: str) -> list[TaskKind]:
    return [task.record.kind for task in lab.tasks if task.record.vm == lab.vms[vm].id]


@pytest.mark.parametrize("request_name", EMPTYING)
@pytest.mark.parametrize("number", STOPPING)
def test_drain_warns_and_restarts_the_vm(number: int, request_name: str, tmp_path: Path) -> None:
    lab, vm, node = lab_with(number, tmp_path)
    assert lab.vms[vm].move_type is STOPPING[number]
    lab.ask(request_name, node=node)
    assert "stopped-by-drain" in codes_of(lab)
    lab.run_until_idle()
    assert moves_of(lab, vm) == [TaskKind.MOVE]
    assert lab.vms[vm].is_running


@pytest.mark.parametrize("number", [4, 4_294_967_295, -1])
def test_live_move_types_need_no_warning(number: int, tmp_path: Path) -> None:
    lab, vm, node = lab_with(number, tmp_path)
    lab.drain(node)
    lab.run_until_idle()
    assert (codes_of(lab), moves_of(lab, vm)) == (set(), [TaskKind.LIVE_MIGRATION])


@pytest.mark.parametrize("value", [7, "Sideways"])
def test_unknown_move_type_is_a_doubt(value: object, tmp_path: Path) -> None:
    lab, _, node = lab_with(value, tmp_path)
    lab.drain(node)
    assert codes_of(lab) == {"not-read"}


def test_failback_warns_and_restarts_the_vm_too(tmp_path: Path) -> None:
    lab, vm, node = lab_with(2, tmp_path)
    lab.drain(node)
    lab.run_until_idle()
    lab.ask("resume-node", node=node, failback=True)
    assert "stopped-by-drain" in codes_of(lab)
    lab.run_until_idle()
    assert moves_of(lab, vm) == [TaskKind.MOVE, TaskKind.MOVE]


@pytest.mark.slow
def test_patch_night_names_the_move_type_and_offers_live_migration(tmp_path: Path) -> None:
    lab, vm, _ = lab_with(0, tmp_path)
    plan = lab.plan_maintenance(seeds=1)
    (finding,) = (finding for finding in plan.findings if vm in finding.vms and "move type" in finding.text)
    assert not any(vm in other.vms and "move type" in other.text for other in plan.apply(finding.ways_out[0]).findings)
