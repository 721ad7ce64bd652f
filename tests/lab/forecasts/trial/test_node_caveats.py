"""The doubts on VMs that leave a node or return to it, and the warning on those that don't return."""

import pytest

from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.results.rating import Rating
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.preview import PreviewQuestion, preview
from hvgui.lab.forecasts.trial.node_caveats import DRAIN_NOT_SEEN, NOT_CERTAIN, doubts_on_moves, failback_caveats
from hvgui.requests.nodes.membership import StopClusterService
from hvgui.requests.nodes.pause_and_drain import CANNOT_RETURN, DrainNode, ResumeNode
from hvgui.requests.nodes.shutdown import ShutDownNode
from tests.harness.clusters.changed_clusters import change_nodes, cluster_of, vm_on

FAILBACK = ResumeNode(0, failback=True)


def _with_doubts(*topics):
    """VM00 was drained from the first node to the second, and the doubts are about it."""
    gaps = FactGaps(tuple(FactGap(topic, GapCause.UNCLEAR, vms=(0,)) for topic in topics), is_recorded=True)
    return change_nodes(cluster_of(vm_on(1, 0), vm_on(2, 1), gaps=gaps), 0, drained_vms=(0,))


@pytest.mark.parametrize("request_", [DrainNode(1), StopClusterService(1), ShutDownNode(1), FAILBACK], ids=repr)
def test_vm_that_leaves_or_returns_brings_its_first_doubt(request_):
    (doubt,) = doubts_on_moves(_with_doubts(Topic.UNMATCHED_TPMS, Topic.VM_FAULT), [request_])
    assert (doubt.rating, doubt.code) == (Rating.UNKNOWN, NOT_CERTAIN)
    assert "the virtual TPM of VM00" in doubt.text


def test_doubt_does_not_concern_a_job_that_does_not_move_its_vm():
    assert not list(doubts_on_moves(_with_doubts(Topic.UNMATCHED_TPMS), [DrainNode(2)]))
    assert not list(doubts_on_moves(_with_doubts(Topic.NODE), [ResumeNode(0)]))


def test_trial_of_a_drain_has_the_doubt():
    world = new_world(_with_doubts(Topic.VM_FAULT).record())
    harm = preview(world, PreviewQuestion((DrainNode(1),), ())).harm
    assert [caveat.code for caveat in harm.caveats if caveat.rating is Rating.UNKNOWN] == [NOT_CERTAIN]


@pytest.mark.parametrize(
    ("is_imported", "drain", "drained_vms", "is_doubted"),
    [
        (True, DrainState.COMPLETED, (), True),
        (False, DrainState.COMPLETED, (), False),
        (True, DrainState.NONE, (), False),
        (True, DrainState.COMPLETED, (0,), False),
    ],
)
def test_only_a_real_drain_that_was_not_seen_leaves_open_what_returns(is_imported, drain, drained_vms, is_doubted):
    cluster = cluster_of(vm_on(1), gaps=FactGaps(is_recorded=is_imported))
    change_nodes(cluster, 0, drain=drain, drained_vms=drained_vms)
    found = [(caveat.rating, caveat.code) for caveat in failback_caveats(cluster, None, [FAILBACK])]
    assert found == [(Rating.UNKNOWN, DRAIN_NOT_SEEN)] * is_doubted


def test_failback_warns_of_the_running_vms_that_stay_away():
    staying = (vm_on(1, 1), vm_on(1, 2, state=VmState.OFF), vm_on(1, 3), vm_on(2, 4))
    before = change_nodes(cluster_of(vm_on(1, 0), *staying), 0, drained_vms=(0, 1, 2, 4))
    after = cluster_of(vm_on(0, 0), *staying)
    (caveat,) = failback_caveats(before, after, [FAILBACK])
    assert (caveat.rating, caveat.code) == (Rating.WARNING, CANNOT_RETURN)
    assert caveat.text == "VM01 and VM04 won't move back to NODE1."
    assert not list(failback_caveats(before, after, [ResumeNode(0)]))
