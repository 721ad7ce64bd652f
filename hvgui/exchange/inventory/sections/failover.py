"""The cluster settings of an inventory: roles, heartbeats, affinity rules, start order, resiliency and migration."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter
from typing import TypeVar

import msgspec
from msgspec.structs import replace

from hvgui.cluster.records.balancing import AutoBalancer
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.events import Level
from hvgui.cluster.records.failover import (
    UNTIL_CLEARED_SECONDS,
    AffinityRule,
    AffinityRules,
    GroupSet,
    GroupSets,
    ResiliencySettings,
)
from hvgui.cluster.records.gaps import Topic
from hvgui.cluster.records.quorum import HeartbeatSettings, ranges_of, usual_heartbeat
from hvgui.cluster.records.settings import SETS_HOSTS, MigrationSettings
from hvgui.cluster.records.vm_settings import CheckpointType, MoveType
from hvgui.cluster.records.vms import Failback, FailoverPolicy, Priority
from hvgui.cluster.releases.profiles import Profile, capabilities
from hvgui.cluster.values.ids import NetworkId, VmId, VolumeId
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.format.enumerations import (
    AFFINITY_KINDS,
    BALANCER_LEVELS,
    BALANCER_MODES,
    CHECKPOINT_TYPES,
    FAILBACK_TYPES,
    GROUP_ONLINE,
    PRIORITIES,
    RESILIENCY_LEVELS,
    SMB_TRAFFIC,
    STARTUP_SETTINGS,
    TRANSPORTS,
    VM_GROUP,
)
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_number
from hvgui.requests.failover.failover_policy import LONGEST_SECONDS, MOVE_TYPES

_USUAL_THRESHOLD = _USUAL_PERIOD = 4_294_967_295
"""What an unset FailoverThreshold or ResiliencyPeriod is written as (-1 as an unsigned number)."""
_MAX_FAILURES = 1_000_000
_LONGEST_HOURS = 10_000.0
_GUID = re.compile(r"\{?([0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12})\}?", re.IGNORECASE)

K = TypeVar("K", VmId, VolumeId)
_LONGEST_NAME = 100
_ALL = 4_294_967_295
"""How the cluster writes a StartupCount of all groups."""

_OTHER_ROLES = "It lists roles that aren't virtual machines in this inventory. These roles were left out."

T = TypeVar("T")
_PARTS = 10_000
"""SMBBandwidthLimitFactor divides a node's link bandwidth into this many parts."""
_LONGEST_SECONDS = 7 * 86_400

_TRANSPORT, _STORED = "VirtualMachineMigrationPerformanceOption", "MaximumStorageMigrations"


class Role(msgspec.Struct):
    """A clustered VM as the cluster sees it."""

    name: str
    where: str
    vm_guid: str = ""
    owner: str = ""
    online: bool = False
    priority: Priority | None = None
    preferred_owners: tuple[str, ...] = ()
    possible_owners: tuple[str, ...] = ()
    anti_affinity: tuple[str, ...] = ()
    failover: FailoverPolicy = FailoverPolicy()
    resiliency_seconds: float = 0.0
    preferred_site: str = ""
    move_type: MoveType = MoveType.LIVE
    certain: bool = True
    """False: the group's type isn't specified, so it might not be a VM."""
    matched: bool = False
    is_failed: bool = False
    configuration_owners: tuple[str, ...] = ()
    """The possible owners of its resource of the type Virtual Machine Configuration."""


def guid_in(text: str) -> str:
    """The GUID in a text, in lower case without braces; empty where there is none."""
    match = _GUID.fullmatch(text.strip())
    return match[1].lower() if match else ""


class InventoryRoles:
    """Finds the role of a VM by its id, else by its name."""

    def __init__(self, root: PsObject, findings: Findings) -> None:
        self._findings = findings
        self.known = root.has("groups") or root.has("resources")
        self._roles: dict[str, Role] = {}
        for group in root.objects("groups"):
            self._group(group)
        for resource in root.objects("resources"):
            self._resource(resource)
        self._by_guid = {role.vm_guid: role for role in self._roles.values() if role.vm_guid}

    def of(self, guid: str, name: str) -> Role | None:
        """The role of a VM, marked as matched."""
        role = self._by_guid.get(guid)
        if role is None:
            by_name = self._roles.get(name.lower())
            role = by_name if by_name is not None and not by_name.vm_guid and not by_name.matched else None
        if role is not None:
            role.matched = True
        return role

    def peek(self, guid: str) -> Role | None:
        """The role with that VM id, without marking it."""
        return self._by_guid.get(guid)

    def unmatched(self) -> list[Role]:
        """Return the roles of VMs that no node reported."""
        return [role for role in self._roles.values() if not role.matched and (role.certain or role.vm_guid)]

    def _group(self, group: PsObject) -> None:
        kind = group.raw("GroupType")
        if kind is not None and not _is_vm_group(group):
            return
        name = group.text("Name")
        if not name or (kind is None and name.lower() in ("cluster group", "available storage")):
            return
        if name.lower() in self._roles:
            self._findings.unsure(
                Topic.ROLES, group.where, f"The role {name} is listed twice. The second one was left out.", Level.ERROR
            )
            return
        self._roles[name.lower()] = Role(
            name,
            group.where,
            guid_in(group.text("VmId")),
            group.text("OwnerNode"),
            bool(group.one_of(GROUP_ONLINE, "State")),
            group.one_of(PRIORITIES, "Priority") if group.has("Priority") else None,
            group.names("PreferredOwners"),
            anti_affinity=tuple(dict.fromkeys(group.names("AntiAffinityClassNames"))),
            failover=self._failover(group),
            resiliency_seconds=_resiliency_seconds(group),
            preferred_site=next(iter(group.names("PreferredSite")), "")[:100],
            certain=kind is not None,
            is_failed=group.text("State").lower() in ("2", "failed"),
        )

    def _failover(self, group: PsObject) -> FailoverPolicy:
        """Read the maximum failures per period and the failback window.

        The threshold that means "number of nodes minus one" is written as the largest number.
        """
        usual = FailoverPolicy()
        threshold = group.number("FailoverThreshold")
        period = group.number("FailoverPeriod")
        most = None if threshold is None or not 0 <= threshold < _USUAL_THRESHOLD else int(threshold)
        if most is not None and most > _MAX_FAILURES:
            self._findings.note(group.where, f"FailoverThreshold is {most:,}. The default value was assumed.")
            most = None
        if period is not None and not 0 < period <= _LONGEST_HOURS:
            self._findings.note(group.where, f"FailoverPeriod is {period:g} hours. {usual.period_hours:g} was assumed.")
            period = None
        hours = [group.number(name) for name in ("FailbackWindowStart", "FailbackWindowEnd")]
        known = [int(hour) for hour in hours if hour is not None and 0 <= hour < 24]
        failback = Failback.PREVENT
        if group.has("AutoFailbackType") and group.one_of(FAILBACK_TYPES, "AutoFailbackType"):
            failback = Failback.BETWEEN_HOURS if len(known) == 2 else Failback.IMMEDIATELY
        first, last = known if failback is Failback.BETWEEN_HOURS else (0, 0)
        return FailoverPolicy(most, usual.period_hours if period is None else float(period), failback, first, last)

    def _resource(self, resource: PsObject) -> None:
        kind = resource.text("ResourceType").lower()
        if kind and kind != "virtual machine":
            return
        group = resource.text("OwnerGroup")
        guid = guid_in(resource.text("VmId"))
        role = self._roles.get(group.lower())
        if role is None:
            if not group or not guid:
                self._findings.unsure(
                    Topic.ROLES,
                    resource.where,
                    f"This resource belongs to the role '{group}', which isn't listed. The resource was left out.",
                    Level.ERROR,
                )
                return
            role = self._roles[group.lower()] = Role(group, resource.where, owner=resource.text("OwnerNode"))
        role.vm_guid = role.vm_guid or guid
        role.possible_owners = role.possible_owners or resource.names("PossibleOwners")
        role.configuration_owners = role.configuration_owners or resource.names("ConfigurationOwners")
        if resource.number("DefaultMoveType") == MOVE_TYPES[MoveType.QUICK]:
            role.move_type = MoveType.QUICK


def _resiliency_seconds(group: PsObject) -> float:
    """Return a role's own period. 0 means the cluster's period, which also applies after a reset to -1."""
    if group.number("ResiliencyPeriod") in (-1, _USUAL_PERIOD):
        return 0.0
    return float(group.count("ResiliencyPeriod", most=7 * 86_400) or 0)


def _is_vm_group(group: PsObject) -> bool:
    """Return whether a group is a VM. Roles of other types are ignored without a finding."""
    number = as_number(group.raw("GroupType"))
    text = group.text("GroupType").replace(" ", "").lower() if number is None else f"{number:.0f}"
    return any(str(key) == text for key in VM_GROUP)


def core_groups(root: PsObject) -> frozenset[str]:
    """Return the names of the cluster's own groups in lowercase. Windows translates them, but not their types."""
    types = ("cluster", "availablestorage", "1", "2")
    found = (one for one in root.objects("groups") if one.flag("IsCoreGroup") or one.text("GroupType").lower() in types)
    return frozenset(("cluster group", "available storage", *(one.text("Name").lower() for one in found)))


def heartbeat_of(about: PsObject, profile: Profile, findings: Findings) -> HeartbeatSettings:
    """Return the cluster's heartbeat settings. Missing or invalid values get their defaults."""
    usual, ranges = usual_heartbeat(profile), ranges_of(profile)
    found: dict[str, int] = {}
    for field, name, accepted in (
        ("same_subnet_delay_ms", "SameSubnetDelay", ranges.delay_ms),
        ("same_subnet_threshold", "SameSubnetThreshold", ranges.threshold),
        ("cross_subnet_delay_ms", "CrossSubnetDelay", ranges.cross_delay_ms),
        ("cross_subnet_threshold", "CrossSubnetThreshold", ranges.threshold),
        ("cross_site_delay_ms", "CrossSiteDelay", ranges.cross_delay_ms),
        ("cross_site_threshold", "CrossSiteThreshold", ranges.threshold),
    ):
        value = about.count(name, most=100_000)
        if value is None:
            continue
        least, most = accepted
        if not least <= value <= most:
            assumed = getattr(usual, field)
            findings.unsure(
                Topic.HEARTBEATS,
                about.where,
                f"{name} is {value}, but Windows Server {profile.title} supports {least} to {most}. "
                f"{assumed} was assumed.",
            )
            continue
        found[field] = value
    return replace(usual, **found)


def with_rules(record: ClusterRecord, root: PsObject, findings: Findings) -> ClusterRecord:
    """Return the cluster with its affinity rules and sets, limited to objects that exist."""
    features = capabilities(record.profile).features
    roles = {vm.role_name.lower(): vm.id for vm in record.vms if vm.highly_available}
    rules: tuple[AffinityRule, ...] = ()
    sets = GroupSets()
    if features.affinity_rules:
        rules = tuple(_rules(root, roles, _volumes(record, root), findings))
    if features.group_sets:
        sets = without_dependency_cycles(tuple(_sets(root, roles, findings)), findings)
    return replace(record, affinity=replace(record.affinity, rules=rules), group_sets=sets)


def _volumes(record: ClusterRecord, root: PsObject) -> dict[str, tuple[VolumeId, ...]]:
    """Return volumes by every name that a rule can use: their disk's name, its ID and its group."""
    disks = {lun.id: lun.name.lower() for lun in record.luns}
    found: dict[str, tuple[VolumeId, ...]] = {}
    for volume in record.volumes:
        name = disks[volume.lun]
        found[name] = (*found.get(name, ()), volume.id)
    for one in root.objects("sharedVolumes"):
        volumes = found.get(one.text("Name").lower(), ())
        found |= {key.strip("{}").lower(): volumes for key in (one.text("Id"), one.text("OwnerGroup")) if key}
    return found


def _named(root: PsObject, section: str, topic: Topic, findings: Findings) -> Iterator[tuple[str, PsObject]]:
    """The objects of a section by their names, each name once."""
    taken: set[str] = set()
    for one in root.objects(section):
        name = one.text("Name", longest=_LONGEST_NAME)
        if not name:
            findings.unsure(topic, one.where, "This entry has no name. It was left out.", Level.ERROR)
        elif name.lower() in taken:
            findings.unsure(topic, one.where, f"{name} is listed twice. The second one was left out.", Level.ERROR)
        else:
            taken.add(name.lower())
            yield name, one


def _rules(
    root: PsObject, roles: Mapping[str, VmId], volumes: Mapping[str, tuple[VolumeId, ...]], findings: Findings
) -> Iterator[AffinityRule]:
    for name, one in _named(root, "affinityRules", Topic.AFFINITY_RULES, findings):
        text = one.text("RuleType", longest=40)
        key = text.replace(" ", "").lower()
        kind = AFFINITY_KINDS.get(int(key) if key.isdecimal() else key)
        if kind is None:
            why = f"has the type '{text}', which is unknown" if text else "has no type"
            findings.unsure(
                Topic.AFFINITY_RULES, one.where, f"The affinity rule {name} {why}. It was left out.", Level.ERROR
            )
            continue
        members = [member.strip("{}").lower() for member in one.names("Groups")]
        vms = tuple(dict.fromkeys(roles[member] for member in members if member in roles))
        named = tuple(dict.fromkeys(volume for member in members for volume in volumes.get(member, ())))
        if any(member not in roles and member not in volumes for member in members):
            if vms and one.flag("Enabled") is not False:
                findings.unsure(Topic.AFFINITY_RULES, name, _OTHER_ROLES)
            else:
                findings.assumed(_OTHER_ROLES, name)
        yield AffinityRule(name, kind, vms, named, one.flag("Enabled") is not False)


def _sets(root: PsObject, roles: Mapping[str, VmId], findings: Findings) -> Iterator[GroupSet]:
    taken: set[VmId] = set()
    for name, one in _named(root, "groupSets", Topic.GROUP_SETS, findings):
        members = [member.lower() for member in one.names("GroupNames")]
        if any(member not in roles for member in members):
            findings.assumed(_OTHER_ROLES, name)
        found = dict.fromkeys(roles[member] for member in members if member in roles)
        vms = tuple(vm for vm in found if vm not in taken)
        taken.update(vms)
        usual = GroupSet(name, vms)
        startup = one.one_of(STARTUP_SETTINGS, "StartupDelayTrigger", "StartupSetting")
        count = one.count("StartupCount", most=_ALL) or 0
        delay = one.count("StartupDelay", most=int(LONGEST_SECONDS))
        yield GroupSet(
            name,
            vms,
            one.names("ProviderNames", "Providers"),
            startup or usual.startup,
            count if count < len(vms) else 0,
            usual.startup_delay_seconds if delay is None else float(delay),
            bool(one.flag("IsGlobal")),
        )


def without_dependency_cycles(sets: tuple[GroupSet, ...], findings: Findings) -> GroupSets:
    """Return the sets without dependencies on missing sets and without circular dependencies."""
    known = {one.name.casefold(): one for one in sets}
    after = {
        name: [other.casefold() for other in one.after if other.casefold() in known] for name, one in known.items()
    }
    wrong = [name for name, others in after.items() if known[name].is_global and not _are_global(known, others)]
    wrong = wrong or _circle(after)
    while wrong:
        for name in wrong:
            after[name] = []
            findings.unsure(
                Topic.GROUP_SETS,
                known[name].name,
                "This set has a circular dependency. Its dependencies were left out.",
                Level.ERROR,
            )
        wrong = _circle(after)
    return GroupSets(
        tuple(replace(one, after=tuple(known[other].name for other in after[name])) for name, one in known.items())
    )


def _are_global(known: Mapping[str, GroupSet], names: Sequence[str]) -> bool:
    return all(known[name].is_global for name in names)


def _circle(after: Mapping[str, Sequence[str]]) -> list[str]:
    """Return one set in a dependency cycle, or an empty value if every set can start."""
    try:
        TopologicalSorter(after).prepare()
    except CycleError as error:
        return [error.args[1][0]]
    return []


# Export


def rules_table(record: ClusterRecord, roles: Mapping[VmId, str]) -> list[Value]:
    """Return the affinity rules in inventory format. `roles` has the role names of the VMs."""
    disks = {lun.id: lun.name for lun in record.luns}
    volumes = {volume.id: disks[volume.lun] for volume in record.volumes}
    return [
        {
            "Name": rule.name,
            "RuleType": next(key for key, kind in AFFINITY_KINDS.items() if kind is rule.kind),
            "Groups": [*_known(rule.vms, roles), *_known(rule.volumes, volumes)],
            "Enabled": int(rule.enabled),
        }
        for rule in record.affinity.rules
    ]


def sets_table(record: ClusterRecord, roles: Mapping[VmId, str]) -> list[Value]:
    """Return the sets in inventory format."""
    return [
        {
            "Name": one.name,
            "GroupNames": _known(one.vms, roles),
            "ProviderNames": list(one.after),
            "StartupDelayTrigger": next(key for key, kind in STARTUP_SETTINGS.items() if kind is one.startup),
            "StartupCount": one.startup_count or _ALL,
            "StartupDelay": round(one.startup_delay_seconds),
            "IsGlobal": one.is_global,
        }
        for one in record.group_sets.sets
    ]


def _known(members: Sequence[K], names: Mapping[K, str]) -> list[Value]:
    """Return the names of the members that still exist."""
    return [names[one] for one in members if one in names]


def migration_of(root: PsObject, profile: Profile, findings: Findings) -> MigrationSettings:
    """Return the cluster's own settings and those that all its hosts share. Platform defaults stay None."""
    about = root.child("cluster")
    hosts = [host.child("VMHost") for host in root.objects("hosts") if host.has("VMHost")]
    transports = [found for host in hosts if (found := host.one_of(TRANSPORTS, _TRANSPORT)) is not None]
    stored = [count for host in hosts if (count := host.count(_STORED, most=1_000))]
    if len(set(transports)) > 1:
        used = transports[0].value
        findings.fault(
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
    if migration.networks or migration.excludes_all_networks:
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
