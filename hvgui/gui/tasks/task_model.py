"""The model of the task list: running tasks first, then the newest. Finished tasks keep their results."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import chain, islice

from PySide6.QtCore import QObject

from hvgui.cluster.ids import TaskId
from hvgui.cluster.operations import Operation
from hvgui.cluster.tasks import Task
from hvgui.gui.look.translate import tr
from hvgui.gui.model.cluster_view import ClusterView, Refresh
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.tables.newest_first import NewestFirst
from hvgui.gui.tasks.task_columns import TASK_TABLE, TaskRow, status_of, what_of

KEPT = 1000
"""Maximum number of finished tasks in the list."""


class TaskModel(NewestFirst):
    """One row per task, with its Ref."""

    def __init__(self, cluster_view: ClusterView, parent: QObject | None = None) -> None:
        super().__init__(TASK_TABLE, cluster_view, parent)
        self._cluster_view = cluster_view
        self._tasks: dict[TaskId, TaskRow] = {}
        """Oldest first."""
        self._take_world()
        cluster_view.refreshed.connect(self.follow)

    @property
    def name(self) -> str:
        return "tasks"

    def newest(self) -> Iterable[Ref]:
        newest = [(task, row.task.state.has_ended) for task, row in reversed(self._tasks.items())]
        under_way = (task for task, has_ended in newest if not has_ended)
        return (Ref(Kind.TASK, task) for task in chain(under_way, (task for task, has_ended in newest if has_ended)))

    def record(self, row: Ref) -> TaskRow | None:
        return self._tasks.get(row.task)

    def task_of(self, ref: Ref) -> Task | Operation | None:
        """Return the task with this number, or None if it is no longer in the list."""
        row = self.record(ref)
        return None if row is None else row.task

    @property
    def under_way(self) -> int:
        """Return the tasks that are queued or running."""
        return sum(not row.task.state.has_ended for row in self._tasks.values())

    def written(self) -> tuple[tuple[str, str, str], ...]:
        """Return the name, task and status of every row as text."""
        rows = (self._tasks[ref.task] for ref in self.newest())
        view = self._cluster_view
        return tuple((row.name, what_of(view, row), status_of(view, row)) for row in rows)

    def follow(self, refresh: Refresh) -> None:
        """Add new tasks at the top, and update the others in place."""
        if refresh.replaced:
            self._take_world()
        running = self._cluster_view.cluster.tasks
        news: list[Task | Operation] = [running[one] for one in refresh.tasks if one in running]
        news += refresh.ended_tasks
        if refresh.things:
            news += self._changed_operations()
        self.note_new(len({task.id for task in news} - self._tasks.keys()))
        for task in sorted(news, key=lambda task: task.id):
            before = self._tasks.get(task.id)
            self._tasks[task.id] = TaskRow(task, before.name if before is not None else self._name_of(task))
        if news:
            self._drop_oldest()
            self.rearrange()
        changed = {task.id for task in news}
        self.tell(number for number, ref in enumerate(self._rows) if ref.task in changed or self._is_under_way(ref))

    def _is_under_way(self, ref: Ref) -> bool:
        row = self.record(ref)
        return row is not None and not row.task.state.has_ended

    def _take_world(self) -> None:
        """Show the tasks of another moment: those that were running and those that had finished."""
        ended = self._cluster_view.bridge.opening_ended
        rows = {one.task.id: TaskRow(one.task, one.vm_name or self._name_of(one.task)) for one in ended}
        present: tuple[Task | Operation, ...] = (*self._cluster_view.cluster.tasks.values(), *self._operations())
        rows |= {task.id: TaskRow(task, self._name_of(task)) for task in present}
        self._tasks = dict(sorted(rows.items()))
        self.reset()

    def _operations(self) -> tuple[Operation, ...]:
        """Return the running and finished operations of the cluster."""
        operations = self._cluster_view.cluster.operations
        return (*operations.ended, *operations.running)

    def _changed_operations(self) -> list[Operation]:
        """Return operations that are new or have changed. Those older than every row were dropped."""
        oldest = next(iter(self._tasks), -1)
        return [
            one for one in self._operations() if one.id >= oldest and self.task_of(Ref(Kind.TASK, one.id)) is not one
        ]

    def _drop_oldest(self) -> None:
        surplus = len(self._tasks) - KEPT - self.under_way
        ended = (one for one, row in self._tasks.items() if row.task.state.has_ended)
        for one in tuple(islice(ended, max(0, surplus))):
            del self._tasks[one]

    def _name_of(self, task: Task | Operation) -> str:
        if isinstance(task, Operation):
            return task.subject
        vm = self._cluster_view.cluster.vms.get(task.vm)
        return vm.name if vm is not None else tr("VM {number}", number=int(task.vm))
