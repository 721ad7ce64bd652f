"""The drives of nodes and the space of shares are read, written back, and stay apart from volumes."""

from pathlib import Path
from typing import Any

import pytest

from hvgui.cluster.records.storage import FileSystem, NodeDrive
from hvgui.cluster.rules.storage.volume_space import known_room, place_size
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.exchange.inventory.comparing.entered_values import with_entered_storage
from hvgui.exchange.inventory.writing import inventory_of
from tests.harness.inventories.places_with_space import FOLDERS, SIZE_BYTES, inventory_with, lab_from, place_of_app

NODE = NodeId(0)


def _drives(folder: Path, **host: Any) -> tuple[NodeDrive, ...]:
    content = inventory_with("volume", GIB)
    content["hosts"][0] |= host
    return lab_from(content, folder).world.cluster.record().node_drives


@pytest.mark.parametrize(
    ("entry", "expected"),
    [
        (
            {"Path": "e:", "Size": 9, "FreeSpace": 4, "FileSystem": "ReFS"},
            NodeDrive(NODE, "E:\\", 9, 4, FileSystem.REFS),
        ),
        (
            {"Path": "E:\\", "Size": 9, "FreeSpace": 0, "FileSystem": "FAT32"},
            NodeDrive(NODE, "E:\\", 9, 0, fat_name="FAT32"),
        ),
        ({"Path": "E:\\", "Size": 9, "FreeSpace": 10}, NodeDrive(NODE, "E:\\", 9)),
        ({"Path": "E:\\", "Size": 0, "FreeSpace": 0}, NodeDrive(NODE, "E:\\")),
        ({"Path": "E:\\", "Size": None, "FreeSpace": "much"}, NodeDrive(NODE, "E:\\")),
        ({"Path": "C:\\ClusterStorage\\Volume1\\", "Size": 9}, None),
        ({"Path": "\\\\files\\vms", "Size": 9}, None),
        ({"Size": 9}, None),
    ],
)
def test_drive_has_only_what_was_read(entry: dict[str, Any], expected: NodeDrive | None, tmp_path: Path) -> None:
    assert _drives(tmp_path, Drives=[entry]) == (() if expected is None else (expected,))


def test_earlier_inventory_gives_the_free_space_of_the_system_drive_and_no_size(tmp_path: Path) -> None:
    drives = _drives(tmp_path, Drives=None, SystemVolume={"FreeSpace": 60 * GIB})
    assert drives == (NodeDrive(NODE, "C:\\", free_bytes=60 * GIB),)


@pytest.mark.slow(but=["drive-None", "share-5368709120"])
@pytest.mark.parametrize("free_bytes", [5 * GIB, None])
@pytest.mark.parametrize("place", FOLDERS)
def test_written_inventory_has_the_same_space(place: str, free_bytes: int | None, tmp_path: Path) -> None:
    lab = lab_from(inventory_with(place, free_bytes), tmp_path)
    again = lab_from(inventory_of(lab.world.cluster.record()), tmp_path)
    assert again.world.cluster.node_drives == lab.world.cluster.node_drives
    assert known_room(again.world.cluster, place_of_app(again)) == free_bytes
    size = place_size(again.world.cluster, place_of_app(again))
    assert (size and size.size_bytes) == (free_bytes and SIZE_BYTES)


def test_drives_and_unused_shares_are_no_volumes(tmp_path: Path) -> None:
    content = inventory_with("drive", GIB)
    content["shares"] = [{"Path": "\\\\files\\unused", "Size": GIB, "FreeSpace": GIB}]
    assert [volume.name for volume in lab_from(content, tmp_path).volumes] == ["Volume1"]


@pytest.mark.slow
def test_full_drive_without_vms_is_no_finding(tmp_path: Path) -> None:
    content = inventory_with("volume", 500 * GIB)
    content["hosts"][0]["Drives"].append({"Path": "R:\\", "Size": GIB, "FreeSpace": 0})
    assert not [finding for finding in lab_from(content, tmp_path).health().findings if "R:" in finding.title]


def test_newer_reading_keeps_an_entered_size_but_not_old_free_space(tmp_path: Path) -> None:
    lab = lab_from(inventory_with("drive", None), tmp_path)
    newer = lab.world.cluster.record()
    lab.ask("correct-drive-space", node="N1", drive="E:", free="5 GB", size="50 GB")
    entered = lab.world.cluster.record()
    assert with_entered_storage(newer, entered).node_drives[1] == NodeDrive(NODE, "E:\\", 50 * GIB, is_entered=True)
    read = lab_from(inventory_with("drive", GIB), tmp_path).world.cluster.record()
    assert with_entered_storage(read, entered).node_drives == read.node_drives
