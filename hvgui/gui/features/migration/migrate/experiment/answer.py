"""The answer of an experiment. Its conditions are invented, so it says what would happen, and never what will."""

from collections.abc import Iterator

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import MigrationResult, Task, TaskState
from hvgui.cluster.releases.profiles import PassRule
from hvgui.cluster.results.assessment import Assessment
from hvgui.cluster.results.brief import Brief, Detail, Figure, Remark, extended
from hvgui.cluster.results.harm_answer import at_most_amber, clients_brief, few_names
from hvgui.cluster.results.rating import Rating
from hvgui.cluster.results.time_range import is_long_blackout
from hvgui.cluster.rules.knowledge.assumed_figures import with_mark
from hvgui.cluster.rules.knowledge.clients import counts_clients
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.last_pass import ForcedStop, forced_stop_of
from hvgui.cluster.rules.measurements.time_ranges import unmeasured_speed_text
from hvgui.cluster.rules.vms.vm_hardware import is_imported
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_link_speed, format_rate, format_seconds, in_seconds
from hvgui.gui.features.migration.migrate.client_view import ClientState
from hvgui.gui.features.migration.migrate.experiment.track_sentences import name_limit
from hvgui.gui.features.migration.migrate.figures import whole_seconds
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.features.migration.migrate.sentences import WHERE_TIME_GOES, blackout_figure, forecast_blackout_text
from hvgui.gui.features.migration.migrate.speed import shrinking_text
from hvgui.gui.graphs.painted.client_video import PlayedVideo
from hvgui.gui.jobs.answers.figures import whole_time
from hvgui.gui.jobs.answers.unknowns import with_unknowns
from hvgui.gui.model.labels.figures import has_assumed_link
from hvgui.gui.model.labels.remarks import remarks_of
from hvgui.gui.model.steady_times import SteadyTimes
from hvgui.gui.style.translate import counted, tr
from hvgui.lab.forecasts.answers.finding_remarks import caveats_of
from hvgui.lab.forecasts.experiments.conditions import Notice
from hvgui.lab.forecasts.experiments.migration_experiment import ExperimentForecast, MigrationConditions
from hvgui.requests.checks.nodes.silent_nodes import silent_node_doubts
from hvgui.requests.core.request import vm_name

_ABOUT_REAL_SPEED = ("slow-network", "faster-network")
"""The codes of the warnings that no longer hold once another speed is tried."""
_FORCED_STOPS = {
    ForcedStop.PASS_LIMIT: (
        "The passes shrink, but the limit of {count} passes ends them too soon.",
        "The passes shrink, but the limit of {count} passes ends them too soon, and {cause}.",
    ),
    ForcedStop.KEPT_PACE: (
        "{vm} changes its memory almost as fast as the network copies it.",
        "{vm} changes its memory almost as fast as it's copied, and {cause}.",
    ),
    ForcedStop.STALLED: (
        "The passes stop shrinking, because {vm} keeps changing its memory.",
        "The passes stop shrinking, because {vm} keeps changing its memory, and {cause}.",
    ),
    ForcedStop.OUTRUN: (
        "{vm} changes its memory faster than the network copies it.",
        "{vm} changes its memory faster than it's copied, and {cause}.",
    ),
}
"""Why a blackout is long: if the network limits the speed, and if something else does."""


def answer_experiment(job: MigrateJob, forecast: ExperimentForecast, real: ExperimentForecast) -> Brief:
    """Return the answer, beside the figures of the `real` conditions. The warnings and unknowns of the draft stay."""
    cluster = job.cluster
    task = forecast.task
    if task is None or task.result is None or task.state is not TaskState.SUCCEEDED:
        return _answer_without_success(forecast)
    # A comparison keeps its digits, or a small step of a slider would show no effect.
    figures = _list_figures(cluster, forecast, job.steady if forecast is real else None)
    if forecast is not real and (real_figures := _list_figures(cluster, real)):
        figures = _compare_figures(figures, real_figures)
    knows_clients = job.backend.is_simulated
    headline = clients_brief(forecast.harm, is_real=is_imported(cluster), knows_clients=knows_clients, is_invented=True)
    reason = _give_reason(vm_name(cluster, task.vm), forecast, task.result, cluster.profile.pass_rule)
    if assumption := _name_assumptions(cluster, task, forecast.trial.conditions, real.trial.conditions):
        reason = f"{reason} {assumption}"
    brief = replace(headline, outcome=reason, figures=figures)
    warnings = _keep_warnings(job, forecast.trial.conditions, real.trial.conditions)
    doubts = caveats_of(silent_node_doubts(cluster, job.draft.requests))
    remarks = (*warnings, *doubts, *_remarks_on_others(forecast, task))
    brief = at_most_amber(extended(brief, remarks, (_explain_duration(cluster, forecast, task, task.result),)))
    return with_unknowns(brief, job.draft.unknowns)


def _keep_warnings(job: MigrateJob, tried: MigrationConditions, real: MigrationConditions) -> tuple[Remark, ...]:
    """Return the draft's warnings. Their remedies stay in the form, because here they would crowd out the figures."""
    problems = tuple(replace(problem, remedy="") for problem in job.draft.problems)
    if tried.link_bytes_per_second != real.link_bytes_per_second:
        problems = tuple(problem for problem in problems if problem.code not in _ABOUT_REAL_SPEED)
    return remarks_of(problems, Assessment())


def _name_assumptions(cluster: Cluster, task: Task, tried: MigrationConditions, real: MigrationConditions) -> str:
    """Return a sentence on the sliders that still stand at a guess, because the answer only holds for those values."""
    guesses = []
    if tried.link_bytes_per_second == real.link_bytes_per_second and has_assumed_link(cluster, task):
        guesses.append(tr("a network of {speed}", speed=format_link_speed(real.link_bytes_per_second)))
    are_writes_guessed = source_of(cluster, Input.MEMORY_WRITES, cluster.vms[task.vm]).is_guess
    if tried.write_bytes_per_second == real.write_bytes_per_second and are_writes_guessed:
        guesses.append(tr("memory writes of {rate}", rate=format_rate(real.write_bytes_per_second)))
    if not guesses:
        return ""
    return tr("hvgui assumes {guesses}.", guesses=list_names(guesses))


def _answer_without_success(forecast: ExperimentForecast) -> Brief:
    if forecast.preview.refusals:
        return Brief(tr("The migration would be refused"), Rating.BAD, outcome=forecast.preview.refusals[0].message)
    if forecast.task is not None:
        report = tr('The forecast ends with "{message}."', message=forecast.task.message.rstrip("."))
        return Brief(tr("The migration would fail"), Rating.BAD, outcome=report)
    length = format_seconds(float(forecast.preview.seconds[-1]))
    headline = tr("The migration would take longer than {length}", length=length)
    return Brief(headline, Rating.UNKNOWN, outcome=tr("The forecast ends there, so the blackout isn't known."))


def _give_reason(vm: str, forecast: ExperimentForecast, result: MigrationResult, pass_rule: PassRule) -> str:
    notice = forecast.trial.notice
    cause = name_limit(forecast.trial.limit)
    if notice is Notice.UNKNOWN:
        return tr("The size of {vm}'s memory wasn't read.", vm=vm)
    if notice is Notice.MAYBE:
        return tr("That depends on how fast the real cluster copies.")
    if notice is Notice.YES:
        stop = forced_stop_of(result, pass_rule, forecast.trial.conditions.write_bytes_per_second)
        return _explain_long_blackout(vm, result, stop, pass_rule, cause)
    if cause:
        return tr("A network faster than this wouldn't help: {cause}.", cause=cause)
    return tr("The blackout would be short.")


def _explain_long_blackout(
    vm: str, result: MigrationResult, stop: ForcedStop | None, pass_rule: PassRule, cause: str
) -> str:
    """`cause`: the clause on what limits the speed, if that isn't the network."""
    if not is_long_blackout(result.blackout_seconds):
        return tr("The blackout would be short, but clients could still be interrupted.")
    if stop is None:
        return tr("Even the last changes would take long to send.")
    by_network, by_other_cause = _FORCED_STOPS[stop]
    return tr(by_other_cause if cause else by_network, vm=vm, cause=cause, count=pass_rule.max_passes)


def _list_figures(
    cluster: Cluster, forecast: ExperimentForecast, steady: SteadyTimes | None = None
) -> tuple[Figure, ...]:
    task = forecast.task
    if task is None or task.result is None or task.state is not TaskState.SUCCEEDED:
        return ()
    seconds = whole_seconds(task)
    is_real = is_imported(cluster)
    blackout_seconds = task.result.blackout_seconds
    if steady is not None and not is_real:
        blackout_seconds = steady.hold_blackout(task.vm, blackout_seconds)
    blackout = forecast_blackout_text(blackout_seconds, seconds, forecast.time_range, is_real=is_real, is_live=True)
    return whole_time(seconds, forecast.time_range), blackout_figure(blackout, is_noticed=bool(forecast.harm.vms))


def _compare_figures(figures: tuple[Figure, ...], real_figures: tuple[Figure, ...]) -> tuple[Figure, ...]:
    """A figure that is as it really is keeps its plain label."""
    compared = []
    for figure, real, label in zip(figures, real_figures, ("instead of {real}", "blackout, not {real}"), strict=True):
        is_same = figure.value == real.value
        is_unknown = Rating.UNKNOWN in (figure.rating, real.rating)
        if is_same or is_unknown:
            compared.append(figure)
        else:
            compared.append(Figure(figure.value, tr(label, real=real.value), figure.rating))
    return tuple(compared)


def _remarks_on_others(forecast: ExperimentForecast, task: Task) -> Iterator[Remark]:
    harm = forecast.preview.harm
    names = [] if harm is None else [entry.name for entry in harm.vms if entry.vm != task.vm]
    if names:
        yield Remark(
            Rating.WARNING,
            tr("{vms} would be interrupted meanwhile.", vms=few_names(names)),
            "interrupts-others",
            few_names(names),
        )


def _explain_duration(cluster: Cluster, forecast: ExperimentForecast, task: Task, result: MigrationResult) -> Detail:
    def mark(text: str) -> str:
        return with_mark(text, cluster, cluster.vms[task.vm], Input.VM_MEMORY)

    lines = []
    passes = result.memory_passes
    if passes and passes[0].number == 1:
        setup = format_seconds(in_seconds(passes[0].started_ns - task.asked_ns))
        lines.append(mark(tr("Setting up would take {length}, on any network.", length=setup)))
    if passes:
        seconds = in_seconds(passes[-1].ended_ns - passes[0].started_ns)
        rate = format_rate(sum(memory_pass.sent_bytes for memory_pass in passes) / max(seconds, 1e-9))
        words = ("{count} pass would take {length}, at {rate}.", "{count} passes would take {length}, at {rate}.")
        lines.append(mark(counted(len(passes), *words, length=format_seconds(seconds), rate=rate)))
        blackout = {"rest": format_bytes(passes[-1].rest_bytes), "length": format_seconds(result.blackout_seconds)}
        lines.append(mark(tr("The VM would pause for {length}, with {rest} left to copy.", **blackout)))
    if forecast.trial.notice is not Notice.UNKNOWN:
        lines.append(shrinking_text(result))
    lines.append(unmeasured_speed_text(cluster, (task,)))
    if forecast.time_range is not None:
        lines[:0] = (forecast.time_range.explanation, tr("With the speed that the lab assumes:"))
    return Detail(WHERE_TIME_GOES, tuple(filter(None, lines)))


def foresee_clients(cluster: Cluster, forecast: ExperimentForecast) -> ClientState | None:
    """Return what a client would see. None: the lab doesn't know the VM's clients, or what they would see."""
    task = forecast.task
    if task is None or task.result is None or forecast.trial.notice is Notice.UNKNOWN:
        return None
    result = task.result
    clients = cluster.vms[task.vm].clients
    if forecast.time_range is not None:
        return None  # One run would promise more than the range does.
    if clients.video is not None:
        caption = tr("The video would keep playing")
        buffer_seconds = clients.video.buffer_seconds
        if result.streams_stalled:
            caption = tr("The video would stall for {length}", length=format_seconds(result.stall_seconds))
            buffer_seconds = 0.0
        return ClientState(
            clients.connections, Rating.GOOD, caption, PlayedVideo(0.0, buffer_seconds), is_forecast=True
        )
    if not clients.connections or not counts_clients(cluster, (task.vm,)):
        return None
    rating = Rating.GOOD
    template = "{connections} would stay open"
    if result.connections_lost:
        rating = Rating.BAD
        template = "{connections} would be lost"
    elif forecast.trial.notice is not Notice.NO:
        rating = Rating.WARNING
        template = "{connections} would wait for {length}"
    connections = counted(result.connections_lost or clients.connections, "{count} connection", "{count} connections")
    caption = tr(template, connections=connections, length=format_seconds(result.blackout_seconds))
    return ClientState(clients.connections, rating, caption, is_forecast=True)
