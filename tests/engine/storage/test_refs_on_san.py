"""On a SAN, only the owner of a ReFS volume has direct access."""

import pytest

from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.storage.storage_access import Access, volume_access
from hvgui.cluster.values.units import nanoseconds
from hvgui.engine.new_world import new_world
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import snapshot
from hvgui.engine.state.world import Recorder
from hvgui.engine.storage import io as storage_io
from tests.harness.answers.left_behind import lab_of, nodes_of, static_vm


def _lab(iops: int, file_system: str = "ReFS"):
    """Return a database on the node that owns its volume, with links of 1 Gbit/s."""
    load = f"load = {{ disk_iops = {iops} }}"
    lab = lab_of(nodes_of("AB", profile="2022").replace("10 Gbit", "1 Gbit") + static_vm("SQL", "A", 2, load))
    assert lab.volumes["Volume1"].coordinator.name == "A"
    lab.ask("set-file-system", volume="Volume1", file_system=file_system)
    return lab


@pytest.mark.parametrize(("file_system", "access"), [("ReFS", Access.REDIRECTED), ("NTFS", Access.DIRECT)])
def test_other_node_is_redirected(file_system: str, access: Access) -> None:
    cluster = _lab(10, file_system).world.cluster
    (volume,) = cluster.volumes.values()

    assert [volume_access(cluster, node, volume) for node in cluster.nodes] == [Access.DIRECT, access]


def test_quiet_guest_leaves_the_owner_with_a_note() -> None:
    brief = _lab(100).forecast("live-migrate", vm="SQL", to="B").brief

    assert brief.rating is Rating.GOOD
    assert "redirected through A" in brief.text


def test_busy_guest_is_warned_that_it_starves_and_then_does() -> None:
    lab = _lab(18_000)
    assert lab.forecast("live-migrate", vm="SQL", to="B").brief.rating is Rating.WARNING

    lab.live_migrate("SQL", "B")
    lab.run_until_idle()
    lab.run(minutes=1)

    # The link carries about 117 MB/s, or 14,300 operations of 8 KB.
    assert lab.figures.vm("SQL")["iops"][-1] == pytest.approx(14_300, rel=0.03)


def test_idle_lab_skips_its_seconds_and_ends_as_one_that_calculates_each() -> None:
    lab = _lab(100)
    lab.live_migrate("SQL", "B")
    lab.run_until_idle()
    record = lab.world.cluster.record()
    worlds = [new_world(record, 1), new_world(record, 1, shortcuts=False)]

    for world in worlds:
        advance_to(world, nanoseconds(95), Recorder())

    assert snapshot(worlds[0]) == snapshot(worlds[1])
    assert worlds[0].redirected
    assert storage_io.next_due(worlds[0], 1_000) == 120
