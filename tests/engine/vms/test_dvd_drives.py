"""The location of an image in a DVD drive determines where its VM can move."""

import pytest

from hvgui.cluster.records.vm_settings import DvdImage
from hvgui.cluster.records.vms import VmState
from hvgui.requests.core.problems import blockers
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.nodes.failures import CrashNode
from hvgui.requests.nodes.pause_and_drain import DrainNode
from hvgui.requests.vms.settings import SetDvdDrive
from tests.harness.engine.engine_world import NODE1, NODE2, VM, Lab, guest, lab_record
from tests.harness.engine.failover_labs import failover_lab

LOCAL = "C:\\ISO\\setup.iso"


@pytest.mark.parametrize("path", ["\\\\files\\iso\\setup.iso", "C:\\ClusterStorage\\Volume1\\setup.iso"])
def test_vm_migrates_with_an_image_that_all_nodes_can_access(path: str) -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(SetDvdDrive(VM, path))
    assert lab.vm.dvd == DvdImage(path)
    lab.ask(LiveMigrate(VM, NODE2))


def test_vm_cannot_leave_its_node_with_an_image_on_a_local_disk() -> None:
    lab = Lab(lab_record(guest()))
    lab.ask(SetDvdDrive(VM, LOCAL))
    assert lab.vm.dvd == DvdImage(LOCAL, NODE1)
    for request in (LiveMigrate(VM, NODE2), QuickMigrate(VM, NODE2), MoveVm(VM, NODE2)):
        (problem,) = blockers(request.check(lab.world.cluster))
        assert problem.message == "NODE2 can't access setup.iso in the DVD drive of VM00, which is on NODE1."
    lab.ask(SetDvdDrive(VM))
    assert lab.vm.dvd is None
    lab.ask(LiveMigrate(VM, NODE2))


def test_vm_waits_for_its_image_after_a_failure_until_it_is_ejected() -> None:
    lab = failover_lab(guest(), guest(1, owner=1))
    lab.ask(SetDvdDrive(VM, LOCAL))
    lab.ask(CrashNode(NODE1))
    lab.until_event("failover-pending")
    assert "no access to its ISO image" in lab.vm.pending
    lab.ask(SetDvdDrive(VM))
    lab.until_quiet()
    assert lab.vm.state is VmState.RUNNING
    assert lab.vm.owner != NODE1


def test_drain_names_the_disc_that_blocks_a_vm() -> None:
    lab = failover_lab(guest(), guest(1, owner=1))
    lab.ask(SetDvdDrive(VM, LOCAL))
    (warned,) = [one for one in DrainNode(NODE1).check(lab.world.cluster) if "DVD drive" in one.message]
    assert "VM00 can't leave NODE1 because NODE2 and NODE3 can't access the disc in its DVD drive" in warned.message
