"""Boot order and DVD drive pages: the devices that a VM starts from, and the image in its drive."""

from collections.abc import Iterator

from PySide6.QtCore import QSize, Qt
from PySide6.QtWidgets import QListWidgetItem

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, RecordFact, Topic
from hvgui.cluster.records.vm_settings import StartDevice, start_order_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.gui.settings.setting import Setting
from hvgui.gui.settings.vm_pages.vm_page import VmPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation, hbox, spring, vbox
from hvgui.gui.widgets.forms.fields import Field, path_text
from hvgui.gui.widgets.forms.iso_field import offer_browsing_for_iso
from hvgui.gui.widgets.forms.lists import MovableRows
from hvgui.requests.vms.settings import LONGEST_PATH, SetDvdDrive, SetStartOrder, home_of

_DEVICES = {
    StartDevice.DVD: "DVD drive",
    StartDevice.HARD_DISK: "Hard disk",
    StartDevice.NETWORK: "Network adapter",
    StartDevice.FLOPPY: "Floppy disk",
}
_DEVICE_ROLE = int(Qt.ItemDataRole.UserRole)
_HEIGHT = 116

_PATH_WIDTH = 320


class DeviceOrder(MovableRows):
    """The devices that a VM can start from, in the order in which it tries them."""

    def __init__(self) -> None:
        super().__init__("start devices", tr("Boot order"))
        self.list.setFixedHeight(_HEIGHT)
        self.setLayout(hbox((self.list, 1), vbox(self.up, self.down, spring(), margins=0), margins=0))
        self.setFocusProxy(self.list)

    @property
    def order(self) -> tuple[StartDevice, ...]:
        """Return the devices in their order."""
        return tuple(StartDevice(self.list.item(row).data(_DEVICE_ROLE)) for row in range(self.list.count()))

    def show_order(self, order: tuple[StartDevice, ...]) -> None:
        """Show another order."""
        self.list.clear()
        for device in order:
            item = QListWidgetItem(tr(_DEVICES[device]), self.list)
            item.setData(_DEVICE_ROLE, device.value)
            item.setSizeHint(QSize(0, self.fontMetrics().height() + 10))
        self.list.setCurrentRow(0)


class BootOrderPage(VmPage):
    """The boot order of one VM."""

    object_name = "vm start order"
    facts = (RecordFact.BOOT_ORDER,)

    @staticmethod
    def summary(_cluster: Cluster, vm: VirtualMachine) -> str:
        """Describe the first two devices."""
        first, second, *_ = start_order_of(vm.generation, vm.start_order)
        second_name = _DEVICES[second] if second is StartDevice.DVD else _DEVICES[second].lower()
        return tr("{first}, then {second}", first=tr(_DEVICES[first]), second=tr(second_name))

    def build(self) -> None:
        devices = DeviceOrder()
        self.order: Setting[tuple[StartDevice, ...]] = self.setting(
            Field(
                "start order",
                "",
                devices,
                (lambda: devices.order, devices.show_order),
                (devices.changed,),
                disabled_reason=self.fixed,
            ),
            tr("boot order"),
            lambda vm: start_order_of(vm.generation, vm.start_order),
        )
        self.off(self.order)

    def requests_for(self, vm: VirtualMachine) -> Iterator[SetStartOrder]:
        yield SetStartOrder(vm.id, self.order.field.value)


class DvdPage(VmPage):
    """The image in the DVD drive of VMs. An empty path ejects the disc."""

    object_name = "vm dvd drive"
    facts = (OptionalSetting.DVD_DRIVES,)
    topics = (Topic.NODE, Topic.DVD_DRIVES)

    @staticmethod
    def summary(_cluster: Cluster, vm: VirtualMachine) -> str:
        """Describe the disc in the drive."""
        return vm.dvd.file_name if vm.dvd is not None else tr("Empty")

    def build(self) -> None:
        example = tr("C:\\ClusterStorage\\Volume1\\setup.iso")
        self.path = self.setting(
            path_text("dvd image", tr("&Image file"), example=example, most=LONGEST_PATH, codes=("path",)),
            tr("DVD drive"),
            lambda vm: vm.dvd.path if vm.dvd is not None else "",
        )
        self.path.field.control.setMinimumWidth(_PATH_WIDTH)
        offer_browsing_for_iso(self.path.field, self.subject.context.required_bridge)
        self.now(self.path, Explanation(tr("Clear this field to eject the disc.")))
        if self.subject.is_one and not self.cluster.is_standalone:
            self.card(tr("Effect on migration"), Explanation(self._where_it_can_run, name="dvd reach", role=""))

    def _where_it_can_run(self) -> str:
        vm = self.first
        path = self.path.of(self.first)
        if not path and self.unread_facts():
            return tr("If the real drive holds a file on a local disk, {vm} can't move to another node.", vm=vm.name)
        if not path:
            return tr("The drive is empty. {vm} can run on any node.", vm=vm.name)
        home = home_of(self.cluster, vm, path) if vm.dvd is None or self.path.is_changed else vm.dvd.node
        if home is None:
            return tr("All nodes can access the file. {vm} can run on any of them.", vm=vm.name)
        node = self.cluster.nodes.get(home)
        template = "The file is on a local disk of {node}. {vm} can't live migrate or fail over to another node."
        return tr(template, node="?" if node is None else node.name, vm=vm.name)

    def requests_for(self, vm: VirtualMachine) -> Iterator[SetDvdDrive]:
        """Return the requests. VMs that already have this disc are skipped."""
        path = self.path.field.value
        if path != self.path.read(vm):
            yield SetDvdDrive(vm.id, path)
