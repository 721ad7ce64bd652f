"""The texts about random failures (chaos mode)."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import Chaos, FaultKind
from hvgui.cluster.values.units import format_seconds
from hvgui.gui.style.translate import counted, tr

HOUR_SECONDS = 3600.0
KINDS = {
    FaultKind.CRASH: ("Node failures", "A node goes down and is powered on again later."),
    FaultKind.LINK: ("Link failures", "A node loses its link to a network until the link is restored."),
    FaultKind.PARTITION: ("Network partitions", "All networks are partitioned into two sides until they are restored."),
    FaultKind.HANG: (
        "Unresponsive Cluster services",
        "A Cluster service stops responding, and its node restarts.",
    ),
    FaultKind.HEARTBEATS: ("Lost heartbeats", "A network loses at least half of its heartbeats."),
    FaultKind.SAN: ("Storage system failures", "A SAN fails until it is restored."),
    FaultKind.LUN: ("LUN failures", "A single LUN fails until it is restored."),
    FaultKind.PATH: ("Storage path failures", "A node loses its path to a SAN until the path is restored."),
    FaultKind.WITNESS: ("Witness share failures", "The server with the file share witness goes down."),
    FaultKind.SERVICE: ("Cluster service crashes", "A Cluster service ends unexpectedly and restarts by itself."),
    FaultKind.DRIVE: ("Drive failures", "A drive of the pool fails and is replaced later."),
}


def gap_text(faults_per_hour: float) -> str:
    """Describe the average time between failures."""
    return tr("one every {span}", span=format_seconds(HOUR_SECONDS / faults_per_hour))


def band_text(cluster: Cluster) -> str:
    """Return the text for the chip beside the clock, or an empty string if random failures are off."""
    chaos = cluster.chaos
    if not chaos.faults_per_hour:
        return ""
    return tr(
        "Random failures are on: {gap} on average ({kinds}, {seed}). {count} so far.",
        gap=gap_text(chaos.faults_per_hour),
        kinds=_kinds(chaos),
        seed=tr("seed {seed}", seed=chaos.seed) if chaos.seed else tr("the lab's seed"),
        count=f"{chaos.last_fault:,}",
    )


def _kinds(chaos: Chaos) -> str:
    if not chaos.kinds or len(chaos.kinds) == len(FaultKind):
        return tr("all types")
    if len(chaos.kinds) > 2:
        return counted(len(chaos.kinds), "{count} type", "{count} types")
    return ", ".join(tr(KINDS[kind][0]).lower() for kind in chaos.kinds)
