"""Writes a cluster as an inventory, in the format of the collector.

Used by trainers who hand out a cluster as if it were real, and by the import tests. Values that inventories don't
contain (memory regions, clients, SAN speed) aren't written. Of the loads, only the averages of CPU and memory are.
"""

import uuid
from bisect import bisect_left
from collections.abc import Sequence
from datetime import UTC, datetime

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import BadState, RecordFact, Topic
from hvgui.cluster.records.network import Link, SwitchKind
from hvgui.cluster.records.nodes import DrainState, InstallationOption, Node, NodeState
from hvgui.cluster.records.quorum import QuorumModel
from hvgui.cluster.records.snapshots import Snapshot, by_id, shown, shown_parent
from hvgui.cluster.records.storage import Controller, DiskKind, LunUse, VirtualDisk, Volume, VolumeState
from hvgui.cluster.records.vm_settings import LoadCurve, MoveType, NetworkAdapter
from hvgui.cluster.records.vms import Failback, FailoverPolicy, VirtualMachine, VmState
from hvgui.cluster.records.windows_events import LogExcerpt
from hvgui.cluster.rules.knowledge.facts import source_of
from hvgui.cluster.rules.knowledge.gaps import open_gaps
from hvgui.cluster.rules.knowledge.record_fact_sources import may_lack_components
from hvgui.cluster.rules.knowledge.sources import has_assumed_reserve
from hvgui.cluster.rules.network.switches import every_switch, switch_name
from hvgui.cluster.rules.quorum import model_of, witness_lun
from hvgui.cluster.rules.reported_faults import vms_with
from hvgui.cluster.rules.storage.volume_space import StoragePlace, known_room
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.exchange.inventory.format.powershell_json import Value
from hvgui.exchange.inventory.gaps_and_faults.last_known import last_known_marks
from hvgui.exchange.inventory.gaps_and_faults.parts import WRITTEN_BY_HVGUI
from hvgui.exchange.inventory.gaps_and_faults.writing import gap_sections
from hvgui.exchange.inventory.history.incident_logs import INCIDENT_LOGS, excerpt_table
from hvgui.exchange.inventory.reading import FORMAT_NAME, FORMAT_VERSION
from hvgui.exchange.inventory.sections.base_images import images_table
from hvgui.exchange.inventory.sections.boot_orders import boot_order_table
from hvgui.exchange.inventory.sections.checkpoint_files import kept_parents_table
from hvgui.exchange.inventory.sections.guest_reports import guest_report_table, special_vlans_table
from hvgui.exchange.inventory.sections.hardware import if_read, membership_table, numa_table, vm_hardware_table
from hvgui.exchange.inventory.sections.hidden_files import with_sizes_as_read
from hvgui.exchange.inventory.sections.host_needs import host_needs_table, host_resources_table, parent_table
from hvgui.exchange.inventory.sections.networks_and_switches import host_networks_table
from hvgui.exchange.inventory.sections.node_drives import drives_table, shares_section
from hvgui.exchange.inventory.sections.nodes_and_hosts import (
    devices_table,
    fault_domains_table,
    gpus_table,
    isolation_table,
    storage_systems_table,
)
from hvgui.exchange.inventory.sections.replica_and_backup import chain_table, protection_sections, protection_table
from hvgui.exchange.inventory.sections.role_reports import IS_UNLISTED
from hvgui.exchange.inventory.sections.roles_and_rules import (
    id_of_network,
    rules_table,
    sets_table,
    settings_of_cluster,
    settings_of_host,
)
from hvgui.exchange.inventory.sections.standalone import CLUSTER_SECTIONS, STANDALONE
from hvgui.exchange.inventory.sections.storage_pool import pool_sections
from hvgui.exchange.inventory.sections.unopened_files import unopened_file_problems
from hvgui.exchange.inventory.sections.virtual_machines import storage_pause_table, vm_settings_table
from hvgui.requests.failover.failover_policy import MOVE_TYPES

_LEVELS = {"2012 R2": 8, "2016": 9, "2019": 10, "2022": 11, "2025": 12}
_VERSIONS = {
    "R2 (article)": "6.1.7600",
    "2008 R2": "6.1.7600",
    "2008 R2 SP1": "6.1.7601",
    "2012 R2": "6.3.9600",
    "2016": "10.0.14393",
    "2019": "10.0.17763",
    "2022": "10.0.20348",
    "2025": "10.0.26100",
}
_FULL_SKU = 8
_CORE_SKU = 12
"""Datacenter, installed in full and as Server Core."""
_NODE_STATES = {NodeState.UP: 0, NodeState.DOWN: 1, NodeState.PAUSED: 2, NodeState.JOINING: 3}
_VM_STATES: dict[VmState, int | str] = {
    VmState.RUNNING: 2,
    VmState.OFF: 3,
    VmState.STOPPING: 4,
    VmState.SAVED: 6,
    VmState.PAUSED: 9,
    VmState.STARTING: 10,
    VmState.SAVING: 32773,
    VmState.RESTORING: 32777,
    VmState.PAUSED_CRITICAL: "PausedCritical",
    VmState.CRITICAL: "RunningCritical",
}
_DISK_KINDS = {DiskKind.FIXED: 2, DiskKind.DYNAMIC: 3, DiskKind.DIFFERENCING: 4}
_VM_GROUP_TYPE = 111
_ONLINE = 2
_OFFLINE = 3
_FAILED = 4
"""States of a resource."""
_UNSET = 4_294_967_295
"""The value that the cluster reports for a number that isn't set."""
_QUORUM_TYPES = {
    QuorumModel.NODE_MAJORITY: "NodeMajority",
    QuorumModel.NODE_AND_DISK: "NodeAndDiskMajority",
    QuorumModel.NODE_AND_SHARE: "NodeAndFileShareMajority",
    QuorumModel.DISK_ONLY: "DiskOnly",
    QuorumModel.NODE_AND_CLOUD: "NodeAndCloudMajority",
}


def inventory_of(
    record: ClusterRecord, collected: datetime | None = None, logs: Sequence[LogExcerpt] = ()
) -> dict[str, Value]:
    """Return the cluster as the JSON value of an inventory file. `collected` defaults to now."""
    moment = collected or datetime.now(UTC)
    names = _role_names(record)
    cluster = Cluster(record)
    clustered = [(vm, names[vm.id]) for vm in record.vms if vm.id in names]
    members = [node for node in record.nodes if node.is_member]
    locked = vms_with(cluster, BadState.ROLE_LOCKED)
    old_hosts = last_known_marks(record.gaps, Topic.NODE)
    old_vms = last_known_marks(record.gaps, Topic.VMS)
    inventory: dict[str, Value] = {
        "format": FORMAT_NAME,
        "version": FORMAT_VERSION,
        "collected": moment.isoformat(),
        "collector": WRITTEN_BY_HVGUI,
        "problems": unopened_file_problems(cluster),
        "cluster": {
            "Name": record.name,
            "Domain": record.domain,
            "ClusterFunctionalLevel": _LEVELS.get(record.profile.name),
            **({"S2DEnabled": 1} if any(san.is_pool for san in record.sans) else {}),
            **_cluster_settings(record),
            **settings_of_cluster(record),
        },
        "quorum": _quorum(cluster),
        "nodes": [_member(record, node) for node in members],
        "hosts": [
            _host(record, node)
            | {"Switches": _switches(cluster, node.id)}
            | drives_table(cluster, node)
            | old_hosts.get(node.id, {})
            for node in members
        ],
        "groups": [
            *(_group(record, vms, role, is_locked=vms[0].id in locked) for role, vms in _by_role(clustered).items()),
            *map(_other_group, record.gaps.other_roles),
        ],
        "resources": [*(_resource(record, vm, role) for vm, role in clustered), *_pass_through_resources(clustered)],
        "sharedVolumes": [_shared_volume(record, volume) for volume in record.volumes if not volume.share],
        **shares_section(cluster),
        "faultDomains": fault_domains_table(record.nodes),
        "storageSystems": storage_systems_table(record),
        "affinityRules": rules_table(record, names),
        "groupSets": sets_table(record, names),
        "disks": _disks(record, cluster),
        **pool_sections(cluster),
        **protection_sections(record.vms, moment),
        "networks": [
            {
                "Name": network.name,
                "Id": id_of_network(network.id),
                "Role": int(network.role),
                "Address": network.address,
                "Metric": network.metric,
                "State": 2 if network.partition or network.is_reported_partitioned else 3,
            }
            for network in record.networks
        ],
        "networkInterfaces": [_interface(record, link) for link in record.links if cluster.nodes[link.node].is_member],
        "vms": [
            _vm(record, cluster, vm)
            | {"NetworkAdapters": _vm_adapters(cluster, vm, vm.adapters)}
            | protection_table(vm, moment)
            | old_vms.get(vm.id, {})
            | ({IS_UNLISTED: True} if vm.is_unlisted else {})
            for vm in record.vms
        ],
        **gap_sections(cluster),
    }
    if record.is_standalone:
        inventory = {section: value for section, value in inventory.items() if section not in CLUSTER_SECTIONS}
        inventory[STANDALONE] = True
    if logs:
        inventory[INCIDENT_LOGS] = [excerpt_table(excerpt) for excerpt in logs]
    return inventory


def _node(record: ClusterRecord, node: NodeId) -> Node:
    return record.nodes[bisect_left(record.nodes, node, key=lambda other: other.id)]


def _node_name(record: ClusterRecord, node: NodeId) -> str:
    return _node(record, node).name


# Each function below returns one object or section of the inventory, with the properties that its cmdlet has.
def _cross_site_heartbeat(record: ClusterRecord) -> dict[str, Value]:
    heartbeat = record.heartbeat
    if not record.profile.failures.preferred_site:
        return {}
    return {"CrossSiteDelay": heartbeat.cross_site_delay_ms, "CrossSiteThreshold": heartbeat.cross_site_threshold}


def _cluster_settings(record: ClusterRecord) -> dict[str, Value]:
    heartbeat = record.heartbeat
    return {
        **({} if record.gaps.update_run is None else {"UpdateRun": record.gaps.update_run.value}),
        "DynamicQuorum": int(record.profile.features.dynamic_quorum),
        "SameSubnetDelay": heartbeat.same_subnet_delay_ms,
        "SameSubnetThreshold": heartbeat.same_subnet_threshold,
        "CrossSubnetDelay": heartbeat.cross_subnet_delay_ms,
        "CrossSubnetThreshold": heartbeat.cross_subnet_threshold,
        **_cross_site_heartbeat(record),
    }


def _quorum(cluster: Cluster) -> dict[str, Value]:
    """Return the output of Get-ClusterQuorum, which is empty if the lab has only assumed its model."""
    if any(gap.topic is Topic.QUORUM for gap in open_gaps(cluster)):
        return {}
    settings = cluster.quorum
    model = model_of(cluster)
    lun = witness_lun(cluster)
    witness: dict[str, Value] = {"QuorumResource": None}
    state = _ONLINE if settings.share_up else _FAILED
    if model.needs_disk and lun is not None:
        witness = {"QuorumResource": cluster.luns[lun].name}
    elif model is QuorumModel.NODE_AND_CLOUD:
        witness = {"QuorumResource": "Cloud Witness", "AccountName": settings.cloud_account or None, "State": state}
    elif model is QuorumModel.NODE_AND_SHARE:
        witness = {"QuorumResource": "File Share Witness", "SharePath": settings.witness_share or None, "State": state}
    return {"QuorumType": _QUORUM_TYPES[model], **witness}


def _member(record: ClusterRecord, node: Node) -> dict[str, Value]:
    dynamic = record.profile.features.dynamic_quorum
    return {
        "Name": node.name,
        "Id": str(node.id + 1),
        "State": _NODE_STATES.get(node.state, "Isolated"),
        "NodeWeight": int(node.may_vote if dynamic else node.has_vote),
        "DynamicWeight": int(node.has_vote),
        "Manufacturer": node.manufacturer,
        "Model": node.model,
        **({"DrainStatus": "Failed"} if node.drain is DrainState.FAILED else {}),
        **isolation_table(node),
    }


def _host(record: ClusterRecord, node: Node) -> dict[str, Value]:
    processor = node.processor
    socket: dict[str, Value] = {
        "Name": processor.model,
        "Manufacturer": {"Intel": "GenuineIntel", "AMD": "AuthenticAMD"}.get(processor.vendor, processor.vendor),
        "NumberOfCores": processor.cores_per_socket,
        "NumberOfLogicalProcessors": processor.logical // processor.sockets,
        "SecondLevelAddressTranslationExtensions": processor.slat,
    }
    return {
        "ComputerName": node.name,
        "ComputerSystem": {"Domain": node.domain, "TotalPhysicalMemory": node.memory_bytes, **membership_table(node)},
        "OperatingSystem": _operating_system(record, node),
        "Updates": [{"HotFixID": update} for update in node.installation.updates],
        "Processors": [socket for _ in range(processor.sockets)],
        "VMHost": {
            "LogicalProcessorCount": processor.logical,
            "MemoryCapacity": node.memory_bytes,
            "MaximumVirtualMachineMigrations": node.live_migrations,
            **settings_of_host(record.migration),
            **if_read("NumaSpanningEnabled", node.numa_spanning),
            **if_read("VirtualHardDiskPath", node.default_disk_folder or None),
            **if_read("VirtualMachinePath", node.default_vm_folder or None),
        },
        "Adapters": [_adapter(record, link) for link in record.links if link.node == node.id],
        **({} if has_assumed_reserve(node) else {"HostReserve": node.root_reserve_bytes}),
        **({"OwnCpuPercent": round(100 * node.own_load_share, 2)} if node.own_load_processors else {}),
        **gpus_table(node),
        **numa_table(node),
        **host_resources_table(node),
        **host_networks_table(record, node),
    }


def _operating_system(record: ClusterRecord, node: Node) -> dict[str, Value]:
    installed = node.installation
    of_release: dict[str, Value] = {"Version": _VERSIONS.get(record.profile.name)}
    if record.profile.is_desktop:
        of_release = {"Version": f"10.0.{record.profile.desktop_build}", "InstallationType": "Client"}
    return {
        **of_release,
        "Caption": f"Microsoft {installed.system}" if installed.system else None,
        "SystemDrive": node.system_drive,
        "CSDVersion": installed.service_pack or None,
        "OSArchitecture": "32-bit" if installed.architecture == "x86" else "64-bit",
        "OperatingSystemSKU": _CORE_SKU if installed.option is InstallationOption.CORE else _FULL_SKU,
    }


def _adapter(record: ClusterRecord, link: Link) -> dict[str, Value]:
    gateway = record.networks[link.network].has_gateway
    return {
        "Description": link.adapter,
        "IPAddress": [link.address],
        "DefaultIPGateway": [link.address.rpartition(".")[0] + ".1"] if gateway else [],
        "Speed": round(link.bytes_per_second * 8),
    }


def _other_group(name: str) -> Value:
    return {"Name": name, "GroupType": "Unknown"}


def _by_role(clustered: list[tuple[VirtualMachine, str]]) -> dict[str, list[VirtualMachine]]:
    by_role: dict[str, list[VirtualMachine]] = {}
    for vm, role in clustered:
        by_role.setdefault(role, []).append(vm)
    return by_role


def _group(record: ClusterRecord, vms: list[VirtualMachine], role: str, *, is_locked: bool) -> dict[str, Value]:
    vm = vms[0]
    return {
        "Name": role,
        "GroupType": _VM_GROUP_TYPE,
        "OwnerNode": _node_name(record, vm.owner),
        "State": _group_state(vms),
        "Priority": int(vm.priority),
        "PreferredOwners": [_node_name(record, node) for node in vm.preferred_owners],
        "AntiAffinityClassNames": list(vm.anti_affinity),
        "ResiliencyPeriod": round(vm.resiliency_seconds),
        "PreferredSite": vm.preferred_site,
        "LockedFromMoving": int(is_locked),
        **_failover(vm.failover),
    }


def _group_state(vms: list[VirtualMachine]) -> int:
    """Return the number of Online, Failed, PartialOnline or Offline. Groups have other numbers than resources."""
    if all(vm.state.holds_memory for vm in vms):
        return 0
    if any(vm.is_failed for vm in vms):
        return 2
    return 3 if any(vm.state.holds_memory for vm in vms) else 1


def _failover(policy: FailoverPolicy) -> dict[str, Value]:
    in_hours = policy.failback is Failback.BETWEEN_HOURS
    return {
        "FailoverThreshold": _UNSET if policy.most_failures is None else policy.most_failures,
        "FailoverPeriod": policy.period_hours,
        "AutoFailbackType": int(policy.failback is not Failback.PREVENT),
        "FailbackWindowStart": policy.from_hour if in_hours else _UNSET,
        "FailbackWindowEnd": policy.to_hour if in_hours else _UNSET,
    }


def _resource(record: ClusterRecord, vm: VirtualMachine, role: str) -> dict[str, Value]:
    possible = vm.possible_owners
    if possible is None:
        possible = tuple(node.id for node in record.nodes if node.is_member)
    state = _ONLINE if vm.state.holds_memory else _OFFLINE
    if vm.is_failed and vm.reported.role.is_shared:
        state = _FAILED  # Its group doesn't tell which of the VMs has failed.
    return {
        "Name": f"Virtual Machine {vm.name}",
        "ResourceType": "Virtual Machine",
        "OwnerGroup": role,
        "OwnerNode": _node_name(record, vm.owner),
        "State": state,
        "VmId": vm.guid,
        "OtherResources": vm.reported.role.other_resources,
        "PossibleOwners": [_node_name(record, node) for node in possible],
        "ConfigurationOwners": [_node_name(record, node) for node in possible],
        **({} if vm.move_type is MoveType.LIVE else {"DefaultMoveType": MOVE_TYPES[vm.move_type]}),
    }


def _pass_through_resources(clustered: list[tuple[VirtualMachine, str]]) -> list[Value]:
    """Return a resource for each pass-through disk, which fails over with its role."""
    return [
        {"Name": disk.name, "ResourceType": "Physical Disk", "OwnerGroup": role}
        for vm, role in clustered
        for disk in vm.disks
        if disk.kind is DiskKind.PHYSICAL
    ]


def _role_names(record: ClusterRecord) -> dict[VmId, str]:
    """Return the name of each role. Role names must be unique, so a duplicate name gets the VM's ID added."""
    names: dict[VmId, str] = {}
    first_by_name: dict[str, VirtualMachine] = {}
    for vm in record.vms:
        if vm.highly_available:
            first = first_by_name.setdefault(vm.role_name.lower(), vm)
            is_shared = vm.reported.role.is_shared and first.reported.role.is_shared and first.owner == vm.owner
            names[vm.id] = first.role_name if first is vm or is_shared else f"{vm.role_name} {vm.guid}"
    return names


def _file_system(record: ClusterRecord, volume: Volume) -> dict[str, Value]:
    """Return a volume's file system as Windows gives it. 2008 R2 has no CSVFS."""
    if not record.profile.functional_level:
        return {"FileSystem": volume.file_system.value} if volume.file_system else {}
    if volume.file_system is None:
        return {"FileSystem": "CSVFS"}
    return {"FileSystem": "CSVFS", "FileSystemType": f"CSVFS_{volume.file_system.value}"}


def _shared_volume(record: ClusterRecord, volume: Volume) -> dict[str, Value]:
    part: dict[str, Value] = {
        "FriendlyVolumeName": volume.path,
        "MaintenanceMode": volume.state is VolumeState.MAINTENANCE,
        "RedirectedAccess": volume.state is VolumeState.REDIRECTED,
        "Partition": {
            **_file_system(record, volume),
            "Size": volume.size_bytes,
            "FreeSpace": volume.size_bytes - volume.used_bytes,
            "UsedSpace": volume.used_bytes,
        },
    }
    return {
        "Name": next(lun.name for lun in record.luns if lun.id == volume.lun),
        "OwnerNode": _node_name(record, volume.coordinator),
        "State": _OFFLINE if volume.state is VolumeState.OFFLINE else _ONLINE,
        "SharedVolumeInfo": [part],
    }


def _disks(record: ClusterRecord, cluster: Cluster) -> list[Value]:
    """Return the LUNs without a shared volume. One that is passed through is written as its VM's disk instead."""
    passed = {disk.lun for vm in record.vms for disk in vm.disks if disk.kind is DiskKind.PHYSICAL}
    return [
        {
            "Name": lun.name,
            "OwnerGroup": "Cluster Group" if lun.use is LunUse.WITNESS else "Available Storage",
            "OwnerNode": None if lun.owner is None else _node_name(record, lun.owner),
            "Size": lun.size_bytes,
            "FreeSpace": known_room(cluster, StoragePlace(lun=lun.id)),
            "State": _ONLINE if lun.up else _FAILED,
            "IsWitness": lun.use is LunUse.WITNESS,
            "Paths": _paths_on(record, lun.id),
        }
        for lun in record.luns
        if lun.use is not LunUse.SHARED_VOLUME and lun.id not in passed
    ]


def _paths_on(record: ClusterRecord, lun: int) -> list[Value]:
    """Return the drive letters of the files on a LUN."""
    paths = (disk.path for vm in record.vms for disk in vm.disks if disk.lun == lun)
    return [*sorted({path[:2] for path in paths if path[1:2] == ":"})]


def _interface(record: ClusterRecord, link: Link) -> dict[str, Value]:
    node = _node_name(record, link.node)
    network = record.networks[link.network].name
    return {
        "Name": f"{node} - {link.adapter}",
        "Node": node,
        "Network": network,
        "Adapter": link.adapter,
        "Address": link.address,
        "State": 3 if link.up else 2,
    }


def _vm(record: ClusterRecord, cluster: Cluster, vm: VirtualMachine) -> dict[str, Value]:
    settings = vm.memory.settings
    percent = 100 * min(1.0, vm.load.cpu.usual)
    percent_of_host = 0
    if vm.is_running:
        percent_of_host = round(percent * vm.vcpus / _node(record, vm.owner).processor.logical)
    return {
        "ComputerName": _node_name(record, vm.owner),
        "Name": vm.name,
        "Id": vm.guid,
        "State": _VM_STATES[vm.state],
        "Generation": vm.generation,
        "ProcessorCount": vm.vcpus,
        "CPUUsage": percent_of_host,
        "CpuPercent": round(percent, 2),
        "MemoryStartup": settings.startup_bytes,
        "MemoryMinimum": settings.minimum_bytes,
        "MemoryMaximum": settings.maximum_bytes,
        "MemoryAssigned": vm.assigned_bytes,
        "MemoryDemand": _demand_bytes(vm, vm.load.memory),
        "DynamicMemoryEnabled": settings.dynamic,
        "Memory": {"Buffer": settings.buffer_percent, "Priority": settings.weight // 100},
        "Processor": {
            "CompatibilityForMigrationEnabled": vm.processor_compatibility,
            **({"CompatibilityForMigrationMode": "MinimumFeatureSet"} if vm.minimum_features else {}),
            "RelativeWeight": vm.scheduling.weight,
            "Reserve": vm.scheduling.reserve_percent,
            "Maximum": vm.scheduling.limit_percent,
            **if_read("ExposeVirtualizationExtensions", vm.allows_nesting),
        },
        "IsClustered": vm.highly_available,
        "IntegrationServicesVersion": "6.1.7601.17514" if vm.guest.integration_components else "",
        "Heartbeat": _heartbeat(vm),
        **({} if vm.guest.is_system_assumed else {"GuestSystem": vm.guest.system}),
        "Notes": vm.notes,
        **vm_settings_table(vm),
        **storage_pause_table(vm),
        **_version_and_checkpoint_type(vm),
        **boot_order_table(vm),
        **devices_table(vm),
        **host_needs_table(vm),
        **vm_hardware_table(vm),
        **guest_report_table(vm.reported),
        **({"GuestIsDomainController": True} if vm.guest.is_domain_controller else {}),
        **({"GuestIsDomainController": False} if vm.guest.is_no_controller else {}),
        **({"ReplicationMode": "Replica"} if vm.is_replica else {}),
        **_checkpoints(cluster, vm),
        "HardDrives": [_vm_drive(cluster, vm, disk) for disk in vm.disks],
        **({"HasNoHardDrives": True} if _is_known_to_lack_disks(cluster, vm) else {}),
    }


def _is_known_to_lack_disks(cluster: Cluster, vm: VirtualMachine) -> bool:
    return not vm.disks and not source_of(cluster, RecordFact.DISK_LIST, vm).is_guess


def _heartbeat(vm: VirtualMachine) -> str:
    if vm.guest.integration_components and not may_lack_components(vm):
        return "OkApplicationsUnknown"
    return "NoContact"


def written_checkpoint_id(vm: VirtualMachine, checkpoint: Snapshot) -> str:
    """Return the ID that an inventory gives a checkpoint. One that was taken in a lab gets a made-up one."""
    return checkpoint.guid or str(uuid.uuid5(uuid.NAMESPACE_OID, f"{vm.guid} {checkpoint.id}"))


def _checkpoints(cluster: Cluster, vm: VirtualMachine) -> dict[str, Value]:
    def guid(snapshot: int) -> str | None:
        shown_id = shown_parent(vm.snapshots, snapshot)
        if shown_id:
            return written_checkpoint_id(vm, by_id(vm.snapshots)[shown_id])
        return None

    listed: list[Value] = [
        {
            "Name": checkpoint.name,
            "Id": guid(checkpoint.id),
            "ParentSnapshotId": guid(checkpoint.parent),
            "CreationTime": checkpoint.created or None,
            "State": _VM_STATES[VmState.SAVED if checkpoint.memory_bytes else VmState.OFF],
            **_checkpoint_settings(cluster, vm, checkpoint),
            **({} if checkpoint.purpose is None else {"SnapshotType": checkpoint.purpose.value}),
            **({"IsAutomaticCheckpoint": True} if checkpoint.is_automatic else {}),
            "HardDrives": [_checkpoint_drive(vm, disk, checkpoint.parent) for disk in checkpoint.disks],
        }
        for checkpoint in shown(vm.snapshots)
    ]
    if listed or vm.protection.chains or vm.reported.are_checkpoints_read:
        return {"ParentSnapshotId": guid(vm.current_snapshot), "Checkpoints": listed}
    return {}


def _checkpoint_settings(cluster: Cluster, vm: VirtualMachine, checkpoint: Snapshot) -> dict[str, Value]:
    """Return the settings that are known to be a checkpoint's own."""
    table: dict[str, Value] = {}
    if not checkpoint.are_vcpus_assumed:
        table["ProcessorCount"] = checkpoint.vcpus
    if checkpoint.is_memory_known:
        memory = checkpoint.memory.settings
        table["MemoryStartup"] = memory.startup_bytes
        table["MemoryMinimum"] = memory.least_bytes
        table["MemoryMaximum"] = memory.most_bytes
        table["DynamicMemoryEnabled"] = memory.dynamic
    if checkpoint.held is not None:
        table["NetworkAdapters"] = _vm_adapters(cluster, vm, checkpoint.held.adapters)
    return table


def _version_and_checkpoint_type(vm: VirtualMachine) -> dict[str, Value]:
    table: dict[str, Value] = {}
    if vm.version:
        table["Version"] = f"{vm.version:.1f}"
    if vm.checkpoints is not None:
        table["CheckpointType"] = vm.checkpoints.value.title().replace(" ", "")
    if vm.automatic_checkpoints is not None:
        table["AutomaticCheckpointsEnabled"] = vm.automatic_checkpoints
    return table


def _vm_adapters(cluster: Cluster, vm: VirtualMachine, adapters: tuple[NetworkAdapter, ...]) -> list[Value]:
    return [
        {
            "Name": adapter.name,
            **if_read("Id", adapter.real_id or None),
            "MacAddress": adapter.mac.replace("-", ""),
            "SwitchName": switch_name(cluster, adapter),
            "VlanId": adapter.vlan,
            **({} if adapter.vlan else special_vlans_table(vm.reported)),
            "IsLegacy": adapter.legacy,
            **({} if adapter.protected else {"ClusterMonitored": False}),
            **({"DynamicMacAddressEnabled": False} if adapter.static_mac else {}),
        }
        for adapter in adapters
    ]


def _switches(cluster: Cluster, node: NodeId) -> list[Value]:
    return [
        {
            "Name": switch.name,
            "SwitchType": switch.kind.value.capitalize(),
            "AllowManagementOS": switch.kind is not SwitchKind.PRIVATE and switch.host_shares,
            "NetAdapterInterfaceDescriptions": list(switch.team),
            "VlanId": switch.host_vlan,
        }
        for switch in every_switch(cluster)
        if switch.is_on(node)
    ]


def _demand_bytes(vm: VirtualMachine, demand: LoadCurve) -> int:
    if vm.state.holds_memory:
        return round(demand.usual * vm.memory.settings.startup_bytes)
    return 0


def _vm_drive(cluster: Cluster, vm: VirtualMachine, disk: VirtualDisk) -> dict[str, Value]:
    parents = chain_table(vm, disk) | parent_table(vm, disk) | kept_parents_table(vm, disk, vm.current_snapshot)
    return with_sizes_as_read(_drive(disk) | parents | images_table(cluster, vm, disk), vm, disk)


def _checkpoint_drive(vm: VirtualMachine, disk: VirtualDisk, base: int) -> dict[str, Value]:
    return with_sizes_as_read(_drive(disk) | kept_parents_table(vm, disk, base), vm, disk)


def _drive(disk: VirtualDisk) -> dict[str, Value]:
    passed = disk.kind is DiskKind.PHYSICAL
    return {
        "Name": disk.name,
        "ControllerType": 0 if disk.controller is Controller.IDE else 1,
        "ControllerNumber": disk.controller_number,
        "ControllerLocation": disk.controller_location,
        "Path": f"Disk {disk.name}" if passed else disk.path,
        "DiskNumber": disk.lun if passed else None,
        "VhdType": None if passed else _DISK_KINDS[disk.kind],
        "Size": disk.size_bytes,
        "FileSize": disk.file_bytes,
        "SupportPersistentReservations": disk.shared,
    }
