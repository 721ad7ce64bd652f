"""What an inventory says of settings that came with 2012 R2 and 2016: migrations, isolated nodes, versions of VMs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TypeVar

from msgspec.structs import replace

from hvgui.cluster.affinity import AffinityRules
from hvgui.cluster.auto_balancer import AutoBalancer
from hvgui.cluster.ids import NetworkId
from hvgui.cluster.migration_settings import SETS_HOSTS, MigrationSettings
from hvgui.cluster.profiles import Profile
from hvgui.cluster.records import ClusterRecord
from hvgui.cluster.resiliency import UNTIL_CLEARED_SECONDS, ResiliencySettings
from hvgui.cluster.vm_settings import CheckpointType
from hvgui.exchange.enumerations import (
    BALANCER_LEVELS,
    BALANCER_MODES,
    CHECKPOINT_TYPES,
    RESILIENCY_LEVELS,
    SMB_TRAFFIC,
    TRANSPORTS,
)
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_file import Value
from hvgui.exchange.powershell_json import PsObject

T = TypeVar("T")
_PARTS = 10_000
"""SMBBandwidthLimitFactor divides a node's link bandwidth into this many parts."""
_LONGEST_SECONDS = 7 * 86_400


def migration_of(root: PsObject, profile: Profile, findings: Findings) -> MigrationSettings:
    """Return the cluster's own settings and those that all its hosts share. Platform defaults stay None."""
    about = root.child("cluster")
    hosts = [host.child("VMHost") for host in root.objects("hosts") if host.has("VMHost")]
    transports = [found for host in hosts if (found := host.one_of(TRANSPORTS, _TRANSPORT)) is not None]
    stored = [count for host in hosts if (count := host.count(_STORED, most=1_000))]
    if len(set(transports)) > 1:
        used = transports[0].value
        findings.doubt(
            "hosts",
            f"The nodes have different performance options for live migration ({_TRANSPORT}). {used} was assumed "
            "for all nodes.",
        )
    at_once = about.count("MaximumParallelMigrations", most=1_000) or None
    if at_once is None and profile.functional_level >= SETS_HOSTS:
        # A 2022 cluster without the September 2022 update: the hosts' own numbers apply.
        own = [count for host in hosts if (count := host.count("MaximumVirtualMachineMigrations", most=1_000))]
        at_once = min(own, default=None)
    limit = about.count("SMBBandwidthLimitFactor", most=_PARTS)
    is_limited = about.flag("SetSMBBandwidthLimit")
    share = None if limit is None or is_limited is None else limit / _PARTS if is_limited else 0.0
    return MigrationSettings(
        _unlike(transports[0] if transports else None, profile.transport),
        _unlike(at_once, profile.live_migrations_per_node),
        _unlike(min(stored, default=None), profile.storage_migrations_per_node),
        _unlike(share, profile.smb_limit_share),
        _unlike(about.count("MoveTypeThreshold", most=10_000), profile.move_type_threshold),
    )


def with_smb_limit(record: ClusterRecord, hosts: Mapping[str, PsObject]) -> MigrationSettings:
    """Return the settings with the hosts' own limit for live migrations over SMB, if the cluster has none. Up to 2019
    this is the only one."""
    if record.migration.smb_limit_share or (
        record.migration.smb_limit_share is None and record.profile.smb_limit_share
    ):
        return record.migration
    shares = []
    for node in record.nodes:
        host = hosts.get(node.name.lower())
        limits = [] if host is None else [one for one in host.objects("SmbBandwidthLimits") if _is_for_migration(one)]
        limit = limits[0].number("BytesPerSecond") if limits else None
        speed = sum(link.bytes_per_second for link in record.links if link.node == node.id)
        if limit and limit > 0 and speed:
            shares.append(min(1.0, limit / speed))
    return replace(record.migration, smb_limit_share=round(min(shares), 4)) if shares else record.migration


def _is_for_migration(limit: PsObject) -> bool:
    return bool(limit.one_of(SMB_TRAFFIC, "Category"))


_TRANSPORT, _STORED = "VirtualMachineMigrationPerformanceOption", "MaximumStorageMigrations"


def _unlike(value: T | None, usual: T) -> T | None:
    return None if value == usual else value


def resiliency_of(about: PsObject) -> ResiliencySettings:
    """Read how long VMs may stay on an unresponsive node, and when the node is quarantined."""
    usual = ResiliencySettings()
    level = about.one_of(RESILIENCY_LEVELS, "ResiliencyLevel")
    period = about.count("ResiliencyDefaultPeriod", most=_LONGEST_SECONDS)
    threshold = about.count("QuarantineThreshold", most=1_000)
    is_endless = about.number("QuarantineDuration") == UNTIL_CLEARED_SECONDS
    duration = UNTIL_CLEARED_SECONDS if is_endless else about.count("QuarantineDuration", most=_LONGEST_SECONDS)
    return ResiliencySettings(
        level or usual.level,
        usual.default_period_seconds if period is None else float(period),
        usual.quarantine_threshold if threshold is None else threshold,
        usual.quarantine_seconds if duration is None else float(duration),
    )


def balancer_of(about: PsObject) -> AutoBalancer:
    """Read the cluster's automatic VM load balancing settings."""
    usual = AutoBalancer()
    return AutoBalancer(
        about.one_of(BALANCER_MODES, "AutoBalancerMode") or usual.mode,
        about.one_of(BALANCER_LEVELS, "AutoBalancerLevel") or usual.level,
    )


def affinity_of(about: PsObject) -> AffinityRules:
    """Whether VMs with the same anti-affinity class are always kept apart."""
    return AffinityRules(enforces_classes=bool(about.flag("ClusterEnforcedAntiAffinity")))


def version_of(vm: PsObject, profile: Profile) -> float:
    """Return the configuration version of a VM, or 0 for the platform's default."""
    version = vm.number("Version") if vm.has("Version") and vm.text("Version") else None
    if version is None or not profile.vm_version or not 1 <= version < 100:
        return 0.0
    return 0.0 if version == profile.vm_version else version


def checkpoints_of(vm: PsObject, profile: Profile) -> CheckpointType | None:
    """Return the checkpoint type of a VM, or None for the platform's default."""
    found = vm.one_of(CHECKPOINT_TYPES, "CheckpointType") if vm.has("CheckpointType") else None
    usual = CheckpointType.PRODUCTION if profile.features.production_checkpoints else CheckpointType.STANDARD
    return None if found is usual else found


def id_of_network(network: NetworkId) -> str:
    """Return the id by which an inventory names a network in the settings of its cluster."""
    return f"{network:08x}-0000-4000-8000-000000000000"


def settings_of_cluster(record: ClusterRecord) -> dict[str, Value]:
    """Return the cluster's settings that differ from the platform's defaults, for an inventory."""
    migration, resiliency, balancer = record.migration, record.resiliency, record.auto_balancer
    told: dict[str, Value] = {}
    if migration.simultaneous is not None:
        told["MaximumParallelMigrations"] = migration.simultaneous
    if migration.smb_limit_share is not None:
        told["SetSMBBandwidthLimit"] = int(migration.smb_limit_share > 0)
        told["SMBBandwidthLimitFactor"] = round(migration.smb_limit_share * _PARTS)
    if migration.move_type_threshold is not None:
        told["MoveTypeThreshold"] = migration.move_type_threshold
    if migration.networks:
        told["MigrationNetworkOrder"] = ";".join(map(id_of_network, migration.networks))
        others = (one.id for one in record.networks if one.id not in migration.networks)
        told["MigrationExcludeNetworks"] = ";".join(map(id_of_network, others))
    if resiliency != ResiliencySettings():
        told["ResiliencyLevel"] = resiliency.level_number
        told["ResiliencyDefaultPeriod"] = round(resiliency.default_period_seconds)
        told["QuarantineThreshold"] = resiliency.quarantine_threshold
        told["QuarantineDuration"] = round(resiliency.quarantine_seconds)
    if record.quorum.preferred_site:
        told["PreferredSite"] = record.quorum.preferred_site
    if record.affinity.enforces_classes:
        told["ClusterEnforcedAntiAffinity"] = 1
    if balancer != AutoBalancer():
        told["AutoBalancerMode"] = next(key for key, one in BALANCER_MODES.items() if one is balancer.mode)
        told["AutoBalancerLevel"] = next(key for key, one in BALANCER_LEVELS.items() if one is balancer.level)
    return told


def settings_of_host(migration: MigrationSettings) -> dict[str, Value]:
    """Return the settings of each node that differ from the platform's defaults, for an inventory."""
    told: dict[str, Value] = {}
    if migration.transport is not None:
        told[_TRANSPORT] = next(key for key, one in TRANSPORTS.items() if one is migration.transport)
    if migration.storage_simultaneous is not None:
        told[_STORED] = migration.storage_simultaneous
    return told
