"""The console window of a virtual machine, as in Hyper-V's Virtual Machine Connection."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QRectF, QSize, Qt, Signal
from PySide6.QtGui import QKeySequence, QPainter, QPaintEvent, QShortcut
from PySide6.QtWidgets import (
    QCheckBox,
    QDialog,
    QFrame,
    QLabel,
    QPushButton,
    QSizePolicy,
    QWidget,
)

from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.values.ids import VmId
from hvgui.gui.features.vms.console_screen import (
    Desktop,
    GuestScreen,
    ScreenKind,
    desktop_of,
    guest_screen,
    paint_screen,
)
from hvgui.gui.graphs.client_video import SIZE, PlayedVideo, paint_video, played_video
from hvgui.gui.graphs.history import history_of
from hvgui.gui.graphs.metric_panels import StreamPanel
from hvgui.gui.graphs.migration_drawing import forecast_series, series_of
from hvgui.gui.graphs.migration_scene import MigrationScene, steps_in_words
from hvgui.gui.graphs.pass_chart import PassChart, bars_of, with_forecast
from hvgui.gui.model.labels.running_jobs import time_left_text
from hvgui.gui.model.labels.states import TASK_KINDS, TASK_STATES
from hvgui.gui.model.labels.vms import node_name, vm_status
from hvgui.gui.model.migration import SlowMotion
from hvgui.gui.style.application_style import fit_on_screen, grow_on_screen
from hvgui.gui.style.icons import icon
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Gap, hbox, spring, vbox
from hvgui.gui.widgets.step_list import StepList
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import CancelMigration
from hvgui.requests.vms.lifecycle import StartVm

if TYPE_CHECKING:
    from hvgui.cluster.records.tasks import Task
    from hvgui.cluster.records.vms import VirtualMachine
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.cluster_view import ClusterView, Refresh

_FIRST_SIZE = QSize(976, 640)
_BUFFER_HEIGHT = 210
_WITH_MIGRATION = QSize(1_280, 760)

_WIDTH = 488
_MAX_ROOM = 100
"""The passes take the remaining space. If there are none, the space below the steps stays empty."""


class ConsoleWindow(QDialog):
    """Opens beside the main window. It closes with its VM and with the lab."""

    def __init__(self, vm: VmId, context: CommandContext, view: ClusterView) -> None:
        super().__init__(context.parent)
        self.setObjectName("console")
        self.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        self.setWindowFlag(Qt.WindowType.WindowMaximizeButtonHint)
        self.vm = vm
        self._context, self._view = context, view
        self._task: Task | None = None
        self.picture = PictureView(self)
        self.migration: MigrationPanel | None = None
        self.screen_button = self._choice("guest screen", tr("Guest screen"), "device-desktop")
        self.video_button = self._choice("client video", tr("Client video"), "video")
        self.start = self._button("console start", tr("Start"), "player-play")
        self.sign_in = self._button("console sign in", tr("Ctrl+Alt+Del"), "keyboard")
        self.migrate = self._button("console migrate", tr("Migrate..."), "transfer")
        self.migrate.setToolTip(tr("Moves the virtual machine to another node, with a forecast (Ctrl+M)"))
        self.full_screen = self._button("console full screen", tr("Full screen"), "")
        self.standing = QLabel(self)
        self.standing.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.standing.setAlignment(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
        self.standing.setWordWrap(True)
        self.standing.setObjectName("console standing")
        self.standing.setProperty("role", "strong")
        self.screen_button.setChecked(True)
        self._lay_out()
        self._connect()
        self.resize(_FIRST_SIZE)
        fit_on_screen(self)
        self.refresh()

    def refresh(self) -> None:
        """Update everything."""
        vm = self._view.cluster.vms.get(self.vm)
        if vm is None:
            self.close()
            return
        self.setWindowTitle(tr("{name} - Console", name=vm.name))
        self._follow_migration(vm)
        self._show_buttons(vm)
        video = played_video(self._view.bridge, self.vm) if self.video_button.isChecked() else None
        if video is not None:
            self.picture.show_video(video)
            return
        screen = guest_screen(self._view, vm)
        if screen.kind is not ScreenKind.GUEST:
            self.picture.is_signed_in = False
        self.picture.show_screen(screen, desktop_of(self._view, vm))

    def press_keys(self) -> None:
        """Send Ctrl+Alt+Del to the guest, which signs in or out."""
        if self.sign_in.isEnabled():
            self.picture.is_signed_in = not self.picture.is_signed_in
            self.refresh()

    # Contents

    def _show_buttons(self, vm: VirtualMachine) -> None:
        plays = vm.clients.video is not None
        if not plays:
            self.screen_button.setChecked(True)
        self.video_button.setEnabled(plays)
        self.video_button.setToolTip(
            tr("Shows the video that a client plays from this virtual machine.")
            if plays
            else tr("No client plays a video from {name}. To add one, use Change clients.", name=vm.name)
        )
        problems = blockers(StartVm(self.vm).check(self._view.cluster))
        reason = self._context.past_reason or (str(problems[0]) if problems else "")
        self.start.setVisible(not vm.state.holds_memory)
        self.start.setEnabled(not reason)
        self.start.setToolTip(reason)
        screen = guest_screen(self._view, vm)
        can_type = screen.kind is ScreenKind.GUEST and not screen.is_frozen and self.screen_button.isChecked()
        self.sign_in.setVisible(vm.state.holds_memory)
        self.sign_in.setEnabled(can_type)
        self.sign_in.setToolTip(
            tr("Signs in to the guest or out again (Ctrl+Alt+End)")
            if can_type
            else tr("The guest doesn't accept input in its current state.")
        )

    def _follow_migration(self, vm: VirtualMachine) -> None:
        cluster = self._view.cluster
        task = cluster.tasks.get(vm.task) if vm.task is not None else None
        where = node_name(cluster, vm.owner)
        if task is None or not task.kind.is_migration:
            self.standing.setText(tr("{state} on {node}", state=vm_status(cluster, vm), node=where))
            return
        target = node_name(cluster, task.target)
        self.standing.setText(
            tr("{state} on {node}, moving to {target}", state=vm_status(cluster, vm), node=where, target=target)
        )
        self._task = task
        if self.migration is None:
            self._add_migration()
        if self.migration is not None:
            self.migration.show_task(task)

    def _add_migration(self) -> None:
        self.migration = MigrationPanel(self._view, self)
        self.migration.cancel_wanted.connect(self._cancel)
        self._middle.addWidget(self.migration)
        vm = self._view.cluster.vms.get(self.vm)
        if vm is not None and vm.clients.video is not None:
            buffer = StreamPanel(self._view.bridge, self.vm, self)
            buffer.setFixedHeight(_BUFFER_HEIGHT)
            self._left.addWidget(buffer)
        if not self.isMaximized() and not self.isFullScreen():
            grow_on_screen(self, _WITH_MIGRATION)

    def _follow(self, refresh: Refresh) -> None:
        ended = next(
            (task for task in refresh.ended_tasks if self._task is not None and task.id == self._task.id), None
        )
        if ended is not None and self.migration is not None:
            state = tr(TASK_STATES[ended.state])
            why = f": {ended.message}" if ended.state is not TaskState.SUCCEEDED and ended.message else ""
            words = tr("Migration: {state}", state=state) + why
            self.migration.show_end(ended, words)
        self.refresh()

    # Commands

    def _start(self) -> None:
        self._context.submit((StartVm(self.vm),))

    def _migrate(self) -> None:
        """Open the Migrate dialog, which also says why if the VM can't move."""
        if self.isFullScreen():
            self.showNormal()
        self._context.window.ask_migration((self.vm,), TaskKind.LIVE_MIGRATION, None)

    def _cancel(self) -> None:
        if self._task is not None:
            self._context.submit((CancelMigration(self._task.id),))

    def _turn_full(self) -> None:
        if self.isFullScreen():
            self.showNormal()
        else:
            self.showFullScreen()

    def reject(self) -> None:
        """Leave full screen with Escape before closing."""
        if self.isFullScreen():
            self.showNormal()
        else:
            super().reject()

    def done(self, result: int) -> None:
        """Close the console. The simulation doesn't stay slowed down."""
        if self.migration is not None:
            self.migration.rest()
        super().done(result)

    # Layout

    def _choice(self, name: str, title: str, drawing: str) -> QPushButton:
        button = self._button(name, title, drawing)
        button.setCheckable(True)
        button.setAutoExclusive(True)
        return button

    def _button(self, name: str, title: str, drawing: str) -> QPushButton:
        button = QPushButton(title, self)
        button.setObjectName(name)
        button.setAutoDefault(False)
        if drawing:
            button.setIcon(icon(drawing))
        return button

    def _lay_out(self) -> None:
        top = hbox(
            self.screen_button,
            self.video_button,
            Gap(12),
            self.start,
            self.sign_in,
            self.migrate,
            self.full_screen,
            (self.standing, 1),
            spacing=8,
        )
        self._left = vbox((self.picture, 1), spacing=12)
        self._middle = hbox((self._left, 1), spacing=16)
        self.setLayout(vbox(top, (self._middle, 1), margins=(16, 8, 16, 16), spacing=12))

    def _connect(self) -> None:
        self.screen_button.toggled.connect(self.refresh)
        self.start.clicked.connect(self._start)
        self.sign_in.clicked.connect(self.press_keys)
        self.full_screen.clicked.connect(self._turn_full)
        self.migrate.clicked.connect(self._migrate)
        QShortcut(QKeySequence("Ctrl+M"), self).activated.connect(self._migrate)
        keys = QShortcut(QKeySequence("Ctrl+Alt+End"), self)
        keys.activated.connect(self.press_keys)
        self._view.refreshed.connect(self._follow)
        self._view.bridge.destroyed.connect(self.close)


def open_console(context: CommandContext) -> None:
    """Open the console of the selected VM, or bring it to the front."""
    vm, view = context.one_vm, context.cluster_view
    if vm is None or view is None:
        return
    there = [one for one in context.parent.findChildren(ConsoleWindow) if one.vm == vm]
    window = there[0] if there else ConsoleWindow(vm, context, view)
    window.show()
    window.raise_()
    window.activateWindow()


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
        self.steps = StepList(self, is_compact=True)
        self.passes = PassChart(self)
        self.cancel = QPushButton(tr("Cancel migration"), self)
        self.cancel.setObjectName("cancel migration")
        self.cancel.setAutoDefault(False)
        self.cancel.clicked.connect(self.cancel_wanted)
        self.slow: SlowMotion | None = None
        self.slow_tick = QCheckBox(tr("&Slow motion for the last second"), self)
        self.slow_tick.setObjectName("console slow motion")
        self.slow_tick.toggled.connect(self._slow_down)
        top = hbox((self._title, 1), self._left)
        bottom = hbox(self.slow_tick, spring(), self.cancel)
        self.setLayout(
            vbox(top, self.steps, (self.passes, _MAX_ROOM), spring(), bottom, margins=(16, 12, 16, 12), spacing=8)
        )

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
        self._left.setText(time_left_text(view, task))
        self._show_course(task)
        self.cancel.setEnabled(task.can_cancel)
        self.cancel.setToolTip(
            "" if task.can_cancel else tr("This migration can't be canceled because its last step is in progress.")
        )

    def _show_course(self, task: Task) -> None:
        """Show the steps and the passes, with the forecast if the Migrate dialog has made one."""
        bridge, cluster = self._cluster_view.bridge, self._cluster_view.cluster
        vm, forecast = cluster.vms.get(task.vm), history_of(bridge).migrations.forecast_of(task.id)
        if vm is None:
            return
        real, ahead = series_of(bridge, task), forecast_series(forecast, task.vm, cluster.profile.timings)
        ahead = None if ahead is None or real.has_ended else ahead.shifted(real.start_seconds - ahead.start_seconds)
        expected = None if forecast is None else next((one for one in forecast.tasks if one.vm == vm.id), None)
        scene = MigrationScene(vm, task.kind, task.source, task.target, task, expected)
        self.steps.show_steps(steps_in_words(bridge, scene, real if real.has_ended else ahead))
        bars = with_forecast(bars_of(real), bars_of(ahead, is_forecast=True))
        self.passes.show_passes(bars, vm.name, max_passes=cluster.profile.pass_rule.max_passes)
        self.passes.setVisible(task.kind is TaskKind.LIVE_MIGRATION)

    def show_end(self, task: Task, words: str) -> None:
        """Show the steps of a finished migration, or how far a failed one got."""
        self._show_course(task)
        self._title.setText(words)
        self._left.setText("")
        self.cancel.setEnabled(False)
        self.cancel.setToolTip(tr("No migration is in progress."))


class PictureView(QWidget):
    """Keeps the last picture while the guest is paused."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("console picture")
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Expanding)
        self.setMinimumSize(480, 270)
        self.is_signed_in = False
        self.screen_shown = GuestScreen(ScreenKind.BOOT)
        self.desktop = Desktop("", "")
        self.video: PlayedVideo | None = None

    def sizeHint(self) -> QSize:
        return SIZE.toSize()

    def show_screen(self, screen: GuestScreen, desktop: Desktop) -> None:
        """Show the guest's screen. If it is frozen, the last desktop stays visible."""
        self.video = None
        self.screen_shown = screen
        if not screen.is_frozen or not self.desktop.computer:
            self.desktop = desktop
        words = screen.title or (desktop.computer if self.is_signed_in else tr("Sign-in screen"))
        self.setAccessibleName(tr("Guest screen: {what}", what=words))
        self.update()

    def show_video(self, video: PlayedVideo) -> None:
        """Show the client's video."""
        self.video = video
        self.setAccessibleName(tr("Client video: {words}", words=video.words))
        self.update()

    def paintEvent(self, event: QPaintEvent) -> None:
        """Paint the picture at the top without distortion."""
        painter = QPainter(self)
        scale = min(self.width() / SIZE.width(), self.height() / SIZE.height())
        painter.translate((self.width() - SIZE.width() * scale) / 2, 0)
        painter.scale(scale, scale)
        painter.setClipRect(QRectF(0, 0, SIZE.width(), SIZE.height()))
        painter.setRenderHint(QPainter.RenderHint.Antialiasing)
        if self.video is not None:
            paint_video(painter, self.video)
        else:
            paint_screen(painter, self.screen_shown, self.desktop, is_signed_in=self.is_signed_in)
        painter.end()
