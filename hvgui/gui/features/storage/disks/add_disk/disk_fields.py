"""What the form of Add disk has for one VM and for several: the size, the type, and what the guests do with a disk."""

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.style.translate import counted, tr, translated
from hvgui.gui.widgets.forms.fields import check_box, choice, quantity
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.lab.drafts.disk_entries import DiskEntry
from hvgui.requests.checks.disks.added_disk_warnings import can_replicate_new_disks
from hvgui.requests.storage.guest_disks import guest_problems

_DISK_KINDS = {
    DiskKind.DYNAMIC: "Dynamically expanding",
    DiskKind.FIXED: "Fixed size",
    DiskKind.DIFFERENCING: "Differencing",
}


class DiskForm(FormPage):
    """A subclass adds where the disks are stored. One VM has further choices, and several have rows."""

    def __init__(self, context: CommandContext, title: str, vms: tuple[VmId, ...], *, is_lab: bool) -> None:
        """Unless `is_lab`, it only offers what a real step can do: new, unshared disks on a controller of the VM."""
        super().__init__(title, "add disks")
        self._context = context
        self._vms = vms
        self._is_lab = is_lab
        self._could_format = True
        self._wanted_format = True
        self.form.setVerticalSpacing(12)
        self.column.addStretch(1)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow_cluster)

    @property
    def cluster(self) -> Cluster:
        """The cluster at the moment that is shown."""
        return self._context.cluster

    def _records(self) -> list[VirtualMachine]:
        records = self.cluster.vms
        return [records[vm] for vm in self._vms if vm in records]

    def recheck(self) -> None:
        # A field completes its unit when it loses the focus, which it also does when the lab is closed.
        if self._context.has_lab:
            super().recheck()

    def _follow_cluster(self, refresh: Refresh) -> None:
        # In a large lab, other VMs change all the time.
        concerns_vms = any(vm.id in refresh.vms or vm.owner in refresh.nodes for vm in self._records())
        if concerns_vms or refresh.things or refresh.drift or refresh.replaced:
            self.recheck()

    # The rows. `sets` names the attribute of a `DiskEntry` that a field stands for.

    def _size_and_type_rows(self) -> tuple[QWidget, ...]:
        first = DiskEntry()
        kinds = translated(_DISK_KINDS)
        if len(self._vms) > 1:
            del kinds[DiskKind.DIFFERENCING]  # Each would need a parent.
        self._size = quantity("disk size", tr("&Size"), first.size_bytes, SIZE, sets="size_bytes", shown=self._has_size)
        self._kind = choice("disk kind", tr("&Type"), first.kind, kinds, sets="kind", shown=self._is_new)
        return self._size, self._kind

    def _guest_rows(self) -> tuple[QWidget, ...]:
        count = len(self._vms)
        self._format = check_box(
            "format disk",
            counted(count, "Format it &in the guest", "Format them &in the guests"),
            True,
            tip=tr("Initializes each blank disk, and creates one volume on it."),
            shown=self._has_disks_to_format,
            disabled_reason=self._why_not_format,
        )
        self._replicate = check_box(
            "replicate disk",
            counted(count, "Add it to the repli&cation", "Add them to the repli&cation"),
            False,
            tip=tr("Otherwise, the replica of this VM lacks the disk."),
            shown=self._can_replicate,
        )
        return self._format, self._replicate

    def _is_new(self) -> bool:
        return True

    def _has_size(self) -> bool:
        return True

    def _has_disks_to_format(self) -> bool:
        return self._is_lab

    def _can_replicate(self) -> bool:
        return self._is_lab and any(can_replicate_new_disks(self.cluster, vm) for vm in self._records())

    def _why_not_format(self) -> str:
        """One guest that can format is enough."""
        vms = self._records()
        if not vms or not all(map(guest_problems, vms)):
            return ""
        return " ".join(map(str, guest_problems(vms[0])))

    def _follow_guests(self) -> None:
        """Clear the check box while no guest can format, and restore it afterward."""
        if self._could_format:
            self._wanted_format = self._format.value
        self._could_format = not self._why_not_format()
        with self.filling():
            self._format.value = self._wanted_format and self._could_format

    @property
    def _formats(self) -> bool:
        return self._format.value and self._has_disks_to_format()

    @property
    def _replicates(self) -> bool:
        return self._replicate.value and self._can_replicate()
