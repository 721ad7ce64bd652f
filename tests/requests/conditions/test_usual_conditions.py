"""The lists of Checkpoint, Move storage, Export and New VM: none passes what is wrong, or what wasn't read."""

import pytest

from hvgui.cluster.values.units import TIB
from hvgui.requests.conditions.checked import ConditionState, check_conditions
from hvgui.requests.core.problems import is_unknown, warning
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.vms.create_and_delete import NewVm
from hvgui.requests.vms.import_and_clone import RecordExport
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.answers.checklists import what_was_checked
from tests.harness.inventories.withheld_facts import cluster_of, sound_inventory

GUID = "5f0c1d52-7a43-4b8e-9c11-2d6e8f3a4b70"


def _move(cluster, vm):
    return MoveStorage(vm.id, next(volume for volume in cluster.volumes if volume != vm.disks[0].volume))


REQUESTS = {
    "checkpoint": lambda _cluster, vm: TakeSnapshot(vm.id),
    "move storage": _move,
    "export": lambda _cluster, vm: RecordExport(vm.id, "exports"),
    "new vm": lambda _cluster, vm: NewVm("NEW", GUID, vm.owner, volume=vm.disks[0].volume, then_start=True),
}


def _running_vm(cluster):
    return next(vm for vm in cluster.vms.values() if vm.is_running)


@pytest.fixture(scope="module")
def cluster():
    return cluster_of(sound_inventory())


@pytest.mark.parametrize("name", REQUESTS)
def test_sound_cluster_passes(cluster, name):
    request = REQUESTS[name](cluster, _running_vm(cluster))
    problems = request.check(cluster)
    assert not any(map(is_unknown, problems))
    states = [checked.state for checked in check_conditions(cluster, request, problems)]
    assert states.count(ConditionState.PASSED) >= 3
    assert states.count(ConditionState.NOT_MET) == len(problems)


@pytest.mark.parametrize("name", REQUESTS)
def test_problem_without_a_row_is_listed_first(cluster, name):
    request = REQUESTS[name](cluster, _running_vm(cluster))
    lines = what_was_checked(cluster, request, [warning("new-kind", "Something is odd.", subject="VM00")]).lines
    assert lines[:2] == ("Not met", "Something is odd.")


def test_refusal_has_its_row_and_nothing_else_passes(cluster):
    vm = _running_vm(cluster)
    request = NewVm("NEW", GUID, vm.owner, size_bytes=60 * TIB, is_fixed=True, volume=vm.disks[0].volume)
    states = {row.condition.key: row.state for row in check_conditions(cluster, request, request.check(cluster))}
    assert states["N6"] is ConditionState.NOT_MET
    assert ConditionState.PASSED not in states.values()
