"""The Summary tab of a VM."""

from typing import TYPE_CHECKING

from PySide6.QtCore import Signal
from PySide6.QtGui import QResizeEvent, QShowEvent
from PySide6.QtWidgets import QWidget

from hvgui.gui.cards.panels import PageBackground, Panel
from hvgui.gui.details.vm.hardware import VmHardware
from hvgui.gui.details.vm_findings import VmFindings
from hvgui.gui.details.vm_outages import VmOutagesCard
from hvgui.gui.model.objects import Kind, Ref
from hvgui.gui.model.scheduling.deferred_call import PreloadedCall
from hvgui.gui.style.theme import text_scale
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import ScrollArea, discard, enable_unless, hbox, vbox, with_name
lazy from hvgui.gui.details.vm.history import VmHistory

if TYPE_CHECKING:
    from hvgui.gui.commands.context import CommandContext
    from hvgui.gui.model.cluster_view import ClusterView

_GAP = 10
_BOTTOM_MARGIN = 10
_HARDWARE_SHARE = 0.32
_HARDWARE_WIDTHS = (324, 400)
"""The least and the most, at the usual size of text."""


class VmPage(ScrollArea):
    """The hardware beside the graphs. It only scrolls below findings, or in a very low window."""

    finding_wanted = Signal(str)
    """Emitted with the key of a finding of the Health tab."""
    opened = Signal(object)
    """Emitted with a node that the user has opened in the band."""

    def __init__(self, context: CommandContext, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent, scrolls_sideways=False)
        with_name(self, "vm summary", tr("Summary"))
        self._context = context
        self._view = view
        self._ref = Ref(Kind.CLUSTER)
        content = PageBackground(self.viewport())
        self.findings = VmFindings(view, content)
        self.findings.finding_wanted.connect(self.finding_wanted)
        self.hardware = VmHardware(view, content)
        self.hardware.command_wanted.connect(self._run_command)
        self.outages = VmOutagesCard(view, content)
        self.history: VmHistory | None = None
        """Built after the first paint, because its imports take 300 ms."""
        self._placeholder = Panel(content)
        self._right = vbox(self.outages, (self._placeholder, 1), spacing=_GAP)
        row = hbox(self.hardware, (self._right, 1), spacing=_GAP)
        content.setLayout(vbox(self.findings, (row, 1), margins=(16, 0, 16, _BOTTOM_MARGIN), spacing=_GAP))
        self.setWidget(content)
        self._build_soon = PreloadedCall("build vm history", self, self._build_history)

    def show_ref(self, ref: Ref) -> None:
        """Show a VM as it is now."""
        self._ref = ref
        self.findings.show_ref(ref)
        self.outages.show_ref(ref)
        self.hardware.show_vm(self._view.cluster.vms[ref.vm])
        self._check_links()
        if self.history is not None:
            self.history.show_vm(ref.vm)
            self.history.refresh_soon()

    def _check_links(self) -> None:
        if not self._context.has_lab:
            return
        for kind, row in self.hardware.rows.items():
            command_id, _, _ = kind.command.partition("#")
            enable_unless(row.link, self._context.window.why_unavailable(command_id, (self._ref,)))

    def _run_command(self, name: str) -> None:
        command_id, _, page = name.partition("#")
        self._context.window.run_command(command_id, page, (self._ref,))

    def _build_history(self) -> None:
        if self.history is not None or not self.isVisible() or self._ref.kind is not Kind.VM:
            return
        self.history = VmHistory(self._view, self.hardware.parentWidget() or self)
        self.history.refreshed.connect(self._show_figures)
        self.history.strip.opened.connect(self.opened)
        self.history.show_vm(self._ref.vm)
        self._right.replaceWidget(self._placeholder, self.history)
        discard(self._placeholder)
        self.history.show()

    def _show_figures(self) -> None:
        vm = self._view.cluster.vms.get(self._ref.vm)
        if vm is not None:
            self.hardware.show_figures(vm)

    def showEvent(self, event: QShowEvent) -> None:
        super().showEvent(event)
        if self.history is None:
            self._build_soon.start()

    def resizeEvent(self, event: QResizeEvent) -> None:
        least, most = (width * text_scale(self) for width in _HARDWARE_WIDTHS)
        self.hardware.setFixedWidth(round(min(max(least, _HARDWARE_SHARE * self.width()), most)))
        self.hardware.fit_into(self.height() - _BOTTOM_MARGIN)
        super().resizeEvent(event)
