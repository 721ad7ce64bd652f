"""The one table of the values that an import gives to what it didn't read.

The engine needs a number for everything, but no view may show one of these as a fact. The test of the two worlds
replaces them, and looks for what changes without the mark of `values/assumed_marker.py`. So read them where they are
used, and never copy one into a constant.
"""

from hvgui.cluster.records.network import GIGABIT
from hvgui.cluster.records.storage_pool import USUAL_DRIVE_BYTES, USUAL_DRIVES
from hvgui.cluster.values.units import GIB, TIB


class StandIns:
    """What stands in for each missing value. A disk file without a size is empty, and unmeasured traffic is 0."""

    # Of a VM
    vm_memory_bytes: int = 2 * GIB
    vm_processors: int = 1
    disk_bytes: int = 60 * GIB
    cpu_share: float = 0.1
    demand_share: float = 0.6
    """The part of its memory that a guest wants."""
    client_connections: int = 10

    # Of a node. The servers of a cluster are usually alike, so these are multiples.
    node_memory_factor: int = 1
    """Times the memory of another node, or else of the smallest server that holds its VMs."""
    node_cores_factor: int = 1
    """Times the cores of another node, or else of a usual server."""
    link_speed_factor: int = 1
    """Times the usual speed of the links that were read on the same network."""
    link_bytes_per_second: float = GIGABIT
    """For a network on which none was read."""

    # Of storage
    volume_bytes: int = TIB
    """The size of a volume or a file share."""
    volume_used_bytes: int = 0
    cluster_disk_bytes: int = 100 * GIB
    pool_drives_per_node: int = USUAL_DRIVES
    pool_drive_bytes: int = USUAL_DRIVE_BYTES
    san_bytes_per_second_per_node: float = 200e6
    san_iops: float = 20_000.0
