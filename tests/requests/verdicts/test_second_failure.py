"""In a cluster that has lost paths and links, a yes for a node's failure holds for the VMs of all nodes."""

from random import Random

import pytest

from hvgui import Lab
from hvgui.cluster.results.verdict import ReasonCode, VerdictValue
from hvgui.cluster.results.what_if import WhatIfCase, WhatIfKind
from hvgui.lab.what_if.trial import run_trial
from hvgui.requests.network.cluster_networks import CutLink
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.storage.sans import FailPath
from hvgui.requests.verdicts.failures import FailureVerdicts
from tests.harness.long_form import short_or_long


def running_vms(lab):
    return {vm.id for vm in lab.world.cluster.vms.values() if vm.is_running}


def with_paths_only_on_the_last(count, *, of_nodes):
    lab = Lab.new(nodes=of_nodes, vms=2)
    for node in range(of_nodes - count):
        lab.ask(FailPath(node, 0))
    lab.run(minutes=1)
    return lab


def test_empty_node_with_the_last_path_takes_the_vms_of_the_others_with_it():
    lab = with_paths_only_on_the_last(1, of_nodes=3)
    assert not lab.vms_on("NODE3")
    verdicts = FailureVerdicts(lab.world.cluster).of_each_node
    assert [verdict.value.value for verdict in verdicts] == ["yes", "yes", "no"]
    assert set(verdicts[2].reason(ReasonCode.STORAGE_LOST).vms) == running_vms(lab)
    trial = run_trial(lab.world, WhatIfCase(WhatIfKind.CRASH, (2,)))
    assert {fate.vm for fate in trial.clustered_down} == running_vms(lab)


def test_two_empty_nodes_with_the_last_paths_are_a_harmful_pair():
    lab = with_paths_only_on_the_last(2, of_nodes=8)
    assert FailureVerdicts(lab.world.cluster).of_harmful_pair().failure.nodes == (6, 7)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(short_or_long(15, 600)))
def test_all_vms_run_after_a_failure_that_had_a_yes(seed):
    chance = Random(seed)
    lab = Lab.new(nodes=chance.randint(3, 5), vms=chance.randint(1, 3))
    cluster = lab.world.cluster
    connected = chance.sample(sorted(cluster.nodes), chance.randint(1, 3))
    faults = [FailPath(node, 0) for node in cluster.nodes if node not in connected]
    faults += [CutLink(*link) for link in cluster.links if chance.random() < 0.15]
    for fault in faults:
        lab.ask(fault)
    lab.run(minutes=10)
    for verdict in FailureVerdicts(lab.world.cluster).of_each_node:
        if verdict.value is VerdictValue.YES:
            after = lab.fork()
            after.ask(CrashNode(*verdict.failure.nodes))
            after.run(minutes=15)
            assert running_vms(after) >= running_vms(lab), (faults, verdict.failure.nodes)
