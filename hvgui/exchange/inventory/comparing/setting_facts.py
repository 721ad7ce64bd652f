"""The settings of a cluster and its VMs that are compared between two readings, and the properties they come from.

The import gives a missing property its default, so a setting only counts where the inventory has its property. A dot
separates the name of a table from that of a property in it.
"""

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.past_readings import Fact
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.live_migration import smb_limit_share, transport_of

CLUSTER_SETTINGS = {
    "parallel migrations": ("MaximumParallelMigrations",),
    "smb limit": ("SMBBandwidthLimitFactor",),
    "move threshold": ("MoveTypeThreshold",),
    "migration networks": ("MigrationNetworkOrder", "MigrationExcludeNetworks"),
    "no migration network": ("MigrationExcludeNetworks",),
    "balancer level": ("AutoBalancerLevel",),
    "resiliency level": ("ResiliencyLevel",),
    "resiliency period": ("ResiliencyDefaultPeriod",),
    "quarantine threshold": ("QuarantineThreshold",),
    "quarantine duration": ("QuarantineDuration",),
    "preferred site": ("PreferredSite",),
    "enforced anti-affinity": ("ClusterEnforcedAntiAffinity",),
}
HOST_SETTINGS = {
    "transport": ("VMHost.VirtualMachineMigrationPerformanceOption",),
    "storage migrations": ("VMHost.MaximumStorageMigrations",),
}
"""The settings that each host has, but of which a lab has one value for the whole cluster."""
VM_SETTINGS = {
    "memory buffer": ("Memory.Buffer",),
    "memory weight": ("Memory.Priority",),
    "processor weight": ("Processor.RelativeWeight",),
    "processor reserve": ("Processor.Reserve",),
    "processor limit": ("Processor.Maximum",),
    "start action": ("AutomaticStartAction",),
    "start delay": ("AutomaticStartDelay",),
    "stop action": ("AutomaticStopAction",),
    "checkpoint type": ("CheckpointType",),
    "services off": ("IntegrationServices",),
    "storage pause": ("AutomaticCriticalErrorAction",),
    "domain controller": ("GuestIsDomainController",),
}
FAILOVER_SETTINGS = {
    "failover threshold": ("FailoverThreshold",),
    "failover period": ("FailoverPeriod",),
    "failback": ("AutoFailbackType",),
}
GROUP_SETTINGS = {
    "priority": ("Priority",),
    "preferred owners": ("PreferredOwners",),
    "anti-affinity": ("AntiAffinityClassNames",),
    "vm preferred site": ("PreferredSite",),
    "vm resiliency period": ("ResiliencyPeriod",),
    **FAILOVER_SETTINGS,
}
RESOURCE_SETTINGS = {"possible owners": ("PossibleOwners",), "move type": ("DefaultMoveType",)}


def cluster_settings(cluster: Cluster) -> dict[str, Fact]:
    """Return the settings of the cluster, and those that its hosts share."""
    migration = cluster.migration
    profile = cluster.profile
    resiliency = cluster.resiliency
    threshold = migration.move_type_threshold
    if threshold is None:
        threshold = profile.move_type_threshold
    return {
        "transport": transport_of(cluster).value,
        "parallel migrations": migration.simultaneous or profile.live_migrations_per_node,
        "storage migrations": migration.storage_simultaneous or profile.storage_migrations_per_node,
        "smb limit": f"{100 * smb_limit_share(cluster):g}",
        "move threshold": threshold,
        "migration networks": tuple(cluster.networks[network].name for network in migration.networks),
        "no migration network": int(migration.excludes_all_networks),
        "balancer level": cluster.auto_balancer.level.value,
        "resiliency level": resiliency.level.value,
        "resiliency period": round(resiliency.default_period_seconds),
        "quarantine threshold": resiliency.quarantine_threshold,
        "quarantine duration": round(resiliency.quarantine_seconds),
        "preferred site": cluster.quorum.preferred_site,
        "enforced anti-affinity": int(cluster.affinity.enforces_classes),
    }


def vm_settings(vm: VirtualMachine) -> dict[str, Fact]:
    """Return those settings of a VM that have an effect on it."""
    memory = vm.memory.settings
    policy = vm.failover
    facts: dict[str, Fact] = {
        "processor weight": vm.scheduling.weight,
        "processor reserve": vm.scheduling.reserve_percent,
        "processor limit": vm.scheduling.limit_percent,
        "checkpoint type": vm.checkpoints.value if vm.checkpoints else "",
        "services off": tuple(sorted(service.value for service in vm.services_off)),
        "storage pause": "" if vm.storage_pause_seconds is None else str(round(vm.storage_pause_seconds)),
        "domain controller": int(vm.guest.is_domain_controller),
    }
    if memory.dynamic:
        facts |= {"memory buffer": memory.buffer_percent, "memory weight": memory.weight}
    if vm.highly_available:
        facts |= {
            "failover threshold": "" if policy.most_failures is None else str(policy.most_failures),
            "failover period": f"{policy.period_hours:g}",
            "failback": (policy.failback.value, str(policy.from_hour), str(policy.to_hour)),
            "move type": vm.move_type.value,
            "vm preferred site": vm.preferred_site,
            "vm resiliency period": round(vm.resiliency_seconds),
        }
    else:
        facts |= {
            "start action": vm.automatic.start.value,
            "start delay": round(vm.automatic.delay_seconds),
            "stop action": vm.automatic.stop.value,
        }
    return facts
