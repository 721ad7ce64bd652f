"""Which later steps close the reminder of a failed one."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.nodes import NodeState
from hvgui.cluster.records.vms import VmState
from hvgui.exchange.recording.live_readings import LightReading, MeasuredLoads, NodeReading, VmReading
from hvgui.exchange.recording.step_records import (
    RealStepKind,
    SentStep,
    SequenceBreak,
    SequencePlace,
    StepCause,
    StepEnd,
    StepGoal,
)
from hvgui.real_cluster.steps.outcome.failures import find_fixed_failures
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from tests.harness.clusters.small_cluster import small_record


def _build_step(kind, vm, cause):
    sent = SentStep(
        0, "id", "", "", StepGoal(kind, "Node1", vm), "", stops_vm=kind is RealStepKind.SHUT_DOWN, keeps_failure=True
    )
    return ExecutedStep(sent, StepEnd(1, "id", cause))


@pytest.mark.parametrize(
    ("kind", "vm", "cause", "is_fixed"),
    [
        (RealStepKind.START, "own", StepCause.CONFIRMED, True),
        (RealStepKind.START, "own", StepCause.NOT_SENT, False),
        (RealStepKind.START, "other", StepCause.CONFIRMED, False),
        (RealStepKind.SHUT_DOWN, "own", StepCause.CONFIRMED, True),
        (RealStepKind.SHUT_DOWN, "other", StepCause.CONFIRMED, False),
        (RealStepKind.MEMORY, "own", StepCause.CONFIRMED, False),
    ],
)
def test_a_vm_that_was_left_off_is_only_settled_by_its_own_start_or_shutdown(kind, vm, cause, is_fixed):
    shutdown = _build_step(RealStepKind.SHUT_DOWN, "own", StepCause.CONFIRMED)
    place = SequencePlace(restarts_vm=True)
    left_off = replace(
        shutdown,
        sent=replace(shutdown.sent, place=place),
        sequence_break=SequenceBreak(2, "id", "", "OWN", VmState.OFF),
    )
    assert left_off.offers_start
    nodes = (NodeReading("Node1", NodeState.UP),)
    vms = (VmReading("own", "OWN", "Node1", VmState.OFF),)
    update = SimpleNamespace(
        reading=LightReading(3, nodes, vms, MeasuredLoads.unknown(1, 1)), configuration=small_record()
    )

    fixed = list(find_fixed_failures([left_off, _build_step(kind, vm, cause)], update))

    assert (left_off in fixed) is is_fixed
