"""The sentences on a plan's inputs: its inventory, and the sources of its install, restart and repair times."""

from collections.abc import Iterator
from datetime import datetime

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage_pool import ResyncFit
from hvgui.cluster.results.maintenance_plan import MaintenanceChoices
from hvgui.cluster.rules.measurements.patch_times import PatchTime, install_time, restart_time
from hvgui.cluster.rules.storage.pool_capacity import resync_per_written_byte
from hvgui.cluster.rules.versions import oldest_release
from hvgui.cluster.values.calendar import format_day
from hvgui.cluster.values.units import format_bytes, format_seconds
from hvgui.requests.nodes.maintenance import INSTALLATION_SECONDS


def usual_times(cluster: Cluster, *, is_upgrade: bool = False) -> tuple[PatchTime, PatchTime]:
    """Return the times to install and to restart of a plan in which none are entered."""
    nights = cluster.readings.nights
    if is_upgrade:
        install = PatchTime(INSTALLATION_SECONDS, "", "an estimate for a clean installation")
    else:
        install = install_time(oldest_release(cluster), nights)
    return install, restart_time(nights)


def sources_of_plan(cluster: Cluster, choices: MaintenanceChoices) -> Iterator[str]:
    """Yield a sentence each on the inventory and the times that a plan uses."""
    if reading_name := cluster.calendar.reading:
        newer = [reading for reading in cluster.readings.by_date[-1:] if reading is not cluster.readings.own]
        unused = f" The VMs and nodes of the newer reading of {newer[0].name} aren't in it." if newer else ""
        yield f"The plan rests on the reading of {reading_name}, with any changes made in the lab.{unused}"
    times = zip(
        ("Installing", "A restart"),
        (choices.install_seconds, choices.restart_seconds),
        usual_times(cluster, is_upgrade=choices.is_upgrade),
        strict=True,
    )
    for step, seconds, usual in times:
        source = usual.source
        if seconds != usual.seconds:
            source = "as entered"
            if usual.night:
                source += f"; on {usual.night}, it took {format_seconds(usual.seconds)}"
        yield f"{step} takes {format_seconds(seconds or 0.0)} per node, {source}."
    if cluster.pool.fit is not None:
        yield f"Storage repair is {fit_text(cluster, cluster.pool.fit)}."


def fit_text(cluster: Cluster, fit: ResyncFit) -> str:
    """Return how a pool's repair time was calibrated, such as `fitted to 12 November: a resync factor of ...`."""
    factors = f"a resync factor of {fit.factor:g} instead of the estimated {resync_per_written_byte(cluster.profile):g}"
    return f"fitted to {fit_night(fit)}: {factors}, at {format_bytes(fit.bytes_per_second)}/s per node"


def fit_night(fit: ResyncFit) -> str:
    """Return the date of the real patch night on which a pool's repair time was calibrated."""
    return format_day(datetime.fromisoformat(fit.began).date())
