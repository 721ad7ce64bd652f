"""Extracts the facts of a cluster that are compared between two readings.

A *fact* is a named, plain value of an object, such as `"memory"` of a VM. Values that always fluctuate aren't facts:
loads, uptime, dynamic memory, the size of disk files, and the coordinators of volumes. Labs store facts by these names
and values, so neither may change.

`gaps_of` finds the facts that an inventory lacks, and `facts_of` returns all others.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import RecordFact
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.past_readings import ClusterFacts, Fact, ObjectFacts
from hvgui.cluster.records.snapshots import CheckpointPurpose, shown
from hvgui.cluster.records.sources import Input
from hvgui.cluster.records.storage import DiskKind, LunUse, Volume
from hvgui.cluster.records.storage_pool import Drive
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.sources import Subject, inputs_of, origin_of
from hvgui.cluster.rules.network.switches import switch_name, switch_named
from hvgui.cluster.rules.quorum import model_of
from hvgui.cluster.rules.storage.pool_health import health
from hvgui.cluster.rules.vms.boot_order import boot_order_of
from hvgui.cluster.values.ids import NodeId
from hvgui.exchange.inventory.comparing.setting_facts import (
    CLUSTER_SETTINGS,
    GROUP_SETTINGS,
    HOST_SETTINGS,
    RESOURCE_SETTINGS,
    VM_SETTINGS,
    cluster_settings,
    vm_settings,
)
from hvgui.exchange.inventory.format.powershell_json import PsObject
from hvgui.exchange.inventory.sections.nodes_and_hosts import short_name
from hvgui.exchange.inventory.sections.roles_and_rules import guid_in

_POLICIES = frozenset((*GROUP_SETTINGS, *RESOURCE_SETTINGS))
_ROLE_FACTS = frozenset(("node", "clustered", *_POLICIES))
"""What the cluster knows of a VM whose node didn't answer."""
_HOST_FACTS = frozenset(("windows", "updates", "gpus"))
"""What a node that didn't answer is assumed to have in common with another one."""
_Properties = Mapping[str, tuple[str, ...]]
"""For some facts, the properties that they are read from. If an entry has none of them, the fact wasn't read."""
_CLUSTER_PROPERTIES: _Properties = {
    "heartbeats": ("SameSubnetThreshold",),
    "balancer": ("AutoBalancerMode",),
    **CLUSTER_SETTINGS,
}
_VM_PROPERTIES: _Properties = {
    "name": ("Name", "VMName"),
    "vm state": ("State", "EnabledState"),
    "memory": ("MemoryStartup", "Memory"),
    "dynamic memory": ("DynamicMemoryEnabled", "Memory"),
    "compatibility": ("Processor", "CompatibilityForMigrationEnabled"),
    "adapters": ("NetworkAdapters",),
    "switches": ("NetworkAdapters",),
    **VM_SETTINGS,
}
_FACTS_BY_QUERY = {
    "Get-VMSnapshot": ("checkpoints",),
    "checkpoints": ("checkpoints",),
    "Get-VMDvdDrive": ("iso",),
    "Get-VMIntegrationService": ("services off",),
    "Get-VMNetworkAdapter": ("adapters", "switches"),
    "adapters": ("adapters", "switches"),
    "Get-VMProcessor": ("compatibility",),
    "Get-VMAssignableDevice": ("devices",),
    "Get-VMGpuPartitionAdapter": ("devices",),
}
"""The facts of a VM that are unknown if a query fails. The collector then notes a problem at `node: VM: query`."""
_INPUTS = {
    Input.VM_MEMORY: ("memory", "dynamic memory"),
    Input.VM_PROCESSORS: ("processors",),
    Input.DISK_SIZES: ("disks",),
    Input.NODE_MEMORY: ("memory",),
    Input.NODE_PROCESSORS: ("logical processors", "processor model"),
    Input.LINK_SPEED: ("speed",),
    Input.VOLUME_SIZE: ("size", "used"),
    Input.RELEASE: ("release",),
}
"""The facts that an import has made up if it has guessed an input."""
_SECTIONS = {"volume": "sharedVolumes", "cluster disk": "disks", "network": "networks", "link": "networkInterfaces"}
_NEEDS_SECTION = {
    "groups": ("VM", _POLICIES),
    "faultDomains": ("node", ("place",)),
    "virtualDisks": ("volume", ("health",)),
}


@dataclass(frozen=True)
class Gaps:
    """What wasn't read of a cluster, although its record has a value for it."""

    unread: tuple[str, ...] = ()
    """The kinds of objects, and the nodes, that weren't read at all."""
    of_objects: Mapping[tuple[str, str], frozenset[str]] = field(default_factory=dict)
    """The unread facts by the kind and key of their object. The key `*` stands for all objects of the kind."""


FIRST_STATE = Gaps(
    ("affinity rule",),
    {
        ("cluster", "*"): frozenset((*CLUSTER_SETTINGS, *HOST_SETTINGS)),
        ("VM", "*"): _POLICIES.union(VM_SETTINGS),
        ("drive", "*"): frozenset(("warning",)),
        ("network", "*"): frozenset(("partitioned",)),
    },
)
"""The gaps that are assumed for a reading that is made of a lab's first state. Its import may not have read these."""


def gaps_of(cluster: Cluster, root: PsObject, vm_objects: list[PsObject]) -> Gaps:
    """Return what an inventory doesn't say about the cluster that was made from it."""
    hosts = {short_name(host.text("ComputerName", "Name", "PSComputerName")): host for host in root.objects("hosts")}
    listed = {guid_in(vm.text("Id", "VMId")): vm for vm in vm_objects}
    answered = {*hosts, *(short_name(vm.text("ComputerName", "PSComputerName")) for vm in vm_objects)}
    # The collector writes an empty list for a query that has failed.
    failed = bool(root.raw("problems"))
    unread = [kind for kind, name in _SECTIONS.items() if not root.has(name) or (failed and not root.raw(name))]
    if not root.has("affinityRules"):
        unread.append("affinity rule")
    if not root.has("groupSets"):
        unread.append("group set")
    missing: dict[tuple[str, str], frozenset[str]] = {}
    for node in cluster.nodes.values():
        host = hosts.get(short_name(node.name))
        if host is None or not host.raw("OperatingSystem"):
            missing["node", _key(node.name)] = _HOST_FACTS
        vms = list(cluster.vms_owned_by(node.id))
        if short_name(node.name) not in answered or (vms and not any(vm.guid in listed for vm in vms)):
            unread.append(f"node {_key(node.name)}")
    groups = {group.text("Name").lower(): group for group in root.objects("groups")}
    resources = {resource.text("OwnerGroup").lower(): resource for resource in root.objects("resources")}
    problems = {problem.text("where").casefold() for problem in root.objects("problems")}
    for vm in cluster.vms.values():
        role = vm.role_name.lower()
        role_lacks = _lacking(groups.get(role), GROUP_SETTINGS) | _lacking(resources.get(role), RESOURCE_SETTINGS)
        missing["VM", vm.guid.lower()] = _gaps_of_vm(cluster, vm, listed.get(vm.guid), problems) | role_lacks
    witness = {"witness"} if cluster.quorum.model is None else set()
    missing["cluster", ""] = _lacking(root.child("cluster"), _CLUSTER_PROPERTIES) | witness | _gaps_of_hosts(hosts)
    for section, (kind, facts) in _NEEDS_SECTION.items():
        if not root.raw(section):
            missing[kind, "*"] = frozenset(facts)
    return Gaps(tuple(unread), missing)


def _lacking(entry: PsObject | None, properties: _Properties) -> frozenset[str]:
    return frozenset(fact for fact, names in properties.items() if entry is None or not _has(entry, names))


def _has(entry: PsObject, names: tuple[str, ...]) -> bool:
    for path in names:
        table, _, name = path.rpartition(".")
        owner = entry.child(table) if table else entry
        if owner.has(name):
            return True
    return False


def _gaps_of_hosts(hosts: Mapping[str, PsObject]) -> frozenset[str]:
    """Return the shared settings that no host has reported."""
    return frozenset(HOST_SETTINGS).intersection(*(_lacking(host, HOST_SETTINGS) for host in hosts.values()))


def _gaps_of_vm(cluster: Cluster, vm: VirtualMachine, listed: PsObject | None, problems: set[str]) -> frozenset[str]:
    if listed is None:
        return frozenset(_vm_facts(cluster, vm).facts) - _ROLE_FACTS
    drives = list(listed.objects("HardDrives", "HardDiskDrives"))
    switches = (adapter.text("SwitchName") for adapter in listed.objects("NetworkAdapters"))
    is_read = {
        "stored on": bool(drives) and all(drive.raw("Path") for drive in drives),
        # In place of a switch that no host lists, the import has chosen a network.
        "switches": all(switch_named(cluster, name) for name in switches if name),
    }
    place = f"{listed.text('ComputerName')}: {listed.text('Name')}"
    failed: set[str] = set()
    for query, facts in _FACTS_BY_QUERY.items():
        if f"{place}: {query}".casefold() in problems:
            failed.update(facts)
    return _lacking(listed, _VM_PROPERTIES) | failed | {fact for fact, known in is_read.items() if not known}


def facts_of(cluster: Cluster, gaps: Gaps | None = None, vms: Iterable[VirtualMachine] | None = None) -> ClusterFacts:
    """Return the facts of a cluster, those of VMs last. `vms`: only of these VMs."""
    gaps = gaps or Gaps()
    objects = (
        _cluster_facts(cluster),
        *(_node_facts(cluster, node) for node in cluster.member_nodes),
        *_storage_facts(cluster),
        *_pool_facts(cluster),
        *_network_facts(cluster),
        *_rule_facts(cluster),
        *(_vm_facts(cluster, vm) for vm in (cluster.vms.values() if vms is None else vms)),
    )
    for subject in objects:
        for key in (subject.key, "*"):
            for fact in gaps.of_objects.get((subject.what, key), ()):
                subject.facts.pop(fact, None)
    unread = gaps.unread if source_of(cluster, RecordFact.POOL_DRIVES).is_known else (*gaps.unread, "drive")
    return ClusterFacts(tuple(subject for subject in objects if subject.what not in unread), unread)


def is_use_known(volume: Volume) -> bool:
    """Return whether a volume's use was read. A formatted volume is never empty."""
    return volume.used_bytes > 0


def _key(name: str) -> str:
    return name.casefold()


def _without_guesses(cluster: Cluster, subject: Subject, facts: dict[str, Fact]) -> dict[str, Fact]:
    guessed: set[str] = set()
    for kind in inputs_of(subject):
        origin = origin_of(cluster, kind, subject) if kind in _INPUTS else None
        if origin and origin.source.is_guess:
            guessed.update(_INPUTS[kind])
    return {fact: value for fact, value in facts.items() if fact not in guessed}


def _named(kind: str, name: str, facts: dict[str, Fact], *parts_of: str) -> ObjectFacts:
    return ObjectFacts(kind, _key(name), name, facts, tuple(map(_key, parts_of)))


def _cluster_facts(cluster: Cluster) -> ObjectFacts:
    quorum = cluster.quorum
    heartbeat = cluster.heartbeat
    facts: dict[str, Fact] = {
        "release": cluster.profile.name.replace("R2 (article)", "2008 R2"),
        "witness": (model_of(cluster).value, quorum.witness_share or quorum.cloud_account),
        "heartbeats": (str(heartbeat.same_subnet_threshold), str(heartbeat.same_subnet_delay_ms)),
        "balancer": cluster.auto_balancer.mode.value,
        **cluster_settings(cluster),
    }
    return ObjectFacts("cluster", "", cluster.name, _without_guesses(cluster, cluster.profile, facts))


def _node_facts(cluster: Cluster, node: Node) -> ObjectFacts:
    facts: dict[str, Fact] = {
        "node state": node.state.value,
        "memory": node.memory_bytes,
        "logical processors": node.processor.logical,
        "processor model": node.processor.model,
        "windows": node.installation.release,
        "updates": tuple(sorted(node.installation.updates)),
        "vote": int(node.may_vote),
        "live migrations": node.live_migrations or 0,
        "place": node.place,
        "storage maintenance": int(node.id in cluster.pool.in_maintenance),
        "gpus": (str(node.gpu_count), str(node.gpu_partitions)),
    }
    # Every Windows lists some update, so none means that they weren't read.
    optional = ("windows", "updates", "live migrations")
    facts = {fact: value for fact, value in facts.items() if value or fact not in optional}
    if node.numa_nodes:
        facts["numa nodes"] = len(node.numa_nodes)
    if node.numa_spanning is not None:
        facts["numa spanning"] = int(node.numa_spanning)
    return _named("node", node.name, _without_guesses(cluster, node, facts))


def _storage_facts(cluster: Cluster) -> Iterator[ObjectFacts]:
    states = {} if source_of(cluster, RecordFact.POOL_DRIVES).is_guess else health(cluster)
    for volume in cluster.volumes.values():
        facts: dict[str, Fact] = {"size": volume.size_bytes, "volume state": volume.state.value}
        if is_use_known(volume):
            facts["used"] = volume.used_bytes
        if volume.lun in states and (in_pool := cluster.pool.volume(volume.lun)):
            facts["health"] = states[volume.lun].value
            if not cluster.pool.assumed:
                facts["resiliency"] = in_pool.resiliency.value
        yield _named("volume", volume.name, _without_guesses(cluster, volume, facts))
    passed_through = {disk.lun for vm in cluster.vms.values() for disk in vm.disks if disk.kind is DiskKind.PHYSICAL}
    for lun in cluster.luns.values():
        if lun.use is not LunUse.SHARED_VOLUME and lun.id not in passed_through:
            yield _named("cluster disk", lun.name, {"size": lun.size_bytes})


def _pool_facts(cluster: Cluster) -> Iterator[ObjectFacts]:
    pool = cluster.pool
    if not pool.exists:
        return
    size = sum(drive.size_bytes for drive in pool.drives)
    is_assumed = source_of(cluster, RecordFact.POOL_DRIVES).is_guess
    drives = (str(len(pool.drives)), str(size), "assumed" if is_assumed else "")
    yield ObjectFacts("pool", "", cluster.sans[pool.san].name, {"drives": drives})
    for key, name, drive in named_drives(cluster):
        facts: dict[str, Fact] = {"drive state": drive.state.value, "warning": drive.warning, "size": drive.size_bytes}
        if drive.serial:
            facts["serial"] = drive.serial
        yield ObjectFacts("drive", key, name, facts, (_key(f"node {cluster.nodes[drive.node].name}"),))


def named_drives(cluster: Cluster) -> Iterator[tuple[str, str, Drive]]:
    """Yield the key, the name and the record of each drive in the pool."""
    drives = cluster.pool.drives
    # The numbers shift when a drive is taken out.
    has_serials = len({drive.serial for drive in drives} - {""}) == len(drives)
    for drive in drives:
        name = f"{drive.number} of {cluster.nodes[drive.node].name}"
        yield _key(drive.serial if has_serials else name), name, drive


def _network_facts(cluster: Cluster) -> Iterator[ObjectFacts]:
    for network in cluster.networks.values():
        is_partitioned = bool(network.partition) or network.is_reported_partitioned
        yield _named("network", network.name, {"role": int(network.role), "partitioned": int(is_partitioned)})
    for link in cluster.links.values():
        node = cluster.nodes[link.node]
        name = cluster.networks[link.network].name
        # The links of a node that is down only repeat that.
        facts: dict[str, Fact] = {"up": int(link.up)} if node.is_up else {}
        if link.up:
            facts |= _without_guesses(cluster, link, {"speed": round(link.bytes_per_second)})
        if node.is_member:
            yield _named("link", f"{node.name} to {name}", facts, f"node {node.name}", f"network {name}")


def _rule_facts(cluster: Cluster) -> Iterator[ObjectFacts]:
    for rule in cluster.affinity.rules:
        members = tuple(sorted(cluster.vms[vm].name for vm in rule.vms if vm in cluster.vms))
        yield _named("affinity rule", rule.name, {"members": members, "enabled": int(rule.enabled)})


def _kept_checkpoint_names(vm: VirtualMachine) -> Iterator[str]:
    """Those of backups and of Hyper-V Replica come and go by themselves. Health finds one that was left behind."""
    passing = (CheckpointPurpose.BACKUP, CheckpointPurpose.RECOVERY_POINT)
    return (checkpoint.name for checkpoint in shown(vm.snapshots) if checkpoint.purpose not in passing)


def _read_hardware(vm: VirtualMachine) -> dict[str, Fact]:
    facts: dict[str, Fact] = {}
    if vm.dvd_slots is not None:
        facts["dvd drives"] = len(vm.dvd_slots)
    if vm.are_controllers_read:
        facts["scsi controllers"] = vm.scsi_controller_count
    if vm.allows_nesting is not None:
        facts["nesting"] = int(vm.allows_nesting)
    if vm.automatic_checkpoints is not None:
        facts["automatic checkpoints"] = int(vm.automatic_checkpoints)
    if vm.reported.is_boot_order_read:
        facts["boot order"] = tuple(device.value for device in boot_order_of(vm))
    if not vm.guest.is_system_assumed:
        facts["guest system"] = vm.guest.system
    return facts


def _vm_facts(cluster: Cluster, vm: VirtualMachine) -> ObjectFacts:
    def names(nodes: tuple[NodeId, ...]) -> tuple[str, ...]:
        return tuple(cluster.nodes[node].name for node in nodes if node in cluster.nodes)

    memory = vm.memory.settings
    node = cluster.nodes[vm.owner].name
    volumes = {cluster.volumes[disk.volume].name for disk in vm.disks if disk.volume in cluster.volumes}
    switches = []
    for adapter in vm.adapters:
        switch = switch_name(cluster, adapter) or "none"
        switches.append(f"{switch} (VLAN {adapter.vlan})" if adapter.vlan else switch)
    facts: dict[str, Fact] = {
        "node": node,
        "name": vm.name,
        "vm state": vm.state.value,
        "clustered": int(vm.highly_available),
        "processors": vm.vcpus,
        "memory": memory.startup_bytes,
        "dynamic memory": (str(memory.least_bytes), str(memory.most_bytes)) if memory.dynamic else (),
        "disks": (str(len(vm.disks)), str(sum(disk.size_bytes for disk in vm.disks))),
        "stored on": tuple(sorted(volumes)),
        "adapters": len(vm.adapters),
        "switches": tuple(sorted(switches)),
        "iso": vm.dvd.path if vm.dvd else "",
        "checkpoints": tuple(sorted(_kept_checkpoint_names(vm))),
        "compatibility": int(vm.processor_compatibility),
        "devices": len(vm.devices),
        **vm_settings(vm),
        **_read_hardware(vm),
    }
    if vm.version:
        facts["version"] = f"{vm.version:.1f}"
    if vm.highly_available:
        possible = names(vm.possible_owners or ())
        facts |= {
            "priority": int(vm.priority),
            "preferred owners": names(vm.preferred_owners),
            "possible owners": () if len(possible) == len(cluster.nodes) else tuple(sorted(possible)),
            "anti-affinity": tuple(sorted(vm.anti_affinity)),
        }
    if vm.unread_memory is not None:
        del facts["memory"], facts["dynamic memory"]
    # Only its node knows of a VM that isn't clustered.
    parts_of = () if vm.highly_available else (_key(f"node {node}"),)
    return ObjectFacts("VM", vm.guid.lower(), vm.name, _without_guesses(cluster, vm, facts), parts_of)
