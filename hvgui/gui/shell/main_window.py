"""The main window: the menu bar, the start page or the panes of a lab, and notices.

It is painted before the commands and the records of a cluster are imported, so it imports none of them. They come with
`lab_controls`, in short steps after the first paint, or at once if a key, a click or a lab needs them earlier.
"""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from PySide6.QtCore import QEvent, QObject, QSize, Qt, Signal
from PySide6.QtGui import QCloseEvent, QDragEnterEvent, QDropEvent, QKeyEvent, QKeySequence, QResizeEvent, QShowEvent
from PySide6.QtWidgets import (
    QMainWindow,
    QMenu,
    QMenuBar,
    QPushButton,
    QStackedWidget,
    QToolBar,
    QWidget,
)

from hvgui.cluster.results.tones import Ink, Tone
from hvgui.gui.model.scheduling.slices import Slices
from hvgui.gui.model.scheduling.stepwise_import import importing
from hvgui.gui.shell.notice_bar import NoticeBar
from hvgui.gui.shell.opening_page import OpeningPage
from hvgui.gui.style.accessibility import KeepsFocus, keep_space
from hvgui.gui.style.screen_fit import keep_uncovered, shrink_to_screen
from hvgui.gui.style.settings import remember, remembered_bytes
from hvgui.gui.style.theme import Theme, text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Label, Spacer, hbox, spring, vbox, with_name
from hvgui.gui.widgets.icon_widgets import IconButton
lazy from hvgui.cluster.cluster import Cluster
lazy from hvgui.gui.shell.lab_controls import LabControls
lazy from hvgui.gui.shell.menus import window_commands
lazy from hvgui.gui.shell.menus.all_commands import COMMANDS
lazy from hvgui.requests.core.request import Request
lazy from hvgui.requests.migration.live_migration import LiveMigrate

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.bridge import Bridge
    from hvgui.gui.shell.banners import WindowBand
    from hvgui.gui.shell.menus.command_registry import CommandRegistry
    from hvgui.gui.shell.panes.lab_panes import LabPanes
    from hvgui.gui.shell.suggestion_bar import SuggestionBar
    from hvgui.gui.shell.time_row import TimeRow
    from hvgui.gui.shell.window_services import WindowServices

_FIRST_SIZE = QSize(1240, 760)
_MAX_FIRST_SIZE = QSize(1800, 1100)
_MIN_SIZE = QSize(960, 640)

_MENU_TITLES = (
    "&File",
    "&Edit",
    "V&iew",
    "&Virtual machine",
    "&Cluster",
    "&Node",
    "&Storage",
    "Net&work",
    "&Time",
    "&Help",
)
"""Shown until the menus of `menu_layout` replace them."""
_INPUT_EVENTS = (QEvent.Type.ShortcutOverride, QEvent.Type.MouseButtonPress)

_FIND_WIDTH = 280
_NARROW_FIND_WIDTH = 120
_NARROW_WINDOW = 1000
_FIND_PADDING = 32
"""Margins, and the space between text and shortcut."""


class MainWindow(KeepsFocus, QMainWindow):
    """The single main window. It shows a lab, or the progress of opening one. The application owns the lab."""

    closed = Signal()
    """Emitted before the window closes, so that the owner closes the lab."""
    engine_crashed = Signal(str)
    """Emitted with a message when the simulation thread has crashed."""
    seen_changed = Signal(bool)
    """Emits False when the window is minimized, along with its dialogs, and True when it's back."""

    equipped = Signal()
    """Emitted when `controls` have been created."""

    def __init__(self, theme: Theme) -> None:
        super().__init__()
        self.setObjectName("main window")
        self.setWindowTitle("hvgui")
        self.setAcceptDrops(True)
        self.panes: LabPanes | None = None
        self._theme = theme
        self._controls: LabControls | None = None
        self._loading = Slices("load commands", self, steps=1)
        centre = self._centre = QWidget(self)
        self.stack = QStackedWidget(centre)
        self.opening_page = OpeningPage(self.stack)
        self.stack.addWidget(self.opening_page)
        self._row = hbox((self.stack, 1), margins=0, spacing=0)
        self._column = vbox((self._row, 1), margins=0, spacing=0)
        centre.setLayout(self._column)
        self.setCentralWidget(centre)
        self.notice = NoticeBar(centre)
        for title in _MENU_TITLES:
            # macOS hides an empty menu.
            self.menuBar().addMenu(tr(title)).addAction(tr(title)).setEnabled(False)
        self.tools = MenuTools(self.menuBar())
        self.tools.find_box.clicked.connect(self._find)
        self._lay_out()
        theme.changed.connect(self.opening_page.redraw)
        theme.changed.connect(self._fit_find_box)
        self.installEventFilter(self)
        self.menuBar().installEventFilter(self)

    # What isn't needed for the first paint

    @property
    def controls(self) -> LabControls:
        """The commands, the banners and the time row. They are created now if they don't exist yet."""
        return self._controls or self._create_controls()

    @property
    def services(self) -> WindowServices:
        """What commands ask of the window."""
        return self.controls.services

    @property
    def context(self) -> CommandContext:
        """The lab and the selection that commands act on."""
        return self.controls.context

    @property
    def registry(self) -> CommandRegistry:
        """The actions of all commands."""
        return self.controls.registry

    @property
    def band(self) -> WindowBand:
        """The chips for states of the whole lab."""
        return self.controls.band

    @property
    def things_to_try(self) -> SuggestionBar:
        """The suggestions in a sample."""
        return self.controls.things_to_try

    @property
    def time_row(self) -> TimeRow:
        """The clock, the speed and the timeline."""
        return self.controls.time_row

    def eventFilter(self, watched: QObject, event: QEvent) -> bool:
        """Start loading the commands at the first paint. Finish before Qt looks up a shortcut or opens a menu."""
        if event.type() is QEvent.Type.Paint and not self._loading.is_busy:
            self._loading.begin(self._load(), at_once=False)
        elif event.type() in _INPUT_EVENTS:
            self._create_controls()
        return super().eventFilter(watched, event)

    def _load(self) -> Iterator[None]:
        # Each of these needs those before it, so no step has to import much.
        yield from importing(lambda: Cluster, lambda: Request, lambda: LiveMigrate)
        yield from importing(lambda: window_commands, lambda: COMMANDS, lambda: LabControls)
        self._create_controls()

    def _create_controls(self) -> LabControls:
        bar = self.menuBar()
        self._loading.stop()
        self.removeEventFilter(self)
        bar.removeEventFilter(self)
        controls = self._controls = LabControls(self, self._centre, self._theme)
        controls.time_row.hide()
        self._column.insertWidget(0, controls.things_to_try)
        self._column.addWidget(controls.time_row)
        for menu in bar.findChildren(QMenu, options=Qt.FindChildOption.FindDirectChildrenOnly):
            bar.removeAction(menu.menuAction())
            menu.deleteLater()
        controls.registry.build_menu_bar(bar)
        for command, button in self.tools.buttons.items():
            button.setDefaultAction(controls.registry.actions[command])
        controls.start()
        self.equipped.emit()
        return controls

    def add_strip(self, strip: QWidget) -> None:
        """Add a strip directly below the menu bar."""
        self._column.insertWidget(0, strip)

    def add_column(self, column: QWidget) -> None:
        """Add a column at the left of the tree. While it's shown, dialogs open beside it."""
        self._row.insertWidget(0, column)
        keep_uncovered(column)

    def _find(self) -> None:
        self.registry.actions["edit.palette"].trigger()

    # The lab

    def show_opening(self, title: str, *, is_connection: bool = False) -> None:
        """Show that something is being opened."""
        self.opening_page.begin(title, is_connection=is_connection)
        self._show_in_centre(self.opening_page)

    def show_welcome(self) -> None:
        """Show the start page instead of a lab."""
        self.opening_page.welcome()
        self._show_in_centre(self.opening_page)

    def show_panes(self) -> None:
        """Return to the open lab."""
        if self.panes is not None:
            self._show_in_centre(self.panes.area)
        self.opening_page.stop_work()

    def show_lab(self, bridge: Bridge) -> None:
        """Show a lab in place of the previous one."""
        self.controls.show_lab(bridge)
        bridge.set_seen(not self.isMinimized())
        self.seen_changed.connect(bridge.set_seen)

    def drop_lab(self) -> None:
        """Stop showing the lab."""
        if self.panes is not None:
            self.controls.drop_lab()

    # Messages

    def show_message(self, text: str, tone: Tone = Ink.ACCENT) -> None:
        """Show a notice."""
        self.notice.show_message(text, tone)

    # Events

    def keyPressEvent(self, event: QKeyEvent) -> None:
        """Answer Ctrl+M and its like if their command is unavailable. Qt passes such keys on as ordinary ones."""
        has_control = bool(event.modifiers() & Qt.KeyboardModifier.ControlModifier)
        if event.key() == Qt.Key.Key_Return and event.modifiers() == Qt.KeyboardModifier.AltModifier:
            self.registry.open_settings()
        elif not (has_control and self.registry.explain_keys(QKeySequence(event.keyCombination()))):
            super().keyPressEvent(event)

    def dragEnterEvent(self, event: QDragEnterEvent) -> None:
        """Accept files anywhere on the window."""
        if dropped_file(event):
            event.acceptProposedAction()

    def dropEvent(self, event: QDropEvent) -> None:
        """Open a dropped lab, recording or inventory, or import a folder, configuration or OVF file."""
        path = dropped_file(event)
        if path:
            event.acceptProposedAction()
            self.services.open_dropped(path)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """On a small screen, the search box makes room for the menus."""
        super().resizeEvent(event)
        self._fit_find_box()

    def changeEvent(self, event: QEvent) -> None:
        """Let a minimized window rest."""
        super().changeEvent(event)
        if event.type() is QEvent.Type.WindowStateChange:
            self.seen_changed.emit(not self.isMinimized())

    def _fit_find_box(self) -> None:
        self.tools.find_box.set_narrow(self.width() < _NARROW_WINDOW * text_scale(self))

    def closeEvent(self, event: QCloseEvent) -> None:
        """Save the state of the window."""
        self._loading.stop()
        if self._controls is not None:
            self._controls.stop()
        remember("window/geometry", self.saveGeometry())
        if self.panes is not None:
            self.panes.keep_settings()
        self.closed.emit()
        super().closeEvent(event)

    # Layout

    def _lay_out(self) -> None:
        if self.menuBar().isNativeMenuBar():
            # On macOS the menus are at the top of the screen and have no corner.
            bar = QToolBar(tr("Undo, redo and find"), self)
            bar.setObjectName("tools")
            bar.setMovable(False)
            bar.addWidget(self.tools)
            self.addToolBar(bar)
        else:
            self.menuBar().setCornerWidget(self.tools)
        self.setMinimumSize(_MIN_SIZE)
        self.resize(self._first_size())
        geometry = remembered_bytes("window/geometry")
        if not geometry.isEmpty():
            self.restoreGeometry(geometry)
            shrink_to_screen(self)

    def _show_in_centre(self, page: QWidget) -> None:
        """Show a page. The time row is hidden without a lab."""
        self.stack.setCurrentWidget(page)
        has_lab = page is not self.opening_page
        self.notice.stay_above(self.panes.activity if has_lab and self.panes is not None else None)
        if self._controls is not None:
            self._controls.time_row.setVisible(has_lab)

    def _first_size(self) -> QSize:
        """Return the initial size: 90 % of the screen, within limits."""
        screen = self.screen().availableSize()
        size = QSize(round(screen.width() * 0.9), round(screen.height() * 0.9))
        return size.expandedTo(_FIRST_SIZE).boundedTo(_MAX_FIRST_SIZE)


class FindBox(QPushButton):
    """A button that looks like a text field, and opens the command palette."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(tr("Find a command or an object"), parent)
        with_name(self, "find", self.text())
        self.setProperty("role", "find")
        keys = QKeySequence("Ctrl+K").toString(QKeySequence.SequenceFormat.NativeText)
        self._keys = Label(keys, self, tone=Ink.MUTED)
        self.setLayout(hbox(spring(), self._keys, margins=(10, 0, 10, 0)))
        self.setMinimumWidth(_FIND_WIDTH)
        keep_space(self)

    def set_narrow(self, is_narrow: bool) -> None:
        """Take only the width for a short text, or the full one."""
        self.setMinimumWidth(round(_NARROW_FIND_WIDTH * text_scale(self)) if is_narrow else _FIND_WIDTH)
        self._update_text()

    def showEvent(self, event: QShowEvent) -> None:
        """Compute the width when the font is known."""
        super().showEvent(event)
        self._update_text()

    def changeEvent(self, event: QEvent) -> None:
        super().changeEvent(event)
        if event.type() in (QEvent.Type.FontChange, QEvent.Type.StyleChange):
            self._update_text()

    def _update_text(self) -> None:
        """Use a shorter text if the font is large, because the menus need the space."""
        full_text = tr("Find a command or an object")
        needed = self.fontMetrics().horizontalAdvance(full_text) + self._keys.sizeHint().width() + _FIND_PADDING
        text = full_text if needed <= self.minimumWidth() else tr("Find")
        if text != self.text():
            self.setText(text)


class MenuTools(QWidget):
    """Undo, Redo and the search, in a corner of the menu bar. With a global menu bar, they are a row of the window."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("menu tools")
        self.buttons = {f"edit.{name}": IconButton(name, f"tool edit.{name}", self) for name in ("undo", "redo")}
        """By the ID of their command. They are disabled until they get its action."""
        for button in self.buttons.values():
            button.setEnabled(False)
            keep_space(button)
        self.find_box = FindBox(self)
        self._row = hbox(*self.buttons.values(), Spacer(6), self.find_box, margins=(0, 2, 8, 2), spacing=2)
        self.setLayout(self._row)

    def event(self, event: QEvent) -> bool:
        """Update the width, which a menu bar doesn't do by itself."""
        bar = self.parentWidget()
        if event.type() is QEvent.Type.LayoutRequest and isinstance(bar, QMenuBar):
            bar.setCornerWidget(self)
        return super().event(event)

    def hold(self, badge: QWidget) -> None:
        """Add a widget of the open lab at the left."""
        self._row.insertWidget(0, badge)


def dropped_file(event: QDropEvent) -> str:
    """Return the file or folder that is being dragged, or an empty string for anything else."""
    files = [url.toLocalFile() for url in event.mimeData().urls() if url.isLocalFile()]
    return files[0] if files else ""
