"""The form for several VMs: one size and type, and where the disks are stored."""

from hvgui.cluster.records.storage import DiskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import name_key
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.add_disk.form import DISK_KINDS
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.model.cluster_view import Refresh
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import check_box, choice, quantity, sentence
from hvgui.gui.widgets.forms.form_page import FormPage
from hvgui.gui.widgets.forms.quantity_field import SIZE
from hvgui.lab.drafts.draft import solve_first
from hvgui.lab.drafts.equal_disks import EqualDisks, SeveralDisksDraft, draft_for_several
from hvgui.requests.checks.disks.added_disk_warnings import can_replicate_new_disks
from hvgui.requests.storage.guest_disks import guest_problems


class SeveralVmsForm(FormPage):
    """The form of Add disk for several VMs. Each disk gets a free name and the next free slot."""

    def __init__(self, context: CommandContext, vms: tuple[VmId, ...], *, is_lab: bool) -> None:
        """Unless `is_lab`, it only offers what a real step can do."""
        super().__init__(tr("Add disk to {count} VMs", count=len(vms)), "add disks")
        self._context = context
        self._vms = vms
        self._is_lab = is_lab
        self.steering = Steering[VmId, StoragePlace](self)
        self._last_place: StoragePlace | None = None
        first = EqualDisks()
        kinds = {kind: tr(DISK_KINDS[kind]) for kind in (DiskKind.DYNAMIC, DiskKind.FIXED)}
        self._size = quantity("disk size", tr("&Size"), first.size_bytes, SIZE)
        self._kind = choice("disk kind", tr("&Type"), first.kind, kinds)
        self._place = choice("disk place", tr("Store &on"), first.place, self._place_choices())
        self._format = check_box("format disk", tr("&Format them in the guests"), True, shown=self._can_format)
        self._replicate = check_box(
            "replicate disk", tr("Add them to the repli&cation"), False, shown=self._can_replicate
        )
        self.form.setVerticalSpacing(12)
        self.column.addStretch(1)
        self.add_rows((self._size, self._kind, self._place, self._format, self._replicate))
        self.steering.changed.connect(self.recheck)
        if context.cluster_view is not None:
            context.cluster_view.refreshed.connect(self._follow_cluster)

    def recheck(self) -> None:
        # A field completes its unit when it loses the focus, which it also does when the lab is closed.
        if not self._context.has_lab:
            return
        if self._place.value != self._last_place:  # A place for all replaces those of the rows.
            self._last_place = self._place.value
            self.steering.unpin_all()
        super().recheck()

    def _follow_cluster(self, refresh: Refresh) -> None:
        concerns_vms = any(vm.id in refresh.vms or vm.owner in refresh.nodes for vm in self._records())
        if concerns_vms or refresh.things or refresh.drift or refresh.replaced:
            self.recheck()

    def _records(self) -> list[VirtualMachine]:
        records = self._context.cluster.vms
        return [records[vm] for vm in self._vms if vm in records]

    def _place_choices(self) -> dict[StoragePlace | None, str]:
        volumes = sorted(self._context.cluster.volumes.values(), key=lambda volume: name_key(volume.name))
        return {None: tr("Each VM's volume"), **{StoragePlace(volume.id): volume.name for volume in volumes}}

    def _can_format(self) -> bool:
        return self._is_lab and any(not guest_problems(vm) for vm in self._records())

    def _can_replicate(self) -> bool:
        return self._is_lab and any(can_replicate_new_disks(self._context.cluster, vm) for vm in self._records())

    def show_choices(self, choices: EqualDisks) -> None:
        """Take over what a remedy proposes."""
        with self.filling():
            self._size.value = choices.size_bytes
            self._kind.value = choices.kind
            self._place.value = choices.place
            self._format.value = choices.formats
            self._replicate.value = choices.replicates
        self._last_place = choices.place
        self.steering.replace(choices.unticked, choices.pinned)
        self.recheck()

    def read_draft(self) -> SeveralDisksDraft:
        """Bring the form up to date with the cluster, and check what it asks for."""
        self["disk place"].offer(self._place_choices())
        self.refresh()
        if reason := self.why_unreadable():
            return SeveralDisksDraft(obstacle=solve_first(), input_error=sentence(ValueError(reason)))
        choices = EqualDisks(
            self._vms,
            int(self._size.value),
            self._kind.value,
            self._place.value,
            formats=self._is_lab and self._format.value,
            replicates=self._is_lab and self._replicate.value,
            unticked=self.steering.unticked,
            pinned={vm: place for vm, place in self.steering.pinned.items() if place.exists_in(self._context.cluster)},
        )
        return draft_for_several(self._context.cluster, choices)
