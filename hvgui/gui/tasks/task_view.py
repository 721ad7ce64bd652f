"""The table of tasks."""

from __future__ import annotations

from PySide6.QtWidgets import QWidget

from hvgui.gui.look.translate import tr
from hvgui.gui.tables.newest_first import ListTools
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.tasks.task_model import TaskModel


class TaskView(TableView):
    """A table with links that cancel tasks."""

    def __init__(self, model: TaskModel, parent: QWidget | None = None) -> None:
        super().__init__(model, parent)
        self.cancel_wanted = self.pressed_link
        """Emitted with the Ref of a task."""
        self.tools = ListTools(self, model, tr("Filter tasks"), "tasks")
        """Shown beside the title of the list."""
        self.tools.search.textChanged.connect(model.set_filter)
