"""The main window: the menu bar, the panes of the open lab, and the time row."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import QPoint, QSize, Qt, Signal
from PySide6.QtGui import QCloseEvent, QDragEnterEvent, QDropEvent
from PySide6.QtWidgets import QDialog, QMainWindow, QStackedWidget, QToolBar, QWidget

from hvgui.cluster.records.events import Event, Level
from hvgui.cluster.records.tasks import TaskKind
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import format_clock
from hvgui.gui.commands.command import Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.history.task_commands import CANCELLED_BY
from hvgui.gui.features.nodes.random_failure_commands import band_text
from hvgui.gui.model.objects import Ref, existing_refs
from hvgui.gui.model.scheduling import soon
from hvgui.gui.model.undo import UndoController
from hvgui.gui.shell.banners import NoticeBar, TryStrip, WindowBand
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.menus.command_registry import CommandRegistry, MenuTools
from hvgui.gui.shell.menus.time_commands import set_speed
from hvgui.gui.shell.start_page import OpeningPage
from hvgui.gui.shell.time_row import TimeRow
from hvgui.gui.shell.window_services import WindowServices, describes_vms, dropped_file
from hvgui.gui.style.application_style import fit_on_screen
from hvgui.gui.style.settings import remember, remembered_bytes
from hvgui.gui.style.theme import Colors, Theme
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import vbox

if TYPE_CHECKING:
    from hvgui.cluster.records.changes import Changes
    from hvgui.gui.details.status import StatusAction
    from hvgui.gui.features.vms.checkpoints.tab import Asked
    from hvgui.gui.model.bridge import Bridge, Refusal, Submission
    from hvgui.gui.model.cluster_view import Refresh
    from hvgui.gui.shell.panes.lab_panes import LabPanes
    from hvgui.lab.messages.frames import Frame, Pace

_FIRST_SIZE, _LARGEST, _SMALLEST = QSize(1240, 760), QSize(1800, 1100), QSize(1024, 640)

_CLOSED = ("console", "branches dialog", "import dialog", "maintenance progress")
_ENDED = ("validation wizard", "plan window", "what-if", "add node wizard")
"""These windows ask or report something when the user closes them, but not when their lab is closed."""


class MainWindow(QMainWindow):
    """The single main window. It shows a lab, or the progress of opening one. The application owns the lab."""

    closed = Signal()
    """Emitted before the window closes, so that the owner closes the lab."""
    engine_crashed = Signal(str)
    """Emitted with a message when the simulation thread has crashed."""

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        self.setObjectName("main window")
        self.setWindowTitle("hvgui")
        self.setAcceptDrops(True)
        self.panes: LabPanes | None = None
        self.services = WindowServices(self, theme)
        self.context = CommandContext(self.services, self)
        self.registry = CommandRegistry(self.context, self)
        self.registry.build_menu_bar(self.menuBar())
        self.tools = MenuTools(self.registry, self)
        self.tools.find_wanted.connect(self.registry.actions["edit.palette"].trigger)
        actions = self.registry.actions
        self.band = WindowBand((actions["file.save-as"],), (actions["cluster.chaos-stop"],), self)
        self.things_to_try = TryStrip(self.context, self)
        self.things_to_try.command_wanted.connect(self._try)
        self.opening_page = OpeningPage(self)
        self.time_row = TimeRow(self.registry, self)
        self._stack = QStackedWidget(self)
        self._stack.addWidget(self.opening_page)
        self._lay_out()
        self._update_commands_soon = soon("update commands", self, self._update_commands)
        self._checked_pace = (False, 1.0)
        self.time_row.speed_wanted.connect(self._set_speed)
        theme.changed.connect(self._redress)
        self._redress(theme.colours)

    # The lab

    def show_opening(self, what: str) -> None:
        """Show that something is being opened."""
        self.opening_page.begin(what)
        self._show_in_centre(self.opening_page)

    def show_welcome(self) -> None:
        """Show the start page instead of a lab."""
        self.opening_page.welcome()
        self._show_in_centre(self.opening_page)

    def show_panes(self) -> None:
        """Return to the open lab."""
        if self.panes is not None:
            self._show_in_centre(self.panes.area)
        self.opening_page.rest()

    def show_lab(self, bridge: Bridge) -> None:
        """Show a lab in place of the previous one."""
        # The views import numpy, which the first paint must not wait for.
        from hvgui.gui.model.cluster_view import ClusterView, Refresh  # noqa: PLC0415
        from hvgui.gui.shell.panes.lab_panes import LabPanes  # noqa: PLC0415

        self.drop_lab()
        context = self.context
        context.bridge, context.cluster_view = bridge, ClusterView(bridge, self)
        past = context.past = UndoController(bridge, self)
        self.registry.rename()
        context.sent_powershell.clear()
        panes = self.panes = LabPanes(context, context.cluster_view, self._stack, self)
        self.time_row.begin(past)
        past.changed.connect(self._show_past)
        past.failed.connect(self._warn)
        past.told.connect(self.show_message)
        panes.inventory.offer(self.registry.actions)
        self._stack.addWidget(panes.area)
        self.tools.hold(panes.badge)
        self.show_panes()
        panes.chosen.connect(self._take_chosen)
        panes.menu_wanted.connect(self._show_menu)
        panes.snapshot_wanted.connect(self._ask_snapshot)
        panes.tip_asked.connect(self.services.answer_tip)
        panes.dropped.connect(self._ask_dropped)
        panes.cancel_wanted.connect(self._cancel)
        panes.time_wanted.connect(self._go_to)
        panes.command_wanted.connect(self.registry.give)
        panes.way_chosen.connect(self._take_way)
        panes.said.connect(self.show_message)
        panes.cluster_view.refreshed.connect(self._follow)
        bridge.frame_arrived.connect(self._show_frame)
        bridge.pace_changed.connect(self._show_pace)
        bridge.request_refused.connect(self._show_refusal)
        bridge.request_accepted.connect(self._note_sent)
        bridge.events_arrived.connect(self._look_for_crash)
        bridge.cluster_changed.connect(self._forget_gone)
        panes.start()
        panes.inventory.tree.setFocus()
        self._show_past()
        self._show_pace(bridge.pace)
        self.show_keeping()
        self.time_row.show_clock(bridge.time_ns)
        self._follow(Refresh(nodes=set(bridge.cluster.nodes), things=True))

    def drop_lab(self) -> None:
        """Stop showing the lab."""
        panes, self.panes = self.panes, None
        if panes is None:
            return
        panes.keep_settings()
        close_lab_windows(self)
        self.time_row.end()
        self.band.clear_all()
        self.things_to_try.hide()
        self._stack.removeWidget(panes.area)
        past = self.context.past
        panes.dispose()
        if past is not None:
            past.deleteLater()
        self.context.bridge = self.context.cluster_view = self.context.past = None
        self.context.refs = ()
        self.setWindowTitle("hvgui")
        self._update_commands_soon.start()

    # Messages

    def show_message(self, text: str, tone: str = "info") -> None:
        """Show a notice: `info`, `warning` or `bad`."""
        self.notice.show_message(text, tone)

    def _warn(self, text: str) -> None:
        self.show_message(text, "warning")

    def show_keeping(self) -> None:
        """Show whether the lab is read-only, or can be saved again."""
        bridge = self.context.bridge
        if bridge is not None:
            self.band.show_read_only(bridge.session.is_read_only)
            if bridge.session.notice:
                self.show_message(bridge.session.notice, "warning")
            self.band.show_save_error("")
        if self.panes is not None:
            # The cluster's Summary tab shows the lab's file.
            self.panes.details.refresh()

    def next_pane(self, step: int = 1) -> None:
        """Focus the next or previous visible pane."""
        if self.panes is None:
            return
        stops = [*self.panes.stops(), *([] if self.time_row.strip is None else [(self.time_row, self.time_row.strip)])]
        shown = [(pane, target) for pane, target in stops if pane.isVisible() and target is not None]
        focus = self.focusWidget()
        here = [number for number, (pane, _) in enumerate(shown) if pane is focus or pane.isAncestorOf(focus)]
        if shown:
            shown[(here[0] + step) % len(shown) if here else 0][1].setFocus(Qt.FocusReason.TabFocusReason)

    def dragEnterEvent(self, event: QDragEnterEvent) -> None:
        """Accept files anywhere on the window."""
        if dropped_file(event):
            event.acceptProposedAction()

    def dropEvent(self, event: QDropEvent) -> None:
        """Open a dropped lab or inventory, or import a folder, configuration or OVF file."""
        path = dropped_file(event)
        if path:
            event.acceptProposedAction()
            if describes_vms(path):
                self.services.import_vm(path, None)
            else:
                self.services.open_path(path)

    def closeEvent(self, event: QCloseEvent) -> None:
        """Save the state of the window."""
        self._update_commands_soon.stop()
        remember("window/geometry", self.saveGeometry())
        if self.panes is not None:
            self.panes.keep_settings()
        self.closed.emit()
        super().closeEvent(event)

    # Layout

    def _lay_out(self) -> None:
        centre = QWidget(self)
        centre.setLayout(vbox(self.things_to_try, self.band, (self._stack, 1), self.time_row, margins=0, spacing=0))
        self.setCentralWidget(centre)
        self.notice = NoticeBar(centre, self.time_row)
        self.time_row.hide()
        if self.menuBar().isNativeMenuBar():
            # On macOS the menus are at the top of the screen and have no corner.
            bar = QToolBar(tr("Undo, redo and find"), self)
            bar.setObjectName("tools")
            bar.setMovable(False)
            bar.addWidget(self.tools)
            self.addToolBar(bar)
        else:
            self.menuBar().setCornerWidget(self.tools)
        self.setMinimumSize(_SMALLEST)
        self.resize(self._first_size())
        geometry = remembered_bytes("window/geometry")
        if not geometry.isEmpty():
            self.restoreGeometry(geometry)
            fit_on_screen(self)

    def _show_in_centre(self, shown: QWidget) -> None:
        """Show a page. The time row is hidden without a lab."""
        self._stack.setCurrentWidget(shown)
        self.time_row.setVisible(shown is not self.opening_page)

    def _first_size(self) -> QSize:
        """Return the initial size: 90 % of the screen, within limits."""
        there = self.screen().availableSize()
        return (
            QSize(round(there.width() * 0.9), round(there.height() * 0.9)).expandedTo(_FIRST_SIZE).boundedTo(_LARGEST)
        )

    # Updates

    def _take_chosen(self, refs: tuple[Ref, ...]) -> None:
        self.context.refs = refs
        # Immediately, because a shortcut may follow before the next turn of the event loop.
        self.registry.refresh()
        if self.panes is not None:
            self.panes.details.disks.update_buttons(self.context, self.panes.details.ref)

    def _follow(self, refresh: Refresh) -> None:
        bridge, panes = self.context.bridge, self.panes
        if bridge is None or panes is None:
            return
        self._choose_what_is_there()
        if refresh.vms or refresh.nodes or refresh.things or refresh.ended_tasks:
            self.registry.checker.look_at(refresh.vms)
            self._update_commands_soon.start()
        if refresh.things or refresh.replaced:
            self.band.show_random_failures(band_text(bridge.cluster))

    def _forget_gone(self, changes: Changes) -> None:
        """Forget deleted VMs and disks immediately, so that no command is checked for them."""
        if changes.removed_vms or changes.removed_disks or changes.removed_volumes or changes.removed_nodes:
            self._choose_what_is_there()

    def _choose_what_is_there(self) -> None:
        context = self.context
        there = existing_refs(context.cluster, context.refs)
        if len(there) != len(context.refs):
            context.refs = there
            self._update_commands_soon.start()

    def _update_commands(self) -> None:
        self.registry.refresh()
        self.things_to_try.refresh()
        if self.panes is not None:
            self.panes.page.update_commands_soon(self.context)
            self.panes.details.disks.update_buttons(self.context, self.panes.details.ref)

    def _show_frame(self, frame: Frame) -> None:
        self.time_row.show_clock(frame.time_ns)

    def _show_pace(self, pace: Pace) -> None:
        self.time_row.show_pace(pace)
        # The measured speed changes with every frame. Commands only depend on the selected one.
        if (pace.playing, pace.wanted_speed) != self._checked_pace:
            self._checked_pace = (pace.playing, pace.wanted_speed)
            self._update_commands_soon.start()

    def _set_speed(self, speed: float) -> None:
        set_speed(self.context, speed)

    def _show_refusal(self, refusal: Refusal) -> None:
        self._warn(f"{refusal.submission.title}: {' '.join(refusal.sentences)}")

    def _note_sent(self, submission: Submission) -> None:
        self.context.sent_powershell.append(submission.powershell)
        self._update_commands_soon.start()

    def _look_for_crash(self, events: tuple[Event, ...]) -> None:
        for event in events:
            if event.level is Level.ERROR and event.code == "engine-crash":
                self.show_message(event.message, "bad")
                self.engine_crashed.emit(event.message)
            elif event.level is Level.ERROR and event.code == "lab-file":
                self.band.show_save_error(event.message)

    def _show_past(self) -> None:
        """Show in the title and the time row whether the past is shown."""
        bridge, past = self.context.bridge, self.context.past
        if bridge is None or past is None:
            return
        timeline = past.timeline
        moment = timeline.looking_at_ns if timeline is not None else None
        title = tr("{lab} - hvgui", lab=bridge.name)
        if moment is not None:
            title = tr("{lab} at {moment} (the past) - hvgui", lab=bridge.name, moment=format_clock(moment))
        self.setWindowTitle(title)
        self.time_row.enable(moment is None, past.reason)
        self._update_commands_soon.start()

    # Commands

    def _ask_snapshot(self, asked: Asked) -> None:
        from hvgui.gui.features.vms.checkpoints.dialogs import open_snapshot_dialog  # noqa: PLC0415  not before it is wanted

        what, vm, snapshot = asked
        if what == "choose":
            self.context.snapshot = (vm, snapshot)
            self._update_commands()
        else:
            open_snapshot_dialog(what, vm, snapshot, self.context)

    def _show_menu(self, place: QPoint) -> None:
        menu = self.registry.context_menu(self)
        if menu is not None:
            menu.popup(place)

    def _ask_dropped(self, vms: tuple[VmId, ...], node: NodeId) -> None:
        if self.context.past_reason:
            self._warn(self.context.past_reason)
            return
        self.services.ask_migration(vms, TaskKind.LIVE_MIGRATION, node)

    def _cancel(self, ref: Ref) -> None:
        task = self.context.cluster.tasks.get(ref.task) if self.context.has_lab else None
        kind = task.kind if task is not None else TaskKind.LIVE_MIGRATION
        self._give_on(BY_ID[CANCELLED_BY.get(kind, "vm.cancel-migration")], (ref,))

    def _go_to(self, time_ns: int) -> None:
        if self.time_row.strip is not None:
            self.time_row.strip.go_to(time_ns)

    def _take_way(self, way: StatusAction) -> None:
        if way.requests:
            self.context.submit(way.requests)
        else:
            self._give_on(BY_ID[way.command], way.refs)

    def _try(self, command: str, refs: tuple[Ref, ...]) -> None:
        self._give_on(BY_ID[command], refs)

    def _give_on(self, command: Command, refs: tuple[Ref, ...]) -> None:
        """Run a command on objects that aren't selected."""
        before, self.context.refs = self.context.refs, refs
        self.registry.checker.renew()
        said = self.registry.checker.verdict(command)
        if said.enabled:
            self.registry.give(command)
        else:
            self.show_message(said.reason, "warning")
        self.context.refs = before
        self._update_commands_soon.start()

    def _redress(self, _colours: Colors) -> None:
        self.registry.dress()
        self.time_row.redraw()
        self.band.redraw()
        self.opening_page.first.redraw()
        self._update_commands()
        if self.panes is not None:
            self.panes.redraw()


def close_lab_windows(parent: QWidget) -> None:
    """Close all of them."""
    for name in _CLOSED:
        for dialog in parent.findChildren(QDialog, name):
            dialog.close()
    for name in _ENDED:
        for dialog in parent.findChildren(QDialog, name):
            dialog.done(QDialog.DialogCode.Rejected)
