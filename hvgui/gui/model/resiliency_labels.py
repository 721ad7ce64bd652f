"""Isolated and quarantined nodes in words, and what becomes of their virtual machines."""

from __future__ import annotations

from collections.abc import Iterator

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.machines import VirtualMachine, VmState
from hvgui.cluster.resiliency import UNTIL_CLEARED_SECONDS, ResiliencyLevel
from hvgui.cluster.storage_access import is_unmonitored
from hvgui.cluster.units import format_seconds
from hvgui.gui.look.translate import counted, tr
from hvgui.requests.storage_losses import pauses_without_storage, storage_pause_seconds

LEVELS = {
    ResiliencyLevel.ALWAYS: "Always isolate",
    ResiliencyLevel.SPECIAL_HEARTBEAT: "Only with a known cause",
}


def vm_on_isolated_node(cluster: Cluster, vm: VirtualMachine) -> str:
    """Return briefly why a VM is paused or unmonitored, or an empty string if it is neither."""
    if vm.lacks_room:
        return tr("No space for its disks")
    is_held = cluster.nodes[vm.owner].isolated_since_ns is not None and vm.highly_available
    waits = vm.state in (VmState.PAUSED_CRITICAL, VmState.CRITICAL) or is_unmonitored(cluster, vm)
    return tr("On an isolated node") if is_held and waits else ""


def resiliency_rows(cluster: Cluster) -> tuple[tuple[str, str], ...]:
    """Return the cluster's resiliency settings for its page."""
    settings = cluster.resiliency
    times = settings.quarantine_threshold
    is_limited = settings.quarantine_seconds < UNTIL_CLEARED_SECONDS
    quarantine = tr(
        "after {times} within an hour, for {time}"
        if is_limited
        else "after {times} within an hour, until it is cleared",
        times=counted(times, "{count} failure", "{count} failures"),
        time=format_seconds(settings.quarantine_seconds),
    )
    return (
        (tr("Silent nodes"), tr(LEVELS[settings.level])),
        (tr("VMs stay with them for"), format_seconds(settings.default_period_seconds)),
        (tr("Quarantine"), quarantine if times else tr("none")),
        (tr("Preferred site"), cluster.quorum.preferred_site or tr("none")),
    )


def vm_resiliency_rows(cluster: Cluster, vm: VirtualMachine) -> Iterator[tuple[str, str]]:
    """Yield rows for how long a VM waits for its node and its storage, on releases that support this."""
    if not cluster.profile.failures.isolates:
        return
    if vm.highly_available:
        own = format_seconds(vm.resiliency_seconds) if vm.resiliency_seconds else tr("Cluster default")
        yield tr("Waits for an isolated node"), own
    pauses = pauses_without_storage(cluster, vm)
    yield tr("Waits for storage"), format_seconds(storage_pause_seconds(cluster, vm)) if pauses else tr("No")
