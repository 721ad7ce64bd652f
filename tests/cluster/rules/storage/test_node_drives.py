"""A path of a node is on the drive with the longest root."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import Changes, ClusterRecord, NetChanges
from hvgui.cluster.records.nodes import Node
from hvgui.cluster.records.storage import NodeDrive
from hvgui.cluster.rules.storage.node_drives import drive_at, drive_root, drives_of, is_on_system_drive
from hvgui.cluster.values.ids import NodeId

FIRST, SECOND = NodeId(0), NodeId(1)
DRIVES = (NodeDrive(FIRST, "C:\\Mounts\\Fast\\"), NodeDrive(FIRST, "C:\\"), NodeDrive(SECOND, "E:\\"))


def cluster_with_drives() -> Cluster:
    return Cluster(ClusterRecord(nodes=(Node(FIRST, "HV1"), Node(SECOND, "HV2")), node_drives=DRIVES))


@pytest.mark.parametrize(
    ("path", "root", "was_read", "is_system"),
    [
        ("C:\\VMs\\a.vhdx", "C:\\", True, True),
        ("c:", "C:\\", True, True),
        ("\\\\?\\C:\\VMs\\a.vhdx", "C:\\", True, True),
        ("c:/mounts/FAST/a.vhdx", "C:\\Mounts\\Fast\\", True, False),
        ("C:\\Mounts\\Fast", "C:\\Mounts\\Fast\\", True, False),
        ("C:\\Mounts\\Faster\\a.vhdx", "C:\\", True, True),
        ("e:\\a.vhdx", "E:\\", False, False),
        ("\\\\?\\Volume{1}\\a.vhdx", "", False, False),
        ("", "", False, False),
    ],
)
def test_path_is_on_the_drive_with_the_longest_root(path: str, root: str, was_read: bool, is_system: bool) -> None:
    cluster = cluster_with_drives()
    assert drive_root(cluster, FIRST, path) == root
    assert (drive_at(cluster, FIRST, path) is not None) == was_read
    assert is_on_system_drive(cluster, FIRST, path) == is_system


def test_drives_go_with_their_node() -> None:
    cluster = cluster_with_drives()
    assert [drive.name for drive in drives_of(cluster, FIRST)] == ["C:", "C:\\Mounts\\Fast"]
    cluster.remove_node(FIRST)
    assert cluster.record().node_drives == DRIVES[2:]
    changes = NetChanges()
    changes.add(Changes(DRIVES))
    changes.add(Changes(removed_nodes=(FIRST,)))
    assert changes.total().records == DRIVES[2:]
