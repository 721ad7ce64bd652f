"""A cluster in two sites: a storage system in each, and one that is mirrored between them."""

from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import Lun, LunUse, San, Volume
from hvgui.cluster.records.vms import VirtualMachine
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import LunId, NodeId, SanId, VolumeId
from hvgui.cluster.values.units import TIB
from tests.harness.clusters.small_cluster import small_record
from tests.harness.engine.engine_world import guest

MIRRORED, NORTH, SOUTH = VolumeId(0), VolumeId(1), VolumeId(2)
"""The volumes, by the location of their SAN. SANs and LUNs have the same numbers."""
PLACES = (("North", "R1", "C1"), ("North", "R1", "C2"), ("South", "R2", ""), ("South", "R3", ""))
"""Site, rack and chassis of each node."""


def stored(number: int, owner: int, volume: VolumeId = MIRRORED, gigabytes: int = 2) -> VirtualMachine:
    """A VM with its disks on that volume."""
    vm = guest(number, owner, gigabytes)
    return replace(vm, disks=tuple(replace(disk, volume=volume) for disk in vm.disks))


def two_sites(*vms: VirtualMachine) -> ClusterRecord:
    """Two nodes a site with 30 GB for VMs each, Windows Server 2022, and a file share witness in neither site."""
    record = small_record(vms, 4, PROFILES["2022"])
    nodes = tuple(
        replace(node, site=site, rack=rack, chassis=chassis)
        for node, (site, rack, chassis) in zip(record.nodes, PLACES, strict=True)
    )
    sites = (("METRO", "", NodeId(0)), ("FLASH-N", "North", NodeId(0)), ("FLASH-S", "South", NodeId(2)))
    return replace(
        record,
        nodes=nodes,
        quorum=QuorumSettings(QuorumModel.NODE_AND_SHARE),
        sans=tuple(San(SanId(row), name, 125e6, site=site) for row, (name, site, _) in enumerate(sites)),
        luns=tuple(
            Lun(LunId(row), f"LUN{row}", SanId(row), TIB, LunUse.SHARED_VOLUME, node)
            for row, (_, _, node) in enumerate(sites)
        ),
        volumes=tuple(
            Volume(VolumeId(row), f"Volume{row}", LunId(row), node, TIB) for row, (_, _, node) in enumerate(sites)
        ),
    )
