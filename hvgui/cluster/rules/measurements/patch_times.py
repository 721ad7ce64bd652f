"""How long a node takes to install its updates and to restart: as on the last patch night, or else an estimate."""

from collections.abc import Sequence
from statistics import median
from typing import NamedTuple

from hvgui.cluster.records.past_nights import NightStep, PastNight
from hvgui.cluster.releases.profiles import Profile

USUAL_INSTALL_SECONDS = 600.0
"""An estimate, for updates of Windows alone."""
USUAL_RESTART_SECONDS = 480.0
"""An estimate."""
MIN_RESTART_SECONDS = 60.0
"""The shortest restart that a plan accepts. Our own choice."""
MAX_STEP_SECONDS = 86_400.0
"""The longest step that a plan accepts. Our own choice."""
_DELL = "Dell measured 45 minutes for a node's whole turn with drivers and firmware"
_INSTALL_ESTIMATES = {
    9: (2400.0, "administrators report 30 minutes and more (heise online, February 2019)"),
    10: (1200.0, "Microsoft says that updates install faster than on 2016, but slower the older a release gets"),
}
"""By functional level: Windows Server 2016 and 2019."""
_ROUNDED_SECONDS = 30
"""Measured times are rounded to this."""


class PatchTime(NamedTuple):
    """The time of a step for one node."""

    seconds: float
    night: str
    """The name of the night on which it was measured. Empty: it's an estimate."""
    source: str
    """`measured on 12 November`, or `an estimate for ...` with what it rests on."""


def install_time(profile: Profile, nights: Sequence[PastNight]) -> PatchTime:
    """Return the time to install, given the nights that are known, the oldest first."""
    seconds, why = _INSTALL_ESTIMATES.get(profile.functional_level, (USUAL_INSTALL_SECONDS, _DELL))
    estimate = PatchTime(seconds, "", f"an estimate for Windows Server {profile.name}: {why}")
    return _measured_time(nights, NightStep.INSTALL, _ROUNDED_SECONDS) or estimate


def restart_time(nights: Sequence[PastNight]) -> PatchTime:
    """Return the time to restart."""
    estimate = PatchTime(USUAL_RESTART_SECONDS, "", "an estimate")
    return _measured_time(nights, NightStep.RESTART, MIN_RESTART_SECONDS) or estimate


def _measured_time(nights: Sequence[PastNight], step: NightStep, least_seconds: float) -> PatchTime | None:
    """Return the time of a step on the last night that has it. The median ignores a turn with a long break in it."""
    for night in reversed(nights):
        usable = (turn for turn in night.turns if turn.is_typical or step is NightStep.RESTART)
        times = [seconds for turn in usable if step not in turn.unknown and (seconds := turn.seconds_of(step))]
        if not times:
            continue
        rounded_seconds = round(median(times) / _ROUNDED_SECONDS) * _ROUNDED_SECONDS
        seconds = min(max(least_seconds, rounded_seconds), MAX_STEP_SECONDS)
        basis = "on one node" if len(times) == 1 else f"the median of {len(times):,} nodes"
        return PatchTime(float(seconds), night.name, f"measured on {night.name}, {basis}")
    return None
