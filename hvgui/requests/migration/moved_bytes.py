"""What storage migrations take from each place, and bring to it."""

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.rules.storage.volume_space import StoragePlace, vm_space
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.migration.volume_evacuation import stored_bytes_by_place


class MovedBytes(NamedTuple):
    """By place: what leaves it, what arrives there, how much that can grow, and the memory files among it."""

    leaving: Counter[StoragePlace]
    arriving: Counter[StoragePlace]
    growth: Counter[StoragePlace]
    memory: Counter[StoragePlace]
    replaced: Counter[StoragePlace]
    """The part of `arriving` that is there already. It's copied too, and takes its space twice until the end."""
    staying: Counter[StoragePlace]
    """What the VMs keep in a place that some of their files leave."""

    @property
    def most_relieved(self) -> StoragePlace | None:
        """The place that most leaves."""
        return max(self.leaving, key=self.leaving.__getitem__, default=None)

    @property
    def copied_bytes(self) -> int:
        """What is copied. Memory files are created anew."""
        return self.arriving.total() - self.memory.total()


def moved_bytes(cluster: Cluster, moves: Sequence[MoveStorage]) -> MovedBytes:
    """Add up the files that are moved."""
    moved = MovedBytes(Counter(), Counter(), Counter(), Counter(), Counter(), Counter())
    for move in moves:
        vm = move.moved_part(cluster, cluster.vms[move.vm])
        target = move.target_place(cluster)
        sources = list(stored_bytes_by_place(cluster, vm))
        copied_image_bytes = sum(image.file_bytes for image in move.copied_images(cluster, vm))
        if copied_image_bytes:
            moved.arriving[target] += copied_image_bytes
        for source in sources:
            space = vm_space(cluster, vm, source)
            if source != target:
                moved.leaving[source] += space.total_bytes
                if move.only:
                    whole_bytes = vm_space(cluster, cluster.vms[move.vm], source).total_bytes
                    moved.staying[source] += whole_bytes - space.total_bytes
                moved.arriving[target] += space.total_bytes
                moved.growth[target] += space.growth_bytes
                moved.memory[target] += space.memory_bytes
            elif len(sources) > 1 or move.folder or copied_image_bytes:
                moved.arriving[target] += space.total_bytes - space.memory_bytes
                moved.replaced[target] += space.total_bytes - space.memory_bytes
    return moved
