"""What an answer says about many migrations: its figures, and what clients notice."""

from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from hvgui.cluster.records.tasks import TaskState
from hvgui.cluster.results.brief import NO_SUBJECT, PROMISE, Brief, Figure, Remark, extended
from hvgui.cluster.results.harm import NO_HARM, Harm, HarmKind, VmHarm
from hvgui.cluster.results.harm_answer import (
    CLIENTS_NOTICE,
    clients_brief,
    few_names,
    longest_blackout_text,
    under_headline,
)
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.gui.jobs.answers.figures import time_left
from hvgui.gui.jobs.answers.rated_answer import remaining_risks
from hvgui.gui.jobs.job import Job
from hvgui.gui.jobs.phase import JobPhase
from hvgui.gui.moves.move import VmMove
from hvgui.gui.style.translate import counted, tr

_MAX_FAILURES = 20


def time_left_figures(seconds: float) -> tuple[Figure, ...]:
    """Return the countdown of a running job. It has none once its expected end has passed."""
    return (time_left(seconds),) if seconds > 0 else ()


def with_moves(brief: Brief, moves: Sequence[VmMove], job: Job[Any]) -> Brief:
    """Return the answer with the figures of its migrations. Blackouts that clients notice lead, unless worse does."""
    knows_clients = job.backend.is_simulated
    harm = job.harm() or job.forecast_harm() or NO_HARM
    ahead = {move.vm for move in moves if move.is_ahead}
    coming = harm.filter_vms(lambda entry: entry.kind.is_blackout and entry.vm in ahead)
    past = NO_HARM.with_vms(_past_harm(moves))
    headlines = _coming_blackouts(coming, knows_clients, is_real=is_imported(job.cluster))
    headlines += _past_blackouts(past, knows_clients)
    noticed = {entry.vm for entry in past.vms}
    noticed.update(entry.vm for entry in harm.vms if entry.vm in ahead or not entry.kind.is_blackout)
    # Beside a fault or an unknown, a zero only speaks of the simulated blackouts.
    has_caveat = job.phase is JobPhase.DRAFTING and any(caveat.rating is not NEUTRAL for caveat in harm.caveats)
    is_promised = bool(noticed) or (brief.code in ("", PROMISE) and not has_caveat and not remaining_risks(job))
    figures = [_progress_figure(moves, job.phase)]
    is_unforeseen = job.phase.is_active and job.backend.is_simulated and not job.sent_harm.is_known
    if noticed or not is_unforeseen:
        figures.append(_notice_figure(len(noticed), knows_clients and is_promised))
    brief = replace(brief, figures=(*brief.figures, *figures))
    if headlines and brief.rating is not Rating.BAD:
        brief = under_headline(brief, headlines.pop(0))
    others = [Remark(Rating.WARNING, headline.summary, CLIENTS_NOTICE, headline.subject) for headline in headlines]
    return extended(brief, (*_failures(moves), *others))


def _progress_figure(moves: Sequence[VmMove], phase: JobPhase) -> Figure:
    if phase is JobPhase.DRAFTING:
        count = len({move.vm for move in moves if move.is_ahead})
        return Figure(f"{count:,}", counted(count, "VM moves", "VMs move"))
    moved = sum(move.has_arrived for move in moves)
    # A VM that stays should have moved too.
    due = sum(move.status is None or move.status.rating.is_trouble for move in moves)
    return Figure(tr("{moved} of {count}", moved=f"{moved:,}", count=f"{due:,}"), tr("moved"))


def _notice_figure(count: int, knows_clients: bool) -> Figure:
    label = tr("interrupted")
    if not knows_clients:
        label = counted(count, "long blackout", "long blackouts")
    return Figure(f"{count:,}", label, Rating.WARNING if count else None)


def _failures(moves: Sequence[VmMove]) -> list[Remark]:
    failed = [move.task for move in moves if move.task is not None and move.task.state is TaskState.FAILED]
    return [
        Remark(Rating.BAD, f"{task.message.removesuffix('.')}.", "failed", NO_SUBJECT)
        for task in failed[:_MAX_FAILURES]
    ]


def _past_harm(moves: Sequence[VmMove]) -> Iterator[VmHarm]:
    for move in moves:
        if move.has_arrived and (course := move.course) and course.is_noticed:
            yield VmHarm(move.vm, move.name, HarmKind.BLACKOUT, course.end_ns, course.blackout_seconds or 0.0)


def _past_blackouts(harm: Harm, knows_clients: bool) -> list[Brief]:
    if not harm.vms:
        return []
    words = "Clients of {vms} noticed" if knows_clients else "{vms} had a long blackout"
    longest = tr("The longest blackout was {blackout}.", blackout=longest_blackout_text(harm, is_real=False))
    return [Brief(tr(words, vms=few_names([entry.name for entry in harm.vms])), Rating.WARNING, outcome=longest)]


def _coming_blackouts(harm: Harm, knows_clients: bool, *, is_real: bool) -> list[Brief]:
    if not harm.vms:
        return []
    noticed = clients_brief(harm, is_real=is_real, knows_clients=knows_clients, names_vms=True)
    longest = tr("The longest blackout is {blackout}.", blackout=longest_blackout_text(harm, is_real=is_real))
    lesser = (Brief(remark.text) for remark in noticed.remarks)
    return [Brief(noticed.sentence, noticed.rating, outcome=longest, code=CLIENTS_NOTICE), *lesser]
