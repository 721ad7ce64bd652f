"""What keeps a night from advising the resume of NODE1, which has restarted and was read since."""

from datetime import UTC, datetime

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import BadState, ReportedFault
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.results.watched_night import Turn, WatchedNight
from hvgui.exchange.recording.live_readings import LightReading, NodeReading
from hvgui.real_cluster.following.night.look import NightLook
from hvgui.real_cluster.following.night.return_checklist import return_conditions
from tests.harness.clusters.changed_clusters import change_nodes, cluster_of, vm_on
from tests.harness.real_cluster.patch_night import made_up_plan

RECORD = change_nodes(cluster_of(vm_on(1, 0)), 0, state=NodeState.PAUSED, drain=DrainState.COMPLETED).record()
RESTARTED = Turn(4000, "NODE1", in_service_ms=1000, began_ms=2000, drained_ms=3000, booted_ms=3500, back_ms=4000)
ADAPTER_DOWN = ReportedFault(BadState.ADAPTER_DOWN, "NODE1", part="NIC2")
HYPER_V_STOPPED = ReportedFault(BadState.SERVICE_STOPPED, "NODE1", part="vmms")


@pytest.mark.parametrize(
    ("fault", "down_before", "unmet"),
    [
        pytest.param(ADAPTER_DOWN, (), ["It has lost a network"], id="adapter is lost"),
        pytest.param(ADAPTER_DOWN, ("NIC2",), [], id="adapter was down before"),
        pytest.param(ADAPTER_DOWN, ("NIC1",), ["It has lost a network"], id="another adapter was down before"),
        pytest.param(HYPER_V_STOPPED, (), ["Hyper-V doesn't answer"], id="Hyper-V is stopped"),
        pytest.param(replace(HYPER_V_STOPPED, name="NODE2"), (), [], id="Hyper-V is stopped elsewhere"),
    ],
)
def test_resume_waits_for_hyper_v_and_the_networks_that_were_up(fault, down_before, unmet):
    record = replace(RECORD, gaps=replace(RECORD.gaps, faults=(fault,)))
    turn = replace(RESTARTED, links_down_before=down_before)
    night = WatchedNight.of(made_up_plan([turn.node], 1000)).after(turn)
    reading = LightReading(5000, tuple(NodeReading(node.name, node.state) for node in record.nodes), (), None)
    look = NightLook(night, record, reading, 5000, None, lambda ms: datetime.fromtimestamp(ms / 1000, UTC))
    assert [item.title for item in return_conditions(look, turn) if item.state.holds_back] == unmet


@pytest.mark.parametrize(("read_fully_ms", "is_known"), [(0, False), (2500, False), (3999, False), (4000, True)])
@pytest.mark.parametrize(
    "turn", [RESTARTED, replace(RESTARTED, booted_ms=None, back_ms=None, waived_ms=4000)], ids=["restarted", "waived"]
)
def test_reading_from_before_the_return_says_nothing_good_of_the_node(turn, read_fully_ms, is_known):
    night = WatchedNight.of(made_up_plan([turn.node], 1000)).after(turn)
    reading = LightReading(5000, tuple(NodeReading(node.name, node.state) for node in RECORD.nodes), (), None)
    look = NightLook(night, RECORD, reading, read_fully_ms, None, lambda ms: datetime.fromtimestamp(ms / 1000, UTC))

    met = {item.title for item in return_conditions(look, turn) if not item.state.holds_back}

    from_settings = {"No restart is pending", "Its networks are up", "It reaches all volumes"}
    assert met & from_settings == (from_settings if is_known else set())
