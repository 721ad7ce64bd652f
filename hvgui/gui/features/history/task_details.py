"""Follows a task that no job's dialog can show, such as a start or a failover: its times, its end and its events."""

from collections.abc import Iterable

from PySide6.QtWidgets import QTreeWidgetItem

from hvgui.cluster.records.events import Event
from hvgui.cluster.records.tasks import Operation, Task, TaskState
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.history.task_list import TaskRow, ref_of_operation, status_of, task_values, what_of
from hvgui.gui.jobs.phase import phase_of_task
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.figures import is_task_assumed
from hvgui.gui.model.labels.states import TASK_STATES
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.model.objects import Ref, vm_ref
from hvgui.gui.model.terms import clock_text
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import WrappedLabel, selectable
from hvgui.gui.widgets.form_dialog import SMALL_SIZE, AnswerPage, FormDialog
from hvgui.gui.widgets.forms.lists import listing

_CAPTIONS = (
    "Task",
    "State",
    "Reason",
    "Message",
    "From",
    "Network",
    "Requested",
    "Started",
    "Finished",
    "Duration",
    "Result",
)


def task_lines(view: ClusterView, row: TaskRow) -> tuple[tuple[str, str], ...]:
    """Return captions with their values. Unknown values are left out."""
    task = row.task
    cluster = view.cluster
    lines = [(tr("Task"), what_of(view, row)), (tr("State"), tr(TASK_STATES[task.state]))]
    has_figures = isinstance(task, Task) and task.result is not None
    if task.state is TaskState.FAILED:
        lines.append((tr("Reason"), status_of(view, row)))
    elif task.message and not has_figures:
        lines.append((tr("Message"), status_of(view, row)))
    began_ns = task.started_ns if isinstance(task, Task) else task.asked_ns
    if isinstance(task, Task):
        lines.append((tr("From"), node_name(cluster, task.source)))
        if task.network is not None and task.network in cluster.networks:
            lines.append((tr("Network"), cluster.networks[task.network].name))
    for caption, moment_ns in (("Requested", task.asked_ns), ("Started", began_ns), ("Finished", task.ended_ns)):
        if moment_ns is not None:
            lines.append((tr(caption), clock_text(moment_ns)))
    if began_ns is not None and task.ended_ns is not None:
        duration = format_seconds(max(0.0, in_seconds(task.ended_ns - began_ns)))
        lines.append((tr("Duration"), marked(duration, is_task_assumed(cluster, task))))
    if isinstance(task, Task) and task.result is not None:
        figures = task_values(task.result, is_counted=counts_clients(cluster, (task.vm,)))
        lines.append((tr("Result"), marked(figures, is_task_assumed(cluster, task))))
    return tuple((caption, value) for caption, value in lines if value)


class TaskDetails(AnswerPage):
    """The page with a task's times, result and events, updated while the task runs."""

    opening_size = SMALL_SIZE

    def __init__(self, view: ClusterView, row: TaskRow, events: Iterable[Event]) -> None:
        self._log = listing("task events", tr("Events"), (tr("Time"), tr("Event")))
        super().__init__(row.name, "task details", (), self._log)
        self._view = view
        self._row = row
        self._values: dict[str, WrappedLabel] = {}
        for caption in map(tr, _CAPTIONS):
            label = self._values[caption] = selectable(WrappedLabel())
            label.setAccessibleName(caption)
            self.form.addRow(caption, label)
        self._add_events(events)
        self._show_task()
        view.refreshed.connect(self._show_task)
        view.bridge.events_arrived.connect(self._add_events)

    def _show_task(self) -> None:
        previous = self._row.task
        current = self._view.bridge.task_log.find(previous.id) or self._view.cluster.operations.found(previous.id)
        if current is not None and current.asked_ns == previous.asked_ns:
            self._row = TaskRow(current, self._row.name)
        lines = dict(task_lines(self._view, self._row))
        if current is None and not previous.state.has_ended:
            lines[tr("State")] = tr("Not requested at the moment that is shown")
        for caption, label in self._values.items():
            label.setText(lines.get(caption, ""))
            self.form.setRowVisible(label, caption in lines)
        sentence = f"{lines[tr('Task')]}: {lines[tr('State')]}. {lines.get(tr('Reason'), '')}"
        self.answer.show_sentence(sentence.strip(), phase_of_task(self._row.task).rating)

    def _add_events(self, events: Iterable[Event]) -> None:
        for event in events:
            if event.task == self._row.task.id:
                item = QTreeWidgetItem(self._log, [clock_text(event.time_ns), event.message])
                item.setToolTip(1, event.message)


def open_task_details(view: ClusterView, row: TaskRow, events: Iterable[Event], context: CommandContext) -> FormDialog:
    """Open the details, with a button that shows the task's object."""
    page = TaskDetails(view, row, events)
    dialog = FormDialog(page, context.parent)
    about = _object_of(view, row.task)
    if about is not None:
        title = tr("Show {name}", name=escape_mnemonic(row.name))

        def show() -> None:
            dialog.accept()
            context.window.reveal(about)

        dialog.buttons.add(title, "show object", show, left=True)
    dialog.open()
    return dialog


def _object_of(view: ClusterView, task: Task | Operation) -> Ref | None:
    if isinstance(task, Operation):
        return ref_of_operation(view.cluster, task)
    return vm_ref(task.vm) if task.vm in view.cluster.vms else None
