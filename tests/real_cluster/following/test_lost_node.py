"""What a followed cluster tells of a node that has crashed agrees with the simulation behind it."""

from contextlib import closing

import numpy as np
import pytest

from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.results.incident import SpanState
from hvgui.cluster.rules.knowledge.gaps import gap_remedy
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.real_cluster.followed_failures import FailingCluster, FollowedSimulation
from tests.harness.real_cluster.followed_night import VICTIM, FollowedNight


@pytest.fixture
def crashed(tmp_path):
    followed = FollowedSimulation(FailingCluster(), tmp_path / "crash.hvrec")
    with closing(followed.session):
        followed.read(2)
        followed.simulated.apply(CrashNode(2))
        yield followed


@pytest.mark.slow
def test_witness_loses_its_vote_with_the_fourth_node(crashed):
    assert str(quorum_status(crashed.read()).tally).startswith("5 of 5")
    assert quorum_status(crashed.read(3, seconds=20)).tally == quorum_status(crashed.truth).tally


def test_remedy_stops_blaming_rights_when_the_cluster_has_lost_the_node_too(crashed):
    for seconds, advice in ((5, "your rights"), (30, "the power")):
        shown = crashed.read(seconds=seconds)
        silence = next(gap for gap in shown.gaps.gaps if gap.topic is Topic.NODE)
        assert advice in gap_remedy(shown, silence)


@pytest.mark.slow
def test_recorded_memory_has_the_vms_that_have_left_and_ends_with_the_last_answer(crashed):
    lost = set(crashed.read().vms_on(2))
    assert not crashed.read(10, seconds=30).vms_on(2)
    memory = crashed.session.memory_by_vm(2, 0, nanoseconds(86_400)).result()
    assert set(memory.vms) == lost
    assert (memory.assigned_bytes[0] > 0).all()
    assert np.isnan(memory.assigned_bytes[-11:]).all()


@pytest.mark.slow
def test_isolation_begins_when_the_cluster_reports_it(tmp_path):
    night = FollowedNight(tmp_path / "night.hvrec", has_logs=False)
    with closing(night.session):
        night.simulated.apply(CrashNode(VICTIM))
        night.read(40)
        outage = night.outage
    unnoticed, isolated = outage.parts[0].spans
    assert (unnoticed.state, isolated.state) == (SpanState.UNKNOWN, SpanState.ISOLATED)
    assert 20 <= in_seconds(isolated.began_ns - outage.began_ns) <= 30
