"""What is read between a forecast and its confirmation stops the step, unless it's harmless."""

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.lab.messages.errors import LabError
from hvgui.real_cluster.practice.practice import SimulatedCluster
from hvgui.requests.failover.failover_policy import SetFailoverPolicy
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.network.cluster_networks import CutLink
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.stepped_source import SteppedSource

pytestmark = pytest.mark.slow

_TARGET = 1


@pytest.fixture
def carried(tmp_path):
    record = Lab.new(nodes=3, vms=6, seed=1).world.cluster.record()
    carried = CarriedCluster(tmp_path / "cluster.hvrec", SteppedSource(SimulatedCluster(record)))
    carried.gate.allow(record.name)
    yield carried
    carried.session.close()


def _cut_a_link(carried):
    assert carried.simulated.apply(CutLink(_TARGET, 1)).accepted
    carried.source.read_fully()


def _keep_the_vms_apart(carried):
    for vm in list(carried.simulated.world.cluster.vms):
        assert carried.simulated.apply(SetFailoverPolicy(vm, anti_affinity=("apart",))).accepted
    carried.source.read_fully()


def _fail_the_query_of_volumes(carried):
    whole_reading = carried.simulated.light_reading
    carried.simulated.light_reading = lambda: replace(whole_reading(), volumes=())


def _migration(carried):
    return carried.prepare(LiveMigrate(carried.cluster.vms_on(0)[0], _TARGET))


@pytest.mark.parametrize(
    ("change", "reason"),
    [(_cut_a_link, "link"), (_keep_the_vms_apart, "other settings"), (_fail_the_query_of_volumes, "unknown")],
)
def test_nothing_is_sent_after_bad_news(carried, change, reason):
    proposal = _migration(carried)
    change(carried)
    carried.read()
    with pytest.raises(LabError, match=reason):
        carried.send(proposal)
    assert not carried.applied


def test_step_is_sent_after_the_same_settings_were_read_again(carried):
    proposal = _migration(carried)
    carried.source.read_fully()
    carried.read()
    carried.send(proposal)
    assert len(carried.applied) == 1
