"""Shows the steps and graphs of a migration beside the VM's screen."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QCheckBox, QFrame, QHBoxLayout, QLabel, QPushButton, QSizePolicy, QVBoxLayout, QWidget

from hvgui.cluster.tasks import TaskKind, TaskState
from hvgui.gui.graphs.course_panel import course_of, forecast_course
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.pass_chart import PassChart, bars_of, with_forecast
from hvgui.gui.kit.boxes import vbox
from hvgui.gui.kit.step_list import StepList
from hvgui.gui.kit.wrapped_label import WrappedLabel
from hvgui.gui.look.translate import tr
from hvgui.gui.model.migration_steps import steps_of
from hvgui.gui.model.slow_motion import SlowMotion
from hvgui.gui.model.states import TASK_KINDS
from hvgui.gui.model.wording import node_name, rough_time_left

if TYPE_CHECKING:
    from hvgui.cluster.tasks import Task
    from hvgui.gui.model.cluster_view import ClusterView

_WIDTH = 488
_MOST_ROOM = 100
"""The passes take the remaining space. If there are none, the space below the steps stays empty."""
_ROW = 26
_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
_RIGHT = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
_CENTER = int(Qt.AlignmentFlag.AlignCenter)


class MigrationPanel(QFrame):
    """Created when the VM first migrates while its console is open."""

    cancel_wanted = Signal()
    """Emitted with the running migration to cancel."""

    def __init__(self, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setProperty("role", "card")
        self.setFixedWidth(_WIDTH)
        self._cluster_view = cluster_view
        self._title, self._left = QLabel(self), QLabel(self)
        for label, name in ((self._title, "console migration"), (self._left, "console time left")):
            label.setObjectName(name)
            label.setProperty("role", "strong")
        self._title.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.steps = StepList(self)
        self.passes = PassChart(self)
        heading = QLabel(tr("Memory to copy in each pass"), self)
        heading.setProperty("role", "section")
        note = WrappedLabel(
            tr("Filled: sent. Pale: remaining. The last bar is sent while the virtual machine is paused."), self
        )
        note.setProperty("role", "muted")
        self.cancel = QPushButton(tr("Cancel migration"), self)
        self.cancel.setObjectName("cancel migration")
        self.cancel.setAutoDefault(False)
        self.cancel.clicked.connect(self.cancel_wanted)
        self.slow: SlowMotion | None = None
        self.slow_tick = QCheckBox(tr("&Slow motion for the last second"), self)
        self.slow_tick.setObjectName("console slow motion")
        self.slow_tick.toggled.connect(self._slow_down)
        top = QHBoxLayout()
        top.addWidget(self._title, 1)
        top.addWidget(self._left)
        bottom = QHBoxLayout()
        bottom.addWidget(self.slow_tick)
        bottom.addStretch(1)
        bottom.addWidget(self.cancel)
        column = QVBoxLayout(self)
        column.setContentsMargins(16, 12, 16, 12)
        column.setSpacing(8)
        column.addLayout(top)
        column.addWidget(self.steps)
        self._about_passes = QWidget(self)
        self._about_passes.setLayout(vbox(heading, (self.passes, 1), note, margins=0, spacing=8))
        column.addWidget(self._about_passes, _MOST_ROOM)
        column.addStretch(1)
        column.addLayout(bottom)

    def _slow_down(self, is_on: bool) -> None:
        if self.slow is not None:
            self.slow.turn(is_on)

    def rest(self) -> None:
        """Stop following the migration, and reset the speed of the clock."""
        if self.slow is not None:
            self.slow.rest()

    def show_task(self, task: Task) -> None:
        """Show the current state of a migration."""
        view = self._cluster_view
        if self.slow is None:
            self.slow = SlowMotion(view.bridge, task.vm, self)
            self.slow.turn(self.slow_tick.isChecked())
        self.slow_tick.setVisible(task.kind is TaskKind.LIVE_MIGRATION)
        kind, target = tr(TASK_KINDS[task.kind]), node_name(view.cluster, task.target)
        self._title.setText(tr("{kind} to {node}", kind=kind, node=target))
        self._left.setText(rough_time_left(view.progress.get(task.id)))
        self.steps.show_steps(steps_of(view, task))
        self._show_passes(task)
        self.cancel.setEnabled(task.can_cancel)
        self.cancel.setToolTip(
            "" if task.can_cancel else tr("This migration can't be canceled because its last step is in progress.")
        )

    def _show_passes(self, task: Task) -> None:
        bridge, cluster = self._cluster_view.bridge, self._cluster_view.cluster
        forecast = forecast_course(history_of(bridge).migrations.forecast_of(task.id), task.vm, cluster.profile.timings)
        bars = with_forecast(bars_of(course_of(bridge, task)), bars_of(forecast, is_forecast=True))
        self.passes.show_passes(bars)
        self._about_passes.setVisible(task.kind is TaskKind.LIVE_MIGRATION)

    def show_end(self, task: Task, words: str) -> None:
        """Show the steps of a finished migration, or how far a failed one got."""
        self._show_passes(task)
        if task.state is TaskState.SUCCEEDED:
            self.steps.finish()
        self._title.setText(words)
        self._left.setText("")
        self.cancel.setEnabled(False)
        self.cancel.setToolTip(tr("No migration is in progress."))
