"""The form for several VMs: one size and type, and where the disks are stored."""

import enum

from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.names import name_key
from hvgui.gui.commands.context import CommandContext
from hvgui.gui.features.storage.disks.add_disk.disk_fields import DiskForm
from hvgui.gui.jobs.vm_table.steering import Steering
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.forms.fields import choice, sentence
from hvgui.lab.drafts.draft import solve_first
from hvgui.lab.drafts.equal_disks import EqualDisks, SeveralDisksDraft, draft_for_several


class _Spread(enum.Enum):
    """The entry of Store on that is no place."""

    BEST_FOR_EACH = enum.auto()


class SeveralVmsForm(DiskForm):
    """The form for several VMs. Each disk gets a free name and the next free slot."""

    def __init__(self, context: CommandContext, vms: tuple[VmId, ...], *, is_lab: bool) -> None:
        super().__init__(context, tr("Add disk to {count} VMs", count=len(vms)), vms, is_lab=is_lab)
        self.steering = Steering[VmId, StoragePlace](self)
        self._last_place: StoragePlace | _Spread | None = None
        self._place = choice("disk place", tr("Store &on"), self._last_place, self._place_choices())
        self.add_rows((*self._size_and_type_rows(), self._place, *self._guest_rows()))
        self.steering.changed.connect(self.recheck)

    def recheck(self) -> None:
        if self._context.has_lab and self._place.value != self._last_place:
            self._last_place = self._place.value
            self.steering.unpin_all()  # A place for all replaces those of the rows.
        super().recheck()

    def _place_choices(self) -> dict[StoragePlace | _Spread | None, str]:
        volumes = sorted(self.cluster.volumes.values(), key=lambda volume: name_key(volume.name))
        titles: dict[StoragePlace | _Spread | None, str] = {None: tr("Each VM's volume")}
        if len(volumes) > 1:
            titles[_Spread.BEST_FOR_EACH] = tr("Best for each")
        for volume in volumes:
            titles[StoragePlace(volume.id)] = volume.name
        return titles

    def show_choices(self, choices: EqualDisks) -> None:
        """Take over what a remedy proposes."""
        self._last_place = _Spread.BEST_FOR_EACH if choices.is_best_for_each else choices.place
        with self.filling():
            self._size.value = choices.size_bytes
            self._kind.value = choices.kind
            self._place.value = self._last_place
            self._format.value = choices.formats
            self._replicate.value = choices.replicates
        self.steering.replace(choices.unticked, choices.pinned)
        self.recheck()

    def read_draft(self) -> SeveralDisksDraft:
        """Bring the form up to date with the cluster, and check what it asks for."""
        self._place.offer(self._place_choices())
        self._follow_guests()
        self.refresh()
        if reason := self.why_unreadable():
            return SeveralDisksDraft(obstacle=solve_first(), input_error=sentence(ValueError(reason)))
        place = self._place.value
        choices = EqualDisks(
            self._vms,
            int(self._size.value),
            self._kind.value,
            place if isinstance(place, StoragePlace) else None,
            is_best_for_each=place is _Spread.BEST_FOR_EACH,
            formats=self._formats,
            replicates=self._replicates,
            unticked=self.steering.unticked,
            pinned={vm: pinned for vm, pinned in self.steering.pinned.items() if pinned.exists_in(self.cluster)},
        )
        return draft_for_several(self.cluster, choices)
