"""The left panel of a VM's Summary: its screen, its guest, and its hardware with the links that change it."""

from functools import partial
from typing import TYPE_CHECKING

from PySide6.QtCore import Qt, Signal
from PySide6.QtWidgets import QSizePolicy, QWidget

from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.tones import Ink
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.values.assumed_marker import with_short_marks
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.cards.guest_screen import ScreenView, SmallGuestScreen
from hvgui.gui.cards.panels import Panel, PanelRow, ShareBar
from hvgui.gui.details.vm import hardware_parts as parts
from hvgui.gui.details.vm.hardware_parts import DiskLine, HardwarePart, PartKind
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.model.labels.vms import vm_status
from hvgui.gui.model.terms import is_simulated
from hvgui.gui.model.vm_facts import VM_FACTS
from hvgui.gui.style.theme import set_tone
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.controls import ElidedLabel, Label, WrappedLabel, hbox, link_button, show_first, spring, vbox
from hvgui.gui.widgets.icon_widgets import ToneIcon

if TYPE_CHECKING:
    from hvgui.gui.model.cluster_view import ClusterView

_KINDS = (parts.PROCESSORS, parts.MEMORY, parts.DISKS, parts.NETWORK, parts.CHECKPOINTS, parts.FAILOVER)
_ICON_PIXELS = 16
_ICON_GAP = 8
_TOP = 1
_BOTTOM = 3
_BAR_PIXELS = 4
_EDGES = 23
"""The margins of the panel and of its head."""
_MAX_AIR = 9
_GUEST_LINES = 3
_MIN_DISKS = 1
_MAX_DISKS = 6
"""As many disks are listed as there is room for, within these limits. The Disks tab has them all."""


class _FactLabel(ElidedLabel):
    """A line that keeps the mark of an assumed value when it's shortened."""

    def shorten(self, text: str, width: int) -> str:
        if self.fontMetrics().horizontalAdvance(text) > width:
            text = with_short_marks(text)
        return super().shorten(text, width)


class _DiskRow(QWidget):
    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self._name = ElidedLabel(self)
        self._size = Label("", self, tone=Ink.MUTED)
        self._bar = ShareBar(self)
        self._bar.setFixedHeight(_BAR_PIXELS)
        self._bar.setToolTip(tr("How far the disk's file has grown toward the disk's size."))
        self.setLayout(vbox(hbox((self._name, 1), self._size, spacing=8), self._bar, margins=(0, 0, 0, 2), spacing=1))

    def full_height(self) -> int:
        """Return the height with a bar, and with the gap to the next disk."""
        return self._size.sizeHint().height() + _BAR_PIXELS + 5

    def show_disk(self, disk: DiskLine) -> None:
        self._name.show_message(disk.name)
        self._size.setText(disk.size)
        self._bar.setVisible(disk.filled_share is not None)
        self._bar.show_share(disk.filled_share or 0.0, Ink.ACCENT)


class PartRow(PanelRow):
    """One part of the hardware."""

    def __init__(self, kind: PartKind, parent: VmHardware) -> None:
        super().__init__(parent)
        self.part: HardwarePart | None = None
        self.title = _FactLabel(self, role="strong", name=f"vm {kind.name}")
        self.detail = _FactLabel(self)
        self.link = link_button(tr(kind.link), f"change {kind.name}", partial(parent.ask_for, kind.command))
        self.link.setAccessibleDescription(kind.name)
        self.disks = [_DiskRow(self) for _ in range(_MAX_DISKS if kind is parts.DISKS else 0)]
        icon = ToneIcon(self, kind.icon, pixels=_ICON_PIXELS)
        head = hbox(icon, (self.title, 1), self.link, spacing=_ICON_GAP)
        below = vbox(self.detail, *self.disks, margins=(_ICON_PIXELS + _ICON_GAP, 0, 0, 0), spacing=2)
        self._column = vbox(head, below, spacing=0)
        self.setLayout(self._column)
        self.set_air(0)

    def set_air(self, pixels: int) -> None:
        """Leave so much more room above and below the texts."""
        self._column.setContentsMargins(0, _TOP + pixels, 0, _BOTTOM + pixels)

    def plain_height(self) -> int:
        """Return the height without air and without disks."""
        head_pixels = max(self.link.sizeHint().height(), self.title.sizeHint().height())
        detail_pixels = 0 if self.detail.isHidden() else self.detail.sizeHint().height()
        return _TOP + head_pixels + detail_pixels + _BOTTOM

    def show_part(self, part: HardwarePart) -> None:
        """Show the texts, if they have changed."""
        if part == self.part:
            return
        self.part = part
        self.title.show_message(part.title)
        self.detail.show_message(part.detail)
        self.detail.setVisible(bool(part.detail))
        set_tone(self.detail, part.tone or Ink.MUTED)
        for row, disk in zip(self.disks, part.disks, strict=False):
            row.show_disk(disk)
        show_first(self.disks, len(part.disks))


class VmHardware(Panel):
    """Reuses its widgets for every VM."""

    command_wanted = Signal(str)
    """Emitted with a command, or `command#page`, to run on the VM."""

    def __init__(self, view: ClusterView, parent: QWidget) -> None:
        super().__init__(parent)
        self._view = view
        self._all_disks = HardwarePart("")
        self._room_pixels = 0
        self.guest_screen = SmallGuestScreen("vm screen", tr("Screen of the VM"), self)
        self._system = WrappedLabel("", self, role="strong", name="vm system")
        self._system.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self._guest_lines = [ElidedLabel(self) for _ in range(_GUEST_LINES)]
        guest = vbox(spring(), self._system, *self._guest_lines, spring(), spacing=2)
        head = hbox((self.guest_screen, 0, Qt.AlignmentFlag.AlignTop), (guest, 1), margins=(0, 0, 0, 9), spacing=12)
        self.rows = {kind: PartRow(kind, self) for kind in _KINDS}
        column = vbox(head, margins=(12, 11, 12, 3), spacing=0)
        for row in self.rows.values():
            column.addWidget(row)
        column.addStretch(1)
        self.setLayout(column)

    def ask_for(self, command: str) -> None:
        """Pass on the command of a link."""
        self.command_wanted.emit(command)

    def show_vm(self, vm: VirtualMachine) -> None:
        """Show everything about a VM."""
        shown = parts.hardware_parts(self._view, vm)
        for kind, row in self.rows.items():
            row.setVisible(kind in shown)
            if kind in shown and kind is not parts.DISKS:
                row.show_part(shown[kind])
        self._all_disks = shown[parts.DISKS]
        self.show_figures(vm)
        self._fit()

    def fit_into(self, pixels: int) -> None:
        """Use this height: for more disks first, and then for air around the parts."""
        self._room_pixels = pixels
        self._fit()

    def _fit(self) -> None:
        disks_row = self.rows[parts.DISKS]
        rows = [row for row in self.rows.values() if not row.isHidden()]
        head_pixels = self.guest_screen.sizeHint().height() + _EDGES
        spare_pixels = self._room_pixels - head_pixels - sum(row.plain_height() for row in rows)
        disk_pixels = disks_row.disks[0].full_height()
        count = min(max(_MIN_DISKS, spare_pixels // disk_pixels), _MAX_DISKS, len(self._all_disks.disks))
        disks_row.show_part(_with_fewer_disks(self._all_disks, count))
        air_pixels = min(max(0, spare_pixels - count * disk_pixels) // (2 * len(rows)), _MAX_AIR)
        for row in rows:
            row.set_air(air_pixels)

    def show_figures(self, vm: VirtualMachine) -> None:
        """Update only what changes with time."""
        self.rows[parts.MEMORY].show_part(parts.memory_part(self._view, vm))
        # Nothing tells what the screen of a real guest shows.
        self.guest_screen.show_view(self._screen_view(vm) if is_simulated() else None)
        self._system.setText(VM_FACTS["os"].of(self._view, vm).text)
        lines = _guest_lines(self._view, vm)[:_GUEST_LINES]
        for label, line in zip(self._guest_lines, lines, strict=False):
            label.show_message(line)
        show_first(self._guest_lines, len(lines))

    def _screen_view(self, vm: VirtualMachine) -> ScreenView:
        started_share = 0.0
        if vm.state is VmState.STARTING and vm.task is not None and vm.started_ns is not None:
            bridge = self._view.bridge
            end_ns = job_clock_of(bridge).end_ns((vm.task,))
            if end_ns is not None:
                started_share = round((bridge.time_ns - vm.started_ns) / (end_ns - vm.started_ns), 2)
        return ScreenView(vm.name, vm.state, vm_status(self._view.cluster, vm), started_share=started_share)


def _with_fewer_disks(part: HardwarePart, count: int) -> HardwarePart:
    """Return the part with its first disk and its newest ones."""
    if count >= len(part.disks):
        return part
    title = tr("{disks}, {count} shown", disks=part.title, count=count)
    return part._replace(title=title, disks=(part.disks[0], *part.disks[len(part.disks) - count + 1 :]))


def _guest_lines(view: ClusterView, vm: VirtualMachine) -> list[str]:
    """Return what is known of the guest now, the most important first."""
    lines = []
    addresses = VM_FACTS["ip"].of(view, vm)
    if addresses.is_on_page and vm.is_running and vm.reported.addresses:
        lines.append(addresses.text)
    uptime = VM_FACTS["uptime"].of(view, vm)
    if uptime.amount is not None and uptime.is_at_least:
        lines.append(tr("Up for over {span}", span=format_seconds(uptime.amount)))
    elif uptime.amount is not None:
        lines.append(tr("Up for {span}", span=uptime.text))
    if vm.is_running and is_simulated() and counts_clients(view.cluster, (vm.id,)) and vm.clients.connections:
        lines.append(counted(vm.clients.connections, "{count} client", "{count} clients"))
    heartbeat = VM_FACTS["heartbeat"].of(view, vm)
    if vm.heartbeat is not None and heartbeat.text:
        lines.append(tr("Heartbeat: {state}", state=heartbeat.text))
    return lines
