"""The harm of a job after it was sent: what its forecast has foreseen, as far as that still holds."""

from concurrent.futures import Future
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace
from PySide6.QtCore import QObject

from hvgui.cluster.results.harm import NO_HARM, SECONDS_AFTER_JOB, Harm, HarmKind, VmHarm
from hvgui.cluster.rules.network.switches import NetworkOutages
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import in_seconds, nanoseconds
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.live_query import LiveQuery
lazy from hvgui.lab.forecasts.preview import PreviewQuestion

if TYPE_CHECKING:
    from hvgui.gui.jobs.job import Job
    from hvgui.lab.forecasts.preview import Preview


class SentHarm(QObject):
    """Keeps the color of a job until its end and after it.

    A lab repeats exactly, so the forecast of the draft holds. The lab is only asked again if there was none, or if a VM
    stays down, which the user can still cure.
    """

    def __init__(self, job: Job[Any]) -> None:
        super().__init__(job)
        self._job = job
        self._harm = NO_HARM
        self._has_forecast = False
        self._has_answer = False
        self._warned: set[tuple[VmId, HarmKind]] = set()
        """The interruptions that the draft has warned of."""
        self._seen_down: set[VmId] = set()
        self._query = LiveQuery("forecast the harm", job.bridge, self, self._ask)
        self._query.answered.connect(self._on_answer)

    def begin(self, forecast: Harm | None) -> None:
        """Start with the harm of the draft. None: it was sent without a forecast, or from elsewhere."""
        self._has_forecast = forecast is not None
        self._harm = (forecast or NO_HARM).beginning_at(self._job.bridge.time_ns)
        # The warnings of the checks are about the decision, which has been made. `SentAfterward` keeps the rest.
        self._harm = replace(self._harm, caveats=(), unjudged=(), afterward=(), interruptions=())
        self._has_answer = False
        self._warned = {(entry.vm, entry.kind) for entry in self._harm.vms if not entry.is_lasting}
        self._seen_down.clear()
        self._query.watch(is_wanted=False)
        self._query.ask()

    def follow(self) -> None:
        """Ask the lab again, or stop doing that."""
        job = self._job
        is_recent = job.times.ended_ns is None or job.bridge.time_ns < job.times.ended_ns + nanoseconds(
            SECONDS_AFTER_JOB
        )
        is_open = self._harm.has_lasting_vms or (is_recent and not self._has_forecast)
        is_under_way = job.phase not in (JobPhase.DRAFTING, JobPhase.SENT)
        self._query.watch(is_wanted=is_open and is_under_way and job.backend.is_simulated and job.wants_forecasts)

    @property
    def foreseen(self) -> Harm:
        """The harm of the forecast, with the blackouts that the result no longer counts."""
        return self._harm

    @property
    def is_known(self) -> bool:
        """Whether a forecast has told it. Until then, the job promises nothing."""
        return self._has_forecast or self._has_answer

    def agreed(self) -> Harm:
        """Return the harm that was the known price of a job that has succeeded, and that no longer counts."""
        job = self._job
        has_succeeded_in_part = job.phase is JobPhase.CANCELED and job.parts.count_in(JobPhase.DONE) > 0
        if not (job.phase is JobPhase.DONE or has_succeeded_in_part) or not job.backend.is_simulated:
            return NO_HARM
        harm = self.current()
        price = NO_HARM.with_vms(filter(self._was_agreed, harm.vms))
        return replace(price, loses_data=harm.loses_data)

    def _was_agreed(self, entry: VmHarm) -> bool:
        vm = self._job.cluster.vms.get(entry.vm)
        if entry.is_lasting or entry.kind.is_blackout or vm is None:
            return False
        # Whoever asks for a restart elsewhere is warned there.
        is_restart = entry.is_part_of_job and entry.vm in self._job.vms
        if not is_restart and (entry.vm, entry.kind) not in self._warned:
            return False
        return vm.is_running and (entry.is_part_of_job or entry.is_over_at(self._job.bridge.time_ns))

    def current(self) -> Harm:
        """Return the harm at the moment that is shown."""
        job = self._job
        has_failed = any(part.was_refused or part.phase is JobPhase.FAILED for part in job.parts)
        fails = has_failed or job.phase is JobPhase.FAILED or (self._harm.fails and job.phase.is_active)
        loses_data = self._harm.loses_data and job.phase is not JobPhase.CANCELED
        harm = replace(self._harm, fails=fails, loses_data=loses_data, is_complete=True)
        if not harm.vms:
            return harm
        self._note_returns()
        canceled = {part.vm for part in job.parts if part.phase is JobPhase.CANCELED}
        never_begun = {part.vm for part in job.canceled_rows if part.task is None or part.task.started_ns is None}
        harm = replace(harm, vms=self._harm.vms)
        harm = harm.filter_vms(lambda entry: not (entry.is_part_of_job and entry.vm in never_begun))
        return harm.filter_vms(lambda entry: self._still_counts(entry, canceled))

    def _still_counts(self, entry: VmHarm, canceled: set[VmId | None]) -> bool:
        phase = self._job.phase
        is_blackout = entry.is_part_of_job and entry.kind is not HarmKind.STOP
        if phase.is_active:
            return not (is_blackout and entry.vm in canceled)
        if is_blackout:
            return False  # The result has the blackouts as they really were.
        if entry.full_volume is not None and (phase is JobPhase.FAILED or entry.vm in self._seen_down):
            return True  # The other guests of a full volume only pause when they next write.
        return phase is JobPhase.DONE or entry.began_ns <= (self._job.times.ended_ns or 0)

    def _note_returns(self) -> None:
        """A VM that was to stay down, and runs again, was only interrupted."""
        if not self._harm.has_lasting_vms or self._job.bridge.is_in_past:
            return
        now_ns = self._job.bridge.time_ns
        outages = NetworkOutages(self._job.cluster)
        entries = []
        for entry in self._harm.vms:
            vm = self._job.cluster.vms.get(entry.vm)
            if not entry.is_lasting or entry.kind.is_from_before or (vm is None and entry.vm not in self._seen_down):
                entries.append(entry)
            elif vm is not None and (vm.state.is_down or outages.affects(vm)):
                entries.append(self._as_seen_down(entry, now_ns))
            elif entry.vm not in self._seen_down:
                entries.append(entry)
            elif entry.kind is not HarmKind.NO_START:
                entries.append(replace(entry, seconds=in_seconds(now_ns - entry.began_ns), cause=""))
        self._harm = self._harm.with_vms(entries)

    def _as_seen_down(self, entry: VmHarm, now_ns: int) -> VmHarm:
        if entry.kind is HarmKind.NO_START and self._job.phase.is_active:
            return entry  # It's off while its files are copied.
        self._seen_down.add(entry.vm)
        return replace(entry, began_ns=min(entry.began_ns, now_ns))

    def _ask(self) -> Future[Preview]:
        awaited = tuple(work.id for work in (*self._job.parts.works, *self._job.running_tasks()))
        question = PreviewQuestion((), (), min_seconds=0.0, seconds_after=0.0, awaited=awaited, finds_harm=True)
        question = replace(question, relieved=self._job.relieved_place, helped=self._job.helped_vms())
        return self._job.bridge.session.preview(question)

    def _on_answer(self, preview: Preview) -> None:
        self._has_answer = True
        self._note_returns()
        happened = [entry for entry in self._harm.vms if self._has_happened(entry, preview.asked_ns)]
        coming = preview.harm or NO_HARM
        # The forecast of a running job can't leave the job out, so the draft tells what would happen anyway.
        anyway = {(entry.vm, entry.kind) for entry in self._harm.anyway}
        caused = (entry for entry in coming.vms if (entry.vm, entry.kind) not in anyway)
        own = [entry for entry in caused if not self._is_other_part(entry)]
        self._harm = replace(self._harm, resumable=coming.resumable).with_vms((*happened, *own))
        # Each later answer only knows the rest of the job.
        self._harm = replace(self._harm, slow_disks=self._harm.slow_disks or coming.slow_disks)
        self._job.update()

    def _is_other_part(self, entry: VmHarm) -> bool:
        """Return whether an entry is about the move of another VM.

        The forecast of one part of a drain has all its moves.
        """
        vms = self._job.vms
        return entry.is_part_of_job and bool(vms) and entry.vm not in vms

    def _has_happened(self, entry: VmHarm, time_ns: int) -> bool:
        if entry.kind.is_from_before:
            return False  # Each answer says anew whether the room is enough.
        if entry.is_lasting:
            return entry.vm in self._seen_down
        return entry.began_ns <= time_ns or entry.is_part_of_job
