"""The job of expanding a disk."""

from collections.abc import Iterator

from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import Brief, Figure
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace
from hvgui.cluster.rules.vms.guests import disk_at, is_linux
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.storage.disks.disk_traffic import (
    DiskTraffic,
)
from hvgui.gui.features.storage.disks.traffic_curves import guest_views
from hvgui.gui.jobs.answers.figures import space_figures, speed_figures, time_figures
from hvgui.gui.jobs.backends.backend import OnRealCluster
from hvgui.gui.jobs.graphs.course import JobWords
from hvgui.gui.jobs.graphs.load_views import writing_views
from hvgui.gui.jobs.graphs.views import GraphView, space_views, writes_anything
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.measurements.history import history_of
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import tr
from hvgui.gui.widgets.step_list import ListedStep
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.messages.frames import Frame
from hvgui.requests.storage.expand_disk import ExpandDisk, last_volume


class ExpandDiskJob(RequestJob):
    """Expands one disk of one VM."""

    send_text = "E&xpand disk"
    cancel_text = "Ca&ncel expanding"
    again_text = "E&xpand another"
    on_real_cluster = OnRealCluster.CARRY_OUT

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = ()) -> None:
        super().__init__(bridge, vms)
        self.request: ExpandDisk | None = None
        """The request, which may be refused. None for a job that was made from its task."""
        self.old_disk: VirtualDisk | None = None
        self.more_bytes = 0
        self.is_size_assumed = False
        """Whether the old size wasn't read, so that it isn't known how much the disk gains."""
        self._writing_bytes = 0
        self._traffic = DiskTraffic(is_simulated=self.backend.is_simulated, knows_letters=not is_imported(self.cluster))
        bridge.world_replaced.connect(self._forget_other_moment)

    @property
    def vm(self) -> VirtualMachine:
        """The VM as it is now."""
        return self.cluster.vms[self.vms[0]]

    def prepare_for(self, draft: Draft) -> None:
        for request in draft.wanted:
            if isinstance(request, ExpandDisk) and (seen := disk_at(self.vm, request.slot)):
                self.request = request
                self.old_disk = seen.disk
                self.is_size_assumed = source_of(self.cluster, Input.DISK_SIZES, seen.disk).is_guess
                self.more_bytes = max(0, request.new_bytes - seen.disk.size_bytes)
                self._writing_bytes = request.writing_bytes(seen.disk)

    @property
    def done_share(self) -> float:
        """How much has been written, 0..1."""
        return sum(part.done_share for part in self.parts)

    # The graph

    def follow(self, frame: Frame) -> None:
        del frame
        self._traffic.collect(history_of(self.bridge), self.vms[0])

    def _forget_other_moment(self) -> None:
        self._traffic.return_to(self.times.now_seconds)

    def views(self) -> list[GraphView]:
        if not writes_anything(self, self._writing_bytes):
            return []
        place, change = self.space()
        views = writing_views(self, [place], self._writing_bytes, JobWords(tr("Expansion")))
        views = views or guest_views(self, self.vm, self._traffic, self._traffic.groups(self.vm, frozenset(), None))
        return [*views, *space_views(self, place, change)]

    def space(self) -> tuple[StoragePlace | None, SpaceChange]:
        if self.old_disk is None or self.old_disk.kind is DiskKind.PHYSICAL:
            return None, NO_CHANGE
        change = NO_CHANGE
        if self.is_size_assumed:
            return StoragePlace.of(self.cluster, self.old_disk), change  # How much it adds isn't known.
        if not self.phase.is_over:
            change = SpaceChange(self._writing_bytes, self.more_bytes, tr("New"), self.done_share)
        elif self.phase is JobPhase.DONE:
            change = SpaceChange(self._writing_bytes, self._writing_bytes, tr("New"), done_share=1.0, is_booked=True)
        return StoragePlace.of(self.cluster, self.old_disk), change

    # The answer

    def promise(self) -> str:
        if self.request is None:
            return ""
        template = "{vm} will see {size}" if self.vm.is_running else "{vm} will see {size} when it starts"
        return tr(template, vm=self.vm.name, size=format_bytes(self.request.new_bytes))

    @property
    def _is_nearly_full(self) -> bool:
        """If so, the cure and its link need the quiet line."""
        return any(problem.code in ("little-room", "fills-volume") for problem in self.draft.problems)

    def notes(self) -> Iterator[str]:
        if not self._is_nearly_full:
            yield from self._guest_notes()

    def _guest_notes(self) -> Iterator[str]:
        if self.request is not None:
            in_guest = self._volume_text(self.request.outcome(self.vm), self.request, "{volume} will have {size}.")
            yield in_guest or tr("The new space will be unallocated.")

    def reasons(self) -> Iterator[str]:
        if self._is_nearly_full:
            yield from self._guest_notes()
        if self._writing_bytes:
            written = marked(format_bytes(self._writing_bytes), self.is_size_assumed)
            yield tr("The disk has a fixed size, so the new {size} are written.", size=written)

    def figures(self) -> Iterator[Figure]:
        yield from time_figures(self)
        if not (self.is_size_assumed and self._writing_bytes):
            yield from space_figures(self.cluster, *self.space())
        yield from speed_figures(self)

    def plan_of_steps(self) -> Iterator[tuple[str, str]]:
        if self._writing_bytes:
            yield tr("Expand the file"), tr("It takes the new space at once")
        else:
            yield tr("Raise the disk's size"), tr("No data has to be written")
        if self.request is not None and self.request.extend_volume and not is_imported(self.cluster):
            yield tr("Extend the volume"), tr("The last one on the disk, in the guest")

    def steps(self) -> tuple[ListedStep, ...]:
        """Leave the volume of a real guest open: its partitions weren't read, and no script extends it."""
        steps = super().steps()
        if steps and self.request is not None and self.request.extend_volume and is_imported(self.cluster):
            return (*steps, ListedStep(tr("Extend the volume yourself"), tr("In the guest")))
        return steps

    def activity(self) -> str:
        return tr("Expanding the disk")

    def result(self) -> Brief:
        request = self.request
        if request is None:
            return super().result()
        expanded = tr("The disk was expanded to {size}", size=format_bytes(request.new_bytes))
        in_guest = self._volume_text(self.vm, request, "{volume} has {size} now.")
        return Brief(expanded, Rating.GOOD, outcome=in_guest or tr("The new space is unallocated."))

    def _volume_text(self, vm: VirtualMachine, request: ExpandDisk, template: str) -> str:
        """Return a sentence on the guest's volume that takes the new space. Empty if none does."""
        seen = disk_at(vm, request.slot)
        if seen is None or not request.extend_volume:
            return ""
        if is_imported(self.cluster):
            # It may have several volumes, or a recovery partition behind the last one.
            return tr("Check in the guest which volume can take the new space.")
        volume = last_volume(seen.contents)
        if volume is None:
            return ""
        name = tr("Its last volume")
        if volume.letter and not is_linux(vm.guest):
            name = f"{volume.letter}:"
        return tr(template, volume=name, size=format_bytes(volume.size_bytes))
