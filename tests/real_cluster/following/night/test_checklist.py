"""When the night lets the next node restart, judged on single polls."""

import pytest

from hvgui.cluster.records.nodes import NodeState
from hvgui.exchange.recording.live_readings import LightReading, NoAnswerCause, NodeReading
from hvgui.real_cluster.following.night.checklist import ItemState, others_are_up
from hvgui.real_cluster.following.night.look import NightLook
from tests.harness.clusters.small_cluster import small_record

UP = {"state": NodeState.UP}
PAUSED = {"state": NodeState.PAUSED}
DOWN = {"state": NodeState.DOWN}
SILENT = UP | {"silence": NoAnswerCause.NO_ANSWER}
DENIED = UP | {"silence": NoAnswerCause.DENIED}


def look_at(nodes, *, cluster_answers=True):
    polled = tuple(NodeReading(f"NODE{number}", **fields) for number, fields in enumerate(nodes, start=1))
    reading = LightReading(0, polled, vms=(), loads=None, cluster_answers=cluster_answers)
    return NightLook(None, small_record(nodes=len(nodes)), reading, read_fully_ms=0, repaired_ms=None, moment=None)


@pytest.mark.parametrize(
    ("nodes", "awaited"),
    [
        pytest.param((PAUSED, UP, UP), "", id="all others are up"),
        pytest.param((SILENT, UP, UP), "", id="only the node itself is silent"),
        pytest.param((PAUSED, PAUSED, UP), "NODE2", id="paused"),
        pytest.param((PAUSED, UP, DOWN), "NODE3", id="down"),
        pytest.param((PAUSED, SILENT, UP), "NODE2", id="up in the cluster, but silent"),
        pytest.param((PAUSED, UP, DENIED), "NODE3", id="up in the cluster, but not readable"),
        pytest.param((PAUSED, {}, UP), "NODE2", id="state not read"),
        pytest.param((PAUSED, DOWN, SILENT), "NODE2 and NODE3", id="two"),
    ],
)
def test_restart_waits_for_each_other_node_that_is_not_known_to_work(nodes, awaited):
    condition = others_are_up(look_at(nodes), "node1")
    assert (condition.state, condition.detail) == (ItemState.AWAITED if awaited else ItemState.MET, awaited)


def test_restart_waits_while_the_cluster_does_not_answer():
    assert others_are_up(look_at((PAUSED, UP, UP), cluster_answers=False), "NODE1").state is ItemState.AWAITED
