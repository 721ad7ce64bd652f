"""Turn off for a VM whose guest is still shutting down: when it's offered, and how it's rehearsed."""

from collections.abc import Callable, Iterable, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.values.ids import VmId
from hvgui.engine import run
from hvgui.engine.procedures.vms import lifecycle
from hvgui.engine.saving import saved_world
from hvgui.engine.state.world import Silent
from hvgui.exchange.recording.live_readings import LightReading
from hvgui.exchange.recording.step_records import SHUTDOWN_KINDS
from hvgui.lab.workers.process_pool import ProgressCallback
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep, may_still_shut_down
from hvgui.requests.core.request import Request
from hvgui.requests.vms.lifecycle import INTERRUPTS_SHUTDOWN, TurnOffVm, is_shutting_down


def why_not_turn_off(requests: Iterable[Request], cluster: Cluster, steps: Sequence[ExecutedStep]) -> str:
    """Return that a VM isn't turned off while hvgui still expects its shutdown to succeed, or an empty text."""
    for vm in _list_turned_off_vms(requests, cluster):
        if any(step.is_open and not step.has_unsettled_error for step in _list_shutdowns(vm, steps)):
            waits = f"hvgui still waits for {vm.name} to shut down, and Hyper-V can refuse Turn off meanwhile."
            return f"{waits} If it hangs, select Stop waiting in Steps carried out."
    return ""


def find_interrupted_shutdown(
    requests: Iterable[Request], cluster: Cluster, steps: Sequence[ExecutedStep], reading: LightReading
) -> VmId | None:
    """Return the VM that one of these requests turns off while its guest shuts down."""
    for vm in _list_turned_off_vms(requests, cluster):
        is_asked = any(may_still_shut_down(step, reading) for step in _list_shutdowns(vm, steps))
        if is_shutting_down(cluster, vm) or (is_asked and vm.state is VmState.RUNNING):
            return vm.id
    return None


def _list_turned_off_vms(requests: Iterable[Request], cluster: Cluster) -> list[VirtualMachine]:
    vms = (request.vm for request in requests if isinstance(request, TurnOffVm))
    return [cluster.vms[vm] for vm in vms if vm in cluster.vms]


def _list_shutdowns(vm: VirtualMachine, steps: Iterable[ExecutedStep]) -> list[ExecutedStep]:
    return [step for step in steps if step.sent.goal.kind in SHUTDOWN_KINDS and step.sent.goal.vm == vm.guid.lower()]


def rehearse_during_shutdown(
    data: bytes, on_progress: ProgressCallback, vm: VmId, rehearse: Callable[[bytes, ProgressCallback], StepProposal]
) -> StepProposal:
    """Make a proposal from a saved state, after a guest has begun to shut down there. A reading lacks that work."""
    world = saved_world.restore(data)
    lifecycle.shut_down(world, vm)
    run.advance_to(world, world.now_ns, Silent())
    return rehearse(saved_world.snapshot(world), on_progress)


def warns_of_shutdown(proposal: StepProposal) -> bool:
    """Return whether a proposal says that it interrupts a shutdown."""
    problems = () if proposal.forecast is None else proposal.forecast.problems
    return any(problem.code == INTERRUPTS_SHUTDOWN for problem in problems)
