"""Dialogs that take, apply, rename and delete checkpoints and show their settings."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from PySide6.QtCore import Qt
from PySide6.QtGui import QPalette
from PySide6.QtWidgets import QWidget

from hvgui.cluster.records.snapshots import by_id, taken_text
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.commands.opens import import_named
from hvgui.gui.features.vms.checkpoints.answer import (
    ChainStep,
    CheckpointAnswer,
    chain_of_applying,
    chain_of_deleting,
    chain_of_taking,
)
from hvgui.gui.features.vms.checkpoints.tree import settings_lines
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import Explanation, WrappedLabel
from hvgui.gui.widgets.dialogs import PageDialog
from hvgui.gui.widgets.forms.fields import check_box, text
from hvgui.gui.widgets.forms.form_page import ReadingPage
from hvgui.gui.widgets.forms.request_page import RequestPage, Requests
from hvgui.requests.core.problems import blockers
from hvgui.requests.core.request import Request
from hvgui.requests.vms.settings import takes_disks_alone
from hvgui.requests.vms.snapshots import (
    LONGEST_NAME,
    ApplySnapshot,
    DeleteSnapshot,
    RenameSnapshot,
    RevertVm,
    TakeSnapshot,
)

_MAX_NAMED = 4
_WIDTH, _LINES = 720, 23
"""In pixels, and in lines of text: enough for the findings that a forecast adds."""


class CheckpointPage(RequestPage):
    """Laid out like a confirmation: a question, the answer with a picture, and then the few fields."""

    def __init__(
        self,
        context: CommandContext,
        vm: VmId,
        said: tuple[str, str, str],
        rows: Sequence[QWidget],
        requests: Requests,
        says: Callable[[], Sequence[str]],
        chain: Callable[[VirtualMachine], Sequence[ChainStep]],
    ) -> None:
        """`said`: the title, the name of the page and the main button. `says` returns the sentence and notes."""
        title, name, verb = said
        self._vm, self._chain = vm, chain
        self.answer: CheckpointAnswer | None = None
        super().__init__(context, title, rows, requests, name=name, verb=verb, vms=(vm,), advises=False)
        self.forecast = self.answer = CheckpointAnswer(context, self, says)
        self.setAutoFillBackground(True)
        self.setBackgroundRole(QPalette.ColorRole.Base)
        self.column.insertWidget(0, WrappedLabel(tr("{title}?", title=title), self, role="title"))
        # The fields stand above the answer, so that they don't move when a forecast arrives.
        self.column.insertWidget(2, self.answer, 100)
        self.setMinimumHeight(_LINES * self.fontMetrics().lineSpacing())
        self.min_width = _WIDTH
        self.recheck()

    def advise(self, warnings: Sequence[str]) -> None:
        """Show the warnings as findings, and the picture for the current choices."""
        super().advise(warnings)
        if self.answer is not None and self._vm in self.context.cluster.vms:
            self.answer.picture.show_steps(self._chain(self.context.cluster.vms[self._vm]))
            self.answer.show_warnings(warnings)


def take_snapshot(vm: VmId, context: CommandContext) -> RequestPage:
    """Return the dialog that takes a checkpoint. The default name is the VM's name and the time."""
    record = context.cluster.vms[vm]
    name = text(
        "snapshot name", tr("&Name"), "", example=tr("{vm} and the current time", vm=record.name), most=LONGEST_NAME
    )
    says = [tr("You will be able to return {vm} to its current state.", vm=record.name)]
    if takes_disks_alone(context.cluster, record):
        words = "This is a production checkpoint without memory. If you apply it, {vm} will be off."
        says.append(tr(words, vm=record.name))
    elif record.state.holds_memory:
        says.append(
            tr("Its memory ({size}) is saved while it keeps running.", size=format_bytes(record.assigned_bytes))
        )
    return CheckpointPage(
        context,
        vm,
        (tr("Take snapshot of {vm}", vm=record.name), "name snapshot", tr("Take snapshot")),
        (name,),
        lambda: (TakeSnapshot(vm, name.value),),
        lambda: says,
        lambda now: chain_of_taking(now, name.value),
    )


def take_snapshots(vms: tuple[VmId, ...], context: CommandContext) -> RequestPage:
    """Return the dialog for several VMs. Those that can't have a checkpoint are listed and skipped."""
    cluster = context.cluster
    name = text(
        "snapshot name", tr("&Name"), "", example=tr("The name of each VM and the current time"), most=LONGEST_NAME
    )

    def refused() -> dict[VmId, str]:
        found = {vm: blockers(TakeSnapshot(vm).check(cluster)) for vm in vms if vm in cluster.vms}
        return {vm: str(problems[0]) for vm, problems in found.items() if problems}

    def requests() -> tuple[TakeSnapshot, ...]:
        out = refused()
        wanted = tuple(TakeSnapshot(vm, name.value) for vm in vms if vm in cluster.vms and vm not in out)
        if not wanted:
            raise ValueError(next(iter(out.values()), tr("these virtual machines are no longer in the cluster")))
        return wanted

    def left_out() -> tuple[str, str]:
        return "\n".join(list(refused().values())[:_MAX_NAMED]), "warning"

    title = counted(len(vms), "Take snapshot of {count} virtual machine", "Take snapshots of {count} virtual machines")
    about = tr("Keeps the current state of each virtual machine's disks. New data is written to differencing disks.")
    rows = (name, Explanation(left_out, name="left out"))
    return RequestPage(context, title, rows, requests, name="name snapshot", verb=tr("Take snapshots"), about=about)


class ApplyPage(CheckpointPage):
    """Reverts a VM to a checkpoint, optionally taking one of the current state first."""

    def __init__(self, vm: VmId, snapshot: int, context: CommandContext, *, reverts: bool = False) -> None:
        record = context.cluster.vms[vm]
        one = by_id(record.snapshots)[snapshot]
        self.takes_first = first = check_box("take first", tr("&Take a snapshot of the current state first"), False)

        def requests() -> tuple[Request, ...]:
            now = context.cluster.vms.get(vm)
            is_current = reverts and now is not None and now.current_snapshot == snapshot
            return (RevertVm(vm) if is_current and not first.value else ApplySnapshot(vm, snapshot, first.value),)

        title = tr("Revert {vm}" if reverts else "Apply snapshot to {vm}", vm=record.name)
        words = "{vm} will return to its state in '{name}', taken at {moment}."
        says = (tr(words, vm=record.name, name=one.name, moment=taken_text(one)),)
        super().__init__(
            context,
            vm,
            (title, "apply snapshot", tr("Revert") if reverts else tr("Apply")),
            (first,),
            requests,
            lambda: says,
            lambda now: chain_of_applying(now, snapshot, takes_first=first.value),
        )


def rename_snapshot(vm: VmId, snapshot: int, context: CommandContext) -> RequestPage:
    """Return the dialog that renames a checkpoint."""
    now = by_id(context.cluster.vms[vm].snapshots)[snapshot].name
    name = text("snapshot name", tr("&Name"), now, most=LONGEST_NAME)
    return RequestPage(
        context,
        tr("Rename snapshot"),
        (name,),
        lambda: (RenameSnapshot(vm, snapshot, name.value),),
        name="rename snapshot",
        verb=tr("Rename"),
        vms=(vm,),
    )


def delete_snapshot(vm: VmId, snapshot: int, context: CommandContext, *, subtree: bool) -> RequestPage:
    """Return the dialog that deletes a checkpoint or a subtree, and explains what happens to the files."""
    request = DeleteSnapshot(vm, snapshot, subtree)
    record = context.cluster.vms[vm]
    words = "{vm} keeps its current state, but can't return to '{name}' anymore."
    says = (tr(words, vm=record.name, name=by_id(record.snapshots)[snapshot].name),)
    return CheckpointPage(
        context,
        vm,
        (request.title(context.cluster), "delete snapshot", tr("Delete")),
        (),
        lambda: (request,),
        lambda: says,
        lambda now: chain_of_deleting(now, snapshot, subtree=subtree),
    )


def snapshot_settings(vm: VmId, snapshot: int, context: CommandContext) -> PageDialog:
    """Return a page that shows the settings in a checkpoint."""
    one = by_id(context.cluster.vms[vm].snapshots)[snapshot]
    page = ReadingPage(tr("Settings of '{name}'", name=one.name), "", "snapshot settings")
    for caption, words in settings_lines(context.cluster, context.cluster.vms[vm], one):
        label = WrappedLabel(words)
        label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        page.form.addRow(caption, label)
    return PageDialog(page, context.parent)


def open_snapshot_dialog(what: str, vm: VmId, snapshot: int, context: CommandContext) -> None:
    """Open the dialog of a command for a VM's checkpoint, or for the VM's current state if it is 0."""
    if vm not in context.cluster.vms:
        return
    match what:
        case "take" if context.is_following and context.bridge is not None:
            context.bridge.want_step(TakeSnapshot(vm))
        case "take":
            take_snapshot(vm, context).open()
        case "rename":
            rename_snapshot(vm, snapshot, context).open()
        case "settings":
            snapshot_settings(vm, snapshot, context).open()
        case "apply":
            ApplyPage(vm, snapshot, context).open()
        case "export":
            import_named("features.vms.import_export.export_dialog:export_vms")((vm,), context, snapshot).show()
        case "revert":
            ApplyPage(vm, context.cluster.vms[vm].current_snapshot, context, reverts=True).open()
        case _:
            delete_snapshot(vm, snapshot, context, subtree=what == "subtree").open()
