"""The Checkpoints tab shows whatever tree an inventory has given."""

from pathlib import Path

import pytest
from PySide6.QtWidgets import QTreeWidgetItem, QWidget

from hvgui.gui.features.vms.checkpoints.chain_picture import chain_of_applying, chain_of_deleting, present_chain
from hvgui.gui.features.vms.checkpoints.disk_chain import NOW, ChainView
from hvgui.gui.features.vms.checkpoints.tree import ID_ROLE, SnapshotTree
from tests.harness.inventories.broken_chains import BROKEN_CHAINS, inventory_with
from tests.harness.inventories.collected_inventories import cluster_of


def parents_of_rows(row: QTreeWidgetItem, number: int = 0) -> dict[int, int]:
    parents = {}
    for child in map(row.child, range(row.childCount())):
        parents[child.data(0, ID_ROLE)] = number
        parents |= parents_of_rows(child, child.data(0, ID_ROLE))
    return parents


@pytest.mark.slow(but=["based on none", "files in a circle"])
@pytest.mark.parametrize("flaw", BROKEN_CHAINS)
def test_each_checkpoint_and_now_has_one_row_below_its_parent(qtbot, tmp_path: Path, flaw: str) -> None:
    cluster = cluster_of(inventory_with(flaw), tmp_path)
    vm = next(iter(cluster.vms.values()))
    holder = QWidget()
    qtbot.addWidget(holder)
    tree = SnapshotTree(holder)
    files = ChainView(holder)
    tree.show_vm(cluster, vm)
    expected = {checkpoint.id: checkpoint.parent for checkpoint in vm.snapshots}
    if vm.snapshots:
        expected[NOW] = vm.current_snapshot
    assert parents_of_rows(tree.invisibleRootItem()) == expected
    assert tree.chosen == NOW
    files.show_vm(cluster, vm, NOW)
    assert present_chain(vm)
    for checkpoint in vm.snapshots:
        files.mark(vm, checkpoint.id)
        assert chain_of_applying(vm, checkpoint.id, takes_first=False)
        assert chain_of_deleting(vm, checkpoint.id, subtree=True)


@pytest.mark.parametrize(("flaw", "is_known"), [("", True), ("based on none", False)])
def test_merging_has_no_figure_if_the_chain_is_unknown(qtbot, tmp_path: Path, flaw: str, is_known: bool) -> None:
    cluster = cluster_of(inventory_with(flaw), tmp_path)
    holder = QWidget()
    qtbot.addWidget(holder)
    files = ChainView(holder)
    files.show_vm(cluster, next(iter(cluster.vms.values())), NOW)
    freed = {row[5] for row in files.texts() if row[2] and row[5]}
    assert (freed != {"Unknown"}) == is_known
