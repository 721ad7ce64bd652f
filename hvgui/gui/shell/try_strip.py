"""A strip above a sample with three things to try: migrate a VM, fail a node, undo it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from PySide6.QtCore import Signal
from PySide6.QtWidgets import QFrame, QPushButton, QWidget

from hvgui.cluster.ids import NodeId, VmId
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.nodes import Node
from hvgui.cluster.tasks import TaskKind
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.kit.boxes import hbox, spring
from hvgui.gui.kit.buttons import push_button, tool_button
from hvgui.gui.kit.wrapped_label import Label
from hvgui.gui.look.icons import icon
from hvgui.gui.look.plain_text import escape_mnemonic
from hvgui.gui.look.settings import remember, remembered_flag
from hvgui.gui.look.translate import tr
from hvgui.gui.model.objects import node_ref
from hvgui.requests.faults import CrashNode
from hvgui.requests.migration import LiveMigrate

if TYPE_CHECKING:
    from hvgui.gui.model.bridge import Submission
    from hvgui.lab.messages.frames import Timeline

SHOWN_IN_SAMPLES = "welcome/things to try"
"""The setting for whether samples have the strip. Closing the strip clears it."""


class TryStrip(QFrame):
    """Each button runs the usual command on a suitable object, and gets a check mark when that has been done."""

    command_wanted = Signal(str, object)
    """Emitted with the ID of a command and the objects to run it on."""

    def __init__(self, context: CommandContext, parent: QWidget) -> None:
        super().__init__(parent)
        self.setObjectName("things to try")
        self.setProperty("role", "strip")
        self.setAccessibleName(tr("Things to try"))
        self._context = context
        self.tried: set[QPushButton] = set()
        self._migrated: VmId | None = None
        self._failed: NodeId | None = None
        """A checked button keeps naming the object that it was used on."""
        self.migrate = push_button("", "try migrate", self._migrate, self)
        self.fail = push_button("", "try failure", self._fail, self)
        self.undo = push_button(tr("Undo it"), "try undo", self._undo, self)
        self._close = tool_button(
            "x", tr("Close, and don't suggest things to try"), "close things to try", self._dismiss
        )
        title = Label(tr("Try this"), self, role="strong")
        buttons = (self.migrate, self.fail, self.undo)
        self.setLayout(hbox(title, *buttons, spring(), self._close, margins=(12, 3, 8, 3), spacing=10))
        self.hide()

    def begin(self) -> None:
        """Show the strip for the sample that has just been opened, unless the user has turned it off."""
        bridge = self._context.bridge
        if bridge is not None and remembered_flag(SHOWN_IN_SAMPLES, True):
            self.tried.clear()
            self._migrated = self._failed = None
            bridge.request_accepted.connect(self._note_sent)
            bridge.timeline_changed.connect(self._note_undone)
            self.show()
            self.refresh()

    def refresh(self) -> None:
        """Name the objects that the buttons act on now, and say why one is unavailable."""
        context = self._context
        if self.isHidden() or context.past is None:
            return
        vm, node, timeline = self._vm(), self._node(), context.past.timeline
        words = "Live migrate {vm} while its video plays" if vm and vm.clients.video else "Live migrate {vm}"
        self.migrate.setText(escape_mnemonic(tr(words, vm=vm.name if vm else tr("a VM"))))
        self.fail.setText(escape_mnemonic(tr("Simulate a failure of {node}", node=node.name if node else tr("a node"))))
        last = "" if timeline is None else timeline.undo_title
        for button, drawing, tip, reason in (
            (
                self.migrate,
                "arrow-move-right",
                tr("Shows the forecast first. You can also drag a tile onto another node."),
                _why_not_migrate(vm),
            ),
            (
                self.fail,
                "bolt",
                tr("Cuts its power. Watch what the cluster does with its virtual machines."),
                _why_not_fail(node),
            ),
            (self.undo, "undo", tr("Undo {what}", what=last), "" if last else tr("There is nothing to undo.")),
        ):
            why_not, is_tried = context.past_reason or reason, button in self.tried
            if why_not and self.window().focusWidget() is button:
                self.setFocus()  # Otherwise the focus would move to "Undo it".
            button.setEnabled(not why_not)
            button.setToolTip(why_not or tip)
            button.setIcon(icon("circle-check", "good") if is_tried else icon(drawing, "accent"))
            button.setAccessibleDescription(tr("Done") if is_tried else "")
        self._close.setIcon(icon("x"))

    def _vm(self) -> VirtualMachine | None:
        """Return the VM that was migrated, or a running one, if possible one whose client plays a video."""
        if self._migrated is not None and self._migrated in self._context.cluster.vms:
            return self._context.cluster.vms[self._migrated]
        vms = self._context.cluster.vms.values()
        streaming = next((vm for vm in vms if vm.clients.video is not None and _can_move(vm)), None)
        return streaming or next(filter(_can_move, vms), None)

    def _node(self) -> Node | None:
        """Return the node that was failed, or the first that is up, if possible one with VMs."""
        cluster = self._context.cluster
        if self._failed is not None and self._failed in cluster.nodes:
            return cluster.nodes[self._failed]
        up = [node for node in cluster.nodes.values() if node.is_up]
        return next((node for node in up if cluster.vms_on(node.id)), up[0] if up else None)

    def _migrate(self) -> None:
        vm = self._vm()
        if vm is not None:
            self._context.window.ask_migration((vm.id,), TaskKind.LIVE_MIGRATION, None)

    def _fail(self) -> None:
        node = self._node()
        if node is not None:
            self.command_wanted.emit("node.crash", (node_ref(node.id),))

    def _undo(self) -> None:
        if self._context.past is not None:
            self._context.past.undo()

    def _dismiss(self) -> None:
        remember(SHOWN_IN_SAMPLES, False)
        self.hide()

    def _note_sent(self, submission: Submission) -> None:
        request = submission.request
        if isinstance(request, LiveMigrate) and self.migrate not in self.tried:
            self._migrated = request.vm
            self.tried.add(self.migrate)
            self.refresh()
        elif isinstance(request, CrashNode) and self.fail not in self.tried:
            self._failed = request.node
            self.tried.add(self.fail)
            self.refresh()

    def _note_undone(self, timeline: Timeline) -> None:
        if timeline.redo_title:
            self.tried.add(self.undo)
        self.refresh()


def _why_not_migrate(vm: VirtualMachine | None) -> str:
    if vm is None:
        return tr("No virtual machine can be migrated now.")
    return "" if _can_move(vm) else tr("{vm} can't be live migrated now.", vm=vm.name)


def _why_not_fail(node: Node | None) -> str:
    if node is None:
        return tr("No node is up.")
    return "" if node.is_up else tr("{node} isn't up.", node=node.name)


def _can_move(vm: VirtualMachine) -> bool:
    return vm.is_running and vm.highly_available
