"""The Disks tab of a VM: its table, below buttons for the commands on disks."""

from functools import partial

from PySide6.QtGui import QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.cards.panels import PageBackground
from hvgui.gui.commands.availability import availability_of
from hvgui.gui.commands.command import Command
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.commands import COMMANDS, DISK_COMMANDS
from hvgui.gui.model.objects import Kind, Ref, exists
from hvgui.gui.style.translate import tr
from hvgui.gui.tables.table_view import TableView
from hvgui.gui.widgets.controls import hbox, push_button, spring, vbox

_BUTTONS = ("vm.add-disk", "vm.expand-disk", "disk.remove", "vm.disk-management")


class DisksTab(PageBackground):
    """The Disks tab. Its buttons act on the VM that is shown, also while one of its disks is selected."""

    def __init__(self, table: TableView, parent: QWidget) -> None:
        super().__init__(parent)
        self.table = table
        self.setObjectName(table.objectName())
        self.setFocusProxy(table)
        self._subject: tuple[CommandContext, Ref] | None = None
        commands = {command.id: command for command in (*COMMANDS, *DISK_COMMANDS)}
        self._buttons = {}
        for command_id in _BUTTONS:
            command = commands[command_id]
            self._buttons[command] = push_button(tr(command.title), command_id, partial(self._run, command))
        row = hbox(*self._buttons.values(), spring(), margins=(16, 0, 16, 8), spacing=8)
        self.setLayout(vbox(row, (table, 1), margins=0, spacing=0))

    def update_buttons(self, context: CommandContext, vm: Ref) -> None:
        """Update which buttons are available, with the reason as the tooltip of the others."""
        self._subject = context, vm
        if not self.isVisible() or not context.has_lab or vm.kind is not Kind.VM or not exists(context.cluster, vm):
            return
        for command, button in self._buttons.items():
            about = self._context_of(command, context, vm)
            availability = availability_of(command, about)
            button.setEnabled(availability.enabled)
            if about.refs:
                button.setToolTip(availability.reason or tr(command.explanation))
            else:
                button.setToolTip(tr("Select a disk first."))

    def _context_of(self, command: Command, context: CommandContext, vm: Ref) -> CommandContext:
        disks = self.table.chosen_rows() if Kind.DISK in command.on else ()
        return context.about(disks if disks or command in DISK_COMMANDS else (vm,))

    def _run(self, command: Command) -> None:
        if self._subject is not None and command.run is not None:
            command.run(self._context_of(command, *self._subject))

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        if self._subject is not None:
            self.update_buttons(*self._subject)
