"""The laws of disk space: none is handed out twice, and a job that has ended holds none.

Dynamic disks may be overcommitted: only what their files take counts. Cases that random runs rarely meet are in
`test_contested_room.py`.
"""

from __future__ import annotations

from tests.harness.engine.crowded_runs import EACH_RUN, crowded_run
from tests.harness.engine.space_counts import bytes_of_files, used_and_size_bytes

pytestmark = EACH_RUN


def test_every_file_has_space_of_its_own(seed: int) -> None:
    for world, after in crowded_run(seed).moments:
        file_bytes = bytes_of_files(world.cluster)
        for place, (used_bytes, size_bytes) in used_and_size_bytes(world.cluster).items():
            assert file_bytes[place] <= used_bytes <= size_bytes, (place, after)


def test_without_jobs_only_files_take_space(seed: int) -> None:
    moments = [moment for moment in crowded_run(seed).moments if not moment.world.cluster.tasks]
    assert moments
    for world, after in moments:
        file_bytes = bytes_of_files(world.cluster)
        for place, (used_bytes, _) in used_and_size_bytes(world.cluster).items():
            assert used_bytes == file_bytes[place], (place, after)
