"""Adds the band, the notifications, Rehearse from here and real steps to the window on a followed cluster."""

from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QObject, Qt, QTimer
from PySide6.QtGui import QPainter, QPaintEvent
from PySide6.QtWidgets import QApplication, QPushButton, QWidget

from hvgui.exchange.recording.source import SignInSource
from hvgui.gui.model.labels.following import kind_text, running_night
from hvgui.gui.shell import elevation
from hvgui.gui.shell.following.failure_rows import FailureRows
from hvgui.gui.shell.following.notifications import Notifier
from hvgui.gui.shell.following.sequence_rows import SequenceRows
from hvgui.gui.shell.following.step_notices import StepNotices
from hvgui.gui.shell.following.time_controls import TimeControls
from hvgui.gui.style.accessibility import keep_space
from hvgui.gui.style.settings import remember, remembered_text
from hvgui.gui.style.theme import colors
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, discard, push_button
from hvgui.gui.widgets.dialogs import BAND_PROPERTY
from hvgui.gui.widgets.following_band import FollowingBand, add_band
from hvgui.gui.widgets.question import rehearsal_question
from hvgui.real_cluster.following.session import FollowedSession
lazy from hvgui.gui.shell.following.confirm_step import ConfirmStep
lazy from hvgui.gui.shell.following.rehearsing import open_rehearsal

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import WantedRehearsal, WantedStep
    from hvgui.gui.model.undo import UndoController
    from hvgui.gui.shell.main_window import MainWindow
    from hvgui.gui.shell.panes.lab_panes import LabPanes
    from hvgui.lab.running.cluster_session import ClusterSession

_VEIL_OPACITY = 0.45


class FollowingControls(QObject):
    """The parts that a followed cluster adds to the main window. It's created and disposed of with the panes."""

    def __init__(self, window: MainWindow, panes: LabPanes, past: UndoController) -> None:
        super().__init__(window)
        session = past.bridge.session
        if not isinstance(session, FollowedSession):
            raise TypeError("a lab isn't followed")
        self._window = window
        self._bridge = panes.cluster_view.bridge
        self._session = session
        status = session.following
        self.title = tr("{name}: {kind}", name=status.cluster, kind=kind_text(status))
        """The name for the window's title."""
        self.time = TimeControls(past, session, window.time_row)
        self.time.message_wanted.connect(window.show_message)
        window.time_row.begin_with(self.time, self.time.strip)
        self.band = FollowingBand(self._bridge, window)
        if not (status.is_replay or status.is_practice):
            preview = Label(tr("Preview"), self.band, role="new")
            preview.setToolTip(tr("Following and changing a cluster haven't run on real servers yet."))
            self.band.row.addWidget(preview, 0, Qt.AlignmentFlag.AlignVCenter)
        if status.is_this_computer and elevation.can_elevate():
            self._add_restart_button()
        self.night_button = self._band_button("cluster.maintenance-result")
        self.steps_button, self.allow_button = map(self._band_button, ("file.steps", "file.allow-changes"))
        self.sequences = SequenceRows(self._bridge, self.band)
        self.band.column.addWidget(self.sequences)
        self.failures = FailureRows(self._bridge, self.band)
        self.band.column.addWidget(self.failures)
        action = window.registry.actions["file.close"]
        self.leave = push_button(action.command.named(window.context), "disconnect", action.trigger, self.band)
        keep_space(self.leave)
        self.band.row.addWidget(self.leave)
        window.add_strip(self.band)
        window.setProperty(BAND_PROPERTY, partial(add_band, bridge=self._bridge))
        self.veil = DimmingOverlay(panes.area)
        self._notifier = None if status.is_replay else Notifier(panes.cluster_view, window, self)
        self._bridge.frame_arrived.connect(self._dim_if_cut_off)
        self._bridge.frame_arrived.connect(self._show_night_button)
        self._show_night_button()
        self._bridge.rehearsal_wanted.connect(self._rehearse)
        self._bridge.step_wanted.connect(self._confirm)
        self._bridge.steps_changed.connect(self._show_steps)
        panes.cluster_view.folders.changed.connect(self._keep_folders)
        self._show_buttons()
        StepNotices(panes.cluster_view, window.notice, self)

    def _add_restart_button(self) -> None:
        """Offer more rights while a query is denied. Hyper-V Administrators can list VMs, but may not read the rest."""
        restart = self._window.services.restart_as_administrator
        self._restart_button = push_button(tr(elevation.RESTART), "restart as administrator", restart, self.band)
        self._restart_button.setToolTip(tr(elevation.ABOUT_RESTART))
        keep_space(self._restart_button)
        self.band.row.addWidget(self._restart_button)
        self._bridge.frame_arrived.connect(self._show_restart_button)
        self._show_restart_button()

    def _show_restart_button(self) -> None:
        self._restart_button.setVisible(bool(self._session.following.refusal))

    def _band_button(self, command_id: str) -> QPushButton:
        action = self._window.registry.actions[command_id]
        command = action.command.as_offered(self._window.context)
        button = push_button(tr(command.title), command_id, partial(self._window.registry.give, command))
        keep_space(button)
        self.band.row.addWidget(button)
        return button

    def _show_buttons(self) -> None:
        self.allow_button.setText(
            self._window.registry.actions["file.allow-changes"].command.named(self._window.context)
        )
        self.allow_button.setVisible(self._bridge.gate is not None)
        self.steps_button.setVisible(bool(self._bridge.steps))

    def _show_night_button(self) -> None:
        self.night_button.setVisible(running_night(self._session.following) is not None)

    def _show_steps(self) -> None:
        self._show_buttons()
        self._window.registry.refresh()

    def _confirm(self, wanted: WantedStep) -> None:
        if self._bridge.gate is not None:
            ConfirmStep(QApplication.activeWindow() or self._window, self._bridge, self._bridge.gate, wanted).open()

    def dispose(self) -> None:
        """Remove everything from the window."""
        self._window.setProperty(BAND_PROPERTY, None)
        if self._notifier is not None:
            self._notifier.close()
        discard(self.band)
        self.deleteLater()

    def _dim_if_cut_off(self) -> None:
        self.veil.setVisible(self._bridge.is_cut_off and not self._bridge.is_in_past)

    def _rehearse(self, rehearsal: WantedRehearsal) -> None:
        if rehearsal.asks_first and rehearsal.start_ns is None:
            rehearsal_question(self._window.context, rehearsal.requests).open()
        elif QApplication.activeModalWidget() is None:
            self._open_rehearsal(rehearsal)
        else:
            # The dialog that has asked may be about to close, and would take the rehearsal's dialog with it.
            QTimer.singleShot(0, self, partial(self._open_rehearsal, rehearsal))

    def _open_rehearsal(self, rehearsal: WantedRehearsal) -> None:
        open_rehearsal(self._bridge, self._session, rehearsal, QApplication.activeModalWidget() or self._window)

    def _keep_folders(self) -> None:
        remember(_folders_key(self._session), self._session.arrangement)


def restore_folders(session: ClusterSession) -> None:
    """Give a session the folders and saved searches that its cluster had last time. A lab has them in its file."""
    session.keep_arrangement(remembered_text(_folders_key(session)))


def _folders_key(session: ClusterSession) -> str:
    return f"followed folders/{session.name.casefold()}"


class DimmingOverlay(QWidget):
    """Dims a widget, which can still be used."""

    def __init__(self, over: QWidget) -> None:
        super().__init__(over)
        self.setObjectName("veil")
        self.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents)
        self.setGeometry(over.rect())
        self.hide()
        over.installEventFilter(self)

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Keep covering the widget."""
        if event.type() is QEvent.Type.Resize and isinstance(watched, QWidget):
            self.setGeometry(watched.rect())
        return False

    def paintEvent(self, event: QPaintEvent) -> None:
        with QPainter(self) as painter:
            painter.setOpacity(_VEIL_OPACITY)
            painter.fillRect(event.rect(), colors().window)


def read_fully(context: CommandContext) -> None:
    """Ask for a full reading, and say so, because it takes a while."""
    if context.bridge is not None and isinstance(context.bridge.session, FollowedSession):
        source = context.bridge.session.source
        if isinstance(source, SignInSource):
            source.try_again()
        if source is not None:
            source.read_fully()
        context.window.show_message(tr("The configuration is being read. That can take a few minutes."))
