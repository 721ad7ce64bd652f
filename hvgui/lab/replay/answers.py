"""What a worker process does for What would have helped, Replay in a lab and Try in a lab."""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from hvgui.cluster.results.incident import IncidentAccount
from hvgui.lab.file.opening import write_lab_of
from hvgui.lab.messages.errors import LabError
from hvgui.lab.replay.advice import (
    HelpfulPrecaution,
    NoReplayError,
    ReplayAdvice,
    ReplayLab,
    ReplayLabOrder,
    ReplayOutcome,
    ReplayQuestion,
)
from hvgui.lab.replay.downtimes import Downtimes, downtimes_of
from hvgui.lab.replay.fidelity import are_close, difference_in_course, difference_in_time
from hvgui.lab.replay.script import Pause, ReplayRun, ReplayScript, ReplaySource, play, prepared
from hvgui.lab.replay.trials import best_precautions

_REPLAY_SHARE = 0.25
"""The share of the progress bar that passes before any precaution is tried."""
_NO_PROMISE = "So hvgui can't say what would have helped."
_IN_PROGRESS = ReplayAdvice(ReplayOutcome.IN_PROGRESS, "This appears once the cluster has finished its recovery.")
_NO_INTERRUPTION = ReplayAdvice(ReplayOutcome.NO_INTERRUPTION, "Nothing was needed: no VM was interrupted.")
_NOT_COMPARABLE = ReplayAdvice(
    ReplayOutcome.NOT_COMPARABLE,
    f"A replay can't be checked because the downtime of some VMs isn't known. {_NO_PROMISE}",
)
_ONLY_NETWORK_LOST = ReplayAdvice(
    ReplayOutcome.NOT_COMPARABLE, "No VM has stopped, and hvgui tries no changes against a lost network."
)
_CAUSE_MATTERS = ReplayAdvice(
    ReplayOutcome.CAUSE_MATTERS,
    f"It isn't known whether the node failed or was only cut off, and the results depend on that. {_NO_PROMISE}",
)
_NOTHING_HELPS = ReplayAdvice(
    ReplayOutcome.NOTHING_HELPS,
    "None of the changes that hvgui tries: the wait for an isolated node, priority, anti-affinity, a witness "
    "or more memory.",
)

Progress = Callable[[float], None]


def what_would_have_helped(source: ReplaySource, on_progress: Progress, question: ReplayQuestion) -> ReplayAdvice:
    """Replay an outage, and try precautions if the replay gives what happened."""
    try:
        scripts = source.scripts(question, partial(on_progress, 0.0))
    except NoReplayError as error:
        return ReplayAdvice(ReplayOutcome.IMPOSSIBLE, str(error))
    account = question.account
    real = downtimes_of([account])
    if real.unknown or not account.has_all_vms:
        return _NOT_COMPARABLE
    if not real.interrupted and not account.lists_every_interruption:
        return _ONLY_NETWORK_LOST if account.network_losses else _NOT_COMPARABLE
    if not real.interrupted and account.ended_ns is not None:
        return _NO_INTERRUPTION
    runs = _play_scripts(real, scripts, partial(on_progress, _REPLAY_SHARE / 2))
    if account.ended_ns is None and any(map(_is_in_progress, scripts, runs, strict=False)):
        return _IN_PROGRESS
    advice = _advice(real, scripts, runs, on_progress)
    return replace(advice, cluster_ns=scripts[0].cluster_ns)


def _play_scripts(real: Downtimes, scripts: Sequence[ReplayScript], pause: Pause) -> list[ReplayRun]:
    """Return the runs in the order of the scripts. The last-resort script is included only if it alone fits."""
    runs = [play(script, None, pause) for script in scripts if not script.is_last_resort]
    if scripts[-1].is_last_resort and not _any_fits(real, scripts, runs):
        with_last_resort = [*runs, play(scripts[-1], None, pause)]
        if _any_fits(real, scripts, with_last_resort):
            return with_last_resort
    return runs


def _any_fits(real: Downtimes, scripts: Sequence[ReplayScript], runs: Sequence[ReplayRun]) -> bool:
    _, difference = _best_fit(real, scripts, runs)
    return not difference


def _is_in_progress(script: ReplayScript, run: ReplayRun) -> bool:
    """Return whether more is to come. Without quorum or memory, an outage stays as it is until somebody acts."""
    return not run.has_come_to_rest or _last_change_ns(run.outages) > script.until_ns + 1


def _last_change_ns(outages: Sequence[IncidentAccount]) -> int:
    spans = [span for outage in outages for vm in outage.vms for span in vm.spans]
    return max((span.ended_ns or span.began_ns for span in spans), default=0)


def _advice(
    real: Downtimes, scripts: Sequence[ReplayScript], runs: Sequence[ReplayRun], on_progress: Progress
) -> ReplayAdvice:
    """Return the precautions that help whichever of the scripts that fit has the true cause, or why there are none."""
    chosen, difference = _best_fit(real, scripts, runs)
    if difference:
        return ReplayAdvice(ReplayOutcome.DIFFERS, f"The replay differs from what happened. {difference} {_NO_PROMISE}")
    if not real.interrupted:
        return _NO_INTERRUPTION
    # Times alone are too rough to rule out a cause.
    possible = [number for number, run in enumerate(runs) if not difference_in_course(real, run.downtimes)]
    helpful: dict[int, tuple[HelpfulPrecaution, ...]] = {}
    for number in possible:
        report = partial(_report_trials, on_progress, len(helpful), len(possible))
        helpful[number] = best_precautions(scripts[number], runs[number], report)
    agreed = helpful[chosen]
    for others in helpful.values():
        agreed = tuple(row for row in agreed if any(_agree(row, other) for other in others))
    if not any(helpful.values()):
        return _NOTHING_HELPS
    if not agreed:
        return _CAUSE_MATTERS
    return ReplayAdvice(ReplayOutcome.HELPED, _about_cause(scripts[chosen], len(possible)), agreed)


def _best_fit(real: Downtimes, scripts: Sequence[ReplayScript], runs: Sequence[ReplayRun]) -> tuple[int, str]:
    """Return the number of the script that comes closest to what happened, and how it differs."""
    fits = []
    for number, run in enumerate(runs):
        in_course = difference_in_course(real, run.downtimes)
        difference = in_course or difference_in_time(real, run.downtimes, is_measured=scripts[number].is_measured)
        fits.append((bool(in_course), bool(difference), number, difference))
    # The same course counts most, then the same times, then the order of the scripts.
    _, _, number, difference = min(fits)
    return number, difference


def _report_trials(on_progress: Progress, done_scripts: int, all_scripts: int, fraction: float) -> None:
    on_progress(_REPLAY_SHARE + (1 - _REPLAY_SHARE) * (done_scripts + fraction) / all_scripts)


def _agree(row: HelpfulPrecaution, other: HelpfulPrecaution) -> bool:
    """Return whether a precaution does the same for every VM with another cause."""
    if row.precaution != other.precaution:
        return False
    if replace(row.effect, saved_seconds={}) != replace(other.effect, saved_seconds={}):
        return False
    saved = row.effect.saved_seconds
    other_saved = other.effect.saved_seconds
    names = saved.keys() | other_saved.keys()
    return all(are_close(saved.get(name, 0.0), other_saved.get(name, 0.0), is_measured=True) for name in names)


def _about_cause(script: ReplayScript, possible_count: int) -> str:
    if not script.assumed_cause:
        return ""
    if possible_count > 1:
        return "The cause isn't known. This holds whether the node failed or was only cut off."
    return f"The cause isn't known. This assumes {script.assumed_cause}, which fits what happened."


def write_replay_lab(
    source: ReplaySource, on_progress: Progress, question: ReplayQuestion, order: ReplayLabOrder, path: Path
) -> ReplayLab:
    """Save a new lab in which the failure is about to happen. Raises LabError without leaving a file."""
    scripts = source.scripts(question, partial(on_progress, 0.0))
    chosen = 0
    if len(scripts) > 1:
        real = downtimes_of([question.account])
        runs = _play_scripts(real, scripts, partial(on_progress, 0.1))
        chosen, _ = _best_fit(real, scripts, runs)
    script = scripts[chosen]
    run = play(script, order.precaution, partial(on_progress, 0.3))
    world, history = prepared(script, order.precaution)
    on_progress(0.8)
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise LabError(f"Can't create the folder {path.parent} for the lab: {error.strerror}.") from error
    write_lab_of(world, path, name=order.name, history=history)
    ends_ns = [_last_news_ns(outage) for outage in run.outages]
    return ReplayLab(path, world.now_ns, max(script.began_ns, _last_change_ns(run.outages), *ends_ns))


def _last_news_ns(outage: IncidentAccount) -> int:
    """Return the end of an outage or, if its VMs stay down, the last time at which the cluster did something."""
    if outage.ended_ns is not None:
        return outage.ended_ns
    return max((evidence.time_ns for evidence in outage.evidence), default=outage.began_ns)
