"""Host devices page: the GPUs and other devices of its node that a VM uses."""

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import OptionalSetting, Topic
from hvgui.cluster.records.vm_settings import DeviceKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.gui.model.labels.releases import device_text
from hvgui.gui.settings.setting import DIFFERENT_VALUES, NOT_READ
from hvgui.gui.settings.vm_pages.vm_page import VmPage
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.controls import Explanation
from hvgui.gui.widgets.forms.choices import Choice
from hvgui.gui.widgets.forms.fields import check_box, options
from hvgui.requests.core.request import Request
from hvgui.requests.vms.gpus import AssignDevice, ReleaseDevices


class DevicesPage(VmPage):
    """Adds and removes the host devices of VMs. A VM gets the kind of GPU that its node has."""

    object_name = "vm devices"
    facts = (OptionalSetting.DEVICES,)
    topics = (Topic.NODE, Topic.VM_DEVICES)

    @staticmethod
    def summary(_cluster: Cluster, vm: VirtualMachine) -> str:
        """List the devices."""
        return device_text(vm)

    def build(self) -> None:
        kinds: tuple[Choice[DeviceKind | None], ...] = (
            Choice(None, tr("&No other device")),
            Choice(
                DeviceKind.ASSIGNED,
                tr("&Assign a GPU"),
                tr("A virtual machine with a whole GPU can't live-migrate: drains restart it on another node."),
            ),
            Choice(DeviceKind.PARTITION, tr("Add a GPU &partition"), tr("Several virtual machines share the GPU.")),
        )
        addition = options("add device", "", None, kinds, disabled_reason=self.fixed)
        self.adds = self.setting(addition, tr("new device"), lambda _: None)
        removal = check_box("remove devices", tr("&Remove all"), False, disabled_reason=self._why_none_to_remove)
        self.removes = self.setting(removal, tr("devices removed"), lambda _: False)
        self.card(tr("In use"), Explanation(self._in_use, name="devices in use", role=""))
        self.off(self.adds, self.removes)

    def _in_use(self) -> str:
        if self.is_unread():
            return tr(NOT_READ)
        if any(vm.devices != self.first.devices for vm in self.records):
            return tr(DIFFERENT_VALUES)
        return device_text(self.first)

    def _why_none_to_remove(self) -> str:
        if not any(vm.devices for vm in self.records):
            return tr("There are no devices to remove.")
        return self.fixed()

    def requests_for(self, vm: VirtualMachine) -> Iterator[Request]:
        if self.removes.of(vm) and vm.devices:
            yield ReleaseDevices(vm.id)
        kind = self.adds.of(vm)
        if kind is not None:
            yield AssignDevice(vm.id, self.cluster.nodes[vm.owner].gpu_name or "GPU", kind)
