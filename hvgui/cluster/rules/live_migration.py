"""Live migration: its speed and size on the wire, depending on the platform, cluster settings and transport."""

from functools import lru_cache
from math import inf

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster, remembered
from hvgui.cluster.records.vm_settings import DeviceKind
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import MigrationTimings, Transport, capabilities
from hvgui.cluster.values.ids import NodeId

LIVE_WORKGROUPS_FROM = 12
"""The functional level from which nodes without a domain can live migrate."""
_PART_OF_PROCESSORS = 0.25
"""The maximum share of a node's logical processors that one migration uses for compression. An estimate."""
_COMPRESSION = Transport.COMPRESSION
_SMB = Transport.SMB
"""Aliases, because every step of a migration needs these, and reading a member from its enum is slow."""


def transport_of(cluster: Cluster, vm: VirtualMachine | None = None) -> Transport:
    """Return the transport that live migrations use on this cluster.

    A VM with a GPU partition always uses compression.
    """
    if vm is not None and vm.devices and _has_partition(vm):
        return Transport.COMPRESSION
    return cluster.migration.transport or cluster.profile.transport


def migration_timings(cluster: Cluster, vm: VirtualMachine | None = None) -> MigrationTimings:
    """Return the times and sizes of a live migration with the transport that is set, or that the VM needs."""
    timings = cluster.profile.timings
    transport = transport_of(cluster, vm)
    if transport is _COMPRESSION:
        return timings
    return _uncompressed_over(timings, transport is _SMB)


@lru_cache(maxsize=64)
def _uncompressed_over(timings: MigrationTimings, is_smb: bool) -> MigrationTimings:
    plain = uncompressed(timings)
    # Over SMB, the adapters copy the data themselves, so no processor limits a single stream.
    if is_smb:
        return replace(plain, stream_bytes_per_second=timings.smb_bytes_per_second)
    return plain


def uncompressed(timings: MigrationTimings) -> MigrationTimings:
    """Return a migration's times and sizes for memory that is sent uncompressed."""
    if timings.idle_compression == timings.busy_compression == 1.0:
        return timings
    return replace(timings, idle_compression=1.0, busy_compression=1.0)


def has_multichannel(cluster: Cluster, vm: VirtualMachine) -> bool:
    """Return whether a VM's live migration can use several networks at once."""
    return cluster.profile.timings.smb_multichannel and transport_of(cluster, vm) is _SMB


def smb_limit(cluster: Cluster, node: NodeId) -> float:
    """Return the total limit for a node's live migrations over SMB (bytes per second). Infinite: no limit is set."""
    if has_smb_limit(cluster):
        return smb_limit_share(cluster) * _speed_of_all_links(cluster, node)
    return inf


def has_smb_limit(cluster: Cluster) -> bool:
    """Return whether live migrations use SMB, and a limit is set for it."""
    transport = cluster.migration.transport or cluster.profile.transport
    return transport is _SMB and smb_limit_share(cluster) != 0.0


def smb_limit_share(cluster: Cluster) -> float:
    """Return the share of a node's bandwidth that live migrations over SMB may use. 0: there is no limit."""
    configured = cluster.migration.smb_limit_share
    return cluster.profile.smb_limit_share if configured is None else configured


@remembered
def _speed_of_all_links(cluster: Cluster, node: NodeId) -> float:
    return sum(link.goodput_bytes_per_second for key, link in cluster.links.items() if key[0] == node)


def cores_to_compress(cluster: Cluster, vm: VirtualMachine, idle: float, link_bytes_per_second: float) -> float:
    """Return how many logical processors may compress the VM's memory if guests leave `idle` of them idle.

    0: it's sent uncompressed, because that is faster than compressing with the remaining processors.
    """
    timings = migration_timings(cluster, vm)
    max_cores = max_cores_to_compress(cluster, vm.owner)
    if _has_partition(vm):
        return min(max(1.0, idle), max_cores)
    plain = min(timings.stream_bytes_per_second or inf, link_bytes_per_second)
    cores = min(idle, max_cores)
    if cores * timings.compression_core_bytes_per_second >= plain:
        return cores
    return 0.0


def max_cores_to_compress(cluster: Cluster, node: NodeId) -> float:
    """Return the maximum number of logical processors that an idle node uses to compress one migration."""
    return max(1.0, cluster.nodes[node].processor.logical * _PART_OF_PROCESSORS)


def _has_partition(vm: VirtualMachine) -> bool:
    return any(device.kind is DeviceKind.PARTITION for device in vm.devices)


def move_type_threshold(cluster: Cluster) -> int:
    """Return the priority below which a drain quick-migrates; 0: it live-migrates all."""
    configured = cluster.migration.move_type_threshold
    return cluster.profile.move_type_threshold if configured is None else configured


def live_migration_default(cluster: Cluster) -> int:
    """Return the default number of simultaneous live migrations per node."""
    return cluster.migration.simultaneous or cluster.profile.live_migrations_per_node


def storage_migration_limit(cluster: Cluster) -> int:
    """Return the simultaneous storage migrations per node. 0: the platform has none."""
    default = capabilities(cluster.profile).storage_migrations_per_node
    if not default:
        return 0
    return cluster.migration.storage_simultaneous or default
