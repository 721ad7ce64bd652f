"""The request that sets how the cluster migrates VMs: performance option, simultaneous migrations, bandwidth limit."""

from collections.abc import Iterator
from typing import ClassVar

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.settings import SETS_HOSTS
from hvgui.cluster.releases.profiles import Transport, capabilities
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.units import MIB
from hvgui.requests.bases import JoinedRequest
from hvgui.requests.core.azure_arc import network_atc_problems
from hvgui.requests.core.powershell import NOTHING, comment, quoted_list, steps, stop_if
from hvgui.requests.core.problems import Problem, blockers, warning
lazy from hvgui.requests.checks.setting_warnings import saved_by_drains_warnings, with_record

MAX_AT_ONCE = 1000
MAX_PRIORITY = 3001
"""With this value as `MoveTypeThreshold`, VMs of every priority are quick-migrated."""
_OPTIONS = {Transport.TCP_IP: "TCPIP", Transport.COMPRESSION: "Compression", Transport.SMB: "SMB"}


class SetMigrationSettings(JoinedRequest, frozen=True, tag="set-migration"):
    """Set how the cluster migrates VMs. Settings that aren't given stay as they are."""

    needs_cluster = True
    title_text: ClassVar[str] = "Change the migration settings"

    transport: Transport | None = None
    simultaneous: int | None = None
    storage_simultaneous: int | None = None
    smb_limit_share: float | None = None
    move_type_threshold: int | None = None
    networks: tuple[NetworkId, ...] | None = None
    """For live migration, in this order; empty: all, in the usual order."""

    def own_problems(self, cluster: Cluster) -> tuple[Problem, ...]:
        problems = tuple(self._problems(cluster))
        if blockers(problems):
            return problems
        return (*problems, *self._threshold_warnings(cluster), *self.azure_local_warnings(cluster))

    def _threshold_warnings(self, cluster: Cluster) -> Iterator[Problem]:
        if self.move_type_threshold is None:
            return
        after = with_record(cluster, replace(cluster.migration, move_type_threshold=self.move_type_threshold))
        running = (vm for vm in cluster.vms.values() if vm.is_running)
        yield from saved_by_drains_warnings(cluster, after, running, "Let drains quick-migrate fewer priorities.")

    def azure_local_warnings(self, cluster: Cluster) -> tuple[Problem, ...]:
        """Return the warning for settings that belong to Network ATC on Azure Local."""
        is_limited = (self.simultaneous, self.storage_simultaneous, self.networks) != (None, None, None)
        return network_atc_problems(cluster) if is_limited else ()

    def _problems(self, cluster: Cluster) -> Iterator[Problem]:
        name = cluster.profile.title
        if not capabilities(cluster.profile).functional_level:
            text = f"Can't change the migration settings because {name} has none."
            yield Problem("no-settings", text, "Use a cluster of Windows Server 2012 or later.")
            return
        for kind, value in (("live", self.simultaneous), ("storage", self.storage_simultaneous)):
            if value is not None and not 1 <= value <= MAX_AT_ONCE:
                text = f"A node can't run {value:,} {kind} migrations at once."
                yield Problem("simultaneous", text, f"Enter 1 to {MAX_AT_ONCE:,}.")
        if self.smb_limit_share is not None and not 0.0 <= self.smb_limit_share <= 1.0:
            yield Problem("limit", "The bandwidth limit of live migrations isn't valid.", "Enter 0 to 100 %.")
        if self.move_type_threshold is not None and not 0 <= self.move_type_threshold <= MAX_PRIORITY:
            text = f"{self.move_type_threshold:,} isn't a valid priority threshold."
            yield Problem("threshold", text, f"Enter 0 to {MAX_PRIORITY:,}.")
        unknown = next((network for network in self.networks or () if network not in cluster.networks), None)
        if unknown is not None:
            yield Problem("no-such-network", f"Network {unknown} wasn't found in this cluster.")
        if self.simultaneous is not None and self.simultaneous > 2:
            text = f"{self.simultaneous} live migrations at once share the network, so each takes longer."
            yield warning("many-at-once", text, subject=cluster.name)

    def statements(self, cluster: Cluster) -> str:
        # From 2022 on the cluster's own number overwrites that of the hosts.
        if not capabilities(cluster.profile).functional_level:
            return comment(f"Windows Server {cluster.profile.title} has no such settings.")
        commands: list[str] = []
        if settings := host_settings(cluster, self):
            hosts = quoted_list(member.name for member in cluster.member_nodes)
            parameters = "".join(f" -{name} {value}" for name, value in settings.items())
            commands.append(f"Set-VMHost -ComputerName {hosts}{parameters}")
        if self.simultaneous is not None and capabilities(cluster.profile).functional_level >= SETS_HOSTS:
            commands.append(f"(Get-Cluster).MaximumParallelMigrations = {self.simultaneous}")
        if self.smb_limit_share is not None:
            commands.extend(_limit_smb(cluster, self.smb_limit_share))
        if self.move_type_threshold is not None:
            commands.append(
                "Get-ClusterResourceType -Name 'Virtual Machine'"
                f" | Set-ClusterParameter -Multiple @{{ MoveTypeThreshold = {self.move_type_threshold} }}"
            )
        if self.networks is not None:
            names = [cluster.networks[network].name for network in self.networks if network in cluster.networks]
            commands.extend(_set_networks(names))
        return steps(*commands) or NOTHING


def host_settings(cluster: Cluster, wish: SetMigrationSettings) -> dict[str, str]:
    """Return the settings that a request gives each host, by their names in Set-VMHost."""
    hosts_set_number = capabilities(cluster.profile).functional_level < SETS_HOSTS
    values = {
        "VirtualMachineMigrationPerformanceOption": None if wish.transport is None else _OPTIONS[wish.transport],
        "MaximumVirtualMachineMigrations": wish.simultaneous if hosts_set_number else None,
        "MaximumStorageMigrations": wish.storage_simultaneous,
    }
    return {name: str(value) for name, value in values.items() if value is not None}


def smb_limit_of(cluster: Cluster, node: NodeId, share: float | None) -> int | None:
    """Return a node's own limit for live migrations over SMB in bytes per second. 0: no limit; None: it isn't set."""
    if share is None or capabilities(cluster.profile).functional_level >= SETS_HOSTS:
        return None
    speed = sum(link.bytes_per_second for key, link in cluster.links.items() if key[0] == node)
    return max(round(share * speed), MIB) if share else 0


def _limit_smb(cluster: Cluster, share: float) -> Iterator[str]:
    """Yield the commands that limit live migrations over SMB. Up to 2019 each node has a limit of its own."""
    if capabilities(cluster.profile).functional_level >= SETS_HOSTS:
        yield f"(Get-Cluster).SetSMBBandwidthLimit = {int(share > 0.0)}"
        yield f"(Get-Cluster).SMBBandwidthLimitFactor = {round(10_000 * share)}"
        return
    if not share:
        names = quoted_list(member.name for member in cluster.member_nodes)
        yield f"Remove-SmbBandwidthLimit -CimSession {names} -Category LiveMigration -Confirm:$false"
        return
    yield comment("Install the feature FS-SMBBW on each node that lacks it.")
    by_limit: dict[int, list[str]] = {}
    for node in cluster.member_nodes:
        by_limit.setdefault(smb_limit_of(cluster, node.id, share) or 0, []).append(node.name)
    for limit, nodes in by_limit.items():
        yield f"Set-SmbBandwidthLimit -CimSession {quoted_list(nodes)} -Category LiveMigration -BytesPerSecond {limit}"


def _set_networks(names: list[str]) -> tuple[str, ...]:
    """Return the commands that let live migrations use these networks in this order, or all in the usual one."""
    type_of_vms = "Get-ClusterResourceType -Name 'Virtual Machine'"
    if not names:
        return (
            f"{type_of_vms} | Set-ClusterParameter -Multiple @{{ MigrationNetworkOrder = ''; "
            "MigrationExcludeNetworks = '' }",
        )
    named = "$name = $_; Get-ClusterNetwork | Where-Object { $_.Name -eq $name } | ForEach-Object { $_.Id }"
    return (
        f"$chosen = @({quoted_list(names)} | ForEach-Object {{ {named} }})",
        stop_if(f"$chosen.Count -ne {len(names)}", f"The cluster lacks one of these networks: {', '.join(names)}."),
        "$others = @(Get-ClusterNetwork | ForEach-Object { $_.Id } | Where-Object { $chosen -notcontains $_ })",
        f"{type_of_vms} | Set-ClusterParameter -Multiple @{{ MigrationNetworkOrder = $chosen -join ';'; "
        "MigrationExcludeNetworks = $others -join ';' }",
    )
