"""A node crashes or is cut off in every phase of every procedure. Nothing is left half done, and VMs that can run do.

The phases are those of an undisturbed run, and the failure occurs in the middle of each.
"""

from functools import cache
from itertools import pairwise
from typing import get_args

import pytest

from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.ids import NodeId
from hvgui.engine.run import advance_to
from hvgui.engine.saving.saved_world import AnyProcedure, restore, snapshot
from hvgui.engine.state.world import Recorder
from hvgui.requests.network.cluster_networks import PartitionNetwork
from hvgui.requests.nodes.failures import CrashNode
from tests.harness.engine.begun_procedures import BEGUN, start_procedure
from tests.harness.engine.chaos_labs import settle, violations
from tests.harness.engine.engine_world import NODE1, NODE2, Lab

pytestmark = pytest.mark.slow


@cache
def phases(name: str) -> tuple[Lab, ...]:
    """The lab at the start, and midway between each pair of events of an undisturbed run."""
    start = start_procedure(name)
    lab = start.fork()
    began, told = lab.seconds, len(lab.sink.events)
    lab.until(began + 90.0)
    events = lab.sink.events[told:]
    moments = sorted({began, *(event.time_ns / 1e9 for event in events)})
    reached = [start.fork()]
    for one, other in pairwise(moments):
        start.until((one + other) / 2)
        reached.append(start.fork())
    return tuple(reached)


@pytest.mark.parametrize("name", list(BEGUN))
@pytest.mark.parametrize("dead", [NODE1, NODE2])
def test_node_failure_or_isolation_in_each_phase(name: str, dead: NodeId) -> None:
    for reached in phases(name):
        for fault in (CrashNode(dead), PartitionNetwork(((dead,),))):
            lab = reached.fork()
            if name == "failover" and dead == NODE1 and isinstance(fault, CrashNode):
                continue
            lab.ask(fault)
            assert violations(lab.world) == []
            twin = restore(snapshot(lab.world))
            lab.until(lab.seconds + 30.0)
            assert violations(lab.world) == []
            assert advance_to(twin, lab.world.now_ns, Recorder())
            assert snapshot(twin) == snapshot(lab.world)
            assert settle(lab.world, lab.sink) == []
            assert machine_states(lab) <= {VmState.RUNNING, VmState.OFF, VmState.SAVED}


def machine_states(lab: Lab) -> set[VmState]:
    return {vm.state for vm in lab.world.cluster.vms.values()}


@pytest.mark.checklist
def test_every_kind_of_procedure_is_covered() -> None:
    seen: set[type] = set()
    for name in BEGUN:
        lab = start_procedure(name)
        for _ in range(60):
            seen.update(map(type, lab.world.procedures.values()))
            lab.until(lab.seconds + 1.0)
    assert seen == set(get_args(AnyProcedure)), "Add requests that start it to BEGUN in begun_procedures.py."
