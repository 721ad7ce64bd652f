"""Compares the account of a replay with the account of what happened."""

from hvgui.cluster.values.names import plural
from hvgui.lab.replay.downtimes import Downtimes
from hvgui.lab.replay.wording import duration_text, vms_text

_LAB_TOLERANCE_SECONDS = 2.0
"""A failure that comes a nanosecond later can be noticed one heartbeat later."""
_MEASURED_TOLERANCE_SECONDS = 20.0
_MEASURED_TOLERANCE_SHARE = 0.15


def are_close(real_seconds: float, replayed_seconds: float, *, is_measured: bool) -> bool:
    """Return whether two times count as the same."""
    tolerance_seconds = _LAB_TOLERANCE_SECONDS
    if is_measured:
        tolerance_seconds = max(_MEASURED_TOLERANCE_SECONDS, _MEASURED_TOLERANCE_SHARE * abs(real_seconds))
    return abs(real_seconds - replayed_seconds) <= tolerance_seconds


def difference_in_course(real: Downtimes, replayed: Downtimes) -> str:
    """Return a sentence on VMs that fare differently in the replay, apart from their times. Empty: none does."""
    back_in_both = real.seconds.keys() & replayed.seconds.keys()
    cases = (
        (real.interrupted - replayed.interrupted, "{vms} {was} down, but not in the replay."),
        (replayed.interrupted - real.interrupted, "{vms} {was} only down in the replay."),
        (real.still_down - replayed.still_down, "{vms} only came back in the replay."),
        (replayed.still_down - real.still_down, "{vms} came back, but not in the replay."),
        (back_in_both & (real.resumed - replayed.resumed), "{vms} only had to restart in the replay."),
        (back_in_both & (replayed.resumed - real.resumed), "{vms} had to restart, but not in the replay."),
    )
    for names, sentence in cases:
        if names:
            return sentence.format(vms=vms_text(names), was=plural(len(names), "was", "were"))
    return ""


def difference_in_time(real: Downtimes, replayed: Downtimes, *, is_measured: bool) -> str:
    """Return a sentence on the VM whose downtime is furthest off, for a replay with the same course. Empty: none is."""
    errors = []
    for name, seconds in real.seconds.items():
        if not are_close(seconds, replayed.seconds[name], is_measured=is_measured):
            errors.append((abs(seconds - replayed.seconds[name]), name))
    if not errors:
        return ""
    _, name = max(errors)
    real_time = duration_text(real.seconds[name])
    return f"{name} was down for {real_time}, and in the replay for {duration_text(replayed.seconds[name])}."
