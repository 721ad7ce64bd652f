"""New drives get their share of the data over time."""

import pytest

from hvgui import Lab
from hvgui.cluster.records.storage_pool import Health
from hvgui.cluster.rules.storage.pool_capacity import data_shares, max_nodes
from hvgui.cluster.rules.storage.pool_health import health
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import restore, snapshot
from hvgui.engine.state.world import Silent
from hvgui.requests.nodes.servers import NewServer
from tests.harness.engine.engine_world import without_metrics
from tests.harness.engine.pool_labs import pool_record


def grown(lab: Lab, name: str) -> Lab:
    lab.ask(NewServer(name))
    lab.run(minutes=5)
    lab.ask("add-node", node=name)
    lab.run(minutes=1)
    return lab


def share_of(lab: Lab, name: str) -> float:
    node = lab.nodes[name].id
    return sum(share for key, share in data_shares(lab.world.cluster.pool).items() if key[0] == node)


def test_new_node_is_empty_and_fills_while_the_volumes_stay_healthy() -> None:
    lab = grown(without_metrics(Lab(pool_record(3, None, 4))), "NODE4")
    assert max_nodes(lab.world.cluster) == 16
    lab.run(minutes=13)
    assert share_of(lab, "NODE4") == 0
    lab.run(minutes=8)
    assert 0 < share_of(lab, "NODE4") < 0.2
    assert set(health(lab.world.cluster).values()) == {Health.HEALTHY}
    stored = restore(snapshot(lab.world))
    lab.run_until_idle()
    advance_to(stored, lab.world.now_ns, Silent())
    assert share_of(lab, "NODE4") == pytest.approx(0.25)
    assert [event.code for event in lab.events if "rebalance" in event.code] == ["rebalance-began", "rebalance-ended"]
    assert stored.cluster.pool == lab.world.cluster.pool


@pytest.mark.slow
def test_rebalance_waits_for_a_missing_node_and_takes_in_more_drives() -> None:
    lab = grown(without_metrics(Lab(pool_record(3, None, 4))), "NODE4")
    lab.run(minutes=18)
    lab.drain("NODE1")
    before = share_of(lab, "NODE4")
    lab.run(hours=1)
    assert share_of(lab, "NODE4") == before > 0
    grown(lab, "NODE5")
    assert (share_of(lab, "NODE4"), share_of(lab, "NODE5")) == pytest.approx((before, 0))
    lab.resume_node("NODE1")
    lab.run_until_idle()
    assert (share_of(lab, "NODE4"), share_of(lab, "NODE5")) == pytest.approx((0.2, 0.2))
    assert not lab.world.cluster.operations.running
