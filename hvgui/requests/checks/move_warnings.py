"""Warnings about what was read of a real cluster and can spoil a move, although the lab carries it out.

Each takes several VMs or nodes, so that a migration, a drain and a patch night share it.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.vm_settings import IntegrationService
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.gaps import gap_remedy
from hvgui.cluster.rules.guests import is_linux
from hvgui.cluster.rules.live_migration import LIVE_WORKGROUPS_FROM
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import plural
from hvgui.requests.core.problems import Problem, vm_names, warning
from hvgui.requests.core.request import node_names

_TIME = IntegrationService.TIME
_MAX_NAMED = 3


def has_own_warnings(vm: VirtualMachine) -> bool:
    """Return whether a warning on discs, backups or the guest can concern the VM. Most VMs have none."""
    return (
        vm.dvd is not None or vm.protection.is_backing_up or _TIME in vm.services_off or _is_linux_with_dynamic_mac(vm)
    )


def missing_iso_problems(cluster: Cluster, vms: Sequence[VirtualMachine]) -> Iterator[Problem]:
    """Warn of discs whose files are gone. The target has to open them again."""
    missing = {vm.id: disc for vm in vms for disc in vm.discs if disc.is_missing}
    if not missing:
        return
    names = vm_names(cluster, list(missing))
    if len(missing) > 1:
        yield warning("missing-iso", f"Moving {names} can fail, because their ISO files are gone.", "Eject the discs.")
        return
    (disc,) = missing.values()
    text = f"Moving {names} can fail, because {disc.file_name} in its DVD drive is gone."
    yield warning("missing-iso", text, "Eject the disc.")


def backup_problems(cluster: Cluster, vms: Sequence[VirtualMachine]) -> Iterator[Problem]:
    """Warn of backups. They may have ended since, so only the script's check can refuse."""
    busy = [vm.id for vm in vms if vm.protection.is_backing_up]
    if busy:
        who = f"{vm_names(cluster, busy)} {plural(len(busy), 'was', 'were')}"
        text = f"{who} being backed up when the cluster was read, and can't move until that ends."
        yield warning("backing-up", text, "Wait for the backup, or end it in the backup software.")


def later_start_problems(cluster: Cluster, vms: Sequence[VirtualMachine]) -> Iterator[Problem]:
    """Warn of what a guest only notices when it next starts on its new node."""
    with_dynamic_mac = [vm.id for vm in vms if _is_linux_with_dynamic_mac(vm)]
    if with_dynamic_mac:
        names = vm_names(cluster, with_dynamic_mac)
        text = f"Linux in {names} can lose its network settings with a new MAC address at its next start."
        yield warning("dynamic-mac", text, "Set a static MAC address before that start.")
    unsynchronized = [vm.id for vm in vms if _TIME in vm.services_off]
    if unsynchronized:
        names = vm_names(cluster, unsynchronized)
        text = f"The clock of {names} can go back at the next start, because time synchronization is off."
        yield warning("no-time-sync", text, "Turn it on, unless the guest has its own time source.")


def _is_linux_with_dynamic_mac(vm: VirtualMachine) -> bool:
    if vm.guest.is_system_assumed or not is_linux(vm.guest):
        return False
    return any(adapter.network is not None and not adapter.static_mac for adapter in vm.adapters)


def migration_off_problems(cluster: Cluster, nodes: Collection[NodeId]) -> Iterator[Problem]:
    """Warn if one of the nodes has turned live migration off."""
    for gap in cluster.gaps.gaps:
        if gap.topic is not Topic.LIVE_MIGRATION:
            continue
        turned_off = [node for node in gap.nodes if node in nodes]
        if turned_off:
            names = node_names(cluster, turned_off, _MAX_NAMED)
            text = f"The real cluster may refuse this, because live migration is turned off on {names}."
            yield warning("migration-off", text, gap_remedy(cluster, gap))


def workgroup_problems(cluster: Cluster, nodes: Collection[NodeId]) -> Iterator[Problem]:
    """Warn of nodes without a domain, if the release needs one for live migration."""
    if cluster.profile.functional_level >= LIVE_WORKGROUPS_FROM:
        return
    outside = [node for node in nodes if cluster.nodes[node].is_in_workgroup and not cluster.nodes[node].domain]
    if outside:
        who = f"{node_names(cluster, outside, _MAX_NAMED)} {plural(len(outside), 'is', 'are')}"
        text = f"{who} in a workgroup, where live migration isn't supported before Windows Server 2025."
        yield warning("workgroup", text, "Use quick migration, or join the nodes to a domain.")
