"""Finds the VM that a failed New VM has left behind, and words what it still lacks."""

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed, is_only_polled
from hvgui.cluster.values.names import list_names
from hvgui.exchange.recording.step_records import LeftVm, NewVmPart, RealStepKind, RealStepState, StepCause
from hvgui.real_cluster.steps.kinds.creating import MissingPart, NewVmStep, list_missing_parts
from hvgui.real_cluster.steps.kinds.importing import find_new_vm
from hvgui.real_cluster.steps.outcome.step_list import ExecutedStep
from hvgui.requests.core.request import Request

_UNREAD_SETTINGS = "Polls don't show its boot order and Secure Boot, so check those in Hyper-V Manager."
_UNREAD_BOOT_ORDER = "Polls don't show its boot order, so check that in Hyper-V Manager."
_LAST_COMMAND = "AddClusterVirtualMachineRole"
_MAX_PARTS = 5


class UnfinishedVm(NamedTuple):
    """A VM that exists although its step has failed."""

    vm: VirtualMachine
    missing: tuple[MissingPart, ...]
    may_lack_more: bool
    """Whether a command may not have run whose result no reading shows."""

    @property
    def headline(self) -> str:
        """What exists, and what is missing."""
        if not self.missing:
            return f"{self.vm.name} was created, but may be incomplete."
        return f"{self.vm.name} was created without {list_names([part.name for part in self.missing], _MAX_PARTS)}."

    @property
    def advice(self) -> str:
        """What only a person can do."""
        if not self.may_lack_more:
            return ""
        has_secure_boot = self.vm.generation == 2
        return _UNREAD_SETTINGS if has_secure_boot else _UNREAD_BOOT_ORDER

    @property
    def requests(self) -> tuple[Request, ...]:
        """The steps that give it what is missing."""
        return tuple(part.request for part in self.missing)


def find_unfinished_vm(step: ExecutedStep, cluster: Cluster) -> UnfinishedVm | None:
    """Return the VM of a step that has failed. None: it has none, or that one's settings haven't been read."""
    left = None if step.end is None else step.end.left_vm
    vm = None if left is None else _find_read_vm(left, cluster)
    if left is None or vm is None:
        return None
    missing = (part for part in list_missing_parts(step.sent.goal, vm) if (part.part, part.found) in left.undone)
    return UnfinishedVm(vm, tuple(missing), may_lack_more=not _has_reached_last_command(step))


def may_have_left_vm(step: ExecutedStep) -> bool:
    """Return whether a step has an open failure, and has begun to create a VM."""
    is_sent = step.end is not None and step.end.cause is not StepCause.NOT_SENT
    return step.sent.goal.kind is RealStepKind.NEW_VM and is_sent and step.has_open_failure


def read_left_vm(step: ExecutedStep, cluster: Cluster) -> LeftVm | None:
    """Return what is now to be recorded as the `left_vm` of such a step. A part that has changed never comes back."""
    known = None if step.end is None else step.end.left_vm
    if known is None:
        return _read_for_first_time(step, cluster)
    unfinished = find_unfinished_vm(step, cluster)
    if unfinished is None or len(unfinished.missing) == len(known.undone):
        return known
    return LeftVm(known.id, tuple((part.part, part.found) for part in unfinished.missing), was_worked_on=True)


def _read_for_first_time(step: ExecutedStep, cluster: Cluster) -> LeftVm | None:
    """The script has checked that the name was free, so only now does that name tell the VM."""
    goal = step.sent.goal
    vm = find_new_vm(goal, cluster.vms.values())
    if vm is None:
        is_settled_by_reading = step.state is RealStepState.FAILED
        return LeftVm() if is_settled_by_reading else None
    if not _is_read(vm, cluster):
        return None
    missing = [part for part in list_missing_parts(goal, vm) if part.is_as_created]
    if _has_reached_last_command(step):
        missing = [part for part in missing if part.part is NewVmPart.ROLE]
    return LeftVm(vm.guid.lower(), tuple((part.part, part.found) for part in missing))


def _find_read_vm(left: LeftVm, cluster: Cluster) -> VirtualMachine | None:
    vms = (vm for vm in cluster.vms.values() if left.id and vm.guid.lower() == left.id)
    return next((vm for vm in vms if _is_read(vm, cluster)), None)


def _is_read(vm: VirtualMachine, cluster: Cluster) -> bool:
    is_missed = has_reading_missed(cluster, NewVmStep.settings_topics, vm.owner, vm.id)
    return not is_missed and not is_only_polled(cluster, vm.id)


def _has_reached_last_command(step: ExecutedStep) -> bool:
    return step.answer is not None and _LAST_COMMAND in step.answer.error_id.replace("-", "")
