"""Reads and writes the failover settings of an inventory.

The parts of this module are: roles, heartbeats, affinity rules and group sets (the start order), and the settings for
migration, resiliency and balancing. A parameter `about` is the inventory's section `cluster`.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter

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
    RESOURCE_ONLINE,
    SMB_TRAFFIC,
    STARTUP_SETTINGS,
    TRANSPORTS,
    VM_GROUP,
)
from hvgui.exchange.inventory.format.powershell_json import PsObject, Value, as_number
from hvgui.requests.failover.failover_policy import LONGEST_SECONDS, MOVE_TYPE_BY_NUMBER

_UNSET_THRESHOLD = 4_294_967_295
_UNSET_PERIOD = 4_294_967_295
"""What an unset FailoverThreshold or ResiliencyPeriod is written as (-1 as an unsigned number)."""
_MAX_FAILURES = 1_000_000
_MAX_RESOURCES = 100_000
_LONGEST_NAME = 100
_LONGEST_SECONDS = 7 * 86_400
_LONGEST_HOURS = 10_000.0
_GUID = re.compile(r"\{?([0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12})\}?", re.IGNORECASE)


# Roles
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
    """Whether a node has reported its VM."""
    is_failed: bool = False
    configuration_owners: tuple[str, ...] = ()
    """The possible owners of its resource of the type Virtual Machine Configuration."""
    is_offline: bool = False
    """Whether the role's state was read as Offline. Unlike `online`, it tells that from a state that wasn't read."""
    is_shared: bool = False
    """Whether the group holds further VMs. Each has a `Role` of its own, with the group's name and settings."""
    vm_name: str = ""
    """What the resource calls the VM of a shared role. It stands in for the name of a VM that no node lists."""
    other_resources: int = 0


def guid_in(text: str) -> str:
    """Return the GUID in a text, in lower case without braces; empty where there is none."""
    match = _GUID.fullmatch(text.strip())
    return match[1].lower() if match else ""


class InventoryRoles:
    """Finds the role of a VM by its id, else by its name."""

    def __init__(self, root: PsObject, findings: Findings) -> None:
        self._findings = findings
        self.known = root.has("groups") or root.has("resources")
        self._roles: dict[str, Role] = {}
        for group in root.objects("groups"):
            self._add_group(group)
        self._of_further_vms: list[Role] = []
        self._resources: dict[str, PsObject] = {}
        for resource in root.objects("resources"):
            self._add_resource(resource)
        self._by_guid = {role.vm_guid: role for role in self.all() if role.vm_guid}
        for role in self.all():
            if role.is_shared and role.vm_guid in self._resources:
                _take_own_state(role, self._resources[role.vm_guid])

    def all(self) -> list[Role]:
        """Return a role for each VM."""
        return [*self._roles.values(), *self._of_further_vms]

    def of(self, guid: str, name: str) -> Role | None:
        """Return the role of a VM, marked as matched."""
        role = self._by_guid.get(guid)
        if role is None:
            by_name = self._roles.get(name.lower())
            if by_name is not None and not by_name.vm_guid and not by_name.matched:
                role = by_name
        if role is not None:
            role.matched = True
        return role

    def peek(self, guid: str) -> Role | None:
        """Return the role with that VM id, without marking it."""
        return self._by_guid.get(guid)

    def unmatched(self) -> list[Role]:
        """Return the roles of VMs that no node reported."""
        return [role for role in self.all() if not role.matched and (role.certain or role.vm_guid)]

    def _add_group(self, group: PsObject) -> None:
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
            name=name,
            where=group.where,
            vm_guid=guid_in(group.text("VmId")),
            owner=group.text("OwnerNode"),
            online=bool(group.one_of(GROUP_ONLINE, "State")),
            priority=group.one_of(PRIORITIES, "Priority") if group.has("Priority") else None,
            preferred_owners=group.names("PreferredOwners"),
            anti_affinity=tuple(dict.fromkeys(group.names("AntiAffinityClassNames"))),
            failover=self._failover(group),
            resiliency_seconds=_resiliency_seconds(group),
            preferred_site=next(iter(group.names("PreferredSite")), "")[:_LONGEST_NAME],
            certain=kind is not None,
            is_failed=group.text("State").lower() in ("2", "failed"),
            is_offline=group.text("State").lower() in ("1", "offline"),
        )

    def _failover(self, group: PsObject) -> FailoverPolicy:
        """Read the maximum failures per period and the failback window.

        The threshold that means "number of nodes minus one" is written as the largest number.
        """
        usual = FailoverPolicy()
        threshold = group.number("FailoverThreshold")
        period = group.number("FailoverPeriod")
        most_failures = None
        if threshold is not None and 0 <= threshold < _UNSET_THRESHOLD:
            most_failures = int(threshold)
        if most_failures is not None and most_failures > _MAX_FAILURES:
            self._findings.note(group.where, f"FailoverThreshold is {most_failures:,}. The default value was assumed.")
            most_failures = None
        if period is not None and not 0 < period <= _LONGEST_HOURS:
            self._findings.note(group.where, f"FailoverPeriod is {period:g} hours. {usual.period_hours:g} was assumed.")
            period = None
        period_hours = usual.period_hours if period is None else float(period)
        hours = [group.number(name) for name in ("FailbackWindowStart", "FailbackWindowEnd")]
        valid_hours = [int(hour) for hour in hours if hour is not None and 0 <= hour < 24]
        if not group.has("AutoFailbackType") or not group.one_of(FAILBACK_TYPES, "AutoFailbackType"):
            return FailoverPolicy(most_failures, period_hours, Failback.PREVENT, 0, 0)
        if len(valid_hours) == len(hours):
            from_hour, to_hour = valid_hours
            return FailoverPolicy(most_failures, period_hours, Failback.BETWEEN_HOURS, from_hour, to_hour)
        return FailoverPolicy(most_failures, period_hours, Failback.IMMEDIATELY, 0, 0)

    def _add_resource(self, resource: PsObject) -> None:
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
            role = Role(group, resource.where, owner=resource.text("OwnerNode"))
            self._roles[group.lower()] = role
        if guid and role.vm_guid not in ("", guid) and role.vm_guid in self._resources and guid not in self._resources:
            role.is_shared = True
            role = replace(role, vm_guid=guid, possible_owners=(), configuration_owners=(), move_type=MoveType.LIVE)
            self._of_further_vms.append(role)
        self._resources.setdefault(guid, resource)
        role.vm_guid = role.vm_guid or guid
        role.other_resources = resource.count("OtherResources", most=_MAX_RESOURCES) or 0
        role.possible_owners = role.possible_owners or resource.names("PossibleOwners")
        role.configuration_owners = role.configuration_owners or resource.names("ConfigurationOwners")
        move_type = resource.one_of(MOVE_TYPE_BY_NUMBER, "DefaultMoveType")
        if move_type is not None and move_type is not MoveType.LIVE:
            role.move_type = move_type


def _take_own_state(role: Role, resource: PsObject) -> None:
    """A group with several VMs is partly online, or failed, as soon as one of them is."""
    role.vm_name = resource.text("Name").removeprefix("Virtual Machine ")
    if (is_online := resource.quietly().one_of(RESOURCE_ONLINE, "State")) is not None:
        role.online = is_online
        role.is_failed = resource.text("State").lower() in ("4", "failed")


def _resiliency_seconds(group: PsObject) -> float:
    """Return a role's own period. 0 means the cluster's period, which also applies after a reset to -1."""
    if group.number("ResiliencyPeriod") in (-1, _UNSET_PERIOD):
        return 0.0
    return float(group.count("ResiliencyPeriod", most=_LONGEST_SECONDS) or 0)


def _is_vm_group(group: PsObject) -> bool:
    """Return whether a group is a VM. Roles of other types are ignored without a finding."""
    number = as_number(group.raw("GroupType"))
    vm_types = {str(key) for key in VM_GROUP}
    if number is None:
        return group.text("GroupType").replace(" ", "").lower() in vm_types
    return f"{number:.0f}" in vm_types


def core_groups(root: PsObject) -> frozenset[str]:
    """Return the names of the cluster's own groups in lowercase. Windows translates them, but not their types."""
    types = ("cluster", "availablestorage", "1", "2")
    names = {"cluster group", "available storage"}
    for group in root.objects("groups"):
        if group.flag("IsCoreGroup") or group.text("GroupType").lower() in types:
            names.add(group.text("Name").lower())
    return frozenset(names)


# Heartbeats
def heartbeat_of(about: PsObject, profile: Profile, findings: Findings) -> HeartbeatSettings:
    """Return the cluster's heartbeat settings. Missing or invalid values get their defaults."""
    usual = usual_heartbeat(profile)
    ranges = ranges_of(profile)
    valid_values: dict[str, int] = {}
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
        valid_values[field] = value
    return replace(usual, **valid_values)


# Affinity rules and group sets

_ALL_GROUPS = 4_294_967_295
"""How the cluster writes a StartupCount of all groups."""

_OTHER_ROLES = "It lists roles that aren't virtual machines in this inventory. These roles were left out."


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
    by_name: dict[str, tuple[VolumeId, ...]] = {}
    for volume in record.volumes:
        name = disks[volume.lun]
        by_name[name] = (*by_name.get(name, ()), volume.id)
    for entry in root.objects("sharedVolumes"):
        volumes = by_name.get(entry.text("Name").lower(), ())
        by_name |= {key.strip("{}").lower(): volumes for key in (entry.text("Id"), entry.text("OwnerGroup")) if key}
    return by_name


def _uniquely_named(root: PsObject, section: str, topic: Topic, findings: Findings) -> Iterator[tuple[str, PsObject]]:
    """Return the objects of a section by their names, each name once."""
    taken: set[str] = set()
    for entry in root.objects(section):
        name = entry.text("Name", longest=_LONGEST_NAME)
        if not name:
            findings.unsure(topic, entry.where, "This entry has no name. It was left out.", Level.ERROR)
        elif name.lower() in taken:
            findings.unsure(topic, entry.where, f"{name} is listed twice. The second one was left out.", Level.ERROR)
        else:
            taken.add(name.lower())
            yield name, entry


def _rules(
    root: PsObject, roles: Mapping[str, VmId], volumes: Mapping[str, tuple[VolumeId, ...]], findings: Findings
) -> Iterator[AffinityRule]:
    for name, entry in _uniquely_named(root, "affinityRules", Topic.AFFINITY_RULES, findings):
        text = entry.text("RuleType", longest=40)
        key = text.replace(" ", "").lower()
        kind = AFFINITY_KINDS.get(int(key) if key.isdecimal() else key)
        if kind is None:
            why = f"has the type '{text}', which is unknown" if text else "has no type"
            findings.unsure(
                Topic.AFFINITY_RULES, entry.where, f"The affinity rule {name} {why}. It was left out.", Level.ERROR
            )
            continue
        members = [member.strip("{}").lower() for member in entry.names("Groups")]
        vms = tuple(dict.fromkeys(roles[member] for member in members if member in roles))
        volume_ids = tuple(dict.fromkeys(volume for member in members for volume in volumes.get(member, ())))
        if any(member not in roles and member not in volumes for member in members):
            if vms and entry.flag("Enabled") is not False:
                findings.unsure(Topic.AFFINITY_RULES, name, _OTHER_ROLES)
            else:
                findings.assumed(_OTHER_ROLES, name)
        is_soft = kind.keeps_apart and bool(entry.flag("SoftAntiAffinity"))
        yield AffinityRule(name, kind, vms, volume_ids, entry.flag("Enabled") is not False, is_soft)


def _sets(root: PsObject, roles: Mapping[str, VmId], findings: Findings) -> Iterator[GroupSet]:
    taken: set[VmId] = set()
    for name, entry in _uniquely_named(root, "groupSets", Topic.GROUP_SETS, findings):
        members = [member.lower() for member in entry.names("GroupNames")]
        if any(member not in roles for member in members):
            findings.assumed(_OTHER_ROLES, name)
        member_vms = dict.fromkeys(roles[member] for member in members if member in roles)
        vms = tuple(vm for vm in member_vms if vm not in taken)
        taken.update(vms)
        usual = GroupSet(name, vms)
        startup = entry.one_of(STARTUP_SETTINGS, "StartupDelayTrigger", "StartupSetting")
        count = entry.count("StartupCount", most=_ALL_GROUPS) or 0
        delay = entry.count("StartupDelay", most=int(LONGEST_SECONDS))
        yield GroupSet(
            name,
            vms,
            after=entry.names("ProviderNames", "Providers"),
            startup=startup or usual.startup,
            startup_count=count if count < len(vms) else 0,  # 0: all of them
            startup_delay_seconds=usual.startup_delay_seconds if delay is None else float(delay),
            is_global=bool(entry.flag("IsGlobal")),
        )


def without_dependency_cycles(sets: tuple[GroupSet, ...], findings: Findings) -> GroupSets:
    """Return the sets without dependencies on missing sets and without circular dependencies."""
    by_name = {group_set.name.casefold(): group_set for group_set in sets}
    after = {
        name: [other.casefold() for other in group_set.after if other.casefold() in by_name]
        for name, group_set in by_name.items()
    }
    # All other sets wait for a global one, so it can't wait for any of them.
    circular = [name for name, others in after.items() if by_name[name].is_global and not _are_global(by_name, others)]
    circular = circular or _set_in_cycle(after)
    while circular:
        for name in circular:
            after[name] = []
            findings.unsure(
                Topic.GROUP_SETS,
                by_name[name].name,
                "This set has a circular dependency. Its dependencies were left out.",
                Level.ERROR,
            )
        circular = _set_in_cycle(after)
    repaired = []
    for name, group_set in by_name.items():
        providers = tuple(by_name[other].name for other in after[name])
        repaired.append(replace(group_set, after=providers))
    return GroupSets(tuple(repaired))


def _are_global(known: Mapping[str, GroupSet], names: Sequence[str]) -> bool:
    return all(known[name].is_global for name in names)


def _set_in_cycle(after: Mapping[str, Sequence[str]]) -> list[str]:
    """Return a list with one set of a dependency cycle, or an empty list if every set can start."""
    try:
        TopologicalSorter(after).prepare()
    except CycleError as error:
        _, cycle = error.args
        return [cycle[0]]
    return []


def rules_table(record: ClusterRecord, roles: Mapping[VmId, str]) -> list[Value]:
    """Return the affinity rules in inventory format. `roles` has the role names of the VMs."""
    disks = {lun.id: lun.name for lun in record.luns}
    volumes = {volume.id: disks[volume.lun] for volume in record.volumes}
    return [
        {
            "Name": rule.name,
            "RuleType": next(key for key, kind in AFFINITY_KINDS.items() if kind is rule.kind),
            "Groups": [*_existing_names(rule.vms, roles), *_existing_names(rule.volumes, volumes)],
            "Enabled": int(rule.enabled),
            "SoftAntiAffinity": int(rule.is_soft),
        }
        for rule in record.affinity.rules
    ]


def sets_table(record: ClusterRecord, roles: Mapping[VmId, str]) -> list[Value]:
    """Return the sets in inventory format."""
    return [
        {
            "Name": group_set.name,
            "GroupNames": _existing_names(group_set.vms, roles),
            "ProviderNames": list(group_set.after),
            "StartupDelayTrigger": next(key for key, kind in STARTUP_SETTINGS.items() if kind is group_set.startup),
            "StartupCount": group_set.startup_count or _ALL_GROUPS,
            "StartupDelay": round(group_set.startup_delay_seconds),
            "IsGlobal": group_set.is_global,
        }
        for group_set in record.group_sets.sets
    ]


def _existing_names[K: (VmId, VolumeId)](members: Sequence[K], names: Mapping[K, str]) -> list[Value]:
    """Return the names of the members that still exist."""
    return [names[member] for member in members if member in names]


# Other settings of the cluster and of VMs

_BANDWIDTH_PARTS = 10_000
"""SMBBandwidthLimitFactor divides a node's link bandwidth into this many parts."""

_TRANSPORT = "VirtualMachineMigrationPerformanceOption"
_STORAGE_MIGRATIONS = "MaximumStorageMigrations"


def migration_of(root: PsObject, profile: Profile, findings: Findings) -> MigrationSettings:
    """Return the cluster's own settings and those that all its hosts share. Platform defaults stay None."""
    about = root.child("cluster")
    hosts = [host.child("VMHost") for host in root.objects("hosts") if host.has("VMHost")]
    transports = [transport for host in hosts if (transport := host.one_of(TRANSPORTS, _TRANSPORT)) is not None]
    storage_limits = [count for host in hosts if (count := host.count(_STORAGE_MIGRATIONS, most=1_000))]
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
        host_limits = [count for host in hosts if (count := host.count("MaximumVirtualMachineMigrations", most=1_000))]
        at_once = min(host_limits, default=None)
    limit = about.count("SMBBandwidthLimitFactor", most=_BANDWIDTH_PARTS)
    is_limited = about.flag("SetSMBBandwidthLimit")
    share = None
    if limit is not None and is_limited is not None:
        share = limit / _BANDWIDTH_PARTS if is_limited else 0.0
    return MigrationSettings(
        transport=_unless_default(next(iter(transports), None), profile.transport),
        simultaneous=_unless_default(at_once, profile.live_migrations_per_node),
        storage_simultaneous=_unless_default(min(storage_limits, default=None), profile.storage_migrations_per_node),
        smb_limit_share=_unless_default(share, profile.smb_limit_share),
        move_type_threshold=_unless_default(about.count("MoveTypeThreshold", most=10_000), profile.move_type_threshold),
    )


def with_smb_limit(record: ClusterRecord, hosts: Mapping[str, PsObject]) -> MigrationSettings:
    """Return the settings with the hosts' own limit for live migrations over SMB, if the cluster has none.

    Up to 2019 this is the only one.
    """
    cluster_share = record.migration.smb_limit_share
    if cluster_share is None:
        cluster_share = record.profile.smb_limit_share
    if cluster_share:
        return record.migration
    shares = []
    for node in record.nodes:
        host = hosts.get(node.name.lower())
        if host is None:
            continue
        limits = list(filter(_is_for_migration, host.objects("SmbBandwidthLimits")))
        limit = limits[0].number("BytesPerSecond") if limits else None
        speed = sum(link.bytes_per_second for link in record.links if link.node == node.id)
        if limit and limit > 0 and speed:
            shares.append(min(1.0, limit / speed))
    if shares:
        return replace(record.migration, smb_limit_share=round(min(shares), 4))
    return record.migration


def _is_for_migration(limit: PsObject) -> bool:
    return bool(limit.one_of(SMB_TRAFFIC, "Category"))


def _unless_default[T](value: T | None, usual: T) -> T | None:
    return None if value == usual else value


def resiliency_of(about: PsObject) -> ResiliencySettings:
    """Read how long VMs may stay on an unresponsive node, and when the node is quarantined."""
    usual = ResiliencySettings()
    level = about.one_of(RESILIENCY_LEVELS, "ResiliencyLevel")
    period = about.count("ResiliencyDefaultPeriod", most=_LONGEST_SECONDS)
    threshold = about.count("QuarantineThreshold", most=1_000)
    duration: float | None = UNTIL_CLEARED_SECONDS
    if about.number("QuarantineDuration") != UNTIL_CLEARED_SECONDS:
        duration = about.count("QuarantineDuration", most=_LONGEST_SECONDS)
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
    """Read whether VMs with the same anti-affinity class are always kept apart."""
    return AffinityRules(enforces_classes=bool(about.flag("ClusterEnforcedAntiAffinity")))


def version_of(vm: PsObject, profile: Profile) -> float:
    """Return the configuration version of a VM, or 0 for the platform's default."""
    version = vm.number("Version") if vm.has("Version") and vm.text("Version") else None
    if version is None or not profile.vm_version or not 1 <= version < 100:
        return 0.0
    return 0.0 if version == profile.vm_version else version


def checkpoints_of(vm: PsObject, profile: Profile) -> CheckpointType | None:
    """Return the checkpoint type of a VM, or None for the platform's default."""
    kind = vm.one_of(CHECKPOINT_TYPES, "CheckpointType") if vm.has("CheckpointType") else None
    usual = CheckpointType.PRODUCTION if profile.features.production_checkpoints else CheckpointType.STANDARD
    return None if kind is usual else kind


def id_of_network(network: NetworkId) -> str:
    """Return the id by which an inventory names a network in the settings of its cluster."""
    return f"{network:08x}-0000-4000-8000-000000000000"


def settings_of_cluster(record: ClusterRecord) -> dict[str, Value]:
    """Return the cluster's settings that differ from the platform's defaults, for an inventory."""
    migration = record.migration
    resiliency = record.resiliency
    balancer = record.auto_balancer
    settings: dict[str, Value] = {}
    if migration.simultaneous is not None:
        settings["MaximumParallelMigrations"] = migration.simultaneous
    if migration.smb_limit_share is not None:
        settings["SetSMBBandwidthLimit"] = int(migration.smb_limit_share > 0)
        settings["SMBBandwidthLimitFactor"] = round(migration.smb_limit_share * _BANDWIDTH_PARTS)
    if migration.move_type_threshold is not None:
        settings["MoveTypeThreshold"] = migration.move_type_threshold
    if migration.networks or migration.excludes_all_networks:
        settings["MigrationNetworkOrder"] = ";".join(map(id_of_network, migration.networks))
        others = (network.id for network in record.networks if network.id not in migration.networks)
        settings["MigrationExcludeNetworks"] = ";".join(map(id_of_network, others))
    if resiliency != ResiliencySettings():
        settings["ResiliencyLevel"] = resiliency.level_number
        settings["ResiliencyDefaultPeriod"] = round(resiliency.default_period_seconds)
        settings["QuarantineThreshold"] = resiliency.quarantine_threshold
        settings["QuarantineDuration"] = round(resiliency.quarantine_seconds)
    if record.quorum.preferred_site:
        settings["PreferredSite"] = record.quorum.preferred_site
    if record.affinity.enforces_classes:
        settings["ClusterEnforcedAntiAffinity"] = 1
    if balancer != AutoBalancer():
        settings["AutoBalancerMode"] = next(key for key, mode in BALANCER_MODES.items() if mode is balancer.mode)
        settings["AutoBalancerLevel"] = next(key for key, level in BALANCER_LEVELS.items() if level is balancer.level)
    return settings


def settings_of_host(migration: MigrationSettings) -> dict[str, Value]:
    """Return the settings of each node that differ from the platform's defaults, for an inventory."""
    settings: dict[str, Value] = {}
    if migration.transport is not None:
        settings[_TRANSPORT] = next(key for key, transport in TRANSPORTS.items() if transport is migration.transport)
    if migration.storage_simultaneous is not None:
        settings[_STORAGE_MIGRATIONS] = migration.storage_simultaneous
    return settings
