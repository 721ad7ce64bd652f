"""The job of a simulated failure. It has no task, and runs for as long as the cluster reacts to the failure.

Its trial is the forecast: the same failure on a copy of the lab. Its account lists what has really happened to each VM
since, and comes from the lab's record of incidents.
"""

import math
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import Future
from typing import TYPE_CHECKING, Self

from msgspec.structs import replace

from hvgui.cluster.records.storage_pool import RETIRED_AFTER_SECONDS, DriveState
from hvgui.cluster.records.tasks import Operation, Task, TaskKind
from hvgui.cluster.results.assessment import Aspect, Statement
from hvgui.cluster.results.failure_preview import FailurePreview
from hvgui.cluster.results.harm import NO_HARM, Harm, harm_of_outages
from hvgui.cluster.results.incident import IncidentAccount, StateSpan, VmOutage
from hvgui.cluster.results.incident_text import incident_title
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.rules.storage.pool_health import RepairProgress, present_outage, repair_progress, unprotected_bytes
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import NANOSECONDS, in_seconds, nanoseconds
from hvgui.exchange.reports.incident_chart import is_growing
from hvgui.gui.features.failures.draft import FailureDraft
from hvgui.gui.features.failures.modes import RANDOM
from hvgui.gui.jobs.graphs.recorded_series import RecordedSeries
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.part import JobPart, JobParts
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.drift import DRIFT_MS
from hvgui.gui.model.forecast_basis import ForecastBasis
from hvgui.gui.model.live_query import LiveQuery
from hvgui.gui.model.migration import cpu_shares
from hvgui.gui.model.recovery_query import RecoveryQuery
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.preview import PreviewQuestion, UnprotectedBytes
from hvgui.requests.core.request import Request
from hvgui.requests.failover.repairs import repair_of
from hvgui.requests.network.cluster_networks import SetHeartbeatLoss
from hvgui.requests.nodes.random_failures import StopChaos
from hvgui.requests.verdicts.node_statements import node_statements

if TYPE_CHECKING:
    from hvgui.gui.features.failures.answer import OutageAnswer
    from hvgui.gui.model.bridge import Bridge
    from hvgui.lab.messages.frames import Frame

_DEBOUNCE_MS = 100
_STALE_NS = 10 * NANOSECONDS
_OVERLOADS = (Aspect.MEMORY, Aspect.PROCESSORS)
_MAX_OUTAGES = 5
"""Random failures cause many outages, of which only the latest are shown. The page What happened has them all."""


class FailureJob(Job[FailureDraft]):
    """A simulated failure. Canceling it restores what has failed, which is also possible when the job is over."""

    empty_draft = FailureDraft()
    is_simulated_failure = True
    send_text = "&Simulate failure"
    cancel_text = "Res&tore now"
    again_text = "&Another failure"

    def __init__(self, bridge: Bridge) -> None:
        super().__init__(bridge)
        self.trial: FailurePreview | None = None
        """The forecast of the draft. It stays while a newer one is calculated, and after the draft was sent."""
        self.trial_failure = ""
        self._trial_basis: ForecastBasis | None = None
        self.trial_query = LiveQuery("forecast a failure", bridge, self, self._ask_trial, debounce_ms=_DEBOUNCE_MS)
        self.trial_query.answered.connect(self._on_trial)
        self.trial_query.failed.connect(self._on_trial_failure)
        self.trial_query.outdated.connect(self.changed)
        self.recovery = RecoveryQuery(bridge, self)
        self.recovery.changed.connect(self._on_recovery)
        self.account: IncidentAccount | None = None
        """The outages that the failure has caused so far, merged into one."""
        self.outage_answer: OutageAnswer | None = None
        """Kept, because its words take a pass over all VMs."""
        self.unprotected_line = RecordedSeries()
        """The pool's data that has lacked a copy since the failure. Some may be left when the job is over."""
        self._outages: Sequence[IncidentAccount] = ()
        self._outage_keys: set[str] = set()
        self._vms_of_account: set[VmId | None] = set()
        self._account_revision = -1
        self._trial_end_ns = 0
        self._recovery_end_ns: int | None = None
        """None: the forecast of the rest is still to come."""
        self._is_over = False
        self._harm = NO_HARM
        self._harm_basis: tuple[object, ...] = ()
        """What `_harm` was worked out from. That takes a pass over all VMs of the outage."""
        bridge.world_replaced.connect(self._notice_undo)

    @classmethod
    def of_task(cls, bridge: Bridge, task: Task) -> Self:
        """Return the job of the outage in which a VM has failed over."""
        job = cls(bridge)
        job.parts = JobParts([JobPart(None, None, bridge.task_log.vm_name_of(task), JobPhase.DONE)])
        job.times.began_ns = task.asked_ns
        for outage in bridge.account.what_happened().outages:
            if outage.began_ns <= task.asked_ns and any(vm.vm == task.vm for vm in outage.vms):
                job.times.began_ns = outage.began_ns
                job._outage_keys = {outage.key}
        job._read_account()
        job._is_over = job.account is None or not is_growing(job.account)
        job.update()
        return job

    @property
    def chip_title(self) -> str:
        if self.draft.mode is RANDOM:
            return tr("Random failures")
        if self.draft.name:
            return tr("Failure of {name}", name=self.draft.name)
        if self.account is not None:
            return incident_title(self.account)
        return ""

    def has_task(self, task: Task | Operation) -> bool:
        if isinstance(task, Operation) and task.request == "repair-volume" and self.draft.drives and self.parts:
            return self.times.since_ns <= task.asked_ns <= (self.times.ended_ns or task.asked_ns)
        if not isinstance(task, Task) or task.kind is not TaskKind.FAILOVER or self.account is None:
            return False
        if task.asked_ns < self.account.began_ns or task.asked_ns > (self.account.ended_ns or task.asked_ns):
            return False
        return task.vm in self._vms_of_account

    # The forecast of the draft

    def question(self) -> PreviewQuestion | None:
        """Only ask about the repair after a drive's failure. The forecast of everything else is `trial`."""
        if not self.draft.drives or not self.draft.requests or self.phase.is_over:
            return None
        if self.phase is not JobPhase.DRAFTING:
            return PreviewQuestion((), (UnprotectedBytes(),), min_seconds=0.0)
        wait_seconds = self.draft.back_after_seconds or 0.0
        return PreviewQuestion(self.draft.requests, (UnprotectedBytes(),), min_seconds=wait_seconds)

    def prepare_for(self, draft: FailureDraft) -> None:
        if draft.requests != self.draft.requests:
            self.draft = draft
            self.trial_failure = ""
            self.trial_query.watch(is_wanted=self._wants_trial)
            self.trial_query.ask()

    def forecast_harm(self) -> Harm | None:
        if self.trial is None or not self.trial_query.is_current:
            return None
        return self.trial.harm

    @property
    def _wants_trial(self) -> bool:
        return self.phase is JobPhase.DRAFTING and self.wants_forecasts and bool(self.draft.requests)

    def ask_for_forecasts(self) -> None:
        super().ask_for_forecasts()
        self.trial_query.watch(is_wanted=self._wants_trial)
        is_stale = abs(self.bridge.time_ns - self.trial_query.asked_ns) > _STALE_NS
        is_basis_unchanged = self._trial_basis is not None and self._trial_basis.holds
        if self._wants_trial and is_stale and not is_basis_unchanged and not self.trial_query.is_busy:
            self.trial_query.refresh_in(DRIFT_MS)
        # Also without a dialog, because it tells when the job is over.
        is_followed = self.phase is JobPhase.RUNNING and not self.why_frozen() and not self.draft.is_lasting
        self.recovery.follow(self.account, is_wanted=is_followed)

    def _ask_trial(self) -> Future[FailurePreview]:
        self._trial_basis = ForecastBasis(self.bridge, self.vms)
        return self.bridge.session.failure_preview(self.draft.requests)

    def _on_frame(self, frame: Frame) -> None:
        if self._trial_basis is not None:
            self._trial_basis.note_frame(frame)
        super()._on_frame(frame)

    def _on_trial(self, trial: FailurePreview) -> None:
        self.trial = trial
        self.trial_failure = ""
        self.changed.emit()

    def _on_trial_failure(self, why: str) -> None:
        self.trial = None
        self.trial_failure = tr("No forecast available: {why}.", why=why)
        self.changed.emit()

    # While it runs

    def begin(self, draft: FailureDraft) -> None:
        if not self.trial_query.is_current:
            self.trial = None
        self.unprotected_line = RecordedSeries()
        self._outage_keys = set()
        self._recovery_end_ns = None
        self._is_over = False
        self._trial_end_ns = self.bridge.time_ns + nanoseconds(draft.back_after_seconds or 0.0)
        if self.trial is not None:
            last_ns = _last_moment_ns(_spans_of(self.trial), self.trial.asked_ns)
            self._trial_end_ns = max(self._trial_end_ns, self.bridge.time_ns + last_ns - self.trial.asked_ns)
        super().begin(draft)

    def update(self) -> None:
        self._read_account()
        super().update()

    def _read_account(self) -> None:
        if self.times.began_ns is None:
            self.account = None
            self._outages = ()
            return
        revision = self.bridge.account.revision()
        if revision == self._account_revision and self._outages:
            return
        self._account_revision = revision
        outages = self.bridge.account.what_happened().outages
        if self.phase.is_active and not self.bridge.is_in_past:
            self._outage_keys.update(outage.key for outage in outages if self._belongs_to_job(outage))
        own = [outage for outage in outages if outage.key in self._outage_keys][-_MAX_OUTAGES:]
        if list(map(id, own)) != list(map(id, self._outages)):
            self._outages = own
            self.account = merged_outages(own)
            self._vms_of_account = {vm.vm for outage in own for vm in outage.vms}

    def harm_since_sent(self) -> Harm:
        """Return what the account tells, and what the trial has foreseen for the VMs that aren't in it yet."""
        basis = (self.account, self.trial, self.recovery.forecast, self.phase, self.parts)
        if not self._harm_basis or any(new is not old for new, old in zip(basis, self._harm_basis, strict=True)):
            self._harm_basis = basis
            self._harm = self._harm_so_far()
        return self._harm

    def _harm_so_far(self) -> Harm:
        if any(part.refusal for part in self.parts):
            return Harm(fails=True)
        foreseen = NO_HARM if self.trial is None else self.trial.harm.beginning_at(self.times.since_ns)
        staying_down = None
        if self.phase.is_active:
            staying_down = {entry.vm for entry in foreseen.vms if entry.is_lasting}
            staying_down.update(vm for vm, course in self.recovery.forecast.vms.items() if not course.node)
        told = harm_of_outages(self._outages, staying_down)
        told_vms = {entry.vm for entry in told.vms}
        next_ns = self.bridge.time_ns + 1
        coming = [
            replace(entry, began_ns=max(entry.began_ns, next_ns))
            for entry in foreseen.vms
            if entry.vm not in told_vms and (self.phase.is_active or entry.began_ns >= next_ns)
        ]
        has_stopped = self.account is not None and self.account.lost_quorum and not quorum_status(self.cluster).active
        stops_cluster = has_stopped or (foreseen.stops_cluster and self.phase.is_active)
        return replace(told, stops_cluster=stops_cluster).with_vms((*told.vms, *coming))

    @property
    def network_losses(self) -> tuple[VmOutage, ...]:
        """The VMs that have run without their network since the failure."""
        return () if self.account is None else self.account.network_losses

    def _belongs_to_job(self, outage: IncidentAccount) -> bool:
        """Return whether a part of an outage has failed since the job began. The outage itself may be older."""
        began_ns = self.times.since_ns
        is_of_lab = outage.is_simulated or self.bridge.following is not None
        return is_of_lab and any(part.spans and part.spans[0].began_ns >= began_ns for part in outage.parts)

    def _on_recovery(self) -> None:
        if self.recovery.has_answer:
            forecast = self.recovery.forecast
            spans = (span for course in (*forecast.vms.values(), *forecast.nodes.values()) for span in course.spans)
            self._recovery_end_ns = _last_moment_ns(spans, 0)
            self.update()
        else:
            self._recovery_end_ns = None

    def phase_of_parts(self) -> JobPhase:
        phase = super().phase_of_parts()
        if phase is not JobPhase.DONE:
            return phase
        if not self._is_over and self.phase is JobPhase.RUNNING and not self.bridge.is_in_past:
            self._is_over = not self._is_still_reacting()
        if self._is_over:
            return JobPhase.DONE
        return JobPhase.RUNNING

    def _is_still_reacting(self) -> bool:
        if self.draft.is_lasting:
            # The answer to a request can arrive one frame before the changes that it has made.
            return bool(self.repairs()) or self.bridge.time_ns <= self.times.since_ns
        if not self.backend.is_simulated:
            return self.account is not None and is_growing(self.account)
        if self._recovery_end_ns is None or self._is_pool_repairing:
            return True
        return self.bridge.time_ns < max(self._trial_end_ns, self._recovery_end_ns)

    def forecast_end_ns(self) -> int | None:
        if self.phase is JobPhase.DRAFTING or (self.draft.is_lasting and self.draft.back_after_seconds is None):
            return None
        end_ns = max(self._trial_end_ns, self._recovery_end_ns or 0, self._repair_end_ns())
        if end_ns <= self.bridge.time_ns:
            return None
        return end_ns

    def _notice_undo(self) -> None:
        """Detect that the failure was undone, for a job without a request or a task, which the backend can't check."""
        if self.times.began_ns is None or self.draft.requests or self.bridge.is_in_past:
            return
        self._read_account()
        if self.account is None:
            self.on_undo()

    def lasting_overloads(self) -> list[Statement]:
        """Return the overloads that the forecast has warned of, as far as the nodes have them after the end."""
        if self.trial is None or self.phase is not JobPhase.DONE:
            return []
        cluster = self.cluster
        shares = {} if self.bridge.latest is None else cpu_shares(self.bridge.latest)
        overloads = []
        for node in self.trial.overloaded_nodes:
            if node in cluster.nodes:
                statements = node_statements(cluster, cluster.nodes[node], shares)
                overloads += [statement for statement in statements if statement.aspect in _OVERLOADS]
        return overloads

    # The pool's repair after a drive's failure

    @property
    def repair(self) -> RepairProgress:
        """How far the pool has got."""
        return repair_progress(self.cluster.pool, self.bridge.time_ns)

    @property
    def unprotected_bytes(self) -> float:
        """The pool's data that lacks a copy."""
        return unprotected_bytes(self.cluster.pool, self.bridge.time_ns)

    @property
    def retirement_ns(self) -> int | None:
        """When the pool stops waiting for the drives. None: it doesn't wait for any."""
        cluster = self.cluster
        # A drive isn't given up while its node is away, or while a volume is offline and may need it.
        if not all(cluster.luns[volume.lun].up for volume in cluster.pool.volumes):
            return None
        away = present_outage(cluster).nodes
        drives = [drive for drive in cluster.pool.drives if drive.key in self.draft.drives and drive.node not in away]
        failed_ns = [drive.failed_ns or 0 for drive in drives if drive.state is DriveState.FAILED]
        if not failed_ns:
            return None
        return max(failed_ns) + nanoseconds(RETIRED_AFTER_SECONDS)

    @property
    def _is_pool_repairing(self) -> bool:
        if not self.draft.drives:
            return False
        # The answer to a request can arrive one frame before the changes that it has made.
        has_just_begun = self.bridge.time_ns <= self.times.since_ns
        return has_just_begun or self.retirement_ns is not None or bool(self.repair.bytes_per_second)

    def _repair_end_ns(self) -> int:
        if not self._is_pool_repairing:
            return 0
        if self.repair.bytes_per_second and math.isfinite(self.repair.seconds_left):
            return self.bridge.time_ns + nanoseconds(self.repair.seconds_left)
        return super().forecast_end_ns() or self.retirement_ns or 0

    def follow(self, frame: Frame) -> None:
        del frame
        if not self.draft.drives:
            return
        waits_until_ns = self.retirement_ns or 0
        if self.draft.back_after_seconds is not None:
            back_ns = self.times.since_ns + nanoseconds(self.draft.back_after_seconds)
            waits_until_ns = min(waits_until_ns, back_ns)
        now_seconds = self.times.now_seconds
        self.unprotected_line.add(now_seconds, self.unprotected_bytes, waits_until_seconds=in_seconds(waits_until_ns))

    # Restoring

    def repairs(self) -> list[Request]:
        """Return the requests that end what is left of its failures."""
        candidates: list[Request | None] = list(map(repair_of, self.draft.failures))
        if self.draft.mode is RANDOM:
            candidates = [StopChaos()]
        return [repair for repair in candidates if repair is not None and self._has_effect(repair)]

    def _has_effect(self, repair: Request) -> bool:
        if repair.refusals(self.cluster):
            return False
        if not isinstance(repair, SetHeartbeatLoss):
            return True
        if repair.node is None:
            return bool(self.cluster.networks[repair.network].heartbeat_loss)
        return bool(self.cluster.links[repair.node, repair.network].heartbeat_loss)

    def why_not_cancel(self, parts: Iterable[JobPart]) -> str:
        del parts
        if self.repairs():
            return self.why_frozen()
        return tr("There is nothing to restore.")

    def cancel(self, parts: Iterable[JobPart]) -> None:
        """Restore what has failed, and follow the cluster's reaction to that."""
        if self.why_not_cancel(parts):
            return
        self.bridge.submit_all(self.repairs())
        if not self.bridge.pace.playing:
            self.bridge.session.play()
        self.trial = None
        self.forecast.release()
        self._trial_end_ns = 0
        self._recovery_end_ns = None
        self._is_over = False
        self.recovery.forget()
        self.update()


def merged_outages(outages: Sequence[IncidentAccount]) -> IncidentAccount | None:
    """Return the outages as one account, for one chart."""
    if len(outages) <= 1:
        return next(iter(outages), None)
    ends_ns = [outage.ended_ns for outage in outages if outage.ended_ns is not None]
    ended_ns = None
    if len(ends_ns) == len(outages):
        ended_ns = max(ends_ns)
    losses = tuple(loss for outage in outages for loss in outage.without_network or ())
    is_known = all(outage.without_network is not None for outage in outages)
    return replace(
        outages[0],
        ended_ns=ended_ns,
        parts=tuple(part for outage in outages for part in outage.parts),
        vms=tuple(vm for outage in outages for vm in outage.vms),
        has_all_vms=all(outage.has_all_vms for outage in outages),
        without_network=losses if losses or is_known else None,
        lost_quorum=any(outage.lost_quorum for outage in outages),
    )


def _spans_of(trial: FailurePreview) -> Iterator[StateSpan]:
    for loss in trial.network_losses:
        yield from loss.spans
    for outage in trial.outages:
        for part in outage.parts:
            yield from part.spans
        for vm in outage.vms:
            yield from vm.spans


def _last_moment_ns(spans: Iterable[StateSpan], default_ns: int) -> int:
    return max((span.ended_ns or span.began_ns for span in spans), default=default_ns)
