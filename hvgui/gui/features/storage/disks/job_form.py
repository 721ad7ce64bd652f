"""What the forms of Add disk and Expand disk have in common."""

from __future__ import annotations

from collections.abc import Sequence

from PySide6.QtWidgets import QWidget

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.values.ids import VmId
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.widgets.forms.form_page import FormPage


class DiskJobForm(FormPage):
    """A form about one VM. It emits `changed` when a field changes, and when the VM or the storage does."""

    def __init__(self, context: CommandContext, vm: VmId, title: str, name: str) -> None:
        super().__init__(title, name)
        self._context = context
        self._vm_at_opening = context.cluster.vms[vm]
        self.form.setVerticalSpacing(12)
        self.column.addStretch(1)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow_cluster)

    @property
    def cluster(self) -> Cluster:
        """The cluster at the moment that is shown."""
        return self._context.cluster

    @property
    def vm(self) -> VirtualMachine:
        """The VM as it is now. The dialog closes a moment after it has been deleted."""
        return self.cluster.vms.get(self._vm_at_opening.id, self._vm_at_opening)

    def add_rows(self, rows: Sequence[QWidget]) -> None:
        super().add_rows(rows)
        self.narrow_lists()

    def recheck(self) -> None:
        # A field completes its unit when it loses the focus, which it also does when the lab is closed.
        if self._context.has_lab:
            super().recheck()

    def require_readable_fields(self) -> None:
        """Raise ValueError with the first field whose text isn't valid."""
        if reason := self.why_unreadable():
            raise ValueError(reason)

    def _follow_cluster(self, refresh: Refresh) -> None:
        # In a large lab, other VMs change all the time.
        concerns_vm = self.vm.id in refresh.vms or self.vm.owner in refresh.nodes
        if concerns_vm or refresh.things or refresh.replaced:
            self.recheck()
