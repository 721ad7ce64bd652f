"""The queue of a sequence. The steps that follow one another on one VM are that VM's *turn*."""

from collections.abc import Iterable
from itertools import takewhile

from hvgui.exchange.recording.step_records import STOPPING_KINDS, RealStepKind, SequencePlace, SkippedTurn
from hvgui.real_cluster.steps.confirmation.proposal import StepProposal


class TurnQueue:
    """Each confirmed step is waiting, has been sent, or belongs to a turn that was skipped."""

    def __init__(self, steps: Iterable[StepProposal]) -> None:
        self.waiting = list(steps)
        self.sent: list[StepProposal] = []
        self.skipped: tuple[SkippedTurn, ...] = ()

    @property
    def next_step(self) -> StepProposal:
        """The first of the waiting steps."""
        return self.waiting[0]

    @property
    def rest_of_turn(self) -> list[StepProposal]:
        """The next step, and those that follow it on the same VM."""
        return list(takewhile(lambda step: step.goal.vm == self.next_step.goal.vm, self.waiting))

    @property
    def is_next_vm_untouched(self) -> bool:
        """Whether nothing has been sent to the VM of the next step, so that it can be left out altogether."""
        return all(step.goal.vm != self.next_step.goal.vm for step in self.sent)

    @property
    def is_between_turns(self) -> bool:
        """Whether the next step is on another VM than the last one."""
        return self.next_step.goal.vm != self.sent[-1].goal.vm

    @property
    def has_waiting_vms(self) -> bool:
        """Whether a step waits that is on another VM than the last one."""
        last_vms = {step.goal.vm for step in self.sent[-1:]}
        return any(step.goal.vm not in last_vms for step in self.waiting)

    @property
    def started_vms(self) -> set[str]:
        """The VMs whose start has been sent."""
        return _vms_of(self.sent, RealStepKind.START)

    @property
    def starts_next_vm(self) -> bool:
        """Whether the VM of the next step is yet to be started."""
        return self.next_step.goal.vm in _vms_of(self.waiting, RealStepKind.START)

    @property
    def has_vm_to_bring_back(self) -> bool:
        """Whether the next step is on a VM that the sequence has stopped, and is meant to start again."""
        return self.next_step.goal.vm in _vms_of(self.sent, *STOPPING_KINDS) and self.starts_next_vm

    @property
    def stops_vm_next(self) -> bool:
        """Whether the next step stops a VM."""
        return self.next_step.goal.kind in STOPPING_KINDS and not self.has_vm_to_bring_back

    def place_of_next(self) -> SequencePlace:
        """Return what the queue knows of the place of the next step."""
        following, *later = self.waiting
        so_far = (*self.sent, following)
        started_vms = [step.goal.vm for step in so_far if step.goal.kind is RealStepKind.START]
        return SequencePlace(
            previous_id=self.sent[-1].id if self.sent else "",
            later_titles=tuple(step.step.title for step in later),
            restarts_vm=following.goal.vm in _vms_of(so_far, *STOPPING_KINDS) and self.starts_next_vm,
            earlier_titles=tuple(step.step.title for step in self.sent),
            later_goals=tuple(step.goal for step in later),
            started_vm=started_vms[-1] if started_vms else "",
            skipped=self.skipped,
        )

    def advance(self) -> None:
        """Count the next step as sent."""
        self.sent.append(self.waiting.pop(0))

    def put_back(self) -> None:
        """Let the last step wait again, because its script has refused before it changed anything."""
        self.waiting.insert(0, self.sent.pop())

    def skip_next_vm(self, reason: str) -> None:
        """Take all steps of the next VM out of the queue."""
        vm = self.next_step.goal.vm
        dropped = [step for step in self.waiting if step.goal.vm == vm]
        self.waiting = [step for step in self.waiting if step.goal.vm != vm]
        turn = SkippedTurn(reason, tuple(step.id for step in dropped), tuple(step.goal for step in dropped))
        self.skipped += (turn,)


def _vms_of(steps: Iterable[StepProposal], *kinds: RealStepKind) -> set[str]:
    return {step.goal.vm for step in steps if step.goal.kind in kinds}
