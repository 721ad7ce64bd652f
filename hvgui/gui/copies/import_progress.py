"""Follows imports from their requests until their VMs run, and lists them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from math import inf

from PySide6.QtCore import QObject
from PySide6.QtWidgets import QTreeWidget, QTreeWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.tasks import Task, TaskKind, TaskState
from hvgui.cluster.units import format_bytes
from hvgui.gui.copies.copy_plan import PlannedCopy
from hvgui.gui.kit.boxes import hbox, spring, vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.listing import listing
from hvgui.gui.look.icons import icon
from hvgui.gui.look.translate import tr
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.model.followed import Followed, FollowedRuns
from hvgui.gui.model.wording import node_name
from hvgui.lab.messages.frames import Frame, Opening
from hvgui.requests.imports import CancelImport
from hvgui.requests.problems import blockers
from hvgui.requests.start_checks import start_problems


@dataclass(kw_only=True)
class ImportRun(Followed):
    """The import of one VM.

    It `is_over` when its files are complete, and `is_complete` once it has also been started.
    """

    planned: PlannedCopy
    machine: VirtualMachine | None = None
    """The VM as the cluster has it, or last had it."""
    copied_share: float = 0.0
    start: Task | None = None
    """The task that starts the VM, running or finished."""
    not_started: str = ""
    """Why the VM wasn't started."""

    @property
    def starts(self) -> bool:
        """Whether the VM is to be started."""
        return self.planned.request is not None and self.planned.request.then_start

    @property
    def is_copying(self) -> bool:
        """Whether it can be canceled."""
        return self.task is not None and not self.is_over

    @property
    def is_complete(self) -> bool:
        """Whether the import and the start have both finished."""
        if not (self.went_well and self.starts):
            return self.is_over
        return bool(self.not_started) or (self.start is not None and self.start.state.has_ended)

    @property
    def failure(self) -> str:
        """Why there is no VM, or why it isn't running although it should be. Empty if there is no problem so far."""
        failed = (one for one in (self.last, self.start) if one is not None and one.state.has_ended)
        messages = (f"{one.message.rstrip('.')}." for one in failed if one.state is not TaskState.SUCCEEDED)
        return self.refused or self.not_started or next(messages, "")

    @property
    def status(self) -> tuple[str, str, str]:
        """Its text in the list, with the name and the tone of an icon."""
        if self.failure:
            is_cancelled = self.last is not None and self.last.state is TaskState.CANCELLED
            return (self.failure, "x", "muted") if is_cancelled else (self.failure, "circle-x", "bad")
        if self.is_complete:
            return (tr("Started") if self.starts else tr("Added"), "circle-check", "good")
        copying = tr("Copying: {percent} %", percent=int(100 * self.copied_share))
        return (tr("Starting") if self.is_over else copying, "hourglass", "muted")


class ImportRuns(FollowedRuns):
    """Sends all imports in their order."""

    def __init__(self, bridge: Bridge, copies: Sequence[PlannedCopy], parent: QObject) -> None:
        self.runs = [ImportRun(name=one.name, request=one.request, planned=one) for one in copies]
        super().__init__(bridge, self.runs, parent)
        self.was_undone = False
        """Whether the lab has returned to a moment before all requests."""
        self._starts: dict[int, Task] = {}

    @property
    def are_complete(self) -> bool:
        """Whether all imports and starts have finished."""
        return all(run.is_complete for run in self.runs)

    def cancel(self, runs: Sequence[ImportRun]) -> None:
        """Cancel some of the imports. Refusals are shown as a notice in the window."""
        for run in runs:
            if run.task is not None and run.is_copying:
                self._bridge.submit(CancelImport(task=run.task))

    def _take_ended(self, tasks: tuple[Task, ...]) -> None:
        super()._take_ended(tasks)
        # At a high speed, a start may have ended before the answer to its import has arrived.
        for task in tasks:
            if task.kind is TaskKind.START and not self.are_complete:
                self._starts.setdefault(task.vm, task)

    def _look(self, news: object) -> None:
        super()._look(news)
        if self._is_past:
            return
        cluster = self._bridge.cluster
        progress = {one.task: one for one in news.migrations} if isinstance(news, Frame) else {}
        for run in self.runs:
            if run.last is None or run.refused:
                continue
            if run.machine is None or not run.is_complete:
                run.machine = cluster.vms.get(run.last.vm, run.machine)
            now = progress.get(run.last.id)
            if run.went_well:
                run.copied_share = 1.0
            elif now is not None:
                run.copied_share = now.sent_bytes / max(1, now.sent_bytes + now.rest_bytes)
            if not run.is_complete and run.went_well:
                self._look_at_start(run, cluster.vms.get(run.last.vm))

    def _look_at_start(self, run: ImportRun, vm: VirtualMachine | None) -> None:
        cluster = self._bridge.cluster
        ended = None if vm is None else self._starts.get(vm.id)
        if ended is not None and (ended.ended_ns or 0) <= self._bridge.time_ns:
            run.start = ended
        elif vm is not None and vm.task is not None:
            run.start = cluster.tasks.get(vm.task)
        elif vm is None or not vm.state.holds_memory:
            why = next(iter(blockers(start_problems(cluster, vm))), "") if vm is not None else ""
            run.not_started = tr("{vm} was added, but not started. {why}", vm=run.name, why=str(why)).strip()

    def _take_world(self, opening: Opening) -> None:
        if self._is_past:
            return
        cluster = self._bridge.cluster
        guids = {vm.guid for vm in cluster.vms.values()}
        was_cancelled = any(run.last is not None and (run.last.ended_ns or inf) < opening.time_ns for run in self.runs)
        self.was_undone = not was_cancelled and not any(
            run.planned.after is not None and run.planned.after.guid in guids for run in self.runs
        )
        self._starts = {vm: task for vm, task in self._starts.items() if (task.ended_ns or 0) <= opening.time_ns}
        for run in self.runs:
            if run.start is not None and run.start.vm not in self._starts:
                run.start = None
        super()._take_world(opening)
        self._look(None)


class ImportList(QWidget):
    """Lists the new VMs with their problems, and later with their progress."""

    def __init__(self) -> None:
        super().__init__()
        titles = (tr("Virtual machine"), tr("Node"), tr("Size"), tr("Status"))
        self.tree = listing("imports", tr("New virtual machines"), titles, self, widths=(140, 90, 70))
        self.tree.setSelectionMode(QTreeWidget.SelectionMode.ExtendedSelection)
        self.cancel_some = push_button(tr("Cancel se&lected"), "cancel chosen", parent=self)
        self.cancel_some.hide()
        self.setLayout(vbox((self.tree, 1), hbox(spring(), self.cancel_some), margins=0, spacing=4))
        self._shown: list[tuple[str, ...]] = []

    @property
    def selected_rows(self) -> list[int]:
        """The numbers of the selected VMs."""
        return sorted(index.row() for index in self.tree.selectionModel().selectedRows())

    def show_copies(self, cluster: Cluster, copies: Sequence[PlannedCopy], runs: Sequence[ImportRun]) -> None:
        """Show the plan, or the progress if there are runs. Rows keep their selection."""
        states = [run.status for run in runs] or [_planned_status(one) for one in copies]
        lines = [
            (one.name, node_name(cluster, one.after.owner) if one.after else "–", format_bytes(one.size_bytes), *state)
            for one, state in zip(copies, states, strict=True)
        ]
        if len(lines) != len(self._shown):
            self.tree.clear()
            self.tree.addTopLevelItems([QTreeWidgetItem() for _ in lines])
            self._shown = [()] * len(lines)
        for number, (line, shown) in enumerate(zip(lines, self._shown, strict=True)):
            item = self.tree.topLevelItem(number)
            if item is not None and line != shown:
                for column, text in enumerate(line[:4]):
                    item.setText(column, text)
                item.setToolTip(3, line[3])
                item.setIcon(3, icon(line[4], line[5]))
        self._shown = list(lines)
        self.cancel_some.setVisible(any(run.is_copying for run in runs))
        can_cancel = bool(runs) and any(runs[row].is_copying for row in self.selected_rows)
        self.cancel_some.setEnabled(can_cancel)
        self.cancel_some.setToolTip("" if can_cancel else tr("Select virtual machines that are being copied."))


def _planned_status(copy: PlannedCopy) -> tuple[str, str, str]:
    found = blockers(copy.problems)
    if found:
        return (str(found[0]), "circle-x", "bad")
    if copy.problems:
        return (" ".join(map(str, copy.problems)), "alert-triangle", "warning")
    return (tr("Ready"), "circle-check", "muted")
