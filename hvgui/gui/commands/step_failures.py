"""The failures of real steps that are neither fixed nor dismissed, and the steps that are offered for their VMs."""

from typing import TYPE_CHECKING, NamedTuple

from hvgui.cluster.labels import label
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Remark
from hvgui.cluster.results.rating import Rating, worst_rating
from hvgui.exchange.recording.step_records import RealStepState
from hvgui.gui.model.labels.real_steps import skips_headline, step_state
from hvgui.gui.style.translate import tr
from hvgui.real_cluster.steps.outcome.failures import is_role_refreshed
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.real_cluster.steps.partners.selected_vms import why_not_start
from hvgui.real_cluster.steps.unfinished_vms import UnfinishedVm, find_unfinished_vm
from hvgui.requests.core.request import Request
from hvgui.requests.failover.high_availability import MakeHighlyAvailable, RefreshRole
from hvgui.requests.vms.lifecycle import StartVm

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Bridge


class StepOffer(NamedTuple):
    """The steps that make up for a failure. They get a confirmation of their own."""

    verb: str
    vm_name: str
    tip: str
    requests: tuple[Request, ...]
    caution: Remark | None = None
    """What the steps don't make up for. The failure is closed after them, so their confirmation repeats it."""

    def ask(self, bridge: Bridge) -> None:
        """Open the confirmation."""
        bridge.want_step(self.requests[0], companions=self.requests[1:], job_verdict=self.caution)


class StepFailure(NamedTuple):
    """What the band, a VM's page and the list of steps show of a failure."""

    step: ExecutedStep
    headline: str
    explanation: str
    rating: Rating
    is_vm_stopped: bool = False
    vm_to_start: VirtualMachine | None = None
    unfinished: UnfinishedVm | None = None
    offer: StepOffer | None = None

    @property
    def text(self) -> str:
        """The headline and its explanation."""
        return f"{self.headline} {self.explanation}".replace("\n", " ")

    def concerns(self, vm: VirtualMachine) -> bool:
        """Return whether the step was on this VM, or one of those that were to follow it."""
        if self.unfinished is not None:
            return self.unfinished.vm.id == vm.id
        goals = (self.step.sent.goal, *self.step.missed_goals)
        return any(vm.guid.lower() in goal.vm_ids for goal in goals)


def list_step_failures(bridge: Bridge) -> list[StepFailure]:
    """Return the open failures. Those that have left a VM stopped come first, and then the newest."""
    failures = [_describe(step, bridge) for step in reversed(bridge.steps) if step.has_open_failure]
    return sorted(failures, key=lambda failure: not failure.is_vm_stopped)


def _describe(step: ExecutedStep, bridge: Bridge) -> StepFailure:
    state, rating = step_state(step)
    rating = worst_rating(rating, Rating.WARNING)
    headline = f"{state}: {step.sent.title}."
    if step.has_only_skipped:
        headline = skips_headline(step)
    elif step.state is RealStepState.DONE:
        headline = tr("The steps ended early." if step.missed_goals else "A VM didn't come up after the steps.")
    why_failed = "\n".join(step.failure_paragraphs)
    if not bridge.is_in_past and (unfinished := find_unfinished_vm(step, bridge.cluster)) is not None:
        explanation = " ".join(filter(None, (unfinished.advice, headline, why_failed)))
        offer = _offer_to_finish(unfinished, bridge)
        return StepFailure(step, unfinished.headline, explanation, rating, unfinished=unfinished, offer=offer)
    if (refresh := _offer_to_refresh(step, bridge)) is not None:
        return StepFailure(step, headline, why_failed, rating, offer=refresh)
    if (without_role := _find_vm_without_role(step, bridge)) is not None:
        lost = tr("{vm} wasn't deleted, but has lost its role.", vm=without_role.name)
        had = "" if step.sent.goal.removed_role in why_failed else step.sent.goal.removed_role
        explanation = " ".join(filter(None, (had, headline, why_failed)))
        return StepFailure(step, lost, explanation, rating, offer=_offer_role(step, without_role, bridge))
    vm = _find_stopped_vm(step, bridge)
    if vm is None:
        return StepFailure(step, headline, why_failed, rating)
    left = tr("{vm} was left {state}.", vm=vm.name, state=label(vm.state))
    objection = why_not_start(vm, bridge.cluster)
    explanation = " ".join(filter(None, (objection, headline, why_failed)))
    failure = StepFailure(step, left, explanation, rating, is_vm_stopped=True)
    if objection or _has_unended_step(vm, bridge):
        return failure
    tip = tr("hvgui has stopped it, and hasn't started it again.")
    return failure._replace(vm_to_start=vm, offer=StepOffer(tr("Start"), vm.name, tip, (StartVm(vm.id),)))


def _offer_to_finish(unfinished: UnfinishedVm, bridge: Bridge) -> StepOffer | None:
    if not unfinished.missing or _has_unended_step(unfinished.vm, bridge):
        return None
    name = unfinished.vm.name
    caution = None
    if unfinished.advice:
        doubt = tr("{vm} may still be incomplete afterward.", vm=name)
        caution = Remark(Rating.WARNING, f"{doubt} {unfinished.advice}", "unfinished-step", name)
    return StepOffer(tr("Finish"), name, tr("Gives it what is missing."), unfinished.requests, caution)


def _offer_to_refresh(step: ExecutedStep, bridge: Bridge) -> StepOffer | None:
    if not step.offers_refresh or bridge.is_in_past:
        return None
    later_steps = bridge.steps[bridge.steps.index(step) + 1 :]
    done_goals = (later.sent.goal for later in later_steps if later.state is RealStepState.DONE)
    vm = next((vm for vm in bridge.cluster.vms.values() if vm.guid.lower() == step.sent.goal.vm), None)
    if vm is None or is_role_refreshed(step.sent.goal, done_goals) or _has_unended_step(vm, bridge):
        return None
    tip = tr("Lets the cluster read where the VM has its files now.")
    return StepOffer(tr("Refresh the role of"), vm.name, tip, (RefreshRole(vm.id),))


def _find_vm_without_role(step: ExecutedStep, bridge: Bridge) -> VirtualMachine | None:
    if not step.sent.goal.removed_role or bridge.is_in_past:
        return None
    unclustered = (vm for vm in bridge.cluster.vms.values() if not vm.highly_available)
    return next((vm for vm in unclustered if vm.guid.lower() == step.sent.goal.vm), None)


def _offer_role(step: ExecutedStep, vm: VirtualMachine, bridge: Bridge) -> StepOffer | None:
    if _has_unended_step(vm, bridge):
        return None
    doubt = tr("The new role has the default settings, so set the old ones again.")
    caution = Remark(Rating.WARNING, f"{doubt} {step.sent.goal.removed_role}", "unfinished-step", vm.name)
    tip = tr("Makes it highly available again.")
    return StepOffer(tr("Give the role back to"), vm.name, tip, (MakeHighlyAvailable(vm.id),), caution)


def _has_unended_step(vm: VirtualMachine, bridge: Bridge) -> bool:
    return any(step.sent.goal.vm == vm.guid.lower() for step in bridge.unended_steps())


def _find_stopped_vm(step: ExecutedStep, bridge: Bridge) -> VirtualMachine | None:
    if not step.offers_start or bridge.is_in_past:
        return None
    stopped_vms = (vm for vm in bridge.cluster.vms.values() if not vm.state.holds_memory)
    return next((vm for vm in stopped_vms if vm.guid.lower() == step.sent.goal.vm), None)
