"""The gain and the price of a precaution in words."""

from collections.abc import Collection

from hvgui.cluster.values.names import list_names, plural
from hvgui.cluster.values.units import format_seconds
from hvgui.lab.replay.advice import Precaution, PrecautionEffect

_MAX_NAMED = 2
_NEARLY_SHARE = 0.95


def vms_text(names: Collection[str]) -> str:
    """Return `SQL01 and SQL02`, or `16 VMs`."""
    if len(names) > _MAX_NAMED:
        return f"{len(names):,} VMs"
    return list_names(sorted(names))


def duration_text(seconds: float) -> str:
    """Return a time in whole seconds."""
    if seconds < 10:
        return f"{seconds:.0f} s"
    return format_seconds(seconds)


def gain_text(
    precaution: Precaution, effect: PrecautionEffect, interrupted_count: int, without_network: set[str]
) -> str:
    """Return what the VMs gain, such as `3 min 30 s less for every VM`.

    `without_network`: the VMs that lose their network although the precaution was taken.
    """
    spared = set(effect.spared)
    back = set(effect.rescued) - spared
    sooner = {name: seconds for name, seconds in effect.saved_seconds.items() if seconds > 0 and name not in spared}
    clauses = []
    if unharmed := spared - without_network:
        clauses.append(f"{vms_text(unharmed)} {plural(len(unharmed), 'keeps', 'keep')} running")
    if cut_off := spared & without_network:
        clauses.append(f"{vms_text(cut_off)} {plural(len(cut_off), 'keeps', 'keep')} running without a network")
    if back:
        clauses.append(f"{vms_text(back)} {plural(len(back), 'comes', 'come')} back instead of staying down")
    if precaution.favored_vm in sooner:
        clauses.append(f"{duration_text(sooner[precaution.favored_vm])} less for it")
    elif len(sooner) == interrupted_count > 1:
        clauses.append(f"{_range_text(sooner.values())} less for every VM")
    elif sooner:
        clauses.append(f"{_range_text(sooner.values())} less for {vms_text(sooner)}")
    return ", and ".join(clauses)


def price_text(precaution: Precaution, effect: PrecautionEffect) -> str:
    """Return what other VMs lose in this outage, and what the precaution costs otherwise."""
    later = {name: -seconds for name, seconds in effect.saved_seconds.items() if seconds < 0}
    sentences = []
    if stranded := effect.stranded:
        sentences.append(f"{vms_text(stranded)} {plural(len(stranded), 'stays', 'stay')} down instead.")
    if restarted := effect.restarted:
        verb = plural(len(restarted), "restarts", "restart")
        sentences.append(f"{vms_text(restarted)} {verb} instead of continuing.")
    if later:
        verb = plural(len(later), "takes", "take")
        sentences.append(f"{vms_text(later)} {verb} {_range_text(later.values())} longer.")
    if precaution.drawback:
        sentences.append(precaution.drawback)
    return " ".join(sentences) or "No other VM takes longer."


def _range_text(seconds: Collection[float]) -> str:
    least = duration_text(min(seconds))
    most = duration_text(max(seconds))
    if least == most:
        return least
    if min(seconds) >= _NEARLY_SHARE * max(seconds):
        return f"about {least}"
    return f"{least} to {most}"
