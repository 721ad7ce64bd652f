"""The job of exporting VMs. It writes files on this computer, so it runs in real time and not on the lab's clock."""

import time
from collections.abc import Iterable, Iterator, Sequence
from pathlib import Path

from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.tasks import Operation, Task
from hvgui.cluster.results.brief import Brief, Detail, Figure, extended
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import TimeRange
from hvgui.cluster.rules.knowledge.assumed_figures import (
    has_assumed_file,
)
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.unread_sizes import has_unbounded_files
from hvgui.cluster.rules.measurements.time_ranges import copy_range
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_bytes
from hvgui.exchange.export.plan import ExportPlan
from hvgui.gui.features.vms.import_export.export_form import FOLDER_SETTING, ExportDraft
from hvgui.gui.features.vms.import_export.export_work import ExportResults, PlannedExport, work_of
from hvgui.gui.features.vms.import_export.recent_sources import remember_export
from hvgui.gui.jobs.answers.figures import time_left, whole_time
from hvgui.gui.jobs.backends.backend import Backend
from hvgui.gui.jobs.part import JobPart
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.jobs.request_job import RequestJob
from hvgui.gui.model.bridge import Bridge, WantedRehearsal
from hvgui.gui.model.job_clock import job_clock_of
from hvgui.gui.style.settings import remember
from hvgui.gui.style.translate import counted, tr
from hvgui.gui.widgets.worker_thread import FileWork
from hvgui.lab.forecasts.preview import PreviewQuestion

_MIN_SHARE_FOR_ESTIMATE = 0.02
"""Share that must have been written before the remaining time is estimated."""
_MAX_LISTED = 200


class _ThisComputer(Backend):
    """The job does all the work itself."""

    is_simulated = True

    def update_parts(self) -> None:
        pass

    def forget(self) -> None:
        pass

    def hint(self) -> str:
        return ""


class ExportJob(RequestJob):
    """Exports one VM after the other. A failure doesn't stop the others."""

    send_text = "&Export"
    cancel_text = "Ca&ncel export"
    again_text = "&Export again"
    lab_backend_class = _ThisComputer

    def __init__(self, bridge: Bridge, vms: tuple[VmId, ...] = (), snapshot: int = 0) -> None:
        super().__init__(bridge, vms)
        self.temporary_folder: Path | None = None
        """Is proposed in place of the user's folder, and isn't remembered."""
        self.snapshot = snapshot
        self.results = ExportResults()
        self._summary = ""
        self._done_share = 0.0
        self._began_seconds = 0.0
        self._spent_seconds = 0.0
        self._work = FileWork(self)
        self._work.progressed.connect(self._on_progress)
        self._work.ended.connect(self._on_end)
        bridge.destroyed.connect(self._work.close)

    @property
    def plan(self) -> ExportDraft:
        """The job's draft, or an empty one while the form has nothing to export."""
        if isinstance(self.draft, ExportDraft):
            return self.draft
        return ExportDraft()

    @property
    def exported_folder(self) -> Path | None:
        """The folder of the only export, or the one that contains all of them."""
        folders = list(self.results.folders.values())
        if len(folders) > 1:
            return folders[0].parent
        return next(iter(folders), None)

    @property
    def done_share(self) -> float:
        """How much is in the folder, 0..1."""
        if self.phase is JobPhase.DRAFTING:
            return 0.0
        if self.phase.is_over:
            return len(self.results.folders) / len(self.parts)
        return self._done_share

    # Writing

    def why_frozen(self) -> str:
        """A VM of the past can be exported too."""
        return ""

    def send(self) -> None:
        if self.why_not_send():
            return
        # The requests would claim an export whose files were never written.
        if self.bridge.hand_to_lab(WantedRehearsal()):
            return
        plan = self.plan
        if plan.folder != self.temporary_folder:
            remember(FOLDER_SETTING, str(plan.folder))
        self.results = ExportResults()
        self._done_share = 0.0
        self._began_seconds = time.monotonic()
        self.begin(plan)
        self._work.begin(work_of(plan.exports, plan.folder, self.results))
        self._on_progress(0.0)

    def _on_progress(self, share: float) -> None:
        self._done_share = share
        self._spent_seconds = time.monotonic() - self._began_seconds
        self._update_parts(JobPhase.SENT)
        writing = next((part for part in self.parts if part.phase.is_active), None)
        if writing is not None:
            writing.phase = JobPhase.RUNNING
            # Roughly, as if all VMs had the same size.
            writing.own_share = min(1.0, max(0.0, share * len(self.parts) - self.parts.index(writing)))
        self._announce()

    def _on_end(self, summary: str, _has_succeeded: bool) -> None:
        self._summary = summary
        self._spent_seconds = time.monotonic() - self._began_seconds
        self._update_parts(JobPhase.CANCELED if self.results.canceled else JobPhase.FAILED)
        if self.plan.folder != self.temporary_folder:
            for folder in filter(None, (*self.results.folders.values(), self.exported_folder)):
                remember_export(folder)
        done = [part.request for part in self.parts if part.request is not None and part.phase is JobPhase.DONE]
        if done and not self.bridge.is_in_past:
            self.bridge.submit_all(done)
        self._announce()

    def _update_parts(self, phase_of_unfinished: JobPhase) -> None:
        results = self.results
        for part in self.parts:
            if part.vm in results.folders:
                part.phase = JobPhase.DONE
            elif part.vm in results.failed and part.vm not in results.canceled:
                part.give_up(JobPhase.FAILED, results.sentences[part.vm])
            else:
                part.phase = phase_of_unfinished
        # The thread has the last word, so that the job doesn't end before its exports are recorded.
        if self._work.is_busy and all(part.phase.is_over for part in self.parts):
            self.parts[-1].phase = JobPhase.RUNNING

    def _announce(self) -> None:
        self.update()
        # While the lab's clock is paused, nothing else would bring its chip up to date.
        job_clock_of(self.bridge).changed.emit()

    def why_not_cancel(self, parts: Iterable[JobPart]) -> str:
        del parts
        return ""

    def cancel(self, parts: Iterable[JobPart]) -> None:
        del parts
        self._work.stop()

    def has_task(self, task: Task | Operation) -> bool:
        if not isinstance(task, Operation) or task.request != "record-export" or self.times.began_ns is None:
            return False
        return task.vm in self.results.folders and task.asked_ns >= self.times.began_ns

    # The answer

    @property
    def chip_title(self) -> str:
        return counted(len(self.parts), "Export {vm}", "Export {count} VMs", vm=self.parts[0].vm_name)

    def question(self) -> PreviewQuestion | None:
        """The lab doesn't know how long it takes, only what happens to VMs meanwhile."""
        if self.phase is not JobPhase.DRAFTING or not self.draft.requests:
            return None
        return PreviewQuestion(self.draft.requests, (), min_seconds=0.0, seconds_after=0.0)

    @property
    def _seconds_left(self) -> float | None:
        if not self.phase.is_active or self._done_share < _MIN_SHARE_FOR_ESTIMATE:
            return None
        return self._spent_seconds * (1.0 - self._done_share) / self._done_share

    def answer(self) -> Brief:
        if self.phase.is_active:
            return self._progress_answer()
        details = (self._each_vm(),) if len(self.plan.exports) > 1 else ()
        if self.phase is JobPhase.CANCELED:
            return Brief(tr("Canceled. The unfinished export was deleted."), NEUTRAL, details=details)
        if self.phase is JobPhase.DONE:
            return self._result(details)
        if self.phase.is_over:
            return Brief(self._summary, Rating.BAD, details=details)
        return extended(super().answer(), details=details)

    def _progress_answer(self) -> Brief:
        writing = next((part for part in self.parts if part.phase.is_active), self.parts[-1])
        return Brief(tr("Exporting {vm}", vm=writing.vm_name), Rating.IN_PROGRESS, figures=tuple(self.figures()))

    def _result(self, details: tuple[Detail, ...]) -> Brief:
        headline = counted(len(self.parts), "{vm} was exported", "{count} VMs were exported", vm=self.parts[0].vm_name)
        where = tr("The files are in {folder}.", folder=str(self.exported_folder))
        return Brief(headline, Rating.GOOD, details=details, outcome=where, figures=tuple(self.figures()))

    def figures(self) -> Iterator[Figure]:
        """The speed of this computer's drive is only known once it has begun, so a draft has no time."""
        plan = self.plan
        if not self.backend.is_simulated:
            yield Figure(self.written_text(plan.needed_bytes), tr("to copy"))
            return
        if self._seconds_left is not None:
            yield time_left(self._seconds_left)
        # Sparse files are written at once, and their time would pass for that of their whole size.
        if self.phase is JobPhase.DONE and not self.has_sparse_files:
            yield whole_time(self._spent_seconds)
        # The route has the size of sparse files. Only the form explains why they need less than that.
        if self.phase is JobPhase.DRAFTING or not self.has_sparse_files:
            yield self._size_figure()
        if plan.free_bytes is not None:
            yield Figure(self.written_text(max(0, plan.free_bytes - plan.needed_bytes)), tr("space left"))

    def _size_figure(self) -> Figure:
        if self.phase is JobPhase.DONE:
            return Figure(self.written_text(self.plan.needed_bytes), tr("written"))
        return Figure(self.written_text(round((1.0 - self.done_share) * self.plan.needed_bytes)), tr("to write"))

    @property
    def has_sparse_files(self) -> bool:
        """Whether the exported files take less space than their size."""
        draft = self.plan
        return draft.real_bytes is None and draft.needed_bytes < sum(plan.shown_bytes for plan in draft.plans)

    def _each_vm(self) -> Detail:
        """Of very many, those with trouble are listed."""
        troubled_first = sorted(self.plan.exports, key=self._has_trouble, reverse=True)
        lines = (f"{export.name}: {self._state_text(export)}" for export in troubled_first[:_MAX_LISTED])
        return Detail(tr("Each VM"), tuple(lines))

    def _has_trouble(self, export: PlannedExport) -> bool:
        return export.plan is None or (self.phase.is_over and export.vm in self.results.failed)

    def _state_text(self, export: PlannedExport) -> str:
        if export.plan is None:
            return export.reason
        if self.phase.is_over:
            return self.results.sentences.get(export.vm, tr("Not exported."))
        if self.plan.real_bytes is not None:
            return f"{self.content_text([export.plan])}."
        needed = self.written_text(export.plan.needed_bytes(has_holes=self.plan.has_holes))
        template = "{content}, about {size} on disk."
        if self.plan.has_holes and export.plan.disks:
            template = "{content}. The lab's disks are empty, and take about {size}."
        return tr(template, content=self.content_text([export.plan]), size=needed)

    def _has_unread_sizes(self, plans: Sequence[ExportPlan]) -> bool:
        return any(plan.disks and source_of(self.cluster, RecordFact.FILE_SIZES, plan.vm).is_guess for plan in plans)

    def written_text(self, size_bytes: int) -> str:
        """Return a size that follows from the files of the VMs, with the mark if one of them is made up."""
        return marked(format_bytes(size_bytes), self._has_assumed_file)

    @property
    def _has_assumed_file(self) -> bool:
        return has_assumed_file(self.cluster, self.vms)

    def content_text(self, plans: Sequence[ExportPlan]) -> str:
        """Return how large the files of some exports are in the cluster, as far as that was read."""
        if not any(plan.disks for plan in plans):
            return tr("Only the configuration")
        size_bytes = sum(plan.shown_bytes for plan in plans)
        if not self._has_unread_sizes(plans):
            return tr("{size} of files", size=format_bytes(size_bytes))
        if size_bytes and not has_assumed_file(self.cluster, (plan.vm.id for plan in plans)):
            return tr("At least {size} of files", size=format_bytes(size_bytes))
        return tr("Size not read")

    def notes(self) -> Iterator[str]:
        """The form warns of sizes that weren't read."""
        plans = self.plan.plans
        size_bytes = sum(plan.shown_bytes for plan in plans)
        if not size_bytes or not is_imported(self.cluster) or self._has_unread_sizes(plans):
            return
        size = format_bytes(self.plan.real_bytes or size_bytes)
        time_range = self.time_range
        if time_range is None or time_range.is_too_wide:
            yield tr("On the real cluster, it copies {size}.", size=size)
        else:
            yield tr("On the real cluster, it copies {size}, which takes {time}.", size=size, time=time_range.text)

    @property
    def time_range(self) -> TimeRange | None:
        """The time range of the real export, which no forecast has: in a lab, the files go to this computer."""
        vms = [plan.vm for plan in self.plan.plans if plan.disks]
        if self.phase is not JobPhase.DRAFTING or any(has_unbounded_files(self.cluster, vm) for vm in vms):
            return None
        return copy_range(self.cluster, vms)

    def promise(self) -> str:
        plans = self.plan.plans
        vms = counted(len(plans), "{vm}", "{count} virtual machines", vm=plans[0].vm.name)
        if self.backend.is_simulated:
            return tr("{vms} will be exported to this computer", vms=vms)
        return tr("{vms} will be exported", vms=vms)

    @property
    def lasting_step(self) -> int:
        return -1

    def plan_of_steps(self) -> Iterator[tuple[str, str]]:
        yield tr("Write the configuration"), tr("With the IDs that an import can replace")
        if count := sum(len(plan.disks) for plan in self.plan.plans):
            yield counted(count, "Copy the disk file", "Copy {count} disk files"), tr("The originals aren't changed")
