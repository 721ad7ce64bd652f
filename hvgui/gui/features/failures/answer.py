"""The answer of a simulated failure, for each phase of the job."""

import math

from msgspec.structs import replace

from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import (
    OWN_WORDS,
    PENDING,
    WHY,
    Brief,
    Detail,
    Figure,
    Remark,
    extended,
    remark_on,
    sentences_of,
)
from hvgui.cluster.results.harm import Harm
from hvgui.cluster.results.harm_answer import HARM, led_by_harm, under_headline
from hvgui.cluster.results.incident import VmRecovery
from hvgui.cluster.results.incident_text import incident_sentence
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.values.units import format_bytes, in_seconds
from hvgui.gui.features.failures.job import FailureJob
from hvgui.gui.features.failures.modes import HEARTBEATS, RANDOM
from hvgui.gui.features.failures.random_failures import band_text
from hvgui.gui.jobs.answers.figures import time_left
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.model.cluster_view import ClusterView
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.sources import with_guesses
from hvgui.gui.model.terms import clock_seconds
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.what_if.failure_answer import outage_figures


def forecast_answer(job: FailureJob, caveat: str) -> Brief:
    """Return what the draft would do. `caveat`: Health's sentence on findings that are only fixed in the lab."""
    draft = job.draft
    if draft.obstacle:
        return Brief(draft.obstacle, Rating.BAD)
    if job.trial_failure:
        return Brief(job.trial_failure, Rating.WARNING)
    if job.trial is None or not job.trial_query.is_current:
        return Brief(tr("Simulating on a copy of the lab..."), outcome=draft.meaning, code=PENDING)
    brief = with_guesses(job.trial.brief, job.cluster)
    if draft.mode is RANDOM:
        brief = replace(brief, outcome=draft.meaning)
    if draft.mode is HEARTBEATS:
        # The trial ends as soon as the cluster is calm, but the next heartbeats may be the ones that are lost.
        brief = extended(brief, [Remark(Rating.WARNING, draft.meaning, "failure", OWN_WORDS)])
    if caveat:
        brief = replace(brief, remarks=(*brief.remarks, Remark.note(caveat)))
    return brief


def describe_sent_failure(job: FailureJob, _view: ClusterView | None) -> Brief:
    """Return how far the outage is, or how it has ended."""
    answer = job.outage_answer
    if answer is None or not answer.is_current():
        answer = job.outage_answer = OutageAnswer(job)
    overloads = [remark_on(overload, overload.sentence) for overload in job.lasting_overloads()]
    return extended(answer.brief(), overloads)


class OutageAnswer:
    """What has happened since the failure. Its words take a pass over all VMs, and only its figures run."""

    def __init__(self, job: FailureJob) -> None:
        self._job = job
        self._harm = job.harm_since_sent()
        self._basis = self._present_basis()
        self._brief = _outage_brief(job, self._harm)
        times = [(entry.began_ns, entry.seconds) for entry in self._harm.vms if entry.seconds is not None]
        now_ns = job.bridge.time_ns
        self._down_since_ns = min((began_ns for began_ns, seconds in times if seconds == math.inf), default=None)
        ended = (seconds for began_ns, seconds in times if seconds != math.inf and began_ns <= now_ns)
        self._longest_seconds = max(ended, default=0.0)
        has_earlier_outage = job.trial is not None and bool(job.trial.already_unavailable)
        self._figures = outage_figures(self._harm, self._longest_seconds, has_earlier_outage=has_earlier_outage)

    def _present_basis(self) -> object:
        return self._job.times.began_ns, self._job.cluster.chaos, self._job.repairs()

    def is_current(self) -> bool:
        """Return whether the answer's words still hold."""
        return self._harm is self._job.harm_since_sent() and self._basis == self._present_basis()

    def brief(self) -> Brief:
        """Return the answer at the moment that is shown."""
        job = self._job
        if job.phase in (JobPhase.FAILED, JobPhase.CANCELED):
            return self._brief
        figures = list(self._figures)
        if self._down_since_ns is not None:
            seconds = max(self._longest_seconds, in_seconds(job.bridge.time_ns - self._down_since_ns))
            figures[0] = Figure(format_time_left(seconds), tr("down so far"), Rating.WARNING)
        end_ns = job.forecast_end_ns()
        if end_ns is not None and job.phase.is_active:
            figures.append(time_left(in_seconds(end_ns - job.bridge.time_ns)))
        return replace(self._brief, outcome=_pool_text(job) or self._brief.outcome, figures=tuple(figures))


def _outage_brief(job: FailureJob, harm: Harm) -> Brief:
    if job.phase in (JobPhase.FAILED, JobPhase.CANCELED):
        return Brief(job.parts.refusals[0].text, job.phase.rating)
    if job.account is None and not job.draft.name and job.draft.mode is not RANDOM:
        return Brief(tr("The events of this failure are no longer kept."))
    brief = Brief(tr("No VM was interrupted"), Rating.GOOD)
    if job.phase.is_active:
        brief = Brief(tr("No VM has been interrupted so far"), Rating.IN_PROGRESS)
    story = "" if job.account is None else incident_sentence(job.account, clock_seconds)
    brief = extended(brief, _warnings(job), [Detail(WHY, sentences_of(story))])
    if harm.stops_cluster:
        headline = tr("The cluster loses quorum") if job.phase.is_active else tr("The cluster has lost quorum")
        brief = under_headline(brief, Brief(headline, Rating.BAD, code=HARM))
    elif harm.vms:
        brief = led_by_harm(brief, harm, job.bridge.time_ns)
    return replace(brief, outcome=_quiet_line(job, harm))


def _warnings(job: FailureJob) -> list[Remark]:
    """Return what keeps a failure amber although no VM is known to be interrupted."""
    if job.account is not None and not job.account.has_all_vms:
        return [Remark(Rating.WARNING, tr("Some VMs may have been interrupted"), "may-be-interrupted", THE_CLUSTER)]
    trial = job.trial
    had_warning = trial is not None and not trial.harm.vms and trial.brief.rating is Rating.WARNING
    if job.draft.is_lasting and job.repairs():
        return [Remark(Rating.WARNING, tr("VMs can be interrupted at any time"), "may-be-interrupted", THE_CLUSTER)]
    if trial is not None and had_warning and job.repairs():
        return [Remark(Rating.WARNING, trial.brief.sentence, "failure", THE_CLUSTER)]
    return []


def _quiet_line(job: FailureJob, harm: Harm) -> str:
    if job.draft.mode is RANDOM:
        return band_text(job.cluster) or tr("Random failures are off. Existing ones are still repaired.")
    if job.draft.mode is HEARTBEATS and job.phase.is_active:
        return tr("{name} loses heartbeats.", name=job.draft.name)
    if job.phase.is_active:
        return tr("The cluster is reacting to the failure.")
    if job.repairs():
        not_restored = tr("{name} hasn't been restored yet.", name=job.draft.name)
        return f"{_restarts_text(job, harm)} {not_restored}".strip()
    if harm.vms and not harm.has_lasting_vms:
        return tr("All VMs are back.")
    return ""


def _restarts_text(job: FailureJob, harm: Harm) -> str:
    """Say where the VMs of the headline have restarted, if all of them have."""
    if job.account is None or harm.stops_cluster:
        return ""
    node_of = {vm.vm: vm.came_back_on for vm in job.account.vms if vm.recovery is VmRecovery.RESTARTED}
    nodes = {node_of.get(entry.vm, "") for entry in harm.vms}
    if not nodes or "" in nodes:
        return ""
    where = counted(len(nodes), "{node}", "{count} nodes", node=min(nodes))
    return counted(len(harm.vms), "It restarted on {where}.", "They restarted on {where}.", where=where)


def _pool_text(job: FailureJob) -> str:
    """Return what the pool does about a drive's failure."""
    if not job.draft.drives or job.phase is JobPhase.SENT:
        return ""
    size = format_bytes(job.unprotected_bytes)
    if job.retirement_ns is not None:
        wait = format_time_left(in_seconds(job.retirement_ns - job.bridge.time_ns))
        return tr("The pool waits another {wait} before it rebuilds {size}.", wait=wait, size=size)
    if job.repair.bytes_per_second:
        return tr("The pool has {size} left to copy.", size=size)
    if job.phase.is_active:
        return ""
    if job.unprotected_bytes:
        return tr("The pool can't rebuild {size} now.", size=size)
    is_drive_missing = bool(job.repairs())
    return tr(
        "The pool has rebuilt the data on its other drives." if is_drive_missing else "The pool is up to date again."
    )
