"""The real steps that start a VM and shut it down."""

from __future__ import annotations

from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import format_seconds
from hvgui.exchange.recording.step_records import RealStepKind
from hvgui.real_cluster.steps.evidence import GoalInReading, StepEvidence, reached_if
from hvgui.real_cluster.steps.kinds.kind import KindOfVmStep, StepTrial
from hvgui.requests.vms.lifecycle import ShutDownVm, StartVm


class StartVmStep(KindOfVmStep[StartVm]):
    """Starts a VM that is off, saved or failed."""

    recorded_as = RealStepKind.START
    request_type = StartVm
    verb = "Start"
    changing_commands = "Start-VM Start-ClusterGroup"
    usual_way_back = "You can shut it down again."

    def memory_taken_from(self, request: StartVm, vm: VirtualMachine) -> NodeId:
        return vm.owner

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        return reached_if(seen.vm is not None and seen.vm.state is VmState.RUNNING)


class ShutDownStep(KindOfVmStep[ShutDownVm]):
    """Asks the guest to shut down, and never forces it."""

    recorded_as = RealStepKind.SHUT_DOWN
    request_type = ShutDownVm
    verb = "Shut down"
    changing_commands = "Stop-VM"
    usual_way_back = "You can start it again, but its programs end and its clients are disconnected."

    def outlook(self, request: ShutDownVm, trial: StepTrial) -> Remark:
        name = self.known_vm(request, trial.before).name
        span = format_seconds(trial.step.forecast.seconds)
        return Remark(Rating.WARNING, f"{name} will be off after about {span}, and its clients will be disconnected.")

    def result_in(self, seen: GoalInReading) -> StepEvidence:
        return reached_if(seen.vm is not None and seen.vm.state is VmState.OFF)
