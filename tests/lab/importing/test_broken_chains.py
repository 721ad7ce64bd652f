"""Whatever is wrong with the checkpoints of an inventory, the lab gets a tree, and can work with it."""

import contextlib
import json
from pathlib import Path

import pytest

from hvgui import Lab
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.exchange.export.plan import plan_export
from hvgui.exchange.vhd.errors import VhdError
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.inventories.broken_chains import BROKEN_CHAINS, BROKEN_TREES, inventory_with
from tests.harness.inventories.collected_inventories import cluster_of


@pytest.mark.slow(but=["based on none", "middle is missing"])
@pytest.mark.parametrize("flaw", ["", *BROKEN_TREES])
def test_broken_tree_is_unknown_and_deleting_a_checkpoint_says_so(tmp_path: Path, flaw: str) -> None:
    cluster = cluster_of(inventory_with(flaw), tmp_path)
    vm = next(iter(cluster.vms.values()))
    doubted = [gap.vms for gap in cluster.gaps.gaps if gap.topic is Topic.CHECKPOINTS]
    assert doubted == ([(vm.id,)] if flaw else [])
    for checkpoint in vm.snapshots:
        codes = {problem.code for problem in DeleteSnapshot(vm.id, checkpoint.id).check(cluster)}
        assert ("not-read" in codes) == bool(flaw)


def requests_on_files(lab: Lab, vm: VirtualMachine) -> list[Request]:
    requests: list[Request] = [TakeSnapshot(vm.id), RevertVm(vm.id)]
    requests.append(CloneVm(vm=vm.id, name="Copy", guid="00000000-0000-4000-8000-00000000000c"))
    requests += [MoveStorage(vm=vm.id, volume=volume) for volume in lab.world.cluster.volumes]
    for checkpoint in vm.snapshots:
        requests.append(ApplySnapshot(vm.id, checkpoint.id))
        requests.append(DeleteSnapshot(vm.id, checkpoint.id))
        requests.append(DeleteSnapshot(vm.id, checkpoint.id, subtree=True))
    return requests


@pytest.mark.slow
@pytest.mark.parametrize("flaw", BROKEN_CHAINS)
def test_each_request_on_the_files_ends_and_leaves_a_lab_that_opens(tmp_path: Path, flaw: str) -> None:
    path = tmp_path / "inventory.json"
    path.write_text(json.dumps(inventory_with(flaw)), encoding="utf-8")
    imported = Lab.inventory(path)
    vm = next(iter(imported.world.cluster.vms.values()))
    with contextlib.suppress(VhdError):  # It refuses files that form a circle.
        plan_export(imported.world.cluster, vm.id)
    allowed = [one for one in requests_on_files(imported, vm) if not blockers(one.check(imported.world.cluster))]
    assert allowed
    for number, request in enumerate(allowed):
        lab = imported.fork()
        assert request.statements(lab.world.cluster)
        lab.ask(request)
        lab.run_until_idle()
        lab.save(tmp_path / f"{number}.hvlab")
        assert Lab.open(tmp_path / f"{number}.hvlab").world.cluster.vms[vm.id].name == vm.name
