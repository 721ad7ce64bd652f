"""Each action that Azure Local limits gets its warning in the lab and in its step, and no other does."""

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.storage import Controller, DiskKind
from hvgui.cluster.records.vm_settings import MemorySettings
from hvgui.cluster.releases.profiles import Transport
from hvgui.cluster.values.units import GIB
from hvgui.exchange.runbook.steps.request_steps import step_of
from hvgui.requests.checks.disks.disk_plan import NewDisk
from hvgui.requests.core.request import Request
from hvgui.requests.migration.quick_migration import QuickMigrate
from hvgui.requests.migration.settings import SetMigrationSettings
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import AddAdapter, RemoveAdapter, SetAdapter
from hvgui.requests.storage.disks import AddDisks, RemoveDisk
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.gpus import AssignDevice
from hvgui.requests.vms.lifecycle import PauseVm, ResetVm, SaveVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.memory_and_processors import SetMemory, SetProcessors
from hvgui.requests.vms.resize import ResizeVm
from hvgui.requests.vms.snapshots import TakeSnapshot
from tests.harness.engine.engine_world import MIGRATION, NODE2
from tests.harness.engine.storage_labs import VOLUME1
from tests.harness.runbooks.runbook_labs import OFF, RUNS, record_of

_DATA, _DISK = (Controller.SCSI, 0, 0), NewDisk(DiskKind.DYNAMIC, "more", GIB, volume=VOLUME1)
_BY_WARNING: dict[str, tuple[Request, ...]] = {
    "only through Azure": (
        *(kind(RUNS) for kind in (ShutDownVm, TurnOffVm, ResetVm, PauseVm, SaveVm)),
        *(DeleteVm(OFF), AddAdapter(OFF, "Clients"), RemoveAdapter(OFF, 0), AssignDevice(OFF)),
        *(AddDisks(OFF, (_DISK,)), RemoveDisk(OFF, _DATA), ExpandDisk(OFF, _DATA, 5 * GIB)),
        *(SetMemory(OFF, MemorySettings(2 * GIB)), SetProcessors(OFF, 4), ResizeVm(RUNS, vcpus=4)),
    ),
    "may lose control": (MoveStorage(RUNS, VOLUME1), SetAdapter(OFF, vlan=7)),
    "only through Network ATC": (
        SetMigrationSettings(simultaneous=1),
        SetMigrationSettings(storage_simultaneous=1),
        SetMigrationSettings(networks=(MIGRATION,)),
    ),
    "": (StartVm(OFF), QuickMigrate(RUNS, NODE2), TakeSnapshot(RUNS), SetMigrationSettings(Transport.SMB)),
}


@pytest.mark.parametrize("system", ["Azure Stack HCI", "Windows Server 2025 Azure Edition"])
@pytest.mark.parametrize("words", _BY_WARNING)
def test_lab_and_step_give_the_same_warning(words: str, system: str) -> None:
    nodes = tuple(
        replace(node, installation=replace(node.installation, system=system), gpu_count=1, gpu_name="GPU")
        for node in record_of().nodes
    )
    cluster = Cluster(record_of(nodes=nodes))
    for request in _BY_WARNING[words]:
        in_lab = [str(problem) for problem in request.check(cluster) if "Azure" in problem.message]
        assert request.refusals(cluster) == (), request
        assert [words in text for text in in_lab] == [True] * bool(words and "HCI" in system), request
        assert list(step_of(request, cluster).warnings) == in_lab, request
