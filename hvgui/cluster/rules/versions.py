"""Which release each node has, which VM configuration versions it can run, and how a cluster changes its release."""

from __future__ import annotations

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.failover import GroupSets
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings, usual_heartbeat
from hvgui.cluster.records.vm_settings import MoveType, first_level_of
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.processors import common_features, seen_with_compatibility
from hvgui.cluster.releases.profiles import PROFILES, Profile, capabilities
from hvgui.cluster.rules.calibration import with_calibration
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.names import list_names

RESIZED_MEMORY_VERSION = PRODUCTION_CHECKPOINTS_VERSION = 6.2
LARGE_VM_VERSION = 8.0
"""The version needed for more memory and virtual processors than a generation 1 VM can have."""
MANY_ADAPTERS_VERSION = 8.3
COMMON_PROCESSORS_VERSION = 10.0
GPU_PARTITION_VERSION = 12.0
"""The configuration versions that a VM needs for what its release offers."""
_SLAT_FROM_LEVEL = 9
_NEWEST_FIRST = [profile for profile in reversed(PROFILES.values()) if profile.functional_level]


def protects_networks(profile: Profile) -> bool:
    """Return whether the cluster moves VMs away from a node on which their network is down: from 2012 R2 on."""
    return profile.functional_level > 0


def spreads_coordinators(profile: Profile) -> bool:
    """Return whether the cluster spreads the coordinators of its volumes evenly: from 2012 R2 on."""
    return profile.functional_level > 0


def release_of(cluster: Cluster, node: NodeId) -> Profile:
    """Return the platform of a node. It differs from that of the cluster only during an upgrade."""
    system = cluster.nodes[node].installation.system
    if capabilities(cluster.profile).functional_level and system:
        named = next((release for release in _NEWEST_FIRST if f"Server {release.name}" in system), None)
        return named or cluster.profile
    return cluster.profile


def system_of(cluster: Cluster, node: Node) -> str:
    """Return the operating system of a node, such as `Windows Server 2022`."""
    return node.installation.system or f"Windows Server {cluster.profile.title}"


def oldest_release(cluster: Cluster) -> Profile:
    """Return the oldest release of any node. The functional level stays below it until somebody updates that."""
    releases = (release_of(cluster, node.id) for node in cluster.nodes.values() if node.is_member)
    return min(releases, key=lambda profile: profile.functional_level, default=cluster.profile)


def releases_title(cluster: Cluster) -> str:
    """Return the nodes' own releases, as they follow `Windows Server`: `2022`, or `2019 and 2022`."""
    titles = {release_of(cluster, node.id).title for node in cluster.nodes.values() if node.is_member}
    return list_names(sorted(titles)) or cluster.profile.title


def platform_title(cluster: Cluster) -> str:
    """Return the nodes' releases and, if it differs, the level: `2019 and 2022 (functional level of 2019)`."""
    releases = releases_title(cluster)
    level = cluster.profile.title
    return releases if releases == level else f"{releases} (functional level of {level})"


def is_in_upgrade(cluster: Cluster) -> bool:
    """Return whether a rolling upgrade is in progress: some nodes have a later release than the cluster."""
    return any(has_next(cluster, node.id) for node in cluster.nodes.values() if node.is_member)


def has_next(cluster: Cluster, node: NodeId) -> bool:
    """Return whether a node already has the release that follows that of its cluster."""
    level = capabilities(cluster.profile).functional_level
    return capabilities(release_of(cluster, node)).functional_level > level


def next_release(profile: Profile) -> Profile | None:
    """Return the release to which a cluster can be upgraded node by node; None: there is none."""
    later = [release for release in PROFILES.values() if release.functional_level == profile.functional_level + 1]
    return later[0] if later and profile.functional_level else None


def usual_generation(profile: Profile) -> int:
    """Return the generation that the platform's own wizard proposes: 2 from 2025 on."""
    return 2 if profile.vm_version >= GPU_PARTITION_VERSION else 1


def exports_running_vms(profile: Profile) -> bool:
    """Return whether a VM can be exported without being shut down or saved first: from 2012 R2 on."""
    return profile.limits.vhd_bytes >= PROFILES["2012 R2"].limits.vhd_bytes


def version_of(cluster: Cluster, vm: VirtualMachine) -> float:
    """Return a VM's configuration version. 0: the platform has none."""
    return vm.version or cluster.profile.vm_version


def has_version(cluster: Cluster, vm: VirtualMachine, needed: float) -> bool:
    """Return whether a VM's configuration version is new enough for a feature. True on platforms without versions."""
    version = version_of(cluster, vm)
    return not version or version >= needed


def sees_common_processors(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether processor compatibility exposes the features common to all nodes, rather than a fixed minimum."""
    rescales = cluster.profile.features.rescales_dynamic_processors and not vm.minimum_features
    return rescales and has_version(cluster, vm, COMMON_PROCESSORS_VERSION)


def compatible_features(cluster: Cluster, vm: VirtualMachine, node: NodeId) -> tuple[str, ...]:
    """Return the processor features that a VM with processor compatibility sees when it starts on a node."""
    processor = cluster.nodes[node].processor
    if sees_common_processors(cluster, vm):
        return common_features(processor, [node.processor for node in cluster.nodes.values() if node.is_member])
    return seen_with_compatibility(processor.features)


def binding_features(cluster: Cluster, vm: VirtualMachine) -> tuple[str, ...]:
    """Return the processor features that a node must have so that a running VM can move to it. With processor
    compatibility there are none, or from 2025 on those that all nodes had in common when the VM started."""
    if vm.processor_compatibility and not sees_common_processors(cluster, vm):
        return ()
    return vm.seen_features


def needs_slat(profile: Profile) -> bool:
    """Return whether Hyper-V of a release needs second level address translation: from 2016 on."""
    return profile.functional_level >= _SLAT_FROM_LEVEL


def runs_version(profile: Profile, version: float) -> bool:
    """Return whether a release can run VMs with a configuration version."""
    return not version or not profile.vm_version or profile.oldest_vm_version <= version <= profile.vm_version


def on_release(record: ClusterRecord, profile: Profile) -> ClusterRecord:
    """Return the cluster on another platform. Settings with the default of the old one get the default of the new one.

    All nodes get the release, and what it doesn't have is left out: affinity rules, sets, devices of VMs, a cloud
    witness. A VM whose configuration version the release doesn't run gets the release's own. SMB 3 shares become
    Cluster Shared Volumes where the release can't store VMs on shares.
    """
    profile = with_calibration(profile, record.profile, record.past_migrations)
    is_usual = record.heartbeat == usual_heartbeat(record.profile)
    heartbeat = usual_heartbeat(profile) if is_usual else record.heartbeat
    if profile.name != record.profile.name:
        record = _without_unsupported(record, profile)
    vms = tuple(vm if runs_version(profile, vm.version) else replace(vm, version=0.0) for vm in record.vms)
    record = replace(record, profile=profile, heartbeat=heartbeat, vms=vms)
    return record if profile.failures.file_shares else _without_shares(record)


def _without_unsupported(record: ClusterRecord, profile: Profile) -> ClusterRecord:
    features = capabilities(profile).features
    if not profile.failures.preferred_site:
        record = replace(record, quorum=replace(record.quorum, witness_site=""))
    return replace(
        record,
        nodes=tuple(_installed_anew(node) for node in record.nodes),
        vms=tuple(_vm_on_release(vm, profile) for vm in record.vms),
        affinity=record.affinity if features.affinity_rules else replace(record.affinity, rules=()),
        group_sets=record.group_sets if features.group_sets else GroupSets(),
        quorum=record.quorum if profile.failures.cloud_witness else _without_cloud(record.quorum),
    )


def _installed_anew(node: Node) -> Node:
    """Return the node with the platform's operating system, so that it doesn't appear to be in a rolling upgrade."""
    if not node.installation.system:
        return node
    return replace(node, installation=replace(node.installation, system="", service_pack=""))


def _vm_on_release(vm: VirtualMachine, profile: Profile) -> VirtualMachine:
    known = capabilities(profile)
    if vm.move_type is not MoveType.LIVE and not known.features.drain:
        vm = replace(vm, move_type=MoveType.LIVE)
    supported_devices = (
        device
        for device in vm.devices
        if known.functional_level >= first_level_of(device.kind, is_clustered=vm.highly_available)
    )
    checkpoints = vm.checkpoints if known.features.production_checkpoints else None
    if vm.devices or vm.checkpoints:
        return replace(vm, devices=tuple(supported_devices), checkpoints=checkpoints)
    return vm


def _without_cloud(quorum: QuorumSettings) -> QuorumSettings:
    is_in_cloud = quorum.model is QuorumModel.NODE_AND_CLOUD
    if is_in_cloud:
        return replace(quorum, model=QuorumModel.NODE_AND_SHARE, cloud_account="")
    return quorum


def _without_shares(record: ClusterRecord) -> ClusterRecord:
    volumes = {volume.id: replace(volume, share="") for volume in record.volumes}
    moved = {volume.id: (volume.path, volumes[volume.id].path) for volume in record.volumes if volume.share}
    if not moved:
        return record
    vms: list[VirtualMachine] = []
    for vm in record.vms:
        disks = tuple(
            disk if disk.volume not in moved else replace(disk, path=disk.path.replace(*moved[disk.volume], 1))
            for disk in vm.disks
        )
        vms.append(replace(vm, disks=disks))
    return replace(record, volumes=tuple(volumes.values()), vms=tuple(vms))
