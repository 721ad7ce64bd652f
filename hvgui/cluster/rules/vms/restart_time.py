"""How the time of a guest's restart is written. It's the release's constant, because nobody has timed the guest."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.units import format_seconds


def is_plain_restart(cluster: Cluster, seconds: float) -> bool:
    """Return whether a time is only that of a shutdown and a boot, to which no merge or wait has added."""
    timings = cluster.profile.timings
    return round(seconds) == round(timings.shutdown_seconds + timings.boot_seconds)


def format_restart(cluster: Cluster, seconds: float) -> str:
    """Return `1 min (assumed)`. A time that some input has moved isn't rounded."""
    if is_plain_restart(cluster, seconds):
        seconds = 60 * max(1, round(seconds / 60))
    return marked(format_seconds(seconds))
