"""A migration in words before, during and after it. The time in which its VM doesn't run is always its blackout."""

import math
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.tasks import MigrationResult, Phase, Task, TaskKind, TaskState
from hvgui.cluster.releases.profiles import PassRule
from hvgui.cluster.results.afterward import THE_CLUSTER
from hvgui.cluster.results.brief import NO_SUBJECT, OWN_WORDS, Brief, Figure, Remark, as_sentence, brief_of, extended
from hvgui.cluster.results.harm import NOT_FORECAST, WILL_FAIL, Harm
from hvgui.cluster.results.harm_answer import CLIENTS_NOTICE, clients_brief, few_names
from hvgui.cluster.results.rating import NEUTRAL, Rating
from hvgui.cluster.results.time_range import (
    REAL_BLACKOUT_SECONDS,
    TimeRange,
    blackout_text,
    format_time_range,
    is_long_blackout,
)
from hvgui.cluster.rules.blackout import is_noticed
from hvgui.cluster.rules.last_pass import ForcedStop, forced_stop_of
from hvgui.cluster.values.assumed_marker import with_boot_mark
from hvgui.cluster.values.ids import VmId
from hvgui.cluster.values.units import format_seconds, in_seconds
from hvgui.gui.features.migration.migrate.figures import middle_of, whole_seconds
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.model.labels.clients import were_lost_text
from hvgui.gui.model.labels.jobs import format_time_left
from hvgui.gui.model.labels.states import TASK_STATES, first_names
from hvgui.gui.model.migration import SWITCHING_OVER
from hvgui.gui.model.steady_times import SteadyTimes, about_blackout
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.answers.forecast_text import coming_losses, will_fail
from hvgui.lab.messages.frames import Forecast, Span

WHERE_TIME_GOES = "Where the time goes"
_FORCED_STOPS = {
    ForcedStop.PASS_LIMIT: "The blackout is long because the limit of {count} passes ends the copying, although they "
    "still shrink.",
    ForcedStop.KEPT_PACE: "The blackout is long because the guest changes its memory almost as fast as the passes "
    "can send it.",
    ForcedStop.STALLED: "The blackout is long because the guest keeps changing its memory, so the passes stop "
    "shrinking.",
    ForcedStop.OUTRUN: "The blackout is long because the guest changes its memory faster than the passes can send it.",
}
_WIDE_SPAN = 1.5
"""If a run of a forecast differs from the expected one by more than this factor, one number would mislead."""
_ROUND_SECONDS = 10

_LONGEST = "longest blackout"
_STEP_HEADLINES = {
    Phase.SETUP: "Setting up on {node}",
    Phase.SAVING: "Saving the state of {vm}",
    Phase.READING: "Restoring {vm} on {node}",
    Phase.SHUTTING_DOWN: "Shutting down {vm}",
}


class Copying(NamedTuple):
    """What decides when the passes of a VM's live migration end."""

    pass_rule: PassRule = PassRule()
    write_bytes_per_second: float = 0.0

    @classmethod
    def of(cls, cluster: Cluster, vm: VmId) -> Copying:
        """Return that of a VM, which may have been deleted."""
        regions = cluster.vms[vm].memory.regions if vm in cluster.vms else ()
        return cls(cluster.profile.pass_rule, sum(region.write_bytes_per_second for region in regions))


_USUAL_COPYING = Copying()


def blackout_figure(text: str, label: str = "blackout", *, is_noticed: bool = False) -> Figure:
    """Return a blackout as a figure, which has no room for the word `about`."""
    return Figure(text.replace("about ", "≈ "), tr(label), Rating.WARNING if is_noticed else None)


def forecast_blackout_text(
    seconds: float, in_all_seconds: float, time_range: TimeRange | None, *, is_real: bool, is_live: bool = False
) -> str:
    """Format a blackout. Beside an exact duration, a rough one has the same format, and isn't rounded beyond it."""
    if is_real and time_range is None and seconds >= REAL_BLACKOUT_SECONDS:
        return f"about {format_time_left(min(math.ceil(seconds), in_all_seconds))}"
    if is_live and not is_real:
        return about_blackout(seconds)
    return blackout_text(seconds, time_range, is_real=is_real)


def _wide_range_text(span: Span | None) -> str:
    """Return the range of a blackout whose runs are far from the expected one, and may be long."""
    if span is None or not is_long_blackout(span.high):
        return ""  # Such a range would come and go with the noise of the lab's load.
    if span.high / _WIDE_SPAN <= span.middle <= span.low * _WIDE_SPAN:
        return ""
    if span.high >= _ROUND_SECONDS:
        return format_time_range(span.low, span.high)
    return tr("{low} to {high} s", low=f"{span.low:.2g}", high=f"{span.high:.2g}")


def with_remarks(brief: Brief, remarks: Iterable[Remark]) -> Brief:
    """Return the answer with more remarks. Good news that gives way to one of them joins the gray line."""
    longer = extended(replace(brief, outcome=""), remarks)
    return replace(longer, outcome=f"{longer.outcome} {brief.outcome}".strip())


def rating_of(task: Task) -> Rating:
    """Return the color of a migration that has ended. It's only good if clients didn't notice."""
    if task.state is TaskState.FAILED:
        return Rating.BAD
    if task.state is TaskState.CANCELLED and not is_noticed(task):
        return NEUTRAL
    if task.state is not TaskState.SUCCEEDED or is_noticed(task):
        return Rating.WARNING
    return Rating.GOOD


# One VM


def brief_before(
    forecast: Forecast,
    kind: TaskKind,
    vm: str,
    node: str,
    *,
    knows_clients: bool = True,
    is_real: bool = False,
    is_counted: bool = True,
    limit: str = "",
    copying: Copying = _USUAL_COPYING,
) -> Brief:
    """Word the forecast's harm. Its caller adds the caveats. Nothing measures the clients of a followed cluster.

    `limit`: the sentence on what makes it take as long as it does.
    """
    if forecast.result in ("failed", "refused"):
        return Brief(will_fail(forecast.message), Rating.BAD, code=WILL_FAIL)
    if forecast.result == "unfinished":
        sentence = tr("The migration won't finish within the forecast period: {why}", why=forecast.message)
        return Brief(sentence, Rating.UNKNOWN, code=NOT_FORECAST)
    blackout_seconds = middle_of(forecast.blackout_seconds)
    in_all_seconds = middle_of(forecast.duration_seconds)
    time = whole_time(in_all_seconds, forecast.time_range)
    harm = forecast.harm.blackouts
    if not blackout_seconds and not harm.vms:
        return Brief(tr("{vm} moves to {node}", vm=vm, node=node), Rating.GOOD, figures=(time,))
    is_live = kind is TaskKind.LIVE_MIGRATION
    blackout = forecast_blackout_text(
        blackout_seconds, in_all_seconds, forecast.time_range, is_real=is_real, is_live=is_live
    )
    if not is_real:
        blackout = _wide_range_text(forecast.blackout_seconds) or blackout
    answer = clients_brief(harm, is_real=is_real, knows_clients=knows_clients)
    losses = coming_losses(forecast, kind, is_counted=is_counted and knows_clients, is_loss_told=True)
    # Passes that stay above the threshold are harmless as long as the blackout is short.
    if not forecast.converges and harm.vms and is_long_blackout(blackout_seconds):
        results = (task.result for task in forecast.tasks if task.kind is TaskKind.LIVE_MIGRATION)
        losses += _why_blackout_is_long(next(results, None), copying)
    label = with_boot_mark("blackout", kind is TaskKind.MOVE)
    return replace(
        answer,
        remarks=tuple(Remark(Rating.WARNING, loss, CLIENTS_NOTICE, NO_SUBJECT) for loss in losses),
        outcome=tr("{vm} moves to {node}. {limit}", vm=vm, node=node, limit=limit).rstrip(),
        figures=(time, blackout_figure(blackout, label, is_noticed=bool(harm.vms))),
    )


def _why_blackout_is_long(result: MigrationResult | None, copying: Copying) -> list[str]:
    """Return the sentence on passes that were stopped by force, if they were."""
    stop = None if result is None else forced_stop_of(result, copying.pass_rule, copying.write_bytes_per_second)
    if stop is None:
        return []
    return [tr(_FORCED_STOPS[stop], count=copying.pass_rule.max_passes)]


def step_headline(task: Task, vm: str, node: str) -> str:
    """Return what a running migration is doing."""
    template = _STEP_HEADLINES.get(task.phase, "{vm} is moving to {node}")
    if task.state is TaskState.QUEUED:
        template = "{vm} is waiting in the queue"
    elif task.phase is Phase.COPYING and task.pass_number <= 1:
        template = "Copying memory, pass 1"
    elif task.phase is Phase.COPYING:
        template = "Copying changes, pass {number}"
    elif task.phase in SWITCHING_OVER and task.kind is TaskKind.LIVE_MIGRATION:
        template = "Switching over to {node}"
    return tr(template, vm=vm, node=node, number=task.pass_number)


def brief_during(task: Task, forecast: Forecast, vm: str, node: str, *, is_counted: bool, copying: Copying) -> Brief:
    """Describe the present step, and whether clients will notice. Its only figure is the blackout."""
    answer = brief_before(forecast, task.kind, vm, node, is_counted=is_counted, copying=copying)
    if forecast.result != "succeeded":
        return answer
    step = step_headline(task, vm, node)
    figures = answer.figures[1:]
    if answer.rating is Rating.WARNING:
        return replace(answer, outcome=f"{step}.", code="", figures=figures)
    return Brief(step, Rating.IN_PROGRESS, outcome=as_sentence(answer.sentence) if figures else "", figures=figures)


def brief_after(task: Task, vm: str, node: str, *, is_counted: bool = True, copying: Copying = _USUAL_COPYING) -> Brief:
    """Describe what happened."""
    result = task.result
    if task.state is not TaskState.SUCCEEDED or result is None:
        return Brief(_how_it_ended(task), rating_of(task))
    headline = tr("{vm} moved to {node}", vm=vm, node=node)
    outcome = ""
    figures = [whole_time(whole_seconds(task))]
    if result.blackout_seconds:
        outcome = tr("Clients didn't notice.")
        figures.append(blackout_figure(format_seconds(result.blackout_seconds), is_noticed=is_noticed(task)))
    if is_noticed(task):
        outcome = f"{headline}."
        headline = tr("Clients noticed")
    answer = Brief(headline, rating_of(task), outcome=outcome, figures=tuple(figures))
    answer = with_remarks(answer, _past_losses(result, task.kind, copying, is_counted=is_counted))
    if result.connections_lost:
        # That is worse than being noticed. A remark that adds their number stays.
        return replace(answer, sentence=tr("Clients lost their connections"))
    return answer


def _how_it_ended(task: Task) -> str:
    ending = task.message.removesuffix(".") or tr(TASK_STATES[task.state])
    return f"{ending}."


def _past_losses(result: MigrationResult, kind: TaskKind, copying: Copying, *, is_counted: bool) -> list[Remark]:
    losses = []
    # Without their number, the headline says all.
    if result.connections_lost and is_counted:
        losses.append(were_lost_text(result.connections_lost, is_counted=True))
    if result.streams_stalled and kind is TaskKind.MOVE:
        losses.append(tr("The video stopped."))
    elif result.streams_stalled:
        losses.append(tr("The video stalled for {length}.", length=format_seconds(result.stall_seconds)))
    if is_long_blackout(result.blackout_seconds):
        losses += _why_blackout_is_long(result, copying)
    return [Remark(Rating.WARNING, loss, "clients-lose", NO_SUBJECT) for loss in losses]


# Several VMs


class Headcount(NamedTuple):
    """How many of the selected VMs move, or have moved."""

    selected: int
    moving: int
    already_there: int = 0


class _Tally:
    """The migrations that have ended, in a forecast or in the lab."""

    def __init__(self, tasks: Sequence[Task], name_of: Callable[[VmId], str]) -> None:
        self.moved = [task for task in tasks if task.state is TaskState.SUCCEEDED]
        self.stayed = [task for task in tasks if task.state is not TaskState.SUCCEEDED]
        self.noticed = sorted(filter(is_noticed, self.moved), key=_blackout_seconds, reverse=True)
        first_ns = min((task.asked_ns for task in self.moved), default=0)
        last_ns = max((task.ended_ns or 0 for task in self.moved), default=0)
        self.seconds = in_seconds(last_ns - first_ns)
        self.longest_seconds = max(map(_blackout_seconds, self.moved), default=0.0)
        self.values = {
            "vms": first_names([name_of(task.vm) for task in self.noticed]),
            "blackout": format_seconds(self.longest_seconds),
        }


def _blackout_seconds(task: Task) -> float:
    if task.result is None:
        return 0.0
    return task.result.blackout_seconds


def several_before(
    tasks: Sequence[Task],
    headcount: Headcount,
    harm: Harm,
    *,
    knows_clients: bool = True,
    is_real: bool = False,
    time_range: TimeRange | None = None,
    steady: SteadyTimes | None = None,
) -> Brief:
    """Summarize the forecast for several VMs. Its caller adds the caveats of the `harm`."""
    tally = _Tally(tasks, str)
    failures = [Remark(rating_of(task), will_fail(task.message), WILL_FAIL, NO_SUBJECT) for task in tally.stayed]
    if not tally.moved:
        return brief_of(tr("No VM will be migrated."), Rating.UNKNOWN, failures)
    outcome = ""
    if headcount.already_there:
        words = ("{count} VM is already on that node.", "{count} VMs are already on that node.")
        outcome = counted(headcount.already_there, *words)
    if not tally.longest_seconds:  # They are all off, so they have no clients.
        quiet = Brief(tr("Nothing is interrupted"), Rating.GOOD, outcome=outcome)
        return with_remarks(replace(quiet, figures=(whole_time(tally.seconds, time_range),)), failures)
    longest_seconds = tally.longest_seconds
    if steady is not None and not is_real:
        longest_seconds = max(steady.hold_blackout(task.vm, _blackout_seconds(task)) for task in tally.moved)
    is_live = max(tally.moved, key=_blackout_seconds).kind is TaskKind.LIVE_MIGRATION
    blackout = forecast_blackout_text(longest_seconds, tally.seconds, time_range, is_real=is_real, is_live=is_live)
    has_boot = any(task.kind is TaskKind.MOVE and _blackout_seconds(task) for task in tally.moved)
    label = with_boot_mark(_LONGEST, has_boot)
    figures = (whole_time(tally.seconds, time_range), blackout_figure(blackout, label, is_noticed=bool(harm.vms)))
    brief = clients_brief(harm, is_real=is_real, knows_clients=knows_clients, names_vms=True)
    return with_remarks(replace(brief, outcome=outcome, figures=figures), failures)


def troubles_so_far(tasks: Sequence[Task], name_of: Callable[[VmId], str]) -> list[Remark]:
    """Return whose clients have noticed, and which migrations have failed or were canceled."""
    tally = _Tally(tasks, name_of)
    canceled = [task for task in tally.stayed if task.state is TaskState.CANCELLED]
    failed = [task for task in tally.stayed if task.state is not TaskState.CANCELLED]
    troubles = [Remark(rating_of(task), _how_it_ended(task), "not-moved", name_of(task.vm)) for task in failed]
    if canceled:
        words = ("The migration of {vms} was canceled.", "The migrations of {vms} were canceled.")
        names = few_names([name_of(task.vm) for task in canceled])
        troubles.append(Remark(rating_of(canceled[0]), counted(len(canceled), *words, vms=names), "canceled", names))
    if tally.noticed:
        sentence = tr("Clients of {vms} noticed: the longest blackout was {blackout}.", **tally.values)
        troubles.insert(0, Remark(Rating.WARNING, sentence, "clients-lose", THE_CLUSTER))
    return troubles


def several_after(tasks: Sequence[Task], headcount: Headcount, name_of: Callable[[VmId], str]) -> Brief:
    """Summarize what happened to several VMs. Those without a task never started."""
    tally = _Tally(tasks, name_of)
    troubles = troubles_so_far(tasks, name_of)
    due_count = headcount.selected - headcount.already_there
    if unstarted := due_count - headcount.moving - len(tally.stayed):
        sentence = counted(unstarted, "{count} VM couldn't be migrated.", "{count} VMs couldn't be migrated.")
        troubles.append(Remark(Rating.WARNING, sentence, "clients-lose", OWN_WORDS))
    if not tally.moved:
        return brief_of(tr("No VM was migrated."), NEUTRAL, troubles)
    headline = tr("{moved} of {count} VMs moved", moved=headcount.moving, count=due_count)
    if due_count == 1:  # The other selected VMs were on the target already.
        headline = tr("{vm} moved", vm=name_of(tally.moved[0].vm))
    figures: tuple[Figure, ...] = (whole_time(tally.seconds),)
    outcome = ""
    if tally.longest_seconds:
        figures += (blackout_figure(tally.values["blackout"], _LONGEST, is_noticed=bool(tally.noticed)),)
        outcome = tr("Clients didn't notice.")
    if troubles:
        return brief_of(headline, NEUTRAL, troubles, figures=figures)
    return Brief(headline, Rating.GOOD, outcome=outcome, figures=figures)
