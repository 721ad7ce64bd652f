"""Hyper-V reads the path of an existing disk on a share as a pattern. Scripts find it even if it has brackets."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.storage import Controller, DiskKind, VirtualDisk
from hvgui.cluster.values.ids import NodeId
from hvgui.cluster.values.units import GIB
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.storage.disks import AddDisks
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import DeleteVm, NewVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.storage_labs import VOLUME2
from tests.harness.powershell.mock_cluster import MockCluster
from tests.harness.powershell.mock_state import differences
from tests.harness.request_cases.import_labs import NEW_ID
from tests.harness.runbooks.runbook_labs import OFF, record_of, rehearsed

pytestmark = pytest.mark.slow

_SHARE = "\\\\files\\VMs [old]"
_IMAGE = f"{_SHARE}\\loose.vhdx"
_SYSTEM = (Controller.IDE, 0, 0)


def _record() -> ClusterRecord:
    """Return the usual lab, in which Volume1 is a share with brackets in its name."""
    record = record_of()
    old, *others = record.volumes

    def moved(disk: VirtualDisk) -> VirtualDisk:
        return replace(disk, path=disk.path.replace(old.path, _SHARE))

    return replace(
        record,
        volumes=(replace(old, share=_SHARE), *others),
        vms=tuple(replace(vm, disks=tuple(map(moved, vm.disks))) for vm in record.vms),
        detached_disks=tuple(replace(entry, disk=moved(entry.disk)) for entry in record.detached_disks),
    )


CASES: dict[str, tuple[Request, tuple[Request, ...]]] = {
    "expand": (ExpandDisk(OFF, _SYSTEM, 2 * GIB), ()),
    "delete": (DeleteVm(OFF, True), ()),
    "move one disk": (MoveStorage(OFF, VOLUME2, only=(_SYSTEM,)), (TakeSnapshot(OFF, "A"),)),
    "add a child": (AddDisks(OFF, (NewDisk(DiskKind.DIFFERENCING, "child", volume=VOLUME2, parent=_IMAGE),)), ()),
    "new VM": (NewVm("Child", NEW_ID, NodeId(0), volume=VOLUME2, image=_IMAGE), ()),
}


@pytest.mark.parametrize("name", CASES)
def test_script_finds_its_disk(name: str, real: MockCluster) -> None:
    step, given = CASES[name]
    rehearsal = rehearsed(_record(), step, given=given)
    real.begin(rehearsal.before, rehearsal.script, rehearsal.profile, hasDelegation=True)
    run = real.run(**rehearsal.answers)
    assert run.code == 0, run.said
    assert run.commands
    assert not differences(real.state(), rehearsal.after)
