"""The sentences below the sliders: where on a track clients would notice, and what else limits the speed."""

from itertools import takewhile

from hvgui.cluster.results.metrics import SpeedLimit
from hvgui.gui.features.migration.migrate.experiment.scales import LINK_SPEEDS
from hvgui.gui.jobs.experiment.track_sentences import TrackWords, describe_notices
from hvgui.gui.jobs.experiment.tracks import Track
from hvgui.gui.style.translate import tr
from hvgui.lab.forecasts.experiments.migration_experiment import TrialResult

_LIMITS = {
    SpeedLimit.LATENCY: "latency limits the speed",
    SpeedLimit.STREAM: "a TCP connection can't send any faster (estimated)",
    SpeedLimit.COMPRESSION: "the processors can't compress any faster (estimated)",
    SpeedLimit.SMB_LIMIT: "the bandwidth limit for SMB applies",
    SpeedLimit.PLATFORM: "this lab limits the speed of migrations",
}


_OF_SPEEDS = TrackWords(
    never="With these memory writes, clients wouldn't notice at any of these speeds.",
    always="Clients would notice at all of these speeds.",
    maybe_always="Clients might notice at all of these speeds.",
    turning_point="Clients would notice below about {value}.",
    possible_turning_point="Clients might notice below about {value}.",
    scattered="Clients are only spared at some speeds, such as {value}.",
    unknown="It isn't known at which speeds clients would notice.",
)
_OF_WRITES = TrackWords(
    never="At this speed, clients wouldn't notice at any of these rates.",
    always="At this speed, clients would notice at all of these rates.",
    maybe_always="At this speed, clients might notice at all of these rates.",
    turning_point="At this speed, clients notice from about {value}.",
    possible_turning_point="At this speed, clients might notice from about {value}.",
    scattered="At this speed, clients are only spared at some rates, such as {value}.",
    unknown="It isn't known at which rates clients would notice.",
)


def name_limit(limit: SpeedLimit | None) -> str:
    """Return a clause on what limits a migration, if that isn't its network. Otherwise an empty string."""
    return tr(_LIMITS[limit]) if limit in _LIMITS else ""


def describe_track(track: Track) -> str:
    """Return where clients would notice on a track whose stops have all been tried."""
    if track.scale is LINK_SPEEDS:
        return " ".join(filter(None, (describe_notices(track, _OF_SPEEDS, is_speed=True), _describe_limit(track))))
    return describe_notices(track, _OF_WRITES, is_speed=False)


def _describe_limit(track: Track) -> str:
    fastest_first = (result for result in reversed(track.results) if isinstance(result, TrialResult))
    limited = list(takewhile(lambda result: result.is_limited_elsewhere, fastest_first))
    if not limited:
        return ""
    speed = track.scale.format(limited[-1].conditions.link_bytes_per_second)
    return tr("From {speed}, {cause}.", speed=speed, cause=name_limit(limited[0].limit))
