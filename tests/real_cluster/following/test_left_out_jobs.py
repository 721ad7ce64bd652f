"""A lab of a followed cluster names the jobs that it doesn't continue, and warns of their VMs."""

import contextlib

from hvgui.cluster.cluster import Cluster
from hvgui.real_cluster.following.moment_lab import record_for_lab
from hvgui.real_cluster.practice.simulated_cluster import SimulatedCluster
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from tests.harness.real_cluster.carried_cluster import CarriedCluster
from tests.harness.real_cluster.scripted_cluster import small_record
from tests.harness.real_cluster.stepped_source import SteppedSource


def test_vm_whose_files_were_moving_is_busy_in_the_lab(tmp_path) -> None:
    simulated = SimulatedCluster(small_record())
    moving = simulated.world.cluster.vms[0]
    assert simulated.apply(MoveStorage(moving.id, (moving.disks[0].volume + 1) % 2)).accepted
    followed = CarriedCluster(tmp_path / "busy.hvrec", SteppedSource(simulated))
    with contextlib.closing(followed.session):
        followed.read()
        lab = Cluster(record_for_lab(followed.session.follower.last.record, followed.session.live.now_ns()))
    said = {
        vm.name: [problem.message for problem in LiveMigrate(vm.id, (vm.owner + 1) % 3).check(lab)]
        for vm in lab.vms.values()
    }
    busy = [name for name, messages in said.items() if any("is busy with a move of files" in text for text in messages)]
    assert (busy, lab.tasks) == ([moving.name], {})
