"""The forms that take, apply and delete checkpoints."""

import dataclasses

from hvgui.cluster.records.snapshots import deleted, mergeable, shown
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.jobs.dialogs.form import JobForm
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.fields import check_box, choice, text
from hvgui.lab.drafts.draft import Draft
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.snapshots import (
    LONGEST_NAME,
    ApplySnapshot,
    DeleteSnapshot,
    MergeSnapshots,
    RevertVm,
    TakeSnapshot,
)

_MAX_NAMED = 4
_NONE = 0
"""Stands for no checkpoint. In Delete, it stands for those that only have to be merged."""


class TakeForm(JobForm):
    """Of several VMs, those that can't have a checkpoint are named and skipped."""

    def __init__(self, context: CommandContext, vms: tuple[VmId, ...]) -> None:
        self._vms = vms
        first = context.cluster.vms[vms[0]].name
        example = counted(len(vms), "{vm} and the time", "VM name and the time", vm=first)
        self._name = text("snapshot name", tr("&Name"), "", example=example, most=LONGEST_NAME)
        title = counted(len(vms), "Take snapshot of {vm}", "Take snapshots of {count} virtual machines", vm=first)
        about = counted(
            len(vms),
            "Take a snapshot of {vm} as it is now.",
            "Take a snapshot of each virtual machine as it is now.",
            vm=first,
        )
        super().__init__(context, title, "name snapshot", (Explanation(about, role="strong"), self._name))

    def requests(self) -> list[TakeSnapshot]:
        return [TakeSnapshot(vm, self._name.value) for vm in self._vms if vm in self.cluster.vms]

    def completed(self, draft: Draft) -> Draft:
        draft = dataclasses.replace(draft, confirmation_text=self._name.value)
        possible = tuple(check for check in draft.checks if not blockers(check.problems))
        if not possible or not draft.obstacle:
            return draft
        return dataclasses.replace(draft, requests=tuple(check.request for check in possible), obstacle="")

    def fill_from(self, request: Request) -> None:
        if isinstance(request, TakeSnapshot):
            self._name.value = request.name

    def propose_another(self) -> None:
        self._name.value = ""


def _names(vm: VirtualMachine) -> dict[int, str]:
    return {checkpoint.id: checkpoint.name for checkpoint in shown(vm.snapshots)}


class ApplyForm(JobForm):
    """Returns a VM to a checkpoint, optionally taking one of the current state first."""

    def __init__(self, context: CommandContext, vm: VirtualMachine, checkpoint: int, *, is_revert: bool) -> None:
        self._vm = vm
        self._is_revert = is_revert
        selected = checkpoint or vm.base_snapshot or max(self._choices())
        self._checkpoint = choice("snapshot", tr("&Snapshot"), selected, self._choices())
        self.takes_first = check_box("take first", tr("&Take a snapshot of the current state first"), False)
        title = tr("Apply snapshot to {vm}", vm=vm.name)
        if is_revert:
            title = tr("Revert {vm}", vm=vm.name)
        super().__init__(context, title, "apply snapshot", (self._checkpoint, self.takes_first))

    def _choices(self) -> dict[int, str]:
        return _names(self._vm) or {_NONE: tr("None available")}

    def requests(self) -> list[Request]:
        vm = self._vm = self.cluster.vms.get(self._vm.id, self._vm)
        checkpoint = self._checkpoint.value
        if self._is_revert and checkpoint == vm.base_snapshot and not self.takes_first.value:
            return [RevertVm(vm.id)]
        return [ApplySnapshot(vm.id, checkpoint, self.takes_first.value)]

    def renew_choices(self) -> None:
        self._vm = self.cluster.vms[self._vm.id]
        self._checkpoint.offer(self._choices())


class DeleteForm(JobForm):
    """Deletes a checkpoint or its subtree, or merges the files of those that are deleted already."""

    def __init__(self, context: CommandContext, vm: VirtualMachine, checkpoint: int, *, with_subtree: bool) -> None:
        self._vm = vm
        if checkpoint == _NONE and mergeable(vm.snapshots, vm.current_snapshot) is None:
            checkpoint = vm.base_snapshot or max(self._choices())
        self._checkpoint = choice("snapshot", tr("&Snapshot"), checkpoint, self._choices())
        self._subtree = check_box(
            "subtree",
            tr("Also delete the &later snapshots below it"),
            with_subtree,
            shown=lambda: self._checkpoint.value != _NONE,
        )
        title = tr("Delete snapshot of {vm}", vm=vm.name)
        super().__init__(context, title, "delete snapshot", (self._checkpoint, self._subtree))

    def _choices(self) -> dict[int, str]:
        names = _names(self._vm)
        if deleted(self._vm.snapshots):
            return {_NONE: tr("Merge the deleted ones"), **names}
        return names or {_NONE: tr("None available")}

    def requests(self) -> list[Request]:
        if self._checkpoint.value == _NONE:
            return [MergeSnapshots(vm=self._vm.id)]
        return [DeleteSnapshot(self._vm.id, self._checkpoint.value, self._subtree.value)]

    def renew_choices(self) -> None:
        self._vm = self.cluster.vms[self._vm.id]
        self._checkpoint.offer(self._choices())
