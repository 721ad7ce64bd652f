"""The answer of the dialog that simulates a failure, from the trial of that failure."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from hvgui.cluster.records.gaps import Question
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.assessment import Aspect
from hvgui.cluster.results.brief import Brief, Detail, Figure, Remark, brief_of, sentences_of
from hvgui.cluster.results.harm import Harm, HarmKind
from hvgui.cluster.results.harm_answer import (
    HARM,
    few_names,
    find_redundancy_note,
    led_by_harm,
    rated,
    reasons_of_job,
    under_headline,
    with_quiet_line,
)
from hvgui.cluster.results.incident import IncidentAccount
from hvgui.cluster.results.incident_text import duration_text
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.rules.knowledge.gaps import doubts, gap_clause, gap_subject
from hvgui.cluster.rules.quorum import quorum_status
from hvgui.cluster.rules.storage.storage_access import Access
from hvgui.cluster.values.assumed_marker import with_boot_mark
from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_seconds
from hvgui.lab.failures.trial import FailureTrial
from hvgui.lab.messages.frames import Forecast
from hvgui.requests.checks.storage.lost_folders import FOLDER_LOST
from hvgui.requests.checks.storage.storage_checks import storage_pause_seconds, worst_access
from hvgui.requests.core.problems import Problem, vm_names
from hvgui.requests.failover_rules.reason_text import reason_clause
from hvgui.requests.verdicts.down_vms import down_vm_reasons

_WARNINGS_BEYOND_TRIAL = frozenset({"redirected", "shared-disks-lost", "no-heartbeats", FOLDER_LOST})
"""Codes of the warnings about effects that stop no VM, and which the trial therefore doesn't show."""
_MAX_NAME_IN_LABEL = 15


def failure_answer(
    trial: FailureTrial, forecast: Forecast, harm: Harm, remarks: Sequence[Remark], quiet_line: str = ""
) -> Brief:
    """Return the answer. `quiet_line` takes the place of the usual one, unless a VM stays down."""
    told = forecast.brief or Brief(forecast.message)
    down_remarks = list(_remarks_on_down_vms(trial, harm))
    all_remarks = [*down_remarks, *remarks, *_remarks_of_forecast(told, forecast, harm)]
    story = Detail("What would happen", sentences_of(told.outcome or told.sentence))
    figures = outage_figures(harm, has_earlier_outage=bool(trial.already_unavailable))
    brief = brief_of("No VM would be interrupted", Rating.GOOD, all_remarks, (story, *told.details), figures)
    if harm.stops_cluster:
        brief = under_headline(
            brief, Brief("The cluster would stop", Rating.BAD, outcome="It loses quorum.", code=HARM)
        )
    elif harm.has_lasting_vms:
        brief = replace(led_by_harm(brief, harm), outcome=_why_lasting(trial, harm))
    elif harm.vms:
        brief = _with_way_back(led_by_harm(brief, harm), forecast, harm, has_down_vms=bool(down_remarks))
    if quiet_line and not harm.has_lasting_vms:
        brief = replace(brief, outcome=quiet_line)
    brief = rated(brief, harm)
    return replace(brief, outcome=f"{brief.outcome} {_already_unavailable_text(trial)}".strip())


def outage_figures(
    harm: Harm, down_seconds: float | None = None, *, has_earlier_outage: bool = False
) -> tuple[Figure, ...]:
    """Return for how long the VMs are down that come back, and how many don't, if any.

    `has_earlier_outage`: whether other VMs were unavailable before, which the figures don't count.
    """
    lasting_count = sum(entry.is_lasting for entry in harm.vms)
    label = plural(lasting_count, "stays offline", "stay offline")
    if has_earlier_outage:
        label = f"more {label}"
    offline = Figure(f"{lasting_count:,}", label, Rating.BAD)
    if lasting_count == len(harm.vms) > 0:
        return (offline,)
    if down_seconds is None:
        down_seconds = max((entry.seconds or 0.0 for entry in harm.vms), default=0.0)
    down = Figure("0 s", "down")
    if down_seconds:
        time_label = _until_back_label(harm) if lasting_count else "down"
        has_boot = any(entry.kind is HarmKind.STOP and not entry.is_lasting for entry in harm.vms)
        down = Figure(duration_text(down_seconds), with_boot_mark(time_label, has_boot), Rating.WARNING)
    return (down, offline) if lasting_count else (down,)


def _until_back_label(harm: Harm) -> str:
    """Say whose time it is, because the headline is about the VMs that don't come back."""
    names = [entry.name for entry in harm.vms if not entry.is_lasting]
    if len(names) > 1:
        return f"until {len(names):,} VMs are back"
    if len(names[0]) > _MAX_NAME_IN_LABEL:
        return "until 1 VM is back"
    return f"until {names[0]} is back"


def _already_unavailable_text(trial: FailureTrial) -> str:
    """Return which VMs the answer doesn't count, and what the failure also takes from them."""
    vms = [trial.before.vms[vm] for vm in trial.already_unavailable]
    if not vms:
        return ""
    subject = f"{few_names([vm.name for vm in vms])} {plural(len(vms), 'is', 'are')} already unavailable"
    lost = "node"
    lost_nodes = trial.lost_nodes
    hit = [vm for vm in vms if vm.owner in lost_nodes]
    if not hit:
        lost = "storage"
        hit = [vm for vm in vms if _loses_storage(trial, vm)]
    if not hit:
        return f"{subject}."
    who = "" if len(hit) == len(vms) else f"{len(hit):,} of them "
    return f"{subject}, and {who}would lose {plural(len(hit), 'its', 'their')} {lost} too."


def _loses_storage(trial: FailureTrial, vm: VirtualMachine) -> bool:
    if not trial.before.nodes[vm.owner].is_up or worst_access(trial.before, vm) is Access.NONE:
        return False
    return worst_access(trial.world.cluster, vm) is Access.NONE


def _remarks_of_forecast(told: Brief, forecast: Forecast, harm: Harm) -> Iterator[Remark]:
    """Yield what the forecast says besides what becomes of the VMs."""
    covered = [Aspect.CLIENTS, Aspect.UNAVAILABLE]
    if harm.rating is Rating.BAD:
        covered += (Aspect.QUORUM, Aspect.N_MINUS_1, Aspect.SITES)
    yield from reasons_of_job(told, forecast.consequences, covered, "Afterward")
    if told.rating.is_trouble and not told.outcome and harm.rating is not Rating.BAD:
        yield Remark(told.rating, told.sentence, "failure", THE_CLUSTER)  # It says what load the other nodes get.


def _remarks_on_down_vms(trial: FailureTrial, harm: Harm) -> Iterator[Remark]:
    """Yield what the verdict says of VMs that were down before their node failed, and that the harm leaves out."""
    harmed = {entry.vm for entry in harm.vms}
    for reason in down_vm_reasons(trial.before, trial.lost_nodes):
        if vms := tuple(vm for vm in reason.vms if vm not in harmed):
            yield Remark(
                reason.code.verdict.rating,
                f"{reason_clause(trial.before, replace(reason, vms=vms))}.",
                reason.code.value,
                vm_names(trial.before, vms),
            )


def _why_lasting(trial: FailureTrial, harm: Harm) -> str:
    worst = harm.vms[0]
    if worst.kind is HarmKind.NO_NETWORK:
        return "Clients can't reach a VM without its network, until that is restored."
    if worst.kind is HarmKind.PAUSE:
        return worst.cause
    return next((fate.why for fate in trial.fates if fate.vm == worst.vm and fate.why), worst.cause)


def _with_way_back(brief: Brief, forecast: Forecast, harm: Harm, *, has_down_vms: bool) -> Brief:
    """Return the answer with how the VMs come back in its quiet line, and with what can't fail then."""
    subject = plural(len(harm.vms), "it", "these" if has_down_vms else "all")
    verb = "restart" if all(entry.kind is HarmKind.STOP for entry in harm.vms) else "be back"
    way_back = f"{subject.capitalize()} would {verb}."
    if forecast.harm.risks:
        way_back = f"{subject.capitalize()} would {verb} if nothing prevents the start."
    elif any(remark.rating is Rating.UNKNOWN for remark in brief.remarks):
        way_back = f"If the assumed values are right, {subject} would {verb}."
    if note := find_redundancy_note(brief):
        return replace(with_quiet_line(brief, note), outcome=f"{way_back} {note.text}")
    return replace(brief, outcome=way_back)


def remarks_beyond_harm(
    trial: FailureTrial, outages: Sequence[IncidentAccount], warnings: Sequence[Problem]
) -> Iterator[Remark]:
    """Yield what else there is to know about a failure that has no verdict."""
    after = trial.world.cluster
    paused = [after.vms[vm] for vm in trial.offline if vm in trial.world.waiting_for_disk]
    paused = [vm for vm in paused if vm.state is VmState.PAUSED_CRITICAL]
    if paused:
        limit = format_seconds(min(storage_pause_seconds(after, vm) for vm in paused))
        names = list_names(sorted(vm.name for vm in paused))
        yield Remark(
            Rating.WARNING,
            f"{names} will pause at first. Without storage, a VM is turned off after {limit}.",
            "vms-pause",
            names,
        )
    if not all(outage.has_all_vms for outage in outages):
        yield Remark(
            Rating.WARNING,
            "Some VMs will run without their disks for a while, which guests may notice.",
            "without-disks",
            THE_CLUSTER,
        )
    losses = (loss for outage in outages for loss in outage.network_losses if not loss.is_lasting)
    if moved_count := sum(loss.came_back_on != loss.ran_on for loss in losses):
        moved = f"{moved_count:,} {plural(moved_count, 'VM', 'VMs')}"
        yield Remark.note(f"The cluster will move {moved} to nodes that have the network.")
    for problem in warnings:
        if problem.code in _WARNINGS_BEYOND_TRIAL:
            yield Remark(Rating.WARNING, problem.message, problem.code, problem.subject)
    if gaps := doubts(trial.before, Question.FAILOVER, Question.QUORUM, Question.STORAGE):
        yield Remark(
            Rating.UNKNOWN,
            f"This forecast isn't certain, because {gap_clause(trial.before, gaps[0])}.",
            "not-certain",
            gap_subject(trial.before, gaps[0]),
        )


def partition_text(trial: FailureTrial) -> str:
    """Return which side of a partition keeps running."""
    after = trial.world.cluster
    running = [node.name for node in after.up_nodes]
    stopped = [after.nodes[node].name for node in trial.lost_nodes]
    already_out = [node.name for node in after.member_nodes if not node.is_up]
    if not stopped and already_out:
        return f"No more nodes will leave the cluster. It still runs without {list_names(already_out)}."
    if not stopped:
        return "All nodes will be in the cluster afterward."
    status = quorum_status(after)
    side = list_names(running)
    if status.has_witness and after.quorum.witness_votes:
        side += " with the witness"
    return (
        f"The cluster will keep running on {side} ({status.tally}). "
        f"The Cluster service will stop on {list_names(stopped)}."
    )
