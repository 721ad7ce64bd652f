"""The right side of the window: the selected object's header with its buttons, the tabs and the status line."""

from collections.abc import Mapping
from typing import TYPE_CHECKING

from PySide6.QtCore import QPoint, QSize, Qt, Signal
from PySide6.QtGui import QAction, QResizeEvent
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.nodes import DrainState
from hvgui.cluster.results.tones import Ink
from hvgui.gui.commands.availability import AvailabilityChecker
from hvgui.gui.details.list_counts import count_vm_states
from hvgui.gui.details.pane import DetailsPane
from hvgui.gui.details.state_line import StateLine, state_line
from hvgui.gui.details.status_line import StatusLine
from hvgui.gui.model.objects import Kind, Ref, are_all_vms, existing_refs
from hvgui.gui.model.scheduling.plain_timer import timer
from hvgui.gui.model.tree_text import cell_icon, cell_text
from hvgui.gui.shell.menus.all_commands import BY_ID
from hvgui.gui.shell.menus.command_menus import is_relevant
from hvgui.gui.shell.panes.header_buttons import buttons_of
from hvgui.gui.style.accessibility import SingleTabStop, keep_space
from hvgui.gui.style.plain_text import escape_mnemonic
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr, vm_count_text
from hvgui.gui.widgets.controls import ElidedLabel, Label, discard, enable_unless, hbox, vbox
from hvgui.gui.widgets.icon_widgets import IconButton, ToneIcon
from hvgui.gui.widgets.linked_line import LinkedLine

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.cluster_view import ClusterView, Refresh
    from hvgui.gui.shell.panes.header_buttons import HeaderButton

_GAP = 8
_ARROW_GAP = 4
_HEIGHT = 48
_ICON_SIZE = 32
_MARGIN = 16
_SPACING = 12


class ObjectPage(QWidget):
    """Shows the object that is selected in the tree. The commands in the header always act on it."""

    def __init__(self, context: CommandContext, cluster_view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("object page")
        self._cluster_view = cluster_view
        self._context = context.about((Ref(Kind.CLUSTER),))
        self._checker = AvailabilityChecker(self._context, self)
        self.details = DetailsPane(context, cluster_view, self)
        self.header = ObjectHeader(self._context, self._checker, self)
        self.status_line = StatusLine(cluster_view, self)
        self.details.put_below_tabs(self.status_line)
        self.status_line.item_row.followed.connect(self.details.follow_item)
        self._update_timer = timer("update header", self, self._update_commands)
        self.setLayout(vbox(self.header, (self.details, 1), margins=0, spacing=0))
        self._checker.changed.connect(self.header.commands.update_state)
        self.details.tabs.currentChanged.connect(self._update_commands)  # Only some tabs have a list to export.
        cluster_view.refreshed.connect(self.follow)
        cluster_view.happened_changed.connect(self._count_news)

    @property
    def refs(self) -> tuple[Ref, ...]:
        """The objects in the header."""
        return self._context.refs

    def show_refs(self, refs: tuple[Ref, ...]) -> None:
        """Show another selection of the tree."""
        self._context.refs = refs or (Ref(Kind.CLUSTER),)
        self._refresh()

    def update_commands_soon(self, context: CommandContext) -> None:
        """Check the commands again soon, because the lab has changed or the past is shown."""
        self._context.past = context.past
        self._update_timer.start()

    def follow(self, refresh: Refresh) -> None:
        """Update after the cluster has changed."""
        self._context.refs = self._existing_refs()
        self._checker.look_at(refresh.vms)
        self._refresh(is_line_current=True)  # The status line follows the cluster itself.

    def _count_news(self) -> None:
        if self.refs == (Ref(Kind.EVENTS),):
            self._refresh()

    def _existing_refs(self) -> tuple[Ref, ...]:
        """Return the objects that still exist.

        The same tuple is returned if all do, so that commands aren't checked again.
        """
        existing = existing_refs(self._cluster_view.cluster, self.refs)
        if len(existing) == len(self.refs):
            return self.refs
        return existing or (Ref(Kind.CLUSTER),)

    def redraw(self) -> None:
        """Redraw in the colors of the new scheme."""
        self.header.redraw()
        self.status_line.redraw()

    def _refresh(self, *, is_line_current: bool = False) -> None:
        refs = self.refs
        if len(refs) == 1:
            self.header.show_ref(self._cluster_view, refs[0])
        else:
            self.header.show_many(self._cluster_view, refs)
        subject = self.details.ref if self.details.listed_vms else refs[0]
        if subject != self.status_line.ref or not is_line_current:
            self.status_line.show_ref(subject)
        self._update_timer.start()

    def _update_commands(self) -> None:
        # A VM may have been deleted since the last refresh. Commands aren't checked for it.
        self._context.refs = self._existing_refs()
        self._checker.renew()
        self.header.commands.update_state()


class CommandButton(IconButton):
    """A button for one command, or for the available one of two opposites."""

    def __init__(
        self, data: HeaderButton, context: CommandContext, checker: AvailabilityChecker, parent: QWidget
    ) -> None:
        first = BY_ID[data.commands[0]].as_offered(context)
        super().__init__(first.icon, f"header {first.id}", parent, text=tr(data.titles[0]))
        self.data = data
        self._context = context
        self._checker = checker
        self._shown = 0
        self.setProperty("role", "command")
        keep_space(self)
        self.fit_to_font()

    @property
    def command(self) -> str:
        """The ID of the command that the button runs."""
        return self.data.commands[self._shown]

    def update_state(self) -> None:
        """Update whether the button is available, with the reason as a tooltip."""
        first, *other = self.data.commands
        # If several objects need different commands, the first one is shown. A paused node can still be drained.
        is_clear = len(self._context.refs) == 1 or not self._checker.availability(BY_ID[first]).enabled
        is_clear = is_clear and not self._is_draining(first)
        shows_opposite = bool(other) and is_clear and is_relevant(other[0], first, self._context, self._checker)
        self._shown = 1 if shows_opposite else 0
        command = BY_ID[self.command].as_offered(self._context)
        availability = self._checker.availability(command)
        title = tr(self.data.titles[self._shown])
        if title != self.accessibleName():
            self.setText(_beside_icon(title))
            self.setAccessibleName(title)
            self.show_icon(command.icon)
        enable_unless(self, availability.reason, tr(command.explanation) or title)

    def _is_draining(self, command: str) -> bool:
        """Return whether the command belongs to a running drain.

        As Resume, a second click would cancel that unasked.
        """
        if command != "node.drain" or not self._context.has_lab:
            return False
        nodes = (self._context.cluster.nodes.get(ref.node) for ref in self._context.refs if ref.kind is Kind.NODE)
        return any(node is not None and node.drain is DrainState.IN_PROGRESS for node in nodes)

    def fit_to_font(self) -> None:
        """Make room for each title in the current size of text."""
        self.ensurePolished()  # Without its style sheet, the button would compute its size for another style.
        self.setMinimumWidth(max(map(self._width_of, self.data.titles)))
        self.setText(_beside_icon(tr(self.data.titles[self._shown])))

    def _width_of(self, title: str) -> int:
        self.setText(_beside_icon(tr(title)))
        return self.sizeHint().width()


class CommandRow(QWidget):
    """The buttons side by side, followed by More. Buttons that don't fit are only in More."""

    command_wanted = Signal(str)
    """Emitted with the ID of a command."""
    more_wanted = Signal(object)
    """Emitted with the position for the object's menu."""

    def __init__(self, context: CommandContext, checker: AvailabilityChecker, parent: QWidget) -> None:
        super().__init__(parent)
        self._context = context
        self._checker = checker
        self._wanted: tuple[HeaderButton, ...] = ()
        self.buttons: tuple[CommandButton, ...] = ()
        self.more = IconButton("chevron-down", "header more", self, text=tr("More"))
        self.more.setProperty("role", "command")
        self.more.setProperty("opens", True)
        self.more.setToolTip(tr("All commands for this object"))
        self.more.setLayoutDirection(Qt.LayoutDirection.RightToLeft)
        self.more.setIconSize(QSize(12, 12))
        self.more.clicked.connect(self.ask_for_more)
        keep_space(self.more)
        self._row = hbox(self.more, margins=0, spacing=_GAP)
        self.setLayout(self._row)
        self.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Fixed)
        self._one_stop = SingleTabStop(self)
        self._one_stop.hold((self.more,))

    def show_buttons(self, wanted: tuple[HeaderButton, ...]) -> None:
        """Show the buttons for another kind of object."""
        if wanted == self._wanted:
            return
        self._wanted = wanted
        discard(*self.buttons)
        self.buttons = tuple(self._new_button(button) for button in wanted)
        for index, button in enumerate(self.buttons):
            self._row.insertWidget(index, button)
        self._one_stop.hold((*self.buttons, self.more))

    def _new_button(self, data: HeaderButton) -> CommandButton:
        button = CommandButton(data, self._context, self._checker, self)
        button.clicked.connect(self._on_clicked)
        return button

    def _on_clicked(self) -> None:
        button = self.sender()
        if isinstance(button, CommandButton):
            self.command_wanted.emit(button.command)

    def update_state(self) -> None:
        """Update all buttons."""
        for button in self.buttons:
            button.update_state()
        self._one_stop.refresh()

    def ask_for_more(self) -> None:
        """Open the object's menu."""
        self.more_wanted.emit(self.more.mapToGlobal(QPoint(0, self.more.height() + 2)))

    def fit(self, room: int) -> None:
        """Show the buttons that fit beside More.

        Those with `goes_last` have priority, then the rest from left to right.
        """
        room -= self.more.sizeHint().width()
        order = sorted(range(len(self.buttons)), key=lambda index: (not self.buttons[index].data.goes_last, index))
        fitting = set()
        for index in order:
            room -= self.buttons[index].minimumWidth() + _GAP
            if room < 0:
                break
            fitting.add(index)
        for index, button in enumerate(self.buttons):
            button.setVisible(index in fitting)
        self._one_stop.refresh()


class ObjectHeader(QWidget):
    """Shows one object, or how many are selected, in one row. Buttons give way to the name and the state."""

    opened = Signal(object)
    """Emitted with the object of a link."""

    def __init__(self, context: CommandContext, checker: AvailabilityChecker, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.setObjectName("header")
        self.back = IconButton("arrow-left", "go back", self)
        self.forward = IconButton("arrow-right", "go forward", self)
        for arrow in (self.back, self.forward):
            keep_space(arrow)
        self._arrows = hbox(self.back, self.forward, spacing=0)
        self._icon = ToneIcon(self, pixels=_ICON_SIZE)
        self._name = ElidedLabel(self, role="title", name="header name")
        self._state = Label(parent=self, role="strong", name="header state")
        self._line = LinkedLine(self, "header line")
        self._line.opened.connect(self.opened)
        self.commands = CommandRow(context, checker, self)
        self._refs: tuple[Ref, ...] = ()
        self._text_width = 0
        """The greatest width that this object's text has needed, so that buttons don't come and go with its state."""
        self._lay_out()

    def offer(self, actions: Mapping[str, QAction]) -> None:
        """Give the arrows their commands."""
        self.back.setDefaultAction(actions["view.back"])
        self.forward.setDefaultAction(actions["view.forward"])

    def show_ref(self, cluster_view: ClusterView, ref: Ref) -> None:
        """Update the header for an object."""
        drawing, tint = cell_icon(cluster_view, ref)
        self._icon.show_tone(tint, drawing)
        self._name.show_message(cell_text(cluster_view, ref, 0))
        self._show_state_line(state_line(cluster_view, ref))
        self.commands.show_buttons(buttons_of(cluster_view, ref))
        self._make_room((ref,))

    def show_many(self, cluster_view: ClusterView, refs: tuple[Ref, ...]) -> None:
        """Show several selected objects."""
        are_vms = are_all_vms(refs)
        if are_vms:
            self._icon.show_tone(Ink.ACCENT, Kind.VM.icon)
            self._name.show_message(vm_count_text(len(refs)))
            line = count_vm_states(cluster_view, (ref.vm for ref in refs))
        else:
            self._icon.show_tone(Ink.ACCENT, "list-check")
            self._name.show_message(counted(len(refs), "{count} object", "{count} objects"))
            line = tr("The details below are for {name}.", name=cell_text(cluster_view, refs[0], 0))
        self._show_state_line(StateLine(line))
        self.commands.show_buttons(buttons_of(cluster_view, refs[0], are_several_vms=are_vms))
        self._make_room(refs)

    def redraw(self) -> None:
        """Measure everything again, because the size of text may have changed."""
        for button in self.commands.buttons:
            button.fit_to_font()
        self._text_width = 0
        self._make_room(self._refs)

    def resizeEvent(self, event: QResizeEvent) -> None:
        """Show as many buttons as fit."""
        super().resizeEvent(event)
        self._fit()

    def _make_room(self, refs: tuple[Ref, ...]) -> None:
        name, line = (
            label.fontMetrics().horizontalAdvance(label.whole_text()) + _GAP for label in (self._name, self._line)
        )
        state = 0 if self._state.isHidden() else self._state.sizeHint().width()
        is_other = refs != self._refs
        width = max(name, state + line, 0 if is_other else self._text_width)
        if is_other or width != self._text_width:
            self._refs = refs
            self._text_width = width
            self._fit()

    def _fit(self) -> None:
        left_of_text = _GAP + self._arrows.sizeHint().width() + _ARROW_GAP + _ICON_SIZE + _SPACING
        self.commands.fit(self.width() - left_of_text - self._text_width - _SPACING - _MARGIN)
        self._row.activate()

    def _show_state_line(self, line: StateLine) -> None:
        set_tone(self._state, line.tone)
        self._state.setText(line.state)
        self._state.setVisible(bool(line.state))
        self._line.show_linked(line.rest, line.links)

    def _lay_out(self) -> None:
        line = hbox(self._state, (self._line, 1), spacing=4)
        texts = vbox(self._name, line, spacing=0)
        signs = hbox(self._arrows, self._icon, spacing=_ARROW_GAP)
        self._row = row = hbox(signs, (texts, 1), self.commands, margins=(_GAP, 4, _MARGIN, 2), spacing=_SPACING)
        self.setLayout(row)
        # A larger font makes it taller. The buttons must not keep the window wide.
        self.setMinimumHeight(_HEIGHT)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)


def _beside_icon(title: str) -> str:
    """Add space between icon and text, because Qt's 4 pixels are too few."""
    return f" {escape_mnemonic(title)}"
