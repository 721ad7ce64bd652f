"""A lab for tests of runbooks, and rehearsals in it: the script, and the real cluster before and after."""

from typing import Any, NamedTuple

from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.changes import ClusterRecord
from hvgui.cluster.records.gaps import FactGaps
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.storage import Controller, DetachedDisk, VirtualDisk
from hvgui.cluster.records.vms import VirtualMachine, VmState
from hvgui.cluster.releases.profiles import PROFILES
from hvgui.cluster.values.ids import NodeId, VmId
from hvgui.cluster.values.units import GIB, MIB
from hvgui.exchange.runbook.core.plan import Runbook
from hvgui.exchange.runbook.script import runbook_script
from hvgui.lab.batch.runbook import replay_as_runbook
from hvgui.lab.file.reading import LoggedRequest
from hvgui.requests.core.request import Request
from tests.harness.engine.engine_world import Lab, guest
from tests.harness.engine.storage_labs import VOLUME1, VOLUME2, storage_record
from tests.harness.powershell.mock_state import State, state_of

RUNS, OFF, ALONE, ALONE_OFF = (VmId(number) for number in range(4))
"""Two clustered VMs and two on a local disk."""
NAME = "Anna\u2019s [1]"
"""The name of the first VM. PowerShell treats the quote as a delimiter and the brackets as a wildcard."""
LOOSE = "C:\\ClusterStorage\\Volume1\\loose.vhdx"


def _disk(folder: str, name: str, place: int, **home: Any) -> VirtualDisk:
    path, controller = f"{folder}\\{name}.vhdx", Controller.SCSI if place else Controller.IDE
    return VirtualDisk(f"{name}.vhdx", GIB, file_bytes=8 * MIB, path=path, controller=controller, **home)


def machine(number: int, name: str, owner: int, state: VmState, *, is_clustered: bool = True) -> VirtualMachine:
    """A VM of 1 GB. A clustered one has a disk on each volume."""
    disks: tuple[VirtualDisk, ...] = (_disk(f"D:\\Hyper-V\\VM{number}", "system", 0, local_node=NodeId(owner)),)
    if is_clustered:
        disks = (
            _disk(f"C:\\ClusterStorage\\Volume1\\VM{number}", "system", 0, volume=VOLUME1),
            _disk(f"C:\\ClusterStorage\\Volume2\\VM{number}", "data", 1, volume=VOLUME2),
        )
    return replace(guest(number, owner, 1, state=state), name=name, disks=disks, highly_available=is_clustered)


def record_of(profile: str = "2025", **changes: Any) -> ClusterRecord:
    """Three nodes from an inventory, which knows their adapters by their descriptions."""
    record = storage_record(
        replace(machine(0, NAME, 0, VmState.RUNNING), role=f"SCVMM {NAME} Resources"),
        machine(1, "DB01", 1, VmState.OFF),
        machine(2, "TEST01", 2, VmState.RUNNING, is_clustered=False),
        machine(3, "TEST02", 2, VmState.OFF, is_clustered=False),
    )
    record = replace(
        record,
        profile=PROFILES[profile],
        collected="2026-12-20T10:00+00:00",
        gaps=FactGaps(has_no_made_up_paths=True),
        nodes=tuple(replace(node, default_disk_folder="D:\\Hyper-V") for node in record.nodes),
        links=tuple(replace(link, adapter=f"Intel X710 #{link.network}") for link in record.links),
        detached_disks=(DetachedDisk(_disk("C:\\ClusterStorage\\Volume1", "loose", 0, volume=VOLUME1)),),
        quorum=QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share="\\\\files\\witness"),
    )
    return replace(record, **changes)


class Rehearsed(NamedTuple):
    """The result of a rehearsal."""

    runbook: Runbook
    before: State
    after: State
    cluster: Cluster
    """The lab's cluster before the rehearsal."""

    @property
    def script(self) -> str:
        """The runbook as PowerShell."""
        return runbook_script(self.runbook)

    @property
    def profile(self) -> str:
        """The name of its platform."""
        return self.cluster.profile.name

    @property
    def answers(self) -> dict[str, str]:
        """A value for each mandatory parameter of the script."""
        known = {"ExportFolder": "D:\\Export", "NetAdapter": "Port 1"}
        names = (one.name for step in self.runbook.steps for one in step.parameters)
        known |= {f"FolderOn{node.name}": "E:\\Asked" for node in self.cluster.nodes.values()}
        return {name: known.get(name, f"{name} given") for name in names}


def _finish(lab: Lab) -> None:
    lab.until_quiet()
    while lab.world.cluster.operations.running:
        lab.until(lab.seconds + 1.0)


def rehearsed(
    record: ClusterRecord, *requests: Request, given: tuple[Request, ...] = (), waits: bool = True
) -> Rehearsed:
    """Rehearse requests. Those in `given` happen beforehand. With `waits`, each waits for the previous one."""
    return rehearsed_in(lab_after(record, given), *requests, waits=waits)


def lab_after(record: ClusterRecord, given: tuple[Request, ...]) -> Lab:
    """Return a lab in which these requests have finished."""
    lab = Lab(record)
    for request in given:
        lab.ask(request)
        _finish(lab)
    return lab


def rehearsed_in(lab: Lab, *requests: Request, waits: bool = True) -> Rehearsed:
    """Rehearse requests in a lab, which they change."""
    start, commands = lab.fork(), []
    for number, request in enumerate(requests):
        commands.append(LoggedRequest(number, lab.world.now_ns, request))
        lab.ask(request)
        if waits or request is requests[-1]:
            _finish(lab)
    cluster = start.world.cluster.fork()
    runbook = replay_as_runbook(start.world, commands, lab.world.now_ns)
    return Rehearsed(runbook, state_of(cluster), state_of(lab.world.cluster), cluster)
