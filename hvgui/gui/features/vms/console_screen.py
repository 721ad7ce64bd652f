"""Determines and paints what the console shows: the guest's screen and desktop."""

from __future__ import annotations

import enum
from collections.abc import Sequence
from dataclasses import dataclass, field

from PySide6.QtCore import QPointF, QRectF, Qt
from PySide6.QtGui import QColor, QFont, QLinearGradient, QPainter, QPen, QPolygonF

from hvgui.cluster.records.tasks import Phase, Task, TaskKind, TaskState
from hvgui.cluster.records.vms import VirtualMachine, VmState, computer_name_of
from hvgui.cluster.rules.guests import guest_disks
from hvgui.cluster.values.units import format_bytes, format_clock
from hvgui.gui.graphs.client_video import SIZE
from hvgui.gui.graphs.history import history_of
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.states import metric_value
from hvgui.gui.model.labels.vms import node_name
from hvgui.gui.style.translate import tr

_MESSAGES = {
    VmState.OFF: ("{name} is off", "Start it to see its screen."),
    VmState.SAVED: ("{name} is saved", "Start it to resume where it left off."),
    VmState.RESTORING: ("{name} is starting", "The saved state is being read."),
    VmState.CRITICAL: (
        "Connection lost",
        "The virtual machine isn't running because its node or its storage has failed.",
    ),
}
_BOOT = {VmState.STARTING: "Starting", VmState.STOPPING: "Shutting down"}
_FROZEN = {
    VmState.PAUSED: "Paused",
    VmState.SAVING: "Paused while its state is being saved",
    VmState.PAUSED_CRITICAL: "Paused because its disks can't be written",
}

_SECONDS = 60.0

_CENTER = int(Qt.AlignmentFlag.AlignCenter | Qt.TextFlag.TextWordWrap)
_LEFT = int(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
_RIGHT = int(Qt.AlignmentFlag.AlignRight | Qt.AlignmentFlag.AlignVCenter)
_WHITE, _BLACK, _PALE = QColor("#ffffff"), QColor("#000000"), QColor("#c8d3df")
_TASK_BAR = 34.0
# The guest has its own colors, independent of the window's scheme.
_SKY, _DEPTH = QColor("#2b6ca3"), QColor("#0f3557")
_PANE, _PANE_TITLE, _INK = QColor("#f0f4f9"), QColor("#cfdceb"), QColor("#1c2230")
_GREEN, _GRID, _BAR = QColor("#27e04a"), QColor("#0b5a1c"), QColor("#2a80c8")


class ScreenKind(enum.Enum):
    """Kinds of pictures."""

    MESSAGE = enum.auto()
    """A message that explains why there is no picture."""
    BOOT = enum.auto()
    """The guest is starting or shutting down."""
    GUEST = enum.auto()
    """The guest is running: the sign-in screen or the desktop."""


@dataclass(frozen=True)
class GuestScreen:
    """The screen at one moment."""

    kind: ScreenKind
    title: str = ""
    text: str = ""
    is_frozen: bool = False
    """Whether the last picture is kept. `title` explains why."""


def guest_screen(cluster_view: ClusterView, vm: VirtualMachine) -> GuestScreen:
    """Return what the console of a VM shows now."""
    cluster = cluster_view.cluster
    task = cluster.tasks.get(vm.task) if vm.task is not None else None
    if task is not None and task.state is TaskState.RUNNING and task.kind.is_migration:
        moving = _in_migration(task, node_name(cluster, task.target))
        if moving is not None:
            return moving
    if vm.state in _MESSAGES:
        title, text = _MESSAGES[vm.state]
        return GuestScreen(ScreenKind.MESSAGE, tr(title, name=vm.name), tr(text))
    if vm.state in _BOOT:
        return GuestScreen(ScreenKind.BOOT, tr(_BOOT[vm.state]))
    if vm.state in _FROZEN:
        return GuestScreen(ScreenKind.GUEST, tr(_FROZEN[vm.state]), is_frozen=True)
    return GuestScreen(ScreenKind.GUEST)


def _in_migration(task: Task, target: str) -> GuestScreen | None:
    """Return the screen during a migration, or None if the guest keeps running."""
    if task.kind is TaskKind.LIVE_MIGRATION:
        if task.phase in (Phase.BLACKOUT, Phase.STARTING):
            title = tr("Blackout. It continues on {node}.", node=target)
            return GuestScreen(ScreenKind.GUEST, title, is_frozen=True)
        return None
    if task.phase not in (Phase.SAVING, Phase.MOVING_OWNERSHIP, Phase.READING):
        return None
    text = tr("The virtual machine is moving to {node}. The console reconnects when it is running there.", node=target)
    return GuestScreen(ScreenKind.MESSAGE, tr("Connection lost"), text)


@dataclass(frozen=True)
class GuestDrive:
    """One volume."""

    name: str
    size_bytes: int
    used_bytes: int


@dataclass(frozen=True)
class Desktop:
    """The desktop at one moment."""

    computer: str
    system: str
    clock: str = ""
    cpu_share: float = 0.0
    memory_used_bytes: float = 0.0
    memory_bytes: int = 0
    drives: tuple[GuestDrive, ...] = ()
    cpu_series: Sequence[float] = field(default=(), compare=False)
    """Values of `cpu_share` over the last minute."""

    @property
    def is_windows(self) -> bool:
        """Whether the guest has a desktop. Others have a text console."""
        return self.system.startswith("Windows")


def desktop_of(cluster_view: ClusterView, vm: VirtualMachine) -> Desktop:
    """Return what the guest of a VM shows now."""
    sample = cluster_view.sample
    history = history_of(cluster_view.bridge)
    cpu = history.vm_series(vm.id, history.now_seconds - _SECONDS)[1]
    drives = tuple(
        GuestDrive(f"{part.label or 'Local Disk'} ({part.letter}:)", part.size_bytes, part.used_bytes)
        for disk in guest_disks(vm)
        if disk.contents.online
        for part in disk.contents.partitions
        if part.letter
    )
    return Desktop(
        computer_name_of(vm),
        vm.guest.system,
        format_clock(cluster_view.time_ns).rpartition(".")[0],
        max(0.0, metric_value(sample.vm_cpu_share, vm.id)) if sample is not None else 0.0,
        max(0.0, metric_value(sample.vm_memory_demand_bytes, vm.id)) if sample is not None else 0.0,
        vm.assigned_bytes,
        drives,
        [float(share) for share in cpu[-int(_SECONDS) :]],
    )


def paint_screen(painter: QPainter, screen: GuestScreen, desktop: Desktop, *, is_signed_in: bool) -> None:
    """Paint the picture. A frozen one gets a band with the reason."""
    if screen.kind is ScreenKind.MESSAGE:
        _paint_message(painter, screen.title, screen.text)
        return
    if screen.kind is ScreenKind.BOOT:
        _paint_boot(painter, desktop, screen.title)
    elif not desktop.is_windows:
        _paint_terminal(painter, desktop, is_signed_in=is_signed_in)
    elif is_signed_in:
        _paint_desktop(painter, desktop)
    else:
        _paint_sign_in(painter, desktop)
    if screen.is_frozen:
        _paint_frozen(painter, screen.title)


def _font(points: float, *, bold: bool = False, is_fixed: bool = False) -> QFont:
    font = QFont("monospace") if is_fixed else QFont()
    if is_fixed:
        font.setStyleHint(QFont.StyleHint.TypeWriter)
    font.setPixelSize(round(points * 4 / 3))
    font.setWeight(QFont.Weight.DemiBold if bold else QFont.Weight.Normal)
    return font


def _write(painter: QPainter, area: QRectF, text: str, color: QColor, flags: int = _LEFT) -> None:
    painter.setPen(color)
    painter.drawText(area, flags, text)


def _paint_message(painter: QPainter, title: str, text: str) -> None:
    painter.fillRect(QRectF(QPointF(), SIZE), _BLACK)
    painter.setFont(_font(16, bold=True))
    _write(painter, QRectF(60, 200, 840, 50), title, _WHITE, _CENTER)
    painter.setFont(_font(11))
    _write(painter, QRectF(160, 255, 640, 60), text, _PALE, _CENTER)


def _paint_boot(painter: QPainter, desktop: Desktop, words: str) -> None:
    painter.fillRect(QRectF(QPointF(), SIZE), _BLACK)
    painter.setFont(_font(14))
    _write(painter, QRectF(60, 230, 840, 40), tr("{what} {system}", what=words, system=desktop.system), _WHITE, _CENTER)
    # The animation follows the lab's clock, so it stops while the simulation is paused.
    phase = sum(int(part) for part in desktop.clock.split(":") if part.isdecimal()) % 5
    painter.setPen(Qt.PenStyle.NoPen)
    for dot in range(5):
        painter.setBrush(_WHITE if dot == phase else QColor("#4a5563"))
        painter.drawEllipse(QPointF(440 + 20 * dot, 300), 4, 4)


def _ground(painter: QPainter) -> None:
    gradient = QLinearGradient(0, 0, SIZE.width(), SIZE.height())
    gradient.setColorAt(0, _SKY)
    gradient.setColorAt(1, _DEPTH)
    painter.fillRect(QRectF(QPointF(), SIZE), gradient)


def _paint_sign_in(painter: QPainter, desktop: Desktop) -> None:
    _ground(painter)
    painter.setFont(_font(16))
    _write(painter, QRectF(60, 225, 840, 40), tr("Press CTRL + ALT + DELETE to log on"), _WHITE, _CENTER)
    painter.setFont(_font(11))
    _write(painter, QRectF(60, 270, 840, 30), desktop.computer, _PALE, _CENTER)
    painter.setFont(_font(12, bold=True))
    _write(painter, QRectF(60, 480, 840, 30), desktop.system, _WHITE, _CENTER)


def _paint_desktop(painter: QPainter, desktop: Desktop) -> None:
    _ground(painter)
    load = _pane(painter, QRectF(40, 40, 420, 420), tr("Windows Task Manager"))
    _paint_load(painter, load, desktop)
    drives = _pane(painter, QRectF(500, 40, 420, 420), tr("Computer"))
    for place, drive in enumerate(desktop.drives[:6]):
        _paint_drive(painter, QRectF(drives.left(), drives.top() + 62 * place, drives.width(), 54), drive)
    bar = QRectF(0, SIZE.height() - _TASK_BAR, SIZE.width(), _TASK_BAR)
    painter.fillRect(bar, QColor(12, 28, 46, 225))
    painter.setFont(_font(10))
    _write(painter, bar.adjusted(14, 0, -14, 0), desktop.computer, _WHITE)
    _write(painter, bar.adjusted(14, 0, -14, 0), desktop.clock, _WHITE, _RIGHT)


def _pane(painter: QPainter, area: QRectF, title: str) -> QRectF:
    """Paint a window of the guest, and return the area inside."""
    painter.setPen(QPen(_DEPTH, 1))
    painter.setBrush(_PANE)
    painter.drawRoundedRect(area, 5, 5)
    painter.fillRect(QRectF(area.left() + 1, area.top() + 4, area.width() - 2, 24), _PANE_TITLE)
    painter.setFont(_font(10, bold=True))
    _write(painter, QRectF(area.left() + 12, area.top() + 4, area.width() - 24, 24), title, _INK)
    return area.adjusted(16, 42, -16, -14)


def _paint_load(painter: QPainter, room: QRectF, desktop: Desktop) -> None:
    painter.setFont(_font(10))
    percent = f"{desktop.cpu_share * 100:.0f} %"
    _write(painter, QRectF(room.left(), room.top(), room.width(), 22), tr("CPU usage"), _INK)
    _write(painter, QRectF(room.left(), room.top(), room.width(), 22), percent, _INK, _RIGHT)
    graph = QRectF(room.left(), room.top() + 26, room.width(), 190)
    painter.fillRect(graph, _BLACK)
    painter.setPen(QPen(_GRID, 1))
    for part in range(1, 10):
        x, y = graph.left() + graph.width() * part / 10, graph.top() + graph.height() * part / 10
        painter.drawLine(QPointF(x, graph.top()), QPointF(x, graph.bottom()))
        painter.drawLine(QPointF(graph.left(), y), QPointF(graph.right(), y))
    series = desktop.cpu_series
    if len(series) > 1:
        step = graph.width() / 59
        first = graph.right() - step * (len(series) - 1)
        line = [
            QPointF(first + step * place, graph.bottom() - graph.height() * min(1.0, float(share)))
            for place, share in enumerate(series)
        ]
        painter.setPen(QPen(_GREEN, 1.5))
        painter.drawPolyline(QPolygonF(line))
    below = QRectF(room.left(), graph.bottom() + 18, room.width(), 22)
    used, whole = format_bytes(round(desktop.memory_used_bytes)), format_bytes(desktop.memory_bytes)
    _write(painter, below, tr("Physical memory"), _INK)
    _write(painter, below, tr("{used} of {whole}", used=used, whole=whole), _INK, _RIGHT)
    share = desktop.memory_used_bytes / desktop.memory_bytes if desktop.memory_bytes else 0.0
    _level(painter, QRectF(room.left(), below.bottom() + 4, room.width(), 14), share)


def _paint_drive(painter: QPainter, area: QRectF, drive: GuestDrive) -> None:
    painter.setFont(_font(10))
    _write(painter, QRectF(area.left(), area.top(), area.width(), 18), drive.name, _INK)
    _level(painter, QRectF(area.left(), area.top() + 20, area.width(), 12), drive.used_bytes / max(1, drive.size_bytes))
    painter.setFont(_font(9))
    free = tr(
        "{free} free of {whole}",
        free=format_bytes(max(0, drive.size_bytes - drive.used_bytes)),
        whole=format_bytes(drive.size_bytes),
    )
    _write(painter, QRectF(area.left(), area.top() + 34, area.width(), 16), free, QColor("#5f6a7d"))


def _level(painter: QPainter, area: QRectF, share: float) -> None:
    painter.setPen(QPen(QColor("#9fb0c3"), 1))
    painter.setBrush(_WHITE)
    painter.drawRect(area)
    filled = QRectF(area.left() + 1, area.top() + 1, (area.width() - 1) * min(1.0, share), area.height() - 1)
    painter.fillRect(filled, _BAR)


def _paint_terminal(painter: QPainter, desktop: Desktop, *, is_signed_in: bool) -> None:
    """Paint a text console with the output of `top` and `df`."""
    painter.fillRect(QRectF(QPointF(), SIZE), _BLACK)
    painter.setFont(_font(11, is_fixed=True))
    lines = [f"{desktop.system} {desktop.computer} tty1", "", f"{desktop.computer} login: "]
    if is_signed_in:
        used, whole = format_bytes(round(desktop.memory_used_bytes)), format_bytes(desktop.memory_bytes)
        lines[-1] += "root"
        lines += ["", f"top - {desktop.clock}", f"%Cpu(s): {desktop.cpu_share * 100:5.1f} us"]
        lines += [f"Mem: {whole} total, {used} used", "", "Filesystem            Size       Used"]
        lines += [
            f"/dev/sd{chr(97 + place)}1       {format_bytes(drive.size_bytes):>10} {format_bytes(drive.used_bytes):>10}"
            for place, drive in enumerate(desktop.drives)
        ]
        lines += ["", f"root@{desktop.computer}:~# _"]
    else:
        lines[-1] += "_"
    for place, line in enumerate(lines):
        _write(painter, QRectF(24, 20 + 21 * place, 900, 21), line, _PALE)


def _paint_frozen(painter: QPainter, why: str) -> None:
    painter.fillRect(QRectF(QPointF(), SIZE), QColor(20, 26, 36, 120))
    painter.setFont(_font(12, bold=True))
    width = painter.fontMetrics().horizontalAdvance(why) + 48
    band = QRectF((SIZE.width() - width) / 2, 24, width, 40)
    painter.setPen(Qt.PenStyle.NoPen)
    painter.setBrush(QColor(15, 20, 28, 235))
    painter.drawRoundedRect(band, 6, 6)
    _write(painter, band, why, _WHITE, _CENTER)
