"""The files of a VM's checkpoints, as the Checkpoints tab groups them."""

from datetime import UTC, datetime
from pathlib import Path

import pytest

from hvgui.gui.features.vms.checkpoints.disk_chain import chains
from hvgui.lab.importing.inventory import import_inventory
from hvgui.real_cluster.practice.practice import SimulatedCluster, practice_record
from hvgui.requests.vms.snapshots import TakeSnapshot

pytestmark = pytest.mark.slow


def test_checkpoint_that_was_read_has_its_date_and_its_files_under_their_disk(tmp_path: Path) -> None:
    simulated = SimulatedCluster(practice_record())
    own = next(vm for vm in simulated.world.cluster.vms.values() if vm.name == "APP01")
    simulated.advance(90)
    simulated.apply(TakeSnapshot(own.id))
    taken = datetime.fromtimestamp(simulated.now_ms // 1000, UTC)
    simulated.advance(60)
    (path := tmp_path / "reading.json").write_bytes(simulated.full_reading().inventory)
    vm = next(vm for vm in import_inventory(path).record.vms if vm.name == "APP01")
    assert datetime.fromisoformat(vm.snapshots[0].created) == taken
    assert [len(rows) for rows in chains(vm).values()] == [2] * len(own.disks)
