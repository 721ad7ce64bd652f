"""Reads an inventory as a cluster: the JSON of the collector, or of `Get-VM` with `ConvertTo-Json`.

Every missing, contradictory or unrecognized value becomes a finding that says what was assumed instead. A file that
can't be read at all raises InventoryError with a one-sentence message. There is no other outcome, whatever the file
contains.
"""

from collections import Counter
from collections.abc import Sequence
from math import inf
from pathlib import Path

import msgspec
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import AccessBarrier, FactGaps, Topic, UpdateRun
from hvgui.cluster.records.joined_logs import packed_excerpts
from hvgui.cluster.records.past_readings import Readings
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.sources import Input, Origin, Source
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.rules.consistency import beyond_limits, inconsistencies
from hvgui.cluster.rules.knowledge.sources import ASSUMED_MIGRATION_SPEED, READ, Subject, sources_of, subject_of
from hvgui.cluster.values.ids import NetworkId, NodeId
from hvgui.cluster.values.units import format_link_speed
from hvgui.exchange.findings import Findings
from hvgui.exchange.inventory.comparing.facts import gaps_of
from hvgui.exchange.inventory.comparing.summary import readings_of
from hvgui.exchange.inventory.format.powershell_json import (
    InventoryError,
    OtherListError,
    PsObject,
    Value,
    as_number,
    clean_text,
    flat_list,
    objects_in,
    read_inventory_json,
)
from hvgui.exchange.inventory.format.problem_codes import barrier_of
from hvgui.exchange.inventory.format.properties import properties
from hvgui.exchange.inventory.gaps_and_faults.faults import reported_faults
from hvgui.exchange.inventory.gaps_and_faults.gap_search import inventory_gaps
from hvgui.exchange.inventory.gaps_and_faults.last_known import with_last_known
from hvgui.exchange.inventory.gaps_and_faults.parts import WRITTEN_BY_HVGUI, ImportedParts
from hvgui.exchange.inventory.gaps_and_faults.pending_gaps import IS_PARTIAL, with_pending
from hvgui.exchange.inventory.gaps_and_faults.problem_messages import problem_messages
from hvgui.exchange.inventory.gaps_and_faults.stopped_vm_causes import failed_links, offline_volumes, with_causes
from hvgui.exchange.inventory.history.incident_logs import incident_logs_of
from hvgui.exchange.inventory.history.loads import with_loads, with_written_own_load
from hvgui.exchange.inventory.history.measurements import Measurements, Series
from hvgui.exchange.inventory.history.past_migrations import past_migrations_of
from hvgui.exchange.inventory.history.past_nights import past_nights_of
from hvgui.exchange.inventory.imported import ImportedInventory
from hvgui.exchange.inventory.sections.base_images import InventoryImages
from hvgui.exchange.inventory.sections.hardware import with_host_hardware, with_stuck_memory, with_vm_hardware
from hvgui.exchange.inventory.sections.host_needs import with_host_resources
from hvgui.exchange.inventory.sections.networks_and_switches import (
    InventoryNetworks,
    InventorySwitches,
    with_host_networks,
)
from hvgui.exchange.inventory.sections.node_drives import node_drives_of
from hvgui.exchange.inventory.sections.nodes_and_hosts import (
    InventoryNodes,
    fit_node_memory,
    profile_of,
    short_name,
    with_desktop,
    with_fault_domains,
    with_gpus,
    with_host_reserve,
)
from hvgui.exchange.inventory.sections.replica_and_backup import InventoryProtection
from hvgui.exchange.inventory.sections.role_reports import with_role_reports
from hvgui.exchange.inventory.sections.roles_and_rules import (
    InventoryRoles,
    affinity_of,
    balancer_of,
    heartbeat_of,
    migration_of,
    resiliency_of,
    with_rules,
    with_smb_limit,
)
from hvgui.exchange.inventory.sections.san_paths import with_san_paths
from hvgui.exchange.inventory.sections.shared_volumes_and_disks import InventoryStorage, with_storage_speed
from hvgui.exchange.inventory.sections.standalone import STANDALONE
from hvgui.exchange.inventory.sections.storage_pool import with_inventory_pool
from hvgui.exchange.inventory.sections.unopened_files import FileAnswers
from hvgui.exchange.inventory.sections.virtual_machines import InventoryDevices, InventoryVms
from hvgui.exchange.inventory.sections.vm_folders import with_read_folders
from hvgui.exchange.inventory.sections.witness_and_votes import (
    quorum_of,
    report_missing_votes,
    with_dynamic_quorum,
    with_preferred_site,
    with_votes,
    with_yielded_vote,
)
from hvgui.exchange.inventory.sections.witness_health import WitnessState, with_failed_witness, witness_state
from hvgui.exchange.recognition import INSTEAD, FileKind, is_json_table, wrong_file_message
from hvgui.requests.checks.migration.migration_networks import usual_networks

FORMAT_NAME = "hvgui-inventory"
FORMAT_VERSION = 1
"""The version that the collector writes and this module reads. Properties added later are reported as unused."""

_OTHER_NAMES = {
    "virtualmachines": "vms",
    "vmhosts": "hosts",
    "clusternodes": "nodes",
    "clustergroups": "groups",
    "clusterresources": "resources",
    "clustersharedvolumes": "sharedVolumes",
    "csvs": "sharedVolumes",
    "clusternetworks": "networks",
    "clusternetworkinterfaces": "networkInterfaces",
}
"""Section names that other collectors use, which are the names of the cmdlets."""

_SIGNS_OF_A_VM = ("memorystartup", "memoryassigned", "processorcount", "vmid", "state")
_SIZES_OF_A_VM = _SIGNS_OF_A_VM[:3]
_SIGNS_OF_OTHER_OBJECTS = (
    *("switchname", "macaddress", "controllertype", "vhdformat", "resourcepoolname", "primarystatusdescription"),
    *("resourcetype", "ownergroup", "grouptype", "sharedvolumeinfo", "addressmask", "primaryserver"),
)
"""Of adapters, drives, processors, integration services, the cluster's objects and replications."""
_SIGNS_OF_A_NODE = ("nodeweight", "dynamicweight", "nodename", "nodeinstanceid", "drainstatus", "nodehighestversion")
_MAX_LIMITS_NAMED = 20
_DEEPEST_LIST = 8
_UPDATE_RUNS: dict[int | str, UpdateRun] = {run.value.lower(): run for run in UpdateRun}
_USUAL_ORIGINS = {
    Input.MEMORY_WRITES: Origin(Source.ESTIMATED, "from its memory demand and processor usage"),
    Input.CLIENTS: Origin(Source.ASSUMED, "Windows doesn't report them"),
    Input.PROCESSOR_FEATURES: Origin(Source.ESTIMATED, "from the processor's name"),
    Input.LINK_SPEED: Origin(Source.ASSUMED, "the inventory doesn't specify it"),
    Input.MIGRATION_SPEED: ASSUMED_MIGRATION_SPEED,
}
"""Where inputs come from unless the import has noted something else. All others were read."""


def read_inventory(path: Path, *, content: bytes | None = None, recorded: Sequence[Series] = ()) -> ImportedInventory:
    """Read the cluster in an inventory file. Raises InventoryError with one sentence if it isn't an inventory.

    With `content`, the path only names it. `recorded` is history that hvgui has recorded itself.
    """
    findings = Findings()
    value = read_inventory_json(path, findings, content)
    try:
        return _imported(inventory_sections(value, path, findings), path, findings, recorded)
    except InventoryError:
        if content is None and is_json_table(path):
            raise OtherListError(wrong_file_message(path, FileKind.INVENTORY)) from None
        raise


def _imported(root: PsObject, path: Path, findings: Findings, recorded: Sequence[Series]) -> ImportedInventory:
    measured = Measurements(root, findings, recorded)
    try:
        record, parts = _build_cluster(root, measured, findings)
    except InventoryError as error:
        raise InventoryError(f"{path.name}: {error}") from None
    contradictions = inconsistencies(record)
    if contradictions:
        raise InventoryError(f"{path.name} contains contradictory values: {contradictions[0]} Run the collector again.")
    _report_exceeded_limits(record, findings)
    _report_assumed_migration_network(record, findings)
    collected = root.moment("collected")
    if collected is not None:
        record = msgspec.structs.replace(
            record, collected=(measured.collected or collected).isoformat(timespec="minutes")
        )
    first_day = "" if measured.collected is None else measured.collected.date().isoformat()

    def origin(kind: Input, subject: Subject) -> Origin:
        return findings.origin(kind, subject_of(subject)) or _USUAL_ORIGINS.get(kind, READ)

    record = msgspec.structs.replace(record, first_day=first_day, sources=sources_of(record, origin))
    record = with_causes(record)

    # Record what is unknown and what is broken, so that verdicts can say so.
    cluster = Cluster(replace(record, gaps=FactGaps(other_roles=parts.other_roles)))
    known_gaps = replace(
        inventory_gaps(cluster, parts, findings),
        faults=reported_faults(cluster, parts),
        other_roles=parts.other_roles,
        has_no_made_up_paths=True,
        offline_volumes=offline_volumes(cluster),
        failed_links=failed_links(cluster),
        update_run=root.child("cluster").one_of(_UPDATE_RUNS, "UpdateRun"),
    )
    known_gaps = with_pending(with_last_known(known_gaps, cluster, parts, findings), root)

    # Store this reading, so that a later one can be compared with it.
    all_findings = findings.gathered()
    gaps = gaps_of(cluster, root, _vm_objects(root, findings))
    moment = "" if measured.collected is None else measured.collected.isoformat(timespec="seconds")
    readings = readings_of(cluster, moment, gaps, all_findings, (*recorded, *measured.series))
    readings = replace(readings, nights=record.readings.nights, about_nights=record.readings.about_nights)
    readings = replace(readings, packed_logs=packed_excerpts(incident_logs_of(root, parts.nodes)))
    return ImportedInventory(replace(record, readings=readings, gaps=known_gaps), all_findings, collected)


def inventory_sections(value: Value, path: Path, findings: Findings) -> PsObject:
    """Return the sections of a file from the collector, or of the output of commands such as Get-VM."""
    if isinstance(value, dict):
        value = _with_our_names(value)
        keys = {key.lower() for key in value}
        if keys & {"vms", "nodes", "hosts", "format"}:
            return _with_checked_format(PsObject(value, path.name, findings), path, findings)
    objects = [entry for entry in flat_list(value) if isinstance(entry, dict)]
    if objects and all(_looks_like_node(entry) for entry in objects):
        findings.missing(
            path.name,
            "This is the output of Get-ClusterNode, not an inventory. It contains nodes without VMs, memory or disks.",
        )
        return PsObject({"nodes": flat_list(value)}, path.name, findings)
    parts = [entry for entry in objects if _is_other_than_vm(entry)]
    has_vms = any(_looks_like_vm(entry) and not _is_other_than_vm(entry) for entry in objects)
    if parts and not has_vms:
        name = PsObject(parts[0], path.name, findings).text("Name", "VMName", longest=60)
        raise InventoryError(
            f"{path.name} lists devices, checkpoints or cluster resources such as '{name}', not VMs. Run "
            "Collect-HvguiInventory.ps1 on the cluster, or export the output of Get-VM."
        )
    if not has_vms and _has_rows(value):
        raise OtherListError(f"{path.name} is a table, not an inventory. {INSTEAD[FileKind.TABLE]}")
    if not has_vms:
        raise InventoryError(
            f"{path.name} is a JSON file, but not an inventory or a list of VMs. Run Collect-HvguiInventory.ps1 on "
            "the cluster, and open the file that it writes."
        )
    findings.missing(
        path.name, "This is the output of Get-VM, not an inventory. Nodes, networks and volumes were assumed."
    )
    if parts:
        findings.note(path.name, "Devices, checkpoints or cluster resources are listed too. They were left out.")
    vms = [entry for entry in flat_list(value) if not (isinstance(entry, dict) and _is_other_than_vm(entry))]
    return PsObject({"vms": vms}, path.name, findings)


def _has_rows(value: Value, depth: int = 0) -> bool:
    """Return whether a value is a list of objects, or has one near its top."""
    if isinstance(value, list):
        return any(isinstance(entry, dict) for entry in flat_list(value))
    if isinstance(value, dict) and depth < _DEEPEST_LIST:
        return any(_has_rows(inner, depth + 1) for inner in value.values())
    return False


def _with_our_names(sections: dict[str, Value]) -> dict[str, Value]:
    """Rename sections from other collectors' names to ours, unless a section with our name exists too."""
    present = {key.lower() for key in sections}
    renamed: dict[str, Value] = {}
    for key, value in sections.items():
        ours = _OTHER_NAMES.get(key.lower(), key)
        renamed[key if ours.lower() in present else ours] = value
    return renamed


def _vm_objects(root: PsObject, findings: Findings) -> list[PsObject]:
    """Return all VMs in the file, also those that are listed inside their hosts."""
    vms = list(objects_in(root.raw("vms"), "vms", findings))
    for host in root.objects("hosts"):
        name = host.text("ComputerName", "Name", "PSComputerName")
        vms.extend(vm.with_default("ComputerName", name) for vm in host.objects("VMs", "VirtualMachines"))
    return vms


def _with_checked_format(root: PsObject, path: Path, findings: Findings) -> PsObject:
    name = root.text("format")
    version = root.number("version")
    if name.lower() != FORMAT_NAME:
        if name:
            raise InventoryError(
                f"{path.name} has the format '{name[:60]}', which isn't an inventory. Open a file that the "
                "collector wrote."
            )
        findings.note(path.name, f"The file doesn't specify its format. {FORMAT_NAME} was assumed.")
    elif version is None or version < 1:
        findings.note(
            path.name, f"The version of the format is missing or invalid. Version {FORMAT_VERSION} was assumed."
        )
    elif version > FORMAT_VERSION:
        findings.unsure(
            Topic.DETAILS,
            path.name,
            f"The file was written by a newer collector (version {version:g}). Only what version "
            f"{FORMAT_VERSION} contains was read.",
        )
    sections = {path.lower() for path in properties() if "." not in path}
    for key in root.property_names():
        if key.lower() not in sections:
            findings.note(path.name, f"The section '{clean_text(key, 60)}' is unknown and was ignored.")
    return root


def _looks_like_node(entry: dict[str, Value]) -> bool:
    keys = {key.lower() for key in entry}
    return any(sign in keys for sign in _SIGNS_OF_A_NODE) and not any(sign in keys for sign in _SIGNS_OF_A_VM[:-1])


def _looks_like_vm(entry: dict[str, Value]) -> bool:
    keys = {key.lower() for key in entry}
    return ("name" in keys or "vmname" in keys) and any(sign in keys for sign in _SIGNS_OF_A_VM)


def _is_other_than_vm(values: dict[str, Value]) -> bool:
    """Return whether an object only belongs to a VM, or to the cluster. Many of those have a VM's ID or a state."""
    by_key = {key.lower(): value for key, value in values.items()}
    name, vm_name = (clean_text(by_key.get(key)).casefold() for key in ("name", "vmname"))
    if (name and vm_name and name != vm_name) or "snapshottype" in by_key:
        return True
    return by_key.keys().isdisjoint(_SIZES_OF_A_VM) and not by_key.keys().isdisjoint(_SIGNS_OF_OTHER_OBJECTS)


def _newest_version(vms: Sequence[PsObject]) -> float:
    """Return the highest configuration version of the VMs. 0: none has one."""
    return max((as_number(vm.raw("Version")) or 0.0 for vm in vms), default=0.0)


def _build_cluster(root: PsObject, measured: Measurements, findings: Findings) -> tuple[ClusterRecord, ImportedParts]:
    """Build the cluster from all sections, and return it with the readers that later steps need.

    The order matters: each reader uses those before it, and reading the VMs may add volumes and LUNs to `storage`.
    """
    problems = problem_messages(root.objects("problems"), is_standalone=bool(root.quietly().flag(STANDALONE)))
    for message in dict.fromkeys(message for _, message in problems):
        findings.missing(message.where, message.sentences)
    vm_objects = _vm_objects(root, findings)
    nodes = _read_nodes(root, vm_objects, findings)
    cluster_section = root.child("cluster")
    profile = profile_of(
        cluster_section,
        nodes.versions(),
        _has_modern_files(vm_objects),
        findings,
        _newest_version(vm_objects),
        is_followed=bool(root.quietly().flag(IS_PARTIAL)),
    )
    profile = with_dynamic_quorum(with_desktop(profile, nodes, _newest_version(vm_objects)), cluster_section, findings)
    networks = InventoryNetworks(root, nodes, findings)
    storage = InventoryStorage(root, nodes, findings)
    switches = InventorySwitches(nodes, networks, findings)
    devices = InventoryDevices(storage, networks, findings, switches)
    roles = InventoryRoles(root, findings)
    # Up to 2008 R2 each VM has its own order of networks for live migration, later the cluster has one for all.
    order = networks.migration_order
    vm_order = () if profile.functional_level else order
    cluster_order = order if profile.functional_level else ()
    is_of_lab = root.text("collector") == WRITTEN_BY_HVGUI
    vm_reader = InventoryVms(nodes, roles, devices, vm_order, profile, findings, is_of_lab=is_of_lab)
    vms = vm_reader.build(vm_objects)
    vms = list(with_vm_hardware(vms, vm_reader.listed, root))
    vms = InventoryProtection(root, nodes).added_to(vms, vm_reader.listed)
    vms = list(FileAnswers(root).add_to(vms, vm_reader.listed))
    images = InventoryImages(storage)
    vms = images.linked(vms, vm_reader.listed)
    vms = [
        with_read_folders(vm, vm_reader.listed.get(vm.id), storage)
        for vm in with_role_reports(vms, vm_reader.roles, vm_reader.listed, nodes, root)
    ]
    sans, luns = storage.placed(root)
    listed_bytes = sum(vm.assigned_bytes for vm in vms) if nodes.is_standalone else None
    nodes_with_reserves = [
        with_host_reserve(
            node,
            nodes.hosts.get(short_name(node.name)),
            measured.sample_of_node(node.name),
            profile,
            findings,
            listed_bytes,
        )
        for node in nodes.records
    ]
    quorum = QuorumSettings(QuorumModel.NODE_MAJORITY)
    if not nodes.is_standalone:
        quorum = with_preferred_site(quorum_of(root, storage.luns, profile, findings), cluster_section)
    name, domain = _name_and_domain(cluster_section, nodes)
    record = ClusterRecord(
        name=name,
        domain=domain,
        is_standalone=nodes.is_standalone,
        profile=profile,
        nodes=with_fault_domains(
            with_votes(fit_node_memory(nodes_with_reserves, _assigned_bytes_by_node(vms), findings), root, profile),
            root,
        ),
        vms=tuple(vms),
        sans=sans,
        luns=luns,
        volumes=tuple(storage.volumes),
        detached_disks=images.records,
        node_drives=node_drives_of(nodes, findings),
        networks=tuple(networks.records),
        links=tuple(networks.links),
        quorum=quorum,
        heartbeat=heartbeat_of(cluster_section, profile, findings),
        switches=switches.records,
        migration=msgspec.structs.replace(
            migration_of(root, profile, findings), networks=cluster_order, excludes_all_networks=networks.excludes_all
        ),
        resiliency=resiliency_of(cluster_section),
        auto_balancer=balancer_of(cluster_section),
        affinity=affinity_of(cluster_section),
        past_migrations=past_migrations_of(root, vms, nodes, measured, findings),
    )

    # The rest needs a whole record to work on.
    record = with_stuck_memory(record, vm_reader.listed)
    record = storage.with_used_space(record)
    record = with_loads(record, vm_reader.listed, root, measured, findings)
    record = with_storage_speed(with_inventory_pool(record, root, nodes, findings), findings)
    nights, about_nights = past_nights_of(root, nodes, measured, findings, has_pool=record.pool.exists)
    record = replace(record, readings=Readings(nights=nights, about_nights=about_nights))
    nodes_with_networks = with_host_networks(record.nodes, record.networks, nodes.hosts, record.links)
    nodes_with_gpus = with_gpus(nodes_with_networks, nodes.hosts, vm_objects, profile, findings)
    migration = with_smb_limit(record, nodes.hosts)
    record = with_rules(msgspec.structs.replace(record, nodes=nodes_with_gpus, migration=migration), root, findings)
    has_witness = record.quorum.model is not None and record.quorum.model.has_witness
    witness = witness_state(record, root) if has_witness else None
    if witness is WitnessState.FAILED:
        findings.fault("quorum", "The witness isn't online. It has failed in the lab too.")
        record = with_failed_witness(record, root)
    record = with_san_paths(record, root, nodes, storage.listed, findings)
    report_missing_votes(record, findings)
    return with_yielded_vote(record), ImportedParts(root, nodes, storage, vm_reader, witness, measured)


def _read_nodes(root: PsObject, vm_objects: list[PsObject], findings: Findings) -> InventoryNodes:
    """Return the nodes with what their own entries say. Raises InventoryError if there are none."""
    nodes = InventoryNodes(root, vm_objects, findings)
    if not nodes.records:
        is_denied = AccessBarrier.DENIED in map(barrier_of, root.quiet_objects("problems"))
        rights = " as an administrator" if is_denied else ""
        raise InventoryError(f"it contains neither nodes nor VMs. Run the collector on a node{rights}.")
    for row, node in enumerate(nodes.records):
        host = nodes.hosts.get(short_name(node.name))
        equipped = with_host_hardware(with_host_resources(node, host), host)
        nodes.records[row] = with_written_own_load(equipped, host)
    return nodes


def _name_and_domain(cluster_section: PsObject, nodes: InventoryNodes) -> tuple[str, str]:
    if nodes.is_standalone:
        return nodes.records[0].name, nodes.records[0].domain
    return cluster_section.text("Name") or "Imported cluster", cluster_section.text("Domain")


def _assigned_bytes_by_node(vms: list[VirtualMachine]) -> dict[NodeId, int]:
    assigned_bytes: Counter[NodeId] = Counter()
    for vm in vms:
        assigned_bytes[vm.owner] += vm.assigned_bytes
    return assigned_bytes


def _has_modern_files(vms: list[PsObject]) -> bool:
    """Return whether a VM uses VHDX files or generation 2, which require Windows Server 2012 or later."""
    return any(
        vm.text("Generation") == "2"
        or any(drive.text("Path").lower().endswith(("vhdx", "vhds")) for drive in vm.objects("HardDrives"))
        for vm in vms
    )


def _report_assumed_migration_network(record: ClusterRecord, findings: Findings) -> None:
    """Say which network live migrations use, if the inventory doesn't, and there is a faster one."""
    if record.migration.networks or any(vm.migration_networks for vm in record.vms):
        return
    if record.migration.excludes_all_networks:
        return
    speeds: dict[NetworkId, float] = {}
    for link in record.links:
        speeds[link.network] = min(link.bytes_per_second, speeds.get(link.network, inf))
    order = [network for network in usual_networks(Cluster(replace(record, vms=()))) if network.id in speeds]
    fastest = max(order, key=lambda network: speeds[network.id], default=None)
    if fastest is not None and speeds[fastest.id] > speeds[order[0].id]:
        findings.missing(
            "networks",
            f"The order of networks for live migration isn't specified. By Windows' default, {order[0].name} "
            f"({format_link_speed(speeds[order[0].id])}) was assumed, although {fastest.name} is faster. If that's "
            "wrong, add MigrationNetworkOrder to the file.",
            Topic.MIGRATION_SETTINGS,
        )


def _report_exceeded_limits(record: ClusterRecord, findings: Findings) -> None:
    excesses = beyond_limits(record)
    for sentence in excesses[:_MAX_LIMITS_NAMED]:
        findings.note("limits", sentence)
    if len(excesses) > _MAX_LIMITS_NAMED:
        findings.note("limits", f"{len(excesses) - _MAX_LIMITS_NAMED:,} more platform limits are exceeded.")
