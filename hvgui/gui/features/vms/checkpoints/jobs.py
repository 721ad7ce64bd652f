"""The jobs that take, apply and delete checkpoints."""

import dataclasses
from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.records.snapshots import Snapshot, by_id, taken_text
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import Task, TaskKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.results.brief import PROMISE, Brief, Figure, sentences_of
from hvgui.cluster.results.harm_answer import DATA_LOSS
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.assumed_figures import (
    is_chain_unknown,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.storage.volume_space import StoragePlace, places_of
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.gui.features.vms.checkpoints.chain_picture import (
    ChainStep,
    chain_after_discarding,
    chain_after_taking,
    chain_of_applying,
    chain_of_deleting,
    chain_of_taking,
    present_chain,
    with_files,
)
from hvgui.gui.features.vms.checkpoints.growth_views import week_views
from hvgui.gui.graphs.axes import Quantity
from hvgui.gui.graphs.live_chart import Curve
from hvgui.gui.jobs.answers.figures import space_figures, speed_figures, time_figures
from hvgui.gui.jobs.backends.backend import OnRealCluster
from hvgui.gui.jobs.graphs.course import JobWords
from hvgui.gui.jobs.graphs.load_views import load_metrics, writing_views
from hvgui.gui.jobs.graphs.recorded_series import RecordedSeries
from hvgui.gui.jobs.graphs.views import (
    GraphView,
    plain_curve,
    space_views,
    writes_anything,
)
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase, phase_of_task
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.model.bridge import Bridge
from hvgui.gui.space.space_parts import NO_CHANGE, SpaceChange
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.step_list import ListedStep
from hvgui.lab.drafts.draft import Draft
from hvgui.lab.forecasts.answers.checkpoint_time import is_checkpoint_time_unknown, saves_vm_first
from hvgui.lab.forecasts.preview import CheckpointBytes, PreviewQuestion
from hvgui.lab.forecasts.sizes.vms import snapshot_forecast_text
from hvgui.lab.messages.frames import SnapshotForecast
from hvgui.requests.core.problems import CAN_FILL
from hvgui.requests.core.request import Request
from hvgui.requests.difference.changes import VmChange
from hvgui.requests.difference.returns import foresee_return
from hvgui.requests.vms.settings import takes_disks_alone
from hvgui.requests.vms.snapshots import (
    ApplySnapshot,
    DeleteSnapshot,
    RevertVm,
    TakeSnapshot,
    can_fill_warnings,
    max_checkpoint_bytes,
    memory_to_keep,
)

_SAVING_NAME = "Saved memory"
_GROWTH_SECONDS = 300.0
_MAX_VMS_FOR_GROWTH = 500
_MAX_GRAPHED_VMS = 100
"""Adding up the files of more VMs for each frame would hold up the window."""


class CheckpointJob(RequestJob):
    """What the three have in common. The picture shows the first VM."""

    on_real_cluster = OnRealCluster.CARRY_OUT

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = (), checkpoint: int = 0) -> None:
        """`checkpoint`: the one that the form begins with."""
        super().__init__(bridge, vms)
        self.checkpoint = checkpoint
        self._planned_chain: list[ChainStep] = []
        self._is_time_unknown = False
        self._space = CheckpointBytes(vms[:_MAX_GRAPHED_VMS])
        self._space_readings = RecordedSeries()

    @property
    def vm(self) -> VirtualMachine:
        """The first of the job's VMs that still exists."""
        return next(self.cluster.vms[vm] for vm in self.vms if vm in self.cluster.vms)

    # The picture

    def prepare_for(self, draft: Draft) -> None:
        self._planned_chain = _chain_of(self.vm, next(iter(draft.wanted), None))
        self._is_time_unknown = any(is_checkpoint_time_unknown(self.cluster, request) for request in draft.wanted)

    def chain(self) -> list[ChainStep]:
        """Return the boxes of the picture: the plan until it has ended, and then what the VM has."""
        if self.phase.is_over or self.draft is self.empty_draft:
            return present_chain(self.vm)
        return self._planned_chain

    # The graph

    def update(self) -> None:
        if not self.bridge.is_in_past:
            self._space_readings.add(self.times.now_seconds, self._space.value_in(self.cluster))
        super().update()

    @property
    def _has_unread_writes(self) -> bool:
        return source_of(self.cluster, Input.DISK_LOAD, self.vm).is_stand_in

    def _week_views(self, title: str) -> list[GraphView]:
        """Without a write rate, the lab's checkpoints don't grow. Examples replace their forecast."""
        place = self._place
        if place is None or not self._has_unread_writes:
            return []
        vms = [self.cluster.vms[vm] for vm in self._space.vms if vm in self.cluster.vms]
        return week_views(self, vms, place, title)

    def _space_views(self) -> list[GraphView]:
        title = tr("Size of snapshots")
        note = ""
        if self._has_unread_writes:
            note = tr("How much {vm} writes wasn't read, so its snapshots may grow much faster.", vm=self.vm.name)
        elif len(self.vms) > _MAX_GRAPHED_VMS:
            note = tr("Only the first {count} VMs are counted.", count=_MAX_GRAPHED_VMS)
        has_memory = any(checkpoint.memory_bytes for checkpoint in self.vm.snapshots)
        parts = tr("That's the saved memory, and the changes to the disks since then.") if has_memory else ""
        size = GraphView("checkpoints", title, Quantity.BYTES, self._space_curves, (self._space,), note=note or parts)
        storage = [dataclasses.replace(view, note=view.note or note) for view in space_views(self, self._place)]
        if note and not has_memory:
            # Without a write rate, its size stays flat. The space bar still shows how far the files can grow.
            return [*storage, size]
        return [size, *storage]

    @property
    def _place(self) -> StoragePlace | None:
        return next(iter(places_of(self.cluster, self.vm.disks)), None)

    def space(self) -> tuple[StoragePlace | None, SpaceChange]:
        return self._place, NO_CHANGE

    def _space_curves(self) -> list[Curve]:
        measured = self._space_readings.line(self.times.now_seconds)
        # The files keep growing after the job, so its forecast stays.
        return [plain_curve(measured, self.forecast.line(self._space))]

    # The answer

    @property
    def _files_forecast(self) -> SnapshotForecast:
        preview = self.forecast.preview
        if preview is None or preview.snapshots is None or not self.forecast.is_current:
            return SnapshotForecast()
        return preview.snapshots

    def figures(self) -> Iterator[Figure]:
        if not self._is_time_unknown:
            yield from time_figures(self)
        yield from space_figures(self.cluster, *self.space())
        yield from speed_figures(self)

    def reasons(self) -> Iterator[str]:
        forecast = replace(self._files_forecast, interrupts="")
        if self.time_range is not None and forecast.merge_bytes:
            # The band and the line below it have the time.
            yield tr("Merging will copy {size}.", size=format_bytes(forecast.merge_bytes))
            forecast = replace(forecast, merge_bytes=0)
        warnings = " ".join(map(str, self.draft.problems))
        yield from (sentence for sentence in sentences_of(snapshot_forecast_text(forecast)) if sentence not in warnings)


def _chain_of(vm: VirtualMachine, request: Request | None) -> list[ChainStep]:
    known = by_id(vm.snapshots)
    match request:
        case TakeSnapshot():
            return chain_of_taking(vm, request.name)
        case RevertVm() if vm.base_snapshot in known:
            return chain_of_applying(vm, vm.base_snapshot, takes_first=False)
        case ApplySnapshot() if request.snapshot in known:
            return chain_of_applying(vm, request.snapshot, takes_first=request.takes_first)
        case DeleteSnapshot() if request.snapshot in known:
            return chain_of_deleting(vm, request.snapshot, subtree=request.subtree)
    return present_chain(vm)


class TakeCheckpointJob(CheckpointJob):
    """Takes a checkpoint of each of its VMs."""

    send_text = "&Take snapshot"
    again_text = "&Take another"

    def chain(self) -> list[ChainStep]:
        """The files of a finished checkpoint show what it is. They get one row, because the graph needs the room."""
        checkpoint = by_id(self.vm.snapshots).get(self.vm.current_snapshot)
        if self.phase is not JobPhase.DONE or checkpoint is None or checkpoint.is_deleted:
            return super().chain()
        return with_files(self.cluster, chain_after_taking(self.vm), max_rows=1)

    def views(self) -> list[GraphView]:
        views = writing_views(self, [self._place], memory_to_keep(self.vm, self.cluster), JobWords(tr(_SAVING_NAME)))
        views += self._week_views(tr("The next week"))
        if not views and not any(self.cluster.vms[vm].state.holds_memory for vm in self.vms if vm in self.cluster.vms):
            return []  # Nothing grows.
        return [*views, *self._space_views()][:3]

    def question(self) -> PreviewQuestion | None:
        """Files are measured once a minute, so their growth only shows in several."""
        question = super().question()
        if question is None or len(self.cluster.vms) > _MAX_VMS_FOR_GROWTH:
            return question
        return replace(question, min_seconds=_GROWTH_SECONDS)

    def space(self) -> tuple[StoragePlace | None, SpaceChange]:
        place, unchanged = super().space()
        if self.phase is not JobPhase.DRAFTING or place is None or len(self.vms) > 1:
            return place, unchanged
        memory_bytes = memory_to_keep(self.vm, self.cluster)
        # A differencing disk can grow to the full size of its disk, and its parent stops growing.
        frozen_bytes = sum(disk.file_bytes for disk in self.vm.disks if place.holds(self.cluster, disk))
        return place, SpaceChange(memory_bytes, memory_bytes + frozen_bytes, tr("Snapshot"))

    @property
    def lasting_step(self) -> int:
        return -1

    def plan_of_steps(self) -> Iterator[tuple[str, str]]:
        yield tr("Freeze the disk files"), tr("They keep the current state")
        yield tr("Add differencing disks"), tr("They grow until you delete it")
        if memory_to_keep(self.vm, self.cluster):
            yield tr("Save the memory"), tr("The VM keeps running")

    @property
    def _max_bytes(self) -> int:
        """How large the checkpoint of a single VM can become in its first place. 0: that isn't known."""
        if len(self.vms) > 1 or self._place is None or source_of(self.cluster, Input.DISK_SIZES, self.vm).is_guess:
            return 0
        return max_checkpoint_bytes(self.cluster, self.vm)[self._place]

    promise_code = PROMISE

    def promise(self) -> str:
        return counted(len(self.draft.requests), "The snapshot can be taken", "{count} snapshots can be taken")

    def activity(self) -> str:
        if len(self.parts) > 1:
            return super().activity()
        return tr("Taking the snapshot of {vm}", vm=self.vm.name)

    def result(self) -> Brief:
        count = len(self.parts)
        growth = counted(count, "It grows until you delete it.", "They grow until you delete them.")
        taken = counted(count, "A snapshot of {vm} was taken", "{count} snapshots were taken", vm=self.vm.name)
        if count == 1 and (can_fill := next(can_fill_warnings(self.cluster, self.vm, is_taken=True), None)):
            # A worse headline turns this one into a warning below it, so it can't be the good news.
            return Brief(can_fill.message.removesuffix("."), Rating.WARNING, outcome=f"{taken}. {growth}")
        return Brief(taken, Rating.GOOD, outcome=growth)

    def reasons(self) -> Iterator[str]:
        vm = self.vm
        if len(self.vms) > 1:
            return
        if self._max_bytes and all(problem.code != CAN_FILL for problem in self.draft.problems):
            yield tr("It can grow to {size}.", size=format_bytes(max_checkpoint_bytes(self.cluster, vm).total()))
        if takes_disks_alone(self.cluster, vm):
            yield tr("This is a production checkpoint without memory. If you apply it, {vm} will be off.", vm=vm.name)
        elif vm.state.holds_memory:
            yield tr("Its memory ({size}) is saved while it keeps running.", size=format_bytes(vm.assigned_bytes))


class ApplyCheckpointJob(CheckpointJob):
    """Returns a VM to a checkpoint."""

    send_text = "&Apply"
    again_text = "&Apply another"
    is_revert = False
    """Whether the job was opened as Revert, which returns to the VM's current checkpoint."""
    changes: tuple[VmChange, ...] = ()
    """The rows of the table What changes."""

    def prepare_for(self, draft: Draft) -> None:
        super().prepare_for(draft)
        self.changes = ()
        for request in draft.wanted:
            checkpoint = getattr(request, "snapshot", self.vm.base_snapshot)
            if checkpoint in by_id(self.vm.snapshots):
                keeps_present = isinstance(request, ApplySnapshot) and request.takes_first
                self.changes = foresee_return(self.cluster, self.vm.id, checkpoint, keeps_present=keeps_present)

    @property
    def verb(self) -> str:
        if self.is_revert:
            return tr("&Revert")
        return super().verb

    @property
    def _takes_first(self) -> bool:
        return any(isinstance(request, ApplySnapshot) and request.takes_first for request in self.draft.wanted)

    @property
    def lasting_step(self) -> int:
        return 0 if self._takes_first else -1

    def plan_of_steps(self) -> Iterator[tuple[str, str]]:
        if self._takes_first:
            yield tr("Take a snapshot"), tr("It keeps the current state")
        if any(saves_vm_first(self.cluster, request) for request in self.draft.wanted):
            yield tr("Save {vm}", vm=self.vm.name), tr("That keeps its automatic checkpoint")
        elif self.vm.state.holds_memory:
            yield tr("Turn off {vm}", vm=self.vm.name), tr("Without a shutdown of its guest")
        yield tr("Replace the differencing disks"), tr("New ones begin at the snapshot")
        yield tr("Restore the settings"), tr("And the memory, if it was saved")

    def views(self) -> list[GraphView]:
        saved_bytes = self._takes_first * memory_to_keep(self.vm, self.cluster)
        return writing_views(self, [self._place], saved_bytes, JobWords(tr(_SAVING_NAME)))

    def chain(self) -> list[ChainStep]:
        """The boxes have their files below them, because some of those are discarded."""
        discards = any(step.tone is Rating.BAD for step in self._planned_chain)
        if self.phase is JobPhase.DONE and discards:
            return with_files(self.cluster, chain_after_discarding(self._planned_chain))
        return with_files(self.cluster, super().chain())

    def space(self) -> tuple[StoragePlace | None, SpaceChange]:
        """Only a new checkpoint needs any."""
        if self._takes_first:
            return super().space()
        return None, NO_CHANGE

    @property
    def _target(self) -> Snapshot | None:
        (request,) = self.draft.requests
        return by_id(self.vm.snapshots).get(getattr(request, "snapshot", self.vm.base_snapshot))

    def promise(self) -> str:
        checkpoint = self._target
        if checkpoint is None:
            return tr("Checking...")
        return tr("{vm} will return to its state in '{name}'", vm=self.vm.name, name=checkpoint.name)

    def reasons(self) -> Iterator[str]:
        if checkpoint := self._target:
            yield tr("It was taken at {moment}.", moment=taken_text(checkpoint))
        yield from super().reasons()

    def activity(self) -> str:
        return tr("{vm} is returning to its snapshot", vm=self.vm.name)

    def result(self) -> Brief:
        if any(problem.code == DATA_LOSS for problem in self.draft.problems):
            lost = tr("Its changes since the last snapshot were discarded.")
            return replace(super().result(), outcome=lost)
        return super().result()


class DeleteCheckpointJob(CheckpointJob):
    """Deletes checkpoints, and merges their files. Each merge is a task of its own."""

    send_text = "&Delete"
    cancel_text = "Ca&ncel merging"
    again_text = "&Delete another"
    with_subtree = False
    """What the form begins with."""

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = (), checkpoint: int = 0) -> None:
        super().__init__(bridge, vms, checkpoint)
        self._merge: Task | None = None
        """The latest of the job's merges."""

    @property
    def verb(self) -> str:
        if any(not isinstance(request, DeleteSnapshot) for request in self.draft.wanted):
            return tr("&Merge")
        return super().verb

    @property
    def chip_title(self) -> str:
        return tr("Merge snapshots {vm}", vm=self.parts[0].vm_name)

    def freed_places(self) -> list[StoragePlace]:
        vms = (self.cluster.vms[vm] for vm in self.vms if vm in self.cluster.vms)
        return places_of(self.cluster, (disk for vm in vms for disk in vm.disks))

    def phase_of_parts(self) -> JobPhase:
        phase = super().phase_of_parts()
        if phase is JobPhase.DRAFTING:
            self._merge = None
        elif not self.bridge.is_in_past and not self.phase.is_over:
            merge = self.bridge.task_log.latest(self.vms[0], (TaskKind.MERGE,))
            if merge is not None and (merge.ended_ns is None or merge.ended_ns > self.times.since_ns):
                self._merge = merge
        if self._merge is not None and phase is JobPhase.DONE:
            return phase_of_task(self._merge)
        return phase

    def ends_ns(self) -> list[int]:
        return [*super().ends_ns(), *(merge.ended_ns or 0 for merge in self.later_tasks())]

    @property
    def written_ns(self) -> int | None:
        return self.times.ended_ns

    def later_tasks(self) -> list[Task]:
        if self._merge is None:
            return []
        return [self._merge]

    def views(self) -> list[GraphView]:
        views = writing_views(self, [self._place], 0, JobWords(tr("Merge")))
        # With another checkpoint, the VM's files keep growing.
        is_last = len(self.vm.snapshots) <= 1
        if not views and is_last and self.phase is JobPhase.DRAFTING and not self._is_chain_unknown:
            views = self._week_views(tr("Without deleting"))
        if not views and not self._has_unread_writes:
            return []
        return [*views, *self._space_views()]

    def question(self) -> PreviewQuestion | None:
        """Only the forecast tells whether there is anything to merge, so it can't wait for the views."""
        question = super().question()
        if question is None:
            return None
        return replace(question, metrics=(*load_metrics(self.cluster, self._place), self._space))

    def can_be_repeated(self) -> bool:
        return any(self.cluster.vms[vm].snapshots for vm in self.vms if vm in self.cluster.vms)

    def step_of(self, part: JobPart) -> ListedStep:
        step = super().step_of(part)
        whole_bytes = self.readings.bytes_left.line(self.times.now_seconds)[1].max(initial=0.0)
        if not self.phase.is_active or not whole_bytes:
            return step
        return dataclasses.replace(step, done_share=1.0 - self.readings.bytes_left.last_value / whole_bytes)

    def plan_of_steps(self) -> Iterator[tuple[str, str]]:
        yield tr("Merge the differencing disks"), tr("Into the disks that they build on")
        yield tr("Delete their files"), tr("Only then is their space free")

    @property
    def _checkpoint_name(self) -> str:
        """Empty if the draft only resumes a merge."""
        checkpoint = by_id(self.vm.snapshots).get(getattr(self.draft.requests[0], "snapshot", 0))
        return "" if checkpoint is None else checkpoint.name

    @property
    def _is_chain_unknown(self) -> bool:
        return is_chain_unknown(self.cluster, self.vm)

    @property
    def _freed_bytes(self) -> int:
        """What is free once the job has ended. A merge that has to wait is among the reasons."""
        forecast = self._files_forecast
        if forecast.merge_waits or not self._checkpoint_name or self._is_chain_unknown:
            return 0
        return forecast.freed_bytes + forecast.merge_freed_bytes

    def notes(self) -> Iterator[str]:
        """A merge that has to wait, or whose size isn't known, is too important for a link."""
        if self._is_chain_unknown:
            yield tr("How much is merged and freed isn't known.")
        elif waits := self._files_forecast.merge_waits:
            yield tr("Its files will be merged later. {why}", why=waits)

    def reasons(self) -> Iterator[str]:
        if self._checkpoint_name:
            yield self._what_is_lost()
        if self._is_chain_unknown:
            return
        if self._freed_bytes:
            if merge_bytes := self._files_forecast.merge_bytes:
                yield tr("Merging will copy {size}.", size=format_bytes(merge_bytes))
            return
        if self.forecast.is_current and not writes_anything(self) and not self._files_forecast.merge_bytes:
            yield tr("In this lab, its files have no data to merge now.")
        yield from super().reasons()

    def promise(self) -> str:
        if not self._checkpoint_name:
            return tr("The files of {vm} can be merged", vm=self.vm.name)
        if not self._freed_bytes:
            return tr("'{name}' can be deleted", name=self._checkpoint_name)
        return tr("Deleting '{name}' frees {size}", name=self._checkpoint_name, size=format_bytes(self._freed_bytes))

    def _what_is_lost(self) -> str:
        template = "{vm} keeps its current state, but can't return to '{name}' anymore."
        return tr(template, vm=self.vm.name, name=self._checkpoint_name)

    def activity(self) -> str:
        if not self.running_tasks():
            return tr("The files will be merged as soon as that is possible")
        return tr("Merging the files of {vm}", vm=self.vm.name)

    def result(self) -> Brief:
        if any(checkpoint.is_deleted for checkpoint in self.vm.snapshots):
            left = tr("Files of {vm} still have to be merged", vm=self.vm.name)
            return Brief(left, Rating.WARNING, outcome=tr("The snapshot was deleted."))
        return Brief(tr("The snapshot was deleted"), Rating.GOOD, outcome=tr("Nothing is left to merge."))
