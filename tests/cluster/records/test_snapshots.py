"""The walks through a tree of checkpoints end, even if it isn't a tree."""

from itertools import product

from hvgui.cluster.records.snapshots import Snapshot, checkpoints_below, descendants, shown_parent
from tests.harness.clusters.small_cluster import small_vm


def test_walks_visit_no_checkpoint_twice_whatever_the_parents_are() -> None:
    memory = small_vm(0).memory
    for parents in product(range(5), repeat=3):  # 0 is none, and 4 is missing.
        tree = tuple(
            Snapshot(number, "Old", 0, (), 1, memory, parent=parent, is_deleted=True)
            for number, parent in enumerate(parents, start=1)
        )
        for start in range(5):
            for walked in (checkpoints_below(tree, start), descendants(tree, start)):
                assert len({checkpoint.id for checkpoint in walked}) == len(walked)
            assert shown_parent(tree, start) == 0
