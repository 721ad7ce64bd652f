"""Runs an outage once with each precaution, and keeps the best ones."""

from collections.abc import Callable
from functools import partial

from hvgui.lab.replay.advice import MAX_PRECAUTIONS, HelpfulPrecaution, Precaution, PrecautionEffect, PrecautionKind
from hvgui.lab.replay.precautions import precautions_to_try
from hvgui.lab.replay.script import ReplayRun, ReplayScript, play
from hvgui.lab.replay.wording import gain_text, price_text

_NOTICEABLE_SECONDS = 1.0
_WORTHWHILE_SECONDS = 5.0
_CLEARLY_BETTER = 1.25
"""A more expensive precaution of the same kind has to save this many times as much."""


def best_precautions(
    script: ReplayScript, unchanged: ReplayRun, on_progress: Callable[[float], None]
) -> tuple[HelpfulPrecaution, ...]:
    """Return up to three that help, each of another kind, the best one first."""
    precautions = precautions_to_try(script.world.cluster, unchanged)
    best: dict[PrecautionKind, HelpfulPrecaution] = {}
    has_enough_memory = False
    for number, precaution in enumerate(precautions):
        is_memory = precaution.kind is PrecautionKind.MEMORY
        if is_memory and has_enough_memory:
            continue
        changed = play(script, precaution, partial(on_progress, number / len(precautions)))
        has_enough_memory = is_memory and not changed.was_memory_short
        if not all(outage.has_all_vms for outage in changed.outages):
            continue  # A VM that is missing from the account would seem to have been spared.
        effect = _effect(unchanged, changed)
        rival = best.get(precaution.kind)
        if _helps(precaution, effect) and (rival is None or _is_clearly_better(effect, rival.effect)):
            without_network = {loss.name for outage in changed.outages for loss in outage.network_losses}
            gain = gain_text(precaution, effect, len(unchanged.downtimes.interrupted), without_network)
            best[precaution.kind] = HelpfulPrecaution(precaution, effect, gain, price_text(precaution, effect))
    ranked = sorted(best.values(), key=lambda helpful: helpful.effect.score, reverse=True)
    return tuple(ranked[:MAX_PRECAUTIONS])


def _effect(unchanged: ReplayRun, changed: ReplayRun) -> PrecautionEffect:
    before = unchanged.downtimes
    after = changed.downtimes
    down_before = _down_in_the_end(unchanged)
    down_after = _down_in_the_end(changed)
    saved_seconds = {}
    for name in sorted((before.interrupted | after.interrupted) - down_before - down_after):
        seconds = before.seconds.get(name, 0.0) - after.seconds.get(name, 0.0)
        if abs(seconds) >= _NOTICEABLE_SECONDS:
            saved_seconds[name] = seconds
    return PrecautionEffect(
        spared=tuple(sorted(before.interrupted - after.interrupted - down_after)),
        rescued=tuple(sorted(down_before - down_after)),
        stranded=tuple(sorted(down_after - down_before)),
        restarted=tuple(sorted(before.resumed.intersection(after.seconds) - after.resumed)),
        saved_seconds=saved_seconds,
    )


def _down_in_the_end(run: ReplayRun) -> set[str]:
    return run.downtimes.still_down | run.downtimes.unknown


def _helps(precaution: Precaution, effect: PrecautionEffect) -> bool:
    more_running, saved_seconds = effect.score
    if favored := precaution.favored_vm:
        gains_time = effect.saved_seconds.get(favored, 0.0) >= _WORTHWHILE_SECONDS
        return favored in effect.rescued or (gains_time and more_running >= 0)
    if more_running:
        return more_running > 0
    return saved_seconds > 0 and max(effect.saved_seconds.values()) >= _WORTHWHILE_SECONDS


def _is_clearly_better(effect: PrecautionEffect, rival: PrecautionEffect) -> bool:
    more_running, saved_seconds = effect.score
    rival_running, rival_seconds = rival.score
    if more_running or rival_running:
        return more_running > rival_running
    return saved_seconds > _CLEARLY_BETTER * max(rival_seconds, _WORTHWHILE_SECONDS)
