"""Steps that make something larger: they do what the lab did, never shrink, and notice what wasn't done."""

import pytest

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller
from hvgui.cluster.records.storage_pool import Resiliency
from hvgui.cluster.values.ids import VolumeId
from hvgui.cluster.values.units import GIB, TIB
from hvgui.requests.nodes.servicing import AddNodeMemory
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.storage.pool import AddDrives, CreateVolume
from tests.harness.engine.engine_world import NODE1
from tests.harness.engine.pool_labs import pool_record
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.powershell.checker import check_powershell
from tests.harness.powershell.mock_cluster import MockCluster, Run
from tests.harness.powershell.mock_state import differences
from tests.harness.runbooks.runbook_labs import RUNS, Rehearsed, record_of, rehearsed

pytestmark = pytest.mark.slow


def start(real: MockCluster, found: Rehearsed, first: str = "", **quirks: str) -> Run:
    real.begin(found.before, found.script, found.profile, **quirks)
    real.do(first)
    return real.run()


def test_disk_is_expanded_and_never_shrunk(real: MockCluster) -> None:
    found = rehearsed(record_of(), ExpandDisk(RUNS, (Controller.SCSI, 0, 0), 5 * GIB))
    run = start(real, found)
    assert (run.code, run.commands) == (0, ["Resize-VHD"]), run.said
    assert real.state()["sizes"] == found.after["sizes"] != found.before["sizes"]
    assert "The new size of data.vhdx" in start(real, found, ignores="Resize-VHD").said
    run = start(real, found, "foreach ($path in @($Real.sizes.Keys)) { $Real.sizes[$path] = 9GB }")
    assert (run.code, run.commands) == (1, [])
    assert "The size of data.vhdx is" in run.said


def test_volume_on_san_is_extended_after_its_lun(real: MockCluster) -> None:
    record = record_of()
    size_bytes = record.volumes[0].size_bytes + 10 * GIB
    found = rehearsed(record, ExtendVolume(VOLUME1, size_bytes))
    run = start(real, found, byHand=f"foreach ($disk in $Real.disks.Values) {{ $disk.lunBytes = {size_bytes} }}")
    assert (run.code, run.commands) == (0, ["by hand", "Update-HostStorageCache", "Resize-Partition"]), run.said
    name = record.luns[record.volumes[0].lun].name
    assert [place for place in differences(real.state(), found.after) if name in place] == []
    assert start(real, found).code == 1


@pytest.mark.parametrize(
    ("resiliency", "command"),
    [(Resiliency.THREE_WAY, "Resize-VirtualDisk"), (Resiliency.MIRROR_PARITY, "Resize-StorageTier")],
)
def test_volume_in_pool_is_extended(resiliency: Resiliency, command: str, real: MockCluster) -> None:
    record = pool_record(4)
    request = ExtendVolume(VolumeId(Cluster(record).last_volume_id + 1), 2 * TIB)
    found = rehearsed(record, request, given=(CreateVolume("Anna's", TIB, resiliency),))
    check_powershell(request.statements(found.cluster), "2025")
    run = start(real, found)
    assert (run.code, set(run.commands), real.state()["harm"]) == (0, {command, "Resize-Partition"}, []), run.said
    assert 0 <= real.state()["pool"]["virtualDisks"][-1]["Size"] - 2 * TIB < GIB
    assert "The new size of Anna's" in start(real, found, ignores="Resize-Partition").said


def test_new_drives_and_memory_are_looked_for(real: MockCluster) -> None:
    found = rehearsed(pool_record(), AddDrives(1, nodes=(NODE1,)), AddNodeMemory(NODE1, 2 * TIB))
    name = found.cluster.nodes[NODE1].name
    drive = f"$Real.pool.drives += @{{ UniqueId = 'new'; node = '{name}'; status = 'OK' }}"
    assert f"failed: The new drives of {name}" in start(real, found).said
    assert f"failed: The new memory of {name}" in start(real, found, byHand=drive).said
    run = start(real, found, byHand=f"{drive}; $Real.nodes['{name}'].memoryBytes = 2TB")
    assert run.code == 0, run.said
