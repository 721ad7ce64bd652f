"""A VM that was created in an imported lab has no facts that weren't read."""

from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui import Lab
from hvgui.cluster.records.gaps import FactGap, GapCause, Topic
from hvgui.cluster.rules.knowledge.facts import unread_names
from hvgui.cluster.values.ids import NodeId, VolumeId
from hvgui.requests.findings.blind_spots import blind_spots_of
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.vms.create_and_delete import NewVm
from tests.harness.inventories.barely_read import barely_read, barely_read_record


@pytest.fixture
def lab(tmp_path: Path) -> Lab:
    inventory = barely_read()
    del inventory["vms"][0]["HardDrives"]
    lab = Lab(barely_read_record(tmp_path, inventory))
    lab.ask(NewVm("NEW", "11111111-2222-3333-4444-555555555555", NodeId(0), size_bytes=0, volume=VolumeId(0)))
    return lab


@pytest.mark.parametrize(("name", "is_unread"), [("DC01", True), ("NEW", False)])
def test_only_an_imported_vm_without_disks_may_have_checkpoints(lab: Lab, name: str, is_unread: bool) -> None:
    cluster = lab.world.cluster
    effects = AddDisks(lab.vms[name].id, ()).effects(cluster)
    spots = [spot for effect in effects for spot in blind_spots_of(cluster, effect)]
    assert any("older-checkpoints" in spot.codes for spot in spots) is is_unread


@pytest.mark.parametrize(
    "gap",
    [
        FactGap(Topic.CHECKPOINTS, GapCause.NOT_ASKED),
        FactGap(Topic.DVD_DRIVES, GapCause.NOT_ASKED),
        FactGap(Topic.NODE, GapCause.FAILED, nodes=(NodeId(0),)),
    ],
)
def test_gap_of_all_vms_leaves_out_the_new_one(lab: Lab, gap: FactGap) -> None:
    cluster = lab.world.cluster
    cluster.put(replace(cluster.gaps, gaps=(gap,)))
    assert unread_names(cluster, [gap.topic], cluster.vms[lab.vms["DC01"].id])
    assert not unread_names(cluster, [gap.topic], cluster.vms[lab.vms["NEW"].id])
