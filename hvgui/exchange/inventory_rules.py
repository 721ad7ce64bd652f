"""What an inventory says of affinity rules (Get-ClusterAffinityRule) and of the start order (Get-ClusterGroupSet)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from graphlib import CycleError, TopologicalSorter
from typing import TypeVar

from msgspec.structs import replace

from hvgui.cluster.affinity import AffinityRule
from hvgui.cluster.events import Level
from hvgui.cluster.group_sets import GroupSet, GroupSets
from hvgui.cluster.ids import VmId, VolumeId
from hvgui.cluster.profiles import capabilities
from hvgui.cluster.records import ClusterRecord
from hvgui.exchange.enumerations import AFFINITY_KINDS, STARTUP_SETTINGS
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory_file import Value
from hvgui.exchange.powershell_json import PsObject
from hvgui.requests.group_sets import LONGEST_SECONDS

K = TypeVar("K", VmId, VolumeId)
_LONGEST_NAME = 100
_ALL = 4_294_967_295
"""How the cluster writes a StartupCount of all groups."""


def with_rules(record: ClusterRecord, root: PsObject, findings: Findings) -> ClusterRecord:
    """Return the cluster with its affinity rules and sets, limited to objects that exist."""
    features = capabilities(record.profile).features
    roles = {vm.role_name.lower(): vm.id for vm in record.vms if vm.highly_available}
    rules: tuple[AffinityRule, ...] = ()
    sets = GroupSets()
    if features.affinity_rules:
        rules = tuple(_rules(root, roles, _volumes(record, root), findings))
    if features.group_sets:
        sets = without_circles(tuple(_sets(root, roles, findings)), findings)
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


def _named(root: PsObject, section: str, findings: Findings) -> Iterator[tuple[str, PsObject]]:
    """The objects of a section by their names, each name once."""
    taken: set[str] = set()
    for one in root.objects(section):
        name = one.text("Name", longest=_LONGEST_NAME)
        if not name:
            findings.loss(one.where, "This entry has no name. It was left out.")
        elif name.lower() in taken:
            findings.loss(one.where, f"{name} is listed twice. The second one was left out.")
        else:
            taken.add(name.lower())
            yield name, one


def _rules(
    root: PsObject, roles: Mapping[str, VmId], volumes: Mapping[str, tuple[VolumeId, ...]], findings: Findings
) -> Iterator[AffinityRule]:
    for name, one in _named(root, "affinityRules", findings):
        text = one.text("RuleType", longest=40)
        key = text.replace(" ", "").lower()
        kind = AFFINITY_KINDS.get(int(key) if key.isdecimal() else key)
        if kind is None:
            why = f"has the type '{text}', which is unknown" if text else "has no type"
            findings.loss(one.where, f"The affinity rule {name} {why}. It was left out.")
            continue
        members = [member.strip("{}").lower() for member in one.names("Groups")]
        vms = tuple(dict.fromkeys(roles[member] for member in members if member in roles))
        named = tuple(dict.fromkeys(volume for member in members for volume in volumes.get(member, ())))
        if any(member not in roles and member not in volumes for member in members):
            findings.assumed(_OTHER_ROLES, name, Level.WARNING)
        yield AffinityRule(name, kind, vms, named, one.flag("Enabled") is not False)


_OTHER_ROLES = "It names roles that aren't virtual machines of this inventory. These roles were left out."


def _sets(root: PsObject, roles: Mapping[str, VmId], findings: Findings) -> Iterator[GroupSet]:
    taken: set[VmId] = set()
    for name, one in _named(root, "groupSets", findings):
        members = [member.lower() for member in one.names("GroupNames")]
        if any(member not in roles for member in members):
            findings.assumed(_OTHER_ROLES, name, Level.WARNING)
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


def without_circles(sets: tuple[GroupSet, ...], findings: Findings) -> GroupSets:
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
            findings.loss(
                known[name].name, "This set would have to start after itself. Its dependencies were left out."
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
