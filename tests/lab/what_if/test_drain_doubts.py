"""A drain has the same doubts in What if as in its own forecast."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.gaps import FactGap, FactGaps, GapCause, Topic
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.engine.new_world import new_world
from hvgui.lab.forecasts.nodes.drains import forecast_drain
from hvgui.lab.what_if.trial import run_trial
from hvgui.lab.what_if.trial_verdicts import with_verdict
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.clusters.small_cluster import small_record, small_vm


@pytest.mark.parametrize(("node", "is_doubted"), [(NodeId(0), True), (NodeId(1), False)])
def test_fault_of_a_vm_only_concerns_the_drain_of_its_node(node: NodeId, is_doubted: bool) -> None:
    gaps = FactGaps((FactGap(Topic.VM_FAULT, GapCause.MISSING, vms=(VmId(0),)),), is_recorded=True)
    world = new_world(replace(small_record((small_vm(0, 0), small_vm(1, 1)), 3), gaps=gaps))
    tried = run_trial(world, WhatIfCase(WhatIfKind.DRAIN, (node,)))
    doubt = with_verdict(FailureVerdicts(world.cluster), tried).doubt
    message = forecast_drain(world, DrainNode(node), None, lambda: 0.0).message
    assert bool(doubt) is is_doubted
    assert (f"isn't certain, because {doubt}" in message) is is_doubted
