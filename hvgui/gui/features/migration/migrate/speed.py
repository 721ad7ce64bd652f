"""How fast a live migration copies, and what limits it."""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.tasks import MigrationResult
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.results.metrics import MigrationProgress, SpeedLimit
from hvgui.cluster.rules.knowledge.assumed_figures import (
    rests_on_stand_in,
)
from hvgui.cluster.values.assumed_marker import marked
from hvgui.cluster.values.names import list_names
from hvgui.cluster.values.units import format_bytes, format_rate, in_seconds
from hvgui.gui.features.migration.migrate.job import MigrateJob
from hvgui.gui.graphs.migration_scene import MigrationScene
from hvgui.gui.model.labels.figures import has_assumed_link
from hvgui.gui.style.translate import tr
from hvgui.requests.checks.migration.migration_networks import added_networks

_NOTABLE_SAVING = 0.1
"""The share of the memory that the first pass must leave out, for that to be worth a sentence."""

_LIMITS = {
    SpeedLimit.LINK: "That's the full speed of the link.",
    SpeedLimit.SHARED_LINK: "It shares the link with other traffic.",
    SpeedLimit.LATENCY: "The network's latency keeps it from using the link's full speed.",
    SpeedLimit.STREAM: "The link is faster, but hvgui estimates that one TCP/IP connection can't send more.",
    SpeedLimit.COMPRESSION: "The link is faster, but hvgui estimates that compression can't keep up.",
    SpeedLimit.SMB_LIMIT: "The link is faster, but the bandwidth limit for SMB allows no more.",
    SpeedLimit.PLATFORM: "The link is faster, but this lab limits the speed of migrations.",
}
_SHORT_LIMITS = {
    SpeedLimit.LINK: "The network limits the speed.",
    SpeedLimit.SHARED_LINK: "The shared network limits the speed.",
    SpeedLimit.LATENCY: "Latency limits the speed.",
    SpeedLimit.STREAM: "One connection limits the speed.",
    SpeedLimit.COMPRESSION: "Compression limits the speed.",
    SpeedLimit.SMB_LIMIT: "The SMB limit sets the speed.",
    SpeedLimit.PLATFORM: "This lab limits the speed.",
}
_MEASURED_SMB = "hvgui assumes this speed because past migrations over SMB weren't faster."


def network_names(cluster: Cluster, scene: MigrationScene) -> str:
    """Return the networks over which the memory is copied. Empty if there are none."""
    task = scene.task or scene.expected
    if task is None or task.network is None or task.network not in cluster.networks:
        return ""
    networks = [task.network]
    if all((node, task.network) in cluster.links for node in (task.source, task.target)):
        networks += added_networks(cluster, scene.vm, task.source, task.target, task.network)
    return list_names([cluster.networks[used].name for used in networks])


def speed_text(job: MigrateJob, scene: MigrationScene) -> str:
    """Return the speed as it was last seen, or else in the middle of the forecast. Empty if it isn't known."""
    task = scene.task or scene.expected
    network = network_names(job.cluster, scene)
    if task is None or not network:
        return ""
    progress = job.last_copying.get(task.vm) or _middle_of_forecast(scene)
    if progress is None or progress.limit is None:
        return ""
    if has_assumed_link(job.cluster, task):
        return ""  # It would only describe the stand-in.
    speed = tr(
        "Memory is sent at {rate} (network: {network}).",
        rate=format_rate(progress.link_bytes_per_second),
        network=network,
    )
    limit = _LIMITS[progress.limit]
    if progress.limit is SpeedLimit.STREAM and job.transport is Transport.SMB:
        limit = _MEASURED_SMB
    if rests_on_stand_in(job.cluster, scene.vm, Input.VM_MEMORY):
        return marked(speed)
    ended_task = scene.expected or task
    return " ".join(filter(None, (speed, tr(limit), shrinking_text(ended_task.result))))


def limit_text(job: MigrateJob) -> str:
    """Return a few words on what makes a live migration take as long as its forecast. Empty: that rests on a guess."""
    scene = job.scene()
    task = None if scene is None else scene.expected
    if scene is None or task is None or task.result is None or not task.result.memory_passes:
        return ""
    if has_assumed_link(job.cluster, task) or rests_on_stand_in(job.cluster, scene.vm, Input.VM_MEMORY):
        return ""
    first_pass = task.result.memory_passes[0]
    setup_seconds = in_seconds(first_pass.started_ns - (task.started_ns or task.asked_ns))
    if first_pass.number == 1 and setup_seconds > task.result.duration_seconds / 2:
        return tr("The setup takes longest.")
    progress = _middle_of_forecast(scene)
    if progress is None or progress.limit is None:
        return ""
    return tr(_SHORT_LIMITS[progress.limit])


def _middle_of_forecast(scene: MigrationScene) -> MigrationProgress | None:
    if scene.preview is None:
        return None
    copying = [progress for progress in scene.preview.progress if progress.limit is not None]
    if not copying:
        return None
    return copying[len(copying) // 2]


def shrinking_text(result: MigrationResult | None) -> str:
    """Explain why the first pass sends less data than the VM has memory. Empty if it's about as much."""
    if result is None or not result.memory_passes or result.memory_passes[0].number != 1:
        return ""
    first_pass = result.memory_passes[0]
    if first_pass.sent_bytes > (1.0 - _NOTABLE_SAVING) * first_pass.memory_bytes:
        return ""
    values = {"memory": format_bytes(first_pass.memory_bytes), "sent": format_bytes(first_pass.sent_bytes)}
    if result.compressed and result.zero_bytes:
        return tr("Compression and skipping empty memory shrink {memory} to {sent}.", **values)
    if result.compressed:
        return tr("Compression shrinks {memory} to {sent}.", **values)
    if result.zero_bytes:
        return tr("Skipping empty memory shrinks {memory} to {sent}.", **values)
    return ""
