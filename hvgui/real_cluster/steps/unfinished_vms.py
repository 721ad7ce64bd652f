"""Finds the VM that a failed New VM has left behind, and words what it still lacks."""

from __future__ import annotations

from typing import NamedTuple

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.last_known import has_reading_missed, is_only_polled
from hvgui.cluster.values.names import list_names
from hvgui.exchange.recording.step_records import RealStepKind, StepCause
from hvgui.real_cluster.steps.kinds.creating import MissingPart, NewVmStep, list_missing_parts
from hvgui.real_cluster.steps.kinds.importing import find_new_vm
from hvgui.real_cluster.steps.step_list import ExecutedStep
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
    goal = step.sent.goal
    if goal.kind is not RealStepKind.NEW_VM or step.end is None or step.end.cause is StepCause.NOT_SENT:
        return None
    vm = find_new_vm(goal, cluster.vms.values())
    if vm is None or is_only_polled(cluster, vm.id):
        return None
    if has_reading_missed(cluster, NewVmStep.settings_topics, vm.owner, vm.id):
        return None
    has_reached_last = step.answer is not None and _LAST_COMMAND in step.answer.error_id.replace("-", "")
    return UnfinishedVm(vm, tuple(list_missing_parts(goal, vm)), may_lack_more=not has_reached_last)
