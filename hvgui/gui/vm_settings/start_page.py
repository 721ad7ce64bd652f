"""Start order page: the devices that a VM tries to start from."""

from __future__ import annotations

from collections.abc import Iterator

from PySide6.QtCore import QSize, Qt, Signal
from PySide6.QtWidgets import QListWidget, QListWidgetItem, QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine
from hvgui.cluster.vm_settings import StartDevice, start_order_of
from hvgui.gui.kit.boxes import called, hbox, spring, vbox
from hvgui.gui.kit.buttons import push_button
from hvgui.gui.kit.fields import Field
from hvgui.gui.look.translate import tr
from hvgui.gui.vm_settings.chosen_vms import ChosenVms
from hvgui.gui.vm_settings.page import SettingsPage
from hvgui.gui.vm_settings.setting import Setting
from hvgui.requests.start_order import SetStartOrder

_DEVICES = {
    StartDevice.DVD: "DVD drive",
    StartDevice.HARD_DISK: "Hard disk",
    StartDevice.NETWORK: "Network adapter",
    StartDevice.FLOPPY: "Floppy disk",
}
_SECOND = {device: words if device is StartDevice.DVD else words.lower() for device, words in _DEVICES.items()}
_DEVICE = int(Qt.ItemDataRole.UserRole)
_HEIGHT = 116


def start_line(cluster: Cluster, vm: VirtualMachine) -> str:
    """Describe the first two devices."""
    del cluster
    first, second, *_ = start_order_of(vm.generation, vm.start_order)
    return tr("{first}, then {second}", first=tr(_DEVICES[first]), second=tr(_SECOND[second]))


class DeviceOrder(QWidget):
    """A list whose rows can be moved with buttons, or with Alt+Up and Alt+Down."""

    changed = Signal()

    def __init__(self) -> None:
        super().__init__()
        self.list = called(QListWidget(), "start devices", tr("Start order"))
        self.list.setFixedHeight(_HEIGHT)
        self.up = push_button(tr("Up"), "start earlier", lambda: self._move(-1))
        self.down = push_button(tr("Down"), "start later", lambda: self._move(+1))
        for button, keys in ((self.up, "Alt+Up"), (self.down, "Alt+Down")):
            button.setShortcut(keys)
            button.setToolTip(f"{button.text()} ({keys})")
        self.setLayout(hbox((self.list, 1), vbox(self.up, self.down, spring(), margins=0), margins=0))
        self.setFocusProxy(self.list)
        self.list.currentRowChanged.connect(self._judge)

    @property
    def order(self) -> tuple[StartDevice, ...]:
        """Return the devices in their order."""
        return tuple(StartDevice(self.list.item(row).data(_DEVICE)) for row in range(self.list.count()))

    def show_order(self, order: tuple[StartDevice, ...]) -> None:
        """Show another order."""
        self.list.clear()
        for device in order:
            item = QListWidgetItem(tr(_DEVICES[device]), self.list)
            item.setData(_DEVICE, device.value)
            item.setSizeHint(QSize(0, self.fontMetrics().height() + 10))
        self.list.setCurrentRow(0)

    def _judge(self, row: int) -> None:
        self.up.setEnabled(row > 0)
        self.down.setEnabled(0 <= row < self.list.count() - 1)

    def _move(self, step: int) -> None:
        row = self.list.currentRow()
        self.list.insertItem(row + step, self.list.takeItem(row))
        self.list.setCurrentRow(row + step)
        self.changed.emit()


class StartOrderPage(SettingsPage):
    """The start order of one VM."""

    def __init__(self, subject: ChosenVms) -> None:
        super().__init__(subject, tr("Start order"), "vm start order")
        devices = DeviceOrder()
        self.order: Setting[tuple[StartDevice, ...]] = Setting(
            Field(
                "start order",
                "",
                devices,
                (lambda: devices.order, devices.show_order),
                (devices.changed,),
                gray=subject.fixed,
            ),
            tr("start order"),
            lambda vm: start_order_of(vm.generation, vm.start_order),
        )
        self.off(self.order)

    def asks(self, vm: VirtualMachine) -> Iterator[SetStartOrder]:
        yield SetStartOrder(vm.id, self.order.field.value)
