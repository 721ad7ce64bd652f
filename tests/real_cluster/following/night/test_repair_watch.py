"""A pool counts as repaired after two healthy readings, a minute apart, that nothing has come between."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.storage_pool import Repair
from hvgui.real_cluster.following.night.repair_watch import RepairWatch
from tests.harness.engine.pool_labs import pool_record

HEALTHY = pool_record(4)
NODE_OUT = replace(HEALTHY, nodes=(replace(HEALTHY.nodes[0], state=NodeState.PAUSED), *HEALTHY.nodes[1:]))
_STALE = replace(HEALTHY.pool.volumes[0], repairs=(Repair(0, total_bytes=1e9, left_bytes=1e9),))
REPAIRING = replace(HEALTHY, pool=HEALTHY.pool.with_volume(_STALE))


def poll(second, record=HEALTHY, *, read_at=None, follows_gap=False):
    return record, second * 1000, (second if read_at is None else read_at) * 1000, follows_gap


@pytest.mark.parametrize(
    ("polls", "repaired_second"),
    [
        pytest.param([poll(10)], None, id="one reading"),
        pytest.param([poll(10), poll(69)], None, id="second reading too soon"),
        pytest.param([poll(10), poll(70)], 10, id="second reading after a minute"),
        pytest.param([poll(10), poll(70, read_at=10)], None, id="same reading twice"),
        pytest.param([poll(10, read_at=5), poll(70)], None, id="first reading began too early"),
        pytest.param([poll(10), poll(40, REPAIRING), poll(70)], None, id="repair begins late"),
        pytest.param([poll(10), poll(70), poll(80, NODE_OUT)], None, id="node goes out again"),
        pytest.param([poll(10), poll(70), poll(900, follows_gap=True)], None, id="nobody has watched"),
        pytest.param([poll(10), poll(900, follows_gap=True), poll(960)], 900, id="counted anew after the gap"),
    ],
)
def test_pool_is_repaired_since(polls, repaired_second):
    watch = RepairWatch()
    for record, time_ms, read_fully_ms, follows_gap in polls:
        watch.on_poll(record, time_ms, read_fully_ms, follows_gap=follows_gap)
    assert watch.repaired_ms == (repaired_second and repaired_second * 1000)
