"""Each obstacle of a guard: the state that raises it, and a neighboring state that doesn't.

A confirmation refuses by these, so a missing one is a green step that its script then stops.
"""

import ast
import importlib
from pathlib import Path

import pytest
from msgspec.structs import replace

from hvgui.cluster.cluster import Cluster
from hvgui.cluster.records.gaps import FactGaps, UpdateRun
from hvgui.cluster.records.guest_report import GuestReport, RoleReport
from hvgui.cluster.records.nodes import DrainState, NodeState
from hvgui.cluster.records.protection import DiskChain, Replication, ReplicationRole, UnopenedFile, VmProtection
from hvgui.cluster.records.quorum import QuorumModel, QuorumSettings
from hvgui.cluster.records.snapshots import Snapshot
from hvgui.cluster.records.storage import DiskKind, Lun, LunUse, VirtualDisk, Volume
from hvgui.cluster.records.storage_pool import DriveState, Rebalance
from hvgui.cluster.records.tasks import TaskKind, TaskState
from hvgui.cluster.records.vm_settings import MoveType
from hvgui.cluster.records.vms import VmState
from hvgui.cluster.values.units import GIB, TIB
from hvgui.exchange import runbook
from hvgui.exchange.runbook.core.guard import WayPast
from hvgui.exchange.runbook.steps.request_steps import obstacles_of
from hvgui.requests.migration.live_migration import LiveMigrate
from hvgui.requests.migration.quick_migration import MoveVm, QuickMigrate
from hvgui.requests.migration.storage_migration import MoveStorage
from hvgui.requests.network.adapters import RemoveAdapter
from hvgui.requests.nodes.pause_and_drain import DrainNode, ResumeNode
from hvgui.requests.storage.expand_disk import ExpandDisk
from hvgui.requests.storage.extend_volume import ExtendVolume
from hvgui.requests.vms.create_and_delete import DeleteVm
from hvgui.requests.vms.import_and_clone import CloneVm
from hvgui.requests.vms.lifecycle import ResetVm, ShutDownVm, StartVm, TurnOffVm
from hvgui.requests.vms.snapshots import ApplySnapshot, DeleteSnapshot, RevertVm, TakeSnapshot
from tests.harness.clusters.changed_clusters import change, change_drives, change_nodes, cluster_of, task_of, vm_on
from tests.harness.engine.pool_labs import pool_record

REPAIR, WAITING, CHECK_BOX = WayPast.REPAIR, WayPast.WAITING, WayPast.CHECK_BOX
SLOT = vm_on(0).disks[0].slot
DRAIN = DrainNode(0)
FAILBACK = ResumeNode(0, failback=True)
MOVE_FILES = MoveStorage(0, 1)
EXTEND = ExtendVolume(0, 64 * TIB)
EXPAND = ExpandDisk(0, SLOT, 60 * GIB)
DELETE = DeleteVm(0, delete_files=True)
COPY = CloneVm(0, "COPY", "00000000-0000-0000-0000-000000000099", volume=1)


def path_of(vm, name="system"):
    return f"C:\\ClusterStorage\\Volume1\\VM{vm:02d}\\{name}.vhdx"


def disk_of(vm, **changes):
    return replace(VirtualDisk("system.vhdx", 40 * GIB, file_bytes=20 * GIB, path=path_of(vm), volume=0), **changes)


def on_san(*troubles):
    """Return VM00 on NODE1, VM01 on NODE2 and VM02 on NODE3. Each has 20 GB on Volume1, and Volume2 is empty."""
    cluster = cluster_of(*(vm_on(number, number, disks=(disk_of(number),)) for number in range(3)))
    cluster.put(Lun(1, "LUN2", 0, TIB, LunUse.SHARED_VOLUME, 0))
    cluster.put(Volume(1, "Volume2", 1, 0, TIB))
    for trouble in troubles:
        trouble(cluster)
    return cluster


def on_pool(*troubles):
    cluster = Cluster(pool_record(4))
    for trouble in troubles:
        trouble(cluster)
    return cluster


def vm(number, **changes):
    return lambda cluster: change(cluster, cluster.vms[number], **changes)


def node(number, **changes):
    return lambda cluster: change_nodes(cluster, number, **changes)


def first_drive(**changes):
    return lambda cluster: change_drives(cluster, cluster.pool.drives[0].key, **changes)


def put(record):
    return lambda cluster: cluster.put(record)


def task(number, kind, source, target, **changes):
    def begin(cluster):
        cluster.put(task_of(number, kind, source, target, **changes))
        vm(number, task=number)(cluster)

    return begin


def off(number):
    return vm(number, state=VmState.OFF, assigned_bytes=0)


def backed_up(number):
    return vm(number, protection=VmProtection(is_backing_up=True))


def unopened(number, *, exists):
    return vm(number, protection=VmProtection(unopened_files=(UnopenedFile(SLOT, path_of(number), exists=exists),)))


def free_on_volume2(gigabytes):
    return lambda cluster: change(cluster, cluster.volumes[1], used_bytes=TIB - gigabytes * GIB)


def others_with_memory(gigabytes):
    return lambda cluster: change_nodes(cluster, 1, 2, memory_bytes=gigabytes * GIB)


def lun_presented_to(*nodes):
    return lambda cluster: change(cluster, cluster.luns[0], paths=nodes)


def share_witness(*, is_up):
    return put(QuorumSettings(QuorumModel.NODE_AND_SHARE, witness_share="\\\\FS\\w", share_network=0, share_up=is_up))


def rebalancing(bytes_per_second):
    return lambda cluster: change(cluster, cluster.pool, rebalance=Rebalance((), GIB, 0, bytes_per_second))


def second_disk(name):
    second = disk_of(0, path=path_of(0, f"data\\{name}"), controller_location=1)
    return vm(0, disks=(disk_of(0), second))


def storage_move_of(number, **changes):
    def begin(cluster):
        vm(number, owner=0)(cluster)
        task(number, TaskKind.STORAGE_MIGRATION, 0, 0, **changes)(cluster)

    return begin


DRAINED_VM01 = node(0, state=NodeState.PAUSED, drained_vms=(1,))
SILENT_NODE3 = node(2, unanswered_since_ns=0)
CHILD_OF_VM00 = vm(1, disks=(disk_of(1, kind=DiskKind.DIFFERENCING, parent=path_of(0)),))
LOST_PARENT = vm(0, protection=VmProtection(chains=(DiskChain(SLOT, missing_path=path_of(0, "base")),)))
WEAK = first_drive(warning="Predictive Failure", serial="S1")
CHECKPOINT = vm(0, snapshots=(Snapshot(1, "Before", 0, (disk_of(0),), 2, vm_on(0).memory),), current_snapshot=1)


def row(name, request, build, troubles, *expected):
    return pytest.param(request, build, troubles, expected, id=name)


# Each obstacle is its code, its subject and the way past it.
REPLICATES = vm(0, protection=VmProtection(Replication(ReplicationRole.PRIMARY)))
ROLE_HOLDS_MORE = vm(0, reported=GuestReport(role=RoleReport(other_resources=1)))
HAS_TPM = vm(0, generation=2, reported=GuestReport(has_tpm=True))

# fmt: off
TABLE = (
    row("ordinary drain", DRAIN, on_san, ()),
    # The other two nodes run 4 GB each, and have to take 4 GB more.
    row("memory is lacking", DRAIN, on_san, (others_with_memory(5),), ("memory", "", REPAIR)),
    row("memory just fits", DRAIN, on_san, (others_with_memory(6),)),
    row("witness is lost", DRAIN, on_san, (share_witness(is_up=False),), ("witness-lost", "", REPAIR)),
    row("witness is online", DRAIN, on_san, (share_witness(is_up=True),)),
    row("node lacks its path", DRAIN, on_san, (lun_presented_to(0, 1),), ("no-path", "NODE3", REPAIR)),
    row("all have their paths", DRAIN, on_san, (lun_presented_to(0, 1, 2),)),
    row("update run", DRAIN, on_san, (put(FactGaps(update_run=UpdateRun.RUNNING)),), ("update-run", "TEST", WAITING)),
    row("failed update run", DRAIN, on_san, (put(FactGaps(update_run=UpdateRun.FAILED)),)),
    row("other drain", DRAIN, on_san, (node(1, drain=DrainState.IN_PROGRESS),), ("node-busy", "NODE2", WAITING)),
    row("move off the node", DRAIN, on_san, (task(0, TaskKind.LIVE_MIGRATION, 0, 1),), ("busy", "VM00", WAITING)),
    row("move onto the node", DRAIN, on_san, (task(1, TaskKind.LIVE_MIGRATION, 1, 0),), ("busy", "VM01", WAITING)),
    row("move between others", DRAIN, on_san, (task(1, TaskKind.LIVE_MIGRATION, 1, 2),)),
    row("storage move on the node", DRAIN, on_san, (storage_move_of(0),), ("busy", "VM00", WAITING)),
    row("start on the node", DRAIN, on_san, (vm(0, state=VmState.STARTING),), ("busy", "VM00", WAITING)),
    row("start elsewhere", DRAIN, on_san, (vm(1, state=VmState.STARTING),)),
    row("merge on the node", DRAIN, on_san, (task(0, TaskKind.MERGE, 0, 0),), ("busy", "VM00", WAITING)),
    row("merge elsewhere", DRAIN, on_san, (task(1, TaskKind.MERGE, 1, 1),)),
    row("backup on the node", DRAIN, on_san, (backed_up(0),), ("backing-up", "VM00", WAITING)),
    row("backup elsewhere", DRAIN, on_san, (backed_up(1),)),
    row("drain stops a guest", DRAIN, on_san, (vm(0, move_type=MoveType.TURN_OFF),),
        ("stopped-by-drain", "VM00", REPAIR)),
    row("drain saves a guest", DRAIN, on_san, (vm(0, move_type=MoveType.QUICK),)),
    row("failback stops a guest", FAILBACK, on_san, (DRAINED_VM01, vm(1, move_type=MoveType.SHUT_DOWN)),
        ("stopped-by-drain", "VM01", REPAIR)),
    row("failback leaves that guest", FAILBACK, on_san, (DRAINED_VM01, vm(2, move_type=MoveType.SHUT_DOWN))),

    row("healthy pool", DRAIN, on_pool, ()),
    row("failed drive", DRAIN, on_pool, (first_drive(state=DriveState.FAILED),),
        ("failed-drive", "drive 1 of NODE1", REPAIR)),
    row("retired drive", DRAIN, on_pool, (first_drive(state=DriveState.RETIRED),)),
    row("weak drive", DRAIN, on_pool, (WEAK,), ("weak-drive", "drive 1 of NODE1", CHECK_BOX)),
    row("weak drive without a serial", DRAIN, on_pool, (WEAK, first_drive(serial="")),
        ("weak-drive", "drive 1 of NODE1", REPAIR)),
    row("pool moves data", DRAIN, on_pool, (rebalancing(1e8),), ("pool-busy", pool_record(4).name, WAITING)),
    row("pool will move data later", DRAIN, on_pool, (rebalancing(0.0),)),
    row("extension in a quiet pool", EXTEND, on_pool, ()),
    row("extension in a busy pool", EXTEND, on_pool, (rebalancing(1e8),), ("pool-busy", pool_record(4).name, WAITING)),

    row("ordinary move of files", MOVE_FILES, on_san, ()),
    row("two storage moves run", MOVE_FILES, on_san, (storage_move_of(1), storage_move_of(2)),
        ("at-limit", "NODE1", WAITING)),
    row("one runs, one waits", MOVE_FILES, on_san, (storage_move_of(1), storage_move_of(2, state=TaskState.QUEUED))),
    row("files of one name", MOVE_FILES, on_san, (second_disk("SYSTEM"),), ("same-file-name", "VM00", REPAIR)),
    row("files of two names", MOVE_FILES, on_san, (second_disk("logs"),)),
    # A tenth more than 20 GB of disks and 4 GB of memory is 26.4 GB, and 2 % of the volume is 20.5 GB.
    row("move lacks its margin", MOVE_FILES, on_san, (free_on_volume2(46),), ("no-room-meanwhile", "Volume2", REPAIR)),
    row("move has its margin", MOVE_FILES, on_san, (free_on_volume2(47),)),
    # The export and the copy have 20 GB each, and a tenth of the volume is 102.4 GB.
    row("no room for a copy", COPY, on_san, (off(0), free_on_volume2(39)), ("no-room-meanwhile", "Volume2", REPAIR)),
    row("copy leaves little", COPY, on_san, (off(0), free_on_volume2(142)), ("leaves-too-little", "Volume2", REPAIR)),
    row("copy leaves a tenth", COPY, on_san, (off(0), free_on_volume2(143))),
    row("merge of the VM", TakeSnapshot(0), on_san, (task(0, TaskKind.MERGE, 0, 0),), ("busy", "VM00", WAITING)),

    row("file is nobody's parent", DELETE, on_san, (off(0),)),
    row("file is a parent", DELETE, on_san, (off(0), CHILD_OF_VM00), ("file-needed", "VM01", REPAIR)),
    row("ordinary VM is deleted", DeleteVm(0), on_san, (off(0),)),
    row("deleted VM replicates", DeleteVm(0), on_san, (off(0), REPLICATES), ("replicated", "VM00", REPAIR)),
    row("role holds a disk", DeleteVm(0), on_san, (off(0), ROLE_HOLDS_MORE), ("role-holds-more", "VM00", REPAIR)),
    row("deleted VM has a TPM", DeleteVm(0), on_san, (off(0), HAS_TPM), ("lost-tpm", "VM00", CHECK_BOX)),
    row("start ruins a child", StartVm(0), on_san, (off(0), CHILD_OF_VM00), ("ruined-vm", "VM01", WayPast.STATED_LOSS)),
    row("start of the child", StartVm(1), on_san, (off(0), off(1), CHILD_OF_VM00)),
    row("own parent is lost", MOVE_FILES, on_san, (LOST_PARENT,), ("chain-broken", "VM00", REPAIR)),
    row("VM couldn't start again", ShutDownVm(0), on_san, (LOST_PARENT,), ("chain-broken", "system.vhdx", REPAIR)),
    row("change beside a silent node", EXPAND, on_san, (off(0), SILENT_NODE3), ("silent-node", "NODE3", CHECK_BOX)),
    row("move beside a silent node", MOVE_FILES, on_san, (off(0), SILENT_NODE3), ("silent-node", "NODE3", CHECK_BOX)),
    row("file in use is no base image", MOVE_FILES, on_san, (SILENT_NODE3,)),
    row("nothing builds on a file in use", EXPAND, on_san, (SILENT_NODE3,)),
    row("other VM can't be read", EXPAND, on_san, (off(0), unopened(1, exists=True)),
        ("unreadable-vm", "VM01", CHECK_BOX)),
    row("other VM's file is gone", EXPAND, on_san, (off(0), unopened(1, exists=False))),
    row("silent node stands for its VMs", EXPAND, on_san, (off(0), SILENT_NODE3, unopened(2, exists=True)),
        ("silent-node", "NODE3", CHECK_BOX)),

    *(
        row(f"backup and {type(request).__name__}", request, on_san, (CHECKPOINT, backed_up(0)),
            ("backing-up", "VM00", WAITING))
        for request in (
            LiveMigrate(0, 1), QuickMigrate(0, 1), MoveVm(0, 1), MOVE_FILES, RemoveAdapter(0),
            DeleteSnapshot(0, 1), ApplySnapshot(0, 1), RevertVm(0),
            TurnOffVm(0), ResetVm(0), ShutDownVm(0, force=True),
        )
    ),
    row("guest shuts down during a backup", ShutDownVm(0), on_san, (backed_up(0),)),
)
# fmt: on


@pytest.mark.parametrize(("request_", "build", "troubles", "expected"), TABLE)
def test_state_raises_exactly_its_obstacles(request_, build, troubles, expected):
    obstacles = obstacles_of(request_, build(*troubles))
    assert tuple((obstacle.code, obstacle.subject, obstacle.way_past) for obstacle in obstacles) == expected


def _codes_in(path):
    """Yield the first argument of each call that makes an obstacle, unless it only passes a parameter on."""
    tree = ast.parse(path.read_text(encoding="utf-8"))
    functions = [node for node in tree.body if isinstance(node, ast.FunctionDef)]
    makers = {"Obstacle", *(one.name for one in functions if one.args.args and one.args.args[0].arg == "code")}
    module = "hvgui.exchange." + ".".join(path.relative_to(Path(runbook.__file__).parents[1]).with_suffix("").parts)
    for call in ast.walk(tree):
        if not isinstance(call, ast.Call) or ast.unparse(call.func) not in makers:
            continue
        code = call.args[0]
        if isinstance(code, ast.Constant):
            yield code.value
        elif code.id != "code":
            yield getattr(importlib.import_module(module), code.id)


@pytest.mark.checklist
def test_every_obstacle_has_a_row():
    sources = [path for path in Path(runbook.__file__).parent.rglob("*.py") if b"Obstacle(" in path.read_bytes()]
    # A restart is no request. Its table is in the tests of the patch night.
    made = {code for path in sources if path.name != "restart_guards.py" for code in _codes_in(path)}
    in_table = {code for case in TABLE for code, _, _ in case.values[-1]}
    assert made == in_table, "Give the obstacle a row in TABLE, and one for a state that doesn't raise it."
